#!/usr/bin/python3
"""A record goes from Kafka to AMQP, HTTP and the native client and back, with its key and headers."""
import contextlib
import json
import urllib.request
from typing import Any

import pika  # type: ignore[import]

from support.checks import TIMEOUT, must, until
from support.kafka_brokers import consumer, create_topic, kafka_node, next_event, produce, read_partition, run_cases, try_commit
from support.programs import Node, free_port, parse_bin

AMQP_PORT, HTTP_PORT = free_port(), free_port()
RECORDS: list[dict[str, Any]] = [
    {"key": b"id\xff", "value": b"two\0boxes", "timestamp": 1_700_000_000_123,
     "headers": [("trace", b"\0\xfe"), ("kafka", b"mine"), ("empty", b""), ("null", None)]},
    {"key": b"", "value": None, "timestamp": 5, "headers": [("twice", b"1"), ("twice", b"2")]},
    {"key": None, "value": b"", "timestamp": 6, "headers": []}]


def fill(node: Node, topic: str) -> None:
    """Also creates TOPIC-back."""
    for each in (topic, f"{topic}-back"):
        create_topic(node.kafka, each)
    produce(node.kafka, topic, RECORDS)


def records_in(node: Node, topic: str) -> list[dict[str, Any]]:
    return [{"key": each.key(), "value": each.value(), "timestamp": each.timestamp()[1],
             "headers": [header for header in each.headers() or [] if header[0] != "waybill-published"]}
            for each in read_partition(node.kafka, topic)]


def post(path: str, body: object = None) -> Any:
    data = b"" if body is None else json.dumps(body).encode()
    with urllib.request.urlopen(f"http://127.0.0.1:{HTTP_PORT}/v1/topics/{path}", data, TIMEOUT) as response:
        return json.load(response)


def amqp_channel() -> Any:
    channel = pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", AMQP_PORT)).channel()
    channel.confirm_delivery()
    return channel


def through_the_native_client(node: Node) -> None:
    fill(node, "native")
    lines = node.waybill.call("consume", "native", "--group", "g", "--max", "3", "--format", "json").splitlines()
    must("JSON has the record's fields", json.loads(lines[0])["kafka"] == {
        "timestamp": 1_700_000_000_123, "compression": "none", "null_key": False, "null_value": False,
        "null_headers": [4]}, lines)
    node.waybill.call("import", "native-back", lines=lines + node.waybill.call("export", "native").splitlines())
    found = records_in(node, "native-back")
    must("consumed and exported records come back unchanged", found == 2 * RECORDS, found)


def through_http(node: Node) -> None:
    fill(node, "http")
    taken: list[dict[str, Any]] = [post("http/groups/g/take?max=1&wait=20s")["messages"][0] for _ in RECORDS]
    for each in taken:
        del each["lease"], each["until"]
    post("http-back/messages?as=json", taken)
    found = records_in(node, "http-back")
    must("the records come back unchanged", found == RECORDS, found)


def through_amqp(node: Node) -> None:
    fill(node, "rabbit")
    channel = amqp_channel()
    _, properties, body = next(channel.consume("rabbit/g", inactivity_timeout=TIMEOUT))
    must("an AMQP consumer gets the key and the producer's headers, and no other", properties.headers == {
        "waybill-key": b"id\xff", "trace": b"\0\xfe", "kafka": "mine", "empty": "", "null": None}, properties)
    channel.basic_publish("waybill.topics", "rabbit-back", body, properties)
    channel.connection.close()
    found = records_in(node, "rabbit-back")
    must("only the timestamp is new", found == [{**RECORDS[0], "timestamp": found[0]["timestamp"]}], found)


def a_queue_shows_its_headers_and_properties(node: Node) -> None:
    channel = amqp_channel()
    channel.queue_declare("tasks", durable=True)
    channel.basic_publish("", "tasks", b"", pika.BasicProperties(
        content_type="text/plain", headers={"tries": 3, "urgent": True, "nested": {"a": 1}, "to": "anna"}))
    channel.connection.close()
    node.waybill.call("topic", "set", "tasks", "--shared")
    found, = records_in(node, "tasks")
    must("it has no key, and is no tombstone", (found["key"], found["value"]) == (None, b""), found)
    must("they are text", found["headers"] == [
        ("tries", b"3"), ("urgent", b"true"), ("to", b"anna"), ("amqp.exchange", b""), ("amqp.routing_key", b"tasks"),
        ("amqp.content_type", b"text/plain")], found)


