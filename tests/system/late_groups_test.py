#!/usr/bin/python3
"""A group that starts while a partition is offline or unreachable gets that partition's later messages, even if its
consumers have left. It needs root, for network namespaces.

Example: tests/system/late_groups_test.py --bin build/release/apps
"""
import contextlib
import json
import os
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parent.parent / "kafka"))
from group_clients import Member, await_shares, outsider  # type: ignore[import] # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster, work_folder  # noqa: E402
from support.kafka_brokers import produce, read_partition, try_commit  # noqa: E402
from support.network import Namespaces  # noqa: E402
from support.programs import parse_bin  # noqa: E402
from support.zookeeper import ZOOKEEPER  # noqa: E402

GRACE = 2  # seconds
SESSION_EXPIRY = 6  # seconds: coordinator.session-timeout, and a tick of ZooKeeper
COUNT = 30
SHORT_DISK = 1900 << 20  # bytes, between storage.disk-free-min and twice that
INSTANCE = ("--group", "cache", "--broadcast", "--instance", "a")


def publish(cluster: Cluster, topic: str, word: str, *partitions: int, node: str = "") -> set[str]:
    address = cluster.addresses("kafka")[node] if node else cluster.kafka
    lines = {f"{word}-{partition}-{n}": partition for partition in partitions for n in range(COUNT)}
    produce(address, topic, [{"value": line, "partition": partition} for line, partition in lines.items()], {"log_level": 0})
    return set(lines)


def drain(cluster: Cluster, topic: str, *words: str) -> set[str]:
    return set(cluster.call("consume", topic, "--idle-exit", "1s", *words).split())


def partitions_of(cluster: Cluster, topic: str, group: str) -> int:
    return sum(len(each["partitions"]) for each in cluster.objects("group", "list", topic) if each["group"] == group)


def create(cluster: Cluster, *topics: str, history: str = "0") -> dict[str, dict[str, int]]:
    """History would hide a loss from Kafka's consumers. @returns for each topic, the partition of each node"""
    for topic in topics:
        cluster.call("topic", "create", topic, "--partitions", "3", "--replicas", "1", "--allow-single-replica",
                     "--history", history)
        cluster.call("group", "set", topic, "other")
    places = {topic: {cluster.leader(topic, each): each for each in range(3)} for topic in topics}
    must("each node has one partition of each topic", all(len(each) == 3 for each in places.values()), places)
    return places


def stop(cluster: Cluster, node: str, topic: str, partition: int) -> None:
    cluster.stop(node)
    until("the partition is offline", lambda: cluster.partitions()[topic, partition]["state"] != "leading")


def consume_one(cluster: Cluster, topic: str, partition: int, *words: str) -> None:
    """A broadcast instance gets only what is published after its start."""
    with cluster.begin("consume", topic, "--max", "1", *words, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                       text=True) as consumer:
        def has_ended() -> bool:
            publish(cluster, topic, "first", partition)
            return consumer.poll() is not None
        until("the consumer gets a message", has_ended)
        said = consumer.communicate()[1]
        must("it succeeds, and does not take its new group for a lost one", consumer.returncode == 0 and "anew" not in said, said)


def groups_reach_a_returning_partition(cluster: Cluster) -> None:
    # Each kind has its own topic, or it would keep the messages for the others.
    natives = {"plain": ("--group", "late", "--filter", "KEY IS NULL OR KEY IS NOT NULL"),
               "expiring": ("--group", "late", "--expires", "1h"), "broadcast": INSTANCE}
    places = create(cluster, *natives, "kafka")
    stop(cluster, "3", "plain", places["plain"]["3"])
    for topic, words in natives.items():
        consume_one(cluster, topic, places[topic]["1"], *words)
    with Member(cluster.kafka, "late", "kafka") as member:
        until("the member has the two other partitions", lambda: len(member.partitions()) == 2)
        member.commit(0)
    cluster.start("3")
    for topic in ("plain", "kafka"):
        until(f"every partition of {topic} has the group", lambda: partitions_of(cluster, topic, "late") == 3)
    wanted = {topic: publish(cluster, topic, "after", 0, 1, 2) for topic in places}
    for topic in places:
        must("the other group gets everything", wanted[topic] <= drain(cluster, topic, "--group", "other"))
    time.sleep(3 * GRACE)
    for topic, words in natives.items():
        missing = wanted[topic] - drain(cluster, topic, *words)
        must(f"so does the {topic} group, whose consumer names the same settings", not missing, missing)
    with Member(cluster.kafka, "late", "kafka") as member:
        await_shares(3, member)
        until("and Kafka's", lambda: len(member.poll().read) == 3 * COUNT)


