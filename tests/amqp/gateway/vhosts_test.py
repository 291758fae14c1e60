#!/usr/bin/python3
"""Virtual hosts, policies, consistent hashing, streams and bound topics. The scenes of `ALIKE` hold for RabbitMQ too.

Example: tests/amqp/gateway/vhosts_test.py --bin build/release/apps
         tests/amqp/gateway/vhosts_test.py --rabbitmq
"""
import collections
import datetime
import json
import pathlib
import re
import sys
import tempfile
from typing import Any, Callable

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import Channel, amqp_node, bodies_of, confirming, connect, next_message, ready_in, refused, topics_of  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, parse_bin  # noqa: E402
from support.rabbitmq import a_rabbitmq  # noqa: E402

STREAM = {"x-queue-type": "stream"}
POLICIES = [  # in the host `shop`: name, pattern, target, priority, definition
    ("short", r"^short\.", "queues", 0, {"max-length": 2, "dead-letter-exchange": "", "dead-letter-routing-key": "dead"}),
    ("longer", r"^short\.(?!a|b)", "all", 1, {"max-length": 3}),
    ("spare", "^events$", "exchanges", 0, {"alternate-exchange": "amq.fanout"})]


def policies(target_field: str) -> list[dict[str, Any]]:
    fields = "name", "pattern", target_field, "priority", "definition"
    return [{"vhost": "shop", **dict(zip(fields, each))} for each in POLICIES]


def publish(channel: Channel, exchange: str, key: str, bodies: Any) -> None:
    for body in bodies:
        channel.basic_publish(exchange, key, body)


def ends_connection(words: str, attempt: Callable[[], Any]) -> None:
    try:
        attempt()
    except pika.exceptions.AMQPConnectionError as error:
        must(f"the client hears `{words}`", words in repr(error), error)
    else:
        must(f"the connection ends with `{words}`", False)


def read_stream(connection: Any, start: Any, count: int, then: str = "") -> list[tuple[int, str]]:
    """`then` is published once the consumer is there."""
    found: list[tuple[int, str]] = []

    def take(channel: Channel, delivery: Any, properties: Any, body: bytes) -> None:
        found.append((properties.headers["x-stream-offset"], body.decode()))
        channel.basic_ack(delivery.delivery_tag)

    with confirming(connection) as channel:
        channel.basic_qos(prefetch_count=2)
        channel.basic_consume("log", take, arguments={} if start is None else {"x-stream-offset": start})
        publish(channel, "", "log", then)
        until(f"{count} messages from {start}", lambda: connection.process_data_events(0.05) or len(found) >= count)
    return found


# ---- On both brokers


def hosts_are_separate(address: str, shop: Any) -> None:
    ends_connection("530", lambda: connect(address, vhost="nowhere"))
    with connect(address) as root:
        here, there = confirming(shop), confirming(root)
        here.queue_declare("same", durable=True)
        there.queue_declare("same")
        for channel, body in (here, "shop"), (there, "root"):
            channel.queue_bind("same", "amq.topic", "#")
            publish(channel, "amq.topic", "k", [body])
            publish(channel, "", "same", [body])
        must("each has its own", (bodies_of(here, "same"), bodies_of(there, "same")) == (["shop"] * 2, ["root"] * 2))
        there.exchange_declare("only-root")
        with refused(shop, 404, "no exchange 'only-root' in vhost 'shop'") as channel:
            channel.exchange_declare("only-root", passive=True)


def the_best_policy_and_the_smaller_limit_apply(address: str, shop: Any) -> None:
    channel = confirming(shop)
    channel.queue_declare("dead")
    for queue, arguments, kept in (("short.a", {}, "34"), ("short.b", {"x-max-length": 1}, "4"),
                                   ("short.c", {"x-max-length": 9}, "234"), ("long", {}, "1234")):
        channel.queue_declare(queue, arguments=arguments)
        channel.queue_declare(queue, arguments=arguments)
        publish(channel, "", queue, "1234")
        must(f"{queue} keeps {kept}", bodies_of(channel, queue) == list(kept))
    must("only the first policy has dead letters",
         sorted(next_message(channel, "dead", True)[2] for _ in range(5)) == [b"1", b"1", b"2", b"2", b"3"])
    channel.exchange_declare("events", "direct")
    channel.queue_bind("long", "amq.fanout")
    publish(channel, "events", "unbound", "x")
    must("the alternate exchange has it", bodies_of(channel, "long") == ["x"])


