#!/usr/bin/python3
"""Under load, a node stays within its memory bound, keeps each producer's order, and serves every consumer."""
import argparse
import collections
import contextlib
import functools
import random
import re
import select
import signal
import struct
import subprocess
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from starting import ROOT, Cluster, own_cluster, run_each
from raw_client import batch
from support import bare_amqp
from support.bare_amqp import NO_TABLE, short
from support.checks import must, say, until
from support.costs import status_mb
from support.kafka_brokers import audit_passes, create_topic, kafka_node, produce, watermarks
from support.programs import Node, free_port
from wire_client import (DESCRIBE_PRODUCERS, FETCH, INIT_PRODUCER_ID, PRODUCE, WireClient, one_partition, records_batch,
                         request_frame, values_in)

BOUND_MIB = int(re.findall(r"WAYBILLD_MEMORY_BYTES_MAX: (\d+)MiB", (ROOT / "compose.yaml").read_text())[0])
BOUND = f"--memory.bytes-max={BOUND_MIB}MiB"
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")  # in the order of their numbers
AMQP_PORT = free_port()
REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS, STORAGE_ERROR = 7, 19, 56


def check_peak(node: Node, after: str) -> None:
    peak = status_mb(node.process.pid, "VmHWM")
    say(f"  after {after}, the peak resident size is {peak:.0f} MiB, {peak / BOUND_MIB:.2f} times the bound")
    must("the node stays within 1.15 times its bound", peak <= 1.15 * BOUND_MIB)


def ended_with(cleanup: contextlib.ExitStack, process: subprocess.Popen[Any]) -> subprocess.Popen[Any]:
    cleanup.enter_context(process)
    cleanup.callback(process.kill)
    return process


