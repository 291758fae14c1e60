"""A server that a test starts, kills and starts again, and that never outlives the test."""
import concurrent.futures
import os
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any

START_TIMEOUT = 60  # seconds

# The kernel ends a process with the *thread* that started it, so this one starts them all and lives as long as the test.
LAUNCHER = concurrent.futures.ThreadPoolExecutor(max_workers=1)


def launch(command: Iterable[object], **options: Any) -> Any:
    """@returns a subprocess.Popen. The kernel ends the process with the test, however that ends."""
    words = ["setpriv", "--pdeathsig", "KILL", *map(str, command)]
    options.setdefault("stdin", subprocess.DEVNULL)
    return LAUNCHER.submit(lambda: subprocess.Popen(words, **options)).result()


def is_listening(address: str) -> bool:
    host, port = address.rsplit(":", 1)
    try:
        socket.create_connection((host, int(port)), 0.2).close()
    except OSError:
        return False
    return True


class Process:
    """Its output is appended to `log`. `address` is where it listens, as HOST:PORT."""

    def __init__(self, name: str, command: Iterable[Any], log: Path, directory: Path | None = None, address: str = "") -> None:
        self.name = name
        self.command = list(command)
        self.log = log
        self.directory = directory  # where it works; None: where the test does
        self.address = address
        self.environment: dict[str, str] = {}  # beside the test's own
        self.process: Any = None  # a subprocess.Popen, once started
        self.wanted = False  # whether it should be running

    def launch(self) -> None:
        """Returns at once."""
        with open(self.log, "ab") as log:
            self.process = launch(self.command, stdout=log, stderr=log, cwd=self.directory, env=os.environ | self.environment)
        self.wanted = True

    def await_listening(self) -> None:
        deadline = time.monotonic() + START_TIMEOUT
        while self.is_running() and time.monotonic() < deadline:
            if is_listening(self.address):
                return
            time.sleep(0.02)
        sys.exit(f"{self.name} does not listen after {START_TIMEOUT} s" if self.is_running() else
                 f"{self.name} ended with status {self.process.returncode}; {self.log} ends with:\n"
                 + self.log.read_text(errors="replace")[-1000:])

    def start(self) -> None:
        self.launch()
        self.await_listening()

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def signal(self, number: int) -> None:
        self.process.send_signal(number)

    def kill(self) -> None:
        self.wanted = False
        self.signal(signal.SIGKILL)
        self.process.wait()

    def kill_if_alive(self) -> None:
        if self.is_running():
            self.kill()

    def terminate(self) -> None:
        """Returns at once."""
        self.wanted = False
        self.signal(signal.SIGTERM)
        self.signal(signal.SIGCONT)  # it may be paused

    def await_end(self, timeout: float = 60) -> int | None:
        """@returns its exit status, or None if it had to be killed"""
        try:
            return int(self.process.wait(timeout))
        except subprocess.TimeoutExpired:
            self.kill()
            return None
