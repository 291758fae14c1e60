#!/usr/bin/python3
"""No reader takes a message from another: history, Kafka's commits and positions, compaction, and undoing a deletion.

Example: tests/system/history_test.py --bin build/release/apps
"""
import sys
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parent.parent / "kafka"))
from group_clients import Member, await_shares, committed, outsider  # type: ignore[import] # noqa: E402
from support import kafka_brokers as brokers  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, parse_bin  # noqa: E402
from wire_client import WireClient  # type: ignore[import] # noqa: E402

TIMED_MAX = 40
FLAGS = ("--partitions.retention-interval=200ms", "--partitions.checkpoint-interval=200ms", "--kafka.rebalance-delay=0ms",
         "--storage.generation-bytes=1MiB", f"--delivery.timed-max={TIMED_MAX}")
EAGER = "--compact", "--kafka-config=max.compaction.lag.ms=100"
LATEST = {"auto.offset.reset": "latest"}
ORDERS = [f"order-{number:03}" for number in range(100)]
AfterRestart = Callable[[], None]


def create(node: Node, topic: str, *options: str, groups: Iterable[str] = (), lines: Iterable[str] = ()) -> None:
    node.waybill.call("topic", "create", topic, *options)
    for group in groups:
        node.waybill.call("group", "set", topic, group)
    if lines:
        node.waybill.call("publish", topic, lines=lines)


def consumed(node: Node, topic: str, group: str, count: int = len(ORDERS)) -> list[str]:
    return node.waybill.call("consume", topic, "--group", group, "--max", str(count), "--idle-exit", "10s").split()


def partitions(node: Node, topic: str, group: str) -> Any:
    return node.waybill.objects("group", "describe", topic, group)[0]["partitions"]


def ready(node: Node, topic: str, group: str) -> int:
    return sum(each["ready"] for each in partitions(node, topic, group))


def reopened(node: Node, topic: str, group: str) -> int:
    """By a seek to the beginning."""
    return sum(each["reopened"] for each in node.waybill.objects("group", "seek", topic, group, "earliest")[0]["partitions"])


def commit(node: Node, topic: str, group: str, offset: int) -> None:
    """As a tool does."""
    with outsider(node.kafka, group) as tool:
        until("the commit succeeds", lambda: brokers.try_commit(tool, topic, [0], offset))


def read_and_commit(node: Node, topic: str, group: str, count: int) -> list[int]:
    """As a member, in a topic of one partition. @returns the offsets"""
    with Member(node.kafka, group, topic) as member:
        until(f"{group} gets {count} records", lambda: len(member.poll().read) >= count, details=lambda: member.read)
        member.commit(member.read[-1][1] + 1)
        return [offset for _, offset in member.read]


def join_and_leave(node: Node, topic: str, group: str) -> None:
    with Member(node.kafka, group, topic, LATEST) as member:
        await_shares(1, member)
    until("the group stays for a week", lambda: "7d" in node.waybill.call("group", "describe", topic, group))


def values(node: Node, topic: str) -> list[bytes | None]:
    return [each.value() for each in brokers.read_partition(node.kafka, topic)]


def put(node: Node, topic: str, *pairs: tuple[str, str | None]) -> None:
    brokers.produce(node.kafka, topic, [{"key": key, "value": value} for key, value in pairs])


def await_compaction_held(node: Node, group: str) -> None:
    until(f"an alarm names {group}", lambda: any('"compaction-held"' in line and group in line
                                                 for line in node.waybill.try_call("alarms", "--json")[1].splitlines()))


# ---- History

def only_who_asks_gets_the_history(node: Node) -> None:
    create(node, "looked-at", lines=ORDERS)
    read_and_commit(node, "looked-at", "debug", 100)
    node.waybill.call("group", "set", "looked-at", "native")
    must("a new group repeats nothing", ready(node, "looked-at", "native") == 0)
    must("Kafka's `earliest` gets everything", read_and_commit(node, "looked-at", "second", 100) == list(range(100)))
    must("so does a seek", reopened(node, "looked-at", "native") == 100 and consumed(node, "looked-at", "native") == ORDERS)


def it_can_be_turned_off(node: Node) -> None:
    for option in "--history", "--trash":
        topic = f"no{option[1:]}"
        create(node, topic, option, "0", lines=ORDERS)
        consumed(node, topic, "billing")
        must(f"with {option} 0 an ack is final", reopened(node, topic, "billing") == 0 and not values(node, topic))


