"""Scenarios of comparison_test.py: members of groups, commits, and the administration of groups."""
from typing import Any

from comparison_client import TIMEOUT_MS, Client, Observations, encode, make_batch, only_partition, parse_layout, pick

from support.checks import until


class Member:
    """A consumer of the topic that is named like its group, on the connection `client`."""

    def __init__(self, client: Client, group: str, instance: str | None = None) -> None:
        self.client, self.group, self.instance = client, group, instance
        self.id, self.generation = "", -1
        self.subscription = encode(parse_layout("i16 [str] bytes"), (0, [group], b""))
        self.assignment = encode(parse_layout("i16 [str [i32]] bytes"), (0, [(group, [0])], b""))

    def begin_join(self, *, session_ms: int = TIMEOUT_MS, kind: str = "consumer",
                   protocols: tuple[str, ...] = ("range",)) -> None:
        self.client.begin("JoinGroup", self.group, session_ms, TIMEOUT_MS, self.id, self.instance, kind,
                          [(each, self.subscription) for each in protocols])

    def finish_join(self) -> Any:
        found = self.client.finish("JoinGroup")
        if found.error in ("NONE", "MEMBER_ID_REQUIRED"):
            self.id, self.generation = found.member, found.generation
        return found

    def join_once(self, **options: Any) -> Any:
        self.begin_join(**options)
        return self.finish_join()

    def join(self, **options: Any) -> Any:
        found = self.join_once(**options)
        return self.join_once(**options) if found.error == "MEMBER_ID_REQUIRED" else found

    def sync(self) -> Any:
        """As the leader, it assigns the partition to itself."""
        return self.client.call("SyncGroup", self.group, self.generation, self.id, self.instance, [(self.id, self.assignment)])

    def heartbeat(self) -> Any:
        return self.client.call("Heartbeat", self.group, self.generation, self.id, self.instance).error

    def commit(self, offset: int, *, topic: str = "", partition: int = 0, epoch: int = -1, metadata: str | None = "") -> Any:
        return only_partition(self.client.call("OffsetCommit", self.group, self.generation, self.id, self.instance,
                                               [(topic or self.group, [(partition, offset, epoch, metadata)])])).error

    def committed(self, topic: str = "") -> Any:
        return only_partition(self.client.call("OffsetFetch", self.group, [(topic or self.group, [0])]))

    def leave(self) -> Any:
        return self.client.call("LeaveGroup", self.group, self.id).error

    def posing_as(self, member: str, generation: int) -> "Member":
        other = Member(self.client, self.group, self.instance)
        other.id, other.generation = member, generation
        return other

    def errors(self) -> list[object]:
        return [self.heartbeat(), self.sync().error, self.commit(1)]


def describe(client: Client, group: str) -> Any:
    return client.call("DescribeGroups", [group], True).groups[0]


def summary(client: Client, group: str) -> list[object]:
    found = describe(client, group)
    return [*pick(found, "error state type protocol"), len(found.members)]


def listed(client: Client, group: str) -> list[str]:
    return [each.type for each in client.call("ListGroups").groups if each.id == group]


def delete(client: Client, group: str) -> object:
    return client.call("DeleteGroups", [group]).groups[0].error


def membership(client: Client) -> Observations:
    member = Member(client, client.create("membership", records=5))
    found = client.call("FindCoordinator", member.group, 0)
    yield "coordinator", [found.error, found.id, f"{found.host}:{found.port}" == client.address]
    found = member.join_once()
    yield "first_join", [found.error, found.generation, found.member.startswith("raw-")]
    found = member.join_once()
    yield "second_join", [*pick(found, "error generation protocol"), found.leader == member.id,
                          [each.metadata == member.subscription for each in found.members]]
    yield "before_sync", [summary(client, member.group), member.commit(1)]
    yield "heartbeat_before_sync", member.heartbeat()
    found = member.sync()
    yield "sync", [found.error, found.assignment == member.assignment]
    yield "stable", [summary(client, member.group), member.errors(), listed(client, member.group)]
    found = describe(client, member.group)
    yield "described_member", [[each.id == member.id, each.client, each.host, each.assignment == member.assignment]
                               for each in found.members]
    yield "described_subscription", found.members[0].metadata == member.subscription
    yield "authorized_operations", [bit for bit in range(32) if found.operations >> bit & 1]
    yield "wrong_generation", member.posing_as(member.id, member.generation + 1).errors()
    stranger = member.posing_as("stranger", member.generation)
    yield "unknown_member", [*stranger.errors(), stranger.join().error, stranger.leave()]
    yield "commit_from_outside", Member(client, member.group).commit(1)
    yield "delete_with_a_member", delete(client, member.group)
    yield "leave", [member.leave(), member.heartbeat(), summary(client, member.group), listed(client, member.group)]
    yield "delete", [delete(client, member.group), member.committed().offset, listed(client, member.group)]


