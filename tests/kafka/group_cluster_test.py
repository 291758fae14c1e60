#!/usr/bin/python3
"""Kafka's groups keep their positions through a restore, failovers, and the loss of ZooKeeper's data."""
import argparse
import contextlib
import struct
import time
from pathlib import Path

from kafka.protocol.commit import OffsetCommitRequest, OffsetFetchRequest  # type: ignore[import]

from group_clients import Member, await_shares, committed, fill, listed_groups, outsider
from raw_client import RawClient
from support.checks import must, say, until
from support.cluster import work_folder
from support.kafka_brokers import Cluster, audit_passes, coordinator, create_topic, try_commit
from support.programs import Node
from support.zookeeper import ZOOKEEPER

GROUP = "night shift"  # not a Waybill name, so only its record knows it
LEADER_NOT_AVAILABLE, LOAD_IN_PROGRESS = 5, 14


def restore_from_the_future(binaries: Path, machine_faults: Path, work: Path) -> None:
    """The source's clock is a day ahead, and so are the fences of its commits."""
    (work / "clock").write_bytes(struct.pack("q", 86_400_000))
    node = Node.within(binaries, work, listeners=["kafka"])
    node.command[:0] = ["env", f"LD_PRELOAD={machine_faults}", f"WAYBILL_CLOCK_SHIFT={work / 'clock'}"]
    try:
        node.start()
        create_topic(node.kafka, "old")
        fill(node.kafka, "old")
        with Member(node.kafka, GROUP, "old") as member:
            member.commit(4)
            node.waybill.call("backup", "run", work / "backup")
        node.waybill.call("restore", work / "backup", "--into", work / "node-1")
    finally:
        node.kill_if_alive()


def check_awaits_adoption(address: str) -> None:
    with RawClient(address) as client:
        found = client.ask(OffsetFetchRequest[3](GROUP, [("old", [0])]))
        must("the consumer must ask again", found.error_code == LOAD_IN_PROGRESS, found)
        must("no empty topic takes the name", client.metadata("old").topics[0][0] == LEADER_NOT_AVAILABLE)


def await_brokers(address: str, count: int) -> None:
    def are_listed() -> bool:
        with contextlib.suppress(ConnectionError), RawClient(address) as client:
            return len(client.metadata().brokers) == count
        return False
    until(f"{address} lists {count} brokers", are_listed)


def no_node_resets_a_position_before_the_adoption(cluster: Cluster) -> None:
    """Only node 1 has the restored replicas."""
    for address in cluster.addresses("kafka").values():
        await_brokers(address, 3)
    end = time.monotonic() + 33  # for 30 s after its start, a node doubts every unknown topic

    def has_held_throughout() -> bool:
        is_last = time.monotonic() > end
        for address in cluster.addresses("kafka").values():
            check_awaits_adoption(address)
        return is_last
    until("the answers outlast the nodes' start", has_held_throughout)
    cluster.stop("1")
    await_brokers(cluster.nodes["2"].kafka, 2)
    check_awaits_adoption(cluster.nodes["2"].kafka)
    cluster.start("1")
    for address in cluster.addresses("kafka").values():
        await_brokers(address, 3)


def a_restored_group_continues(cluster: Cluster) -> None:
    cluster.call("cluster", "adopt", "--yes")
    group = until("the group is listed by its id", lambda: listed_groups(cluster.kafka).get(GROUP))
    must("it has no members", (group.state, group.protocol_type) == ("Empty", "consumer"))
    must("it has its position", committed(cluster.kafka, GROUP, "old") == [4])
    with outsider(cluster.kafka, GROUP) as client:
        until("it commits despite the clocks", lambda: try_commit(client, "old", [0], 6))
    must("the commit is stored", committed(cluster.kafka, GROUP, "old") == [6])


