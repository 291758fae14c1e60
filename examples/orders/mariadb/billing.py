#!/usr/bin/python3
"""Usage: waybill consume orders --group billing --batch 256 --worker './billing.py SOCKET'

Records each message that is delivered, once (billing.sql).
"""

import json
import sys

from connections import connect


def main() -> None:
    db = connect("billing", __doc__)
    for line in sys.stdin:
        rows = []
        for message in json.loads(line):
            body = json.loads(message["body"])
            rows.append((message["log"], message["place"], body["order"], body["cents"], body["id"]))
        db.executemany("INSERT IGNORE INTO deliveries (log, place, order_no, cents, transaction_id) "
                       "VALUES (%s, %s, %s, %s, %s)", rows)
        print("ok", flush=True)


if __name__ == "__main__":
    main()
