"""One client interface over RPC, AMQP and HTTP. Sending and waiting are separate, so that a test can act in between.

An outcome is CONFIRMED, UNCONFIRMED or an error code. Each driver retries only what its protocol's usual clients retry.
"""
import abc
import contextlib
import dataclasses
import http.client
import json
import os
import pathlib
import struct
import subprocess
import time
from typing import Optional

from support import bare_amqp
from support.bare_amqp import ACK, BODY, HEADER, NO_TABLE, frame, method_frame, short

CONFIRMED = "confirmed"
UNCONFIRMED = "unconfirmed"  # the message may or may not be stored
TIMEOUT = 60  # seconds
FRAME_BYTES = 100_000


@dataclasses.dataclass
class Login:
    program: pathlib.Path  # the command line
    node: dict[str, str]  # a row of `waybill cluster list`
    user: str
    token: str


class Driver(abc.ABC):
    """A logged-in client of one node, with at most one operation in progress."""

    def __init__(self, login: Login) -> None:
        self.login = login

    @abc.abstractmethod
    def send(self, topic: str, body: bytes) -> None:
        """Starts to publish a message."""

    @abc.abstractmethod
    def subscribe(self, topic: str, group: str) -> None:
        """Starts to wait for a message."""

    @abc.abstractmethod
    def outcome(self) -> str:
        """Waits for the publish to end, or for the subscription to be refused."""

    @abc.abstractmethod
    def close(self) -> None:
        """Disconnects without telling the node."""

    def publish(self, topic: str, body: bytes) -> str:
        self.send(topic, body)
        return self.outcome()


class Rpc(Driver):
    """The command line, and with it the C++ client."""
    process: Optional[subprocess.Popen[bytes]] = None

    def start(self, *words: str, body: bytes = b"") -> None:
        self.close()
        environment = os.environ | {"WAYBILL_SERVERS": self.login.node["address"], "WAYBILL_SECRET": self.login.token}
        with open(os.memfd_create("body"), "w+b") as source:
            source.write(body)
            source.seek(0)
            self.process = subprocess.Popen([self.login.program, "--json", *words], env=environment, stdin=source,
                                            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)

    def send(self, topic: str, body: bytes) -> None:
        self.start("publish", topic, "--whole", "--delivery-timeout", "10s", body=body)

    def subscribe(self, topic: str, group: str) -> None:
        self.start("consume", topic, "--group", group, "--max", "1")

    def outcome(self) -> str:
        assert self.process
        errors = self.process.communicate(timeout=TIMEOUT)[1].decode()
        if self.process.returncode == 0:
            return CONFIRMED
        if "not_allowed" in errors:
            return "not_allowed"
        return UNCONFIRMED if self.process.returncode == 3 or "timed_out" in errors else errors

    def close(self) -> None:
        if self.process and self.process.returncode is None:
            self.process.kill()
            self.process.communicate()


def amqp_message(topic: str, body: bytes) -> bytes:
    return b"".join([method_frame((60, 40), bytes(2) + short("waybill.topics") + short(topic) + b"\0"),
                     frame(HEADER, struct.pack(">HHQH", 60, 0, len(body), 0)),
                     *(frame(BODY, body[at:at + FRAME_BYTES]) for at in range(0, len(body), FRAME_BYTES))])


class Amqp(Driver):
    def __init__(self, login: Login) -> None:
        super().__init__(login)
        self.connect()

    def connect(self) -> None:
        self.connection = bare_amqp.Connection(int(self.login.node["amqp"].rpartition(":")[2]), self.login.user, self.login.token)
        self.connection.call((85, 10), b"\0", (85, 11))
        self.unsent = b""

    def send(self, topic: str, body: bytes) -> None:
        """A node that is out of memory does not read, so `outcome` sends the rest of a large message."""
        wire = amqp_message(topic, body)
        self.connection.socket.sendall(wire[:1000])
        self.unsent = wire[1000:]

    def subscribe(self, topic: str, group: str) -> None:
        self.connection.call((60, 20), bytes(2) + short(f"{topic}/{group}") + short("c") + b"\0" + NO_TABLE, (60, 21))

    def outcome(self) -> str:
        try:
            self.connection.socket.sendall(self.unsent)
            self.unsent = b""
            return CONFIRMED if self.connection.next_method()[0] == ACK else UNCONFIRMED
        except (bare_amqp.Refused, ConnectionError) as why:
            self.close()
            self.connect()
            if isinstance(why, ConnectionError) or "CONNECTION_FORCED" in str(why) or "closed the socket" in str(why):
                return UNCONFIRMED
            return "not_allowed" if "ACCESS_REFUSED" in str(why) else str(why)

    def close(self) -> None:
        self.connection.close()


class Http(Driver):
    """Plain requests, without an idempotency key."""

    def __init__(self, login: Login) -> None:
        super().__init__(login)
        self.connection = http.client.HTTPConnection(login.node["http_address"], timeout=TIMEOUT)
        self.link, self.body = "", b""

    def post(self, link: str, body: bytes) -> None:
        self.link, self.body = link, body
        with contextlib.suppress(ConnectionError):  # a refusal may come before the body is sent
            self.connection.request("POST", link, body, {"Authorization": f"Bearer {self.login.token}"})

    def send(self, topic: str, body: bytes) -> None:
        self.post(f"/v1/topics/{topic}/messages", body)

    def subscribe(self, topic: str, group: str) -> None:
        self.post(f"/v1/topics/{topic}/groups/{group}/take?wait=30s", b"")

    def outcome(self) -> str:
        deadline = time.monotonic() + TIMEOUT
        while True:
            answer = json.load(self.connection.getresponse())
            if "code" not in answer:
                return CONFIRMED
            if answer.get("outcome") == "unknown":
                return UNCONFIRMED
            if not answer["retry"] or time.monotonic() > deadline:
                return str(answer["code"])
            self.post(self.link, self.body)

    def close(self) -> None:
        self.connection.close()


DRIVERS: dict[str, type[Rpc | Amqp | Http]] = {"rpc": Rpc, "amqp": Amqp, "http": Http}
