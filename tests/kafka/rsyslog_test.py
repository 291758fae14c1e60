#!/usr/bin/python3
"""rsyslog's omkafka, given only an address and a topic, delivers the lines of a file.

Example: tests/kafka/rsyslog_test.py --bin build/release/apps
"""
import subprocess
import sys

sys.dont_write_bytecode = True
from support.checks import must, until  # noqa: E402
from support.kafka_brokers import kafka_node, run_cases  # noqa: E402
from support.programs import Node, parse_bin  # noqa: E402

CONFIGURATION = """
global(workDirectory="{work}")
module(load="imfile")
module(load="omkafka")
template(name="line" type="string" string="%msg%")
ruleset(name="forward") {{ action(type="omkafka" broker="{address}" topic="syslog" template="line") }}
input(type="imfile" file="{work}/input.txt" tag="test" ruleset="forward")
action(type="omfile" file="{work}/rsyslog.log")
"""


def rsyslog_creates_its_topic_and_fills_it(node: Node) -> None:
    lines = [f"line {number}" for number in range(1000)]
    (node.work / "input.txt").write_text("\n".join(lines) + "\n")
    (node.work / "rsyslog.conf").write_text(CONFIGURATION.format(work=node.work, address=node.kafka))
    with subprocess.Popen(["/usr/sbin/rsyslogd", "-n", "-iNONE", "-f", node.work / "rsyslog.conf"]) as rsyslog:
        try:
            until("the topic exists", lambda: node.waybill.objects("topic", "list"))
            found = node.waybill.call("consume", "syslog", "--group", "readers", "--max", str(len(lines)), "--idle-exit", "60s")
        finally:
            rsyslog.kill()
    must("every line arrives", sorted(found.splitlines()) == sorted(lines), found[-500:])


if __name__ == "__main__":
    with kafka_node(parse_bin(__doc__)) as started:
        run_cases(started, rsyslog_creates_its_topic_and_fills_it)
