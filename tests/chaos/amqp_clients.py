#!/usr/bin/python3
"""A producer and a consumer of one durable queue, over AMQP, that go on through whatever happens to the nodes.

Both declare the queue on every connection, as most programs do. When the standard input ends, the producer
has one more message confirmed, and the consumer goes on until it has all. client_record.py judges what they write down.
It needs Debian's Python, which has pika.
"""
import argparse
import contextlib
import functools
import itertools
import ssl
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pika  # type: ignore[import]

from client_record import Record

PREFETCH = 20
PAUSE = 0.3  # seconds before the next node is tried
HEARTBEAT = 4  # seconds: a node that hangs is left soon
ATTEMPTS = 100  # each broken connection costs what it held one, and a dead letter would count as lost


class Clients:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.record = Record(options.record)
        self.servers: list[str] = options.servers.split(",")
        self.numbers = itertools.count(1)
        self.is_ending = threading.Event()
        self.is_produced = threading.Event()

    def log(self, text: str) -> None:
        print(f"{time.monotonic():.1f} {text}", file=sys.stderr, flush=True)

    def name_in(self, queue: str, body: str) -> str:
        """What the record calls a message."""
        return body

    def note(self, what: str, body: str) -> None:
        for queue in self.options.queue:
            self.record.note(what, self.name_in(queue, body))

    def prepare(self, channel: Any) -> None:
        """On every connection."""
        for queue in self.options.queue:
            channel.queue_declare(queue, durable=True, arguments={
                "x-queue-type": "quorum", "x-quorum-initial-group-size": len(self.servers), "x-delivery-limit": ATTEMPTS})

    def publish(self, channel: Any, body: str) -> None:
        channel.basic_publish("", self.options.queue[0], body, pika.BasicProperties(delivery_mode=2), mandatory=True)

    def parameters(self, server: str) -> Any:
        host, port = server.rsplit(":", 1)
        secret = self.options.secret_file.read_text().strip() if self.options.secret_file else "guest"
        tls = pika.SSLOptions(ssl.create_default_context(cafile=self.options.ca), host) if self.options.ca else None
        return pika.ConnectionParameters(host, int(port), credentials=pika.PlainCredentials(self.options.user, secret),
                                         ssl_options=tls, heartbeat=HEARTBEAT, socket_timeout=3, stack_timeout=5,
                                         blocked_connection_timeout=10)

    def on_any_node(self, name: str, work: Callable[[Any], bool], servers: list[str]) -> None:
        """Until `work`, which is given a channel, returns true."""
        for server in itertools.cycle(servers):
            connection = None
            try:
                connection = pika.BlockingConnection(self.parameters(server))
                channel = connection.channel()
                self.prepare(channel)
                if work(channel):
                    return
            except Exception as error:  # pika has no one class for what a connection can suffer
                self.log(f"{name} at {server}: {error!r}")
            finally:
                with contextlib.suppress(Exception):
                    if connection:
                        connection.close()
            time.sleep(PAUSE)

    def produce(self, channel: Any) -> bool:
        """A message that is refused, returned or not answered raises, and is not sent again."""
        channel.confirm_delivery()
        while True:
            is_last, due = self.is_ending.is_set(), time.monotonic() + 1 / self.options.rate
            body = str(next(self.numbers))
            self.note("sent", body)
            self.publish(channel, body)
            self.note("confirmed", body)
            if is_last:
                self.is_produced.set()
                return True
            channel.connection.sleep(max(0, due - time.monotonic()))

    def consume(self, queue: str, channel: Any) -> bool:
        channel.basic_qos(prefetch_count=PREFETCH)
        for delivery, _, body in channel.consume(queue, inactivity_timeout=0.5):
            if delivery:
                self.record.note("consumed", self.name_in(queue, body.decode() if body.isdigit() else repr(body)))
                channel.basic_ack(delivery.delivery_tag)
            elif self.is_produced.is_set() and self.record.has_consumed_all():
                return True
        self.log(f"the broker has cancelled the consumer of {queue}")
        return False

    def run(self, *beside: Callable[[], None]) -> None:
        """Until the standard input has ended and all is consumed. Nobody waits for `beside`."""
        work = [("produce", self.produce, self.servers),
                *((f"consume {queue}", functools.partial(self.consume, queue), self.servers[::-1])
                  for queue in self.options.queue)]
        threads = [threading.Thread(target=self.on_any_node, args=each, daemon=True) for each in work]
        threads += [threading.Thread(target=each, daemon=True) for each in beside]
        for thread in threads:
            thread.start()
        sys.stdin.read()
        self.is_ending.set()
        for thread in threads[:len(work)]:
            thread.join()


def parse_options(about: str | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=about, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--servers", required=True, help="HOST:PORT of each node, with commas between")
    parser.add_argument("--queue", nargs="+", required=True)
    parser.add_argument("--record", type=Path, required=True, help="gets a line for each thing that happens to a message")
    parser.add_argument("--rate", type=float, default=50, help="messages a second at the most (%(default)s)")
    parser.add_argument("--ca", help="speak TLS, and trust this certificate")
    parser.add_argument("--user", default="guest")
    parser.add_argument("--secret-file", type=Path, help="the user's token (else the password is guest)")
    return parser.parse_args()


if __name__ == "__main__":
    Clients(parse_options(__doc__)).run()
