#!/usr/bin/python3
"""Waybill and Apache Kafka compact the same updates to the same table."""
import argparse
import sys
from pathlib import Path

from confluent_kafka.admin import AdminClient, NewTopic  # type: ignore[import]

sys.dont_write_bytecode = True
from support.real_kafka import real_kafka  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.kafka_brokers import kafka_node  # noqa: E402
from support.updates import Table, read_table, write_updates  # noqa: E402

UPDATES, KEYS = 100_000, 1_000
SETTINGS = {"cleanup.policy": "compact", "segment.bytes": "2000000", "min.cleanable.dirty.ratio": "0.01"}


def compacted_table(name: str, address: str) -> Table:
    admin = AdminClient({"bootstrap.servers": address})
    until("the broker is listed", lambda: admin.list_topics(timeout=60).brokers)
    admin.create_topics([NewTopic("table", 1, 1, config=SETTINGS)], operation_timeout=60)["table"].result()
    written = write_updates(address, "table", UPDATES, KEYS)
    until(f"{name} compacts", lambda: read_table(address, "table")[1] < UPDATES / 10)
    table, records = read_table(address, "table")
    must(f"{name} has what was written", table == written)
    say(f"{name}: {len(table):,} keys from {records:,} records")
    return table


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    parser.add_argument("--cache", type=Path, required=True, help="where Kafka's jars are kept")
    options = parser.parse_args()
    with kafka_node(options.bin) as node, real_kafka(options.cache) as kafka:
        must("the tables are the same", compacted_table("Waybill", node.kafka) == compacted_table("Kafka", kafka))
    say("the tables are the same")


if __name__ == "__main__":
    main()
