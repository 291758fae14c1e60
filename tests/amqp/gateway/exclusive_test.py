#!/usr/bin/python3
"""Exclusive queues and direct reply-to, which live in a node's memory, and prefetch. The first scenes run on RabbitMQ too.

Examples: tests/amqp/gateway/exclusive_test.py --bin build/release/apps
          tests/amqp/gateway/exclusive_test.py --rabbitmq
"""
import pathlib
import sys
import tempfile
import time
from typing import Any, Callable

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import (Channel, amqp_node, bodies_of, confirming, connect, exists, next_message, ready_in, refused,  # noqa: E402
                     topics_of)
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster  # noqa: E402
from support.programs import Node, parse_bin  # noqa: E402
from support.rabbitmq import a_rabbitmq  # noqa: E402

REPLY_TO = "amq.rabbitmq.reply-to"


def own_queue(channel: Channel, name: str = "", **arguments: Any) -> str:
    given = {"x-" + key.replace("_", "-"): value for key, value in arguments.items()}
    return str(channel.queue_declare(name, exclusive=True, arguments=given).method.queue)


def fate(channel: Channel, key: str, body: str = "x", exchange: str = "", **properties: Any) -> str:
    try:
        channel.basic_publish(exchange, key, body, pika.BasicProperties(**properties), mandatory=True)
    except pika.exceptions.UnroutableError:
        return "returned"
    except pika.exceptions.NackError:
        return "nacked"
    return "confirmed"


def others_publish_and_the_owner_reads(owner: Any, other: Any) -> None:
    channel, sender = owner.channel(), confirming(other)
    queues = [own_queue(channel), own_queue(channel, "chosen")]
    for queue in queues:
        must("it takes messages at once", [fate(sender, queue, body) for body in "abc"] == ["confirmed"] * 3)
        with refused(other, 405, "exclusive access") as stranger:
            stranger.basic_get(queue)
        first, second = (next_message(channel, queue)[0].delivery_tag for _ in range(2))
        channel.basic_reject(second)
        channel.basic_reject(first)
        again = next_message(channel, queue, True)
        must("requeued ones say so", again[0].redelivered)
        must("and keep their place", [again[2].decode()] + bodies_of(channel, queue) == list("abc"))
        channel.queue_bind(queue, "amq.fanout")
    exists(other, "any")  # its node has both bindings after this
    large = "x" * 600_000
    must("a fan-out is confirmed", [fate(sender, "", large, "amq.fanout") for _ in range(3)] == ["confirmed"] * 3)
    must("and in each queue", all(bodies_of(channel, queue) == [large] * 3 for queue in queues))
    owner.close()
    for queue in queues:
        until("it goes with its connection", lambda: not exists(other, queue))
        must("and takes no message", fate(sender, queue) == "returned")
    must("nor do its bindings stay", fate(sender, "", exchange="amq.fanout") == "returned")


def many_names_are_free_after_a_close(owner: Any, other: Any) -> None:
    """Waybill does not wait for the records of so many."""
    channel, successor = owner.channel(), confirming(other)
    queues = [own_queue(channel, f"own-{number}") for number in range(70)]
    channel.queue_bind(queues[0], "amq.fanout")
    owner.close()
    must("a name is free", fate(successor, own_queue(successor, queues[0])) == "confirmed")
    must("without the old binding", fate(successor, "", exchange="amq.fanout") == "returned")
    must("and all are gone", not any(exists(other, queue) for queue in queues[1:]))


def arguments_hold(owner: Any, other: Any) -> None:
    channel, sender = owner.channel(), confirming(other)
    short, strict = own_queue(channel, max_length=2), own_queue(channel, max_length_bytes=2, overflow="reject-publish")
    must("drop-head", {fate(sender, short, body) for body in "abc"} == {"confirmed"} and bodies_of(channel, short) == ["b", "c"])
    must("reject-publish", [fate(sender, strict, body) for body in "abc"] == ["confirmed", "confirmed", "nacked"])
    with refused(owner, 406, "not empty") as deleting:
        deleting.queue_delete(strict, if_empty=True)
    must("a purge counts", channel.queue_purge(strict).method.message_count == 2)
    ranked = own_queue(channel, max_priority=2)
    for body, priority in ("low", 0), ("high", 2), ("above", 9), ("middle", 1):
        fate(sender, ranked, body, priority=priority)
    must("priorities", bodies_of(channel, ranked) == ["high", "above", "middle", "low"])
    brief = own_queue(channel, message_ttl=50)
    fate(sender, brief)
    until("the message expires", lambda: ready_in(channel, brief) == 0)
    passing = channel.queue_declare("", exclusive=True, auto_delete=True).method.queue
    channel.basic_cancel(channel.basic_consume(passing, print))
    until("auto-delete", lambda: not exists(other, passing))


