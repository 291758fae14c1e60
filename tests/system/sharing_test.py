#!/usr/bin/python3
"""A queue is no topic to Kafka's clients unless it is shared, and a queue and a topic can have the same name."""
import contextlib
import json
import shutil
import sys

from confluent_kafka import KafkaError  # type: ignore[import]
from confluent_kafka.admin import AdminClient, ConfigResource  # type: ignore[import]

sys.dont_write_bytecode = True
from release_samples import PREVIOUS, channel_to, single_node  # noqa: E402
from support.checks import TIMEOUT, must, say, until  # noqa: E402
from support.cluster import work_folder  # noqa: E402
from support.kafka_brokers import (consumer, create_topic, produce, read_partition, refusal, run_cases, take,  # noqa: E402
                                   take_and_commit, try_commit, values_of)
from support.programs import Node, in_one_line, parse_bin  # noqa: E402

BINARIES = parse_bin(__doc__)


def listed(address):
    return set(AdminClient({"bootstrap.servers": address}).list_topics(timeout=TIMEOUT).topics)


def fill_queue(node, queue):
    with channel_to(node.amqp) as channel:
        channel.queue_declare(queue, durable=True)
        channel.basic_publish("", queue, "job")


def must_be_apart(node, name):
    produce(node.kafka, name, ["event"])
    must("Kafka's group gets the record alone", take_and_commit(node.kafka, "billing", name) == (0, "event"))
    with channel_to(node.amqp) as channel:
        found = [channel.basic_get(name, auto_ack=True)[2] for _ in range(2)]
    must("the queue has its message alone", found == [b"job", None], found)
    must("the name is listed once", [each for each in listed(node.kafka) if each.startswith(name)] == [name])


def a_queue_is_hidden(node):
    fill_queue(node, "hidden")
    create_topic(node.kafka, "hidden.not")
    produce(node.kafka, "hidden.not", ["event"])
    must("it is not listed", "hidden" not in listed(node.kafka))
    admin, settings = AdminClient({"bootstrap.servers": node.kafka}), ConfigResource("topic", "hidden", {"retention.ms": "1"})
    for call in (admin.delete_topics(["hidden"])["hidden"], admin.alter_configs([settings])[settings],
                 admin.describe_configs([settings])[settings]):
        must("it is unknown", refusal(call.result).code() == KafkaError.UNKNOWN_TOPIC_OR_PART)
    with contextlib.closing(consumer(node.kafka, "all")) as member:
        member.subscribe(["^hidden.*"])
        must("a pattern does not match it", values_of(take(member, 1)) == [(0, "event")] and len(member.assignment()) == 1)
        must("a commit is refused", not try_commit(member, "hidden", [0], 1))
    groups = [each["group"] for each in node.waybill.objects("group", "list", "hidden")]
    must("it has no other group", groups == ["queue"], groups)


def an_operator_shares_it(node):
    fill_queue(node, "shared")
    node.waybill.call("topic", "set", "shared", "--shared")
    must("it is read", values_of(read_partition(node.kafka, "shared")) == [(0, "job")])
    node.waybill.call("topic", "set", "shared", "--no-shared")
    must("it is hidden again", "shared" not in listed(node.kafka))


def the_queue_comes_first(node):
    fill_queue(node, "orders")
    create_topic(node.kafka, "orders")
    must_be_apart(node, "orders")
    status, said = node.waybill.try_call("topic", "set", "orders", "--shared")
    must("it cannot be shared then", status != 0 and "orders.waybill-kafka" in in_one_line(said), said)
    with channel_to(node.amqp) as channel:
        channel.queue_delete("orders")
    must("the topic outlives the queue", values_of(read_partition(node.kafka, "orders")) == [(0, "event")])


def the_topic_comes_first(node):
    create_topic(node.kafka, "mail")
    fill_queue(node, "mail")
    must_be_apart(node, "mail")
    must("commands find the queue", node.waybill.objects("topic", "describe", "mail", "--vhost=/")[0]["queue"] == "mail")
    with channel_to(node.amqp) as channel:
        channel.basic_publish("", "mail", "again")
        channel.queue_delete("mail")
    node.waybill.call("trash", "restore", "mail", "--vhost=/")
    with channel_to(node.amqp) as channel:
        must("it comes back from the trash", channel.basic_get("mail", auto_ack=True)[2] == b"again")


def no_suffix_reaches_another_name(node):
    status, said = node.waybill.try_call("amqp", "declare", "queue", "mail.waybill-queue")
    must("no queue takes over a second topic", status != 0 and "reserved" in said, said)
    fill_queue(node, "bills")
    create_topic(node.kafka, "bills")
    for topic in "bills.waybill-kafka", "bills":
        node.waybill.call("topic", "delete", topic, "--yes")
    with channel_to(node.amqp) as channel:
        channel.queue_delete("bills")
    create_topic(node.kafka, "bills")
    status, said = node.waybill.try_call("trash", "restore", "bills.waybill-kafka")
    must("no restore takes the name of Kafka's present topic", status != 0 and "another topic" in in_one_line(said), said)
    node.waybill.call("user", "add", "neighbour", "--manage", "orders.*", "--manage", "*-queue")
    for topic in "orders.waybill-kafka", "mail.waybill-queue":
        must("no wildcard stands for a suffix", node.waybill.try_call("user", "may", "neighbour", "manage", topic)[0] == 1)


def definitions_have_both(node):
    file = node.work / "definitions.json"
    fill_queue(node, "orders")
    file.write_text(node.waybill.call("definitions", "export"))
    with work_folder() as work, Node.within(BINARIES, work, listeners=["kafka", "amqp"]) as other:
        other.waybill.call("apply", file)
        must("they arrive whole", json.loads(other.waybill.call("definitions", "export")) == json.loads(file.read_text()))
        for name in "orders", "mail":
            fill_queue(other, name)
            must_be_apart(other, name)


def an_upgrade_shares_what_was_read(work):
    unread = "waybill.vhost.shop.jobs"
    data = shutil.copytree(PREVIOUS.sample("single") / "node", work / "upgraded")
    with single_node(BINARIES, data) as (_, at):
        with contextlib.closing(consumer(at.kafka, "reports")) as client:
            until("a group reads a queue", lambda: try_commit(client, "mail", [0], 0))
        must("all are shared until then", {"mail", unread} <= listed(at.kafka))
        at.cli.call("cluster", "finalize")
        until("the other one is hidden", lambda: unread not in listed(at.kafka))
        until("it stays shared", lambda: "It is shared" in in_one_line(at.cli.call("topic", "describe", "mail")))
        must("and listed", "mail" in listed(at.kafka))
    say("an upgrade shares the queues that Kafka's groups read")


with work_folder() as folder:
    with Node.within(BINARIES, folder, "--kafka.rebalance-delay=10ms", listeners=["kafka", "amqp"]) as single:
        run_cases(single, a_queue_is_hidden, an_operator_shares_it, the_queue_comes_first, the_topic_comes_first,
                  definitions_have_both, no_suffix_reaches_another_name)
    an_upgrade_shares_what_was_read(folder)
