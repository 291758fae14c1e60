#!/usr/bin/python3
"""Usage: check_back.py SOCKET

Decides the messages that shop.py has prepared and left undecided. Any number of these may run.
"""

import json
import sys
import time
from typing import Any

from connections import connect, decide, waybill

OLDER = "2s"  # only a matter of efficiency: checking a running transaction is safe
INTERVAL_SECONDS = 0.5


def is_committed(db: Any, id: str) -> bool:
    """The insert waits for a transaction that is running, and makes one that has not started yet fail."""
    db.execute("INSERT IGNORE INTO outcomes (id, committed) VALUES (%s, FALSE)", [id])
    db.execute("SELECT committed FROM outcomes WHERE id = %s", [id])
    return bool(db.fetchone()[0])


def main() -> None:
    db = connect("shop", __doc__)
    while True:
        undecided = map(json.loads, waybill("transaction", "list", "orders", "--group", "shop", "--older", OLDER, "--json"))
        outcomes = {each["receipt"]: is_committed(db, each["id"]) for each in undecided}
        decide(outcomes)
        if outcomes:
            committed = sum(outcomes.values())
            print(f"committed: {committed}\nrolled back: {len(outcomes) - committed}", file=sys.stderr, flush=True)
        time.sleep(INTERVAL_SECONDS)


if __name__ == "__main__":
    main()
