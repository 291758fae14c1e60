#!/usr/bin/python3
"""Three nodes that each serve every queue, while one of them is killed and while ZooKeeper is away.

Example: tests/amqp/gateway/cluster_test.py --bin build/release/apps
"""
import concurrent.futures
import contextlib
import json
import pathlib
import sys
import tempfile
from typing import Any

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import bodies_of, confirming, connect, exists, next_message, ready_in, refused  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster  # noqa: E402
from support.programs import parse_bin  # noqa: E402
from support.zookeeper import ZOOKEEPER  # noqa: E402


def what_one_node_has_declared_the_others_know(channels: list[Any]) -> None:
    for number in range(12):
        here, there, third = (channels[(number + each) % 3] for each in range(3))
        name = f"pair-{number}"
        here.exchange_declare(name, "direct")
        here.queue_declare("moving")
        here.queue_bind("moving", name, "k")
        there.basic_publish(name, "k", name, mandatory=True)
        must("it has arrived", bodies_of(third, "moving") == [name])
        third.queue_delete("moving", if_empty=True)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda channel: (channel.queue_declare("raced"), channel.basic_publish("", "raced", "x")), channels))
    must("three who declare at once have one queue", bodies_of(channels[0], "raced") == ["x"] * 3)


def a_reply_finds_its_way_over_another_node(asking: Any, answering: Any) -> None:
    answering.queue_declare("requests")
    replies: list[bytes] = []
    asking.basic_consume("amq.rabbitmq.reply-to", lambda *delivered: replies.append(delivered[3]), auto_ack=True)
    asking.basic_publish("", "requests", "?", pika.BasicProperties(reply_to="amq.rabbitmq.reply-to"))
    answering.basic_publish("", next_message(answering, "requests", True)[1].reply_to, "!", mandatory=True)
    until("the reply has come", lambda: asking.connection.process_data_events(0.01) or replies == [b"!"])


def a_killed_leader_costs_other_clients_only_time(cluster: Cluster, addresses: dict[str, str]) -> None:
    with connect(next(iter(addresses.values()))) as connection:
        connection.channel().queue_declare("jobs", arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "raced"})
    leader = cluster.await_in_sync()["jobs", 0]["leader"].rsplit("-", 1)[-1]
    owner = connect(addresses[leader])  # named, or the garbage collector closes it
    owner.channel().queue_declare("mine", exclusive=True)
    cluster.await_in_sync()
    connection = connect(next(address for name, address in addresses.items() if name != leader))
    with refused(connection, 405, "exclusive access") as channel:
        channel.queue_declare("mine", exclusive=True)
    channel = confirming(connection)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        sent = [str(number) for number in range(20)]
        for body in sent:
            channel.basic_publish("", "jobs", body)
        killed = pool.submit(cluster.kill, leader)
        while not killed.done() or len(sent) % 20:
            sent.append(str(len(sent)))
            channel.basic_publish("", "jobs", sent[-1])
    first = next_message(channel, "jobs")
    must("each message once, in order", [first[2].decode()] + bodies_of(channel, "jobs") == sent)
    channel.basic_reject(first[0].delivery_tag, requeue=False)
    must("the new leader's node sends dead letters on", next_message(channel, "raced", True)[2] == b"0")
    until("the dead node's exclusive queue is gone", lambda: not exists(connection, "mine"))
    cluster.start(leader)
    cluster.await_in_sync()


