#!/usr/bin/python3
"""Data from before cluster version 11 opens whole through the offline migration, which turns nothing on that deletes.
A cluster that still runs at such a version is refused, and stays as it was.

With --previous, a build of 0.3.0 runs that cluster, and opens what was migrated.

Example: tests/system/migration_test.py --bin build/release/apps
"""
import argparse
import contextlib
import itertools
import json
import pathlib
import shutil
import signal
import sys
from collections.abc import Iterator
from typing import Any

sys.dont_write_bytecode = True
import metadata_rows_test  # noqa: E402
from release_samples import (CURRENT, PREVIOUS, RELEASES, TABLE, UNFINALIZED, Listeners, Release, channel_to,  # noqa: E402
                             check_sample, consume_sample, format_of, removed_by_compaction, single_node, values_in, versions)
from restore_scene import now  # noqa: E402
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster, work_folder  # noqa: E402
from support.zookeeper import ZOOKEEPER  # noqa: E402

EAGER = "--partitions.retention-interval=100ms"
FLAGS = ("--storage.disk-free-min=0", EAGER)
OLDER = (RELEASES["0.1.0"], RELEASES["0.2.0"])
OLDER_NODE = {"process": 1, "actors": "127.0.0.1:1", "clients": "127.0.0.1:1", "rack": "", "started": 0, "protocol": 10}


def copy_single(release: Release, to: pathlib.Path) -> pathlib.Path:
    return pathlib.Path(shutil.copytree(release.sample("single") / "node", to))


@contextlib.contextmanager
def stopped_cluster(binaries: pathlib.Path, release: Release) -> Iterator[Cluster]:
    """The release's sample, of which only ZooKeeper runs. Its data is also the backup `sample`."""
    with work_folder() as work:
        cluster, sample = Cluster(binaries, work, 3, *FLAGS), release.sample("cluster")
        for copy in cluster.zookeeper.data, cluster.zookeeper.home / "sample":
            shutil.copytree(sample / "zookeeper", copy)
        cluster.zookeeper.secret_file.write_text((sample / "zookeeper.secret").read_text())
        for name in cluster.nodes:
            shutil.copytree(sample / f"node-{name}", cluster.data(name))
        try:
            cluster.start(ZOOKEEPER)
            until("ZooKeeper serves", cluster.zookeeper.is_serving)
            yield cluster
        finally:
            cluster.kill()


def start(cluster: Cluster) -> Listeners:
    cluster.start()
    cluster.await_answers()
    cluster.await_in_sync()
    return Listeners(cluster, cluster.addresses("amqp")["1"], cluster.kafka)


def refusal_of(cluster: Cluster, name: str, advice: str = "to release 0.3.0") -> str:
    """@returns the log of a node that must not start"""
    node = cluster.nodes[name]
    node.log.write_text("")
    node.launch()
    status, said = node.await_end(), node.log.read_text()
    must("it is refused, with the way forward", status == 1 and advice in said, said)
    return said


def table_is_whole(at: Listeners) -> None:
    topic = at.cli.objects("topic", "describe", "table")[0]
    must("compaction is off", topic["kafka_configs"]["cleanup.policy"] == "delete", topic)
    must("and so is the limit that it had suspended",
         "retention.ms" not in topic["kafka_configs"] and not topic["retention"]["age_ms"], topic)
    must("every value is there", (values := values_in(at, "table")) == TABLE, values)


def table_shrinks_on_request(at: Listeners) -> None:
    at.cli.call("topic", "set", "table", "--compact")
    until("the topic shrinks once somebody asks", lambda: removed_by_compaction(at.cli, "table") == len(TABLE) - 1)


def is_finalized_and_served(at: Listeners, release: Release, kind: str) -> None:
    count = len(versions(at.cli))
    until("it is at version 11", lambda: versions(at.cli) == [PREVIOUS.versions] * count, details=lambda: versions(at.cli))
    check_sample(at, release, kind)
    at.cli.call("cluster", "finalize")
    until("it can be finalized", lambda: versions(at.cli) == [CURRENT.versions] * count)
    check_sample(at, release, kind)
    consume_sample(at, release)


def samples_open_whole(binaries: pathlib.Path, previous: pathlib.Path | None, work: pathlib.Path) -> None:
    for release in OLDER:
        data = copy_single(release, work / release.name)
        for build in (binaries, previous) if previous else ():
            with single_node(build, data) as (_, at):
                check_sample(at, release, "single")
        with single_node(binaries, data) as (node, at):
            is_finalized_and_served(at, release, "single")
            node.stop()
        must("the log tells of the migration once", node.log.read_text().count("was migrated") == 1, node.log.read_text())
        status, _, faults = programs.read_directory(data)
        must("the second reader finds no fault", status == 0, faults)
        with stopped_cluster(binaries, release) as cluster:
            is_finalized_and_served(start(cluster), release, "cluster")
        say(f"a node and a cluster of {release.name} open whole")


