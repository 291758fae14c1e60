#!/usr/bin/python3
"""A binding or a revocation that was answered holds on every node, while each loses ZooKeeper, its peers, or both. Needs root.

Example: tests/system/changes_test.py --bin build/release/apps --pairs 20000 --every-node
"""
import argparse
import collections
import concurrent.futures
import contextlib
import itertools
import re
import sys
import threading
import urllib.error
import urllib.request
from pathlib import Path

import pika

from support.checks import must, say, until
from support.cluster import Cluster, work_folder
from support.network import Namespaces
from support.programs import ask_http, in_one_line
from support.seeds import seeded_random
from support.zookeeper import ZOOKEEPER

NODES = "123"
CLIENTS = 6
REFUSED = (pika.exceptions.AMQPError, OSError)


def open_channel(cluster, node, user="guest", secret="guest"):
    host, port = cluster.nodes[node].amqp.rsplit(":", 1)
    channel = pika.BlockingConnection(pika.ConnectionParameters(
        host, int(port), credentials=pika.PlainCredentials(user, secret), heartbeat=0, stack_timeout=60)).channel()
    channel.confirm_delivery()
    return channel


def own_queue(channel):
    """It is in its node's memory, so even a node that is cut off could confirm a message for it."""
    return channel.queue_declare("", exclusive=True, arguments={"x-max-length": 1}).method.queue


class Client:
    """Binds its queue at one node, and publishes at another, where an older binding matches too."""

    def __init__(self, cluster, number):
        self.cluster, self.queue = cluster, f"billing-{number}"
        self.random = seeded_random(number)
        self.numbers = itertools.count()
        self.channels = {}
        self.confirmed = set()
        self.pairs = collections.Counter()  # by the node that confirmed
        self.channel("1").queue_declare(self.queue, durable=True)

    def channel(self, node):
        if node not in self.channels:
            channel = open_channel(self.cluster, node)
            channel.queue_bind(own_queue(channel), "amq.topic", f"{self.queue}.{node}.*")
            self.channels[node] = channel
        return self.channels[node]

    def reconnect(self, node):
        with contextlib.suppress(*REFUSED):
            return self.channel(node).queue_declare(self.queue, passive=True)
        self.channels.pop(node, None)

    def connect_all(self):
        return all([self.reconnect(node) for node in NODES])

    def pair(self, binders):
        """Any other node than the binders is left out once it has ended its connection."""
        binder = self.random.choice([each for each in binders if each in self.channels])
        publisher = self.random.choice([each for each in self.channels if each != binder])
        key = f"{self.queue}.{publisher}.{next(self.numbers)}"
        node = binder
        try:
            self.channels[node].queue_bind(self.queue, "amq.topic", key)
            node = publisher
            self.channels[node].basic_publish("amq.topic", key, key, mandatory=True)
        except pika.exceptions.NackError:
            return
        except REFUSED as error:
            del self.channels[node]
            if node in binders:
                until(f"node {node} serves again after {error!r}", lambda: self.reconnect(node))
            return
        self.confirmed.add(key)
        self.pairs[publisher] += 1

    def run(self, binders, is_over):
        while not is_over.is_set():
            self.pair(binders)

    def missing(self):
        channel, found = self.channel("1"), set()
        count = channel.queue_declare(self.queue, passive=True).method.message_count
        found.update(body.decode() for _, _, body in itertools.islice(channel.consume(self.queue, auto_ack=True), count))
        return self.confirmed - found


class User:
    """It has a connection to every node."""

    def __init__(self, cluster, name):
        self.cluster, self.name = cluster, name
        self.token = re.findall(r"wb_\w+", cluster.call("user", "add", name, "--administer", "--token"))[0]
        self.file = cluster.work / f"{name}.token"
        self.file.touch(0o600)
        self.file.write_text(self.token)
        self.channels = {node: open_channel(cluster, node, name, self.token) for node in NODES}
        self.queues = {node: own_queue(channel) for node, channel in self.channels.items()}

    def served_by(self, node):
        """@returns the ways in which the node serves the user"""
        ways = []
        with contextlib.suppress(*REFUSED):
            self.channels[node].basic_publish("", self.queues[node], "x")
            ways.append("an open connection")
        with contextlib.suppress(*REFUSED):
            open_channel(self.cluster, node, self.name, self.token).connection.close()
            ways.append("AMQP")
        with contextlib.suppress(urllib.error.HTTPError):
            urllib.request.urlopen(urllib.request.Request(f"http://{self.cluster.nodes[node].http}/v1/session",
                                                          headers={"Authorization": f"Bearer {self.token}"}), timeout=60).close()
            ways.append("HTTP")
        return ways

    def remove_at(self, node, others):
        self.cluster.nodes[node].waybill.call("user", "remove", self.name, "--yes")
        for each in others:
            must(f"node {each} does not serve a removed user", not (ways := self.served_by(each)), ways)
        for each in others:
            must(f"nor its command line at node {each}",
                 self.cluster.nodes[each].waybill.try_call("--timeout=1s", "--secret-file", self.file, "user", "list")[0] != 0)


