"""What the tests of both ends' commands share: a node, a folder, and commands that run in it."""
import contextlib
import json
import os
import signal
import sqlite3
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from support import page
from support.checks import must, say
from support.programs import Node, free_port, parse_bin
from support.terminal import Terminal

ROOT = Path(__file__).resolve().parents[3]
__all__ = ["Desk", "ROOT", "Terminal", "a_desk", "free_port", "page", "parse_bin", "play"]


class Desk:
    """Commands run in `folder`. In their environment `waybill` is that of the build, and `python3` is this Python."""

    def __init__(self, binaries: Path, folder: Path) -> None:
        self.folder = folder
        port, amqp = free_port(), free_port()
        self.node = Node(binaries, folder / "data", port, folder / "node.log", f"--amqp.listen=127.0.0.1:{amqp}")
        programs = folder / "bin"
        programs.mkdir()
        (programs / "python3").symlink_to(sys.executable)
        (programs / "waybill").symlink_to(binaries / "waybill" / "waybill")
        self.environment = {**os.environ, "PATH": f"{programs}{os.pathsep}{os.environ['PATH']}",
                            "WAYBILL_SERVERS": f"127.0.0.1:{port}", "AMQP_URL": f"amqp://guest:guest@127.0.0.1:{amqp}"}
        self.terminals: list[Terminal] = []

    def attempt(self, *words: str, stdin: bytes = b"") -> tuple[int, str, str]:
        """@returns the exit status of `waybill`, its output, and its errors"""
        done = subprocess.run(["waybill", *words], input=stdin, capture_output=True, cwd=self.folder,
                              env=self.environment, timeout=120)
        return done.returncode, done.stdout.decode(), done.stderr.decode(errors="replace")

    def call(self, *words: str, stdin: bytes = b"", status: int = 0) -> str:
        """@returns all that `waybill` said. It must end with `status`."""
        found, output, errors = self.attempt(*words, stdin=stdin)
        must(f"waybill {' '.join(words)} ends with {status}", found == status, f"{found}: {output}{errors}")
        return output + errors

    def says(self, status: int, part: str, *words: str, stdin: bytes = b"") -> str:
        said = self.call(*words, stdin=stdin, status=status)
        must(f"waybill {' '.join(words)} says `{part}`", part in " ".join(said.split()), said)
        return said

    def objects(self, *words: str) -> list[Any]:
        status, output, errors = self.attempt(*words, "--json")
        must(f"waybill {' '.join(words)} answers", status == 0 or output, errors)
        return [json.loads(line) for line in output.splitlines()]

    def begin(self, command: str) -> Terminal:
        self.terminals.append(Terminal(command, self.folder / f"terminal-{len(self.terminals)}.log", self.environment))
        return self.terminals[-1]

    def stop(self, terminal: Terminal) -> int:
        """As Ctrl-C does. @returns its exit status"""
        terminal.process.send_signal(signal.SIGINT)
        return terminal.process.wait(60)

    def topic(self, name: str, *bodies: bytes, attempts: int = 2) -> None:
        """Makes it, with the group `g`, whose messages come again at once."""
        self.call("topic", "create", name, "--partitions", "1", "--keep", "1h")
        self.call("group", "set", name, "g", "--attempts", str(attempts), "--delay", "1ms")
        self.call("publish", name, "--raw", stdin=b"".join(each + b"\n" for each in bodies))

    def add(self, topic: str, *messages: dict[str, Any]) -> None:
        """Publishes messages in the form of `waybill export`."""
        self.call("import", topic, "-", "--as-new", stdin="".join(json.dumps(each) + "\n" for each in messages).encode())

    def messages(self, topic: str) -> list[Any]:
        return self.objects("browse", topic, "--from", "earliest")

    def bodies(self, topic: str) -> list[str]:
        return [each["body"] for each in self.messages(topic)]

    def dead(self, topic: str) -> dict[str, str]:
        """The reasons of the dead letters of the group `g`, by their bodies."""
        return {each["body"]: each["reason"] for each in self.objects("dlq", "show", topic, "--group", "g", "--all")}

    def is_settled(self, topic: str, group: str) -> bool:
        """Whether the group has acknowledged all that the topic has."""
        status, output, _ = self.attempt("group", "describe", topic, group, "--json")
        return status == 0 and all(each["ready"] + each["leased"] + each["delayed"] + each["dead"] == 0
                                   for each in json.loads(output)["partitions"])

    def sqlite(self, file: str, statement: str, *values: object) -> list[Any]:
        with contextlib.closing(sqlite3.connect(self.folder / file, isolation_level=None, timeout=60)) as db:
            return db.execute(statement, values).fetchall()

    def write(self, name: str, text: str) -> None:
        (self.folder / name).write_text(text, encoding="utf-8")

    def lines(self, name: str) -> list[str]:
        file = self.folder / name
        return file.read_text(encoding="utf-8").splitlines() if file.exists() else []


@contextlib.contextmanager
def a_desk(binaries: Path) -> Iterator[Desk]:
    with tempfile.TemporaryDirectory(prefix="waybill-ends-") as folder:
        desk = Desk(binaries.resolve(), Path(folder))
        try:
            desk.node.start()
            yield desk
        except BaseException:
            for each in desk.terminals:
                say(each.last_words())
            raise
        finally:
            for each in desk.terminals:
                if each.process.poll() is None:
                    each.kill()
            desk.node.kill_if_alive()


def play(binaries: Path, *cases: Callable[[Desk], None]) -> None:
    """Runs them on one node."""
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    with a_desk(binaries) as desk:
        for case in cases:
            case(desk)
            say(case.__name__.replace("_", " "))
