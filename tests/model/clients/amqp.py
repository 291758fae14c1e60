"""AMQP 0-9-1, through pika. Every queue is bound to one exchange under its own name."""
import contextlib
import socket
from collections.abc import Iterator
from typing import Any

import pika  # type: ignore[import]

from clients import TIMEOUT, Batch, Reading, Refused, deadline
from oracle import QUEUE, Topic

EXCHANGE = "work"


@contextlib.contextmanager
def guarded(seconds: float = 2 * TIMEOUT) -> Iterator[None]:
    try:
        with deadline(seconds):
            yield
    except (pika.exceptions.AMQPError, OSError, ValueError) as error:  # the last: its socket was closed
        raise Refused(str(getattr(error, "reply_code", "unreachable")), repr(error)) from None


class Connection:
    def __init__(self, address: str, vhost: str) -> None:
        self.address = address
        host, port = address.split(":")
        with guarded():
            self.pika = pika.BlockingConnection(pika.ConnectionParameters(host, int(port), vhost, heartbeat=0))
        self.socket = self.pika._impl._transport._sock

    def channel(self) -> Any:
        with guarded():
            return self.pika.channel()

    def is_alive(self) -> bool:
        """By a round trip."""
        with contextlib.suppress(Refused), guarded():
            self.pika.channel().close()
            return True
        return False

    def close(self) -> None:
        """As if the client had crashed."""
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        self.socket.close()

    def declare(self, queue: Topic) -> None:
        arguments = {f"x-{name}": value for name, value in queue.arguments.items()}
        with guarded(), self.pika.channel() as channel:
            channel.exchange_declare(EXCHANGE, durable=True)
            channel.queue_declare(queue.name, durable=not queue.is_exclusive, exclusive=queue.is_exclusive,
                                  arguments=arguments | ({} if queue.is_exclusive else {"x-queue-type": queue.kind}))
            channel.queue_bind(queue.name, EXCHANGE, queue.name)

    def publish(self, batch: Batch, is_queue: bool, key: str = "") -> None:
        properties = pika.BasicProperties(
            delivery_mode=None if batch.defaults else 2, priority=batch.priority or None,
            expiration=str(int(batch.ttl * 1000)) if batch.ttl else None,
            headers={name: value for name, value in (("tag", batch.tag), ("waybill-key", batch.key)) if value})
        channel = self.channel()
        with guarded():
            channel.confirm_delivery()
        for message in batch.messages:
            with guarded(), contextlib.suppress(pika.exceptions.NackError):
                channel.basic_publish(EXCHANGE if is_queue else "waybill.topics", key or batch.topic, batch.body(message),
                                      properties)
                batch.confirm(message)
        with guarded():
            channel.close()


def source_of(reading: Reading) -> str:
    return reading.topic if reading.group == QUEUE else f"{reading.topic}/{reading.group}"


class Holder:
    """With `subscribes` its prefetch is `reading.count`. Otherwise it gets that many messages, one by one."""

    def __init__(self, connection: Connection, reading: Reading, subscribes: bool, is_stream: bool) -> None:
        self.connection, self.reading, self.subscribes = connection, reading, subscribes or is_stream
        self.channel = connection.channel()
        self.last_tag = 0
        if self.subscribes:
            with guarded():
                self.channel.basic_qos(prefetch_count=reading.count)
                self.channel.basic_consume(source_of(reading), lambda _, *delivery: self.receive(*delivery),
                                           arguments={"x-stream-offset": "first"} if is_stream else None)
            self.poll()
        while not self.subscribes and len(reading.deliveries) < reading.count:
            with guarded():
                delivery, properties, body = self.channel.basic_get(source_of(reading))
            if not delivery:
                break
            self.receive(delivery, properties, body)

    def receive(self, delivery: Any, properties: Any, body: bytes) -> None:
        self.reading.receive(body, not (properties.headers or {}).get("x-delivery-count"))
        self.last_tag = delivery.delivery_tag

    def poll(self) -> None:
        before = -1
        while self.subscribes and before != self.last_tag:
            before = self.last_tag
            with guarded():
                self.connection.pika.sleep(0.1)
        if not self.channel.is_open:
            raise Refused("closed", "the channel is closed")

    def release(self) -> None:
        if self.reading.outcome == "disconnect":
            return self.connection.close()
        with guarded():
            if self.last_tag and self.reading.outcome == "ack":
                self.channel.basic_ack(self.last_tag, multiple=True)
            elif self.last_tag:
                self.channel.basic_nack(self.last_tag, multiple=True, requeue=self.reading.outcome == "requeue")
            self.channel.close()
        self.reading.answered = True
