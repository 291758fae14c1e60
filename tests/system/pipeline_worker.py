#!/usr/bin/python3
"""One stage of pipeline_test.py, with librdkafka. It passes each transfer on, with the stage's posting, and prints
a line for each transaction. Whoever can remove the file pause-STAGE stops itself before its commit.

Usage: pipeline_worker.py SERVERS NAME STAGE INPUT OUTPUT BATCH
"""
import contextlib
import os
import signal
import sys
from typing import Any

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition  # type: ignore[import]


def work(servers: str, name: str, stage: str, source: str, target: str, batch: str) -> None:
    common = {"bootstrap.servers": servers, "socket.nagle.disable": True, "reconnect.backoff.max.ms": 300, "log_level": 2,
              "topic.metadata.refresh.interval.ms": 1000}
    producer = Producer(common | {"transactional.id": name, "transaction.timeout.ms": 5000, "retry.backoff.ms": 20})
    consumer = Consumer(common | {"group.id": stage, "group.instance.id": name, "enable.auto.commit": False,
                                  "auto.offset.reset": "earliest", "session.timeout.ms": 3000, "heartbeat.interval.ms": 300})
    producer.init_transactions()
    inputs: list[Any] = []
    consumer.subscribe([source], on_revoke=lambda *_: inputs.clear())  # the next owner reads them again
    while True:
        record = consumer.poll(0 if inputs else 1)
        if record is not None and not record.error():
            inputs.append(record)
        if not inputs or (record is not None and len(inputs) < int(batch)):
            continue
        membership = consumer.consumer_group_metadata()
        producer.begin_transaction()
        for each in inputs:
            number, payer, payee, amount = each.value().decode().split()
            producer.produce(target, each.value(), stage + number)
            if stage == "debit":
                producer.produce("postings", f"{number} -{amount}", payer)
            elif stage == "credit":
                producer.produce("postings", f"{number} {amount}", payee)
        with contextlib.suppress(FileNotFoundError):
            os.remove(f"pause-{stage}")
            producer.flush()
            print("paused", flush=True)
            signal.raise_signal(signal.SIGSTOP)
        positions = {each.partition(): each.offset() + 1 for each in inputs}
        producer.send_offsets_to_transaction([TopicPartition(source, *each) for each in positions.items()], membership)
        producer.commit_transaction()
        print("committed", flush=True)
        inputs.clear()


if __name__ == "__main__":
    try:
        work(*sys.argv[1:])
    except KafkaException as error:
        print(f"no commit: {error}", flush=True)
        os.execv(sys.argv[0], sys.argv)  # a new producer ends the transaction, and a new consumer reads its outcome
