#!/usr/bin/python3
"""What a cluster tells Kafka clients about itself, while nodes die and ZooKeeper is away or loses its data."""
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from raw_client import RawClient, batch

from support.checks import TIMEOUT, must, say, until
from support.cluster import a_cluster
from support.kafka_brokers import Cluster, audit_passes, create_topic
from support.programs import parse_bin
from support.zookeeper import ZOOKEEPER


def metadata(address: str, *topics: str) -> Any:
    """None: the node is not ready."""
    try:
        with RawClient(address) as client:
            return client.metadata(*topics)
    except ConnectionError:
        return None


def await_brokers(cluster: Cluster, cluster_id: str, numbers: str = "123") -> None:
    expected = {int(each): cluster.nodes[each].kafka for each in numbers}
    for address in expected.values():
        until(f"{address} names the cluster and the brokers {numbers}", lambda: (
            (found := metadata(address)) and found.cluster_id == cluster_id
            and {number: f"{host}:{port}" for number, host, port, _ in found.brokers} == expected))


def produce_everywhere(cluster: Cluster, producers: list[int]) -> None:
    """A new producer at each node. `producers` has the ids of all earlier ones."""
    outcomes = []
    for address in cluster.addresses("kafka").values():
        with RawClient(address) as client:
            producers.append(client.producer_id())
            outcomes.append(client.produce("orders", batch(b"x", producers[-1], 0, 0)))
    must("no producer id comes twice", len(set(producers)) == len(producers), producers)
    must("only the leader takes a batch", sorted(outcomes) == [(0, len(producers) // 3 - 1), (6, -1), (6, -1)], outcomes)


def race_for_a_new_topic(cluster: Cluster, topic: str) -> None:
    """All nodes are asked to create it, while a connection to each produces to it without a pause."""
    stored: list[int] = []

    def produce(address: str) -> None:
        deadline = time.monotonic() + TIMEOUT
        with RawClient(address) as client:
            while not stored and time.monotonic() < deadline:
                code, offset = client.produce(topic, batch(b"first"))
                must("a refusal is retriable", code in (0, 3, 6), code)
                if code == 0:
                    stored.append(offset)

    with ThreadPoolExecutor(6) as pool:
        producers = pool.map(produce, cluster.addresses("kafka").values())
        for answer in pool.map(lambda address: metadata(address, topic), cluster.addresses("kafka").values()):
            code, *_, partitions = answer.topics[0]
            must("the topic has its partition, or is not ready", (code, len(partitions)) in ((0, 1), (5, 0)), answer)
        list(producers)
    must("the leader's connection gets through", stored == [0], stored)


def main() -> None:
    with a_cluster(parse_bin(__doc__)) as cluster:
        first = cluster.nodes["1"].kafka
        cluster_id = until("a node answers", lambda: metadata(first)).cluster_id
        await_brokers(cluster, cluster_id)
        create_topic(cluster.kafka, "orders")
        for address in cluster.addresses("kafka").values():
            until("three replicas are in sync", lambda: any(
                sorted(each[3]) == sorted(each[4]) == [1, 2, 3] for each in metadata(address, "orders").topics[0][-1]))
        producers: list[int] = []
        produce_everywhere(cluster, producers)

        say("clients race for new topics")
        for number in range(6):
            race_for_a_new_topic(cluster, f"raced-{number}")

        say("ZooKeeper is away")
        cluster.kill(ZOOKEEPER)
        await_brokers(cluster, cluster_id)
        produce_everywhere(cluster, producers)

        say("it comes back empty")
        cluster.replace_zookeeper()
        until("a topic can be created", lambda: metadata(first, "later").topics[0][0] == 0)
        await_brokers(cluster, cluster_id)
        cluster.await_in_sync()
        produce_everywhere(cluster, producers)

        say("all start again, and ZooKeeper is empty")
        cluster.kill(*"123", ZOOKEEPER)
        cluster.replace_zookeeper()
        for each in "321":
            cluster.start(each)
        await_brokers(cluster, cluster_id)
        ((_, _, _, found),) = metadata(first, "orders").topics
        must("no empty topic takes the name of the lost one", all((each[0], each[2]) == (5, -1) for each in found), found)
        until("it is adopted", lambda: cluster.try_call("cluster", "adopt", "--yes")[0] == 0)
        leader = cluster.leader("orders")
        produce_everywhere(cluster, producers)
        audit_passes(cluster)

        say("the followers die")
        cluster.kill(*"123".replace(leader, ""))
        with RawClient(cluster.nodes[leader].kafka) as client:
            found = client.produce("orders", batch(b"x"), timeout_ms=1000)
        must("the leader alone confirms nothing", found in ((7, -1), (6, -1)), found)
        await_brokers(cluster, cluster_id, leader)


if __name__ == "__main__":
    main()
