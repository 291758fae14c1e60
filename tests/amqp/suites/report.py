"""What the runner prints: progress, and the result for people or as JSON."""
import collections
import json
import sys
from dataclasses import dataclass

from cases import Outcome
from verdict import Key


def progress(done: list[Outcome], total: int) -> None:
    if sys.stderr.isatty():
        line = f"{len(done)} of {total} tests, {sum(not each.passed for each in done)} failed" if len(done) < total else ""
        print(f"\r\x1b[K{line}", end="", file=sys.stderr, flush=True)


def say(text: str) -> None:
    # To ctest, that word in capitals means that nothing was tested; the suites' output must not have that effect.
    print(text.replace("skipped".upper(), "skipped"))


def result_of(rounds: list[Outcome]) -> str:
    passes = sum(each.passed for each in rounds)
    return "pass" if passes == len(rounds) else "racy" if passes else "fail"


def telling(rounds: list[Outcome]) -> Outcome:
    """The round that went worst."""
    return max(rounds, key=lambda each: (bool(each.broker_fault), not each.passed))


@dataclass(frozen=True)
class Report:
    outcomes: dict[Key, list[Outcome]]
    left_out: dict[Key, str]
    required: set[Key]
    excused: set[Key]
    faults: dict[Key, str]

    def counts(self, suite: str) -> dict[str, int]:
        results = {key: result_of(rounds) for key, rounds in self.outcomes.items() if key[0] == suite}
        required = [key for key in self.required if key[0] == suite]
        return {"tests": len(results), **{each: list(results.values()).count(each) for each in ("pass", "racy", "fail")},
                "listed": len(required), "listed_pass": sum(results.get(key) == "pass" for key in required)}

    def print_json(self, suites: list[str]) -> None:
        tests = [{"suite": key[0], "test": key[1], "result": result_of(rounds), "listed": key in self.required,
                  "differs": key in self.excused, "seconds": telling(rounds).seconds,
                  "output": telling(rounds).output if result_of(rounds) != "pass" or key in self.faults else ""}
                 for key, rounds in sorted(self.outcomes.items())]
        say(json.dumps({"counts": {suite: self.counts(suite) for suite in suites}, "tests": tests,
                        "left_out": [{"suite": key[0], "test": key[1], "why": why} for key, why in self.left_out.items()],
                        "faults": [{"suite": key[0], "test": key[1], "what": what} for key, what in self.faults.items()]}))

    def print_text(self, suites: list[str], show: str) -> None:
        for key, rounds in sorted(self.outcomes.items()):
            result = result_of(rounds)
            note = " (differs)" if key in self.excused else "" if key in self.required else " (not on RabbitMQ's list)"
            say(f"{result}  {telling(rounds).seconds:5.2f} s  {key[0]}  {key[1]}{note}")
            if (show != "none" and key in self.faults) or (show == "failed" and result != "pass"):
                say("".join(f"      {line}\n" for line in telling(rounds).output.splitlines()))
        say("")
        for suite in suites:
            say(f"{suite}: " + "{tests} tests: {pass} pass, {racy} racy, {fail} fail; of the {listed} on RabbitMQ's list "
                "{listed_pass} pass".format_map(self.counts(suite)))
            for why, count in collections.Counter(why for key, why in self.left_out.items() if key[0] == suite).items():
                say(f"  left out, since the test {why}: {count}")
        for (suite, name), what in self.faults.items():
            say(f"FAULT  {suite}  {name}: {what}")
