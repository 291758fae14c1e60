#!/usr/bin/python3
"""What Fetch makes of messages that Kafka does not have, of gaps, and of its limits.

Example: tests/kafka/fetch_test.py --bin build/release/apps
"""
import contextlib
import sys
import time

import kafka  # type: ignore[import]
from confluent_kafka import TopicPartition  # type: ignore[import]

sys.dont_write_bytecode = True
from support.checks import TIMEOUT, must, until  # noqa: E402
from support.kafka_brokers import (consumer, create_topic, kafka_node, next_event, produce, read_partition,  # noqa: E402
                                   run_cases, take, values_of, watermarks)
from support.programs import Node, parse_bin  # noqa: E402
from wire_client import FETCH, WireClient, batch_headers, one_partition, values_in  # noqa: E402


def publish(node: Node, topic: str, body: str, *flags: str) -> str:
    """@returns the receipt"""
    return node.waybill.call("publish", topic, "--body", body, *flags).strip()


def must_read(node: Node, topic: str, *expected: tuple[int, str]) -> None:
    found = values_of(read_partition(node.kafka, topic))
    must(f"a reader of {topic} gets {expected}, and then the end", found == list(expected), found)


def a_delayed_message_holds_up_later_ones(node: Node) -> None:
    create_topic(node.kafka, "delayed")
    with contextlib.closing(consumer(node.kafka, "unused")) as reader:
        reader.assign([TopicPartition("delayed", 0, 0)])
        due = time.time() + 2
        publish(node, "delayed", "soon", "--deliver-at", "2s")
        publish(node, "delayed", "behind")
        must("the delayed one comes first, and not early", values_of(take(reader, 1)) == [(0, "soon")] and time.time() >= due)
    publish(node, "delayed", "tomorrow", "--deliver-at", "1d")
    publish(node, "delayed", "waiting")
    must_read(node, "delayed", (0, "soon"), (1, "behind"))
    must("the high watermark stops before it", watermarks(node.kafka, "delayed") == (0, 2))
    node.waybill.call("topic", "set", "delayed", "--fetch-ignores-times")
    must_read(node, "delayed", (0, "soon"), (1, "behind"), (2, "tomorrow"), (3, "waiting"))


def an_expired_message_is_left_out_and_is_a_dead_letter(node: Node) -> None:
    produce(node.kafka, "expiring", ["first"])
    with contextlib.closing(consumer(node.kafka, "billing")) as member:
        member.commit(offsets=[TopicPartition("expiring", 0, 1)], asynchronous=False)
        publish(node, "expiring", "stale", "--expires", "1ms")
        publish(node, "expiring", "fresh", "--expires", "1d")
        must_read(node, "expiring", (0, "first"), (2, "fresh"))
        member.commit(offsets=[TopicPartition("expiring", 0, 3)], asynchronous=False)
    letters = until("the group has a dead letter", lambda: node.waybill.objects("dlq", "list", "expiring", "--group", "billing"))
    must("it is the expired message", [each["id"] for each in letters] == ["expiring/0/1"], letters)
    node.stop()
    node.start()
    must_read(node, "expiring", (0, "first"), (2, "fresh"))


def a_redrive_is_left_out_and_a_transfer_is_not(node: Node) -> None:
    produce(node.kafka, "redriven", "ab")
    create_topic(node.kafka, "target")
    node.waybill.call("group", "set", "redriven", "native", "--attempts", "1")
    node.waybill.try_call("consume", "redriven", "--group", "native", "--max", "2", "--exec", "false")
    until("both are dead letters", lambda: len(node.waybill.objects("dlq", "list", "redriven", "--group", "native")) == 2)
    node.waybill.call("dlq", "redrive", "redriven", "--group", "native", "redriven/0/0")
    node.waybill.call("dlq", "redrive", "redriven", "--group", "native", "redriven/0/1", "--to", "target")
    must_read(node, "redriven", (0, "a"), (1, "b"))
    produce(node.kafka, "redriven", "c")
    node.waybill.call("consume", "redriven", "--group", "native", "--max", "2")
    must_read(node, "redriven", (0, "a"), (1, "b"), (3, "c"))
    must_read(node, "target", (0, "b"))


def only_committed_transactional_messages_are_read(node: Node) -> None:
    produce(node.kafka, "prepared", ["before"])
    receipts = [publish(node, "prepared", body, "--prepare", f"shop/{body}") for body in ("no", "yes")]
    produce(node.kafka, "prepared", ["after"])
    must_read(node, "prepared", (0, "before"))
    node.waybill.call("transaction", "rollback", lines=receipts[:1])
    must_read(node, "prepared", (0, "before"))
    node.waybill.call("transaction", "commit", lines=receipts[1:])
    must_read(node, "prepared", (0, "before"), (2, "yes"), (3, "after"))
    node.kill()
    node.start()
    must_read(node, "prepared", (0, "before"), (2, "yes"), (3, "after"))


