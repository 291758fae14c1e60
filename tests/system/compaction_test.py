#!/usr/bin/python3
"""Compaction beside groups, receipts, the trash and dead letters."""
import os
import sys
from typing import Any

sys.dont_write_bytecode = True
from support.checks import must, until  # noqa: E402
from support.cluster import work_folder  # noqa: E402
from support.kafka_brokers import delete_records, read_partition, run_cases, values_of  # noqa: E402
from support.programs import Node, ask_http, in_one_line, parse_bin  # noqa: E402

EAGER = "--compact", "--kafka-config=max.compaction.lag.ms=1"
FLAGS = ("--partitions.retention-interval=100ms", "--partitions.checkpoint-interval=200ms", "--storage.generation-bytes=4MiB",
         "--storage.history-bytes=0")


def publish(node: Node, topic: str, *bodies: str) -> list[str]:
    """Each is KEY=VALUE. @returns the receipts"""
    receipts = node.work / "receipts"
    receipts.unlink(missing_ok=True)
    node.waybill.call("publish", topic, "--key-field=1", "--separator", "=", "--receipts", receipts, lines=bodies)
    return receipts.read_text().split()


def await_state(node: Node, topic: str, **expected: object) -> None:
    def state() -> Any:
        return node.waybill.objects("topic", "describe", topic)[0]["partitions"][0]["compaction"]
    until(f"compaction has {expected}", lambda: expected.items() <= state().items(), details=state)


def consume(node: Node, topic: str, group: str, count: int) -> list[str]:
    return node.waybill.call("consume", topic, "-g", group, f"--max={count}").split()


def nothing_unread_is_compacted(node: Node) -> None:
    node.waybill.call("topic", "create", "prices", *EAGER)
    node.waybill.call("group", "set", "prices", "slow")
    receipts = publish(node, "prices", "a=1", "a=2", "b=1", "b=2", "a=3")
    node.waybill.call("publish", "prices", lines=["keyless", "keyless"])
    consume(node, "prices", "slow", 2)
    await_state(node, "prices", horizon=2, removed=1, waits_for="group slow")
    must("the group misses nothing", consume(node, "prices", "slow", 5) == ["b=1", "b=2", "a=3", "keyless", "keyless"])
    await_state(node, "prices", horizon=7, removed=3)
    left = [(3, "b=2"), (4, "a=3"), (5, "keyless"), (6, "keyless")]
    must("the offsets stay", values_of(read_partition(node.kafka, "prices")) == left)
    must("a new group gets the table", consume(node, "prices", "new", 4) == [body for _, body in left])
    books = node.waybill.audit()[1]["prices", 0]
    must("the audit counts each message", (books["compaction"]["superseded"], books["compaction"]["carried"]) == (3, 4)
         and {each["group"]: each["compacted"] for each in books["groups"]} == {"slow": 0, "new": 3}, books)
    until("`verify` tells each one's fate", lambda: [each["verdict"] for each in node.waybill.objects("verify", *receipts)[:5]]
          == ["superseded"] * 3 + ["carried"] * 2)
    until("the metrics show it", lambda: any(line.startswith('waybill_compaction_removed_messages{topic="prices"')
                                             and line.endswith(" 3") for line in ask_http(node.http, "/metrics")[1].split("\n")))


def a_tombstone_stays_for_its_time(node: Node) -> None:
    node.waybill.call("topic", "create", "stock", *EAGER)
    publish(node, "stock", "a=1")
    node.waybill.call("publish", "stock", "--key=a", "--body", "", "--header=waybill-tombstone=1")
    publish(node, "stock", "b=1")
    await_state(node, "stock", horizon=3, carried=2)
    must("Kafka's consumers see a null", [each.value() for each in read_partition(node.kafka, "stock")] == [None, b"b=1"])
    node.waybill.call("topic", "set", "stock", "--kafka-config=delete.retention.ms=1")
    await_state(node, "stock", carried=1)
    must("the key is gone", consume(node, "stock", "new", 1) == ["b=1"])


def the_trash_does_not_bring_an_old_value_back(node: Node) -> None:
    node.waybill.call("topic", "create", "rates", *EAGER, "--retain-age=1h")
    node.waybill.call("group", "set", "rates", "reports", "--kind=offsets")
    publish(node, "rates", "a=1", "a=2")
    delete_records(node.kafka, "rates", 1)
    node.waybill.try_call("consume", "rates", "-g", "billing", "--max=1", "--exec=exit 65", "--dead-letter-on=65")
    for command in ("trash restore rates -g reports", "trash restore rates -g reports --to=rates",
                    "dlq redrive rates -g billing --all --to=rates"):
        status, said = node.waybill.try_call(*command.split())
        must(f"`{command}` is refused", status != 0 and "newer values" in in_one_line(said), said)


def a_carried_message_outlives_its_entry(node: Node) -> None:
    def has_lost_entry() -> bool:
        publish(node, "kept", *(f"filler={os.urandom(100_000).hex()}" for _ in range(10)))
        return not (node.work / "data" / "journal" / oldest).exists()

    node.waybill.call("topic", "create", "failing")
    node.waybill.call("topic", "create", "kept", *EAGER)
    publish(node, "failing", "a=1")
    node.waybill.try_call("consume", "failing", "-g", "billing", "--max=1", "--exec=exit 65", "--dead-letter-on=65")
    node.waybill.call("dlq", "redrive", "failing", "--group=billing", "--all", "--to=kept")
    oldest = min(each.name for each in (node.work / "data" / "journal").glob("[0-9]*"))
    until("its generation is deleted", has_lost_entry)
    node.kill()
    node.start()
    must("a search finds it", [each["body"] for each in node.waybill.objects("browse", "kept", "--key=a")] == ["a=1"])
    said = in_one_line(node.waybill.call("trace", "kept/0/0"))
    must("its trace has its origin", "failing/0/0" in said and "no longer" not in said, said)


with work_folder() as work, Node.within(parse_bin(__doc__), work, *FLAGS, listeners=["kafka", "http"]) as single:
    run_cases(single, nothing_unread_is_compacted, a_tombstone_stays_for_its_time, the_trash_does_not_bring_an_old_value_back,
              a_carried_message_outlives_its_entry)
