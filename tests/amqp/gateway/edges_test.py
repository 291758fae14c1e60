#!/usr/bin/python3
"""The audit holds what each protocol confirmed against what was stored, names every drop, and finds a planted loss."""
import argparse
import contextlib
import json
import pathlib
import tempfile
import urllib.request
from typing import Any, Callable, Iterator

import pika  # type: ignore[import]

from clients import Channel, confirming, connect, letters_of, next_message, ready_in
from support.checks import must, say, until
from support.programs import Node, ask_http


def post(node: Node, topic: str, *bodies: str, key: str = "") -> None:
    request = urllib.request.Request(f"http://{node.http}/v1/topics/{topic}/messages?as=lines", "\n".join(bodies).encode(),
                                     {"Idempotency-Key": key} if key else {})
    with urllib.request.urlopen(request, timeout=60) as answer:
        must("each message has a receipt", len(json.load(answer)["receipts"]) == len(bodies))


def edges_of(node: Node) -> Any:
    return node.waybill.objects("audit")[-1]["edges"]


def gateway(node: Node, protocol: str) -> dict[str, int]:
    """The terms that are not 0."""
    found = next(each for each in edges_of(node)["nodes"][0]["gateways"] if each.pop("protocol") == protocol)
    return {term: count for term, count in found.items() if count}


def fill(node: Node, topic: str, count: int, *groups: str) -> None:
    node.waybill.call("topic", "create", topic, "--partitions", "2")
    for group in groups:
        node.waybill.call("group", "set", topic, group)
    node.waybill.call("publish", topic, lines=range(count))


@contextlib.contextmanager
def drops(node: Node, expected: dict[str, int]) -> Iterator[None]:
    """The body drops exactly these messages."""
    before = edges_of(node)["dropped"]
    yield

    def more() -> dict[str, int]:
        return {why: count - before[why] for why, count in edges_of(node)["dropped"].items() if count != before[why]}
    until(f"{expected} are counted", lambda: sum(more().values()) >= sum(expected.values()))
    must(f"{expected} are all that was dropped", more() == expected, more())


def each_protocol_is_counted(node: Node, channel: Channel) -> None:
    fill(node, "orders", 7)
    node.waybill.call("publish", "orders", "--compress", lines=["compressible " * 50] * 4)
    must("native", gateway(node, "native") == {"confirmed": 11, "stored": 11}, edges_of(node))
    for _ in range(2):
        post(node, "orders", "a", "b", "c", key="once")
    must("a repeat counts on both sides", gateway(node, "http") == {"confirmed": 6, "stored": 6}, edges_of(node))
    must("and for no other protocol", gateway(node, "native") == {"confirmed": 11, "stored": 11}, edges_of(node))
    for queue in ("left", "middle", "right"):
        channel.queue_declare(queue, durable=True)
        channel.queue_bind(queue, "amq.fanout")
    with drops(node, {"unroutable": 2, "returned": 1}):
        for exchange in ("amq.fanout", "amq.direct") * 2:
            channel.basic_publish(exchange, "nowhere", "x")
        with contextlib.suppress(pika.exceptions.UnroutableError):
            channel.basic_publish("amq.direct", "nowhere", "x", mandatory=True)
    must("AMQP", gateway(node, "amqp") == {"confirmed": 5, "fanout": 4, "stored": 6, "unroutable": 2, "returned": 1},
         edges_of(node))


def a_forwarded_dead_letter_is_no_drop(node: Node, channel: Channel) -> None:
    channel.queue_declare("parked", durable=True)
    channel.queue_declare("work", durable=True, arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "parked"})
    with drops(node, {}):
        channel.basic_publish("", "work", "x")
        channel.basic_reject(next_message(channel, "work")[0].delivery_tag, requeue=False)
        until("it is forwarded", lambda: ready_in(channel, "parked") == 1 and not letters_of(node, "work"))
    until("it is stored without a confirm", lambda: gateway(node, "amqp").get("unconfirmed") == 1)
    must("and leaves no surplus", gateway(node, "amqp")["stored"] == 8, edges_of(node))


def queues_name_their_drops(node: Node, channel: Channel) -> None:
    with drops(node, {"purged": 2}):
        channel.queue_purge("left")
    with drops(node, {"queue-deleted": 2}):
        channel.queue_delete("right")
    channel.queue_declare("own", arguments={"x-max-length": 2})
    with drops(node, {"overflow": 1}):
        for body in "123":
            channel.basic_publish("", "own", body)
    with drops(node, {"rejected": 1}):
        next_message(channel, "own")
        channel.basic_reject(next_message(channel, "own")[0].delivery_tag, requeue=False)
    with drops(node, {"queue-deleted": 1}):
        channel.queue_delete("own", if_empty=True)
    channel.queue_declare("in-memory", exclusive=True)
    with drops(node, {"rejected": 1}):
        channel.basic_publish("", "in-memory", "x")
        channel.basic_reject(next_message(channel, "in-memory")[0].delivery_tag, requeue=False)
    with drops(node, {"expired": 1}):
        channel.basic_publish("", "left", "x", pika.BasicProperties(expiration="1"))
    channel.queue_declare("once", arguments={"x-delivery-limit": 0})
    with drops(node, {"dead-letters-purged": 1}):
        channel.basic_publish("", "once", "x")
        channel.basic_reject(next_message(channel, "once")[0].delivery_tag)
        until("it is a dead letter", lambda: letters_of(node, "once"))
        node.waybill.call("dlq", "purge", "once", "--group", "queue", "--all", "--yes")


