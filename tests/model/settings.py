"""The product's tables of settings, and the interfaces through which a setting can be changed."""
import dataclasses
import json
import math
import re
import subprocess
from pathlib import Path
from typing import Any

from clients import http_api, kafka_admin
from oracle import Topic
from world import MISSING, World

Values = dict[str, Any]  # by a row's name or, if it has none, its key. Durations are milliseconds, or texts with a unit.

INTERFACES = ["flags", "http", "definitions", "kafka", "copied"]
HOUR, WEEKS = 3_600_000, 2_000_000_000  # as milliseconds or bytes, both outlast a run
OF_REPLICAS = "min.insync.replicas"  # a twin has one node
INVALID = ("bad_argument", "rejected", "400", "409", "422", *kafka_admin.INVALID)
TEMPLATE = "template"


@dataclasses.dataclass
class Row:
    """As in storage/model/settings.hpp."""
    owner: str  # topic or group
    key: str
    name: str
    type: str
    usual: str
    low: int
    high: int
    choices: str
    takes_default: bool
    risk: str  # which change lets more messages go

    def values(self) -> list[Any]:
        """None of them discards a message while a run lasts. The first differs from the default, if any does."""
        if choices := self.choices.split():
            return [*reversed(choices), *[",".join(choices)] * (self.type == "list")]
        if self.type == "flag":
            return [self.usual != "true", self.usual == "true"]
        if self.type in ("text", "list"):
            return [self.usual] * bool(self.usual)
        if self.type == "fraction":
            return [max(self.low, 0.25)]
        is_time = self.type == "duration" or self.key.endswith(".ms")
        return [*[HOUR] * is_time, min(WEEKS, self.high), *map(int, self.usual.split())]

    def lets_more_go(self, value: int, than: int) -> bool:
        return {"when lower": value < than, "when tighter": 0 < value < (than or math.inf), "when on": value > than}.get(
            self.risk, False)

    def is_about_retention(self) -> bool:
        return re.fullmatch(r"cleanup\.policy|retention\.\w+", self.key) is not None or self.owner == "topic" and bool(self.name)


ROWS: dict[tuple[str, str], Row] = {}  # by the owner, and the name in `Values`


def load_rows(binaries: Path) -> None:
    printed = subprocess.run([binaries.parent / "tests" / "model" / "waybill-settings-table"], stdout=subprocess.PIPE, check=True)
    for row in (Row(**json.loads(line)) for line in printed.stdout.splitlines()):
        if row.key != OF_REPLICAS:
            ROWS[row.owner, row.name or row.key] = row


def as_text(value: Any) -> str:
    return str(value).lower() if isinstance(value, bool) else ",".join(value) if isinstance(value, list) else str(value)


def as_json(owner: str, values: Values) -> dict[str, Any]:
    body: dict[str, Any] = {}
    for name, value in values.items():
        row = ROWS.get((owner, name))
        if row and not row.name:
            body.setdefault("kafka_configs", {})[name] = as_text(value)
        else:
            body[name] = f"{value}ms" if row and row.type == "duration" and isinstance(value, int) else value
    return body


def as_flags(owner: str, values: Values) -> list[str]:
    body = as_json(owner, values)
    flags = [f"--kafka-config={key}={value}" for key, value in body.pop("kafka_configs", {}).items()]
    for name, value in ((name.replace("_", "-"), value) for name, value in body.items()):
        is_off = value is False or value == ""
        flags.append(f"--{name}" if value is True else f"--{name}={as_text(value)}" if not is_off else
                     "--unordered" if name == "ordered" else f"--no-{name}")
    return flags


def as_configs(values: Values) -> dict[str, str | None]:
    return {ROWS["topic", name].key: None if value == "default" else as_text(value) for name, value in values.items()}


def exported(world: World, topic: str, group: str = "") -> dict[str, Any]:
    """The definition of the topic or group. Empty: there is none."""
    found: list[Any] = []
    world.insist(lambda: found.extend(http_api.request(world.address("http"), "GET", "/v1/definitions")[
        "groups" if group else "topics"]), ())
    return next((each for each in found if (each["topic"], each.get("group", "")) == (topic, group)), {})


