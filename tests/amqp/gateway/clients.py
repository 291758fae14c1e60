"""What the gateway's tests do with pika again and again."""
import contextlib
import pathlib
import sys
from typing import Any, Iterator

import pika  # type: ignore[import]

from support.checks import must, until
from support.programs import CommandLine, Node, free_port

PATIENCE = 60  # seconds
Channel = Any


def connect(address: str, user: str = "guest", secret: str = "guest", vhost: str = "/", **more: Any) -> Any:
    host, port = address.rsplit(":", 1)
    return pika.BlockingConnection(pika.ConnectionParameters(host, int(port), vhost, pika.PlainCredentials(user, secret), **more))


def confirming(connection: Any) -> Channel:
    channel = connection.channel()
    channel.confirm_delivery()
    return channel


def next_message(channel: Channel, queue: str, auto_ack: bool = False) -> Any:
    """@returns delivery, properties and body"""
    return until(f"{queue} has a message", lambda: (found := channel.basic_get(queue, auto_ack))[0] and found)


def bodies_of(channel: Channel, queue: str) -> list[str]:
    """Empties the queue."""
    return [body.decode() for _, _, body in iter(lambda: channel.basic_get(queue, True), (None, None, None))]


def ready_in(channel: Channel, queue: str) -> int:
    return int(channel.queue_declare(queue, passive=True).method.message_count)


def exists(connection: Any, queue: str) -> bool:
    """A passive declare counts as a use of the queue."""
    try:
        with connection.channel() as channel:
            channel.queue_declare(queue, passive=True)
    except pika.exceptions.ChannelClosedByBroker as closed:
        return bool(closed.reply_code != 404)
    return True


@contextlib.contextmanager
def refused(connection: Any, code: int, words: str) -> Iterator[Channel]:
    """The body gets a channel in confirm mode, which the broker must close so."""
    try:
        yield confirming(connection)
    except pika.exceptions.ChannelClosedByBroker as closed:
        must(f"the channel closes with {code} and `{words}`", closed.reply_code == code and words in closed.reply_text, closed)
    else:
        must(f"the channel closes with {code}", False)


class AmqpNode(Node):
    """One node with the gateway, and the command line for it."""

    def __init__(self, binaries: pathlib.Path, work: pathlib.Path, *flags: str):
        port = free_port()
        self.address = f"127.0.0.1:{free_port()}"
        super().__init__(binaries, work / "data", port, work / "node.log", f"--amqp.listen={self.address}", *flags)
        self.waybill = CommandLine(binaries, port)

    def begin(self) -> None:
        self.start()
        self.waybill.call("topic", "list")  # once it answers, it listens everywhere

    def __enter__(self) -> "AmqpNode":
        self.begin()
        return self

    def __exit__(self, failed: object, *_: object) -> None:
        try:
            if failed:
                print(pathlib.Path(self.log.name).read_text()[-3000:], file=sys.stderr)
            else:
                self.stop()
        finally:
            self.kill_if_alive()

    def topics(self) -> set[str]:
        return {each["topic"] for each in self.waybill.objects("topic", "list")}

    def letters(self, queue: str) -> list[Any]:
        return list(self.waybill.objects("dlq", "list", queue, "--group", "queue"))
