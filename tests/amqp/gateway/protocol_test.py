#!/usr/bin/python3
"""Large bodies, odd declarations and frames, and the gateway's metrics. The scenes of `ALIKE` hold for RabbitMQ too.

Example: tests/amqp/gateway/protocol_test.py --bin build/release/apps
         tests/amqp/gateway/protocol_test.py --rabbitmq
"""
import os
import pathlib
import socket
import struct
import sys
import tempfile
from typing import Any

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import amqp_node, bodies_of, confirming, connect, next_message, refused  # noqa: E402
from support import bare_amqp  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, ask_http, free_port, parse_bin  # noqa: E402
from support.rabbitmq import a_rabbitmq  # noqa: E402

MIB = 1 << 20
LARGEST = os.urandom(16 * MIB)


def dead_letters_to(queue: str) -> dict[str, str]:
    return {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": queue}


def a_body_of_16_mib_has_its_headers_on_top(connection: Any, _: int) -> None:
    channel = confirming(connection)
    channel.queue_declare("large-failed")
    channel.queue_declare("large", arguments=dead_letters_to("large-failed"))
    channel.queue_declare("large-own", exclusive=True)
    for queue in "large", "large-own":
        channel.basic_publish("", queue, LARGEST, pika.BasicProperties(headers={"own": "h" * 100_000}))
    channel.basic_reject(next_message(channel, "large")[0].delivery_tag, requeue=False)
    for queue in "large-failed", "large-own":
        _, properties, body = next_message(channel, queue, True)
        must(f"it arrives whole from {queue}", body == LARGEST and len(properties.headers["own"]) == 100_000)


def a_large_body_reaches_a_consumer_that_holds_others(connection: Any, _: int) -> None:
    channel, sizes = confirming(connection), []
    channel.queue_declare("mixed")
    for size in 1, 5 * MIB, 1:
        channel.basic_publish("", "mixed", LARGEST[:size])
    channel.basic_qos(prefetch_count=3)
    channel.basic_consume("mixed", lambda *delivery: sizes.append(len(delivery[3])))
    until("all three come without an ack", lambda: connection.process_data_events(0.05) or len(sizes) == 3)
    must("in their order", sizes == [1, 5 * MIB, 1], sizes)
    channel.basic_ack(0, multiple=True)


def line_ends_are_taken_out_of_names(connection: Any, port: int) -> None:
    channel, client = confirming(connection), bare_amqp.Connection(port)  # pika would wait for an answer with its own name
    answer = client.call((50, 10), bytes(2) + bare_amqp.short("jo\nbs\r\n") + b"\0" + bare_amqp.NO_TABLE, (50, 11))
    client.close()
    must("the answer has the clean name", answer.startswith(bare_amqp.short("jobs")), answer)
    channel.exchange_declare("events\n", "fanout")
    channel.queue_bind("jobs\n", "\revents")
    channel.basic_publish("events", "", "x")
    must("the clean names work", bodies_of(channel, "jobs") == ["x"])
    channel.queue_delete("jobs\n")
    channel.exchange_delete("events\n")
    with refused(connection, 404, "no queue 'jobs'") as channel:
        channel.queue_declare("jobs", passive=True)
    with refused(connection, 404, "no exchange 'events'") as channel:
        channel.exchange_declare("events", passive=True)


def a_queue_keeps_its_type(connection: Any, _: int) -> None:
    quorum = {"x-queue-type": "quorum"}
    for queue, first, second in ("classic", {}, quorum), ("quorum", quorum, {}):
        with refused(connection, 406, "inequivalent arg 'x-queue-type'") as channel:
            channel.queue_declare(queue, durable=True, arguments=first)
            channel.queue_declare(queue, durable=True, arguments=second)
    with refused(connection, 406, "exclusive-owner") as channel:
        channel.queue_declare("own-quorum", durable=True, exclusive=True, arguments=quorum)
    with refused(connection, 406, "x-stream-offset") as channel:
        channel.basic_consume("classic", print, arguments={"x-stream-offset": "first"})


def deaths_without_a_count_are_merged(connection: Any, _: int) -> None:
    channel = confirming(connection)
    channel.queue_declare("dead")
    channel.queue_declare("dying", arguments=dead_letters_to("dead"))
    deaths = [{"queue": queue, "reason": "rejected"} for queue in ("other", "dying", "other", "dying", "other")]
    channel.basic_publish("", "dying", "x", pika.BasicProperties(headers={"x-death": deaths}))
    channel.basic_reject(next_message(channel, "dying")[0].delivery_tag, requeue=False)
    counts = [(each["queue"], each["count"]) for each in next_message(channel, "dead", True)[1].headers["x-death"]]
    must("each queue has one entry", counts == [("dying", 3), ("other", 3)], counts)


def the_trace_exchange_exists(connection: Any, _: int) -> None:
    with refused(connection, 403, "internal exchange") as channel:
        channel.queue_bind(channel.queue_declare("", exclusive=True).method.queue, "amq.rabbitmq.trace", "#")
        channel.basic_publish("amq.rabbitmq.trace", "publish", "x")


def wrong_frames_close_the_connection(_: Any, port: int) -> None:
    client, heard = bare_amqp.Connection(port), "nothing"
    try:
        client.socket.sendall(bare_amqp.method_frame((60, 40), bytes(5)) +
                              bare_amqp.frame(bare_amqp.HEADER, struct.pack(">HHQH", 50, 0, 0, 0)))
        client.next_method()
    except bare_amqp.Refused as why:
        heard = str(why)
    client.close()
    must("a header of another class is unexpected", heard.startswith("UNEXPECTED_FRAME"), heard)
    about = bare_amqp.sized(bare_amqp.short("product") + b"S" + bare_amqp.sized(b"x" * 4_500))
    login = bare_amqp.short("PLAIN") + bare_amqp.sized(b"\0guest\0guest") + bare_amqp.short("en_US")
    with socket.create_connection(("127.0.0.1", port), 30) as line, line.makefile("rb") as answers:
        line.sendall(b"AMQP\0\0\x09\x01")
        answers.read(struct.unpack(">3xI", answers.read(7))[0] + 1)
        line.sendall(bare_amqp.method_frame((10, 11), about + login))
        try:
            method = answers.read(11)[7:]
        except ConnectionResetError:
            method = b""
    must("a frame above 4,096 bytes gets no connection.tune", method in (b"", struct.pack(">HH", 10, 50)), method)


ALIKE = (a_body_of_16_mib_has_its_headers_on_top, a_large_body_reaches_a_consumer_that_holds_others,
         line_ends_are_taken_out_of_names, a_queue_keeps_its_type, deaths_without_a_count_are_merged,
         the_trace_exchange_exists, wrong_frames_close_the_connection)


def the_metrics_follow_a_client(node: Node, http: str) -> None:
    def expect(wanted: dict[str, int]) -> None:
        lines = {f"waybill_amqp_{name} {value}" for name, value in wanted.items()}
        until(f"the metrics have {lines}", lambda: lines <= set(ask_http(http, "/metrics")[1].splitlines()))

    with connect(node.amqp) as connection:
        with refused(connection, 406, "larger than configured max size 16777216") as channel:
            channel.basic_publish("", "counted", LARGEST + b"x")
        channel = confirming(connection)
        channel.queue_declare("counted")
        for body in "ab":
            channel.basic_publish("", "counted", body)
        channel.basic_ack(next_message(channel, "counted")[0].delivery_tag)
        for requeue in True, False:
            channel.basic_reject(next_message(channel, "counted")[0].delivery_tag, requeue)
        channel.basic_consume("counted", print)
        expect({"connections": 1, "channels": 1, "consumers": 1, 'definitions{kind="queue"}': 1, "published_total": 2,
                'delivered_total{redelivered="false"}': 2, 'delivered_total{redelivered="true"}': 1,
                'errors_total{code="406"}': 1} |
               {f'settled_total{{outcome="{each}"}}': 1 for each in ("acknowledged", "requeued", "rejected")})
    expect({"connections": 0, "channels": 0, "consumers": 0})


def run_alike(address: str) -> None:
    for scene in ALIKE:
        with connect(address) as connection:
            scene(connection, int(address.rsplit(":", 1)[1]))
        say(scene.__name__.replace("_", " "))


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder:
        if sys.argv[1:] == ["--rabbitmq"]:
            with a_rabbitmq(pathlib.Path(folder)) as address:
                return run_alike(address)
        http = f"127.0.0.1:{free_port()}"
        with amqp_node(parse_bin(__doc__), pathlib.Path(folder), f"--http.listen={http}") as node:
            the_metrics_follow_a_client(node, http)
            run_alike(node.amqp)
            must("the books balance", node.waybill.audit()[0] == 0)


if __name__ == "__main__":
    main()
