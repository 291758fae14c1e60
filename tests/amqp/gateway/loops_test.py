#!/usr/bin/python3
"""A node with four event loops: clients of all protocols at once, and all that the loops have to share.

Example: tests/amqp/gateway/loops_test.py --bin build/release/apps --rounds 10
"""
import argparse
import contextlib
import pathlib
import re
import socket
import struct
import sys
import tempfile
import urllib.request
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import amqp_node, bodies_of, confirming, connect, exists, refused  # noqa: E402
from support import bare_amqp  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.programs import Node, free_port  # noqa: E402

LOOPS = 4
EACH = 60  # messages of one publisher
HTTP = f"127.0.0.1:{free_port()}"


@contextlib.contextmanager
def on_every_loop(node: Node, *login: str) -> Iterator[list[Any]]:
    """A new connection goes to the loop with the fewest, so twice their number leaves none out."""
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(connect(node.amqp, *login)) for _ in range(2 * LOOPS)]


def at_once(jobs: list[Callable[[], Any]]) -> list[Any]:
    with ThreadPoolExecutor(len(jobs)) as pool:
        return [each.result() for each in [pool.submit(job) for job in jobs]]


def connections_are_spread(node: Node, _: str) -> None:
    def watched() -> list[int]:
        """How many descriptors each epoll instance of the node has."""
        counts = []
        for each in pathlib.Path(f"/proc/{node.process.pid}/fdinfo").iterdir():
            with contextlib.suppress(OSError):
                counts.append(each.read_text().count("tfd:"))
        return sorted(counts)

    with on_every_loop(node), on_every_loop(node), on_every_loop(node), on_every_loop(node):
        must("each loop has its share of 32 connections", watched()[-LOOPS] >= 8, watched()[-LOOPS - 2:])


def all_protocols_publish_and_consume_at_once(node: Node, topic: str) -> None:
    def over_amqp(name: str) -> None:
        with connect(node.amqp) as connection:
            channel = confirming(connection)
            for number in range(EACH):
                channel.basic_publish("waybill.topics", topic, f"{name} {number}",
                                      pika.BasicProperties(headers={"waybill-key": name}))

    def over_rpc(name: str) -> None:
        node.waybill.call("publish", topic, "--key", name, lines=(f"{name} {number}" for number in range(EACH)))

    def over_http(name: str) -> None:
        for number in range(EACH):
            urllib.request.urlopen(f"http://{HTTP}/v1/topics/{topic}/messages?key={name}",
                                   f"{name} {number}".encode(), timeout=120).close()

    def consume_over_amqp() -> None:
        def take(channel: Any, delivery: Any, _: Any, body: bytes) -> None:
            shared.append(body.decode())
            channel.basic_ack(delivery.delivery_tag)

        with connect(node.amqp) as connection:
            connection.channel().basic_consume(f"{topic}/shared", take)
            until("the group has every message", lambda: connection.process_data_events(0.02) or len(shared) >= total)

    def consume_over_rpc() -> list[str]:
        return [each["body"] for each in node.waybill.objects("consume", topic, "--group", "native", "--max", str(total))
                if "body" in each]

    node.waybill.call("topic", "create", topic, "--partitions", "2")
    with connect(node.amqp) as connection:
        for group in ("shared", "native"):
            connection.channel().queue_declare(f"{topic}/{group}")
    publishers = {f"{way.__name__}-{number}": way for way, count in ((over_amqp, 6), (over_rpc, 2), (over_http, 2))
                  for number in range(count)}
    total = len(publishers) * EACH
    shared: list[str] = []
    jobs: list[Callable[[], Any]] = [consume_over_rpc, consume_over_amqp, consume_over_amqp, consume_over_amqp]
    native = at_once(jobs + [partial(way, name) for name, way in publishers.items()])[0]
    for name in publishers:
        must(f"the messages of {name} arrive once, in order", [each for each in native if each.startswith(name + " ")]
             == [f"{name} {number}" for number in range(EACH)], native)
    must("consumers on several loops share a group without duplicates", sorted(shared) == sorted(native), shared)


