"""A raw Kafka connection for the APIs and versions that python3-kafka lacks, flexible versions included.

A layout lists fields as `name:type`. `type*` is an array, and `name:[ … ]` an array of structs. `@3` or `@3-5` names the
versions that have the field, and `=-1` a default other than zero. Source: the message definitions of Apache Kafka.
"""
import contextlib
import io
import re
import struct
from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any, NamedTuple

from kafka.record.default_records import DefaultRecordBatchBuilder  # type: ignore[import]
from kafka.record.memory_records import MemoryRecords  # type: ignore[import]

from raw_client import RawClient, frame
from support.checks import must, until

NUMBERS = {"bool": ">?", "i8": ">b", "i16": ">h", "i32": ">i", "i64": ">q"}
LENGTHS = {"str": ">h", "bytes": ">i", "array": ">i"}
NEVER = 99  # as the first flexible version: the layout has only classic ones
LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR = ASK_AGAIN = 14, 15, 16


class Field(NamedTuple):
    name: str
    kind: Any  # the name of a type, or the fields of a struct
    is_array: bool
    versions: range
    default: int


def parse(words: Iterator[str]) -> list[Field]:
    fields = []
    for word in words:
        if word == "]":
            break
        match = re.fullmatch(r"(\w+):(\w+|\[)(\*?)(?:@(\d+)(?:-(\d+))?)?(?:=(-?\d+))?", word)
        assert match, word
        name, kind, star, first, last, default = match.groups()
        fields.append(Field(name, parse(words) if kind == "[" else kind, kind == "[" or bool(star),
                            range(int(first or 0), int(last or NEVER) + 1), int(default or 0)))
    return fields


class Api:
    def __init__(self, key: int, flexible_from: int, request: str, response: str) -> None:
        self.key, self.flexible_from = key, flexible_from
        self.request, self.response = parse(iter(request.split())), parse(iter(response.split()))


class Codec:
    """Structs are written from dictionaries, where a missing text or array is null, and read into namespaces."""

    def __init__(self, version: int = 0, flexible_from: int = NEVER) -> None:
        self.version, self.is_flexible = version, version >= flexible_from
        self.no_tags = b"\0" * self.is_flexible

    def length(self, kind: str, length: int) -> bytes:
        if not self.is_flexible:
            return struct.pack(LENGTHS[kind], length)
        rest, written = length + 1, b""
        while rest > 127:
            rest, written = rest >> 7, written + bytes([rest & 127 | 128])
        return written + bytes([rest])

    def write(self, kind: Any, value: Any) -> bytes:
        if isinstance(kind, list):
            return b"".join(self.write_field(each, value.get(each.name))
                            for each in kind if self.version in each.versions) + self.no_tags
        if kind in NUMBERS:
            return struct.pack(NUMBERS[kind], value)
        data = value.encode() if isinstance(value, str) else value
        return self.length(kind, -1) if data is None else self.length(kind, len(data)) + data

    def write_field(self, field: Field, value: Any) -> bytes:
        if not field.is_array:
            return self.write(field.kind, field.default if value is None and field.kind in NUMBERS else value)
        if value is None:
            return self.length("array", -1)
        return self.length("array", len(value)) + b"".join(self.write(field.kind, each) for each in value)

    @staticmethod
    def read_number(form: str, source: io.BytesIO) -> Any:
        return struct.unpack(form, source.read(struct.calcsize(form)))[0]

    def read_varint(self, source: io.BytesIO) -> int:
        byte = source.read(1)[0]
        return byte if byte < 128 else byte - 128 + (self.read_varint(source) << 7)

    def read_length(self, kind: str, source: io.BytesIO) -> int:
        return self.read_varint(source) - 1 if self.is_flexible else self.read_number(LENGTHS[kind], source)

    def skip_tags(self, source: io.BytesIO) -> None:
        for _ in range(self.read_varint(source) if self.is_flexible else 0):
            self.read_varint(source)
            source.read(self.read_varint(source))

    def read(self, kind: Any, source: io.BytesIO) -> Any:
        if isinstance(kind, list):
            found = {each.name: self.read_field(each, source) for each in kind if self.version in each.versions}
            self.skip_tags(source)
            return SimpleNamespace(**found)
        if kind in NUMBERS:
            return self.read_number(NUMBERS[kind], source)
        if (length := self.read_length(kind, source)) < 0:
            return None
        return source.read(length).decode() if kind == "str" else source.read(length)

    def read_field(self, field: Field, source: io.BytesIO) -> Any:
        if not field.is_array:
            return self.read(field.kind, source)
        return [self.read(field.kind, source) for _ in range(self.read_length("array", source))]