def messages_stay_while_the_groups_are_unknown(cluster: Cluster) -> None:
    """The partitions that have the group are offline when the third returns, and when it restarts."""
    place = create(cluster, "alone")["alone"]
    backlog = publish(cluster, "alone", "before", place["3"])
    time.sleep(2 * GRACE)
    stop(cluster, "3", "alone", place["3"])
    consume_one(cluster, "alone", place["1"], "--group", "late")
    cluster.stop("1", "2")
    cluster.start("3")
    wanted = backlog | publish(cluster, "alone", "after", place["3"])
    cluster.call("consume", "alone", "--group", "other", "--max", str(2 * COUNT))
    time.sleep(2 * GRACE)
    cluster.stop("3")
    cluster.start("3")
    time.sleep(2 * GRACE)
    cluster.start("1", "2")
    until("every partition has the group", lambda: partitions_of(cluster, "alone", "late") == 3)
    missing = wanted - drain(cluster, "alone", "--group", "late")
    must("the group gets what the other has settled meanwhile", not missing, missing)


def a_filter_does_not_release_the_first_batch(cluster: Cluster) -> None:
    """The partition returns empty, so it begins to keep in the turn in which the filter rejects that batch."""
    place = create(cluster, "filtered")["filtered"]
    cluster.call("topic", "set", "filtered", "--trash", "0")
    cluster.call("group", "set", "filtered", "other", "--filter", "KEY = 'none'")
    stop(cluster, "3", "filtered", place["3"])
    consume_one(cluster, "filtered", place["1"], "--group", "late", "--expires", "1h")
    cluster.start("3")
    wanted = publish(cluster, "filtered", "after", place["3"])
    time.sleep(GRACE)
    missing = wanted - drain(cluster, "filtered", "--group", "late", "--expires", "1h")
    must("the late group gets what the filter has rejected", not missing, missing)


