#!/usr/bin/env python3
"""`waybill trash` on one node: deleted topics and queues, items of partitions, grants, limits, and backups.

Example: tests/system/trash_commands_test.py --bin build/release/apps
"""
import json
import struct
import sys
import tempfile
from pathlib import Path
from typing import Any
from urllib.request import Request, urlopen

sys.dont_write_bytecode = True
from support import bare_amqp  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import CommandLine, Node, ask_http, free_port, in_one_line, parse_bin  # noqa: E402

NUMBERS = [str(each) for each in range(20)]


def fill(cli: CommandLine, topic: str, *options: str) -> None:
    cli.call("topic", "create", topic, *options)
    cli.call("group", "set", topic, "billing")
    cli.call("publish", topic, lines=NUMBERS)


def take(cli: CommandLine, topic: str, count: int, group: str = "billing") -> list[str]:
    return sorted(cli.call("consume", topic, "--group", group, "--max", str(count), "--idle-exit", "20s").split(), key=int)


def items(cli: CommandLine, *topic: str) -> list[Any]:
    return cli.objects("trash", "list", *topic)


def refused(cli: CommandLine, words: str, *command: str) -> None:
    status, said = cli.try_call(*command)
    must(f"{' '.join(command)} fails with `{words}`", status != 0 and words in in_one_line(said), said)


def a_deleted_topic_comes_back(cli: CommandLine, node: Node, http: str) -> None:
    fill(cli, "orders")
    must("some are acknowledged", take(cli, "orders", 5) == NUMBERS[:5])
    must("the command says how to undo it", "waybill trash restore orders" in cli.call("topic", "delete", "orders", "--yes"))
    node.kill()
    node.start()
    [item] = items(cli)
    must("it is listed", (item["kind"], item["topic"], item["cause"], item["messages"]) ==
         ("topic", "orders", "topic-deleted", 15), item)
    for shown in (cli.call("topic", "list"), cli.call("group", "list"), cli.try_call("alarms")[1],
                  ask_http(http, "/metrics")[1], ask_http(http, "/v1/topics")[1]):
        must("nothing else shows it", "orders" not in shown and "waybill.trash" not in shown, shown)
    hidden = "waybill.trash." + item["item"].removeprefix("topic-")
    refused(cli, "deleted", "publish", hidden, "--body", "late")
    refused(cli, "reserved", "topic", "create", "waybill.trash.7")

    cli.call("topic", "create", "orders")
    refused(cli, "--to", "trash", "restore", "orders")
    cli.call("trash", "restore", "orders", "--to", "old", "--dry-run")
    must("a dry run changes nothing", len(items(cli)) == 1)
    cli.call("trash", "restore", "orders", "--to", "old")
    must("its group goes on where it was", take(cli, "old", 15) == NUMBERS[5:])
    cli.call("topic", "delete", "old", "--yes")
    cli.call("topic", "delete", "orders", "--yes")
    found = sorted((each["topic"], each["messages"]) for each in items(cli))
    must("topics without a backlog go to the trash too", found == [("old", 0), ("orders", 0)], found)
    for topic in "old", "orders":
        cli.call("trash", "empty", topic)
    say("a deleted topic comes back")


def what_has_gone_says_when_and_why(cli: CommandLine) -> None:
    for topic, option in (("none", "0"), ("brief", "1ms"), ("emptied", "1h"), ("final", "default")):
        fill(cli, topic, "--trash", option)
        cli.call("topic", "delete", topic, "--yes", *["--permanent"] * (topic == "final"))
    must("emptying counts", cli.objects("trash", "empty", "emptied") == [{"emptied": 1, "messages": 20}])
    cli.call("topic", "create", "large")
    cli.call("publish", "large", lines=["x" * 100_000] * 30)
    cli.call("topic", "delete", "large", "--yes")
    until("the trash is empty", lambda: not items(cli), details=lambda: items(cli))
    for topic, words in (("brief", "its time there was over"), ("emptied", "emptied the trash"),
                         ("large", "trash.bytes-max"), ("final", "deleted permanently"), ("none", "deleted permanently")):
        until(f"{topic} says why it went", lambda: words in in_one_line(cli.try_call("trash", "restore", topic)[1]), 10)
    say("what has left the trash says when and why")


def a_dry_run_says_what_the_deletion_does(cli: CommandLine, http: str) -> None:
    for topic, trash, undo in ("spared", "3h", "possible"), ("doomed", "0", "impossible"):
        fill(cli, topic, "--trash", trash)
        for words, link in ((["group", "delete", topic, "billing"], f"{topic}/groups/billing"),
                            (["topic", "delete", topic], topic)):
            [before] = cli.objects(*words, "--dry-run")
            must("a dry run deletes nothing", not before["deleted"] and before["disposal"]["undo"] == undo, before)
            with urlopen(Request(f"http://{http}/v1/topics/{link}?dry_run=true", method="DELETE"), timeout=60) as answer:
                over_http = json.load(answer)
            must("HTTP says the same", over_http["disposal"] | {"until": 0} == before["disposal"] | {"until": 0}, over_http)
            refused(cli, before["disposal"]["undo_says"], *words)
            after = cli.objects(*words, "--yes")[0]["disposal"]
            must("it was right", after["undo"] == undo and bool(after["items"]) == (undo == "possible"), after)
            must("the trash has these items", all(each in items(cli, topic) for each in after["items"]), after)
    cli.call("trash", "empty", "spared")
    say("a dry run says what the deletion does")


