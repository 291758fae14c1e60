"""Scenarios of comparison_test.py: producing, fetching, offsets and leader epochs."""
import random
import struct
import time

from comparison_client import (EARLIEST, LATEST, TIMEOUT_MS, Client, Observations, batches_of, make_batch, now_ms, offsets_of,
                               only_partition, pick, records_of)
from kafka.record.util import calc_crc32c  # type: ignore[import]

from support.checks import until

CODECS = {"none": 0, "gzip": 1, "snappy": 2, "lz4": 3, "zstd": 4}
NOISE = random.Random(1).randbytes(5000)  # does not compress


def patched(batch: bytes, position: int, replacement: bytes) -> bytes:
    """@returns the batch with other bytes in its header, and a checksum that fits"""
    changed = batch[:position] + replacement + batch[position + len(replacement):]
    return changed[:17] + struct.pack(">I", calc_crc32c(changed[21:])) + changed[21:]


def epoch_name(epoch: int, current: int) -> object:
    """Epochs are compared by their relation to the one in the metadata."""
    return "current" if epoch == current >= 0 else epoch if epoch < 0 else "older" if epoch < current else "newer"


def produce(client: Client) -> Observations:
    topic, good = client.create("produce"), make_batch(b"a", b"b")
    yield "acks", [pick(client.append(topic, good, acks=acks), "error offset append_time log_start") for acks in (1, -1)]
    client.begin("Produce", None, 0, TIMEOUT_MS, [(topic, [(0, good)])])
    yield "without_acks", client.append(topic, good).offset
    yield "invalid_acks", pick(client.append(topic, good, acks=2), "error offset")
    yield "unknown_topic", pick(client.append("absent", good), "error offset log_start")
    yield "unknown_partition", client.append(topic, good, partition=1).error
    yield "invalid_topic_name", client.append("no name", good).error
    with Client(client.address) as other:
        other.begin("Produce", None, 0, TIMEOUT_MS, [("absent", [(0, good)])])
        yield "failure_without_acks_closes", other.is_closed_by_node()
    client.delete_records(topic, 3)
    yield "log_start_after_deletion", pick(client.append(topic, good), "error offset log_start")


def bad_batches(client: Client) -> Observations:
    topic, good = client.create("bad-batches"), make_batch(b"a", b"b")
    yield "checksum", pick(client.append(topic, good[:-1] + b"?"), "error offset")
    yield "record_count", client.append(topic, patched(good, 57, struct.pack(">i", 3))).error
    yield "control_batch", client.append(topic, patched(good, 21, struct.pack(">h", 0x20))).error
    yield "base_offset", client.append(topic, patched(good, 0, struct.pack(">q", 7))).error
    compacted = client.create("bad-batches-compacted", {"cleanup.policy": "compact"})
    yield "no_key_in_compacted_topic", client.append(compacted, make_batch(b"a", key=None)).error


def codecs(client: Client) -> Observations:
    value = b"text " * 200
    for name, codec in CODECS.items():
        topic = client.create(f"codec-{name}")
        error, fetched = client.append(topic, make_batch(value, value, codec=codec)).error, client.fetch(topic, 0)
        yield name, [error, [each.codec for each in batches_of(fetched)], [each.value == value for each in records_of(fetched)]]
    for name in ("lz4", "uncompressed"):
        topic = client.create(f"codec-of-topic-{name}", {"compression.type": name})
        client.append(topic, make_batch(value, codec=CODECS["gzip"]))
        yield f"topic_asks_for_{name}", [each.codec for each in batches_of(client.fetch(topic, 0))]


def sizes(client: Client) -> Observations:
    topic = client.create("sizes", {"max.message.bytes": "2000"})
    overhead = len(make_batch(NOISE[:1000])) - 1000
    yield "at_and_above_the_limit", [client.append(topic, make_batch(NOISE[:size - overhead])).error for size in (2000, 2001)]
    yield "limit_counts_the_batch", client.append(topic, make_batch(*[NOISE[:800]] * 3)).error
    yield "limit_counts_compressed_bytes", client.append(topic, make_batch(bytes(50_000), codec=CODECS["gzip"])).error
    yield "two_megabytes_by_default", client.append(client.create("sizes-default"), make_batch(bytes(2_000_000))).error


