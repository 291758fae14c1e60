#!/usr/bin/python3
"""Kafka's groups on one node: rebalances, positions, administration, grants and limits."""
import contextlib
import json
import socket
import struct
from typing import Any

import kafka  # type: ignore[import]
from confluent_kafka import OFFSET_INVALID, KafkaError, TopicPartition  # type: ignore[import]

from group_clients import Member, await_shares, committed, fill, listed_groups, outsider
from support.checks import TIMEOUT, must, until
from support.kafka_brokers import create_topic, kafka_node, produce, run_cases, try_commit
from support.programs import Node, ask_http, free_port, parse_bin

HTTP = f"127.0.0.1:{free_port()}"


def native_groups(node: Node, topic: str) -> dict[str, Any]:
    return {each["group"]: each["partitions"] for each in node.waybill.objects("group", "list", topic)}


def delete_group(node: Node, group: str, **login: str) -> int:
    """@returns the error code"""
    with contextlib.closing(kafka.KafkaAdminClient(bootstrap_servers=node.kafka, **login)) as admin:
        return int(admin.delete_consumer_groups([group])[0][1].errno)


def delete_offset(node: Node, group: str, topic: str) -> int:
    """Of partition 0. Debian's Python clients lack the call. @returns the error code"""
    def text(value: str) -> bytes:
        return struct.pack(">h", len(value)) + value.encode()
    request = struct.pack(">hhih", 47, 0, 1, 0) + text(group) + struct.pack(">i", 1) + text(topic) + struct.pack(">ii", 1, 0)
    host, port = node.kafka.split(":")
    with socket.create_connection((host, int(port)), TIMEOUT) as line, line.makefile("rb") as answers:
        line.sendall(struct.pack(">i", len(request)) + request)
        response = answers.read(int.from_bytes(answers.read(4), "big"))
    return int.from_bytes(response[4:6], "big") or int.from_bytes(response[-2:], "big")


def first_error(member: Member) -> Any:
    return until("the member gets an error", lambda: member.poll().errors)[0]


def members_rebalance_eagerly_and_cooperatively(node: Node) -> None:
    create_topic(node.kafka, "shared", 4)
    for strategy, revoked in ("range", 4), ("cooperative-sticky", 2):
        options = {"partition.assignment.strategy": strategy}
        with Member(node.kafka, strategy, "shared", options) as first:
            await_shares(4, first)
            must("all partitions have the group before a commit", len(native_groups(node, "shared")[strategy]) == 4)
            with Member(node.kafka, strategy, "shared", options) as second:
                await_shares(4, first, second)
                must(f"{strategy} revokes {revoked} partitions", len(first.revoked) == revoked, first.revoked)
            await_shares(4, first)
    until("groups that never committed go with their members", lambda: not native_groups(node, "shared"))


def a_static_member_restarts_without_a_rebalance(node: Node) -> None:
    def static(instance: str) -> Member:
        return Member(node.kafka, "static", "shared", {"group.instance.id": instance})
    with static("one") as one:
        with static("two") as two:
            await_shares(4, one, two)
        one.revoked.clear()
        with static("two") as two:
            await_shares(4, one, two)
            with static("two") as twin:
                await_shares(4, one, twin)
                must("the earlier instance is fenced", "fenced" in first_error(two).str(), two.errors)
        must("the other member keeps its partitions", not one.poll().revoked, one.revoked)