PRODUCE = Api(0, 9, "transaction:str acks:i16=-1 timeout:i32=120000 topics:[ name:str partitions:[ index:i32 records:bytes ] ]",
              "topics:[ name:str partitions:[ index:i32 error:i16 offset:i64 time:i64 log_start:i64@5 "
              "record_errors:[@8 index:i32 message:str ] message:str@8 ] ] throttle:i32")
FETCH = Api(1, 12, "replica:i32=-1 wait:i32 min_bytes:i32=1 max_bytes:i32=52428800 isolation:i8 session:i32@7 "
            "session_epoch:i32@7=-1 topics:[ name:str partitions:[ index:i32 current_epoch:i32@9=-1 offset:i64 "
            "last_epoch:i32@12=-1 log_start:i64@5=-1 max_bytes:i32=1048576 ] ] forgotten:i32*@7 rack:str@11",
            "throttle:i32 error:i16@7 session:i32@7 topics:[ name:str partitions:[ index:i32 error:i16 end:i64 stable:i64 "
            "log_start:i64@5 aborted:[ producer:i64 first:i64 ] preferred:i32@11 records:bytes ] ]")
LIST_OFFSETS = Api(2, 6, "replica:i32=-1 isolation:i8@2 topics:[ name:str partitions:[ index:i32 current_epoch:i32@4=-1 "
                   "time:i64=-1 ] ]",
                   "throttle:i32@2 topics:[ name:str partitions:[ index:i32 error:i16 time:i64 offset:i64 epoch:i32@4 ] ]")
METADATA = Api(3, 9, "topics:[ name:str ] create:bool@4 cluster_operations:bool@8 topic_operations:bool@8",
               "throttle:i32@3 brokers:[ id:i32 host:str port:i32 rack:str ] cluster:str@2 controller:i32 topics:[ error:i16 "
               "name:str is_internal:bool partitions:[ error:i16 index:i32 leader:i32 epoch:i32@7 replicas:i32* in_sync:i32* "
               "offline:i32*@5 ] operations:i32@8 ] operations:i32@8")
OFFSET_COMMIT = Api(8, 8, "group:str generation:i32=-1 member:str instance:str@7 retention:i64@2-4=-1 topics:[ name:str "
                    "partitions:[ index:i32 offset:i64 epoch:i32@6=-1 metadata:str ] ]",
                    "throttle:i32@3 topics:[ name:str partitions:[ index:i32 error:i16 ] ]")
OFFSET_FETCH = Api(9, 6, "group:str topics:[ name:str partitions:i32* ] stable:bool@7",
                   "throttle:i32@3 topics:[ name:str partitions:[ index:i32 offset:i64 epoch:i32@5 metadata:str error:i16 ] ] "
                   "error:i16@2")
FIND_COORDINATOR = Api(10, NEVER, "group:str", "error:i16 id:i32 host:str port:i32")
JOIN_GROUP = Api(11, 6, "group:str session:i32=300000 rebalance:i32=300000 member:str instance:str@5 type:str "
                 "protocols:[ name:str metadata:bytes ]",
                 "throttle:i32@2 error:i16 generation:i32 protocol:str leader:str member:str "
                 "members:[ member:str instance:str@5 metadata:bytes ]")
