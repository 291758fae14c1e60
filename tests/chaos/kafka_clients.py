#!/usr/bin/python3
"""An idempotent librdkafka producer and a group of two, which go on through whatever happens to the nodes.

When the standard input ends, the producer waits for its last confirm, and the group goes on until it has committed
everything. client_record.py judges what they write down. It needs Debian's Python, which has confluent_kafka.
"""
import argparse
import itertools
import math
import os
import sys
import threading
import time
import traceback
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition  # type: ignore[import]

from client_record import Record

PRODUCE_INTERVAL, COMMIT_INTERVAL, REJOIN_INTERVAL = 0.03, 0.5, 15  # seconds


def log(text: object) -> None:
    print(f"{time.monotonic():.1f} {text}", file=sys.stderr, flush=True)


class Clients:
    def __init__(self, options: argparse.Namespace) -> None:
        self.topic: str = options.topic
        self.record = Record(options.record)
        self.shared = {"bootstrap.servers": options.servers, "socket.timeout.ms": 8000, "reconnect.backoff.max.ms": 1000,
                       "socket.connection.setup.timeout.ms": 5000, "topic.metadata.refresh.interval.ms": 5000}
        if options.ca:
            self.shared |= {"security.protocol": "SASL_SSL", "ssl.ca.location": options.ca, "sasl.mechanism": "PLAIN",
                            "sasl.username": options.user, "sasl.password": options.secret_file.read_text().strip()}
        # Offsets by partition. The members share them, so that neither commits backwards after a rebalance.
        self.consumed = [0] * options.partitions
        self.committed = [0] * options.partitions
        self.lock = threading.Lock()
        self.is_ending = threading.Event()
        self.is_produced = threading.Event()

    def note(self, what: str, message: Any) -> None:
        number = message.value().decode()
        if message.offset() is not None:  # librdkafka confirms a timed-out batch without one when the next succeeds
            self.record.note("stored", f"{message.partition()} {message.offset()} {number}")
        self.record.note(what, number)

    def on_delivery(self, error: Any, message: Any) -> None:
        if error:
            self.record.note("failed", error.name())
        else:
            self.note("confirmed", message)

    def produce(self) -> None:
        """Partition 0 gets only the first record, so that no later commit hides the loss of its position."""
        producer = Producer(self.shared | {"enable.idempotence": True, "message.timeout.ms": 0, "request.timeout.ms": 5000,
                                           "batch.num.messages": 20, "on_delivery": self.on_delivery})
        for number, partition in enumerate(itertools.chain([0], itertools.cycle(range(1, len(self.consumed))))):
            self.record.note("sent", str(number))
            producer.produce(self.topic, str(number), partition=partition)
            producer.poll(0)
            if self.is_ending.wait(PRODUCE_INTERVAL):
                break
        producer.flush()
        self.is_produced.set()

    def check_positions(self, member: Any) -> None:
        answered = list(self.committed)
        for each in member.committed([TopicPartition(self.topic, number) for number in range(len(answered))], timeout=3):
            if each.error:
                raise KafkaException(each.error)
            if answered[each.partition]:
                self.record.note("position", f"{each.partition} {answered[each.partition]} {each.offset}")

    def commit(self, member: Any) -> None:
        offsets = [TopicPartition(self.topic, each.partition, self.consumed[each.partition]) for each in member.assignment()
                   if self.consumed[each.partition] > self.committed[each.partition]]
        for each in member.commit(offsets=offsets, asynchronous=False) if offsets else []:
            if not each.error:
                with self.lock:
                    self.committed[each.partition] = max(self.committed[each.partition], each.offset)

    def read(self, member: Any) -> None:
        deadline = time.monotonic() + COMMIT_INTERVAL
        while time.monotonic() < deadline:
            if (message := member.poll(0.1)) is None:
                continue
            if message.error():
                log(message.error())
                continue
            with self.lock:
                self.consumed[message.partition()] = max(self.consumed[message.partition()], message.offset() + 1)
            self.note("consumed", message)

    def consume(self, rejoin_interval: float) -> None:
        member = Consumer(self.shared | {"group.id": "readers", "auto.offset.reset": "earliest", "enable.auto.commit": False,
                                         "check.crcs": True, "session.timeout.ms": 6000, "heartbeat.interval.ms": 1000,
                                         "max.poll.interval.ms": 30000})
        rejoin_at = 0.0
        while True:
            if time.monotonic() > rejoin_at:
                member.unsubscribe()
                member.subscribe([self.topic], on_assign=lambda _, parts: log(f"assigned {[each.partition for each in parts]}"))
                rejoin_at = time.monotonic() + rejoin_interval
            self.read(member)
            is_last = self.is_produced.is_set() and self.record.has_consumed_all() and self.committed == self.consumed
            try:
                self.check_positions(member)
                if is_last:
                    break
                self.commit(member)
            except KafkaException as error:
                log(error)
        member.close()

    def run(self) -> None:
        threads = [threading.Thread(target=self.produce),
                   *(threading.Thread(target=self.consume, args=[each]) for each in (math.inf, REJOIN_INTERVAL))]
        for thread in threads:
            thread.start()
        sys.stdin.read()
        self.is_ending.set()
        for thread in threads:
            thread.join()


def end_process(failure: threading.ExceptHookArgs) -> None:
    traceback.print_exception(failure.exc_value)
    os._exit(1)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--servers", required=True, help="HOST:PORT of each node, with commas between")
    parser.add_argument("--topic", required=True)
    parser.add_argument("--partitions", type=int, required=True, help="of the topic; two at least")
    parser.add_argument("--record", type=Path, required=True, help="gets a line for each thing that happens to a message")
    parser.add_argument("--ca", help="speak TLS, trust this certificate, and log in")
    parser.add_argument("--user")
    parser.add_argument("--secret-file", type=Path, help="the user's token")
    threading.excepthook = end_process
    Clients(parser.parse_args()).run()


if __name__ == "__main__":
    main()