def all_tools_show_one_lag(node: Node) -> None:
    create_topic(node.kafka, "orders", 2)
    fill(node.kafka, "orders", 2)
    with Member(node.kafka, "billing", "orders", {"client.id": "till"}) as member:
        await_shares(2, member)
        member.commit(7)
        member.commit(4)
        found = [(each["committed"], each["ready"], each["consumers"]) for each in native_groups(node, "orders")["billing"]]
        must("the command line shows the lag and the member", found == [(4, 6, 1)] * 2, found)
        for line in ('waybill_group_messages{topic="orders",group="billing",state="ready"} 12\n',
                     'waybill_group_consumers{topic="orders",group="billing"} 1\n'):
            until(f"the metrics have {line}", lambda: line in ask_http(HTTP, "/metrics")[1])
        rows = json.loads(ask_http(HTTP, "/v1/consumers?topic=orders")[1])["items"]
        must("HTTP lists the member", [each["consumer"][:5] for each in rows] == ["till-"], rows)
        group = listed_groups(node.kafka)["billing"]
        must("so does DescribeGroups", (group.state, [each.client_id for each in group.members]) == ("Stable", ["till"]))
        with Member(node.kafka, "billing", "orders", {"client.id": "audit app"}) as other:
            await_shares(2, member, other)
            shown = node.waybill.objects("group", "describe", "orders", "billing")[0]["kafka"]
            shares = {each["client_id"]: each["partitions"] for each in shown["members"]}
            must("each member has its partitions", shares == {"till": member.partitions(), "audit app": other.partitions()},
                 shown)
            rows = [(each["committed"], each["end"], each["lag"], each["member"].partition("-")[0])
                    for each in shown["partitions"]]
            must("each partition has its offsets and its member",
                 rows == [(4, 10, 6, "till" if shares["till"] == [each] else "audit app") for each in (0, 1)], rows)
            must("HTTP agrees", json.loads(ask_http(HTTP, "/v1/topics/orders/groups/billing")[1])["kafka"] == shown)
            text = node.waybill.call("group", "describe", "orders", "billing")
            must("people see Kafka's columns", "State: Stable" in text and "COMMITTED" in text and "UNACKED" not in text, text)
    until("it is empty", lambda: "State: Empty" in node.waybill.call("group", "describe", "orders", "billing"))
    with contextlib.closing(kafka.KafkaAdminClient(bootstrap_servers=node.kafka)) as admin:
        offsets = {tuple(where): each.offset for where, each in admin.list_consumer_group_offsets("billing").items()}
        must("a lag exporter gets all offsets", offsets == {("orders", 0): 4, ("orders", 1): 4}, offsets)


def positions_keep_their_order_and_metadata(node: Node) -> None:
    with outsider(node.kafka, "by hand") as client:
        must("a commit needs no member", try_commit(client, "orders", [0], 1))
        for offset in range(300, 100, -1):
            client.commit(offsets=[TopicPartition("orders", 0, offset)])
        must("there is no such partition", not try_commit(client, "orders", [2], 1))
    must("the last commit counts", committed(node.kafka, "by hand", "orders", 3) == [101, OFFSET_INVALID, OFFSET_INVALID])
    must("the name is mapped", any(each.startswith("kafka.by_hand.") for each in native_groups(node, "orders")))
    where = kafka.TopicPartition("orders", 1)
    with contextlib.closing(kafka.KafkaConsumer(bootstrap_servers=node.kafka, group_id="by hand")) as client:
        client.commit({where: kafka.OffsetAndMetadata(3, "note")})
        with contextlib.suppress(kafka.errors.OffsetMetadataTooLargeError):
            client.commit({where: kafka.OffsetAndMetadata(5, "x" * 4097)})
        must("a refused commit changes nothing", client.committed(where, metadata=True) == (3, "note"))


def users_see_and_delete_only_what_is_granted(node: Node) -> None:
    token = node.waybill.objects("user", "add", "till", "--token", "--consume", "orders/billing", "--manage", "other")[0]["token"]
    login = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", "sasl.username": "till", "sasl.password": token}
    must("other groups are hidden", listed_groups(node.kafka, login).keys() & {"billing", "by hand"} == {"billing"})
    with Member(node.kafka, "billing", "orders") as member:
        await_shares(2, member)
        secret = node.log.with_name("token")
        secret.touch(0o600)
        secret.write_text(token)
        shown, = node.waybill.objects("group", "describe", "orders", "billing", "--secret-file", secret)
        must("a member's user and address are hidden",
             [(each["user"], each["address"]) for each in shown["kafka"]["members"]] == [(None, None)], shown)
        for each in node.waybill.objects("connection", "list", "--match", "kafka"):
            node.waybill.try_call("connection", "close", each["node"], str(each["id"]))
        member.commit(4)  # over a new connection
    code = delete_group(node, "billing", security_protocol="SASL_PLAINTEXT", sasl_mechanism="PLAIN",
                        sasl_plain_username="till", sasl_plain_password=token)
    must("deleting needs `manage`", code == KafkaError.GROUP_AUTHORIZATION_FAILED, code)


