"""What the record of amqp_clients.py comes to: its counts, and what is wrong."""
from collections import Counter
from dataclasses import dataclass

NAMED_MOST = 10  # messages in one sentence


@dataclass(frozen=True)
class Verdict:
    counts: dict[str, int]
    violations: list[str]


def some_of(bodies: set[str]) -> str:
    named = sorted(bodies, key=lambda body: (len(body), body))[:NAMED_MOST]
    return ", ".join(named) + (", …" if len(bodies) > NAMED_MOST else "")


def judge(record: str, *, is_whole: bool) -> Verdict:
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
        violations.append("over AMQP nothing was confirmed at all")
    if missing and is_whole:
        violations.append(f"over AMQP {len(missing)} confirmed messages were never consumed: {some_of(missing)}")
    if strange:
        violations.append(f"over AMQP {len(strange)} messages were consumed that nobody had sent: {some_of(strange)}")
    return Verdict({"confirmed": len(confirmed), "unconfirmed": len(sent - confirmed), "consumed": len(consumed),
                    "doubles": seen["consumed"].total() - len(consumed), "missing": len(missing)}, violations)


def in_words(counts: dict[str, int]) -> str:
    return ("over AMQP: {confirmed:,} confirmed, {unconfirmed:,} not confirmed, {consumed:,} consumed, {doubles:,} doubles, "
            "{missing:,} missing").format(**counts)
