"""Mistakes and their undo. Only the original suffers them, and the oracle gives no excuse for them.

A mistake lasts while there is traffic, a fault or another mistake. Any other step first undoes all.
"""
import datetime
import functools
import shutil
import time
from collections.abc import Callable

import settings
from oracle import CONFIRMED, DEAD, LASTING, QUEUE, RETENTION, UNDECIDED, Debt, Finding, Topic, is_kafka
from steps import GROUP, Choice, Drawn, Hint, step
from steps.administering import knows, on_channel
from steps.backing_up import CLOCK_MARGIN, TIMEOUT, lose_everything, start_from, take_over, update_standby
from steps.consuming import consume, copy
from steps.declaring import COPY_GROUP, set_group, topic_rows
from steps.publishing import publish
from steps.transacting import end_transaction
from world import MISSING, World

EXPIRY = 2  # seconds
RESTORES_MAX = 4  # one call restores the items of one rank
NOTHING_LEFT = (*MISSING, "not_found", "failed", "rejected")  # if something is missing, the drain shows it


def begin(world: World, topic: Topic) -> bool:
    """Both twins stop their clients. @returns whether to make the mistake. A limit would discard what comes back."""
    end_transaction(world)
    world.stop_clients(topic)
    has_limit = topic.has_limits or world.oracle.has_length_limit(topic)
    return not (world.is_reference or topic.is_exclusive or topic.may_be_missing or has_limit or topic.kind == "stream")


def undo_later(world: World, topic: Topic, action: Callable[[], object]) -> bool:
    topic.replay(from_trash=True)
    world.mistakes.append((topic.name, action))
    return True


@step("mistakes", weight=2, after="publish", assists=True, keeps_mistakes=True, oldest=Choice(True, False))
def undo(world: World, oldest: bool = False) -> None:
    """A deleted topic comes back first."""
    if world.mistakes:
        name, action = world.mistakes.pop(0 if oldest and not world.deleted else -1)
        if name in world.oracle.topics:
            action()
            world.oracle.topics[name].replay(from_trash=True)
            world.oracle.disturb()
        world.last_undo = next(world.counter)


def undo_all(world: World) -> None:
    oldest = len(world.mistakes) > 2  # either order must work
    while world.mistakes:
        undo(world, oldest)


@step("mistakes", weight=3, after="publish", assists=True, keeps_mistakes=True, idle=GROUP, key=Choice("a", "b", "c"))
def go_on(world: World, topic: Topic, idle: str = "", key: str = "a") -> None:
    """Business as usual: messages come, and every group but `idle` works them off."""
    for group in [QUEUE if topic.kind else "billing", idle] if not (world.original or world).mistakes else ():
        if group and group not in topic.groups:
            set_group(world, topic, group)
    publish(world, topic, "amqp", count=3, key=key)
    for group in [each for each in topic.groups if each not in (idle, topic.broadcast)]:
        if group == COPY_GROUP:
            copy(world, topic)
        else:
            consume(world, topic, group, "amqp")


def restore(world: World, topic: str, group: str) -> None:
    """It also appends what the group has filtered."""
    if group in world.oracle.topics[topic].groups:
        world.apply_settings()
        world.oracle.topics[topic].restore_filtered(group)
    for _ in range(RESTORES_MAX):
        if not world.command("trash", "restore", topic, "--group", group, refusals=NOTHING_LEFT):
            break


def restore_items(world: World, topic: str, cause: str) -> None:
    """Also those of groups that the oracle does not know."""
    items: list[dict[str, str]] = []
    world.insist(lambda: items.extend(world.native().call("trash", "list", topic)))
    for each in items:
        if each["cause"] == cause:
            world.command("trash", "restore", topic, "--item", each["item"], refusals=NOTHING_LEFT)


def has_backlog(topic: Topic, group: str) -> bool:
    """For certain."""
    return any(each.is_open() and not each.may_be_gone and each.message.expires_at > time.time() + LASTING
               and number not in topic.ever_dead | topic.groups[group].rejected
               for number, each in topic.groups[group].debts.items())


def choose(world: World, topic: Topic, group: str) -> bool:
    """Both twins get the group."""
    if group not in topic.groups:
        undo_all(world)
        set_group(world, topic, group)
    return begin(world, topic) and knows(topic, group)


