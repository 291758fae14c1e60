#!/usr/bin/python3
"""The archives that releases have written restore whole. A restored directory and a standby have the version of their
source, so that neither finalizes an upgrade, nor undoes that.

With --previous, a build of 0.3.0 reads what this one has backed up and restored before `waybill cluster finalize`,
and is refused afterwards.

Example: tests/system/restored_version_test.py --bin build/release/apps
"""
import argparse
import pathlib
import shutil
import signal
import sys
import tempfile

sys.dont_write_bytecode = True
from finalize_test import await_whole  # noqa: E402
from release_samples import (CURRENT, PREVIOUS, RELEASES, Release, check_sample, consume_sample, format_of,  # noqa: E402
                             listeners_of, single_node, versions)
from restore_scene import now  # noqa: E402
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster_up import Cluster  # noqa: E402


def restore(binaries: pathlib.Path, archive: pathlib.Path, into: pathlib.Path, *options: str) -> pathlib.Path:
    programs.CommandLine(binaries, 1).call("restore", archive, "--into", into, *options)
    return into


def must_serve(binaries: pathlib.Path, data: pathlib.Path, expected: tuple[int, int], release: Release = PREVIOUS) -> None:
    with single_node(binaries, data) as (_, at):
        must(f"{data.name} has the version and format {expected}", versions(at.cli) == [expected], versions(at.cli))
        check_sample(at, release, "cluster")
        consume_sample(at, release)


def released_archive_restores_whole(binaries: pathlib.Path, release: Release, work: pathlib.Path) -> pathlib.Path:
    """@returns a copy of the archive, which is of the release's sample of a cluster"""
    archive = pathlib.Path(shutil.copytree(release.sample("archive"), work / f"archive-{release.format}"))
    cli, restored = programs.CommandLine(binaries, 1), work / f"released-{release.format}"
    cli.call("backup", "verify", archive, "--receipts", release.sample("cluster") / "receipts.txt")
    programs.run(programs.READER.with_name("read_archive.py"), archive)
    report = cli.objects("restore", archive, "--into", restored)[-1]
    must("the command tells the version", report["cluster_version"] == release.cluster_version, report)
    must_serve(binaries, restored, PREVIOUS.versions, release)
    say(f"the archive of {release.name} restores whole")
    return archive


def restored_cluster_is_not_finalized(binaries: pathlib.Path, archive: pathlib.Path, work: pathlib.Path) -> None:
    """Two of the three directories are restored, so that any two nodes that meet first include one."""
    cluster = Cluster(binaries, work / "cluster")
    for node in ("1", "2"):
        restore(binaries, archive, cluster.directory / f"node-{node}")
    try:
        cluster.up()
        cluster.cli.call("cluster", "adopt", "--yes")
        await_whole(cluster)
        expected = [PREVIOUS.versions, PREVIOUS.versions, (PREVIOUS.cluster_version, CURRENT.format)]
        until("the cluster has the archive's version", lambda: versions(cluster.cli) == expected,
              details=lambda: versions(cluster.cli))
        check_sample(listeners_of(cluster, "3"), PREVIOUS, "cluster")
        cluster.cli.call("cluster", "finalize")
        until("it can be finalized", lambda: versions(cluster.cli) == [CURRENT.versions] * 3)
        consume_sample(listeners_of(cluster, "3"), PREVIOUS)
    finally:
        cluster.end_if_alive(signal.SIGTERM)
    say("a restored cluster starts at its archive's version")


def backup_and_standby_follow_finalize(binaries: pathlib.Path, previous: pathlib.Path | None, archive: pathlib.Path,
                                       work: pathlib.Path) -> None:
    backups, standby = work / "backups", work / "standby"
    with single_node(binaries, restore(binaries, archive, work / "source")) as (node, at):
        def follow() -> None:
            at.cli.call("backup", "run", backups)
            at.cli.call("restore", "--from-cluster", f"127.0.0.1:{node.port}", "--into", standby)

        def archive_versions() -> set[int]:
            files = (each.read_bytes() for each in backups.glob("*/*"))
            return {each[15] for each in files if each.startswith(b"WAYBILL ARCH")}

        follow()
        must("the previous release can read the archive", archive_versions() == {1}, archive_versions())
        must("a standby has its source's format", format_of(standby) == PREVIOUS.format)
        if previous:
            must_serve(previous, shutil.copytree(standby, work / "older-standby"), PREVIOUS.versions)
            must_serve(previous, restore(previous, backups, work / "older-restored"), PREVIOUS.versions)
        before = now()
        at.cli.call("cluster", "finalize")
        follow()
        must("but not its later files", archive_versions() == {1, 2}, archive_versions())
        if previous:
            older = programs.CommandLine(previous, node.port)
            for words, command in (
                    ("too old", ("backup", "run", work / "refused")),
                    ("too old", ("restore", "--from-cluster", f"127.0.0.1:{node.port}", "--into", work / "refused-standby")),
                    ("newer release", ("restore", backups, "--into", work / "refused-restore"))):
                status, said = older.try_call(*map(str, command))
                must("the previous command is refused", status == 1 and words in programs.in_one_line(said), said)
    must_serve(binaries, standby, CURRENT.versions)
    must_serve(binaries, restore(binaries, backups, work / "after"), CURRENT.versions)
    must_serve(previous or binaries, restore(binaries, backups, work / "before", "--until", before), PREVIOUS.versions)
    say("a backup and a standby follow their source through finalize")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, required=True, help="the build's apps folder")
    parser.add_argument("--previous", type=pathlib.Path, help="the apps folder of a build of 0.3.0")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="waybill-restored-version-") as directory:
        work = pathlib.Path(directory)
        released_archive_restores_whole(options.bin, RELEASES["0.2.0"], work)
        archive = released_archive_restores_whole(options.bin, PREVIOUS, work)
        restored_cluster_is_not_finalized(options.bin, archive, work)
        backup_and_standby_follow_finalize(options.bin, options.previous, archive, work)


if __name__ == "__main__":
    main()
