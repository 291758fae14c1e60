#!/usr/bin/python3
"""A node is killed at each step of `waybill cluster finalize`. The version rises only at the last one, and no message
is lost. Nor does a node that has lost its disk together with ZooKeeper finalize the upgrade.

Example: tests/system/finalize_steps_test.py --bin build/release/apps
"""
import contextlib
import fcntl
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
from typing import Iterator

sys.dont_write_bytecode = True
from finalize_test import NODES, await_whole, start_sample  # noqa: E402
from release_samples import CURRENT, PREVIOUS, check_sample, format_of, listeners_of, versions  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster_up import Cluster  # noqa: E402
from support.programs import parse_bin  # noqa: E402

# The versions of a node whose directory has the new format, in a cluster that is not finalized.
MARKED = PREVIOUS.cluster_version, CURRENT.format


@contextlib.contextmanager
def unfinished_upgrade(binaries: pathlib.Path) -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory(prefix="waybill-finalize-") as directory:
        cluster = Cluster(binaries, pathlib.Path(directory) / "cluster")
        try:
            start_sample(cluster, PREVIOUS, binaries, "--set", "coordinator.session-timeout=20s")  # a pause does not end it
            await_whole(cluster)
            yield cluster
            until("every node has the new version", lambda: versions(cluster.cli) == [CURRENT.versions] * 3)
            await_whole(cluster)
            check_sample(listeners_of(cluster), PREVIOUS, "cluster")
        finally:
            cluster.end_if_alive(signal.SIGTERM)


@contextlib.contextmanager
def held_at_marking(cluster: Cluster) -> Iterator["subprocess.Popen[bytes]"]:
    """Runs the command at node 1, up to where nodes 1 and 3 are marked. Node 2 waits for a lease on its new FORMAT."""
    new_format = cluster.directory / "node-2" / "FORMAT.new"
    new_format.touch()
    signal.signal(signal.SIGIO, signal.SIG_IGN)
    with open(new_format) as leased:
        fcntl.fcntl(leased, fcntl.F_SETLEASE, fcntl.F_RDLCK)
        command = cluster.cli.begin("--server", cluster.servers[0], "cluster", "finalize", stdout=subprocess.DEVNULL)
        until("node 2 opens the file", lambda: fcntl.fcntl(leased, fcntl.F_GETLEASE) == fcntl.F_UNLCK)
        until("the others are marked", lambda: versions(cluster.cli) == [MARKED, PREVIOUS.versions, MARKED])
        yield command


def kill(cluster: Cluster, node: str) -> None:
    cluster.do("kill", node)
    cluster.running(node)


def older_directory_is_raised_no_further(cluster: Cluster) -> None:
    """As that of a node which was away while the upgrade before this one was finalized."""
    cluster.do("stop", "3")
    (cluster.directory / "node-3" / "FORMAT").write_text("waybill data directory, version 3\n")
    cluster.do("start", "3")
    until("it gets the format of its cluster's version", lambda: versions(cluster.cli) == [PREVIOUS.versions] * 3)
    await_whole(cluster)
    say("an older directory can still go back to its cluster's release")


def killed_during_the_audit(cluster: Cluster) -> None:
    cluster.do("pause", "3")
    status, said = cluster.cli.try_call("--server", cluster.servers[0], "--timeout", "1s", "cluster", "finalize")
    must("a replica that is not audited stops it", status == 1, said)
    kill(cluster, "3")
    await_whole(cluster)
    must("no node is marked", {format_of(cluster.directory / f"node-{each}") for each in NODES} == {PREVIOUS.format})
    say("killed during the audit: every node can still go back")


def killed_while_marking(cluster: Cluster) -> None:
    with held_at_marking(cluster) as command:
        listed = cluster.cli.call("node", "list")
        must("`node list` says which nodes cannot go back", "cannot be downgraded: 1, 3." in listed, listed)
        command.kill()
        command.wait()
        for node in ("1", "2"):
            cluster.do("kill", node)
        must("node 2 is not marked", format_of(cluster.directory / "node-2") == PREVIOUS.format)
    until("it marks itself, and the version stays", lambda: versions(cluster.cli) == [MARKED] * 3)
    say("killed while marking: the new features stay off")


def wiped_node_starts_first(cluster: Cluster) -> None:
    cli = cluster.cli
    await_whole(cluster)
    for name in (*NODES, "zookeeper"):
        cluster.do("stop", name)
    for lost in (cluster.directory / "node-3", cluster.directory / "zookeeper" / "data"):
        shutil.rmtree(lost)
        lost.mkdir()
    for name in ("zookeeper", "3"):
        cluster.do("start", name)
    until("node 3 has its session", lambda: cli.objects("node", "list")[0]["clients"])
    for name in ("1", "2"):
        cluster.do("start", name)
    until("all are there", lambda: [each["state"] for each in cli.objects("node", "list")] == ["up"] * 3)
    cli.call("cluster", "adopt", "--yes")
    await_whole(cluster)
    must("the upgrade is still unfinished", versions(cli) == [MARKED] * 3, versions(cli))
    say("a wiped node and an empty ZooKeeper finalize nothing")


def killed_before_it_hears_of_the_version(cluster: Cluster) -> None:
    with held_at_marking(cluster) as command:
        cluster.do("pause", "3")
    must("the command succeeds", command.wait() == 0)
    kill(cluster, "3")
    say("killed when the version is raised: it follows at its next start")


def main() -> None:
    binaries = parse_bin(__doc__)
    with unfinished_upgrade(binaries) as cluster:
        older_directory_is_raised_no_further(cluster)
        killed_during_the_audit(cluster)
        killed_while_marking(cluster)
        wiped_node_starts_first(cluster)
        cluster.cli.call("cluster", "finalize")
    with unfinished_upgrade(binaries) as cluster:
        killed_before_it_hears_of_the_version(cluster)


if __name__ == "__main__":
    main()
