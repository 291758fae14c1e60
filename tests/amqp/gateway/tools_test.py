#!/usr/bin/python3
"""The command line and HTTP show what an AMQP client has published, and its queues under their own names.

Example: tests/amqp/gateway/tools_test.py --bin build/release/apps
"""
import datetime
import decimal
import json
import pathlib
import sys
import tempfile
import urllib.parse
from typing import Any

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import confirming, connect, letters_of, next_message  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, ask_http, parse_bin  # noqa: E402

QUEUE = "mail:welcome"
HEADERS = {"tenant": "acme", "n": 7, "paid": True, "none": None, "price": decimal.Decimal("1.5"), "raw": b"\xff",
           "at": datetime.datetime(2026, 1, 1), "path": [{"via": "a"}], "amqp.user_id": "root"}
FIELDS = {"exchange": "amq.topic", "routing_key": "user.created",
          "properties": {"content_type": "text/plain", "delivery_mode": 2, "correlation_id": "c-1", "timestamp": 5},
          "headers": {**HEADERS, "price": 1.5, "raw": {"amqp_type": "x", "base64": "/w=="}, "at": 1767225600}}
ROWS = (f"Queue {QUEUE}", "Exchange amq.topic", "Routing key user.created", "Property correlation_id = c-1",
        "Header tenant = acme", 'Header path = [{"via":"a"}]')


def get(node: Node, path: str, **query: str) -> Any:
    status, text = ask_http(node.http, f"{path}?{urllib.parse.urlencode(query)}")
    must(f"{path} answers", status == 200, text)
    return json.loads(text)


def reject_two_messages(node: Node) -> str:
    """Returns the queue's topic."""
    with connect(node.amqp) as connection:
        channel = confirming(connection)
        channel.queue_declare(QUEUE, durable=True)
        channel.queue_bind(QUEUE, "amq.topic", "user.*")
        channel.basic_publish("amq.topic", "user.created", "first", pika.BasicProperties(
            content_type="text/plain", delivery_mode=2, correlation_id="c-1", timestamp=5, headers=HEADERS))
        channel.basic_publish("", QUEUE, "second", pika.BasicProperties(headers={"tenant": "other", "n": "many"}))
        for _ in range(2):
            channel.basic_reject(next_message(channel, QUEUE)[0].delivery_tag, requeue=False)
    until("both are dead letters", lambda: len(letters_of(node, QUEUE)) == 2)
    return str(node.waybill.objects("topic", "describe", QUEUE)[0]["topic"])


def messages_have_fields(node: Node, topic: str) -> None:
    first = f"{topic}/0/0"
    for words in ("browse", first), ("dlq", "show", QUEUE, "-g", "queue", first), ("trace", first):
        text = node.waybill.call(*words)
        rows = [" ".join(line.split()) for line in text.splitlines()]
        must(f"{words[0]} has rows, and no encoded header", set(ROWS) <= set(rows) and "amqp-to" not in text, text)
        found = node.waybill.objects(*words)[0]["amqp"]
        must(f"{words[0]} has the fields in JSON", found == FIELDS, found)
    listed = node.waybill.call("browse", QUEUE)
    must("the list has the route", "exchange amq.topic  routing key user.created  9 headers" in listed, listed)
    for found in (get(node, f"/v1/messages/{first}")["message"],
                  get(node, f"/v1/topics/{topic}/groups/queue/dead-letters", bodies="true")["items"][0]):
        must("HTTP has the fields", found["amqp"] == FIELDS, found)


