"""Draws a run from a seed, with a state machine of Hypothesis. It needs no broker, so a seed always gives the same plan."""
import contextlib
import dataclasses
import random
from collections.abc import Sequence
from typing import Any

import hypothesis
from hypothesis import stateful, strategies

import features
import settings
from steps import KINDS, Kind, Step
from steps.declaring import QUEUES

# Later steps can hide a loss, as a purge does, so short plans find some that long ones miss. A cluster is worth a long one.
LENGTHS = {1: [8, 8, 12, 12, 18, 28], 3: [14, 20, 28]}
PAIRS = features.pairs_of(features.ALL)
random.Random(0).shuffle(PAIRS)
AMQP_PAIRS = [pair for pair in PAIRS if features.OF_AMQP.issuperset(pair)]
MISTAKE_PAIRS = [pair for pair in PAIRS if "mistakes" in pair and not set(pair) & {*features.OF_CLUSTERS, *features.OF_QUEUES}]
FAULT_PAIRS = [pair for pair in PAIRS if set(pair) & set(features.FAULTS) and set(pair) & {"mistakes", "queues"}]
KAFKA_PAIRS = [pair for pair in PAIRS if features.OF_KAFKA.issuperset(pair)]
# Seeds take turns. Runs with only AMQP or only Kafka's protocol cost little, and can be compared with those brokers.
TURNS = [PAIRS, AMQP_PAIRS, MISTAKE_PAIRS, KAFKA_PAIRS, AMQP_PAIRS, MISTAKE_PAIRS, FAULT_PAIRS, MISTAKE_PAIRS]
STRIDE = len(TURNS)


@dataclasses.dataclass
class Plan:
    nodes: int
    features: set[str]
    steps: list[Step]
    interfaces: tuple[str, str] = ("flags", "http")  # through which the original and the twin get their settings


