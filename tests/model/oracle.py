"""What docs/guarantees.md promises, worked out from what the test's clients asked for and saw, and from nothing else.

A *debt* is a message that a group must get. An *excuse* closes it: an acknowledgement, or a discard that the test asked
for. Where a client cannot know what happened, the oracle gives the excuse, so a finding is never a guess.
"""
import dataclasses
import math
from collections.abc import Iterable, Iterator

from queue_settings import Policy, Settings, age_in_seconds, effective

QUEUE = "queue"  # the group of an AMQP queue
KAFKA_GROUP = "reports"
VISITOR = "visitor-"  # begins the names of Kafka's groups that nobody has declared
OVERHEAD = 1024  # bytes that retention may count beside a body
UNCONFIRMED, CONFIRMED, UNDECIDED, ROLLED_BACK = "unconfirmed", "confirmed", "undecided", "rolled back"
ACKED, DELETED, EXPIRED, OVERFLOW, RETENTION, FILTER = "acked", "deleted", "expired", "overflow", "retention", "filter"
DEAD, COMPACTED = "dead", "compacted"
IDLE = 10  # seconds without a commit after which compaction may pass a Kafka group
LASTING = 60  # seconds; a longer time to live outlasts a run
UNUSED = "unused"  # beside DELETED, for a queue that has expired


def is_kafka(group: str) -> bool:
    return group == KAFKA_GROUP or group.startswith(VISITOR)


class Finding(Exception):
    """Two findings of one `kind` count as the same while a run is shrunk."""

    def __init__(self, kind: str, text: str) -> None:
        super().__init__(kind, text)
        self.kind, self.text = kind, text


@dataclasses.dataclass
class Message:
    number: int  # in the order of sending; the body begins with it
    sent_at: float
    lane: str = ""  # the messages of one lane have one key, and are in one partition while the topic does not grow
    size: int = 0
    tag: str = ""
    expires_at: float = math.inf  # at the earliest
    state: str = UNCONFIRMED
    receipt: str = ""
    in_turn: bool = True  # nothing lets later messages pass it
    may_repeat: bool = False  # the log may have it twice
    key: str = ""
    partitions: int = 1  # of its topic when it was sent
    may_come_late: bool = False  # the log may have it behind later ones
    was_refused: bool = False  # its decision, so no client was told that it is committed


@dataclasses.dataclass
class Debt:
    """Groups share a debt if a dead-letter exchange or `copy` may have moved its message: any of them can pay it."""
    message: Message
    excuses: set[str] = dataclasses.field(default_factory=set)
    may_be_gone: bool = False  # from the group that it began in, without a client's knowledge
    is_replayed: bool = False  # only history had it when the group sought back

    def is_open(self) -> bool:
        return self.message.state == CONFIRMED and not self.excuses


@dataclasses.dataclass
class Group:
    debts: dict[int, Debt] = dataclasses.field(default_factory=dict)  # all that may be here, the oldest first
    tag: str = ""  # its filter
    ordered: bool = False
    last_of_lane: dict[str, int] = dataclasses.field(default_factory=dict)
    acked: set[int] = dataclasses.field(default_factory=set)  # with an answer
    rejected: set[int] = dataclasses.field(default_factory=set)  # dead letters for certain, which no discard touches
    held: dict[int, bool] = dataclasses.field(default_factory=dict)  # and whether the lease certainly lasts
    has_lost_leases: bool = False  # a discard may have settled messages before their acks did
    hidden: set[int] = dataclasses.field(default_factory=set)  # a purge may have taken these from its seeks
    # Only for a queue:
    left: set[int] = dataclasses.field(default_factory=set)  # what no longer counts against its limit
    expires_at: dict[int, float] = dataclasses.field(default_factory=dict)
    dying: set[int] = dataclasses.field(default_factory=set)  # what may be on its way to a dead-letter exchange
    protected: set[int] = dataclasses.field(default_factory=set)  # what was here while it had such an exchange
    has_kept_letters: bool = False  # without a route; RabbitMQ drops those
    has_extra_letters: bool = False  # it has received such letters, which take room
    has_requeued: bool = False  # a consumer may have rejected a message with `requeue`
    has_met_full_target: bool = False  # later dead letters wait behind those that RabbitMQ has dropped
    is_fragile: bool = False  # it has so few attempts that any message may die
    is_jumbled: bool = False  # nobody knows which messages are the oldest

    def excuse(self, why: str, numbers: Iterable[int] | None = None) -> None:
        for number in self.debts if numbers is None else self.debts.keys() & numbers:
            if number not in self.rejected or why in (ACKED, DEAD, DELETED):
                self.debts[number].excuses.add(why)


