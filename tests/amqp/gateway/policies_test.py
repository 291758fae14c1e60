#!/usr/bin/python3
"""What a change of policy does to the messages that a queue already has.

Example: tests/amqp/gateway/policies_test.py --bin build/release/apps
"""
import concurrent.futures
import contextlib
import json
import pathlib
import sys
import tempfile
import time
from typing import Any

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import (Channel, bodies_of, confirming, connect, letters_of, next_message, ready_in,  # noqa: E402
                     refused, topics_of)
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, ask_http, parse_bin  # noqa: E402

TO_NOWHERE = {"dead-letter-exchange": "missing"}


def set_policy(node: Node, queue: str, definition: dict[str, Any], priority: int = 0) -> None:
    node.waybill.call("amqp", "policy", "set", f"{queue}-{priority}", f"^{queue}$", json.dumps(definition),
                      "--priority", str(priority), "--yes")


def publish(channel: Channel, queue: str, bodies: str) -> None:
    for body in bodies:
        channel.basic_publish("", queue, body)


def await_expiry(channel: Channel, milliseconds: int) -> None:
    """Returns once a message with this time to live has expired, and the node has dealt with it."""
    channel.queue_declare("rung")
    channel.queue_declare("timer", arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "rung"})
    channel.basic_publish("", "timer", "", pika.BasicProperties(expiration=str(milliseconds)))
    next_message(channel, "rung", True)


def owed_letters_outlast_an_outranked_policy(node: Node, channel: Channel) -> None:
    channel.queue_declare("owed", arguments={"x-max-length": 2})
    set_policy(node, "owed", TO_NOWHERE)
    publish(channel, "owed", "1234")
    set_policy(node, "owed", {"consumer-timeout": 100_000}, priority=1)
    publish(channel, "owed", "5678")
    until("only what came after the change is dropped", lambda: len(letters_of(node, "owed")) == 4)
    until("the alarm says why", lambda: "has no dead-letter exchange" in node.waybill.try_call("alarms")[1])
    channel.queue_declare("found")
    set_policy(node, "owed", {"dead-letter-exchange": "", "dead-letter-routing-key": "found"}, priority=2)
    until("the next exchange gets them", lambda: ready_in(channel, "found") == 4)
    must("all that came before the change", bodies_of(channel, "found") == list("1234"))


def only_owed_letters_keep_a_queue(node: Node, channel: Channel) -> None:
    for queue in "kept", "free":
        channel.queue_declare(queue, auto_delete=True)
        set_policy(node, queue, TO_NOWHERE)
        publish(channel, queue, "1")
        channel.basic_get(queue, True)
    publish(channel, "kept", "2")
    for queue in "kept", "free":
        node.waybill.call("amqp", "policy", "delete", f"{queue}-0", "--yes")
    publish(channel, "free", "2")
    for queue in "kept", "free":
        channel.basic_reject(next_message(channel, queue)[0].delivery_tag, requeue=False)
        channel.basic_cancel(channel.basic_consume(queue, print))
    until("a later rejection does not keep its queue", lambda: "free" not in topics_of(node))
    with refused(channel.connection, 406, "not empty") as other:
        other.queue_delete("kept", if_empty=True)
    must("an earlier one does", len(letters_of(node, "kept")) == 1)


def messages_in_flight_outlast_a_deleted_policy(node: Node, channel: Channel) -> None:
    set_policy(node, "busy", TO_NOWHERE | {"message-ttl": 200})
    channel.queue_declare("busy")
    hasty, sent = channel.connection.channel(), 0
    with concurrent.futures.ThreadPoolExecutor() as pool:
        deleted = pool.submit(node.waybill.call, "amqp", "policy", "delete", "busy-0", "--yes")
        while not deleted.done() and sent < 5000:
            publish(hasty, "busy", "x")
            sent += 1
        deleted.result()
    hasty.close()
    await_expiry(channel, 400)
    until("each is waiting or a dead letter", lambda: ready_in(channel, "busy") + len(letters_of(node, "busy")) == sent)