def topics_name_their_drops(node: Node, _channel: Channel) -> None:
    fill(node, "read", 10, "billing", "mailer", "search", "stock")
    node.waybill.call("consume", "read", "--group", "stock", "--max", "4")
    fill(node, "unread", 5)
    fill(node, "old", 3, "billing")
    fill(node, "abandoned", 4, "instance")
    steps = [({"skipped": 10}, ("group", "seek", "read", "billing", "latest")),
             ({"purged": 10}, ("topic", "purge", "read", "--group", "mailer")),
             ({"group-deleted": 10}, ("group", "delete", "read", "search")),
             ({"topic-deleted": 6}, ("topic", "delete", "read")),
             ({"purged": 5}, ("topic", "purge", "unread")),
             ({"topic-deleted": 14}, ("topic", "delete", "orders")),
             ({"group-expired": 4}, ("group", "set", "abandoned", "instance", "--expires", "1s")),
             ({"retention": 3}, ("topic", "set", "old", "--retain-age", "1s"))]
    for expected, words in steps:
        with drops(node, expected):
            node.waybill.call(*words, *([] if "set" in words else ["--yes"]))


def all_views_agree(node: Node, _channel: Channel) -> None:
    edges = edges_of(node)
    until("the overview has the audit's counts", lambda: json.loads(ask_http(node.http, "/v1/overview")[1])["edges"] == edges)
    rows = [line.split() for line in node.waybill.call("audit").splitlines()]
    metrics = ask_http(node.http, "/metrics")[1].splitlines()
    for reason, count in edges["dropped"].items():
        must(f"the text has {reason}", [reason, str(count), "0"] in rows, rows)
        must(f"the metrics have {reason}", f'waybill_messages_dropped_total{{reason="{reason}"}} {count}' in metrics)
    must("the text has the gateways", ["http", "6", "6", "yes", "-"] in [each[1:] for each in rows], rows)
    must("the metrics too", 'waybill_edge_stored_total{protocol="http"} 6' in metrics)


def a_planted_loss_is_found(node: Node, channel: Channel) -> None:
    """Each gateway of this node confirms a message that it has taken out of its batch."""
    node.waybill.call("topic", "create", "orders", "--partitions", "1")
    post(node, "orders", "kept")
    must("without a loss the books balance", edges_of(node)["missing"] == 0)
    bodies = ["kept", "lose me", "kept"]
    node.waybill.call("publish", "orders", lines=bodies)
    post(node, "orders", *bodies)
    together = channel.connection.channel()
    together.tx_select()
    for body in bodies:
        together.basic_publish("waybill.topics", "orders", body)
    together.tx_commit()

    status, said = node.waybill.try_call("audit", "--json")
    partition, verdict = map(json.loads, said.splitlines())
    must("the partition knows of no loss", partition["balances"] and partition["confirmed"] == 7, partition)
    must("the audit fails", (status, verdict["balances"], verdict["edges"]["missing"]) == (1, False, 3), said)
    status, text = node.waybill.try_call("audit", "orders")
    must("so does that of one topic", status == 1 and "THE BOOKS DO NOT BALANCE" in text, text)
    metrics = ask_http(node.http, "/metrics")[1].splitlines()
    for protocol in ("native", "amqp", "http"):
        must(f"{protocol} is named", f"Fault in the {protocol} gateway of node waybill-1: 1 message confirmed" in text, text)
        must("also in the metrics", f'waybill_edge_missing{{protocol="{protocol}"}} 1' in metrics)
        until("and in an alarm", lambda: f"the {protocol} gateway" in node.waybill.try_call("alarms", "--json")[1])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=pathlib.Path, required=True, help="the build's apps folder")
    parser.add_argument("--lossy", type=pathlib.Path, required=True, help="waybilld with lossy_gateways.cpp")
    options = parser.parse_args()
    runs: dict[pathlib.Path, list[Callable[[Node, Channel], None]]] = {
        options.bin / "waybilld" / "waybilld": [each_protocol_is_counted, a_forwarded_dead_letter_is_no_drop,
                                                queues_name_their_drops, topics_name_their_drops, all_views_agree],
        options.lossy: [a_planted_loss_is_found]}
    for program, scenes in runs.items():
        with tempfile.TemporaryDirectory(prefix="waybill-edges-") as folder:
            node = Node.within(options.bin, pathlib.Path(folder), "--partitions.retention-interval=100ms",
                               listeners=["amqp", "http"])
            node.command[0] = program
            with node, connect(node.amqp) as connection:
                for scene in scenes:
                    scene(node, confirming(connection))
                    say(scene.__name__.replace("_", " "))


if __name__ == "__main__":
    main()
