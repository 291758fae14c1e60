"""Carries out a plan on Waybill and its twin, repeats it on RabbitMQ or Kafka if they can, and shrinks one that fails."""
import contextlib
import dataclasses
import functools
import inspect
import itertools
import tempfile
import time
import traceback
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path

import features
import settings
from clients import Refused, http_api
from ending import end_clients, finish
from oracle import CONFIRMED, EXPIRED, LASTING, QUEUE, RETENTION, UNUSED, Finding, Topic
from planner import Plan
from steps import KINDS, Step
from steps.backing_up import remember
from steps.declaring import COPY_GROUP
from steps.mistaking import undo_all
from support.cluster import Cluster
from support.network import Loopback, Namespaces, Network
from support.zookeeper import ZOOKEEPER
from twin import Delivery, Difference, Twins
from world import FLAGS, Kafka, RabbitMQ, World

LOOPBACK, TWIN_LOOPBACK = Loopback(), Loopback()
NUMBERS_PER_STEP = 100  # so a message has the same number on every broker
COMPARISONS = 3  # timers fire at different moments in two brokers, so a difference counts only if it comes every time
FORWARDING_TIMEOUT = 15  # seconds; two full queues pass dead letters back and forth for several


@dataclasses.dataclass
class Setup:
    binaries: Path
    rabbitmq: RabbitMQ | None = None
    keep: Path | None = None  # a folder for the nodes' files, which otherwise go with the run
    kafka: Kafka | None = None


def keeps_mistakes(world: World, step: Step) -> bool:
    """A deleted topic has no traffic, and a group that starts meanwhile would rightly miss what is in the trash."""
    kind, topic = KINDS[step.name], world.oracle.topics.get(step.arguments.get("topic", ""))
    if set(kind.features) & set(features.FAULTS):
        return step.name != "force_leader"
    group = step.arguments.get("group", "billing") if "group" in kind.parameters else COPY_GROUP * (step.name == "copy")
    return kind.keeps_mistakes and not (topic and (world.deleted or group and group not in topic.groups)
                                        or step.arguments.get("own_group"))


def races_with_dead_letters(world: World, topic: Topic) -> bool:
    """What a limit drops depends on whether dead letters arrive before or after a step. After a fault it is exempt."""
    return (world.is_waybill and not world.is_faulty and world.oracle.has_length_limit(topic)
            and bool(topic.groups[QUEUE].debts.keys() - {each.number for each in topic.messages}))


def is_forwarding(world: World) -> bool:
    """Dead letters that cannot be forwarded have an alarm."""
    address = world.address("http")
    stuck = {each["subject"] for each in http_api.request(address, "GET", "/v1/alarms")["items"]
             if each["alarm"] == "amqp-letters-waiting"}
    for name, queue in world.oracle.topics.items():
        if name not in stuck and "dead-letter-exchange" in world.oracle.settings(queue):
            with contextlib.suppress(Refused):  # it may be in memory, or gone
                if http_api.dead_letters(address, name, QUEUE):
                    return True
    return False


def await_forwarding(world: World) -> None:
    """Two looks, because a dead letter that arrives may cause another in a queue that was already asked."""
    deadline = time.monotonic() + FORWARDING_TIMEOUT
    with contextlib.suppress(Refused):
        while (is_forwarding(world) or is_forwarding(world)) and time.monotonic() < deadline:
            time.sleep(0.02)


def take(world: World, number: int, step: Step) -> None:
    kind, arguments = KINDS[step.name], dict(step.arguments)
    world.counter = itertools.count(number * NUMBERS_PER_STEP)
    if not keeps_mistakes(world, step):
        undo_all(world)
    world.counter = itertools.count(number * NUMBERS_PER_STEP + 20)
    if world.is_reference and set(kind.features) & set(features.FAULTS):
        return
    if world.is_wrecked and step.name not in ("back_up", "restore") or arguments.get("name") in world.oracle.topics:
        return
    name = arguments.get("topic") or arguments.get("name")
    if "topic" in arguments:
        if name not in world.oracle.topics:
            return
        arguments["topic"] = world.oracle.topics[name]
    world.apply_settings()
    if "topic" in arguments and not set(kind.features) & set(features.FAULTS) and races_with_dead_letters(
            world, arguments["topic"]):
        await_forwarding(world)
    earlier = set(world.oracle.topics)  # a restore ends exclusive queues
    if (unused := kind.action(world, **arguments)) is not False and not kind.assists:
        used = {*kind.features[:1], *(feature for parameter, value in step.arguments.items() if parameter in kind.choices
                                      for feature in kind.choices[parameter].features_used_by(value))}
        for feature in used - (unused if isinstance(unused, set) else set()):
            world.meet(feature, *([name] if name else earlier | world.oracle.topics.keys()))
    for name, _ in world.mistakes:
        if name in world.oracle.topics:
            world.oracle.topics[name].replay(from_trash=True)
    world.check_processes()
    world.check_owner()
    world.poll_holders()
    world.apply_settings()
    is_whole = not (world.original or world).mistakes and not set(kind.features) & set(features.FAULTS)
    if world.history and is_whole and not world.is_wrecked and not step.name.startswith("back_up"):
        remember(world)


