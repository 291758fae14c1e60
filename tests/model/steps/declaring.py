"""Steps that create topics, queues and groups, and change their settings."""
import dataclasses
import math
import time
from collections.abc import Callable
from typing import Any

from hypothesis import strategies

import settings
from clients import kafka_admin
from clients.amqp import EXCHANGE
from oracle import KAFKA_GROUP, QUEUE, Finding, Group, Topic
from queue_settings import Policy, Settings
from steps import GROUP, Choice, Drawn, Hint, step
from world import World

QUEUES = ["jobs", "jobs.failed"]
COPY_GROUP = "mirroring"
BYTES = 2_000_000  # two large messages


def create(world: World, topic: Topic, *options: str) -> None:
    if topic.kind:
        topic.groups[QUEUE] = Group()
        if world.interface == "definitions" and not topic.is_exclusive:
            arguments = {f"x-{name}": value for name, value in topic.arguments.items()} | {"x-queue-type": topic.kind}
            world.insist(lambda: settings.apply(world, {"amqp": {"queues": [{"name": topic.name, "arguments": arguments}]}}), ())
        world.declare(topic)
    else:
        settings.create_topic(world, topic, *options)
    world.oracle.topics[topic.name] = topic


@step("topics", weight=4, on_kafka=True, partitions=Choice(1, 3), single_replica=Hint(False, False, kill=[True]))
def create_topic(world: World, name: str, partitions: int = 1, single_replica: bool = False) -> None:
    create(world, Topic(name, partitions), *["--replicas=1", "--allow-single-replica"] * single_replica)


@step("queues", weight=6, kind=Choice("classic", quorum=["quorum"] * 3, streams=["stream"] * 3, exclusive=["exclusive"] * 3),
      limit=Choice(0, limits=[2, 8, 8]), overflow=Hint("", "", "", limits=["drop-head", "reject-publish"]),
      ttl=Choice(0, 0, expiry=[1, 1, 3600]), priorities=Choice(False, priorities=[True] * 4),
      dead_letters=Choice(False, dead_letter_exchanges=[True] * 2))
def declare_queue(world: World, name: str, kind: str = "classic", limit: int = 0, overflow: str = "", ttl: int = 0,
                  priorities: bool = False, dead_letters: bool = False) -> set[str]:
    arguments: Settings = {"max-age": ttl and f"{ttl}s", "max-length-bytes": limit and BYTES} if kind == "stream" else {
        "max-length": limit, "overflow": overflow, "message-ttl": ttl * 1000,
        "max-priority": 9 * (priorities and kind != "quorum"), **(route_to(QUEUES[name == QUEUES[0]]) if dead_letters else {})}
    world.has_timers |= ttl == 1
    create(world, Topic(name, kind=kind.replace("exclusive", "classic"), is_exclusive=kind == "exclusive",
                        arguments={key: value for key, value in arguments.items() if value}))
    if any(each.matches(name) for each in world.oracle.policies.values()):
        world.meet("policies", name)
    if dead_letters and kind != "stream":
        world.meet("dead_letter_exchanges", arguments["dead-letter-routing-key"])
    return {"priorities", "dead_letter_exchanges"} if kind == "stream" else {"priorities"} if kind == "quorum" else set()


def route_to(queue: str) -> Settings:
    return {"dead-letter-exchange": EXCHANGE, "dead-letter-routing-key": queue}


def patterns(_: set[str]) -> Any:
    """In PCRE's several spellings."""
    parts = (["", "^", r"\A"], [".*", "jobs", r".*\.failed", r"\Qjobs.\Efailed"], ["", "$", r"\z"])
    plain = strategies.tuples(*map(strategies.sampled_from, parts)).map("".join)
    return strategies.one_of(strategies.just(".*"), plain, plain.map(lambda pattern: f"^(?!{pattern})"))


def definitions(features: set[str]) -> Any:
    """Those of the run's features are more likely."""
    parts = Choice(
        {"ha-mode": "all"}, {"queue-mode": "lazy"}, {"max-length": 2}, {"message-ttl": 1000}, {"expires": 1000},
        {"overflow": "reject-publish"}, quorum=[{"delivery-limit": 2}],
        limits=[{"max-length": 8}, {"max-length-bytes": BYTES}, {"overflow": "drop-head"}, *[{"overflow": "reject-publish"}] * 3],
        expiry=[{"message-ttl": 1000}, {"message-ttl": 3_600_000}], large=[{"max-length-bytes": BYTES}] * 2,
        streams=[{"max-age": "1s"}, {"max-age": "30D"}] * 3, dead_letter_exchanges=[*map(route_to, QUEUES)] * 2)
    return strategies.lists(parts.strategy(features), min_size=1, max_size=2).map(
        lambda found: {key: value for part in found for key, value in part.items()})


