#!/usr/bin/python3
"""No default of a consumer releases a record that nobody has read.

Example: tests/kafka/discards_test.py --bin build/release/apps
"""
import contextlib
import pathlib
import sys
from typing import Any

sys.dont_write_bytecode = True
from confluent_kafka.admin import AdminClient, ConfigResource  # type: ignore[import] # noqa: E402

from support import kafka_brokers as brokers  # noqa: E402
from support.checks import must, until  # noqa: E402
from support.programs import Node, parse_bin  # noqa: E402
from wire_client import WireClient  # noqa: E402

BACKLOG = [f"old-{each}" for each in range(30)]


def with_backlog(node: Node, topic: str, *options: str) -> None:
    node.waybill.call("topic", "create", topic, *options)
    node.waybill.call("publish", topic, lines=BACKLOG)


def consumed(node: Node, topic: str, group: str, count: int) -> list[str]:
    return node.waybill.call("consume", topic, "--group", group, "--max", str(count), "--idle-exit", "10s").split()


def commit(node: Node, topic: str, group: str, offset: int) -> None:
    with contextlib.closing(brokers.consumer(node.kafka, group)) as client:
        until("the commit succeeds", lambda: brokers.try_commit(client, topic, [0], offset))


def a_consumer_that_starts_at_the_end_leaves_the_backlog(node: Node) -> None:
    with_backlog(node, "watched")
    must("somebody looks at it", len(brokers.read_partition(node.kafka, "watched")) == len(BACKLOG))
    with contextlib.closing(brokers.consumer(node.kafka, "watcher", {"auto.offset.reset": "latest"})) as watcher:
        watcher.subscribe(["watched"])

        def publish_and_poll() -> list[Any]:
            node.waybill.call("publish", "watched", "--body", "new")
            return list(watcher.consume(1, 0.2))
        [seen] = until("the watcher gets a new record", publish_and_poll)
        until("it commits", lambda: brokers.try_commit(watcher, "watched", [0], seen.offset() + 1))
    node.waybill.call("trash", "empty", "watched")
    must("the backlog does not depend on the trash", consumed(node, "watched", "billing", len(BACKLOG)) == BACKLOG)


def so_does_one_that_was_reset_to_the_end(node: Node) -> None:
    """kafkajs commits -1 for that."""
    with_backlog(node, "reset")
    with WireClient(node.kafka) as client:
        for offset in -1, len(BACKLOG):
            must("the commit succeeds", client.commit("watcher", "reset", offset) == 0)
    node.waybill.call("trash", "empty", "reset")
    must("the next group gets the backlog", consumed(node, "reset", "billing", len(BACKLOG)) == BACKLOG)


def so_does_one_whose_first_commit_comes_after_a_restart(node: Node) -> None:
    with_backlog(node, "outlasted")
    with contextlib.closing(brokers.consumer(node.kafka, "watcher", {"auto.offset.reset": "latest"})) as watcher:
        watcher.subscribe(["outlasted"])
        until("the watcher has its partition", lambda: watcher.consume(1, 0.1) == [] and watcher.assignment())
    node.stop()
    node.start()
    commit(node, "outlasted", "watcher", len(BACKLOG))
    must("the next group gets the backlog", consumed(node, "outlasted", "billing", len(BACKLOG)) == BACKLOG)


def beside_another_reader_the_backlog_becomes_history(node: Node) -> None:
    """Nobody can tell whose fetch it was, so the commit is an ack."""
    with_backlog(node, "peeked")
    with contextlib.closing(brokers.consumer(node.kafka, "watcher", {"auto.offset.reset": "latest"})) as watcher:
        watcher.subscribe(["peeked"])

        def publish_and_poll() -> list[Any]:
            node.waybill.call("publish", "peeked", "--body", "new")
            return list(watcher.consume(1, 0.2))
        [seen] = until("the watcher gets a new record", publish_and_poll)
        must("somebody looks at it", len(brokers.read_partition(node.kafka, "peeked")) > len(BACKLOG))
        until("it commits", lambda: brokers.try_commit(watcher, "peeked", [0], seen.offset() + 1))
    node.waybill.call("group", "set", "peeked", "billing")
    node.waybill.call("group", "seek", "peeked", "billing", "earliest")
    must("a seek gets the backlog", consumed(node, "peeked", "billing", len(BACKLOG)) == BACKLOG)