def limits_and_order_outlast_their_leader(cluster: Cluster, addresses: dict[str, str]) -> None:
    with connect(addresses["1"]) as connection:
        channel = confirming(connection)
        channel.queue_declare("ranked", arguments={"x-max-priority": 9, "x-single-active-consumer": True,
                                                   "x-max-length-bytes": 4, "x-overflow": "reject-publish"})
        for body in "132":
            channel.basic_publish("", "ranked", body, pika.BasicProperties(priority=int(body)))
    leader = cluster.await_in_sync()["ranked", 0]["leader"].rsplit("-", 1)[-1]
    cluster.kill(leader)
    with connect(next(address for name, address in addresses.items() if name != leader)) as connection:
        channel = confirming(connection)
        with contextlib.suppress(pika.exceptions.NackError):
            channel.basic_publish("", "ranked", "99")
            must("two more bytes do not fit", False)
        channel.basic_publish("", "ranked", "0")
        got: list[tuple[str, bytes]] = []
        for tag in "active", "waiting":
            channel.basic_consume("ranked", lambda _, to, __, body: got.append((to.consumer_tag, body)), True, consumer_tag=tag)
        until("all have come", lambda: connection.process_data_events(0.01) or len(got) == 4)
        must("by priority, to one consumer", got == [("active", each) for each in (b"3", b"2", b"1", b"0")], got)
    cluster.start(leader)
    cluster.await_in_sync()


def close_ok_follows_only_acks_that_hold(cluster: Cluster, address: str) -> None:
    with connect(address) as connection:
        channel = confirming(connection)
        channel.queue_declare("moved")
        for body in "123":
            channel.basic_publish("", "moved", body)
        other = connect(address)
        late, of_other, overtaken = connection.channel(), other.channel(), connection.channel()
        tags = [(each, next_message(each, "moved")[0].delivery_tag) for each in (late, of_other, overtaken)]
        leader = cluster.leader("moved")
        cluster.call("partition", "move", "moved", "0", "--to", ",".join(sorted(cluster.nodes, key=lambda name: name == leader)))
        until("the leases have ended", lambda: ready_in(channel, "moved") == 3)
        for each, tag in tags:
            each.basic_ack(tag)
        with refused(connection, 406, "may be redelivered"):
            late.close()
        try:
            other._impl._channels.clear()  # as clients do that close only the connection
            other.close()
            must("a connection's close fails too", False)
        except pika.exceptions.ConnectionClosedByBroker as closed:
            must("a connection's close fails with 406", closed.reply_code == 406, closed)
        must("the messages come again", bodies_of(channel, "moved") == list("123"))
        channel.close()
        overtaken.close()


def a_new_leader_honors_the_lease_of_a_running_consumer(cluster: Cluster, address: str) -> None:
    def outcomes() -> tuple[int, int]:
        group = cluster.audit()[1]["slow-work", 0]["groups"][0]
        return group["acked"], group["dead"]

    cluster.call("topic", "create", "slow-work", "--partitions", "1")
    cluster.call("group", "set", "slow-work", "workers", "--lease", "1m", "--attempts", "1")
    leader = cluster.leader("slow-work")
    with connect(address) as connection:
        channel, tags = connection.channel(), []
        channel.basic_consume("slow-work/workers", lambda _, delivery, *__: tags.append(delivery.delivery_tag))
        cluster.call("group", "set", "slow-work", "workers", "--lease", "100ms")
        order = sorted(cluster.nodes, key=lambda name: name == leader)
        cluster.call("partition", "move", "slow-work", "0", "--to", ",".join(order))
        until("the leader has changed", lambda: cluster.leader("slow-work") != leader)
        cluster.call("publish", "slow-work", lines=["takes a second"])
        until("it is delivered", lambda: connection.process_data_events() or tags)
        cluster.call("publish", "slow-work", "--deliver-at", "1s", lines=["comes ten short leases later"])
        until("both are delivered", lambda: connection.process_data_events() or len(tags) == 2)
        channel.basic_ack(tags[1], multiple=True)
        until("both are settled", lambda: sum(outcomes()) == 2)
        must("the acknowledgements count", outcomes() == (2, 0), outcomes())


