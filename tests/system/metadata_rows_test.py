#!/usr/bin/python3
"""Every kind of metadata outlives a ZooKeeper that is rolled back, and one that is emptied. A cluster of one node
serves AMQP, and two empty nodes do not finalize an upgrade.

Example: tests/system/metadata_rows_test.py --bin build/release/apps
"""
import pathlib
import shutil
import signal
import sys
import tempfile
from typing import Any

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
from finalize_test import start_sample  # noqa: E402
from release_samples import CURRENT, PREVIOUS, channel_to, format_of, versions  # noqa: E402
from support import cluster_up, kafka_brokers  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster, a_cluster  # noqa: E402
from support.programs import CommandLine, parse_bin  # noqa: E402
from support.zookeeper import ZOOKEEPER  # noqa: E402

ORDERS = [f"order {number}" for number in range(100)]


def kafka_metadata(cluster: Cluster) -> Any:
    admin = kafka_brokers.confluent_kafka.admin.AdminClient({"bootstrap.servers": cluster.kafka, "log_level": 0})
    listed = admin.list_topics(timeout=60)
    return {"cluster": listed.cluster_id, "groups": sorted(each.id for each in admin.list_groups(timeout=60))}


def every_row(cluster: Cluster) -> dict[str, Any]:
    """What clients see of each row."""
    nodes = cluster.objects("node", "list")
    return {"topics": {each["topic"]: each["retention"]["age_ms"] for each in cluster.objects("topic", "list")
                       if not each["topic"].startswith("waybill.")},
            "trash": sorted(each["topic"] for each in cluster.objects("trash", "list")),
            "tokens": {each["user"]: [token["name"] for token in each["tokens"]] for each in cluster.objects("user", "list")},
            "version": {each["cluster_version"] for each in nodes if each["state"] == "up"},
            "nodes": {each["node"]: each["membership"] for each in nodes},
            "policies": sorted(each["policy"] for each in cluster.objects("amqp", "policy", "list")),
            "backups": sorted(each["name"] for each in cluster.objects("backup", "list")[0]["backups"]),
            "kafka": kafka_metadata(cluster)}


def write_earlier_state(cluster: Cluster, work: pathlib.Path) -> None:
    cluster.call("user", "add", "root", "--administer", "--token")
    cluster.call("user", "add", "anonymous", "--administer")
    cluster.call("user", "add", "shop", "--publish", "*")
    cluster.call("user", "token", "shop", "--name", "leaked")
    for topic in "orders", "deleted", "trashed", "recreated":
        cluster.call("topic", "create", topic, "--retain-age", "1h" if topic != "orders" else "3s")
    cluster.call("group", "set", "orders", "billing")
    cluster.call("publish", "trashed", lines=["kept in the trash"])
    cluster.call("amqp", "policy", "set", "withdrawn", "^none$", '{"max-length": 1}', "--yes")
    cluster.call("backup", "run", work / "archive", "--name", "forgotten")


def write_later_state(cluster: Cluster, work: pathlib.Path) -> None:
    cluster.call("user", "revoke", "shop", "leaked")
    cluster.call("topic", "set", "orders", "--retain-age", "0")
    cluster.call("publish", "orders", lines=ORDERS)
    for topic in "deleted", "trashed", "recreated":
        cluster.call("topic", "delete", topic, "--yes", *["--permanent"] * (topic != "trashed"))
    for topic in "recreated", "later":
        cluster.call("topic", "create", topic)
    cluster.call("amqp", "policy", "delete", "withdrawn", "--yes")
    cluster.call("amqp", "policy", "set", "added", "^none$", '{"max-length": 2}', "--yes")
    cluster.call("backup", "forget", "forgotten")
    cluster.call("backup", "run", work / "archive", "--name", "nightly")
    kafka_brokers.create_topic(cluster.kafka, "clicks")
    kafka_brokers.produce(cluster.kafka, "clicks", ["click"])
    kafka_brokers.take_and_commit(cluster.kafka, "readers", "clicks")
    cluster.call("node", "drain", "4")


def await_recovery(cluster: Cluster, wanted: dict[str, Any], adopts: bool = False) -> None:
    until("a change is recorded again", lambda: cluster.try_call("--timeout", "5s", "node", "unban", "9")[0] == 0)
    until("the nodes are in step", lambda: "unconfirmed" not in (said := cluster.try_call("alarms")[1]) and "-lost" not in said)
    if adopts:
        cluster.call("cluster", "adopt", "--yes")
    cluster.await_in_sync()
    until("every row is as it was", lambda: every_row(cluster) == wanted, 60, lambda: (every_row(cluster), wanted))


