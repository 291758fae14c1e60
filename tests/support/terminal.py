"""A command of the page while it runs, and waiting for what it does."""
import contextlib
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

from support.checks import until

LINES_SHOWN = 25


class Terminal:
    """One command with its children, in a process group of its own. All that it prints goes to `log`."""

    def __init__(self, command: str, log: Path, environment: dict[str, str]) -> None:
        self.command = command
        self.log = log
        self.is_killed = False
        self.typed: list[str] = []
        with open(log, "ab") as output:
            self.process = subprocess.Popen(f"exec {command}", shell=True, cwd=log.parent, env=environment, bufsize=0,
                                            stdin=subprocess.PIPE, stdout=output, stderr=output, start_new_session=True)

    def text(self) -> str:
        return self.log.read_text(errors="replace")

    def said(self, verb: str) -> set[str]:
        """The orders of its whole lines that end in `VERB ORDER`."""
        return set(re.findall(rf"\b{verb} (order-\S+)\n", self.text()))

    def type(self, line: str) -> None:
        assert self.process.stdin
        self.typed.append(line)
        self.process.stdin.write(f"{line}\n".encode())

    def finish(self) -> None:
        """Ends its input. It must then end, and well."""
        assert self.process.stdin
        self.process.stdin.close()
        until(f"`{self.command}` ends", lambda: self.process.poll() is not None)
        self.check()

    def check(self) -> None:
        if not self.is_killed and self.process.poll():
            sys.exit(f"`{self.command}` has ended with status {self.process.returncode}")

    def states(self) -> set[str]:
        """Those of the processes of its group, as the kernel's letters."""
        found = set()
        for stat in Path("/proc").glob("[0-9]*/stat"):
            with contextlib.suppress(OSError):  # it has ended
                state, _, group = stat.read_text().rsplit(")", 1)[1].split()[:3]
                if int(group) == self.process.pid:
                    found.add(state)
        return found

    def pause(self) -> None:
        os.killpg(self.process.pid, signal.SIGSTOP)
        until(f"`{self.command}` stands still", lambda: self.states() <= {"T", "Z"})

    def resume(self) -> None:
        os.killpg(self.process.pid, signal.SIGCONT)

    def kill(self) -> None:
        if not self.is_killed and self.process.returncode != 0:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)
        self.is_killed = True
        self.process.wait()

    def last_words(self) -> str:
        return "\n".join([f"--- {self.command}", *self.text().splitlines()[-LINES_SHOWN:]])