def change_policy(world: World, policy: str, new: Policy | None) -> None:
    for queue in world.oracle.topics.values():
        if not queue.may_be_missing:
            queue.used_at = time.time()  # `expires` counts from the change
    if new:
        body: dict[str, object] = {**dataclasses.asdict(new), "apply-to": "queues"}
        if world.rabbitmq:  # of equal priorities Waybill takes the first by name, and RabbitMQ any
            body["priority"] = 2 * new.priority + (policy == "a")
        world.insist(lambda: world.manage("PUT", "policies", policy, body), ())
    else:
        world.insist(lambda: world.manage("DELETE", "policies", policy), ["404"])
    world.apply_settings()
    old = world.oracle.policies.pop(policy, None)
    world.oracle.policies |= {policy: new} if new else {}
    world.has_timers = True
    for queue in [each for each in world.oracle.topics.values() if each.kind]:
        if any(each.matches(queue.name) for each in (old, new) if each):
            world.meet("policies", queue.name)
        group = queue.groups[QUEUE]
        group.is_jumbled |= not all(group.held.values()) or bool(group.left - group.acked)  # a new leader counts them now
        if queue.kind == "classic" and world.oracle.may_refuse(queue):
            world.oracle.incomparable.add(queue.name)  # RabbitMQ applies the new limit first, with its former overflow
        if queue.may_be_missing and queue.name in world.oracle.topics:
            world.declare(queue)


@step("policies", weight=4, policy=Choice("a", "b"), pattern=Drawn(patterns), definition=Drawn(definitions),
      priority=Choice(0, 1))
def set_policy(world: World, definition: Settings, policy: str = "a", pattern: str = ".*", priority: int = 0) -> bool:
    change_policy(world, policy, Policy(pattern, definition, priority))
    return False  # it has met only the queues that it matches


@step("policies", weight=1, after="set_policy", assists=True, policy=Choice("a", "b"))
def delete_policy(world: World, policy: str = "a") -> bool:
    change_policy(world, policy, None)
    return False


def is_stored(topic: Topic, group: str) -> bool:
    """Whether commands know the group."""
    return not topic.is_exclusive and (group != QUEUE or topic.kind in ("classic", "quorum"))


def set_group(world: World, topic: Topic, group: str, **values: Any) -> bool:
    """Creates it if need be. @returns false if it cannot have these settings"""
    if not is_stored(topic, group) or values and group in (KAFKA_GROUP, COPY_GROUP):
        return False
    if not settings.change_group(world, topic, group, {"kind": "offsets"} if group == KAFKA_GROUP else values):
        return False
    note_group(world, topic, group)
    topic.configured |= {group} if values else set()
    return True


def note_group(world: World, topic: Topic, group: str) -> None:
    if group not in topic.groups:
        world.note_dead_letters(topic)
        topic.create_group(group)


@step("topics", weight=1, group=GROUP)
def create_group(world: World, topic: Topic, group: str = "billing") -> bool:
    return set_group(world, topic, group)


@step("filters", weight=3, group=GROUP, tag=Choice("red", "blue", "green", ""))
def set_filter(world: World, topic: Topic, group: str = "billing", tag: str = "") -> bool:
    if not (set_group(world, topic, group, tag=[tag]) if tag else set_group(world, topic, group, filter="")):
        return False
    world.apply_settings()
    topic.groups[group].tag = tag
    return bool(tag)


@step("limits", "topics", group=GROUP, limit=Choice(2, 8, "none"),
      overflow=Choice("refuse", "dead-letter", "dead-letter", "refuse-and-dead-letter"))
def limit_group(world: World, topic: Topic, group: str = "billing", limit: int | str = 2, overflow: str = "refuse") -> bool:
    topic.has_limits = True
    return set_group(world, topic, group, max_length=limit, overflow=overflow) and limit != "none"


@step("priorities", weight=1, group=GROUP, priorities=Choice(9, 9, 0))
def prioritize_group(world: World, topic: Topic, group: str = "billing", priorities: int = 9) -> bool:
    """A declared queue has its argument instead."""
    return group != QUEUE and set_group(world, topic, group, priorities=priorities) and priorities > 0


@step("group_settings", weight=3, group=GROUP,
      setting=Choice(("ordered", True), ("ordered", True), ("ordered", False), ("attempts", 1), ("attempts", 2),
                     ("single_active", True), ("lease", 1000)))
def change_group(world: World, topic: Topic, group: str = "billing", setting: tuple[str, Any] = ("ordered", True)) -> bool:
    name, value = setting
    if not set_group(world, topic, group, **{name: value}):
        return False
    changed = topic.groups[group]
    changed.is_fragile |= name == "attempts"
    if name == "ordered":
        changed.ordered, changed.last_of_lane = value and group != QUEUE, {}  # a policy resets a queue's
    return True


