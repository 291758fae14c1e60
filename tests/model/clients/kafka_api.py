"""Kafka's protocol, through librdkafka and kafka-python."""
import contextlib
import functools
import time
from collections.abc import Callable, Iterator
from typing import Any

import confluent_kafka  # type: ignore[import]
import kafka  # type: ignore[import]

from clients import TIMEOUT, Batch, Reading, Refused, deadline
from oracle import VISITOR, Message
from support.kafka_python import ignore_closed_connections

QUIET: dict[str, Any] = {"log_level": 0}
ANY_PARTITION = -1
ignore_closed_connections()


@contextlib.contextmanager
def guarded() -> Iterator[None]:
    try:
        yield
    except (confluent_kafka.KafkaException, kafka.errors.KafkaError) as error:
        raise Refused("kafka", repr(error)) from None


def publish(address: str, batch: Batch) -> None:
    producer = confluent_kafka.Producer({"bootstrap.servers": address, "enable.idempotence": not batch.defaults,
                                         "message.timeout.ms": TIMEOUT * 1000, **QUIET})

    def report(message: Message, error: object, _: object) -> None:
        if not error:
            batch.confirm(message)

    with guarded():
        # librdkafka would otherwise wait up to a second before it asks.
        partitions = len(producer.list_topics(batch.topic, timeout=TIMEOUT).topics[batch.topic].partitions)
        # Without a key it would draw a partition, and another one for the twin.
        partition = ANY_PARTITION if batch.key or not partitions else batch.messages[0].number % partitions
        for message in batch.messages:
            producer.produce(batch.topic, batch.body(message), batch.key or None, partition, headers=batch.headers(),
                             on_delivery=functools.partial(report, message))
        producer.flush(TIMEOUT + 1)


def consume(address: str, reading: Reading, partitions: int, auto_commits: bool = False,
            meanwhile: Callable[[], None] | None = None) -> dict[int, int]:
    """As a member. Only the outcome `ack` commits. `meanwhile` is called when it has reached the end.
    @returns the next offset of each partition that had records"""
    auto_commits &= reading.outcome == "ack"
    member = confluent_kafka.Consumer({
        "bootstrap.servers": address, "group.id": reading.group,
        "auto.offset.reset": "latest" if reading.group.startswith(f"{VISITOR}late") else "earliest",
        "enable.auto.commit": auto_commits,
        "enable.partition.eof": True, "fetch.wait.max.ms": 50, "session.timeout.ms": 6000, "heartbeat.interval.ms": 300,
        "socket.timeout.ms": TIMEOUT * 1000, **QUIET})
    offsets: dict[int, int] = {}
    ended: set[int] = set()
    with guarded(), contextlib.closing(member):
        member.list_topics(reading.topic, timeout=TIMEOUT)
        member.subscribe([reading.topic])
        end = time.monotonic() + TIMEOUT
        while len(reading.deliveries) < reading.count and len(ended) < partitions and time.monotonic() < end:
            if (record := member.poll(0.05)) is None:
                continue
            if not record.error():
                reading.receive(record.value(), True)
                offsets[record.partition()] = record.offset() + 1
                end = time.monotonic() + 1
            elif record.error().code() == confluent_kafka.KafkaError._PARTITION_EOF:
                ended.add(record.partition())
                if meanwhile and len(ended) == partitions:
                    meanwhile()
                    meanwhile, ended, end = None, set(), time.monotonic() + 1
        if auto_commits:
            time.sleep(0.1)  # it works on the last record, while the client prefetches
        elif offsets and reading.outcome == "ack":
            done = member.commit(offsets=[confluent_kafka.TopicPartition(reading.topic, *each) for each in offsets.items()],
                                 asynchronous=False)
            reading.answered = not any(each.error for each in done)
    return offsets


def follow_with_librdkafka(address: str, reading: Reading, meanwhile: Callable[[], None]) -> None:
    """With the client's defaults, by which it starts at the end and commits by itself."""
    member = confluent_kafka.Consumer({"bootstrap.servers": address, "group.id": reading.group, **QUIET})

    def read(seconds: float, is_done: Callable[[], Any]) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end and not is_done():
            if (record := member.poll(0.05)) is not None and not record.error():
                reading.receive(record.value(), True)

    with guarded(), contextlib.closing(member):
        member.list_topics(reading.topic, timeout=TIMEOUT)
        member.subscribe([reading.topic])
        read(TIMEOUT, member.assignment)
        read(0.5, lambda: False)  # the client does not tell when it has looked up the end
        meanwhile()
        read(1, lambda: reading.deliveries)


def follow_with_kafka_python(address: str, reading: Reading, meanwhile: Callable[[], None]) -> None:
    with guarded(), contextlib.ExitStack() as cleanup:
        with deadline(2 * TIMEOUT):
            member = kafka.KafkaConsumer(reading.topic, bootstrap_servers=address.split(","), group_id=reading.group)
            cleanup.callback(close_kafka_python, member)
            found = []
            while not member.assignment():
                found += member.poll(50).values()
            for partition in member.assignment():
                member.position(partition)
        meanwhile()
        with deadline(2 * TIMEOUT):
            for records in [*found, *member.poll(1000).values()]:
                for record in records:
                    reading.receive(record.value, True)
            member.commit()


def close_kafka_python(member: Any) -> None:
    with deadline(TIMEOUT):
        member.close(autocommit=False)