def a_commit_beyond_what_was_fetched_can_be_undone(node: Node) -> None:
    node.waybill.call("topic", "create", "jumped")
    commit(node, "jumped", "billing", 20)  # beyond the log
    node.waybill.call("publish", "jumped", lines=BACKLOG)
    must("the group reads on", len(brokers.read_partition(node.kafka, "jumped", offset=20)) == 10)
    commit(node, "jumped", "billing", 30)
    [item] = node.waybill.objects("trash", "list", "jumped")
    must("what did not exist then is in the trash", (item["cause"], item["messages"]) == ("unfetched-commit", 20), item)
    node.waybill.call("trash", "restore", "jumped")
    must("the group gets it", brokers.take_and_commit(node.kafka, "billing", "jumped") == (0, BACKLOG[0]))


def so_can_one_after_a_restart(node: Node) -> None:
    with_backlog(node, "restarted")
    commit(node, "restarted", "billing", 0)
    node.stop()
    node.start()
    commit(node, "restarted", "billing", len(BACKLOG))
    must("the new leader takes it for an ack", not node.waybill.objects("trash", "list", "restarted"))
    commit(node, "restarted", "billing", 0)
    must("the group gets them", brokers.take_and_commit(node.kafka, "billing", "restarted") == (0, BACKLOG[0]))


def deleted_records_come_back_for_stopped_groups(node: Node) -> None:
    with_backlog(node, "deleted")
    for group in ("first", "second"):
        commit(node, "deleted", group, 0)
    brokers.delete_records(node.kafka, "deleted", len(BACKLOG))
    node.waybill.call("trash", "restore", "deleted")  # the second item goes with the first
    for group in ("first", "second"):
        with contextlib.closing(brokers.consumer(node.kafka, group, {"auto.offset.reset": "latest"})) as member:
            member.subscribe(["deleted"])
            must("a member gets them", [value for _, value in brokers.values_of(brokers.take(member, len(BACKLOG)))] == BACKLOG)


def purged_records_are_not_fetched(node: Node) -> None:
    with_backlog(node, "purged")
    commit(node, "purged", "billing", 0)
    node.waybill.call("topic", "purge", "purged", "--yes")
    brokers.produce(node.kafka, "purged", ["new"])
    read = brokers.values_of(brokers.read_partition(node.kafka, "purged", offset=0))
    must("a reader passes over them", read == [(30, "new")], read)


def keeping_covers_unread_records(node: Node) -> None:
    with_backlog(node, "accounts")
    admin = AdminClient({"bootstrap.servers": node.kafka})
    resource = ConfigResource("topic", "accounts", {"cleanup.policy": "compact"})
    admin.alter_configs([resource])[resource].result()
    must("a group reads them", consumed(node, "accounts", "first", len(BACKLOG)) == BACKLOG)
    must("so does a later one", consumed(node, "accounts", "second", len(BACKLOG)) == BACKLOG)


def so_does_keeping_for_longer(node: Node) -> None:
    with_backlog(node, "longer", "--keep", "1ms")
    node.waybill.call("topic", "set", "longer", "--keep", "2ms")  # the leader looks at retention now
    node.waybill.call("topic", "set", "longer", "--keep", "1d")
    must("a group reads them", consumed(node, "longer", "first", len(BACKLOG)) == BACKLOG)
    must("so does a later one", consumed(node, "longer", "second", len(BACKLOG)) == BACKLOG)


def a_purged_delayed_message_holds_nobody_up(node: Node) -> None:
    node.waybill.call("topic", "create", "reminders", "--keep", "7d")
    node.waybill.call("group", "set", "reminders", "billing", "--kind", "offsets")
    node.waybill.call("publish", "reminders", "--body", "later", "--deliver-at", "30d")
    node.waybill.call("topic", "purge", "reminders", "--yes")
    brokers.produce(node.kafka, "reminders", ["now"])
    must("a reader that waited at it goes on", brokers.values_of(brokers.read_partition(node.kafka, "reminders", offset=0))
         == [(1, "now")])


def settled_delayed_messages_leave_room_for_others(node: Node) -> None:
    node.waybill.call("topic", "create", "timed", "--keep", "7d")
    for _ in range(3):
        node.waybill.call("publish", "timed", "--deliver-at", "1ms", lines=BACKLOG)
        must("they are acknowledged", sorted(consumed(node, "timed", "billing", len(BACKLOG))) == sorted(BACKLOG))


