#!/usr/bin/python3
"""After many updates, a compacted topic has the right table and little else: also on a new replica, and after a restore."""
import argparse
import shutil
import sys
from pathlib import Path

sys.dont_write_bytecode = True
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster, a_cluster  # noqa: E402
from support.costs import status_mb  # noqa: E402
from support.programs import Node, read_directory, try_run  # noqa: E402
from support.updates import VALUE_BYTES, Table, read_table, write_updates  # noqa: E402

TOPIC, MIB, MEMORY_MIB = "table", 1 << 20, 512


def must_have(where: str, address: str, expected: Table) -> None:
    table, records = read_table(address, TOPIC)
    must(f"the table is right {where}", table == expected, len(table.items() ^ expected.items()))
    say(f"the table is right {where}: {len(table):,} keys from {records:,} records")


def check_size(cluster: Cluster, node: str, live: int, generation: int) -> None:
    def used() -> int:
        return int(try_run("du", "-sB1", cluster.data(node))[1].splitlines()[-1].split()[0])
    limit = 3 * live + 2 * generation
    until(f"the disk has less than {limit // MIB} MiB", lambda: used() < limit, timeout=max(120, live / MIB * 6),
          details=lambda: (used() // MIB, cluster.call("topic", "describe", TOPIC)))
    peak = status_mb(cluster.pids()[node], "VmHWM")
    say(f"{live // MIB} MiB are live, and the disk has {used() // MIB} of {limit // MIB}; the memory's peak was {peak:.0f} MB")
    must("the memory stays within its bound", peak < MEMORY_MIB)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    parser.add_argument("--updates", type=int, default=300_000)
    parser.add_argument("--keys", type=int, default=40_000)
    parser.add_argument("--generation-mib", type=int, default=4)
    options = parser.parse_args()
    with a_cluster(options.bin, 3, f"--storage.generation-bytes={options.generation_mib}MiB",
                   f"--memory.bytes-max={MEMORY_MIB}MiB", "--storage.history-bytes=0") as cluster:
        cluster.call("topic", "create", TOPIC, "--compact", "--replicas=1", "--allow-single-replica")
        first = cluster.leader(TOPIC)
        expected = write_updates(cluster.kafka, TOPIC, options.updates, options.keys)
        check_size(cluster, first, len(expected) * VALUE_BYTES, options.generation_mib * MIB)
        must_have("at first", cluster.kafka, expected)

        cluster.call("topic", "set", TOPIC, "--replicas=2")
        until("the new replica is in sync", lambda: len(cluster.partitions()[TOPIC, 0]["in_sync"]) == 2)
        cluster.call("audit", "--deep")
        cluster.call("backup", "run", cluster.work / "archive")
        cluster.stop(first)
        must_have("on a new replica", cluster.kafka, expected)
        status, _, faults = read_directory(shutil.copytree(cluster.data(first), cluster.work / "read"))
        must("the second reader finds no fault", status == 0, faults)

        cluster.call("restore", cluster.work / "archive", "--into", cluster.work / "restored" / "data")
        with Node.within(options.bin, cluster.work / "restored", listeners=["kafka"]) as restored:
            must_have("after a restore", restored.kafka, expected)
            restored.waybill.call("audit", "--deep")


if __name__ == "__main__":
    main()
