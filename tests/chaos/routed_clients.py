#!/usr/bin/python3
"""A producer whose messages reach two queues through exchanges and bindings, and a consumer of each queue.

    chaos-orders (topic) --#--> chaos-all (fanout) --> the first queue
                         --orders.N--> the second queue

Everything is declared once and never again, and no message is mandatory: the nodes alone must remember the routes. A new
binding N comes every few seconds, so any backup of ZooKeeper soon lacks the one in use. The record has each message once
for each queue. It needs Debian's Python, which has pika.
"""
import itertools
import time
from typing import Any

import pika  # type: ignore[import]

from amqp_clients import PAUSE, Clients, parse_options

EXCHANGE, FANOUT = "chaos-orders", "chaos-all"
BIND_EVERY = 2  # seconds


class RoutedClients(Clients):
    key = "orders.0"  # every node has confirmed its binding

    def prepare(self, channel: Any) -> None:
        pass

    def declare(self, channel: Any) -> bool:
        first, second = self.options.queue
        channel.exchange_declare(EXCHANGE, "topic", durable=True)
        channel.exchange_declare(FANOUT, "fanout", durable=True)
        channel.exchange_bind(FANOUT, EXCHANGE, "#")
        super().prepare(channel)
        channel.queue_bind(first, FANOUT)
        channel.queue_bind(second, EXCHANGE, self.key)
        return True

    def bind_further_keys(self) -> None:
        """A node that is cut off from ZooKeeper routes by the bindings that it knows, so a key is bound at every node."""
        for number in itertools.count(1):
            if self.is_ending.wait(BIND_EVERY):
                return
            try:
                for server in self.servers:
                    with pika.BlockingConnection(self.parameters(server)) as connection:
                        connection.channel().queue_bind(self.options.queue[1], EXCHANGE, f"orders.{number}")
                self.key = f"orders.{number}"
            except Exception as error:  # pika has no one class for what a connection can suffer
                self.log(f"binding orders.{number}: {error!r}")
                time.sleep(PAUSE)

    def publish(self, channel: Any, body: str) -> None:
        channel.basic_publish(EXCHANGE, self.key, body, pika.BasicProperties(delivery_mode=2))

    def name_in(self, queue: str, body: str) -> str:
        return f"{queue}:{body}"


def main() -> None:
    clients = RoutedClients(parse_options(__doc__))
    for server in clients.servers:
        clients.on_any_node("declare", clients.declare, [server])
    clients.run(clients.bind_further_keys)


if __name__ == "__main__":
    main()
