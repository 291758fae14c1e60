#!/usr/bin/python3
"""Moves Debian's RabbitMQ to three nodes by the commands of docs/moving-from-rabbitmq.md, and kills a leader meanwhile.

Example: tests/amqp/gateway/move_test.py --bin build/release/apps --messages 100000
"""
import argparse
import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
from typing import Any

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from clients import connect, next_message, ready_in  # noqa: E402
from move_tasks import app  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster  # noqa: E402
from support.programs import free_port, run  # noqa: E402
from support.rabbitmq import a_rabbitmq, kill_group  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent
PAGE = HERE.parents[2] / "docs" / "moving-from-rabbitmq.md"
TASKS, MAILS = 100, 200
TIMEOUT = 600  # seconds, for all messages
ORDERS = "waybill.vhost.shop.orders"
DEFINITIONS = {
    "vhosts": [{"name": "shop"}, {"name": "tasks"}],
    "users": [{"name": "guest", "password": "guest", "tags": "administrator"}],
    "permissions": [{"user": "guest", "vhost": each, "configure": ".*", "write": ".*", "read": ".*"}
                    for each in ("shop", "tasks")],
    "policies": [{"vhost": "shop", "name": "failures", "pattern": "^(orders|mail)", "apply-to": "queues", "priority": 0,
                  "definition": {"dead-letter-exchange": "failed", "max-length": 1_000_000}},
                 {"vhost": "tasks", "name": "mirrored", "pattern": "", "apply-to": "all", "priority": 0,
                  "definition": {"ha-mode": "all"}}],
    "exchanges": [{"vhost": "shop", "name": name, "type": kind, "durable": True, "auto_delete": False, "arguments": {}}
                  for name, kind in (("sales", "topic"), ("failed", "fanout"))],
    "queues": [{"vhost": "shop", "name": name, "durable": True, "auto_delete": False, "arguments": arguments}
               for name, arguments in (("orders", {}), ("mail:eu", {"x-queue-type": "quorum"}), ("failed", {}),
                                       ("retry", {"x-dead-letter-exchange": "sales"}), ("log", {"x-queue-type": "stream"}))],
    "bindings": [{"vhost": "shop", "source": source, "destination": queue, "destination_type": "queue", "routing_key": key,
                  "arguments": {}}
                 for source, queue, key in (("sales", "orders", "order.#"), ("sales", "mail:eu", "mail.#"),
                                            ("failed", "failed", ""), ("amq.topic", "retry", "#"), ("amq.topic", "log", "#"))]}


def fill(address: str, counts: dict[str, int]) -> None:
    with connect(address, vhost="shop") as shop:
        channel = shop.channel()
        channel.basic_publish("amq.topic", "mail.again", "again")
        for queue, key in ("orders", "order.new"), ("mail:eu", "mail.new"):
            for number in range(counts[queue]):
                properties = pika.BasicProperties(delivery_mode=2, headers={"number": number})
                channel.basic_publish("sales", key, f"{number:0100}", properties)
            until(f"{queue} is filled", lambda: ready_in(channel, queue) == counts[queue], TIMEOUT)
    with app.connection_for_write(f"amqp://guest:guest@{address}/tasks") as connection:
        for number in range(TASKS):
            app.send_task("note", [number], priority=number % 10, connection=connection)