def leave_fetches_unread(cleanup: contextlib.ExitStack, node: Node, topic: str, partitions: int,
                         **fields: int) -> WireClient:
    client = cleanup.enter_context(WireClient(node.kafka))
    wanted = [{"index": each, "max_bytes": (16 << 20) // partitions} for each in range(partitions)]
    client.sendall(4 * request_frame(FETCH, 11, topics=[{"name": topic, "partitions": wanted}], **fields))
    return client


def stall_consumers(cleanup: contextlib.ExitStack, node: Node, topic: str) -> None:
    """Two of each protocol ask for as much as they may, and then read nothing."""
    natives = []
    for number in range(2):
        leave_fetches_unread(cleanup, node, topic, 1, wait=20_000, min_bytes=16 << 20)
        amqp = cleanup.enter_context(contextlib.closing(bare_amqp.Connection(AMQP_PORT)))
        amqp.call((60, 20), bytes(2) + short(f"{topic}/amqp-{number}") + short("stalled") + b"\0" + NO_TABLE, (60, 21))
        natives.append(ended_with(cleanup, node.waybill.begin(
            "consume", topic, "--group", f"native-{number}", "--prefetch", "100000", stdout=subprocess.DEVNULL)))
    until("the consumers have subscribed",
          lambda: sum(each["partitions"][0]["consumers"] for each in node.waybill.objects("group", "list", topic)) == 4)
    for each in natives:
        each.send_signal(signal.SIGSTOP)


def publish_over_amqp(topic: str, bodies: list[bytes]) -> None:
    head = bare_amqp.method_frame((60, 40), bytes(2) + short("waybill.topics") + short(topic) + b"\0")
    with contextlib.closing(bare_amqp.Connection(AMQP_PORT)) as connection, ThreadPoolExecutor(1) as pool:
        connection.call((85, 10), b"\0", (85, 11))
        sending = pool.submit(connection.socket.sendall, b"".join(
            head + bare_amqp.frame(bare_amqp.HEADER, struct.pack(">HHQH", 60, 0, len(body), 0))
            + bare_amqp.frame(bare_amqp.BODY, body) for body in bodies))
        while struct.unpack_from(">Q", connection.expect(bare_amqp.ACK))[0] < len(bodies):
            pass
        sending.result()


def check_order(cleanup: contextlib.ExitStack, node: Node, topic: str, bodies: list[bytes], producers: int) -> None:
    """Each producer has its own key."""
    reader = ended_with(cleanup, subprocess.Popen(
        ["kcat", "-b", node.kafka, "-t", topic, "-C", "-e", "-q", "-f", "%k %s\n", "-X", "fetch.wait.max.ms=10",
         "-X", "queued.max.messages.kbytes=1000000", "-X", "queued.min.messages=1000000"], stdout=subprocess.PIPE))
    counts: collections.Counter[bytes] = collections.Counter()
    for line in reader.stdout or ():
        key, body = line[:-1].split(b" ", 1)
        if counts[key] >= len(bodies) or body != bodies[counts[key]]:
            must(f"record {counts[key]} of producer {key!r} comes next", False, body[:9])
        counts[key] += 1
    must("every record is stored", list(counts.values()) == [len(bodies)] * producers, counts)


def a_burst_keeps_its_order_and_the_bound(binaries: Path, megabytes: int) -> None:
    noise = random.Random(1)
    bodies = [(b"%09d" % number + noise.randbytes(100).hex().encode()).ljust(1000, b".") for number in range(1000 * megabytes)]
    with kafka_node(binaries, BOUND, f"--amqp.listen=127.0.0.1:{AMQP_PORT}") as node:
        lines = node.work / "lines"
        lines.write_bytes(b"\n".join(bodies) + b"\n")
        with contextlib.ExitStack() as cleanup:
            for codec in CODECS:  # the stalled consumers of earlier topics stay
                create_topic(node.kafka, codec)
                stall_consumers(cleanup, node, codec)
                senders = [ended_with(cleanup, subprocess.Popen(
                    ["kcat", "-b", node.kafka, "-t", codec, "-P", "-z", codec, "-k", f"kafka-{number}", "-l", lines]))
                    for number in range(12)]
                senders.append(ended_with(cleanup, node.waybill.begin(
                    "publish", codec, lines, "--key", "native", "--attempts", "1000", "--retry-interval", "200ms",
                    stdout=subprocess.DEVNULL, stderr=cleanup.enter_context(node.log.open("ab")))))
                publish_over_amqp(codec, bodies)
                statuses = [each.wait() for each in senders]
                must("every producer succeeds", not any(statuses), statuses)
                check_order(cleanup, node, codec, bodies, len(senders) + 1)
                check_peak(node, f"the burst with the codec {codec}")
        audit_passes(node.waybill)


def pipeline(address: str, frames: list[bytes]) -> list[Any]:
    """Sends Produce requests without waiting for answers. @returns the answers for all their partitions"""
    with ThreadPoolExecutor(1) as pool, WireClient(address) as client:
        pool.submit(client.sendall, b"".join(frames))
        return [each for _ in frames for each in client.receive(PRODUCE, 7).topics[0].partitions]


def to_all_partitions(topic: str, partitions: int, records: bytes) -> bytes:
    return request_frame(PRODUCE, 7, topics=[
        {"name": topic, "partitions": [{"index": each, "records": records} for each in range(partitions)]}])


def batches_count_at_their_unpacked_size(binaries: Path) -> None:
    values = [(b"%d" % number).ljust(50_000, b"a") for number in range(100)]
    requests = [[to_all_partitions("logs", 16, records_batch(values, codec))] * 3 for codec in range(1, len(CODECS))]
    with kafka_node(binaries, BOUND) as node, ThreadPoolExecutor(len(requests)) as pool:
        create_topic(node.kafka, "logs", 16)
        codes = {each.error for answers in pool.map(functools.partial(pipeline, node.kafka), requests) for each in answers}
        check_peak(node, "960 MB in compressed batches of 5 MB")
        must("every batch is confirmed", codes == {0}, codes)
        must("and stored once", watermarks(node.kafka, "logs") == (0, 1200))


def batches_wait_at_a_full_queue(binaries: Path) -> None:
    frames = [to_all_partitions("narrow", 1, batch(random.Random(1).randbytes(10_000)))] * 100
    small_batches = "--net.batch-bytes-max=64KiB", "--net.message-bytes-max=32KiB"
    for flag in "--storage.pending-bytes-max=64KiB", "--partitions.waiting-max=2":
        with kafka_node(binaries, flag, *small_batches) as node, ThreadPoolExecutor(4) as pool:
            create_topic(node.kafka, "narrow")
            for answers in pool.map(functools.partial(pipeline, node.kafka), [frames] * 4):
                codes, offsets = collections.Counter(each.error for each in answers), [each.offset for each in answers]
                must(f"with {flag}, no batch is refused", list(codes) == [0], codes)
                must("the batches of a connection keep their order", offsets == sorted(set(offsets)), offsets)


def check_refusal_ends_the_connection(node: Node, sizes: list[int], codes: list[int]) -> None:
    with WireClient(node.kafka) as client:
        client.sendall(b"".join(to_all_partitions("limited", 1, records_batch([b"x"] * size)) for size in sizes))
        found = [client.receive(PRODUCE, 7).topics[0].partitions[0].error for _ in sizes]
        must("the batches behind a refused one are refused too", found == codes, found)
        client.settimeout(30)
        must("the node then closes the connection", client.is_closed())


def no_batch_overtakes_a_refused_one(binaries: Path) -> None:
    with kafka_node(binaries) as node:
        create_topic(node.kafka, "limited")
        node.waybill.call("group", "set", "limited", "workers", "--max-length", "5", "--overflow", "refuse")
        check_refusal_ends_the_connection(node, [2, 4, 1, 1], [0, *[NOT_ENOUGH_REPLICAS] * 3])
        must("only the first is stored", watermarks(node.kafka, "limited") == (0, 2))
        node.waybill.call("consume", "limited", "--group", "workers", "--max", "2")
        found = pipeline(node.kafka, [to_all_partitions("limited", 1, records_batch([b"x"] * size)) for size in (4, 1)])
        must("a new connection stores the retries", [each.offset for each in found] == [2, 6], found)
        node.waybill.call("group", "set", "limited", "workers", "--max-length", "none")
        node.stop()
        node.command.append("--storage.disk-free-min=1000000GiB")
        node.start()
        until("the disk counts as full", lambda: "disk-full" in node.waybill.try_call("alarms")[1])
        check_refusal_ends_the_connection(node, [1, 1, 1], [STORAGE_ERROR, NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS])


@contextlib.contextmanager
def with_a_paused_follower(binaries: Path) -> Iterator[tuple[Cluster, str, Callable[[], None]]]:
    """The topic `narrow` has room for one batch, which cannot be committed. Gives its leader's address, and what resumes."""
    with own_cluster(binaries, 2, "--partitions.waiting-max=2", "--node.replica-lag=1m",
                     "--coordinator.session-timeout=40s") as cluster:
        cluster.call("topic", "create", "narrow", "--replicas", "2", "--min-in-sync", "2", "--keep", "1h")
        leader = cluster.leader("narrow")
        (follower,) = set(cluster.nodes) - {leader}
        cluster.pause(follower)
        yield cluster, cluster.nodes[leader].kafka, lambda: cluster.resume(follower)


def one_record(timeout_ms: int) -> bytes:
    return request_frame(PRODUCE, 7, timeout=timeout_ms, topics=one_partition("narrow", records=records_batch([b"x"])))


def the_wait_for_room_expires(binaries: Path) -> None:
    with with_a_paused_follower(binaries) as (cluster, address, resume):
        codes = [each.error for each in pipeline(address, [one_record(8000)] * 3)]
        must("the waiting batches are refused", codes == [REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS], codes)
        resume()
        found = pipeline(cluster.nodes[cluster.leader("narrow")].kafka, [one_record(60_000)])
        must("they are not stored later", [each.offset for each in found] == [1], found)


def nothing_is_read_behind_a_slow_batch(binaries: Path) -> None:
    """So the time of the second batch does not run out."""
    with with_a_paused_follower(binaries) as (_, address, resume), WireClient(address) as client:
        for timeout_ms in 60_000, 3000:
            client.sendall(one_record(timeout_ms))
            must("no batch is answered", not select.select([client], [], [], 3)[0])
        resume()
        found = [client.receive(PRODUCE, 7).topics[0].partitions[0] for _ in range(2)]
        must("both are stored", [(each.error, each.offset) for each in found] == [(0, 0), (0, 1)], found)


def unread_responses_stop_no_other_consumer(binaries: Path) -> None:
    noise = random.Random(1)
    with kafka_node(binaries, BOUND) as node, contextlib.ExitStack() as cleanup:
        create_topic(node.kafka, "backlog", 16)
        produce(node.kafka, "backlog", [{"value": noise.randbytes(10_000), "partition": n % 16} for n in range(3200)])
        produce(node.kafka, "alerts", [alert := noise.randbytes(200_000)])
        client = cleanup.enter_context(WireClient(node.kafka))
        for count in range(1, 13):
            stalled = leave_fetches_unread(cleanup, node, "backlog", 16)
            until("a response waits for its reader", lambda: select.select([stalled], [], [], 0)[0])
            # The wait ends before the node closes the stalled connections, which would free their memory.
            found = client.call(FETCH, 11, wait=10_000, topics=one_partition("alerts")).topics[0].partitions[0]
            must(f"beside {count} stalled consumers, another gets its record", values_in(found.records) == [alert], found.error)
        check_peak(node, "twelve consumers have stalled")


def served_partitions(client: WireClient, count: int, moves_served_back: bool) -> list[int]:
    """Each response has room for one record. librdkafka rotates its list, and Java's client moves what was served back."""
    order, offsets, served = list(range(count)), [0] * count, []
    for _ in range(4 * count):
        wanted = [{"index": each, "offset": offsets[each], "max_bytes": 1000} for each in order]
        found = client.call(FETCH, 11, wait=10_000, max_bytes=1000, topics=[{"name": "scans", "partitions": wanted}])
        for each in found.topics[0].partitions:
            offsets[each.index] += len(values_in(each.records))
            served += [each.index] * bool(each.records)
        order.append(order.pop(order.index(served[-1]) if moves_served_back else 0))
    return served


def the_partitions_of_a_fetch_take_turns(binaries: Path) -> None:
    with kafka_node(binaries) as node:
        create_topic(node.kafka, "scans", 4)
        pipeline(node.kafka, [to_all_partitions("scans", 4, batch(bytes(5000)))] * 16)
        for count in 2, 3, 4:
            for moves_served_back in False, True:
                with WireClient(node.kafka) as client:
                    served = served_partitions(client, count, moves_served_back)
                must(f"each of {count} partitions is served", all(served.count(each) >= 3 for each in range(count)), served)


def a_full_pool_forgets_the_older_producers(binaries: Path) -> None:
    count, partitions = 4000, 8
    with kafka_node(binaries, "--memory.bytes-max=64MiB") as node, WireClient(node.kafka) as client:
        create_topic(node.kafka, "visits", partitions)
        ids = [client.call(INIT_PRODUCER_ID, 0).producer for _ in range(count)]
        frames = [to_all_partitions("visits", partitions, batch(b"x", each, 0, 0)) for each in ids]
        codes = collections.Counter(each.error for each in pipeline(node.kafka, frames))
        must("no producer is refused", list(codes) == [0], codes)
        found = client.call(DESCRIBE_PRODUCERS, 0, topics=[{"name": "visits", "partitions": range(partitions)}])
        known = [sorted(each.producer for each in partition.producers) for partition in found.topics[0].partitions]
        say(f"  of {count} producers, the partitions remember {[len(each) for each in known]}")
        must("some are forgotten", sum(map(len, known)) < count * partitions)
        must("each partition keeps the newest, and at least 1,000",
             all(len(each) >= 1000 and each == ids[-len(each):] for each in known))
        offsets = {each.offset for each in pipeline(node.kafka, [frames[-1000]])}
        must("their retries are recognised", offsets == {count - 1000}, offsets)
        audit_passes(node.waybill)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    parser.add_argument("--megabytes", type=int, default=10, help="what each producer of a burst sends")
    options = parser.parse_args()
    run_each(options.bin, batches_wait_at_a_full_queue, no_batch_overtakes_a_refused_one, the_wait_for_room_expires,
             nothing_is_read_behind_a_slow_batch, the_partitions_of_a_fetch_take_turns, unread_responses_stop_no_other_consumer,
             a_full_pool_forgets_the_older_producers, batches_count_at_their_unpacked_size)
    say("a burst keeps its order and the bound")
    a_burst_keeps_its_order_and_the_bound(options.bin, options.megabytes)


if __name__ == "__main__":
    main()
