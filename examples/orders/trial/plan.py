"""What follows from the seed: the orders, and which fault strikes at which of them."""

import random
from typing import NamedTuple

NODES = ["node 1", "node 2", "node 3"]
ORDERS_PER_FAULT_MIN = 20


class Order(NamedTuple):
    number: int  # from 1 on
    card: int
    cents: int


class Fault(NamedTuple):
    action: str  # `kill` or `hang`
    kind: str  # of process
    at: int  # it strikes when the victim's stage has reached this order
    until: int  # later orders are placed only after it


def draw_orders(count: int, dice: random.Random) -> list[Order]:
    return [Order(number, 4_000_000_000 + number, dice.randrange(100, 9_900)) for number in range(1, count + 1)]


def is_blocked(order: Order) -> bool:
    """One card in 10,000 is refused until it is unblocked."""
    return order.number % 10_000 == 7


def is_shaky(order: Order) -> bool:
    """One card in 1,000 is declined twice."""
    return order.number % 1_000 == 13


def is_refused(order: Order) -> bool:
    """On MariaDB, the shop refuses one order in 50 after it has prepared its message."""
    return order.number % 50 == 21


def each_then_any(kinds: list[str], count: int, dice: random.Random) -> list[str]:
    return (kinds + dice.choices(kinds, k=count))[:count]


def draw_faults(orders: int, *, kills: int, hangs: int, has_server: bool, dice: random.Random) -> list[Fault]:
    services = ["payment", "relay", "shipping", "order service"]
    victims = services + ["postgresql"] * has_server + dice.sample(NODES, len(NODES)) + ["shipping worker", "zookeeper"]
    return spread(orders, each_then_any(victims, kills, dice), each_then_any(services, hangs, dice), dice)


def spread(orders: int, killed: list[str], hung: list[str], dice: random.Random) -> list[Fault]:
    """Each fault has an equal share of the orders, and strikes within it. One more share follows the last."""
    drawn = [("kill", kind) for kind in killed] + [("hang", kind) for kind in hung]
    dice.shuffle(drawn)
    share = orders / (len(drawn) + 1)
    return [Fault(action, kind, at=int(share * (i + dice.uniform(0.2, 0.7))), until=int(share * (i + 1)))
            for i, (action, kind) in enumerate(drawn)]
