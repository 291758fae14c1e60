"""Sends orders through three services and a cluster of three nodes, all on this machine. Meanwhile it kills
services, relays and nodes, and lets services and relays hang beyond their leases. Then it redrives the dead
letters, has some messages delivered again, compares the three databases, and audits the broker's books.

With --database mariadb it runs a shop that sends transactional messages instead of using an outbox, and kills it
between prepare, database commit and decision. Then it compares the shop's rows with the deliveries."""

import argparse
import contextlib
import json
import math
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import plan
import transactional_flow
import transactional_verdict
import verdict
from broker import HOPS, Broker
from databases import NAMES, Databases, Postgresql, Sqlite
from flow import Flow
from mariadb_server import Mariadb
from processes import Trouble
from services import EXAMPLE, Services, outbox_processes

PROGRAMS = ("waybill", "waybilld")
OUTBOX_PROGRAMS = ("order_service", "payment")
SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
ORDERS_MAX = 5_000_000
EPILOG = """\
With 9 kills every kind of process and every node is killed at least once; with PostgreSQL it takes 10, and with
MariaDB 11. The seed decides the orders and the faults, but not the exact time of a kill. Data and logs go to a
temporary directory, which is kept if the run fails.

Exit status: 0 every order arrived exactly once at every stage, and the books balance; 1 otherwise; 2 usage error.
Examples: examples/orders/run --orders 2000 --kills 6
          examples/orders/run --orders 2000 --kills 0 --without inbox
          examples/orders/run --orders 2000 --kills 6 --database mariadb
"""


def number_within(least: int, most: int) -> Callable[[str], int]:
    def read(text: str) -> int:
        if not (text.isdecimal() and len(text) < 20 and least <= int(text) <= most):
            raise argparse.ArgumentTypeError(f"must be a number from {least} to {most}, not `{text[:40]}`")
        return int(text)
    return read


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="examples/orders/run", description=__doc__, epilog=EPILOG,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--orders", metavar="N", type=number_within(1, ORDERS_MAX), default=100_000, help="number of orders (100000)")
    add("--kills", metavar="N", type=number_within(0, 10_000), default=50, help="number of SIGKILLs (50)")
    add("--hangs", metavar="N", type=number_within(0, 10_000), help="number of hangs (a fifth of the kills)")
    add("--seed", metavar="N", type=number_within(0, 2**53), default=random.randrange(1_000_000), help="seed (random)")
    add("--database", choices=("sqlite", "postgresql", "mariadb"), default="sqlite", help="files, or a temporary server (sqlite)")
    add("--without", choices=("inbox", "unique-key"),
        help="disable deduplication, or on MariaDB the key that makes check-back safe; this must make the run fail")
    add("--bin", metavar="DIR", type=Path, help="use the programs of this build, such as build/release, instead of building")
    add("--json", action="store_true", help="print the result as one JSON object, including every fault")
    options = parser.parse_args()
    if options.without and (options.without == "unique-key") != (options.database == "mariadb"):
        parser.error("with --database mariadb use --without unique-key, and otherwise --without inbox")
    if options.hangs is None:
        options.hangs = math.ceil(options.kills / 5)
    faults = options.kills + options.hangs
    if faults and options.orders < (least := (faults + 1) * plan.ORDERS_PER_FAULT_MIN):
        parser.error(f"{options.kills} kills and {options.hangs} hangs need {least} orders to fall among: "
                     "give more --orders, or fewer --kills")
    return options


def find_programs(options: argparse.Namespace) -> dict[str, str]:
    if options.bin is None:
        purposes = ["build"] if options.database == "sqlite" else ["build", options.database]
        if subprocess.run([EXAMPLE / "trial/build", *purposes], stdout=sys.stderr).returncode != 0:
            raise Trouble("The programs could not be built; see the output above.")
    folder = (options.bin or EXAMPLE / "../../build/release").resolve()
    build = folder.parent if folder.name == "apps" else folder
    found = {}
    for name in PROGRAMS if options.database == "mariadb" else PROGRAMS + OUTBOX_PROGRAMS:
        places = [folder / name, build / "apps" / name / name, build / "examples/orders" / name]
        found[name] = next((str(each) for each in places if each.is_file() and os.access(each, os.X_OK)), "")
        if not found[name]:
            raise Trouble(f"`{name}` is not in {folder}: build it, or omit --bin.")
    return found


def make_tables(options: argparse.Namespace, orders: list[plan.Order], broker: Broker, databases: Databases) -> None:
    databases.start()
    for name in NAMES:
        databases.execute(name, (EXAMPLE / f"{name}.sql").read_text())
        broker.must("outbox", "create", databases.address(name))
        if options.without:
            databases.execute(name, databases.FORGETFUL_INBOX)
    bad_cards = [f"({each.card}, NULL)" for each in orders if plan.is_blocked(each)]
    bad_cards += [f"({each.card}, 2)" for each in orders if plan.is_shaky(each)]
    if bad_cards:
        databases.execute("billing", "INSERT INTO bad_cards (card, declines) VALUES " + ", ".join(bad_cards))


