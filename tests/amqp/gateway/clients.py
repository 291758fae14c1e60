"""What the gateway's tests do with pika again and again."""
import contextlib
import pathlib
from typing import Any, Iterator

import pika  # type: ignore[import]

from support.checks import must, until
from support.programs import Node

PATIENCE = 60  # seconds
Channel = Any


def connect(address: str, user: str = "guest", secret: str = "guest", vhost: str = "/", **more: Any) -> Any:
    host, port = address.rsplit(":", 1)
    more.setdefault("stack_timeout", 60)  # as long as a node allows a password check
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


def amqp_node(binaries: pathlib.Path, work: pathlib.Path, *flags: str) -> Node:
    return Node.within(binaries, work, *flags, listeners=["amqp"])


def topics_of(node: Node) -> set[str]:
    return {each["topic"] for each in node.waybill.objects("topic", "list")}


def letters_of(node: Node, queue: str) -> list[Any]:
    return list(node.waybill.objects("dlq", "list", queue, "--group", "queue"))