def filters_find_the_fields(node: Node, topic: str) -> None:
    conditions: dict[str, list[int]] = {"tenant = 'acme'": [0], "amqp.routing_key LIKE 'user.%'": [0],
                                        "amqp.exchange = ''": [1], "amqp.delivery_mode = 2": [0], "amqp.user_id = 'root'": []}
    for condition, offsets in conditions.items():
        wanted = [f"{topic}/0/{each}" for each in offsets]
        for found in (node.waybill.objects("browse", QUEUE, "--filter", condition),
                      node.waybill.objects("dlq", "list", QUEUE, "-g", "queue", "--filter", condition),
                      get(node, f"/v1/topics/{topic}/groups/queue/dead-letters", filter=condition)["items"]):
            must(condition, [each["id"] for each in found] == wanted, found)
    for header, bodies in ("tenant=acme", ["first"]), ("n=7", ["first"]), ("path", ["first"]), ("n=8", []), \
            ("amqp.correlation_id=c-1", ["first"]):
        found = get(node, f"/v1/topics/{topic}/messages", header=header)["items"]
        must(header, [each["body"] for each in found] == bodies, found)
    status, told = node.waybill.try_call("dlq", "purge", QUEUE, "-g", "queue", "--yes", "--filter", "n >")
    must("a wrong filter is refused with its column", status == 2 and "column" in told, told)
    node.waybill.call("dlq", "purge", QUEUE, "-g", "queue", "--yes", "--filter", "n > 5")
    must("what a filter cannot evaluate is not purged", [each["id"] for each in letters_of(node, QUEUE)] == [f"{topic}/0/1"])


def an_export_restores_the_message(node: Node, _: str) -> None:
    lines = node.waybill.call("export", QUEUE).splitlines()
    first = json.loads(lines[0])
    must("the export has the fields", first["amqp"] == FIELDS, first)
    with connect(node.amqp) as connection:
        channel = connection.channel()
        channel.queue_declare("restored", durable=True)
        node.waybill.call("import", "restored", lines=lines)
        delivery, properties, _body = next_message(channel, "restored", auto_ack=True)
    must("a consumer gets the same", (delivery.routing_key, properties.correlation_id, properties.headers["raw"])
         == ("user.created", "c-1", b"\xff"), (delivery, properties))
    status, told = node.waybill.try_call("import", "restored", lines=[json.dumps({"body": "x", "amqp": FIELDS})])
    must("fields without their header are not dropped in silence", status != 0 and "`amqp`" in told, told)


def a_malformed_header_is_shown_as_it_is(node: Node, _: str) -> None:
    node.waybill.call("topic", "create", "native")
    node.waybill.call("publish", "native", "--body", "x", "--header", "amqp=nonsense")
    must("it has no fields", "amqp" not in node.waybill.objects("browse", "native")[0])
    must("but the header", "amqp = nonsense" in node.waybill.call("browse", "native/0/0"))


def queues_have_their_names(node: Node, topic: str) -> None:
    node.waybill.call("amqp", "vhost", "create", "shop")
    with connect(node.amqp, vhost="shop") as connection:
        channel = confirming(connection)
        channel.queue_declare("jobs", durable=True)
        channel.basic_publish("", "jobs", "a job")
    must("--vhost names a queue", node.waybill.call("browse", "jobs", "--vhost", "shop", "--format", "raw") == "a job\n")
    for kind in "topic", "group":
        text = node.waybill.call(kind, "list")
        must(f"{kind} list has the names", f"queue {QUEUE}" in text and "queue jobs in shop" in text, text)
    for path in "/v1/topics", "/v1/groups":
        found = until(f"{path} finds the name", lambda: get(node, path, match="l:wel")["items"])
        must("and has it", [(each["topic"], each["queue"], each["vhost"]) for each in found] == [(topic, QUEUE, "/")], found)
    must("a pattern is about topics alone", get(node, "/v1/topics", match="mail*")["items"] == [])
    for words, wanted in (("no:queue",), 2), (("nothing", "--vhost", "shop"), 1):
        status, told = node.waybill.try_call("topic", "describe", *words)
        must("an unknown queue is refused", status == wanted and words[0] in told, (status, told))


def main() -> None:
    binaries = parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder:
        node = Node.within(binaries, pathlib.Path(folder), "--amqp.keep-expired=true", listeners=["amqp", "http"])
        with node:
            topic = reject_two_messages(node)
            for case in (messages_have_fields, an_export_restores_the_message, filters_find_the_fields,
                         a_malformed_header_is_shown_as_it_is, queues_have_their_names):
                case(node, topic)
                say(case.__name__.replace("_", " "))


if __name__ == "__main__":
    main()
