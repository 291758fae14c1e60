"""A plan as a script that runs by itself: how a finding is printed, and what the printed script imports."""
import argparse
import contextlib
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import features
from clients import Refused, kafka_admin
from execution import Setup, execute
from oracle import Finding
from planner import Plan
from steps import KINDS, Step
from support.checks import until
from support.kafka_brokers import produce, take_and_commit
from support.programs import free_port
from support.rabbitmq import a_rabbitmq
from support.real_kafka import real_kafka
from world import Kafka, RabbitMQ

HERE = Path(__file__).resolve().parent
BUILT = HERE.parents[1] / "build" / "release" / "apps"
KAFKA_CACHE = BUILT.parent / "tests" / "long" / "cache"


def apps_folder(text: str) -> Path:
    folder = Path(text).resolve()
    if not (folder / "waybilld" / "waybilld").is_file():
        raise argparse.ArgumentTypeError(f"{folder} has no waybilld/waybilld; build it, or name the build's apps folder")
    return folder


def script_of(plan: Plan, finding: Finding) -> str:
    options = [f"nodes={plan.nodes}", f"interfaces={plan.interfaces}", *["trash=True"] * (finding.kind == "not in the trash"),
               *["rabbitmq=True"] * (finding.kind == "dropped"), *["kafka=True"] * (finding.kind == "unlike Kafka")]
    created: set[str] = set()
    steps = []
    for step in plan.steps:  # shrinking may have left out a topic's creation, and then its steps do nothing
        created |= {step.arguments["name"]} if "name" in step.arguments else set()
        steps += [step] if "topic" not in step.arguments or step.arguments["topic"] in created else []
    return "\n".join([
        "#!/usr/bin/python3", *(f"# {line}" for line in f"{finding.kind}: {finding.text}".splitlines()), "import sys",
        f"sys.path.insert(0, {str(HERE)!r})", "from scenario import scenario", "",
        f"with scenario({', '.join(options)}) as run:", *(f"    run.{step}" for step in steps), ""])


@contextlib.contextmanager
def running_rabbitmq() -> Iterator[RabbitMQ]:
    port = free_port()
    with tempfile.TemporaryDirectory(prefix="waybill-model-") as work, a_rabbitmq(Path(work), management_port=port) as address:
        yield RabbitMQ(address, f"127.0.0.1:{port}")


@contextlib.contextmanager
def running_kafka(cache: Path) -> Iterator[Kafka]:
    with real_kafka(cache, settings={"group.initial.rebalance.delay.ms": 0, "auto.create.topics.enable": "false"}) as address:
        await_group_coordinator(address)
        yield Kafka(address)


def await_group_coordinator(address: str) -> None:
    until("Kafka creates a topic", lambda: succeeds(lambda: kafka_admin.create(address, "first", 1)))
    produce(address, "first", ["record"])
    take_and_commit(address, "first", "first")


def succeeds(request: Callable[[], None]) -> bool:
    with contextlib.suppress(Refused):
        request()
        return True
    return False


class Recorder:
    """It has a method for each kind of step."""

    def __init__(self) -> None:
        self.steps: list[Step] = []

    def __getattr__(self, name: str) -> Callable[..., None]:
        if name not in KINDS:
            raise AttributeError(f"there is no step {name}; the steps are {', '.join(KINDS)}")

        def record(**arguments: Any) -> None:
            if "topic" in arguments and all(each.arguments.get("name") != arguments["topic"] for each in self.steps):
                raise ValueError(f"no earlier step has created {arguments['topic']}")
            self.steps.append(Step(name, arguments))
        return record


@contextlib.contextmanager
def scenario(nodes: int, interfaces: tuple[str, str] = ("flags", "http"), trash: bool = False, rabbitmq: bool = False,
             kafka: bool = False) -> Iterator[Recorder]:
    """Runs the body's steps when it ends, and exits with 1 if the oracle finds something."""
    parser = argparse.ArgumentParser(description="Runs a scenario of tests/model on nodes of its own.")
    parser.add_argument("--bin", type=apps_folder, default=str(BUILT), help="the build's apps folder (default: this checkout's)")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the nodes' data and logs below this folder")
    options = parser.parse_args()
    if options.keep:
        options.keep.mkdir(parents=True, exist_ok=True)
    recorder = Recorder()
    yield recorder
    with running_rabbitmq() if rabbitmq else contextlib.nullcontext() as server, \
            running_kafka(KAFKA_CACHE) if kafka else contextlib.nullcontext() as broker:
        plan = Plan(nodes, {"trash"} if trash else {"only_kafka"} if kafka else set(features.OF_AMQP), recorder.steps, interfaces)
        finding = execute(Setup(options.bin, server, options.keep, broker), plan).finding
    if finding:
        sys.exit(f"{finding.kind}: {finding.text}")
    print("nothing found")
