#!/usr/bin/python3
"""What an operator sees of Kafka's clients: traces, `group why`, and the data directory.
Also searches by time among records whose timestamps are in no order.

Example: tests/kafka/tools_test.py --bin build/release/apps
"""
import contextlib
import time

from confluent_kafka import TopicPartition  # type: ignore[import]

from support.checks import TIMEOUT, must
from support.kafka_brokers import audit_passes, consumer, create_topic, kafka_node, produce, take
from support.programs import Node, in_one_line, parse_bin, read_directory
from support.seeds import seeded_random


def traces_a_record(node: Node) -> None:
    create_topic(node.kafka, "orders")
    produce(node.kafka, "orders", ["one", "two", "three"])
    with contextlib.closing(consumer(node.kafka, "billing", {"client.id": "till-7"})) as reader:
        reader.subscribe(["orders"])
        take(reader, 3)
        reader.commit(asynchronous=False)
    trace = in_one_line(node.waybill.call("trace", "orders/0/1"))
    for words in ("waybill-kafka.", "producer epoch 0, sequence 1", "till-7", "committed offset 3"):
        must(f"the trace says {words}", words in trace, trace)
    node.waybill.call("publish", "orders", "--deliver-at", "1h", lines=["later"])
    produce(node.kafka, "orders", ["behind it"])
    _, why = node.waybill.try_call("group", "why", "orders", "billing")
    must("`group why` names the message that holds the group up", "orders/0/3" in why, why)


def finds_unordered_times(node: Node) -> None:
    """The records take several retention marks, and the node restarts, so that those come from a checkpoint."""
    draw = seeded_random()
    now = int(time.time() * 1000)
    times = [now + (number - 300) * 10_000 + draw.randrange(-900_000, 900_000) for number in range(600)]
    create_topic(node.kafka, "times")
    produce(node.kafka, "times", [{"value": bytes(10_000), "timestamp": each} for each in times], {"batch.num.messages": 7})
    node.stop()
    node.start()
    with contextlib.closing(consumer(node.kafka, "unused")) as reader:
        for wanted in [1, max(times), max(times) + 1, *draw.sample(times, 60)]:
            expected = next((offset for offset, each in enumerate(times) if each >= wanted), -1)
            found = reader.offsets_for_times([TopicPartition("times", 0, wanted)], TIMEOUT)[0].offset
            must(f"the first record at {wanted} or later is {expected}", found == expected, found)


def main() -> None:
    binaries = parse_bin(__doc__)
    with kafka_node(binaries) as node:
        traces_a_record(node)
        finds_unordered_times(node)
        audit_passes(node.waybill)
        node.stop()
        status, _, lines = read_directory(node.work / "data")
        must("the second reader accepts the data directory", status == 0, lines[-3:])
        node.start()


if __name__ == "__main__":
    main()
