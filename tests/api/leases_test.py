#!/usr/bin/python3
"""Consuming over HTTP at one node: takes that wait, every way to settle, leases that have ended, and users."""
import concurrent.futures
import json
import time
from typing import Any

from nodes import Api, Served, a_node, parse_bin
from support.checks import must, say, until


class Group:
    """The group `g` of a new topic."""

    def __init__(self, served: Served, topic: str, partitions: int, *policy: str) -> None:
        self.api, self.waybill, self.topic = served.api, served.waybill, topic
        self.link = f"/v1/topics/{topic}/groups/g/"
        self.waybill.call("topic", "create", topic, "--partitions", str(partitions))
        self.waybill.call("group", "set", topic, "g", "--delay", "0", *policy)

    def send(self, lines: str, **query: Any) -> None:
        self.api.call("POST", f"/v1/topics/{self.topic}/messages", {"as": "lines"} | query, lines)

    def take(self, **query: Any) -> list[dict[str, Any]]:
        return list(self.api.call("POST", self.link + "take", query)["messages"])

    def settle(self, how: str, *messages: dict[str, Any], **query: Any) -> None:
        leases = [each["lease"] for each in messages]
        must(f"{how} is done", self.api.call("POST", self.link + how, query, "\r\n".join(leases))["done"] == leases)

    def has_lost(self, message: dict[str, Any]) -> None:
        for how in ("ack", "nack", "extend", "give-back"):
            told = self.api.refused(409, "lease_lost", "POST", self.link + how, None, message["lease"])
            must("the lease is named as lost", (told["done"], told["lost"]) == ([], [message["lease"]]), told)

    def count(self, what: str) -> int:
        return sum(each[what] for each in self.waybill.objects("group", "describe", self.topic, "g")[0]["partitions"])


def every_way_to_settle(served: Served) -> None:
    g = Group(served, "ways", 1)
    g.send("a\nb\nc\nd", key="k", header="h=v", ttl="1h")
    a, b, c, d = g.take(most=10, consumer="mailer")
    printed = json.loads(served.waybill.call("consume", "ways", "--group", "other", "--json", "--max", "1"))
    must("a message is as the command line has it", printed | {"lease": a["lease"], "until": a["until"]} == a, (printed, a))
    g.settle("extend", a, b, lease="1h")
    g.settle("give-back", b)
    g.settle("nack", c, reason="later")
    g.settle("nack", d, reason="<never>", bury=True)
    again = g.take(most=10)
    must("only a nack counts", sorted((m["body"], m["attempt"]) for m in again) == [("b", 1), ("c", 2)], again)
    letter = served.waybill.objects("dlq", "list", "ways", "--group", "g")[0]
    must("a dead letter has reason and holder", (letter["reason"], letter["consumer"]) == ("<never>", "mailer"), letter)
    told = g.api.refused(409, "lease_lost", "POST", g.link + "ack", None, {"leases": [m["lease"] for m in (a, b, c)]})
    must("old leases settle no new delivery", (told["done"], told["lost"]) == ([a["lease"]], [b["lease"], c["lease"]]), told)
    g.settle("nack", again[0], delay="1h")
    g.api.call("POST", g.link + "ack", None, json.dumps([again[1]["lease"]] * 2).encode("utf-16"))
    must("nothing is left out, and no holder stays", (g.take(), g.count("delayed"), g.count("consumers")) == ([], 1, 0))


def a_lease_that_has_ended_settles_nothing(served: Served) -> None:
    g = Group(served, "stale", 1)
    g.send("a\nb")
    slow, kept = g.take(lease="100ms")[0], g.take(lease="300ms")[0]
    g.settle("extend", kept, lease="1h")
    second = g.take(wait="20s")[0]
    must("a lease that runs out counts", (second["body"], second["attempt"]) == ("a", 2), second)
    g.has_lost(slow)
    g.api.refused(409, "lease_lost", "POST", "/v1/topics/stale/groups/other/ack", None, second["lease"])
    served.waybill.call("topic", "delete", "stale", "--yes")
    g = Group(served, "stale", 1)
    g.send("new")
    before = g.take()[0]
    g.has_lost(second)
    served.node.kill()
    served.start_again()
    after = g.take(wait="20s")[0]
    g.has_lost(before)
    g.settle("ack", after)
    served.node.kill()
    served.start_again()
    must("an ack is committed", g.take(wait="100ms") == [] and g.count("acked") == 1)


