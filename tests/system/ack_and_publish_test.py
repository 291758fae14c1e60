#!/usr/bin/python3
"""Transactions of the client library, and `waybill consume --output-to`, also when their answers are lost.

Example: tests/system/ack_and_publish_test.py --bin build/release/apps
"""
import contextlib
import json
import select
import socket
import socketserver
import subprocess
import sys
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
from support.checks import TIMEOUT, must, say, until  # noqa: E402
from support.cluster import work_folder  # noqa: E402
from support.programs import Node, in_one_line, parse_bin, run  # noqa: E402


def must_have(node: Node, topic: str, expected: list[tuple[str, str]]) -> None:
    """`expected`: the key and body of each committed message"""
    until(f"nothing in {topic} is undecided", lambda: not node.waybill.objects("transaction", "list", topic))
    found = [(each["key"] or "", each["body"]) for each in node.waybill.objects("browse", topic, "--from", "earliest")
             if "transaction" not in each]
    must(f"{topic} has each output once", sorted(found) == sorted(expected), found)


def fill(node: Node, topic: str) -> None:
    node.waybill.call("group", "set", topic, "slow", "--max-length", "1", "--overflow", "refuse")
    node.waybill.call("publish", topic, "--body", "first")


def stage(node: Node, name: str, *bodies: str) -> list[str]:
    """@returns the start of a command that works these off, from NAME-in to NAME"""
    for topic in f"{name}-in", name:
        node.waybill.call("topic", "create", topic, "--partitions", "1", "--keep", "1h")
    node.waybill.call("group", "set", f"{name}-in", "stage", "--attempts", "1")
    node.waybill.call("publish", f"{name}-in", "--key", "k", lines=bodies)
    return ["consume", f"{name}-in", "--group", "stage", "--output-to", name, "--max", str(len(bodies))]


def must_count(node: Node, words: list[str], status: int, **counts: int) -> None:
    ended, said = node.waybill.try_call(*words, "--json")
    summary: dict[str, Any] = json.loads(next((line for line in said.splitlines() if '"succeeded"' in line), "{}"))
    must(f"it ends with {status} and counts {counts}", ended == status and counts.items() <= summary.items(), said)


def the_library_keeps_its_promises(node: Node, binaries: Path) -> None:
    waybill, ledger = node.waybill, node.work / "ledger"
    for topic, partitions in ("keyed", "4"), ("in", "3"), ("out", "2"), ("full", "1"):
        waybill.call("topic", "create", topic, "--partitions", partitions, "--partitioner", "murmur2")
    waybill.call("group", "set", "in", "stage", "--delay", "1ms")
    fill(node, "full")
    token = waybill.objects("user", "add", "publisher", "--token", "--publish", "keyed")[0]["token"]
    run(binaries.parent / "tests/system/waybill-library-transactions", node.address, ledger, token)
    must_have(node, "out", [("", body) for body in ["once", *map(str, range(200))]])
    rows = [line.split() for line in ledger.read_text().splitlines()]
    for kind in ["acked", "in"], ["confirmed", "out"]:
        must(f"the ledger has the commits as {kind}", sum(int(row[5]) for row in rows if row[:2] == kind) == 201, rows)
    until("the ledger agrees with the books", lambda: waybill.try_call("audit", "--with", ledger)[0] == 0,
          details=lambda: waybill.try_call("audit", "--with", ledger))


def only_the_output_of_a_success_is_published(node: Node) -> None:
    words = stage(node, "results", "echo one; echo noise >&2", "printf %0200000d 0", "true", "echo half; exit 1",
                  "head -c 17000000 /dev/zero")
    must_count(node, [*words, "--exec", "sh", "--jobs", "3"], 3, acknowledged=3, published=2, dead_letters=2, too_late=0)
    must_have(node, "results", [("k", "one\n"), ("k", "0" * 200_000)])
    must("a dead letter says why", "16 MiB" in node.waybill.call("dlq", "list", "results-in", "--group", "stage", "--json"))


def mistakes_are_refused_at_the_start(node: Node) -> None:
    words = stage(node, "unused", "x")[:5]
    for options, hint in [("missing --exec false", "missing"), ("unused", "requires --exec"),
                          ("unused --worker cat", "requires --exec"), ("unused-in --exec cat", "another topic"),
                          (f"unused --exec cat --inbox {node.work}/inbox", "--inbox")]:
        status, said = node.waybill.try_call(*words, *options.split())
        must(f"--output-to {options} is refused", status in (1, 2) and hint in in_one_line(said), said)


def a_full_topic_costs_no_attempt(node: Node) -> None:
    words, log = stage(node, "narrow", "second"), node.work / "consume.log"
    fill(node, "narrow")
    with log.open("w") as errors, contextlib.ExitStack() as cleanup:
        consumer = node.waybill.begin(*words, "--exec", "cat", stdin=subprocess.DEVNULL, stderr=errors)
        cleanup.callback(consumer.kill)
        until("processing pauses", lambda: "paused" in log.read_text())
        node.waybill.call("consume", "narrow", "--group", "slow", "--max", "1")
        must("it goes on when there is room", consumer.wait(TIMEOUT) == 0)
    must_have(node, "narrow", [("", "first"), ("k", "second")])


@contextlib.contextmanager
def losing_answers(node: Node, count: int) -> Iterator[str]:
    """Gives the address of a proxy, which closes a connection instead of passing on a transaction's answer."""
    lost: list[bytes] = []

    class Relay(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with socket.create_connection(("127.0.0.1", node.port)) as server, contextlib.suppress(ConnectionError):
                ways = {self.request: server, server: self.request}
                while data := (source := select.select(ways, [], [])[0][0]).recv(1 << 16):
                    if b"waybill.transactions/" in data and len(lost) < count:
                        return lost.append(data)
                    ways[source].sendall(data)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as proxy:
        threading.Thread(target=proxy.serve_forever, args=[0.02], daemon=True).start()
        yield f"127.0.0.1:{proxy.server_address[1]}"
        proxy.shutdown()
    must("an answer was lost", lost)


def a_lost_answer_is_asked_for_again(node: Node) -> None:
    with losing_answers(node, 2) as address:
        must_count(node, ["--server", address, *stage(node, "repeated", "x"), "--exec", "cat"], 0, acknowledged=1, unknown=0)
    must_have(node, "repeated", [("k", "x")])


def an_unknown_outcome_is_no_failure(node: Node) -> None:
    with losing_answers(node, sys.maxsize) as address:
        must_count(node, ["--server", address, "--timeout", "3s", *stage(node, "unheard", "x"), "--exec", "cat"], 0,
                   unknown=1, acknowledged=0, failed=0, too_late=0)
    must_have(node, "unheard", [("k", "x")])


def main() -> None:
    binaries = parse_bin(__doc__)
    with work_folder() as work, Node.within(binaries, work, listeners=[]) as node:
        for case in (only_the_output_of_a_success_is_published, mistakes_are_refused_at_the_start, a_full_topic_costs_no_attempt,
                     a_lost_answer_is_asked_for_again, an_unknown_outcome_is_no_failure):
            say(case.__name__.replace("_", " "))
            case(node)
        the_library_keeps_its_promises(node, binaries)


if __name__ == "__main__":
    main()