def a_purge_hides_messages_from_those_it_is_for(node: Node) -> None:
    create(node, "purged", groups=["billing", "shipping"], lines=ORDERS)
    consumed(node, "purged", "shipping")
    node.waybill.call("topic", "purge", "purged", "--group", "billing", "--yes")
    must("only its group loses them", [reopened(node, "purged", each) for each in ("billing", "shipping")] == [0, 100])
    consumed(node, "purged", "shipping")
    said = node.waybill.call("topic", "purge", "purged", "--permanent", "--dry-run")
    must("a dry run counts the history", "100 settled messages" in said, said)
    must("it is not purged unasked", node.waybill.try_call("topic", "purge", "purged", "--permanent")[0] != 0)
    node.waybill.call("topic", "purge", "purged", "--permanent", "--yes")
    must("a permanent one for all ends the history", reopened(node, "purged", "shipping") == 0 and not values(node, "purged"))


def a_copy_claims_nothing(node: Node) -> None:
    create(node, "copied", lines=ORDERS)
    create(node, "copied-8", "--partitions", "8")
    node.waybill.call("copy", "copied", "copied-8")
    must("the target has everything", sorted(consumed(node, "copied-8", "billing")) == ORDERS)
    must("so does the source's first group", consumed(node, "copied", "billing") == ORDERS)


def expired_messages_make_room_without_a_group(node: Node) -> None:
    create(node, "expired")
    node.waybill.call("publish", "expired", "--expires", "1ms", lines=range(TIMED_MAX))
    until("a delayed message is accepted",
          lambda: node.waybill.try_call("publish", "expired", "--body", "later", "--deliver-at", "1h", "--attempts", "1")[0] == 0)
    items = node.waybill.objects("trash", "list", "expired")
    must("the expired ones are in the trash", {each["cause"] for each in items} == {"time-to-live"}, items)


# ---- Kafka's commits and positions

def a_group_without_a_commit_is_owed_what_comes(node: Node) -> None:
    create(node, "awaited", "--history", "0", groups=["shipping"])
    join_and_leave(node, "awaited", "down")
    node.waybill.call("publish", "awaited", lines=ORDERS)
    consumed(node, "awaited", "shipping")
    must("it gets what came while it was down", read_and_commit(node, "awaited", "down", 100) == list(range(100)))


def so_it_is_in_an_added_partition(node: Node) -> None:
    create(node, "grown")
    join_and_leave(node, "grown", "restarting")
    node.waybill.call("topic", "set", "grown", "--partitions", "2")
    brokers.produce(node.kafka, "grown", [{"value": "first", "partition": 1}])
    with Member(node.kafka, "restarting", "grown", LATEST) as member:
        must("it gets that partition's first record", until("it reads", lambda: member.poll().read) == [(1, 0)])


def a_group_does_not_skip_a_quiet_partition(node: Node) -> None:
    create(node, "refunds", "--partitions", "2")
    with Member(node.kafka, "refunding", "refunds", LATEST) as member:
        await_shares(2, member)
        until("it reads one partition", lambda: brokers.produce(node.kafka, "refunds", [{"value": "before", "partition": 0}])
              and member.poll().read)
        until("and commits there", lambda: brokers.try_commit(member.client, "refunds", [0], member.read[-1][1] + 1))
    brokers.produce(node.kafka, "refunds", [{"value": "while it is down", "partition": 1}])
    until("it has a position in the other", lambda: committed(node.kafka, "refunding", "refunds", 2)[1] == 0)
    with Member(node.kafka, "refunding", "refunds", LATEST) as member:
        until("it gets the record", lambda: (1, 0) in member.poll().read)


def an_offset_beyond_the_end_is_kept(node: Node) -> None:
    create(node, "moved")
    commit(node, "moved", "early", 60)
    brokers.produce(node.kafka, "moved", ORDERS)
    must("it reads as it was set", committed(node.kafka, "early", "moved") == [60])
    must("the group continues there", read_and_commit(node, "moved", "early", 40) == list(range(60, 100)))


