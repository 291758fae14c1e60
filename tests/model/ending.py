"""The end of a run: every group is drained, and whatever is still owed then is lost."""
import itertools
import math
import time

from clients import Reading, Refused
from oracle import ACKED, COMPACTED, CONFIRMED, DEAD, DELETED, QUEUE, VISITOR, Finding, Group, Topic, is_kafka
from steps.backing_up import restore
from steps.consuming import MIRROR, consume, copy, protocol_for, read
from steps.declaring import COPY_GROUP, set_group
from steps.publishing import LARGE, decide, publish
from steps.transacting import LEDGER, await_outcomes, end_transaction
from world import LEASE, MISSING, SILENCE_MAX, World

TIMERS = 2.5  # seconds after which every short delay, time to live and retention has had its effect
RESCUE = "rescued"
LATECOMER = "latecomer"  # a group that is created after the last step
LATER_NUMBER = 99_000  # above those of all steps
LATER_KEYS = "defgh"  # they reach most partitions


def settle_down(world: World, ended: float) -> set[int]:
    """`ended`: the time of the last step. @returns the messages that consumers had not settled by then"""
    if world.is_wrecked:
        restore(world)
    if world.is_faulty:
        world.heal()
        ended = time.monotonic()
    if LEDGER in world.oracle.topics:
        end_transaction(world)
        await_outcomes(world)
        ended = time.monotonic()
    for topic in list(world.oracle.topics.values()):
        decide(world, topic)
        if "half_messages" in world.met.get(topic.name, ()):  # those whose receipt no client has
            receipts = world.native().run("transaction", "list", topic.name).stdout
            if unknown := [line.split('"receipt":"')[1].split('"')[0] for line in receipts.splitlines()]:
                world.command("transaction", "rollback", *unknown, refusals=(*MISSING, "failed"))
    if world.has_timers:
        time.sleep(max(0, ended + TIMERS - time.monotonic()))
    world.poll_holders()
    world.apply_settings()
    held = {number for holder, _ in world.holders for number in holder.reading.numbers()}
    while world.holders:
        world.release(world.holders[0][0], "ack")
    for topic in world.oracle.topics.values():
        world.stop_instance(topic)
    return held


def drain_group(world: World, topic: Topic, name: str) -> set[int]:
    via = protocol_for(topic, name, "amqp" if name == QUEUE else "http")
    is_slow = via == "http" and any(debt.message.size == LARGE for debt in topic.groups[name].debts.values())
    reading = Reading(topic.name, name, 4 if is_slow else 1000, "ack")  # a busy machine must answer within the lease
    read(world, topic, via, 0, reading)
    if topic.kind == "stream" and name == QUEUE:
        topic.groups[name].excuse(ACKED, reading.numbers())
    world.note_deliveries(reading)
    world.note_outcome(reading)
    return reading.numbers()


def drain(world: World) -> set[tuple[str, str, int]]:
    """The newest group comes first, since what it settles must still reach the others. @returns what came"""
    received: set[tuple[str, str, int]] = set()
    silent_since = time.monotonic()
    while True:
        seen = set()
        for topic in list(world.oracle.topics.values()):
            for name in dict.fromkeys([*reversed(topic.groups), *sorted(topic.visitors)]):
                seen |= {(topic.name, name, number) for number in drain_group(world, topic, name)
                         if topic.kind != "stream" or name != QUEUE or (topic.name, name, number) not in received}
        world.check_owner()
        received |= seen
        if seen:
            silent_since = time.monotonic()
            continue
        for topic in world.oracle.topics.values():
            for name, group in topic.groups.items():
                dead = world.dead_letters(topic, name)
                group.excuse(DEAD, dead)
                world.seen |= dead
        world.apply_settings()
        lost: dict[str, list[int]] = {}
        for where, debt in world.oracle.debts():
            if debt.is_open():
                lost.setdefault(where, []).append(debt.message.number)
        if not lost or not world.is_waybill and time.monotonic() > silent_since + 0.5:
            return received
        world.check_processes()
        if time.monotonic() > silent_since + SILENCE_MAX:
            raise Finding("lost", "; ".join(f"{where} never got the messages {numbers}" for where, numbers in lost.items()))
        time.sleep(min(1, 0.1 + (time.monotonic() - silent_since) / 2))


def add_latecomers(world: World, name: str, wanted: bool) -> None:
    for topic in list(world.oracle.topics.values()):
        if topic.for_new_groups() and (topic.keeps or not wanted):
            set_group(world, topic, name)