def idempotence(client: Client) -> Observations:
    topic = client.create("idempotence")
    granted, started = client.call("InitProducerId", None, 0), now_ms()
    yield "new_producer", [granted.error, granted.producer >= 0, granted.epoch]

    def send(epoch: int, sequence: int, value: bytes = b"a", producer: int = granted.producer) -> list[object]:
        with Client(client.address) as fresh:  # Waybill's answer depends on earlier refusals on the connection
            return pick(fresh.append(topic, make_batch(value, producer=(producer, epoch, sequence), times=[started])),
                        "error offset")
    yield "in_order", [send(0, sequence) for sequence in range(7)][-1]
    yield "retry_of_the_last_batch", send(0, 6)
    yield "retry_of_the_fifth_last_batch", send(0, 2)
    yield "retry_of_an_older_batch", send(0, 1)
    yield "gap", send(0, 9)
    yield "new_epoch_with_a_gap", send(1, 3)
    yield "new_epoch", send(1, 0)
    yield "old_epoch", send(0, 7)
    yield "other_records_in_a_retry", send(1, 0, b"other")
    yield "fetched_producer_id", batches_of(client.fetch(topic, 0))[0].producer == granted.producer
    unknown = make_batch(b"a", producer=(client.call("InitProducerId", None, 0).producer, 0, 5))
    yield "unknown_producer_twice", [client.append(topic, unknown).error for _ in range(2)]


def transactions(client: Client) -> Observations:
    def settled(api: str, *values: object) -> object:
        waiting = ("COORDINATOR_NOT_AVAILABLE", "COORDINATOR_LOAD_IN_PROGRESS", "NOT_COORDINATOR")
        return until(f"{api} is answered", lambda: (error := client.call(api, *values).error) not in waiting and error)
    yield "start", [settled("FindCoordinator", "transfer", 1), settled("InitProducerId", "transfer", TIMEOUT_MS)]


def record_fields(client: Client) -> Observations:
    topic, started = client.create("fields"), now_ms()
    headers = [("a", b"1"), ("a", b"2"), ("null", None), ("", b"")]
    for key, value in ((None, b""), (b"", None)):
        client.append(topic, make_batch(value, key=key, headers=headers))
    yield "null_and_empty", [pick(each, "key value headers") for each in records_of(client.fetch(topic, 0))]
    client.append(topic, make_batch(b"a", b"b", b"c", times=[started, started - 5000, started + 5000]))
    yield "create_time", [[each.timestamp - started, each.timestamp_type] for each in records_of(client.fetch(topic, 2))]
    client.append(topic, make_batch(b"a", times=[-1]))
    yield "no_timestamp", [each.timestamp for each in records_of(client.fetch(topic, 5))]
    strict = client.create("fields-strict", {"message.timestamp.difference.max.ms": "60000"})
    yield "timestamp_beyond_the_topics_limit", client.append(strict, make_batch(b"a", times=[started - 3_600_000])).error


def log_append_time(client: Client) -> Observations:
    topic, before = client.create("append-time", {"message.timestamp.type": "LogAppendTime"}), now_ms()
    batch = make_batch(b"a", b"b", times=[1000, 2000], producer=(client.call("InitProducerId", None, 0).producer, 0, 0))
    stored = client.append(topic, batch)
    yield "produce", [stored.error, before <= stored.append_time <= now_ms()]
    yield "fetch", [[each.timestamp_type, each.timestamp == stored.append_time] for each in records_of(client.fetch(topic, 0))]
    found = client.list_offset(topic, before)
    yield "list_offsets", [found.offset, found.time == stored.append_time]
    until("the clock advances", lambda: now_ms() > stored.append_time + 5)
    retried = client.append(topic, batch)
    yield "retry_has_the_first_time", [retried.offset, retried.append_time == stored.append_time]


def fetch(client: Client) -> Observations:
    topic = client.create("fetch", records=5)
    for name, offset in (("from_the_start", 0), ("at_the_end", 5), ("beyond_the_end", 6), ("negative_offset", -1)):
        found = client.fetch(topic, offset)
        yield name, [*pick(found, "error high_watermark last_stable log_start read_replica"), offsets_of(found)]
    yield "inside_a_batch", offsets_of(client.fetch(topic, 3))
    yield "read_committed", pick(client.fetch(topic, 0, isolation=1), "error last_stable aborted")
    yield "unknown_topic_and_partition", [client.fetch("absent", 0).error, client.fetch(topic, 0, partition=1).error]
    for name, offset, bytes_min in (("waits_at_the_end", 5, 1), ("waits_for_min_bytes", 0, 100_000)):
        began = time.monotonic()
        found = client.fetch(topic, offset, wait_ms=400, bytes_min=bytes_min)
        yield name, [time.monotonic() - began > 0.35, offsets_of(found)]
    wanted = [(topic, [(0, -1, 0, -1, 1 << 20)])]
    yield "new_session", client.call("Fetch", -1, 0, 1, 1 << 20, 0, 0, 0, wanted, [], "").session != 0
    yield "unknown_session", client.call("Fetch", -1, 0, 1, 1 << 20, 0, 12345, 1, wanted, [], "").error


