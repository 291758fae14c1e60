"""The trial on MariaDB: orders flow through transactional messages while the faults strike."""

import os
import random
import shlex
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import plan
from broker import Broker, Hop
from flow import REDRIVES_MAX, BaseFlow
from mariadb_server import NAMES, Mariadb
from processes import Process, Trouble, is_stopped, send_signal
from services import EXAMPLE, Services
from transactional_verdict import compare

HOP = Hop("shop", "orders", "billing")
AFTER_PREPARE, IN_TRANSACTION, BEFORE_DECISION = "shop after prepare", "shop in transaction", "shop before decision"
GATES = {AFTER_PREPARE: "after-prepare", BEFORE_DECISION: "before-decision"}  # of gate/waybill


def draw_faults(orders: int, *, kills: int, hangs: int, dice: random.Random) -> list[plan.Fault]:
    points = [AFTER_PREPARE, IN_TRANSACTION, BEFORE_DECISION]
    first, *other_nodes = dice.sample(plan.NODES, len(plan.NODES))
    victims = [*points, first, "mariadb", "billing", "checker", "order service", *other_nodes, "zookeeper", *points, *points]
    return plan.spread(orders, plan.each_then_any(victims, kills, dice), plan.each_then_any(points, hangs, dice), dice)


def make_tables(orders: list[plan.Order], databases: Mariadb, without: str | None) -> None:
    databases.start()
    for name in NAMES:
        databases.execute(name, (EXAMPLE / f"mariadb/{name}.sql").read_text())
    if blocked := [f"({each.card})" for each in orders if plan.is_refused(each)]:
        databases.execute("shop", "INSERT INTO blocked_cards VALUES " + ", ".join(blocked))
    if without:
        databases.execute("shop", "ALTER TABLE outcomes DROP PRIMARY KEY")


def make_services(broker: Broker, databases: Mariadb, folder: Path) -> Services:
    def command(program: str) -> list[str]:
        return [sys.executable, "-B", str(EXAMPLE / "mariadb" / program), databases.socket]

    def with_waybill_from(directory: Path) -> dict[str, str]:
        return broker.environment | {"PATH": f"{directory}:{os.environ.get('PATH', os.defpath)}"}

    gated = with_waybill_from(EXAMPLE / "trial/gate") | {"ORDERS_WAYBILL": broker.waybill, "ORDERS_GATES": str(folder)}
    consume = [broker.waybill, "consume", HOP.topic, "--group", HOP.group, "--batch", "256",
               "--worker", "exec " + shlex.join(command("billing.py"))]
    return Services({
        "order service": [Process("order service", command("shop.py"), folder, env=gated, stdin=subprocess.PIPE)],
        "checker": [Process("checker", command("check_back.py"), folder, env=with_waybill_from(Path(broker.waybill).parent))],
        "billing": [Process(f"billing {n}", consume, folder, env=broker.environment) for n in (1, 2)],
    }, databases)


class TransactionalFlow(BaseFlow):
    def __init__(self, orders: list[plan.Order], broker: Broker, databases: Mariadb, services: Services, folder: Path) -> None:
        super().__init__(orders, broker, services)
        self.databases = databases
        self.folder = folder

    def carry_out(self, faults: list[plan.Fault], dice: random.Random) -> dict[str, Any]:
        """A flow that gets stuck is compared all the same, which shows where the orders are."""
        result: dict[str, Any] = {"faults": self.struck, "books": None, "trouble": None}
        try:
            for fault in faults:
                self.strike_in_time(fault, dice)
            self.come_to_rest()
            self.until("three replicas in sync", self.broker.is_whole, pause=0.1)
            result["books"] = self.broker.audit()
        except Trouble as why:
            result["trouble"] = str(why)
        self.services.end()
        result["check_back"] = {label.replace(" ", "_"): self.services.logged(label)
                                for label in ("committed", "rolled back", "the checker came first")}
        return result | compare(self.orders, self.databases, result)

    def strike_in_time(self, fault: plan.Fault, dice: random.Random) -> None:
        self.await_health(fault)
        # A fault at a certain point of the shop's work needs further orders to lead the shop there.
        is_at_point = fault.kind in (*GATES, IN_TRANSACTION)
        self.release(fault.at if is_at_point else fault.until)
        self.until(f"order {fault.at} in the shop", lambda: self.taken() >= fault.at, pause=0.005)
        if fault.kind in GATES:
            self.strike_at_gate(fault)
        elif fault.kind == IN_TRANSACTION:
            self.strike_in_transaction(fault)
        elif fault.kind == "mariadb":
            self.databases.crash()
        elif fault.kind in self.services.of_kind:
            self.services.kill(dice.choice(self.services.of_kind[fault.kind]))
        else:
            self.broker.kill(fault.kind.split()[-1])
        self.services.own_ends.clear()
        self.struck.append({"action": fault.action, "kind": fault.kind, "at_order": fault.at, "placed": self.taken(),
                            "seconds": round(time.monotonic() - self.began, 2)})

    def strike_at_gate(self, fault: plan.Fault) -> None:
        """A shop that hangs goes on after the checker has decided all of its messages."""
        shop = self.services.shop
        (self.folder / GATES[fault.kind]).touch()
        self.release(fault.until)
        self.until(f"the {fault.kind}", lambda: any(map(is_stopped, shop.family())))
        if fault.action == "kill":
            self.services.kill(shop)
        else:
            self.until("the checker's decisions", lambda: self.broker.undecided(HOP) == 0, pause=0.2)
            send_signal(shop.family(), signal.SIGCONT)

    def strike_in_transaction(self, fault: plan.Fault) -> None:
        """The shop has inserted its outcomes, and not committed. If it hangs, it goes on when the checker has come."""
        with self.databases.locking("shop", "till"):
            self.release(fault.until)
            self.until(f"the {fault.kind}", lambda: self.databases.is_waiting("SELECT last_order FROM till FOR UPDATE"))
            if fault.action == "kill":
                self.services.kill(self.services.shop)
            else:
                self.until("the checker", lambda: self.databases.is_waiting("INSERT IGNORE INTO outcomes")
                           or self.broker.undecided(HOP) == 0, pause=0.2)

    def come_to_rest(self) -> None:
        self.release(len(self.orders))
        self.until("the last order", lambda: self.taken() == len(self.orders) and self.services.are_well())
        self.until("the last decision", lambda: self.broker.undecided(HOP) == 0, pause=0.2)
        for _ in range(REDRIVES_MAX):  # messages become dead letters if MariaDB is away for all of their attempts
            self.until(f"the group {HOP.group}", lambda: self.broker.is_settled(HOP), pause=0.1)
            if self.broker.redrive(HOP) == 0:
                break

    def taken(self) -> int:
        return self.databases.number("shop", "SELECT last_order FROM till")

    def progress(self) -> dict[str, int]:
        return {"taken": self.taken(),
                "outcomes": self.databases.number("shop", "SELECT count(*) FROM outcomes"),
                "undecided": self.broker.undecided(HOP) or 0,
                "delivered": self.databases.number("billing", "SELECT count(*) FROM deliveries")}
