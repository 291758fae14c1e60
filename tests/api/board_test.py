#!/usr/bin/python3
"""The lists that a console refreshes, on one node: their figures, order, pages and grants.

Example: tests/api/board_test.py --bin build/release/apps
"""
import json
import pathlib
from typing import Any

from nodes import Api, Served, a_node, parse_bin
from board import LISTS, extends, bury, equals_the_command_line, shapes
from support.checks import must, say, until

FULL = "mailbox ‹id› is full"
MARKUP = "=cmd|<b>x</b>"
BILLING = "/v1/topics/orders/groups/billing"


def names(api: Api, link: str, **query: Any) -> list[str]:
    return [each["topic"] + ("/" + each["group"] if "group" in each else "") for each in api.items(link, limit=1, **query)]


def an_empty_node_has_empty_lists(s: Served) -> None:
    for link in LISTS:
        page = s.api.get(link)
        must(f"{link} is whole", (page["as_of"], page["missing"]) == (None, []), page)
    must("there is no topic", s.api.get("/v1/topics")["total"] == 0)
    s.waybill.call("topic", "create", "quiet", "--keep", "1h")
    must("a new topic is found at once", s.api.get("/v1/partitions", topic="quiet")["total"] == 1)


def the_lists_are_those_of_the_command_line(s: Served) -> None:
    s.waybill.call("topic", "create", "orders", "--partitions", "3")
    s.waybill.call("topic", "create", "mails", "--partitions", "2")
    for topic, group in (("orders", "billing"), ("orders", "archive"), ("mails", "mailer")):
        s.waybill.call("group", "set", topic, group)
    s.waybill.call("publish", "orders", lines=range(30))
    until("messages come in", lambda: s.api.get("/v1/groups", topic="orders")["items"][0]["in_per_s"] > 0)
    s.waybill.call("consume", "orders", "--group", "archive", "--max", "30")
    until("messages go out", lambda: s.api.get("/v1/groups", group="archive")["items"][0]["out_per_s"] > 0)
    bury(s.waybill, "mails", "mailer", [f"mailbox {number} is full" for number in range(24)] + [MARKUP])
    equals_the_command_line(s.api, s.waybill)


def lists_are_sorted_filtered_and_paged(s: Served) -> None:
    cases: tuple[tuple[str, dict[str, str], list[str]], ...] = (
        ("/v1/topics", {"sort": "waiting"}, ["orders", "mails", "quiet"]),
        ("/v1/topics", {"sort": "worst"}, ["orders", "mails", "quiet"]),
        ("/v1/topics", {"sort": "dead", "match": "*s"}, ["mails", "orders"]),
        ("/v1/topics", {"match": "uie"}, ["quiet"]),
        ("/v1/groups", {"sort": "name"}, ["mails/mailer", "orders/archive", "orders/billing"]),
        ("/v1/groups", {"match": "bill"}, ["orders/billing"]),
        ("/v1/dead-letters", {}, ["mails/mailer"]))
    for link, query, expected in cases:
        must(f"{link} {query} is {expected}", names(s.api, link, **query) == expected, names(s.api, link, **query))
    s.api.refused(400, "bad_argument", "GET", "/v1/topics", {"sort": "size"})
    s.api.refused(400, "bad_argument", "GET", "/v1/topics", {"after": "orders"})
    s.api.refused(400, "bad_argument", "GET", BILLING + "/series", {"span": "72h"})
    s.api.refused(404, "unknown_topic", "GET", "/v1/partitions", {"topic": "order"})
    s.api.refused(404, "unknown_group", "GET", "/v1/topics/orders/groups/biling/series")


def a_group_has_a_series(s: Served) -> None:
    for span, step in (("1h", 10), ("24h", 300)):
        page = until("the series ends with the present", lambda: (found := s.api.get(BILLING + "/series", span=span))["items"]
                     and found["items"][-1]["ready"] == 30 and found)
        must("it is whole", (page["step_s"], page["kept"], page["items"][-1]["whole"]) == (step, True, True), page)


def topics_and_nodes_have_series_and_sizes(s: Served) -> None:
    node, = s.api.items("/v1/nodes")
    must("a node has its memory", node["usage"]["memory_bytes"] > 1 << 20, node)
    for link in ("/v1/topics/orders/series", f"/v1/nodes/{node['node']}/series", "/v1/series"):
        for duration, step in (("10m", 10), ("48h", 300)):
            until(f"{link} ends with the present",
                  lambda: [(each["ready"], each["whole"]) for each in s.api.items(link, duration=duration)[-1:]] == [(30, True)])
            must(f"{link} has its step", s.api.get(link, duration=duration)["step_s"] == step)
        until(f"{link} has the traffic", lambda: any(each["in_per_s"] > 0 for each in s.api.items(link)))
        s.api.refused(400, "bad_argument", "GET", link, {"duration": "72h"})
    until("a node's series has its CPU and memory",
          lambda: any(each["cpu_percent"] > 0 and each["memory_bytes"] > 1 << 20 for each in s.api.items("/v1/series")))
    must("a topic without groups has a series", s.api.items("/v1/topics/quiet/series"))
    s.api.refused(404, "not_found", "GET", "/v1/nodes/none/series")
    s.api.refused(404, "unknown_topic", "GET", "/v1/topics/none/series")

    s.waybill.call("publish", "quiet", "--body", "x" * 20_000)
    until("a topic has its bytes", lambda: 20_000 < s.api.items("/v1/topics", match="quiet")[0]["held_bytes"] < 21_000)
    must("topics are sorted by size", (names(s.api, "/v1/topics", sort="bytes")[0], names(s.api, "/v1/topics", sort="partitions"))
         == ("quiet", ["orders", "mails", "quiet"]))
    must("CSV has whole bodies", b"x" * 20_000 in s.api.ask("GET", "/v1/topics/quiet/messages", {"format": "csv"}).body)


