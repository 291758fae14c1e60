#!/usr/bin/python3
"""Adding partitions: what is refused, what waits, and that nothing which resumes stores a message twice."""
import json
import subprocess
import sys
import urllib.request
from collections.abc import Iterable
from typing import Any

from confluent_kafka import KafkaError  # type: ignore[import]
from confluent_kafka.admin import AdminClient, NewPartitions  # type: ignore[import]

sys.dont_write_bytecode = True
from release_samples import channel_to  # noqa: E402
from support.checks import must, until  # noqa: E402
from support.cluster import work_folder  # noqa: E402
from support.kafka_brokers import produce, read_partition, refusal, run_cases  # noqa: E402
from support.programs import Node, in_one_line, parse_bin  # noqa: E402

BINARIES = parse_bin(__doc__)


def lines(first: int, end: int) -> list[str]:
    return [f"key-{each % 20}\t{each}" for each in range(first, end)]


def publish(node: Node, topic: str, first: int, end: int, *options: str) -> None:
    node.waybill.call("publish", topic, "--key-field=1", *options, lines=lines(first, end))


def create(node: Node, topic: str, *options: str) -> None:
    node.waybill.call("topic", "create", topic, "--partitions=2", "--keep=1h", *options)


def grow(node: Node, topic: str, count: int) -> None:
    node.waybill.call("topic", "set", topic, f"--partitions={count}", "--grace=0")


def describe(node: Node, topic: str) -> Any:
    return node.waybill.objects("topic", "describe", topic)[0]


def must_have(node: Node, topic: str, end: int) -> None:
    """Once each, and in each key's order."""
    def by_key(found: Iterable[str]) -> list[str]:
        return sorted(found, key=lambda line: line.split("\t")[0])
    stored = sum(each["next_offset"] for each in describe(node, topic)["partitions"])
    must(f"{topic} has {end} messages", stored == end, stored)
    node.waybill.call("group", "set", topic, "ordered", "--ordered")
    found = node.waybill.call("consume", topic, "-g", "ordered", f"--max={end}", "--idle-exit=60s").splitlines()
    must(f"{topic} delivers each key in order", by_key(found) == by_key(lines(0, end)), found)


def request(node: Node, method: str, path: str, body: object, headers: dict[str, str]) -> Any:
    with urllib.request.urlopen(urllib.request.Request(f"http://{node.http}/v1/topics/{path}", json.dumps(body).encode(),
                                                       {"Content-Type": "application/json", **headers}, method=method)) as answer:
        return json.load(answer)


def a_wrong_count_is_refused(node: Node) -> None:
    create(node, "counts")
    node.waybill.call("group", "set", "counts", "billing", "--ordered")
    with channel_to(node.amqp) as channel:
        channel.queue_declare("jobs", durable=True)
    for topic, count, words in ("counts", 1, " 4"), ("counts", 5, " 6"), ("jobs", 2, "AMQP queue"):
        status, said = node.waybill.try_call("topic", "set", topic, f"--partitions={count}")
        must(f"{count} partitions are refused", status != 0 and words in in_one_line(said), said)
    must("a refused setting stops the growth too", node.waybill.try_call("topic", "set", "counts", "-p16", "--retain-age=1m")[0])
    admin = AdminClient({"bootstrap.servers": node.kafka})
    for count, code in (1, KafkaError.INVALID_PARTITIONS), (2, KafkaError.INVALID_PARTITIONS), (3, KafkaError.POLICY_VIOLATION):
        found = refusal(admin.create_partitions([NewPartitions("counts", count)])["counts"].result)
        must(f"CreatePartitions refuses {count}", found.code() == code, found)
    admin.create_partitions([NewPartitions("counts", 8)], validate_only=True)["counts"].result()
    admin.create_partitions([NewPartitions("counts", 4)])["counts"].result()
    request(node, "PATCH", "counts", {"partitions": 5, "break_order": True}, {})
    (node.work / "topics.json").write_text(json.dumps({"topics": [{"topic": "counts", "partitions": 10, "keep": "1h"}]}))
    node.waybill.call("apply", node.work / "topics.json")
    found = describe(node, "counts")
    must("each way adds partitions", (found["earlier_partition_counts"], len(found["partitions"])) == ([2, 4, 5], 10), found)


def an_ordered_group_waits_for_the_parent(node: Node) -> None:
    node.waybill.call("topic", "create", "gated")
    node.waybill.call("group", "set", "gated", "billing", "--ordered")
    receipt = node.waybill.call("publish", "gated", "--body=first", "--prepare=shop/1").split()[0]
    grow(node, "gated", 2)
    publish(node, "gated", 0, 20)
    with node.waybill.begin("consume", "gated", "-g", "billing", "--max=21", "--json", stdout=subprocess.PIPE) as reader:
        until("the message is named", lambda: "gated/0/0" in node.waybill.try_call("group", "why", "gated", "billing")[1])
        node.waybill.call("transaction", "commit", receipt)
        ids = [json.loads(line)["id"] for line in reader.communicate()[0].splitlines()]
    must("the new partition comes after it", ids.index("gated/0/0") < ids.index("gated/1/0"), ids)


