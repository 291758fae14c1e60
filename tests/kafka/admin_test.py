#!/usr/bin/python3
"""Creating, describing, altering and deleting topics over Kafka's protocol, and DeleteRecords.

Example: tests/kafka/admin_test.py --bin build/release/apps
"""
import contextlib
import json
import socket
import struct
import sys
from typing import Any

import kafka.admin  # type: ignore[import]
from confluent_kafka import KafkaError, TopicPartition  # type: ignore[import]
from confluent_kafka.admin import AdminClient, ConfigResource, NewTopic  # type: ignore[import]

sys.dont_write_bytecode = True
from support.checks import TIMEOUT, must, until  # noqa: E402
from support.kafka_brokers import (consumer, create_topic, kafka_node, produce, read_partition, refusal, run_cases,  # noqa: E402
                                   take, take_and_commit, values_of, watermarks)
from support.programs import Node, parse_bin  # noqa: E402
from wire_client import METADATA, WireClient  # noqa: E402

DAY = 86_400_000


def ask(node: Node, method: str, subject: object, **options: object) -> Any:
    admin = AdminClient({"bootstrap.servers": node.kafka})
    (answer,) = getattr(admin, method)([subject], **options).values()
    return answer.result()


def topics(node: Node) -> dict[str, Any]:
    return {each["topic"]: each for each in node.waybill.objects("topic", "list")}


def retention(node: Node, topic: str) -> tuple[int, ...]:
    return tuple(topics(node)[topic]["retention"][each] for each in ("keep_ms", "age_ms", "bytes"))


def nothing_unread_is_dropped_unless_asked_for(node: Node) -> None:
    produce(node.kafka, "automatic", "a")
    create_topic(node.kafka, "plain")
    for topic in ("automatic", "plain"):
        must(f"{topic} has a week of history, and no maximum",
             retention(node, topic) == (0, 0, 0) and topics(node)[topic]["history_ms"] == 7 * DAY, topics(node))
    create_topic(node.kafka, "bounded", settings={"retention.ms": str(DAY), "retention.bytes": str(2**30)})
    must("retention is as asked for", retention(node, "bounded") == (DAY, DAY, 2**30), topics(node))
    create_topic(node.kafka, "endless", settings={"retention.ms": "-1"})
    node.waybill.call("topic", "create", "always", "--kafka-config", "retention.ms=-1")
    for topic in ("endless", "always"):
        must(f"{topic} is kept whole, and says so once",
             retention(node, topic) == (36_500 * DAY, 0, 0) and not topics(node)[topic]["kafka_configs"], topics(node))
    create_topic(node.kafka, "compact", settings={"cleanup.policy": "compact", "retention.ms": "5"})
    must("compaction alone has no maximum", retention(node, "compact") == (0, 0, 0), topics(node))


def a_compacted_topic_keeps_its_last_values(node: Node) -> None:
    node.waybill.call("topic", "create", "prices", "--history", "0", "--kafka-config", "cleanup.policy=compact")
    node.waybill.call("publish", "prices", "--key", "lamp", lines=["20"])
    for group in ("first", "second"):
        must(f"the {group} group gets it", "20" in node.waybill.call("consume", "prices", "--group", group, "--max", "1"))


def history_is_a_setting(node: Node) -> None:
    def history(topic: str = "replayed") -> int:
        return int(topics(node)[topic]["history_ms"])

    def apply(definitions: object) -> None:
        (file := node.work / "definitions.json").write_text(json.dumps(definitions))
        node.waybill.call("apply", file, "--yes")
    node.waybill.call("topic", "create", "replayed", "--history", "1d")
    node.waybill.call("topic", "create", "alike", "--like", "replayed")
    must("it is set, and copied", history() == history("alike") == DAY, topics(node))
    exported = [each for each in json.loads(node.waybill.call("definitions", "export"))["topics"] if each["topic"] == "replayed"]
    must("it is exported", exported[0]["history"] == "24h" and "kafka_configs" not in exported[0], exported)
    apply({"topics": [{"topic": "replayed"}], "amqp": {"queues": [{"name": "jobs"}]}})
    must("definitions without it mean the default", history() == 7 * DAY, topics(node))
    until("a queue has none", lambda: history("jobs") == 0)
    must("and cannot get any", node.waybill.try_call("topic", "set", "jobs", "--history", "1d")[0] != 0)
    node.waybill.call("topic", "set", "replayed", "--trash", "0")
    must("nor has a topic without a trash", history() == 0, topics(node))


