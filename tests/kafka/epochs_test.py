#!/usr/bin/python3
"""Clients notice a log that has changed under them, and positions never pass records that were not read."""
import concurrent.futures
import contextlib
import shutil
import time
from pathlib import Path
from typing import Any, Iterator

from confluent_kafka import KafkaError, Producer, TopicPartition  # type: ignore[import]
from confluent_kafka.admin import AdminClient  # type: ignore[import]

from starting import own_cluster, run_each, start_brokers
from raw_client import batch
from support.checks import TIMEOUT, must, until
from support.kafka_brokers import (audit_passes, consumer, create_topic, kafka_node, next_event, produce, run_cases, take,
                                   try_commit)
from support.programs import Node, parse_bin
from wire_client import (FETCH, HEARTBEAT, LIST_OFFSETS, METADATA, OFFSET_COMMIT, OFFSET_FOR_LEADER_EPOCH, WireClient,
                         WireMember, batch_headers, coordinator_of, one_partition, try_call)

YEAR_2020 = 1_577_836_800
NOT_ENOUGH_REPLICAS, UNKNOWN_MEMBER_ID, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH = 19, 25, 74, 75


def numbered(prefix: str, count: int) -> list[str]:
    return [f"{prefix}-{number}" for number in range(count)]


def epoch_of(address: str, topic: str, version: int = 7) -> int:
    def find() -> Any:
        found = try_call(address, METADATA, version, topics=[{"name": topic}])
        return found and [each for each in found.topics[0].partitions if each.error == 0]
    return int(until(f"{topic} has a leader", find)[0].epoch)


def await_later_second(epoch: int) -> None:
    """Leaders that begin within one second share an epoch."""
    until("the clock has passed the epoch", lambda: time.time() - YEAR_2020 > epoch + 1)


def check_epoch_end(address: str, topic: str, asked: int, epoch: int, end: int) -> None:
    with WireClient(address) as client:
        for version in range(5):
            found = client.call_partition(OFFSET_FOR_LEADER_EPOCH, version, topic, epoch=asked)
            must(f"in version {version}, the answer for epoch {asked} is epoch {epoch}, which ends at {end}",
                 (found.error, getattr(found, "epoch", epoch), found.end) == (0, epoch, end), found)


def fetched_epochs(client: WireClient, topic: str, end: int) -> list[int]:
    """@returns the epoch of each record"""
    epochs: list[int] = []
    while len(epochs) < end:
        found = client.call_partition(FETCH, 11, topic, offset=len(epochs))
        must("the fetch succeeds", found.error == 0, found)
        epochs += [each.epoch for each in batch_headers(found.records) for offset in each.offsets if offset >= len(epochs)]
    return epochs


def recreate(node: Node, topic: str) -> None:
    admin = AdminClient({"bootstrap.servers": node.kafka})
    admin.delete_topics([topic], operation_timeout=60)[topic].result()
    create_topic(node.kafka, topic)


@contextlib.contextmanager
def commits_stay_refused(address: str, member: WireMember, topic: str) -> Iterator[None]:
    """The member commits without a pause while the body starts a new log, since its coordinator hears of that late."""
    def final_answer() -> int | None:
        deadline = time.monotonic() + TIMEOUT
        while time.monotonic() < deadline:
            with contextlib.suppress(ConnectionError), WireClient(coordinator_of(address, member.identity["group"])) as client:
                for _ in range(100):
                    found = client.call(OFFSET_COMMIT, 2, **member.identity, topics=one_partition(topic, offset=60))
                    if (code := found.topics[0].partitions[0].error) in (0, UNKNOWN_MEMBER_ID):
                        return int(code)
        return None

    with concurrent.futures.ThreadPoolExecutor() as pool:
        answer = pool.submit(final_answer)
        yield
        must("the member is removed before an offset of the old log is stored", answer.result() == UNKNOWN_MEMBER_ID,
             answer.result())


def an_idempotent_producer_outlives_its_topic(node: Node) -> None:
    create_topic(node.kafka, "again")
    errors: list[Any] = []
    sender = Producer({"bootstrap.servers": node.kafka, "enable.idempotence": True, "log_level": 0, "batch.num.messages": 2})
    for value in "before", "after":
        recreate(node, "again")
        for each in numbered(value, 10):
            sender.produce("again", each, on_delivery=lambda error, _: errors.append(error))
        must("every record is answered", sender.flush(TIMEOUT) == 0)
    must("every record is confirmed", errors == [None] * 20, errors)
    stored = node.waybill.call("consume", "again", "--group", "check", "--max", "10").split()
    must("the new topic has its records in order", stored == numbered("after", 10), stored)