def replies_reach_their_channel(asker: Any, responder: Any) -> None:
    serving = confirming(responder)
    requests = own_queue(serving)
    replies: list[bytes] = []
    for body in "first", "second":
        channel = asker.channel()
        channel.basic_consume(REPLY_TO, lambda *delivered: replies.append(delivered[3]), auto_ack=True)
        channel.basic_publish("", requests, "?", pika.BasicProperties(reply_to=REPLY_TO))
        reply_to = next_message(serving, requests, True)[1].reply_to
        must("the asker is there", exists(responder, reply_to))
        serving.basic_publish("", reply_to, body)
        until("the reply has come", lambda: asker.process_data_events(0.01) or replies[-1:] == [body.encode()])
        channel.close()
        serving.basic_publish("", reply_to, "late")
    must("each came once", replies == [b"first", b"second"], replies)


def a_consumer_keeps_its_prefetch(connection: Any, other: Any) -> None:
    channel, looking = connection.channel(), confirming(other)
    for queue in "slow", "fast", "shared", "no-ack":
        looking.queue_declare(queue, durable=True)
        for _ in range(10):
            looking.basic_publish("", queue, "x")
    got: list[Any] = []

    def holds(expected: list[str]) -> None:
        until(f"{len(expected)} have come", lambda: connection.process_data_events(0.01) or len(got) >= len(expected))
        ready_in(channel, "slow")  # a round trip behind any further delivery
        connection.process_data_events(0)
        must(f"it holds {expected}", sorted(each.routing_key for each in got) == sorted(expected), got)
    for queue, prefetch in ("slow", 1), ("fast", 3):
        channel.basic_qos(prefetch_count=prefetch)
        channel.basic_consume(queue, lambda _, delivery, *rest: got.append(delivery))
    holds(["slow"] + ["fast"] * 3)
    got.clear()
    channel = connection.channel()
    channel.basic_qos(prefetch_count=1, global_qos=True)
    channel.basic_consume("shared", lambda _, delivery, *rest: got.append(delivery))
    holds(["shared"])
    channel.basic_consume("no-ack", lambda _, delivery, *rest: got.append(delivery), auto_ack=True)
    holds(["shared"])
    for queue in "slow", "fast", "shared", "no-ack":
        looking.queue_delete(queue)


def run_alike(first: str, second: str) -> None:
    for scene in (others_publish_and_the_owner_reads, many_names_are_free_after_a_close, arguments_hold,
                  replies_reach_their_channel, a_consumer_keeps_its_prefetch):
        with connect(first) as one, connect(second) as other:
            scene(one, other)
        say(scene.__name__.replace("_", " "))


def what_goes_is_counted(node: Node) -> None:
    def dropped() -> dict[str, int]:
        return dict(node.waybill.objects("audit")[-1]["edges"]["dropped"])
    before = dropped()
    with connect(node.amqp) as connection:
        channel = confirming(connection)
        queue, stored = own_queue(channel, max_length=3), own_queue(channel, dead_letter_exchange="amq.direct")
        must("only a queue with dead letters has a topic", topics_of(node) & {queue, stored} == {stored})
        for _ in range(4):
            fate(channel, queue)
        channel.basic_reject(next_message(channel, queue)[0].delivery_tag, requeue=False)
    more = {why: count - before[why] for why, count in dropped().items() if count != before[why]}
    must("each message has its reason", more == {"overflow": 1, "rejected": 1, "queue-deleted": 2}, more)
    must("the books balance", node.waybill.audit()[0] == 0)


def a_crash_leaves_no_record(node: Node) -> None:
    channel = connect(node.amqp).channel()
    for name in "", "chosen":
        channel.queue_bind(own_queue(channel, name), "amq.fanout")
    node.kill()
    node.start()
    until("the queues are gone", lambda: not node.waybill.objects("amqp", "queues"))
    must("with their bindings", not any(each["bindings"] for each in node.waybill.objects("amqp", "exchanges")))


