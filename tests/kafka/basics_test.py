#!/usr/bin/python3
"""librdkafka on one node: records and commits outlast a kill.

Example: tests/kafka/basics_test.py --bin build/release/apps
"""
import contextlib
import sys

from confluent_kafka import TopicPartition  # type: ignore[import]

sys.dont_write_bytecode = True
from support.checks import TIMEOUT, must, until  # noqa: E402
from support.kafka_brokers import (consumer, kafka_node, produce, read_partition, run_cases, take, values_of,  # noqa: E402
                                   watermarks)
from support.programs import Node, parse_bin  # noqa: E402


def records_come_back_unchanged_with_every_codec(node: Node) -> None:
    records: list[dict[str, object]] = [
        {"key": b"k", "value": bytes(range(256)) * 40, "timestamp": 9, "headers": [("a", b"1"), ("a", None), ("b", b"")]},
        {"key": None, "value": b"", "timestamp": 2**42, "headers": [("kafka", b"mine")]},
        {"key": b"", "value": None, "timestamp": 1, "headers": []}]
    codecs = ["none", "gzip", "snappy", "lz4", "zstd"]
    offsets = [each.offset() for codec in codecs
               for each in produce(node.kafka, "codecs", records, {"compression.type": codec})]
    must("the offsets count from 0", offsets == list(range(len(records) * len(codecs))), offsets)
    found = [{"key": each.key(), "value": each.value(), "timestamp": each.timestamp()[1], "headers": each.headers() or []}
             for each in read_partition(node.kafka, "codecs")]
    must("the records are as they were sent", found == records * len(codecs), found)


def records_are_stored_whatever_acks_says(node: Node) -> None:
    for acks in ("all", "1", "0"):
        produce(node.kafka, "acks", [acks], {"acks": acks, "enable.idempotence": False})
    until("all three are stored", lambda: watermarks(node.kafka, "acks") == (0, 3))


def a_group_resumes_at_its_commit_after_a_kill(node: Node) -> None:
    produce(node.kafka, "orders", "abcde")
    with contextlib.closing(consumer(node.kafka, "billing")) as member:
        member.subscribe(["orders"])
        member.commit(take(member, 3)[1], asynchronous=False)
    node.kill()
    node.start()
    (group,) = node.waybill.objects("group", "list", "orders")
    must("the command line shows the lag", (group["group"], group["partitions"][0]["ready"]) == ("billing", 3), group)
    with contextlib.closing(consumer(node.kafka, "billing")) as member:
        member.subscribe(["orders"])
        found = values_of(take(member, 3))
    must("the rest follows", found == [(2, "c"), (3, "d"), (4, "e")], found)


def a_time_finds_the_first_record_that_is_not_older(node: Node) -> None:
    for batch in ([1000, 5000], [2000], [4000, 2**42, 6000]):
        produce(node.kafka, "times", [{"value": "x", "timestamp": each} for each in batch])
    with contextlib.closing(consumer(node.kafka, "unused")) as reader:
        for time, offset in {0: 0, 1000: 0, 2000: 1, 5001: 4, 2**42: 4, 2**42 + 1: -1}.items():
            (found,) = reader.offsets_for_times([TopicPartition("times", 0, time)], timeout=TIMEOUT)
            must(f"the time {time} has the offset {offset}", (found.offset, found.error) == (offset, None), found)


if __name__ == "__main__":
    with kafka_node(parse_bin(__doc__)) as started:
        run_cases(started, records_come_back_unchanged_with_every_codec, records_are_stored_whatever_acks_says,
                  a_group_resumes_at_its_commit_after_a_kill, a_time_finds_the_first_record_that_is_not_older)