def waiting_messages_outlast_a_deleted_policy_and_a_crash(node: Node, channel: Channel) -> None:
    set_policy(node, "delay", TO_NOWHERE | {"message-ttl": 1500})
    channel.queue_declare("delay")
    publish(channel, "delay", "123")
    node.waybill.call("amqp", "policy", "delete", "delay-0", "--yes")
    node.kill()
    node.start()
    with connect(node.amqp) as connection:
        await_expiry(confirming(connection), 1500)
    until("they are dead letters", lambda: len(letters_of(node, "delay")) == 3)


def expires_counts_from_the_policy(node: Node, channel: Channel) -> None:
    channel.queue_declare("idle.stored")
    channel.queue_declare("idle.memory", exclusive=True)
    await_expiry(channel, 1500)
    began = time.monotonic()
    set_policy(node, "idle.*", {"expires": 1500})
    until("one has expired",
          lambda: sum(each["name"].startswith("idle.") for each in node.waybill.objects("amqp", "queues")) < 2)
    must("not before its time", time.monotonic() - began >= 1.5)
    until("both have expired", lambda: "idle." not in node.waybill.call("amqp", "queues"))


def no_queue_takes_over_a_topic_to_discard_it(node: Node, channel: Channel) -> None:
    node.waybill.call("topic", "create", "mine")
    node.waybill.call("group", "set", "mine", "queue")
    publish(channel, "mine", "123")
    with refused(channel.connection, 406, "is not a queue") as other:
        other.queue_declare("mine", arguments={"x-max-length": 1})
    node.waybill.call("group", "set", "mine", "queue", "--factor", "1", "--jitter", "0")  # as a queue's group has
    for options in {"exclusive": True}, {"auto_delete": True}:
        with refused(channel.connection, 406, "is not a queue") as other:
            other.queue_declare("mine", **options)
    for definition in {"expires": 1000}, {"max-length": 1}, {"max-length-bytes": 1}:
        set_policy(node, "mine", definition)
        with refused(channel.connection, 406, "is not a queue") as other:
            other.queue_declare("mine")
    set_policy(node, "mine", {"max-length": 1, "overflow": "reject-publish"})
    channel.queue_declare("mine")
    must("a limit that refuses takes it over whole", bodies_of(channel, "mine") == list("123"))


def a_retry_queue_is_no_failure(node: Node, channel: Channel) -> None:
    def metrics() -> list[str]:
        return [line for line in ask_http(node.http, "/metrics")[1].splitlines() if 'topic="retry"' in line]
    channel.queue_declare("retried")
    channel.queue_declare("retry", arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "retried"})
    for expiration in "1", "600000":
        channel.basic_publish("", "retry", "x", pika.BasicProperties(expiration=expiration))
    next_message(channel, "retried")
    until("the other one waits", lambda: any('state="ready"} 1' in line for line in metrics()))
    late = [line for line in metrics() if "oldest_timestamp" in line or ("dead_letters_total" in line and line[-2:] != " 0")]
    must("no metric tells of a failure", not late, late)
    must("nor does an alarm", "dead-letters-growing (retry" not in node.log.read_text())


def letters_outlast_a_lost_record(node: Node, channel: Channel) -> None:
    """A topic without a record is what remains of a queue when the coordinator and all nodes forget it."""
    node.waybill.call("topic", "create", "forgotten")
    node.waybill.call("group", "set", "forgotten", "queue")
    channel.basic_publish("waybill.topics", "forgotten", "1", pika.BasicProperties(expiration="1"))
    until("it expires", lambda: len(letters_of(node, "forgotten")) == 1)
    channel.queue_declare("forgotten")
    until("the alarm names the queue", lambda: any(
        "forgotten" in line and "has no dead-letter exchange" in line
        for line in node.waybill.try_call("alarms", "--json")[1].splitlines()))
    must("the dead letter stays", len(letters_of(node, "forgotten")) == 1)