def a_declaration_holds_on_every_loop_at_once(node: Node, name: str) -> None:
    def declare_and_use(own: str) -> None:
        with connect(node.amqp) as first, connect(node.amqp) as second:
            declaring, publishing = first.channel(), confirming(second)
            for number in range(4):
                declaring.exchange_declare(own, "fanout")
                for queue in (f"{own}.a", f"{own}.b"):
                    declaring.queue_declare(queue, exclusive=True)
                    declaring.queue_bind(queue, own)
                publishing.basic_publish(own, "", str(number), mandatory=True)
                for queue in (f"{own}.a", f"{own}.b"):
                    must("a confirmed message is in each bound queue", bodies_of(declaring, queue) == [str(number)])
                    declaring.queue_delete(queue)
                declaring.exchange_delete(own)
                with refused(second, 404, "no exchange") as channel:
                    channel.basic_publish(own, "", "late")

    at_once([partial(declare_and_use, f"{name}.{number}") for number in range(LOOPS)])


def temporary_queues_follow_their_clients(node: Node, name: str) -> None:
    with on_every_loop(node) as others:
        for number in range(LOOPS):
            queue = f"{name}.{number}"
            with connect(node.amqp) as owner:
                owner.channel().queue_declare(queue, exclusive=True)
                for other in others:
                    with refused(other, 405, queue) as channel:
                        channel.queue_declare(queue, passive=True)
            must("an exclusive queue ends with its connection", not any(exists(each, queue) for each in others))
        channels = [each.channel() for each in others]
        channels[0].queue_declare(name, auto_delete=True)
        for channel, tag in [(each, each.basic_consume(name, print)) for each in channels]:
            must("an auto-delete queue stays while any loop has a consumer", exists(others[0], name))
            channel.basic_cancel(tag)
        must("it goes with the last one", not exists(others[0], name))


def replies_cross_loops(node: Node, name: str) -> None:
    with on_every_loop(node) as (server, *clients):
        serving = confirming(server)
        serving.queue_declare(name, exclusive=True)
        serving.basic_consume(name, lambda channel, _, asked, body: channel.basic_publish("", asked.reply_to, body), True)
        for number, client in enumerate(clients):
            replies: list[bytes] = []
            channel = confirming(client)
            channel.basic_consume("amq.rabbitmq.reply-to", lambda *got: replies.append(got[3]), True)
            channel.basic_publish("", name, str(number), pika.BasicProperties(reply_to="amq.rabbitmq.reply-to"))
            until("the reply comes", lambda: server.process_data_events() or client.process_data_events() or replies)
            must("it is the client's own", replies == [str(number).encode()], replies)


def a_user_is_one_user_on_all_loops(node: Node, user: str) -> None:
    def try_connect() -> Any:
        try:
            return connect(node.amqp, user, token)
        except pika.exceptions.AMQPConnectionError as error:
            must("the refusal names the limit", "users.connections-max" in repr(error), error)
            return None

    added = node.waybill.call("user", "add", user, "--token", "--manage", user, "--consume", f"{user}/*")
    token = re.findall(r"wb_\w+", added)[0]
    node.waybill.call("user", "set", user, "--limit", "connections=6")
    admitted = [each for each in at_once([try_connect] * 12) if each]
    must("the limit of connections counts all loops", len(admitted) == 6, len(admitted))
    channels = [each.channel() for each in admitted]
    for channel in channels:
        channel.queue_declare(user)
        channel.basic_consume(user, print)
    node.waybill.call("user", "set", user, "--no-consume", f"{user}/*")
    for connection, channel in zip(admitted, channels):
        until("each consumer ends with the grant", lambda: connection.process_data_events(0.01) or channel.is_closed)
        connection.close()


