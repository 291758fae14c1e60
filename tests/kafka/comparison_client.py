"""The requests of the comparison with Kafka, each in the newest version that Kafka 2.3 has.

python3-kafka lacks many of these versions, so their layouts are given here. A request is a sequence of values, and a
response has named fields. `[…]` is an array, of structures if it has several fields.
"""
import io
import re
import struct
import time
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from types import SimpleNamespace
from typing import Any

from kafka.protocol import types  # type: ignore[import]
from kafka.record.default_records import DefaultRecordBatch, DefaultRecordBatchBuilder  # type: ignore[import]
from raw_client import RawClient, frame

from support.checks import must, until

Observations = Iterator[tuple[str, object]]  # what a scenario yields: names and values
TIMEOUT_MS = 30_000
BROKER_ID = 1
EARLIEST, LATEST = -2, -1
TOPIC, BROKER = 2, 4  # types of resources
TYPES = {"bool": types.Boolean, "i8": types.Int8, "i16": types.Int16, "i32": types.Int32, "i64": types.Int64,
         "str": types.String(), "bytes": types.Bytes, "error": types.Int16}
ERRORS = {
    -1: "UNKNOWN_SERVER_ERROR", 0: "NONE", 1: "OFFSET_OUT_OF_RANGE", 2: "CORRUPT_MESSAGE", 3: "UNKNOWN_TOPIC_OR_PARTITION",
    5: "LEADER_NOT_AVAILABLE", 6: "NOT_LEADER_OR_FOLLOWER", 7: "REQUEST_TIMED_OUT", 10: "MESSAGE_TOO_LARGE",
    12: "OFFSET_METADATA_TOO_LARGE", 14: "COORDINATOR_LOAD_IN_PROGRESS", 15: "COORDINATOR_NOT_AVAILABLE", 16: "NOT_COORDINATOR",
    17: "INVALID_TOPIC_EXCEPTION", 19: "NOT_ENOUGH_REPLICAS", 21: "INVALID_REQUIRED_ACKS", 22: "ILLEGAL_GENERATION",
    23: "INCONSISTENT_GROUP_PROTOCOL", 24: "INVALID_GROUP_ID", 25: "UNKNOWN_MEMBER_ID", 26: "INVALID_SESSION_TIMEOUT",
    27: "REBALANCE_IN_PROGRESS", 32: "INVALID_TIMESTAMP", 35: "UNSUPPORTED_VERSION", 36: "TOPIC_ALREADY_EXISTS",
    37: "INVALID_PARTITIONS", 38: "INVALID_REPLICATION_FACTOR", 39: "INVALID_REPLICA_ASSIGNMENT", 40: "INVALID_CONFIG",
    42: "INVALID_REQUEST", 44: "POLICY_VIOLATION", 45: "OUT_OF_ORDER_SEQUENCE_NUMBER", 46: "DUPLICATE_SEQUENCE_NUMBER",
    47: "INVALID_PRODUCER_EPOCH", 53: "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", 54: "SECURITY_DISABLED",
    59: "UNKNOWN_PRODUCER_ID", 68: "NON_EMPTY_GROUP", 69: "GROUP_ID_NOT_FOUND", 70: "FETCH_SESSION_ID_NOT_FOUND",
    74: "FENCED_LEADER_EPOCH", 75: "UNKNOWN_LEADER_EPOCH", 79: "MEMBER_ID_REQUIRED", 82: "FENCED_INSTANCE_ID",
    87: "INVALID_RECORD"}
