#!/usr/bin/python3
"""kcat, python3-confluent-kafka, python3-kafka and kafkajs produce, consume in a group of two, commit, resume and seek by
time. Meanwhile each node is killed in turn, and so every leader and every group coordinator.

Each client has a topic and a group of its name, and a process for each role:
  produce   sends the lines `KEY VALUE` of its input, and exits with 0 when all are confirmed
  consume   prints values and commits, until SIGTERM
  seek      prints the first value of partition 0 at or after a time

Example: tests/kafka/failover_test.py --bin build/release/apps --cache /tmp/waybill-cache
"""
import argparse
import contextlib
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

sys.dont_write_bytecode = True
from support.checks import TIMEOUT, must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402
from support.fetching import Pin, cached_npm  # noqa: E402
from support.kafka_brokers import Cluster, audit_passes, create_topic, produce, read_partition  # noqa: E402

HERE = Path(__file__).resolve().parent
KAFKAJS = Pin("kafkajs", "2.2.4", "c814f61afbb2b42e314a5e17780475e6a15aa47bbd33b126b81123e69b02a6f6")
NAMES = ["kcat", "confluent", "kafka-python", "kafkajs"]
PARTITIONS = 3
KEYS = 20  # enough to reach every partition
KCAT = {"produce": "-P -t {0} -K \\t -X enable.idempotence=true",
        "consume": "-u -X auto.offset.reset=earliest -X auto.commit.interval.ms=200 -X heartbeat.interval.ms=500 "
                   "-X session.timeout.ms=10000 -G {0} {0}",
        "seek": "-C -t {0} -p 0 -o s@{1} -c 1"}


class Process:
    def __init__(self, command: list[str], files: Path) -> None:
        self.name = files.name
        self.output = files.with_suffix(".out")
        with open(self.output, "wb") as output, open(files.with_suffix(".log"), "wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=output, stderr=log, bufsize=0)

    def values(self) -> list[int]:
        must(f"{self.name} has not failed", not self.process.poll())
        return [int(line) for line in self.output.read_text().split("\n")[:-1]]

    def finish(self) -> list[int]:
        self.process.communicate(timeout=TIMEOUT)
        return self.values()

    def stop(self) -> list[int]:
        self.process.terminate()
        return self.finish()


class Client:
    def __init__(self, name: str, cluster: Cluster, cache: Path, cleanup: contextlib.ExitStack) -> None:
        self.name, self.cluster, self.cache, self.cleanup = name, cluster, cache, cleanup
        self.sent = self.started = 0
        create_topic(cluster.kafka, name, PARTITIONS)
        self.producer = self.start("produce")
        self.members = [self.start("consume"), self.start("consume")]

    def start(self, role: str, *more: str) -> Process:
        words = [role, self.cluster.kafka, self.name, *more]
        if self.name == "kcat":
            command = ["kcat", "-E", "-b", self.cluster.kafka, "-X", "reconnect.backoff.max.ms=1000",
                       *KCAT[role].format(self.name, *more).split()]
        elif self.name == "kafkajs":
            command = ["node", str(HERE / "kafkajs_client.js"), str(cached_npm(KAFKAJS, self.cache)), *words]
        else:
            command = [str(HERE / "python_client.py"), self.name, *words]
        self.started += 1
        started = Process(command, self.cluster.work / f"{self.name}-{role}-{self.started}")
        self.cleanup.callback(started.process.kill)
        return started

    def send(self) -> None:
        """The key is long, because kcat reads its input in blocks."""
        assert self.producer.process.stdin
        self.producer.process.stdin.write(f"{self.sent % KEYS:040}\t{self.sent}\n".encode())
        self.sent += 1

    def has_consumed(self, count: int) -> bool:
        return {value for member in self.members for value in member.values()} >= set(range(count))

    def lag(self) -> int:
        (group,) = self.cluster.objects("group", "list", self.name)
        return sum(each["ready"] for each in group["partitions"])


def send_until(what: str, clients: list[Client], condition: Callable[[Client], bool]) -> None:
    def lagging() -> list[str]:
        for client in clients:
            if client.has_consumed(client.sent - 10 * KEYS):  # a stalled producer must not fill its pipe
                client.send()
        return [each.name for each in clients if not condition(each)]
    until(what, lambda: not lagging(), details=lagging)


def clients_go_on_while_each_node_is_dead(cluster: Cluster, clients: list[Client]) -> None:
    send_until("both members get records", clients, lambda each: all(member.values() for member in each.members))
    for node in cluster.nodes:
        cluster.await_in_sync()
        for client in clients * KEYS:
            client.send()
        cluster.kill(node)
        goals = {each: each.sent + KEYS for each in clients}
        send_until(f"new records arrive without node {node}", clients, lambda each: each.has_consumed(goals[each]))
        cluster.start(node)
        say(f"all clients went on without node {node}")
    for client in clients:
        client.producer.finish()
        until(f"{client.name} has consumed and committed all", lambda: client.has_consumed(client.sent) and client.lag() == 0)
        for member in client.members:
            member.stop()


def the_log_has_each_record_in_order(client: Client) -> None:
    logs = [[int(each.value()) for each in read_partition(client.cluster.kafka, client.name, number)]
            for number in range(PARTITIONS)]
    if client.name == "kafka-python":  # it has no idempotent producer
        logs = [list(dict.fromkeys(each)) for each in logs]
    must(f"{client.name} has each record once", sorted(value for log in logs for value in log) == list(range(client.sent)), logs)
    must(f"{client.name} has them in order", all(log and log == sorted(log) for log in logs), logs)


def groups_resume_at_their_commits(cluster: Cluster, clients: list[Client]) -> None:
    later = range(10**6, 10**6 + PARTITIONS)
    for client in clients:
        produce(cluster.kafka, client.name, [{"value": str(each), "partition": each % PARTITIONS} for each in later])
    for member in [each.start("consume") for each in clients]:
        until(f"{member.name} gets the new records", lambda: set(member.values()) >= set(later))
        must(f"{member.name} gets no others", set(member.stop()) == set(later), member.values())


def a_time_finds_its_record(client: Client) -> None:
    log = read_partition(client.cluster.kafka, client.name)
    time = log[len(log) // 2].timestamp()[1]
    expected = next(int(each.value()) for each in log if each.timestamp()[1] >= time)
    found = client.start("seek", str(time)).finish()
    must(f"{client.name} finds record {expected} by its time", found == [expected], found)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    parser.add_argument("--cache", type=Path, required=True, help="where kafkajs is kept")
    parser.add_argument("--clients", nargs="+", choices=NAMES, default=NAMES)
    options = parser.parse_args()
    with a_cluster(options.bin) as cluster, contextlib.ExitStack() as cleanup:
        clients = [Client(name, cluster, options.cache, cleanup) for name in options.clients]
        clients_go_on_while_each_node_is_dead(cluster, clients)
        leader = cluster.leader(clients[0].name)
        cluster.kill(leader)
        cluster.start(leader)
        cluster.await_in_sync()
        for client in clients:
            the_log_has_each_record_in_order(client)
            a_time_finds_its_record(client)
        groups_resume_at_their_commits(cluster, clients)
        audit_passes(cluster)


if __name__ == "__main__":
    main()
