#!/usr/bin/python3
"""What Kafka's tools ask for: log directories, producers, settings, timestamps, ACLs and offsets."""
import contextlib
import random
import time
from typing import Any

from confluent_kafka import TIMESTAMP_CREATE_TIME, TIMESTAMP_LOG_APPEND_TIME, TopicPartition  # type: ignore[import]
from kafka.protocol.admin import AlterConfigsRequest, CreateTopicsRequest  # type: ignore[import]
from kafka.protocol.produce import ProduceRequest  # type: ignore[import]

from raw_client import batch
from support.checks import TIMEOUT, must, until
from support.kafka_brokers import (consumer, create_topic, delete_records, kafka_node, next_event, produce, read_partition,
                                   run_cases)
from support.programs import Node, parse_bin
from wire_client import API_VERSIONS, DESCRIBE_PRODUCERS, LIST_OFFSETS, METADATA, PRODUCE, Api, WireClient, records_batch

ACL = "type:i8=1 name:str pattern:i8@1=1 principal:str host:str operation:i8=1 permission:i8=1"  # 1 matches any
DESCRIBE_ACLS = Api(29, 2, ACL, "throttle:i32 error:i16 message:str resources:[ type:i8 name:str pattern:i8@1 "
                    "acls:[ principal:str host:str operation:i8 permission:i8 ] ]")
CREATE_ACLS = Api(30, 2, f"acls:[ {ACL} ]", "throttle:i32 results:[ error:i16 message:str ]")
DELETE_ACLS = Api(31, 2, f"acls:[ {ACL} ]",
                  f"throttle:i32 results:[ error:i16 message:str acls:[ error:i16 message:str {ACL} ] ]")
DESCRIBE_CONFIGS = Api(32, 4, "resources:[ type:i8 name:str keys:str* ] synonyms:bool documentation:bool@3",
                       "throttle:i32 results:[ error:i16 message:str type:i8 name:str configs:[ name:str value:str "
                       "is_read_only:bool source:i8 is_sensitive:bool synonyms:[ name:str value:str source:i8 ] type:i8@3 "
                       "documentation:str@3 ] ]")
DESCRIBE_LOG_DIRS = Api(35, 2, "topics:[ name:str partitions:i32* ]",
                        "throttle:i32 error:i16@3 directories:[ error:i16 path:str topics:[ name:str partitions:[ index:i32 "
                        "size:i64 lag:i64 is_future:bool ] ] total:i64@4 usable:i64@4 ]")
TOPIC, BROKER = 2, 4  # types of resources
LITERAL, PREFIXED = 3, 4
READ, WRITE, ALLOW = 3, 4, 3
BOOLEAN, STRING, INT, LONG, DOUBLE, LIST = 1, 2, 3, 5, 6, 7
SET_ON_TOPIC = 1  # the source of a setting
UNKNOWN_TOPIC_OR_PARTITION, MESSAGE_TOO_LARGE, TOPIC_AUTHORIZATION_FAILED, SECURITY_DISABLED = 3, 10, 29, 54
INVALID_TIMESTAMP, INVALID_RECORD = 32, 87
TOPIC_SETTINGS = {
    "cleanup.policy": LIST, "compression.type": STRING, "delete.retention.ms": LONG, "file.delete.delay.ms": LONG,
    "flush.messages": LONG, "flush.ms": LONG, "index.interval.bytes": INT, "max.compaction.lag.ms": LONG,
    "max.message.bytes": INT, "message.timestamp.type": STRING, "min.cleanable.dirty.ratio": DOUBLE,
    "min.compaction.lag.ms": LONG, "min.insync.replicas": INT, "preallocate": BOOLEAN, "retention.bytes": LONG,
    "retention.ms": LONG, "segment.bytes": INT, "segment.index.bytes": INT, "segment.jitter.ms": LONG, "segment.ms": LONG,
    "unclean.leader.election.enable": BOOLEAN}
BROKER_SETTINGS = {
    "advertised.listeners": STRING, "auto.create.topics.enable": BOOLEAN, "broker.id": INT, "compression.type": STRING,
    "default.replication.factor": INT, "delete.topic.enable": BOOLEAN, "listeners": STRING, "log.cleanup.policy": LIST,
    "log.message.timestamp.type": STRING, "log.retention.bytes": LONG, "log.retention.ms": LONG, "log.segment.bytes": INT,
    "message.max.bytes": INT, "min.insync.replicas": INT, "num.partitions": INT, "offsets.retention.minutes": INT,
    "transaction.max.timeout.ms": INT}


def now_ms() -> int:
    return time.time_ns() // 1_000_000


