#!/usr/bin/python3
"""Kafka's groups may be large and many, their limits are reported, and an offline partition stops no other."""
import argparse
import collections
import contextlib
import functools
import resource
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import kafka  # type: ignore[import]
from kafka.protocol.admin import CreateTopicsRequest  # type: ignore[import]

from group_clients import fill
from starting import Cluster, own_cluster, run_each, start_brokers
from support.checks import must, say, until
from support.kafka_brokers import audit_passes, consumer, create_topic, kafka_node, read_partition, take, try_commit
from support.programs import Node
from wire_client import (ASSIGNMENT, DELETE_GROUPS, DESCRIBE_GROUPS, HEARTBEAT, LEAVE_GROUP, LIST_GROUPS, OFFSET_FETCH,
                         SYNC_GROUP, Codec, WireClient, WireMember)

RECORDS = "kafka/groups"
NO_DELAY = "--kafka.rebalance-delay=1ms"
POLICY_VIOLATION, GROUP_MAX_SIZE_REACHED = 44, 81


def join_together(members: list[WireMember]) -> Any:
    """The first holds the rebalance open until the coordinator knows all. @returns the leader's response"""
    first, *others = members
    must("the first member joins", first.join_alone() == 0)
    for each in others:
        each.send_join()
    known: list[int] = []

    def are_known() -> bool:
        known[:] = [len(first.call(DESCRIBE_GROUPS, 0, groups=[first.identity["group"]]).groups[0].members)]
        return known == [len(members)]
    until("the coordinator knows all members", are_known, details=lambda: known)
    first.send_join()
    answers = [each.receive_join() for each in members]
    outcomes = collections.Counter((each.error, each.generation) for each in answers)
    must("all join one generation", len(outcomes) == 1 and answers[0].error == 0, outcomes)
    return next(each for each in answers if each.member == each.leader)


def a_large_group_has_a_small_record_and_outlives_its_coordinator(binaries: Path) -> None:
    topics = [f"warehouse.public.stock_table_{number:04}" for number in range(300)]
    places = [(topic, partition) for topic in topics for partition in range(4)]
    with own_cluster(binaries, 1, NO_DELAY, "--coordinator.session-timeout=10s") as cluster, contextlib.ExitStack() as cleanup:
        with WireClient(cluster.kafka) as client:
            found = client.ask(CreateTopicsRequest[3]([(each, 4, -1, [], []) for each in topics], 120_000, False))
        must("the topics are created", not any(each[1] for each in found.topic_errors), found.topic_errors[:3])
        cluster.leader(topics[-1])
        members = [cleanup.enter_context(WireMember(cluster.kafka, "sink", topics)) for _ in range(1000)]
        leader = join_together(members)
        must("the leader gets every subscription", [each.metadata for each in leader.members] == [members[0].subscription] * 1000)
        shares = {each.member: Codec().write(ASSIGNMENT, {"topics": [
            {"name": topic, "partitions": [partition]} for topic, partition in places[number::1000]]})
            for number, each in enumerate(leader.members)}
        assignment = [{"member": member, "share": share} for member, share in shares.items()]
        for each in members:
            each.send_request(SYNC_GROUP, 0, **each.identity, shares=assignment * (each.identity["member"] == leader.member))
        for each in members:
            found = each.receive(SYNC_GROUP, 0)
            must("each member gets its share", (found.error, found.share) == (0, shares[each.identity["member"]]), found)
        size = sum(map(cluster.zookeeper.size, cluster.zookeeper.children(RECORDS)))
        say(f"  the record has {size} bytes")
        must("the record has at most 64 KiB besides its topics", 0 < size <= (64 << 10) + sum(len(each) + 1 for each in topics))
        cleanup.close()
        cluster.stop("1")
        start_brokers(cluster)
        with WireClient(cluster.kafka) as client:
            codes = collections.Counter(client.call_coordinator(HEARTBEAT, 0, **each.identity).error for each in members)
        must("after a restart, all are still members of that generation", list(codes) == [0], codes)


def use_once(address: str, numbers: range) -> None:
    """Group N commits offset N % 10. Every tenth has had a member."""
    with WireClient(address) as client:
        for number in numbers:
            if number % 10 == 5:
                with WireMember(address, f"cache-{number}", ["prices"]) as member:
                    must(f"a member joins group {number}", (code := member.join_alone()) == 0, code)
                    must("it leaves", member.call_coordinator(LEAVE_GROUP, 0, **member.identity).error == 0)
            must(f"group {number} commits", (code := client.commit(f"cache-{number}", "prices", number % 10)) == 0, code)