def a_reset_can_be_undone(node: Node) -> AfterRestart:
    create(node, "reset", lines=ORDERS)
    commit(node, "reset", "mistaken", 10)
    read_and_commit(node, "reset", "fetching", 100)
    commit(node, "reset", "mistaken", 100)
    create(node, "filler", "--history", "0", lines=["x" * 100_000] * 30)  # seals the generation
    consumed(node, "filler", "sink", 30)

    def after_restart() -> None:
        commit(node, "reset", "mistaken", 10)
        must("the group gets what it never read", read_and_commit(node, "reset", "mistaken", 90) == list(range(10, 100)))
    return after_restart


def a_commit_after_a_restart_is_an_ack(node: Node) -> AfterRestart:
    create(node, "payments", lines=ORDERS)
    commit(node, "payments", "paying", 0)
    must("the records are fetched", len(values(node, "payments")) == 100)

    def after_restart() -> None:
        commit(node, "payments", "paying", 100)
        discards = node.waybill.objects("audit", "payments")[-1]["discards"]["groups"]
        must("nothing counts as discarded", not discards and not node.waybill.objects("trash", "list", "payments"), discards)
    return after_restart


# ---- Compaction

def one_look_does_not_hold_compaction(node: Node) -> None:
    create(node, "cards", *EAGER)
    put(node, "cards", ("first", "1"))
    read_and_commit(node, "cards", "one-look", 1)
    put(node, "cards", ("customer-7", "secret"), ("customer-8", "last"), ("customer-7", None))
    until("the deleted value is gone", lambda: b"secret" not in values(node, "cards"))
    await_compaction_held(node, "one-look")
    must("the group still gets last values", brokers.take_and_commit(node.kafka, "one-look", "cards") == (2, "last"))


def nor_does_a_member_that_never_commits(node: Node) -> None:
    create(node, "customers", *EAGER)
    with Member(node.kafka, "cache-loader", "customers") as member:
        await_shares(1, member)
        put(node, "customers", *((f"customer-{number % 10}", order) for number, order in enumerate(ORDERS)))
        until("it reads everything", lambda: len(member.poll().read) == 100)
        until("only last values are left", lambda: values(node, "customers") == [each.encode() for each in ORDERS[90:]])
        await_compaction_held(node, "cache-loader")


def without_a_maximum_lag_an_alarm_names_the_group(node: Node) -> None:
    create(node, "rates", "--compact")
    commit(node, "rates", "forgotten", 0)
    put(node, "rates", ("euro", "1"), ("euro", "2"))
    await_compaction_held(node, "forgotten")
    must("the group misses nothing", read_and_commit(node, "rates", "forgotten", 2) == [0, 1])


def compaction_spares_an_expired_groups_trash(node: Node) -> None:
    create(node, "prices", *EAGER, groups=["cache", "archive"])
    put(node, "prices", *((f"article-{number % 5}", order) for number, order in enumerate(ORDERS)))
    consumed(node, "prices", "cache")
    node.waybill.call("group", "set", "prices", "archive", "--expires", "4s")
    until("compaction waits for the trash", lambda: node.waybill.objects("topic", "describe", "prices")[0]["partitions"][0][
        "compaction"]["waits_for"] == "the trash")
    node.waybill.call("trash", "restore", "prices", "--group", "archive")
    must("every change comes back", consumed(node, "prices", "archive") == ORDERS)


# ---- Undo

def a_restored_group_returns_in_every_partition(node: Node) -> None:
    def publish_and_ship(lines: list[str], tag: str) -> None:
        node.waybill.call("publish", "wide", "--key-field", "1", "--tag", tag, lines=lines)
        consumed(node, "wide", "shipping", len(lines))

    create(node, "wide", "--partitions", "4", groups=["shipping"])
    node.waybill.call("group", "set", "wide", "billing", "--tag", "order")
    publish_and_ship(ORDERS[:1], "order")
    node.waybill.call("group", "delete", "wide", "billing", "--yes")
    publish_and_ship(ORDERS[1:50], "order")
    node.waybill.call("trash", "restore", "wide", "--group", "billing")
    must("all partitions have it", len(partitions(node, "wide", "billing")) == 4)
    publish_and_ship([f"note-{number}" for number in range(40)], "note")
    publish_and_ship(ORDERS[50:], "order")
    got = sorted(consumed(node, "wide", "billing"))
    must("it has its filter, and gets what came before, meanwhile and afterwards", got == ORDERS, got)


