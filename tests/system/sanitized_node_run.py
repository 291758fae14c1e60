#!/usr/bin/python3
"""A node under ASan and UBSan serves all its protocols, is killed, restarts, and stops cleanly, so that leaks are reported.

Only waybilld is instrumented. The command line comes from an ordinary build, which saves compiling it again.

Example: tests/system/sanitized_node_run.py --sanitized build/sanitize/apps --bin build/release/apps
"""
import argparse
import contextlib
import json
import re
import sys
import urllib.request
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
import pika  # type: ignore[import] # noqa: E402

from support import kafka_brokers as brokers  # noqa: E402
from support.checks import TIMEOUT, must, say, until  # noqa: E402
from support.cluster import work_folder  # noqa: E402
from support.programs import Node, ask_http  # noqa: E402

TOPIC = "orders"
EACH = 25  # messages over each protocol
REPORT = re.compile(r"^.*(Sanitizer|runtime error:)", re.MULTILINE)


def post(node: Node, path: str, body: str) -> Any:
    with urllib.request.urlopen(f"http://{node.http}/v1/topics/{TOPIC}/{path}", body.encode(), TIMEOUT) as answer:
        return json.load(answer)


def amqp_connection(node: Node) -> Any:
    host, port = node.amqp.split(":")
    return pika.BlockingConnection(pika.ConnectionParameters(host, int(port), stack_timeout=TIMEOUT))


def publish(node: Node, name: str) -> list[str]:
    """@returns the bodies, in the order of the log"""
    bodies = {way: [f"{name}-{way}-{number}" for number in range(EACH)] for way in ("native", "kafka", "http", "amqp")}
    node.waybill.call("publish", TOPIC, lines=bodies["native"])
    brokers.produce(node.kafka, TOPIC, bodies["kafka"], {"compression.type": "lz4"})
    for body in bodies["http"]:
        post(node, "messages", body)
    with amqp_connection(node) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        for body in bodies["amqp"]:
            channel.basic_publish("waybill.topics", TOPIC, body)
    return [body for some in bodies.values() for body in some]


def consume(node: Node, sent: list[str]) -> None:
    """The group `http` settles nothing, so the node stops with leases out."""
    got: dict[str, list[str]] = {"http": []}
    got["native"] = node.waybill.call("consume", TOPIC, "--group", "native", "--max", str(len(sent))).split()
    with contextlib.closing(brokers.consumer(node.kafka, "kafka")) as member:
        member.subscribe([TOPIC])
        got["kafka"] = [value for _, value in brokers.values_of(brokers.take(member, len(sent)))]
        until("the commit succeeds", lambda: brokers.try_commit(member, TOPIC, [0], len(sent)))
    with amqp_connection(node) as connection:
        deliveries = connection.channel().consume(f"{TOPIC}/amqp", auto_ack=True, inactivity_timeout=TIMEOUT)
        got["amqp"] = [next(deliveries)[2].decode() for _ in sent]
    while len(got["http"]) < len(sent):
        taken = until("a take brings messages", lambda: post(node, "groups/http/take?max=100", "")["messages"])
        got["http"] += [each["body"] for each in taken]
    for way, bodies in got.items():
        must(f"every message arrives over {way}, in order", bodies == sent, bodies)


def drive(node: Node) -> None:
    node.start()
    node.waybill.call("topic", "create", TOPIC)
    for group in ("native", "amqp", "http"):
        node.waybill.call("group", "set", TOPIC, group)
    sent = publish(node, "first")
    node.kill()
    node.start()
    sent += publish(node, "second")
    consume(node, sent)
    must("the metrics are served", ask_http(node.http, "/metrics")[0] == 200)
    node.stop()
    node.start()
    node.waybill.call("topic", "delete", TOPIC, "--yes")
    node.waybill.call("trash", "restore", TOPIC)
    brokers.audit_passes(node.waybill)
    node.stop()
    say(f"{len(sent)} messages went through four protocols, a kill and two clean stops")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--sanitized", type=Path, required=True, help="the apps folder of the sanitizers' build")
    parser.add_argument("--bin", type=Path, required=True, help="the apps folder of an ordinary build")
    options = parser.parse_args()
    with work_folder() as work:
        node = Node.within(options.sanitized, work, listeners=["amqp", "kafka", "http"])
        program = node.command[0].read_bytes()
        must("the node has both sanitizers", b"__asan_init" in program and b"__ubsan_handle" in program)
        node.waybill.program = options.bin / "waybill" / "waybill"
        node.environment = {"ASAN_OPTIONS": "detect_leaks=1:strict_string_checks=1", "UBSAN_OPTIONS": "print_stacktrace=1"}
        try:
            drive(node)
        finally:
            node.kill_if_alive()
            log = node.log.read_text(errors="replace")
            if report := REPORT.search(log):
                sys.exit(f"a sanitizer has reported:\n{log[report.start():][:20_000]}")


if __name__ == "__main__":
    main()
