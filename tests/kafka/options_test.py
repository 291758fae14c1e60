#!/usr/bin/python3
"""A topic's Kafka options and a group's kind, in the command line, HTTP, definitions and backups, and after ZooKeeper
has lost its data.

Example: tests/kafka/options_test.py --bin build/release/apps
"""
import contextlib
import json
import shutil
from pathlib import Path
from typing import Any

from support.checks import must, until
from support.cluster import a_cluster
from support.kafka_brokers import Cluster, consumer, kafka_node, take
from support.programs import CommandLine, Node, ask_http, in_one_line, parse_bin

OPTIONS = {"partitioner": "murmur2", "fetch_ignores_times": True, "kafka_configs": {"cleanup.policy": "compact,delete"}}


def has_options(topic: dict[str, Any]) -> bool:
    return all(topic[name] == value for name, value in OPTIONS.items())


def check_topic(waybill: CommandLine, when: str) -> None:
    until(f"the topic has its options {when}",
          lambda: any(each["topic"] == "prices" and has_options(each) for each in waybill.objects("topic", "list")))


def group_of(waybill: CommandLine) -> Any:
    return waybill.objects("group", "describe", "prices", "billing")[0]


def listed_everywhere(cluster: Cluster, path: str) -> list[Any]:
    """@returns the items of an HTTP list, from all nodes"""
    return [item for address in cluster.addresses("http").values() for item in json.loads(ask_http(address, path)[1])["items"]]


def sets_options(cluster: Cluster) -> None:
    cluster.call("topic", "create", "prices", "--keep", "36500d", "--kafka-config", "segment.ms=9")
    cluster.call("topic", "set", "prices", "--fetch-ignores-times", "--kafka-config", "segment.ms=",
                 "--kafka-config", "cleanup.policy=compact,delete")
    for config, reason in (("message.format.version=" + "x" * 4096, "at most 256"), ("message.format.version=\udcff", "ASCII"),
                           ("cleanup.polciy=compact", "no setting"), ("segment.ms=abc", "whole number"),
                           ("no name=1", "NAME=VALUE")):
        status, said = cluster.try_call("topic", "set", "prices", "--kafka-config", config)
        must(f"a config is refused: {reason}", status != 0 and reason in in_one_line(said), said)
    cluster.call("topic", "set", "prices", "--retain-bytes", "1GB")
    check_topic(cluster, "after other changes")
    said = in_one_line(cluster.call("topic", "describe", "prices"))
    must("its description says that it is compacted", "It is compacted" in said and "FNV" not in said, said)
    until("every node lists them", lambda: sum(map(has_options, listed_everywhere(cluster, "/v1/topics"))) == 3)


def turns_flags_off(cluster: Cluster) -> None:
    def definitions() -> str:
        return cluster.call("definitions", "export")

    cluster.call("topic", "create", "flags")
    cluster.call("group", "set", "flags", "all")
    for words, flag in (("topic", "set", "flags"), "fetch-ignores-times"), (("group", "set", "flags", "all"), "single-active"):
        before = definitions()
        for off in f"--no-{flag}", f"--{flag}=false":
            cluster.call(*words, f"--{flag}")
            until(f"--{flag} is on", lambda: definitions() != before)
            cluster.call(*words, off)
            until(f"{off} turns it off", lambda: definitions() == before)
        status, said = cluster.try_call(*words, f"--{flag}=flase")
        must("another value is wrong usage", status == 2 and "neither true nor false" in said, said)


