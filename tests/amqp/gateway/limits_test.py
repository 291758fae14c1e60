#!/usr/bin/python3
"""Length limits, outages, long backlogs with a time to live, and if-empty. The scenes of `ALIKE` hold for RabbitMQ too.

Example: tests/amqp/gateway/limits_test.py --bin build/release/apps
         tests/amqp/gateway/limits_test.py --rabbitmq
"""
import pathlib
import sys
import tempfile
import time
import urllib.error
import urllib.request
from typing import Any

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import Channel, bodies_of, confirming, connect, exists, letters_of, next_message, ready_in, refused  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, ask_http, parse_bin  # noqa: E402
from support.rabbitmq import a_rabbitmq  # noqa: E402

TIMED_MAX = 10


def nacked(channel: Channel, queue: str, bodies: Any, exchange: str = "") -> list[str]:
    found = []
    for body in bodies:
        try:
            channel.basic_publish(exchange, queue, body)
        except pika.exceptions.NackError:
            found.append(body)
    return found


def declare(channel: Channel, queue: str, *, letters: bool = False, **arguments: Any) -> None:
    """`letters`: its dead letters go to the queue QUEUE-dead."""
    table = {"x-" + name.replace("_", "-"): value for name, value in arguments.items()}
    if letters:
        channel.queue_declare(f"{queue}-dead")
        table |= {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": f"{queue}-dead"}
    channel.queue_declare(queue, arguments=table)


def deaths(channel: Channel, queue: str, count: int) -> list[tuple[str, str]]:
    found = [next_message(channel, f"{queue}-dead", True) for _ in range(count)]
    return [(body.decode(), properties.headers["x-death"][0]["reason"]) for _, properties, body in found]


# ---- On both brokers


def drop_head_dead_letters_the_oldest(connection: Any) -> None:
    channel = confirming(connection)
    declare(channel, "head", letters=True, max_length=3)
    must("all are confirmed", not nacked(channel, "head", "12345"))
    must("three are ready", ready_in(channel, "head") == 3)
    must("the oldest have gone", deaths(channel, "head", 2) == [("1", "maxlen"), ("2", "maxlen")])
    held = next_message(channel, "head")[0]
    nacked(channel, "head", "6")
    must("what is held does not count", ready_in(channel, "head") == 3)
    channel.basic_reject(held.delivery_tag, requeue=True)
    must("a requeued message is the oldest", deaths(channel, "head", 1) == [("3", "maxlen")])
    must("the newest stay", bodies_of(channel, "head") == ["4", "5", "6"])


def only_bodies_count_to_the_byte(connection: Any) -> None:
    channel = confirming(connection)
    declare(channel, "bytes", max_length_bytes=10)
    for body in "aaaa", "bbb", "ccc", "d":
        channel.basic_publish("", "bytes", body, pika.BasicProperties(headers={"note": "n" * 100}))
    must("ten bytes fit, and eleven do not", bodies_of(channel, "bytes") == ["bbb", "ccc", "d"])
    declare(channel, "strict", max_length_bytes=10, max_length=3, overflow="reject-publish")
    found = nacked(channel, "strict", ["x" * 11, "aaaaaa", "bbbbb", "cccc", "d", "", ""])
    must("each limit refuses by itself", found == ["x" * 11, "bbbbb", "d", ""], found)
    must("the others are there", bodies_of(channel, "strict") == ["aaaaaa", "cccc", ""])


def reject_publish_refuses_in_one_queue_only(connection: Any) -> None:
    channel = confirming(connection)
    channel.exchange_declare("both", "fanout")
    declare(channel, "small", max_length=2, overflow="reject-publish")
    declare(channel, "large")
    for queue in "small", "large":
        channel.queue_bind(queue, "both")
    must("the newest are nacked", nacked(channel, "", "1234", "both") == ["3", "4"])
    must("the other queue has all", bodies_of(channel, "large") == list("1234"))
    next_message(channel, "small", True)
    must("there is room for one again", nacked(channel, "small", "56") == ["6"])
    must("in order", bodies_of(channel, "small") == ["2", "5"])


def a_burst_without_confirms_fills_the_queue_exactly(connection: Any) -> None:
    channel = connection.channel()
    for queue, overflow, kept in ("first", "reject-publish", range(100)), ("last", "drop-head", range(2900, 3000)):
        declare(channel, queue, max_length=100, overflow=overflow)
        for number in range(3000):
            channel.basic_publish("", queue, str(number))
        must("the channel stays open", ready_in(channel, queue) == 100)
        must(f"the {queue} are kept", bodies_of(channel, queue) == [str(number) for number in kept])


def reject_publish_dlx_nacks_and_dead_letters(connection: Any) -> None:
    channel = confirming(connection)
    declare(channel, "tail", letters=True, max_length=2, overflow="reject-publish-dlx")
    must("the newest are nacked", nacked(channel, "tail", "1234") == ["3", "4"])
    must("and are dead letters", deaths(channel, "tail", 2) == [("3", "maxlen"), ("4", "maxlen")])
    must("the oldest stay", bodies_of(channel, "tail") == ["1", "2"])


def limit_0_serves_only_a_waiting_consumer(connection: Any) -> None:
    channel = confirming(connection)
    declare(channel, "none", letters=True, max_length=0)
    nacked(channel, "none", "1")
    got: list[bytes] = []
    channel.basic_qos(prefetch_count=1)
    channel.basic_consume("none", lambda _, __, ___, body: got.append(body))
    nacked(channel, "none", "23")
    must("the others have gone", deaths(channel, "none", 2) == [("1", "maxlen"), ("3", "maxlen")])
    until("the consumer has one", lambda: connection.process_data_events(0.01) or got == [b"2"])


def wrong_and_changed_limits_are_refused(connection: Any) -> None:
    for name, value in ("max_length", -1), ("max_length_bytes", "5"), ("overflow", "sideways"):
        with refused(connection, 406, name.replace("_", "-")) as channel:
            declare(channel, "wrong", **{name: value})  # type: ignore[arg-type]
    declare(connection.channel(), "twice", max_length=1)
    with refused(connection, 406, "inequivalent arg 'x-max-length'") as channel:
        declare(channel, "twice", max_length=2)


def if_empty_passes_over_the_connections_own_messages(connection: Any) -> None:
    channel = confirming(connection)
    declare(channel, "own")
    nacked(channel, "own", "123")
    next_message(channel, "own")
    channel.basic_reject(next_message(channel, "own")[0].delivery_tag, requeue=False)
    with refused(connection, 406, "not empty") as other:
        other.queue_delete("own", if_empty=True)
    channel.queue_purge("own")
    connection.channel().queue_delete("own", if_empty=True)
    must("it is deleted", not exists(connection, "own"))


def a_short_outage_loses_nothing(connection: Any) -> None:
    channel = confirming(connection)
    declare(channel, "outage")
    nacked(channel, "outage", "x")
    for _ in range(21):
        channel.basic_nack(next_message(channel, "outage")[0].delivery_tag)
    must("it still comes", next_message(channel, "outage", True)[2] == b"x")


ALIKE = (drop_head_dead_letters_the_oldest, only_bodies_count_to_the_byte, reject_publish_refuses_in_one_queue_only,
         a_burst_without_confirms_fills_the_queue_exactly, reject_publish_dlx_nacks_and_dead_letters,
         limit_0_serves_only_a_waiting_consumer, wrong_and_changed_limits_are_refused,
         if_empty_passes_over_the_connections_own_messages, a_short_outage_loses_nothing)


# ---- On Waybill


def books_of(node: Node, topic: str) -> Any:
    status, books = node.waybill.audit()
    must("the books balance", status == 0, books)
    return books[topic, 0]["groups"][0]


def has_metric(node: Node, start: str, value: int) -> bool:
    lines = ask_http(node.http, "/metrics")[1].splitlines()
    return any(line.startswith(start) and line.endswith(f" {value}") for line in lines)


def nothing_is_dropped_in_silence(node: Node, connection: Any) -> None:
    until("the dropped ones are removed", lambda: books_of(node, "last")["purged"] == 2900)
    must("the audit says why", books_of(node, "last")["overflowed"] == 2900)
    until("refusals are counted", lambda: has_metric(node, 'waybill_messages_refused_total{topic="first"', 2900))
    channel = confirming(connection)
    nacked(channel, "small", "123")
    nacked(channel, "head", "1234")
    for alarm in "queue-full", "queue-overflowing", "limit-near":
        until(f"{alarm} is raised", lambda: alarm in node.waybill.try_call("alarms")[1])


def an_operators_limit_keeps_its_dead_letters(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    declare(channel, "kept")
    node.waybill.call("group", "set", "kept", "queue", "--max-length", "1", "--overflow", "dead-letter")
    nacked(channel, "kept", "1")
    channel.basic_publish("", "kept", "2", pika.BasicProperties(expiration="100"))
    until("the later, expired one is removed", lambda: books_of(node, "kept")["purged"])
    must("the one that overflowed stays", [each["why"] for each in letters_of(node, "kept")] == ["overflow"])


def a_transaction_is_refused_whole(_: Node, connection: Any) -> None:
    channel = connection.channel()
    declare(channel, "whole", max_length=2, overflow="reject-publish")
    channel.tx_select()
    nacked(channel, "whole", "123")
    try:
        channel.tx_commit()
    except pika.exceptions.ChannelClosedByBroker as closed:
        must("the channel closes with 406", closed.reply_code == 406, closed)
    must("nothing is stored", channel.is_closed and ready_in(connection.channel(), "whole") == 0)


def a_dead_letter_waits_for_room(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    declare(channel, "bin", max_length=1, overflow="reject-publish")
    declare(channel, "source", max_length=0, dead_letter_exchange="", dead_letter_routing_key="bin")
    nacked(channel, "bin", "1")
    nacked(channel, "source", "2")
    until("it waits", lambda: "amqp-letters-waiting" in node.waybill.try_call("alarms")[1])
    must("it has not passed the limit", next_message(channel, "bin", True)[2] == b"1")
    must("it comes once there is room", next_message(channel, "bin", True)[2] == b"2")


def dead_letters_follow_the_consumer_of_a_full_queue(_: Node, connection: Any) -> None:
    channel = confirming(connection)
    channel.queue_declare("narrow", arguments={"x-max-length": 2, "x-overflow": "reject-publish"})
    channel.queue_declare("wide", arguments={"x-max-length": 0, "x-dead-letter-exchange": "",
                                             "x-dead-letter-routing-key": "narrow"})
    for number in range(60):
        channel.basic_publish("", "wide", str(number))
    got: list[str] = []

    def have_all_come() -> bool:
        got.extend(bodies_of(channel, "narrow"))
        return len(got) == 60

    until("all arrive, although a round of retries moves only two", have_all_come, details=lambda: got)


def what_fits_a_prefetch_is_not_dropped(node: Node, connection: Any) -> None:
    """The consumer reads nothing, so the node's buffer for it fills, and after 3 s the node takes that back."""
    sender, large = confirming(connection), 300_000 * "x"
    with connect(node.amqp) as busy:
        worker, got = busy.channel(), []
        worker.basic_qos(prefetch_count=100)
        queues: dict[str, dict[str, Any]] = {"scans": {}, "scans.refusing": {"x-overflow": "reject-publish"}, "scans.own": {}}
        for queue, arguments in queues.items():
            worker.queue_declare(queue, exclusive=queue == "scans.own", arguments={"x-max-length": 2} | arguments)
            worker.basic_consume(queue, lambda _, delivery, *__: got.append(delivery.routing_key))
        # The socket is full before this queue gets anything, so its length shows the buffer however long publishing takes.
        worker.queue_declare("probe")
        worker.basic_consume("probe", lambda *_: None)
        for queue in 50 * list(queues) + 10 * ["probe"]:
            sender.basic_publish("", queue, large)
        until("the node takes its buffer back", lambda: ready_in(sender, "probe") > 5)
        for queue in queues:
            sender.basic_publish("", queue, large)
        until("all arrive", lambda: busy.process_data_events(0.01) or len(got) == 51 * len(queues), details=lambda: len(got))


def if_empty_protects_what_others_need(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    declare(channel, "theirs")
    declare(channel, "rejected", delivery_limit=0)
    declare(channel, "owed", dead_letter_exchange="missing")
    for queue in "theirs", "rejected", "owed":
        nacked(channel, queue, "x")
    channel.basic_reject(next_message(channel, "owed")[0].delivery_tag, requeue=False)
    with connect(node.amqp) as stranger:
        theirs = stranger.channel()
        next_message(theirs, "theirs")
        theirs.basic_reject(next_message(theirs, "rejected")[0].delivery_tag)
        until("it is a dead letter", lambda: letters_of(node, "rejected"))
        for queue in "theirs", "rejected", "owed":
            with refused(connection, 406, "not empty") as other:
                other.queue_delete(queue, if_empty=True)


def a_message_that_keeps_failing_slows_down_and_dies(node: Node, connection: Any) -> None:
    channel = confirming(connection)
    declare(channel, "failing", letters=True, waybill_fail_for=1500)
    nacked(channel, "failing", "x")
    times: list[float] = []

    def fail(_: Any, delivery: Any, *__: Any) -> None:
        times.append(time.monotonic())
        channel.basic_nack(delivery.delivery_tag)

    channel.basic_consume("failing", fail)
    until("it is a dead letter", lambda: connection.process_data_events(0.05) or ready_in(channel, "failing-dead"))
    must("attempts beyond 20 come a second apart", 21 <= len(times) <= 22 and times[20] - times[19] > 0.9, times)
    must("the reason", deaths(channel, "failing", 1) == [("x", "delivery_limit")])


def native_and_http_producers_meet_the_limit(node: Node, _: Any) -> None:
    node.waybill.call("topic", "create", "jobs", "--partitions", "1")
    node.waybill.call("group", "set", "jobs", "workers", "--max-length", "2")
    node.waybill.call("publish", "jobs", lines="12")
    status, said = node.waybill.try_call("--timeout", "1s", "publish", "jobs", "--body", "3")
    must("the command names the full group", status != 0 and 'group "workers"' in said, said)
    try:
        urllib.request.urlopen(f"http://{node.http}/v1/topics/jobs/messages", b"4", timeout=60).close()
        must("HTTP refuses", False)
    except urllib.error.HTTPError as error:
        must("with 429", error.code == 429 and b"queue_full" in error.read(), error.code)
    node.waybill.call("group", "set", "jobs", "workers", "--overflow", "dead-letter")
    node.waybill.call("publish", "jobs", "--body", "5")
    found = until("the oldest is a dead letter", lambda: node.waybill.objects("dlq", "list", "jobs", "--group", "workers"))
    must("and says why", [(each["id"], each["why"]) for each in found] == [("jobs/0/0", "overflow")], found)


def sizes_and_expiry_survive_a_crash(node: Node) -> None:
    many = 50 * TIMED_MAX
    with connect(node.amqp) as connection:
        channel = confirming(connection)
        declare(channel, "sized", max_length_bytes=10, overflow="reject-publish")
        nacked(channel, "sized", ["aaaa", "bbbb"])
        declare(channel, "day", message_ttl=86_400_000)
        declare(channel, "brief", letters=True, message_ttl=3000)
        must("a queue's time to live caps no backlog", not nacked(channel, "day", "x" * many) + nacked(channel, "brief", "ab"))
    node.kill()
    node.start()
    with connect(node.amqp) as connection:
        channel = confirming(connection)
        must("two bytes are left", nacked(channel, "sized", ["ccc", "dd"]) == ["ccc"])
        must("messages still expire", deaths(channel, "brief", 2) == [("a", "expired"), ("b", "expired")])
        must("but none early", ready_in(channel, "day") == many)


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
        node = Node.within(parse_bin(__doc__), pathlib.Path(folder), f"--delivery.timed-max={TIMED_MAX}",
                           listeners=["amqp", "http"])
        with node:
            run_alike(node.amqp)
            for scene in (nothing_is_dropped_in_silence, a_transaction_is_refused_whole, a_dead_letter_waits_for_room,
                          if_empty_protects_what_others_need, a_message_that_keeps_failing_slows_down_and_dies,
                          native_and_http_producers_meet_the_limit, an_operators_limit_keeps_its_dead_letters,
                          dead_letters_follow_the_consumer_of_a_full_queue, what_fits_a_prefetch_is_not_dropped):
                with connect(node.amqp) as connection:
                    scene(node, connection)
                say(scene.__name__.replace("_", " "))
            sizes_and_expiry_survive_a_crash(node)


if __name__ == "__main__":
    main()
