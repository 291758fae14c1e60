"""Steps of consumers."""
import contextlib
import time

from clients import TIMEOUT, Holder, Reading, Refused, amqp, http_api, kafka_api
from oracle import ACKED, CONFIRMED, KAFKA_GROUP, QUEUE, UNCONFIRMED, UNDECIDED, Finding, Group, Topic, is_kafka
from steps import GROUP, NODE, Choice, Hint, step
from steps.declaring import COPY_GROUP, note_group, set_group
from steps.publishing import VIA, publish
from support.processes import Process
from world import SILENCE_MAX, World

OUTCOME = Choice("ack", "ack", reject=["reject", "reject", "requeue"], disconnect=["disconnect"] * 2)
CONSUMER_GROUP = Hint(**{feature: groups for feature, groups in GROUP.by_feature.items() if feature != "copy"})


def protocol_for(topic: Topic, group: str, via: str) -> str:
    """Kafka's clients have a group of their own."""
    if is_kafka(group):
        return "kafka"
    if group == QUEUE and (topic.is_exclusive or topic.kind == "stream" or via == "kafka"):
        return "amqp"
    return via.replace("kafka", "native")


def open_holder(world: World, topic: Topic, via: str, node: int, reading: Reading, subscribes: bool) -> Holder:
    if via == "http":
        return http_api.Holder(world.address("http", node), reading)
    connection = world.owner if topic.is_exclusive and world.owner else world.connect(node)
    try:
        return amqp.Holder(connection, reading, subscribes, reading.group == QUEUE and topic.kind == "stream")
    except Refused:
        if connection is not world.owner:
            connection.close()
        raise


def read(world: World, topic: Topic, via: str, node: int, reading: Reading, auto_commits: bool = False) -> None:
    """Takes messages and settles them, without a word to the oracle."""
    outcome, reading.outcome = reading.outcome, "disconnect" if via in ("amqp", "http") else reading.outcome
    with contextlib.suppress(Refused):
        if via == "native":
            world.native(node).consume(reading)
        elif via == "kafka":
            kafka_api.consume(world.address("kafka", node), reading, topic.partitions, auto_commits)
        else:
            holder = open_holder(world, topic, via, node, reading, subscribes=False)
            reading.outcome = outcome
            try:
                holder.release()
            finally:
                if isinstance(holder, amqp.Holder) and holder.connection is not world.owner:
                    holder.connection.close()


@step(weight=4, after="publish", keeps_mistakes=True, group=CONSUMER_GROUP, via=VIA, node=NODE, count=Choice(1, 3, 8, 100),
      outcome=OUTCOME, auto_commits=Hint(False, kafka=[True]))
def consume(world: World, topic: Topic, group: str = "billing", via: str = "native", node: int = 0, count: int = 100,
            outcome: str = "ack", auto_commits: bool = False) -> bool | set[str]:
    """A new group is created by its consumer, where that is certain to reach every partition."""
    via = protocol_for(topic, group, via)
    if group not in topic.groups and (world.is_faulty or via == "kafka" or topic.kind) and not set_group(world, topic, group):
        return False
    unused = set()
    if outcome == "disconnect" and topic.kind and via == "http" or outcome == "reject" and via == "kafka":
        outcome, unused = "requeue", {outcome}  # a queue's lease would outlast the run, and Kafka has no rejection
    reading = Reading(topic.name, group, count, outcome)
    is_new = group not in topic.groups
    note_group(world, topic, group)
    read(world, topic, via, node, reading, auto_commits)
    if is_new and not reading.deliveries:
        set_group(world, topic, group)
    world.note_deliveries(reading)
    world.note_outcome(reading)
    if not reading.deliveries:
        return False
    world.meet(via, topic.name)
    return unused


@step("hold", weight=3, group=CONSUMER_GROUP, via=Hint("amqp", http=["http"]), node=NODE,
      count=Hint(1, 3, 8, 100, 0, defaults=[0, 0]))
def hold(world: World, topic: Topic, group: str = "billing", via: str = "amqp", node: int = 0, count: int = 100) -> bool:
    """Over AMQP it stays subscribed, and reads only between steps. A prefetch of 0, the default, is no limit."""
    if group == KAFKA_GROUP or group not in topic.groups and not set_group(world, topic, group):
        return False
    via = "amqp" if topic.kind else via
    reading = Reading(topic.name, group, count or 1000 * (via == "http" or topic.kind == "stream"), "ack")
    try:
        holder = open_holder(world, topic, via, node, reading, subscribes=True)
    except Refused:
        world.note_deliveries(reading)
        return False
    world.holders.append((holder, holder.connection.address if isinstance(holder, amqp.Holder) else ""))
    world.note_deliveries(reading)
    topic.hold(group, reading.numbers(), via == "amqp" and not world.is_faulty)
    return bool(reading.deliveries)


@step("hold", weight=1, after="hold", assists=True, outcome=OUTCOME)
def release(world: World, outcome: str = "ack") -> None:
    """The oldest holder."""
    if world.holders:
        world.release(world.holders[0][0], outcome)


