#!/usr/bin/python3
"""A node in a minority that is cut off gives up its groups and sends its clients away, until the network is back.

It needs root, and runs in a network namespace of its own.
"""
import contextlib
import itertools
import os
import sys
from typing import Any

from confluent_kafka import Producer  # type: ignore[import]

from group_clients import Member, await_shares
from own_cluster import ClusterNode, OwnCluster, own_cluster
from support.checks import must, say, until
from support.kafka_brokers import audit_passes, try_commit
from support.programs import parse_bin, run
from wire_client import (API_VERSIONS, HEARTBEAT, METADATA, NOT_COORDINATOR, WireClient, WireMember, coordinator_of, try_call)

INSIDE = "WAYBILL_OWN_NETWORK"
PARTITIONS = 3


def mark_of(node: ClusterNode) -> int:
    return 61_000 + int(node.name)


def mark_connections(node: ClusterNode) -> None:
    """All share 127.0.0.1, so the connections that a node opens are known by the group id of its process."""
    mark = mark_of(node)
    node.command[:0] = ["setpriv", f"--regid={mark}", "--clear-groups"]
    run("iptables", "-A", "OUTPUT", "-m", "owner", "--gid-owner", mark, "-m", "conntrack", "--ctstate", "NEW",
        "-j", "CONNMARK", "--set-mark", mark)


def cut(node: ClusterNode, port: int) -> None:
    """Drops the packets of the node's connections to that port, in both directions."""
    run("iptables", "-A", "INPUT", "-p", "tcp", "-m", "connmark", "--mark", mark_of(node),
        "-m", "conntrack", "--ctorigdstport", port, "-j", "DROP")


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


def group_on(node: ClusterNode, prefix: str) -> str:
    return next(group for n in itertools.count() if coordinator_of(node.address, group := f"{prefix}-{n}") == node.address)


def check_sends_clients_away(node: ClusterNode, idle: WireClient, watcher: WireMember) -> None:
    until("the node closes new connections", lambda: not try_call(node.address, API_VERSIONS, 0))
    until("it gives up its groups", lambda: watcher.call(HEARTBEAT, 0, **watcher.identity).error == NOT_COORDINATOR)
    idle.send_request(METADATA, 4, topics=[])
    must("it closes a connection that asks for Metadata", idle.is_closed())


def check_native_clients_go_on(cluster: OwnCluster, topic: str, ordered: list[ClusterNode]) -> None:
    """They try the nodes in that order. Each node has led one partition."""
    servers = ",".join(f"127.0.0.1:{each.port}" for each in ordered)
    lines = [f"{number:03}" for number in range(100)]
    cluster.call("--server", servers, "publish", topic, "--key-field", "1", lines=lines)
    found = cluster.call("--server", servers, "consume", topic, "--group", "native", "--max", str(len(lines))).split()
    must("a native consumer gets each message", sorted(found) == lines, found)


def clients_leave_the_largest_minority(cluster: OwnCluster, topic: str, further_ports: list[int]) -> None:
    size = len(cluster.nodes)
    cluster.call("topic", "create", topic, "--partitions", str(PARTITIONS), "--replicas", str(size), "--keep", "1h")
    cluster.call("topic", "create", f"{topic}-native", "--partitions", str(size), "--replicas", str(size))
    node = cluster.leader(topic)
    ordered = sorted(cluster.nodes, key=lambda each: each is not node)
    minority, others = ordered[:size // 2], ordered[size // 2:]
    group, watched = group_on(node, f"{topic}-billing"), group_on(node, f"{topic}-watch")
    with Member(cluster.address, group, topic) as member, WireClient(node.address) as idle, \
            WireMember(node.address, watched, [topic]) as watcher, contextlib.ExitStack() as cleanup:
        cleanup.callback(run, "iptables", "-F", "INPUT")
        await_shares(PARTITIONS, member)
        must("a member of another group joins", watcher.join_alone() == 0)
        idle.metadata(topic)
        traffic = Traffic(cluster.address, member)
        traffic.goes_on()
        for inside, other in itertools.product(minority, others):
            cut(inside, other.peer_port)
            cut(other, inside.peer_port)
        for inside, port in itertools.product(minority, further_ports):
            cut(inside, port)
        check_sends_clients_away(node, idle, watcher)
        for other in others:
            until("another node takes the group",
                  lambda: coordinator_of(other.address, watched) in [each.address for each in others])
        until("it knows the member", lambda: (found := try_call(
            coordinator_of(others[0].address, watched), HEARTBEAT, 0, **watcher.identity)) and found.error == 0)
        traffic.goes_on()
        check_native_clients_go_on(cluster, f"{topic}-native", ordered)
        cleanup.close()
        cluster.start()  # it waits until each node serves and lists all
        cluster.leader(topic)
        traffic.goes_on()
        with WireClient(node.address) as client:
            must("the node coordinates groups again", client.commit(group_on(node, f"{topic}-later"), topic, 1) == 0)
    audit_passes(cluster)


def main() -> None:
    binaries = parse_bin(__doc__)
    if os.geteuid() != 0:
        sys.exit("SKIPPED: only root makes network namespaces")
    if INSIDE not in os.environ:
        os.execvpe("unshare", ["unshare", "--net", sys.executable, *sys.argv], {**os.environ, INSIDE: "1"})
    run("ip", "link", "set", "lo", "up")
    for size in 3, 5:
        with own_cluster(binaries, size) as cluster:
            for node in cluster.nodes:
                mark_connections(node)
            cluster.start()
            say(f"{size // 2} of {size} nodes lose the others and ZooKeeper")
            clients_leave_the_largest_minority(cluster, "orders", [cluster.zookeeper.port])
            if size == 3:
                say("a node loses only its peers")
                clients_leave_the_largest_minority(cluster, "mails", [])
        run("iptables", "-F", "OUTPUT")


if __name__ == "__main__":
    main()