def clients_vanish_between_any_two_steps(node: Node, name: str) -> None:
    """Each sends a whole conversation at once, reads some of the answers, and resets its connection."""
    def vanish(queue: str, answers: int) -> None:
        client = bare_amqp.Connection(int(node.amqp.rsplit(":", 1)[1]))
        client.queue = queue
        named = bytes(2) + bare_amqp.short(queue)
        client.socket.sendall(b"".join(bare_amqp.method_frame(*each) for each in (
            ((85, 10), b"\0"),  # confirm.select
            ((50, 10), named + b"\x02" + bare_amqp.NO_TABLE),  # queue.declare
            ((50, 20), named + bare_amqp.short("amq.direct") + bare_amqp.short(queue) + b"\0" + bare_amqp.NO_TABLE),  # bind
            ((60, 20), named + bare_amqp.short("c") + b"\0" + bare_amqp.NO_TABLE))))  # basic.consume
        client.publish([b"abandoned"] * 20)
        for _ in range(answers):
            client.next_payload()
        client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        client.close()

    queues = [f"{name}.{number}" for number in range(3 * LOOPS)]
    at_once([partial(vanish, queue, number % 6) for number, queue in enumerate(queues)])
    with connect(node.amqp) as connection:
        channel = confirming(connection)
        for queue in queues:
            channel.queue_declare(queue, durable=True)
            channel.basic_publish("", queue, "later")
            until("the next client can use the queue", lambda: "later" in bodies_of(channel, queue))


def a_stop_reaches_every_loop(node: Node) -> None:
    def publish_until_stopped(queue: str) -> None:
        channel = confirming(connect(node.amqp))
        channel.queue_declare(queue, durable=True)
        with contextlib.suppress(pika.exceptions.AMQPError):
            while True:
                channel.basic_publish("", queue, str(len(confirmed[queue])))
                confirmed[queue].append(str(len(confirmed[queue])))

    def stop() -> None:
        try:
            until("every publisher has confirms", lambda: all(confirmed.values()))
        finally:
            node.stop()

    confirmed: dict[str, list[str]] = {f"stopped.{number}": [] for number in range(LOOPS)}
    connections = [connect(node.amqp) for _ in range(2 * LOOPS)]
    for each in connections:
        each.channel().basic_consume(each.channel().queue_declare("", exclusive=True).method.queue, print)
    at_once([stop, *(partial(publish_until_stopped, queue) for queue in confirmed)])
    for each in connections:
        try:
            until("the connection ends", lambda: each.process_data_events(0.01))
        except pika.exceptions.ConnectionClosedByBroker as closed:
            must("its client is told to go elsewhere", closed.reply_code == 320, closed)
    node.start()
    with connect(node.amqp) as connection:
        for queue, bodies in confirmed.items():
            stored = bodies_of(connection.channel(), queue)
            must("what was confirmed before the stop is stored", stored[:len(bodies)] == bodies, stored)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, required=True, help="the build's apps folder")
    parser.add_argument("--rounds", type=int, default=1, help="how often all scenes run, side by side after the first")
    options = parser.parse_args()
    scenes = (all_protocols_publish_and_consume_at_once, a_declaration_holds_on_every_loop_at_once,
              temporary_queues_follow_their_clients, replies_cross_loops, clients_vanish_between_any_two_steps,
              a_user_is_one_user_on_all_loops)
    with tempfile.TemporaryDirectory(prefix="waybill-loops-") as folder, \
            amqp_node(options.bin, pathlib.Path(folder), f"--net.loops={LOOPS}", f"--http.listen={HTTP}") as node:
        node.waybill.call("user", "add", "anonymous", "--administer")  # `guest` stays welcome beside named users
        for number, scene in enumerate((connections_are_spread, *scenes)):
            scene(node, f"first{number}")
            say(scene.__name__.replace("_", " "))
        for turn in range(2, options.rounds + 1):
            at_once([partial(scene, node, f"round{turn}-{number}") for number, scene in enumerate(scenes)])
            say(f"round {turn}")
        status, said = node.waybill.try_call("audit")
        must("what all loops have confirmed is what was stored", status == 0, said)
        a_stop_reaches_every_loop(node)
        say("a stop reaches every loop")


if __name__ == "__main__":
    main()
