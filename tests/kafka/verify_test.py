#!/usr/bin/python3
"""`waybill verify --records` checks a Kafka producer's delivery reports on every replica."""
import hashlib
import json
from typing import Any

from support.checks import must, until
from support.cluster import a_cluster
from support.kafka_brokers import Cluster, create_topic, kafka_node, produce
from support.programs import Node, parse_bin


def line_of(record: Any) -> str:
    key, value = record.key() or b"", record.value() or b""
    digest = hashlib.sha256(b"%d:" % len(key) + key + value).hexdigest()
    return f"{record.topic()}/{record.partition()}/{record.offset()} {digest}"


def each_line_gets_its_verdict(cluster: Cluster, lines: list[str]) -> None:
    digest = lines[0].split()[1]
    faults = [(f"orders/0/1 {'0' * 64}", "different"), (f"orders/0/999999 {digest}", "unknown"),
              (f"orders/9/0 {digest}", "unknown"), (f"missing/0/0 {digest}", "unknown"),
              (f"orders/0/-1001 {digest}", "no-receipt"), (lines[0][:-1], "no-receipt")]
    expected = faults + [(each, "in-log") for each in lines[::-1] + lines[:2]]
    status, said = cluster.try_call("verify", "--records", "-", "--json", lines=[line for line, _ in expected])
    *found, summary = map(json.loads, said.splitlines())
    must("they keep the file's order", [(each["receipt"], each["verdict"]) for each in found] == expected, found[:8])
    must("three replicas have each record",
         all([replica["verdict"] for replica in each["replicas"]] == 3 * ["in-log"] for each in found[len(faults):]), found[-1])
    must("the faults fail the command", status == 1 and summary["not_proved"] == len(faults), summary)


def files_are_read_as_people_save_them(cluster: Cluster, lines: list[str]) -> None:
    text = "\n".join(lines[::5000])
    file = cluster.work / "delivered records.csv"
    for content in (
            ("# Monday\n\n" + text).replace("\n", "\r\n").encode("utf-8-sig"),
            ("Record Hash\n" + text).replace(" ", "\t").encode("utf-16"),
            f'"topic/partition/offset sha256\n{text}"'.replace("/", " ").replace(" ", '";"').replace("\n", '"\n"').encode(),
            text.upper().replace("ORDERS", "orders").replace(" ", ", ").replace("\n", "\r").encode()):
        file.write_bytes(content)
        status, said = cluster.try_call("verify", "--records", file)
        must("all are verified", status == 0 and said.count("on 3 of 3 replicas") == 3, (content, said))
    status, said = cluster.try_call("verify", "--records", "-")
    must("an empty file proves nothing", status == 1 and "contains no record" in said, said)
    must("receipts cannot be mixed in", cluster.try_call("verify", "--records", file, "--file", file)[0] == 2)


def a_deleted_record_is_dropped(node: Node) -> None:
    node.waybill.call("topic", "create", "brief", "--history", "0")
    first = line_of(produce(node.kafka, "brief", ["first"])[0])

    def is_dropped() -> bool:
        produce(node.kafka, "brief", 4 * [b"x" * 500_000])
        node.waybill.call("consume", "brief", "--group", "g", "--max", "4")
        return node.waybill.call("verify", "--records", "-", lines=[first]).startswith("dropped")
    until("the record's space is reclaimed", is_dropped)


def main() -> None:
    binaries = parse_bin(__doc__)
    with a_cluster(binaries) as cluster:
        create_topic(cluster.kafka, "orders", 3)
        cluster.await_in_sync()
        records = [{"key": f"id{n}" if n % 7 else None, "value": f"paid {n}" if n % 5 else None} for n in range(12_000)]
        lines = [line_of(each) for each in produce(cluster.kafka, "orders", records,
                                                   {"compression.type": "zstd", "batch.num.messages": 300})]
        each_line_gets_its_verdict(cluster, lines)
        files_are_read_as_people_save_them(cluster, lines)
    with kafka_node(binaries, "--storage.generation-bytes=1MiB", "--storage.history-bytes=0",
                    "--partitions.checkpoint-interval=50ms") as node:
        a_deleted_record_is_dropped(node)


if __name__ == "__main__":
    main()
