#!/usr/bin/python3
"""Arguments are read by their rows: older names work, errors name the field, and bounds are the same everywhere."""
from typing import Any, Optional

from commands import bury, dead_in, job_lines, publish, same
from nodes import Served, a_node, parse_bin
from support.checks import must, say, until
from support.programs import in_one_line

ORDERS = "/v1/topics/orders"
BILLING = f"{ORDERS}/groups/billing"
LETTERS = f"{BILLING}/dead-letters"


def disagree(s: Served, method: str, link: str, query: Optional[dict[str, Any]] = None, body: Any = None) -> None:
    detail = s.api.refused(400, "bad_argument", method, link, query, body)["detail"]
    must("the refusal names the cause", "is the older name of" in detail, detail)


def max_and_most(s: Served) -> None:
    take, traces = f"{ORDERS}/groups/shipping/take", f"{ORDERS}/traces"
    for query in ({"max": 2}, {"most": 2}, {"max": 2, "most": 2}):
        same(f"a take with {query}", len(s.api.call("POST", take, query)["messages"]), 2)
        same(f"a trace with {query}", len(s.api.items(traces, key="k", **query)), 2)
    disagree(s, "POST", take, {"max": 2, "most": 3})
    disagree(s, "GET", traces, {"key": "k", "max": 2, "most": 3})
    for name in ("max", "most"):
        detail = s.api.refused(400, "bad_argument", "POST", take, {name: 0})["detail"]
        must("an error uses the name that was given", detail.startswith(f"`{name}` must be"), detail)


def pattern_and_shape(s: Served) -> None:
    bury(s.api, BILLING, ["mailbox 17 is full", "mailbox 4711 is full", "card declined"])
    full = ["mailbox ‹id› is full"]
    for name in ("pattern", "shape"):
        same(f"a list by {name}", len(s.api.items(LETTERS, **{name: full})), 2)
        same(f"a redrive by {name}", job_lines(s.api, f"{LETTERS}/redrive", {name: full, "dry_run": True})[-1]["moved"], 2)
        s.api.refused(400, "bad_argument", "POST", f"{LETTERS}/purge", body={name: [], "why": "nack", "confirm": "billing"})
    disagree(s, "GET", LETTERS, {"pattern": full, "shape": ["card declined"]})
    disagree(s, "POST", f"{LETTERS}/purge", body={"pattern": full, "shape": ["card declined"], "confirm": "billing"})
    same("no refused purge has deleted anything", dead_in(s.api, BILLING), 3)


def duration_and_span(s: Served) -> None:
    link = f"{BILLING}/series"
    until("the group has a series", lambda: s.api.ask("GET", link).status == 200)
    for name in ("duration", "span"):
        same(f"a day by {name}", s.api.get(link, **{name: "24h"})["step_s"], 300)
    disagree(s, "GET", link, {"duration": "1h", "span": "24h"})


def permanent_and_for_good(s: Served) -> None:
    link = f"{BILLING}/seek"
    disagree(s, "POST", link, body={"to": "latest", "permanent": False, "for_good": True, "confirm": "billing"})
    for name in ("permanent", "for_good"):
        detail = s.api.refused(400, "bad_argument", "POST", link, body={"to": "latest", name: True})["detail"]
        must(f"{name} needs a confirmation", "confirm=billing" in detail, detail)
        s.api.call("POST", link, body={"to": "latest", name: True, "confirm": "billing"})


def certificates(s: Served) -> None:
    link, names = "/v1/users/shop", ["shop.example.org"]
    s.api.call("PUT", link, body={"grant": ["publish orders"]})
    for add, remove in (("certificate", "no_certificate"), ("certify", "uncertify")):
        same(add, s.api.call("PATCH", link, body={add: names})["certificates"], names)
        same(remove, s.api.call("PATCH", link, body={remove: names})["certificates"], [])
    disagree(s, "PATCH", link, body={"certificate": names, "certify": []})
    disagree(s, "PATCH", link, body={"no_certificate": names, "uncertify": []})


