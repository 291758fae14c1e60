"""Keeps the services and relays running, and plays the customers."""

import os
import select
import shlex
import signal
import subprocess
import sys
import time
from pathlib import Path

from broker import LEASE_SECONDS, Broker
from databases import Databases
from plan import Order
from processes import Process, Trouble, send_signal

EXAMPLE = Path(__file__).resolve().parent.parent
HANG_SECONDS = LEASE_SECONDS + 1.5
RESTART_SECONDS = 0.2
OWN_ENDS_MAX = 5  # of one process, with no fault in between
LINES_PER_WRITE = select.PIPE_BUF // 40  # a write of this size is never cut


def outbox_processes(programs: dict[str, str], broker: Broker, databases: Databases, folder: Path) -> dict[str, list[Process]]:
    def two(kind: str, *words: str) -> list[Process]:
        return [Process(f"{kind} {n}", list(words), folder, env=broker.environment) for n in (1, 2)]

    shipping = databases.address("shipping")
    worker = "exec " + shlex.join([sys.executable, str(EXAMPLE / "shipping.py"), shipping])
    return {
        "order service": [Process("order service", [programs["order_service"], broker.servers, databases.address("shop")],
                                  folder, env=broker.environment, stdin=subprocess.PIPE)],
        "payment": two("payment", programs["payment"], broker.servers, databases.address("billing")),
        "shipping": two("shipping", broker.waybill, "consume", "payments", "--group", "shipping", "--worker", worker,
                        "--batch", "64"),
        "relay": two("relay", broker.waybill, "relay", shipping, "--lease", f"{LEASE_SECONDS}s"),
    }


class Services:
    def __init__(self, of_kind: dict[str, list[Process]], databases: Databases) -> None:
        self.of_kind = of_kind
        self.shop = of_kind["order service"][0]
        self.all = [each for kind in self.of_kind.values() for each in kind]
        self.databases = databases
        self.starts_at = {each: 0.0 for each in self.all}
        self.wakes_at: dict[Process, float] = {}
        self.own_ends: list[str] = []  # since the last fault
        self.offered = 0  # the orders that the order service has been given

    def look_after(self) -> None:
        """Starts what has ended, as systemd would, and wakes what has hung for long enough."""
        now = time.monotonic()
        for each in self.all:
            if each in self.wakes_at and self.wakes_at[each] <= now:
                del self.wakes_at[each]
                send_signal(each.family(), signal.SIGCONT)
            if each not in self.starts_at and not each.runs():
                self.note_own_end(each)
            if each in self.starts_at and self.starts_at[each] <= now:
                del self.starts_at[each]
                each.start()
                if each is self.shop:  # what the last process had not committed is offered again
                    self.offered = self.databases.number("shop", "SELECT last_order FROM till")

    def note_own_end(self, process: Process) -> None:
        self.own_ends.append(process.name)
        if self.own_ends.count(process.name) > OWN_ENDS_MAX:
            raise Trouble(f"{process.name} keeps exiting; its last output: {process.last_words()}")
        self.starts_at[process] = time.monotonic() + RESTART_SECONDS

    def are_well(self) -> bool:
        return not self.starts_at and not self.wakes_at

    def offer(self, orders: list[Order], until: int) -> None:
        """Gives the order service the orders up to this number, as far as its pipe takes them now."""
        pipe = self.shop.child.stdin if self.shop.child else None
        while pipe and self.offered < until and select.select([], [pipe], [], 0)[1]:
            some = orders[self.offered:min(until, self.offered + LINES_PER_WRITE)]
            try:
                os.write(pipe.fileno(), "".join(f"{o.number} {o.card} {o.cents}\n" for o in some).encode())
            except BrokenPipeError:
                return
            self.offered += len(some)

    def kill(self, process: Process) -> None:
        process.kill()
        self.starts_at[process] = time.monotonic() + RESTART_SECONDS

    def hang(self, process: Process) -> None:
        send_signal(process.family(), signal.SIGSTOP)
        self.wakes_at[process] = time.monotonic() + HANG_SECONDS

    def logged(self, label: str) -> int:
        """The sum of the logs' lines `LABEL: NUMBER`. A process that is killed takes its last few along."""
        lines = [line for each in self.all for line in each.log.read_text(errors="replace").splitlines()]
        return sum(int(line.split()[-1]) for line in lines if line.startswith(f"{label}: "))

    def end(self) -> None:
        for each in self.all:
            each.kill()
