#!/usr/bin/python3
"""`restore --until` has the topics, queues and settings of that time, also where no backup saw them as they were.

Example: tests/system/restore_until_test.py --bin build/release/apps
"""
import contextlib
import datetime
import pathlib
import re
import sys
import time
from typing import Any

import pika  # type: ignore[import]
import plyvel  # type: ignore[import]

sys.dont_write_bytecode = True
from archive_safety_test import fill, running  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import work_folder  # noqa: E402
from support.programs import CommandLine, Node, parse_bin  # noqa: E402


def a_time_between_commands() -> str:
    at = int(time.time() * 1000) + 2
    until("that time has passed", lambda: time.time() * 1000 > at + 2)
    return datetime.datetime.fromtimestamp(at / 1000, datetime.timezone.utc).isoformat(timespec="milliseconds")


def until_has_the_settings_of_that_time(binaries: pathlib.Path, work: pathlib.Path) -> None:
    archive = work / "archive"
    hour = 3_600_000
    with running(binaries, work / "data") as cli:
        for topic in "before", "after", "both":
            cli.call("topic", "create", topic, "--retain-age", "1h")
        cli.call("user", "add", "root", "--administer", "--token")
        cli.call("user", "add", "anonymous", "--administer")
        cli.call("user", "add", "shop", "--publish", "*", "--look", "*")
        cli.call("user", "token", "shop", "--name", "leaked")
        cli.call("amqp", "policy", "set", "lifted", "^other$", '{"message-ttl": 1000}', "--yes")
        cli.call("backup", "run", archive)
        cli.call("user", "set", "shop", "--no-look", "*")
        cli.call("amqp", "policy", "set", "lifted", "^other$", '{"dead-letter-exchange": "first"}', "--yes")
        cli.call("topic", "set", "before", "--retain-age", "2h")
        cli.call("topic", "set", "both", "--retain-age", "0")
        cli.call("amqp", "declare", "queue", "mail")
        cli.call("amqp", "policy", "set", "early", "^mail$", '{"max-length": 1000}', "--yes")
        then = a_time_between_commands()
        cli.call("user", "token", "shop", "--name", "second")
        cli.call("amqp", "policy", "set", "lifted", "^other$", '{"dead-letter-exchange": "second"}', "--yes")
        for topic in "after", "both":
            cli.call("topic", "set", topic, "--retain-age", "1m")
        cli.call("amqp", "policy", "set", "late", "^mail$", '{"expires": 3600000}', "--priority", "1", "--yes")
        cli.call("backup", "run", archive)
        cli.call("user", "revoke", "shop", "leaked")
        cli.call("backup", "run", archive)
        status, said = cli.try_call("restore", archive, "--into", work / "restored", "--until", then)
        must("it names the one doubt", status == 0 and said.count("retention of topic") == 1 and "topic both" in said, said)
        must("and those about a user and a policy", "User shop" in said and "lifted" in said, said)
    with running(binaries, work / "restored") as cli:
        ages = {each["topic"]: each["retention"]["age_ms"] for each in cli.objects("topic", "list")}
        must("each topic has its retention of then",
             [ages[name] for name in ("before", "after", "both")] == [2 * hour, hour, 0], ages)
        policies = [each["policy"] for each in cli.objects("amqp", "policy", "list")]
        must("and so are the policies", policies == ["early"] and "mail" in ages, policies)
        shop = next(each for each in cli.objects("user", "list") if each["user"] == "shop")
        must("a token that was revoked later stays revoked", shop["tokens"] == [], shop)
        must("a grant that was withdrawn earlier stays withdrawn", shop["grants"] == ["publish *"], shop)


