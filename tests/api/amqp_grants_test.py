#!/usr/bin/python3
"""`check_grants` names a missing grant exactly if the change is refused.

Example: tests/api/amqp_grants_test.py --bin build/release/apps
"""
import itertools
import pathlib
from typing import Any

from nodes import Api, a_node, parse_bin
from support.checks import must, say

EXCHANGE, QUEUE = "in:events", "in:jobs"  # grants name these by a hash
BINDINGS = [{"source": EXCHANGE, "destination": name, "destination_type": kind}
            for name, kind in ((QUEUE, "queue"), ("out", "exchange"), ("orders", "topic"))]


def declare(owner: Api, host: dict[str, str]) -> None:
    for link in f"exchanges/{EXCHANGE}", "exchanges/out", f"queues/{QUEUE}":
        owner.call("PUT", f"/v1/amqp/{link}", host)
    for each in BINDINGS:
        owner.call("POST", "/v1/amqp/bind", host, each)


def compare(user: Api, host: dict[str, str], grants: list[str]) -> None:
    def listed(kind: str, **query: str) -> list[Any]:
        return user.items(f"/v1/amqp/{kind}", check_grants=True, **query)

    def is_allowed(method: str, link: str, body: Any = None, **query: str) -> bool:
        answer = user.ask(method, f"/v1/amqp/{link}", host | query, body)
        must(f"{method} {link} is made or forbidden", answer.status in (200, 403), answer.body)
        return answer.status == 200

    def agree(row: dict[str, Any], field: str, allowed: bool) -> None:
        must(f"{field} says what happens", (field not in row) == allowed, (grants, row))

    vhost, = [each for each in listed("vhosts") if each["vhost"] == host["vhost"]]
    bindings = listed("bindings", **host)
    must("all bindings are listed", len(bindings) == len(BINDINGS), bindings)
    must("a queue has the same rows", user.get(f"/v1/amqp/queues/{QUEUE}", check_grants=True, **host)["bindings"]
         == [each for each in bindings if each["destination"] == QUEUE])
    policy = {"pattern": "^none$", "definition": {"max-length": 1}}
    agree(vhost, "missing_for_policies", is_allowed("PUT", "policies/none", policy))
    agree(vhost, "missing_to_declare", is_allowed("PUT", "exchanges/in:new"))
    if any([is_allowed("POST", "bind", each) for each in BINDINGS]):
        agree(vhost, "missing_to_bind", True)
    elif len(grants) < 3:
        agree(vhost, "missing_to_bind", False)
    for row in bindings:
        agree(row, "missing_to_delete", is_allowed("POST", "unbind", {name: row[name] for name in BINDINGS[0]}))
    for row in listed("exchanges", **host):
        if row["name"] in (EXCHANGE, "out", "in:new"):
            agree(row, "missing_to_delete", is_allowed("DELETE", f"exchanges/{row['name']}", confirm=row["name"]))


def main(binaries: pathlib.Path) -> None:
    with a_node(binaries) as s:
        s.api.call("PUT", "/v1/amqp/vhosts/shop")
        numbers = itertools.count()
        for vhost, prefix in ("/", ""), ("shop", "waybill.vhost.shop."):
            s.api.call("PUT", f"/v1/topics/{prefix}orders")
            cases: list[list[str]] = [[], ["manage *"], ["publish *"], ["consume */*"], ["manage *", "publish *"],
                                      ["consume */*", "publish *"], ["manage amqp.in_*", "publish amqp.in_jobs.*"],
                                      ["consume amqp.in_events.*/any", "publish orders"]]
            for texts in cases:
                grants = ["monitor *"] + [each.replace(" ", " " + prefix) for each in texts]
                declare(s.api, {"vhost": vhost})
                s.api.ask("DELETE", "/v1/amqp/exchanges/in:new", {"vhost": vhost, "confirm": "in:new"})
                made = s.api.call("PUT", f"/v1/users/user-{next(numbers)}", body={"grant": grants, "token": True})
                compare(s.api.with_token(made["token"]), {"vhost": vhost}, grants)
            say(f"the grants of {vhost} are foretold")


if __name__ == "__main__":
    main(parse_bin(__doc__))