def pair_of(seed: int) -> features.Pair:
    pairs = TURNS[seed % STRIDE]
    return pairs[(seed // STRIDE + seed % STRIDE * 7) % len(pairs)]


def choose_features(chance: random.Random, required: set[str], excluded: set[str], turn: list[features.Pair]) -> set[str]:
    chosen: set[str] = set()
    allowed = set(features.ALL) - excluded
    if turn is AMQP_PAIRS and required <= features.OF_AMQP and not excluded & {"amqp", "queues"}:
        required, allowed = required | {"queues"}, allowed & features.OF_AMQP
    if is_kafka := turn is KAFKA_PAIRS and required <= features.OF_KAFKA and "kafka" not in excluded:
        required, allowed = required | {"kafka"} | {"settings"} - excluded, allowed & features.OF_KAFKA
        allowed -= {each for each in ("defaults", "large") if chance.random() < 0.6} - required

    def add(feature: str) -> None:
        chosen.add(feature)
        needs = [each for each in features.NEEDS.get(feature, []) if each in allowed]
        if needs and not chosen & set(needs):
            add(chance.choice(needs))

    def add_some(family: list[str], *counts: int) -> None:
        """Until that many of the family are chosen."""
        for _ in range(chance.choice(counts) - len(chosen & set(family))):
            if fitting := [each for each in family if each in allowed - chosen and features.can_meet(chosen | {each})]:
                add(chance.choice(fitting))

    for feature in sorted(required):
        add(feature)
    add_some(["queues"], 0, 0, 0, 0, 0, 1)
    if "queues" in chosen:
        add_some(["policies"], 0, 1)
        add_some(["dead_letter_exchanges", "quorum", "streams", "exclusive"], 0, 1, 1, 2)
        add_some(["limits", "expiry", "priorities", "large"], 1, 2, 2)
    add_some(features.PROTOCOLS, 1, 2, 2)
    add_some(features.HABITS, 1, 1, 2)
    add_some(features.PROPERTIES, 1, 2)
    add_some(features.OPERATIONS, *[1, 2, 3] if turn is MISTAKE_PAIRS else [0, 1, 2])
    add_some(["mistakes"], 0, 1)
    add_some(["settings", "compaction", "keep"], *[0, 1, 2] * ("mistakes" in chosen), 0)
    add_some([each for each in features.FAULTS if turn is not MISTAKE_PAIRS or each not in features.OF_CLUSTERS], 0, 0, 0, 1)
    if is_kafka:
        return chosen | {"topics", "only_kafka"}
    if {"exclusive", "move"} <= chosen:  # only a stored queue can move
        chosen.add("dead_letter_exchanges")
    if "streams" in required and required & features.OF_GROUPS or chance.random() < (0.7 if "mistakes" in chosen else 0.4) and (
            allowed - features.OF_AMQP):
        chosen.add("groups")
    return chosen if "queues" in chosen else chosen | {"topics"}


def suits(kind: Kind, chosen: set[str]) -> bool:
    return chosen.issuperset(kind.features) and (kind.on_kafka or "only_kafka" not in chosen)


class Planner(stateful.RuleBasedStateMachine):
    """Its state is what the plan has created and done so far. `planner_for` adds a rule for each kind of step."""

    def __init__(self, nodes: int, chosen: set[str], length: int) -> None:
        super().__init__()
        self.length = length
        self.plan = Plan(nodes, chosen, [])
        self.created: list[str] = []
        self.uncreated = ["orders"] if "topics" in chosen else QUEUES[:1 + bool(chosen & {"policies", "dead_letter_exchanges"})]

    def can_take(self, kind: Kind) -> bool:
        if "name" in kind.parameters:
            is_possible = bool(self.uncreated)
        else:
            is_possible = bool(self.created) or kind.features == ["policies"]
        taken = [each.name for each in self.plan.steps]
        return is_possible and set(kind.after) <= set(taken) and taken.count(kind.action.__name__) < kind.most

    def take(self, name: str, data: Any) -> None:
        parameters = KINDS[name].parameters
        arguments = {}
        if "name" in parameters:
            arguments["name"] = self.uncreated.pop(0)
            self.created.append(arguments["name"])
        if "topic" in parameters:
            arguments["topic"] = data.draw(strategies.sampled_from(self.created[:1] + self.created))
        for parameter, choice in KINDS[name].choices.items():
            if (value := data.draw(choice.strategy(self.plan.features))) != parameters[parameter].default:
                arguments[parameter] = value
        steps = [Step(name, arguments)]
        if name.endswith("_by_mistake") and "group" in parameters and data.draw(strategies.booleans()):
            # A mistake hurts most if its group is behind the others, and business goes on.
            topic, group = arguments["topic"], arguments.get("group", parameters["group"].default)
            steps = [Step("go_on", {"topic": topic, "idle": group}), *steps, Step("go_on", {"topic": topic})]
        self.plan.steps += steps

    def teardown(self) -> None:
        """Hypothesis begins with short runs."""
        names = [each.name for each in self.plan.steps]
        used = {feature for name in names if not KINDS[name].assists for feature in KINDS[name].features}
        with_steps = self.plan.features & {kind.features[0] for kind in KINDS.values()
                                           if kind.features and suits(kind, self.plan.features)}
        if len(names) >= self.length and names.count("publish") >= 2 and with_steps <= used and not self.uncreated:
            raise Planned(self.plan)


class Planned(BaseException):
    """Not an Exception, which Hypothesis would take for a failure."""

    def __init__(self, plan: Plan) -> None:
        self.plan = plan


def planner_for(chosen: set[str]) -> type[Planner]:
    """A rule has no weight, so a step gets as many rules as it weighs. All have one name, because Hypothesis turns rules
    off by name, and the run's features have done that already."""
    def rule_for(name: str, kind: Kind) -> Any:
        def rule(self: Planner, data: Any) -> None:
            self.take(name, data)
        return stateful.precondition(lambda self: self.can_take(kind))(stateful.rule(data=strategies.data())(rule))

    return type("Planner", (Planner,), {f"{name}_{number}": rule_for(name, kind) for name, kind in KINDS.items()
                                        if suits(kind, chosen) for number in range(kind.weight)})


def plan_for(seed: int, required: set[str], excluded: set[str], interfaces: Sequence[str] = settings.INTERFACES[1:]) -> Plan:
    """It has the features `required`, or else the seed's pair. The twin has one of `interfaces`."""
    chance = random.Random(seed)
    chosen = choose_features(chance, required or set(pair_of(seed)) - excluded, excluded, TURNS[seed % STRIDE])
    share = 1 if chosen & set(features.OF_CLUSTERS) else 0.5 if chosen & {"kill", "takeover"} else (
        0.2 if chosen & set(features.FAULTS) else 0.01)
    nodes = 3 if chance.random() < share else 1
    shortest = chance.choice(LENGTHS[nodes]) + 8 * ("mistakes" in chosen)
    ways = "flags", chance.choice(interfaces)
    if "only_kafka" in chosen and nodes == 1 and chance.random() < 0.6:
        ways = "kafka", "flags"
    planner = planner_for(chosen)
    for attempt in range(100):
        length = shortest + 2 * attempt  # until there is room for all features
        options = hypothesis.settings(max_examples=25, stateful_step_count=length, phases=[hypothesis.Phase.generate],
                                      database=None, deadline=None, suppress_health_check=hypothesis.HealthCheck.all())
        try:
            with contextlib.suppress(hypothesis.errors.Unsatisfiable):
                stateful.run_state_machine_as_test(hypothesis.seed(seed * 100 + attempt)(lambda: planner(nodes, chosen, length)),
                                                   settings=options)
        except Planned as planned:
            return dataclasses.replace(planned.plan, interfaces=ways)
    raise ValueError(f"no plan has the features {', '.join(sorted(chosen))}")
