"""The list that AMQP, HTTP and Kafka clients keep of their messages, and what it comes to: its counts, and what is wrong."""
import os
from collections import Counter, defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

NAMED_MOST = 10  # messages in one sentence
WAYS = {"amqp": "over AMQP", "routed": "through AMQP exchanges", "http": "over HTTP", "kafka": "over Kafka's protocol"}


class Record:
    """Any thread. Each line is written at once, so a client that is killed has lost none."""

    def __init__(self, path: Path) -> None:
        self.file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
        self.seen: dict[str, set[str]] = defaultdict(set)

    def note(self, what: str, name: str) -> None:
        os.write(self.file, f"{what} {name}\n".encode())
        self.seen[what].add(name)

    def has_consumed_all(self) -> bool:
        return self.seen["confirmed"] <= self.seen["consumed"]


@dataclass(frozen=True)
class Verdict:
    counts: dict[str, int]
    violations: list[str]


def some_of(bodies: set[str]) -> str:
    named = sorted(bodies, key=lambda body: (len(body), body))[:NAMED_MOST]
    return ", ".join(named) + (", …" if len(bodies) > NAMED_MOST else "")


def log_faults(stored: Iterable[str]) -> dict[str, set[str]]:
    """`stored`: distinct lines of `PARTITION OFFSET NUMBER`, as the producer and the consumers saw them. The producer
    sends rising numbers."""
    log = sorted(tuple(map(int, each.split())) for each in stored)
    pairs = list(zip(log, log[1:]))
    return {"messages were stored twice": {str(number) for number, count in Counter(each[2] for each in log).items()
                                           if count > 1},
            "offsets held two messages": {f"{one[0]}/{one[1]}" for one, after in pairs if one[:2] == after[:2]},
            "messages were overtaken": {str(after[2]) for one, after in pairs if one[0] == after[0] and after[2] < one[2]}}


def forgotten_commits(positions: Iterable[str]) -> set[str]:
    """`positions`: lines of `PARTITION COMMITTED FOUND`. The commit was answered before the position was asked for."""
    return {f"{partition}/{committed} became {found}" for partition, committed, found in map(str.split, positions)
            if int(found) < int(committed)}


def judge(record: str, way: str, *, is_whole: bool) -> Verdict:
    """`record`: lines of `sent`, `confirmed` or `consumed`, each with a body. `is_whole`: the consumer was given the time
    to catch up; otherwise what it lacks is counted, and is no violation. Kafka's clients add lines of `stored` and
    `position`, for the two functions above, and of `failed`."""
    seen: dict[str, Counter[str]] = defaultdict(Counter)
    for line in record.split("\n")[:-1]:  # a process that was killed may have left half a line
        what, _, body = line.partition(" ")
        seen[what][body] += 1
    sent, confirmed, consumed = (set(seen[each]) for each in ("sent", "confirmed", "consumed"))
    missing, strange = confirmed - consumed, consumed - sent
    violations = []
    if not confirmed:
        violations.append(f"{WAYS[way]} nothing was confirmed at all")
    if missing and is_whole:
        violations.append(f"{WAYS[way]} {len(missing)} confirmed messages were never consumed: {some_of(missing)}")
    if strange:
        violations.append(f"{WAYS[way]} {len(strange)} messages were consumed that nobody had sent: {some_of(strange)}")
    faults = {**log_faults(seen["stored"]), "commits were forgotten": forgotten_commits(seen["position"]),
              "errors reached the application": set(seen["failed"])}
    violations += [f"{WAYS[way]} {len(found)} {what}: {some_of(found)}" for what, found in faults.items() if found]
    return Verdict({"confirmed": len(confirmed), "unconfirmed": len(sent - confirmed), "consumed": len(consumed),
                    "doubles": seen["consumed"].total() - len(consumed), "missing": len(missing)}, violations)


def in_words(way: str, counts: dict[str, int]) -> str:
    return ("{way}: {confirmed:,} confirmed, {unconfirmed:,} not confirmed, {consumed:,} consumed, {doubles:,} doubles, "
            "{missing:,} missing").format(way=WAYS[way], **counts)
