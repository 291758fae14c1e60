"""How the three programs reach MariaDB and Waybill. The command `waybill` finds its nodes in WAYBILL_SERVERS."""

import subprocess
import sys
from collections.abc import Iterable
from typing import Any

import pymysql  # type: ignore[import]


def connect(database: str, usage: str | None) -> Any:
    """Returns a cursor in autocommit mode, on the socket that the program's only argument names."""
    if len(sys.argv) != 2 or sys.argv[1] in ("-h", "--help"):
        sys.exit(usage)
    return pymysql.connect(unix_socket=sys.argv[1], user="root", database=database, autocommit=True).cursor()


def waybill(*arguments: str, lines: Iterable[str] = ()) -> list[str]:
    """Returns the lines that the command prints. It retries by itself; if it still fails, this program ends."""
    done = subprocess.run(["waybill", *arguments], input="".join(f"{line}\n" for line in lines), stdout=subprocess.PIPE,
                          text=True)
    if done.returncode != 0:
        sys.exit(f"`waybill {' '.join(arguments)}` failed with status {done.returncode}.")
    return done.stdout.splitlines()


def decide(outcomes: dict[str, bool]) -> None:
    """Commits the receipts whose outcome is true, and rolls back the others."""
    for command, wanted in (("commit", True), ("rollback", False)):
        if receipts := [receipt for receipt, outcome in outcomes.items() if outcome == wanted]:
            waybill("transaction", command, lines=receipts)
