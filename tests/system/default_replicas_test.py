#!/usr/bin/python3
"""The replicas that nobody has chosen, in a cluster that grows from one node to three, and then loses one."""
import sys

from confluent_kafka import Producer  # type: ignore[import]

sys.dont_write_bytecode = True
from release_samples import channel_to  # noqa: E402
from support.checks import TIMEOUT, must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402
from support.kafka_brokers import produce  # noqa: E402
from support.programs import in_one_line, parse_bin  # noqa: E402

OWN = "waybill.transactions"


def in_sync(cluster, topic):
    return {len(each["in_sync"]) for each in cluster.objects("partition", "list", topic)}


with a_cluster(parse_bin(__doc__), 1) as growing:
    Producer({"bootstrap.servers": growing.kafka, "transactional.id": "till", "log_level": 0}).init_transactions(TIMEOUT)
    for name in "23":
        growing.add_node(name)
    growing.start()
    until("the nodes' own topic has three replicas", lambda: in_sync(growing, OWN) == {3})
    status, said = growing.try_call("topic", "set", OWN, "--replicas=2")
    must("fewer are refused", status != 0 and "needs 3 replicas" in in_one_line(said), said)
    say("the nodes' own topics grow with the cluster")
    growing.call("node", "remove", "3", "--fewer-replicas")
    growing.stop("3")
    with channel_to(growing.nodes["1"].amqp) as channel:
        channel.queue_declare("jobs", durable=True)
        channel.basic_publish("", "jobs", "job")
    produce(growing.nodes["1"].kafka, "events", ["event"])
    growing.call("topic", "set", "events", "--partitions=2")
    for topic in "jobs", "events":
        until(f"{topic} is on both nodes", lambda: in_sync(growing, topic) == {2})
        must("and lacks its third replica", "2 of 3" in in_one_line(growing.call("topic", "describe", topic)))
    say("two nodes of three create queues and topics")
