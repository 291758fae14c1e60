#!/usr/bin/python3
"""A node's clock is two hours ahead for a while. Once it is corrected, times and durations hold again."""
import datetime
import sys

sys.dont_write_bytecode = True
from release_samples import channel_to  # noqa: E402
from support.checks import must, until  # noqa: E402
from support.cluster import Cluster, work_folder  # noqa: E402
from support.kafka_brokers import read_partition, run_cases, values_of  # noqa: E402
from support.programs import parse_bin  # noqa: E402

IN_AN_HOUR = f"{datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=1):%Y-%m-%dT%H:%M:%SZ}"
TOPICS = {"mails": ["--keep=1d"], "aged": ["--retain-age=1s"], "grown": [], "ended": [],
          "table": ["--compact", "--kafka-config=min.compaction.lag.ms=500", "--kafka-config=max.compaction.lag.ms=1000"]}


def bodies(node, topic, *options):
    return node.waybill.call("consume", topic, "--group=g", *options).split()


def a_jump_raises_an_alarm(node):
    until("it is told", lambda: "has jumped back by 2h" in node.log.read_text())


def times_go_by_the_clock(node):
    node.waybill.call("publish", "mails", "--body=later", "--deliver-at", IN_AN_HOUR)
    node.waybill.call("publish", "mails", "--body=fresh", "--expires", IN_AN_HOUR)
    node.waybill.call("publish", "mails", "--body=soon", "--deliver-at=500ms")
    must("nothing is early or late", bodies(node, "mails", "--max=3") == ["during", "fresh", "soon"])
    must("nor for Kafka's consumers", values_of(read_partition(node.kafka, "mails")) == [(0, "during")])
    node.waybill.call("publish", "ended", "--body=fresh", "--expires", IN_AN_HOUR)
    must("they get what has not expired", values_of(read_partition(node.kafka, "ended"))[-1] == (1, "fresh"))


def a_delay_queue_goes_on(node):
    with channel_to(node.amqp) as channel:
        def passes_some_on():
            channel.basic_publish("", "wait", "after")
            return channel.basic_get("due", auto_ack=True)[2] == b"after"
        until("a message comes while others follow it", passes_some_on)


def retention_and_compaction_go_on(node):
    until("the message is removed",
          lambda: node.waybill.objects("group", "describe", "aged", "g")[0]["partitions"][0]["dropped_unread"])
    node.waybill.call("publish", "table", "--key=k", lines=["new", "newest"])
    until("old values are removed",
          lambda: node.waybill.objects("topic", "describe", "table")[0]["partitions"][0]["compaction"]["removed"] == 2)


def the_grace_of_a_growth_ends(node):
    node.waybill.call("group", "set", "grown", "g", "--ordered")
    node.waybill.call("topic", "set", "grown", "--partitions=2", "--grace=500ms")
    node.waybill.call("publish", "grown", "--key-field=1", lines=range(10))
    must("the group gets the new partition", len(bodies(node, "grown", "--max=11", "--idle-exit=30s")) == 11)


with work_folder() as work:
    cluster = Cluster(parse_bin(__doc__), work, 1, "--partitions.retention-interval=100ms", zookeeper=False)
    cluster.preload_faults()
    cluster.shift_clock("1", 7200)
    with cluster:
        single = cluster.nodes["1"]
        for name, options in TOPICS.items():
            cluster.call("topic", "create", name, *options)
        cluster.call("group", "set", "aged", "g")
        with channel_to(single.amqp) as declaring:
            declaring.queue_declare("due", durable=True)
            declaring.queue_declare("wait", durable=True, arguments={
                "x-message-ttl": 500, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "due"})
            declaring.basic_publish("", "wait", "during")
        for name in sorted(TOPICS, reverse=True):
            cluster.call("publish", name, "--key=k", "--body=during")
        cluster.shift_clock("1", 0)
        run_cases(single, a_jump_raises_an_alarm, a_delay_queue_goes_on)
        cluster.stop()
        cluster.start()
        cluster.await_answers()
        until("a restart tells it too", lambda: "is behind the log of" in single.log.read_text())
        run_cases(single, the_grace_of_a_growth_ends, times_go_by_the_clock, a_delay_queue_goes_on,
                  retention_and_compaction_go_on)
