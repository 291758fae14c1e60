"""Steps that discard messages on request, and bring them back."""
import contextlib

from clients import Refused, amqp
from oracle import QUEUE, Finding, Topic
from steps import GROUP, Choice, Hint, step
from steps.consuming import CONSUMER_GROUP, consume
from steps.declaring import create, is_stored, set_group
from world import MISSING, World


def knows(topic: Topic, group: str) -> bool:
    return group in topic.groups and is_stored(topic, group)


def on_channel(world: World, queue: Topic, method: str) -> bool:
    def call(connection: amqp.Connection) -> None:
        with amqp.guarded(), connection.pika.channel() as channel:
            getattr(channel, method)(queue.name)
    return world.insist(lambda: world.over_amqp(queue, call), ["404"])


@step("seek", weight=4, after="publish", group=GROUP, to=Choice("earliest", "latest"))
def seek(world: World, topic: Topic, group: str = "billing", to: str = "earliest") -> bool:
    if not knows(topic, group) and not set_group(world, topic, group):
        return False
    world.stop_clients(topic, group)
    is_done = world.command("group", "seek", topic.name, group, to, "--yes")
    world.note_dead_letters(topic)
    if is_done and to == "latest":
        topic.seek_to_end(group)
    elif is_done:
        topic.seek_to_start(group)
    return is_done


@step("history", weight=3, after="publish", group=CONSUMER_GROUP)
def seek_into_history(world: World, topic: Topic, group: str = "billing") -> bool:
    """All groups first settle what they can, so that only the history has it."""
    if topic.kind:
        return False
    for each in [each for each in topic.groups if each != topic.broadcast] or [group]:
        consume(world, topic, each, "http")
    return seek(world, topic, group) and bool(topic.in_history())


@step("purge", after="publish", group=GROUP, all_groups=Hint(False, False, native=[True]))
def purge(world: World, topic: Topic, group: str = "billing", all_groups: bool = False) -> bool:
    groups = list(topic.groups) if all_groups and not topic.is_exclusive else [group]
    if groups == [QUEUE] and topic.kind in ("classic", "quorum"):
        is_done = on_channel(world, topic, "queue_purge")
    elif all_groups and not topic.is_exclusive or knows(topic, group):
        is_done = world.command("topic", "purge", topic.name, "--yes", *["--group", group] * (not all_groups))
    else:
        is_done = False
    if not is_done:
        return False
    topic.unread.debts, topic.kept.debts = {}, {}
    world.apply_settings()
    if all_groups and not topic.is_exclusive:
        topic.purge_all()
    else:
        topic.purge(group)
    return True


@step("trash", "purge", weight=3, after="purge", group=GROUP)
def undo_purge(world: World, topic: Topic, group: str = "billing") -> bool:
    if not knows(topic, group) or not topic.purged(group):
        return False
    world.stop_clients(topic, group)
    topic.replay(from_trash=True)
    is_done = world.command("trash", "restore", topic.name, "--group", group,
                            refusals=(*MISSING, "not_found", "failed", "limit_reached", "rejected"))
    if is_done:
        topic.undo_purge(group)
    return is_done


@step("delete", weight=1, after="publish", group=GROUP, undo=Choice(False, trash=[True] * 2))
def delete_group(world: World, topic: Topic, group: str = "billing", undo: bool = False) -> bool:
    if group == QUEUE or not knows(topic, group):
        return False
    world.stop_clients(topic, group)
    world.note_dead_letters(topic)  # they go with the group
    if not world.command("group", "delete", topic.name, group, "--yes") and not world.was_repeated:
        return False
    world.apply_settings()
    if undo:
        topic.replay(from_trash=True)
        words = "trash", "restore", topic.name, "--group", group
        if not world.command(*words, refusals=(*MISSING, "not_found", "limit_reached", "rejected")):
            if topic.was_compacted:
                world.command("topic", "set", topic.name, "--no-compact")  # as `rejected` advises
                topic.keep(True, False)
            set_group(world, topic, group, max_length="none")  # as `limit_reached` advises
            world.command(*words, refusals=(*MISSING, "not_found"))
            topic.groups[group].ordered = False
    else:
        topic.delete_group(group)
    return True


@step("delete", after="publish", undo=Choice(False, trash=[True] * 2))
def delete_and_create(world: World, topic: Topic, undo: bool = False) -> None:
    """With `undo` it comes back from the trash instead, unless it was an empty queue."""
    world.stop_clients(topic)
    if topic.name not in world.oracle.topics:
        return
    may_have_expired, topic.may_be_missing = topic.may_be_missing, True  # a request that timed out may still delete it
    is_done = on_channel(world, topic, "queue_delete") if topic.kind else world.command("topic", "delete", topic.name, "--yes")
    has_vanished = not is_done and not world.was_repeated
    del world.history[world.backed_up:]  # a backup lacks what was deleted before it was read
    world.apply_settings()
    if undo and not topic.is_exclusive and not may_have_expired:
        newest: list[str] = []
        world.insist(lambda: newest.extend(each["item"] for each in world.native().call("trash", "list")
                                           if each["topic"] == topic.name and each["item"] not in world.known_trash
                                           and each["item"].startswith("topic-")))
        if is_done and not newest and not topic.kind and len(world.cluster.nodes) == 1:
            raise Finding("not in the trash", f"the deleted topic {topic.name}")
        if newest and world.command("trash", "restore", topic.name, "--item", newest[-1], refusals=["not_found"]):
            topic.may_be_missing = False
            world.oracle.disturb()
            return
        world.oracle.forget(topic.name)
    elif has_vanished:
        world.oracle.forget(topic.name)
    else:
        world.oracle.delete(topic.name)
    if world.is_waybill:
        world.note_trash()
    create(world, Topic(topic.name, topic.partitions, topic.kind, topic.arguments, topic.is_exclusive))


@step("redrive", weight=3, after="consume")
def redrive(world: World, topic: Topic) -> bool:
    """The first group that has dead letters. A stream's consumers leave none, so a further group rejects some first."""
    if topic.kind == "stream":
        consume(world, topic, "shipping", count=3, outcome="reject")
    group = next((each for each in topic.groups if knows(topic, each) and world.dead_letters(topic, each)), "")
    if not group:
        return False
    topic.replay()
    topic.groups[group].rejected.clear()
    for debt in topic.groups[group].debts.values():
        debt.may_be_gone = True  # for the other groups: a redriven message is this one's alone
    topic.unread.debts = {}
    with contextlib.suppress(Refused):
        world.native().run("dlq", "redrive", topic.name, "--group", group, "--all")
    return True