def check_all_offsets_at_once(address: str, numbers: range) -> None:
    """As a lag exporter asks."""
    with contextlib.ExitStack() as cleanup:
        clients = {number: cleanup.enter_context(WireClient(address)) for number in numbers}
        for number, client in clients.items():
            client.send_request(OFFSET_FETCH, 5, group=f"cache-{number}", topics=None)
        for number, client in clients.items():
            found = client.receive(OFFSET_FETCH, 5)
            offsets = [(topic.name, each.offset) for topic in found.topics for each in topic.partitions]
            must("each request for all topics gets its offsets", (found.error, offsets) == (0, [("prices", number % 10)]), found)


def check_idle_groups(cluster: Cluster, numbers: range, new: str) -> None:
    with contextlib.closing(consumer(cluster.kafka, f"kafka-{new}")) as reader:
        reader.subscribe(["prices"])
        take(reader, 10)
        until("a new Kafka group commits", lambda: try_commit(reader, "prices", [0], 10))
    read = cluster.call("consume", "prices", "--group", f"native-{new}", "--max", "10").split()
    must("a new native group reads", read == [str(each) for each in range(10)], read)
    with WireClient(cluster.kafka) as client:
        for number in numbers[::7]:
            found = client.position(f"cache-{number}", "prices")
            must(f"group {number} has its position", found.offset == number % 10, found)
        listed = {each.group for each in client.call_coordinator(LIST_GROUPS, 0).groups if each.group.startswith("cache-")}
    wrong = listed ^ {f"cache-{each}" for each in numbers}
    must("ListGroups has the idle groups", not wrong, (len(wrong), sorted(wrong)[:5]))
    check_all_offsets_at_once(cluster.kafka, numbers[::len(numbers) // 30 | 1][:30])
    must("their unread records are kept", len(read_partition(cluster.kafka, "prices")) == 10)
    audit_passes(cluster)


def idle_groups_keep_their_positions_and_lock_nobody_out(binaries: Path, count: int) -> None:
    """With 20,000 groups, the limits are the default ones."""
    groups_max = count // 2
    with own_cluster(binaries, 1, NO_DELAY, f"--kafka.groups-max={groups_max}", f"--delivery.groups-max={count // 20}",
                     "--partitions.retention-interval=200ms", "--coordinator.session-timeout=10s") as cluster:
        cluster.call("topic", "create", "prices")  # without --keep, so only the groups keep its records
        fill(cluster.kafka, "prices")
        use_once(cluster.kafka, range(1))
        with ThreadPoolExecutor(7) as pool:
            list(pool.map(functools.partial(use_once, cluster.kafka), [range(first, count, 7) for first in range(1, 8)]))
        until("at most half of kafka.groups-max have a record",
              lambda: len(cluster.zookeeper.children(RECORDS)) <= groups_max // 2,
              details=lambda: len(cluster.zookeeper.children(RECORDS)))
        check_idle_groups(cluster, range(count), "first")
        with WireClient(cluster.kafka) as client:
            for group in "cache-0", "cache-1", f"cache-{count - 1}":
                found = client.call(DELETE_GROUPS, 0, groups=[group]).groups[0]
                must("an idle group is deleted", found.error == 0, found)
                must("with its position", client.position(group, "prices").offset == -1)
        cluster.stop("1")
        start_brokers(cluster)
        check_idle_groups(cluster, range(2, count - 1), "second")


def check_is_reported(node: Node, setting: str) -> None:
    until(f"an alarm names {setting}", lambda: setting in node.waybill.try_call("alarms", "--json")[1],
          details=lambda: node.waybill.try_call("alarms"))
    until("so does the log", lambda: setting in (node.work / "node.log").read_text())


def limits_count_groups_with_members_and_are_reported(binaries: Path) -> None:
    with kafka_node(binaries, NO_DELAY, "--kafka.groups-max=2", "--kafka.members-max=1") as node, \
            WireClient(node.kafka) as client, contextlib.ExitStack() as cleanup:
        create_topic(node.kafka, "orders")
        codes = [client.commit(f"idle-{number}", "orders", 0) for number in range(10)]
        must("groups without members do not count", not any(codes), codes)
        one, two, extra, third = (cleanup.enter_context(WireMember(node.kafka, group, ["orders"]))
                                  for group in ("one", "two", "two", "third"))
        must("two groups get members", (codes := [one.join_alone(), two.join_alone()]) == [0, 0], codes)
        must("a further member is refused", (code := extra.join_alone()) == GROUP_MAX_SIZE_REACHED, code)
        check_is_reported(node, "kafka.members-max")
        must("so is a further group", (code := third.join_alone()) == POLICY_VIOLATION, code)
        check_is_reported(node, "kafka.groups-max")
        one.call_coordinator(LEAVE_GROUP, 0, **one.identity)
        until("it joins once another has no members", lambda: third.join_alone() == 0)


def a_partition_holds_fifty_times_as_many_groups_with_positions(binaries: Path) -> None:
    with kafka_node(binaries, "--delivery.groups-max=2") as node, WireClient(node.kafka) as client:
        create_topic(node.kafka, "orders")
        codes = [client.commit(f"early-{number}", "orders", 0) for number in range(10)]
        must("Kafka's groups with a position do not count", not any(codes), codes)
        node.waybill.call("group", "set", "orders", "native")
        codes = [client.commit(f"late-{number}", "orders", 0) for number in range(90)]
        must("the partition holds 100 groups in all", codes == [0] * 89 + [POLICY_VIOLATION], codes)
        must("they still commit", client.commit("early-0", "orders", 0) == 0)
    with kafka_node(binaries, "--delivery.groups-max=2") as node:
        create_topic(node.kafka, "orders")
        statuses = [node.waybill.try_call("group", "set", "orders", f"native-{number}")[0] for number in range(3)]
        must("native groups still count", [each == 0 for each in statuses] == [True, True, False], statuses)


def dormant_groups_expire_once_an_expiry_is_set(binaries: Path) -> None:
    with kafka_node(binaries, "--kafka.groups-max=1") as node:
        def groups() -> list[str]:
            return sorted(each["group"] for each in node.waybill.objects("group", "list", "orders"))
        create_topic(node.kafka, "orders")
        node.waybill.call("group", "set", "orders", "declared", "--kind", "offsets")
        with WireClient(node.kafka) as client:
            must("a group commits", client.commit("gone by", "orders", 0) == 0)
            until("it lies dormant, under its mapped name", lambda: any(
                each.group.startswith("kafka.gone_by.") for each in client.call_coordinator(LIST_GROUPS, 0).groups))
        node.stop()
        node.command.append("--kafka.group-expiry=1s")
        node.start()
        until("it expires, and the group that waits for its first member stays", lambda: groups() == ["declared"], details=groups)


@contextlib.contextmanager
def kafka_python_member(address: str, topics: list[str]) -> Iterator[set[tuple[str, int, int]]]:
    """Gives the topic, partition and offset of what it has read. It has a thread, since `poll` may outlast its timeout."""
    read: set[tuple[str, int, int]] = set()
    done = threading.Event()

    def consume() -> None:
        member = kafka.KafkaConsumer(*topics, bootstrap_servers=address, group_id="python", auto_offset_reset="earliest",
                                     heartbeat_interval_ms=300, fetch_max_wait_ms=100, enable_auto_commit=False)
        while not done.is_set():
            read.update([(each.topic, each.partition, each.offset) for records in member.poll(100).values() for each in records])
        member.close()
    thread = threading.Thread(target=consume, daemon=True)
    thread.start()
    try:
        yield read
    finally:
        done.set()
    thread.join()


def a_partition_without_a_leader_stops_no_other(binaries: Path) -> None:
    with own_cluster(binaries, 3) as cluster, contextlib.ExitStack() as cleanup:
        cluster.call("topic", "create", "traces", "-p", "3", "--replicas", "1", "--allow-single-replica", "--keep", "1h")
        cluster.call("topic", "create", "orders", "--keep", "1h")
        fill(cluster.kafka, "traces", 3)
        fill(cluster.kafka, "orders")
        stopped = cluster.leader("traces")
        online = [("orders", 0), *(("traces", each) for each in range(3) if cluster.leader("traces", each) != stopped)]
        cluster.stop(stopped)
        address = ",".join(node.kafka for name, node in cluster.nodes.items() if name != stopped)
        by_python = cleanup.enter_context(kafka_python_member(address, ["orders", "traces"]))
        by_librdkafka: set[tuple[str, int, int]] = set()
        reader = cleanup.enter_context(contextlib.closing(
            consumer(address, "librdkafka", {"log_level": 0, "reconnect.backoff.max.ms": 500})))
        reader.subscribe(["orders", "traces"])

        def have_read(places: list[tuple[str, int]]) -> bool:
            by_librdkafka.update((each.topic(), each.partition(), each.offset())
                                 for each in reader.consume(100, 0.1) if not each.error())
            return by_librdkafka == by_python == {(*place, offset) for place in places for offset in range(10)}

        def counts() -> str:
            return f"librdkafka has {len(by_librdkafka)} records, and kafka-python {len(by_python)}"
        until("new members read the partitions that have a leader", lambda: have_read(online), details=counts)
        start_brokers(cluster)
        until("they get the others when those return",
              lambda: have_read([("orders", 0), *(("traces", each) for each in range(3))]), details=counts)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    parser.add_argument("--groups", type=int, default=2000, help="one-time group ids; at least 1,000")
    options = parser.parse_args()
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))  # each member has a connection
    run_each(options.bin, limits_count_groups_with_members_and_are_reported,
             a_partition_holds_fifty_times_as_many_groups_with_positions, a_partition_without_a_leader_stops_no_other,
             dormant_groups_expire_once_an_expiry_is_set, a_large_group_has_a_small_record_and_outlives_its_coordinator)
    say("idle groups keep their positions and lock nobody out")
    idle_groups_keep_their_positions_and_lock_nobody_out(options.bin, options.groups)


if __name__ == "__main__":
    main()
