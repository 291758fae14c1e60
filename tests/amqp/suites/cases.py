"""One test of a suite, and what came of it. Both travel as JSON between the runner and its namespaces."""
from dataclasses import dataclass


@dataclass(frozen=True)
class Case:
    """It passes if its command ends with 0 within the time, and has printed what is expected."""
    suite: str
    name: str
    command: list[str]
    folder: str  # where the command runs
    seconds_max: int = 30
    expected: str = ""  # a regular expression for all that it prints; empty: anything
    host: str = "127.0.0.1"  # where it looks for the broker
    is_timed: bool = False  # it limits the time that the broker may take


@dataclass(frozen=True)
class Outcome:
    suite: str
    name: str
    passed: bool
    seconds: float
    output: str
    broker_fault: str  # empty unless the broker died, or did not stop cleanly
