#!/usr/bin/python3
"""Programs that could lose a message over AMQP without noticing, or cost other clients theirs.

Example: tests/amqp/gateway/pitfalls_test.py --bin build/release/apps
"""
import pathlib
import socket
import sys
import tempfile
from typing import Any

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import amqp_node, bodies_of, confirming, connect, exists, letters_of, next_message, ready_in, refused  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, parse_bin  # noqa: E402

TIMED_MAX = 100


def closes_connection(node: Node, code: int, work: Any) -> None:
    connection = connect(node.amqp)
    try:
        work(connection.channel())
        connection.close()
    except pika.exceptions.ConnectionClosedByBroker as closed:
        must(f"the connection closes with {code}", closed.reply_code == code, closed)
    else:
        must(f"the connection closes with {code}", False)


def a_group_is_not_taken_for_a_queue(node: Node, connection: Any) -> None:
    node.waybill.call("topic", "create", "orders")
    with refused(connection, 406, "is a group of a topic") as channel:
        channel.queue_declare("orders/retry", arguments={"x-message-ttl": 100})
    with refused(connection, 406, "publish through the exchange waybill.topics") as channel:
        channel.queue_declare("orders/retry", durable=True, arguments={"x-queue-type": "quorum"})
        channel.basic_publish("", "orders/retry", "x")
    with refused(connection, 406, "cannot be an alternate") as channel:
        channel.exchange_declare("rest", arguments={"alternate-exchange": "waybill.topics"})