@contextlib.contextmanager
def on_waybill(setup: Setup, nodes: int, network: Network, interface: str) -> Iterator[World]:
    with contextlib.ExitStack() as cleanup:
        cleanup.callback(network.close)
        work = Path(tempfile.mkdtemp(dir=setup.keep) if setup.keep else
                    cleanup.enter_context(tempfile.TemporaryDirectory(prefix="waybill-model-")))
        cluster = Cluster(setup.binaries, work, nodes, *FLAGS, network=network, zookeeper=nodes > 1)
        cluster.preload_faults()
        cleanup.enter_context(cluster)
        yield cleanup.enter_context(contextlib.closing(World(cluster, work, interface)))


@contextlib.contextmanager
def on_rabbitmq(server: RabbitMQ) -> Iterator[World]:
    """In a virtual host of its own."""
    broker = dataclasses.replace(server, vhost=uuid.uuid4().hex)
    headers = {"Content-Type": "application/json", **http_api.GUEST}
    http_api.request(broker.management, "PUT", f"/api/vhosts/{broker.vhost}", "{}", headers, timeout=60)
    try:
        with contextlib.closing(World(broker, Path())) as world:
            yield world
    finally:
        http_api.request(broker.management, "DELETE", f"/api/vhosts/{broker.vhost}", "", headers, timeout=60)


def play(world: World, plan: Plan) -> set[int]:
    """@returns the messages that the broker has kept until the end"""
    for number, step in enumerate(plan.steps, 1):
        take(world, number, step)
    held = end_clients(world, plan.features, time.monotonic())
    return held | {number for *_, number in finish(world, plan.features)}


@contextlib.contextmanager
def blaming_the_twin() -> Iterator[None]:
    try:
        yield
    except Finding as finding:
        raise Finding(finding.kind, f"on the twin: {finding.text}") from None


def play_on_twins(twins: Twins, plan: Plan) -> tuple[set[Delivery], set[Delivery]]:
    """@returns what the original and the twin have delivered at the end"""
    for number, step in enumerate(plan.steps, 1):
        take(twins.original, number, step)
        with blaming_the_twin():
            take(twins.twin, number, step)
        twins.note_step()
    undo_all(twins.original)
    ended = time.monotonic()
    end_clients(twins.original, plan.features, ended)
    with blaming_the_twin():
        end_clients(twins.twin, plan.features, ended)
    twins.note_step()
    ours = finish(twins.original, plan.features)
    with blaming_the_twin():
        return ours, finish(twins.twin, plan.features)


def compare_all(*comparisons: Callable[[], None]) -> None:
    """One difference must not hide the others, which often explain it."""
    found = []
    for compare in comparisons:
        try:
            compare()
        except Difference as difference:
            found.append(difference)
    if found:
        found[0].text = "\n".join(each.text for each in found)
        raise found[0]


def compare_with_kafka(world: World, broker: Kafka, plan: Plan) -> None:
    """What Kafka delivers to a group, Waybill delivers, and what both have accepted they describe alike."""
    other = World(broker, Path(), "kafka")
    play(other, plan)
    stored = {each.number for topic in world.oracle.topics.values() for each in topic.messages
              if each.state == CONFIRMED and each.number not in topic.superseded()}
    missing = {(group.split(".")[0], number) for _, group, number in other.reached - world.reached if number in stored}
    unlike = {(*each, f"Kafka: {other.descriptions[each]}", f"Waybill: {text}") for each, text in world.descriptions.items()
              if world.interface == "kafka" and other.descriptions.get(each, text) != text}
    if missing or unlike:
        raise Difference("unlike Kafka", "Kafka describes these settings differently" if unlike else
                         "only Kafka has delivered these", unlike or missing)


def with_own_names(plan: Plan) -> Plan:
    """All runs share one Kafka."""
    suffix = uuid.uuid4().hex[:8]
    return dataclasses.replace(plan, steps=[
        Step(each.name, {key: f"{value}-{suffix}" if key in ("name", "topic") else value
                         for key, value in each.arguments.items()}) for each in plan.steps])


