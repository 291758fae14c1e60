#!/usr/bin/python3
"""What the samples in tests/format/samples hold: how a release writes them, and how a test checks them.

As a program, it writes the samples of the build's data format, and refuses to replace one.

Example: tests/system/release_samples.py --bin ../waybill-0.2.0/build/release/apps
"""
import contextlib
import dataclasses
import pathlib
import shutil
import signal
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

import confluent_kafka  # type: ignore[import]
import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from support import kafka_brokers, programs  # noqa: E402
from support.checks import TIMEOUT, must, say, until  # noqa: E402
from support.cluster_up import Cluster  # noqa: E402

SAMPLES = programs.READER.parent / "samples"
CLICKS = ["home", "search", "basket", "checkout"]
KAFKA_GROUP = "night shift"
USER, PASSWORD = "shop", "opens-only-the-samples"  # a sample without users takes any login
# They name the machine or the process, or a start writes them again.
LEFT_OUT = shutil.ignore_patterns("LOCK", "HOLDER", "LOG", "LOG.old", "spare")


@dataclasses.dataclass(frozen=True)
class Release:
    name: str
    cluster_version: int
    format: int

    @property
    def versions(self) -> tuple[int, int]:
        return self.cluster_version, self.format

    @property
    def has_kafka(self) -> bool:
        """Also backups, filters, transactional messages, virtual hosts, policies and streams."""
        return self.cluster_version >= 10

    def sample(self, kind: str) -> pathlib.Path:
        """@param kind `single` or `cluster`"""
        return SAMPLES / f"{kind}-{self.format}"


RELEASES = {each.name: each for each in (Release("0.1.0", 9, 2), Release("0.2.0", 10, 3))}
CURRENT = Release("0.3.0", 11, 4)


@dataclasses.dataclass(frozen=True)
class Listeners:
    cli: programs.CommandLine
    amqp: str
    kafka: str


def name_of(binaries: pathlib.Path) -> str:
    return programs.run(binaries / "waybilld" / "waybilld", "--version").split()[-1]


def release_of(binaries: pathlib.Path) -> Release:
    name = name_of(binaries)
    must(f"{binaries} has a build of {' or '.join(RELEASES)}", name in RELEASES, name)
    return RELEASES[name]


def format_of(data: pathlib.Path) -> int:
    return int((data / "FORMAT").read_text().split()[-1])


def versions(cli: programs.CommandLine) -> list[tuple[int, int]]:
    """@returns the cluster's version and the directory's format, as each node announces them"""
    return [(each["cluster_version"], each["format"]) for each in cli.objects("node", "list")]


def listeners_of(cluster: Cluster, node: str = "1") -> Listeners:
    return Listeners(cluster.cli, cluster.amqp[int(node) - 1], cluster.kafka[int(node) - 1])


@contextlib.contextmanager
def single_node(binaries: pathlib.Path, data: pathlib.Path, *flags: str) -> Iterator[tuple[programs.Node, Listeners]]:
    """A started node with every listener. Its log is beside `data`."""
    port, amqp, kafka = programs.free_port(), f"127.0.0.1:{programs.free_port()}", f"127.0.0.1:{programs.free_port()}"
    listeners = [f"--amqp.listen={amqp}", *([] if name_of(binaries) == "0.1.0" else [f"--kafka.listen={kafka}"])]
    node = programs.Node(binaries, data, port, data.with_suffix(".log"), "--storage.disk-free-min=0", *listeners, *flags)
    try:
        node.start()
        cli = programs.CommandLine(binaries, port)
        cli.call("topic", "list")  # once it answers, it listens everywhere
        yield node, Listeners(cli, amqp, kafka)
    finally:
        node.kill_if_alive()


@contextlib.contextmanager
def channel_to(address: str, vhost: str = "%2F") -> Iterator[Any]:
    # A node allows a password check a minute, and pika by default 15 s.
    url = f"amqp://{USER}:{PASSWORD}@{address}/{vhost}?stack_timeout=60"
    with pika.BlockingConnection(pika.URLParameters(url)) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        yield channel