def a_killed_migration_continues(binaries: pathlib.Path, work: pathlib.Path) -> None:
    killer = binaries.resolve().parent / "tests" / "system" / "libwaybill-kill-at-step.so"
    for step in itertools.count(1):
        data = copy_single(UNFINALIZED, work / f"killed-{step}")
        killed = programs.Node(binaries, data, programs.free_port(), data.with_suffix(".log"), *FLAGS)
        killed.environment = {"LD_PRELOAD": str(killer), "WAYBILL_KILL_AT_STEP": str(step)}
        killed.launch()
        must(f"it is killed at step {step}", killed.await_end() == -signal.SIGKILL, killed.log.read_text())
        was_done = "was migrated" in killed.log.read_text()
        with single_node(binaries, data, EAGER) as (_, at):
            must("it is at version 11", versions(at.cli) == [PREVIOUS.versions], versions(at.cli))
            table_is_whole(at)
            if was_done:
                table_shrinks_on_request(at)
                break
    must("the log names the topic", "waybill topic set table --compact" in killed.log.read_text(), killed.log.read_text())
    say(f"a migration that is killed at any of {step} steps leaves compaction off")


def a_restore_is_migrated(binaries: pathlib.Path, work: pathlib.Path) -> None:
    archive, restored = shutil.copytree(UNFINALIZED.sample("archive"), work / "archive"), work / "restored"
    said = programs.in_one_line(programs.run(binaries / "waybill" / "waybill", "restore", archive, "--into", restored))
    must("the command names the topic", "waybill topic set table --compact" in said, said)
    with single_node(binaries, restored, EAGER) as (_, at):
        must("it is at version 11", versions(at.cli) == [PREVIOUS.versions], versions(at.cli))
        table_is_whole(at)
    say("so does a restore of an older archive")


def a_restore_across_the_migration_compacts_nothing(cluster: Cluster) -> None:
    """The new topic gives the directory the later format, and the table's record is still the older catalog's."""
    archive, restored = shutil.copytree(UNFINALIZED.sample("archive"), cluster.work / "archive"), cluster.work / "restored"
    cluster.call("topic", "create", "later")
    cluster.call("publish", "later", lines=["new"])
    moment = now()
    cluster.call("backup", "run", archive, "--name", "sample")
    cluster.call("backup", "forget", "sample")
    cluster.call("restore", archive, "--into", restored, "--until", moment)
    must("the node will not migrate it", format_of(restored) == PREVIOUS.format)
    with single_node(cluster.binaries, restored, EAGER) as (_, at):
        table_is_whole(at)
    say("a restore from a backup that spans the migration compacts nothing")


def policies_are_converted_on_request(binaries: pathlib.Path, work: pathlib.Path) -> None:
    with single_node(binaries, copy_single(UNFINALIZED, work / "policies")) as (_, at), channel_to(at.amqp) as channel:
        def policies() -> list[str | None]:
            found = {each["name"]: each["policy"] for each in at.cli.objects("amqp", "queues")}
            return [found[each] or None for each in ("retry", "orders.parked", "events")]

        def waiting() -> int:
            return int(channel.queue_declare("retry", passive=True).method.message_count)

        planned = at.cli.objects("cluster", "finalize", "--dry-run")[0]
        changes = [(each["name"], each["policy_after"], each["can_delete_more"]) for each in planned["policy_changes"]]
        must("the dry run lists what changes", changes == [("orders.parked", "", False), ("retry", "bounded", True)], planned)
        must("and what cannot", [each["policy"] for each in planned["unconverted_policies"]] == ["odd"], planned)
        status, said = at.cli.try_call("cluster", "finalize")
        must("it asks first", status != 0 and "queue retry" in said and "--yes" in said, said)
        must("until then all is as it was", versions(at.cli) == [PREVIOUS.versions] and waiting() == 3
             and policies() == ["mirrored", "expiring", "odd"], policies())
        at.cli.call("cluster", "finalize", "--yes")
        must("the policies have RabbitMQ's rules", policies() == ["bounded", None, "odd"], policies())
        until("the limit holds", lambda: waiting() == 1)
        must("nothing is left to do", at.cli.objects("cluster", "finalize")[0]["converted_policies"] == 0)
        table_is_whole(at)
    say("stored policies change their meaning at finalize, after a question")


def migrated_state(cluster: Cluster) -> Any:
    return format_of(cluster.data("1")), cluster.zookeeper.get("cluster/version"), cluster.zookeeper.get("topics/table")