def an_unknown_producer_starts_at_the_lowest_sequence_that_it_repeats(node: Node) -> None:
    create_topic(node.kafka, "unknown")
    with WireClient(node.kafka) as client:
        producer = client.producer_id()
        found = [client.produce("unknown", batch(b"a", producer, 0, sequence)) for sequence in (6, 5, 6, 6, 5, 6)]
        must("no batch overtakes a lower one", found == [(NOT_ENOUGH_REPLICAS, -1)] * 4 + [(0, 0), (0, 1)], found)


def a_topic_that_is_replaced_makes_its_groups_start_again(node: Node) -> None:
    """Their offsets belong to another log."""
    create_topic(node.kafka, "replaced")
    with WireMember(node.kafka, "audit", ["replaced"]) as member:
        must("a member joins", member.join_alone() == 0)
        admin = AdminClient({"bootstrap.servers": node.kafka})
        admin.delete_topics(["replaced"], operation_timeout=60)["replaced"].result()
        with commits_stay_refused(node.kafka, member, "replaced"):
            create_topic(node.kafka, "replaced")
        until("it is removed", lambda: member.call(HEARTBEAT, 0, **member.identity).error == UNKNOWN_MEMBER_ID)


def every_api_has_the_leaders_epoch(node: Node) -> None:
    began = int(time.time()) - YEAR_2020
    produce(node.kafka, "epochs", numbered("first", 3))
    epoch = epoch_of(node.kafka, "epochs")
    must("the epoch is the time in seconds since 2020", began - 600 <= epoch <= time.time() - YEAR_2020 + 600, epoch)
    must("later versions of Metadata agree", [epoch_of(node.kafka, "epochs", each) for each in (8, 9)] == [epoch] * 2)
    with WireClient(node.kafka) as client:
        must("fetched batches have it", fetched_epochs(client, "epochs", 3) == [epoch] * 3)
        for version in range(4, 8):
            for when, offset in (-1, 3), (-2, 0), (0, 0):
                found = client.call_partition(LIST_OFFSETS, version, "epochs", time=when)
                must(f"ListOffsets {version} has it for the time {when}", (found.offset, found.epoch) == (offset, epoch), found)
        for commit, fetch, stored in (6, 5, epoch), (5, 5, -1), (7, 6, epoch), (8, 7, epoch):
            must("the commit succeeds", client.commit("billing", "epochs", 2, commit, epoch) == 0)
            found = client.position("billing", "epochs", fetch)
            must(f"OffsetCommit {commit} stores the epoch {stored}", (found.offset, found.epoch) == (2, stored), found)


def a_request_with_another_epoch_is_refused(node: Node) -> None:
    epoch = epoch_of(node.kafka, "epochs")
    with WireClient(node.kafka) as client:
        for api, versions in (FETCH, range(9, 13)), (LIST_OFFSETS, range(4, 8)), (OFFSET_FOR_LEADER_EPOCH, range(2, 5)):
            for version in versions:
                codes = [client.call_partition(api, version, "epochs", current_epoch=each, epoch=epoch).error
                         for each in (-1, epoch, epoch - 1, epoch + 1)]
                must(f"API {api.key} version {version} checks the epoch",
                     codes == [0, 0, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH], codes)


def a_restart_begins_an_epoch_and_keeps_the_earlier_one(node: Node) -> None:
    first = epoch_of(node.kafka, "epochs")
    check_epoch_end(node.kafka, "epochs", first, first, 3)
    node.kill()
    await_later_second(first)
    node.start()
    produce(node.kafka, "epochs", numbered("second", 2))
    second = epoch_of(node.kafka, "epochs")
    must("the epoch rises", second > first, (first, second))
    check_epoch_end(node.kafka, "epochs", first, first, 3)
    check_epoch_end(node.kafka, "epochs", second, second, 5)
    check_epoch_end(node.kafka, "epochs", second + 1, -1, -1)
    with WireClient(node.kafka) as client:
        epochs = fetched_epochs(client, "epochs", 5)
        must("records keep the epoch that stored them", epochs == [first] * 3 + [second] * 2, epochs)
        must("so does a position", client.position("billing", "epochs").epoch == first)