# ------------------------------------------------------------------ checking
def check_sample(at: Listeners, release: Release, kind: str) -> None:
    """Everything is there, and nothing is consumed, so this can be repeated."""
    cli = at.cli
    cli.call("verify", "--file", release.sample(kind) / "receipts.txt")
    status, books = cli.audit()
    billing = books["orders", 0]["groups"][0]
    must("the group is where it was", status == 0 and (billing["acked"], billing["dead"], billing["ready"]) == (4, 1, 5), books)
    must("its dead letter is there", "orders/0/4" in cli.call("dlq", "list", "orders", "--group", "billing"))
    with channel_to(at.amqp) as channel:
        channel.basic_publish("events", "user.created", "hello", mandatory=True)
    must("the binding routes", cli.audit()[1]["mail", 0]["confirmed"] == books["mail", 0]["confirmed"] + 1)
    if release.has_kafka:
        check_features(at)


def check_features(at: Listeners) -> None:
    """Each of these requests is refused below cluster version 10."""
    cli = at.cli
    records = kafka_brokers.read_partition(at.kafka, "clicks")
    must("Kafka's records are there", kafka_brokers.values_of(records) == list(enumerate(CLICKS)), records)
    with contextlib.closing(kafka_brokers.consumer(at.kafka, KAFKA_GROUP)) as reader:
        found = reader.committed([confluent_kafka.TopicPartition("clicks", 0)], timeout=TIMEOUT)[0].offset
        must("and its group's position", found == 1, found)
    undecided = [each["id"] for each in cli.objects("transaction", "list", "purchases")]
    must("one message is undecided", undecided == ["open"], undecided)
    found = cli.call("browse", "purchases", "--filter", "TAGS = 'created'", "--format", "raw")
    must("a filter finds its message", found == "filtered\n", found)
    policies = [(each["policy"], each["definition"]) for each in cli.objects("amqp", "policy", "list", "--vhost", "shop")]
    must("the virtual host has its policy", policies == [("bounded", {"max-length": 100})], policies)
    cli.call("amqp", "policy", "set", "bounded", "^jobs$", '{"max-length": 100}', "--vhost", "shop")
    cli.call("user", "set", "archiver", "--backup")


def consume_sample(at: Listeners, release: Release) -> None:
    """Each group and queue gets what it had not settled, and nothing else."""
    def drain(topic: str, group: str) -> list[str]:
        return at.cli.call("consume", topic, "--group", group, "--idle-exit", "1s").splitlines()

    must("the group gets its five messages", len(found := drain("orders", "billing")) == 5, found)
    if not release.has_kafka:
        return
    at.cli.call("transaction", "commit", at.cli.call("transaction", "list", "purchases", "--receipts").strip())
    must("the filter and the decisions hold", sorted(found := drain("purchases", "shipping")) == ["committed", "open"], found)
    position = kafka_brokers.take_and_commit(at.kafka, KAFKA_GROUP, "clicks")
    must("Kafka's group continues at its commit", position == (1, CLICKS[1]), position)
    with channel_to(at.amqp, "shop") as channel:
        found = [channel.basic_get("jobs", auto_ack=True)[2] for _ in range(3)]
        must("the queue keeps its priorities", found == [b"urgent", b"routine", None], found)
        channel.basic_qos(prefetch_count=1)
        first = next(channel.consume("ledger", arguments={"x-stream-offset": "first"}, inactivity_timeout=TIMEOUT))[2]
        must("the stream has its message", first == b"opening balance", first)


# ------------------------------------------------------------------ writing
def fill_basics(at: Listeners, receipts: pathlib.Path) -> None:
    cli = at.cli
    cli.call("topic", "create", "orders", "--partitions", "1")
    cli.call("group", "set", "orders", "billing", "--attempts", "1")
    cli.call("publish", "orders", "--receipts", receipts, lines=[f"order {number}" for number in range(10)])
    cli.call("consume", "orders", "--group", "billing", "--max", "4")
    cli.try_call("consume", "orders", "--group", "billing", "--max", "1", "--exec", "false")
    with channel_to(at.amqp) as channel:
        channel.exchange_declare("events", "topic", durable=True)
        channel.queue_declare("mail", durable=True)
        channel.queue_bind("mail", "events", "user.*")