def dead_letters_are_counted_without_a_look(s: Served) -> None:
    def growing() -> list[Any]:
        return [each for each in s.api.items("/v1/alarms") if each["alarm"] == "dead-letters-growing"]

    until("the alarm stands", growing)
    until("the dead letters are counted", lambda: shapes(s.api, "mails", "mailer") == {FULL: 24, MARKUP: 1})
    table = s.api.ask("GET", "/v1/topics/mails/groups/mailer/dead-letters/reasons", {"format": "csv"}).body.decode()
    must("a reason is no formula", "'" + MARKUP in table, table)
    bury(s.waybill, "mails", "mailer", ["mailbox anna@example.org is full"])
    until("a new one is counted", lambda: shapes(s.api, "mails", "mailer") == {FULL: 25, MARKUP: 1})
    printed = [json.loads(line) for line in s.waybill.try_call("alarms", "--json")[1].splitlines()]
    must("counting was no look", any(extends(item, each) for item in growing() for each in printed), printed)

    s.waybill.call("dlq", "purge", "mails", "--group", "mailer", "--reason", "mailbox", "--yes")
    until("those that went are not counted", lambda: shapes(s.api, "mails", "mailer") == {MARKUP: 1})
    until("the alarm is over", lambda: not growing())
    changes = [each["raised"] for each in s.api.items("/v1/alarms/changes", limit=1) if each["alarm"] == "dead-letters-growing"]
    must("its changes are listed, the newest first", not changes[0] and changes[-1], changes)


def the_last_audit_is_kept(s: Served) -> None:
    must("nothing is checked yet", s.api.get("/v1/books")["sum"]["unchecked"] == 6)
    printed = [each for each in s.waybill.objects("audit", "orders") if "topic" in each]
    until("the audit is on the board", lambda: s.api.get("/v1/books")["sum"]["balance"] == 3)
    items = s.api.items("/v1/books")
    must("the unchecked come first", [each["verdict"] for each in items] == ["unchecked"] * 3 + ["balance"] * 3, items)
    terms = ("topic", "partition", "node", "confirmed", "live", "dropped", "entries", "at", "faults", "groups")
    must("the equations are those of `waybill audit`",
         [[each[term] for term in terms] for each in items[3:]] == [[each[term] for term in terms] for each in printed], items)


def the_overview_sums_it_up(s: Served) -> None:
    until("the flow has the messages", lambda: any(each["in_per_s"] > 0 for each in s.api.get("/v1/overview")["flow"]))
    seen = s.api.get("/v1/overview")
    counts = [seen[each] for each in ("topics", "partitions", "offline", "groups", "dead_letters")]
    must("it counts", counts == [3, 6, 0, 3, 1], seen)
    must("billing falls behind", [(each["group"], each["ready"], each["empty_in_s"]) for each in seen["behind"]]
         == [("billing", 30, None)], seen)
    must("confirms have their time", any(each["confirm_p99_ms"] for each in seen["flow"]), seen)
    node, = seen["nodes"]
    must("the node tells of itself", node["http_address"] == s.api.address and node["version"] in s.waybill.call("--version")
         and 0 < node["disk"]["free_bytes"] <= node["disk"]["bytes"], node)
    must("it says what /health/can-stop says",
         not node["can_stop"] and node["can_stop_says"].encode() == s.api.unchecked("GET", "/health/can-stop").body, node)
    frames = s.api.frames("groups?topic=orders&group=billing")
    next(frames)
    s.waybill.call("publish", "orders", "--body", "one more")
    must("a group can be watched", any(page["items"][0]["ready"] == 31 for frame in frames for page in frame["changed"].values()))


def a_user_sees_what_its_grants_allow(s: Served) -> None:
    token = s.waybill.call("user", "add", "crm", "--consume", "orders/billing", "--publish", "quiet", "--token").strip()
    crm = s.api.with_token(token)
    for link in LISTS:
        if link.startswith(("/v1/alarms", "/v1/nodes")):
            crm.refused(403, "not_allowed", "GET", link)
        else:
            told = json.dumps(crm.get(link))
            must(f"{link} hides other topics and groups", "mail" not in told and "archive" not in told, told)
    must("it has its own", (names(crm, "/v1/topics"), names(crm, "/v1/groups")) == (["orders", "quiet"], ["orders/billing"]))
    seen = crm.get("/v1/overview")
    must("sums are of what it sees", [seen[each] for each in ("groups", "dead_letters", "alarms", "nodes", "flow")]
         == [1, 0, None, None, None] and crm.get("/v1/books")["total"] == 0, seen)
    crm.get(BILLING + "/series")
    for link in ("/v1/topics/orders/groups/archive/series", "/v1/topics/mails/groups/mailer/dead-letters/reasons",
                 "/v1/partitions?topic=mails", "/v1/partitions?topic=none", "/v1/books?topic=orders",
                 "/v1/topics/orders/series", "/v1/series"):
        crm.refused(403, "not_allowed", "GET", link)


def main(binaries: pathlib.Path) -> None:
    with a_node(binaries) as s:
        for case in (an_empty_node_has_empty_lists, the_lists_are_those_of_the_command_line, lists_are_sorted_filtered_and_paged,
                     a_group_has_a_series, topics_and_nodes_have_series_and_sizes, dead_letters_are_counted_without_a_look,
                     the_last_audit_is_kept, the_overview_sums_it_up, a_user_sees_what_its_grants_allow):
            case(s)
            say(case.__name__.replace("_", " "))


if __name__ == "__main__":
    main(parse_bin(__doc__))
