#!/usr/bin/env python3
"""`waybill audit` says which messages were discarded, and the commands that it names bring them back.

Example: tests/system/audit_discards_test.py --bin build/release/apps
"""
import sys
from typing import Any

sys.dont_write_bytecode = True
from support.checks import must, say, until  # noqa: E402
from support.programs import CommandLine, a_node, in_one_line, parse_bin  # noqa: E402


def discards(cli: CommandLine, *words: str) -> Any:
    return cli.objects("audit", *words)[-1]["discards"]


def rows(cli: CommandLine, *words: str) -> list[tuple[Any, ...]]:
    return [(each["topic"], each["group"], each["cause"], each["messages"], each["restorable"])
            for each in discards(cli, *words)["groups"]]


def run(cli: CommandLine) -> None:
    for topic in ("deleted", "emptied", "purged"):
        cli.call("topic", "create", topic, "--partitions", "2")
        cli.call("group", "set", topic, "billing")
        cli.call("publish", topic, "--key-field", "1", lines=range(10))
    must("without discards the verdict is the last word", not rows(cli) and "trash" not in cli.call("audit"))
    cli.call("topic", "delete", "deleted", "--yes")
    for topic in ("emptied", "purged"):
        cli.call("topic", "purge", topic, "--yes")
    cli.call("trash", "empty", "emptied", "--yes")
    until("the deleted topic is counted", lambda: discards(cli)["restorable"] == 20, details=lambda: discards(cli))
    lost, purged = ("emptied", "billing", None, 10, False), ("purged", "billing", "purge", 10, True)
    must("each group has its row", rows(cli)[1:] == rows(cli, "--deep")[1:] == [lost, purged], rows(cli))
    must("a topic's audit has only its own", rows(cli, "purged") == [purged])
    said = cli.call("audit").split("The books balance")[1]
    must("the text ends with the count and the cause", "20 discarded messages" in said and "purge: 10" in in_one_line(said), said)
    for line in said.splitlines():
        if line.startswith("  waybill "):
            cli.call(*line.split()[1:])
    until("its commands restore them", lambda: rows(cli) == [lost], details=lambda: rows(cli))

    cli.call("topic", "create", "prices")
    cli.call("publish", "prices", lines=range(5))
    cli.call("consume", "prices", "--group", "cache", "--broadcast", "--idle-exit", "100ms")
    must("a backlog that no group has is named", discards(cli)["unclaimed"] == [{"topic": "prices", "messages": 5}]
         and "No group is known to have received 5 messages" in cli.call("audit"), discards(cli))
    say("the audit names discarded messages, and how to restore them")


if __name__ == "__main__":
    with a_node(parse_bin(__doc__), "audit-discards") as (started, _):
        run(started)
