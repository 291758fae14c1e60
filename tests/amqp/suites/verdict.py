"""Holds outcomes against the lists of what passes on RabbitMQ, and against the page of differences."""
import pathlib
import re
import sys

from cases import Outcome

HERE = pathlib.Path(__file__).resolve().parent
PAGE = "docs/moving-from-rabbitmq.md"

Key = tuple[str, str]  # a suite, and a test's name


def list_file(suite: str) -> pathlib.Path:
    return HERE / "on-rabbitmq" / f"{suite}.txt"


def listed(suites: list[str]) -> set[Key]:
    return {(suite, name) for suite in suites for name in list_file(suite).read_text(encoding="utf-8").splitlines()}


def record(suite: str, outcomes: dict[Key, list[Outcome]]) -> None:
    """Writes the list anew: the tests that passed in every round."""
    names = [name for (of, name), rounds in outcomes.items() if of == suite and all(each.passed for each in rounds)]
    list_file(suite).write_text("".join(f"{name}\n" for name in sorted(names)), encoding="utf-8")


def differing() -> set[Key]:
    """The rows of the page's table with the columns suite, test and why. A name may stand in backticks."""
    text = (HERE.parents[2] / PAGE).read_text(encoding="utf-8")
    table = re.search(r"^\| *suite *\| *test *\| *why *\|\n\|[-:| ]+$((?:\n\|.*)*)", text, re.MULTILINE)
    if not table:
        sys.exit(f"{PAGE} has no table with the columns suite, test and why")
    found = set()
    for row in table[1].strip().splitlines():
        cells = [each.strip().strip("`") for each in row.strip().strip("|").split("|", 2)]
        if len(cells) != 3 or not all(cells):
            sys.exit(f"{PAGE}: this row needs a suite, a test and a sentence why: {row}")
        found.add((cells[0], cells[1]))
    return found


def faults(outcomes: dict[Key, list[Outcome]], required: set[Key], excused: set[Key]) -> dict[Key, str]:
    """`outcomes`: one for each round. `required`: must pass in all, unless `excused`; those must fail in one."""
    found = {key: f"stands in {PAGE}, but not on the list of what passes on RabbitMQ" for key in excused - required}
    for key in required:
        if key not in outcomes:
            found[key] = "is on the list of what passes on RabbitMQ, but did not run"
        elif all(each.passed for each in outcomes[key]):
            if key in excused:
                found[key] = f"passes: take it out of {PAGE}"
        elif key not in excused:
            found[key] = "fails, and is on the list of what passes on RabbitMQ"
    found.update({key: each.broker_fault for key, rounds in outcomes.items() for each in rounds if each.broker_fault})
    return dict(sorted(found.items()))