HEARTBEAT = Api(12, NEVER, "group:str generation:i32 member:str", "error:i16")
LEAVE_GROUP = Api(13, NEVER, "group:str member:str", "error:i16")
SYNC_GROUP = Api(14, NEVER, "group:str generation:i32 member:str shares:[ member:str share:bytes ]", "error:i16 share:bytes")
DESCRIBE_GROUPS = Api(15, NEVER, "groups:str*", "groups:[ error:i16 group:str state:str type:str protocol:str "
                      "members:[ member:str client:str host:str metadata:bytes share:bytes ] ]")
LIST_GROUPS = Api(16, NEVER, "", "error:i16 groups:[ group:str type:str ]")
API_VERSIONS = Api(18, NEVER, "", "error:i16 apis:[ key:i16 first:i16 last:i16 ]")
INIT_PRODUCER_ID = Api(22, NEVER, "transaction:str timeout:i32", "throttle:i32 error:i16 producer:i64 epoch:i16")
OFFSET_FOR_LEADER_EPOCH = Api(23, 4, "replica:i32@3=-1 topics:[ name:str partitions:[ index:i32 current_epoch:i32@2=-1 "
                              "epoch:i32 ] ]",
                              "throttle:i32@2 topics:[ name:str partitions:[ error:i16 index:i32 epoch:i32@1 end:i64 ] ]")
DELETE_GROUPS = Api(42, NEVER, "groups:str*", "throttle:i32 groups:[ group:str error:i16 ]")
DESCRIBE_PRODUCERS = Api(61, 0, "topics:[ name:str partitions:i32* ]",
                         "throttle:i32 topics:[ name:str partitions:[ index:i32 error:i16 message:str producers:[ producer:i64 "
                         "epoch:i32 sequence:i32 time:i64 coordinator_epoch:i32 transaction_start:i64 ] ] ]")
SUBSCRIPTION = parse(iter("version:i16 topics:str* data:bytes".split()))
ASSIGNMENT = parse(iter("version:i16 topics:[ name:str partitions:i32* ] data:bytes".split()))


def records_batch(values: list[bytes], codec: int = 0, producer: int = -1, sequence: int = -1) -> bytes:
    """All records have the timestamp 1000."""
    builder = DefaultRecordBatchBuilder(2, codec, False, producer, min(producer, 0), sequence, 1 << 30)
    for number, value in enumerate(values):
        builder.append(number, 1000, None, value, [])
    return bytes(builder.build())


def batch_headers(records: bytes) -> Iterator[Any]:
    while records:
        first, size, epoch, attributes, last_delta = struct.unpack_from(">qii5xhi", records)
        yield SimpleNamespace(offsets=range(first, first + last_delta + 1), epoch=epoch, is_control=bool(attributes & 0x20))
        records = records[12 + size:]


def values_in(records: bytes) -> list[bytes]:
    batches = MemoryRecords(records)
    values = []
    while batches.has_next():
        values += [record.value for record in batches.next_batch()]
    return values


def one_partition(topic: str, **fields: Any) -> list[Any]:
    """The `topics` of a request for partition 0."""
    return [{"name": topic, "partitions": [fields]}]


