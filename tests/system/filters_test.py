#!/usr/bin/env python3
"""Tags, filters and broadcast from the command line, on one node that is also killed and restarted.

Example: tests/system/filters_test.py --bin build/release/apps
"""
import json
import sys
import tempfile
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
from support.checks import must, say, until  # noqa: E402
from support.programs import CommandLine, Node, free_port, in_one_line, parse_bin  # noqa: E402

AHEAD = 50  # delivery.filter-ahead-max
LARGE = "amount > 100"


def groups(cli: CommandLine, topic: str) -> dict[str, Any]:
    return {each["group"]: each for each in cli.objects("group", "list", topic)}


def total(cli: CommandLine, topic: str, group: str, field: str) -> int:
    return sum(each[field] for each in groups(cli, topic)[group]["partitions"])


def take(cli: CommandLine, topic: str, group: str, count: int, *words: str) -> list[str]:
    return sorted(cli.call("consume", topic, "--group", group, "--max", str(count), *words).splitlines())


def refused(cli: CommandLine, status: int, part: str, *words: str) -> None:
    found = cli.try_call(*words)
    must(f"`{' '.join(words)}` is refused with {part!r}", found[0] == status and part in in_one_line(found[1]), found)


def wrong_input_changes_nothing(cli: CommandLine) -> None:
    cli.call("topic", "create", "empty")
    setting = ("group", "set", "empty", "g")
    refused(cli, 2, "column 9", *setting, "--filter", "amount >")
    refused(cli, 2, "--no-filter", *setting, "--filter", "")
    refused(cli, 2, "not both", *setting, "--filter", LARGE, "--tag", "paid")
    for tags in ("paid,", "*", "paid || sent"):
        refused(cli, 2, "not a list of tags", *setting, "--tag", tags)
    refused(cli, 2, "column 9", "consume", "empty", "--group", "g", "--filter", "amount >")
    refused(cli, 2, "--broadcast", "consume", "empty", "--group", "g", "--instance", "a")
    refused(cli, 2, "without a comma", "publish", "empty", "--body", "x", "--tag", "paid,sent")
    must("no group was created", not groups(cli, "empty"))


def the_trial_counts_the_newest(cli: CommandLine) -> None:
    cli.call("topic", "create", "tried", "--partitions", "3")
    cli.call("publish", "tried", "--header", "amount=500", lines=range(300))
    for amount, count in (("200", 100), ("x", 20), ("1", 880)):
        cli.call("publish", "tried", "--header", f"amount={amount}", "--key", amount, lines=range(count))
    trying = ("group", "set", "tried", "large", "--filter", LARGE, "--dry-run")
    trial = cli.objects(*trying)[0]
    must("older messages are not tried", [trial[each] for each in ("tried", "matched", "invalid", "unwanted")]
         == [1000, 100, 20, 880] and "amount" in trial["first_invalid"], trial)
    must("a dry run creates no group", not groups(cli, "tried"))
    cli.call("group", "set", "tried", "all")
    must("another group would get the rest", cli.objects(*trying)[0]["unwanted"] == 0)


def a_filter_belongs_to_its_group(cli: CommandLine) -> None:
    cli.call("topic", "create", "orders", "--partitions", "2")
    cli.call("group", "set", "orders", "all")
    for tag, amount in (("paid", "120"), ("paid", "80"), ("it's", "many"), ("new", "300")):
        cli.call("publish", "orders", "--body", amount, "--tag", tag, "--header", f"amount={amount}", "--key", amount)
    must("a consumer creates its group with its tags",
         take(cli, "orders", "shipping", 3, "--tag", "paid,it's", "--from", "1h") == ["120", "80", "many"])
    must("or with its expression", take(cli, "orders", "large", 2, "--filter", LARGE) == ["120", "300"])
    until("the rest is filtered or dead", lambda: [total(cli, "orders", "large", each)
                                                   for each in ("filtered", "dead", "ready")] == [1, 1, 0])
    said = cli.try_call("consume", "orders", "--group", "large", "--filter", LARGE, "--idle-exit", "100ms")[1]
    must("a consumer says how many its filter has excluded", "excluded 1 message" in in_one_line(said), said)
    letters = cli.call("dlq", "list", "orders", "--group", "large", "--why", "filter", "--json")
    must("the dead letter names the header", "`amount`" in letters, letters)
    for group in ("large", "all"):
        refused(cli, 1, "group set", "consume", "orders", "--group", group, "--tag", "paid")
    cli.call("dlq", "redrive", "orders", "--group", "large", "--all")
    must("a redriven message passes the filter", take(cli, "orders", "large", 1) == ["many"])
    cli.call("group", "set", "orders", "large", "--no-filter")
    cli.call("group", "seek", "orders", "large", "earliest")
    must("a seek reopens what was filtered", "80" in take(cli, "orders", "large", total(cli, "orders", "large", "ready")))