def members_outlive_coordinators(cluster: Cluster) -> None:
    create_topic(cluster.kafka, "orders", 3)
    fill(cluster.kafka, "orders", 3)
    with Member(cluster.kafka, GROUP, "orders") as one, Member(cluster.kafka, GROUP, "orders") as two:
        await_shares(3, one, two)
        revoked = one.revoked + two.revoked

        def commit(offset: int) -> None:
            one.commit(offset)
            two.commit(offset)
            must("there was no rebalance", one.revoked + two.revoked == revoked)

        def leaders_count_both() -> bool:
            return [part["consumers"] for each in cluster.objects("group", "list", "orders")
                    for part in each["partitions"]] == [2] * 3
        for offset, how in enumerate((cluster.kill, cluster.stop)):
            cluster.await_in_sync()
            owner = coordinator(cluster, GROUP)
            how(owner)
            commit(offset)
            cluster.start(owner)
        cluster.await_in_sync()
        until("every leader counts the members", leaders_count_both)
        say("ZooKeeper is away, and comes back empty")
        cluster.kill(ZOOKEEPER)
        commit(5)
        cluster.replace_zookeeper()
        with Member(cluster.kafka, GROUP, "orders") as three:  # it joins only once the record is back
            await_shares(3, one, two, three)
            must("no position is reset", until("it reads", lambda: three.poll().read)[0][1] == 5, three.read)
            for each in one, two, three:
                each.commit(7)
    must("commits are stored", committed(cluster.kafka, GROUP, "orders", 3) == [7] * 3)


def a_partition_without_a_leader_keeps_its_position(cluster: Cluster) -> None:
    cluster.call("topic", "create", "lone", "--partitions", "1", "--replicas", "1", "--allow-single-replica", "--keep", "1h")
    fill(cluster.kafka, "lone")
    with outsider(cluster.kafka, "patient") as client:
        until("it commits", lambda: try_commit(client, "lone", [0], 6))
    leader = cluster.leader("lone")
    cluster.kill(leader)
    with Member(cluster.kafka, "patient", "lone") as member, Member(cluster.kafka, "new", "lone") as new:
        until("both join while it has no leader", lambda: member.poll().assignments and new.poll().assignments)
        cluster.start(leader)
        await_shares(1, member)
        await_shares(1, new)
        must("it continues at its commit", until("it reads", lambda: member.poll().read)[0] == (0, 6), member.read)
        until("the partition gets the new group", lambda: len(cluster.objects("group", "list", "lone")) == 2)


def a_commit_that_fails_in_one_partition_fails_in_all(cluster: Cluster) -> None:
    cluster.call("topic", "create", "spread", "--partitions", "3", "--replicas", "1", "--allow-single-replica")
    leaders = {cluster.leader("spread", each) for each in range(3)}
    must("the topic has several leaders", len(leaders) > 1, leaders)
    with outsider(cluster.kafka, "partial") as consumer:
        until("it commits", lambda: try_commit(consumer, "spread", [0, 1, 2], 0))
    owner = coordinator(cluster, "partial")
    stopped = min(leaders - {owner})
    cluster.stop(stopped)
    with RawClient(cluster.nodes[owner].kafka) as client:
        found = client.ask(OffsetCommitRequest[2]("partial", -1, "", -1, [("spread", [(each, 0, "") for each in range(3)])]))
    must("librdkafka would repeat it", [code for _, code in found.topics[0][1]] == [LOAD_IN_PROGRESS] * 3, found)
    cluster.start(stopped)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    parser.add_argument("--machine-faults", type=Path, required=True, help="the library that shifts a clock")
    options = parser.parse_args()
    with work_folder() as work:
        restore_from_the_future(options.bin, options.machine_faults.resolve(), work)
        with Cluster(options.bin, work) as cluster:
            for case in (no_node_resets_a_position_before_the_adoption, a_restored_group_continues, members_outlive_coordinators,
                         a_partition_without_a_leader_keeps_its_position, a_commit_that_fails_in_one_partition_fails_in_all):
                say(case.__name__.replace("_", " "))
                case(cluster)
            cluster.await_in_sync()
            audit_passes(cluster)


if __name__ == "__main__":
    main()