def it_returns_in_added_partitions_too(node: Node) -> None:
    create(node, "widened", groups=["billing", "shipping"], lines=ORDERS[:10])
    node.waybill.call("group", "delete", "widened", "billing", "--yes")
    node.waybill.call("topic", "set", "widened", "--partitions", "4")
    node.waybill.call("publish", "widened", "--key-field", "1", lines=ORDERS[10:])
    consumed(node, "widened", "shipping")
    node.waybill.call("trash", "restore", "widened")
    must("it gets what the new partitions took meanwhile", sorted(consumed(node, "widened", "billing")) == ORDERS)


def a_worker_that_restarts_does_not_spoil_the_undo(node: Node) -> None:
    other_groups: dict[str, list[str]] = {"respawned": ["shipping"], "alone": []}
    for topic, others in other_groups.items():
        create(node, topic, groups=others)
        node.waybill.call("group", "set", topic, "billing", "--attempts", "77")
        node.waybill.call("publish", topic, lines=ORDERS[:10])
        node.waybill.call("group", "delete", topic, "billing", "--yes")
        node.waybill.call("publish", topic, lines=ORDERS[10:99])
        for group in others:
            consumed(node, topic, group, 99)
        node.waybill.call("publish", topic, lines=ORDERS[99:])
        got = consumed(node, topic, "billing", 1)
        node.waybill.call("trash", "restore", topic)
        must("it has its settings", "77" in node.waybill.call("group", "describe", topic, "billing"))
        must("it gets every message once", sorted(got + consumed(node, topic, "billing", 99)) == ORDERS)


def settings_that_were_set_again_stay_and_are_named(node: Node) -> None:
    create(node, "reset-up", groups=["billing", "shipping"], lines=ORDERS)
    node.waybill.call("group", "delete", "reset-up", "billing", "--yes")
    consumed(node, "reset-up", "shipping")
    node.waybill.call("group", "set", "reset-up", "billing", "--attempts", "5")
    status, said = node.waybill.try_call("trash", "restore", "reset-up")
    must("the restore says what differs", status == 1 and "its new setting attempts" in " ".join(said.split()), said)
    must("the messages are back", consumed(node, "reset-up", "billing") == ORDERS)


def a_purge_after_a_deletion_is_undone_for_both(node: Node) -> None:
    create(node, "twice", groups=["billing", "shipping"], lines=ORDERS[:10])
    node.waybill.call("group", "delete", "twice", "billing", "--yes")
    node.waybill.call("publish", "twice", lines=ORDERS[10:])
    node.waybill.call("topic", "purge", "twice", "--yes")
    node.waybill.call("trash", "restore", "twice")
    must("both get everything", consumed(node, "twice", "billing") == consumed(node, "twice", "shipping") == ORDERS)


def so_it_is_if_the_group_returns_first(node: Node) -> None:
    for topic, is_created_again in ("reversed", False), ("rejoined", True):
        create(node, topic, groups=["billing", "shipping"], lines=["early"])
        consumed(node, topic, "billing", 1)
        node.waybill.call("topic", "purge", topic, "--group", "shipping", "--yes")  # this item brings the group back
        node.waybill.call("group", "delete", topic, "shipping", "--yes")
        node.waybill.call("publish", topic, lines=ORDERS)
        node.waybill.call("topic", "purge", topic, "--yes")
        if is_created_again:
            node.waybill.call("group", "set", topic, "shipping")
        status, told = node.waybill.try_call("trash", "restore", topic, "--group", "shipping")
        must("the restore names the purge", status == 1 and f"A purge has taken {len(ORDERS)} messages" in told, told)
        must("which still holds", ready(node, topic, "shipping") == 1)
        node.waybill.call("trash", "restore", topic)
        must("until it is undone", [ready(node, topic, each) for each in ("billing", "shipping")] == [100, 101])


def a_partition_without_an_item_is_named(node: Node) -> None:
    create(node, "partial", "--partitions", "2", groups=["billing"])
    node.waybill.call("group", "delete", "partial", "billing", "--yes")
    node.waybill.call("trash", "restore", "partial", "--item", "1-1")
    node.waybill.call("group", "delete", "partial", "billing", "--permanent", "--yes")
    status, said = node.waybill.try_call("trash", "restore", "partial")
    must("the restore is not complete", status == 1 and "1 partition" in " ".join(said.split()), said)
    must("the group misses no later message", len(partitions(node, "partial", "billing")) == 2)


