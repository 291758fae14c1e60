#!/usr/bin/python3
"""Usage: shop.py SOCKET

Reads lines of `NUMBER CARD CENTS` with ascending numbers. For each batch it prepares the messages, stores the orders
in MariaDB (shop.sql), and then decides the messages. It may die at any point: check_back.py decides what it leaves.
"""

import json
import sys
import uuid
from collections.abc import Iterator
from typing import Any, NamedTuple

import pymysql  # type: ignore[import]
from connections import connect, decide, waybill

BATCH_BYTES = 8192


class Order(NamedTuple):
    number: int
    card: int
    cents: int


def batches() -> Iterator[list[Order]]:
    """Whatever has arrived, without waiting for a full batch."""
    with open(sys.stdin.fileno(), "rb") as source:
        while chunk := source.read1(BATCH_BYTES):
            if not chunk.endswith(b"\n"):
                chunk += source.readline()
            yield [Order(*map(int, line.split())) for line in chunk.splitlines()]


def store(db: Any, orders: dict[str, Order]) -> set[str] | None:
    """One transaction. Returns the ids of the orders that it accepted; None if the checker came first."""
    db.execute("BEGIN")
    try:
        db.executemany("INSERT INTO outcomes (id, committed) VALUES (%s, %s)", [(id, True) for id in orders])
    except pymysql.IntegrityError:
        db.execute("ROLLBACK")
        return None
    db.execute("SELECT last_order FROM till FOR UPDATE")
    last_order = db.fetchone()[0]
    db.execute("SELECT card FROM blocked_cards WHERE card IN %s", [[order.card for order in orders.values()]])
    blocked = {card for card, in db.fetchall()}
    accepted = {id for id, order in orders.items() if order.number > last_order and order.card not in blocked}
    if refused := list(orders.keys() - accepted):
        db.execute("UPDATE outcomes SET committed = FALSE WHERE id IN %s", [refused])
    db.executemany("INSERT INTO orders (order_no, cents, transaction_id) VALUES (%s, %s, %s)",
                   [(order.number, order.cents, id) for id, order in orders.items() if id in accepted])
    db.execute("UPDATE till SET last_order = GREATEST(last_order, %s)", [max(order.number for order in orders.values())])
    db.execute("COMMIT")
    return accepted


def try_to_place(db: Any, batch: list[Order]) -> bool:
    # Each attempt needs new ids. With the old ones, check-back would also commit the messages of an attempt that died.
    attempt = uuid.uuid4().hex
    orders = {f"{attempt}-{order.number}": order for order in batch}
    messages = [json.dumps({"id": id, "order": order.number, "cents": order.cents}) for id, order in orders.items()]
    receipts = waybill("publish", "orders", "-", "--prepare", "shop", "--id-field", "id", lines=messages)
    accepted = store(db, orders)
    decide({receipt: accepted is not None and id in accepted for id, receipt in zip(orders, receipts, strict=True)})
    return accepted is not None


def main() -> None:
    db = connect("shop", __doc__)
    for batch in batches():
        while not try_to_place(db, batch):
            print(f"the checker came first: {len(batch)}", file=sys.stderr, flush=True)


if __name__ == "__main__":
    main()