def the_lag_is_bounded(cli: CommandLine) -> None:
    cli.call("topic", "create", "events")
    cli.call("group", "set", "events", "rare", "--tag", "rare")
    cli.call("publish", "events", "--tag", "common", lines=range(2000))
    until("without a consumer, messages are filtered", lambda: total(cli, "events", "rare", "filtered") == 2000)
    must("and are no lag", "at most" not in cli.call("group", "list", "events"))
    cli.call("publish", "events", "--tag", "rare", lines=range(100 * AHEAD))
    for words in (("list",), ("list", "events"), ("describe", "events", "rare")):
        until(f"`group {words[0]}` shows a bound", lambda: "at most 5,000" in cli.call("group", *words))


def definitions_carry_them(cli: CommandLine, work: Path) -> None:
    file = work / "definitions.json"
    group = {"topic": "defined", "group": "g", "tag": ["a", "b"], "expires": "2h"}
    file.write_text(json.dumps({"topics": [{"topic": "defined"}], "groups": [group]}))
    cli.call("apply", file)
    cli.call("apply", file, "--dry-run")
    exported = [each for each in cli.objects("definitions", "export")[0]["groups"] if each["topic"] == "defined"][0]
    must("the export has both", (exported["filter"], exported["expires"]) == ("TAGS IN ('a', 'b')", "2h"), exported)
    file.write_text(json.dumps({"groups": [exported | {"filter": "amount >"}]}))
    refused(cli, 1, "groups[0].filter", "apply", str(file))
    file.write_text(json.dumps({"groups": [exported | {"filter": LARGE}]}))
    refused(cli, 1, "--yes", "apply", str(file))
    cli.call("apply", file, "--yes")


def every_instance_gets_every_message(cli: CommandLine, log: Path) -> None:
    def join(instance: str, *words: str) -> str:
        status, said = cli.try_call("consume", "prices", "--group", "cache", "--broadcast", "--instance", instance, *words)
        must("the instance succeeds", status == 0, said)
        return said

    cli.call("topic", "create", "prices", "--partitions", "2")
    cli.call("publish", "prices", "--body", "too-early")
    for instance in "ab":
        said = join(instance, "--idle-exit", "100ms")
        must("a new instance starts at the end", "is new in partitions 0, 1" in said and "too-early" not in said, said)
    cli.call("publish", "prices", "--body", "lamp")
    for instance, words in (("a", ()), ("b", ("--exec", "cat; echo \" $WAYBILL_GROUP\""))):
        said = join(instance, "--max", "1", *words)
        must("it gets what came while it was away", "lamp" in said and "gap" not in said, said)
    must("its command knows its own group", "lamp cache.b" in said, said)
    cli.call("publish", "prices", "--body", "missed")
    cli.call("group", "set", "prices", "cache.b", "--expires", "1s")
    until("only the short-lived group expires", lambda: list(groups(cli, "prices")) == ["cache.a"])
    until("an alarm tells of it", lambda: "removed with 1 unsettled message" in log.read_text())
    said = join("b", "--idle-exit", "100ms")
    must("the returning instance hears of its gap", "gap" in said and "missed" not in said, said)


def main() -> None:
    binaries = parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-filters-") as directory:
        work, port = Path(directory), free_port()
        node = Node(binaries, work / "data", port, work / "node.log", f"--delivery.filter-ahead-max={AHEAD}")
        cli = CommandLine(binaries, port)
        try:
            node.start()
            for test in (wrong_input_changes_nothing, the_trial_counts_the_newest, a_filter_belongs_to_its_group,
                         the_lag_is_bounded):
                test(cli)
                say(test.__name__.replace("_", " "))
            every_instance_gets_every_message(cli, work / "node.log")
            definitions_carry_them(cli, work)
            node.kill()
            node.start()
            policy = until("the group is back", lambda: groups(cli, "defined"))["g"]["policy"]
            must("filter and expiry survive a crash", (policy["filter"], policy["expires_ms"]) == (LARGE, 7_200_000), policy)
            until("so does the count", lambda: groups(cli, "events") and total(cli, "events", "rare", "filtered") == 2000)
            must("the books balance", cli.audit()[0] == 0)
            node.stop()
        finally:
            node.kill_if_alive()


if __name__ == "__main__":
    main()
