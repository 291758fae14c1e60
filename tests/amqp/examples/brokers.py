"""What the examples run on: three nodes of which one is killed, or a broker that somebody else runs."""
import json
from typing import Protocol

import pika  # type: ignore[import]

from support.checks import must, say, until
from support.cluster import Cluster


class Broker(Protocol):
    def urls(self, queue: str = "") -> list[str]:
        """One for each node. That of the node that leads `queue` is the first."""

    def command_line(self) -> dict[str, str]:
        """The environment in which `waybill` reaches it; nothing: it is not to be reached so."""

    def kill_leader(self, queue: str) -> None:
        """Returns when that node is dead."""

    def audit(self) -> None:
        """Ends the test unless the books balance."""


class ThreeNodes:
    """A killed node is started again."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def partition(self, queue: str) -> dict:
        return self.cluster.objects("topic", "describe", queue)[0]["partitions"][0]

    def urls(self, queue: str = "") -> list[str]:
        leader = self.partition(queue)["leader"] if queue else None
        addresses = self.cluster.addresses("amqp")
        return [f"amqp://guest:guest@{addresses[name]}" for name in sorted(addresses, key=lambda name: name != leader)]

    def command_line(self) -> dict[str, str]:
        return {"WAYBILL_SERVERS": self.cluster.environment["WAYBILL_SERVERS"]}

    def kill_leader(self, queue: str) -> None:
        leader = self.partition(queue)["leader"]
        self.cluster.kill(leader)
        say(f"  node {leader}, which led {queue}, is killed")
        until("another node leads", lambda: self.partition(queue)["leader"] not in (leader, "", None))
        self.cluster.start(leader)

    def audit(self) -> None:
        self.cluster.await_in_sync()
        until("waybill audit ends with 0", self.is_audited)
        say("  the books balance")

    def is_audited(self) -> bool:
        """A queue that deletes itself meanwhile is not audited. Books that differ get no second chance."""
        status, said = self.cluster.try_call("audit", "--json")
        books = [json.loads(line) for line in said.splitlines() if line.startswith("{")]
        must("the books balance", all(each.get("balances") is not False for each in books), said)
        return status == 0


class Given:
    """Any broker of AMQP 0-9-1. Nothing is done to it."""

    def __init__(self, urls: str) -> None:
        self.given = urls.split(",")

    def urls(self, queue: str = "") -> list[str]:
        return self.given

    def command_line(self) -> dict[str, str]:
        return {}

    def kill_leader(self, queue: str) -> None:
        pass

    def audit(self) -> None:
        pass


def imitate_topic(url: str, topic: str, group: str) -> None:
    """Gives a broker without `waybill.topics` an exchange and a queue that act as a topic and its group do."""
    with pika.BlockingConnection(pika.URLParameters(url)) as connection:
        try:
            connection.channel().exchange_declare("waybill.topics", passive=True)
        except pika.exceptions.ChannelClosedByBroker:
            channel = connection.channel()
            channel.exchange_declare("waybill.topics", durable=True)
            channel.queue_declare(f"{topic}/{group}", durable=True)
            channel.queue_bind(f"{topic}/{group}", "waybill.topics", topic)
