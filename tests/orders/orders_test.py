#!/usr/bin/env python3
"""Short forms of examples/orders/run: it passes, it can fail, and it leaves no process behind.

Example: tests/orders/orders_test.py --bin build/release kills
"""

import argparse
import contextlib
import json
import os
import signal
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any, Optional

from support.checks import must

RUN = Path(__file__).resolve().parents[2] / "examples/orders/run"
PATIENCE_SECONDS = 240


class Trial:
    """Runs keep their files in `folder`, and their processes are known by that."""

    def __init__(self, programs: str, folder: Path, seed: Optional[int]) -> None:
        self.programs = programs
        self.folder = folder
        self.seeded = [] if seed is None else ["--seed", str(seed)]

    def start(self, *words: str) -> subprocess.Popen[str]:
        return subprocess.Popen([RUN, "--bin", self.programs, *self.seeded, *words],
                                env=os.environ | {"TMPDIR": str(self.folder)}, stdout=subprocess.PIPE, text=True)

    def finish(self, run: subprocess.Popen[str], status: int) -> str:
        try:
            printed = run.communicate(timeout=PATIENCE_SECONDS)[0]
        finally:
            run.kill()
        print(printed)
        if run.returncode != status:
            for log in sorted(self.folder.glob("*/*.log")):
                print(f"== {log.name}", *log.read_text(errors="replace").splitlines()[-20:], sep="\n")
        must(f"the exit status is {status}, not {run.returncode}", run.returncode == status)
        must(f"no process is left: {self.processes()}", not self.processes())
        return printed

    def processes(self) -> list[str]:
        found = []
        for each in Path("/proc").glob("[0-9]*/cmdline"):
            with contextlib.suppress(OSError):
                found.append(each.read_text(errors="replace").replace("\0", " "))
        return [each for each in found if str(self.folder) in each]


def passes(trial: Trial, orders: int, *words: str) -> list[dict[str, Any]]:
    """Returns the faults."""
    result = json.loads(trial.finish(trial.start("--orders", str(orders), "--json", *words), 0))
    for stage in ("placed", "charged", "shipped", "marked shipped"):
        must(f"every order is {stage} once", result["stages"][stage]["rows"] == result["stages"][stage]["once"] == orders)
    must("the charges add up to the orders", result["stages"]["charged"]["cents"] == result["cents"] > 0)
    books = result["books"]
    must("the books balance", books["balance"])
    must("the blocked card's order was redriven", books["redriven"] >= 1)
    must("each message is in the log once", sum(books["confirmed"].values()) == 3 * orders + books["redriven"])
    must("repeats came, and were recognised", books["delivered_again"] > 0 and result["repeats"]["on_purpose"] > 0)
    must("every fault fell before the last order", all(each["placed"] < orders for each in result["faults"]))
    must("the run's folder is gone", not list(trial.folder.glob("waybill-orders-*")))
    return list(result["faults"])


def kills(trial: Trial) -> None:
    faults = passes(trial, 2_000, "--kills", "6")
    killed = sorted(each["kind"].rstrip(" 123") for each in faults if each["action"] == "kill")
    must(f"each service, a relay and two nodes were killed: {killed}",
         killed == ["node", "node", "order service", "payment", "relay", "shipping"])
    must("a service and a relay hung", {each["kind"] for each in faults if each["action"] == "hang"} == {"payment", "relay"})


def postgresql(trial: Trial) -> None:
    faults = passes(trial, 300, "--database", "postgresql", "--kills", "5", "--hangs", "0")
    must("the server was killed", any(each["kind"] == "postgresql" for each in faults))


def without_inbox(trial: Trial) -> None:
    printed = trial.finish(trial.start("--orders", "100", "--kills", "0", "--without", "inbox"), 1)
    must("a second charge is named", "charged 2 times" in printed)
    must("its trace tells why", "a seek moved the group back" in next(trial.folder.glob("*/traces.txt")).read_text())
    must("the verdict is the last line", printed.splitlines()[-1].startswith("FAILED. Wrong orders: "))


def mariadb(trial: Trial) -> None:
    result = json.loads(trial.finish(trial.start("--orders", "1000", "--database", "mariadb", "--kills", "5", "--hangs", "2",
                                                 "--json"), 0))
    totals = result["books"]["transactions"]
    must("each accepted order has one row and one delivery", result["rows"] == result["deliveries"] == totals["committed"] == 980)
    must("more than the refused orders were rolled back", totals["rolled_back"] > result["refused"] == 20)
    must("check-back committed, rolled back, and stopped a late shop", all(result["check_back"].values()), result["check_back"])
    killed = sorted(each["kind"].rstrip(" 123") for each in result["faults"] if each["action"] == "kill")
    must("the shop was killed at each point, and so were a node and the server",
         killed == ["mariadb", "node", "shop after prepare", "shop before decision", "shop in transaction"], killed)


def without_unique_key(trial: Trial) -> None:
    # With so few orders the shop stalls before the first one that it refuses, whose rollback would be right.
    printed = trial.finish(trial.start("--orders", "40", "--database", "mariadb", "--kills", "0", "--hangs", "1",
                                       "--without", "unique-key"), 1)
    must("an order without its message is named", "stored 1 times, but delivered 0 times" in printed)
    must("the verdict is the last line", printed.splitlines()[-1].startswith("FAILED. Wrong orders: "))


def ctrl_c(trial: Trial) -> None:
    run = trial.start("--orders", "2000", "--kills", "50")
    while run.poll() is None and not any("--worker" in each for each in trial.processes()):
        time.sleep(0.05)
    run.send_signal(signal.SIGINT)
    trial.finish(run, 130)
    must("the run's folder is gone", not list(trial.folder.glob("waybill-orders-*")))


def main() -> None:
    cases = {each.__name__: each for each in (kills, postgresql, without_inbox, mariadb, without_unique_key, ctrl_c)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", required=True, metavar="DIR", help="the build's folder")
    parser.add_argument("--seed", type=int, metavar="N", help="of the kills (a random one)")
    parser.add_argument("case", choices=cases)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="orders-test-") as folder:
        os.chmod(folder, 0o711)  # PostgreSQL runs as another user
        cases[options.case](Trial(options.bin, Path(folder), options.seed))


if __name__ == "__main__":
    main()
