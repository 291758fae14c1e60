#!/usr/bin/python3
"""A topic grows from 2 to 4 to 16 partitions under traffic on all protocols, while leaders are killed and ZooKeeper is
rolled back. Nothing may be missing or stored twice, and an ordered group keeps each key's order."""
import argparse
import collections
import contextlib
import subprocess
import sys
from pathlib import Path
from typing import Any

import confluent_kafka  # type: ignore[import]
import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from protocol_traffic import PAUSE, TOPIC, Client, post  # noqa: E402
from release_samples import channel_to  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster, a_cluster  # noqa: E402
from support.kafka_brokers import audit_passes, consumer  # noqa: E402
from support.processes import launch  # noqa: E402

KEYS = 23  # of each producer


def next_message(client: Client, name: str) -> tuple[str, str]:
    """@returns the key and the body"""
    key = f"{name}-{len(client.bodies) % KEYS}"
    return key, f"{key}\t{len(client.bodies)}"


def publish_http(client: Client, address: str) -> None:
    key, body = next_message(client, "http")
    post(address, f"messages?key={key}", body, key=f"request-{len(client.bodies)}")
    client.bodies.append(body)


def publish_amqp(client: Client, address: str) -> None:
    with channel_to(address) as channel:
        while not client.is_ending.wait(PAUSE):
            key, body = next_message(client, "amqp")
            channel.basic_publish("waybill.topics", TOPIC, body, pika.BasicProperties(headers={"waybill-key": key}))
            client.bodies.append(body)


def publish_kafka(client: Client, address: str) -> None:
    def report(error: Any, record: Any) -> None:
        must("librdkafka delivers", not error, error)
        client.bodies.append(record.value().decode())

    producer = confluent_kafka.Producer({"bootstrap.servers": address, "enable.idempotence": True, "log_level": 0})
    while not client.is_ending.wait(PAUSE):
        key, body = next_message(client, "kafka")
        producer.produce(TOPIC, body, key, on_delivery=report)
        producer.flush()