def described(world: World, topic: str) -> dict[str, str]:
    """As Kafka's clients see it."""
    found: dict[str, str] = {}
    world.insist(lambda: found.update(kafka_admin.describe(world.address("kafka"), topic)), kafka_admin.MISSING)
    if found.get("cleanup.policy") == "compact":  # it then keeps without a limit, whatever is stored
        found.pop("waybill.keep.ms", None)
    return {key: value for key, value in found.items() if key != OF_REPLICAS}


def in_effect(world: World, topic: str) -> dict[str, int]:
    """The topic's named settings, as numbers."""
    found: dict[str, Any] = {}
    world.insist(lambda: found.update(world.native().call("topic", "describe", topic)[0]))
    found["compact"] = "compact" in found.get("kafka_configs", {}).get("cleanup.policy", "")
    return {row.name: int(value) for row in ROWS.values() if row.owner == "topic" and row.name
            and (value := found.get(row.name, found.get(f"{row.name}_ms"))) is not None}


def apply(world: World, definitions: dict[str, Any]) -> None:
    world.native().call("apply", "-", "--yes", text=json.dumps(definitions))


def over_http(world: World, method: str, path: str, body: dict[str, Any]) -> None:
    http_api.request(world.address("http"), method, f"/v1/topics/{path}", json.dumps(body), {"Content-Type": "application/json"})


def copy_description(world: World, topic: str, flags: list[str]) -> None:
    """As tools do that mirror topics. Without `flags`, the description is that of a new topic."""
    world.native().call("topic", "create", TEMPLATE, *["--like", topic] * bool(flags))
    try:
        if flags:
            world.native().call("topic", "set", TEMPLATE, *flags)
        kafka_admin.replace(world.address("kafka"), topic, kafka_admin.describe(world.address("kafka"), TEMPLATE))
    finally:
        world.native().call("topic", "delete", TEMPLATE, "--yes", "--permanent")


def create_topic(world: World, topic: Topic, *flags: str) -> None:
    def request() -> None:
        if world.interface == "http":
            over_http(world, "PUT", topic.name, {"partitions": topic.partitions})
        elif world.interface == "definitions":
            apply(world, {"topics": [{"topic": topic.name, "partitions": topic.partitions}]})
        elif world.interface in ("kafka", "copied"):
            kafka_admin.create(world.address("kafka"), topic.name, topic.partitions)
            if world.interface == "copied":
                copy_description(world, topic.name, [])
        else:
            world.native().call("topic", "create", topic.name, "--if-not-exists", "--partitions", topic.partitions, *flags)
    world.insist(request, ())


def change_topic(world: World, topic: Topic, values: Values, refusals: tuple[str, ...] = ()) -> bool:
    """What an interface cannot express goes over HTTP. @returns false if the topic is missing, or for one of `refusals`"""
    is_plain = not topic.kind and all(("topic", name) in ROWS for name in values)
    interface = world.interface if is_plain or world.interface == "flags" else "http"

    def request() -> None:
        if interface == "http":
            over_http(world, "PATCH", topic.name, as_json("topic", values))
        elif interface == "definitions":  # which would give an omitted history the default
            history = {name: value for name, value in exported(world, topic.name).items() if name == "history"}
            apply(world, {"topics": [{"topic": topic.name, **history, **as_json("topic", values)}]})
        elif interface == "kafka":
            kafka_admin.change(world.address("kafka"), topic.name, as_configs(values))
        elif interface == "copied":
            copy_description(world, topic.name, as_flags("topic", values))
        else:
            world.native().call("topic", "set", topic.name, *as_flags("topic", values), timeout=5)
    return world.insist(request, (*MISSING, "404", *kafka_admin.MISSING, *refusals))


def change_group(world: World, topic: Topic, group: str, values: Values) -> bool:
    """Creates it if need be. Kafka's protocol has no settings of groups."""
    def request() -> None:
        if world.interface == "flags":
            world.native().call("group", "set", topic.name, group, *as_flags("group", values), timeout=5)
        elif world.interface in ("definitions", "copied") and not topic.kind and "tag" not in values:
            apply(world, {"groups": [{"topic": topic.name, "group": group, **as_json("group", values)}]})
        else:
            over_http(world, "PATCH", f"{topic.name}/groups/{group}", as_json("group", values))
    return world.insist(request, (*MISSING, "404", "bad_argument", "400"))