def unseen(world: World) -> set[int]:
    """The confirmed messages that no client got, without those that the brokers may drop differently: those of an
    incomparable queue; a stream's old messages, which RabbitMQ removes in segments; those of a queue that expires, which
    RabbitMQ notices some seconds late; and dead letters that a discard finds in one broker and misses in the other, because
    RabbitMQ expires messages only at the head of a queue, and does not wait for room in the target."""
    exempt = {debt.message.number for group, debt in world.oracle.debts() if group.split("/")[0] in world.oracle.incomparable
              or debt.may_be_gone and debt.excuses and (debt.message.expires_at < debt.message.sent_at + LASTING
                                                        or debt.message.number in world.oracle.held_up)}
    return {debt.message.number for _, debt in world.oracle.debts() if debt.message.state == CONFIRMED
            and not debt.excuses & {RETENTION, UNUSED, *[EXPIRED] * debt.may_be_gone}} - exempt - world.seen


@dataclasses.dataclass
class Result:
    finding: Finding | None = None
    unrepeated: Finding | None = None  # a difference that a later attempt did not show
    pairs: set[features.Pair] = dataclasses.field(default_factory=set)
    confirmed: int = 0
    compared_with: str = ""


def execute_once(setup: Setup, plan: Plan, result: Result) -> None:
    if kafka := setup.kafka if "only_kafka" in plan.features else None:
        plan, result.compared_with = with_own_names(plan), "Kafka"
    is_cut = plan.nodes > 1 and any(each.name == "cut_off" for each in plan.steps)
    with on_waybill(setup, plan.nodes, Namespaces([*"123", ZOOKEEPER]) if is_cut else LOOPBACK, plan.interfaces[0]) as world, \
            on_waybill(setup, 1, TWIN_LOOPBACK, plan.interfaces[1]) as twin:
        twins = Twins(world, twin)
        delivered = play_on_twins(twins, plan)
        result.pairs = {pair for met in world.met.values() for pair in features.pairs_of(met - features.SHAPES)}
        result.confirmed = len({debt.message.number for _, debt in world.oracle.debts() if debt.message.state == CONFIRMED})
        compare_all(*[functools.partial(compare_with_kafka, world, kafka, plan)] if kafka else [],
                    lambda: twins.compare_deliveries(*delivered), lambda: twins.compare_new_groups("at the end"),
                    twins.compare_settings, twins.compare_later)
    if setup.rabbitmq and plan.features <= features.OF_AMQP:
        result.compared_with = "RabbitMQ"
        with on_rabbitmq(setup.rabbitmq) as other:
            if dropped := play(other, plan) & unseen(world):
                raise Difference("dropped", "RabbitMQ kept these messages, which no client got from Waybill", dropped)


def execute(setup: Setup, plan: Plan) -> Result:
    result = Result()
    settings.load_rows(setup.binaries)
    try:
        for _ in range(COMPARISONS):
            try:
                execute_once(setup, plan, result)
            except Difference as difference:
                result.finding = difference
            else:
                result.finding, result.unrepeated = None, result.finding
                break
    except Finding as finding:
        result.finding = finding
    except (Exception, SystemExit):  # of the test itself, or of a node that does not start or stop
        result.finding = Finding("error", traceback.format_exc())
    return result


def simpler(plan: Plan) -> Iterator[Plan]:
    """Each is a function of the plan as it is by then, which the caller changes in place."""
    size = len(plan.steps) // 3 or 1
    while size:
        for end in range(len(plan.steps), 0, -size):
            yield dataclasses.replace(plan, steps=plan.steps[:max(0, end - size)] + plan.steps[end:])
        size //= 2
    if plan.nodes > 1:
        yield dataclasses.replace(plan, nodes=1)
    for index, step in enumerate(plan.steps):
        parameters = KINDS[step.name].parameters
        for name in [each for each in step.arguments if parameters[each].default is not inspect.Parameter.empty]:
            plainer = Step(step.name, {key: value for key, value in plan.steps[index].arguments.items() if key != name})
            yield dataclasses.replace(plan, steps=[*plan.steps[:index], plainer, *plan.steps[index + 1:]])


def shrink(setup: Setup, plan: Plan, finding: Finding, seconds: float) -> tuple[Plan, Finding]:
    """Hypothesis's own shrinker needs hundreds of runs that fail reliably; these take seconds each, and depend on timing."""
    deadline = time.monotonic() + seconds
    plan = dataclasses.replace(plan)
    for candidate in simpler(plan):
        if time.monotonic() > deadline:
            break
        if (found := execute(setup, candidate).finding) and found.kind == finding.kind:
            plan.nodes, plan.steps, finding = candidate.nodes, candidate.steps, found
    return plan, finding
