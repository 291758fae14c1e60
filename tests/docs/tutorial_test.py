#!/usr/bin/env python3
"""Follows docs/tutorial.md on a cluster: each command must succeed, and print what the page shows.

Example: tests/docs/tutorial_test.py --bin build/release/apps
"""
import os
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
ROOT = Path(__file__).resolve().parents[2]
from support.checks import must, say, until  # noqa: E402
from support.cluster_up import Cluster  # noqa: E402
from support.programs import parse_bin  # noqa: E402
from support.transcript import matches, steps  # noqa: E402

PAGE = ROOT / "docs" / "tutorial.md"
KILL = "waybill cluster kill 1"
ATTEMPTS_FAILED = 3  # the exit status of `consume`


def leader_of_orders(cluster: Cluster) -> str:
    def are_in_sync() -> bool:
        return all(each["state"] == "leading" and len(each["in_sync"]) == len(each["replicas"])
                   for each in cluster.cli.objects("partition", "list"))
    until("all replicas are in sync", are_in_sync)
    return str(cluster.cli.objects("topic", "describe", "orders")[0]["partitions"][0]["leader"])


def follow(cluster: Cluster, work: Path) -> None:
    environment = cluster.cli.environment | {"PATH": f"{cluster.cli.program.parent}{os.pathsep}{os.environ['PATH']}"}
    for command, shown in steps(PAGE):
        if command == KILL:
            command = f"waybill cluster kill {leader_of_orders(cluster)} --dir {cluster.directory}"
        say(f"$ {command}")
        done = subprocess.run(["bash", "-o", "pipefail", "-c", command], cwd=work, env=environment, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=120)
        expected = ATTEMPTS_FAILED if "--exec" in command else 0
        must(f"it exits with {expected}", done.returncode == expected, f"{done.returncode}: {done.stdout}{done.stderr}")
        must(f"it prints:\n{shown}", matches(shown, done.stdout), done.stdout)


def main() -> None:
    binaries = parse_bin(__doc__).resolve()
    must("the page kills a node", KILL in dict(steps(PAGE)))
    with tempfile.TemporaryDirectory(prefix="waybill-tutorial-") as directory:
        cluster = Cluster(binaries, Path(directory) / "cluster")
        try:
            cluster.up()
            follow(cluster, Path(directory))
        finally:
            cluster.end_if_alive(signal.SIGTERM)


if __name__ == "__main__":
    main()
