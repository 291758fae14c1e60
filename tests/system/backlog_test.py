#!/usr/bin/env python3
"""What waits, and for what: all groups at a glance, why one is stuck, and a topic that is emptied.

Example: tests/system/backlog_test.py --bin build/release/apps
"""
import contextlib
import re
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402


def group_of(cli: Any, topic: str, group: str) -> dict[str, int]:
    """Its figures, of all partitions together."""
    found = next(each for each in cli.objects("group", "list", topic) if each["group"] == group)
    return {name: sum(part[name] for part in found["partitions"])
            for name in ("ready", "leased", "delayed", "acked", "dead")}


@contextlib.contextmanager
def at_work(cli: Any, topic: str, group: str) -> Iterator[subprocess.Popen[bytes]]:
    """A consumer that has messages in hand, and never gets ready."""
    worker = cli.begin("consume", topic, "--group", group, "--exec", "sleep 600",
                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        until("it has messages", lambda: group_of(cli, topic, group)["leased"] > 0)
        yield worker
    finally:
        worker.kill()
        worker.wait()


class Failing:
    """A consumer whose work fails each time."""

    def __init__(self, cli: Any, topic: str, group: str) -> None:
        self.process = cli.begin("consume", topic, "--group", group, "--exec", "false",
                                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


def all_groups_at_a_glance(cli: Any) -> None:
    cli.call("topic", "create", "orders")
    cli.call("topic", "create", "mails", "--partitions", "2")
    cli.call("publish", "mails", lines=["old", "older"])
    cli.call("group", "set", "mails", "mailer")
    cli.call("group", "set", "orders", "billing")
    cli.call("publish", "orders", lines=[f"order {i}" for i in range(50)])
    found = cli.objects("group", "list")
    must("every group of every topic is there, the one that waits longest first",
         [(each["topic"], each["group"], each["ready"]) for each in found]
         == [("mails", "mailer", 2), ("orders", "billing", 50)], found)
    must("with the time of its oldest message", found[0]["oldest"] <= found[1]["oldest"], found)
    shown = cli.call("group", "list").splitlines()
    must("people get a table",
         shown[0].split() == "TOPIC GROUP LAG OLDEST UNACKED DEAD".split(), shown)
    shown = cli.call("topic", "list")
    must("topics tell it too", re.search(r"^orders +1 +50 +50 ", shown, re.MULTILINE), shown)
    topic = next(each for each in cli.objects("topic", "list") if each["topic"] == "orders")
    must("also programs", [(each["group"], each["ready"]) for each in topic["backlog"]] == [("billing", 50)], topic)
    must("a topic's id is a text as well, for who rounds large numbers", topic["id_text"] == str(topic["id"]), topic)
    cli.call("consume", "orders", "--group", "billing", "--max", "50")
    shown = cli.call("topic", "list")
    must("what is settled waits no more",
         re.search(r"^orders +1 +50 +0 ", shown, re.MULTILINE), shown)
    say("group list: all groups, the worst first")


def why(cli: Any, topic: str, group: str) -> dict[str, Any]:
    """Of its first partition."""
    return cli.objects("group", "why", topic, group)[0]


def a_group_says_why_it_is_stuck(cli: Any) -> None:
    cli.call("topic", "create", "slips")
    cli.call("group", "set", "slips", "till", "--lease", "1s", "--attempts", "3", "--delay", "1h",
             "--max-delay", "1h")
    must("without messages nothing is stuck", why(cli, "slips", "till")["cause"] == "nothing")
    cli.call("publish", "slips", lines=["one", "two", "three"])
    found = why(cli, "slips", "till")
    must("nobody consumes them", (found["cause"], found["messages"], found["first"])
         == ("no-consumer", 3, "slips/0/0"), found)
    with at_work(cli, "slips", "till"):
        found = until("one holds them and settles none",
                      lambda: (f := why(cli, "slips", "till"))["cause"] == "consumers-hold" and f)
        must("who, what, and since when",
             found["consumers"][0]["held"] > 0 and found["consumers"][0]["consumer"]
             and found["since"] and found["command"] == f"waybill trace {found['first']}", found)
        shown = cli.call("group", "why", "slips", "till")
        must("people get the same, in lines that fit",
             found["command"] in shown and max(map(len, shown.splitlines())) <= 80, shown)
    status, said = cli.try_call("group", "why", "slips", "nobody")
    must("a group that nobody has is an error", status == 1 and "nobody" in said, (status, said))
    say("group why: from nobody at work to who holds what")


def work_that_fails(cli: Any) -> None:
    cli.call("topic", "create", "cards")
    cli.call("group", "set", "cards", "till", "--delay", "1h", "--max-delay", "1h")
    cli.call("publish", "cards", lines=["one", "two", "three"])
    with contextlib.closing(Failing(cli, "cards", "till")):
        until("all have failed", lambda: group_of(cli, "cards", "till")["delayed"] == 3)
        found = why(cli, "cards", "till")
        must("the reason is told", found["cause"] == "fails" and found["messages"] == 3, found)
    say("group why: messages that fail for one reason")


def a_topic_is_purged(cli: Any) -> None:
    """What is in hand stays, and the books balance."""
    cli.call("topic", "create", "jobs", "--partitions", "2")
    for group in ("billing", "archive"):
        cli.call("group", "set", "jobs", group)
    cli.call("publish", "jobs", lines=[f"job {i}" for i in range(100)])
    with at_work(cli, "jobs", "billing"):
        held = group_of(cli, "jobs", "billing")["leased"]
        would = cli.objects("topic", "purge", "jobs", "--dry-run")[0]
        must("what would go is told by group, with what would stay",
             {each["group"]: (each["purged"], each["leased"]) for each in would["groups"]}
             == {"billing": (100 - held, held), "archive": (100, 0)}, would)
        must("a look changes nothing", group_of(cli, "jobs", "archive")["ready"] == 100)
        status, said = cli.try_call("topic", "purge", "jobs")
        must("nothing goes without a word",
             status == 2 and "--yes" in said and "group archive" in said, (status, said))
        gone = cli.objects("topic", "purge", "jobs", "--group", "billing", "--yes")[0]
        must("one group's messages go", gone["purged"] == 100 - held, gone)
        now = group_of(cli, "jobs", "billing")
        must("but for those in hand",
             (now["ready"], now["leased"], now["acked"]) == (0, held, 0), now)
        must("the other group keeps its own", group_of(cli, "jobs", "archive")["ready"] == 100)
    cli.call("topic", "purge", "jobs", "--yes")
    status, books = cli.audit()
    must("the books balance",
         status == 0 and all(each["balances"] for each in books.values()), books)
    cli.call("publish", "jobs", lines=["later"])
    must("what comes later is delivered",
         cli.call("consume", "jobs", "--group", "archive", "--max", "1") == "later\n")
    say("topic purge: all but what is in hand, and the books balance")


def what_nobody_reads_is_purged(cli: Any) -> None:
    cli.call("topic", "create", "unread")
    cli.call("publish", "unread", lines=["one", "two", "three"])
    gone = cli.objects("topic", "purge", "unread", "--yes")[0]
    must("a topic without groups is emptied too",
         gone["purged"] == 3 and gone["groups"][0]["group"] is None, gone)
    cli.call("publish", "unread", lines=["four"])
    must("a new group gets what came after",
         cli.call("consume", "unread", "--group", "late", "--max", "1") == "four\n")
    must("the books balance", cli.audit()[0] == 0)
    say("topic purge: also what no group was there to read")


def main() -> None:
    with programs.a_node(programs.parse_bin(__doc__), "backlog") as (cli, _):
        all_groups_at_a_glance(cli)
        a_group_says_why_it_is_stuck(cli)
        work_that_fails(cli)
        a_topic_is_purged(cli)
        what_nobody_reads_is_purged(cli)


if __name__ == "__main__":
    main()
