#!/usr/bin/python3
"""The roles of failover_test.py on python3-confluent-kafka and python3-kafka.

Usage: python_client.py confluent|kafka-python produce|consume|seek SERVERS TOPIC [MILLISECONDS]
"""
import signal
import sys
import threading
from collections.abc import Callable
from typing import Any

import confluent_kafka  # type: ignore[import]
import kafka  # type: ignore[import]

sys.dont_write_bytecode = True
from support.kafka_python import ignore_closed_connections  # noqa: E402

stopping = threading.Event()


def confluent_produce(servers: str, topic: str) -> None:
    errors: list[Any] = []
    producer = confluent_kafka.Producer({"bootstrap.servers": servers, "enable.idempotence": True,
                                         "reconnect.backoff.max.ms": 1000})
    for line in sys.stdin:
        key, value = line.split()
        producer.produce(topic, value, key, on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    sys.exit(next(filter(None, errors), 0))


def confluent_consumer(servers: str, group: str) -> Any:
    return confluent_kafka.Consumer({
        "bootstrap.servers": servers, "group.id": group, "auto.offset.reset": "earliest", "auto.commit.interval.ms": 200,
        "heartbeat.interval.ms": 500, "session.timeout.ms": 10000, "reconnect.backoff.max.ms": 1000})


def confluent_consume(servers: str, topic: str) -> None:
    member = confluent_consumer(servers, topic)
    member.subscribe([topic])
    while not stopping.is_set():
        if (record := member.poll(0.1)) is not None:
            print(record.error() or record.value().decode(), file=sys.stderr if record.error() else sys.stdout, flush=True)
    member.close()


def confluent_seek(servers: str, topic: str, time: str) -> None:
    reader = confluent_consumer(servers, "seeking")
    reader.assign(reader.offsets_for_times([confluent_kafka.TopicPartition(topic, 0, int(time))], timeout=60))
    print(reader.poll(60).value().decode())
    reader.close()


def kafka_python_produce(servers: str, topic: str) -> None:
    producer = kafka.KafkaProducer(bootstrap_servers=servers, acks="all", retries=1000, max_in_flight_requests_per_connection=1)
    for sent in [producer.send(topic, value, key) for key, value in map(bytes.split, sys.stdin.buffer)]:
        sent.get()
    producer.close()


def kafka_python_consume(servers: str, topic: str) -> None:
    member = kafka.KafkaConsumer(topic, bootstrap_servers=servers, group_id=topic, auto_offset_reset="earliest",
                                 auto_commit_interval_ms=200, heartbeat_interval_ms=500)
    while not stopping.is_set():
        for records in member.poll(100).values():
            for record in records:
                print(record.value.decode(), flush=True)
    member.close()


def kafka_python_seek(servers: str, topic: str, time: str) -> None:
    reader, partition = kafka.KafkaConsumer(bootstrap_servers=servers), kafka.TopicPartition(topic, 0)
    reader.assign([partition])
    reader.seek(partition, reader.offsets_for_times({partition: int(time)})[partition].offset)
    print(next(reader).value.decode())
    reader.close()


ROLES: dict[str, dict[str, Callable[..., None]]] = {
    "confluent": {"produce": confluent_produce, "consume": confluent_consume, "seek": confluent_seek},
    "kafka-python": {"produce": kafka_python_produce, "consume": kafka_python_consume, "seek": kafka_python_seek}}

if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    ignore_closed_connections()
    ROLES[sys.argv[1]][sys.argv[2]](*sys.argv[3:])