def a_key_hashes_to_one_queue(address: str, shop: Any) -> None:
    channel = confirming(shop)
    channel.exchange_declare("hashed", "x-consistent-hash")
    channel.exchange_declare("by-header", "x-consistent-hash", arguments={"hash-header": "user"})

    def spread(weights: dict[str, str]) -> dict[str, str]:
        for queue, weight in weights.items():
            channel.queue_declare(queue)
            channel.queue_bind(queue, "hashed", weight)
            channel.queue_bind(queue, "by-header", weight)
        for key in map(str, range(120)):
            channel.basic_publish("hashed", key, key)
        found = [(key, queue) for queue in weights for key in bodies_of(channel, queue)]
        must("each message is in one queue", len(found) == len(dict(found)) == 120, found)
        return dict(found)

    before = spread({"h1": "1", "h2": "4"})
    counts = collections.Counter(before.values())
    must("weights count", 0 < counts["h1"] < counts["h2"], counts)
    after = spread({"h1": "1", "h2": "4", "h3": "2"})
    must("keys move only to the new queue", {after[key] for key in before if after[key] != before[key]} == {"h3"})
    for key in map(str, range(20)):
        channel.basic_publish("by-header", key, key, pika.BasicProperties(headers={"user": "ann"}))
    must("the header decides", sorted(len(bodies_of(channel, queue)) for queue in ("h1", "h2", "h3")) == [0, 0, 20])
    channel.exchange_declare("by-property", "x-consistent-hash", arguments={"hash-property": "message_id"})
    for queue in "h1", "h2":
        channel.queue_bind(queue, "by-property", "1")
    for key in map(str, range(20)):
        channel.basic_publish("by-property", key, key, pika.BasicProperties(message_id="same"))
    must("or the property", sorted(len(bodies_of(channel, queue)) for queue in ("h1", "h2")) == [0, 20])
    with refused(shop, 406, "must be an integer") as other:
        other.queue_bind("h1", "hashed", "heavy")


def a_stream_is_read_from_any_place(address: str, shop: Any) -> None:
    channel = confirming(shop)
    channel.queue_declare("log", durable=True, arguments=STREAM | {"x-max-age": "7D"})
    publish(channel, "", "log", "abcde")
    everything = list(enumerate("abcde"))
    for start, first in ("first", 0), ("first", 0), (3, 3), ("last", 4), (datetime.datetime(2020, 1, 1), 0):
        found = read_stream(shop, start, 5 - first)
        must(f"{start} begins at {first}", found == everything[first:], found)
    must("the default is the next message", read_stream(shop, None, 1, then="f") == [(5, "f")])
    with refused(shop, 406, "prefetch count is not set") as other:
        other.basic_consume("log", print)
    with refused(shop, 406, "x-stream-offset") as other:
        other.basic_consume("long", print, arguments={"x-stream-offset": "first"})
    with refused(shop, 406, "x-queue-type") as other:
        other.queue_declare("log", durable=True)
    with refused(shop, 406, "x-message-ttl") as other:
        other.queue_declare("brief", durable=True, arguments=STREAM | {"x-message-ttl": 5})
    ends_connection("540", lambda: connect(address, vhost="shop").channel().basic_get("log"))


ALIKE = (hosts_are_separate, the_best_policy_and_the_smaller_limit_apply, a_key_hashes_to_one_queue,
         a_stream_is_read_from_any_place)


def run_alike(address: str) -> None:
    for scene in ALIKE:
        with connect(address, vhost="shop") as shop:
            scene(address, shop)
        say(scene.__name__.replace("_", " "))


# ---- On Waybill