def fill_features(at: Listeners) -> None:
    cli = at.cli
    kafka_brokers.create_topic(at.kafka, "clicks", settings={"retention.ms": "-1"})
    kafka_brokers.produce(at.kafka, "clicks", CLICKS, {"compression.type": "lz4"})
    kafka_brokers.take_and_commit(at.kafka, KAFKA_GROUP, "clicks")
    cli.call("topic", "create", "purchases", "--partitions", "1")
    cli.call("group", "set", "purchases", "shipping", "--tag", "paid")
    cli.call("publish", "purchases", "--body", "filtered", "--tag", "created")
    for name, decision in (("committed", "commit"), ("rolled-back", "rollback"), ("open", None)):
        receipt = cli.call("publish", "purchases", "--body", name, "--tag", "paid", "--prepare", f"shop/{name}")
        if decision:
            cli.call("transaction", decision, receipt.strip())
    cli.call("amqp", "vhost", "create", "shop")
    cli.call("amqp", "policy", "set", "bounded", "^jobs$", '{"max-length": 100}', "--vhost", "shop")
    with channel_to(at.amqp, "shop") as channel:
        channel.queue_declare("jobs", durable=True, arguments={"x-max-priority": 5})
        for body, priority in (("routine", 1), ("urgent", 5)):
            channel.basic_publish("", "jobs", body, pika.BasicProperties(priority=priority))
        channel.queue_declare("ledger", durable=True, arguments={"x-queue-type": "stream"})
        channel.basic_publish("", "ledger", "opening balance")
    cli.call("user", "add", USER, "--administer", "--password", lines=[PASSWORD])
    cli.call("user", "add", "archiver", "--token", "--backup")


def write_single(binaries: pathlib.Path, sample: pathlib.Path, work: pathlib.Path) -> None:
    sample.mkdir()
    with single_node(binaries, work / "node", "--node.id=depot") as (node, at):
        fill_basics(at, sample / "receipts.txt")
        fill_features(at)
        node.stop()
    shutil.copytree(work / "node", sample / "node", ignore=LEFT_OUT)


def write_cluster(binaries: pathlib.Path, sample: pathlib.Path, archive: pathlib.Path, work: pathlib.Path) -> None:
    sample.mkdir()
    cluster = Cluster(binaries, work / "cluster")
    try:
        cluster.up()
        at = listeners_of(cluster)
        fill_basics(at, sample / "receipts.txt")
        back_up = (cluster.cli.program, "backup", "run", "archive", "--name", "sample")
        programs.run(*back_up, cwd=work, env=cluster.cli.environment)
        fill_features(at)
        programs.run(*back_up, cwd=work, env=cluster.cli.environment)  # a second file, which names the first
        cluster.cli.call("backup", "forget", "sample")  # it would be late in every test
        until("every replica is in sync", lambda: all(
            len(each["in_sync"]) == len(each["replicas"]) for each in cluster.cli.objects("partition", "list")))
    finally:
        cluster.end_if_alive(signal.SIGTERM)
    for node in cluster.directory.glob("node-?"):
        shutil.copytree(node, sample / node.name, ignore=LEFT_OUT)
    shutil.copy(cluster.directory / "zookeeper.secret", sample)
    shutil.copytree(cluster.directory / "zookeeper" / "data" / "version-2", sample / "zookeeper" / "version-2")
    for log in sample.glob("zookeeper/version-2/log.*"):  # ZooKeeper preallocates 64 MiB of zeros
        log.write_bytes(log.read_bytes().rstrip(b"\0") + bytes(64))
    if not archive.exists():
        shutil.copytree(work / "archive", archive, ignore=LEFT_OUT)


def main() -> None:
    binaries = programs.parse_bin(__doc__).resolve()
    release = release_of(binaries)
    single, cluster = release.sample("single"), release.sample("cluster")
    must("a released sample is never replaced", not single.exists() and not cluster.exists(), str(single))
    with tempfile.TemporaryDirectory(prefix="waybill-samples-") as directory:
        write_single(binaries, single, pathlib.Path(directory))
        write_cluster(binaries, cluster, SAMPLES / "archive-1", pathlib.Path(directory))
    say(f"wrote {single} and {cluster}")


if __name__ == "__main__":
    main()