def every_row_outlives_zookeeper(binaries: pathlib.Path, work: pathlib.Path) -> None:
    with Cluster(binaries, work, 4, "--partitions.retention-interval=1s") as cluster:
        write_earlier_state(cluster, work)
        cluster.await_in_sync()
        cluster.zookeeper.back_up("earlier")
        write_later_state(cluster, work)
        cluster.await_in_sync()
        wanted = every_row(cluster)
        must("the later state has every row", wanted["tokens"]["shop"] == [] and wanted["backups"] == ["nightly"]
             and wanted["trash"] == ["trashed"] and "readers" in wanted["kafka"]["groups"]
             and wanted["policies"] == ["added"] and wanted["nodes"]["4"] == "draining", wanted)
        for name, data in ("rolled back", "earlier"), ("emptied", None):
            cluster.replace_zookeeper(data)
            await_recovery(cluster, wanted)
            say(f"running nodes restore every row of a ZooKeeper that is {name}")
        for name, data in ("rolled back", "earlier"), ("emptied", None):
            cluster.stop(*cluster.nodes)
            cluster.replace_zookeeper(data)
            cluster.start(*cluster.nodes)
            await_recovery(cluster, wanted, adopts=True)
            say(f"so do nodes that were down when it was {name}")
        consumed = cluster.call("consume", "orders", "--group", "billing", "--idle-exit", "2s").splitlines()
        must("the former retention has deleted nothing", consumed == ORDERS, len(consumed))
        cluster.call("trash", "restore", "trashed")


def one_node_serves_amqp(binaries: pathlib.Path, work: pathlib.Path) -> None:
    def routes() -> bool:
        try:
            with channel_to(cluster.addresses("amqp")["1"]) as channel:
                channel.queue_declare("jobs", durable=True)
                channel.queue_bind("jobs", "amq.direct", "job")
                channel.basic_publish("amq.direct", "job", "one", mandatory=True)
        except (pika.exceptions.NackError, pika.exceptions.AMQPConnectionError):
            return False
        return True

    with Cluster(binaries, work, 1) as cluster:
        until("a message to an exchange is confirmed", routes, 30)
        until("the cluster is healthy", lambda: cluster.try_call("cluster", "status")[0] == 0)
    say("a cluster of one node serves AMQP")


def policies(cluster: CommandLine) -> dict[str, Any]:
    return {each["policy"]: each["definition"] for each in cluster.objects("amqp", "policy", "list")}


def change_policies_between_standbys(source: CommandLine, site: Cluster) -> dict[str, Any]:
    """The newer standby never sees the deleted policy. @returns the last policies"""
    def set_limit(policy: str, limit: int) -> None:
        source.call("amqp", "policy", "set", policy, "^none$", f'{{"max-length": {limit}}}', "--yes")

    def update_standby(node: str) -> None:
        source.call("restore", "--from-cluster", source.environment["WAYBILL_SERVERS"], "--into", site.data(node))

    for name in "kept", "changed", "deleted":
        set_limit(name, 2)
    update_standby("1")
    source.call("amqp", "policy", "delete", "deleted", "--yes")
    set_limit("changed", 1000)
    update_standby("2")
    return policies(source)


def take_over(site: Cluster, newest: dict[str, Any]) -> None:
    """The outdated standby starts first."""
    try:
        site.start(ZOOKEEPER, "1")
        site.start()
        site.await_answers()
        site.call("cluster", "adopt", "--yes")
        until("the policies are the newer standby's", lambda: policies(site) == newest, details=lambda: policies(site))
        until("the cluster is healthy", lambda: site.try_call("cluster", "status")[0] == 0,
              details=lambda: site.try_call("cluster", "status")[1])
        must("the policies are still the newer standby's", policies(site) == newest, policies(site))
    finally:
        site.kill()


def an_outdated_standby_revives_no_policy(binaries: pathlib.Path, work: pathlib.Path) -> None:
    site = Cluster(binaries, work)
    with a_cluster(binaries) as source:
        source.call("topic", "create", "orders")
        newest = change_policies_between_standbys(source, site)
    take_over(site, newest)
    say("an outdated standby revives no policy")


def empty_nodes_finalize_nothing(binaries: pathlib.Path, work: pathlib.Path) -> None:
    release, cluster = PREVIOUS, cluster_up.Cluster(binaries, work / "cluster")
    try:
        start_sample(cluster, release, binaries)
        for name in "1", "2", "3", ZOOKEEPER:
            cluster.do("stop", name)
        for lost in "node-2", "node-3", "zookeeper/data":
            shutil.rmtree(cluster.directory / lost)
            (cluster.directory / lost).mkdir()
        for name in ZOOKEEPER, "2", "3":
            cluster.do("start", name)
        until("they take themselves for a new cluster", lambda: versions(cluster.cli) == [CURRENT.versions] * 2)
        cluster.do("start", "1")
        until("all nodes have the older version",
              lambda: [version for version, _ in versions(cluster.cli)] == [release.cluster_version] * 3, 30)
        must("the node with data can still go back", format_of(cluster.directory / "node-1") == release.versions[1])
    finally:
        cluster.end_if_alive(signal.SIGTERM)
    say("empty nodes finalize nothing")


def main() -> None:
    binaries = parse_bin(__doc__)
    for scene in (every_row_outlives_zookeeper, one_node_serves_amqp, an_outdated_standby_revives_no_policy,
                  empty_nodes_finalize_nothing):
        with tempfile.TemporaryDirectory(prefix="waybill-metadata-") as folder:
            scene(binaries, pathlib.Path(folder))


if __name__ == "__main__":
    main()
