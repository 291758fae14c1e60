#!/usr/bin/python3
"""Queues, exchanges and topics on one node, through pika: what Waybill does that other people's tests do not ask for.

Example: tests/amqp/gateway/queues_test.py --bin build/release/apps
"""
import pathlib
import socket
import sys
import tempfile
from typing import Any

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import (amqp_node, bodies_of, confirming, connect, exists, letters_of, next_message, ready_in, refused,  # noqa: E402
                     topics_of)
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, parse_bin  # noqa: E402


def topics_are_open_to_both_sides(node: Node, connection: Any) -> None:
    node.waybill.call("topic", "create", "orders", "--partitions", "3")
    channel = confirming(connection)
    channel.queue_declare("orders/billing")
    channel.queue_declare("orders/native")
    for number in range(6):
        channel.basic_publish("waybill.topics", "orders", f"{number}", pika.BasicProperties(headers={"waybill-key": "k"}))
    got = node.waybill.objects("consume", "orders", "--group", "native", "--max", "6")
    must("they have their key, and their order", [(each["key"], each["body"]) for each in got[:6]]
         == [("k", str(number)) for number in range(6)], got)
    must("the group has them too", bodies_of(channel, "orders/billing") == list("012345"))
    node.waybill.call("publish", "orders", "--key", "native", "--body", "two boxes")
    delivery, properties, body = next(channel.consume("orders/billing", auto_ack=True))
    must("a native message shows its key", (delivery.routing_key, properties.headers, body)
         == ("orders", {"waybill-key": "native"}, b"two boxes"), properties)
    with refused(connection, 404, "no topic 'ordres'") as other:
        other.basic_publish("waybill.topics", "ordres", "")
    must("a queue with the topic's name is empty", channel.queue_declare("orders").method.message_count == 0)
    channel.queue_delete("orders")
    channel.queue_declare("mail")
    channel.queue_declare("mail/retry")
    channel.basic_publish("", "mail", "x")
    must("a queue's name with a slash is a queue of its own", ready_in(channel, "mail/retry") == 0)