def a_restore_ends_the_epoch_where_the_backup_ends(node: Node) -> None:
    produce(node.kafka, "restored", numbered("saved", 5))
    saved = epoch_of(node.kafka, "restored")
    node.waybill.call("backup", "run", node.work / "backup")
    produce(node.kafka, "restored", numbered("lost", 5))
    node.stop()
    await_later_second(saved)
    node.start()
    produce(node.kafka, "restored", numbered("lost too", 5))
    lost = epoch_of(node.kafka, "restored")
    node.stop()
    await_later_second(lost)
    shutil.rmtree(node.work / "data")
    node.waybill.call("restore", node.work / "backup", "--into", node.work / "data")
    node.start()
    produce(node.kafka, "restored", numbered("new", 20))
    current = epoch_of(node.kafka, "restored")
    must("the epochs rise", saved < lost < current, (saved, lost, current))
    for asked in saved, lost:
        check_epoch_end(node.kafka, "restored", asked, saved, 5)
    check_epoch_end(node.kafka, "restored", current, current, 25)


def a_seek_or_purge_drops_the_epoch_of_the_last_commit(node: Node) -> None:
    """Else a client would go back to where that epoch ended."""
    produce(node.kafka, "moved", numbered("old", 10))
    epoch = epoch_of(node.kafka, "moved")
    with WireClient(node.kafka) as client:
        for words, offset in (("group", "seek", "moved", "billing", "7"), 7), (("topic", "purge", "moved"), 10):
            must("the commit succeeds", client.commit("billing", "moved", 2, epoch=epoch) == 0)
            node.waybill.call(*words, "--yes")
            found = client.position("billing", "moved")
            must(f"the position after a {words[1]} has no epoch", (found.offset, found.epoch) == (offset, -1), found)


def unread(node: Node, topic: str) -> int:
    return int(node.waybill.objects("group", "list", topic)[0]["partitions"][0]["ready"])


def a_commit_beyond_the_end_skips_no_later_record(node: Node) -> None:
    produce(node.kafka, "ahead", numbered("old", 10))
    with WireClient(node.kafka) as client:
        must("a consumer's commit succeeds", client.commit("billing", "ahead", 60, epoch=epoch_of(node.kafka, "ahead")) == 0)
        must("it is returned unchanged", client.position("billing", "ahead").offset == 60)
        for count in 5, 65:
            produce(node.kafka, "ahead", numbered("new", count - unread(node, "ahead")))
            found = client.position("billing", "ahead")
            must("with new records, it is the end at the time of the commit", found.offset == 10, found)
            must("they are unread", unread(node, "ahead") == count)


def a_negative_commit_is_stored_and_settles_nothing(node: Node) -> None:
    """kafkajs resets a position by committing -2 or -1, and reading that back."""
    produce(node.kafka, "reset", numbered("old", 10))
    with WireClient(node.kafka) as client:
        for offset in 2, -1, -2:
            must(f"a commit of {offset} succeeds", client.commit("billing", "reset", offset) == 0)
            must("it is returned", client.position("billing", "reset").offset == offset)
            must("no further record is settled", unread(node, "reset") >= 8)
    node.kill()
    node.start()
    with WireClient(node.kafka) as client:
        must("it outlasts a crash", client.position("billing", "reset").offset == -2)
        must("the group goes on", client.commit("billing", "reset", 7) == 0 and unread(node, "reset") == 3)


def roll_back(node: Node, topic: str, number: int) -> None:
    receipts = node.waybill.call("publish", topic, "--body", "undone", "--prepare", f"shop/{topic}-{number}")
    node.waybill.call("transaction", "rollback", lines=receipts.splitlines())


def rolled_back_messages_are_no_lag(node: Node) -> None:
    produce(node.kafka, "undone", ["kept"])
    with WireClient(node.kafka) as client:
        client.commit("billing", "undone", 1)
        client.commit("behind", "undone", 0)
        for number in range(2):
            roll_back(node, "undone", number)
        client.commit("late", "undone", 1, epoch=7)
        found = [((each := client.position(group, "undone")).offset, each.epoch) for group in ("billing", "behind", "late")]
        must("each position reads back as it was committed", found == [(1, -1), (0, -1), (1, 7)], found)
    (listed,) = [line.split() for line in node.waybill.call("group", "list", "undone").splitlines() if line.startswith("billing")]
    (described,) = node.waybill.objects("group", "describe", "undone", "billing")
    lags = int(listed[1]), described["kafka"]["partitions"][0]["lag"]
    must("the list and the description agree", lags == (0, 0), lags)


