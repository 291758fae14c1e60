"""What the tests of `waybill restore` share: traffic that leaves every kind of state, and comparisons."""
import argparse
import contextlib
import datetime
import pathlib
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from typing import Any

from support import programs
from support.checks import must, until

# Settled messages are deleted at once, so that a reader that pauses meets a gap. At the default of 10 percent, a few
# waiting messages of another topic would keep so small a generation, and the settled messages in it.
FORGETFUL = ["--storage.generation-bytes=128KiB", "--storage.history-bytes=0", "--storage.tail-bytes-max=0",
             "--partitions.checkpoint-interval=100ms", "--storage.disk-free-min=0", "--storage.empty-below-percent=90"]


def lines_of(name: str, count: int) -> list[str]:
    return [f"{name} {number} " + 200 * "." for number in range(count)]


def now() -> str:
    return datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds")


def fill(cli: Any, topic: str, receipts: pathlib.Path, *options: str) -> None:
    """100 messages, of which the group `billing` gives up 3, acknowledges 40, and has not seen the rest."""
    cli.call("topic", "create", topic, *options)
    cli.call("group", "set", topic, "billing", "--attempts", "1")
    cli.call("publish", topic, "--receipts", receipts, lines=lines_of(topic, 100))
    cli.try_call("consume", topic, "--group", "billing", "--max", "3", "--exec", "false")
    cli.call("consume", topic, "--group", "billing", "--max", "40")


def contents(cli: Any) -> dict[tuple[str, int], Any]:
    """What a user would miss, by partition. The audit must pass."""
    status, books = cli.audit()
    must("the audit passes", status == 0, books)
    return {place: (each["confirmed"], [(group["group"], group["acked"], group["dead"]) for group in each["groups"]])
            for place, each in books.items()}


def verdicts(cli: Any, receipts: pathlib.Path) -> set[str]:
    said = cli.try_call("verify", "--file", receipts)[1]
    return {line.split()[0] for line in said.splitlines() if "@" in line}


def proves(cli: Any, *files: pathlib.Path) -> None:
    for each in files:
        must(f"the receipts in {each.name} are valid", (found := verdicts(cli, each))
             and found <= {"in-log", "dropped"}, found)


def make_gap(cli: Any, topic: str, receipts: pathlib.Path) -> None:
    """Publishes and settles messages until the node has deleted the first of them."""
    cli.call("publish", topic, "--receipts", receipts, lines=lines_of("settled", 1_000))

    def is_deleted() -> bool:
        cli.call("publish", topic, lines=lines_of("settled", 1_000))
        cli.call("topic", "purge", topic, "--yes", "--permanent")
        return verdicts(cli, receipts) == {"dropped"}
    until("the node deletes settled messages", is_deleted, details=lambda: cli.try_call("verify", "--file", receipts)[1][:2000])


class Scene:
    """A single node as the source, and a spare one that serves what was restored."""

    def __init__(self, binaries: pathlib.Path, killer: pathlib.Path, work: pathlib.Path) -> None:
        self.binaries, self.killer, self.work = binaries, killer, work
        port, self.spare_port = programs.free_port(), programs.free_port()
        self.address = f"127.0.0.1:{port}"
        self.http = f"127.0.0.1:{programs.free_port()}"
        self.node = programs.Node(binaries, work / "source", port, work / "source.log", f"--http.listen={self.http}",
                                  *FORGETFUL)
        self.cli = programs.CommandLine(binaries, port)

    @contextlib.contextmanager
    def serving(self, directory: pathlib.Path) -> Iterator[Any]:
        node = programs.Node(self.binaries, directory, self.spare_port, self.work / "spare.log",
                             "--storage.disk-free-min=0")
        try:
            node.start()
            yield programs.CommandLine(self.binaries, self.spare_port)
            node.stop()
        finally:
            node.kill_if_alive()

    @contextlib.contextmanager
    def without_gaps(self) -> Iterator[None]:
        """Meanwhile the source has the default settings, and so deletes no settled entry before a backup has read it."""
        forgetful = self.node.command
        self.node.stop()
        self.node.command = [word for word in forgetful if word not in FORGETFUL]
        self.node.start()
        yield
        self.node.stop()
        self.node.command = forgetful
        self.node.start()

    def node_refuses(self, directory: pathlib.Path, words: str) -> None:
        status, said = programs.try_run(*programs.Node(self.binaries, directory, self.spare_port,
                                                       self.work / "spare.log").command)
        must("a node refuses the directory, and says what to do", status != 0 and words in said, said)

    def refused(self, words: str, *command: Any) -> None:
        status, said = self.cli.try_call(*command)
        must(f"{command} is refused with `{words}`", status != 0 and words in programs.in_one_line(said), said)

    def is_killed_at(self, step: int, *command: Any) -> bool:
        done = subprocess.run([self.cli.program, *command], capture_output=True, text=True, timeout=120,
                              env=dict(self.cli.environment, LD_PRELOAD=str(self.killer), WAYBILL_KILL_AT_STEP=str(step)))
        must(f"{command} succeeds unless it is killed", done.returncode in (0, -signal.SIGKILL), done.stderr)
        return done.returncode != 0


@contextlib.contextmanager
def a_scene(about: str | None) -> Iterator[Scene]:
    parser = argparse.ArgumentParser(description=about, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, required=True, help="the build's apps folder")
    parser.add_argument("--killer", type=pathlib.Path, required=True, help="the library of kill_at_step.cpp")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="waybill-restore-") as folder:
        scene = Scene(options.bin, options.killer.resolve(), pathlib.Path(folder))
        try:
            scene.node.start()
            yield scene
        finally:
            scene.node.kill_if_alive()
