"""The programs of Waybill as processes, for the tests: a node, the command line."""
import argparse
import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from support.checks import must
from support.processes import Process

READER = Path(__file__).resolve().parent.parent / "format" / "read_data_directory.py"
TAMPER = READER.with_name("tamper.py")
PORTS = range(20_000, 30_000)
Word = str | Path  # of a command
ByPartition = dict[tuple[str, int], Any]  # JSON objects by topic and partition


def in_one_line(text: str) -> str:
    """What is broken into lines for a terminal, to look for words in it."""
    return " ".join(text.split())


def try_run(*words: object, timeout: float = 300, **options: Any) -> tuple[int, str]:
    """@returns the exit status, and all that it said"""
    done = subprocess.run(list(map(str, words)), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=timeout, **options)
    return done.returncode, done.stdout


def run(*words: object, **options: Any) -> str:
    """@returns all that it said. It must succeed."""
    status, said = try_run(*words, **options)
    must(f"{' '.join(map(str, words))} succeeds", status == 0, said)
    return said


def parse_bin(about: str | None) -> Path:
    """The one option of a test of built programs: @returns the folder of `--bin`"""
    parser = argparse.ArgumentParser(description=about, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    return parser.parse_args().bin


def free_port() -> int:
    """A port of 127.0.0.1 that stays free while its server starts or is down: free_port.hpp says how."""
    for tried in range(len(PORTS)):
        port = PORTS[(os.getpid() + tried) % len(PORTS)]
        with socket.socket(socket.AF_UNIX) as claim, socket.socket() as probe, contextlib.suppress(OSError):
            claim.bind(f"\0waybill-test-port-{port}")
            probe.bind(("127.0.0.1", port))
            claim.detach()  # the claim ends with the process
            return port
    sys.exit("there is no free port on 127.0.0.1")


def ask_http(address: str, path: str, accept: str = "*/*") -> tuple[int, str]:
    """@returns the status, and the text"""
    request = urllib.request.Request(f"http://{address}{path}", headers={"Accept": accept})
    try:
        with urllib.request.urlopen(request, timeout=60) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as refused:
        return refused.code, refused.read().decode()


class Node(Process):
    """`waybilld` with its data in `data`. `listeners` has HOST:PORT for "amqp", "kafka", "http" or "probe".

    As a context it is started, and must stop cleanly."""

    def __init__(self, binaries: Path, data: Word, port: int, log: Word, *flags: str, host: str = "127.0.0.1",
                 listeners: dict[str, str] | None = None) -> None:
        self.listeners = listeners or {}
        flags += tuple(f"--{'http.probe-listen' if name == 'probe' else f'{name}.listen'}={address}"
                       for name, address in self.listeners.items())
        if not any(each.startswith("--http.listen=") for each in flags):
            flags += ("--http.listen=",)  # the usual port may be that of the machine's node
        address = f"{host}:{port}"
        super().__init__("the node", [binaries / "waybilld" / "waybilld", f"--node.data-dir={data}", f"--net.listen={address}",
                                      *flags], Path(log), address=address)
        self.port, self.work = port, Path(log).parent
        self.amqp, self.kafka, self.http = (self.listeners.get(each, "") for each in ("amqp", "kafka", "http"))
        self.waybill = CommandLine(binaries, port, host)

    @staticmethod
    def within(binaries: Path, work: Path, *flags: str, listeners: Iterable[str]) -> "Node":
        """A single node with free ports, and its files in `work`."""
        return Node(binaries, work / "data", free_port(), work / "node.log", *flags,
                    listeners={each: f"127.0.0.1:{free_port()}" for each in listeners})

    def start(self) -> None:
        super().start()
        if self.listeners:
            self.waybill.call("topic", "list")  # once it answers, it listens everywhere

    def stop(self) -> None:
        self.terminate()
        if (status := self.await_end()) != 0:
            sys.exit(f"the node did not stop cleanly: status {status}")

    def __enter__(self) -> "Node":
        self.start()
        return self

    def __exit__(self, failed: object, *_: object) -> None:
        try:
            if failed:
                print(self.log.read_text(errors="replace")[-3000:], file=sys.stderr)
            else:
                self.stop()
        finally:
            self.kill_if_alive()


class CommandLine:
    """`waybill`, as a user calls it."""

    def __init__(self, binaries: Path, port: int, host: str = "127.0.0.1") -> None:
        self.program = binaries / "waybill" / "waybill"
        self.environment = dict(os.environ, WAYBILL_SERVERS=f"{host}:{port}")

    def begin(self, *words: Word, **options: Any) -> subprocess.Popen[Any]:
        return subprocess.Popen([self.program, *words], env=self.environment, **options)

    def call(self, *words: Word, lines: Iterable[object] | None = None) -> str:
        """@returns what it printed. It must succeed. `lines`: its standard input."""
        done = subprocess.run([self.program, *words], env=self.environment, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True,
                              input=None if lines is None else "".join(f"{line}\n" for line in lines))
        if done.returncode != 0:
            sys.exit(f"waybill {' '.join(map(str, words))} ended with {done.returncode}: {done.stderr}")
        return done.stdout

    def try_call(self, *words: Word, lines: Iterable[object] = (), timeout: float = 120) -> tuple[int, str]:
        """@returns the exit status, and what it said, errors behind the rest. It has no terminal. `lines`: its
        standard input"""
        done = subprocess.run([self.program, *words], env=self.environment, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True, timeout=timeout,
                              input="".join(f"{line}\n" for line in lines))
        return done.returncode, done.stdout + done.stderr

    def objects(self, *words: Word) -> list[Any]:
        return [json.loads(line) for line in self.call(*words, "--json").splitlines()]

    def audit(self) -> tuple[int, ByPartition]:
        """@returns the exit status, and the books by (topic, partition)"""
        done = subprocess.run([self.program, "--timeout", "5s", "audit", "--json"], env=self.environment,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        found = [json.loads(line) for line in done.stdout.splitlines()]
        return done.returncode, {(each["topic"], each["partition"]): each
                                 for each in found if "topic" in each}


@contextlib.contextmanager
def a_node(binaries: Path, name: str) -> Iterator[tuple[CommandLine, Path]]:
    """A node with an empty directory of its own, stopped cleanly afterwards. Gives the command line for it, and
    the folder, in which a test may keep files."""
    with tempfile.TemporaryDirectory(prefix=f"waybill-{name}-") as directory:
        work = Path(directory)
        port = free_port()
        node = Node(binaries, work / "data", port, work / "node.log")
        node.start()
        try:
            yield CommandLine(binaries, port), work
            node.stop()
        finally:
            node.kill_if_alive()


def read_directory(directory: Path) -> tuple[int, ByPartition, list[Any]]:
    """What the second reader says of a directory that no node uses. It may rewrite logs of LevelDB:
    give it a copy. @returns its exit status, its totals by (topic, partition), and its faults"""
    done = subprocess.run([READER, "--json", directory], stdout=subprocess.PIPE, text=True)
    if done.returncode not in (0, 1) or not done.stdout:
        sys.exit(f"{READER.name} ended with {done.returncode}")
    found = json.loads(done.stdout)
    return (done.returncode, {(each["topic"], each["partition"]): each for each in found["partitions"]},
            found["faults"])


def tamper(directory: Path, kind: str, how: str, *words: object) -> Any:
    """Damages a `sealed` or the `active` generation, as tests/format/tamper.py says. @returns what it tells"""
    return json.loads(run(TAMPER, directory, "--from", kind, "--how", how, *words))


def generations(directory: Path) -> list[Path]:
    """The folders of a node's journal, the oldest first. The last one may be only prepared."""
    return sorted((directory / "journal").glob("[0-9]*"))


def written_generations(directory: Path) -> list[Path]:
    """Those that have a segment."""
    return [each for each in generations(directory) if any(each.glob("entries/*"))]


def differences(books: ByPartition, totals: ByPartition) -> list[str]:
    """Where the broker's books and the second reader's totals say different things. What the node
    dropped after the audit is live in the one and dropped in the other."""
    found = [] if books.keys() == totals.keys() else [f"{sorted(books)} and {sorted(totals)}"]
    for place in books.keys() & totals.keys():
        said, read = books[place], totals[place]
        if (said["confirmed"] != read["live"] + read["dropped"] or read["live"] > said["live"]
                or read["confirmed"] != said["confirmed"]):
            found.append(f"{place}: audit {said['confirmed']} confirmed, {said['live']} live, {said['dropped']} "
                         f"dropped; reader {read['confirmed']}, {read['live']}, {read['dropped']}")
        dead = {each["group"]: each["dead"] for each in said["groups"] if each["dead"]}
        if dead != read["dead_letters"]:
            found.append(f"{place}: audit {dead} dead letters, reader {read['dead_letters']}")
    return found
