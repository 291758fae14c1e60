#!/usr/bin/python3
"""Every cause discards confirmed messages on a cluster. Then each leader is killed, the trash is restored, and what
comes back is compared with what was confirmed.

Example: tests/system/trash_causes_test.py --bin build/release/apps
"""
import contextlib
import functools
import os
import sys
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

sys.dont_write_bytecode = True
import pika  # type: ignore[import] # noqa: E402

from support import kafka_brokers as brokers  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster, a_cluster  # noqa: E402
from support.programs import parse_bin  # noqa: E402

COUNT = 40


@dataclass
class Discard:
    """`name` is a topic or a queue. `before` undoes the setting, so that it does not discard again."""
    cause: str
    name: str
    read: Callable[[], list[str]]
    before: Callable[[], object] = lambda: None
    options: tuple[str, ...] = ()
    scope: tuple[str, ...] = ()


def bodies(name: str) -> list[str]:
    return [f"{name}-{each:02}" for each in range(COUNT)]


def fill(cluster: Cluster, topic: str, *group_options: str) -> Callable[[], list[str]]:
    """@returns what reads the group `billing`"""
    cluster.call("topic", "create", topic, "--history", "0")
    cluster.call("group", "set", topic, "audit", "--from", "latest")
    cluster.call("group", "set", topic, "billing", *group_options)
    cluster.call("publish", topic, lines=bodies(topic))
    cluster.call("consume", topic, "--group", "audit", "--max", str(COUNT))  # so only the trash keeps them
    return lambda: cluster.call("consume", topic, "--group", "billing", "--max", str(COUNT), "--idle-exit", "20s").split()


def by_requests(cluster: Cluster) -> list[Discard]:
    found = []
    for cause, command in (("seek", ("group", "seek", "seek", "billing", "latest")),
                           ("purge", ("topic", "purge", "purge")),
                           ("group-deleted", ("group", "delete", "group-deleted", "billing")),
                           ("topic-deleted", ("topic", "delete", "topic-deleted"))):
        found.append(Discard(cause, cause, fill(cluster, cause)))
        cluster.call(*command, "--yes")

    read = fill(cluster, "letters", "--attempts", "1")
    cluster.try_call("consume", "letters", "--group", "billing", "--exec", "false", "--max", str(COUNT), "--idle-exit", "2s")
    until("all are dead letters", lambda: len(cluster.objects("dlq", "list", "letters", "-g", "billing")) == COUNT)
    cluster.call("dlq", "purge", "letters", "--group", "billing", "--all", "--yes")

    def redrive_and_read() -> list[str]:
        cluster.call("dlq", "redrive", "letters", "--group", "billing", "--all")
        return read()
    return found + [Discard("dead-letter-purge", "letters", redrive_and_read)]


def by_settings(cluster: Cluster) -> list[Discard]:
    found = [Discard("filter", "filter", fill(cluster, "filter", "--tag", "Mistyped")),
             Discard("group-expired", "expiring", fill(cluster, "expiring")),
             Discard("retention", "retained", fill(cluster, "retained"),
                     before=lambda: cluster.call("topic", "set", "retained", "--retain-age", "0"))]
    cluster.call("group", "set", "expiring", "billing", "--expires", "5s")
    cluster.call("topic", "set", "retained", "--retain-age", "1ms")
    return found


def over_kafka(cluster: Cluster) -> list[Discard]:
    def commit(topic: str, offset: int) -> None:
        with contextlib.closing(brokers.consumer(cluster.kafka, "billing")) as client:
            until("the commit succeeds", lambda: brokers.try_commit(client, topic, [0], offset))

    def reader(topic: str) -> Callable[[], list[str]]:
        def read() -> list[str]:
            with contextlib.closing(brokers.consumer(cluster.kafka, "billing", {"log_level": 0})) as member:
                member.subscribe([topic])
                return [value for _, value in brokers.values_of(brokers.take(member, COUNT))]
        return read

    causes = ("start-at-end", "unfetched-commit", "delete-records")
    for topic in causes:
        cluster.call("topic", "create", topic, "--history", "0")
        if topic != "start-at-end":
            commit(topic, 0)
        brokers.produce(cluster.kafka, topic, bodies(topic))
    commit("start-at-end", COUNT)
    commit("unfetched-commit", COUNT)
    brokers.delete_records(cluster.nodes[cluster.leader("delete-records")].kafka, "delete-records", COUNT)
    return [Discard(topic, topic, reader(topic)) for topic in causes]


def amqp_channel(cluster: Cluster, vhost: str = "/") -> Any:
    host, port = cluster.addresses("amqp")["1"].split(":")
    channel = pika.BlockingConnection(pika.ConnectionParameters(host, int(port), vhost)).channel()
    channel.confirm_delivery()
    return channel


def queue_reader(cluster: Cluster, queue: str, vhost: str = "/") -> Callable[[], list[str]]:
    def read() -> list[str]:
        own = amqp_channel(cluster, vhost)
        return [until("a message comes", lambda: own.basic_get(queue, auto_ack=True)[2]).decode() for _ in range(COUNT)]
    return read


