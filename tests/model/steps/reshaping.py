"""Steps that add partitions to a topic, and compact it."""
import time

import settings
from clients import kafka_admin
from oracle import IDLE, LASTING, Topic
from steps import Choice, Hint, step
from steps.consuming import consume
from steps.publishing import publish
from world import World

PARTITIONS_MAX = 12
EAGER = {"compact": True, "max.compaction.lag.ms": 1, "delete.retention.ms": 0}
PASS = 0.5  # seconds


@step("growth", weight=4, after="publish", most=3, on_kafka=True, factor=Choice(2, 2, 3),
      breaks_order=Hint(False, False, False, True))
def grow(world: World, topic: Topic, factor: int = 2, breaks_order: bool = False) -> bool:
    count = topic.partitions + 1 if breaks_order else topic.partitions * factor
    if topic.kind or count > PARTITIONS_MAX or world.doubts_settings():
        return False
    refusals = settings.INVALID * topic.was_compacted  # unless it is empty
    values = {"partitions": count, "grace": "1s", **({"break_order": True} if breaks_order else {})}
    if not (world.insist(lambda: kafka_admin.grow(world.address("kafka"), topic.name, count), refusals) if world.kafka else
            settings.change_topic(world, topic, values, refusals)):
        return False
    topic.grow(count)
    return True


@step("compaction", weight=4, after="publish", most=4, wanted=Hint(True, True, True, False), catches_up=Hint(True, False))
def compact(world: World, topic: Topic, wanted: bool = True, catches_up: bool = False) -> bool:
    """Groups hold a pass back, so with `catches_up` they first read what they can."""
    if topic.kind or world.doubts_settings():
        return False
    topic.was_compacted = True
    if wanted:
        topic.passes_idle_from = min(topic.passes_idle_from, time.time() + IDLE)
    if not settings.change_topic(world, topic, EAGER if wanted else {"compact": False}):
        return False
    world.note_dead_letters(topic)
    topic.keep(topic.has_keep or (topic.is_compacted and not wanted and topic.retain_age > LASTING), wanted)
    if not wanted:
        return False
    publish(world, topic, count=3, key="a")
    for group in [each for each in topic.groups if catches_up and each != topic.broadcast]:
        consume(world, topic, group, "http")
    time.sleep(PASS)
    described: list[dict] = []
    world.insist(lambda: described.extend(world.native().call("topic", "describe", topic.name)[0]["partitions"]))
    return any(each["compaction"]["removed"] for each in described)