def rollbacks_are_no_errors_for_librdkafka(node: Node) -> None:
    produce(node.kafka, "followed", ["first"])
    with contextlib.closing(consumer(node.kafka, "billing", {"enable.partition.eof": True, "log_level": 0})) as reader:
        reader.assign([TopicPartition("followed", 0, 0)])
        take(reader, 1)
        for end in range(1, 16):
            event = next_event(reader)
            must(f"after {end - 1} rollbacks, the consumer only reaches the end",
                 event.error() and event.error().code() == KafkaError._PARTITION_EOF, event.error() or event.value())
            roll_back(node, "followed", end)
        next_event(reader)
        produce(node.kafka, "followed", ["last"])
        must("it gets the next record", take(reader, 1)[0].value() == b"last")


def a_forced_leader_makes_groups_start_again_from_their_commits(binaries: Path) -> None:
    with own_cluster(binaries, 3) as cluster:
        stale, held = cluster.nodes["3"], [TopicPartition("orders", 0)]
        cluster.call("topic", "create", "orders", "--keep", "1d")
        options = {"log_level": 0, "reconnect.backoff.max.ms": 500, "session.timeout.ms": 120_000}
        with contextlib.closing(consumer(cluster.kafka, "billing", options)) as reader:
            reader.subscribe(["orders"])
            produce(cluster.kafka, "orders", numbered("common", 10))
            take(reader, 10)
            until("the consumer commits", lambda: try_commit(reader, "orders", [0], 10))
            with WireMember(coordinator_of(stale.kafka, "watch"), "watch", ["orders"]) as member:
                must("a member of another group joins", member.join_alone() == 0)
            common = epoch_of(cluster.nodes[cluster.leader("orders")].kafka, "orders")
            stale.stop()
            produce(cluster.kafka, "orders", numbered("lost", 50), {"log_level": 0})
            take(reader, 50)
            reader.pause(held)
            lost = epoch_of(cluster.nodes["1"].kafka, "orders")
            cluster.wipe("1", "2")
            start_brokers(cluster)
            with commits_stay_refused(stale.kafka, member, "orders"):
                until("the stale replica is forced to lead",
                      lambda: cluster.try_call("partition", "force-leader", "orders", "0", "3", "--yes-lose-data")[0] == 0)
            produce(cluster.kafka, "orders", numbered("new", 80))
            leader = cluster.nodes[cluster.leader("orders")]
            must("the epoch rises", epoch_of(leader.kafka, "orders") > lost)
            for asked in common, lost:
                with WireClient(leader.kafka) as client:
                    found = client.call_partition(OFFSET_FOR_LEADER_EPOCH, 4, "orders", epoch=asked)
                must("the earlier epochs end where the logs part", (found.error, found.end) == (0, 10), found)
            until("the members of the topic's groups are removed", lambda: UNKNOWN_MEMBER_ID == try_call(
                coordinator_of(stale.kafka, "watch"), HEARTBEAT, 0, **member.identity).error)
            reader.resume(held)
            missing = {each.encode() for each in numbered("new", 80)}

            def has_all() -> bool:
                missing.difference_update(each.value() for each in reader.consume(100, 0.1))
                return not missing
            until("librdkafka gets every new record", has_all, details=lambda: sorted(missing))
            until("it can commit in the new log", lambda: try_commit(reader, "orders", [0], 90))
        audit_passes(cluster)


def main() -> None:
    binaries = parse_bin(__doc__)
    with kafka_node(binaries) as node:
        run_cases(node, an_unknown_producer_starts_at_the_lowest_sequence_that_it_repeats,
                  a_topic_that_is_replaced_makes_its_groups_start_again,
                  an_idempotent_producer_outlives_its_topic, every_api_has_the_leaders_epoch,
                  a_request_with_another_epoch_is_refused, a_restart_begins_an_epoch_and_keeps_the_earlier_one,
                  a_commit_beyond_the_end_skips_no_later_record, a_negative_commit_is_stored_and_settles_nothing,
                  a_seek_or_purge_drops_the_epoch_of_the_last_commit, rolled_back_messages_are_no_lag,
                  rollbacks_are_no_errors_for_librdkafka,
                  a_restore_ends_the_epoch_where_the_backup_ends)
    run_each(binaries, a_forced_leader_makes_groups_start_again_from_their_commits)


if __name__ == "__main__":
    main()