def a_policy_reaches_existing_queues_and_leaves_them(node: Node, shop: Any) -> None:
    channel = confirming(shop)
    channel.queue_declare("later")
    publish(channel, "", "later", "12")
    setting = "amqp", "policy", "set", "full", "^later$"
    node.waybill.call(*setting, '{"max-length": 2, "overflow": "reject-publish"}', "--vhost", "shop")
    try:
        publish(channel, "", "later", "3")
    except pika.exceptions.NackError:
        node.waybill.call("amqp", "policy", "delete", "full", "--vhost", "shop")
    publish(channel, "", "later", "4")
    must("the limit held while the policy did", bodies_of(channel, "later") == list("124"))
    for definition, words in ('{"max-lenght": 2}', "max-lenght"), ('{"max-length": "2"}', "max-length: give a whole number"):
        status, said = node.waybill.try_call(*setting, definition)
        must("a wrong definition is refused", status == 1 and words in said, said)


def an_exchange_feeds_a_partitioned_topic(node: Node, shop: Any) -> None:
    topic = "waybill.vhost.shop.orders"
    node.waybill.call("topic", "create", topic, "--partitions", "4")
    channel = confirming(shop)
    channel.queue_declare("orders/billing")
    channel.exchange_declare("sales", "topic")
    channel.exchange_bind("waybill.topics", "sales", "eu.#", {"x-waybill-topic": "orders"})
    keys = [f"eu.{number}" for number in range(40)]
    for key in keys + ["us.1"]:
        channel.basic_publish("sales", key, key)
    must("the group has what matches", sorted(bodies_of(channel, "orders/billing")) == sorted(keys))
    books = node.waybill.audit()[1]
    must("in all partitions", all(books[topic, number]["confirmed"] for number in range(4)), books)
    with refused(shop, 404, "no topic") as other:
        other.exchange_bind("waybill.topics", "sales", "#", {"x-waybill-topic": "nothing"})
    node.waybill.call("topic", "delete", topic, "--yes")
    for _ in range(2):  # the node finds out by the first
        try:
            channel.basic_publish("sales", "eu.1", "late")
        except pika.exceptions.NackError:
            continue
        must("a message for a deleted topic is not confirmed", False)
    channel.exchange_unbind("waybill.topics", "sales", "eu.#", {"x-waybill-topic": "orders"})
    channel.basic_publish("sales", "eu.1", "unroutable")


def if_empty_counts_all_that_a_stream_keeps(node: Node, shop: Any) -> None:
    with confirming(shop) as channel:
        channel.basic_qos(prefetch_count=2)
        channel.queue_declare("blank", durable=True, arguments=STREAM)
        for stream in "log", "blank":
            channel.basic_consume(stream, print)
        with refused(shop, 406, "not empty") as other:
            other.queue_delete("log", if_empty=True)
        status, said = node.waybill.try_call("amqp", "delete", "queue", "log", "--vhost", "shop", "--if-empty")
        must("the command refuses too", status == 1 and "not empty" in said, said)
        shop.channel().queue_delete("blank", if_empty=True)


def stream_consumers_leave_no_group(node: Node, shop: Any) -> None:
    until("the groups are gone", lambda: not node.waybill.objects("group", "list", "waybill.vhost.shop.log"))
    report = node.waybill.call("audit").partition("DROPPED AS")[2]
    must("what they passed over is not counted as dropped", "overflow" in report and "skipped" not in report, report)


def a_backup_has_the_host(node: Node, binaries: pathlib.Path, work: pathlib.Path) -> None:
    (work / "restored").mkdir()
    node.waybill.call("backup", "run", work / "archive")
    node.waybill.call("restore", work / "archive", "--into", work / "restored" / "data")
    with amqp_node(binaries, work / "restored") as restored, connect(restored.amqp, vhost="shop") as shop:
        must("the definitions are the same",
             restored.waybill.call("definitions", "export") == node.waybill.call("definitions", "export"))
        must("the stream has its messages", read_stream(shop, "first", 6) == list(enumerate("abcdef")))
        channel = confirming(shop)
        publish(channel, "", "short.b", "89")
        must("the policy sends dead letters", next_message(channel, "dead")[2] == b"8")


