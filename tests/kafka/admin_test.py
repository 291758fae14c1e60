#!/usr/bin/python3
"""Creating, describing, altering and deleting topics over Kafka's protocol, and DeleteRecords.

Example: tests/kafka/admin_test.py --bin build/release/apps
"""
import contextlib
import socket
import struct
import sys
from typing import Any

import kafka.admin  # type: ignore[import]
from confluent_kafka import KafkaError, TopicPartition  # type: ignore[import]
from confluent_kafka.admin import AdminClient, ConfigResource, NewTopic  # type: ignore[import]

sys.dont_write_bytecode = True
from support.checks import TIMEOUT, must  # noqa: E402
from support.kafka_brokers import (KafkaNode, consumer, create_topic, kafka_node, produce, read_partition, refusal,  # noqa: E402
                                   run_cases, values_of, watermarks)
from support.programs import parse_bin  # noqa: E402

DAY = 86_400_000


def ask(node: KafkaNode, method: str, subject: object, **options: object) -> Any:
    admin = AdminClient({"bootstrap.servers": node.address})
    (answer,) = getattr(admin, method)([subject], **options).values()
    return answer.result()


def topics(node: KafkaNode) -> dict[str, Any]:
    return {each["topic"]: each for each in node.waybill.objects("topic", "list")}


def retention(node: KafkaNode, topic: str) -> tuple[int, ...]:
    return tuple(topics(node)[topic]["retention"][each] for each in ("keep_ms", "age_ms", "bytes"))


def nothing_unread_is_dropped_unless_asked_for(node: KafkaNode) -> None:
    produce(node.address, "automatic", "a")
    create_topic(node.address, "plain")
    for topic in ("automatic", "plain"):
        must(f"{topic} keeps a week, and has no maximum", retention(node, topic) == (7 * DAY, 0, 0), topics(node))
    create_topic(node.address, "bounded", settings={"retention.ms": str(DAY), "retention.bytes": str(2**30)})
    must("retention is as asked for", retention(node, "bounded") == (DAY, DAY, 2**30), topics(node))
    for topic, settings in {"endless": {"retention.ms": "-1"}, "compact": {"cleanup.policy": "compact"}}.items():
        create_topic(node.address, topic, settings=settings)
        keep, *maxima = retention(node, topic)
        must(f"{topic} is kept whole", keep >= 36_500 * DAY and maxima == [0, 0], topics(node))


def altered_settings_outlast_a_restart(node: KafkaNode) -> None:
    create_topic(node.address, "altered", settings={"retention.bytes": str(2**30)})
    settings = {"retention.ms": str(2 * DAY), "segment.ms": "12345"}
    ask(node, "alter_configs", ConfigResource("topic", "altered", settings))
    node.kill()
    node.start()
    described = ask(node, "describe_configs", ConfigResource("topic", "altered"))
    must("they are described", {name: described[name].value for name in settings} == settings, described)
    must("they replace the former ones", retention(node, "altered") == (2 * DAY, 2 * DAY, 0), topics(node))


def settings_that_are_sent_back_drop_nothing(node: KafkaNode) -> None:
    node.waybill.call("topic", "create", "echoed", "--keep", "1d")
    described = {name: each.value for name, each in ask(node, "describe_configs", ConfigResource("topic", "echoed")).items()}
    ask(node, "alter_configs", ConfigResource("topic", "echoed", described | {"compression.type": "lz4"}))
    must("the topic still has no maximum", retention(node, "echoed") == (DAY, 0, 0), topics(node))