@step("mistakes", weight=2, after="publish", keeps_mistakes=True, group=GROUP, all_groups=Hint(False, False, True))
def purge_by_mistake(world: World, topic: Topic, group: str = "billing", all_groups: bool = False) -> bool:
    if not choose(world, topic, group):
        return False
    world.command("topic", "purge", topic.name, "--yes", *["--group", group] * (not all_groups))
    return undo_later(world, topic, lambda: restore_items(world, topic.name, "purge") if all_groups else
                      restore(world, topic.name, group))


@step("mistakes", weight=1, after="publish", keeps_mistakes=True, group=GROUP, seeks_back=Choice(True, False))
def skip_by_mistake(world: World, topic: Topic, group: str = "billing", seeks_back: bool = True) -> bool:
    def seek(to: str) -> bool:
        return world.command("group", "seek", topic.name, group, to, "--yes")

    def bring_back() -> None:
        if seeks_back and not world.mistakes:
            seek("earliest")
            now = world.oracle.topics[topic.name]  # a restore from a backup replaces the oracle
            now.reopened |= {each.number for each in now.messages}
        else:
            restore(world, topic.name, group)

    return choose(world, topic, group) and not world.mistakes and seek("latest") and undo_later(world, topic, bring_back)


@step("mistakes", weight=5, after="publish", keeps_mistakes=True, group=GROUP, expires=Choice(False, True))
def lose_group_by_mistake(world: World, topic: Topic, group: str = "billing", expires: bool = False) -> bool:
    """It is deleted, or expires. The trash gets an expired group only with messages that do not stay for the next group.
    Without history, what other groups settle meanwhile cannot come back."""
    if (topic.name, group) in world.deleted_groups:  # a restore would bring the settings of the later deletion
        undo_all(world)
    if not choose(world, topic, group) or group == QUEUE:
        return False
    world.deleted_groups[topic.name, group] = len(topic.messages)
    expires &= not is_kafka(group) and len(topic.groups) > 1 and not world.mistakes and has_backlog(topic, group)
    expires &= group not in topic.configured  # a consumer that returns creates it with its own settings
    topic.groups[group].excuse(DEAD, world.dead_letters(topic, group))
    if expires:
        settings.change_group(world, topic, group, {"expires": EXPIRY * 1000})
        time.sleep(EXPIRY + 1.5)
    else:
        world.command("group", "delete", topic.name, group, "--yes")

    def bring_back() -> None:
        del world.deleted_groups[topic.name, group]
        if group == COPY_GROUP and (copying := world.oracle.topics[topic.name].groups.get(group)):
            for debt in copying.debts.values():
                debt.may_be_gone = True  # for new groups: this one claims nothing, and is still owed it
        restore(world, topic.name, group)
        if expires:
            settings.change_group(world, topic, group, {"expires": 0})
            restore(world, topic.name, group)

    undo_later(world, topic, bring_back)
    if topic.kind or not topic.has_history:
        undo(world)
    return True


@step("mistakes", weight=3, after="publish", keeps_mistakes=True)
def delete_by_mistake(world: World, topic: Topic) -> bool:
    """An empty queue is not kept."""
    if not begin(world, topic) or topic.kind and not has_backlog(topic, QUEUE):
        return False
    world.deleted.add(topic.name)
    if topic.kind:
        on_channel(world, topic, "queue_delete")
    else:
        world.command("topic", "delete", topic.name, "--yes")

    def bring_back() -> None:
        world.heal()
        if not world.command("trash", "restore", topic.name, refusals=(*MISSING, "not_found")) and not world.was_repeated:
            raise Finding("not in the trash", f"the deleted topic {topic.name}")
        world.deleted.remove(topic.name)
    return undo_later(world, topic, bring_back)


def relies_on_history(world: World, topic: Topic) -> bool:
    """A deleted group gets from there what has come since."""
    return any(debt.is_open() and debt.message in topic.messages[count:] for (name, group), count in world.deleted_groups.items()
               if name == topic.name for debt in topic.groups[group].debts.values())


