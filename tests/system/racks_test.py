#!/usr/bin/env python3
"""`set-in-one-rack` is active while the in-sync replicas of a partition share a rack.

Example: tests/system/racks_test.py --bin build/release/apps
"""
import pathlib
import shlex
import signal
import sys
import tempfile

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import until  # noqa: E402
from support.cluster_up import Cluster  # noqa: E402

WRAPPER = '#!/bin/sh\ncase "$2" in *3) rack=south ;; *) rack=north ;; esac\nexec {} "$@" --node.rack=$rack\n'


def check(cluster: Cluster) -> None:
    cli = cluster.cli

    def is_active() -> bool:
        return any("set-in-one-rack" in line and "orders/0 are in rack north" in line
                   for line in cli.try_call("alarms", "--json")[1].splitlines())

    cli.call("topic", "create", "orders")
    cluster.do("stop", "3")
    until("the alarm names the partition and the rack", is_active)
    cli.call("publish", "orders", lines=["still confirmed"])
    cluster.do("start", "3")
    until("it clears when the other rack is in sync", lambda: not is_active())
    cli.call("partition", "move", "orders", "0", "--to", "1,2")
    until("replicas that are assigned to one rack raise it too", is_active)


def main() -> None:
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-racks-") as directory:
        wrapper = pathlib.Path(directory) / "waybilld"
        wrapper.write_text(WRAPPER.format(shlex.quote(str((binaries / "waybilld" / "waybilld").resolve()))))
        wrapper.chmod(0o755)
        cluster = Cluster(binaries, wrapper.with_name("cluster"))
        try:
            cluster.up("--waybilld", wrapper, "--set", "node.replica-lag=500ms")
            check(cluster)
        finally:
            cluster.end_if_alive(signal.SIGTERM)


if __name__ == "__main__":
    main()
