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
from support.cluster import work_folder
from support.programs import Node, parse_bin


def transactional(connection: Any, *queues: str) -> Channel:
    channel = connection.channel()
    for queue in queues:
        channel.queue_declare(queue, durable=True)
    channel.tx_select()
    return channel


def a_full_queue_rolls_everything_back(node: Node) -> None:
    with connect(node.amqp) as connection:
        plain, channel = confirming(connection), transactional(connection, "jobs", "results")
        plain.queue_declare("full", durable=True, arguments={"x-max-length": 1, "x-overflow": "reject-publish"})
        for queue in "jobs", "full":
            plain.basic_publish("", queue, b"before")
        channel.basic_ack(next_message(channel, "jobs")[0].delivery_tag)
        for queue in "results", "full":
            channel.basic_publish("", queue, b"refused")
        try:
            channel.tx_commit()
            must("the commit fails", False)
        except pika.exceptions.ChannelClosedByBroker as closed:
            must("the reply is a rollback", closed.reply_code == 406 and "rolled back" in closed.reply_text, closed)
        must("the input returns", next_message(plain, "jobs", True)[2] == b"before")
        must("no output is visible", (bodies_of(plain, "results"), bodies_of(plain, "full")) == ([], ["before"]))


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


if __name__ == "__main__":
    with work_folder() as work, amqp_node(parse_bin(__doc__), work) as started:
        for case in (a_full_queue_rolls_everything_back, a_commit_is_visible_in_every_queue_when_it_is_answered,
                     kills_neither_lose_nor_repeat_a_message):
            say(case.__name__.replace("_", " "))
            case(started)
            started.waybill.call("audit")