def a_running_cluster_is_refused(cluster: Cluster) -> None:
    before = migrated_state(cluster)
    cluster.zookeeper.create("nodes/2", json.dumps(OLDER_NODE))
    must("the refusal names the node", "node 2 runs at cluster version 10" in refusal_of(cluster, "1"))
    cluster.zookeeper.remove("nodes/2")
    for reserved in "topics/waybill.transactions", "topics/waybill.trash.7":
        cluster.zookeeper.create(reserved, cluster.zookeeper.get("topics/orders"))
        refusal_of(cluster, "1", "copy the topic to another name")
        cluster.zookeeper.remove(reserved)
    cluster.wipe("3")
    must("an empty node is refused too", "the cluster has cluster version 10" in refusal_of(cluster, "3"))
    must("nothing has changed", migrated_state(cluster) == before, (before, migrated_state(cluster)))
    say("an older cluster is refused")


def compaction_stays_off_whatever_zookeeper_loses(cluster: Cluster) -> None:
    for name, data in ("rolled back to before the migration", "sample"), ("emptied", None):
        cluster.stop(*cluster.nodes)
        cluster.replace_zookeeper(data)
        cluster.start()
        cluster.await_answers()
        until("the nodes are in step", lambda: cluster.try_call("--timeout", "5s", "node", "unban", "9")[0] == 0
              and "unconfirmed" not in (said := cluster.try_call("alarms")[1]) and "-lost" not in said)
        cluster.call("cluster", "adopt", "--yes")
        at = start(cluster)
        until("ZooKeeper's record is migrated", lambda: '"cleanup.policy":"delete"' in cluster.zookeeper.get("topics/table"))
        table_is_whole(at)
        must("the version stays", [version for version, _ in versions(cluster)] == [PREVIOUS.cluster_version] * 3)
        say(f"compaction stays off with a ZooKeeper that is {name}")
    check_sample(at, UNFINALIZED, "cluster")
    table_shrinks_on_request(at)


def a_reserved_name_is_refused(binaries: pathlib.Path, previous: pathlib.Path, work: pathlib.Path) -> None:
    data = copy_single(UNFINALIZED, work / "reserved")
    with single_node(previous, data) as (_, at):
        at.cli.call("topic", "create", "waybill.transactions")
    status, said = programs.try_run(binaries / "waybilld" / "waybilld", f"--node.data-dir={data}", "--http.listen=",
                                    f"--net.listen=127.0.0.1:{programs.free_port()}")
    must("a user's topic is not taken over", status == 1 and "copy the topic to another name" in said, said)
    with single_node(previous, data) as (_, at):
        at.cli.call("topic", "delete", "waybill.transactions", "--yes")
    with single_node(binaries, data) as (_, at):
        check_sample(at, UNFINALIZED, "single")
    say("a topic with a reserved name stops the migration until it is gone")


def the_previous_release_goes_on(binaries: pathlib.Path, previous: pathlib.Path, work: pathlib.Path) -> None:
    with stopped_cluster(previous, UNFINALIZED) as cluster:
        at, newer = start(cluster), programs.CommandLine(binaries, 1)
        newer.environment = cluster.environment
        for words in ("cluster", "finalize", "--yes"), ("topic", "purge", "orders", "--yes", "--json"):
            status, said = newer.try_call(*words)
            must("the new command promises nothing there", status == 1 and "release 0.3.0" in programs.in_one_line(said), said)
        node = cluster.nodes["1"]
        cluster.stop("1")
        program, node.command[0] = node.command[0], binaries.resolve() / "waybilld" / "waybilld"
        refusal_of(cluster, "1")
        node.command[0] = program
        start(cluster)
        must("the cluster is as it was", versions(cluster) == [UNFINALIZED.versions] * 3, versions(cluster))
        check_sample(at, UNFINALIZED, "cluster")
        say("a running cluster of version 10 refuses the new release, and goes on")
        site = Cluster(binaries, work)
        newest = metadata_rows_test.change_policies_between_standbys(cluster, site)
    metadata_rows_test.take_over(site, newest)
    say("its standbys take over, and the outdated one revives no policy")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, required=True, help="the build's apps folder")
    parser.add_argument("--previous", type=pathlib.Path, help="the apps folder of a build of 0.3.0")
    options = parser.parse_args()
    with work_folder() as work:
        samples_open_whole(options.bin, options.previous, work)
        a_killed_migration_continues(options.bin, work)
        a_restore_is_migrated(options.bin, work)
        policies_are_converted_on_request(options.bin, work)
        if options.previous:
            a_reserved_name_is_refused(options.bin, options.previous, work)
            the_previous_release_goes_on(options.bin, options.previous, work)
    with stopped_cluster(options.bin, UNFINALIZED) as cluster:
        a_running_cluster_is_refused(cluster)
        cluster.start("1", "2")
        table_is_whole(start(cluster))
        a_restore_across_the_migration_compacts_nothing(cluster)
        compaction_stays_off_whatever_zookeeper_loses(cluster)


if __name__ == "__main__":
    main()
