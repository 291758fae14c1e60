#!/usr/bin/python3
"""Old rollbacks and open transactions hold through restarts, new replicas, restores and takeovers.

Example: tests/backup/transactions_test.py --bin build/release/apps
"""
import datetime
import json
import shutil
import sys
from pathlib import Path
from typing import Any

from confluent_kafka import KafkaException, Producer  # type: ignore[import]

sys.dont_write_bytecode = True
from archives import read_again  # noqa: E402
from support.checks import TIMEOUT, must, say, until  # noqa: E402
from support.cluster import Cluster, work_folder  # noqa: E402
from support.kafka_brokers import read_partition, values_of  # noqa: E402
from support.programs import CommandLine, parse_bin, read_directory  # noqa: E402

# Settled messages are deleted at once, so that new replicas and backups begin from a checkpoint.
FLAGS = ("--storage.disk-free-min=0", "--storage.history-bytes=0", "--storage.generation-bytes=256KiB",
         "--partitions.checkpoint-interval=100ms", "--delivery.rolled-back-ranges-max=40")
COMMITTED = [str(number) for number in range(0, 400, 2)]


def roll_back_every_other(cli: CommandLine, topic: str) -> list[str]:
    """Five times as many ranges as the limit. @returns the receipts"""
    receipts: list[str] = []
    for first in range(0, 400, 80):
        more = cli.call("publish", topic, "--prepare", "shop", "--key-field", "1", "--id-from-key",
                        lines=range(first, first + 80)).split()
        cli.call("transaction", "commit", *more[::2])
        cli.call("transaction", "rollback", *more[1::2])
        receipts += more
    return receipts


def fetched(cluster: Cluster, topic: str) -> list[str]:
    return [value for _, value in values_of(read_partition(cluster.kafka, topic))]


def must_consume(cli: CommandLine, topic: str, group: str) -> None:
    found = cli.call("consume", topic, "--group", group, "--max", str(len(COMMITTED)), "--idle-exit", "20s").split()
    must(f"{group} gets the committed messages of {topic}", sorted(found, key=int) == COMMITTED, found)


def must_show_committed(cluster: Cluster, group: str) -> None:
    for topic in "kept", "changelog":
        found = fetched(cluster, topic)
        must(f"Fetch has the committed messages of {topic}", found == COMMITTED, found)
        found = [json.loads(line)["body"] for line in cluster.call("export", topic).splitlines()]
        must(f"an export has the committed messages of {topic}", found == COMMITTED, found)
    must_consume(cluster, "kept", group)
    cluster.call("group", "seek", "kept", group, "earliest", "--yes")
    must_consume(cluster, "kept", group)
    cluster.call("audit")


def drop_first_entries(cluster: Cluster, topic: str) -> None:
    cluster.call("publish", topic, lines=["x" * 100_000] * 10)
    cluster.call("topic", "purge", topic, "--permanent", "--yes")


def old_rollbacks(cluster: Cluster) -> None:
    cluster.call("topic", "create", "changelog", "--replicas", "2", "--min-in-sync", "1")
    cluster.call("topic", "create", "kept", "--replicas", "2", "--min-in-sync", "1", "--keep", "365d")
    drop_first_entries(cluster, "changelog")
    until("the log lacks its first entries", lambda: cluster.audit()[1]["changelog", 0]["dropped"] > 0)
    roll_back_every_other(cluster, "kept")
    committed, rolled_back, *_ = roll_back_every_other(cluster, "changelog")
    cluster.call("transaction", "commit", committed)
    for words in ("transaction", "commit"), ("verify",), ("trace",):
        said = cluster.try_call(*words, rolled_back)[1]
        must(f"{words} knows an old rollback", "rolled back" in said.replace("-", " "), said)
    must_show_committed(cluster, "first")
    say("old rollbacks do not count against the limit, and stay hidden")

    leader = cluster.leader("changelog")
    (follower,) = set(cluster.nodes) - {leader}
    cluster.stop(follower)
    until("one replica is left", lambda: all(each["in_sync"] == [leader] for each in cluster.partitions().values()))
    cluster.wipe(follower)
    cluster.start(follower)
    cluster.await_in_sync()
    cluster.stop(leader)
    _, totals, faults = read_directory(shutil.copytree(cluster.data(leader), cluster.work / "read"))
    must("the second reader finds pages", not faults and totals["changelog", 0]["rollback_pages"] > 0, (faults, totals))
    until("the new replicas lead", lambda: all(each["in_sync"] == [follower] for each in cluster.partitions().values()))
    must("a new replica has the pages", fetched(cluster, "changelog") == COMMITTED)
    cluster.start(leader)
    cluster.await_in_sync()
    must_show_committed(cluster, "second")
    say("a new replica gets the old rollbacks")


def restored_rollbacks(single: Cluster) -> None:
    must_show_committed(single, "third")
    single.kill()
    single.start()
    single.await_answers()
    must_show_committed(single, "fourth")
    single.call("topic", "purge", "changelog", "--yes")
    single.call("trash", "restore", "changelog")
    must_consume(single, "changelog", "late")
    say("a restore, a restart and the trash keep old rollbacks hidden")


def write(producer: Any, value: str) -> None:
    for topic in "orders", "invoices":
        producer.list_topics(topic, timeout=TIMEOUT)
        producer.produce(topic, value, partition=0)
    must("the records are answered", producer.flush(TIMEOUT) == 0)