def kafka_python_reads_across_gaps(node: Node) -> None:
    """It sends Fetch 4, and can read neither an empty batch nor zstd."""
    create_topic(node.kafka, "gaps")
    with contextlib.closing(kafka.KafkaConsumer("gaps", bootstrap_servers=node.kafka, auto_offset_reset="earliest",
                                                fetch_max_wait_ms=50, consumer_timeout_ms=TIMEOUT * 1000)) as reader:
        for offset in (1, 3):
            node.waybill.call("transaction", "rollback", lines=[publish(node, "gaps", "no", "--prepare", f"shop/{offset}")])
            must("a gap at the end gives nothing", not reader.poll(500))
            produce(node.kafka, "gaps", ["x" * 5000], {"compression.type": "zstd"})
            record = next(reader)
            must("the record after the gap follows", (record.offset, record.value) == (offset, b"x" * 5000), record)


def a_closing_consumer_skips_nothing_before_a_gap(node: Node) -> None:
    produce(node.kafka, "backlog", "abc")
    with contextlib.closing(consumer(node.kafka, "billing", {"enable.auto.commit": True})) as member:
        member.subscribe(["backlog"])
        take(member, 1)
        node.waybill.call("transaction", "rollback", lines=[publish(node, "backlog", "no", "--prepare", "shop/backlog")])
        until("the consumer has prefetched the gap",
              lambda: member.get_watermark_offsets(TopicPartition("backlog", 0), cached=True)[1] == 4)
    with WireClient(node.kafka) as client:
        found = client.position("billing", "backlog").offset
    must("it has committed only the record that it got", found == 1, found)


def a_gap_is_answered_at_once_without_a_marker(node: Node) -> None:
    produce(node.kafka, "hollow", "a")
    for number in range(2):
        node.waybill.call("transaction", "rollback", lines=[publish(node, "hollow", "no", "--prepare", f"shop/hollow-{number}")])
    for version in 5, 11, 12:
        with WireClient(node.kafka) as client:
            def fetch(wait: int) -> tuple[bytes, float]:
                began = time.monotonic()
                found = client.call(FETCH, version, wait=wait, topics=one_partition("hollow", offset=1))
                return found.topics[0].partitions[0].records, time.monotonic() - began
            records, seconds = fetch(30_000)
            must("the fetch does not wait", seconds < 15, seconds)
            must("an empty batch covers the gap", not values_in(records) and
                 [(each.offsets, each.is_control) for each in batch_headers(records)] == [(range(1, 3), False)], records)
            must("a client that ignores it does not spin", fetch(200)[1] >= 0.19)


def an_offset_beyond_the_end_is_out_of_range(node: Node) -> None:
    produce(node.kafka, "short", "ab")
    must("the end itself is in range", read_partition(node.kafka, "short", offset=2) == [])
    with contextlib.closing(consumer(node.kafka, "unused", {"auto.offset.reset": "error"})) as reader:
        reader.assign([TopicPartition("short", 0, 3)])
        error = next_event(reader).error()
        must("the reader is told", error and "out of range" in error.str(), error)


def byte_limits_cut_between_records(node: Node) -> None:
    values = [str(number) * (20_000 if number == 7 else 100) for number in range(40)]
    produce(node.kafka, "cut", values, {"linger.ms": 100})
    found = values_of(read_partition(node.kafka, "cut", offset=3, options={"max.partition.fetch.bytes": 1000}))
    must("all come, also the one above the limit", found == list(enumerate(values))[3:], [offset for offset, _ in found])


def a_commit_wakes_a_waiting_fetch(node: Node) -> None:
    produce(node.kafka, "waking", "a")
    with contextlib.closing(consumer(node.kafka, "unused", {"fetch.wait.max.ms": 30_000})) as reader:
        reader.assign([TopicPartition("waking", 0, 0)])
        take(reader, 1)
        publish(node, "waking", "b")
        must("the record comes long before the wait ends", values_of(reader.consume(1, 15)) == [(1, "b")])


if __name__ == "__main__":
    with kafka_node(parse_bin(__doc__)) as started:
        run_cases(started, a_delayed_message_holds_up_later_ones, an_expired_message_is_left_out_and_is_a_dead_letter,
                  a_redrive_is_left_out_and_a_transfer_is_not, only_committed_transactional_messages_are_read,
                  kafka_python_reads_across_gaps, an_offset_beyond_the_end_is_out_of_range, byte_limits_cut_between_records,
                  a_commit_wakes_a_waiting_fetch, a_closing_consumer_skips_nothing_before_a_gap,
                  a_gap_is_answered_at_once_without_a_marker)