def only_unused_groups_and_offsets_are_deleted(node: Node) -> None:
    with Member(node.kafka, "billing", "orders") as member, outsider(node.kafka, "billing") as other:
        await_shares(2, member)
        must("the group is in use", delete_group(node, "billing") == KafkaError.NON_EMPTY_GROUP)
        must("so is its offset", delete_offset(node, "billing", "orders") == KafkaError.GROUP_SUBSCRIBED_TO_TOPIC)
        must("only members commit", not try_commit(other, "orders", [0], 9))
    must("an offset is deleted", delete_offset(node, "billing", "orders") == 0)
    must("the other one stays", committed(node.kafka, "billing", "orders", 2) == [OFFSET_INVALID, 4])
    must("the group is deleted once", [delete_group(node, "billing") for _ in "12"] == [0, KafkaError.GROUP_ID_NOT_FOUND])
    must("no tool shows it", "billing" not in native_groups(node, "orders") | listed_groups(node.kafka))


def one_commit_keeps_the_group_in_all_partitions(node: Node) -> None:
    with Member(node.kafka, "sparse", "orders") as member:
        member.client.subscribe(["orders", "shared"])
        until("it has both topics", lambda: len(member.partitions()) == 6)
        must("it commits", try_commit(member.client, "orders", [0], 1))
    until("it leaves the topic without a commit", lambda: "sparse" not in native_groups(node, "shared"))
    must("it stays in the other", len(native_groups(node, "orders")["sparse"]) == 2)
    until("with a position in each partition", lambda: committed(node.kafka, "sparse", "orders", 2)[1] != OFFSET_INVALID)


def a_native_group_is_taken_over_and_handed_back(node: Node) -> None:
    node.waybill.call("topic", "create", "jobs", "--partitions", "1")
    consume = ("consume", "jobs", "--group", "workers")
    with node.waybill.begin(*consume) as native:
        try:
            until("it has subscribed", lambda: any(each[0]["consumers"] for each in native_groups(node, "jobs").values()))
            must("Kafka's tools list the group", listed_groups(node.kafka)["workers"].state == "Stable")
            must("they cannot delete it", delete_group(node, "workers") == KafkaError.INCONSISTENT_GROUP_PROTOCOL)
            with Member(node.kafka, "workers", "jobs") as member:
                must("nor join it", first_error(member).code() == KafkaError.INCONSISTENT_GROUP_PROTOCOL, member.errors)
        finally:
            native.terminate()
    fill(node.kafka, "jobs")
    node.waybill.call(*consume, "--max", "3")
    with Member(node.kafka, "workers", "jobs") as member:
        must("it continues at the floor", until("it reads", lambda: member.poll().read)[0] == (0, 3), member.read)
        member.commit(8)
    must("native consumers are refused", node.waybill.try_call(*consume, "--max", "1")[0] != 0)
    node.waybill.call("group", "set", "jobs", "workers", "--kind", "leases")
    must("they continue at the commit", node.waybill.call(*consume, "--max", "2").split() == ["8", "9"])


def a_declared_group_outlasts_a_member_without_commits(node: Node) -> None:
    node.waybill.call("topic", "create", "invoices", "--partitions", "1")
    node.waybill.call("group", "set", "invoices", "declared", "--kind", "offsets")
    with Member(node.kafka, "declared", "invoices") as member:
        member.client.subscribe(["invoices", "shared"])
        until("it has both topics", lambda: len(member.partitions()) == 5)
    until("it leaves the other topic", lambda: "declared" not in native_groups(node, "shared"))
    fill(node.kafka, "invoices")
    node.waybill.call("consume", "invoices", "--group", "other", "--max", "10")
    must("the records wait for it", native_groups(node, "invoices")["declared"][0]["ready"] == 10)