ACL = "i8 str i8 str str i8 i8"
ALTERED = "throttle:i32 resources:[error:error message:str type:i8 name:str]"
APIS = {  # key, version, request, response
    "Produce": (0, 7, "str i16 i32 [str [i32 bytes]]",
                "topics:[name:str partitions:[index:i32 error:error offset:i64 append_time:i64 log_start:i64]] throttle:i32"),
    "Fetch": (1, 11, "i32 i32 i32 i32 i8 i32 i32 [str [i32 i32 i64 i64 i32]] [str [i32]] str",
              "throttle:i32 error:error session:i32 topics:[name:str partitions:[index:i32 error:error high_watermark:i64 "
              "last_stable:i64 log_start:i64 aborted:[producer:i64 offset:i64] read_replica:i32 records:bytes]]"),
    "ListOffsets": (2, 5, "i32 i8 [str [i32 i32 i64]]",
                    "throttle:i32 topics:[name:str partitions:[index:i32 error:error time:i64 offset:i64 epoch:i32]]"),
    "Metadata": (3, 8, "[str] bool bool bool",
                 "throttle:i32 brokers:[id:i32 host:str port:i32 rack:str] cluster:str controller:i32 topics:[error:error "
                 "name:str internal:bool partitions:[error:error index:i32 leader:i32 epoch:i32 replicas:[i32] in_sync:[i32] "
                 "offline:[i32]] operations:i32] operations:i32"),
    "OffsetCommit": (8, 7, "str i32 str str [str [i32 i64 i32 str]]",
                     "throttle:i32 topics:[name:str partitions:[index:i32 error:error]]"),
    "OffsetFetch": (9, 5, "str [str [i32]]",
                    "throttle:i32 topics:[name:str partitions:[index:i32 offset:i64 epoch:i32 metadata:str error:error]] "
                    "error:error"),
    "FindCoordinator": (10, 2, "str i8", "throttle:i32 error:error message:str id:i32 host:str port:i32"),
    "JoinGroup": (11, 5, "str i32 i32 str str str [str bytes]",
                  "throttle:i32 error:error generation:i32 protocol:str leader:str member:str "
                  "members:[id:str instance:str metadata:bytes]"),
    "Heartbeat": (12, 3, "str i32 str str", "throttle:i32 error:error"),
    "LeaveGroup": (13, 2, "str str", "throttle:i32 error:error"),
    "SyncGroup": (14, 3, "str i32 str str [str bytes]", "throttle:i32 error:error assignment:bytes"),
    "DescribeGroups": (15, 3, "[str] bool",
                       "throttle:i32 groups:[error:error id:str state:str type:str protocol:str "
                       "members:[id:str client:str host:str metadata:bytes assignment:bytes] operations:i32]"),
    "ListGroups": (16, 2, "", "throttle:i32 error:error groups:[id:str type:str]"),
    "ApiVersions": (18, 2, "", "error:error apis:[key:i16 oldest:i16 newest:i16] throttle:i32"),
    "CreateTopics": (19, 3, "[str i32 i16 [i32 [i32]] [str str]] i32 bool",
                     "throttle:i32 topics:[name:str error:error message:str]"),
    "DeleteTopics": (20, 3, "[str] i32", "throttle:i32 topics:[name:str error:error]"),
    "DeleteRecords": (21, 1, "[str [i32 i64]] i32",
                      "throttle:i32 topics:[name:str partitions:[index:i32 log_start:i64 error:error]]"),
    "InitProducerId": (22, 1, "str i32", "throttle:i32 error:error producer:i64 epoch:i16"),
    "OffsetForLeaderEpoch": (23, 3, "i32 [str [i32 i32 i32]]",
                             "throttle:i32 topics:[name:str partitions:[error:error index:i32 epoch:i32 end:i64]]"),
    "DescribeAcls": (29, 1, ACL,
                     "throttle:i32 error:error message:str resources:[type:i8 name:str pattern:i8 "
                     "acls:[principal:str host:str operation:i8 permission:i8]]"),
    "CreateAcls": (30, 1, f"[{ACL}]", "throttle:i32 results:[error:error message:str]"),
    "DeleteAcls": (31, 1, f"[{ACL}]", f"throttle:i32 results:[error:error message:str acls:[error:error message:str {ACL}]]"),
    "DescribeConfigs": (32, 2, "[i8 str [str]] bool",
                        "throttle:i32 resources:[error:error message:str type:i8 name:str settings:[name:str value:str "
                        "read_only:bool source:i8 sensitive:bool synonyms:[name:str value:str source:i8]]]"),
    "AlterConfigs": (33, 1, "[i8 str [str str]] bool", ALTERED),
    "DescribeLogDirs": (35, 1, "[str [i32]]",
                        "throttle:i32 directories:[error:error path:str topics:[name:str "
                        "partitions:[index:i32 size:i64 lag:i64 future:bool]]]"),
    "DeleteGroups": (42, 1, "[str]", "throttle:i32 groups:[id:str error:error]"),
    "IncrementalAlterConfigs": (44, 0, "[i8 str [str i8 str]] bool", ALTERED)}


@dataclass(frozen=True)
class Field:
    name: str
    type: str  # empty for an array
    elements: tuple["Field", ...]


def parse_layout(layout: str) -> tuple[Field, ...]:
    tokens = iter(re.findall(r"(?:(\w+):)?(\w+|\[|\])", layout))

    def fields() -> Iterator[Field]:
        for name, kind in tokens:
            if kind == "]":
                return
            yield Field(name, "", tuple(fields())) if kind == "[" else Field(name, kind, ())
    return tuple(fields())


def encode(fields: Sequence[Field], values: Sequence[Any]) -> bytes:
    found = b""
    for field, value in zip(fields, values, strict=True):
        if field.type:
            found += TYPES[field.type].encode(value)
        else:
            found += struct.pack(">i", -1 if value is None else len(value))
            found += b"".join(encode(field.elements, each if len(field.elements) > 1 else [each]) for each in value or ())
    return found


def decode(fields: Sequence[Field], source: io.BytesIO) -> Any:
    """Error codes become their names, and a null array an empty one."""
    found = {}
    for field in fields:
        if field.type:
            value = TYPES[field.type].decode(source)
            found[field.name] = ERRORS.get(value, value) if field.type == "error" else value
        else:
            found[field.name] = [decode(field.elements, source) for _ in range(types.Int32.decode(source))]
    return SimpleNamespace(**found) if len(fields) > 1 else found[fields[0].name]


def pick(response: Any, names: str) -> list[Any]:
    return [getattr(response, name) for name in names.split()]


def only_partition(response: Any) -> Any:
    [topic] = response.topics
    [partition] = topic.partitions
    return partition


def now_ms() -> int:
    return int(time.time() * 1000)