def an_idle_group_outlasts_a_restart_of_its_member(node: Node) -> None:
    node.waybill.call("topic", "create", "idle", "--history", "0")
    with contextlib.closing(brokers.consumer(node.kafka, "restarting")) as member:
        member.subscribe(["idle"])
        until("the member has its partition", lambda: member.consume(1, 0.1) == [] and member.assignment())
    until("the partition knows that the member has left",
          lambda: "7d" in node.waybill.call("group", "describe", "idle", "restarting"))
    node.waybill.call("publish", "idle", lines=BACKLOG)
    must("another group reads everything", consumed(node, "idle", "other", len(BACKLOG)) == BACKLOG)
    must("the group has missed nothing", brokers.take_and_commit(node.kafka, "restarting", "idle") == (0, BACKLOG[0]))
    must("it expires no more", "7d" not in node.waybill.call("group", "describe", "idle", "restarting"))


def acknowledged_messages_do_not_return_through_kafka(node: Node) -> None:
    node.waybill.call("topic", "create", "native")
    node.waybill.call("publish", "native", "--body", "later", "--deliver-at", "30d")
    node.waybill.call("publish", "native", lines=BACKLOG)
    must("the others are acknowledged", consumed(node, "native", "billing", len(BACKLOG)) == BACKLOG)
    with contextlib.closing(brokers.consumer(node.kafka, "billing", {"log_level": 0})) as member:
        member.subscribe(["native"])
        must("a Kafka client cannot take the group over", brokers.next_event(member).error())
    must("the log says why", "has acknowledged 30 messages" in (node.work / "node.log").read_text())


def a_kafka_group_seeks_by_the_timestamps_of_records(node: Node) -> None:
    node.waybill.call("topic", "create", "copied")
    first = 1_767_225_600_000  # 2026-01-01T00:00Z
    brokers.produce(node.kafka, "copied", [{"value": "v", "timestamp": first + hour * 3_600_000} for hour in range(10)])
    node.waybill.call("group", "set", "copied", "billing", "--kind", "offsets")
    for time, offset in ("2026-01-01T06:00Z", 6), ("2026-01-02T00:00Z", 10), ("2026-01-01T01:30Z", 2):
        [sought] = node.waybill.objects("group", "seek", "copied", "billing", time)
        must("it is at the first record of that time", sought["partitions"][0]["offset"] == offset, (time, sought))


def a_group_that_moves_by_the_manual_misses_nothing(node: Node) -> None:
    page = (pathlib.Path(__file__).resolve().parents[2] / "docs" / "moving-from-kafka.md").read_text()
    for line in page.split("```sh\n")[1].split("```")[0].strip().splitlines():
        node.waybill.call(*line.split()[1:])
    brokers.produce(node.kafka, "orders", [{"value": each, "partition": at % 3} for at, each in enumerate(BACKLOG)])
    with contextlib.closing(brokers.consumer(node.kafka, "billing", {"auto.offset.reset": "latest"})) as member:
        member.subscribe(["orders"])
        must("it gets what came before it", {each.value().decode() for each in brokers.take(member, len(BACKLOG))} == {*BACKLOG})


def main() -> None:
    with brokers.kafka_node(parse_bin(__doc__), "--delivery.timed-max=40", "--kafka.rebalance-delay=0ms") as node:
        brokers.run_cases(node, a_consumer_that_starts_at_the_end_leaves_the_backlog,
                          so_does_one_that_was_reset_to_the_end, so_does_one_whose_first_commit_comes_after_a_restart,
                          beside_another_reader_the_backlog_becomes_history,
                          a_commit_beyond_what_was_fetched_can_be_undone, so_can_one_after_a_restart,
                          deleted_records_come_back_for_stopped_groups,
                          purged_records_are_not_fetched, keeping_covers_unread_records, so_does_keeping_for_longer,
                          a_purged_delayed_message_holds_nobody_up, settled_delayed_messages_leave_room_for_others,
                          an_idle_group_outlasts_a_restart_of_its_member, a_kafka_group_seeks_by_the_timestamps_of_records,
                          acknowledged_messages_do_not_return_through_kafka, a_group_that_moves_by_the_manual_misses_nothing)


if __name__ == "__main__":
    main()