def rows_of(owner: str, is_wanted: Callable[[settings.Row], bool]) -> Any:
    return strategies.sampled_from([(name, value) for (of, name), row in settings.ROWS.items() if of == owner and is_wanted(row)
                                    for value in row.values()])


def topic_rows(features: set[str]) -> Any:
    """Three of four are about retention. Kafka knows only the rows without a name of Waybill's."""
    def rows(is_common: bool) -> Any:
        return rows_of("topic", lambda row: row.is_about_retention() == is_common and not (row.name and "only_kafka" in features))
    return strategies.sampled_from([True, True, True, False]).flatmap(rows)


@step("settings", "topics", weight=14, on_kafka=True, setting=Drawn(topic_rows))
def set_row(world: World, topic: Topic, setting: tuple[str, Any]) -> bool:
    """The oracle promises nothing for it, and leaves its effect to the twin."""
    name, value = setting
    if world.doubts_settings():
        return False
    topic.was_compacted |= "compact" in f"{name} {value}"
    world.note_dead_letters(topic)
    topic.keep(False, False)
    if is_accepted := settings.change_topic(world, topic, {name: value}, settings.INVALID):
        world.configs.setdefault(topic.name, set()).add(name)
        number = next(world.counter)
        world.descriptions |= {(number, key): text for key, text in settings.described(world, topic.name).items()
                               if key in world.configs[topic.name]}
    return is_accepted


@step("settings", "topics", weight=2, group=GROUP, setting=Drawn(lambda _: rows_of("group", lambda _: True)))
def try_group_row(world: World, topic: Topic, setting: tuple[str, Any], group: str = "billing") -> bool:
    """It must change, and change back. Many values would stall the group if they stayed."""
    name, value = setting
    if not set_group(world, topic, group):
        return False
    before = settings.exported(world, topic.name, group)
    if not set_group(world, topic, group, **{name: value}):
        return False
    usual = {"flag": False, "int64": "none", "size": "none"}.get(settings.ROWS["group", name].type, 0)
    set_group(world, topic, group, **{name: before.get(name, usual)})
    if (after := settings.exported(world, topic.name, group)) != before:
        raise Finding("unlike settings", f"{name} was set and reversed through {world.interface}: {before} became {after}")
    topic.groups[group].last_of_lane.clear()
    return True


@step("keep", weight=3, most=3,
      how=Hint("--keep=1h", "--keep=1h", "--keep=0", kafka=["cleanup.policy=compact", "retention.ms=-1"]))
def set_keep(world: World, topic: Topic, how: str = "--keep=1h") -> bool:
    """A topic cannot keep messages for longer than its maximum retention, so that ends."""
    if topic.kind == "stream" or topic.is_exclusive or topic.kind and not how.startswith("--"):
        return False
    if topic.was_compacted and world.doubts_settings():
        return False
    keep = {"--keep=1h": {"keep": settings.HOUR}, "--keep=0": {"keep": 0}}.get(how, {})
    if not settings.change_topic(world, topic, {"retain_age": 0, **keep}):
        return False
    world.apply_settings()
    topic.retain_age = math.inf
    if not how.startswith("--"):
        topic.was_compacted |= "compact" in how
        world.insist(lambda: kafka_admin.replace(world.address("kafka"), topic.name, dict([how.split("=")])))
        world.meet("kafka", topic.name)
    world.note_dead_letters(topic)
    topic.keep(how in ("--keep=1h", "retention.ms=-1"), topic.is_compacted if how.startswith("--") else "compact" in how)
    return topic.keeps


@step("history", weight=2, most=3, period=Hint(0, 0, settings.HOUR, "default"))
def set_history(world: World, topic: Topic, period: int | str = 0) -> bool:
    if topic.kind or world.doubts_settings():
        return False
    if period and not topic.has_history:
        world.heal()  # a leader that has not heard of it would let settled messages go
    if not settings.change_topic(world, topic, {"history": period}):
        return False
    topic.set_history(bool(period))
    return True


@step("retention", weight=4, age=Choice(1, 1, 0, 0, 3600))
def set_retention(world: World, topic: Topic, age: int = 1) -> bool:
    """A stream's is that of its arguments and policy."""
    if topic.kind == "stream":
        change_policy(world, "a", Policy(f"^{topic.name}$", {"max-age": f"{age}s" if age else "30D"}, 0))
        return age > 0
    if topic.was_compacted and world.doubts_settings():
        return False
    if topic.is_exclusive or not settings.change_topic(world, topic, {"retain_age": age * 1000, **({"keep": 0} if age else {})}):
        return False
    world.apply_settings()
    topic.retain_age = age or math.inf
    if age:
        world.note_dead_letters(topic)
        topic.keep(False, topic.is_compacted)
    world.has_timers = True
    return age > 0
