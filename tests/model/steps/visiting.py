"""Steps of Kafka's clients that nobody has announced to the broker. A real Kafka can take them too."""
import contextlib

from clients import Reading, Refused, kafka_api
from oracle import VISITOR, Group, Topic
from steps import Choice, step
from steps.publishing import publish
from world import World


@step("kafka", "topics", weight=6, on_kafka=True, group=Choice("early-a", "early-b", "late", "late"),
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
