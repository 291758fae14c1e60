"""An oracle that needs no manual: a twin of each topic, on a node of its own, must end as the original does.

The twin takes every step just after the original, but gets its settings through another interface, and is spared the
faults and the mistakes. Where clients saw the two differ by chance, as when a consumer stops after three messages of
different partitions, those messages are not compared.
"""
import math
import time
from typing import Any

import settings
from ending import LATECOMER, drain_group
from oracle import COMPACTED, CONFIRMED, DELETED, EXPIRED, LASTING, OVERFLOW, RETENTION, UNUSED, VISITOR, Finding, Group, Topic
from steps.consuming import MIRROR
from steps.declaring import COPY_GROUP
from world import World

Delivery = tuple[str, str, int]  # topic, group, message
LATER = 8 * 86_400  # seconds; beyond every default period
RETENTION_CHECKS = 0.5  # seconds
SETTLING_TIMEOUT = 6  # seconds in which both must have removed what is too old


class Difference(Finding):
    """Timers fire at different moments on two brokers, so a difference counts only if it comes every time."""

    def __init__(self, kind: str, text: str, items: set[Any]) -> None:
        super().__init__(kind, f"{text}: {sorted(items)}")


def fates(world: World) -> set[tuple[Any, ...]]:
    """What clients have asked for and seen, for each message."""
    topics = world.oracle.topics.values()
    return {(each.number, each.state) for topic in topics for each in topic.messages} | {
        (number, topic.name, name, frozenset(debt.excuses), debt.may_be_gone, group.held.get(number), number in group.rejected)
        for topic in topics for name, group in [*topic.groups.items(), ("", topic.unread)]
        for number, debt in group.debts.items()} | {
        (number, topic, group) for topic, group, number in world.reached if group.startswith(VISITOR)}


def by_chance(world: World, is_disturbed: bool) -> set[int]:
    """The messages whose fate depends on the moment of a timer, or on how full a queue was."""
    timers = {EXPIRED, RETENTION, UNUSED, COMPACTED, *[OVERFLOW] * is_disturbed}
    numbers = set()
    for topic in world.oracle.topics.values():
        numbers |= topic.superseded() | topic.ever_dead | {
            each.number for each in topic.messages if each.state != CONFIRMED or each.expires_at < each.sent_at + LASTING}
        numbers |= {number for group in [*topic.everybody(), topic.history] for number, debt in group.debts.items()
                    if debt.excuses & timers}
        numbers |= {number for group in topic.groups.values() for number in group.dying if is_disturbed}
    # A dead letter that waits for room arrives at a retry, before or after its target is deleted or purged.
    return numbers | {debt.message.number for _, debt in world.oracle.debts()
                      if debt.message.number in world.oracle.held_up
                      and any(each.startswith((DELETED, "purge")) for each in debt.excuses)}


