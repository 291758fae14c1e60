#!/usr/bin/python3
"""Clients that would take many times a node's memory.bytes-max, and clients that hold memory and go no further.

Example: tests/amqp/gateway/memory_test.py --bin build/release/apps
"""
import contextlib
import http.client
import os
import pathlib
import re
import selectors
import struct
import subprocess
import sys
import tempfile
from typing import Iterator

sys.dont_write_bytecode = True
from clients import PATIENCE, amqp_node, confirming, connect, ready_in  # noqa: E402
from support import bare_amqp  # noqa: E402
from support.bare_amqp import ACK, BODY, DELIVER, HEADER, METHOD, NO_TABLE, frame, short  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, ask_http, free_port, parse_bin  # noqa: E402

MIB = 1 << 20
BOUND = 128 * MIB
MANY = int(os.environ.get("WAYBILL_MEMORY_CLIENTS", 200))
MESSAGE = os.urandom(1_000_000)
PIECE = 100_000
HTTP = f"127.0.0.1:{free_port()}"


def status_bytes(node: Node, name: str) -> int:
    found = re.findall(rf"{name}:\s*(\d+)", pathlib.Path(f"/proc/{node.process.pid}/status").read_text())
    return int(found[0]) * 1024


def metric(name: str) -> float:
    return next(float(line.split()[-1]) for line in ask_http(HTTP, "/metrics")[1].splitlines() if line.startswith(name))


def frames_of(queue: str, channel: int = 1) -> list[bytes]:
    method = struct.pack(">HHH", 60, 40, 0) + short("") + short(queue) + b"\0"
    return [frame(METHOD, method, channel), frame(HEADER, struct.pack(">HHQH", 60, 0, len(MESSAGE), 0), channel),
            *(frame(BODY, MESSAGE[at:at + PIECE], channel) for at in range(0, len(MESSAGE), PIECE))]


@contextlib.contextmanager
def publishers(node: Node, count: int) -> Iterator[list[bare_amqp.Connection]]:
    clients = [bare_amqp.Connection(int(node.amqp.split(":")[1])) for _ in range(count)]
    try:
        for each in clients:
            each.call((85, 10), b"\0", (85, 11))
        yield clients
    finally:
        for each in clients:
            each.close()


def consume_without_acks(consumer: bare_amqp.Connection, queue: str) -> None:
    consumer.call((60, 20), bytes(2) + short(queue) + short(queue) + b"\2" + NO_TABLE, (60, 21))


def next_delivery(consumer: bare_amqp.Connection) -> tuple[bytes, bytes]:
    """@returns the consumer's tag, and the body"""
    arguments, body = consumer.expect(DELIVER), b""
    size = struct.unpack_from(">4xQ", consumer.next_payload())[0]
    while len(body) < size:
        body += consumer.next_payload()
    return arguments[1:1 + arguments[0]], body


def one_message_to_many_queues_whose_consumer_reads_late(node: Node) -> None:
    with connect(node.amqp, heartbeat=0) as connection, publishers(node, 1) as (late,):
        channel = confirming(connection)
        for number in range(MANY):
            channel.queue_declare(f"q{number}")
            channel.queue_bind(f"q{number}", "amq.fanout")
            consume_without_acks(late, f"q{number}")
        channel.basic_publish("amq.fanout", "", MESSAGE)
        must("a consumer that waits for memory still counts",
             channel.queue_declare(f"q{MANY - 1}", passive=True).method.consumer_count == 1)
        tags = set()
        for _ in range(MANY):
            tag, body = next_delivery(late)
            must("the message is whole", body == MESSAGE)
            tags.add(tag)
        must("each queue had it once", len(tags) == MANY)


def messages_that_go_back_for_lack_of_memory_keep_their_order(node: Node) -> None:
    queues, count = 10, 40
    denials = metric('waybill_memory_pool_denials_total{pool="deliveries"}')
    with connect(node.amqp) as connection, publishers(node, 1) as (slow,):
        channel = confirming(connection)
        for number in range(queues):
            channel.queue_declare(f"ordered{number}")
            channel.queue_bind(f"ordered{number}", "amq.direct", "all")
            consume_without_acks(slow, f"ordered{number}")
        for number in range(count):
            channel.basic_publish("amq.direct", "all", bytes([number]) + MESSAGE[:PIECE])
        until("some have gone back", lambda: metric('waybill_memory_pool_denials_total{pool="deliveries"}') > denials)
        got: dict[bytes, list[int]] = {}
        for _ in range(queues * count):
            tag, body = next_delivery(slow)
            got.setdefault(tag, []).append(body[0])
        must("each came once, in order", all(each == list(range(count)) for each in got.values()), got)