def no_queue_goes_with_what_others_need(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.queue_declare("buried", arguments={"x-delivery-limit": 0})
    channel.basic_publish("", "buried", "x")
    channel.basic_reject(next_message(channel, "buried")[0].delivery_tag)
    until("it is a dead letter", lambda: letters_of(node, "buried"))
    with connect(node.amqp) as stranger, refused(stranger, 406, "not empty") as other:
        other.queue_delete("buried", if_empty=True)
    node.waybill.call("topic", "create", "native", "--partitions", "1")
    node.waybill.call("group", "set", "native", "queue")
    with refused(connection, 406, "is not a queue") as other:
        other.queue_declare("native", exclusive=True)
    channel.queue_declare("shared", auto_delete=True)
    node.waybill.call("group", "set", "shared", "archive")
    channel.basic_cancel(channel.basic_consume("shared", print))
    must("a second group keeps an auto-delete queue", exists(connection, "shared"))
    closes_connection(node, 540, lambda other: other.flow(False))


def a_letter_reaches_each_queue_once_while_one_refuses(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.exchange_declare("failed", "fanout")
    channel.queue_declare("work", arguments={"x-dead-letter-exchange": "failed"})
    channel.queue_declare("takes")
    channel.queue_declare("refuses", arguments={"x-max-length": 1, "x-overflow": "reject-publish"})
    channel.basic_publish("", "refuses", "filler")
    for queue in "takes", "refuses":
        channel.queue_bind(queue, "failed")
    channel.basic_publish("", "work", "job")
    channel.basic_reject(next_message(channel, "work")[0].delivery_tag, requeue=False)
    until("the letter waits", lambda: "amqp-letters-waiting" in node.waybill.try_call("alarms")[1])
    channel.queue_purge("refuses")
    until("the letter has gone on", lambda: not letters_of(node, "work"))
    must("each has it once", (bodies_of(channel, "takes"), bodies_of(channel, "refuses")) == (["job"], ["job"]))


def a_small_frame_max_buries_nothing(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.queue_declare("wide")
    channel.basic_publish("", "wide", "x", pika.BasicProperties(headers={"note": "n" * 5000}))
    with connect(node.amqp, frame_max=4096) as narrow, refused(narrow, 406, "frame-max") as other:
        other.basic_get("wide")
    must("another consumer gets it", next_message(channel, "wide")[2] == b"x")


def routing_has_bounded_work(node: Node, connection: Any) -> None:
    with refused(connection, 406, "more than 8") as channel:
        channel.queue_declare("hashes")
        channel.queue_bind("hashes", "amq.topic", "#." * 9)
    with refused(connection, 406, "more than 100") as channel:
        channel.basic_publish("amq.topic", "a", "x", pika.BasicProperties(headers={"CC": ["a"] * 101}))


def a_client_that_never_reads_leaves_its_messages_to_others(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.queue_declare("heavy")
    with connect(node.amqp) as stalled:
        deaf = stalled.channel()
        for _ in range(10):
            deaf.basic_consume("heavy", lambda *_: None)
        for _ in range(100):
            channel.basic_publish("", "heavy", "x" * 400_000)
        # The sockets' buffers take some messages, and each consumer keeps one.
        until("most are ready again", lambda: ready_in(channel, "heavy") >= 50)
        must("its consumers still count", channel.queue_declare("heavy", passive=True).method.consumer_count == 10)
        until("it gets them once it reads", lambda: stalled.process_data_events(0.05) or ready_in(channel, "heavy") == 0)


def a_responder_may_look_for_its_asker(node: Node, connection: Any) -> None:
    asker = confirming(connection)
    asker.queue_declare("questions")
    asker.basic_consume("amq.rabbitmq.reply-to", print, auto_ack=True)
    asker.basic_publish("", "questions", "?", pika.BasicProperties(reply_to="amq.rabbitmq.reply-to"))
    with connect(node.amqp) as responder:
        must("the asker is there", exists(responder, next_message(responder.channel(), "questions", True)[1].reply_to))


def only_the_node_says_where_a_message_stood(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.queue_declare("placed", arguments={"x-delivery-limit": 0})
    for _ in range(2):
        channel.basic_publish("", "placed", "x", pika.BasicProperties(headers={"waybill-log": "forged", "waybill-place": 7}))
    deliveries = channel.consume("placed", arguments={"x-waybill-place": True})
    first, (delivery, second, _) = next(deliveries)[1].headers, next(deliveries)
    must("they have the node's places", first["waybill-log"] == second.headers["waybill-log"] != "forged"
         and (first["waybill-place"], second.headers["waybill-place"]) == (0, 1), first)
    channel.basic_reject(delivery.delivery_tag)
    until("it is a dead letter", lambda: letters_of(node, "placed"))
    node.waybill.call("dlq", "redrive", "placed", "--group", "queue", "--all")
    must("a redrive keeps the place", next(deliveries)[1].headers == second.headers)


def log_of(node: Node) -> str:
    return node.log.read_text()


def dead_letters_to(queue: str, **more: Any) -> dict[str, Any]:
    return {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": queue} | {
        "x-" + name.replace("_", "-"): value for name, value in more.items()}


def no_queue_goes_with_letters_that_it_owes(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.queue_declare("owes-expiring", arguments=dead_letters_to("creditor", message_ttl=1, expires=2000))
    channel.basic_publish("", "owes-expiring", "expiring")
    with connect(node.amqp) as leaving:
        other = confirming(leaving)
        other.queue_declare("owes-exclusive", exclusive=True, arguments=dead_letters_to("creditor"))
        other.queue_declare("owes-auto", auto_delete=True, arguments=dead_letters_to("creditor"))
        for kind in "exclusive", "auto":
            other.basic_publish("", "owes-" + kind, kind)
            other.basic_reject(next(other.consume("owes-" + kind))[0].delivery_tag, requeue=False)
            other.cancel()
    until("the alarm names the cause", lambda: "no queue for the routing key 'creditor'" in log_of(node))
    channel.queue_declare("creditor")
    until("all letters have come", lambda: ready_in(channel, "creditor") == 3)
    must("each once", sorted(bodies_of(channel, "creditor")) == ["auto", "exclusive", "expiring"])
    for kind in "expiring", "exclusive":
        until("the queue goes then, with a line in the log",
              lambda: f"the queue 'owes-{kind}' is deleted" in log_of(node))


def a_queue_that_is_declared_during_its_cleanup_stays(node: Node, connection: Any) -> None:
    arguments = dead_letters_to("nobody")  # a letter without a way on draws the cleanup out
    broken = connect(node.amqp)
    other = confirming(broken)
    other.queue_declare("mine", auto_delete=True, arguments=arguments)
    other.basic_publish("", "mine", "x")
    other.basic_reject(next(other.consume("mine"))[0].delivery_tag, requeue=False)
    until("the letter waits", lambda: letters_of(node, "mine"))
    broken._impl._transport._sock.shutdown(socket.SHUT_RDWR)
    channel = confirming(connection)
    until("the consumer has left", lambda: channel.queue_declare("mine", passive=True).method.consumer_count == 0)
    channel.queue_declare("mine", auto_delete=True, arguments=arguments)
    node.waybill.call("dlq", "purge", "mine", "--group", "queue", "--all", "--yes")
    channel.basic_publish("", "mine", "next", mandatory=True)
    must("the queue works", next_message(channel, "mine")[2] == b"next")


def the_largest_messages_survive_their_deaths(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.queue_declare("large-failed", arguments={"x-delivery-limit": 0})
    channel.queue_declare("large", arguments=dead_letters_to("large-failed"))
    for body, header in (b"x" * (2**20 - 100), ""), (b"", "h" * 130_950):
        channel.basic_publish("", "large", body, pika.BasicProperties(headers={"own": header}))
        channel.basic_reject(next_message(channel, "large")[0].delivery_tag, requeue=False)
        _, properties, arrived = next_message(channel, "large-failed", True)
        must("it arrives whole", arrived == body and properties.headers["own"] == header)
    copies = pika.BasicProperties(headers={"CC": [f"{number:0200}" for number in range(10)]})  # x-death repeats them
    channel.exchange_declare("large-letters", "fanout")
    channel.queue_bind("large-failed", "large-letters")
    channel.queue_declare("large-copied", arguments={"x-dead-letter-exchange": "large-letters"})
    channel.basic_publish("", "large-copied", b"x" * (2**20 - 2_200), copies)
    for queue in "large-copied", "large-failed":
        channel.basic_reject(next_message(channel, queue)[0].delivery_tag, requeue=queue == "large-failed")
    until("it is a dead letter again", lambda: letters_of(node, "large-failed"))
    node.waybill.call("dlq", "redrive", "large-failed", "--group", "queue", "--all", "--to", "large")
    must("it can be redriven to another queue", len(next_message(channel, "large", True)[2]) == 2**20 - 2_200)


def a_retry_may_keep_its_headers(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.queue_declare("retried")
    channel.queue_declare("delay-0", arguments=dead_letters_to("retried", message_ttl=1))
    channel.queue_declare("delay-1", arguments=dead_letters_to("delay-0", message_ttl=1))
    properties = pika.BasicProperties()
    for _ in range(3):
        channel.basic_publish("", "delay-1", "x", properties)
        properties = next_message(channel, "retried", True)[1]
    must("x-death counts on", [each["count"] for each in properties.headers["x-death"]] == [3, 3], properties)
    channel.queue_declare("circle-0", arguments=dead_letters_to("circle-1", message_ttl=1))
    channel.queue_declare("circle-1", arguments=dead_letters_to("circle-0", message_ttl=1))
    channel.basic_publish("", "circle-0", "x", properties)
    until("a real circle still ends", lambda: "routes them in a cycle" in log_of(node))


def cleanup_spares_an_exchange_that_was_declared_again(node: Node, connection: Any) -> None:
    channel = connection.channel()
    with connect(node.amqp) as earlier:
        old = earlier.channel()
        old.exchange_declare("news", "fanout", auto_delete=True)
        old.queue_bind(old.queue_declare("", exclusive=True).method.queue, "news")
        channel.exchange_declare("news", "fanout", auto_delete=True)
    channel.queue_declare("reader", auto_delete=True)
    channel.queue_bind("reader", "news")
    channel.queue_delete("reader")
    with refused(connection, 404, "no exchange") as other:
        other.exchange_declare("news", passive=True)


def a_message_beyond_timed_max_gets_its_nack_at_once(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.queue_declare("timed")
    nacked = 0
    for number in range(2 * TIMED_MAX + 20):
        try:
            channel.basic_publish("", "timed", "x", pika.BasicProperties(expiration="600000" if number % 2 else None))
        except pika.exceptions.NackError:
            nacked += 1
    must("only those beyond are nacked", (nacked, ready_in(channel, "timed")) == (10, 2 * TIMED_MAX + 10), nacked)
    must("none has waited for its timeout", "timed did not accept the message" not in log_of(node))


def headers_of_other_types_are_read_or_refused(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.exchange_declare("later", "x-delayed-message", arguments={"x-delayed-type": "fanout"})
    channel.queue_declare("mails")
    channel.queue_bind("mails", "later")
    channel.basic_publish("later", "", "waits", pika.BasicProperties(headers={"x-delay": "60000"}))
    channel.basic_publish("", "mails", "passes", pika.BasicProperties(headers={"x-delay": "soon", "waybill-key": True}))
    with refused(connection, 406, "x-delay") as other:
        other.basic_publish("later", "", "refused", pika.BasicProperties(headers={"x-delay": "soon"}))
    must("only an exchange that delays reads x-delay", bodies_of(channel, "mails") == ["passes"])
    node.waybill.call("topic", "create", "keyed")
    with refused(connection, 406, "waybill-key") as other:
        other.basic_publish("waybill.topics", "keyed", "x", pika.BasicProperties(headers={"waybill-key": [1]}))
    with refused(connection, 406, "x-waybill-place") as other:
        other.basic_consume("mails", print, arguments={"x-waybill-place": "perhaps"})


def the_header_of_version_0_9_is_answered(node: Node, _: Any) -> None:
    host, port = node.amqp.split(":")
    with socket.create_connection((host, int(port))) as client, client.makefile("rb") as answer:
        client.sendall(b"AMQP\x01\x01\x00\x09")
        must("connection.start comes", answer.read(11)[7:] == b"\x00\x0a\x00\x0a")


def consumers_that_share_a_prefetch_take_turns(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    names = [f"turn-{number}" for number in range(4)]
    channel.basic_qos(prefetch_count=1, global_qos=True)
    got: list[Any] = []
    for name in names:
        channel.queue_declare(name)
        for _ in range(3):
            channel.basic_publish("", name, "x")
        channel.basic_consume(name, lambda _, delivery, *__: got.append(delivery))
    for name in names:  # a consumer gets a turn only once its queue has offered a message
        until(f"{name} has offered one",
              lambda: node.waybill.objects("group", "describe", name, "queue")[0]["partitions"][0]["leased"])
    for count in range(1, 13):
        until("the next one has come, and no other", lambda: connection.process_data_events(0.01) or len(got) == count)
        channel.basic_ack(got[-1].delivery_tag)
    must("none waits for all of another's", {each.routing_key for each in got[:6]} == set(names), got)


def a_shorter_lease_spares_a_running_consumer(node: Node, connection: Any) -> None:
    def outcomes() -> tuple[int, int]:
        group = node.waybill.audit()[1]["slow-work", 0]["groups"][0]
        return group["acked"], group["dead"]

    node.waybill.call("topic", "create", "slow-work", "--partitions", "1")
    node.waybill.call("group", "set", "slow-work", "workers", "--lease", "1m", "--attempts", "1")
    channel, tags = connection.channel(), []
    channel.basic_consume("slow-work/workers", lambda _, delivery, *__: tags.append(delivery.delivery_tag))
    node.waybill.call("group", "set", "slow-work", "workers", "--lease", "100ms")
    node.waybill.call("publish", "slow-work", lines=["takes a second"])
    node.waybill.call("publish", "slow-work", "--deliver-at", "1s", lines=["comes ten short leases later"])
    until("both are delivered", lambda: connection.process_data_events() or len(tags) == 2)
    channel.basic_ack(tags[0])
    until("it is settled", lambda: sum(outcomes()))
    must("the acknowledgement counts", outcomes() == (1, 0), outcomes())


def main() -> None:
    binaries = parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder, \
            amqp_node(binaries, pathlib.Path(folder), f"--delivery.timed-max={TIMED_MAX}", "--amqp.confirm-timeout=2s",
                      "--net.message-bytes-max=1MiB") as node:
        for scene in (a_group_is_not_taken_for_a_queue, no_queue_goes_with_what_others_need,
                      a_letter_reaches_each_queue_once_while_one_refuses, a_small_frame_max_buries_nothing,
                      routing_has_bounded_work, a_client_that_never_reads_leaves_its_messages_to_others,
                      a_responder_may_look_for_its_asker, only_the_node_says_where_a_message_stood,
                      no_queue_goes_with_letters_that_it_owes, the_largest_messages_survive_their_deaths,
                      a_retry_may_keep_its_headers, cleanup_spares_an_exchange_that_was_declared_again,
                      a_message_beyond_timed_max_gets_its_nack_at_once, headers_of_other_types_are_read_or_refused,
                      the_header_of_version_0_9_is_answered, consumers_that_share_a_prefetch_take_turns,
                      a_queue_that_is_declared_during_its_cleanup_stays, a_shorter_lease_spares_a_running_consumer):
            with connect(node.amqp) as connection:
                scene(node, connection)
            say(scene.__name__.replace("_", " "))


if __name__ == "__main__":
    main()
