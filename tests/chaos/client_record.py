"""The list that AMQP and HTTP clients keep of their messages, and what it comes to: its counts, and what is wrong."""
import os
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

NAMED_MOST = 10  # messages in one sentence
WAYS = {"amqp": "over AMQP", "routed": "through AMQP exchanges", "http": "over HTTP"}


class Record:
    """Any thread. Each line is written at once, so a client that is killed has lost none."""

    def __init__(self, path: Path) -> None:
        self.file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
        self.seen: dict[str, set[str]] = {"sent": set(), "confirmed": set(), "consumed": set()}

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


def judge(record: str, way: str, *, is_whole: bool) -> Verdict:
    """`record`: lines of `sent`, `confirmed` or `consumed`, each with a body. `is_whole`: the consumer was given the time
    to catch up; otherwise what it lacks is counted, and is no violation."""
    seen: dict[str, Counter[str]] = {"sent": Counter(), "confirmed": Counter(), "consumed": Counter()}
    for line in record.split("\n")[:-1]:  # a process that was killed may have left half a line
        what, _, body = line.partition(" ")
        seen[what][body] += 1
    sent, confirmed, consumed = (set(each) for each in seen.values())
    missing, strange = confirmed - consumed, consumed - sent
    violations = []
    if not confirmed:
        violations.append(f"{WAYS[way]} nothing was confirmed at all")
    if missing and is_whole:
        violations.append(f"{WAYS[way]} {len(missing)} confirmed messages were never consumed: {some_of(missing)}")
    if strange:
        violations.append(f"{WAYS[way]} {len(strange)} messages were consumed that nobody had sent: {some_of(strange)}")
    return Verdict({"confirmed": len(confirmed), "unconfirmed": len(sent - confirmed), "consumed": len(consumed),
                    "doubles": seen["consumed"].total() - len(consumed), "missing": len(missing)}, violations)


def in_words(way: str, counts: dict[str, int]) -> str:
    return ("{way}: {confirmed:,} confirmed, {unconfirmed:,} not confirmed, {consumed:,} consumed, {doubles:,} doubles, "
            "{missing:,} missing").format(way=WAYS[way], **counts)
