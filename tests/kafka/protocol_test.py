#!/usr/bin/python3
"""Kafka's protocol on a bare socket: versions, the order of responses, sequences, limits and bad input."""
import concurrent.futures
import socket
import struct
from typing import Any

from kafka.protocol import admin  # type: ignore[import]
from kafka.protocol.fetch import FetchRequest  # type: ignore[import]
from kafka.protocol.metadata import MetadataRequest  # type: ignore[import]
from kafka.protocol.offset import OffsetRequest  # type: ignore[import]
from kafka.protocol.produce import ProduceRequest  # type: ignore[import]
from raw_client import RawClient, batch, frame, frame_of, framed, producing

from support.checks import must, until
from support.kafka_brokers import kafka_node, read_partition, run_cases, values_of
from support.programs import Node, ask_http, free_port, parse_bin

HTTP = f"127.0.0.1:{free_port()}"


def metric(name: str) -> int:
    return sum(int(line.split()[-1]) for line in ask_http(HTTP, "/metrics")[1].splitlines() if line.startswith(name))


def fetching(topic: str, offset: int, wait_ms: int = 0, version: int = 4) -> Any:
    partition = (0, *[-1] * (version >= 9), offset, *[-1] * (version >= 5), 1 << 20)
    fields: list[object] = [-1, wait_ms, 1, 1 << 20, 0, *[0, -1] * (version >= 7), [(topic, [partition])], [], ""]
    return FetchRequest[version](*fields[:len(FetchRequest[version].SCHEMA)])


def end_of(client: RawClient, topic: str, version: int = 1) -> int:
    return int(client.ask(OffsetRequest[version](-1, *[0] * (version >= 2), [(topic, [(0, -1)])])).topics[0][1][0][3])


def classic_versions_have_the_fields_that_a_client_expects(node: Node) -> None:
    with RawClient(node.kafka) as client:
        client.sendall(frame(18, 99, b"unknown"))
        newer = client.response(admin.ApiVersionRequest[0]())
        must("a newer client is told the versions", newer.error_code == 35 and (18, 0, 4) in newer.api_versions, newer)
        for version in range(6):
            found = client.ask(MetadataRequest[version](["versions"] * 2, *[True] * (version >= 4)))
            must("the one broker leads", [each[-1][0][2] for each in found.topics] == [found.brokers[0][0]], found)
        for version in range(8):
            topics = [("versions", [(0, batch(b"abc"))])]
            found = client.ask(ProduceRequest[version](*[None] * (version >= 3), 1, 60_000, topics)).topics[0][1][0]
            must("Produce works from version 3", found[1:3] == ((0, version - 3) if version >= 3 else (35, -1)), found)
        for version in range(4, 12):
            found = client.ask(fetching("versions", 1, version=version)).topics[0][1][0]
            must("Fetch has the end and the records", found[1:4] == (0, 5, 5) and found[-1].count(b"abc") == 4, found)
        must("ListOffsets has the end", [end_of(client, "versions", version) for version in (1, 2, 3)] == [5] * 3)
    counted = [metric(name) for name in ("waybill_kafka_produced", 'waybill_edge_stored_total{protocol="kafka"}',
                                         'waybill_kafka_produce_errors_total{code="35"}', "waybill_kafka_fetched")]
    must("the metrics count it", counted == [5, 5, 3, 32], counted)


def pipelined_requests_take_effect_and_are_answered_in_order(node: Node) -> None:
    requests = [MetadataRequest[1](["ordered"]), fetching("ordered", 0, wait_ms=100)]
    for number in range(100):
        requests += [producing("ordered", batch(b"%d" % number)), producing("absent", batch(b"x"))]
    requests.append(fetching("ordered", 100))
    with RawClient(node.kafka) as client:
        client.sendall(b"".join(frame_of(each, number) for number, each in enumerate(requests)))
        client.sendall(frame_of(requests[0], -1))
        client.shutdown(socket.SHUT_WR)
        found = [client.response(each, number).topics[0][-1][0][1:3] for number, each in enumerate(requests)][1:]
    must("each fetch sees what came before it", (found[0], found[-1]) == ((0, 0), (0, 100)), found)
    must("each batch has its own answer", found[1:-1] == [each for n in range(100) for each in ((0, n), (3, -1))], found)