class Twins:
    def __init__(self, original: World, twin: World) -> None:
        self.original, self.twin = original, twin
        twin.original = original
        self.exempt: set[int] = set()
        self.has_diverged = False

    def note_step(self) -> None:
        diverged = {number for number, *_ in fates(self.original) ^ fates(self.twin)}
        self.has_diverged |= bool(diverged) or self.original.last_undo > 0
        self.exempt |= diverged | self.timed() | {
            number for topic in self.original.oracle.topics.values() for number in topic.purged_when_reopened}

    def timed(self) -> set[int]:
        is_disturbed = self.has_diverged or self.original.was_disturbed
        return by_chance(self.original, is_disturbed) | by_chance(self.twin, is_disturbed)

    def topics(self) -> list[tuple[Topic, Topic]]:
        return [(topic, self.twin.oracle.topics[name]) for name, topic in self.original.oracle.topics.items()
                if name in self.twin.oracle.topics and not topic.kind and self.is_compared(name)]

    def is_compared(self, topic: str) -> bool:
        """`copy` stops when its group has been moved back, and leaves the rest in the source."""
        return not (topic.startswith(MIRROR) and self.has_diverged)

    def compare_settings(self) -> None:
        """After a reversal or a restore a topic may keep more than before, but never less."""
        def all_of(world: World, topic: Topic, groups: set[str]) -> set[tuple[str, str, str]]:
            definitions = {group: settings.exported(world, topic.name, group) for group in groups}
            definitions[topic.name] = {} if self.original.keeps_more else settings.described(world, topic.name)
            return {(owner, name, str(value)) for owner, each in definitions.items() for name, value in each.items()}

        for topic, other in self.topics():
            now, wanted = settings.in_effect(self.original, topic.name), settings.in_effect(self.twin, other.name)
            if risky := {(name, now[name], wanted[name]) for name in now.keys() & wanted.keys()
                         if settings.ROWS["topic", name].lets_more_go(now[name], wanted[name])}:
                raise Difference("unlike settings", "the original lets more go than its twin", risky)
            groups = topic.configured & other.configured & topic.groups.keys() & other.groups.keys()
            ours, theirs = all_of(self.original, topic, groups), all_of(self.twin, other, groups)
            if ours != theirs:
                raise Difference("unlike settings", f"the twin has them through {self.twin.interface}",
                                 {("original", *each) for each in ours - theirs} | {("twin", *each) for each in theirs - ours})

    def unlike(self, only_original: set[Delivery], only_twin: set[Delivery]) -> set[tuple[Any, ...]]:
        """An undo is at least once, so it may bring older messages that the twin has not got. After a fault or a restore,
        leaders keep what they are unsure of."""
        first = math.inf if self.original.keeps_more or self.original.was_disturbed else self.original.last_undo
        return {(side, *each) for side, found in (("original", only_original), ("twin", only_twin)) for each in found
                if each[2] not in self.exempt and (side == "twin" or each[2] > first)}

    def compare_deliveries(self, ours: set[Delivery], theirs: set[Delivery]) -> None:
        """What one has delivered at the end, the other must have delivered at some time."""
        def drained(world: World) -> set[tuple[str, str]]:
            """A restore gives a Kafka group that has never committed a position, so that it does not start in history."""
            return {(name, group) for name, topic in world.oracle.topics.items()
                    for group in [*topic.groups, *(() if self.original.last_undo else topic.visitors)]}

        # A fault may have ended a consumer. What a group that starts at the end gets of earlier records is chance.
        shared = {each for each in drained(self.original) & drained(self.twin)
                  if self.is_compared(each[0]) and not each[1].startswith(f"{VISITOR}late")}
        self.exempt |= self.timed()
        settled_by_one = {each[2] for each in self.original.reached ^ self.twin.reached if each[1].startswith(VISITOR)} | {
            each[2] for each in self.original.reached - self.twin.reached
            if each in ours or each[:2] in shared and each[2] < self.original.last_undo}
        ours, theirs = ({each for each in found if each[:2] in shared} for found in (ours, theirs))
        ours -= {each for each in ours if each[1] == COPY_GROUP and self.original.last_undo}
        theirs -= {each for each in theirs if each[1] == LATECOMER and each[2] in settled_by_one}
        if found := self.unlike(ours - self.twin.reached, theirs - self.original.reached):
            raise Difference("unlike", "only one of the twins has delivered these", found)
        self.exempt |= settled_by_one  # so a new group may not get them

    def compare_new_groups(self, when: str) -> None:
        def read_as_new(world: World, topic: Topic) -> set[Delivery]:
            name = f"newcomer-{next(world.counter)}"
            settings.change_group(world, topic, name, {})
            topic.groups[name] = Group()
            found: set[Delivery] = set()
            while numbers := drain_group(world, topic, name):
                found |= {(topic.name, "a new group", each) for each in numbers}
            return found

        for topic, other in self.topics():
            deadline = time.monotonic() + SETTLING_TIMEOUT
            while True:
                ours, theirs = read_as_new(self.original, topic), read_as_new(self.twin, other)
                if not (found := self.unlike(ours - theirs, theirs - ours)):
                    break
                if time.monotonic() > deadline:
                    raise Difference("unlike", f"{when}, only one of the twins has these", found)
                time.sleep(RETENTION_CHECKS)

    def compare_later(self) -> None:
        """Retention pauses after a restore."""
        if self.twin.was_restored or not self.topics():
            return
        for world in self.original, self.twin:
            for node in world.cluster.nodes:
                world.cluster.shift_clock(node, LATER)
        time.sleep(RETENTION_CHECKS)
        self.compare_new_groups("eight days later")