def everything_survives_a_crash_and_an_export(node: Node, work: pathlib.Path) -> None:
    node.kill()
    node.start()
    with connect(node.amqp, vhost="shop") as shop:
        must("an offset beyond the end means the end", read_stream(shop, 99, 1, then="g") == [(6, "g")])
        must("the stream has its messages", len(read_stream(shop, "first", 7)) == 7)
        channel = confirming(shop)
        publish(channel, "", "short.a", "567")
        must("the policy applies", ready_in(channel, "short.a") == 2)
    exported = node.waybill.call("definitions", "export")
    (work / "export.json").write_text(exported)
    with connect(node.amqp, vhost="shop") as shop:
        node.waybill.call("amqp", "vhost", "delete", "shop", "--yes")
        ends_connection("320", lambda: until("the connection ends", lambda: shop.process_data_events(0.05)))
    must("its topics are gone, and no others", topics_of(node) == {"same"}, topics_of(node))
    must("and its policies", not node.waybill.objects("amqp", "policy", "list"))
    node.waybill.call("apply", work / "export.json")
    must("an export brings the definitions back", json.loads(node.waybill.call("definitions", "export")) == json.loads(exported))


def grants_stay_in_their_host(node: Node) -> None:
    def token(user: str, pattern: str) -> str:
        grants = "--manage", pattern, "--publish", pattern, "--consume", f"{pattern}/*"
        return str(re.findall(r"wb_\w+", node.waybill.call("user", "add", user, "--token", *grants))[0])

    everywhere, seller = token("wide", "*"), token("seller", "waybill.vhost.shop.*")
    node.waybill.call("amqp", "vhost", "create", "shop.test")
    ends_connection("530", lambda: connect(node.amqp, "wide", everywhere, "shop"))
    ends_connection("530", lambda: connect(node.amqp, "seller", seller, "shop.test"))
    with connect(node.amqp, "wide", everywhere) as root, refused(root, 403, "may not publish") as channel:
        channel.basic_publish("waybill.topics", "waybill.vhost.shop.same", "x")
    ends_connection("530", lambda: connect(node.amqp, "seller", seller))
    node.waybill.call("user", "set", "seller", "--publish", "other")
    with connect(node.amqp, "seller", seller) as root, refused(root, 403, "may not") as channel:
        channel.basic_get("same")
    with connect(node.amqp, "seller", seller, "shop") as shop:
        channel = confirming(shop)
        queue = channel.queue_declare("", auto_delete=True).method.queue
        publish(channel, "", queue, "x")
        must("one pattern covers the host", bodies_of(channel, queue) == ["x"])


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder:
        work = pathlib.Path(folder)
        if sys.argv[1:] == ["--rabbitmq"]:
            definitions = {
                "vhosts": [{"name": "/"}, {"name": "shop"}], "policies": policies("apply-to"),
                "users": [{"name": "guest", "password": "guest", "tags": ""}],
                "permissions": [{"user": "guest", "vhost": each, "configure": ".*", "write": ".*", "read": ".*"}
                                for each in ("/", "shop")]}
            with a_rabbitmq(work, "rabbitmq_consistent_hash_exchange", definitions=json.dumps(definitions)) as address:
                return run_alike(address)
        binaries = parse_bin(__doc__)
        with amqp_node(binaries, work) as node:
            host = {"vhosts": [{"name": "shop"}], "policies": policies("apply_to")}
            (work / "shop.json").write_text(json.dumps({"amqp": host}))
            node.waybill.call("apply", work / "shop.json")
            run_alike(node.amqp)
            for scene in (a_policy_reaches_existing_queues_and_leaves_them, an_exchange_feeds_a_partitioned_topic,
                          if_empty_counts_all_that_a_stream_keeps, stream_consumers_leave_no_group):
                with connect(node.amqp, vhost="shop") as shop:
                    scene(node, shop)
                say(scene.__name__.replace("_", " "))
            a_backup_has_the_host(node, binaries, work)
            everything_survives_a_crash_and_an_export(node, work)
            grants_stay_in_their_host(node)


if __name__ == "__main__":
    main()
