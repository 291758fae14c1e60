#!/usr/bin/python3
"""Messages move through dead-letter exchanges and `copy` while a standby and a backup read, and then the first site
dies. Whatever was confirmed before the reported time is in one of its queues.

Example: tests/system/one_cut_test.py --bin build/release/apps
"""
import contextlib
import datetime
import json
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
from typing import Any

sys.dont_write_bytecode = True
from protocol_traffic import Client  # noqa: E402
from release_samples import channel_to  # noqa: E402
from support.checks import TIMEOUT, must, say, until  # noqa: E402
from support.cluster import Cluster  # noqa: E402
from support.programs import CommandLine, Node, free_port, parse_bin  # noqa: E402

QUEUES = ["ring-a", "ring-b", "ring-c"]  # each forwards its dead letters to the next, so every order is the wrong one
COPIES = 4  # pairs of topics, likewise
CIRCLING = 60


def declare(cli: CommandLine, address: str) -> None:
    with channel_to(address) as channel:
        for queue, following in zip(QUEUES, QUEUES[1:] + QUEUES[:1]):
            channel.queue_declare(queue, durable=True,
                                  arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": following})
        for number in range(CIRCLING):
            channel.basic_publish("", QUEUES[number % len(QUEUES)], f"job {number}")
    for number in range(COPIES):
        for topic in f"from-{number}", f"to-{number}":
            cli.call("topic", "create", topic)
        cli.call("group", "set", f"from-{number}", "mover")


def reject_all(client: Client, address: str) -> None:
    def reject(channel: Any, delivery: Any, _: object, body: bytes) -> None:
        channel.basic_reject(delivery.delivery_tag, requeue=False)
        client.bodies.append(body.decode())

    with channel_to(address) as channel:
        channel.basic_qos(prefetch_count=5)
        for queue in QUEUES:
            channel.basic_consume(queue, reject)
        while not client.is_ending.is_set():
            channel.connection.process_data_events(0.05)


def publish_to_copies(client: Client, address: str, confirmed: dict[str, float]) -> None:
    with channel_to(address) as channel:
        while not client.is_ending.is_set():
            body = f"line {len(client.bodies)}"
            channel.basic_publish("waybill.topics", f"from-{len(client.bodies) % COPIES}", body, mandatory=True)
            confirmed[body] = time.time()
            client.bodies.append(body)


def check(binaries: pathlib.Path, data: pathlib.Path, report: Any, confirmed: dict[str, float]) -> int:
    """@returns how many lines were confirmed before the reported time"""
    must("the report has no exception that admits a loss", not any("missing" in each.lower() for each in report["exceptions"]),
         report["exceptions"])
    reached = datetime.datetime.fromisoformat(report["reached"]).timestamp()
    port = free_port()
    node, cli = Node(binaries, data, port, f"{data}.log"), CommandLine(binaries, port)
    node.start()
    try:
        until("the dead letters are forwarded", lambda: not any(cli.objects("dlq", "list", queue, "--group", "queue")
                                                                for queue in QUEUES))
        sources = [(queue, "queue") for queue in QUEUES] + [
            pair for number in range(COPIES) for pair in ((f"from-{number}", "mover"), (f"to-{number}", "reader"))]
        readers = [cli.begin("consume", topic, "--group", group, "--idle-exit", "2s", stdout=subprocess.PIPE,
                             stderr=subprocess.DEVNULL, text=True) for topic, group in sources]
        found = {line for each in readers for line in each.communicate(timeout=TIMEOUT)[0].splitlines()}
    finally:
        node.kill_if_alive()
    due = {body for body, at in confirmed.items() if at < reached}
    missing = (due | {f"job {number}" for number in range(CIRCLING)}) - found
    must(f"{data.name} has every message that was confirmed before {report['reached']}", not missing, sorted(missing)[:10])
    return len(due)


def the_target_cannot_be_read(binaries: pathlib.Path, work: pathlib.Path, stack: contextlib.ExitStack) -> None:
    """The messages have left their source, and their target has lost its only node before the backup reads it."""
    cluster = stack.enter_context(Cluster(binaries, work))
    lines = [f"line {number}" for number in range(20)]
    cluster.call("topic", "create", "source", "--partitions", "1")
    cluster.call("topic", "create", "target", "--partitions", "1", "--replicas", "1", "--allow-single-replica")
    cluster.call("group", "set", "source", "mover")
    cluster.call("publish", "source", lines=lines)
    cluster.call("backup", "run", work / "archive")
    cluster.call("copy", "source", "target", "--group", "mover")
    cluster.stop(cluster.objects("partition", "list", "target")[0]["leader"])
    must("the backup is incomplete", cluster.try_call("--timeout", "12s", "backup", "run", work / "archive")[0] == 1)
    must("the restore names what it leaves out",
         "--partial" in cluster.call("restore", work / "archive", "--into", work / "restored"))
    port = free_port()
    node = Node(binaries, work / "restored", port, work / "restored.log")
    node.start()
    stack.callback(node.kill_if_alive)
    found = CommandLine(binaries, port).call("consume", "source", "--group", "mover", "--idle-exit", "2s").splitlines()
    must("the messages are in their source", found == lines, found)
    say("a restore ends before a round that could not read a partition")


def main() -> None:
    binaries = parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-cut-") as folder, contextlib.ExitStack() as stack:
        the_target_cannot_be_read(binaries, pathlib.Path(folder), stack)
    with tempfile.TemporaryDirectory(prefix="waybill-cut-") as folder, contextlib.ExitStack() as stack:
        work, port, amqp = pathlib.Path(folder), free_port(), f"127.0.0.1:{free_port()}"
        node = Node(binaries, work / "first", port, work / "first.log", f"--amqp.listen={amqp}")
        cli = CommandLine(binaries, port)
        node.start()
        stack.callback(node.kill_if_alive)

        def begin(*words: str | pathlib.Path) -> "subprocess.Popen[str]":
            process = cli.begin(*words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
            stack.callback(process.kill)
            return process

        declare(cli, amqp)
        confirmed: dict[str, float] = {}
        clients = [Client([amqp], reject_all), Client([amqp], lambda client, at: publish_to_copies(client, at, confirmed))]
        for each in clients:
            stack.callback(each.is_ending.set)
        for number in range(COPIES):
            begin("copy", f"from-{number}", f"to-{number}", "--group", "mover", "--follow")
        standby = begin("restore", "--from-cluster", f"127.0.0.1:{port}", "--into", work / "standby", "--follow", "--json")
        backup = begin("backup", "run", work / "archive", "--follow", "--every", "1s")
        until("both are complete",
              lambda: sum(bool(each["reached"]) for each in cli.objects("backup", "list")[0]["backups"]) == 2)
        for each in clients:
            before = each.confirmed()
            until("messages move", lambda: each.confirmed() > before + 600, details=lambda: each.last_error)
        node.kill()
        backup.kill()
        standby.send_signal(signal.SIGTERM)
        report = json.loads(standby.communicate(timeout=TIMEOUT)[0].splitlines()[-1])
        for each in clients:
            each.end()
        say(f"a takeover has {check(binaries, work / 'standby', report, confirmed)} copied lines, and all circling jobs")
        report = cli.objects("restore", work / "archive", "--into", work / "restored")[-1]
        say(f"a restore has {check(binaries, work / 'restored', report, confirmed)} copied lines, and all circling jobs")


if __name__ == "__main__":
    main()