def monitor_and_look(s: Served) -> None:
    link = "/v1/users/watch"
    user = s.api.call("PUT", link, body={"grant": ["monitor orders", "look orders"], "token": True})
    same("both names are one grant, listed as in 0.1.0", user["grants"], ["look orders"])
    same("either name can be checked", s.api.get(f"{link}/may", verb="monitor", what="orders"),
         s.api.get(f"{link}/may", verb="look", what="orders"))
    s.api.call("PATCH", link, body={"withdraw": ["monitor orders"]})
    watch = s.api.with_token(user["token"])
    detail = watch.refused(403, "not_allowed", "GET", LETTERS)["detail"]
    must("the refusal suggests the usual name", detail.endswith("waybill user set watch --monitor orders"), detail)
    s.api.call("PATCH", link, body={"grant": ["monitor orders"]})
    until("it may list dead letters", lambda: watch.ask("GET", LETTERS).status == 200)
    watch.refused(403, "not_allowed", "GET", f"{ORDERS}/messages")


def errors_name_the_field(s: Served) -> None:
    for link, body, field in ((f"{LETTERS}/redrive", {"ids": ["0/1", None]}, "ids[1]"),
                              ("/v1/users/shop/tokens", {"from": [["10.0.0.0/8"]]}, "from[0]"),
                              (f"{BILLING}/seek", {}, "to")):
        detail = s.api.refused(400, "bad_argument", "POST", link, body=body)["detail"]
        must(f"the error names {field}", detail.startswith(f"`{field}` "), detail)
    detail = s.api.refused(400, "bad_argument", "PATCH", "/v1/users/shop", body={"limits": {"partitions": []}})["detail"]
    must("the error names the limit", detail.startswith("`limits.partitions` "), detail)


def empty_filters(s: Served) -> None:
    """An empty filter, as from an unset variable, must not widen a selection."""
    publish(s.waybill, "orders", [{"key": "k", "body": "text"}])
    bury(s.api, BILLING, ["declined"])
    before = dead_in(s.api, BILLING)
    purge = ("dlq", "purge", "orders", "--group", "billing", "--why", "nack", "--yes")
    for option in "--reason", "--key":
        status, said = s.waybill.try_call(*purge, option, "")
        must(f"an empty {option} is refused beside another filter", status == 2 and f"{option}: must not be empty" in said, said)
    same("nothing is purged", dead_in(s.api, BILLING), before)


def empty_limits(s: Served) -> None:
    s.api.call("PATCH", "/v1/users/shop", body={"limits": {"connections": 9}})
    nothing: Any
    for nothing in ({}, [], None):
        same("the limits stay", s.api.call("PATCH", "/v1/users/shop", body={"limits": nothing})["limits"], {"connections": 9})


def bounds_agree(s: Served) -> None:
    """The document's bounds are those that HTTP and the command line enforce, and that the help shows."""
    for method, link, command in (("PUT", "/v1/topics/new", "topic create new"), ("PATCH", BILLING, "group set orders billing"),
                                  ("POST", f"{LETTERS}/redrive", "dlq redrive orders --group billing --all")):
        operation = s.api.description.operation(method, link)
        assert operation
        fields = operation["requestBody"]["content"]["application/json"]["schema"]["properties"]
        bounded = {name: each for name, each in fields.items() if "maximum" in each}
        must(f"{link} has bounded fields", bounded)
        shown = in_one_line(s.waybill.call(*command.split(), "--help"))
        for name, field in bounded.items():
            bounds, option = f"{field['minimum']:,} to {field['maximum']:,}", "--" + name.replace("_", "-")
            must(f"the help shows {bounds} for {option}", bounds in shown.partition(f"{option} N ")[2], shown)
            for value in (field["minimum"] - 1, field["maximum"] + 1):
                detail = s.api.refused(400, "bad_argument", method, link, body={name: value})["detail"]
                status, said = s.waybill.try_call(*command.split(), f"{option}={value}")
                must(f"both refuse {name} {value}", status == 2 and bounds in detail and bounds in in_one_line(said),
                     (detail, said))


def main() -> None:
    with a_node(parse_bin(__doc__)) as s:
        s.api.call("PUT", ORDERS, body={"partitions": 1})
        for group in ("billing", "shipping"):
            s.waybill.call("group", "set", "orders", group)
        publish(s.waybill, "orders", [{"key": "k", "body": str(i)} for i in range(20)])
        for test in (max_and_most, pattern_and_shape, duration_and_span, permanent_and_for_good, certificates,
                     monitor_and_look, errors_name_the_field, empty_filters, empty_limits, bounds_agree):
            test(s)
            say(f"ok: {test.__name__}")


if __name__ == "__main__":
    main()
