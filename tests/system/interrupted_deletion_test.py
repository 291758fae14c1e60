#!/usr/bin/python3
"""A queue's deletion that another node completes keeps its cause, which decides what leaves a full trash first.

Example: tests/system/interrupted_deletion_test.py --bin build/release/apps
"""
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import Any

sys.dont_write_bytecode = True
import pika  # type: ignore[import] # noqa: E402

from support.checks import must, until  # noqa: E402
from support.cluster import Cluster, a_cluster  # noqa: E402
from support.programs import parse_bin  # noqa: E402
from support.zookeeper import ZOOKEEPER  # noqa: E402


def open_channel(cluster: Cluster, node: str) -> Any:
    host, port = cluster.addresses("amqp")[node].split(":")
    return pika.BlockingConnection(pika.ConnectionParameters(host, int(port))).channel()


def declare_with_message(cluster: Cluster, queue: str, **options: Any) -> None:
    channel = open_channel(cluster, "1")
    channel.confirm_delivery()
    channel.queue_declare(queue, durable=True, **options)
    channel.basic_publish("", queue, "order")
    channel.connection.close()


def is_refused(cluster: Cluster, node: str, queue: str) -> bool:
    """The lookup completes a deletion that it finds half done."""
    channel = open_channel(cluster, node)
    try:
        channel.queue_declare(queue, passive=True)
    except pika.exceptions.AMQPError:
        return True
    channel.connection.close()
    return False


def item_in_trash(cluster: Cluster, node: str, queue: str) -> Any:
    (item,) = until(f"{queue} is in the trash", lambda: is_refused(cluster, node, queue) and [
        each for each in cluster.objects("trash", "list") if each.get("queue") == queue])
    must("with its messages", item["messages"] >= 1, item)
    return item


def the_cause_was_stored(cluster: Cluster) -> None:
    declare_with_message(cluster, "expiring")
    (key,) = cluster.zookeeper.children("amqp/queues")
    cluster.zookeeper.put(key, cluster.zookeeper.get(key).replace(
        "stage=ready;", "stage=deleting;cause=queue-expired;by=policy idle, revision 1;"))
    item = item_in_trash(cluster, "2", "expiring")
    must("the trash has the stored cause", (item["cause"], item["by"]) == ("queue-expired", "policy idle, revision 1"), item)


def only_the_partition_was_closed(cluster: Cluster) -> None:
    declare_with_message(cluster, "replies", auto_delete=True)
    leader = cluster.leader("replies")
    dying = next(each for each in cluster.nodes if each != leader)
    channel = open_channel(cluster, dying)
    consumer = channel.basic_consume("replies", lambda *_: None)
    cluster.pause(ZOOKEEPER)  # and then killed, so that the node's write to the queue's record is lost
    with ThreadPoolExecutor() as pool:
        pool.submit(channel.basic_cancel, consumer)  # it may wait for the deletion, and fails with the node
        try:
            until("the partition is closed", lambda: "unknown_topic" in cluster.try_call(
                "publish", "replies", "--json", lines=["order"])[1])
        finally:
            cluster.kill(dying, ZOOKEEPER)
    cluster.start()
    item = item_in_trash(cluster, leader, "replies")
    must("the queue has deleted itself", item["cause"] == "auto-delete", item)


def main() -> None:
    with a_cluster(parse_bin(__doc__)) as cluster:
        the_cause_was_stored(cluster)
        only_the_partition_was_closed(cluster)


if __name__ == "__main__":
    main()