def a_refused_kafka_member_leaves_the_group_native(cluster: Cluster) -> None:
    place = create(cluster, "native")["native"]
    stop(cluster, "3", "native", place["3"])
    with cluster.begin("consume", "native", "--group", "late", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as consumer:
        try:
            until("the native consumer has joined", lambda: partitions_of(cluster, "native", "late") == 2)
            with Member(cluster.kafka, "late", "native") as member:
                until("Kafka's is refused", lambda: member.poll().errors)
        finally:
            consumer.terminate()
    cluster.start("3")
    until("every partition has the group", lambda: partitions_of(cluster, "native", "late") == 3)
    wanted = publish(cluster, "native", "after", 0, 1, 2)
    must("a native consumer reads them all", drain(cluster, "native", "--group", "late") == wanted)


def await_release(cluster: Cluster, topic: str) -> None:
    def is_nothing_kept() -> bool:
        group = f"probe-{time.monotonic_ns()}"
        found = drain(cluster, topic, "--group", group)
        cluster.call("group", "delete", topic, group, "--yes")
        return not found
    until("a new group gets no settled message", is_nothing_kept)


def a_deleted_group_stays_deleted_and_settled_messages_go(cluster: Cluster) -> None:
    cluster.call("group", "delete", "alone", "late", "--yes")
    cluster.stop("3")
    cluster.start("3")
    publish(cluster, "alone", "last", 0, 1, 2)
    drain(cluster, "alone", "--group", "other")
    await_release(cluster, "alone")
    must("no deleted group is back", [each["group"] for each in cluster.objects("group", "list", "alone")] == ["other"])


def a_leader_that_was_unreachable_gets_the_group(cluster: Cluster) -> None:
    """Node 3 keeps its session with ZooKeeper, so no partition gets a new leader."""
    cases = {"fresh": 0, "known": 2 * GRACE}  # the age of the outage, in seconds
    for topic, age in cases.items():
        place = create(cluster, topic)[topic]
        time.sleep(GRACE)
        publish(cluster, topic, "first", place["1"])
        cluster.network.cut("3", ["1"], ["in", "out"])
        time.sleep(age)
        cluster.nodes["1"].waybill.call("consume", topic, "--group", "late", "--max", "1")
        wanted = publish(cluster, topic, "during", place["3"], node="3")
        cluster.nodes["3"].waybill.call("consume", topic, "--group", "other", "--max", str(COUNT))
        time.sleep(2 * GRACE)
        cluster.heal("3")
        until("every partition has the group", lambda: cluster.try_call("group", "list", topic)[0] == 0
              and partitions_of(cluster, topic, "late") == 3)
        missing = wanted - drain(cluster, topic, "--group", "late")
        must(f"the group gets what the other has settled during a {topic} outage", not missing, missing)


def a_node_without_zookeeper_creates_a_group(cluster: Cluster) -> None:
    """It reaches only the leader on node 2, and node 3 has seen only its earlier process, and that one's end."""
    cluster.stop("1")
    cluster.call("topic", "create", "unlisted", "--partitions", "2", "--replicas", "1", "--allow-single-replica")
    cluster.call("group", "set", "unlisted", "other")
    place = {cluster.partitions()["unlisted", each]["leader"]: each for each in range(2)}
    must("nodes 2 and 3 have one partition each", set(place) == {"2", "3"}, place)
    cluster.network.cut("1", ["3"], ["in", "out"])
    cluster.start("1")
    first, third = (cluster.nodes[each].waybill for each in "13")
    publish(cluster, "unlisted", "first", place["2"], node="2")
    until("node 1 reaches that leader",
          lambda: "first" in first.try_call("browse", "unlisted", "--partition", str(place["2"]))[1])
    cluster.network.cut("1", [ZOOKEEPER], ["in", "out"])
    time.sleep(SESSION_EXPIRY)
    wanted = publish(cluster, "unlisted", "before", place["3"], node="3")
    time.sleep(4 * GRACE)  # a leader that takes the expiry for the outage's end asks for groups, and stops keeping
    # Over HTTP, since a native client would move to node 2.
    take = f"http://{cluster.addresses('http')['1']}/v1/topics/unlisted/groups/late/take?wait=20s"
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(take, b"", timeout=60) as response:
        must("the new group gets a message", json.load(response)["messages"])
    wanted |= publish(cluster, "unlisted", "during", place["3"], node="3")
    third.call("consume", "unlisted", "--group", "other", "--max", str(3 * COUNT))
    cluster.heal("1")
    until("every partition has the group", lambda: cluster.try_call("group", "list", "unlisted")[0] == 0
          and partitions_of(cluster, "unlisted", "late") == 2)
    missing = wanted - drain(cluster, "unlisted", "--group", "late")
    must("the group gets what the other has settled meanwhile", not missing, missing)


def a_single_node_waits_for_a_kafka_group(cluster: Cluster) -> None:
    """To the second partition, the group looks like one whose coordinator is late."""
    cluster.call("topic", "create", "single", "--partitions", "2", "--history", "0")
    cluster.call("group", "set", "single", "other")
    publish(cluster, "single", "before", 0, 1)
    with outsider(cluster.kafka, "late") as client:
        until("the group commits in one partition", lambda: try_commit(client, "single", [0], 0))
    must("it exists only there", partitions_of(cluster, "single", "late") == 1)
    cluster.stop()
    cluster.start()
    must("the other group gets everything", len(drain(cluster, "single", "--group", "other")) == 2 * COUNT)
    time.sleep(2 * GRACE)
    must("the second partition has kept its messages", len(read_partition(cluster.kafka, "single", 1)) == COUNT)


def a_kafka_group_without_a_commit_gets_the_history(cluster: Cluster) -> None:
    """Its coordinator adds no partitions to it."""
    place = create(cluster, "uncommitted", history="7d")["uncommitted"]
    stop(cluster, "3", "uncommitted", place["3"])
    with Member(cluster.kafka, "late", "uncommitted") as member:
        until("the member has the two other partitions", lambda: len(member.partitions()) == 2)
    cluster.start("3")
    wanted = publish(cluster, "uncommitted", "after", place["3"])
    must("the other group gets everything", wanted == drain(cluster, "uncommitted", "--group", "other"))
    await_release(cluster, "uncommitted")
    with Member(cluster.kafka, "late", "uncommitted") as member:
        until("the next member gets the messages", lambda: len(member.poll().read) == COUNT)
    cluster.call("topic", "delete", "uncommitted", "--yes", "--permanent")


def a_long_wait_raises_an_alarm_and_outlasts_a_short_disk(cluster: Cluster) -> None:
    place = create(cluster, "waiting")["waiting"]
    cluster.stop("1", "2", "3")
    cluster.start("3")
    third = cluster.nodes["3"].waybill

    def alarm() -> str:
        return "".join(line for line in third.try_call("alarms", "--json")[1].splitlines() if '"groups-missing"' in line)

    def kept() -> int:
        return len(read_partition(cluster.addresses("kafka")["3"], "waiting", place["3"]))
    publish(cluster, "waiting", "kept", place["3"], node="3")
    third.call("consume", "waiting", "--group", "other", "--max", str(COUNT))
    until("the alarm names the silent partition", lambda: "keeps settled" in alarm() and "does not respond" in alarm())
    must("the messages are kept", kept() == COUNT)
    cluster.limit_disk("3", SHORT_DISK)
    time.sleep(2 * GRACE)  # the shortage is the fault under test
    must("what a group may be owed does not give way", kept() == COUNT and "keeps settled" in alarm(), alarm())
    publish(cluster, "waiting", "there is still room", place["3"], node="3")
    cluster.start()
    until("the alarm ends", lambda: not alarm())


def run(cluster: Cluster, *cases: Callable[[Cluster], None]) -> None:
    with cluster:
        for case in cases:
            say(case.__name__.replace("_", " "))
            case(cluster)
        until("the books balance", lambda: cluster.audit()[0] == 0)


def main() -> None:
    binaries = parse_bin(__doc__).resolve()
    os.environ.update({"WAYBILLD_NODE_BROADCAST_GRACE": f"{GRACE}s", "WAYBILLD_KAFKA_REBALANCE_DELAY": "0s",
                       "WAYBILLD_PARTITIONS_RETENTION_INTERVAL": "500ms"})
    if why_not := Namespaces.why_not():
        sys.exit(f"SKIPPED: {why_not}")
    with work_folder() as work:
        run(Cluster(binaries, work), groups_reach_a_returning_partition, messages_stay_while_the_groups_are_unknown,
            a_filter_does_not_release_the_first_batch, a_refused_kafka_member_leaves_the_group_native,
            a_deleted_group_stays_deleted_and_settled_messages_go)
    with work_folder() as work, contextlib.closing(Namespaces([*"123", ZOOKEEPER])) as network:
        run(Cluster(binaries, work, 3, "--net.allow-insecure=true", network=network),
            a_leader_that_was_unreachable_gets_the_group, a_node_without_zookeeper_creates_a_group)
    with work_folder() as work:
        run(Cluster(binaries, work, 1, zookeeper=False), a_single_node_waits_for_a_kafka_group)
    with work_folder() as work:
        cluster = Cluster(binaries, work, 3, "--node.broadcast-grace=200ms", "--storage.disk-free-min=1GiB")
        cluster.preload_faults()
        run(cluster, a_kafka_group_without_a_commit_gets_the_history,
            a_long_wait_raises_an_alarm_and_outlasts_a_short_disk)


if __name__ == "__main__":
    main()
