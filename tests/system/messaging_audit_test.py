#!/usr/bin/env python3
"""Filtered and transactional messages, and an expired group, in everything that reads a log: audit, trace, verify,
browse, export, copy, backup, restore, lost, and the second readers of the formats.

With --previous, that build's command line audits the node too.

Example: tests/system/messaging_audit_test.py --bin build/release/apps
"""
import argparse
import json
import sys
import tempfile
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import CommandLine, Node, Word  # noqa: E402

FLAGS = ("--storage.disk-free-min=0", "--partitions.checkpoint-interval=100ms")
# By body, in the order of the log. Only `other` and `last` are plain messages, and only `other` lacks the tag `paid`.
STATES = {"other": None, "yes": None, "no": "rolled-back", "open": "undecided", "last": None}
TRANSACTIONS = {"prepared": 3, "undecided": 1, "committed": 1, "rolled_back": 1, "expired": 0}
SHIPPING = {"arrived": 5, "acked": 2, "filtered": 1, "undecided": 1, "rolled_back": 1, "ready": 0}


def publish(cli: CommandLine, body: str, *words: str) -> str:
    """@returns the receipt"""
    with tempfile.NamedTemporaryFile("r") as receipts:
        cli.call("publish", "orders", "--body", body, "--tag", "new" if body == "other" else "paid",
                 "--receipts", receipts.name, *words)
        return Path(receipts.name).read_text().strip()


def prepare(cli: CommandLine, body: str) -> str:
    return publish(cli, body, "--prepare", f"shop/{body}")


def drain(cli: CommandLine, topic: str, group: str) -> list[str]:
    return sorted(cli.call("consume", topic, "--group", group, "--idle-exit", "300ms").split())


def bodies(lines: str) -> list[str]:
    return [json.loads(each)["body"] for each in lines.splitlines() if each.startswith("{")]


def fill(cli: CommandLine) -> dict[str, str]:
    """@returns the receipts by body"""
    cli.call("topic", "create", "orders", "--keep", "1h")
    cli.call("group", "set", "orders", "shipping", "--tag", "paid")
    cli.call("consume", "orders", "--group", "cache", "--broadcast", "--instance", "a", "--idle-exit", "100ms")
    receipts = {body: publish(cli, body) if body in ("other", "last") else prepare(cli, body) for body in STATES}
    cli.call("transaction", "commit", receipts["yes"])
    cli.call("transaction", "rollback", receipts["no"])
    must("the group gets what is committed and matches", drain(cli, "orders", "shipping") == ["last", "yes"])
    cli.call("group", "set", "orders", "cache.a", "--expires", "1s")
    until("the instance's group expires", lambda: len(cli.objects("group", "list", "orders")) == 1)
    dropped = cli.objects("audit")[-1]["edges"]["dropped"]
    must("all but the rolled-back message went with it", dropped.get("group-expired") == 4, dropped)
    return receipts


def every_message_is_accounted_for(cli: CommandLine, receipts: dict[str, str]) -> None:
    status, books = cli.audit()
    found = books["orders", 0]
    must("the audit has each term", status == 0 and found["transactions"] == TRANSACTIONS
         and [{term: each[term] for term in SHIPPING} for each in found["groups"]] == [SHIPPING], found)
    must("also as text", "1 undecided, 1 filtered, 1 rolled back" in programs.in_one_line(cli.call("audit")))
    verdicts = cli.objects("verify", *receipts.values())
    must("verify proves each receipt, and shows its state",
         [(each["verdict"], each.get("transaction")) for each in verdicts[:-1]]
         == [("in-log", state) for state in STATES.values()], verdicts)
    shown = {each["body"]: each.get("transaction") for each in cli.objects("browse", "orders", "--from", "earliest")}
    must("so does browse", shown == STATES, shown)
    must("which takes a filter", bodies(cli.call("browse", "orders", "--tag", "new", "--json")) == ["other"])
    must("and writes no uncommitted raw body",
         cli.call("browse", "orders", "--format", "raw").split() == ["other", "yes", "last"])
    for body, wanted in (("other", ["filtered"]), ("yes", ["prepared", "released", "acked"]),
                         ("no", ["prepared", "rolled-back"]), ("open", ["prepared"])):
        steps = [each["what"] for each in cli.objects("trace", receipts[body])[0]["steps"]]
        must(f"the trace of `{body}` has {wanted}",
             [each for each in steps if each in ("filtered", "prepared", "released", "rolled-back", "acked")] == wanted,
             steps)
    text = cli.call("trace", receipts["no"])
    must("no step calls a rolled-back message committed", "rolled back" in text and "  committed\n" not in text, text)