def takes_wait_and_share(served: Served) -> None:
    g = Group(served, "waits", 4, "--ordered")
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        waiting = [pool.submit(g.take, wait="20s") for _ in range(2)]
        until("both wait", lambda: g.count("consumers") == 8)
        g.send("a\nb\nc", partition=3)
        got = [m for each in waiting for m in each.result()] + g.take()
    must("each gets one, and what is left over is not counted",
         sorted((m["body"], m["attempt"]) for m in got) == [("a", 1), ("b", 1), ("c", 1)], got)
    g.settle("ack", *got)
    g.send("1\n2", key="k")
    first = g.take(most=2)
    must("a key's next message waits for the one before", [m["body"] for m in first] == ["1"] and g.take() == [], first)
    g.settle("ack", *first)
    g.settle("ack", *g.take())
    for partition in range(4):
        g.send("x\n" * 100, partition=partition)
    must("no partition starves", len({g.take()[0]["id"].split("/")[1] for _ in range(60)}) == 4)


def a_client_that_has_gone_costs_nothing(served: Served) -> None:
    g = Group(served, "gone", 1)
    connection = g.api.connect()
    connection.request("POST", g.link + "take?wait=30s")
    until("the take waits", lambda: g.count("consumers") == 1)
    connection.close()
    g.send("a")
    must("the message goes to the next one, uncounted", [m["attempt"] for m in g.take(wait="10s")] == [1])


def bad_requests_are_named(served: Served) -> None:
    g = Group(served, "bad", 1)
    lease = "0.0.0123456789abcdef"
    cases: list[tuple[str, dict[str, Any], Any, str]] = [
        ("take", {"most": 0}, None, "most"), ("take", {"lease": "0"}, None, "1ms"),
        ("take", {"wait": "1h"}, None, "http.wait-max"),
        ("ack", {}, "\n", "no lease"), ("ack", {}, "bad/0/0", "is not a lease"), ("ack", {}, [17], "as JSON"),
        ("ack", {}, f"0.{2**64 - 1}.0123456789abcdef", "is not a lease"),
        ("ack", {}, [f"0.{i}.0123456789abcdef" for i in range(1_001)], "in parts"),
        ("nack", {}, {"leases": [lease], "reason": "x"}, "in the query"),
        ("nack", {"bury": True, "delay": "1s"}, lease, "omit `delay`"),
        ("extend", {"lease": "25h"}, lease, "delivery.lease-max")]
    for how, query, body, words in cases:
        told = g.api.refused(400, "bad_argument", "POST", g.link + how, query, body)
        must(f"the refusal of {how} {query} says why", words in told["detail"], told)
    g.has_lost({"lease": "7" + lease[1:]})
    g.api.refused(404, "unknown_topic", "POST", "/v1/topics/nowhere/groups/g/take")


def a_lease_is_no_grant(served: Served) -> None:
    g = Group(served, "guarded", 1)

    def user(name: str, group: str) -> Api:
        return served.api.with_token(served.waybill.objects("user", "add", name, "--consume", group, "--token")[0]["token"])

    owner, ann, bob = g.api, user("ann", "guarded/g"), user("bob", "guarded/other")
    g.send("x" * 150 * 1024 + "\nsmall")
    served.waybill.call("user", "set", "ann", "--limit", "deliver-bytes=100KiB")
    g.api, began = ann, time.monotonic()
    held = g.take() + g.take()
    must("a take waits for the user's bytes a second", time.monotonic() - began >= 0.45)
    bob.refused(403, "not_allowed", "POST", g.link + "take")
    bob.refused(403, "not_allowed", "POST", g.link + "ack", None, held[0]["lease"])
    bob.refused(409, "lease_lost", "POST", "/v1/topics/guarded/groups/other/ack", None, held[0]["lease"])
    g.settle("ack", *held)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        waiting = pool.submit(ann.refused, 403, "not_allowed", "POST", g.link + "take", {"wait": "20s"})
        until("the take waits", lambda: g.count("consumers") == 1)
        served.waybill.call("user", "set", "ann", "--no-consume", "guarded/g")
        g.api = owner
        g.send("secret")
        waiting.result()
    must("a take whose grant went costs no attempt", [m["attempt"] for m in g.take(wait="10s")] == [1])


def a_stop_ends_the_waiting(served: Served) -> None:
    g = Group(served, "stops", 1)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        waiting = pool.submit(g.api.refused, 503, "stopping", "POST", g.link + "take", {"wait": "30s"})
        until("the take waits", lambda: g.count("consumers") == 1)
        served.node.stop()
        waiting.result()
    served.node.command.append("--http.bodies=false")
    served.start_again()
    must("hidden bodies are not taken", "http.bodies" in g.api.refused(403, "not_allowed", "POST", g.link + "take")["detail"])


def main() -> None:
    with a_node(parse_bin(__doc__)) as served:
        for story in (every_way_to_settle, a_lease_that_has_ended_settles_nothing, takes_wait_and_share,
                      a_client_that_has_gone_costs_nothing, bad_requests_are_named, a_lease_is_no_grant, a_stop_ends_the_waiting):
            story(served)
            say(story.__name__.replace("_", " "))
        must("the books balance", served.waybill.audit()[0] == 0)


if __name__ == "__main__":
    main()
