"""Which arguments hold for a queue under the policies that the test has set, as docs/amqp.md describes it."""
import dataclasses
import re
from typing import Any

Settings = dict[str, Any]  # by the keys of policies, which are those of arguments without `x-`

PASSED_OVER = {
    "classic": ("delivery-limit", "max-age"),
    "quorum": ("ha-", "queue-mode", "max-age"),
    "stream": ("expires", "message-ttl", "dead-letter-", "max-length$", "overflow", "delivery-limit", "ha-", "queue-mode"),
}
POLICY_WINS = {"classic": (), "quorum": ("overflow",), "stream": ("max-age", "max-length-bytes")}
SECONDS = {"s": 1, "D": 86_400}


@dataclasses.dataclass
class Policy:
    pattern: str
    definition: Settings
    priority: int

    def matches(self, queue: str) -> bool:
        """Python lacks two of PCRE's escapes."""
        pattern = re.sub(r"\\Q(.*?)\\E", lambda quoted: re.escape(quoted[1]), self.pattern).replace(r"\z", r"\Z")
        return re.search(pattern, queue) is not None

    def suits(self, kind: str) -> bool:
        return not any(re.match(foreign, key) for foreign in PASSED_OVER[kind] for key in self.definition)


def effective(queue: str, kind: str, arguments: Settings, policies: dict[str, Policy]) -> Settings:
    candidates = [each for _, each in sorted(policies.items()) if each.matches(queue) and each.suits(kind)]
    definition = max(candidates, key=lambda each: each.priority).definition if candidates else {}
    settings = definition | arguments
    for key in definition.keys() & arguments.keys():
        if key in POLICY_WINS[kind]:
            settings[key] = definition[key]
        elif isinstance(arguments[key], int):
            settings[key] = min(definition[key], arguments[key])
    return settings


def age_in_seconds(age: str) -> float:
    return int(age[:-1]) * SECONDS[age[-1]]
