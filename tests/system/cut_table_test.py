#!/usr/bin/env python3
"""Segments of a journal are cut short under a node that has them open: nobody's work ends but that which lies there.

In a cluster the node is the leader. A group that is far behind wants what was cut: another member leads, the group gets
every message, and the damaged copy is filled again. On a node by itself that partition is offline by name, the process
lives, and another topic takes messages and delivers them.

Example: tests/system/cut_table_test.py --bin build/release/apps
"""
import os
import pathlib
import sys
import tempfile

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402

LINES = [f"{number:05} " + 1_000 * "." for number in range(5_000)]
SETTINGS = ["storage.generation-bytes=1MiB", "storage.tail-bytes-max=0"]


def fill(cli, *words):
    """A group has read it all, so its segments are open; another one has read nothing."""
    cli.call("topic", "create", "orders", *words)
    for group in ("ahead", "behind"):
        cli.call("group", "set", "orders", group)
    cli.call("publish", "orders", lines=LINES)
    cli.call("consume", "orders", "--group", "ahead", "--max", str(len(LINES)))


def cut_segments(directory):
    """Of the oldest generation; its table of contents stays."""
    segments = sorted((directory / "journal" / "000001" / "entries").iterdir())
    must("there are segments to cut", segments)
    for each in segments:
        os.truncate(each, 1_000)


def in_a_cluster(binaries):
    with a_cluster(binaries, 3, *(f"--{each}" for each in SETTINGS)) as cluster:
        def partition():
            return cluster.objects("partition", "describe", "orders", "0")[0]
        fill(cluster, "--replicas", "3", "--min-in-sync", "2")
        until("all three are in sync, and the preferred one leads: it stays so", lambda: len(partition()["in_sync"]) == 3
              and partition()["leader"] == partition()["replicas"][0])
        leader = partition()["leader"]
        cut_segments(cluster.data(leader))
        came = cluster.call("consume", "orders", "--group", "behind", "--max", str(len(LINES))).splitlines()
        must("the group gets every message", set(came) == set(LINES), len(came))
        until("the damaged copy is given up, and told of", lambda: "copy-renewed" in
              cluster.nodes[leader].log.read_text())
        until("it is whole again", lambda: len(partition()["in_sync"]) == 3
              and cluster.try_call("audit", "orders", "--deep")[0] == 0)
        cluster.stop(leader)
        cluster.start(leader)
        until("its node starts, with the cut segments still there", lambda: len(partition()["in_sync"]) == 3)
        say(f"the leader's segments were cut: {len(came)} messages came, and its copy was filled again")


def alone(binaries, work):
    port = programs.free_port()
    node = programs.Node(binaries, work / "data", port, work / "node.log", *(f"--{each}" for each in SETTINGS))
    cli = programs.CommandLine(binaries, port)
    node.start()
    try:
        fill(cli)
        cut_segments(work / "data")
        cli.try_call("--timeout", "2s", "consume", "orders", "--group", "behind", "--idle-exit", "1")
        until("an alarm names the partition",
              lambda: "partition-offline (orders/0)" in programs.in_one_line(cli.try_call("alarms")[1]))
        cli.call("topic", "create", "others")
        cli.call("publish", "others", lines=["one"])
        came = cli.call("consume", "others", "--group", "readers", "--max", "1").splitlines()
        must("another topic is served", came == ["one"], came)
        node.stop()
        say("a node by itself lives on without that partition")
    finally:
        node.kill_if_alive()


def main():
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-cut-table-") as directory:
        work = pathlib.Path(directory)
        in_a_cluster(binaries)
        alone(binaries, work)


if __name__ == "__main__":
    main()
