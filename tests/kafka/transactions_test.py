#!/usr/bin/python3
"""librdkafka's transactions on one node: visibility, fencing, timeouts, positions, and what operators see of them.

Example: tests/kafka/transactions_test.py --bin build/release/apps
"""
import contextlib
from typing import Any

from confluent_kafka import KafkaError, Producer, TopicPartition  # type: ignore[import]
from confluent_kafka.admin import AdminClient  # type: ignore[import]

from logins_test import PLAIN, add_user, login
from support.checks import TIMEOUT, must, until
from support.cluster import work_folder
from support.kafka_brokers import (Options, audit_passes, consumer, create_topic, produce, read_partition, refusal, run_cases,
                                   take, values_of)
from support.programs import Node, ask_http, parse_bin
from wire_client import FETCH, LIST_OFFSETS, OFFSET_FETCH, WireClient, one_partition, values_in

UNSTABLE_OFFSET_COMMIT = 88


def initialised(node: Node, name: str, options: Options | None = None) -> Any:
    producer = Producer({"bootstrap.servers": node.kafka, "transactional.id": name, "log_level": 0, **(options or {})})
    producer.init_transactions(TIMEOUT)
    return producer


def begin_with(producer: Any, value: str, *topics: str) -> None:
    """Begins a transaction, and waits until partition 0 of each topic has the value."""
    producer.begin_transaction()
    for topic in topics:
        producer.list_topics(topic, timeout=TIMEOUT)
        producer.produce(topic, value, partition=0)
    must("the records are answered", producer.flush(TIMEOUT) == 0)


def must_read(node: Node, topic: str, expected: list[str]) -> None:
    for level in "read_committed", "read_uncommitted":
        found = [value for _, value in values_of(read_partition(node.kafka, topic, options={"isolation.level": level}))]
        must(f"{level} finds {expected} in {topic}", found == expected, found)


def only_committed_records_are_read(node: Node) -> None:
    producer = initialised(node, "shop")
    begin_with(producer, "aborted", "orders", "invoices")
    producer.abort_transaction(TIMEOUT)
    begin_with(producer, "committed", "orders", "invoices")
    produce(node.kafka, "orders", ["plain"])
    must("read_committed ends before the open transaction", read_partition(node.kafka, "orders") == [])
    with WireClient(node.kafka) as client:
        for level in 0, 1:
            found = client.call(FETCH, 11, isolation=level, topics=one_partition("orders")).topics[0].partitions[0]
            must("a fetch has no record, and shows that some wait",
                 (values_in(found.records), found.stable, found.end) == ([], 1, 3), found)
        ends = [client.call(LIST_OFFSETS, 2, isolation=level, topics=[{"name": "orders", "partitions": [{}]}])
                .topics[0].partitions[0].offset for level in (0, 1)]
    must("only the end for read_uncommitted lies behind the open transaction", ends == [3, 1], ends)
    producer.commit_transaction(TIMEOUT)
    must_read(node, "orders", ["committed", "plain"])
    must_read(node, "invoices", ["committed"])
    native = node.waybill.call("consume", "orders", "--group", "native", "--max", "2").split()
    must("a native group gets the same", sorted(native) == ["committed", "plain"], native)


def a_new_producer_fences_the_old_one(node: Node) -> None:
    old = initialised(node, "twice")
    begin_with(old, "old", "fenced")
    new = initialised(node, "twice")
    begin_with(new, "new", "fenced")
    error = refusal(lambda: old.commit_transaction(TIMEOUT))
    must("the old producer is fenced", error.code() == KafkaError._FENCED, error)
    new.commit_transaction(TIMEOUT)
    must_read(node, "fenced", ["new"])


def a_transaction_times_out(node: Node) -> None:
    create_topic(node.kafka, "slow")
    producer = initialised(node, "slow", {"transaction.timeout.ms": 3000})
    begin_with(producer, "late", "slow")
    produce(node.kafka, "slow", ["plain"])
    until("readers get past it", lambda: read_partition(node.kafka, "slow"))
    refusal(lambda: producer.commit_transaction(TIMEOUT))
    must_read(node, "slow", ["plain"])
    error = refusal(lambda: initialised(node, "slower", {"transaction.timeout.ms": 3_600_001}))
    must("more than an hour is refused", error.code() == KafkaError.INVALID_TRANSACTION_TIMEOUT, error)