def owed_letters_outlast_their_policy_and_their_leader(cluster: Cluster, addresses: dict[str, str]) -> None:
    cluster.call("amqp", "policy", "set", "owed", "^owed$", '{"dead-letter-exchange": "missing"}')
    with connect(addresses["1"]) as connection:
        channel = confirming(connection)
        channel.queue_declare("owed", arguments={"x-max-length": 1})
        for body in "12":
            channel.basic_publish("", "owed", body)
    cluster.call("amqp", "policy", "delete", "owed", "--yes")
    cluster.call("group", "set", "owed", "queue", "--lease", "2s")  # so long a new leader drops none of the old messages
    leader = cluster.await_in_sync()["owed", 0]["leader"].rsplit("-", 1)[-1]
    cluster.kill(leader)
    with connect(next(address for name, address in addresses.items() if name != leader)) as connection:
        channel = confirming(connection)
        for body in "34":
            channel.basic_publish("", "owed", body)
    until("only the later message is dropped", lambda: len(cluster.objects("dlq", "list", "owed", "--group", "queue")) == 2)
    cluster.start(leader)
    cluster.await_in_sync()


def without_the_coordinator_nothing_is_confirmed_by_guess(cluster: Cluster, address: str) -> None:
    channel = confirming(connect(address))
    cluster.pause(ZOOKEEPER)
    channel.basic_publish("", "jobs", "routed")
    try:
        channel.basic_publish("amq.direct", "perhaps bound elsewhere", "x")
        must("a message without a known queue is not confirmed", False)
    except pika.exceptions.NackError:
        pass
    must("known queues go on", bodies_of(channel, "jobs") == ["routed"])
    cluster.resume(ZOOKEEPER)


def a_host_and_its_policy_hold_on_every_node(cluster: Cluster, addresses: list[str]) -> None:
    must("the host is created", cluster.try_call("amqp", "vhost", "create", "shop")[0] == 0)
    channels = [confirming(connect(each, vhost="shop")) for each in addresses]
    for number, channel in enumerate(channels):
        channel.queue_declare(f"short-{number}")
    status, said = cluster.try_call("amqp", "policy", "set", "one", "^short", '{"max-length": 1}', "--vhost", "shop", "-y")
    must("the policy is set", status == 0, said)
    for number, channel in enumerate(channels):
        for body in "12":
            channels[number - 1].basic_publish("", f"short-{number}", body)
        must("each leader has applied it", bodies_of(channel, f"short-{number}") == ["2"])
    for each in channels:
        each.connection.close()


def main() -> None:
    binaries = parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder, Cluster(binaries, pathlib.Path(folder)) as cluster:
        addresses = cluster.addresses("amqp")
        channels = [confirming(connect(each)) for each in addresses.values()]
        what_one_node_has_declared_the_others_know(channels)
        a_reply_finds_its_way_over_another_node(channels[0], channels[1])
        for each in channels:
            each.connection.close()
        a_host_and_its_policy_hold_on_every_node(cluster, list(addresses.values()))
        say("every node routes by what any node has declared")
        a_killed_leader_costs_other_clients_only_time(cluster, addresses)
        say("a killed leader loses and doubles nothing")
        limits_and_order_outlast_their_leader(cluster, addresses)
        close_ok_follows_only_acks_that_hold(cluster, addresses["1"])
        a_new_leader_honors_the_lease_of_a_running_consumer(cluster, addresses["1"])
        owed_letters_outlast_their_policy_and_their_leader(cluster, addresses)
        status, said = cluster.try_call("audit", "--json")
        must("the books balance", status == 0, said)
        edges = json.loads(said.splitlines()[-1])["edges"]
        must("every node's gateways are asked for", len(edges["nodes"] + edges["not_counted"]) == 3, edges)
        counted = [each for node in edges["nodes"] for each in node["gateways"] if each["protocol"] == "amqp"]
        must("several have confirmed messages", sum(each["confirmed"] > 0 for each in counted) >= 2, edges)
        without_the_coordinator_nothing_is_confirmed_by_guess(cluster, addresses["1"])
        say("without ZooKeeper known queues go on")


if __name__ == "__main__":
    main()