class Scene:
    def __init__(self, cluster: Cluster, programs: dict[str, Path]) -> None:
        self.cluster = cluster
        cluster.call("topic", "create", TOPIC, "--partitions=2", "--keep=1h")
        cluster.call("group", "set", TOPIC, "idle")
        cluster.call("group", "set", TOPIC, "reports", "--kind=offsets")
        self.clients = [Client(list(cluster.addresses("http").values()), publish_http),
                        Client(list(cluster.addresses("amqp").values()), publish_amqp), Client([cluster.kafka], publish_kafka)]
        self.publishers: list[Any] = []
        self.consumers: dict[str, Any] = {}
        for name, program in programs.items():
            self.add_native(name, program)

    def add_native(self, name: str, program: Path) -> None:
        """A producer that does not wait for its confirms, and a consumer of the ordered group `name`."""
        def feed(client: Client, _: str) -> None:
            for _each in range(3):
                client.bodies.append(next_message(client, name)[1])
                print(client.bodies[-1], file=publisher.stdin, flush=True)

        self.cluster.call("group", "set", TOPIC, name, "--ordered", "--attempts=100", "--delay=10ms")
        publisher = launch([program, "publish", TOPIC, "--key-field=1", "--attempts=1000", "--retry-interval=200ms"],
                           env=self.cluster.environment, stdin=subprocess.PIPE, text=True)
        self.publishers.append(publisher)
        self.clients.append(Client([""], feed))
        with open(self.cluster.work / f"{name}.consumed", "w") as output:
            self.consumers[name] = launch([program, "consume", TOPIC, "-g", name], env=self.cluster.environment, stdout=output)

    def goes_on(self) -> None:
        for client, before in [(each, each.confirmed()) for each in self.clients]:
            until("each producer goes on", lambda: client.confirmed() > before + 2 * KEYS, details=lambda: client.last_error)

    def grow_and_kill(self, count: int, parent: int) -> None:
        leader = self.cluster.leader(TOPIC, parent)
        until("the topic grows", lambda: self.cluster.try_call("topic", "set", TOPIC, f"-p{count}", "--grace=2s")[0] == 0)
        self.cluster.kill(leader)
        self.cluster.start(leader)
        self.await_count(count)

    def await_count(self, count: int) -> None:
        def is_served() -> bool:
            self.cluster.try_call("--timeout=5s", "cluster", "adopt", "--yes")
            return (f'"partitions":{count},' in self.cluster.zookeeper.get(f"topics/{TOPIC}") and
                    self.cluster.try_call("partition", "list", "--json")[1].count('"leading"') == count)
        until(f"{count} partitions are served", is_served, details=lambda: self.cluster.try_call("partition", "list"))
        self.goes_on()

    def end_traffic(self) -> set[str]:
        for client in self.clients:
            client.end()
        for publisher in self.publishers:
            publisher.stdin.close()
            must("every native message is confirmed", publisher.wait() == 0)
        return {body for client in self.clients for body in client.bodies}

    def check_order(self, group: str, confirmed: set[str]) -> None:
        def lines() -> list[str]:
            return (self.cluster.work / f"{group}.consumed").read_text().splitlines()
        until("the ordered group gets everything", lambda: confirmed <= set(lines()),
              details=lambda: self.cluster.try_call("group", "why", TOPIC, group))
        self.consumers[group].terminate()
        self.consumers[group].wait()
        last: dict[str, int] = {}
        for key, number in (line.split("\t") for line in lines() if not line.startswith(("amqp", "kafka"))):
            must(f"{key} is in order", int(number) >= last.get(key, 0), (number, last.get(key)))
            last[key] = int(number)

    def check_idle_groups(self, confirmed: set[str]) -> None:
        self.cluster.await_in_sync()
        total = sum(each["next_offset"] for each in self.cluster.objects("topic", "describe", TOPIC)[0]["partitions"])
        stored = self.cluster.objects("consume", TOPIC, "-g", "idle", f"--max={total}")
        times = collections.Counter(each["body"] for each in stored)
        must("the idle group gets everything", confirmed <= times.keys(), confirmed - times.keys())
        twice = [body for body, count in times.items() if count > 1 and not body.startswith("amqp")]
        must("nothing is stored twice", not twice, twice)
        in_newest = {each["body"] for each in stored if int(each["id"].split("/")[1]) >= 4}
        must("all protocols use the new partitions",
             {each.split("-")[0] for each in in_newest} >= {"native", "http", "amqp", "kafka"})
        with contextlib.closing(consumer(self.cluster.kafka, "reports", {"auto.offset.reset": "latest"})) as member:
            def has_all() -> bool:
                in_newest.difference_update(each.value().decode() for each in member.consume(1000, 0.2))
                return not in_newest
            member.subscribe([TOPIC])
            until("a Kafka group that starts at the end gets the new partitions whole", has_all)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    parser.add_argument("--previous", type=Path, help="that of an earlier release, whose command also publishes and consumes")
    options = parser.parse_args()
    programs = {name: apps / "waybill" / "waybill" for name, apps in (("native", options.bin), ("old", options.previous)) if apps}
    with a_cluster(options.bin) as cluster:
        scene = Scene(cluster, programs)
        scene.goes_on()
        scene.grow_and_kill(4, parent=0)
        cluster.await_in_sync()
        cluster.zookeeper.back_up("four")
        scene.grow_and_kill(16, parent=3)
        cluster.replace_zookeeper("four")
        scene.await_count(16)
        confirmed = scene.end_traffic()
        for group in programs:
            scene.check_order(group, confirmed)
        scene.check_idle_groups(confirmed)
        audit_passes(cluster)
        say(f"{len(confirmed):,} messages: none is missing, and no key is out of order")


if __name__ == "__main__":
    main()
