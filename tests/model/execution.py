"""Carries out a plan on Waybill, compares it with RabbitMQ where that can be done, and shrinks one that fails."""
import contextlib
import dataclasses
import inspect
import tempfile
import time
import traceback
import uuid
from collections.abc import Iterator
from pathlib import Path

import features
from clients import http_api
from ending import finish
from oracle import CONFIRMED, EXPIRED, LASTING, RETENTION, UNUSED, Finding
from planner import Plan
from steps import KINDS, Step
from steps.backing_up import remember
from support.cluster import Cluster
from support.network import Loopback, Namespaces, Network
from support.zookeeper import ZOOKEEPER
from world import FLAGS, RabbitMQ, World

LOOPBACK = Loopback()
COMPARISONS = 3  # timers fire at different moments in two brokers, so a difference counts only if it comes every time


@dataclasses.dataclass
class Setup:
    binaries: Path
    rabbitmq: RabbitMQ | None = None
    keep: Path | None = None  # a folder for the nodes' files, which otherwise go with the run


def take(world: World, step: Step) -> None:
    kind, arguments = KINDS[step.name], dict(step.arguments)
    if world.is_wrecked and step.name not in ("back_up", "restore") or arguments.get("name") in world.oracle.topics:
        return
    name = arguments.get("topic") or arguments.get("name")
    if "topic" in arguments:
        if name not in world.oracle.topics:
            return
        arguments["topic"] = world.oracle.topics[name]
    world.apply_settings()
    earlier = set(world.oracle.topics)  # a restore ends exclusive queues
    if (unused := kind.action(world, **arguments)) is not False and not kind.assists:
        used = {*kind.features[:1], *(feature for parameter, value in step.arguments.items() if parameter in kind.choices
                                      for feature in kind.choices[parameter].features_used_by(value))}
        for feature in used - (unused if isinstance(unused, set) else set()):
            world.meet(feature, *([name] if name else earlier | world.oracle.topics.keys()))
    world.check_processes()
    world.check_owner()
    world.poll_holders()
    world.apply_settings()
    if world.history and not world.is_wrecked and not step.name.startswith("back_up"):
        remember(world)


@contextlib.contextmanager
def on_waybill(setup: Setup, plan: Plan) -> Iterator[World]:
    with contextlib.ExitStack() as cleanup:
        work = Path(tempfile.mkdtemp(dir=setup.keep) if setup.keep else
                    cleanup.enter_context(tempfile.TemporaryDirectory(prefix="waybill-model-")))
        is_cut = plan.nodes > 1 and any(each.name == "cut_off" for each in plan.steps)
        network: Network = Namespaces([*"123", ZOOKEEPER]) if is_cut else LOOPBACK
        cleanup.callback(network.close)
        cluster = cleanup.enter_context(Cluster(setup.binaries, work, plan.nodes, *FLAGS, network=network,
                                                zookeeper=plan.nodes > 1))
        yield cleanup.enter_context(contextlib.closing(World(cluster, work)))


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
    for step in plan.steps:
        take(world, step)
    return finish(world, plan.features)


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
    pairs: set[features.Pair] = dataclasses.field(default_factory=set)
    confirmed: int = 0
    is_compared: bool = False


def execute(setup: Setup, plan: Plan) -> Result:
    result = Result(is_compared=setup.rabbitmq is not None and plan.features <= features.OF_AMQP)
    try:
        for _ in range(COMPARISONS):
            with on_waybill(setup, plan) as world:
                play(world, plan)
            result.pairs = {pair for met in world.met.values() for pair in features.pairs_of(met - features.SHAPES)}
            result.confirmed = len({debt.message.number for _, debt in world.oracle.debts() if debt.message.state == CONFIRMED})
            if not setup.rabbitmq or not result.is_compared:
                return result
            with on_rabbitmq(setup.rabbitmq) as other:
                if not (dropped := play(other, plan) & unseen(world)):
                    return result
        raise Finding("dropped", f"RabbitMQ kept the messages {sorted(dropped)}, which no client got from Waybill")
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
