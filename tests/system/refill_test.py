#!/usr/bin/python3
"""A backlog that a follower's disk could not hold goes to the trash, which gives way so that the follower is refilled.

Example: tests/system/refill_test.py --bin build/release/apps
"""
import base64
import os
import sys

sys.dont_write_bytecode = True
from support.checks import must, until  # noqa: E402
from support.cluster import Cluster, work_folder  # noqa: E402
from support.programs import parse_bin  # noqa: E402

# MiB. After the refill the follower is neither short of space nor over trash.bytes-max, or it would evict the rest itself.
DISK_FREE_MIN, ROOM, BACKLOG = 8, 64, 96
FLAGS = (f"--storage.disk-free-min={DISK_FREE_MIN}MiB", "--storage.write-buffer-bytes=2MiB", "--storage.generation-bytes=16MiB",
         "--partitions.checkpoint-interval=200ms", "--partitions.retention-interval=200ms",
         f"--trash.bytes-max={2 * BACKLOG}MiB")
PER_MIB = 16  # messages


def publish_backlog(cluster: Cluster) -> None:
    for _ in range(BACKLOG // 4):
        cluster.call("publish", "orders", lines=[base64.b64encode(os.urandom(48 << 10)).decode() for _ in range(4 * PER_MIB)])


def main() -> None:
    with work_folder() as work:
        cluster = Cluster(parse_bin(__doc__), work, 3, *FLAGS)
        cluster.preload_faults()
        with cluster:
            cluster.call("topic", "create", "orders")
            cluster.call("group", "set", "orders", "billing")
            leader = cluster.leader("orders")
            follower = next(name for name in cluster.nodes if name != leader)
            cluster.limit_disk(follower, (DISK_FREE_MIN + ROOM) << 20)
            publish_backlog(cluster)
            until("the follower leaves the in-sync set", lambda: len(cluster.partitions()["orders", 0]["in_sync"]) == 2)

            cluster.call("topic", "set", "orders", "--retain-bytes", "1MiB")
            cluster.await_in_sync()
            log = "".join(node.log.read_text() for name, node in cluster.nodes.items() if name != follower)
            must("the leader reports the eviction", "trash-evicted" in log and f"the refill of node {follower}" in log)
            must("the newest discarded messages stay in the trash", cluster.objects("trash", "list", "orders"))
            must("the books balance", cluster.audit()[0] == 0)


if __name__ == "__main__":
    main()
