"""The processes of a trial. None outlives it, not even when the trial itself is killed."""

import contextlib
import ctypes
import os
import signal
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

PATIENCE_SECONDS = 90.0
PR_SET_PDEATHSIG = 1
LIBC = ctypes.CDLL(None)


class Trouble(Exception):
    """The trial cannot go on; the text says why."""


def wait_for(what: str, is_there: Callable[[], object], pause: float = 0.05) -> None:
    end = time.monotonic() + PATIENCE_SECONDS
    while not is_there():
        if time.monotonic() > end:
            raise Trouble(f"Timed out after {PATIENCE_SECONDS:.0f} s waiting for {what}.")
        time.sleep(pause)


def family_of(pid: int) -> list[int]:
    """The process and all of its descendants, parents first."""
    found = [pid]
    for listing in Path(f"/proc/{pid}/task").glob("*/children"):
        with contextlib.suppress(OSError):
            for child in listing.read_text().split():
                found += family_of(int(child))
    return found


def state_of(pid: int) -> str:
    """The letter that `ps` shows. A process that does not exist counts as a zombie."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0]
    except OSError:
        return "Z"


def is_gone(pid: int) -> bool:
    return state_of(pid) == "Z"


def is_stopped(pid: int) -> bool:
    return state_of(pid) == "T"


def send_signal(pids: list[int], number: int) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class Process:
    """A program that is started again and again, with one log. `how` goes to `subprocess.Popen`."""

    def __init__(self, name: str, words: list[str], folder: Path, **how: Any) -> None:
        self.name = name
        self.words = words
        self.log = folder / (name.replace(" ", "-") + ".log")
        self.how: dict[str, Any] = {"stdin": subprocess.DEVNULL} | how
        self.child: subprocess.Popen[Any] | None = None

    def start(self) -> None:
        def prepare_child() -> None:
            LIBC.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)

        # A Ctrl-C waits until `child` is set; otherwise `kill` would miss the new process.
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, (signal.SIGINT, signal.SIGTERM, signal.SIGHUP))
        try:
            # In a session of its own, so that a Ctrl-C reaches the trial alone.
            with self.log.open("ab") as log:
                self.child = subprocess.Popen(self.words, stdout=log, stderr=log, start_new_session=True, bufsize=0,
                                              preexec_fn=prepare_child, **self.how)
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)

    def runs(self) -> bool:
        return self.child is not None and self.child.poll() is None

    def family(self) -> list[int]:
        return family_of(self.child.pid) if self.child and self.runs() else []

    def kill(self) -> None:
        """SIGKILL for the process and its descendants. Returns when they are gone."""
        send_signal(self.family()[:1], signal.SIGSTOP)  # so that it has no further child
        family = self.family()
        send_signal(family, signal.SIGKILL)
        if self.child:
            self.child.wait()
        wait_for(f"the end of {self.name}", lambda: all(map(is_gone, family)), pause=0.005)

    def last_words(self) -> str:
        return (self.log.read_text(errors="replace").splitlines() or ["nothing"])[-1]
