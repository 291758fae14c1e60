"""The steps of a run. A step works in any state, if need be by doing nothing, so that any step of a plan can be left out."""
import dataclasses
import functools
import inspect
from collections.abc import Callable, Mapping
from typing import Any, TypeVar

from hypothesis import strategies

Action = TypeVar("Action", bound=Callable[..., bool | set[str] | None])


class Choice:
    """The values of an argument: `always`, and for each feature those that a run with it may use as well."""

    def __init__(self, *always: Any, **by_feature: list[Any]) -> None:
        self.always, self.by_feature = list(always), by_feature

    def strategy(self, features: set[str]) -> Any:
        return strategies.sampled_from(self.always + [
            value for feature, values in self.by_feature.items() if feature in features for value in values])

    def features_used_by(self, value: Any) -> list[str]:
        return [feature for feature, values in self.by_feature.items() if value in values and value not in self.always]


class Hint(Choice):
    """A value of it does not prove that its feature was used."""

    def features_used_by(self, value: Any) -> list[str]:
        return []


class Drawn(Hint):
    def __init__(self, make: Callable[[set[str]], Any]) -> None:
        self.make = make

    def strategy(self, features: set[str]) -> Any:
        return self.make(features)


@dataclasses.dataclass
class Kind:
    action: Callable[..., bool | set[str] | None]
    features: list[str]  # a run needs all of them; the step uses the first
    weight: int
    after: list[str]  # the steps that must have come earlier
    most: int  # times in one plan
    assists: bool  # it only prepares or ends another step, and does not count as a use of its feature
    keeps_mistakes: bool  # otherwise all are undone first
    on_kafka: bool  # it can do without any other protocol
    choices: dict[str, Choice]

    @functools.cached_property
    def parameters(self) -> Mapping[str, inspect.Parameter]:
        return inspect.signature(self.action).parameters


@dataclasses.dataclass
class Step:
    name: str
    arguments: dict[str, Any]

    def __str__(self) -> str:
        return f"{self.name}({', '.join(f'{name}={value!r}' for name, value in self.arguments.items())})"


KINDS: dict[str, Kind] = {}


def step(*features: str, weight: int = 2, after: str = "", most: int = 100, assists: bool = False,
         keeps_mistakes: bool = False, on_kafka: bool = False, **choices: Choice) -> Callable[[Action], Action]:
    """The function gets the world, and a value of each choice. A parameter `topic` gets one of the run's topics, and
    `name` the name for a new one. It returns False if it had no effect, or the set of its arguments' features that had none."""
    def register(action: Action) -> Action:
        KINDS[action.__name__] = Kind(action, list(features), weight, after.split(), most, assists, keeps_mistakes, on_kafka,
                                      choices)
        return action
    return register


NODE = Choice(0, 1, 2)
GROUP = Hint(topics=["billing"] * 2, queues=["queue"] * 3, groups=["shipping"], kafka=["reports"],
             copy=["mirroring"] * 3)

from steps import (administering, backing_up, consuming, declaring, failing, mistaking, publishing,  # noqa: E402, F401
                   reshaping, transacting, visiting)
