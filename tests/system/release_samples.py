#!/usr/bin/python3
"""What the samples in tests/format/samples hold: how a release writes them, and how a test checks them.

As a program, it writes the samples of the previous release with a build of it, and refuses to replace one.

Example: tests/system/release_samples.py --bin ../waybill-0.3.0/build/release/apps
"""
import contextlib
import dataclasses
import json
import pathlib
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable, Iterator
from typing import Any

import confluent_kafka  # type: ignore[import]
import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from support import kafka_brokers, programs  # noqa: E402
from support.checks import TIMEOUT, must, say, until  # noqa: E402
from support.cluster_up import Cluster  # noqa: E402

SAMPLES = programs.READER.parent / "samples"
CLICKS = ["home", "search", "basket", "checkout"]
TABLE = ["first", "second", "last"]  # the values of one key
PURGED = ["purged 1", "purged 2"]
TRASHED = [("returns", "refunds", PURGED), ("drafts", "editors", ["draft"])]  # topic, group, messages
KEYS = "abcdefgh"
FOR_EVER = "10000d"  # the longest that the command takes: a sample's trash must not expire
KAFKA_GROUP = "night shift"
USER, PASSWORD = "shop", "opens-only-the-samples"  # a sample without users takes any login
# They name the machine or the process, or a start writes them again.
LEFT_OUT = shutil.ignore_patterns("LOCK", "HOLDER", "RUNNING", "LOG", "LOG.old", "spare")


@dataclasses.dataclass(frozen=True)
class Release:
    name: str
    cluster_version: int
    format: int
    suffix: str = ""  # of its samples' names

    @property
    def versions(self) -> tuple[int, int]:
        return self.cluster_version, self.format

    @property
    def has_kafka(self) -> bool:
        """Also backups, filters, transactional messages, virtual hosts, policies and streams."""
        return self.cluster_version >= 10

    @property
    def has_trash(self) -> bool:
        """Also transactions, growth and compaction."""
        return self.cluster_version >= 11

    def sample(self, kind: str) -> pathlib.Path:
        """@param kind `single`, `cluster` or `archive`"""
        return SAMPLES / f"{kind}-{self.format}{self.suffix}"


PREVIOUS, CURRENT = Release("0.3.0", 11, 4), Release("0.4.0", 12, 5)
RELEASES = {each.name: each for each in (Release("0.1.0", 9, 2), Release("0.2.0", 10, 3), PREVIOUS)}
UNFINALIZED = Release("0.3.0", 10, 3, "-unfinalized")  # it has run on the samples of 0.2.0


@dataclasses.dataclass(frozen=True)
class Listeners:
    cli: programs.CommandLine
    amqp: str
    kafka: str


def format_of(data: pathlib.Path) -> int:
    return int((data / "FORMAT").read_text().split()[-1])


def versions(cli: programs.CommandLine) -> list[tuple[int, int]]:
    """@returns the cluster's version and the directory's format, as each node announces them"""
    return [(each["cluster_version"], each["format"]) for each in cli.objects("node", "list")]


def removed_by_compaction(cli: programs.CommandLine, topic: str) -> int:
    return int(cli.objects("topic", "describe", topic)[0]["partitions"][0]["compaction"]["removed"])


def values_in(at: Listeners, topic: str) -> list[str]:
    return [value for _, value in kafka_brokers.values_of(kafka_brokers.read_partition(at.kafka, topic))]


def transactional_producer(at: Listeners) -> Any:
    producer = confluent_kafka.Producer({"bootstrap.servers": at.kafka, "transactional.id": "till", "log_level": 0,
                                         "transaction.timeout.ms": 3_600_000})
    producer.init_transactions(TIMEOUT)
    return producer


def listeners_of(cluster: Cluster, node: str = "1") -> Listeners:
    return Listeners(cluster.cli, cluster.amqp[int(node) - 1], cluster.kafka[int(node) - 1])


@contextlib.contextmanager
def single_node(binaries: pathlib.Path, data: pathlib.Path, *flags: str) -> Iterator[tuple[programs.Node, Listeners]]:
    """A started node with every listener. Its log is beside `data`."""
    port, amqp, kafka = programs.free_port(), f"127.0.0.1:{programs.free_port()}", f"127.0.0.1:{programs.free_port()}"
    node = programs.Node(binaries, data, port, data.with_suffix(".log"), "--storage.disk-free-min=0", *flags,
                         listeners={"amqp": amqp, "kafka": kafka})
    try:
        node.start()
        yield node, Listeners(node.waybill, amqp, kafka)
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
    if release.has_trash:
        check_features_of_0_3(at, release)