def declare_and_fill(channel: Any, queue: str, **options: Any) -> None:
    channel.queue_declare(queue, durable=True, **options)
    for body in bodies(queue):
        channel.basic_publish("", queue, body)


def with_their_queues(cluster: Cluster) -> list[Discard]:
    cluster.call("amqp", "vhost", "create", "shop")
    channel = amqp_channel(cluster, "shop")
    declare_and_fill(channel, "q-in-shop")
    channel.connection.close()
    cluster.call("amqp", "vhost", "delete", "shop", "--yes")

    channel = amqp_channel(cluster)
    declare_and_fill(channel, "q-unused")
    cluster.call("amqp", "policy", "set", "unused", "^q-unused$", '{"expires": 1000}', "--yes")
    declare_and_fill(channel, "q-auto", auto_delete=True)
    channel.basic_qos(prefetch_count=1)
    channel.basic_cancel(channel.basic_consume("q-auto", lambda *_: None))
    declare_and_fill(channel, "q-owned", exclusive=True, arguments={"x-dead-letter-exchange": "amq.direct"})  # so it is stored
    channel.connection.close()
    return [Discard("vhost-deleted", "q-in-shop", queue_reader(cluster, "q-in-shop", "shop"), scope=("--vhost", "shop")),
            *(Discard(cause, queue, queue_reader(cluster, queue)) for cause, queue in (
                ("queue-expired", "q-unused"), ("auto-delete", "q-auto"), ("connection-closed", "q-owned")))]


def over_amqp(cluster: Cluster) -> list[Discard]:
    reader = functools.partial(queue_reader, cluster)
    channel = amqp_channel(cluster)
    queues: dict[str, dict[str, int]] = {"q-purged": {}, "q-deleted": {}, "q-ttl": {"x-message-ttl": 1},
                                         "q-limit": {"x-max-length": 0}}
    for queue, arguments in queues.items():
        declare_and_fill(channel, queue, arguments=arguments)
    channel.queue_purge("q-purged")
    channel.queue_delete("q-deleted")
    channel.connection.close()
    cluster.call("topic", "create", "rescued")
    return [Discard("purge", "q-purged", reader("q-purged")), Discard("queue-deleted", "q-deleted", reader("q-deleted")),
            Discard("time-to-live", "q-ttl", reader("q-ttl")),
            Discard("length-limit", "q-limit", options=("--to", "rescued"), read=lambda: cluster.call(
                "consume", "rescued", "--group", "billing", "--max", str(COUNT), "--idle-exit", "20s").split())]


def is_in_trash(cluster: Cluster, discard: Discard) -> bool:
    items = [each for each in cluster.objects("trash", "list", discard.name, *discard.scope) if each["cause"] == discard.cause]
    return bool(sum(each["messages"] + each["dead_letters"] for each in items) == COUNT)


def move_to_new_replicas(cluster: Cluster, topic: str) -> None:
    """No replica that saw the discard is left."""
    for nodes in ("1,2", "2,3", "1,3", "1,2"):
        cluster.call("partition", "move", topic, "0", "--to", nodes)
        cluster.await_in_sync()


def await_preferred_leaders(cluster: Cluster) -> None:
    """Ten seconds after a node's return, its partitions are handed back. A hand-over may repeat what is being restored or
    acknowledged, and this test counts on each message once."""
    def others() -> list[Any]:
        return [each for each in cluster.await_in_sync().values() if each["leader"] != each["replicas"][0]]
    until("every partition has its preferred leader", lambda: not others(), details=others)


def main() -> None:
    os.environ["WAYBILLD_PARTITIONS_RETENTION_INTERVAL"] = "200ms"
    with a_cluster(parse_bin(__doc__)) as cluster:
        discards = [each for some in (over_kafka, by_requests, by_settings, over_amqp, with_their_queues)
                    for each in some(cluster)]
        for each in discards:
            until(f"{each.name} is in the trash", lambda: is_in_trash(cluster, each),
                  details=lambda: cluster.call("trash", "list"))
            each.before()
        status, said = cluster.try_call("trash", "restore", "q-limit")
        must("a restore that the limit would undo asks for --to", status != 0 and "--to" in said, said)
        for node in ("1", "2", "3"):
            cluster.await_in_sync()
            cluster.kill(node)
            until("the others lead", lambda: all(each["state"] == "leading" and not each["leader"].endswith(node)
                                                 for each in cluster.partitions().values()))
            cluster.start(node)
        cluster.await_in_sync()
        move_to_new_replicas(cluster, "purge")
        move_to_new_replicas(cluster, "letters")
        await_preferred_leaders(cluster)
        for each in discards:
            cluster.call("trash", "restore", each.name, *each.scope, *each.options)
            got = each.read()
            must(f"{each.name}: what was confirmed comes back, in order", got == bodies(each.name), got)
            say(f"{each.cause}: {len(got)} of {COUNT} are back")
        brokers.audit_passes(cluster)


if __name__ == "__main__":
    main()