def a_purge_of_a_queues_group_is_one_of_its_topic(node: Node) -> None:
    create(node, "jobs", "--history", "0", groups=["queue"], lines=ORDERS)
    node.waybill.call("topic", "purge", "jobs", "--group", "queue", "--permanent", "--yes")
    must("nothing shows the messages", ORDERS[0] not in node.waybill.try_call("browse", "jobs")[1])


def a_restore_leaves_a_deleted_groups_item(node: Node) -> None:
    create(node, "retained", groups=["billing"])
    node.waybill.call("group", "set", "retained", "counter", "--kind", "offsets")
    node.waybill.call("publish", "retained", lines=ORDERS)

    def discarded(group: str) -> int:
        return sum(each["messages"] for each in node.waybill.objects("trash", "list", "retained")
                   if (each["group"], each["cause"]) == (group, "retention"))
    node.waybill.call("topic", "set", "retained", "--retain-age", "1ms")
    until("retention discards for both", lambda: discarded("billing") == discarded("counter") == 100)
    node.waybill.call("topic", "set", "retained", "--retain-age", "0")
    node.waybill.call("publish", "retained", "--body", "next")
    node.waybill.call("group", "delete", "retained", "billing", "--yes")
    node.waybill.call("trash", "restore", "retained", "--group", "counter")
    read_and_commit(node, "retained", "counter", 101)
    must("the deleted group's item stays", discarded("billing") == 100)
    node.waybill.call("trash", "restore", "retained", "--group", "billing")
    must("and comes back", set(ORDERS) <= set(consumed(node, "retained", "billing", ready(node, "retained", "billing"))))


def one_time_groups_do_not_push_a_purge_out(node: Node) -> None:
    create(node, "crowded", groups=["billing"], lines=ORDERS)
    node.waybill.call("topic", "purge", "crowded", "--yes")
    node.waybill.call("publish", "crowded", "--body", "next")
    with WireClient(node.kafka) as client:
        for number in range(1000):  # as many as a partition's trash has items
            must("a group commits at the end", client.commit(f"once-{number}", "crowded", 101) == 0)
    node.waybill.call("trash", "restore", "crowded", "--group", "billing")
    must("the purge is undone", sorted(consumed(node, "crowded", "billing", 101)) == ["next", *ORDERS])


CASES: list[Callable[[Node], AfterRestart | None]] = [
    one_look_does_not_hold_compaction, nor_does_a_member_that_never_commits, without_a_maximum_lag_an_alarm_names_the_group,
    compaction_spares_an_expired_groups_trash, one_time_groups_do_not_push_a_purge_out, only_who_asks_gets_the_history,
    it_can_be_turned_off, a_purge_hides_messages_from_those_it_is_for, a_copy_claims_nothing,
    expired_messages_make_room_without_a_group, a_group_without_a_commit_is_owed_what_comes, so_it_is_in_an_added_partition,
    a_group_does_not_skip_a_quiet_partition, an_offset_beyond_the_end_is_kept, a_reset_can_be_undone,
    a_commit_after_a_restart_is_an_ack, a_restored_group_returns_in_every_partition, a_restore_leaves_a_deleted_groups_item,
    it_returns_in_added_partitions_too, a_worker_that_restarts_does_not_spoil_the_undo,
    settings_that_were_set_again_stay_and_are_named, a_purge_after_a_deletion_is_undone_for_both,
    so_it_is_if_the_group_returns_first, a_partition_without_an_item_is_named, a_purge_of_a_queues_group_is_one_of_its_topic]


def main() -> None:
    def run(case: Callable[[Node], AfterRestart | None]) -> AfterRestart | None:
        rest = case(node)
        say(case.__name__.replace("_", " "))
        return rest

    with brokers.kafka_node(parse_bin(__doc__), *FLAGS) as node:
        with ThreadPoolExecutor(8) as threads:  # most cases wait
            rests = [each for each in threads.map(run, CASES) if each]
        node.stop()
        node.start()
        for each in rests:
            each()
        brokers.audit_passes(node.waybill)


if __name__ == "__main__":
    main()
