#!/usr/bin/env python3
"""The two ends against the broker: clients keep their own books (`--ledger`), and `waybill audit --with` compares.

Example: tests/system/ends_test.py --bin build/release/apps
"""
import json
import pathlib
import subprocess
import sys

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402

LINES = [f"order {n}" for n in range(500)]
BY_NUMBER = ("--key-field", "2", "--separator", " ")  # so that some are in each partition


def ends(cli, *files):
    """@returns the exit status, and what was said of each end of each partition"""
    words = [word for file in files for word in ("--with", file)]
    status, said = cli.try_call("audit", "orders", *words, "--json")
    books = [each for each in map(json.loads, said.splitlines()) if "ends" in each]
    return status, {(each["partition"], end["who"]): end for each in books for end in each["ends"]}


def total(found, who):
    return tuple(sum(end[side] for (_, whose), end in found.items() if whose == who) for side in ("theirs", "brokers"))


def main():
    with programs.a_node(programs.parse_bin(__doc__), "ends") as (cli, work):
        till, billing = work / "till.ledger", work / "billing.ledger"
        cli.call("topic", "create", "orders", "--partitions", "2")
        for part in range(2):  # a ledger goes on in the next process
            cli.call("publish", "orders", *BY_NUMBER, "--ledger", till, lines=LINES)
            cli.call("consume", "orders", "--group", "billing", "--ledger", billing, "--max", "300")
        status, found = ends(cli, till, billing)
        must("both ends agree with the broker", status == 0 and total(found, "producers") == (1_000, 1_000)
             and total(found, "group billing") == (600, 600), (status, found))
        say("1,000 receipts, 600 acks: what clients have kept is what the broker has")

        cli.call("publish", "orders", *BY_NUMBER, lines=LINES)  # by somebody who keeps no ledger
        status, found = ends(cli, till, billing)
        must("that the broker has more is no fault", status == 0 and total(found, "producers") == (1_000, 1_500), found)

        whole = till.read_text()
        word = next(line for line in whole.splitlines() if line.startswith("confirmed")).split()
        beyond = word[:-1] + [str(int(word[-1]) + 5_000)]  # a receipt for what the broker never had
        till.write_text(whole.replace(" ".join(word), " ".join(beyond)))
        status, said = cli.try_call("audit", "orders", "--with", till)
        must("a receipt without a message is found", status == 1 and "producers hold" in said
             and f"epoch {word[3]} for offsets 0 to" in said, said)
        till.write_text(whole.replace(" orders ", " gone "))
        status, said = cli.try_call("audit", "--with", till)
        must("a topic that is gone is named", status == 1 and '"gone", which does not exist' in said, said)
        billing.write_text("something else\n")
        status, said = cli.try_call("audit", "--with", billing)
        must("a file that is none is refused", status == 1 and "is not a Waybill ledger" in said, (status, said))
        say("who has more is told, and where")

        late = work / "late.ledger"
        run = cli.begin("publish", "orders", "--ledger", late, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        until("it keeps its books", late.exists)
        pathlib.Path(f"{late}.new").mkdir()  # where they are written anew
        said = run.communicate("a line\n", timeout=60)[1]
        must("books that could not be written are a failure, though the line is confirmed", run.returncode == 1
             and "Is a directory" in said and "1 line confirmed" in said, (run.returncode, said))
        say("a ledger that lacks something is told by the exit status")


if __name__ == "__main__":
    main()