def a_named_producer_resumes(node: Node) -> None:
    create(node, "named")
    publish(node, "named", 0, 40, "--producer=import")
    grow(node, "named", 4)
    publish(node, "named", 0, 80, "--producer=import")
    must("its new lines use the new count", describe(node, "named")["partitions"][3]["next_offset"])
    with node.waybill.begin("publish", "named", "--key-field=1", "--producer=import", stdin=subprocess.PIPE, text=True) as writer:
        print(*lines(0, 120), sep="\n", file=writer.stdin, flush=True)
        until("it runs", lambda: sum(each["next_offset"] for each in describe(node, "named")["partitions"]) == 120)
        grow(node, "named", 8)
        writer.communicate("\n".join(lines(120, 160)) + "\n")
    must("a running one follows too", writer.returncode == 0)
    must("to the new partitions", any(each["next_offset"] for each in describe(node, "named")["partitions"][4:]))
    must("without an alarm", "producer-gave-up" not in node.log.read_text())
    publish(node, "named", 160, 180)
    publish(node, "named", 0, 160, "--producer=import")
    must_have(node, "named", 180)
    node.waybill.call("topic", "release-producer", "named", "import", "--yes")
    grow(node, "named", 16)
    publish(node, "named", 0, 160, "--producer=import")
    must("a released name begins anew", sum(each["next_offset"] for each in describe(node, "named")["partitions"]) == 340)


def a_compacted_topic_grows_only_while_empty(node: Node) -> None:
    node.waybill.call("topic", "create", "prices", "--compact")
    grow(node, "prices", 2)
    publish(node, "prices", 0, 1)
    status, said = node.waybill.try_call("topic", "set", "prices", "--partitions=4")
    must("it is refused", status != 0 and "keep their old values" in in_one_line(said), said)


def a_copy_keeps_the_partitions_of_a_grown_source(node: Node) -> None:
    def places(topic: str) -> list[list[bytes]]:
        return [[each.key() for each in read_partition(node.kafka, topic, number)] for number in range(4)]
    create(node, "grown")
    grow(node, "grown", 4)
    node.waybill.call("topic", "create", "mirror", "--like=grown")
    for first in 0, 40:  # librdkafka has a hash of its own
        produce(node.kafka, "grown", [{"key": f"key-{each}", "value": "x"} for each in range(first, first + 40)])
        node.waybill.call("copy", "grown", "mirror")
    must("each key is where it was", places("mirror") == places("grown"))


def a_repeated_request_gets_its_receipts(node: Node) -> None:
    def send(number: int) -> Any:
        messages = [{"key": line.split("\t")[0], "body": line} for line in lines(20 * number, 20 * number + 20)]
        return request(node, "POST", "keyed/messages?as=json", messages, {"Idempotency-Key": str(number)})["receipts"]
    create(node, "keyed")
    receipts = []
    for number, count in enumerate((4, 8, 16)):
        receipts.append(send(number))
        grow(node, "keyed", count)
    must("each repeat gets the first answer", receipts == [send(number) for number in range(3)])
    must_have(node, "keyed", 60)


def an_outbox_follows(node: Node) -> None:
    create(node, "relayed")
    with node.waybill.begin("publish", "relayed", "--key-field=1", "--outbox", node.work / "till.outbox", "--flush=60s",
                            stdin=subprocess.PIPE, text=True) as writer:
        print(*lines(0, 40), sep="\n", file=writer.stdin, flush=True)
        until("the relay runs", lambda: describe(node, "relayed")["partitions"][0]["next_offset"])
        grow(node, "relayed", 4)
        writer.communicate("\n".join(lines(40, 80)))
    must("it uses the new partitions", describe(node, "relayed")["partitions"][3]["next_offset"])
    must_have(node, "relayed", 80)


def a_copy_resumes_when_both_sides_have_grown(node: Node) -> None:
    create(node, "source", "--partitioner=fnv1a")
    node.waybill.call("topic", "create", "target", "--like=source")
    publish(node, "source", 0, 40)
    status, said = node.waybill.try_call("copy", "source", "target")
    must("--like takes the partitioner", status == 0 and "Warning" not in said, said)
    publish(node, "source", 40, 400)
    grow(node, "source", 4)
    grow(node, "target", 4)
    publish(node, "source", 400, 440)
    node.waybill.call("copy", "source", "target")
    must_have(node, "target", 440)
    create(node, "other")
    must("another one is warned of", "different partitioners" in in_one_line(node.waybill.try_call("copy", "source", "other")[1]))
    must_have(node, "other", 440)
    grow(node, "source", 5)
    create(node, "table", "--compact")
    status, said = node.waybill.try_call("copy", "source", "table")
    must("a table is not copied out of order", status != 0 and "old value" in in_one_line(said), said)


def browsing_follows(node: Node) -> None:
    create(node, "watched")
    publish(node, "watched", 0, 1)
    with node.waybill.begin("browse", "watched", "--from=earliest", "--follow", "--max=40", "--json",
                            stdout=subprocess.PIPE) as reader:
        must("it has begun", reader.stdout and reader.stdout.readline())
        grow(node, "watched", 4)
        publish(node, "watched", 1, 40)
        must("it shows the new partitions", b"watched/3/0" in reader.communicate(timeout=60)[0])


def backups_and_standbys_follow(node: Node) -> None:
    create(node, "saved")
    for first, count in (0, 2), (40, 4):
        grow(node, "saved", count)
        publish(node, "saved", first, first + 40)
        node.waybill.call("backup", "run", node.work / "archive")
        node.waybill.call("restore", "--from-cluster", node.address, "--into", node.work / "standby" / "data")
    node.waybill.call("restore", node.work / "archive", "--into", node.work / "restored" / "data")
    for each in "standby", "restored":
        with Node.within(BINARIES, node.work / each, listeners=["http"]) as other:
            must_have(other, "saved", 80)


with work_folder() as work, Node.within(BINARIES, work, listeners=["kafka", "amqp", "http"]) as single:
    run_cases(single, a_wrong_count_is_refused, an_ordered_group_waits_for_the_parent, a_named_producer_resumes,
              a_repeated_request_gets_its_receipts, an_outbox_follows, a_copy_resumes_when_both_sides_have_grown,
              a_compacted_topic_grows_only_while_empty, a_copy_keeps_the_partitions_of_a_grown_source,
              browsing_follows, backups_and_standbys_follow)
