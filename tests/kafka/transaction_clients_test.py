#!/usr/bin/python3
"""Transactions of kafkajs, and of syslog-ng with sync-send(yes). Without --bin, a real Kafka must give the same results.

Example: tests/kafka/transaction_clients_test.py --bin build/release/apps --cache /tmp/waybill-cache
"""
import argparse
import json
import os
import subprocess
from pathlib import Path

from comparison_client import Client
from failover_test import KAFKAJS
from support.real_kafka import real_kafka
from support.checks import TIMEOUT, must, say, until
from support.cluster import work_folder
from support.fetching import cached_npm, cached_packages
from support.kafka_brokers import audit_passes, kafka_node, read_partition, values_of
from support.programs import run

SYSLOG_NG = ("syslog-ng-core", "syslog-ng-mod-rdkafka", "libivykis0", "libnet1")  # it conflicts with rsyslog


def check_kafkajs(address: str, cache: Path) -> None:
    # kafkajs sets a timer to a negative duration.
    found = json.loads(run("node", "--disable-warning=TimeoutNegativeWarning",
                           Path(__file__).with_name("kafkajs_transactions.js"), cached_npm(KAFKAJS, cache), address))
    say(f"kafkajs: {found}")
    must("commits, aborts, positions and fencing work",
         found == {"position": "1", "fenced": "INVALID_PRODUCER_EPOCH", "values": [["first", "last"]] * 2})


def check_syslog_ng(address: str, cache: Path, batch_lines: int, count: int) -> None:
    root, topic = cached_packages(SYSLOG_NG, cache), f"syslog-{batch_lines}"
    libraries = ":".join(map(str, {each.parent for each in root.rglob("*.so*")}))
    lines = [f"line {number}" for number in range(count)]
    with work_folder() as work:
        (work / "input").write_text("\n".join(lines) + "\n")
        (work / "conf").write_text(f"""@version: current
            log {{
              source {{ file("{work}/input" flags(no-parse)); }};
              destination {{ kafka-c(bootstrap-servers("{address}") topic("{topic}") message("$MESSAGE") sync-send(yes)
                                     batch-lines({batch_lines})); }};
              flags(flow-control);
            }};""")
        command = [f"{root}/usr/sbin/syslog-ng", "--foreground", "--no-caps", "--stderr", f"--module-path={libraries}",
                   f"--cfgfile={work}/conf", f"--persist-file={work}/persist", f"--pidfile={work}/pid", f"--control={work}/ctl"]
        process = subprocess.Popen(command, env=os.environ | {"LD_LIBRARY_PATH": libraries})
        try:
            until("all lines arrive", lambda: process.poll() is not None or len(read_partition(address, topic)) >= count)
            process.terminate()
            must("syslog-ng stops cleanly", process.wait(TIMEOUT) == 0)
        finally:
            process.kill()
    found = [value for _, value in values_of(read_partition(address, topic))]
    say(f"syslog-ng with batch-lines({batch_lines}): {len(found)} of {count} lines")
    must("each line arrives once, in order", found == lines)


def check_clients(address: str, cache: Path) -> None:
    with Client(address) as client:
        client.await_ready()
        client.create("js-in", records=4)
        for topic in "js-a", "js-b", "syslog-0", "syslog-100":
            client.create(topic)
    check_kafkajs(address, cache)
    check_syslog_ng(address, cache, batch_lines=0, count=50)
    check_syslog_ng(address, cache, batch_lines=100, count=2000)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=Path, help="the build's apps folder")
    parser.add_argument("--cache", type=Path, required=True, help="where the clients and Kafka's jars are kept")
    options = parser.parse_args()
    if options.bin:
        with kafka_node(options.bin) as node:
            check_clients(node.kafka, options.cache)
            audit_passes(node.waybill)
    else:
        with real_kafka(options.cache) as address:
            check_clients(address, options.cache)


if __name__ == "__main__":
    main()