def refused_joins(client: Client) -> Observations:
    group = client.create("refused-joins")
    yield "empty_group_id", Member(client, "").join_once().error
    for name, session_ms in (("500_ms", 500), ("2_s", 2000), ("1_h", 3_600_000)):
        yield f"session_of_{name}", Member(client, f"session-{name}").join_once(session_ms=session_ms).error
    yield "no_protocols", Member(client, group).join(protocols=()).error
    first = Member(client, group)
    first.join()
    first.sync()
    yield "other_type_or_protocol", [Member(client, group).join(kind="connect").error,
                                     Member(client, group).join(protocols=("sticky",)).error]
    first.leave()


def unknown_group(client: Client) -> Observations:
    yield "describe_and_delete", [summary(client, "absent"), delete(client, "absent")]
    member = Member(client, client.create("unknown-group")).posing_as("stranger", 1)
    yield "requests_of_a_member", [member.heartbeat(), member.sync().error, member.leave(), member.join().error]
    yield "commit_of_a_member", member.commit(0)
    yield "listed_after_these_refusals", bool(listed(client, member.group))


def rebalance(client: Client) -> Observations:
    first = Member(client, client.create("rebalance", records=5))
    first.join(protocols=("range", "roundrobin"))
    first.sync()
    with Client(client.address) as other:
        second, before = Member(other, first.group), first.generation
        second.join_once(protocols=("roundrobin",))
        second.begin_join(protocols=("roundrobin",))
        until("the rebalance begins", lambda: first.heartbeat() != "NONE")
        yield "old_member_meanwhile", [*first.errors(), describe(client, first.group).state]
        joined = [first.join(protocols=("range", "roundrobin")), second.finish_join()]
        yield "joined", [[each.error, each.generation - before, each.protocol, each.leader == first.id, len(each.members)]
                         for each in joined]
        first.sync()
        yield "member_without_an_assignment", pick(second.sync(), "error assignment")
        yield "follower_joins_again", [second.join(protocols=("roundrobin",)).generation - before, first.heartbeat()]
        yield "follower_leaves", [second.leave(), first.heartbeat(), first.join().generation - before, first.leave()]


def static_members(client: Client) -> Observations:
    old = Member(client, client.create("static", records=5), "instance")
    found = old.join_once()
    yield "join", [found.error, [each.instance for each in found.members], old.sync().error]
    new = Member(client, old.group, "instance")
    found = new.join_once()
    yield "restart", [found.error, new.generation - old.generation, new.id != old.id, new.sync().assignment == old.assignment]
    yield "replaced_member", [*old.errors(), old.join_once().error]
    yield "new_member", [*new.errors(), summary(client, new.group)]


def commits(client: Client) -> Observations:
    topic = client.create("commits", partitions=2, records=10)
    group, epoch = Member(client, topic), client.leader_epoch(topic)
    yield "nothing_committed", pick(group.committed(), "error offset epoch metadata")
    yield "with_metadata", [group.commit(4, metadata="note"), *pick(group.committed(), "error offset epoch metadata")]
    yield "null_metadata", [group.commit(5, metadata=None), group.committed().metadata]
    yield "long_metadata", [group.commit(5, metadata="m" * size) for size in (4096, 4097)]
    yield "leader_epoch", [group.commit(6, epoch=epoch), group.committed().epoch == epoch >= 0]
    yield "future_leader_epoch", [group.commit(6, epoch=epoch + 7), group.committed().epoch == epoch + 7]
    for name, offset in (("backwards", 2), ("beyond_the_end", 1000), ("minus_1", -1), ("minus_2", -2), ("minus_7", -7)):
        yield name, [group.commit(offset), group.committed().offset]
    group.commit(1000)
    client.append(topic, make_batch(b"a"))
    yield "beyond_the_end_after_a_new_record", group.committed().offset
    client.delete_records(topic, 5)
    yield "before_the_log_start", [group.commit(3), group.committed().offset]
    yield "unknown_topic_and_partition", [group.commit(1, topic="absent"), group.commit(1, partition=2)]
    yield "fetch_of_an_unknown_topic", pick(group.committed("absent"), "error offset")
    group.commit(7)
    yield "fetch_of_all_topics", [[each.name, [pick(partition, "index offset") for partition in each.partitions]]
                                  for each in client.call("OffsetFetch", topic, None).topics]
    yield "group_without_members", [summary(client, topic), listed(client, topic)]
    for name, odd in (("empty_group_id", Member(client, "")), ("odd_group_id", Member(client, "a group/with: ü"))):
        yield name, [odd.commit(8, topic=topic), odd.committed(topic).offset, listed(client, odd.group)]
    client.call("DeleteTopics", [topic], TIMEOUT_MS)
    until("the commit goes with its topic", lambda: group.committed().offset == -1)
    yield "after_deleting_the_topic", pick(group.committed(), "error offset")


SCENARIOS = (membership, refused_joins, unknown_group, rebalance, static_members, commits)
