"""A node with the Kafka listener, and what tests do with python3-confluent-kafka again and again."""
import contextlib
import socket
import struct
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

import confluent_kafka  # type: ignore[import]
from confluent_kafka.admin import AdminClient, NewTopic  # type: ignore[import]

from support.checks import TIMEOUT, must, say, until
from support.cluster import Cluster, work_folder
from support.programs import CommandLine, Node

Options = dict[str, Any]  # librdkafka's


@contextlib.contextmanager
def kafka_node(binaries: Path, *flags: str) -> Iterator[Node]:
    """A started node with an empty directory, which must stop cleanly afterwards."""
    with work_folder() as work, Node.within(binaries, work, *flags, listeners=["kafka"]) as node:
        yield node


def coordinator(cluster: Cluster, group: str) -> str:
    """@returns the name of the node that lists the group, which must exist"""
    admin = AdminClient({"bootstrap.servers": cluster.kafka})
    port = until(f"a node lists {group}", lambda: admin.list_groups(group, timeout=TIMEOUT))[0].broker.port
    return next(name for name, node in cluster.nodes.items() if node.kafka.endswith(f":{port}"))


def audit_passes(waybill: CommandLine) -> None:
    status, said = waybill.try_call("audit")
    must("the audit passes", status == 0, said)


def create_topic(address: str, topic: str, partitions: int = 1, settings: dict[str, str] | None = None) -> None:
    admin = AdminClient({"bootstrap.servers": address})
    admin.create_topics([NewTopic(topic, partitions, config=settings or {})], operation_timeout=60)[topic].result()


def delete_records(leader: str, topic: str, before: int) -> None:
    """Of partition 0. Debian's client has no call for it."""
    name = topic.encode()
    request = struct.pack(f">hhih ih{len(name)}s iiq i", 21, 0, 1, -1, 1, len(name), name, 1, 0, before, 60_000)
    host, port = leader.split(":")
    with socket.create_connection((host, int(port)), TIMEOUT) as connection, connection.makefile("rb") as answers:
        connection.sendall(struct.pack(">i", len(request)) + request)
        must("the records are deleted", answers.read(int.from_bytes(answers.read(4), "big"))[-2:] == b"\0\0")


def produce(address: str, topic: str, records: Iterable[str | bytes | dict[str, Any]],
            options: Options | None = None) -> list[Any]:
    """A record is a value, or the arguments of `Producer.produce`. @returns the delivery reports; all must succeed"""
    producer = confluent_kafka.Producer({"bootstrap.servers": address, "enable.idempotence": True, **(options or {})})
    reports: list[Any] = []
    producer.list_topics(topic, timeout=TIMEOUT)  # librdkafka would otherwise wait up to a second before it asks
    for record in records:
        producer.produce(topic, on_delivery=lambda _, report: reports.append(report),
                         **(record if isinstance(record, dict) else {"value": record}))
    must("every record is answered", producer.flush(TIMEOUT) == 0)
    errors = [each.error() for each in reports if each.error()]
    must("every record is confirmed", not errors, errors[:3])
    return reports


def consumer(address: str, group: str, options: Options | None = None) -> Any:
    """It begins at the earliest offset, and commits only when told. Close it."""
    return confluent_kafka.Consumer({
        "bootstrap.servers": address, "group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False,
        "check.crcs": True, "fetch.wait.max.ms": 100, "heartbeat.interval.ms": 300, **(options or {})})


def next_event(reader: Any) -> Any:
    """@returns a consumer's next record or error"""
    return until("the consumer gets a record or an error", lambda: reader.consume(1, 0.1))[0]


def take(reader: Any, count: int) -> list[Any]:
    """@returns a consumer's next records"""
    records = [next_event(reader) for _ in range(count)]
    errors = [each.error() for each in records if each.error()]
    must("the consumer gets no error", not errors, errors[:3])
    return records


def try_commit(client: Any, topic: str, partitions: list[int], offset: int) -> bool:
    try:
        done = client.commit(offsets=[confluent_kafka.TopicPartition(topic, each, offset) for each in partitions],
                             asynchronous=False)
    except confluent_kafka.KafkaException:
        return False
    return not any(each.error for each in done)


def take_and_commit(address: str, group: str, topic: str) -> tuple[int, str]:
    """As a member of the group. @returns the next record's offset and value"""
    with contextlib.closing(consumer(address, group, {"log_level": 0})) as member:
        member.subscribe([topic])
        records = take(member, 1)
        until("the commit succeeds", lambda: try_commit(member, topic, [records[0].partition()], records[0].offset() + 1))
        return values_of(records)[0]


def read_partition(address: str, topic: str, partition: int = 0, offset: int = confluent_kafka.OFFSET_BEGINNING,
                   options: Options | None = None) -> list[Any]:
    """@returns the records up to the high watermark. It joins no group and commits nothing."""
    with contextlib.closing(consumer(address, "unused", {"enable.partition.eof": True, **(options or {})})) as reader:
        reader.list_topics(topic, timeout=TIMEOUT)
        reader.assign([confluent_kafka.TopicPartition(topic, partition, offset)])
        records = []
        while not (event := next_event(reader)).error():
            records.append(event)
        must("the reader reaches the end", event.error().code() == confluent_kafka.KafkaError._PARTITION_EOF, event.error())
        return records


def values_of(records: Iterable[Any]) -> list[tuple[int, str]]:
    """@returns the offset and the value of each"""
    return [(each.offset(), each.value().decode()) for each in records]


def watermarks(address: str, topic: str) -> tuple[int, int]:
    """@returns the log start and the high watermark of partition 0"""
    with contextlib.closing(consumer(address, "unused")) as reader:
        start, end = reader.get_watermark_offsets(confluent_kafka.TopicPartition(topic, 0), timeout=TIMEOUT)
        return start, end


def refusal(call: Callable[[], object]) -> Any:
    """@returns the KafkaError that the call must raise"""
    try:
        found = call()
    except confluent_kafka.KafkaException as raised:
        return raised.args[0]
    must("the call is refused", False, found)


def run_cases(node: Node, *cases: Callable[[Node], None]) -> None:
    """The audit must pass after each."""
    for case in cases:
        say(case.__name__.replace("_", " "))
        case(node)
        audit_passes(node.waybill)