def tools_show_the_fields_of_a_record(node: Node) -> None:
    fill(node, "shown")
    channel = amqp_channel()
    channel.basic_reject(next(channel.consume("shown/g", inactivity_timeout=TIMEOUT))[0].delivery_tag, requeue=False)
    channel.connection.close()
    letter = ("dlq", "show", "shown", "--group", "g", "shown/0/0")
    until("the record is a dead letter", lambda: node.waybill.try_call(*letter)[0] == 0)
    for command in (("browse", "shown/0/0"), letter):
        text = node.waybill.call(*command)
        must("the header is decoded", "timestamp 2023-11-14T22:13:20.123Z" in text and "null = (null)" in text, text)
        must("only the producer's own is listed", text.count("kafka = ") == text.count("kafka = mine") == 1, text)
        must("JSON has it too", node.waybill.objects(*command)[0]["kafka"]["null_headers"] == [4])
    must("a tombstone is marked", "empty key, null value" in node.waybill.call("browse", "shown/0/1"))


def the_producer_names_are_reserved(node: Node) -> None:
    create_topic(node.kafka, "names")
    for name in ("waybill-kafka", "waybill-kafka.17"):
        status, said = node.waybill.try_call("publish", "names", "--producer", name, lines=["x"])
        must(f"{name} is refused", status != 0 and "reserved for Kafka" in said, said)


def the_group_of_a_queue_stays_with_amqp(node: Node) -> None:
    channel = amqp_channel()
    channel.queue_declare("jobs", durable=True)
    channel.basic_publish("", "jobs", "first")
    node.waybill.call("topic", "set", "jobs", "--shared")
    create_topic(node.kafka, "no-queue")
    node.waybill.call("topic", "set", "no-queue", "--shared")
    with contextlib.closing(consumer(node.kafka, "queue")) as client:
        must("a commit is refused", not try_commit(client, "jobs", [0], 1))
        until("another topic has such a group", lambda: try_commit(client, "no-queue", [0], 0))
        client.subscribe(["jobs"])
        must("a member gets an error", next_event(client).error() is not None)
    must("the log says why", "use another group.id" in node.log.read_text())
    must("the queue delivers", channel.basic_get("jobs", auto_ack=True)[2] == b"first")

    def kind() -> str:
        return str(node.waybill.objects("group", "list", "no-queue")[0]["policy"]["kind"])
    must("the other group is Kafka's", kind() == "offsets")
    node.waybill.call("amqp", "declare", "queue", "no-queue")
    until("a queue gets back a group that Kafka's clients had", lambda: kind() == "leases")
    channel.basic_publish("", "no-queue", "second")
    must("and delivers", channel.basic_get("no-queue", auto_ack=True)[2] == b"second")


def a_null_header_is_null(node: Node) -> None:
    fill(node, "filtered")
    found = node.waybill.objects("browse", "filtered", "--filter", "\"null\" IS NULL AND empty = '' AND KEYS IS NOT NULL")
    must("the filter matches", len(found) == 1, found)
    found = node.waybill.objects("consume", "filtered", "--group", "g", "--idle-exit", "300ms", "--filter", '"null" IS NOT NULL')
    must("a new group's filter agrees", not found, found)


if __name__ == "__main__":
    with kafka_node(parse_bin(__doc__), f"--amqp.listen=127.0.0.1:{AMQP_PORT}",
                    f"--http.listen=127.0.0.1:{HTTP_PORT}") as started:
        run_cases(started, through_the_native_client, through_http, through_amqp, a_queue_shows_its_headers_and_properties,
                  tools_show_the_fields_of_a_record, the_producer_names_are_reserved, the_group_of_a_queue_stays_with_amqp,
                  a_null_header_is_null)
