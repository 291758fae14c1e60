"""Random updates of a table through Kafka's protocol, with tombstones and aborted transactions."""
import contextlib
import time

import confluent_kafka  # type: ignore[import]

from support.checks import TIMEOUT, must, say
from support.kafka_brokers import consumer
from support.seeds import seeded_random

VALUE_BYTES = 1024
Table = dict[bytes, bytes]


def write_updates(address: str, topic: str, updates: int, keys: int) -> Table:
    """The same ones for the same seed, to partition 0. A tenth of the keys is written only once. @returns the right table"""
    chance = seeded_random()
    noise = chance.randbytes(1 << 25)  # so that the values do not compress
    producer = confluent_kafka.Producer({"bootstrap.servers": address, "transactional.id": topic, "log_level": 0})
    producer.list_topics(topic, timeout=TIMEOUT)
    producer.init_transactions(TIMEOUT)
    table: dict[bytes, bytes | None] = {}
    size, rare = min(20_000, updates // 50), keys // 10
    for turn, first in enumerate(range(0, updates, size)):
        changes = {}
        producer.begin_transaction()
        for number in range(first, first + size):
            at = chance.getrandbits(24)
            key = b"%d" % (rare + at % (keys - rare) if number % (updates // rare) else number // (updates // rare))
            changes[key] = value = None if number % 19 == 1 else noise[at:at + VALUE_BYTES]
            producer.produce(topic, value, key, 0)
        must("the updates are confirmed", producer.flush(TIMEOUT) == 0)
        if turn % 10 == 8:
            producer.abort_transaction(TIMEOUT)
        else:
            producer.commit_transaction(TIMEOUT)
            table |= changes
        if (first + size) % 1_000_000 == 0:
            say(f"{first + size:,} updates")
    return {key: value for key, value in table.items() if value is not None}


def read_table(address: str, topic: str) -> tuple[Table, int]:
    """From the start of partition 0. @returns also the number of records"""
    table: dict[bytes, bytes | None] = {}
    count, heard = 0, time.monotonic()
    with contextlib.closing(consumer(address, "unused", {"enable.partition.eof": True, "log_level": 0})) as reader:
        reader.assign([confluent_kafka.TopicPartition(topic, 0, confluent_kafka.OFFSET_BEGINNING)])
        while True:
            must("the reader gets records", time.monotonic() < heard + TIMEOUT)
            for record in reader.consume(1000, 0.1):
                if error := record.error():
                    must("the reader reaches the end", error.code() == confluent_kafka.KafkaError._PARTITION_EOF, error)
                    return {key: value for key, value in table.items() if value is not None}, count
                table[record.key()] = record.value()
                count, heard = count + 1, time.monotonic()