def await_health(cluster, clients):
    for node in cluster.nodes.values():
        until(f"{node.name} is ready", lambda: ask_http(node.http, "/health/ready")[0] == 200)
    cluster.await_in_sync()
    for each in clients:
        until("a client reaches every node", each.connect_all)


def under_fault(cluster, clients, victim, lost, pairs):
    """The fault begins while the clients work."""
    await_health(cluster, clients)
    user = User(cluster, f"shop-{victim}-{len(lost)}-{ZOOKEEPER in lost}".lower())
    healthy = [each for each in NODES if each != victim or not lost]
    is_over = threading.Event()

    def await_pairs(more, nodes=NODES):
        def count():
            for each in running:
                if each.done():
                    each.result()
            return sum(each.pairs[node] for each in clients for node in nodes)
        wanted = count() + more
        until(f"{more} more pairs are confirmed", lambda: count() >= wanted, 600)

    with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
        running = [pool.submit(each.run, healthy, is_over) for each in clients]
        try:
            await_pairs(pairs // 2)
            cluster.network.cut(victim, lost, ["in", "out"])
            user.remove_at(healthy[0], [victim, *healthy])
            if lost == [ZOOKEEPER]:
                await_pairs(10, victim)
            elif ZOOKEEPER in lost:
                must("the node is not ready", ask_http(cluster.nodes[victim].http, "/health/ready")[0] == 503)
                until("it raises an alarm", lambda: "ALARM node-outdated" in cluster.nodes[victim].log.read_text())
            # With only ZooKeeper the node keeps its lease, and each change waits for that.
            await_pairs(pairs // 2 if ZOOKEEPER in lost or not lost else 2)
        finally:
            is_over.set()
            cluster.heal(victim)
    for each in running:
        each.result()


def logins_and_traffic_go_on_without_zookeeper(cluster, clients):
    await_health(cluster, clients)
    user = User(cluster, "steady")
    cluster.kill(ZOOKEEPER)
    for node in cluster.nodes.values():
        until("a session timeout has passed", lambda: "coordinator-lost" in node.waybill.try_call("alarms")[1])
    for node in NODES:
        must(f"node {node} serves", len(ways := user.served_by(node)) == 3, ways)
    cluster.start(ZOOKEEPER)


def a_hung_node_serves_no_removed_user(cluster, clients):
    await_health(cluster, clients)
    user = User(cluster, "hasty")
    cluster.pause("3")
    user.remove_at("1", "12")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        ways = pool.submit(user.served_by, "3")
        cluster.resume("3")
        must("the node does not serve it when it wakes", not ways.result(), ways.result())


def a_change_without_most_nodes_names_them(cluster):
    cluster.call("user", "add", "leaving", "--token")
    cluster.kill("2", "3")
    status, said = cluster.nodes["1"].waybill.try_call("user", "remove", "leaving", "--yes")
    must("the removal fails, and says where", status == 1 and "without it: 2, 3." in in_one_line(said), said)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    parser.add_argument("--pairs", type=int, default=600, help="of bind and publish, at least (%(default)s)")
    parser.add_argument("--every-node", action="store_true", help="each fault strikes each node, and not one")
    options = parser.parse_args()
    if why_not := Namespaces.why_not():
        sys.exit(f"SKIPPED: {why_not}")
    with work_folder() as work, contextlib.closing(Namespaces([*NODES, ZOOKEEPER])) as network, \
            Cluster(options.bin, work, 3, "--net.allow-insecure=true", "--net.loops=2", "--amqp.confirm-timeout=5s",
                    network=network) as cluster:
        cluster.call("user", "add", "admin", "--administer", "--token")  # the last one cannot be removed
        clients = [Client(cluster, number) for number in range(CLIENTS)]
        faults = [("1", [])]
        for node in NODES:
            peers = [each for each in NODES if each != node]
            kinds = [[ZOOKEEPER], peers, [*peers, ZOOKEEPER]]
            faults += [(node, lost) for lost in (kinds if options.every_node else [kinds[NODES.index(node)]])]
        for victim, lost in faults:
            say(f"node {victim} loses {', '.join(lost) or 'nothing'}")
            under_fault(cluster, clients, victim, lost, options.pairs * 5 // 4 // len(faults))
        logins_and_traffic_go_on_without_zookeeper(cluster, clients)
        a_hung_node_serves_no_removed_user(cluster, clients)
        await_health(cluster, clients)
        count = sum(len(each.confirmed) for each in clients)
        missing = [key for each in clients for key in each.missing()]
        say(f"{count} pairs were confirmed, and {len(missing)} messages are missing")
        must("no message has missed its binding", count >= options.pairs and not missing, missing[:10])
        a_change_without_most_nodes_names_them(cluster)


if __name__ == "__main__":
    main()
