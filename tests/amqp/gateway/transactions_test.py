#!/usr/bin/python3
"""tx.commit is atomic across queues, for publishes and acks: after a refusal, and when the node is killed.

Example: tests/amqp/gateway/transactions_test.py --bin build/release/apps
"""
import contextlib
import threading
from typing import Any

import pika  # type: ignore[import]

from clients import Channel, amqp_node, bodies_of, confirming, connect, next_message, ready_in
from support.checks import must, say, until
from support.cluster import Cluster, work_folder
from support.programs import Node, parse_bin
from support.zookeeper import ZOOKEEPER

ONE_ONLY = {"x-max-length": 1, "x-overflow": "reject-publish"}


def transactional(connection: Any, *queues: str) -> Channel:
    channel = connection.channel()
    for queue in queues:
        channel.queue_declare(queue, durable=True)
    channel.tx_select()
    return channel


def must_not_commit(channel: Channel, words: str) -> None:
    try:
        channel.tx_commit()
        must("the commit fails", False)
    except pika.exceptions.ChannelClosedByBroker as closed:
        must(f"the reply says `{words}`", closed.reply_code == 406 and words in closed.reply_text, closed)


def no_input_is_acknowledged_if_a_queue_has_no_room(node: Node) -> None:
    for is_in_memory, words in (False, "rolled back"), (True, "partial tx completion"):
        with connect(node.amqp) as connection:
            plain, channel = confirming(connection), transactional(connection, "requests", "journal")
            short = plain.queue_declare("", durable=not is_in_memory, exclusive=is_in_memory, arguments=ONE_ONLY).method.queue
            plain.basic_publish("", "requests", b"input")
            channel.basic_ack(next_message(channel, "requests")[0].delivery_tag)
            for queue in "journal", short, short:
                channel.basic_publish("", queue, b"output")
            must_not_commit(channel, words)
            must("the input returns", next_message(plain, "requests", True)[2] == b"input")


def a_full_queue_rolls_everything_back(node: Node) -> None:
    with connect(node.amqp) as connection:
        plain, channel = confirming(connection), transactional(connection, "jobs", "results")
        plain.queue_declare("full", durable=True, arguments=ONE_ONLY)
        for queue in "jobs", "full":
            plain.basic_publish("", queue, b"before")
        channel.basic_ack(next_message(channel, "jobs")[0].delivery_tag)
        for queue in "results", "full":
            channel.basic_publish("", queue, b"refused")
        must_not_commit(channel, "rolled back")
        must("the input returns", next_message(plain, "jobs", True)[2] == b"before")
        must("no output is visible", (bodies_of(plain, "results"), bodies_of(plain, "full")) == ([], ["before"]))


def outputs_are_stored_although_the_queue_of_the_input_is_gone(node: Node) -> None:
    for outputs, is_auto_delete in (1, True), (1, False), (0, False):
        with connect(node.amqp) as connection:
            plain, channel = confirming(connection), transactional(connection, "outcomes", "lasting")
            plain.queue_declare("fleeting", durable=True, auto_delete=is_auto_delete)
            plain.basic_publish("", "fleeting", b"input")
            tag = next(channel.consume("fleeting"))[0].delivery_tag
            channel.cancel()
            if not is_auto_delete:
                plain.queue_delete("fleeting")
            channel.basic_ack(tag)
            for _ in range(outputs):
                plain.basic_publish("", "lasting", b"input")
                channel.basic_ack(next_message(channel, "lasting")[0].delivery_tag)
                channel.basic_publish("", "outcomes", b"output")
            channel.tx_commit()
            channel.close()
            must("the rest is committed", (bodies_of(plain, "outcomes"), ready_in(plain, "lasting")) == (["output"] * outputs, 0))


def a_commit_is_visible_in_every_queue_when_it_is_answered(node: Node) -> None:
    with connect(node.amqp) as connection:
        plain, channel = confirming(connection), transactional(connection, "left", "right")
        queues = ["left", "right", plain.queue_declare("", exclusive=True).method.queue]
        for body, end in (b"dropped", channel.tx_rollback), (b"kept", channel.tx_commit):
            for queue in queues:
                channel.basic_publish("", queue, body)
            end()
        found = [bodies_of(plain, queue) for queue in queues]
        must("each has the committed message", found == [["kept"]] * 3, found)