def batches_without_acks_outlive_their_connection(node: Node) -> None:
    with RawClient(node.kafka) as client:
        client.metadata("unanswered")
        with RawClient(node.kafka) as hasty:
            hasty.metadata()
            hasty.sendall(b"".join(frame_of(producing("unanswered", batch(b"%d" % n), acks=0)) for n in range(200)))
        until("all are stored", lambda: end_of(client, "unanswered") == 200)
        must("in order", values_of(read_partition(node.kafka, "unanswered")) == [(n, str(n)) for n in range(200)])
        client.sendall(frame_of(producing("absent", batch(b"x"), acks=0)))
        must("a failure closes the connection", client.is_closed_by_node())


def a_bad_batch_fails_alone(node: Node) -> None:
    good = batch(b"good")
    with RawClient(node.kafka) as client:
        client.metadata("mixed")
        partitions = [(0, good[:-1] + b"?"), (0, None), (9, good), (-1, good), *[(0, good)] * 40]
        found = client.ask(ProduceRequest[7](None, -1, 60_000, [("mixed", partitions), ("no name", [(0, good)])]))
        outcomes = [each[1:3] for _, answers in found.topics for each in answers]
        must("also among more than net.in-flight-max",
             outcomes == [(2, -1), (87, -1), (3, -1), (3, -1), *((0, n) for n in range(40)), (3, -1)], outcomes)
        must("acks are 0, 1 or all", client.produce("mixed", good, acks=2) == (21, -1))
        client.ask(admin.DeleteTopicsRequest[1](["mixed"], 60_000))
        must("a deleted topic takes nothing", client.produce("mixed", good)[0] in (3, 6, 7))
        until("a new topic of that name does", lambda: client.metadata("mixed") and client.produce("mixed", good) == (0, 0))


def sequences_and_ids_hold_across_a_crash(node: Node) -> None:
    with RawClient(node.kafka) as client:
        before, producer = client.metadata("once"), client.producer_id()
        must("the first batch is stored", client.produce("once", batch(b"a", producer, 0, 0)) == (0, 0))
    node.kill()
    node.start()
    with RawClient(node.kafka) as client:
        must("the cluster is the same", client.metadata("once") == before)
        must("producer ids rise", client.producer_id() > producer)
        found = [client.produce("once", batch(b"a", producer, *each)) for each in ((0, 0), (0, 1), (0, 3), (1, 0), (0, 2))]
        must("a repeat, the next, a gap, a new epoch, the old one",
             found == [(0, 0), (0, 1), (45, -1), (0, 2), (47, -1)], found)


def a_gap_behind_a_retriable_refusal_is_retriable(node: Node) -> None:
    """After error 45, librdkafka would send stored batches again under a new epoch."""
    with RawClient(node.kafka) as client, RawClient(node.kafka) as other:
        producer = client.producer_id()
        first, second = (batch(b"a", producer, 0, sequence) for sequence in (0, 1))
        must("the first batch comes before its topic", client.produce("late", first) == (3, -1))
        client.metadata("late")
        must("the second cannot overtake it", client.produce("late", second) == (19, -1))
        must("nor when it is sent again", client.produce("late", second) == (19, -1))
        must("the retries are stored in order", [client.produce("late", each) for each in (first, second)] == [(0, 0), (0, 1)])
        beyond = batch(b"a", producer, 0, 3)
        must("a gap soon after a refusal is retriable", client.produce("late", beyond) == (19, -1))
        must("a connection without a refusal is told of the gap", other.produce("late", beyond) == (45, -1))