def until_does_not_compact_in_doubt(binaries: pathlib.Path, work: pathlib.Path) -> None:
    with running(binaries, work / "data") as cli:
        for topic in "ledger", "table":
            cli.call("topic", "create", topic, "--compact")
        cli.call("backup", "run", work / "archive")
        cli.call("topic", "set", "ledger", "--no-compact")
        cli.call("publish", "ledger", "--key", "account", lines=["one", "two"])
        then = a_time_between_commands()
        cli.call("topic", "delete", "ledger", "--yes")
        cli.call("backup", "run", work / "archive")
        status, said = cli.try_call("restore", work / "archive", "--into", work / "restored", "--until", then)
        must("it names the doubt", status == 0 and "topic ledger" in said and "compaction" in said, said)
    with running(binaries, work / "restored") as cli:
        compacted = [each for each in ("ledger", "table") if "It is compacted" in cli.call("topic", "describe", each)]
        must("only the unchanged topic is compacted", compacted == ["table"], compacted)


def until_has_a_queue_that_no_backup_saw_outside_the_trash(binaries: pathlib.Path, work: pathlib.Path) -> None:
    def queues(cli: CommandLine) -> dict[tuple[str, str], object]:
        return {(vhost, each["name"]): (each["topic"], each["arguments"]) for vhost in ("/", "shop")
                for each in cli.objects("amqp", "queues", "--vhost", vhost)}

    with running(binaries, work / "data") as cli:
        cli.call("topic", "create", "other")
        cli.call("backup", "run", work / "begun-before")
        cli.call("amqp", "vhost", "create", "shop")
        cli.call("amqp", "declare", "exchange", "events")
        for vhost, name in ("/", "deleted"), ("/", "replaced"), ("shop", "mail"):
            cli.call("amqp", "declare", "queue", name, "--vhost", vhost, "--arguments", '{"x-max-length": 100}')
        cli.call("amqp", "bind", "events", "deleted", "--routing-key", "early")
        wanted = queues(cli)
        topics = [each["topic"] for vhost in ("/", "shop") for each in cli.objects("amqp", "queues", "--vhost", vhost)]
        for topic in topics:
            cli.call("publish", topic, lines=["confirmed"])
        then = a_time_between_commands()
        cli.call("amqp", "bind", "events", "deleted", "--routing-key", "late")
        for name in "deleted", "replaced":
            cli.call("amqp", "delete", "queue", name, "--yes")
        cli.call("amqp", "declare", "queue", "replaced")
        cli.call("amqp", "vhost", "delete", "shop", "--yes")
        for archive in "begun-before", "begun-after":
            cli.call("backup", "run", work / archive)
            cli.call("restore", work / archive, "--into", work / f"{archive}-restored", "--until", then)
    for archive in "begun-before", "begun-after":
        with running(binaries, work / f"{archive}-restored") as cli:
            bindings = [(each["destination"], each["routing_key"]) for each in cli.objects("amqp", "bindings")]
            must("the binding of that time is back", bindings == [("deleted", "early")], bindings)
            must("and so are the queues", len(wanted) == 3 and queues(cli) == wanted, queues(cli))
            for topic in topics:
                must("with their messages", cli.call("consume", topic, "--group", "queue", "--max", "1") == "confirmed\n")


