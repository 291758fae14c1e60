#!/usr/bin/python3
"""A deleted topic outlives its leader, a node that missed the deletion, and the drain of a node.

Example: tests/system/deleted_topics_test.py --bin build/release/apps
"""
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
from support import kafka_brokers  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster, a_cluster  # noqa: E402
from support.programs import parse_bin  # noqa: E402
from support.zookeeper import ZOOKEEPER  # noqa: E402

NUMBERS = [str(each) for each in range(200)]


def run(cluster: Cluster) -> None:
    cluster.call("topic", "create", "orders", "--partitions", "3")
    cluster.call("group", "set", "orders", "billing")
    cluster.call("publish", "orders", lines=NUMBERS)
    cluster.await_in_sync()
    cluster.kill("3")
    cluster.call("topic", "delete", "orders", "--yes")
    cluster.call("topic", "create", "orders")
    cluster.call("publish", "orders", "--body", "new")
    cluster.start("3")
    [item] = cluster.objects("trash", "list", "orders")
    hidden = "waybill.trash." + item["item"].removeprefix("topic-")
    until("the node that was away keeps its replicas", lambda: all(
        len(each["in_sync"]) == 3 for each in cluster.objects("topic", "describe", hidden)[0]["partitions"]))
    cluster.await_in_sync()
    kafka_brokers.produce(cluster.kafka, "made-by-use", ["node 3 has started with a deleted topic, which holds nothing up"])
    cluster.call("topic", "delete", "made-by-use", "--yes", "--permanent")

    cluster.call("node", "drain", "1", "--fewer-replicas")
    must("a drain moves the trash too",
         all("1" not in each["replicas"] for each in cluster.objects("topic", "describe", hidden)[0]["partitions"]))
    cluster.kill("1")
    cluster.call("trash", "restore", "orders", "--to", "old")
    got = cluster.call("consume", "old", "--group", "billing", "--max", str(len(NUMBERS)), "--idle-exit", "60s").split()
    must("every message is back", sorted(got, key=int) == NUMBERS, got)
    must("the new topic is another", cluster.call("browse", "orders", "--format", "raw") == "new\n")

    cluster.call("topic", "delete", "orders", "--yes")
    cluster.call("trash", "empty", "orders")
    cluster.start("1")
    until("no node keeps a replica of an unknown topic", lambda: "unknown-copy" not in cluster.try_call("alarms")[1])
    until("the books balance", lambda: cluster.audit()[0] == 0)
    say("a deleted topic outlives failures and moves")


def an_empty_topic_stays_empty_while_its_deletion_waits(cluster: Cluster) -> None:
    cluster.call("topic", "create", "empty", "--replicas", "3")
    cluster.await_in_sync()
    cluster.pause(ZOOKEEPER)
    with cluster.begin("--timeout", "60s", "topic", "delete", "empty", "--yes", stdout=subprocess.DEVNULL) as deletion:
        confirmed, end = 0, time.monotonic() + 8
        while (left := end - time.monotonic()) > 0:
            time.sleep(min(left, 1))  # the outage is the fault under test
            confirmed += cluster.try_call("--timeout", "500ms", "publish", "empty", "--body", "late")[0] == 0
        cluster.resume(ZOOKEEPER)
        deletion.wait()
    until("it is deleted", lambda: "unknown_topic" in cluster.try_call("topic", "delete", "empty", "--yes", "--json")[1])
    kept = sum(each["messages"] for each in cluster.objects("trash", "list") if each["topic"] == "empty")
    must("whatever was confirmed meanwhile is in the trash", not confirmed or kept > 0, (confirmed, kept))
    say("an empty topic stays empty while its deletion waits")


def a_silent_leader_is_counted_later(cluster: Cluster) -> None:
    cluster.call("topic", "create", "unheard")
    cluster.call("publish", "unheard", lines=NUMBERS)
    leader = cluster.await_in_sync()["unheard", 0]["leader"][-1]
    other = cluster.servers[int(leader) % 3]
    cluster.pause(leader)
    cluster.call("--server", other, "topic", "delete", "unheard", "--yes")
    cluster.resume(leader)
    until("the trash has the right count", lambda: [each["messages"] for each in cluster.objects("trash", "list", "unheard")]
          == [len(NUMBERS)])
    cluster.call("trash", "empty", "unheard")
    say("a silent leader is counted later")


def a_short_disk_deletes_nothing_on_an_outdated_record(cluster: Cluster) -> None:
    """Node 3 and ZooKeeper's backup have missed the restore."""
    cluster.call("topic", "create", "orders")
    cluster.call("group", "set", "orders", "billing")
    cluster.call("publish", "orders", lines=[f"early {number} " + "x" * 100_000 for number in range(30)])  # worth evicting
    cluster.call("topic", "delete", "orders", "--yes")
    until("node 3 knows of the deletion", lambda: cluster.nodes["3"].waybill.objects("trash", "list"))
    cluster.await_in_sync()
    cluster.stop("3")
    cluster.zookeeper.back_up("deleted")
    until("the topic is restored", lambda: cluster.try_call("trash", "restore", "orders")[0] == 0)
    cluster.call("publish", "orders", lines=NUMBERS)
    cluster.kill("1", "2")
    cluster.replace_zookeeper("deleted")
    cluster.nodes["3"].command.append(f"--storage.disk-free-min={shutil.disk_usage(cluster.work).free // 20 * 17}")
    cluster.start("3")
    time.sleep(3)  # its time alone is the fault under test
    cluster.start()

    def is_served() -> bool:
        cluster.try_call("--timeout", "5s", "cluster", "adopt", "--yes")
        return cluster.try_call("--timeout", "2s", "group", "describe", "orders", "billing")[0] == 0
    until("the topic is served", is_served)
    got = cluster.call("consume", "orders", "--group", "billing", "--max", str(30 + len(NUMBERS)), "--idle-exit", "20s")
    must("it has every message", got.splitlines()[30:] == NUMBERS, got[-200:])
    say("a short disk deletes nothing on an outdated record")


def main() -> None:
    binaries = parse_bin(__doc__).resolve()
    with tempfile.TemporaryDirectory(prefix="waybill-deleted-") as directory:
        with Cluster(binaries, Path(directory)) as cluster:
            an_empty_topic_stays_empty_while_its_deletion_waits(cluster)
            a_silent_leader_is_counted_later(cluster)
            run(cluster)
    with a_cluster(binaries) as cluster:
        a_short_disk_deletes_nothing_on_an_outdated_record(cluster)


if __name__ == "__main__":
    main()