def check_features(at: Listeners) -> None:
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


def check_features_of_0_3(at: Listeners, release: Release) -> None:
    cli = at.cli
    trash = {(each["topic"], each["cause"], each["messages"]) for each in cli.objects("trash", "list")}
    must("the purged messages are in the trash", ("returns", "purge", len(PURGED)) in trash, trash)
    must("and so is the deleted topic", ("drafts", "topic-deleted", 1) in trash, trash)
    prices = kafka_brokers.values_of(kafka_brokers.read_partition(at.kafka, "prices"))
    must("the compacted topic has its last value", prices == [(2, TABLE[-1])] and removed_by_compaction(cli, "prices") == 2,
         prices)
    grown = cli.objects("topic", "describe", "parcels")[0]
    must("the grown topic knows its past", len(grown["partitions"]) == 4 and grown["earlier_partition_counts"] == [2], grown)
    payments = values_in(at, "payments")  # the timeout begins again at each start
    must("the open transaction shows nothing", payments in (["paid"], ["paid", "later"]), payments)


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
    if not release.has_trash:
        return
    for topic, group, lines in TRASHED:
        at.cli.call("trash", "restore", topic)
        must(f"{topic} comes back from the trash", (found := drain(topic, group)) == lines, found)
    transactional_producer(at)  # it rolls back what its predecessor has left open
    until("the transaction holds nothing back", lambda: values_in(at, "payments") == ["paid", "later"],
          details=lambda: values_in(at, "payments"))
    parcels = at.cli.objects("consume", "parcels", "--group", "couriers", "--idle-exit", "1s")
    must("the grown topic delivers each message once",
         sorted(each["body"] for each in parcels) == sorted(f"{key} {when}" for key in KEYS for when in ("before", "after")),
         parcels)
    # The samples' keys are whole lines, so none is on both sides of the growth.
    delivered = [(*map(int, each["id"].split("/")[1:]), each["body"]) for each in parcels]
    for parent in (0, 1):
        order = [(partition, offset) for partition, offset, body in delivered
                 if partition == parent + 2 or partition == parent and body.endswith("before")]
        must("a new partition waits for what its parent had", order == sorted(order) and order[-1][0] != order[0][0], parcels)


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


def fill_features_of_0_3(at: Listeners) -> None:
    cli = at.cli
    for topic, group, lines in TRASHED:
        cli.call("topic", "create", topic, "--partitions", "1", "--trash", FOR_EVER)
        cli.call("group", "set", topic, group)
        cli.call("publish", topic, lines=lines)
    cli.call("topic", "purge", "returns", "--yes")
    cli.call("topic", "delete", "drafts", "--yes")
    cli.call("topic", "create", "prices", "--partitions", "1", "--compact", "--kafka-config=max.compaction.lag.ms=1")
    cli.call("publish", "prices", "--key=a", lines=TABLE)
    until("the topic is compacted", lambda: removed_by_compaction(cli, "prices") == 2)
    cli.call("topic", "create", "parcels", "--partitions", "2")
    cli.call("group", "set", "parcels", "couriers", "--ordered")
    cli.call("publish", "parcels", "--key-field", "1", lines=[f"{key} before" for key in KEYS])
    cli.call("topic", "set", "parcels", "--partitions", "4", "--grace", "0")
    cli.call("publish", "parcels", "--key-field", "1", lines=[f"{key} after" for key in KEYS])


def leave_transaction_open(at: Listeners) -> Any:
    """@returns its producer"""
    at.cli.call("topic", "create", "payments", "--partitions", "1", "--keep", FOR_EVER)
    producer = transactional_producer(at)
    for value in "paid", "never committed":
        producer.begin_transaction()
        producer.produce("payments", value, partition=0)
        must("the record is answered", producer.flush(TIMEOUT) == 0)
        if value == "paid":
            producer.commit_transaction(TIMEOUT)
    at.cli.call("publish", "payments", "--body", "later")
    return producer