def a_refused_topic_is_not_created(node: KafkaNode) -> None:
    create_topic(node.address, "taken")
    before = set(topics(node))
    for code, topic in [(KafkaError.TOPIC_ALREADY_EXISTS, NewTopic("taken", 1)),
                        (KafkaError.TOPIC_EXCEPTION, NewTopic("two words", 1)),
                        (KafkaError.TOPIC_EXCEPTION, NewTopic("x" * 129, 1)),
                        (KafkaError.INVALID_REPLICATION_FACTOR, NewTopic("new", 1, 3)),
                        (KafkaError.INVALID_REPLICA_ASSIGNMENT, NewTopic("new", 1, replica_assignment=[[1]])),
                        (KafkaError.INVALID_CONFIG, NewTopic("new", 1, config={"retention.ms": "soon"})),
                        (KafkaError.INVALID_CONFIG, NewTopic("new", 1, config={"message.timestamp.type": "LogAppendTime"}))]:
        for validate_only in (True, False):
            error = refusal(lambda: ask(node, "create_topics", topic, validate_only=validate_only))
            must(f"{topic} gets error {code}", error.code() == code, error)
    ask(node, "create_topics", NewTopic("new", 1), validate_only=True)
    must("no topic is new", set(topics(node)) == before, topics(node))


def a_deleted_topic_leaves_no_records_or_commits(node: KafkaNode) -> None:
    produce(node.address, "again", "ab")
    with contextlib.closing(consumer(node.address, "billing")) as member, \
            contextlib.closing(kafka.admin.KafkaAdminClient(bootstrap_servers=node.address)) as admin:
        member.commit(offsets=[TopicPartition("again", 0, 2)], asynchronous=False)
        admin.delete_topics(["again"])
        error = refusal(lambda: ask(node, "delete_topics", "again"))
        must("it is unknown", error.code() == KafkaError.UNKNOWN_TOPIC_OR_PART and "again" not in admin.list_topics(), error)
        admin.create_topics([kafka.admin.NewTopic("again", 3, 1)])
        must("the new one has its partitions", len(admin.describe_topics(["again"])[0]["partitions"]) == 3)
        must("it is empty", watermarks(node.address, "again") == (0, 0))
        must("it has no commit", member.committed([TopicPartition("again", 0)], timeout=TIMEOUT)[0].offset < 0)


def delete_records(node: KafkaNode, topic: str, before: int) -> tuple[int, ...]:
    """Debian's Python clients lack this call. @returns the log start of partition 0, and the error code"""
    request = struct.pack(f">hhih ih{len(topic)}s iiq i", 21, 0, 1, -1, 1, len(topic), topic.encode(), 1, 0, before, 60_000)
    host, port = node.address.split(":")
    with socket.create_connection((host, int(port)), TIMEOUT) as connection, connection.makefile("rb") as answers:
        connection.sendall(struct.pack(">i", len(request)) + request)
        return struct.unpack(">qh", answers.read(int.from_bytes(answers.read(4), "big"))[-10:])


def deleted_records_stay_deleted(node: KafkaNode) -> None:
    produce(node.address, "trimmed", "abcde", {"linger.ms": 100})
    node.waybill.call("group", "set", "trimmed", "native", "--attempts", "3")
    must("an offset beyond the end is refused", delete_records(node, "trimmed", 6)[1] == KafkaError.OFFSET_OUT_OF_RANGE)
    must("the log start moves into the batch", delete_records(node, "trimmed", 3) == (3, 0))
    must("it does not move back", delete_records(node, "trimmed", 1) == (3, 0))
    node.kill()
    node.start()
    must("it outlasts a kill", watermarks(node.address, "trimmed") == (3, 5))
    found = values_of(read_partition(node.address, "trimmed", offset=1))
    must("a reader below it is reset", found == [(3, "d"), (4, "e")], found)
    must("a native group begins there too", node.waybill.call("consume", "trimmed", "--group", "native", "--max", "1") == "d\n")
    must("-1 deletes all", delete_records(node, "trimmed", -1) == (5, 0))
    produce(node.address, "trimmed", "f")
    must("offsets go on", values_of(read_partition(node.address, "trimmed")) == [(5, "f")])


if __name__ == "__main__":
    with kafka_node(parse_bin(__doc__)) as started:
        run_cases(started, nothing_unread_is_dropped_unless_asked_for, altered_settings_outlast_a_restart,
                  settings_that_are_sent_back_drop_nothing,
                  a_refused_topic_is_not_created, a_deleted_topic_leaves_no_records_or_commits, deleted_records_stay_deleted)