def fetch_limits(client: Client) -> Observations:
    topic = client.create("limits", partitions=2)
    for partition in (0, 0, 0, 1):
        client.append(topic, make_batch(NOISE), partition=partition)
    yield "first_batch_exceeds_the_limit", offsets_of(client.fetch(topic, 0, bytes_max=10))
    yield "limit_of_the_partition", offsets_of(client.fetch(topic, 0, bytes_max=12_000))
    wanted = [(topic, [(partition, -1, 0, -1, 1 << 20) for partition in (1, 0)])]
    found = client.call("Fetch", -1, 0, 1, 6000, 0, 0, -1, wanted, [], "").topics[0].partitions
    yield "limit_of_the_response", [[each.index, offsets_of(each)] for each in found]


def list_offsets(client: Client) -> Observations:
    topic, started = client.create("list-offsets"), now_ms()
    yield "empty", [pick(client.list_offset(topic, each), "error offset time") for each in (EARLIEST, LATEST, 0)]
    for times in ((100, 300, 200), (400, 500)):
        client.append(topic, make_batch(*[b"a"] * len(times), times=[started + each for each in times]))
    yield "ends", [pick(client.list_offset(topic, each), "error offset time") for each in (EARLIEST, LATEST)]
    found = [client.list_offset(topic, started + each) for each in (0, 100, 150, 350, 500)]
    yield "by_time", [[each.offset, each.time - started] for each in found]
    yield "after_the_last_time", pick(client.list_offset(topic, started + 501), "error offset time epoch")
    yield "unknown_topic", pick(client.list_offset("absent", LATEST), "error offset time epoch")
    twice = client.call("ListOffsets", -1, 0, [(topic, [(0, -1, EARLIEST), (0, -1, LATEST)])])
    yield "partition_named_twice", sorted({each.error for each in twice.topics[0].partitions})


def leader_epochs(client: Client) -> Observations:
    topic = client.create("epochs")
    current = client.leader_epoch(topic)

    def end_of(epoch: int, believed: int = -1, name: str = topic) -> list[object]:
        found = only_partition(client.call("OffsetForLeaderEpoch", -1, [(name, [(0, believed, epoch)])]))
        return [found.error, epoch_name(found.epoch, current), found.end]
    yield "first_epoch_is_0", current == 0
    yield "end_in_an_empty_log", end_of(current)
    client.append(topic, make_batch(b"a", b"b", b"c"))
    yield "in_batches", [epoch_name(each.epoch, current) for each in batches_of(client.fetch(topic, 0))]
    yield "in_list_offsets", [epoch_name(client.list_offset(topic, each).epoch, current) for each in (EARLIEST, LATEST, 0)]
    # Kafka's epoch is 0, and -1 means none. It compares every other number, so -2 stands for an older epoch there.
    for name, believed in (("current", current), ("newer", current + 1), ("older", current - 1 if current > 0 else -2)):
        yield f"client_has_{name}_epoch", [client.fetch(topic, 0, epoch=believed).error,
                                           client.list_offset(topic, LATEST, epoch=believed).error, end_of(current, believed)[0]]
    yield "end_of_the_current_epoch", end_of(current)
    yield "end_of_a_future_epoch", end_of(current + 1)
    yield "end_of_no_epoch", end_of(-1)
    yield "end_in_an_unknown_topic", end_of(0, name="absent")


def delete_records(client: Client) -> Observations:
    topic = client.create("delete-records", records=10)
    for name, before in (("some", 4), ("again_fewer", 2), ("beyond_the_end", 11), ("negative", -5)):
        yield name, pick(client.delete_records(topic, before), "error log_start")
    yield "fetch_before_and_at_the_start", [pick(client.fetch(topic, offset), "error log_start") for offset in (3, 4)]
    yield "list_offsets", [client.list_offset(topic, each).offset for each in (EARLIEST, 0)]
    yield "all", pick(client.delete_records(topic, -1), "error log_start")
    yield "unknown_topic", pick(client.delete_records("absent", 0), "error log_start")
    compacted = client.create("delete-records-compacted", {"cleanup.policy": "compact"}, records=3)
    yield "compacted_topic", pick(client.delete_records(compacted, 2), "error log_start")


SCENARIOS = (produce, bad_batches, codecs, sizes, idempotence, transactions, record_fields, log_append_time, fetch, fetch_limits,
             list_offsets, leader_epochs, delete_records)