def a_bad_request_closes_its_own_connection_with_one_line(node: Node) -> None:
    cases = [(frame(999, 0, b"", name="two\nlines"), 'API 999 version 0 of Kafka client "two?lines" is not supported'),
             (frame(1, 3, b""), "Fetch version 3"),
             (frame(3, 1, struct.pack(">i", 2**31 - 1)), 'Metadata version 1 of Kafka client "raw" is malformed'),
             (frame(3, 2, struct.pack(">i", 100_001) + bytes(200_002)), "Metadata version 2"),
             (framed(frame_of(producing("bystander", batch(b"cut")))[4:-1]), "Produce version 7"),
             (frame(11, 5, b"\0\x7fgroup"), "JoinGroup version 5"),
             (frame(18, 0, bytes(20_000)), "more than 16 KiB"),
             (frame(36, 0, bytes(4)), "wrong step of the login"),
             (framed(b""), "is malformed"),
             (struct.pack(">i", -1), "kafka.request-bytes-max"),
             (b"GET / HTTP/1.1\r\n\r\n", "kafka.request-bytes-max")]
    good = producing("bystander", batch(b"good"))
    with RawClient(node.kafka) as bystander, open(node.work / "node.log") as log:
        bystander.metadata("bystander")
        log.read()
        for sent, logged in cases:
            with RawClient(node.kafka) as client:
                client.sendall(frame_of(good) + sent + frame_of(good))
                client.response(good)
                must("the connection closes after the earlier response", client.is_closed_by_node(), logged)
            lines = until("the log says why", lambda: [each for each in log.readlines() if "is refused" in each])
            must("in one line", len(lines) == 1 and logged in lines[0], lines)
        must("nothing behind a bad request takes effect", end_of(bystander, "bystander") == len(cases))
    must("they are counted", metric("waybill_kafka_bad_requests") == len(cases))


def a_login_that_has_begun_must_succeed(node: Node) -> None:
    for mechanism, version, code, then in (("GSSAPI", 1, 33, b""), ("PLAIN", 1, 0, frame_of(MetadataRequest[1]([]))),
                                           ("PLAIN", 0, 0, framed(b"\0\0")), ("SCRAM-SHA-256", 0, 0, framed(b"nonsense"))):
        with RawClient(node.kafka) as client:
            found = client.ask(admin.SaslHandShakeRequest[version](mechanism))
            must("the mechanisms are listed", found.error_code == code and "PLAIN" in found.enabled_mechanisms, found)
            client.sendall(then)
            must("the connection closes", client.is_closed_by_node(), mechanism)


def large_requests_wait_for_memory_and_give_it_back(node: Node) -> None:
    large = batch(bytes(600_000))
    with RawClient(node.kafka) as client, concurrent.futures.ThreadPoolExecutor() as pool:
        client.metadata("large")
        stalled = [RawClient(node.kafka) for _ in range(20)]
        for each in stalled:
            each.sendall(struct.pack(">ihh", 8 << 20, 0, 7) + bytes(200))
        until("some wait", lambda: metric("waybill_connections_blocked") > 0)
        must("a small request gets by", client.produce("large", batch(b"small")) == (0, 0))
        answer = pool.submit(client.ask, ProduceRequest[7](None, -1, 60_000, [("large", [(0, large)] * 14)]))
        for each in stalled:
            each.close()
        must("a large one has its turn", [each[2] for each in answer.result().topics[0][1]] == list(range(1, 15)))
        client.sendall(frame_of(fetching("large", 15, wait_ms=600_000)))
    until("all is released, also the waiting fetch", lambda: not any(map(metric, (
        "waybill_kafka_connections", "waybill_connections_blocked", 'waybill_memory_pool_used_bytes{pool="publishes"}'))))


def a_connection_that_is_opened_ahead_of_its_use_stays(node: Node) -> None:
    with RawClient(node.kafka) as early, RawClient(node.kafka) as silent:
        early.ask(admin.ApiVersionRequest[0]())
        must("a silent one ends after net.login-timeout", silent.is_closed_by_node())
        must("the other is served", early.metadata().brokers)


def main() -> None:
    with kafka_node(parse_bin(__doc__), f"--http.listen={HTTP}", "--net.in-flight-max=16", "--net.login-timeout=3s",
                    "--memory.bytes-max=512MiB", "--kafka.fetch-wait-max=10m") as node:
        run_cases(node, classic_versions_have_the_fields_that_a_client_expects,
                  pipelined_requests_take_effect_and_are_answered_in_order, batches_without_acks_outlive_their_connection,
                  a_bad_batch_fails_alone, sequences_and_ids_hold_across_a_crash, a_gap_behind_a_retriable_refusal_is_retriable,
                  a_bad_request_closes_its_own_connection_with_one_line, a_login_that_has_begun_must_succeed,
                  large_requests_wait_for_memory_and_give_it_back, a_connection_that_is_opened_ahead_of_its_use_stays)


if __name__ == "__main__":
    main()
