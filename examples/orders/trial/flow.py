"""Lets the orders flow, strikes with the faults meanwhile, and brings all to rest."""

import random
import signal
import sys
import time
from collections.abc import Callable
from typing import Any

from broker import HOPS, Broker
from databases import Databases
from plan import Fault, Order, is_blocked
from processes import PATIENCE_SECONDS, Process, Trouble, send_signal
from services import Services

SHARE_SECONDS = 1.0  # customers place a fault's share of the orders evenly over this time
AGAIN_PER_PARTITION = 20
REDRIVES_MAX = 5
PLACED, CHARGED, SHIPPED = ("shop", "orders"), ("billing", "charges"), ("shipping", "parcels")
# Whose progress times a fault. For the others it is the charges.
STAGE_OF = {"order service": PLACED, "shipping": SHIPPED, "shipping worker": SHIPPED, "relay": SHIPPED}


class BaseFlow:
    """Paces the customers, and waits while there is progress."""

    def __init__(self, orders: list[Order], broker: Broker, services: Services) -> None:
        self.orders = orders
        self.broker = broker
        self.services = services
        self.struck: list[dict[str, Any]] = []
        self.began = time.monotonic()
        self.share = range(0)  # of the orders, being placed now
        self.share_began = self.began
        self.looked = self.told = self.moved = self.began
        self.counts: dict[str, int] = {}

    def progress(self) -> dict[str, int]:
        """A count for every stage, since any one of them may be the last that is at work."""
        raise NotImplementedError

    def await_health(self, fault: Fault) -> None:
        self.until("the services", self.services.are_well)
        if fault.kind.startswith("node") or fault.kind == "zookeeper":
            self.until("three replicas in sync", self.broker.is_whole, pause=0.1)

    def release(self, until: int) -> None:
        self.share = range(self.due(), until)
        self.share_began = time.monotonic()

    def due(self) -> int:
        """How many orders the customers have placed by now."""
        return self.share.start + int(len(self.share) * min(1.0, (time.monotonic() - self.share_began) / SHARE_SECONDS))

    def until(self, what: str, is_there: Callable[[], bool], pause: float = 0.02) -> None:
        """Keeps everything going while it waits. Gives up when no stage has moved for a long time."""
        self.moved = time.monotonic()
        while True:
            self.services.look_after()
            self.services.offer(self.orders, self.due())
            if is_there():
                return
            self.look_at_progress()
            if time.monotonic() - self.moved > PATIENCE_SECONDS:
                raise Trouble(f"No progress for {PATIENCE_SECONDS:.0f} s, while the trial waited for {what}.")
            time.sleep(pause)

    def look_at_progress(self) -> None:
        """Shows it on a terminal each second, and elsewhere each half minute."""
        now = time.monotonic()
        if now - self.looked < 1:
            return
        self.looked = now
        counts = self.progress()
        if counts != self.counts:
            self.counts, self.moved = counts, now
        line = "".join(f"{stage} {count:,} · " for stage, count in counts.items())
        line += f"faults {len(self.struck)} · {now - self.began:.0f} s"
        if sys.stderr.isatty():
            print(f"\r\033[K{line}", end="", file=sys.stderr, flush=True)
        elif now - self.told >= 30:
            self.told = now
            print(line, file=sys.stderr, flush=True)


class Flow(BaseFlow):
    """Through the outboxes of three services."""

    def __init__(self, orders: list[Order], broker: Broker, databases: Databases, services: Services) -> None:
        super().__init__(orders, broker, services)
        self.databases = databases

    def run(self, faults: list[Fault], dice: random.Random) -> None:
        for fault in faults:
            self.strike_in_time(fault, dice)
        self.release(len(self.orders))
        self.come_to_rest()
        self.databases.execute("billing", "DELETE FROM bad_cards")
        for _ in range(REDRIVES_MAX):
            if sum(self.broker.redrive(hop) for hop in HOPS) == 0:
                break
            self.come_to_rest()

    def deliver_again(self) -> None:
        """A kill causes a repeat only by luck. These repeats are certain."""
        for hop in HOPS:
            self.broker.deliver_again(hop, AGAIN_PER_PARTITION)
        self.come_to_rest()

    def strike_in_time(self, fault: Fault, dice: random.Random) -> None:
        # The fault's share is held back until the last fault has healed, so that the share still flows at the strike.
        self.await_health(fault)
        self.release(fault.until)
        stage = STAGE_OF.get(fault.kind, CHARGED)
        self.until(f"order {fault.at} in {stage[1]}", lambda: self.reached(stage) >= fault.at, pause=0.005)
        self.until(f"a {fault.kind} at work", lambda: self.victims(fault) is not None, pause=0.005)
        name = self.strike(fault, dice)
        self.services.own_ends.clear()
        offered = self.orders[:self.services.offered]
        at_rest = self.databases.number("shop", "SELECT count(*) FROM orders WHERE shipped > 0") + sum(map(is_blocked, offered))
        self.struck.append({"action": fault.action, "kind": fault.kind, "process": name, "at_order": fault.at,
                            "placed": self.reached(PLACED), "under_way": len(offered) - at_rest,
                            "seconds": round(time.monotonic() - self.began, 2)})

    def victims(self, fault: Fault) -> list[Process] | None:
        """The services that the fault may hit. None: not now. Of two relays it is the one with the lease."""
        if fault.kind == "shipping worker":
            return [each for each in self.services.of_kind["shipping"] if len(each.family()) > 1] or None
        if fault.kind not in self.services.of_kind:
            return []
        running = [each for each in self.services.of_kind[fault.kind] if each.runs()]
        if fault.kind == "relay":
            holder = self.databases.rows("shipping", "SELECT holder FROM waybill_relay")[0][0]
            running = [each for each in running if each.child and f":{each.child.pid}#" in holder]
        return running or None

    def strike(self, fault: Fault, dice: random.Random) -> str:
        """Returns the victim's name."""
        if fault.kind == "postgresql":
            self.databases.crash()
            return fault.kind
        if fault.kind.startswith("node") or fault.kind == "zookeeper":
            self.broker.kill(fault.kind.split()[-1])
            return fault.kind
        victim = dice.choice(self.victims(fault) or self.services.of_kind[fault.kind.removesuffix(" worker")])
        if fault.kind == "shipping worker":
            send_signal(victim.family()[1:], signal.SIGKILL)
        elif fault.action == "hang":
            self.services.hang(victim)
        else:
            self.services.kill(victim)
        return victim.name

    def come_to_rest(self) -> None:
        """In the order of the flow, so that nothing new can reach a place that was found empty."""
        self.until("the last order", lambda: self.reached(PLACED) == len(self.orders) and self.services.are_well())
        for hop in HOPS:
            self.until(f"an empty outbox in {hop.sender}",
                       lambda: not self.databases.rows(hop.sender, "SELECT id FROM waybill_outbox LIMIT 1"))
            self.until(f"the group {hop.group}", lambda: self.broker.is_settled(hop), pause=0.1)

    def reached(self, stage: tuple[str, str]) -> int:
        return self.databases.number(stage[0], f"SELECT max(order_no) FROM {stage[1]}")

    def progress(self) -> dict[str, int]:
        counts = {stage: self.databases.number(name, f"SELECT count(*) FROM {table}")
                  for stage, (name, table) in {"placed": PLACED, "charged": CHARGED, "shipped": SHIPPED}.items()}
        return counts | {"marked shipped": self.databases.number("shop", "SELECT sum(shipped) FROM orders")}