def altered_settings_outlast_a_restart(node: Node) -> None:
    create_topic(node.kafka, "altered", settings={"retention.bytes": str(2**30)})
    settings = {"retention.ms": str(2 * DAY), "segment.ms": "12345"}
    ask(node, "alter_configs", ConfigResource("topic", "altered", settings))
    node.kill()
    node.start()
    described = ask(node, "describe_configs", ConfigResource("topic", "altered"))
    must("they are described", {name: described[name].value for name in settings} == settings, described)
    must("they replace the former ones", retention(node, "altered") == (2 * DAY, 2 * DAY, 0), topics(node))


def described_settings(node: Node, topic: str) -> dict[str, str]:
    return {name: each.value for name, each in ask(node, "describe_configs", ConfigResource("topic", topic)).items()}


def exchange(node: Node, request: bytes) -> bytes:
    host, port = node.kafka.split(":")
    with socket.create_connection((host, int(port)), TIMEOUT) as connection, connection.makefile("rb") as answers:
        connection.sendall(struct.pack(">i", len(request)) + request)
        return answers.read(int.from_bytes(answers.read(4), "big"))


def alter_incrementally(node: Node, topic: str, settings: dict[str, str]) -> None:
    """Debian's Python clients lack this call."""
    def text(value: str) -> bytes:
        return struct.pack(">h", len(value)) + value.encode()
    request = struct.pack(">hhih ib", 44, 0, 1, -1, 1, 2) + text(topic) + struct.pack(">i", len(settings))
    answer = exchange(node, request + b"".join(text(name) + b"\0" + text(value) for name, value in settings.items()) + b"\0")
    must("the settings are accepted", answer[12:14] == b"\0\0", answer)


def settings_that_are_sent_back_drop_nothing(node: Node) -> None:
    native: dict[str, tuple[list[str], int]] = {
        "releasing": (["--history", "0"], 0), "keeping": (["--keep", "1d"], 7 * DAY),
        "limited": (["--keep", "1d", "--retain-age", "2d", "--retain-bytes", "1GiB"], 2 * DAY)}
    for topic, (options, shown) in native.items():
        node.waybill.call("topic", "create", topic, *options)
        must(f"{topic} is described by how long it has a record", described_settings(node, topic)["retention.ms"] == str(shown))
    of_kafka: dict[str, dict[str, str]] = {
        "default": {}, "timed": {"retention.ms": str(DAY)}, "whole": {"cleanup.policy": "compact", "retention.ms": "5"},
        "unlimited": {"retention.ms": "-1"}, "outdated": {"retention.ms": str(DAY)}}
    for topic, settings in of_kafka.items():
        create_topic(node.kafka, topic, settings=settings)
    node.waybill.call("topic", "set", "outdated", "--retain-age", "0")

    def stored(topic: str) -> object:
        return [topics(node)[topic][name] for name in ("retention", "history_ms")]
    create_topic(node.kafka, "mirror")
    for topic in [*native, *of_kafka]:
        before, described = stored(topic), described_settings(node, topic)
        alter_incrementally(node, topic, described)
        ask(node, "alter_configs", ConfigResource("topic", topic, described))
        must(f"{topic} is as it was", stored(topic) == before and described_settings(node, topic) == described, stored(topic))
        ask(node, "alter_configs", ConfigResource("topic", "mirror", described))
        must("another topic becomes like it", stored("mirror") == before, (topic, stored("mirror")))
        must("also in a suspended period", described_settings(node, "mirror")["retention.ms"] == described["retention.ms"])
        kept = retention(node, topic)
        ask(node, "alter_configs", ConfigResource("topic", topic, described | {"compression.type": "lz4"}))
        must("another setting changes alone", retention(node, topic) == kept
             and described_settings(node, topic) == described | {"compression.type": "lz4"}, stored(topic))
    for policy in ("compact", "delete"):
        settings = described_settings(node, "releasing") | {"cleanup.policy": policy}
        ask(node, "alter_configs", ConfigResource("topic", "releasing", settings))
        must("a described value sets no limit with a new policy", described_settings(node, "releasing")["retention.ms"] == "-1")
    alter_incrementally(node, "default", {"retention.ms": described_settings(node, "default")["retention.ms"]})
    must("retention.ms alone is obeyed", retention(node, "default") == (7 * DAY, 7 * DAY, 0), stored("default"))