class WireClient(RawClient):
    def __enter__(self) -> "WireClient":
        return self

    def send_request(self, api: Api, version: int, **fields: Any) -> None:
        self.sendall(request_frame(api, version, **fields))

    def receive(self, api: Api, version: int) -> Any:
        codec, source = Codec(version, api.flexible_from), io.BytesIO(self.next_frame()[4:])
        codec.skip_tags(source)
        found = codec.read(api.response, source)
        must("a response ends with its last field", not source.read(), found)
        return found

    def call(self, api: Api, version: int, **fields: Any) -> Any:
        self.send_request(api, version, **fields)
        return self.receive(api, version)

    def call_partition(self, api: Api, version: int, topic: str, **fields: Any) -> Any:
        """For one partition, which has the `fields`. @returns that partition's part of the response"""
        return self.call(api, version, topics=one_partition(topic, **fields)).topics[0].partitions[0]

    def call_coordinator(self, api: Api, version: int, **fields: Any) -> Any:
        """Repeats the request while the coordinator is not ready, as clients do."""
        def answered() -> Any:
            found = self.call(api, version, **fields)
            return (found.topics[0].partitions[0] if api is OFFSET_COMMIT else found).error not in ASK_AGAIN and found
        return until("the coordinator answers", answered)

    def commit(self, group: str, topic: str, offset: int, version: int = 7, epoch: int = -1) -> int:
        """In partition 0, without being a member. @returns the error code"""
        found = self.call_coordinator(OFFSET_COMMIT, version, group=group, member="",
                                      topics=one_partition(topic, offset=offset, epoch=epoch))
        return int(found.topics[0].partitions[0].error)

    def position(self, group: str, topic: str, version: int = 5) -> Any:
        """Of partition 0."""
        found = self.call_coordinator(OFFSET_FETCH, version, group=group, topics=[{"name": topic, "partitions": [0]}])
        must("the position is known", found.error == 0 and found.topics[0].partitions[0].error == 0, found)
        return found.topics[0].partitions[0]

    def is_closed(self) -> bool:
        """Waits for the next byte. A node that closes with unread input resets the connection."""
        with contextlib.suppress(ConnectionResetError):
            return self.is_closed_by_node()
        return True


def request_frame(api: Api, version: int, **fields: Any) -> bytes:
    codec = Codec(version, api.flexible_from)
    if api is FETCH:
        fields |= {"forgotten": [], "rack": ""}
    return frame(api.key, version, codec.no_tags + codec.write(api.request, fields))


def try_call(address: str, api: Api, version: int, **fields: Any) -> Any:
    """On a new connection. @returns None if the node refuses or closes it"""
    with contextlib.suppress(ConnectionError), WireClient(address) as client:
        return client.call(api, version, **fields)
    return None


def coordinator_of(address: str, group: str) -> str:
    """@returns the coordinator's address, as the node at `address` names it"""
    found = until("the group has a coordinator",
                  lambda: (each := try_call(address, FIND_COORDINATOR, 0, group=group)) and each.error == 0 and each)
    return f"{found.host}:{found.port}"


class WireMember(WireClient):
    """A member whose session outlasts the test. Like most clients, it offers two assignors."""

    def __init__(self, address: str, group: str, topics: list[str]) -> None:
        super().__init__(address)
        self.identity: dict[str, Any] = {"group": group, "member": "", "generation": -1}
        self.subscription = Codec().write(SUBSCRIPTION, {"topics": topics})
        self.metadata()  # the node keeps only a few connections that have not logged in

    def __enter__(self) -> "WireMember":
        return self

    def send_join(self) -> None:
        self.send_request(JOIN_GROUP, 2, **self.identity, type="consumer",
                          protocols=[{"name": name, "metadata": self.subscription} for name in ("range", "roundrobin")])

    def receive_join(self) -> Any:
        found = self.receive(JOIN_GROUP, 2)
        if found.error == 0:
            self.identity.update(member=found.member, generation=found.generation)
        return found

    def join_alone(self) -> int:
        """Joins a group without members, and takes no partition. @returns the error code"""
        def answered() -> list[int]:
            self.send_join()
            if (code := self.receive_join().error) == 0:
                share = {"member": self.identity["member"], "share": Codec().write(ASSIGNMENT, {"topics": []})}
                code = self.call(SYNC_GROUP, 0, **self.identity, shares=[share]).error
            return [] if code in ASK_AGAIN else [code]
        return int(until("the coordinator answers", answered)[0])