def the_apis_are_listed(node: Node) -> None:
    with WireClient(node.kafka) as client:
        listed = {each.key: (each.first, each.last) for each in client.call(API_VERSIONS, 0).apis}
    must("with their versions", [listed.get(key) for key in (23, 35, 61)] == [(0, 4), (0, 4), (0, 0)], listed)
    must("so are those for ACLs", {29, 30, 31} <= listed.keys(), listed)


def log_directories_have_the_sizes_of_partitions(node: Node) -> None:
    create_topic(node.kafka, "sized", 2)
    create_topic(node.kafka, "other")
    produce(node.kafka, "sized", [{"value": random.Random(n).randbytes(10_000), "partition": 1} for n in range(10)])
    with WireClient(node.kafka) as client:
        def sizes(version: int, topics: Any) -> dict[tuple[str, int], int]:
            (found,) = client.call(DESCRIBE_LOG_DIRS, version, topics=topics).directories
            must("the directory is the node's", (found.error, found.path) == (0, str(node.work / "data")), found)
            must("its space is told", version < 4 or 0 < found.usable <= found.total, found)
            return {(topic.name, each.index): each.size for topic in found.topics for each in topic.partitions}
        until("the records count", lambda: sizes(0, None).get(("sized", 1), 0) >= 100_000, details=lambda: sizes(0, None))
        for version in range(5):
            found = sizes(version, None)
            must("each partition has its own size",
                 found["sized", 0] < 10_000 and 100_000 <= found["sized", 1] < 200_000 and ("other", 0) in found, found)
            found = sizes(version, [{"name": "sized", "partitions": [1, 7]}, {"name": "absent", "partitions": [0]}])
            must("a request can name partitions", list(found) == [("sized", 1)], found)


def producers_are_described(node: Node) -> None:
    create_topic(node.kafka, "written", 2)
    with WireClient(node.kafka) as client:
        first, second = client.producer_id(), client.producer_id()
        for records in (records_batch([b"a"] * 3, 0, first, 0), records_batch([b"b"] * 2, 0, first, 3),
                        batch(b"c", second, 2, 0), batch(b"without a producer")):
            must("the batch is stored", client.produce("written", records)[0] == 0)
        topic = client.call(DESCRIBE_PRODUCERS, 0, topics=[{"name": "written", "partitions": [0, 1, 2]}]).topics[0]
    used, unused, absent = sorted(topic.partitions, key=lambda each: each.index)
    found = sorted((each.producer, each.epoch, each.sequence, each.transaction_start) for each in used.producers)
    must("each has its epoch and last sequence", found == [(first, 0, 4, -1), (second, 2, 0, -1)], used)
    must("another partition has none", (unused.error, unused.producers) == (0, []), unused)
    must("an unknown partition is an error", absent.error == UNKNOWN_TOPIC_OR_PARTITION, absent)


def settings_of(client: WireClient, version: int, kind: int, name: str, **fields: bool) -> dict[str, Any]:
    found = client.call(DESCRIBE_CONFIGS, version, resources=[{"type": kind, "name": name}], **fields).results[0]
    must("the settings are described", found.error == 0, found)
    return {each.name: each for each in found.configs}


def settings_have_types_and_synonyms(node: Node) -> None:
    create_topic(node.kafka, "tuned", 1, {"retention.ms": "3600000"})
    with WireClient(node.kafka) as client:
        broker = str(client.metadata().brokers[0][0])
        for kind, name, types in (TOPIC, "tuned", TOPIC_SETTINGS), (BROKER, broker, BROKER_SETTINGS):
            for version in range(1, 5):
                found = settings_of(client, version, kind, name)
                must("the usual settings are there", types.keys() <= found.keys(), sorted(types.keys() - found.keys()))
                must("synonyms come only on request", not any(each.synonyms for each in found.values()))
                wrong = [found[each] for each in types if version >= 3 and found[each].type != types[each]]
                must("they have Kafka's types", not wrong, wrong)
        must("the listener is the node's", found["advertised.listeners"].value.endswith(f"://{node.kafka}"), found)
        must("so is the id", found["broker.id"].value == broker, found["broker.id"])
        found = settings_of(client, 4, TOPIC, "tuned", synonyms=True)
    own = found["retention.ms"].synonyms[0]
    must("a topic's own setting comes first", (own.name, own.value, own.source) == ("retention.ms", "3600000", SET_ON_TOPIC), own)
    must("a default names the broker's setting",
         "log.cleanup.policy" in [each.name for each in found["cleanup.policy"].synonyms], found["cleanup.policy"])