def a_refused_topic_is_not_created(node: Node) -> None:
    create_topic(node.kafka, "taken")
    before = set(topics(node))
    for code, topic in [(KafkaError.TOPIC_ALREADY_EXISTS, NewTopic("taken", 1)),
                        (KafkaError.TOPIC_EXCEPTION, NewTopic("two words", 1)),
                        (KafkaError.TOPIC_EXCEPTION, NewTopic("x" * 129, 1)),
                        (KafkaError.INVALID_REPLICATION_FACTOR, NewTopic("new", 1, 3)),
                        (KafkaError.INVALID_REPLICA_ASSIGNMENT, NewTopic("new", 1, replica_assignment=[[1]])),
                        (KafkaError.INVALID_CONFIG, NewTopic("new", 1, config={"retention.ms": "soon"})),
                        (KafkaError.INVALID_CONFIG, NewTopic("new", 1, config={"cleanup.polciy": "compact"})),
                        (KafkaError.INVALID_CONFIG, NewTopic("new", 1, config={"remote.storage.enable": "true"})),
                        (KafkaError.INVALID_CONFIG, NewTopic("new", 1, config={"message.timestamp.type": "AnyTime"}))]:
        for validate_only in (True, False):
            error = refusal(lambda: ask(node, "create_topics", topic, validate_only=validate_only))
            must(f"{topic} gets error {code}", error.code() == code, error)
    ask(node, "create_topics", NewTopic("new", 1), validate_only=True)
    must("no topic is new", set(topics(node)) == before, topics(node))


def a_long_name_is_refused_with_the_reason(node: Node) -> None:
    name = "application-" * 11 + "changelog"
    with WireClient(node.kafka) as client:
        codes = [client.call(METADATA, 4, topics=[{"name": name}], create=each).topics[0].error for each in (False, True)]
    must("a producer fails at once, and Streams goes on to create it",
         codes == [KafkaError.UNKNOWN_TOPIC_OR_PART, KafkaError.TOPIC_EXCEPTION], codes)
    error = refusal(lambda: ask(node, "create_topics", NewTopic(name, 1)))
    must("the client is told why", "more than 128 bytes" in error.str() and "application.id" in error.str(), error)
    until("the node logs it", lambda: name in (node.work / "node.log").read_text())


def a_deleted_topic_leaves_no_records_or_commits(node: Node) -> None:
    produce(node.kafka, "again", "ab")
    with contextlib.closing(consumer(node.kafka, "billing")) as member, \
            contextlib.closing(kafka.admin.KafkaAdminClient(bootstrap_servers=node.kafka)) as admin:
        member.commit(offsets=[TopicPartition("again", 0, 2)], asynchronous=False)
        admin.delete_topics(["again"])
        error = refusal(lambda: ask(node, "delete_topics", "again"))
        must("it is unknown", error.code() == KafkaError.UNKNOWN_TOPIC_OR_PART and "again" not in admin.list_topics(), error)
        admin.create_topics([kafka.admin.NewTopic("again", 3, 1)])
        must("the new one has its partitions", len(admin.describe_topics(["again"])[0]["partitions"]) == 3)
        must("it is empty", watermarks(node.kafka, "again") == (0, 0))
        must("it has no commit", member.committed([TopicPartition("again", 0)], timeout=TIMEOUT)[0].offset < 0)


