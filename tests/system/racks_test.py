#!/usr/bin/env python3
"""`set-in-one-rack` is active while the in-sync replicas of a partition share a rack.

Example: tests/system/racks_test.py --bin build/release/apps
"""
import sys

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import until  # noqa: E402
from support.cluster import Cluster, work_folder  # noqa: E402

RACKS = {"1": "north", "2": "north", "3": "south"}


def check(cluster: Cluster) -> None:
    def is_active() -> bool:
        return any("set-in-one-rack" in line and "orders/0 are in rack north" in line
                   for line in cluster.try_call("alarms", "--json")[1].splitlines())

    cluster.call("topic", "create", "orders")
    cluster.stop("3")
    until("the alarm names the partition and the rack", is_active)
    cluster.call("publish", "orders", lines=["still confirmed"])
    cluster.start("3")
    until("it clears when the other rack is in sync", lambda: not is_active())
    cluster.call("partition", "move", "orders", "0", "--to", "1,2")
    until("replicas that are assigned to one rack raise it too", is_active)


def main() -> None:
    binaries = programs.parse_bin(__doc__)
    with work_folder() as work:
        cluster = Cluster(binaries, work, 3, "--node.replica-lag=500ms")
        for name, rack in RACKS.items():
            cluster.nodes[name].command.append(f"--node.rack={rack}")
        with cluster:
            check(cluster)


if __name__ == "__main__":
    main()