def attempts_end_in_a_dead_letter(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    for queue, arguments, deliveries in ("usual", {"x-waybill-fail-for": 0}, 20), ("strict", {"x-delivery-limit": 2}, 3):
        channel.queue_declare(queue, arguments=arguments)
        channel.basic_publish("", queue, "poison")
        seen = []
        while (got := channel.basic_get(queue))[0]:
            seen.append((got[0].redelivered, (got[1].headers or {}).get("x-delivery-count")))
            channel.basic_nack(got[0].delivery_tag)
        must(f"{deliveries} deliveries", seen == [(False, None)] + [(True, n) for n in range(1, deliveries)], seen)
        must("it is a dead letter", [each["attempts"] for each in letters_of(node, queue)] == [deliveries])
    node.waybill.call("dlq", "redrive", "strict", "--group", "queue", "--all")
    must("a redrive brings it back", next_message(channel, "strict")[2] == b"poison")
    channel.close()
    delivery, properties, _ = next_message(connection.channel(), "strict", True)
    must("a clean close counts nothing", delivery.redelivered and "x-delivery-count" not in (properties.headers or {}))


def a_client_that_vanishes_counts_an_attempt(node: Node, connection: Any) -> None:
    other = connect(node.amqp)
    channel = confirming(other)
    channel.queue_declare("held")
    own = channel.queue_declare("", exclusive=True).method.queue
    channel.basic_publish("", "held", "x")
    next_message(channel, "held")
    with refused(connection, 405, "exclusive access") as stranger:
        stranger.basic_get(own)
    other._impl._transport._sock.shutdown(socket.SHUT_RDWR)
    must("it comes again", next_message(connection.channel(), "held", True)[1].headers == {"x-delivery-count": 1})
    until("the exclusive queue is gone", lambda: not exists(connection, own))


def gathered_acks_reach_their_queues(node: Node, connection: Any) -> None:
    """One ack for 100 queues is more calls than a loop sends at once."""
    queues = [f"wide-{number}" for number in range(100)]
    channel, reader = confirming(connection), connect(node.amqp)
    reading, got = reader.channel(), []
    for queue in queues:
        channel.queue_declare(queue)
        channel.queue_bind(queue, "amq.fanout")
        reading.basic_consume(queue, lambda _, delivery, *rest: got.append(delivery))

    def acknowledge_one_in_each() -> None:
        got.clear()
        channel.basic_publish("amq.fanout", "", "x")
        until("each queue delivers", lambda: reader.process_data_events(0.01) or len(got) == len(queues))
        reading.basic_ack(multiple=True)
        reading.basic_qos()  # a round trip that waits for no ack
    acknowledge_one_in_each()
    for queue in queues[50:]:
        until("a silent client's ack is committed", lambda: is_deleted_if_empty(connection, queue))
    del queues[50:]
    for _ in range(3):
        acknowledge_one_in_each()
    reader._impl._transport._sock.shutdown(socket.SHUT_RDWR)
    for queue in queues:
        until("and so is that of a client that vanishes", lambda: is_deleted_if_empty(connection, queue))


def is_deleted_if_empty(connection: Any, queue: str) -> bool:
    try:
        with connection.channel() as channel:
            channel.queue_delete(queue, if_empty=True)
    except pika.exceptions.ChannelClosedByBroker:
        return False
    return True


def dead_letters_go_round_a_retry_queue(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.exchange_declare("failed", "fanout")
    channel.queue_declare("work", arguments={"x-dead-letter-exchange": "failed"})
    channel.basic_publish("", "work", "job")
    channel.basic_reject(next_message(channel, "work")[0].delivery_tag, requeue=False)
    until("an alarm says that it waits", lambda: "amqp-letters-waiting" in node.waybill.try_call("alarms")[1])
    channel.queue_declare("wait", arguments={"x-message-ttl": 50, "x-dead-letter-exchange": "",
                                             "x-dead-letter-routing-key": "work"})
    channel.queue_declare("copy")
    for queue in "wait", "copy":
        channel.queue_bind(queue, "failed")
    channel.basic_reject(next_message(channel, "work")[0].delivery_tag, requeue=False)
    deaths = next_message(channel, "work", True)[1].headers["x-death"]
    must("it has died twice in each", [(each["queue"], each["reason"], each["count"]) for each in deaths]
         == [("wait", "expired", 2), ("work", "rejected", 2)], deaths)
    must("each queue of the exchange got it", ready_in(channel, "copy") >= 1)
    until("no letter is left", lambda: not letters_of(node, "work") and not letters_of(node, "wait"))


def what_expires_is_counted(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.queue_declare("brief", arguments={"x-delivery-limit": 0})
    channel.basic_publish("", "brief", "poison")
    channel.basic_reject(next_message(channel, "brief")[0].delivery_tag)
    channel.basic_publish("", "brief", "expired", pika.BasicProperties(expiration="1"))

    def books() -> Any:
        return node.waybill.audit()[1]["brief", 0]["groups"][0]
    until("the books have it as expired, and gone", lambda: (books()["expired"], books()["purged"]) == (1, 1))
    must("the books say so", "(1 had expired)" in " ".join(node.waybill.try_call("audit", "brief")[1].split()))
    must("the one without attempts stays", len(letters_of(node, "brief")) == 1)


def what_is_rejected_goes_to_the_trash(node: Node, connection: Any) -> None:
    def trash() -> set[tuple[str, int]]:
        items = node.waybill.objects("trash", "list", "unwanted")
        return {(each["cause"], sum(item["dead_letters"] for item in items)) for each in items}
    channel = confirming(connection)
    channel.queue_declare("unwanted", arguments={"x-delivery-limit": 0})
    for body, refuse, requeue in (("poison", channel.basic_reject, True), ("a", channel.basic_reject, False),
                                  ("b", channel.basic_nack, False)):
        channel.basic_publish("", "unwanted", body)
        refuse(next_message(channel, "unwanted")[0].delivery_tag, requeue=requeue)
    until("both are in the trash", lambda: trash() == {("rejected", 2)}, details=trash)
    must("the one without attempts stays", len(letters_of(node, "unwanted")) == 1)
    node.waybill.call("trash", "restore", "unwanted")
    must("a restore delivers them again", sorted(bodies_of(channel, "unwanted")) == ["a", "b"])
    channel.exchange_declare("later", "x-delayed-message", arguments={"x-delayed-type": "fanout"})
    channel.queue_bind("brief", "later")
    for body, delay in ("in an hour", 3_600_000), ("soon", 50):
        channel.basic_publish("later", "", body, pika.BasicProperties(headers={"x-delay": delay}))
    must("a delay holds a message back", next_message(channel, "brief")[2] == b"soon" and not bodies_of(channel, "brief"))


def queues_go_only_as_their_owner_said(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.queue_declare("unused", arguments={"x-expires": 200})
    channel.queue_declare("used", arguments={"x-expires": 1000}, auto_delete=True)
    tag = channel.basic_consume("used", print, exclusive=True)
    until("the unused queue is gone", lambda: "unused" not in topics_of(node))
    with refused(connection, 403, "exclusive use") as other:
        other.basic_consume("used", print)
    with refused(connection, 406, "in use") as other:
        other.queue_delete("used", if_unused=True)
    channel.basic_cancel(tag)
    must("an auto-delete queue goes with its last consumer", not exists(connection, "used"))
    channel.queue_declare("full")
    for body in "held", "ready":
        channel.basic_publish("", "full", body)
    held = next_message(channel, "full")[0]
    must("a purge leaves what is out", channel.queue_purge("full").method.message_count == 1)
    with connect(node.amqp) as stranger, refused(stranger, 406, "not empty") as other:
        other.queue_delete("full", if_empty=True)
    channel.basic_ack(held.delivery_tag)
    channel.queue_delete("full", if_empty=True)
    channel.queue_declare("full")
    node.waybill.call("topic", "delete", "full", "--yes")
    must("a queue without its topic is declared anew", channel.queue_declare("full", durable=True).method.queue == "full")


def a_transaction_takes_effect_at_its_commit(node: Node, connection: Any) -> None:
    channel, looking = connection.channel(), confirming(connection)
    for queue in "tx-in", "tx-out":
        channel.queue_declare(queue)
    looking.basic_publish("", "tx-in", "in")
    channel.tx_select()
    tag = next_message(channel, "tx-in")[0].delivery_tag
    for body, end in ("rolled back", channel.tx_rollback), ("committed", channel.tx_commit):
        channel.basic_publish("", "tx-out", body)
        channel.basic_ack(tag)
        must("nothing is there before the commit", ready_in(looking, "tx-out") == 0)
        end()
    channel.close()
    must("both or neither", (bodies_of(looking, "tx-in"), bodies_of(looking, "tx-out")) == ([], ["committed"]))


def prefetch_follows_at_once(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    got: list[int] = []

    def holds(count: int) -> None:
        until(f"{count} have come", lambda: connection.process_data_events(0.01) or len(got) >= count)
        ready_in(channel, "first")  # a round trip behind any further delivery
        connection.process_data_events(0)
        must(f"no more than {count}", len(got) == count, got)
    channel.basic_qos(prefetch_count=3, global_qos=True)
    for queue in "first", "second":
        channel.queue_declare(queue)
        for _ in range(10):
            channel.basic_publish("", queue, "x")
        channel.basic_consume(queue, lambda _, delivery, *rest: got.append(delivery.delivery_tag))
    holds(3)
    channel.basic_qos(prefetch_count=5, global_qos=True)
    holds(5)
    channel.basic_qos(prefetch_count=1, global_qos=True)
    channel.basic_ack(got[-1], multiple=True)
    holds(6)
    channel.close()
    must("the rest is back", sum(ready_in(connection.channel(), queue) for queue in ("first", "second")) == 15)


def everything_outlives_a_kill(node: Node) -> None:
    name = "zahlungen: ä@b; 100%"
    channel = confirming(connect(node.amqp))
    channel.exchange_declare(name, "topic")
    channel.queue_declare(name)
    own = channel.queue_declare("", exclusive=True, arguments={"x-dead-letter-exchange": name}).method.queue  # is stored
    channel.queue_bind(name, name, "a.#")
    for body in "out", "ready":
        channel.basic_publish(name, "a.b", body)
    next_message(channel, name)
    node.kill()
    node.start()
    with connect(node.amqp) as connection:
        channel = confirming(connection)
        channel.basic_publish(name, "a", "later", pika.BasicProperties(headers={"CC": ["b"], "BCC": ["a.c"]}))
        must("what was out says so", next_message(channel, name, True)[0].redelivered)
        must("the ready one is there", next_message(channel, name, True)[2] == b"ready")
        delivery, properties, _ = next_message(channel, name, True)
        must("the binding holds, and BCC is hidden", not delivery.redelivered and properties.headers == {"CC": ["b"]})
        until("the dead process's exclusive queue is gone", lambda: own not in topics_of(node))
        must("the books balance", node.waybill.audit()[0] == 0)


def the_settings_change_nack_and_expiry(node: Node) -> None:
    with connect(node.amqp) as connection:
        must("the product is the given one", connection._impl.server_properties["product"] == "RabbitMQ")
        channel = confirming(connection)
        channel.queue_declare("jobs", arguments={"x-delivery-limit": 0})
        channel.basic_publish("", "jobs", "x")
        for _ in range(3):
            channel.basic_nack(next_message(channel, "jobs")[0].delivery_tag)
        channel.basic_reject(next_message(channel, "jobs")[0].delivery_tag)
        channel.basic_publish("", "jobs", "unwanted")
        channel.basic_reject(next_message(channel, "jobs")[0].delivery_tag, requeue=False)
        channel.basic_publish("", "jobs", "y", pika.BasicProperties(expiration="1"))
        until("a reject counts, and the unwanted and the expired one stay", lambda: len(letters_of(node, "jobs")) == 3)


def main() -> None:
    binaries = parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder, amqp_node(binaries, pathlib.Path(folder)) as node:
        for scene in (topics_are_open_to_both_sides, attempts_end_in_a_dead_letter, a_client_that_vanishes_counts_an_attempt,
                      dead_letters_go_round_a_retry_queue, what_expires_is_counted, what_is_rejected_goes_to_the_trash,
                      queues_go_only_as_their_owner_said,
                      a_transaction_takes_effect_at_its_commit, prefetch_follows_at_once, gathered_acks_reach_their_queues):
            with connect(node.amqp) as connection:
                scene(node, connection)
            say(scene.__name__.replace("_", " "))
        everything_outlives_a_kill(node)
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder, \
            amqp_node(binaries, pathlib.Path(folder), "--amqp.nack-counts=false", "--amqp.keep-expired=true",
                      "--amqp.product=RabbitMQ") as node:
        the_settings_change_nack_and_expiry(node)
    say("a kill loses nothing, and the settings hold")


if __name__ == "__main__":
    main()