def a_stream_has_the_retention_of_its_arguments_and_policy(node: Node, channel: Channel) -> None:
    def retention(topic: str) -> Any:
        return node.waybill.objects("topic", "describe", topic)[0]["retention"]

    channel.queue_declare("aged", durable=True,
                          arguments={"x-queue-type": "stream", "x-max-age": "7D", "x-max-length-bytes": 10**9})
    node.waybill.call("topic", "create", "alike", "--keep", "7d", "--retain-age", "7d", "--retain-bytes", str(10**9))
    must("its arguments count", retention("aged") == retention("alike"), retention("aged"))
    channel.queue_declare("ruled", durable=True, arguments={"x-queue-type": "stream"})
    set_policy(node, "ruled", {"max-age": "2h", "max-length-bytes": 10**9})
    node.waybill.call("topic", "set", "alike", "--keep", "2h", "--retain-age", "2h")
    until("and so does a policy", lambda: retention("ruled") == retention("alike"))


def in_trash(node: Node, queue: str, field: str) -> int:
    return sum(each[field] for each in node.waybill.objects("trash", "list", queue))


def a_consumer_at_the_end_of_a_stream_leaves_the_backlog_to_the_trash(node: Node, channel: Channel) -> None:
    channel.queue_declare("tailed", durable=True, arguments={"x-queue-type": "stream"})
    publish(channel, "tailed", "abcdefgh")
    channel.basic_qos(prefetch_count=1)
    tags = [channel.basic_consume("tailed", lambda *_: None, arguments={"x-stream-offset": start})
            for start in ("first", "next", "next")]
    channel.basic_cancel(tags[0])
    until("one has left", lambda: len(node.waybill.objects("group", "list", "tailed")) == 2)
    set_policy(node, "tailed", {"max-age": "1s"})
    until("retention takes them to the trash", lambda: in_trash(node, "tailed", "messages"))
    channel.queue_declare("rescued", durable=True)
    node.waybill.call("trash", "restore", "tailed", "--to", "rescued")
    found = "".join(bodies_of(channel, "rescued"))
    must("all are back, but for the few that the first consumer has received", found.endswith("efgh"), found)