def delete_records(node: Node, topic: str, before: int) -> tuple[int, ...]:
    """Debian's Python clients lack this call. @returns the log start of partition 0, and the error code"""
    request = struct.pack(f">hhih ih{len(topic)}s iiq i", 21, 0, 1, -1, 1, len(topic), topic.encode(), 1, 0, before, 60_000)
    return struct.unpack(">qh", exchange(node, request)[-10:])


def a_compacted_topic_keeps_its_records(node: Node) -> None:
    for topic, policy, answer in (("table", "compact", (-1, KafkaError.POLICY_VIOLATION)), ("window", "compact,delete", (2, 0))):
        create_topic(node.kafka, topic, settings={"cleanup.policy": policy})
        produce(node.kafka, topic, [{"key": each, "value": each} for each in "ab"])
        must(f"DeleteRecords with {policy} gets {answer}", delete_records(node, topic, -1) == answer)
    must("the records are there", watermarks(node.kafka, "table") == (0, 2))
    must("a missing topic is unknown", delete_records(node, "missing", -1)[1] == KafkaError.UNKNOWN_TOPIC_OR_PART)


def deleted_records_stay_deleted(node: Node) -> None:
    produce(node.kafka, "trimmed", "abcde", {"linger.ms": 100})
    node.waybill.call("group", "set", "trimmed", "native", "--attempts", "3")
    must("an offset beyond the end is refused", delete_records(node, "trimmed", 6)[1] == KafkaError.OFFSET_OUT_OF_RANGE)
    must("the log start moves into the batch", delete_records(node, "trimmed", 3) == (3, 0))
    must("it does not move back", delete_records(node, "trimmed", 1) == (3, 0))
    node.kill()
    node.start()
    must("it outlasts a kill", watermarks(node.kafka, "trimmed") == (3, 5))
    found = values_of(read_partition(node.kafka, "trimmed", offset=1))
    must("a reader below it is reset", found == [(3, "d"), (4, "e")], found)
    must("a native group begins there too", node.waybill.call("consume", "trimmed", "--group", "native", "--max", "1") == "d\n")
    must("-1 deletes all", delete_records(node, "trimmed", -1) == (5, 0))
    produce(node.kafka, "trimmed", "f")
    must("offsets go on", values_of(read_partition(node.kafka, "trimmed")) == [(5, "f")])


def a_group_that_was_passed_gets_what_is_left(node: Node) -> None:
    produce(node.kafka, "passed", "abcde", {"linger.ms": 100})
    must("the group has a position", take_and_commit(node.kafka, "slow", "passed") == (0, "a"))
    delete_records(node, "passed", 3)
    with contextlib.closing(consumer(node.kafka, "slow", {"auto.offset.reset": "latest"})) as member:
        member.subscribe(["passed"])
        must("it is not reset to the end", values_of(take(member, 2)) == [(3, "d"), (4, "e")])


if __name__ == "__main__":
    with kafka_node(parse_bin(__doc__)) as started:
        run_cases(started, nothing_unread_is_dropped_unless_asked_for, altered_settings_outlast_a_restart,
                  settings_that_are_sent_back_drop_nothing, a_compacted_topic_keeps_its_records,
                  a_compacted_topic_keeps_its_last_values, history_is_a_setting,
                  a_refused_topic_is_not_created, a_deleted_topic_leaves_no_records_or_commits, deleted_records_stay_deleted,
                  a_group_that_was_passed_gets_what_is_left, a_long_name_is_refused_with_the_reason)