def open_transaction(cluster: Cluster) -> Any:
    """One transaction is committed, and the next is open. It would time out long after the test."""
    for topic in "orders", "invoices":
        cluster.call("topic", "create", topic)
    producer = Producer({"bootstrap.servers": cluster.kafka, "transactional.id": "shop", "log_level": 0,
                         "transaction.timeout.ms": 900_000, "reconnect.backoff.max.ms": 200})
    producer.init_transactions(TIMEOUT)
    producer.begin_transaction()
    write(producer, "whole")
    producer.commit_transaction(TIMEOUT)
    producer.begin_transaction()
    write(producer, "first half")
    return producer


def continue_from(cluster: Cluster, directory: Path) -> None:
    cluster.kill("1")
    shutil.rmtree(cluster.work / "old", ignore_errors=True)
    cluster.data("1").rename(cluster.work / "old")
    directory.rename(cluster.data("1"))
    if len(cluster.processes) > 1:
        cluster.nodes["1"].command.append("--coordinator.root=/second-site")
    cluster.start()
    cluster.await_answers()


def must_roll_back(cluster: Cluster, *topics: str) -> None:
    for topic in topics:
        until(f"the part in {topic} ends", lambda: not cluster.objects("transaction", "list", topic))
        must(f"{topic} has only the whole transaction", fetched(cluster, topic) == ["whole"])
    cluster.call("audit")


def must_not_commit(producer: Any) -> None:
    try:
        producer.commit_transaction(TIMEOUT)
    except KafkaException as refused:
        return must("the refusal is final", not refused.args[0].retriable(), refused)
    sys.exit("half a transaction was committed")


def restored_transaction(single: Cluster) -> None:
    archive, into = single.work / "archive", single.work / "restored"
    producer = open_transaction(single)
    single.call("backup", "run", archive)
    between = datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds")
    single.call("restore", archive, "--into", into)
    write(producer, "second half")
    single.call("backup", "run", archive)
    must("the second reader knows transactions", not read_again(archive)["faults"], read_again(archive))
    continue_from(single, into)
    must_not_commit(producer)
    must_roll_back(single, "orders", "invoices")
    (lost,) = single.objects("lost", single.work / "old", "--messages", "orders", "--undecided")
    must("a lost part is undecided", (lost["body"], lost["transaction_group"]) == ("second half", "waybill.transactions"))
    faults = read_directory(single.work / "old")[2]
    must("the second reader knows open parts", not faults, faults)

    single.call("restore", archive, "--into", into, "--topic", "orders", "--until", between)
    continue_from(single, into)
    must_roll_back(single, "orders")
    say("a restore rolls an open transaction back, also that of one topic as of a time")


def takeover(cluster: Cluster) -> None:
    producer = open_transaction(cluster)
    cluster.call("restore", "--from-cluster", cluster.servers[0], "--into", cluster.work / "standby")
    write(producer, "second half")
    continue_from(cluster, cluster.work / "standby")
    status, said = cluster.try_call("--timeout", "1s", "topic", "create", "waybill.transactions")
    must("no new homes replace those that await adoption", status != 0 and "await adoption" in said, said)
    cluster.call("cluster", "adopt", "--yes")
    must_not_commit(producer)
    must_roll_back(cluster, "orders", "invoices")
    say("a takeover rolls an open transaction back")


def adoption_without_a_cut(cluster: Cluster) -> None:
    producer = open_transaction(cluster)
    cluster.stop("1")
    copied = shutil.copytree(cluster.data("1"), cluster.work / "copied")
    cluster.start()
    continue_from(cluster, copied)
    cluster.call("cluster", "adopt", "--yes")
    must_not_commit(producer)
    until("the alarm asks for a decision", lambda: "transaction-in-doubt" in cluster.try_call("alarms")[1])
    (anchor,) = cluster.objects("transaction", "list")
    cluster.call("transaction", "commit", anchor["receipt"])
    for topic in "orders", "invoices":
        until(f"{topic} shows what was stored", lambda: fetched(cluster, topic) == ["whole", "first half"])
    until("the alarm ends", lambda: "transaction-in-doubt" not in cluster.try_call("alarms")[1])
    cluster.call("audit", "--deep")
    cluster.call("backup", "run", cluster.work / "archive")
    cluster.call("backup", "verify", cluster.work / "archive")
    faults = [*read_again(cluster.work / "archive")["faults"], *read_directory(cluster.work / "old")[2]]
    must("the second readers know an operator's commit", not faults, faults)
    say("any other adoption leaves an open transaction to an operator")


def main() -> None:
    binaries = parse_bin(__doc__)
    with work_folder() as work:
        single = Cluster(binaries, work, 1, *FLAGS, zookeeper=False)
        with work_folder() as other, Cluster(binaries, other, 2, *FLAGS) as cluster:
            old_rollbacks(cluster)
            cluster.call("backup", "run", other / "archive")
            cluster.call("backup", "verify", other / "archive")
            cluster.call("restore", other / "archive", "--into", single.data("1"))
        with single:
            restored_rollbacks(single)
    with work_folder() as work, Cluster(binaries, work, 1, zookeeper=False) as single:
        restored_transaction(single)
    with work_folder() as work, Cluster(binaries, work, 1) as cluster:
        takeover(cluster)
    with work_folder() as work, Cluster(binaries, work, 1) as cluster:
        adoption_without_a_cut(cluster)


if __name__ == "__main__":
    main()
