#!/usr/bin/python3
"""Priorities, requeued messages and the single active consumer. The scenes of `ALIKE` hold for RabbitMQ too.

Example: tests/amqp/gateway/order_test.py --bin build/release/apps
         tests/amqp/gateway/order_test.py --rabbitmq
"""
import json
import pathlib
import sys
import tempfile
import urllib.request
from typing import Any

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import Channel, amqp_node, bodies_of, confirming, connect, next_message, ready_in, refused  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, free_port, parse_bin  # noqa: E402
from support.rabbitmq import a_rabbitmq  # noqa: E402

MIXED = [("d", None), ("c", 1), ("a", 5), ("e", 0), ("b", 9)]


class Consumer:
    """On a channel of its own. It acknowledges nothing by itself."""

    def __init__(self, connection: Any, queue: str, prefetch: int = 0, arguments: Any = None) -> None:
        self.connection, self.channel, self.got = connection, connection.channel(), ""
        self.channel.basic_qos(prefetch_count=prefetch)
        self.tag = self.channel.basic_consume(queue, self.take, arguments=arguments)

    def take(self, *delivery: Any) -> None:
        self.got += delivery[3].decode()

    def expect(self, bodies: str) -> None:
        def has_enough() -> bool:
            self.connection.process_data_events()
            return len(self.got) >= len(bodies)
        until(f"{bodies} come", has_enough)
        must(f"{bodies} come, in this order", self.got == bodies, self.got)

    def ack_all(self) -> None:
        self.channel.basic_ack(0, multiple=True)


def filled(connection: Any, queue: str, messages: Any, arguments: Any = None) -> Channel:
    channel = confirming(connection)
    channel.queue_declare(queue, arguments=arguments)
    for body, priority in messages:
        channel.basic_publish("", queue, body, pika.BasicProperties(priority=priority))
    return channel


def plain(bodies: str) -> list[tuple[str, None]]:
    return [(body, None) for body in bodies]


# ---- On both brokers


def the_highest_priority_goes_first(connection: Any) -> None:
    channel = filled(connection, "levels", MIXED, {"x-max-priority": 5})
    must("for basic.get", bodies_of(channel, "levels") == list("abcde"))
    filled(connection, "levels", MIXED, {"x-max-priority": 5})
    Consumer(connection, "levels").expect("abcde")
    filled(connection, "level", MIXED, {"x-max-priority": 0})
    must("but not with a maximum of 0", bodies_of(channel, "level") == list("dcaeb"))


def a_requeued_message_keeps_its_priority(connection: Any) -> None:
    channel = filled(connection, "back", [("b", 1), ("c", 1), ("d", 0)], {"x-max-priority": 5})
    held = next_message(channel, "back")[0]
    channel.basic_publish("", "back", "a", pika.BasicProperties(priority=2))
    channel.basic_reject(held.delivery_tag, requeue=True)
    must("it is between the higher and the later", bodies_of(channel, "back") == list("abcd"))


def requeued_messages_keep_their_order(connection: Any) -> None:
    channel = filled(connection, "again", plain("123456"))
    worker = connection.channel()
    tags = [next_message(worker, "again")[0].delivery_tag for _ in range(5)]
    for tag in reversed(tags[2:]):
        worker.basic_reject(tag, requeue=True)
    worker.close()
    until("all are back", lambda: ready_in(channel, "again") == 6)
    must("rejected ones do not pass those of a closed channel", bodies_of(channel, "again") == list("123456"))


def a_consumer_gets_its_requeued_message_next(connection: Any) -> None:
    for queue, arguments in ("next", {}), ("next-ranked", {"x-max-priority": 5}):
        filled(connection, queue, plain("123"), arguments)
        worker = Consumer(connection, queue, 1)
        worker.expect("1")
        worker.channel.basic_nack(1)
        worker.expect("11")
        worker.ack_all()
        worker.expect("112")


def one_consumer_is_active(connection: Any) -> None:
    single = {"x-single-active-consumer": True}
    channel = filled(connection, "single", [], single)
    first, second, third = [Consumer(connection, "single", 2) for _ in range(3)]
    must("all are counted", channel.queue_declare("single", passive=True).method.consumer_count == 3)
    filled(connection, "single", plain("12345"), single)
    first.expect("12")
    must("the others get nothing", ready_in(channel, "single") == 3)
    first.channel.close()
    second.expect("12")
    second.ack_all()
    second.expect("1234")
    second.ack_all()
    second.expect("12345")
    second.channel.basic_cancel(second.tag)  # with room in its prefetch, or RabbitMQ 3.10's queue crashes
    second.ack_all()
    channel.basic_publish("", "single", "6")
    third.expect("6")