def a_seek_needs_the_members_stopped(node: Node) -> None:
    seek = ("group", "seek", "invoices", "declared", "latest", "--yes")
    with Member(node.kafka, "declared", "invoices") as member:
        await_shares(1, member)
        status, said = node.waybill.try_call(*seek)
        must("it is refused", status != 0 and "stop them first" in said, said)
    node.waybill.call(*seek)
    must("then it moves the position", committed(node.kafka, "declared", "invoices") == [10])


def dead_letters_and_redriven_messages_keep_their_group(node: Node) -> None:
    create_topic(node.kafka, "mails", 2)
    produce(node.kafka, "mails", [{"value": "bad", "partition": 0}])
    node.waybill.call("group", "set", "mails", "mailer", "--attempts", "1")
    node.waybill.try_call("consume", "mails", "--group", "mailer", "--max", "1", "--exec", "false")
    with Member(node.kafka, "mailer", "mails") as member:
        await_shares(2, member)
    codes = delete_offset(node, "mailer", "mails"), delete_group(node, "mailer")
    must("neither call deletes the letter", codes == (KafkaError.POLICY_VIOLATION,) * 2, codes)
    node.waybill.call("group", "set", "mails", "mailer", "--kind", "leases")
    node.waybill.call("dlq", "redrive", "mails", "--group", "mailer", "--all")
    with Member(node.kafka, "mailer", "mails") as member:
        must("one partition refuses a join", first_error(member).code() == KafkaError.INCONSISTENT_GROUP_PROTOCOL, member.errors)
    produce(node.kafka, "mails", [{"value": "good", "partition": 1}])
    read = node.waybill.call("consume", "mails", "--group", "mailer", "--max", "2").split()
    must("native consumers still have both", sorted(read) == ["bad", "good"], read)


def limits_hold_and_idle_groups_expire(node: Node) -> None:
    create_topic(node.kafka, "orders")
    with Member(node.kafka, "busy", "orders") as busy:
        with Member(node.kafka, "idle", "orders") as idle:
            busy.commit(1)
            idle.commit(1)
            with Member(node.kafka, "busy", "orders") as extra:
                must("the group is full", first_error(extra).code() == KafkaError.GROUP_MAX_SIZE_REACHED, extra.errors)
            with Member(node.kafka, "third", "orders") as third:
                must("enough groups have members", first_error(third).code() == KafkaError.POLICY_VIOLATION, third.errors)
        until("only the idle group expires", lambda: list(listed_groups(node.kafka)) == ["busy"])
        must("with its positions", list(native_groups(node, "orders")) == ["busy"])


def main() -> None:
    binaries = parse_bin(__doc__)
    with kafka_node(binaries, f"--http.listen={HTTP}", "--kafka.rebalance-delay=1ms", "--kafka.group-grace=1s") as node:
        run_cases(node, members_rebalance_eagerly_and_cooperatively, a_static_member_restarts_without_a_rebalance,
                  all_tools_show_one_lag, positions_keep_their_order_and_metadata, users_see_and_delete_only_what_is_granted,
                  only_unused_groups_and_offsets_are_deleted, one_commit_keeps_the_group_in_all_partitions,
                  a_native_group_is_taken_over_and_handed_back, a_declared_group_outlasts_a_member_without_commits,
                  a_seek_needs_the_members_stopped, dead_letters_and_redriven_messages_keep_their_group)
    with kafka_node(binaries, "--kafka.members-max=1", "--kafka.groups-max=2", "--kafka.group-expiry=2s") as node:
        run_cases(node, limits_hold_and_idle_groups_expire)


if __name__ == "__main__":
    main()