def fill_released(at: Listeners, sample: pathlib.Path, back_up: Callable[[], object]) -> Any:
    fill_basics(at, sample / "receipts.txt")
    back_up()  # so that the archive has a second file, which names the first
    fill_features(at)
    fill_features_of_0_3(at)
    return leave_transaction_open(at)


def fill_unfinalized(at: Listeners, _: pathlib.Path, __: Callable[[], object]) -> None:
    """What deletes more from cluster version 11 on."""
    kafka_brokers.create_topic(at.kafka, "table",
                               settings={"cleanup.policy": "compact", "max.compaction.lag.ms": "1", "retention.ms": "1"})
    at.cli.call("publish", "table", "--key=a", lines=TABLE)
    stored = {"mirrored": ("^retry$", {"ha-mode": "all"}, 1), "bounded": ("^retry$", {"max-length": 1}, 0),
              "expiring": (r"^(?!.*\.parked\z)order", {"message-ttl": 10**9}, 0),
              "odd": (r"^\u0065vents", {"expires": 3 * 10**11}, 0)}
    for name, (pattern, definition, priority) in stored.items():
        at.cli.call("amqp", "policy", "set", name, pattern, json.dumps(definition), "--priority", str(priority), "--yes")
    with channel_to(at.amqp) as channel:
        for queue in "retry", "orders.parked", "events":
            channel.queue_declare(queue, durable=True, arguments={"x-queue-type": "quorum"})
        for body in "123":
            channel.basic_publish("", "retry", body)


Fill = Callable[[Listeners, pathlib.Path, Callable[[], object]], Any]  # returns what must live until the nodes stop


def write_single(binaries: pathlib.Path, sample: pathlib.Path, fill: Fill, work: pathlib.Path) -> None:
    with single_node(binaries, work / "node", "--node.id=depot") as (node, at):
        _ = fill(at, sample, lambda: None)
        node.stop()
    shutil.copytree(work / "node", sample / "node", ignore=LEFT_OUT)


def write_cluster(binaries: pathlib.Path, release: Release, fill: Fill, work: pathlib.Path) -> None:
    sample, cluster = release.sample("cluster"), Cluster(binaries, work / "cluster")

    def back_up() -> None:
        programs.run(cluster.cli.program, "backup", "run", "archive", "--name", "sample", cwd=work, env=cluster.cli.environment)

    try:
        cluster.up()
        _ = fill(listeners_of(cluster), sample, back_up)
        back_up()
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
    shutil.copytree(work / "archive", release.sample("archive"), ignore=LEFT_OUT)


def copy_cluster(release: Release, directory: pathlib.Path) -> None:
    """Into the directory of a `cluster up`."""
    sample = release.sample("cluster")
    shutil.copytree(sample / "zookeeper", directory / "zookeeper" / "data")
    pathlib.Path(shutil.copy(sample / "zookeeper.secret", directory)).chmod(0o600)
    for node in sample.glob("node-?"):
        shutil.copytree(node, directory / node.name)


def write_samples(binaries: pathlib.Path, release: Release, fill: Fill, start: Release | None) -> None:
    with tempfile.TemporaryDirectory(prefix="waybill-samples-") as directory:
        work = pathlib.Path(directory)
        for kind in "single", "cluster":
            must("a released sample is never replaced", not release.sample(kind).exists(), str(release.sample(kind)))
            release.sample(kind).mkdir()
            if start:
                shutil.copy(start.sample(kind) / "receipts.txt", release.sample(kind))
        if start:
            shutil.copytree(start.sample("single") / "node", work / "node")
            copy_cluster(start, work / "cluster")
        write_single(binaries, release.sample("single"), fill, work)
        write_cluster(binaries, release, fill, work)
    say(f"wrote {release.sample('*')}")


def main() -> None:
    binaries = programs.parse_bin(__doc__).resolve()
    name = programs.run(binaries / "waybilld" / "waybilld", "--version").split()[-1]
    must(f"{binaries} has a build of {PREVIOUS.name}", name == PREVIOUS.name, name)
    write_samples(binaries, PREVIOUS, fill_released, None)
    write_samples(binaries, UNFINALIZED, fill_unfinalized, RELEASES["0.2.0"])


if __name__ == "__main__":
    main()