def send_together(clients: list[bare_amqp.Connection], wire: bytes) -> None:
    """Each client has begun before any goes on."""
    with selectors.DefaultSelector() as sending:
        for each in clients:
            each.socket.sendall(wire[:1000])
            sending.register(each.socket, selectors.EVENT_WRITE, (each.socket, memoryview(wire)[1000:]))
        while sending.get_map():
            ready = sending.select(PATIENCE)
            must("the node reads on", ready)
            for key, _ in ready:
                line, rest = key.data
                if rest := rest[line.send(rest):]:
                    sending.modify(line, selectors.EVENT_WRITE, (line, rest))
                else:
                    sending.unregister(line)


def many_publishers_at_once_take_turns(node: Node) -> None:
    with publishers(node, MANY) as clients:
        send_together(clients, b"".join(frames_of("q0")))
        for each in clients:
            each.expect(ACK)
    with connect(node.amqp) as connection:
        must("all messages are there", ready_in(connection.channel(), "q0") == MANY)


def interleaved_messages_beyond_the_memory_are_all_finished(node: Node) -> None:
    channels = range(1, 7)
    wire = b"".join(b"".join(together) for together in zip(*(frames_of("q1", each) for each in channels)))
    with publishers(node, 20) as clients:
        for each in clients:
            for number in channels[1:]:
                for method, answer in ((20, 10), (20, 11)), ((85, 10), (85, 11)):
                    each.socket.sendall(frame(METHOD, struct.pack(">HHB", *method, 0), number))
                    each.expect(answer)
        send_together(clients, wire)
        for each in clients:
            for _ in channels:
                each.expect(ACK)


def abandoned_messages_block_a_publisher_only_for_a_while(node: Node) -> None:
    with publishers(node, 40) as stalled, contextlib.ExitStack() as stack:
        for each in stalled:
            each.socket.sendall(b"".join(frames_of("q2"))[:1000])
        until("the memory is full", lambda: metric("waybill_connections_blocked") > 0)
        with contextlib.closing(http.client.HTTPConnection(HTTP, timeout=PATIENCE)) as web:
            web.request("POST", "/v1/topics/q2/messages", MESSAGE)
            must("a request over HTTP is refused", b"memory.bytes-max" in web.getresponse().read())
        native = node.waybill.begin("publish", "q2", "--attempts", "1", stdin=subprocess.PIPE)
        assert native.stdin
        native.stdin.write(b"x" * len(MESSAGE))
        native.stdin.close()
        connection = stack.enter_context(connect(node.amqp, heartbeat=2))
        heard = []
        connection.add_on_connection_blocked_callback(lambda _, told: heard.append(told.method.reason))
        connection.add_on_connection_unblocked_callback(lambda *_: heard.append("unblocked"))
        channel = confirming(connection)
        channel.basic_publish("", "q3", "small messages and acks get by")
        channel.basic_ack(channel.basic_get("q3")[0].delivery_tag)
        channel.basic_publish("", "q2", MESSAGE)
        until("it was told", lambda: connection.process_data_events(0.05) or heard == ["low on memory", "unblocked"])
        must("a native publisher uses up no attempts meanwhile", native.wait(PATIENCE) == 0)
        must("there is an alarm", "ALARM memory-full" in node.log.read_text())
        try:
            stalled[0].next_method()
        except bare_amqp.Refused as why:
            must("the culprit hears why", "memory.bytes-max" in str(why), why)
        else:
            must("the culprit is closed", False)


def main() -> None:
    binaries = parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-amqp-") as folder, \
            amqp_node(binaries, pathlib.Path(folder), f"--memory.bytes-max={BOUND}", f"--http.listen={HTTP}") as node:
        idle = status_bytes(node, "VmRSS")
        for scene in (one_message_to_many_queues_whose_consumer_reads_late,
                      messages_that_go_back_for_lack_of_memory_keep_their_order, many_publishers_at_once_take_turns,
                      interleaved_messages_beyond_the_memory_are_all_finished,
                      abandoned_messages_block_a_publisher_only_for_a_while):
            scene(node)
            grown = status_bytes(node, "VmHWM") - idle
            say(f"{scene.__name__.replace('_', ' ')}: {grown // MIB} MiB")
            must("the node stays under its bound", grown < BOUND, grown)
        until("all memory is given back", lambda: metric('waybill_memory_pool_used_bytes{pool="publishes"}') == 0)


if __name__ == "__main__":
    main()
