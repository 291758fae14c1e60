#!/usr/bin/python3
"""The transaction APIs request by request: late and repeated requests, KIP-890's versions, listing and describing.

Example: tests/kafka/transaction_apis_test.py --bin build/release/apps
"""
from typing import Any

from kafka.record.default_records import DefaultRecordBatchBuilder  # type: ignore[import]

from support.checks import must, until
from support.kafka_brokers import create_topic, kafka_node, produce, run_cases
from support.programs import Node, parse_bin
from transactions_test import must_read
from wire_client import ASK_AGAIN, PRODUCE, Api, WireClient, one_partition

IDENTITY = "transaction:str producer:i64 epoch:i16"
BY_PARTITION = "throttle:i32 topics:[ name:str partitions:[ index:i32 error:i16 ] ]"
INIT = Api(22, 2, "transaction:str timeout:i32=600000 producer:i64=-1 epoch:i16=-1",
           "throttle:i32 error:i16 producer:i64 epoch:i16")
ADD_PARTITIONS = Api(24, 3, f"{IDENTITY} topics:[ name:str partitions:i32* ]", BY_PARTITION)
END = Api(26, 3, f"{IDENTITY} commits:bool", "throttle:i32 error:i16 producer:i64@5 epoch:i16@5")
COMMIT_OFFSETS = Api(28, 3, "transaction:str group:str producer:i64 epoch:i16 generation:i32=-1 member:str instance:str "
                     "topics:[ name:str partitions:[ index:i32 offset:i64 epoch:i32=-1 metadata:str ] ]", BY_PARTITION)
DESCRIBE = Api(65, 0, "names:str*", "throttle:i32 found:[ error:i16 name:str state:str timeout:i32 begun:i64 producer:i64 "
               "epoch:i16 topics:[ name:str partitions:i32* ] ]")
LIST = Api(66, 0, "states:str* producers:i64* duration:i64@1=-1",
           "throttle:i32 error:i16 unknown:str* found:[ name:str producer:i64 state:str ]")
UNKNOWN_TOPIC, NOT_ENOUGH_REPLICAS, INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE, CONCURRENT_TRANSACTIONS = 3, 19, 47, 48, 51
INVALID_MAPPING, NOT_ATTEMPTED, PRODUCER_FENCED, NOT_FOUND = 49, 55, 90, 105


def error_of(response: Any) -> int:
    return int(response.topics[0].partitions[0].error if hasattr(response, "topics") else response.error)


class WireProducer(WireClient):
    """Its transactional id is also the name of its topic."""

    def __init__(self, node: Node, name: str, timeout: int = 600_000, partitions: int = 1) -> None:
        create_topic(node.kafka, name, partitions)
        super().__init__(node.kafka)
        self.topic = name
        self.identity: dict[str, Any] = {"transaction": name}
        granted = self.retrying(INIT, 5, timeout=timeout)
        must("a new name gets epoch 0", (granted.error, granted.epoch) == (0, 0), granted)
        self.identity.update(producer=granted.producer, epoch=0)

    def __enter__(self) -> "WireProducer":
        return self

    def retrying(self, api: Api, version: int, **fields: Any) -> Any:
        passing = (*ASK_AGAIN, CONCURRENT_TRANSACTIONS, NOT_ENOUGH_REPLICAS)
        return until("the request is answered",
                     lambda: error_of(found := self.call(api, version, **self.identity | fields)) not in passing and found)

    def add_partition(self) -> None:
        found = self.retrying(ADD_PARTITIONS, 3, topics=[{"name": self.topic, "partitions": [0]}])
        must("the partition is added", error_of(found) == 0, found)

    def write(self, value: str, sequence: int, epoch: int = 0, version: int = 9) -> int:
        """@returns the error code"""
        builder = DefaultRecordBatchBuilder(2, 0, True, self.identity["producer"], epoch, sequence, 1 << 20)
        builder.append(0, 1000, None, value.encode(), [])
        return error_of(self.retrying(PRODUCE, version, topics=one_partition(self.topic, records=bytes(builder.build()))))


def a_write_outside_a_transaction_is_refused(node: Node) -> None:
    with WireProducer(node, "outside") as producer:
        must("before the partition is added", producer.write("early", 0) == INVALID_TXN_STATE)
        producer.add_partition()
        must("a repeated batch succeeds", [producer.write("once", 0) for _ in range(2)] == [0, 0])
        ends = [producer.retrying(END, 3, commits=each).error for each in (True, True, False)]
        must("a commit can be repeated, and not reversed", ends == [0, 0, INVALID_TXN_STATE], ends)
        must("after the end", producer.write("late", 1) == INVALID_TXN_STATE)
    produce(node.kafka, "outside", ["plain"])
    must_read(node, "outside", ["once", "plain"])


def no_partition_is_added_if_one_is_unknown(node: Node) -> None:
    with WireProducer(node, "partly") as producer:
        found = producer.retrying(ADD_PARTITIONS, 0, topics=[{"name": "partly", "partitions": [0, 7]}]).topics[0].partitions
        must("each has its error", [each.error for each in found] == [NOT_ATTEMPTED, UNKNOWN_TOPIC], found)
        must("the other takes no write", producer.write("no", 0) == INVALID_TXN_STATE)