@dataclasses.dataclass
class Topic:
    name: str
    partitions: int = 1
    kind: str = ""  # of a queue: classic, quorum or stream
    arguments: Settings = dataclasses.field(default_factory=dict)
    is_exclusive: bool = False
    keeps: bool = False  # because of one of the next two
    has_keep: bool = False
    is_compacted: bool = False
    was_compacted: bool = False
    passes_idle_from: float = math.inf  # compaction does, for Kafka's groups
    has_history: bool = True  # unless it is a queue
    has_grown: bool = False
    retain_age: float = math.inf
    messages: list[Message] = dataclasses.field(default_factory=list)
    groups: dict[str, Group] = dataclasses.field(default_factory=dict)
    unread: Group = dataclasses.field(default_factory=Group)  # what no group has received
    kept: Group = dataclasses.field(default_factory=Group)
    history: Group = dataclasses.field(default_factory=Group)  # what stays once it is settled; no group is owed it unasked
    purged_for_all: set[int] = dataclasses.field(default_factory=set)  # perhaps
    ever_dead: set[int] = dataclasses.field(default_factory=set)
    reopened: set[int] = dataclasses.field(default_factory=set)  # by the seek back that has undone a skip
    purged_when_reopened: set[int] = dataclasses.field(default_factory=set)  # the twin has settled these, and keeps them
    has_outsiders: bool = False  # groups that are owed nothing, since they started at the end
    visitors: set[str] = dataclasses.field(default_factory=set)  # in `groups` only once they have committed
    was_fetched: bool = False  # by a client of Kafka's, which also takes records that it never shows
    has_limits: bool = False  # a group has had one
    configured: set[str] = dataclasses.field(default_factory=set)  # the groups that have been given settings
    broadcast: str = ""  # the group of the running instance
    may_be_missing: bool = False  # a policy lets the queue expire, or it is being deleted
    used_at: float = 0  # at the earliest; for `expires`

    def may_be_in_memory(self) -> bool:
        return self.is_exclusive and "dead-letter-exchange" not in self.arguments

    def everybody(self) -> list[Group]:
        return [*self.groups.values(), self.unread, self.kept]

    def add(self, message: Message) -> None:
        self.messages.append(message)
        message.partitions = self.partitions
        waiting = [self.unread] * (not self.kind and not self.broadcast) + [self.kept] * self.keeps
        waiting += [self.history] * (self.has_history and not self.kind)
        for group in [*self.groups.values(), *waiting]:
            group.debts[message.number] = Debt(message, may_be_gone=group is self.groups.get(self.broadcast))

    def grow(self, partitions: int) -> None:
        for message in self.messages:
            message.in_turn &= partitions % self.partitions == 0
        self.partitions, self.has_grown = partitions, True

    def superseded(self) -> set[int]:
        """What compaction may have removed. It waits for every group, but for Kafka's idle ones."""
        keyed = [each for each in self.messages if each.key and each.state not in (UNDECIDED, ROLLED_BACK) and self.was_compacted]
        return {each.number for each in keyed for other in keyed if other is not each and other.key == each.key
                and (other.number > each.number or other.may_come_late or other.state == UNCONFIRMED)}

    def for_new_groups(self) -> list[Message]:
        """consuming.md, "Where a new group starts". `ever_dead` must be up to date."""
        numbers = {number for group in self.everybody() for number, debt in group.debts.items()
                   if not debt.may_be_gone and not debt.is_replayed and all(each.startswith("seek") for each in debt.excuses)}
        return self.lasting(numbers)

    def in_history(self) -> list[Message]:
        """What a seek and Kafka's `earliest` reach, whoever has settled it. `ever_dead` must be up to date."""
        return self.lasting({number for number, debt in self.history.debts.items() if not debt.excuses})

    def lasting(self, numbers: set[int]) -> list[Message]:
        numbers = numbers - self.ever_dead - self.superseded()
        return [each for each in self.messages if each.number in numbers and each.expires_at > each.sent_at + LASTING]

    def set_history(self, wanted: bool) -> None:
        self.has_history = wanted
        if not wanted:
            self.history.debts = {}

    def create_group(self, name: str) -> None:
        self.groups[name] = Group({each.number: Debt(each) for each in self.for_new_groups()})

    def delete_group(self, name: str) -> None:
        """The last group leaves what it had not settled."""
        group = self.groups.pop(name)
        is_last = not self.groups and not self.has_outsiders
        self.unread.debts = {number: Debt(debt.message) for number, debt in group.debts.items()
                             if is_last and not debt.excuses and not debt.may_be_gone and not debt.is_replayed}
        group.excuse(DELETED)

    def keep(self, has_keep: bool, is_compacted: bool) -> None:
        """What the groups have filtered earlier may be in the trash only, so the topic no longer has it."""
        self.has_keep, self.is_compacted, self.keeps = has_keep, is_compacted, has_keep or is_compacted
        debts = [each for group in [*self.groups.values(), self.kept] for each in group.debts.values()]
        trashed = {each.message.number for each in debts if FILTER in each.excuses} - {
            each.message.number for each in debts if not each.excuses}
        self.kept.debts = {each.number: Debt(each) for each in self.for_new_groups()
                           if self.keeps and each.number not in trashed | self.purged_for_all}

    def purge(self, name: str) -> None:
        group = self.groups[name]
        group.excuse(f"purge {self.name}/{name}", group.debts.keys() - {each for each, lasts in group.held.items() if lasts})
        group.hidden = {each.number for each in self.messages}
        self.unread.debts, self.kept.debts = {}, {}

    def purge_all(self) -> None:
        for name in self.groups:
            self.purge(name)
        self.purged_for_all = {each.number for each in self.messages}
        self.purged_when_reopened |= self.reopened
        self.unread.debts, self.kept.debts, self.history.debts = {}, {}, {}

    def purged(self, name: str) -> bool:
        return any(f"purge {self.name}/{name}" in debt.excuses for debt in self.groups[name].debts.values())

    def undo_purge(self, name: str) -> None:
        """If the purge took nothing, the command restores what the filter has taken, for this group alone."""
        debts = self.groups[name].debts
        is_certain = any(debt.excuses == {f"purge {self.name}/{name}"} and debt.message.state == CONFIRMED
                         and not debt.may_be_gone for debt in debts.values())
        if not is_certain:
            self.restore_filtered(name)
        for debt in debts.values():
            if debt.message.state != UNDECIDED:
                debt.excuses.discard(f"purge {self.name}/{name}")

    def restore_filtered(self, name: str) -> None:
        """They are appended for this group alone, and wait for no new one."""
        for number, debt in self.groups[name].debts.items():
            if FILTER in debt.excuses:
                debt.may_be_gone = True
                self.unread.debts.pop(number, None)

    def seek_to_end(self, name: str) -> None:
        self.groups[name].excuse(f"seek {self.name}/{name}")
        self.groups[name].held.clear()

    def seek_to_start(self, name: str) -> None:
        group = self.groups[name]
        stored = {each.number for each in self.for_new_groups()} if name != QUEUE else set()
        for message in [each for each in self.in_history() if each.number not in group.hidden]:
            group.debts.setdefault(message.number, Debt(message)).is_replayed |= message.number not in stored
            stored.add(message.number)
        for number, debt in group.debts.items():
            debt.excuses.discard(f"seek {self.name}/{name}")
            if not debt.may_be_gone and name != QUEUE:
                debt.excuses -= {FILTER, ACKED} if number in stored else {FILTER}
        group.acked.clear()
        group.is_jumbled = True
        for message in self.messages:
            message.in_turn = False

    def copy_without_claim(self) -> None:
        """The copy leaves the backlog."""
        self.has_outsiders = True

    def replay(self, from_trash: bool = False) -> None:
        """Messages may come again from now on, and out of turn."""
        for message in self.messages:
            message.in_turn, message.may_repeat = False, True
            message.may_come_late |= from_trash
        for group in self.groups.values():
            group.is_jumbled = True

    def deliver(self, name: str, numbers: set[int]) -> None:
        self.unread.excuse(ACKED, numbers)
        for message in [each for each in self.messages if each.number in numbers]:
            what = f"{self.name}/{name} got message {message.number}"
            if message.state in (UNDECIDED, ROLLED_BACK):
                raise Finding("uncommitted", f"{what}, which is {message.state}")
            if message.number in self.groups.get(name, Group()).acked and not message.may_repeat:
                raise Finding("repeated", f"{what} again, after its acknowledgement was answered")

    def check_order(self, name: str, deliveries: list[tuple[int, bool]]) -> None:
        """One consumer's first attempts keep the order of a lane, and so does all that an ordered group gets of a key."""
        group = self.groups.get(name, Group())
        in_turn = {each.number: each for each in self.messages if each.in_turn and each.state == CONFIRMED}
        of_consumer: dict[int, dict[str, int]] = {}  # by the topic's count
        for number, is_first in deliveries:
            if message := in_turn.pop(number, None):
                of_partition = of_consumer.setdefault(message.partitions, {})
                for last in [of_partition] * is_first + [group.last_of_lane] * (group.ordered and bool(message.key)):
                    if number < last.get(message.lane, 0):
                        raise Finding("disordered", f"{self.name}/{name} got message {number} after {last[message.lane]}")
                    last[message.lane] = number

    def hold(self, name: str, numbers: Iterable[int], lasts: bool) -> None:
        group = self.groups[name]
        for number in numbers:
            group.held[number] = lasts
            if number in group.debts:
                group.debts[number].message.in_turn = False

    def settle(self, name: str, numbers: set[int], outcome: str, answered: bool) -> None:
        """`outcome`: ack, reject, requeue or disconnect"""
        group = self.groups[name]
        leases = [group.held.pop(number, True) for number in numbers]
        group.has_lost_leases |= not all(leases)
        if self.kind == "stream" and name == QUEUE:  # reading takes nothing away
            return
        if outcome == "ack":
            group.excuse(ACKED, numbers)
            group.left |= numbers if answered else set()
            group.acked |= numbers if answered else set()
        elif outcome == "reject":
            group.dying |= numbers
            if self.may_be_in_memory():
                group.excuse(DELETED, numbers)
            elif self.kind and name == QUEUE:  # without a dead-letter exchange they go to the trash
                group.excuse("rejected", numbers - group.protected)
            elif answered and all(leases):
                group.rejected |= numbers - group.protected
        elif numbers:
            group.has_requeued |= outcome == "requeue"
            group.is_jumbled |= "max-priority" in self.arguments  # a requeued message is the oldest
            for message in [] if group.ordered else self.messages:
                message.in_turn &= message.number not in numbers


