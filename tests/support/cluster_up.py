"""A cluster of `waybill cluster up`, for the tests of that command and of the directories that its releases wrote.

It restarts what a test kills. Other tests use cluster.py."""
import contextlib
import json
import pathlib
import re
import select
import signal
import subprocess
from typing import Any

from support.checks import TIMEOUT, must, until
from support.programs import CommandLine, Word

EVERYBODY = ["zookeeper", "1", "2", "3"]


def letter_of(pid: int) -> str:
    """The state of a process as the kernel has it; nothing: it has ended."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0].replace("Z", "")
    return ""


class Cluster:
    """`waybill cluster up` with its directory, and the other commands of the group for it."""

    def __init__(self, binaries: pathlib.Path, directory: pathlib.Path) -> None:
        self.cli = CommandLine(binaries, 1)
        self.directory = directory
        self.process: Any = None  # a subprocess.Popen, once started
        self.servers: list[str] = []
        self.amqp: list[str] = []
        self.kafka: list[str] = []

    def up(self, *words: Word) -> None:
        """Returns once it has said where its servers are."""
        self.process = self.cli.begin("cluster", "up", "--dir", self.directory, "--set", "storage.disk-free-min=0",
                                      *words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        assert self.process.stdout
        line = self.process.stdout.readline()
        found = re.fullmatch(r"servers: (127\.0\.0\.1:\d+(?:,127\.0\.0\.1:\d+)*)\n", line)
        must("it says where its servers are", found,
             line or self.process.communicate(timeout=TIMEOUT)[1])
        assert found
        self.servers = found[1].split(",")
        self.cli.environment["WAYBILL_SERVERS"] = found[1]
        line = self.process.stdout.readline()
        must("and where AMQP clients connect", re.fullmatch(r"amqp:( amqp://127\.0\.0\.1:\d+)+\n", line), line)
        self.amqp = [url.removeprefix("amqp://") for url in line.split()[1:]]
        line = self.process.stdout.readline()
        must("and where its consoles are", re.fullmatch(r"console:( http://127\.0\.0\.1:\d+)+\n", line), line)
        line = self.process.stdout.readline()
        must("and where Kafka's clients connect", re.fullmatch(r"kafka: 127\.0\.0\.1:\d+(,127\.0\.0\.1:\d+)*\n", line), line)
        self.kafka = line.split()[1].split(",")

    def heard(self) -> str:
        """@returns the next line of its notes, which is waited for"""
        must("it says something", select.select([self.process.stderr], [], [], TIMEOUT)[0])
        return self.process.stderr.readline()

    def end(self, number: int = signal.SIGTERM) -> tuple[int, str]:
        self.process.send_signal(number)
        rest, notes = self.process.communicate(timeout=TIMEOUT)
        return self.process.returncode, rest + notes

    def end_if_alive(self, number: int = signal.SIGKILL) -> None:
        if self.process and self.process.poll() is None:
            self.end(number)

    def do(self, *words: Word) -> Any:
        return json.loads(self.cli.call("cluster", *words, "--dir", self.directory, "--json"))

    def refused(self, *words: Word) -> str:
        status, said = self.cli.try_call("cluster", *words, "--dir", self.directory)
        must(f"cluster {' '.join(map(str, words))} is refused", status == 1, (status, said))
        return said

    def processes(self) -> dict[str, Any]:
        return {each["name"]: each for each in self.cli.objects("cluster", "list", "--dir", self.directory)}

    def http_addresses(self) -> list[str]:
        return [each["http_address"] for each in self.processes().values() if each["http_address"]]

    def running(self, name: str) -> Any:
        return until(f"{name} runs", lambda: (p := self.processes()[name])["state"] == "running" and p)
