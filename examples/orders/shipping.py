#!/usr/bin/python3
"""The shipping service, with no library of Waybill's: SQL alone. Its table: shipping.sql.

`waybill consume` gives it a line with a JSON array of messages, and acknowledges them when it answers `ok`.
`waybill relay` sends what it writes into the outbox. Any number of each may run.

Example: waybill relay shipping.db &
         waybill consume payments --group shipping --batch 64 --worker './shipping.py shipping.db'
"""

import json
import sqlite3
import sys
from typing import Any


class Sqlite:
    Exists: Any = sqlite3.IntegrityError
    BEGIN = "BEGIN IMMEDIATE"
    SEND = "INSERT INTO waybill_outbox (topic, key, body) VALUES (?, ?, ?)"

    def __init__(self, file: str) -> None:
        self.db = sqlite3.connect(file, isolation_level=None, timeout=60)
        self.run("PRAGMA synchronous = FULL")  # an ack must not outlive the work

    def run(self, statement: str, *values: Any) -> None:
        self.db.execute(statement, values)


class Postgresql:
    BEGIN = "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL synchronous_commit = on"
    SEND = "SELECT waybill_send(?, ?, ?)"

    def __init__(self, connection: str) -> None:
        import psycopg2  # type: ignore[import]
        self.Exists = psycopg2.IntegrityError
        db = psycopg2.connect(connection)
        db.autocommit = True  # BEGIN and COMMIT are ours
        self.cursor = db.cursor()

    def run(self, statement: str, *values: Any) -> None:
        self.cursor.execute(statement.replace("?", "%s"), values)


def ship(db: Sqlite | Postgresql, m: dict[str, Any]) -> bool:
    """Writes the record, the parcel and the message about it. Returns False if that was done before."""
    db.run("SAVEPOINT message")
    try:
        db.run("INSERT INTO waybill_inbox (grp, log, first) VALUES (?, ?, ?)", m["group"], m["log"], m["place"])
    except db.Exists:
        db.run("ROLLBACK TO message")  # else PostgreSQL refuses the rest of the transaction
        return False
    db.run("INSERT INTO parcels (order_no) VALUES (?)", int(m["body"].split()[0]))
    db.run(db.SEND, "parcels", m["key"], m["body"])
    db.run("RELEASE message")
    return True


def main(where: str) -> None:
    db: Sqlite | Postgresql
    db = Postgresql(where.removeprefix("postgresql:")) if where.startswith("postgresql:") else Sqlite(where)
    for line in sys.stdin:  # an error ends the process, which rolls back; the messages come again
        db.run(db.BEGIN)
        repeats = sum(not ship(db, m) for m in json.loads(line))
        db.run("COMMIT")
        if repeats:
            sys.stderr.write(f"repeats recognised: {repeats}\n")
        print("ok", flush=True)


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] in ("-h", "--help"):
        sys.exit(f"Usage: shipping.py DATABASE\n{__doc__}")
    main(sys.argv[1])
