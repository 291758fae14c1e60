#!/usr/bin/python3
"""A producer and a consumer of one durable queue, over AMQP, that go on through whatever happens to the nodes.

Both declare the queue on every connection, for ZooKeeper may have forgotten it. When the standard input ends, the producer
has one more message confirmed, and the consumer goes on until it has all. amqp_verdict.py reads what they write down.
It needs Debian's Python, which has pika.
"""
import argparse
import contextlib
import itertools
import os
import ssl
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pika  # type: ignore[import]

PREFETCH = 20
PAUSE = 0.3  # seconds before the next node is tried
HEARTBEAT = 4  # seconds: a node that hangs is left soon
ATTEMPTS = 100  # each broken connection costs what it held one, and a dead letter would count as lost


class Clients:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.record = os.open(options.record, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
        self.numbers = itertools.count(1)
        self.confirmed: set[str] = set()
        self.consumed: set[str] = set()
        self.is_ending = threading.Event()
        self.is_produced = threading.Event()

    def note(self, what: str, body: str) -> None:
        os.write(self.record, f"{what} {body}\n".encode())

    def parameters(self, server: str) -> Any:
        host, port = server.rsplit(":", 1)
        secret = self.options.secret_file.read_text().strip() if self.options.secret_file else "guest"
        tls = pika.SSLOptions(ssl.create_default_context(cafile=self.options.ca), host) if self.options.ca else None
        return pika.ConnectionParameters(host, int(port), credentials=pika.PlainCredentials(self.options.user, secret),
                                         ssl_options=tls, heartbeat=HEARTBEAT, socket_timeout=3, stack_timeout=5,
                                         blocked_connection_timeout=10)

    def on_any_node(self, work: Callable[[Any], bool], servers: list[str]) -> None:
        """Until `work`, which is given a channel, returns true."""
        for server in itertools.cycle(servers):
            connection = None
            try:
                connection = pika.BlockingConnection(self.parameters(server))
                channel = connection.channel()
                channel.queue_declare(self.options.queue, durable=True, arguments={
                    "x-queue-type": "quorum", "x-quorum-initial-group-size": len(servers), "x-delivery-limit": ATTEMPTS})
                if work(channel):
                    return
            except Exception as error:  # pika has no one class for what a connection can suffer
                print(f"{time.monotonic():.1f} {work.__name__} at {server}: {error!r}", file=sys.stderr, flush=True)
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
            channel.basic_publish("", self.options.queue, body, pika.BasicProperties(delivery_mode=2), mandatory=True)
            self.confirmed.add(body)
            self.note("confirmed", body)
            if is_last:
                self.is_produced.set()
                return True
            channel.connection.sleep(max(0, due - time.monotonic()))

    def consume(self, channel: Any) -> bool:
        channel.basic_qos(prefetch_count=PREFETCH)
        for delivery, _, body in channel.consume(self.options.queue, inactivity_timeout=0.5):
            if delivery:
                text = body.decode() if body.isdigit() else repr(body)
                self.note("consumed", text)
                self.consumed.add(text)
                channel.basic_ack(delivery.delivery_tag)
            elif self.is_produced.is_set() and self.confirmed <= self.consumed:
                return True
        print(f"{time.monotonic():.1f} the broker has cancelled the consumer", file=sys.stderr, flush=True)
        return False


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--servers", required=True, help="HOST:PORT of each node, with commas between")
    parser.add_argument("--queue", required=True)
    parser.add_argument("--record", type=Path, required=True, help="gets a line for each thing that happens to a message")
    parser.add_argument("--rate", type=float, default=50, help="messages a second at the most (%(default)s)")
    parser.add_argument("--ca", help="speak TLS, and trust this certificate")
    parser.add_argument("--user", default="guest")
    parser.add_argument("--secret-file", type=Path, help="the user's token (else the password is guest)")
    options = parser.parse_args()
    clients, servers = Clients(options), options.servers.split(",")
    threads = [threading.Thread(target=clients.on_any_node, args=each, daemon=True)
               for each in ((clients.produce, servers), (clients.consume, servers[::-1]))]
    for thread in threads:
        thread.start()
    sys.stdin.read()
    clients.is_ending.set()
    for thread in threads:
        thread.join()


if __name__ == "__main__":
    main()