def described_settings_can_be_sent_back(node: Node) -> None:
    """Tools change one setting by sending all."""
    with WireClient(node.kafka) as client:
        def values() -> dict[str, str]:
            return {name: each.value for name, each in settings_of(client, 4, TOPIC, "tuned").items()}
        wanted = values() | {"compression.type": "lz4"}
        found = client.ask(AlterConfigsRequest[0]([(TOPIC, "tuned", list(wanted.items()))], False))
        must("they are accepted", found.resources[0][0] == 0, found)
        must("only that one changes", values() == wanted, values())


def a_topic_can_have_the_time_of_the_append(node: Node) -> None:
    create_topic(node.kafka, "created")
    create_topic(node.kafka, "appended", 1, {"message.timestamp.type": "LogAppendTime"})
    with WireClient(node.kafka) as client:
        must("by default, Produce has no time", client.call_partition(PRODUCE, 7, "created", records=batch(b"x")).time == -1)
        times: list[int] = []
        for version in 3, 7, 9:
            until("the clock moves", lambda: now_ms() > max(times, default=0) + 1)
            before = now_ms()
            times.append(client.call_partition(PRODUCE, version, "appended", records=records_batch([b"a", b"b"])).time)
            must("Produce has the node's time", before <= times[-1] <= now_ms(), (before, times))
        for asked, wanted in ((0, (0, times[0])), (times[0] + 1, (2, times[1])), (times[2], (4, times[2])),
                              (times[2] + 1, (-1, -1))):
            found = client.call_partition(LIST_OFFSETS, 5, "appended", time=asked)
            must(f"ListOffsets finds {wanted} for the time {asked}", (found.offset, found.time) == wanted, found)
    stamps = [each.timestamp() for topic in ("created", "appended") for each in read_partition(node.kafka, topic)]
    must("consumers see the type and the time",
         stamps == [(TIMESTAMP_CREATE_TIME, 1000), *((TIMESTAMP_LOG_APPEND_TIME, each) for each in sorted(times * 2))], stamps)


def produce_has_the_start_of_the_log(node: Node) -> None:
    produce(node.kafka, "trimmed", ["x"] * 5)
    with WireClient(node.kafka) as client:
        for start in 0, 3:
            delete_records(node.kafka, "trimmed", start)
            found = [client.call_partition(PRODUCE, each, "trimmed", records=batch(b"x")).log_start for each in range(5, 10)]
            must(f"it is {start}", found == [start] * 5, found)


def kafkas_internal_topics_are_never_created(node: Node) -> None:
    with WireClient(node.kafka) as client:
        for name in "__consumer_offsets", "__transaction_state":
            found = client.call(METADATA, 9, topics=[{"name": name}], create=True).topics[0]
            must("Metadata has an error", found.error not in (0, 5) and not found.partitions, found)
            found = client.ask(CreateTopicsRequest[3]([(name, 1, -1, [], [])], 60_000, False))
            must("so has CreateTopics", found.topic_errors[0][1] != 0, found)
            must("and Produce", client.produce(name, batch(b"x"))[0] != 0)
            must("there is no such topic", name not in node.waybill.call("topic", "list"))


def check_acls_cannot_change(client: WireClient) -> None:
    acl = {"type": TOPIC, "name": "orders", "pattern": LITERAL, "principal": "User:shop", "host": "*", "operation": WRITE,
           "permission": ALLOW}
    for api in CREATE_ACLS, DELETE_ACLS:
        for version in range(4):
            results = client.call(api, version, acls=[acl, acl]).results
            must("each change is refused with advice",
                 [each.error != 0 and "waybill user" in each.message for each in results] == [True] * 2, results)


def without_users_there_are_no_acls(node: Node) -> None:
    with WireClient(node.kafka) as client:
        codes = [client.call(DESCRIBE_ACLS, version).error for version in range(4)]
        must("security is disabled", codes == [SECURITY_DISABLED] * 4, codes)
        check_acls_cannot_change(client)


def grants_are_shown_as_acls(node: Node) -> None:
    node.waybill.call("user", "add", "shop", "--token", "--publish", "orders", "--publish", "logs.*")
    node.waybill.call("user", "add", "billing", "--token", "--consume", "orders/billing")
    shop = {("User:shop", "orders", LITERAL, WRITE), ("User:shop", "logs.", PREFIXED, WRITE)}
    billing = {("User:billing", "orders", LITERAL, READ)}
    with WireClient(node.kafka) as client:
        def allowed(version: int, **wanted: Any) -> set[tuple[str, str, int, int]]:
            found = client.call(DESCRIBE_ACLS, version, **wanted)
            must("ACLs are described", found.error == 0, found)
            return {(acl.principal, each.name, each.pattern, acl.operation) for each in found.resources for acl in each.acls
                    if each.type == TOPIC and acl.permission == ALLOW and acl.operation in (READ, WRITE)
                    and acl.principal in ("User:shop", "User:billing")}
        check_acls_cannot_change(client)
        for version in 1, 2, 3:
            must("publishing is WRITE, and consuming is READ", allowed(version) == shop | billing, allowed(version))
        must("a filter selects a user", allowed(3, principal="User:shop") == shop)
        must("or an operation", allowed(3, operation=READ) == billing)
        must("or a topic", allowed(3, type=TOPIC, name="logs.", pattern=PREFIXED) == {("User:shop", "logs.", PREFIXED, WRITE)})