def dead_letters_lock_no_name(first: str, second: str, call: Callable[..., str]) -> None:
    """Each dead letter has no route, so its queue stays when it would otherwise be deleted."""
    nowhere = {"x-dead-letter-exchange": "missing"}

    def leave_a_dead_letter(channel: Channel, queue: str) -> None:
        channel.queue_bind(queue, "amq.direct", "held")
        must("it takes messages", [fate(channel, queue, body) for body in "12"] == ["confirmed"] * 2)
        channel.basic_reject(next_message(channel, queue)[0].delivery_tag, requeue=False)

    for address, arguments in (first, nowhere), (second, nowhere), (first, {}):
        with connect(address) as connection:
            channel = confirming(connection)
            channel.queue_declare("worker", exclusive=True, arguments=arguments)
            must("the queue is new", not bodies_of(channel, "worker") and fate(channel, "held", "", "amq.direct") == "returned")
            leave_a_dead_letter(channel, "worker")

    def kept() -> tuple[int, int]:
        """The last message may still count as published under the exchange, and then stays a dead letter too."""
        return (len(call("dlq", "list", "worker", "--group", "queue", "--json").splitlines()),
                call("trash", "list", "worker", "--json").count('"rejected"'))
    until("the dead letters are kept", lambda: kept() in ((3, 0), (2, 1)), 20, kept)
    call("amqp", "delete", "queue", "worker", "--yes")
    with connect(second) as connection:
        channel = confirming(connection)
        for name in "", "passing":
            queue = channel.queue_declare(name, auto_delete=True, arguments=nowhere).method.queue
            leave_a_dead_letter(channel, queue)
            channel.basic_cancel(channel.basic_consume(queue, print))
            until("an auto-delete queue loses its bindings", lambda: fate(channel, "held", "", "amq.direct") == "returned")
            must("and cannot be used", not exists(connection, queue))
        channel.queue_declare("passing")
        must("until it is declared again", fate(channel, "passing") == "confirmed" and ready_in(channel, "passing") > 0)


def a_dead_node_stops_no_publisher(cluster: Cluster, addresses: dict[str, str]) -> None:
    doomed = connect(addresses["3"]).channel()
    with connect(addresses["1"]) as connection:
        channel = confirming(connection)
        channel.queue_declare("kept", durable=True)
        channel.queue_bind("kept", "amq.fanout")
        doomed.queue_bind(own_queue(doomed, "chosen"), "amq.fanout")
        unbound = own_queue(doomed)
        cluster.await_in_sync()
        cluster.kill("3")
        must("a fan-out goes on", fate(channel, "", exchange="amq.fanout") == "confirmed" and bodies_of(channel, "kept") == ["x"])
        must("a message for the dead node's queue alone is returned", fate(channel, unbound) == "returned")
        must("its name is free", fate(channel, own_queue(channel, "chosen")) == "confirmed" and ready_in(channel, "chosen") == 1)


def a_short_expiry_waits_for_no_tick(node: Node) -> None:
    """Ticks are 250 ms apart, so they would end at most one of these queues in that time."""
    with connect(node.amqp) as connection:
        channel = connection.channel()

        def lifetime() -> float:
            name, began = own_queue(channel, expires=30), time.monotonic()
            until("the queue expires", lambda: name in node.log.read_text())
            return time.monotonic() - began
        until("two queues in a row expire on time", lambda: lifetime() + lifetime() < 0.2)


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder:
        if sys.argv[1:] == ["--rabbitmq"]:
            with a_rabbitmq(pathlib.Path(folder)) as address:
                return run_alike(address, address)
        binaries, work = parse_bin(__doc__), pathlib.Path(folder)
        with amqp_node(binaries, work, "--net.loops=2") as node:
            run_alike(node.amqp, node.amqp)
            what_goes_is_counted(node)
            a_short_expiry_waits_for_no_tick(node)
            a_crash_leaves_no_record(node)
        with amqp_node(binaries, work, "--amqp.exclusive-in-memory=false") as node, connect(node.amqp) as connection:
            must("the setting stores the queue", own_queue(connection.channel()) in topics_of(node))
            replies_reach_their_channel(connection, connection)
        with Cluster(binaries, work) as cluster:
            addresses = cluster.addresses("amqp")
            run_alike(addresses["1"], addresses["2"])
            dead_letters_lock_no_name(addresses["1"], addresses["2"], cluster.call)
            a_dead_node_stops_no_publisher(cluster, addresses)
        say("drops are counted, and a node's queues end with it")


if __name__ == "__main__":
    main()