def until_has_the_queue_that_had_the_name(binaries: pathlib.Path, work: pathlib.Path) -> None:
    """Each history is that of one name. Steps: x and y declare a bound queue with that message, X and Y restore it from the
    trash, d deletes, and s shortens the retention. The parts end at a backup, the restored time, and another backup."""
    histories = {"changed": ("xd", "X", "s"), "deleted-again": ("xd", "X", "d"), "restored-later": ("xd", "", "X"),
                 "undone": ("", "x", "dX"), "undone-before": ("x", "dX", "s"), "outlived": ("x", "dydX", ""),
                 "back": ("xdy", "dX", ""), "rivaled": ("xd", "y", "dX"), "a-rival": ("", "xdy", "dX"),
                 "z-rival": ("", "xdy", "dX"), "late-rival": ("x", "dy", "dX"), "swapped": ("xdydX", "", "dY")}
    wanted = {name: "y" if "rival" in name else "x" for name in histories}
    ids: dict[tuple[str, str], str] = {}

    def play(part: int) -> None:
        for name, step in ((name, step) for name, parts in histories.items() for step in parts[part]):
            if step in "xy":
                cli.call("amqp", "declare", "queue", name)
                cli.call("amqp", "bind", "amq.direct", name, "--routing-key", step)
                cli.call("topic", "set", name, "--keep", "2h")
                cli.call("publish", name, lines=[step])
                ids[name, step] = cli.objects("topic", "describe", name)[0]["id_text"]
            elif step in "XY":
                cli.call("trash", "restore", name, "--item", f"topic-{ids[name, step.lower()]}")
            elif step == "d":
                cli.call("amqp", "delete", "queue", name, "--yes")
            else:
                cli.call("topic", "set", name, "--keep", "1h")

    with running(binaries, work / "data") as cli:
        play(0)
        cli.call("backup", "run", work / "archive")
        play(1)
        then = a_time_between_commands()
        play(2)
        cli.call("backup", "run", work / "archive")
        status, said = cli.try_call("restore", work / "archive", "--into", work / "restored", "--until", then)
        must("it names the doubts", status == 0 and "Topic restored-later may have been deleted" in said
             and "Topic rivaled may have been deleted at that time. Another" in said and "Topic back" not in said, said)
        cli.call("restore", work / "archive", "--into", work / "one", "--until", then, "--topic", "back")
    with running(binaries, work / "restored") as cli:
        bindings = {each["destination"]: each["routing_key"] for each in cli.objects("amqp", "bindings")}
        must("the queues of that time are bound", bindings == wanted, bindings)
        kept = {each["topic"]: each["retention"]["keep_ms"] for each in cli.objects("topic", "list")}
        must("with their retention", kept == dict.fromkeys(wanted, 7_200_000), kept)
        bodies = {name: cli.call("consume", name, "--group", "queue", "--max", "1").strip() for name in wanted}
        must("and their messages", bodies == wanted, bodies)
        trash = {each["item"] for each in cli.objects("trash", "list") if each["kind"] == "queue"}
        must("the other queues are in the trash",
             trash == {f"topic-{number}" for (name, body), number in ids.items() if body != wanted[name]}, trash)
    with running(binaries, work / "one") as cli:
        must("--topic takes the same one", cli.call("consume", "back", "--group", "queue", "--max", "1") == "x\n")


def until_has_renamed_topics_and_names_a_missing_queue(binaries: pathlib.Path, work: pathlib.Path) -> None:
    with running(binaries, work / "data") as cli:
        fill(cli, "orders", "mails")
        cli.call("topic", "create", "taken-over", "--partitions", "1")
        cli.call("group", "set", "taken-over", "queue")
        cli.call("backup", "run", work / "archive")
        for name in "orders", "mails":
            cli.call("topic", "delete", name, "--yes")
            cli.call("trash", "restore", name, "--to", f"{name}-old")
        fill(cli, "orders")
        cli.call("amqp", "declare", "queue", "taken-over")
        then = a_time_between_commands()
        for name in "orders-old", "mails-old":
            cli.call("topic", "set", name, "--keep", "1h")
        cli.call("amqp", "policy", "set", "later", "^taken-over$", '{"max-length": 5}', "--yes")
        cli.call("backup", "run", work / "archive")
        status, said = cli.try_call("restore", work / "archive", "--into", work / "restored", "--until", then)
        must("it names the queue", status == 0 and "took over its topic" in said, said)
        cli.call("restore", work / "archive", "--into", work / "one", "--until", then, "--topic", "mails-old")
    with running(binaries, work / "restored") as cli:
        held = {each["topic"]: each["held_messages"] for each in cli.objects("topic", "list")}
        must("both topics are in use", held.get("orders") == held.get("orders-old") == 2_000, held)


def connect(node: Node) -> Any:
    return pika.BlockingConnection(pika.URLParameters(f"amqp://{node.amqp}/"))


def has_queue(node: Node, name: str) -> bool:
    """As a client sees it."""
    with connect(node) as connection, contextlib.suppress(pika.exceptions.ChannelClosedByBroker):
        return bool(connection.channel().queue_declare(name, passive=True))
    return False


def consumed_marks(data: pathlib.Path) -> dict[str, str]:
    """By queue, from its record in a directory that no node uses."""
    with contextlib.closing(plyvel.DB(str(data / "state"), compression=None)) as state:
        records = b"\n".join(state.iterator(prefix=b"rcoordinator/amqp/", include_key=False)).decode(errors="replace")
    return dict(re.findall(r"kind=queue;name=([^;]+);.*?;consumed=(\d);", records))