def stable_position(node: Node, group: str, topic: str) -> tuple[int, int]:
    """@returns the error code and the offset"""
    with WireClient(node.kafka) as client:
        found = client.call_coordinator(OFFSET_FETCH, 7, group=group, stable=True, topics=[{"name": topic, "partitions": [0]}])
    return found.topics[0].partitions[0].error, found.topics[0].partitions[0].offset


def positions_follow_the_decision_across_a_kill(node: Node) -> None:
    produce(node.kafka, "input", ["a", "b"])
    producer = initialised(node, "stage")
    with contextlib.closing(consumer(node.kafka, "stage", {"log_level": 0})) as member:
        member.subscribe(["input"])
        take(member, 2)
        for commits in False, True:
            begin_with(producer, f"commits: {commits}", "output")
            producer.send_offsets_to_transaction([TopicPartition("input", 0, 2)], member.consumer_group_metadata(), TIMEOUT)
            if commits:
                node.kill()
                node.start()
            found = stable_position(node, "stage", "input")
            must("a held position is unstable", found[0] == UNSTABLE_OFFSET_COMMIT, found)
            (producer.commit_transaction if commits else producer.abort_transaction)(TIMEOUT)
            found = stable_position(node, "stage", "input")
            must("the position moves only with a commit", found == (0, 2 if commits else -1), found)
    must_read(node, "output", ["commits: True"])


def one_producer_commits_for_two_groups(node: Node) -> None:
    produce(node.kafka, "both", ["a", "b"])
    producer = initialised(node, "both")
    for offset in 1, 2:
        producer.begin_transaction()
        for group in "left", "right":
            with contextlib.closing(consumer(node.kafka, group)) as reader:
                producer.send_offsets_to_transaction([TopicPartition("both", 0, offset)], reader.consumer_group_metadata(),
                                                     TIMEOUT)
        producer.commit_transaction(TIMEOUT)
    must("both have moved", [stable_position(node, group, "both") for group in ("left", "right")] == [(0, 2)] * 2)


def send_position(node: Node, producer: Any, group: str, offset: int) -> None:
    """Begins a transaction, for the topic of the group's name."""
    producer.begin_transaction()
    with contextlib.closing(consumer(node.kafka, group)) as reader:
        producer.send_offsets_to_transaction([TopicPartition(group, 0, offset)], reader.consumer_group_metadata(), TIMEOUT)


def the_position_that_was_sent_last_wins(node: Node) -> None:
    produce(node.kafka, "last", "abcdef")
    first, second = initialised(node, "first"), initialised(node, "second")
    send_position(node, first, "last", 1)
    with WireClient(node.kafka) as client:
        must("a plain commit succeeds", client.commit("last", "last", 2) == 0)
    first.commit_transaction(TIMEOUT)
    must("the plain commit stays", stable_position(node, "last", "last") == (0, 2))
    for offset, end_second, expected in (3, second.commit_transaction, 4), (5, second.abort_transaction, 5):
        send_position(node, first, "last", offset)
        send_position(node, second, "last", offset + 1)
        end_second(TIMEOUT)
        first.commit_transaction(TIMEOUT)
        found = stable_position(node, "last", "last")
        must("the later transaction wins if it commits", found == (0, expected), found)


def a_deletion_does_not_stop_the_rest(node: Node) -> None:
    producer, admin = initialised(node, "sink"), AdminClient({"bootstrap.servers": node.kafka})
    begin_with(producer, "trashed", "rest", "trashed")
    admin.delete_topics(["trashed"])["trashed"].result()
    producer.commit_transaction(TIMEOUT)
    node.waybill.call("trash", "restore", "trashed")
    must_read(node, "trashed", ["trashed"])
    begin_with(producer, "gone", "rest", "gone")
    node.waybill.call("topic", "delete", "gone", "--permanent", "--yes")
    producer.commit_transaction(TIMEOUT)
    produce(node.kafka, "left", "a")
    send_position(node, producer, "left", 1)
    producer.produce("rest", "group", partition=0)
    node.waybill.call("group", "delete", "left", "left", "--yes")
    producer.commit_transaction(TIMEOUT)
    must_read(node, "rest", ["trashed", "gone", "group"])
    must("the deleted group has no position", stable_position(node, "left", "left") == (0, -1))


