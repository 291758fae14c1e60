#!/usr/bin/python3
"""In a topic that a Kafka client has created, a key has one partition, whichever protocol or tool publishes it.

Example: tests/kafka/partitioner_test.py --bin build/release/apps
"""
import contextlib
import sqlite3
import urllib.parse
import urllib.request

import pika  # type: ignore[import]
from kafka.partitioner.default import murmur2  # type: ignore[import]

from support.checks import TIMEOUT, must, until
from support.kafka_brokers import audit_passes, create_topic, kafka_node, produce
from support.programs import Node, free_port, parse_bin

PARTITIONS = 7
KEYS = ["größe-0123456789"[:length] for length in range(1, 17)]
ROUTES = ["kafka", "native", "numbered", "copied", "redriven", "http", "amqp", "amqp-bound", "amqp-dead", "relayed"]


def lines_for(route: str) -> list[str]:
    return [f"{key}\t{route}" for key in KEYS]


def publish_with_commands(node: Node) -> None:
    call = node.waybill.call
    call("publish", "orders", "--key-field", "1", lines=lines_for("native"))
    call("publish", "orders", "--key-field", "1", "--producer", "file", lines=lines_for("numbered"))
    for route in "copied", "redriven":  # from topics with as many partitions, but the other partitioner
        call("topic", "create", route, "--partitions", str(PARTITIONS), "--partitioner", "fnv1a")
        call("publish", route, "--key-field", "1", lines=lines_for(route))
    call("copy", "copied", "orders")
    call("group", "set", "redriven", "picky", "--max-length", "0", "--overflow", "dead-letter")
    until("all are dead letters", lambda: len(node.waybill.objects("dlq", "list", "redriven", "--group", "picky")) == len(KEYS))
    call("dlq", "redrive", "redriven", "--group", "picky", "--all", "--to", "orders")


def publish_over_http(address: str) -> None:
    for key, line in zip(KEYS, lines_for("http")):
        urllib.request.urlopen(f"http://{address}/v1/topics/orders/messages?key={urllib.parse.quote(key)}",
                               line.encode(), TIMEOUT).close()


def publish_over_amqp(address: str) -> None:
    with pika.BlockingConnection(pika.URLParameters(f"amqp://{address}")) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.exchange_bind("waybill.topics", "amq.fanout", "", {"x-waybill-topic": "orders"})
        channel.queue_declare("brief", durable=True, arguments={"x-message-ttl": 1, "x-dead-letter-exchange": "amq.fanout"})
        for route, exchange, to in [("amqp", "waybill.topics", "orders"), ("amqp-bound", "amq.fanout", ""),
                                    ("amqp-dead", "", "brief")]:
            for key, line in zip(KEYS, lines_for(route)):
                channel.basic_publish(exchange, to, line.encode(), pika.BasicProperties(headers={"waybill-key": key}))


def publish_from_outbox(node: Node) -> None:
    file = node.work / "shop.db"
    node.waybill.call("outbox", "create", file)
    with contextlib.closing(sqlite3.connect(file, timeout=TIMEOUT, isolation_level=None)) as database:
        database.executemany("INSERT INTO waybill_outbox (topic, key, body) VALUES ('orders', ?, ?)",
                             zip(KEYS, lines_for("relayed")))
        with node.waybill.begin("relay", file) as relay:
            try:
                until("the outbox is empty", lambda: not database.execute("SELECT id FROM waybill_outbox").fetchall())
            finally:
                relay.terminate()


def main() -> None:
    amqp, http = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"
    with kafka_node(parse_bin(__doc__), f"--amqp.listen={amqp}", f"--http.listen={http}") as node:
        create_topic(node.kafka, "orders", PARTITIONS)
        produce(node.kafka, "orders", [{"key": key, "value": f"{key}\tkafka"} for key in KEYS], {"partitioner": "murmur2"})
        publish_with_commands(node)
        publish_over_http(http)
        publish_over_amqp(amqp)
        publish_from_outbox(node)
        expected = {(f"{key}\t{route}", (murmur2(key.encode()) & 0x7FFFFFFF) % PARTITIONS) for key in KEYS for route in ROUTES}
        messages = node.waybill.objects("consume", "orders", "--group", "all", "--max", str(len(expected)), "--idle-exit", "30s")
        found = {(each["body"], int(each["id"].split("/")[1])) for each in messages}
        must("every message is in the partition that kafka-python computes", found == expected, sorted(found ^ expected))
        traced = node.waybill.objects("trace", "orders", "--key", KEYS[5])
        must("a trace finds a key's messages of every route", len(traced) == len(ROUTES), traced)
        audit_passes(node.waybill)


if __name__ == "__main__":
    main()