@step("mistakes", "topics", weight=2, after="publish", keeps_mistakes=True)
def age_by_mistake(world: World, topic: Topic) -> bool:
    """A maximum age removes settled and undecided messages for good, and old values of a table cannot be appended."""
    if not begin(world, topic) or topic.was_compacted or world.doubts_settings() or not topic.groups or any(
            each.state == UNDECIDED for each in topic.messages) or relies_on_history(world, topic):
        return False
    before = settings.exported(world, topic.name)
    if before["keep"] != "0ms" or not settings.change_topic(world, topic, {"retain_age": 1000}, settings.INVALID):
        return False
    for name, group in topic.groups.items():
        group.excuse(DEAD, world.dead_letters(topic, name))
        for debt in group.debts.values():
            debt.may_be_gone = True  # for new groups: a restore appends it for this one
    time.sleep(2)
    settings.change_topic(world, topic, {"retain_age": before["retain_age"]})
    topic.history.debts = {each.number: Debt(each) for each in topic.messages}
    for group in topic.unread, topic.kept, topic.history:
        group.excuse(RETENTION)
    for name in [*topic.groups, *topic.visitors]:
        undo_later(world, topic, functools.partial(restore, world, topic.name, name))
    return True


@step("mistakes", "topics", weight=3, setting=Drawn(topic_rows))
def set_by_mistake(world: World, topic: Topic, setting: tuple[str, object]) -> bool:
    """Kafka's settings stand for several of Waybill's, so their reversal sets back all that has changed."""
    name, value = setting
    row = settings.ROWS["topic", name]
    if not begin(world, topic) or world.doubts_settings() or value in (0, False):
        return False
    before = settings.exported(world, topic.name)
    if not settings.change_topic(world, topic, {name: value}, settings.INVALID):
        return False
    world.keeps_more = True
    topic.was_compacted |= "compact" in f"{name} {value}"
    changed = {key for key, now in settings.exported(world, topic.name).items() if now != before.get(key)} & before.keys()

    def reverse() -> None:
        usual = "default" if row.takes_default else False if row.type == "flag" else 0
        former = before.get(name, usual) if row.name else before.get("kafka_configs", {}).get(name, "")
        for values in {name: former}, {key: before[key] for key in changed - {"kafka_configs"} if not row.name}:
            if values:
                settings.change_topic(world, topic, values, settings.INVALID)
    return undo_later(world, topic, reverse)


def leave_site(world: World) -> bool:
    """The steps of the features `backup` and `takeover` move both twins, and would lose track."""
    end_transaction(world)
    for topic in list(world.oracle.topics.values()):
        world.stop_clients(topic)
    if world.is_reference or world.history or world.standbys or world.owner:
        return False
    if world.keeps_more and len(world.cluster.nodes) > 1:  # a restored cluster might refuse the reversal of a setting
        undo_all(world)
    world.heal()
    world.last_undo = next(world.counter)
    return True


@step("mistakes", weight=2, after="publish", most=2, keeps_mistakes=True)
def switch_sites(world: World) -> bool:
    """As planned."""
    if not leave_site(world):
        return False
    for node in range(len(world.cluster.nodes)):
        update_standby(world, node)
    take_over(world)
    return True


@step("mistakes", weight=2, most=2, assists=True, keeps_mistakes=True)
def back_up_nightly(world: World) -> None:
    if not world.is_reference:
        world.insist(lambda: world.native().call("backup", "run", world.work / "nightly", timeout=TIMEOUT), ())


@step("mistakes", weight=2, after="publish", most=1, keeps_mistakes=True, deletes=Choice(True, False))
def recover(world: World, topic: Topic, deletes: bool = False) -> bool:
    """From the nightly backup. With `deletes`, that undoes the deletion of a topic, by a restore to the moment before."""
    if not leave_site(world):
        return False
    if not (world.work / "nightly").exists():
        back_up_nightly(world)
    until = []
    if deletes and not (topic.kind or world.has_jumped) and any(each.state == CONFIRMED for each in topic.messages):
        time.sleep(CLOCK_MARGIN)
        until = ["--until", datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds")]
        time.sleep(CLOCK_MARGIN)
        world.command("topic", "delete", topic.name, "--yes")
        world.deleted.add(topic.name)
        world.keeps_more = True  # the backup may not know the settings of that moment
    back_up_nightly(world)
    lose_everything(world)
    world.deleted.discard(topic.name)
    world.require("restore", world.work / "nightly", "--into", world.cluster.data("1"), *until)
    shutil.rmtree(world.work / "nightly")
    start_from(world, world.oracle, ["1"])
    return True
