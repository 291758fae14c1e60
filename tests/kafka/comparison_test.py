#!/usr/bin/python3
"""The same scenarios on a real Kafka broker and on one node. Both must answer alike, but for comparison_expected.txt.

The run fails on a difference that is not listed, on a listed one that has changed or is gone, and on one whose words are
not in docs/moving-from-kafka.md or docs/internals/kafka-protocol.md. The first run needs micromamba in PATH, to fetch
Kafka from conda-forge.

Example: tests/kafka/comparison_test.py --bin build/release/apps --cache /tmp/waybill-cache --only commits --verbose
"""
import argparse
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

sys.dont_write_bytecode = True
import comparison_admin  # noqa: E402
import comparison_groups  # noqa: E402
import comparison_records  # noqa: E402
from comparison_client import Client, Observations  # noqa: E402
from support.real_kafka import VERSION, real_kafka  # noqa: E402

from support.checks import must, say  # noqa: E402
from support.kafka_brokers import audit_passes, kafka_node  # noqa: E402
from support.programs import in_one_line  # noqa: E402

Scenario = Callable[[Client], Observations]
SCENARIOS: dict[str, Scenario] = {
    each.__name__: each for each in (*comparison_records.SCENARIOS, *comparison_groups.SCENARIOS, *comparison_admin.SCENARIOS)}
EXPECTED = Path(__file__).with_name("comparison_expected.txt")
MANUAL = [Path(__file__).resolve().parents[2] / "docs" / each
          for each in ("moving-from-kafka.md", "internals/kafka-protocol.md")]


@dataclass(frozen=True)
class Difference:
    words: str  # of the manual
    kafka: str
    waybill: str


def read_expected() -> dict[str, Difference]:
    expected, words = {}, ""
    lines = (line.strip() for line in EXPECTED.read_text().splitlines() if line.strip() and not line.startswith("#"))
    for line in lines:
        if line.startswith("["):
            words = line[1:-1]
            continue
        kafka, waybill = (next(lines, "").split(maxsplit=1) for _ in range(2))
        must(f"{line} is listed once, below words of the manual, and with a line for each broker",
             words and line not in expected and (kafka[:1], waybill[:1]) == (["Kafka:"], ["Waybill:"]))
        expected[line] = Difference(words, kafka[1], waybill[1])
    return expected


def observe(address: str, scenarios: list[str]) -> tuple[dict[str, str], list[str]]:
    """@returns the observations by name, and why scenarios ended early. Such a scenario does not stop the others."""
    observed, failures = {}, []
    with Client(address) as client:
        client.await_ready()
    for scenario in scenarios:
        try:
            with Client(address) as client:
                for name, value in SCENARIOS[scenario](client):
                    must(f"{name} is observed once", f"{scenario}.{name}" not in observed)
                    observed[f"{scenario}.{name}"] = repr(value)
        except (SystemExit, OSError, LookupError, ValueError) as error:  # SystemExit comes from `must`
            failures.append(f"{scenario} ends early: {error!r}")
    return observed, failures


def entry(name: str, kafka: str | None, waybill: str | None) -> str:
    return f"{name}\n  Kafka:   {kafka}\n  Waybill: {waybill}"


def judge(kafka: dict[str, str], waybill: dict[str, str], expected: dict[str, Difference]) -> list[str]:
    """@returns what contradicts `expected`"""
    failures = []
    for name in filter(waybill.__contains__, kafka):
        found, listed = (kafka[name], waybill[name]), expected.get(name)
        if not listed and found[0] != found[1]:
            failures.append(f"not listed: {entry(name, *found)}")
        elif listed and found[0] == found[1]:
            failures.append(f"listed, but no longer different: {name}")
        elif listed and found != (listed.kafka, listed.waybill):
            failures.append(f"listed with other values: {entry(name, *found)}")
    failures += [f"not observed on both brokers: {name}" for name in sorted({*kafka, *waybill, *expected})
                 if name not in kafka or name not in waybill]
    manual = in_one_line(" ".join(each.read_text() for each in MANUAL))
    return failures + [f"the manual lacks the words: {words}"
                       for words in sorted({each.words for each in expected.values()}) if words not in manual]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    parser.add_argument("--cache", type=Path, required=True, help="where Kafka's jars are kept")
    parser.add_argument("--only", nargs="+", choices=SCENARIOS, metavar="SCENARIO", help="some of: %(choices)s")
    parser.add_argument("--verbose", action="store_true", help="print every observation")
    options = parser.parse_args()
    scenarios = [name for name in SCENARIOS if not options.only or name in options.only]
    expected = {name: each for name, each in read_expected().items() if not options.only or name.split(".")[0] in scenarios}
    with real_kafka(options.cache) as address:
        kafka, kafka_failures = observe(address, scenarios)
    with kafka_node(options.bin) as node:
        waybill, waybill_failures = observe(node.kafka, scenarios)
        audit_passes(node.waybill)
    if options.verbose:
        for name, value in kafka.items():
            say(f"{name}: {value}" if value == waybill.get(name) else entry(name, value, waybill.get(name)))
    failures = [*(f"on Kafka, {each}" for each in kafka_failures), *(f"on Waybill, {each}" for each in waybill_failures),
                *judge(kafka, waybill, expected)]
    for failure in failures:
        say(failure)
    same = sum(value == waybill.get(name) for name, value in kafka.items())
    say(f"{len(kafka)} observations in {len(scenarios)} scenarios: {same} as on Kafka {VERSION}, {len(kafka) - same} different")
    must(f"the differences are those of {EXPECTED.name}, and the manual has them", not failures)


if __name__ == "__main__":
    main()