def a_standby_gets_what_is_left(connection: Any) -> None:
    filled(connection, "standby", [])
    standby = Consumer(connection, "standby", arguments={"x-priority": -1})
    usual = Consumer(connection, "standby", 1)
    best = Consumer(connection, "standby", 2, {"x-priority": 10})
    filled(connection, "standby", plain("12345"))
    best.expect("12")
    usual.expect("3")
    standby.expect("45")


def wrong_arguments_are_refused(connection: Any) -> None:
    filled(connection, "fixed", [], {"x-max-priority": 5})
    filled(connection, "alone", [], {"x-single-active-consumer": True})
    for queue, name, value in (("wrong", "x-max-priority", 256), ("wrong", "x-max-priority", "high"),
                               ("wrong", "x-single-active-consumer", "one"), ("fixed", "x-max-priority", 4),
                               ("alone", "x-single-active-consumer", False)):
        with refused(connection, 406, name) as channel:
            channel.queue_declare(queue, arguments={name: value})
    with refused(connection, 406, "x-priority") as channel:
        channel.basic_consume("fixed", print, arguments={"x-priority": "high"})
    with refused(connection, 403, "exclusive use") as channel:
        channel.basic_consume("alone", print, exclusive=True)


ALIKE = (the_highest_priority_goes_first, a_requeued_message_keeps_its_priority, requeued_messages_keep_their_order,
         a_consumer_gets_its_requeued_message_next, one_consumer_is_active, a_standby_gets_what_is_left,
         wrong_arguments_are_refused)

# ---- On Waybill


def native_clients_have_priorities_too(node: Node) -> None:
    cli = node.waybill
    cli.call("topic", "create", "jobs")
    cli.call("group", "set", "jobs", "workers", "--priorities", "5")
    for body, priority in MIXED:
        cli.call("publish", "jobs", "--body", body, *([] if priority is None else ["--priority", str(priority)]))
    got = cli.call("consume", "jobs", "--group", "workers", "--max", "5", "--priority", "-1").split()
    must("the highest goes first", got == list("abcde"), got)
    status, said = cli.try_call("group", "set", "jobs", "workers", "--ordered")[:2]
    must("a group cannot be ordered as well", status != 0 and "priorities" in said, said)


def http_clients_have_them_too(node: Node, http: str) -> None:
    def post(path: str, body: str = "") -> Any:
        with urllib.request.urlopen(f"http://{http}/v1/topics/mail/{path}", body.encode(), timeout=60) as answer:
            return json.load(answer)

    node.waybill.call("topic", "create", "mail", "--partitions", "1")
    node.waybill.call("group", "set", "mail", "senders", "--priorities", "5", "--single-active")
    for body, priority in ("later", 1), ("first", 2):
        post(f"messages?header=priority={priority}", body)
    taken = post("groups/senders/take")["messages"]
    must("the highest goes first", [each["body"] for each in taken] == ["first"], taken)
    must("nothing goes out while it is held", not post("groups/senders/take")["messages"])
    post("groups/senders/ack", taken[0]["lease"])
    must("and then the next", [each["body"] for each in post("groups/senders/take")["messages"]] == ["later"])


def priorities_survive_a_crash(node: Node) -> None:
    with connect(node.amqp) as connection:
        filled(connection, "kept", MIXED * 20, {"x-max-priority": 5})
    node.kill()
    node.start()
    with connect(node.amqp) as connection:
        Consumer(connection, "kept").expect("ab" * 20 + "c" * 20 + "de" * 20)
    must("the books balance", node.waybill.audit()[0] == 0)


def run_alike(address: str) -> None:
    for scene in ALIKE:
        with connect(address) as connection:
            scene(connection)
        say(scene.__name__.replace("_", " "))


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder:
        if sys.argv[1:] == ["--rabbitmq"]:
            with a_rabbitmq(pathlib.Path(folder)) as address:
                return run_alike(address)
        http = f"127.0.0.1:{free_port()}"
        with amqp_node(parse_bin(__doc__), pathlib.Path(folder), f"--http.listen={http}") as node:
            run_alike(node.amqp)
            native_clients_have_priorities_too(node)
            http_clients_have_them_too(node, http)
            priorities_survive_a_crash(node)


if __name__ == "__main__":
    main()