def check_audit(world: World) -> None:
    """It passes, and has counted at least what clients were told."""
    books: list[dict] = []
    world.insist(lambda: books.extend(world.native().call("audit", "--deep", timeout=10)), ())
    for topic in world.oracle.topics.values():
        partitions = [each for each in books if each.get("topic") == topic.name]
        if topic.is_exclusive or any(DELETED in debt.excuses for group in topic.everybody() for debt in group.debts.values()):
            continue
        counts = {"confirmed": (sum(each["confirmed"] for each in partitions),
                                sum(each.state == CONFIRMED for each in topic.messages))}
        for name, group in topic.groups.items() if not world.was_restored else ():
            counts[f"settled by {name}"] = (
                sum(each["acked"] + each["skipped"] + each["dropped_unread"] + each["dead"] + each["purged"]
                    + each["filtered"] * group.has_lost_leases
                    for partition in partitions for each in partition["groups"] if each["group"] == name),
                # Kafka's consumers also read records that are still in the log, but that their group was never owed.
                len(group.acked & {number for number, debt in group.debts.items() if COMPACTED not in debt.excuses}
                    & {each.number for each in topic.messages if not each.may_repeat}))
        for what, (counted, known) in counts.items():
            if counted < known:
                raise Finding("miscounted", f"the audit has {counted} messages of {topic.name} as {what}; clients know {known}")


def check_trash(world: World) -> None:
    """Guarantee 5: what was discarded, but not deleted with its group or topic, can be restored."""
    discarded = {debt.message.number: (where, debt.excuses) for where, debt in world.oracle.debts()
                 if debt.message.state == CONFIRMED and not debt.message.was_refused
                 and not debt.excuses & {ACKED, COMPACTED, DEAD, DELETED}}
    sources = list(world.oracle.topics.values())
    for stream in [each for each in sources if each.kind == "stream"]:
        # When pika closes, it rejects what it has not shown, which a stream takes for an ack. What expires stays in the stream.
        is_read = any(each.number in world.seen for each in stream.messages)
        for message in stream.messages:
            if is_read or message.expires_at < math.inf:
                discarded.pop(message.number, None)
    if not discarded or any(each.is_exclusive for each in sources):
        return
    world.command("topic", "create", RESCUE, refusals=())
    rescue = world.oracle.topics[RESCUE] = Topic(RESCUE, groups={"rescuers": Group()})
    for topic in sources:
        try:
            items = [each["item"] for each in world.native().call("trash", "list", topic.name)
                     if each["messages"] or each["dead_letters"]]
        except Refused:
            items = []
        for item in items:
            if not item.startswith("topic-"):
                world.command("trash", "restore", topic.name, "--item", item, "--to", RESCUE, refusals=["not_found"])
    while found := drain_group(world, rescue, "rescuers"):
        discarded = {number: each for number, each in discarded.items() if number not in found}
    if discarded:
        raise Finding("not in the trash", f"these were discarded and cannot be restored: {discarded}")


def restart_kafka_consumers(world: World) -> None:
    """Each closes after one record, with the rest of the log prefetched."""
    for topic in list(world.oracle.topics.values()):
        for group in filter(is_kafka, list(topic.groups)):
            consume(world, topic, group, count=1, auto_commits=True)


def publish_later(world: World, to_queues: bool) -> None:
    """Whatever has happened to a topic, it must still serve all its groups."""
    world.counter = itertools.count(LATER_NUMBER + 500 * to_queues)
    for topic in [each for each in world.oracle.topics.values() if bool(each.kind) == to_queues]:
        for key in LATER_KEYS[:topic.partitions + 2 * (topic.partitions > 1)]:
            publish(world, topic, "amqp" if to_queues else "kafka" if world.kafka else "http", key=key)
        if f"{MIRROR}-{topic.name}" in world.oracle.topics and COPY_GROUP in topic.groups:
            copy(world, topic)
    world.apply_settings()


def end_clients(world: World, features: set[str], ended: float) -> set[int]:
    """@returns the messages that consumers held until the end"""
    held = settle_down(world, ended)
    if "trash" in features:  # a purge spares what a vanished HTTP consumer holds, and no debt makes the drain wait for that
        time.sleep(max(0, (ended if world.original else time.monotonic()) + LEASE + 1 - time.monotonic()))
    restart_kafka_consumers(world)
    return held


def finish(world: World, features: set[str]) -> set[tuple[str, str, int]]:
    """After `end_clients`. @returns what the drain brought"""
    publish_later(world, to_queues=False)
    if world.is_waybill:
        add_latecomers(world, LATECOMER, False)
    for topic in world.oracle.topics.values() if "only_kafka" in features else ():
        topic.visitors.add(f"{VISITOR}last.{topic.name}")
    drained = drain(world)
    if "mistakes" in features and any(each.kind for each in world.oracle.topics.values()):
        publish_later(world, to_queues=True)  # only now, since a full queue would drop earlier messages
        drained |= drain(world)
    if world.is_waybill:
        if any(each.keeps for each in world.oracle.topics.values()):
            add_latecomers(world, "replay", True)
            drain(world)
        check_audit(world)
        if "trash" in features:
            check_trash(world)
        world.check_processes()
    return drained
