"""Publishes without a key or a number, whose outcomes are compared with what the topic has stored."""
import collections
import http.client
import itertools
import json

from nodes import Api, CommandLine
from support.checks import must

NO_RESPONSE = "no response"
TIMES_STORED = {"confirmed": {1}, "not-taken": {0}, "unknown": {0, 1}, NO_RESPONSE: {0, 1}}


class PlainPublishes:
    def __init__(self, topic: str) -> None:
        self.topic = topic
        self.numbers = itertools.count()
        self.outcomes: dict[str, str] = {}  # by body
        self.not_applied: list[str] = []

    def send(self, api: Api) -> str:
        """Sends a new message once. Any thread."""
        body = str(next(self.numbers))
        try:
            answer = api.unchecked("POST", f"/v1/topics/{self.topic}/messages", body)
            outcome = "confirmed" if answer.status == 200 else str(answer.json().get("outcome", "not-taken"))
            if answer.status != 200 and answer.json().get("effect") == "not_applied":
                self.not_applied.append(body)
        except (OSError, http.client.HTTPException):
            outcome = NO_RESPONSE
        self.outcomes[body] = outcome
        return outcome

    def check(self, waybill: CommandLine) -> None:
        stored = collections.Counter(json.loads(line)["body"] for line in waybill.call("export", self.topic).splitlines())
        wrong = [(body, outcome, stored[body]) for body, outcome in self.outcomes.items()
                 if stored[body] not in TIMES_STORED[outcome]]
        must("some messages are confirmed", "confirmed" in self.outcomes.values(), set(self.outcomes.values()))
        must("each message is stored as often as its outcome says", not wrong, wrong)
        must("no message is stored whose request was not applied", not stored.keys() & self.not_applied, self.not_applied)