def readers_wait_for_the_decision(cli: CommandLine, receipt: str, exported: Path) -> None:
    cli.call("topic", "create", "copied")
    status, said = cli.try_call("copy", "orders", "copied", "--group", "shipping")
    must("a copy refuses a group with a filter", status != 0 and "--no-filter" in said, said)
    commands: list[tuple[Word, ...]] = [("export", "orders", exported), ("copy", "orders", "copied")]
    for words in commands:
        status, said = cli.try_call("--timeout", "2s", *words)
        must(f"{words[0]} names the undecided message", status == 1 and "orders/0/3 is undecided" in said, said)
    must("both end before it", bodies(exported.read_text()) == drain(cli, "copied", "g") == ["other", "yes"])
    cli.call("transaction", "commit", receipt)
    for words in commands:
        cli.call(*words)
    must("the export continues with it", bodies(exported.read_text()) == ["other", "yes", "open", "last"])
    must("and so does the copy", drain(cli, "copied", "g") == ["last", "open"])


def restored_node_decides_again(cli: CommandLine, receipts: dict[str, str], later: dict[str, str], old: Path) -> None:
    def lost(*words: str) -> str:
        return cli.try_call("lost", old, "--messages", "orders", *words)[1]

    found = lost()
    must("only a committed message is recovered", bodies(found) == ["later-yes"], found)
    must("an undecided one on request", bodies(lost("--undecided")) == ["later-open"], lost("--undecided"))
    reused = prepare(cli, "reused")
    status, said = cli.try_call("transaction", "commit", later["later-yes"])
    must("a lost message's receipt decides nothing", status == 1 and "nothing was decided" in programs.in_one_line(said), said)
    must("a rollback stays", cli.try_call("transaction", "commit", receipts["no"])[0] == 1)
    must("both are undecided", cli.call("transaction", "list", "orders", "--receipts").split() == [receipts["open"], reused])
    cli.call("transaction", "commit", receipts["open"])
    publish(cli, "other")
    must("the filter is restored too", drain(cli, "orders", "shipping") == ["open"])
    must("the books balance", cli.audit()[0] == 0)


def back_up(cli: CommandLine, archive: Path, receipts: dict[str, str]) -> None:
    cli.call("backup", "run", archive)
    file = archive.with_suffix(".receipts")
    file.write_text("\n".join(receipts.values()) + "\n")
    report: Any = cli.objects("backup", "verify", archive, "--receipts", file, "--quiet")[0]
    must("the backup's state is audited", report["audited_partitions"] > 0, report)
    programs.run(programs.READER.with_name("read_archive.py"), archive)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    parser.add_argument("--previous", type=Path, help="the apps folder of the previous release")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="waybill-messaging-audit-") as directory:
        work, port = Path(directory), programs.free_port()
        node = Node(options.bin, work / "data", port, work / "node.log", *FLAGS)
        cli = CommandLine(options.bin, port)
        try:
            node.start()
            receipts = fill(cli)
            every_message_is_accounted_for(cli, receipts)
            if options.previous:
                CommandLine(options.previous, port).call("audit")
            say("every message is accounted for")
            cli.call("topic", "create", "news")
            cli.call("consume", "news", "--group", "cache", "--broadcast", "--instance", "b", "--idle-exit", "100ms")
            cli.call("publish", "news", lines=["waiting"])
            instance = cli.objects("group", "describe", "news", "cache.b")[0]["policy"]
            back_up(cli, work / "archive", receipts)
            readers_wait_for_the_decision(cli, receipts["open"], work / "orders.jsonl")
            say("export and copy wait for the decision")

            later = {body: prepare(cli, body) for body in ("later-yes", "later-no", "later-open")}
            cli.call("transaction", "commit", later["later-yes"])
            cli.call("transaction", "rollback", later["later-no"])
            books = cli.audit()[1]
            node.stop()
            old = (work / "data").rename(work / "old")
            cli.call("restore", work / "archive", "--into", work / "data")
            node.start()
            every_message_is_accounted_for(cli, receipts)
            restored_node_decides_again(cli, receipts, later, old)
            must("a broadcast group keeps its expiry, and its message",
                 cli.objects("group", "describe", "news", "cache.b")[0]["policy"] == instance
                 and drain(cli, "news", "cache.b") == ["waiting"])
            say("also after a restore")
            node.stop()
            status, totals, faults = programs.read_directory(old)
            must("the second reader agrees", status == 0 and not programs.differences(books, totals), (faults, totals))
        finally:
            node.kill_if_alive()


if __name__ == "__main__":
    main()
