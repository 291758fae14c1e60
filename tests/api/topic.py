"""A topic of its own for one test, used over HTTP."""
import copy
from typing import Any

from nodes import Api
from support.checks import must


class Topic:
    def __init__(self, api: Api, name: str, partitions: int = 1) -> None:
        self.api, self.name, self.link = api, name, f"/v1/topics/{name}"
        api.call("PUT", self.link, body={"partitions": partitions, "keep": "1h"})

    def used_by(self, api: Api) -> "Topic":
        other = copy.copy(self)
        other.api = api
        return other

    def publish(self, *messages: dict[str, Any], **query: Any) -> list[str]:
        """@returns the receipts"""
        return list(self.api.call("POST", f"{self.link}/messages", {"as": "json"} | query, list(messages))["receipts"])

    def set_group(self, group: str, **settings: Any) -> Any:
        return self.api.call("PATCH", f"{self.link}/groups/{group}", body=settings)

    def take(self, group: str, **query: Any) -> Any:
        return self.api.call("POST", f"{self.link}/groups/{group}/take", {"max": 1000} | query)

    def consume(self, group: str, count: int, **query: Any) -> list[str]:
        """Acknowledges exactly `count` messages, which must be all there are. @returns their bodies, sorted"""
        messages: list[dict[str, Any]] = []
        while len(messages) < count:
            taken = self.take(group, wait="20s", **query)["messages"]
            must(f"{group} gets {count} messages", taken, messages)
            self.api.call("POST", f"{self.link}/groups/{group}/ack", body=[each["lease"] for each in taken])
            messages += taken
        messages += self.take(group, **query)["messages"]
        must(f"{group} gets no more than {count} messages", len(messages) == count, messages)
        return sorted(each["body"] for each in messages)

    def count(self, group: str, what: str) -> int:
        return sum(each[what] for each in self.api.get(f"{self.link}/groups/{group}")["partitions"])

    def row(self, group: str) -> dict[str, Any]:
        """From the cached metrics; empty: they lack the group so far."""
        return dict(next(iter(self.api.items("/v1/groups", topic=self.name, group=group)), {}))

    def steps(self, receipt: str) -> list[str]:
        return [each["what"] for each in self.api.get(f"/v1/messages/{receipt.partition('@')[0]}")["steps"]]
