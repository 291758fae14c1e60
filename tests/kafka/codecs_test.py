#!/usr/bin/python3
"""librdkafka and kafka-python read each other's records in every codec, and the largest batches reach every consumer."""
import contextlib
import itertools

import kafka  # type: ignore[import]

from support.checks import TIMEOUT, must
from support.kafka_brokers import create_topic, kafka_node, produce, read_partition, run_cases
from support.programs import Node, parse_bin

VALUES = [b"order %d " % number * 500 for number in range(60)]  # several blocks of Snappy's framing and of LZ4


def python_producer(node: Node, codec: str) -> kafka.KafkaProducer:
    return kafka.KafkaProducer(bootstrap_servers=node.kafka, api_version=(2, 1, 0), compression_type=codec,
                               batch_size=8 << 20, max_request_size=32 << 20, linger_ms=200)


def clients_read_each_other(node: Node) -> None:
    for codec in ("gzip", "snappy", "lz4", "zstd"):
        create_topic(node.kafka, codec)
        produce(node.kafka, codec, VALUES, {"compression.type": codec})
        with contextlib.closing(python_producer(node, codec)) as producer:
            for sent in [producer.send(codec, each) for each in VALUES]:
                sent.get(TIMEOUT)
        used = {each["kafka"]["compression"] for each in node.waybill.objects("export", codec) if "body" in each}
        must(f"both clients have used {codec}", used == {codec}, used)
        must(f"librdkafka reads {codec}", [each.value() for each in read_partition(node.kafka, codec)] == 2 * VALUES)
        with contextlib.closing(kafka.KafkaConsumer(codec, bootstrap_servers=node.kafka, auto_offset_reset="earliest",
                                                    consumer_timeout_ms=TIMEOUT * 1000)) as reader:
            must(f"kafka-python reads {codec}", [each.value for each in itertools.islice(reader, 120)] == 2 * VALUES)


def a_batch_that_expands_beyond_the_limit_is_refused(node: Node) -> None:
    create_topic(node.kafka, "zeros")
    with contextlib.closing(python_producer(node, "gzip")) as producer:
        sent = producer.send("zeros", bytes(20 << 20))
        producer.flush(TIMEOUT)
        must("it is too large", isinstance(sent.exception, kafka.errors.MessageSizeTooLargeError), sent.exception)
        must("the next record is the first", producer.send("zeros", b"0").get(TIMEOUT).offset == 0)


def a_batch_of_200000_records_reaches_every_consumer(node: Node) -> None:
    values = [str(number) for number in range(200_000)]
    create_topic(node.kafka, "many")
    produce(node.kafka, "many", values, {
        "compression.type": "lz4", "linger.ms": 60_000, "batch.num.messages": len(values), "batch.size": 8 << 20,
        "queue.buffering.max.messages": len(values), "message.max.bytes": 8 << 20})
    trace = node.waybill.objects("trace", "many/0/199999")[0]
    must("they are one entry", trace["messages"] == len(values), trace)
    must("librdkafka reads them", [each.value().decode() for each in read_partition(node.kafka, "many")] == values)
    must("a native group reads them", node.waybill.call("consume", "many", "--group", "g", "--max", "200000").split() == values)


if __name__ == "__main__":
    with kafka_node(parse_bin(__doc__)) as started:
        run_cases(started, clients_read_each_other, a_batch_that_expands_beyond_the_limit_is_refused,
                  a_batch_of_200000_records_reaches_every_consumer)