def a_late_end_does_not_reach_the_next_transaction(node: Node) -> None:
    with WireClient(node.kafka) as abandoned:
        abandoned.metadata()
        with WireProducer(node, "late") as producer:
            producer.add_partition()
            must("the record is stored", producer.write("half", 0) == 0)
            abandoned.send_request(END, 3, **producer.identity, commits=True)
            must("the older connection is closed", abandoned.is_closed())
            must("the producer can still abort", producer.retrying(END, 3, commits=False).error == 0)
    must_read(node, "late", [])


def each_transaction_has_its_own_epoch_with_kip_890(node: Node) -> None:
    produce(node.kafka, "source", ["a"])
    with WireProducer(node, "epochs") as producer:
        must("a batch joins by itself", producer.write("aborted", 0, version=12) == 0)
        ends = [producer.retrying(END, 5, commits=False) for _ in range(2)]
        must("a repeated end raises the epoch once", [(each.error, each.epoch) for each in ends] == [(0, 1)] * 2, ends)
        must("the next transaction begins", producer.write("committed", 0, epoch=1, version=12) == 0)
        must("a late write is refused", producer.write("late", 1, version=12) == INVALID_PRODUCER_EPOCH)
        must("a late end is refused", producer.retrying(END, 5, commits=False).error == PRODUCER_FENCED)
        held = producer.retrying(COMMIT_OFFSETS, 5, epoch=1, group="epochs", member="", topics=one_partition("source", offset=1))
        must("a position joins by itself", error_of(held) == 0, held)
        must("the commit raises the epoch", producer.retrying(END, 5, epoch=1, commits=True).epoch == 2)
        must("the position is committed", producer.position("epochs", "source").offset == 1)
        must("an abort of nothing raises it too", producer.retrying(END, 5, epoch=2, commits=False).epoch == 3)
        must("so its first write comes too late", producer.write("late", 0, epoch=2, version=12) == INVALID_PRODUCER_EPOCH)
    must_read(node, "epochs", ["committed"])


def a_producer_goes_on_after_a_timeout(node: Node) -> None:
    for name, api, epoch in ("aborts", END, 1), ("initialises", INIT, 2):
        with WireProducer(node, name, timeout=3000) as producer:
            must("the record is stored", producer.write("slow", 0, version=12) == 0)
            until("the transaction times out", lambda: producer.call(DESCRIBE, 0, names=[name]).found[0].state == "CompleteAbort")
            must("it cannot commit", producer.retrying(END, 5, commits=True).error == INVALID_TXN_STATE)
            answers = [producer.retrying(api, 5, commits=False) for _ in range(2)]
            must("it gets a new epoch, also twice", [(each.error, each.epoch) for each in answers] == [(0, epoch)] * 2, answers)
            must("its old epoch is over", producer.write("late", 1, version=12) == INVALID_PRODUCER_EPOCH)
            must("the next transaction begins", producer.write("next", 0, epoch=epoch, version=12) == 0)
            must("and commits", producer.retrying(END, 5, epoch=epoch, commits=True).error == 0)
        must_read(node, name, ["next"])


def a_commit_under_an_unknown_id_is_not_fenced(node: Node) -> None:
    with WireProducer(node, "mapped") as producer:
        codes = [producer.retrying(END, 3, commits=True, transaction="absent").error,
                 producer.retrying(END, 3, commits=True, producer=1).error]
    must("the mapping is invalid", codes == [INVALID_MAPPING] * 2, codes)


def a_transaction_has_more_than_1000_partitions(node: Node) -> None:
    with WireProducer(node, "wide", partitions=1001) as producer:
        found = producer.retrying(ADD_PARTITIONS, 3, topics=[{"name": "wide", "partitions": range(1001)}])
        must("all are added", error_of(found) == 0, found.topics[0].partitions[0])
        must("it commits", producer.write("wide", 0) == 0 and producer.retrying(END, 3, commits=True).error == 0)
    must_read(node, "wide", ["wide"])


def transactions_are_listed_and_described(node: Node) -> None:
    with WireProducer(node, "listed") as producer:
        def listed(**filters: Any) -> list[tuple[str, str]]:
            found = producer.call_coordinator(LIST, 1, **{"states": [], "producers": [], **filters}).found
            return [(each.name, each.state) for each in found]
        own = [producer.identity["producer"]]
        must("a name without a transaction is empty", listed(producers=own) == [("listed", "Empty")])
        producer.add_partition()
        must("the filters apply", (listed(states=["Ongoing"]), listed(duration=600_000)) == ([("listed", "Ongoing")], []))
        known, unknown = producer.call(DESCRIBE, 0, names=["listed", "absent"]).found
        must("it is described", (known.state, known.timeout, [(each.name, each.partitions) for each in known.topics])
             == ("Ongoing", 600_000, [("listed", [0])]) and known.begun > 0, known)
        must("an unknown name is not found", unknown.error == NOT_FOUND, unknown)
        producer.retrying(END, 0, commits=True)
        until("it is complete", lambda: listed(producers=own) == [("listed", "CompleteCommit")])


if __name__ == "__main__":
    with kafka_node(parse_bin(__doc__)) as started:
        run_cases(started, a_write_outside_a_transaction_is_refused, no_partition_is_added_if_one_is_unknown,
                  a_late_end_does_not_reach_the_next_transaction, each_transaction_has_its_own_epoch_with_kip_890,
                  transactions_are_listed_and_described, a_producer_goes_on_after_a_timeout,
                  a_commit_under_an_unknown_id_is_not_fenced, a_transaction_has_more_than_1000_partitions)