def until_has_auto_delete_queues_that_ended_later(binaries: pathlib.Path, work: pathlib.Path) -> None:
    """A queue whose dead letter has no route is abandoned instead of deleted."""
    def declare(name: str, **arguments: object) -> None:
        with connect(node) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            channel.queue_declare(name, durable=True, auto_delete=True, arguments=arguments)
            channel.basic_publish("", name, "confirmed")

    def reject_and_leave(name: str) -> None:
        with connect(node) as connection:
            channel = connection.channel()
            delivery = next(channel.consume(name, inactivity_timeout=60))[0]
            channel.basic_reject(delivery.delivery_tag, requeue=False)
        until(f"{name} is gone for clients", lambda: not has_queue(node, name))

    unroutable = {"x-dead-letter-exchange": "amq.direct"}
    names = "declared-again", "abandoned", "deleted"
    with Node.within(binaries, work, "--amqp.keep-expired=true", listeners=["amqp"]) as node:
        declare("declared-again", **unroutable)
        node.waybill.call("backup", "run", work / "archive")
        declare("abandoned", **unroutable)
        declare("deleted")
        wanted = {each["name"]: each["arguments"] for each in node.waybill.objects("amqp", "queues")}
        then = a_time_between_commands()
        for name in names:
            reject_and_leave(name)
        declare("declared-again", **{"x-message-ttl": 1})
        node.waybill.call("amqp", "delete", "queue", "declared-again", "--yes")
        node.waybill.call("backup", "run", work / "archive")
        (work / "new").mkdir()
        node.waybill.call("restore", work / "archive", "--into", work / "new" / "data", "--until", then)
    # A node would act on this mark only five minutes after its start.
    consumed = consumed_marks(work / "new" / "data")
    must("each waits for its first consumer", consumed == dict.fromkeys(names, "0"), consumed)
    with Node.within(binaries, work / "new", listeners=["amqp"]) as node, connect(node) as connection:
        found = {each["name"]: each["arguments"] for each in node.waybill.objects("amqp", "queues")}
        must("with its arguments of that time", found == wanted, found)
        bodies = {name: connection.channel().basic_get(name)[2] for name in names}
        must("and its message", bodies == dict.fromkeys(names, b"confirmed"), bodies)


def until_passes_over_the_catalog_of_an_empty_node(binaries: pathlib.Path, work: pathlib.Path) -> None:
    archive = work / "archive"
    with running(binaries, work / "data") as cli:
        cli.call("topic", "create", "orders", "--retain-age", "1h")
        cli.call("publish", "orders", lines=["first"])
        cli.call("backup", "run", archive)
        cli.call("topic", "set", "orders", "--retain-age", "0")
        cli.call("publish", "orders", lines=["second"])
        then = a_time_between_commands()
    with running(binaries, work / "empty") as cli:  # its disk was not mounted
        status, said = cli.try_call("backup", "run", archive)
        must("a backup misses the topic", status == 1 and "no longer has topic orders" in said, said)
    with running(binaries, work / "data") as cli:
        cli.call("backup", "run", archive)
        cli.call("restore", archive, "--into", work / "restored", "--until", then)
    with running(binaries, work / "restored") as cli:
        found = {each["topic"]: (each["retention"]["age_ms"], each["held_messages"]) for each in cli.objects("topic", "list")}
        must("the topic has its messages, and no maximum retention", found == {"orders": (0, 2)}, found)


def main() -> None:
    binaries = parse_bin(__doc__)
    for scene in (until_has_the_settings_of_that_time, until_has_a_queue_that_no_backup_saw_outside_the_trash,
                  until_has_the_queue_that_had_the_name, until_has_renamed_topics_and_names_a_missing_queue,
                  until_has_auto_delete_queues_that_ended_later, until_passes_over_the_catalog_of_an_empty_node,
                  until_does_not_compact_in_doubt):
        with work_folder() as work:
            scene(binaries, work)
        say(scene.__name__.replace("_", " "))


if __name__ == "__main__":
    main()