def make_batch(*values: bytes | None, codec: int = 0, producer: tuple[int, int, int] = (-1, -1, -1), key: bytes | None = b"k",
               times: Sequence[int] = (), headers: Iterable[tuple[str, bytes | None]] = ()) -> bytes:
    """`producer`: its id, epoch and sequence number. Without `times` the records are new, so that retention keeps them."""
    builder = DefaultRecordBatchBuilder(2, codec, False, *producer, 1 << 30)
    for index, value in enumerate(values):
        builder.append(index, times[index] if times else now_ms(), key, value, list(headers))
    return bytes(builder.build())


def batches_of(partition: Any) -> list[Any]:
    """The whole batches in a fetched partition. Clients ignore a batch that is cut off."""
    found, rest = [], partition.records or b""
    while len(rest) >= 12 and (size := 12 + int.from_bytes(rest[8:12], "big")) <= len(rest):
        epoch, producer = struct.unpack_from(">i27xq", rest, 12)
        batch = DefaultRecordBatch(rest[:size])
        must("a fetched batch has its checksum", batch.validate_crc())
        found.append(SimpleNamespace(epoch=epoch, producer=producer, codec=batch.compression_type,
                                     time_type=batch.timestamp_type, records=list(batch)))
        rest = rest[size:]
    return found


def records_of(partition: Any) -> list[Any]:
    return [record for batch in batches_of(partition) for record in batch.records]


def offsets_of(partition: Any) -> list[int]:
    return [record.offset for record in records_of(partition)]


class Client(RawClient):
    """The methods for one partition use partition 0, unless they are told another."""

    def __init__(self, address: str) -> None:
        super().__init__(address)
        self.address = address

    def begin(self, api: str, *values: Any) -> None:
        key, version, layout, _ = APIS[api]
        self.sendall(frame(key, version, encode(parse_layout(layout), values)))

    def finish(self, api: str) -> Any:
        source = io.BytesIO(self.next_frame()[4:])
        response = decode(parse_layout(APIS[api][3]), source)
        must("a response ends with its last field", not source.read(), response)
        return response

    def call(self, api: str, *values: Any) -> Any:
        self.begin(api, *values)
        return self.finish(api)

    def await_ready(self) -> None:
        """Kafka creates its topic of offsets when it is first asked for a coordinator."""
        until("the broker lists itself", lambda: self.call("Metadata", [], False, False, False).brokers)
        until("groups have a coordinator", lambda: self.call("FindCoordinator", "ready", 0).error == "NONE")
        until("the coordinator has loaded its groups", lambda: self.call("OffsetFetch", "ready", None).error == "NONE")

    def try_create(self, topic: str, settings: dict[str, str] | None = None, partitions: int = 1, replicas: int = 1) -> Any:
        request = (topic, partitions, replicas, (), list((settings or {}).items()))
        return self.call("CreateTopics", [request], TIMEOUT_MS, False).topics[0].error

    def create(self, topic: str, settings: dict[str, str] | None = None, partitions: int = 1, records: int = 0) -> str:
        """Waits until the topic is served, and puts one batch of `records` into partition 0. @returns `topic`"""
        error = self.try_create(topic, settings, partitions)
        must(f"{topic} is created", error == "NONE", error)
        until(f"{topic} is served", lambda: self.describe(topic).error == "NONE" and all(
            self.list_offset(topic, LATEST, partition=each).error == "NONE" for each in range(partitions)))
        if records:
            must(f"{topic} takes records", self.append(topic, make_batch(*[b"v"] * records)).error == "NONE")
        return topic

    def describe(self, topic: str, *, create: bool = False) -> Any:
        return self.call("Metadata", [topic], create, False, False).topics[0]

    def leader_epoch(self, topic: str) -> int:
        return int(self.describe(topic).partitions[0].epoch)

    def append(self, topic: str, records: bytes, *, acks: int = -1, partition: int = 0) -> Any:
        return only_partition(self.call("Produce", None, acks, TIMEOUT_MS, [(topic, [(partition, records)])]))

    def fetch(self, topic: str, offset: int, *, partition: int = 0, epoch: int = -1, bytes_max: int = 1 << 20,
              wait_ms: int = 0, bytes_min: int = 1, isolation: int = 0) -> Any:
        return only_partition(self.call("Fetch", -1, wait_ms, bytes_min, 50 << 20, isolation, 0, -1,
                                        [(topic, [(partition, epoch, offset, -1, bytes_max)])], [], ""))

    def list_offset(self, topic: str, time_ms: int, *, partition: int = 0, epoch: int = -1) -> Any:
        return only_partition(self.call("ListOffsets", -1, 0, [(topic, [(partition, epoch, time_ms)])]))

    def delete_records(self, topic: str, before: int) -> Any:
        return only_partition(self.call("DeleteRecords", [(topic, [(0, before)])], TIMEOUT_MS))

    def settings(self, name: str, *, kind: int = TOPIC, names: list[str] | None = None) -> dict[str, Any]:
        return {each.name: each for each in self.call("DescribeConfigs", [(kind, name, names)], True).resources[0].settings}