def a_letter_forwarded_to_memory_goes_to_the_trash(node: Node, channel: Channel) -> None:
    channel.queue_declare("volatile", exclusive=True)
    channel.queue_declare("stored")
    for target in "volatile", "stored":
        channel.queue_declare(f"to-{target}", arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": target})
        publish(channel, f"to-{target}", "a")
        channel.basic_reject(next_message(channel, f"to-{target}")[0].delivery_tag, requeue=False)
        until("it is forwarded", lambda: ready_in(channel, target) == 1 and not letters_of(node, f"to-{target}"))
    must("only that one", [in_trash(node, each, "dead_letters") for each in ("to-volatile", "to-stored")] == [1, 0])


def policy_of(node: Node, queue: str) -> Any:
    return next(each["policy"] for each in node.waybill.objects("amqp", "queues") if each["name"] == queue)


def a_policy_with_a_key_of_another_type_is_passed_over(node: Node, channel: Channel) -> None:
    for kind in "classic", "quorum", "stream":
        channel.queue_declare(f"typed.{kind}", durable=True, arguments={"x-queue-type": kind})
    set_policy(node, "typed.*", {"consumer-timeout": 100_000})
    cases: list[tuple[dict[str, Any], list[str]]] = [
        ({"ha-mode": "all"}, ["classic"]), ({"delivery-limit": 5}, ["quorum"]), ({"max-age": "1D"}, ["stream"]),
        ({"max-length-bytes": 10**9}, ["classic", "quorum", "stream"]),
        ({"max-length-bytes": 10**9, "overflow": "reject-publish"}, ["classic", "quorum"])]
    for definition, suited in cases:
        set_policy(node, "typed.*", definition, priority=1)
        found = [kind for kind in ("classic", "quorum", "stream") if policy_of(node, f"typed.{kind}") == "typed.*-1"]
        must(f"{definition} applies to {suited}", found == suited, found)


def a_policy_can_make_a_queue_keep_more(node: Node, channel: Channel) -> None:
    channel.queue_declare("brief", durable=True, arguments={"x-queue-type": "stream", "x-max-age": "1s", "x-max-length-bytes": 9})
    channel.queue_declare("lasting", durable=True,
                          arguments={"x-queue-type": "stream", "x-max-age": "30D", "x-max-length-bytes": 10**9})
    set_policy(node, "brief", {"max-age": "30D", "max-length-bytes": 10**9})
    brief, lasting = (node.waybill.objects("topic", "describe", each)[0]["retention"] for each in ("brief", "lasting"))
    must("a stream's retention is the policy's", brief == lasting, brief)
    channel.queue_declare("full", durable=True,
                          arguments={"x-queue-type": "quorum", "x-max-length": 2, "x-overflow": "drop-head"})
    set_policy(node, "full", {"overflow": "reject-publish"})
    must("and so is a quorum queue's overflow", confirmed_of(channel, "full", "1234") == bodies_of(channel, "full") == ["1", "2"])


def confirmed_of(channel: Channel, queue: str, bodies: str) -> list[str]:
    confirmed = []
    for body in bodies:
        with contextlib.suppress(pika.exceptions.NackError):
            publish(channel, queue, body)
            confirmed.append(body)
    return confirmed


def a_queue_in_memory_follows_its_policy_at_once(node: Node, channel: Channel) -> None:
    set_policy(node, "inbox.*", {"overflow": "reject-publish"})
    for queue in "inbox.1", "inbox.2", "inbox.3":
        channel.queue_declare(queue, exclusive=True, arguments={"x-max-length": 2})
        must("it refuses", confirmed_of(channel, queue, "1234") == bodies_of(channel, queue) == ["1", "2"])
    channel.queue_declare("unstored", exclusive=True)
    publish(channel, "unstored", "123")
    set_policy(node, "unstored", TO_NOWHERE | {"max-length": 1, "message-ttl": 0})
    publish(channel, "unstored", "45")
    must("but it drops nothing that is meant for an exchange", bodies_of(channel, "unstored") == list("12345"))
    channel.queue_declare("limited", exclusive=True, arguments={"x-max-length": 2})
    set_policy(node, "limited", TO_NOWHERE)
    channel.basic_publish("", "limited", "1", pika.BasicProperties(expiration="0"))
    publish(channel, "limited", "234")
    node.waybill.call("amqp", "policy", "delete", "limited-0", "--yes")
    must("nor by its own limit or a message's expiration, even later", bodies_of(channel, "limited") == list("1234"))


def earlier_rejections_are_not_forwarded(node: Node, channel: Channel) -> None:
    def reject(body: str) -> None:
        publish(channel, "rejecting", body)
        channel.basic_reject(next_message(channel, "rejecting")[0].delivery_tag)  # its only attempt

    channel.queue_declare("rejecting", arguments={"x-delivery-limit": 0})
    channel.queue_declare("retries")
    for waiting in 1, 2:
        reject("x")
        until("it is a dead letter", lambda: len(letters_of(node, "rejecting")) == waiting)
        set_policy(node, "rejecting", {"dead-letter-exchange": "", "dead-letter-routing-key": "retries"})
        reject("y")
        must("only the later one goes on", next_message(channel, "retries", True)[2] == b"y")
        until("the earlier ones wait for a redrive", lambda: len(letters_of(node, "rejecting")) == waiting)
        node.waybill.call("amqp", "policy", "delete", "rejecting-0", "--yes")
    must("nothing else has come", not bodies_of(channel, "retries"))


def main() -> None:
    binaries = parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder, \
            Node.within(binaries, pathlib.Path(folder), "--partitions.retention-interval=200ms",
                        listeners=["amqp", "http"]) as node:
        for scene in (
            owed_letters_outlast_an_outranked_policy,
            only_owed_letters_keep_a_queue,
            messages_in_flight_outlast_a_deleted_policy,
            waiting_messages_outlast_a_deleted_policy_and_a_crash,
            expires_counts_from_the_policy,
            no_queue_takes_over_a_topic_to_discard_it,
            letters_outlast_a_lost_record,
            a_stream_has_the_retention_of_its_arguments_and_policy,
            a_consumer_at_the_end_of_a_stream_leaves_the_backlog_to_the_trash,
            a_letter_forwarded_to_memory_goes_to_the_trash,
            a_policy_with_a_key_of_another_type_is_passed_over,
            a_policy_can_make_a_queue_keep_more,
            a_queue_in_memory_follows_its_policy_at_once,
            earlier_rejections_are_not_forwarded, a_retry_queue_is_no_failure,
        ):
            scene(node, confirming(connect(node.amqp)))
            say(scene.__name__.replace("_", " "))


if __name__ == "__main__":
    main()