class Oracle:
    def __init__(self) -> None:
        self.topics: dict[str, Topic] = {}
        self.policies: dict[str, Policy] = {}
        self.orphans: list[tuple[str, Group]] = []  # of topics that were deleted or have vanished
        self.incomparable: set[str] = set()  # the queues whose messages may differ from RabbitMQ's by design
        self.held_up: set[int] = set()  # dead letters that may have waited for room in their target
        self.lingering: set[str] = set()  # exclusive queues that have ended; their bindings go a moment later

    def settings(self, topic: Topic) -> Settings:
        return effective(topic.name, topic.kind, topic.arguments, self.policies) if topic.kind else {}

    def has_length_limit(self, topic: Topic) -> bool:
        return any(key.startswith("max-length") for key in self.settings(topic))

    def forget(self, name: str) -> None:
        """The topic is gone. Whatever has no excuse remains owed."""
        self.orphans += [(f"{name}/{each}", group) for each, group in self.topics[name].groups.items()]
        self.orphans.append((f"{name}, for new groups", self.topics.pop(name).unread))

    def delete(self, name: str) -> None:
        for group in self.topics[name].everybody():
            group.excuse(DELETED)
        self.lingering |= {name} if self.topics[name].is_exclusive else set()
        self.forget(name)

    def disturb(self) -> None:
        """A leader may have changed, which ends leases."""
        for topic in self.topics.values():
            for group in topic.groups.values():
                group.held = dict.fromkeys(group.held, False)
                group.last_of_lane.clear()

    def copy(self, source: Topic, name: str, target: Group, is_complete: bool) -> None:
        """Once `copy` has said that it is complete, nothing that happens to the source excuses the target."""
        source.unread.debts.clear()
        for number, debt in source.groups[name].debts.items():
            debt.may_be_gone = True
            target.debts.setdefault(number, debt)
            if is_complete and debt.is_open():
                target.debts[number] = Debt(debt.message, may_be_gone=True)
                debt.excuses.add(ACKED)

    def apply_settings(self, now: float) -> None:
        """Gives the excuses that the present settings allow. Call it before and after every change."""
        for _ in range(2):  # dead letters may go to a queue that came earlier
            for topic in self.topics.values():
                settings = self.settings(topic)
                self.apply_retention(topic, settings, now)
                idle = [group for name, group in topic.groups.items() if is_kafka(name)]
                if topic.passes_idle_from <= now and (idle or topic.has_outsiders):
                    for group in *idle, topic.unread:
                        group.excuse(COMPACTED)
                if topic.kind in ("classic", "quorum"):
                    self.apply_arguments(topic, settings, now)
                for group in topic.groups.values():
                    group.excuse(FILTER, {number for number, debt in group.debts.items()
                                          if group.tag not in ("", debt.message.tag)})

    def apply_retention(self, topic: Topic, settings: Settings, now: float) -> None:
        age = min(topic.retain_age, age_in_seconds(settings["max-age"]) if "max-age" in settings else math.inf)
        room = settings.get("max-length-bytes", math.inf) if topic.kind == "stream" else math.inf
        stored = topic.messages if topic.kind != "stream" else [each.message for each in topic.groups[QUEUE].debts.values()]
        old = {each.number for each in stored if topic.kind == "stream" and each.expires_at <= now}
        later = sum(each.size + OVERHEAD for each in stored)
        for message in stored:
            old |= {message.number} if later >= room else set()
            later -= (message.size + OVERHEAD) * (len(stored) == len(topic.messages))  # dead letters come in any order
        for group in [*topic.everybody(), topic.history]:
            group.excuse(RETENTION, old | {number for number, debt in group.debts.items() if debt.message.sent_at + age <= now})
        topic.may_be_missing |= "expires" in settings
        if len(topic.groups) == 1 and topic.used_at + settings.get("expires", math.inf) / 1000 <= now:
            topic.keeps = topic.has_keep = False
            for group in topic.everybody():
                group.excuse(DELETED)
                group.excuse(UNUSED)

    def apply_arguments(self, topic: Topic, settings: Settings, now: float) -> None:
        queue = topic.groups[QUEUE]
        target = settings.get("dead-letter-routing-key")
        ttl = settings.get("message-ttl", math.inf) / 1000
        for message in topic.messages:  # a policy's time to live applies to later messages
            if message.number not in queue.expires_at:
                queue.expires_at[message.number] = message.expires_at = min(message.expires_at, message.sent_at + ttl)
        for number, debt in queue.debts.items() if queue.is_jumbled else ():  # dead letters and restored ones arrive anew
            queue.expires_at[number] = min(queue.expires_at.get(number, math.inf), debt.message.sent_at + ttl)
        if target and not topic.may_be_in_memory():
            queue.protected |= queue.debts.keys()
        expired = {number for number, at in queue.expires_at.items() if at <= now}
        overflowed = set(overflowing(queue, settings))
        if topic.kind == "quorum" and queue.has_requeued and "delivery-limit" not in settings and overflowed - queue.dying:
            self.incomparable.add(topic.name)  # RabbitMQ requeues at the tail, so other messages are its oldest
        if overflowed and ("max-priority" in settings or queue.has_extra_letters) or topic.name in self.incomparable:
            self.incomparable |= {topic.name, target or topic.name}
        for why, numbers in (EXPIRED, expired), (OVERFLOW, overflowed):
            queue.dying |= numbers
            queue.excuse(why, numbers - queue.protected)
        queue.has_kept_letters |= target not in self.topics and bool(queue.dying & queue.protected)
        if queue.has_kept_letters and target in self.topics:
            self.topics[target].groups[QUEUE].has_extra_letters = True
        queue.is_fragile |= "delivery-limit" in settings
        for number in queue.debts.keys() if queue.is_fragile else queue.debts.keys() & queue.dying:
            debt = queue.debts[number]
            debt.may_be_gone = True
            if target in self.topics:
                debt.message.in_turn, debt.message.may_repeat = False, True
                receiver = self.topics[target].groups[QUEUE]
                receiver.debts.setdefault(number, debt)
                receiver.is_jumbled = True
                if "dead-letter-routing-key" not in self.settings(self.topics[target]):
                    receiver.protected.discard(number)  # it may arrive only now
            elif target in self.lingering:
                debt.excuses.add(DELETED)
        queue.has_met_full_target |= bool(queue.dying) and target in self.topics and self.may_refuse(self.topics[target])
        self.held_up |= queue.dying if queue.has_met_full_target else set()

    def may_refuse(self, topic: Topic) -> bool:
        settings = self.settings(topic)
        return settings.pop("overflow", "") == "reject-publish" and any(overflowing(topic.groups[QUEUE], settings))

    def debts(self) -> Iterator[tuple[str, Debt]]:
        """Each with its group, as TOPIC/GROUP."""
        named = [(f"{topic.name}/{name}", group) for topic in self.topics.values() for name, group in topic.groups.items()]
        return ((name, debt) for name, group in named + self.orphans for debt in group.debts.values())


def overflowing(queue: Group, settings: Settings) -> Iterator[int]:
    """The messages that `drop-head` may have dropped: those behind which the waiting ones fill the limit."""
    count, size = settings.get("max-length", math.inf), settings.get("max-length-bytes", math.inf)
    absent = set() if queue.is_jumbled else queue.left | queue.rejected
    messages = [debt.message for number, debt in reversed(queue.debts.items()) if number not in absent]
    if settings.get("overflow") == "reject-publish" or len(messages) <= count and sum(each.size for each in messages) <= size:
        return
    for message in sorted(messages, key=lambda each: each.state != UNCONFIRMED):  # those may be stored late
        if message.number not in queue.held:
            count, size = count - 1, size - message.size
        is_beyond = min(count, size) < 0 or min(count, size) == 0 and message.number in queue.held
        if (is_beyond or queue.is_jumbled) and not queue.held.get(message.number):
            yield message.number
