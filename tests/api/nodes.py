"""Nodes for the tests of the API: one alone, or three under `waybill cluster up`. Import this module first."""
import contextlib
import dataclasses
import json
import os
import pathlib
import subprocess
import sys
import tempfile
from typing import Any, Iterator

sys.dont_write_bytecode = True
from api_client import Api  # noqa: E402
from support.checks import say, until  # noqa: E402
from support.programs import CommandLine, Node, Word, free_port, parse_bin, run  # noqa: E402

__all__ = ["Api", "CommandLine", "Served", "Three", "a_cluster", "a_node", "parse_bin"]


def ready(address: str) -> Api:
    def answers() -> bool:
        with contextlib.suppress(OSError):
            return Api(address).unchecked("GET", "/health/ready").status == 200
        return False

    until(f"the node at {address} is ready", answers)
    return Api(address)


@dataclasses.dataclass
class Served:
    api: Api
    waybill: CommandLine
    node: Node
    work: pathlib.Path  # a folder for the test's files; the node's log is node.log

    def start_again(self) -> None:
        self.node.start()
        ready(self.api.address)


@contextlib.contextmanager
def a_node(binaries: pathlib.Path, *flags: str) -> Iterator[Served]:
    """A node with an empty directory. It must stop cleanly afterwards."""
    with tempfile.TemporaryDirectory(prefix="waybill-api-") as directory:
        work, port, address = pathlib.Path(directory), free_port(), f"127.0.0.1:{free_port()}"
        node = Node(binaries, work / "data", port, work / "node.log", f"--http.listen={address}", *flags)
        node.start()
        try:
            yield Served(ready(address), CommandLine(binaries, port), node, work)
            node.stop()
        except BaseException:
            say((work / "node.log").read_text(errors="replace")[-3000:])
            raise
        finally:
            node.kill_if_alive()


class Three:
    """A cluster. `do("kill", name)` and the like are the commands of `waybill cluster`."""

    def __init__(self, binaries: pathlib.Path, work: pathlib.Path) -> None:
        self.work = work
        self.waybill = CommandLine(binaries, 0)
        self.started: dict[str, Any] = {}  # what `waybill cluster up` has printed

    def do(self, *words: str) -> str:
        return run(self.waybill.program, "cluster", *words, "--dir", self.work / "cluster")

    def nodes(self) -> dict[str, dict[str, Any]]:
        """As `waybill cluster list` has them, by name."""
        listed = [json.loads(line) for line in self.do("list", "--json").splitlines()]
        return {each["name"]: each for each in listed if each.get("http_address")}

    def api(self, name: str) -> Api:
        return ready(self.nodes()[name]["http_address"])


@contextlib.contextmanager
def a_cluster(binaries: pathlib.Path, *options: str) -> Iterator[Three]:
    """`options`: of `waybill cluster up`."""
    with tempfile.TemporaryDirectory(prefix="waybill-api-") as directory:
        three = Three(binaries, pathlib.Path(directory))
        words: list[Word] = [three.waybill.program, "cluster", "up", "--json", "--dir", three.work / "cluster",
                             "--waybilld", binaries / "waybilld" / "waybilld", *options]
        with subprocess.Popen(words, stdout=subprocess.PIPE, text=True, env=os.environ) as process:
            try:
                assert process.stdout
                three.started = json.loads(process.stdout.readline())
                three.waybill.environment["WAYBILL_SERVERS"] = three.started["servers"]
                yield three
            finally:
                process.terminate()
