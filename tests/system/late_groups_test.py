#!/usr/bin/python3
"""A group that starts while a partition is offline gets that partition's later messages, even if its consumers have left.

Example: tests/system/late_groups_test.py --bin build/release/apps
"""
import os
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parent.parent / "kafka"))
from group_clients import Member, await_shares  # type: ignore[import] # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster, a_cluster  # noqa: E402
from support.kafka_brokers import produce  # noqa: E402
from support.programs import parse_bin  # noqa: E402

GRACE = 2  # seconds
COUNT = 30
INSTANCE = ("--group", "cache", "--broadcast", "--instance", "a")


def publish(cluster: Cluster, topic: str, word: str, *partitions: int) -> set[str]:
    lines = {f"{word}-{partition}-{n}": partition for partition in partitions for n in range(COUNT)}
    produce(cluster.kafka, topic, [{"value": line, "partition": partition} for line, partition in lines.items()],
            {"log_level": 0})
    return set(lines)


def drain(cluster: Cluster, topic: str, *words: str) -> set[str]:
    return set(cluster.call("consume", topic, "--idle-exit", "1s", *words).split())


def partitions_of(cluster: Cluster, topic: str, group: str) -> int:
    return sum(len(each["partitions"]) for each in cluster.objects("group", "list", topic) if each["group"] == group)


def create(cluster: Cluster, *topics: str) -> dict[str, dict[str, int]]:
    """@returns for each topic, the partition of each node"""
    for topic in topics:
        cluster.call("topic", "create", topic, "--partitions", "3", "--replicas", "1", "--allow-single-replica")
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


def a_deleted_group_stays_deleted_and_settled_messages_go(cluster: Cluster) -> None:
    cluster.call("group", "delete", "alone", "late", "--yes")
    cluster.stop("3")
    cluster.start("3")
    publish(cluster, "alone", "last", 0, 1, 2)
    drain(cluster, "alone", "--group", "other")

    def is_nothing_kept() -> bool:
        group = f"probe-{time.monotonic_ns()}"
        found = drain(cluster, "alone", "--group", group)
        cluster.call("group", "delete", "alone", group, "--yes")
        return not found
    until("a new group gets no settled message", is_nothing_kept)
    must("no deleted group is back", [each["group"] for each in cluster.objects("group", "list", "alone")] == ["other"])


def main() -> None:
    binaries = parse_bin(__doc__).resolve()
    os.environ.update({"WAYBILLD_NODE_BROADCAST_GRACE": f"{GRACE}s", "WAYBILLD_KAFKA_REBALANCE_DELAY": "0s",
                       "WAYBILLD_PARTITIONS_RETENTION_INTERVAL": "500ms"})
    with a_cluster(binaries) as cluster:
        for case in (groups_reach_a_returning_partition, messages_stay_while_the_groups_are_unknown,
                     a_refused_kafka_member_leaves_the_group_native, a_deleted_group_stays_deleted_and_settled_messages_go):
            say(case.__name__.replace("_", " "))
            case(cluster)
        until("the books balance", lambda: cluster.audit()[0] == 0)


if __name__ == "__main__":
    main()