def a_former_member_cannot_commit_positions(node: Node) -> None:
    produce(node.kafka, "shared", ["a"])
    producer = initialised(node, "zombie")
    with contextlib.closing(consumer(node.kafka, "shared")) as member:
        member.subscribe(["shared"])
        take(member, 1)
        former = member.consumer_group_metadata()
    producer.begin_transaction()
    error = refusal(lambda: producer.send_offsets_to_transaction([TopicPartition("shared", 0, 1)], former, TIMEOUT))
    must("the transaction has to be aborted", error.txn_requires_abort(), error)
    producer.abort_transaction(TIMEOUT)
    must("the position has not moved", stable_position(node, "shared", "shared") == (0, -1))


def operators_see_a_transaction_and_can_only_roll_it_back(node: Node) -> None:
    producer = initialised(node, "stuck")
    begin_with(producer, "stuck", "watched")
    (anchor,) = node.waybill.objects("transaction", "list")
    (part,) = node.waybill.objects("transaction", "list", "watched")
    must("the list names the producer", "stuck" in anchor["id"], anchor)
    must("its trace names the partition", "watched" in node.waybill.call("trace", anchor["receipt"]))
    until("the metrics count the record",
          lambda: 'waybill_transactions_undecided{topic="watched"} 1' in ask_http(node.http, "/metrics")[1])
    audit_passes(node.waybill)
    for decision, receipt in ("commit", anchor), ("commit", part), ("rollback", part):
        status, said = node.waybill.try_call("transaction", decision, receipt["receipt"])
        must("nobody can tear the transaction", status == 1, said)
    node.waybill.call("transaction", "rollback", anchor["receipt"])
    refusal(lambda: producer.commit_transaction(TIMEOUT))
    until("the record's trace has the outcome", lambda: "was rolled back" in node.waybill.call("trace", part["receipt"]))
    must("the homes cannot be deleted", node.waybill.try_call("topic", "delete", "waybill.transactions", "--yes")[0] == 1)


def a_name_belongs_to_its_user(node: Node) -> None:
    shop, other = (login(PLAIN, name, add_user(node, name, "--publish", "orders")) for name in ("shop", "other"))
    producer = initialised(node, "owned", shop)
    error = refusal(lambda: initialised(node, "owned", other))
    must("another user cannot fence it", error.code() == KafkaError.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, error)
    begin_with(producer, "granted", "orders")
    producer.commit_transaction(TIMEOUT)
    manager = login(PLAIN, "manager", add_user(node, "manager", "--publish", "orders", "--manage", "waybill.transactions"))
    initialised(node, "owned", manager)
    refusal(lambda: initialised(node, "owned", other))
    node.waybill.call("user", "remove", "shop", "--yes")
    successor = initialised(node, "owned", other)
    error = refusal(lambda: initialised(node, "owned", login(PLAIN, "third", add_user(node, "third", "--publish", "orders"))))
    must("it is the successor's now", error.code() == KafkaError.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, error)
    begin_with(successor, "inherited", "orders")
    successor.commit_transaction(TIMEOUT)


if __name__ == "__main__":
    binaries, listeners = parse_bin(__doc__), ["kafka", "http"]
    with work_folder() as work, Node.within(binaries, work, listeners=listeners) as started:
        run_cases(started, only_committed_records_are_read, a_new_producer_fences_the_old_one, a_transaction_times_out,
                  positions_follow_the_decision_across_a_kill, one_producer_commits_for_two_groups,
                  a_former_member_cannot_commit_positions, operators_see_a_transaction_and_can_only_roll_it_back,
                  the_position_that_was_sent_last_wins, a_deletion_does_not_stop_the_rest, a_name_belongs_to_its_user)