def items_of_partitions_come_back(cli: CommandLine, http: str) -> None:
    fill(cli, "mails", "--partitions", "2")
    cli.call("topic", "purge", "mails", "--yes")
    listed = json.loads(ask_http(http, "/v1/topics/mails/trash")[1])["items"]
    must("HTTP lists what the command lists", listed == items(cli, "mails") and sum(each["messages"] for each in listed) == 20)
    must("a purge is undone", cli.objects("trash", "restore", "mails", "--group", "billing")[0]["restored"] == 20)
    refused(cli, "it was restored", "trash", "restore", "mails", "--item", listed[0]["item"])
    cli.call("group", "delete", "mails", "billing", "--yes")
    cli.call("topic", "create", "late", "--partitions", "3")
    cli.call("trash", "restore", "mails", "--to", "late")
    must("messages go to another topic", take(cli, "late", 20) == NUMBERS)

    fill(cli, "slips")
    cli.call("topic", "purge", "slips", "--yes")
    cli.call("topic", "delete", "slips", "--yes")
    for _ in range(2):
        cli.call("trash", "restore", "slips")
    cli.call("topic", "purge", "slips", "--yes", "--permanent")
    must("a permanent purge leaves nothing", not items(cli, "slips"))
    say("items of partitions come back")


def a_group_is_told_what_it_has_missed(cli: CommandLine) -> None:
    cli.call("topic", "create", "gaps", "--partitions", "3", "--history", "0")
    for group in "billing", "other":
        cli.call("group", "set", "gaps", group)
    cli.call("group", "delete", "gaps", "billing", "--yes")
    listed = cli.call("trash", "list", "gaps")
    must("empty items share a line", len(items(cli, "gaps")) == 3 and listed.count(" group-deleted") == 1, listed)
    cli.call("publish", "gaps", lines=NUMBERS)
    take(cli, "gaps", 20, "other")
    for options in ["--dry-run"], list[str]():
        refused(cli, "Group billing cannot get", "trash", "restore", "gaps", "--group", "billing", *options)
    must("the group is back all the same", not items(cli, "gaps"))
    say("a restored group is told what it has missed")


def grants_of_the_former_name_apply(cli: CommandLine, binaries: Path, port: int) -> None:
    def user(name: str, *grants: str) -> CommandLine:
        own = CommandLine(binaries, port)
        own.environment["WAYBILL_URL"] = cli.call("user", "add", name, *grants, "--url", f"localhost:{port}").strip()
        del own.environment["WAYBILL_SERVERS"]
        return own

    fill(cli, "wages")
    anna, bert = user("anna", "--manage", "wages"), user("bert", "--manage", "b*", "--consume", "waybill.*/*")
    anna.call("topic", "purge", "wages", "--yes")
    must("a purge names its user", [each["by"] for each in items(anna)] == ["anna"], items(anna))
    anna.call("topic", "delete", "wages", "--yes")
    [item] = items(anna)
    must("so does a deletion, and others do not see it", item["by"] == "anna" and item not in items(bert), item)
    refused(bert, "may not", "trash", "restore", "wages", "--to", "berts")
    refused(bert, "may not", "trash", "empty", "wages")
    refused(bert, "may not", "browse", "waybill.trash." + item["item"].removeprefix("topic-"))
    refused(anna, "may not", "trash", "restore", "wages", "--to", "other")
    anna.call("trash", "restore", "wages")
    say("the grants of the former name apply")


def a_queue_comes_back_as_a_queue(cli: CommandLine, amqp_port: int) -> None:
    client = bare_amqp.Connection(amqp_port)
    name, arguments = "my jobs", bare_amqp.short("x-expires") + b"I" + struct.pack(">I", 2_000)
    head = b"\0\0" + bare_amqp.short(name)
    client.call((50, 10), head + b"\x02" + bare_amqp.sized(arguments), (50, 11))
    client.call((50, 20), head + bare_amqp.short("amq.direct") + bare_amqp.short("key") + b"\0" + bare_amqp.sized(b""), (50, 21))
    client.queue = name
    client.publish([b"one", b"two"])
    [item] = until("the queue expires", lambda: items(cli, name))
    must("it is listed as a queue", (item["kind"], item["queue"], item["cause"], item["messages"]) ==
         ("queue", name, "queue-expired", 2), item)
    cli.call("trash", "restore", name)
    must("it has its binding", [each["destination"] for each in cli.objects("amqp", "bindings")] == [name])
    client.subscribe()
    client.publish([b"three", b"four", b"five"])
    arrived: list[bytes] = []
    client.collect(3, arrived)
    must("it is open again", arrived[:3] == [b"one", b"two", b"three"], arrived)
    client.close()
    say("a queue comes back as a queue")