@step("defaults", weight=3, most=2, client=Choice("native", "librdkafka", "kafka-python"), count=Choice(1, 3))
def follow(world: World, topic: Topic, client: str = "native", count: int = 1) -> bool:
    """A consumer of a new group starts at the end, as Kafka's do by default, and reads what is published next."""
    if topic.is_exclusive:
        return False
    reading = Reading(topic.name, f"follower-{next(world.counter)}", count, "ack")
    if (original := world.original) and original.is_faulty and all(group != reading.group for _, group, _ in original.reached):
        return False  # the original may lack the group, which on the twin would hold all later messages
    topic.has_outsiders = True
    if client != "native":
        world.note_start_at_end(topic)

    def meanwhile() -> None:
        publish(world, topic, "native" if client == "native" else "kafka", count=count, defaults=True)

    with contextlib.suppress(Refused):
        if client == "native":
            world.native().consume(reading, "--from=latest")
            if reading.answered and not world.is_faulty:
                topic.groups[reading.group] = Group()
            meanwhile()
            world.native().consume(reading, "--from=latest")
        else:
            clients = {"librdkafka": kafka_api.follow_with_librdkafka, "kafka-python": kafka_api.follow_with_kafka_python}
            clients[client](world.address("kafka"), reading, meanwhile)
    world.note_deliveries(reading)
    world.note_outcome(reading)
    return bool(reading.deliveries)


@step("history", weight=3, after="consume", most=2)
def replay_with_kafka(world: World, topic: Topic) -> bool:
    """A new group begins at `earliest`, and must get the history. An undecided message would hold it up."""
    if topic.kind or (world.original or world).is_faulty or any(
            each.state in (UNCONFIRMED, UNDECIDED) for each in topic.messages):
        return False
    name = f"historian-{next(world.counter)}"
    topic.has_outsiders = topic.was_fetched = True
    received: set[int] = set()
    silent_since = time.monotonic()
    while True:
        reading = Reading(topic.name, name, 1000, "ack")
        read(world, topic, "kafka", 0, reading)
        world.note_deliveries(reading)
        world.note_dead_letters(topic)
        silent_since = time.monotonic() if reading.numbers() - received else silent_since
        received |= reading.numbers()
        if not (missing := {each.number for each in topic.in_history() if each.state == CONFIRMED} - received):
            break
        if time.monotonic() > silent_since + SILENCE_MAX:
            raise Finding("lost", f"the history of {topic.name} lacks the messages {sorted(missing)}")
    world.meet("kafka", *[topic.name] * bool(received))
    return bool(received)


@step("broadcast", weight=3, most=2)
def broadcast(world: World, topic: Topic) -> bool:
    """An instance starts, and runs on."""
    if topic.name in world.instances or topic.is_exclusive:
        return False
    name = f"web-{next(world.counter)}"
    command = world.native().command("consume", topic.name, "--group=cache", "--broadcast", f"--instance={name}", timeout=60)
    command.remove("--json")  # only as text does it say that it has subscribed
    instance = Process(name, [*command, "--format=json"], world.work / f"{name}.out")
    instance.launch()
    world.instances[topic.name] = instance
    end = time.monotonic() + TIMEOUT
    while "new" not in instance.log.read_text() and instance.is_running() and time.monotonic() < end:
        time.sleep(0.02)
    topic.broadcast, topic.has_outsiders = f"cache.{name}", True
    if "new" in instance.log.read_text():
        topic.groups[topic.broadcast] = Group()
    first = min((each.number for each in topic.messages if each.state in (UNDECIDED, UNCONFIRMED)), default=None)
    if first is not None:  # it starts at the first undecided message
        topic.unread.excuse(ACKED, {each.number for each in topic.messages if each.number >= first})
    return topic.broadcast in topic.groups


MIRROR, MIRROR_GROUP = "mirror", "readers"


@step("copy", weight=4, after="publish", keeps_mistakes=True, own_group=Hint(False, False, True))
def copy(world: World, topic: Topic, own_group: bool = False) -> bool:
    """It may stop, as long as it acknowledges nothing that the target lacks. Its own group must claim nothing."""
    own_group &= not topic.kind
    if not own_group and COPY_GROUP not in topic.groups and not set_group(world, topic, COPY_GROUP):
        return False
    name = f"{MIRROR}-{topic.name}"
    if name not in world.oracle.topics:
        world.command("topic", "create", name, "--if-not-exists", "--partitions=2", refusals=())
        world.command("group", "set", name, MIRROR_GROUP, refusals=())
        world.oracle.topics[name] = Topic(name, 2, groups={MIRROR_GROUP: Group()})
    if own_group:
        with contextlib.suppress(Refused):
            world.native().run("copy", topic.name, name, timeout=1)
        world.apply_settings()
        topic.copy_without_claim()
        return bool(topic.messages)
    is_complete = False
    with contextlib.suppress(Refused):
        is_complete = world.native().run("copy", topic.name, name, "--group", COPY_GROUP, timeout=1).returncode == 0
    is_complete &= not world.mistakes  # it cannot know of what is in the trash
    world.apply_settings()
    world.oracle.copy(topic, COPY_GROUP, world.oracle.topics[name].groups[MIRROR_GROUP], is_complete)
    return bool(topic.groups[COPY_GROUP].debts)
