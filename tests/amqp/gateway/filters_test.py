#!/usr/bin/python3
"""Filters and transactional messages, as AMQP clients meet them.

Example: tests/amqp/gateway/filters_test.py --bin build/release/apps
"""
import pathlib
import sys
import tempfile
from typing import Any

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import Channel, amqp_node, bodies_of, confirming, connect, next_message, ready_in, refused  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, parse_bin  # noqa: E402

LARGE = "region = 'eu' AND amount > 100 AND paid = TRUE"
ORDERS: dict[str, dict[str, Any]] = {
    "small": {"region": "eu", "amount": 100, "paid": True},
    "large": {"region": "eu", "amount": 2**40, "paid": True},
    "unpaid": {"region": "eu", "amount": 500, "paid": False},
    "abroad": {"region": "us", "amount": 500, "paid": True},
    "bare": {},
    "last": {"region": "eu", "amount": "101", "paid": True}}


def publish_orders(channel: Channel, exchange: str, key: str) -> None:
    for body, headers in ORDERS.items():
        channel.basic_publish(exchange, key, body, pika.BasicProperties(headers=headers), mandatory=True)


def books_of(node: Node, topic: str, group: str) -> Any:
    return next(each for each in node.waybill.audit()[1][topic, 0]["groups"] if each["group"] == group)


def a_consumer_creates_its_group_with_a_filter(node: Node, connection: Any) -> None:
    node.waybill.call("topic", "create", "orders")
    channel = confirming(connection)
    publish_orders(channel, "waybill.topics", "orders")
    stored = {each["name"]: each.get("value") for each in node.waybill.objects("browse", "orders")[1]["headers"]}
    must("integers and booleans are copied as text", (stored["amount"], stored["paid"]) == (str(2**40), "true"), stored)
    got: list[bytes] = []
    channel.basic_consume("orders/audit", lambda *delivery: got.append(delivery[-1]), auto_ack=True,
                          arguments={"x-waybill-filter": LARGE})
    until("the last match arrives", lambda: connection.process_data_events(0.01) or b"last" in got)
    must("only matches arrive", got == [b"large", b"last"], got)
    until("the others are counted", lambda: books_of(node, "orders", "audit")["filtered"] == 4)
    for given, words in ("region = 'us'", "region = 'us'"), ("region = ", "column"), (7, "give a string"):
        with refused(connection, 406, words) as other:
            other.basic_consume("orders/audit", print, arguments={"x-waybill-filter": given})
    channel.close()


def a_declaration_creates_a_filter_and_changes_none(node: Node, connection: Any) -> None:
    node.waybill.call("topic", "create", "sales")
    channel = confirming(connection)
    for arguments in {"x-waybill-filter": LARGE}, {"x-waybill-filter": LARGE}, {}:
        channel.queue_declare("sales/audit", arguments=arguments)
    channel.queue_declare("sales/all")
    for queue in "sales/audit", "sales/all":
        with refused(connection, 406, "filter") as other:
            other.queue_declare(queue, arguments={"x-waybill-filter": "region = 'us'"})
    publish_orders(channel, "waybill.topics", "sales")
    until("filtered messages are not ready", lambda: ready_in(channel, "sales/audit") == 2)
    must("basic.get uses the group's filter", bodies_of(channel, "sales/audit") == ["large", "last"])
    must("another group gets all", bodies_of(channel, "sales/all") == list(ORDERS))


def a_queue_is_filtered_by_amqp_headers(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.queue_declare("invalid")
    arguments = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "invalid"}
    channel.queue_declare("work", arguments=arguments)
    node.waybill.call("group", "set", "work", "queue", "--filter", LARGE)
    channel.queue_declare("work", arguments=arguments)
    channel.basic_publish("", "work", "wrong", pika.BasicProperties(headers=ORDERS["large"] | {"amount": "many"}))
    publish_orders(channel, "", "work")
    _, properties, body = next_message(channel, "invalid", True)
    death = properties.headers["x-death"][0]
    must("a wrong header makes a dead letter", (body, death["reason"], death["queue"]) == (b"wrong", "filter", "work"), death)
    until("filtered messages are not ready", lambda: ready_in(channel, "work") == 2)
    must("only matches arrive", bodies_of(channel, "work") == ["large", "last"])


def only_committed_messages_arrive(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.queue_declare("payments")
    kept, dropped = (node.waybill.call("publish", "payments", "--body", each, "--prepare", f"shop/{each}").strip()
                     for each in ("kept", "dropped"))
    with refused(connection, 406, "not empty") as other:
        other.queue_delete("payments", if_empty=True)
    channel.basic_publish("", "payments", "plain")
    must("undecided messages are not ready", ready_in(channel, "payments") == 1)
    must("and hold up no other", bodies_of(channel, "payments") == ["plain"])
    node.waybill.call("transaction", "rollback", dropped)
    node.waybill.call("transaction", "commit", kept)
    must("the committed one is ready", ready_in(channel, "payments") == 1)
    must("and arrives alone", bodies_of(channel, "payments") == ["kept"])


def main() -> None:
    binaries = parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder, amqp_node(binaries, pathlib.Path(folder)) as node:
        for case in (a_consumer_creates_its_group_with_a_filter, a_declaration_creates_a_filter_and_changes_none,
                     a_queue_is_filtered_by_amqp_headers, only_committed_messages_arrive):
            with connect(node.amqp) as connection:
                case(node, connection)
            say(case.__name__.replace("_", " "))
        must("the books balance", node.waybill.audit()[0] == 0)


if __name__ == "__main__":
    main()