def bindings_come_back_or_are_named(cli: CommandLine, amqp_port: int) -> None:
    def bound(queue: str) -> list[tuple[str, str]]:
        return [(each["source"], each["routing_key"]) for each in cli.objects("amqp", "bindings") if each["destination"] == queue]

    def restore_in_part(queue: str, *options: str) -> str:
        status, said = cli.try_call("trash", "restore", queue, *options)
        must("an incomplete restore fails", status == 1 and "Restored" in said, said)
        return in_one_line(said)

    for exchange in "renewed", "dropped":
        cli.call("amqp", "declare", "exchange", exchange)
    keys = [f"{number:0250}" for number in range(60)]  # more than the trash keeps
    client = bare_amqp.Connection(amqp_port)
    for queue, bindings in (("rebound", [("renewed", "eu"), ("dropped", "us")]), ("renamed", [("amq.direct", "eu")]),
                            ("crowded", [("amq.direct", key) for key in keys])):
        client.declare(queue)
        for exchange, key in bindings:
            client.call((50, 20), b"\0\0" + b"".join(map(bare_amqp.short, (queue, exchange, key))) + b"\0" + bare_amqp.sized(b""),
                        (50, 21))
        cli.call("publish", queue, "--body", "waiting")
        cli.call("amqp", "delete", "queue", queue, "--yes")
    client.close()
    for exchange in "renewed", "dropped":
        cli.call("amqp", "delete", "exchange", exchange, "--yes")
    cli.call("amqp", "declare", "exchange", "renewed")
    said = restore_in_part("rebound")
    must("an exchange is found by its name", bound("rebound") == [("renewed", "eu")] and "'renewed'" not in said, said)
    must("one that is gone is named", "'dropped' in vhost '/' with the key 'us'" in said, said)
    must("so is what another name costs", "another name" in (said := restore_in_part("renamed", "--to", "spare")), said)
    said = restore_in_part("crowded")
    must("and what did not fit", f"lacks {len(keys) - len(bound('crowded'))} of its bindings" in said, said)
    say("bindings come back, or are named")


def a_target_is_in_the_same_virtual_host(cli: CommandLine) -> None:
    cli.call("amqp", "vhost", "create", "shop")
    for name, vhost in (("jobs", "shop"), ("spare-jobs", "shop"), ("spare-jobs", "/")):
        cli.call("amqp", "declare", "queue", name, "--vhost", vhost)
    topics = {each["name"]: each["topic"] for each in cli.objects("amqp", "queues", "--vhost", "shop")}
    cli.call("publish", topics["jobs"], lines=NUMBERS)
    cli.call("topic", "purge", topics["jobs"], "--yes")
    cli.call("trash", "restore", "jobs", "--vhost", "shop", "--to", "spare-jobs")
    must("its own queue has them", take(cli, topics["spare-jobs"], len(NUMBERS), "queue") == NUMBERS)
    say("a target is in the same virtual host")


def a_backup_has_the_trash(cli: CommandLine, binaries: Path, work: Path) -> None:
    fill(cli, "bills")
    cli.call("topic", "delete", "bills", "--yes")
    cli.call("backup", "run", work / "archive")
    for into, options in (("whole", ()), ("named", ("--topic", "bills"))):
        cli.call("restore", work / "archive", "--into", work / into, *options)
        node = Node(binaries, work / into, free_port(), work / "restored.log")
        try:
            node.start()
            restored = CommandLine(binaries, node.port)
            if not options:
                restored.call("trash", "restore", "bills")
            must(f"the {into} restore has the messages", take(restored, "bills", 20) == NUMBERS)
        finally:
            node.kill_if_alive()
    say("a backup has the trash")


def main() -> None:
    binaries = parse_bin(__doc__).resolve()
    with tempfile.TemporaryDirectory(prefix="waybill-trash-") as directory:
        work, port, amqp_port, http = Path(directory), free_port(), free_port(), f"127.0.0.1:{free_port()}"
        node = Node(binaries, work / "data", port, work / "node.log", f"--http.listen={http}",
                    f"--amqp.listen=127.0.0.1:{amqp_port}", "--trash.bytes-max=2000000")
        cli = CommandLine(binaries, port)
        try:
            node.start()
            a_deleted_topic_comes_back(cli, node, http)
            what_has_gone_says_when_and_why(cli)
            a_dry_run_says_what_the_deletion_does(cli, http)
            a_queue_comes_back_as_a_queue(cli, amqp_port)
            a_backup_has_the_trash(cli, binaries, work)
            items_of_partitions_come_back(cli, http)
            a_group_is_told_what_it_has_missed(cli)
            bindings_come_back_or_are_named(cli, amqp_port)
            a_target_is_in_the_same_virtual_host(cli)
            grants_of_the_former_name_apply(cli, binaries, port)
            must("the books balance", cli.audit()[0] == 0)
            node.stop()
        finally:
            node.kill_if_alive()


if __name__ == "__main__":
    main()
