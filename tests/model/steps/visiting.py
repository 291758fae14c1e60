"""Steps of Kafka's clients that nobody has announced to the broker."""
import contextlib
import time

from clients import Batch, Reading, Refused, kafka_admin, kafka_api
from oracle import CONFIRMED, QUEUE, VISITOR, Finding, Group, Message, Topic
from steps import Choice, Hint, step
from steps.consuming import consume
from steps.publishing import publish
from world import SILENCE_MAX, World


@step("kafka", "topics", weight=6, on_kafka=True, group=Hint("early-a", "early-b", defaults=["late"] * 2),
      count=Choice(1, 1, 3, 100), commits=Choice("at once", "at once", "on closing", "never"), key=Choice("a", "b", "c"))
def visit(world: World, topic: Topic, group: str = "early-a", count: int = 100, commits: str = "at once", key: str = "a") -> bool:
    """The group `late` starts at the end, and some records come while it reads. `on closing` leaves prefetched records.
    Once a group has committed, it is owed all later records."""
    name = f"{VISITOR}{group}.{topic.name}"
    reading = Reading(topic.name, name, count, "requeue" if commits == "never" else "ack")
    if group == "late":
        world.note_start_at_end(topic)
    topic.has_outsiders = True
    topic.visitors.add(name)

    def meanwhile() -> None:
        publish(world, topic, "kafka", count=3, key=key)

    with contextlib.suppress(Refused):
        kafka_api.consume(world.address("kafka"), reading, topic.partitions, commits == "on closing",
                          meanwhile if group == "late" else None)
    world.note_deliveries(reading)
    world.note_outcome(reading)
    if reading.answered and not world.is_faulty:
        topic.groups.setdefault(name, Group())
    return bool(reading.deliveries)


@step("kafka", "queues", weight=3, most=1)
def use_same_name(world: World, topic: Topic) -> bool:
    """A Kafka topic has the name of a queue for a while, and each keeps its own messages."""
    if topic.is_exclusive or world.has_shared_queues or world.is_faulty:
        return False
    address = world.cluster.kafka
    world.insist(lambda: kafka_admin.create(address, topic.name, 1), ())
    batch = Batch(topic.name, [Message(next(world.counter), time.time()) for _ in range(3)], "", "", 0, 0, 0, False, False)
    with contextlib.suppress(Refused):
        kafka_api.publish(address, batch)
    consume(world, topic, QUEUE, "amqp")
    missing = {each.number for each in batch.messages if each.state == CONFIRMED}
    deadline = time.monotonic() + SILENCE_MAX
    while missing and time.monotonic() < deadline:
        reading = Reading(topic.name, f"{VISITOR}namesake", len(missing), "ack")
        with contextlib.suppress(Refused):
            kafka_api.consume(address, reading, 1)
        missing -= reading.numbers()
    if missing:
        raise Finding("lost", f"Kafka's topic {topic.name} never gave the messages {sorted(missing)}")
    world.insist(lambda: kafka_admin.delete(address, topic.name), kafka_admin.MISSING)
    return True
