"""As little of an AMQP 0-9-1 client as benchmarks and tests need: one channel, on a socket that blocks."""
import socket
import struct

PATIENCE = 120  # seconds for each answer
METHOD, HEADER, BODY = 1, 2, 3
Method = tuple[int, int]
CLOSES = ((10, 50), (20, 40))
DELIVER, ACK, NACK = (60, 60), (60, 80), (60, 120)
NO_TABLE = bytes(4)


class Refused(Exception):
    """The broker has closed the channel or the connection, or said what was not expected."""


def short(text: str) -> bytes:
    return bytes([len(text.encode())]) + text.encode()


def sized(data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + data


def frame(kind: int, payload: bytes, channel: int = 1) -> bytes:
    return struct.pack(">BH", kind, channel) + sized(payload) + b"\xce"


def method_frame(method: Method, arguments: bytes) -> bytes:
    return frame(METHOD, struct.pack(">HH", *method) + arguments, 0 if method[0] == 10 else 1)


class Connection:
    """Logged in on 127.0.0.1, without heartbeats, with channel 1 open."""

    def __init__(self, port: int, user: str = "guest", secret: str = "guest") -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), PATIENCE)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")
        self.queue = ""
        self.socket.sendall(b"AMQP\0\0\x09\x01")
        self.expect((10, 10))
        login = sized(f"\0{user}\0{secret}".encode())
        tune = self.call((10, 11), NO_TABLE + short("PLAIN") + login + short("en_US"), (10, 30))
        self.socket.sendall(method_frame((10, 31), tune[:6] + bytes(2)))
        self.call((10, 40), short("/") + bytes(2), (10, 41))
        self.call((20, 10), short(""), (20, 11))

    def read(self, size: int) -> bytes:
        data = self.input.read(size)
        if len(data) < size:
            raise Refused("the broker has closed the socket")
        return data

    def next_payload(self) -> bytes:
        return self.read(struct.unpack(">3xI", self.read(7))[0] + 1)[:-1]

    def next_method(self) -> tuple[Method, bytes]:
        while not (payload := self.next_payload()):  # a heartbeat
            pass
        method = (payload[0] << 8 | payload[1], payload[2] << 8 | payload[3])
        if method in CLOSES:
            raise Refused(payload[7:7 + payload[6]].decode(errors="replace"))
        return method, payload[4:]

    def expect(self, wanted: Method) -> bytes:
        method, arguments = self.next_method()
        if method != wanted:
            raise Refused(f"method {method} came instead of {wanted}")
        return arguments

    def call(self, method: Method, arguments: bytes, answer: Method) -> bytes:
        self.socket.sendall(method_frame(method, arguments))
        return self.expect(answer)

    def declare(self, queue: str) -> None:
        """A durable quorum queue, which becomes this connection's."""
        self.queue = queue
        self.call((50, 10), bytes(2) + short(queue) + b"\x02" + sized(short("x-queue-type") + b"S" + sized(b"quorum")), (50, 11))

    def subscribe(self) -> None:
        """With confirms for what it publishes, and manual acks."""
        self.call((85, 10), b"\0", (85, 11))
        self.call((60, 10), struct.pack(">IHB", 0, 100, 0), (60, 11))
        self.call((60, 20), bytes(2) + short(self.queue) + short("c") + b"\0" + NO_TABLE, (60, 21))

    def publish(self, bodies: list[bytes]) -> None:
        """Persistent. Each body fits into one frame."""
        head = method_frame((60, 40), bytes(2) + short("") + short(self.queue) + b"\0")
        self.socket.sendall(b"".join(head + frame(HEADER, struct.pack(">HHQHB", 60, 0, len(body), 0x1000, 2)) +
                                     frame(BODY, body) for body in bodies))

    def collect(self, count: int, arrived: list[bytes]) -> None:
        """Returns when the first `count` messages are confirmed, and as many different bodies are in `arrived`."""
        unconfirmed, different = set(range(1, count + 1)), set(arrived)
        while unconfirmed or len(different) < count:
            method, arguments = self.next_method()
            if method == ACK:
                tag, is_multiple = struct.unpack(">QB", arguments)
                unconfirmed.difference_update(range(tag + 1) if is_multiple else [tag])
            elif method == DELIVER:
                size, body = struct.unpack_from(">4xQ", self.next_payload())[0], b""
                while len(body) < size:
                    body += self.next_payload()
                arrived.append(body)
                different.add(body)
                self.socket.sendall(method_frame(ACK, arguments[1 + arguments[0]:][:8] + b"\0"))
            else:
                raise Refused("a message was refused" if method == NACK else f"method {method} was not expected")

    def delete(self) -> None:
        self.call((60, 30), short("c") + b"\0", (60, 31))
        self.call((50, 40), bytes(2) + short(self.queue) + b"\0", (50, 41))

    def close(self) -> None:
        self.input.close()
        self.socket.close()