def move_messages(node: Node, kill_after: float | None = None) -> None:
    """From `in` to two queues, until it is empty or the node is killed."""
    killer = threading.Timer(kill_after or 0, node.kill)
    with contextlib.suppress(pika.exceptions.AMQPConnectionError), connect(node.amqp) as connection:
        channel = transactional(connection, "debits", "credits")
        if kill_after:
            killer.start()
        for delivery, _, body in iter(lambda: channel.basic_get("in"), (None, None, None)):
            channel.basic_publish("", "debits", body)
            channel.basic_ack(delivery.delivery_tag)
            channel.basic_publish("", "credits", body)
            channel.tx_commit()
    if kill_after:
        killer.join()


def kills_neither_lose_nor_repeat_a_message(node: Node) -> None:
    sent = [f"{number:03}" for number in range(400)]
    with connect(node.amqp) as connection:
        channel = transactional(connection, "in")
        for body in sent:
            channel.basic_publish("", "in", body.encode())
        channel.tx_commit()
    for kill in range(1, 13):
        move_messages(node, kill_after=0.007 * kill)
        node.start()
    for each in node.waybill.objects("transaction", "list"):  # sooner than their timeout
        node.waybill.call("transaction", "rollback", each["receipt"])
    with connect(node.amqp) as connection:
        channel = connection.channel()

        def is_done() -> bool:
            move_messages(node)
            return min(ready_in(channel, "debits"), ready_in(channel, "credits")) >= len(sent)
        until("every message has moved", is_done)
        for queue in "debits", "credits":
            must(f"{queue} has each message once", sorted(bodies_of(channel, queue)) == sent)


def two_nodes_commit_at_the_limit_of_topics(cluster: Cluster) -> None:
    until("both nodes are there", lambda: cluster.try_call("topic", "create", "only", "--replicas=2", "--partitions=2")[0] == 0)
    with connect(cluster.nodes["1"].amqp) as connection:
        channel = transactional(connection)
        for key in "abcdefgh":
            channel.basic_publish("waybill.topics", "only", key.encode(), pika.BasicProperties(headers={"waybill-key": key}))
        channel.tx_commit()
    must("the homes have two replicas", len(cluster.partitions()["waybill.transactions", 0]["replicas"]) == 2)


def an_unknown_outcome_closes_the_connection(cluster: Cluster) -> None:
    cluster.call("topic", "create", "unconfirmed", "--partitions=1")
    cluster.await_in_sync()
    leader = cluster.leader("unconfirmed")
    channel = transactional(connect(cluster.nodes[leader].amqp))

    def commit() -> None:
        channel.basic_publish("waybill.topics", "unconfirmed", b"")
        channel.tx_commit()

    commit()
    cluster.kill(*(name for name in cluster.nodes if name != leader), ZOOKEEPER)  # so that the leader still appends
    try:
        commit()
        must("the commit is not confirmed", False)
    except pika.exceptions.ConnectionClosedByBroker as closed:
        must("the reply says `unknown`", closed.reply_code == 320 and "unknown" in closed.reply_text, closed)


if __name__ == "__main__":
    with work_folder() as work, Cluster(parse_bin(__doc__), work, 2, "--partitions.topics-max=1") as pair:
        two_nodes_commit_at_the_limit_of_topics(pair)
    with work_folder() as work, Cluster(parse_bin(__doc__), work, 3, "--amqp.confirm-timeout=5s") as three:
        an_unknown_outcome_closes_the_connection(three)
    with work_folder() as work, amqp_node(parse_bin(__doc__), work) as started:
        for case in (a_full_queue_rolls_everything_back, a_commit_is_visible_in_every_queue_when_it_is_answered,
                     outputs_are_stored_although_the_queue_of_the_input_is_gone,
                     no_input_is_acknowledged_if_a_queue_has_no_room, kills_neither_lose_nor_repeat_a_message):
            say(case.__name__.replace("_", " "))
            case(started)
            started.waybill.call("audit")
