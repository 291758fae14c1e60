#!/usr/bin/python3
"""A node in a minority that is cut off gives up its groups and sends its clients away, until the network is back.

It needs root, for network namespaces.
"""
import contextlib
import itertools
import sys
from typing import Any

from confluent_kafka import Producer  # type: ignore[import]

from group_clients import Member, await_shares
from starting import Cluster, start_brokers
from support.checks import must, say, until
from support.cluster import work_folder
from support.kafka_brokers import audit_passes, try_commit
from support.network import Namespaces
from support.programs import Node, parse_bin
from support.zookeeper import ZOOKEEPER
from wire_client import (API_VERSIONS, HEARTBEAT, METADATA, NOT_COORDINATOR, WireClient, WireMember, coordinator_of, try_call)

PARTITIONS = 3


class Traffic:
    """A producer and a member, which keep their connections."""

    def __init__(self, address: str, member: Member) -> None:
        self.producer = Producer({"bootstrap.servers": address, "enable.idempotence": True, "log_level": 0,
                                  "reconnect.backoff.max.ms": 500})
        self.member = member
        self.rounds = 0

    def goes_on(self) -> None:
        """A record in each partition is confirmed, read and committed."""
        reports: list[Any] = []
        for partition in range(PARTITIONS):
            self.producer.produce(self.member.topic, b"x", partition=partition,
                                  on_delivery=lambda error, record: reports.append((error, record.offset())))
        until("the records are answered", lambda: self.member.poll() and self.producer.flush(0.1) == 0, details=lambda: reports)
        must("each is stored once", reports == [(None, self.rounds)] * PARTITIONS, reports)
        until("the member reads them", lambda: {(each, self.rounds) for each in range(PARTITIONS)} <= {*self.member.poll().read},
              details=lambda: (self.member.read, self.member.errors))
        self.rounds += 1
        until("it commits", lambda: try_commit(self.member.poll().client, self.member.topic, [*range(PARTITIONS)], self.rounds))


def group_on(node: Node, prefix: str) -> str:
    return next(group for n in itertools.count() if coordinator_of(node.kafka, group := f"{prefix}-{n}") == node.kafka)


def check_sends_clients_away(node: Node, idle: WireClient, watcher: WireMember, loses_lease: bool) -> None:
    """A node without a lease also closes the connections that ask for nothing."""
    until("the node closes new connections", lambda: not try_call(node.kafka, API_VERSIONS, 0))
    with contextlib.suppress(ConnectionError) if loses_lease else contextlib.nullcontext():
        until("it gives up its groups", lambda: watcher.call(HEARTBEAT, 0, **watcher.identity).error == NOT_COORDINATOR)
    if not loses_lease:
        idle.send_request(METADATA, 4, topics=[])
    must("it closes a connection, at the latest when that asks for Metadata", idle.is_closed())


def check_native_clients_go_on(cluster: Cluster, topic: str, ordered: list[Node]) -> None:
    """They try the nodes in that order. Each node has led one partition."""
    servers = ",".join(each.address for each in ordered)
    lines = [f"{number:03}" for number in range(100)]
    cluster.call("--server", servers, "publish", topic, "--key-field", "1", lines=lines)
    found = cluster.call("--server", servers, "consume", topic, "--group", "native", "--max", str(len(lines))).split()
    must("a native consumer gets each message", sorted(found) == lines, found)


def clients_leave_the_largest_minority(cluster: Cluster, topic: str, also_from: list[str]) -> None:
    size = len(cluster.nodes)
    cluster.call("topic", "create", topic, "--partitions", str(PARTITIONS), "--replicas", str(size), "--keep", "1h")
    cluster.call("topic", "create", f"{topic}-native", "--partitions", str(size), "--replicas", str(size))
    leader = cluster.leader(topic)
    names = sorted(cluster.nodes, key=lambda name: name != leader)
    ordered = [cluster.nodes[name] for name in names]
    node, others = ordered[0], ordered[size // 2:]
    group, watched = group_on(node, f"{topic}-billing"), group_on(node, f"{topic}-watch")
    with Member(cluster.kafka, group, topic) as member, WireClient(node.kafka) as idle, \
            WireMember(node.kafka, watched, [topic]) as watcher, contextlib.ExitStack() as cleanup:
        await_shares(PARTITIONS, member)
        must("a member of another group joins", watcher.join_alone() == 0)
        idle.metadata(topic)
        traffic = Traffic(cluster.kafka, member)
        traffic.goes_on()
        for name in names[:size // 2]:
            cleanup.callback(cluster.heal, name)
            cluster.network.cut(name, [*names[size // 2:], *also_from], ["in", "out"])
        check_sends_clients_away(node, idle, watcher, ZOOKEEPER in also_from)
        for other in others:
            until("another node takes the group",
                  lambda: coordinator_of(other.kafka, watched) in [each.kafka for each in others])
        until("it knows the member", lambda: (found := try_call(
            coordinator_of(others[0].kafka, watched), HEARTBEAT, 0, **watcher.identity)) and found.error == 0)
        traffic.goes_on()
        check_native_clients_go_on(cluster, f"{topic}-native", ordered)
        cleanup.close()
        start_brokers(cluster)
        cluster.leader(topic)
        traffic.goes_on()
        with WireClient(node.kafka) as client:
            must("the node coordinates groups again", client.commit(group_on(node, f"{topic}-later"), topic, 1) == 0)
    audit_passes(cluster)


def main() -> None:
    binaries = parse_bin(__doc__)
    if why_not := Namespaces.why_not():
        sys.exit(f"SKIPPED: {why_not}")
    for size in 3, 5:
        with work_folder() as work, contextlib.closing(Namespaces([*"12345"[:size], ZOOKEEPER])) as network, \
                Cluster(binaries, work, size, "--net.allow-insecure=true", network=network) as cluster:
            start_brokers(cluster)
            say(f"{size // 2} of {size} nodes lose the others and ZooKeeper")
            clients_leave_the_largest_minority(cluster, "orders", [ZOOKEEPER])
            if size == 3:
                say("a node loses only its peers")
                clients_leave_the_largest_minority(cluster, "mails", [])


if __name__ == "__main__":
    main()