def a_monitor_gets_offsets_but_no_records(node: Node) -> None:
    produce(node.kafka, "watched", ["a", "b"])
    token = node.waybill.objects("user", "add", "exporter", "--token", "--monitor", "watched")[0]["token"]
    login = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", "sasl.username": "exporter",
             "sasl.password": token, "log_level": 0}
    with contextlib.closing(consumer(node.kafka, "billing", login)) as exporter:
        found = exporter.get_watermark_offsets(TopicPartition("watched", 0), TIMEOUT)
        must("it gets the start and the end", found == (0, 2), found)
        exporter.assign([TopicPartition("watched", 0, 0)])
        error = next_event(exporter).error()
        must("it cannot fetch", error and error.code() == TOPIC_AUTHORIZATION_FAILED, error)


def codes_around_the_size_limit(node: Node) -> list[int]:
    """The limit is on a batch as it is sent, compressed or not."""
    fitting = batch(bytes(2000))
    create_topic(node.kafka, "small", 1, {"max.message.bytes": str(len(fitting))})
    create_topic(node.kafka, "unlimited")
    with WireClient(node.kafka) as client:
        return [client.produce(topic, records)[0] for topic, records in (
            ("small", fitting), ("small", batch(bytes(2001))), ("small", records_batch([bytes(50_000)], 1)),
            ("unlimited", batch(bytes(2001))))]


def the_size_limit_is_enforced(node: Node) -> None:
    must("a larger batch is refused", (codes := codes_around_the_size_limit(node)) == [0, MESSAGE_TOO_LARGE, 0, 0], codes)


def timestamps_and_keys_are_checked(node: Node) -> None:
    """These batches have no keys, and a timestamp of 1970."""
    day = "86400000"
    cases = [({"message.timestamp.before.max.ms": day}, INVALID_TIMESTAMP), ({"message.timestamp.after.max.ms": day}, 0),
             ({"message.timestamp.difference.max.ms": day}, INVALID_TIMESTAMP),
             ({"message.timestamp.before.max.ms": day, "message.timestamp.type": "LogAppendTime"}, 0),
             ({"cleanup.policy": "compact"}, INVALID_RECORD)]
    for number, (settings, code) in enumerate(cases):
        create_topic(node.kafka, f"checked-{number}", 1, settings)
        with WireClient(node.kafka) as client:
            codes = [client.produce(f"checked-{number}", records_batch([b"a", b"b"], codec))[0] for codec in (0, 1)]
        must(f"{settings} gives {code}", codes == [code, code], codes)


def a_refused_batch_does_not_end_its_request(node: Node) -> None:
    create_topic(node.kafka, "narrow", 1, {"max.message.bytes": "100"})
    create_topic(node.kafka, "wide")
    request = ProduceRequest[7](None, -1, 60_000, [(topic, [(0, batch(bytes(200)))]) for topic in ("narrow", "wide")])
    with WireClient(node.kafka) as client:
        for offset in range(5):  # the later ones find the settings known
            found = [partitions[0][1:3] for _, partitions in client.ask(request).topics]
            must("the other batch is answered once it is stored", found == [(MESSAGE_TOO_LARGE, -1), (0, offset)], found)


def main() -> None:
    binaries = parse_bin(__doc__)
    with kafka_node(binaries) as node:
        run_cases(node, the_apis_are_listed, log_directories_have_the_sizes_of_partitions, producers_are_described,
                  settings_have_types_and_synonyms, described_settings_can_be_sent_back, a_topic_can_have_the_time_of_the_append,
                  produce_has_the_start_of_the_log, kafkas_internal_topics_are_never_created,
                  the_size_limit_is_enforced, timestamps_and_keys_are_checked, a_refused_batch_does_not_end_its_request,
                  without_users_there_are_no_acls, grants_are_shown_as_acls, a_monitor_gets_offsets_but_no_records)


if __name__ == "__main__":
    main()