def shows_a_kafka_group(cluster: Cluster) -> None:
    def counts() -> list[int]:
        """What each node tells over RPC and HTTP."""
        rows = listed_everywhere(cluster, "/v1/groups")
        for server in cluster.environment["WAYBILL_SERVERS"].split(","):
            rows += cluster.objects("--server", server, "group", "list")
            rows += cluster.objects("--server", server, "group", "list", "prices")[0]["partitions"]
        return [each["consumers"] for each in rows]

    cluster.call("publish", "prices", lines=range(5))
    with contextlib.closing(consumer(cluster.kafka, "billing")) as reader:
        reader.subscribe(["prices"])
        records = take(reader, 3)
        must("nothing is committed yet", group_of(cluster)["partitions"][0]["committed"] is None)
        reader.commit(records[-1], asynchronous=False)
        until("every node counts the member", lambda: counts() == [1] * 9)
        until("and lists it", lambda: len(listed_everywhere(cluster, "/v1/consumers")) == 3)
    until("until it has left", lambda: counts() == [0] * 9)
    group = group_of(cluster)
    partition = group["partitions"][0]
    must("kind, offset and lag are shown",
         (group["policy"]["kind"], partition["committed"], partition["ready"]) == ("offsets", 3, 2), group)
    must("also as text", "(kind offsets): billing" in cluster.call("group", "list", "prices"))


def applies_definitions(cluster: Cluster, node: Node) -> None:
    exported = json.loads(cluster.call("definitions", "export"))
    topic, file = exported["topics"][0], node.work / "definitions.json"
    del topic["replicas"], topic["min_in_sync"]

    def apply(*words: str, **changes: object) -> tuple[int, str]:
        file.write_text(json.dumps({"topics": [topic | changes], "groups": exported["groups"]}))
        status, said = node.waybill.try_call("apply", file, *words)
        return status, in_one_line(said)

    must("an export is applied elsewhere", apply()[0] == 0 and apply("--dry-run")[0] == 0, apply())
    check_topic(node.waybill, "from definitions")
    must("and the group its kind", group_of(node.waybill)["policy"]["kind"] == "offsets")
    status, said = apply(partitioner="fnv1a")
    must("the partitioner cannot be changed", status != 0 and "murmur2 -> fnv1a" in said, said)
    apply(fetch_ignores_times=False, kafka_configs={"cleanup.policy": ""})
    now = node.waybill.objects("topic", "describe", "prices")[0]
    must("the other options can", not now["fetch_ignores_times"] and not now["kafka_configs"], now)


def restores(cluster: Cluster, node: Node) -> None:
    archive = node.work / "archive"
    cluster.call("backup", "run", archive)
    sources: list[list[str | Path]] = [[archive], ["--from-cluster", cluster.environment["WAYBILL_SERVERS"]]]
    for source in sources:
        node.stop()
        shutil.rmtree(node.work / "data")
        cluster.call("restore", *source, "--into", node.work / "data")
        node.start()
        check_topic(node.waybill, f"after a restore from {source}")


def survives_an_empty_zookeeper(cluster: Cluster) -> None:
    cluster.kill()
    cluster.replace_zookeeper()
    cluster.start()
    until("all nodes are up", lambda: cluster.try_call("node", "list", "--json")[1].count('"up"') == 3)
    cluster.call("cluster", "adopt", "--yes")
    check_topic(cluster, "after an adoption")


def hands_the_group_back(cluster: Cluster) -> None:
    consume = ("consume", "prices", "--group", "billing", "--max", "2")
    status, said = cluster.try_call(*consume)
    must("a native consumer is told what to do", status == 1 and "--kind leases" in in_one_line(said), said)
    cluster.call("group", "set", "prices", "billing", "--kind", "leases")
    must("it then continues at the committed offset", cluster.call(*consume).split() == ["3", "4"])


def main() -> None:
    binaries = parse_bin(__doc__)
    with a_cluster(binaries) as cluster, kafka_node(binaries) as node:
        sets_options(cluster)
        shows_a_kafka_group(cluster)
        applies_definitions(cluster, node)
        restores(cluster, node)
        hands_the_group_back(cluster)
        survives_an_empty_zookeeper(cluster)
    with a_cluster(binaries, 1) as cluster:
        turns_flags_off(cluster)


if __name__ == "__main__":
    main()
