#!/usr/bin/python3
"""librdkafka's transactions on one node: visibility, fencing, timeouts, positions, and what operators see of them.

Example: tests/kafka/transactions_test.py --bin build/release/apps
"""
import contextlib
from typing import Any

from confluent_kafka import KafkaError, Producer, TopicPartition  # type: ignore[import]

from logins_test import PLAIN, add_user, login
from support.checks import TIMEOUT, must, until
from support.cluster import work_folder
from support.kafka_brokers import (Options, audit_passes, consumer, create_topic, produce, read_partition, refusal, run_cases,
                                   take, values_of)
from support.programs import Node, ask_http, parse_bin
from wire_client import LIST_OFFSETS, OFFSET_FETCH, WireClient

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
    must_read(node, "orders", [])
    with WireClient(node.kafka) as client:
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


def a_marker_takes_an_offset_and_reaches_nobody(node: Node) -> None:
    create_topic(node.kafka, "marked")
    node.waybill.call("topic", "set", "marked", "--keep", "7d")  # for the late group
    node.waybill.call("group", "set", "marked", "early", "--ordered")
    producer = initialised(node, "marked")
    for value in "first", "aborted", "second":
        begin_with(producer, value, "marked")
        (producer.abort_transaction if value == "aborted" else producer.commit_transaction)(TIMEOUT)
    produce(node.kafka, "marked", ["plain"])
    must("a marker's trace says what it is", "marks the end" in node.waybill.call("trace", "marked/0/1"))
    until("the metrics count the markers as rolled back",
          lambda: 'decided_total{topic="marked",outcome="rolled_back"} 4' in ask_http(node.http, "/metrics")[1])
    for group in "early", "late":
        found = values_of(read_partition(node.kafka, "marked"))
        must("the offsets are Kafka's", found == [(0, "first"), (4, "second"), (6, "plain")], found)
        native = node.waybill.call("consume", "marked", "--group", group, "--max", "3").split()
        must("a native group gets no marker", sorted(native) == ["first", "plain", "second"], native)
        node.kill()
        node.start()


if __name__ == "__main__":
    binaries, listeners = parse_bin(__doc__), ["kafka", "http"]
    with work_folder() as work, Node.within(binaries, work, "--kafka.transaction-markers=true", listeners=listeners) as started:
        run_cases(started, a_marker_takes_an_offset_and_reaches_nobody)
    with work_folder() as work, Node.within(binaries, work, listeners=listeners) as started:
        run_cases(started, only_committed_records_are_read, a_new_producer_fences_the_old_one, a_transaction_times_out,
                  positions_follow_the_decision_across_a_kill, one_producer_commits_for_two_groups,
                  a_former_member_cannot_commit_positions, operators_see_a_transaction_and_can_only_roll_it_back,
                  a_name_belongs_to_its_user)
