#!/usr/bin/python3
"""A checkpoint that cannot be read affects only its replica: a single node serves the rest, and a cluster replaces it."""
import contextlib
import struct
import tempfile
import time
from pathlib import Path

import plyvel  # type: ignore[import]

from support.checks import must, say, until
from support.cluster import Cluster
from support.programs import CommandLine, parse_bin

TOPICS = ("orders", "mails")
MESSAGES = ["one", "two", "three"]


def fill(waybill: CommandLine, replicas: int) -> int:
    """@returns the id of the first topic"""
    for topic in TOPICS:
        waybill.call("topic", "create", topic, "--replicas", str(replicas))
        waybill.call("publish", topic, lines=MESSAGES)
    return int(waybill.objects("topic", "describe", TOPICS[0])[0]["id"])


def checkpoint_key(topic: int) -> bytes:
    return b"k" + struct.pack(">QI", topic, 0)


def stop_with_a_checkpoint(cluster: Cluster, topic: int) -> None:
    """Only a leader writes one when it stops, and only a stopped node's store can be read. A restarted node counts as
    in sync before it follows again, so each attempt gives it more time."""
    for uptime in 0.5, 1, 2, 4, 8, 16, 32, 64:
        cluster.start("1")
        time.sleep(uptime)
        cluster.await_in_sync()
        cluster.stop("1")
        with contextlib.closing(plyvel.DB(str(cluster.data("1") / "state"), compression=None)) as state:
            if state.get(checkpoint_key(topic)):
                return
    must("the replica has a checkpoint", False)


def flip_a_bit(directory: Path, topic: int) -> None:
    """Of the checkpoint of partition 0. A second call repairs it."""
    with contextlib.closing(plyvel.DB(str(directory / "state"), compression=None)) as state:
        key = checkpoint_key(topic)
        value = state.get(key)
        must("the replica has a checkpoint", value)
        state.put(key, value[:-1] + bytes([value[-1] ^ 1]), sync=True)


def check_messages(waybill: CommandLine, topic: str) -> None:
    found = waybill.call("consume", topic, "--group", "reader", "--max", str(len(MESSAGES))).splitlines()
    must(f"{topic} has its messages", found == MESSAGES, found)


def a_single_node_serves_its_other_partitions(cluster: Cluster) -> None:
    topic = fill(cluster, 1)
    cluster.stop("1")
    flip_a_bit(cluster.data("1"), topic)
    cluster.start("1")
    check_messages(cluster, TOPICS[1])
    until("an alarm names the partition", lambda: "partition-offline" in cluster.try_call("alarms")[1])
    cluster.stop("1")
    flip_a_bit(cluster.data("1"), topic)
    cluster.start("1")
    check_messages(cluster, TOPICS[0])


def a_cluster_replaces_the_replica(cluster: Cluster) -> None:
    topic = fill(cluster, 3)
    stop_with_a_checkpoint(cluster, topic)
    flip_a_bit(cluster.data("1"), topic)
    cluster.call("publish", TOPICS[0], lines=["four"])  # so that the replica is out of sync
    cluster.start("1")
    cluster.await_in_sync()
    check_messages(cluster, TOPICS[0])
    until("the audit passes", lambda: cluster.audit()[0] == 0)


def main() -> None:
    binaries = parse_bin(__doc__)
    for case, nodes in (a_single_node_serves_its_other_partitions, 1), (a_cluster_replaces_the_replica, 3):
        say(case.__name__.replace("_", " "))
        flags = ["--partitions.checkpoint-interval=100ms"] if nodes > 1 else []  # for the follower
        with tempfile.TemporaryDirectory(prefix="waybill-checkpoint-") as work, \
                Cluster(binaries, Path(work), nodes, *flags) as cluster:
            case(cluster)


if __name__ == "__main__":
    main()
