"""Steps of producers."""
import contextlib
import math
import time

from clients import Batch, Refused, amqp, http_api, kafka_api
from oracle import CONFIRMED, ROLLED_BACK, UNCONFIRMED, UNDECIDED, Message, Topic
from steps import NODE, Choice, Hint, step
from world import MISSING, World

LARGE = 900_000  # bytes; Kafka's clients send at most a million
VIA = Hint(native=["native"], amqp=["amqp"], http=["http"], kafka=["kafka"])


@step(weight=7, keeps_mistakes=True, on_kafka=True, via=VIA, node=NODE,
      count=Choice(1, 3, 3, 8, 8, 20), key=Choice("", "a", "b"),
      tag=Hint("", filters=["red", "blue"] * 2), priority=Choice(0, priorities=[1, 5]), delay=Choice(0, delays=[0.3, 1]),
      ttl=Choice(0, 0, expiry=[0.3, 1, 3600]), large=Choice(False, large=[True] * 2),
      prepare=Choice(False, half_messages=[True]), defaults=Hint(False, defaults=[True]))
def publish(world: World, topic: Topic, via: str = "native", node: int = 0, count: int = 1, key: str = "", tag: str = "",
            priority: int = 0, delay: float = 0, ttl: float = 0, large: bool = False, prepare: bool = False,
            defaults: bool = False) -> bool | set[str]:
    """What the protocol cannot express goes over HTTP."""
    if prepare:
        delay = ttl = 0
    delay *= not world.clock_error  # a node that is ahead would make it that much longer
    ttl += delay if ttl else 0
    key = key or "c" * (via == "kafka" and topic.was_compacted)
    if topic.is_exclusive:
        via, delay, prepare = "amqp", 0, False
    elif via in ("amqp", "kafka") and (delay or prepare) or via == "kafka" and ttl:
        via = "http"
    now = time.time()
    is_retried = via == "kafka" and defaults
    lane = key if topic.partitions == 1 or via != "kafka" else f"{key} kafka"  # librdkafka has its own hash
    may_miss_growth = topic.has_grown and world.is_faulty and via in ("amqp", "kafka")
    in_turn = bool(key or topic.partitions == 1) and not (delay or prepare or priority or is_retried or may_miss_growth)
    messages = [Message(next(world.counter), now, lane, LARGE if large else 8, tag, now + (ttl or math.inf), key=key,
                        in_turn=in_turn, may_repeat=is_retried, may_come_late=is_retried) for _ in range(count)]
    if priority:
        for earlier in topic.messages:
            earlier.in_turn = False
    for message in messages:
        topic.add(message)
    world.has_timers |= 0 < max(delay, ttl % 3600)
    with contextlib.suppress(Refused):
        send(world, topic, via, node, Batch(topic.name, messages, key, tag, priority, delay, ttl, prepare, defaults))
    if all(each.state == UNCONFIRMED for each in messages):
        return False
    world.meet(via, topic.name)
    used = {"delays": delay, "expiry": ttl, "priorities": "priorities" in world.met[topic.name]}
    return {feature for feature, value in used.items() if not value}


@step("queues", weight=3, keeps_mistakes=True, node=NODE)
def bind_and_publish(world: World, topic: Topic, node: int = 0) -> bool:
    """It binds at one node, and publishes at the others. Another queue takes the messages too, so the publisher's node has
    no reason to doubt its routes."""
    if not topic.kind or topic.is_exclusive or world.oracle.policies:  # a policy could forward from the other queue
        return False
    messages = [Message(next(world.counter), time.time(), "", 8, "", math.inf, in_turn=False) for _ in range(2)]
    key = f"rebound-{messages[0].number}"
    with contextlib.suppress(Refused), contextlib.ExitStack() as cleanup:
        binder, *publishers = (cleanup.enter_context(contextlib.closing(world.connect(node + each))) for each in range(3))
        with amqp.guarded():
            channel = binder.pika.channel()
            channel.queue_bind(channel.queue_declare("", exclusive=True).method.queue, amqp.EXCHANGE, key)
            channel.queue_bind(topic.name, amqp.EXCHANGE, key)
        for publisher, message in zip(publishers, messages):
            topic.add(message)
            with contextlib.suppress(Refused):
                publisher.publish(Batch(topic.name, [message], "", "", 0, 0, 0, False, False), True, key)
    return any(each.state == CONFIRMED for each in messages)


def send(world: World, topic: Topic, via: str, node: int, batch: Batch) -> None:
    if via == "native":
        world.native(node).publish(batch)
    elif via == "http":
        http_api.publish(world.address("http", node), batch)
    elif via == "kafka":
        kafka_api.publish(world.address("kafka", node), batch)
    else:
        with contextlib.closing(world.connect(node)) as connection:
            connection.publish(batch, bool(topic.kind))


@step("half_messages", weight=3, after="publish", outcome=Choice("commit", "commit", "rollback"), count=Choice(1, 3, 100))
def decide(world: World, topic: Topic, outcome: str = "commit", count: int = 100) -> bool:
    """The oldest undecided messages. If a commit is refused, only retention is an excuse."""
    messages = [each for each in topic.messages if each.state == UNDECIDED and each.receipt][:count]

    def is_accepted(some: list[Message]) -> bool:
        receipts = "".join(f"{each.receipt}\n" for each in some)
        return world.insist(lambda: world.native().call("transaction", outcome, text=receipts),
                            (*MISSING, "failed", "already_decided", "too_old_to_know"))

    for message in messages:
        message.state = CONFIRMED if outcome == "commit" else ROLLED_BACK
    if messages and not is_accepted(messages):
        for message in messages:
            message.was_refused = not is_accepted([message])
    return bool(messages)


@step(weight=1, after="publish", most=2, keeps_mistakes=True,
      seconds=Hint(0.1, delays=[1], expiry=[1.3], retention=[2], policies=[1.5], streams=[2]))
def wait(world: World, seconds: float = 1) -> None:
    time.sleep(0 if world.original else seconds)