def carry_out(flow: Flow, faults: list[plan.Fault], dice: random.Random, folder: Path) -> dict[str, Any]:
    """A flow that gets stuck is compared all the same, which shows where the orders are."""
    result: dict[str, Any] = {"faults": flow.struck, "repeats": None, "books": None, "trouble": None}
    try:
        flow.run(faults, dice)
        after_faults = flow.services.logged("repeats recognised")
        flow.deliver_again()
        flow.until("three replicas in sync", flow.broker.is_whole, pause=0.1)
        result["books"] = flow.broker.audit()
        on_purpose = flow.services.logged("repeats recognised") - after_faults
        result["repeats"] = {"after_faults": after_faults, "on_purpose": on_purpose}
    except Trouble as why:
        result["trouble"] = str(why)
    flow.services.end()
    result |= verdict.compare(flow.orders, flow.databases)
    traces = [f"== order {each['order']}\n{flow.broker.trace(each['order'])}" for each in result["first_wrong"]]
    (folder / verdict.TRACES).write_text("\n".join(traces))
    return result | {"passed": not result["trouble"] and not result["wrong"] and result["books"]["balance"]}


def run_with_outboxes(options: argparse.Namespace, programs: dict[str, str], folder: Path, broker: Broker,
                      at_the_end: contextlib.ExitStack) -> dict[str, Any]:
    dice = random.Random(options.seed)
    has_server = options.database == "postgresql"
    orders = plan.draw_orders(options.orders, dice)
    faults = plan.draw_faults(options.orders, kills=options.kills, hangs=options.hangs, has_server=has_server, dice=dice)
    databases = Postgresql(folder) if has_server else Sqlite(folder)
    at_the_end.callback(databases.end)
    make_tables(options, orders, broker, databases)
    broker.await_start()
    services = Services(outbox_processes(programs, broker, databases, folder), databases)
    at_the_end.callback(services.end)
    return carry_out(Flow(orders, broker, databases, services), faults, dice, folder)


def run_with_transactions(options: argparse.Namespace, folder: Path, broker: Broker,
                          at_the_end: contextlib.ExitStack) -> dict[str, Any]:
    dice = random.Random(options.seed)
    orders = plan.draw_orders(options.orders, dice)
    faults = transactional_flow.draw_faults(options.orders, kills=options.kills, hangs=options.hangs, dice=dice)
    databases = Mariadb(folder)
    at_the_end.callback(databases.end)
    transactional_flow.make_tables(orders, databases, options.without)
    broker.await_start()
    services = transactional_flow.make_services(broker, databases, folder)
    at_the_end.callback(services.end)
    return transactional_flow.TransactionalFlow(orders, broker, databases, services, folder).carry_out(faults, dice)


def run_trial(options: argparse.Namespace, programs: dict[str, str], folder: Path) -> dict[str, Any]:
    is_transactional = options.database == "mariadb"
    with contextlib.ExitStack() as at_the_end:
        try:
            broker = Broker(programs, folder, (transactional_flow.HOP,) if is_transactional else HOPS)
            at_the_end.callback(broker.cluster.kill)
            broker.cluster.start()
            if is_transactional:
                result = run_with_transactions(options, folder, broker, at_the_end)
            else:
                result = run_with_outboxes(options, programs, folder, broker, at_the_end)
        finally:
            for each in SIGNALS:  # nothing may break off the ending
                signal.signal(each, signal.SIG_IGN)
            if sys.stderr.isatty():
                print("\r\033[K", end="", file=sys.stderr, flush=True)
    return result


def main() -> int:
    options = read_options()
    for each in SIGNALS:
        signal.signal(each, signal.default_int_handler)
    folder = None
    try:
        programs = find_programs(options)
        folder = Path(tempfile.mkdtemp(prefix="waybill-orders-"))
        began = time.monotonic()
        result = run_trial(options, programs, folder)
    except Trouble as why:
        words = f"{why} The logs are in {folder}." if folder else str(why)
        print(f"orders: {words}", file=sys.stderr)
        if options.json:
            print(json.dumps({"passed": False, "trouble": words}))
        return 1
    except KeyboardInterrupt:
        if folder:
            shutil.rmtree(folder, ignore_errors=True)
        print("orders: interrupted; all processes were stopped.", file=sys.stderr)
        return 130
    if result["passed"]:
        shutil.rmtree(folder)
    result = {"orders": options.orders, "database": options.database, "seed": options.seed, "without": options.without,
              "seconds": round(time.monotonic() - began, 1), "folder": None if result["passed"] else str(folder)} | result
    as_text = transactional_verdict.as_text if options.database == "mariadb" else verdict.as_text
    print(json.dumps(result) if options.json else as_text(result))
    return 0 if result["passed"] else 1


if __name__ == "__main__":
    sys.exit(main())