def kill_the_leader_midway(cluster: Cluster, leader: str, address: str, pid: int, count: int) -> None:
    with connect(address, vhost="shop") as shop:
        channel = shop.channel()
        moved = until("the shovel has begun", lambda: (ready := ready_in(channel, "orders")) >= count // 20 and ready, TIMEOUT)
        os.kill(pid, signal.SIGKILL)
    must("the leader dies during the move", moved < count, moved)
    say(f"killed node {leader} after {moved} of {count} orders")


def all_have_arrived(address: str, queue: str, count: int) -> None:
    with connect(address, vhost="shop") as shop:
        channel = shop.channel()
        waiting = ready_in(channel, queue)
        numbers: list[int] = []
        for _, properties, body in channel.consume(queue, auto_ack=True, inactivity_timeout=60):
            must("a message is whole", body and int(body) == properties.headers["number"], body)
            numbers.append(int(body))
            if len(numbers) == waiting:
                break
    must(f"nothing of {queue} is missing", set(numbers) == set(range(count)), len(set(numbers)))
    say(f"{queue}: all {count} messages, and {len(numbers) - count} of them twice")


def celery_works_by_priority(address: str, work: pathlib.Path) -> None:
    done = work / "done"
    done.touch()
    broker = f"amqp://guest:guest@{address}/tasks"
    environment = dict(os.environ, DONE_FILE=str(done), PYTHONDONTWRITEBYTECODE="1")
    with open(work / "worker.log", "wb") as log:
        worker = subprocess.Popen([sys.executable, "-m", "celery", "-A", "move_tasks", "-b", broker,
                                   "worker", "--pool", "solo", "--concurrency", "1", "--without-mingle"],
                                  cwd=HERE, env=environment, stdout=log, stderr=log, start_new_session=True)
    try:
        until("every task has run", lambda: len(set(done.read_text().split())) == TASKS, details=(work / "worker.log").read_text)
    finally:
        kill_group(worker)
    priorities = [int(each) % 10 for each in done.read_text().split()]
    must("the highest priorities have run first", priorities == sorted(priorities, reverse=True), priorities)


def routes_and_policies_work(address: str) -> None:
    with connect(address, vhost="shop") as shop:
        channel = shop.channel()
        channel.basic_publish("sales", "order.bad", "bad")
        channel.basic_reject(next_message(channel, "orders")[0].delivery_tag, requeue=False)
        must("the policy's dead-letter exchange gets it", next_message(channel, "failed", True)[2] == b"bad")
        channel.basic_reject(next_message(channel, "retry")[0].delivery_tag, requeue=False)
        must("a retry returns by its own routing key", next_message(channel, "mail:eu", True)[2] == b"again")
        channel.basic_qos(prefetch_count=1)
        first = next(channel.consume("log", arguments={"x-stream-offset": "first"}, inactivity_timeout=60))
        must("the stream is copied", first[2] == b"again", first)


def move(cluster: Cluster, work: pathlib.Path, count: int) -> str:
    """@returns the AMQP address of a node that has survived"""
    addresses = cluster.addresses("amqp")
    page = PAGE.read_text()
    definitions, shovels, check = re.findall(r"```sh\n(.*?)```", page, re.S)
    (work / "shovels.py").write_text(re.findall(r"```python\n(.*?)```", page, re.S)[0])
    environment = dict(cluster.environment, HOME=str(work), PATH=f"{cluster.program.resolve().parent}:{os.environ['PATH']}",
                       AMQP_URLS=",".join(f"amqp://guest:guest@{each}" for each in addresses.values()))

    def shell(commands: str) -> str:
        return run("sh", "-ec", commands, cwd=work, env=environment)

    def left_in_rabbitmq() -> Any:
        queues = json.loads(shell("rabbitmqadmin -f raw_json list queues name messages"))
        return [each for each in queues if each.get("messages") != 0 and each["name"] != "log"]

    said = shell(definitions)
    must("only the user is not taken", re.findall(r"^  (\w+) .*: ", said, re.M) == ["user", "permission", "permission"], said)
    until("RabbitMQ has counted its messages", lambda: {"name": "orders", "messages": count} in left_in_rabbitmq())
    leader = cluster.await_in_sync()[ORDERS, 0]["leader"].rsplit("-", 1)[-1]
    survivor = next(address for name, address in addresses.items() if name != leader)
    pid = cluster.pids()[leader]
    with subprocess.Popen(["sh", "-ec", shovels], cwd=work, env=environment) as shoveling:
        kill_the_leader_midway(cluster, leader, survivor, pid, count)
    must("the shovels are created", shoveling.returncode == 0)
    until("RabbitMQ is empty", lambda: not left_in_rabbitmq(), TIMEOUT, left_in_rabbitmq)
    cluster.start(leader)
    cluster.await_in_sync()
    say(shell(check))
    return survivor


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, required=True, help="the build's apps folder")
    parser.add_argument("--messages", type=int, default=10_000, help="that wait in the largest queue")
    options = parser.parse_args()
    counts, port = {"orders": options.messages, "mail:eu": MAILS}, free_port()
    with contextlib.ExitStack() as stack:
        work = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="waybill-amqp-")))
        (work / ".rabbitmqadmin.conf").write_text(f"[default]\nhostname = 127.0.0.1\nport = {port}\n")
        cluster = stack.enter_context(Cluster(options.bin, work))
        with a_rabbitmq(work / "rabbitmq", "rabbitmq_shovel", definitions=json.dumps(DEFINITIONS), management_port=port) as old:
            fill(old, counts)
            address = move(cluster, work, options.messages)
        for queue, count in counts.items():
            all_have_arrived(address, queue, count)
        celery_works_by_priority(address, work)
        routes_and_policies_work(address)
        must("the books balance", cluster.audit()[0] == 0)


if __name__ == "__main__":
    main()
