"""A Kafka connection that sends exactly what a test says. python3-kafka encodes and decodes the messages."""
import io
import socket
import struct
from typing import Any

from kafka.protocol.metadata import MetadataRequest  # type: ignore[import]
from kafka.protocol.produce import ProduceRequest  # type: ignore[import]
from kafka.record.default_records import DefaultRecordBatchBuilder  # type: ignore[import]

from support.checks import TIMEOUT, must


def framed(payload: bytes) -> bytes:
    return struct.pack(">i", len(payload)) + payload


def frame(key: int, version: int, body: bytes, number: int = 0, name: str = "raw") -> bytes:
    return framed(struct.pack(">hhih", key, version, number, len(name)) + name.encode() + body)


def frame_of(request: Any, number: int = 0) -> bytes:
    return frame(request.API_KEY, request.API_VERSION, request.encode(), number)


def batch(value: bytes, producer: int = -1, epoch: int = -1, sequence: int = -1) -> bytes:
    builder = DefaultRecordBatchBuilder(2, 0, False, producer, epoch, sequence, 1 << 30)
    builder.append(0, 1000, None, value, [])
    return bytes(builder.build())


def producing(topic: str, records: bytes, acks: int = -1, timeout_ms: int = 60_000) -> Any:
    return ProduceRequest[7](None, acks, timeout_ms, [(topic, [(0, records)])])


class RawClient(socket.socket):
    def __init__(self, address: str) -> None:
        super().__init__()
        host, port = address.split(":")
        self.settimeout(TIMEOUT)
        self.connect((host, int(port)))

    def exactly(self, size: int) -> bytes:
        found = b""
        while len(found) < size:
            if not (more := self.recv(size - len(found))):
                raise ConnectionResetError("the node has closed the connection")
            found += more
        return found

    def next_frame(self) -> bytes:
        return self.exactly(int.from_bytes(self.exactly(4), "big"))

    def response(self, request: Any, number: int = 0) -> Any:
        payload = io.BytesIO(self.next_frame())
        must("responses come in the order of their requests", payload.read(4) == struct.pack(">i", number), number)
        decoded = request.RESPONSE_TYPE.decode(payload)
        must("a response ends with its last field", not payload.read(), decoded)
        return decoded

    def ask(self, request: Any) -> Any:
        self.sendall(frame_of(request))
        return self.response(request)

    def metadata(self, *topics: str) -> Any:
        """It creates the topics."""
        return self.ask(MetadataRequest[5](topics, True))

    def produce(self, topic: str, records: bytes, **options: int) -> tuple[int, int]:
        """@returns the error code and the offset"""
        _, code, offset, *_ = self.ask(producing(topic, records, **options)).topics[0][1][0]
        return code, offset

    def producer_id(self) -> int:
        self.sendall(frame(22, 0, struct.pack(">hi", -1, 0)))
        _, _, code, producer, _ = struct.unpack(">iihqh", self.next_frame())
        must("the node has a producer id", code == 0, code)
        return int(producer)

    def is_closed_by_node(self) -> bool:
        return self.recv(1) == b""
