#!/usr/bin/python3
"""Tags, filters and broadcast over HTTP: a group gets what matches, and the rest is counted."""
from typing import Any

from commands import same
from nodes import Served, a_node, parse_bin
from support.checks import must, say, until
from topic import Topic

LARGE = "region = 'eu' AND amount > 100"


def order(body: str, **headers: str) -> dict[str, Any]:
    return {"key": body, "body": body, "headers": headers}


def a_group_gets_its_tags_and_counts_the_rest(s: Served) -> None:
    t = Topic(s.api, "tags")
    receipts = t.publish({"body": "a"}, {"body": "b", "tag": "free"}, order("c", tag="it's"), tag="paid")
    t.publish({"body": "d"})
    trial = s.api.get(f"{t.link}/groups/shipping/filter-trial", tag="paid,it's")
    same("a trial creates no group", s.api.items(f"{t.link}/groups"), [])
    answer = t.set_group("shipping", tag=["paid", "it's"])
    same("setting the filter tries it too", answer["trial"], trial)
    same("tags become an expression", answer["policy"]["filter"], "TAGS IN ('paid', 'it''s')")
    same("the trial", [answer["trial"][each] for each in ("tried", "matched", "unwanted")], [4, 2, 2])
    same("a message's own tag counts, or else the query's", t.consume("shipping", 2), ["a", "c"])
    until("the list counts the others", lambda: [t.row("shipping").get(each) for each in ("filtered", "ready")] == [2, 0])
    must("the trace tells", "filtered" in t.steps(receipts[1]), t.steps(receipts[1]))
    same("another setting keeps the filter", t.set_group("shipping", attempts=3)["policy"]["filter"], answer["policy"]["filter"])
    same("an empty filter removes it", t.set_group("shipping", filter="")["policy"]["filter"], "")
    t.publish({"body": "e", "tag": "free"})
    same("filtered messages stay settled", t.consume("shipping", 1), ["e"])


def a_take_creates_its_filter_and_never_replaces_one(s: Served) -> None:
    t = Topic(s.api, "takes", 3)
    t.publish(order("a", region="eu", amount="120"), order("b", region="eu", amount="99.5"), order("c", amount="500"),
              order("d", region="eu", amount="much"))
    same("what matches", t.consume("audit", 1, filter=LARGE), ["a"])
    until("an unreadable header makes a dead letter", lambda: t.count("audit", "dead") == 1)
    letter = s.api.items(f"{t.link}/groups/audit/dead-letters", why="filter")[0]
    must("it names the header", letter["key"] == "d" and "amount" in letter["reason"], letter)
    t.set_group("all")
    for group in ("audit", "all"):
        detail = s.api.refused(400, "bad_argument", "POST", f"{t.link}/groups/{group}/take", {"tag": "paid"})["detail"]
        must("the refusal says how to change the filter", "group set" in detail, detail)
    t.publish(order("e", region="us", amount="120"), order("f", region="eu", amount="120"))
    same("a take without a filter has the group's", t.consume("audit", 1), ["f"])


def browsing_pages_through_the_matches(s: Served) -> None:
    t = Topic(s.api, "browsed", 3)
    t.publish(*(order(str(n), region="eu", amount=str(n)) for n in range(95, 110)), order("bad", region="eu", amount="much"))
    for start in ("newest", "earliest"):
        found = s.api.items(f"{t.link}/messages", filter=LARGE, limit=2, **{"from": start})
        same("each match once", sorted(each["body"] for each in found), [*map(str, range(101, 110)), "bad"])
        same("what cannot be evaluated is marked", [each["body"] for each in found if "filter_error" in each], ["bad"])
    page = s.api.get(f"{t.link}/messages", filter=LARGE, text="105")
    same("it combines with a search", ([each["body"] for each in page["items"]], page["looked_at"]), (["105"], 16))


def every_instance_gets_every_message(s: Served) -> None:
    t = Topic(s.api, "prices", 2)
    t.publish(order("old"))
    token = s.api.call("PUT", "/v1/users/cache", body={"grant": ["consume prices/cache.*"], "token": True})["token"]
    instances = ("cache.web-1", "cache.web-2")
    for each in instances:
        first = s.api.with_token(token).call("POST", f"{t.link}/groups/{each}/take", {"broadcast": True})
        same("it starts at the end", first, {"messages": [], "created_in": [0, 1]})
    t.publish(*(order(body) for body in "abcd"))
    for each in instances:
        same("no gap is reported", t.take(each, broadcast=True, max=1, lease="1ms").get("created_in"), None)
        same("it gets all", t.consume(each, 4, broadcast=True), list("abcd"))
    same("it expires after an hour", s.api.get(f"{t.link}/groups/cache.web-1")["policy"]["expires_ms"], 3_600_000)
    t.set_group("cache.web-2", expires="1s")
    until("the idle group expires", lambda: [each["group"] for each in s.api.items(f"{t.link}/groups")] == ["cache.web-1"])
    same("the instance learns of its gap", t.take("cache.web-2", broadcast=True, expires="2h")["created_in"], [0, 1])
    same("its own expiry", s.api.get(f"{t.link}/groups/cache.web-2")["policy"]["expires_ms"], 7_200_000)


def bad_requests_change_nothing(s: Served) -> None:
    t = Topic(s.api, "refusals")
    wrong = {"filter": "amount > > 1"}
    cases: list[tuple[str, str, Any, Any, str]] = [
        ("PATCH", "groups/g", None, wrong, "column 10"),
        ("POST", "groups/g/take", wrong, None, "column 10"),
        ("GET", "messages", wrong, None, "column 10"),
        ("GET", "groups/g/filter-trial", wrong, None, "column 10"),
        ("GET", "groups/g/filter-trial", None, None, "nothing to try"),
        ("POST", "groups/g/take", {"filter": ""}, None, "is empty"),
        ("POST", "groups/g/take", {"filter": LARGE, "tag": "paid"}, None, "not both"),
        ("POST", "groups/g/take", {"broadcast": True}, None, "GROUP.INSTANCE"),
        ("POST", "groups/g/take", {"expires": "1h"}, None, "goes with `broadcast`"),
        ("POST", "messages", {"tag": "a,b"}, "text", "one tag"),
        ("POST", "messages", {"tag": "a", "header": "tag=b"}, "text", "only one"),
        ("POST", "messages", {"as": "json"}, [{"body": "a"}, order("b", tag="x") | {"tag": "y"}], "message 2")]
    for method, path, query, body, words in cases:
        detail = s.api.refused(400, "bad_argument", method, f"{t.link}/{path}", query, body)["detail"]
        must(f"the refusal says {words}", words in detail, detail)
    same("no group and no message", (s.api.items(f"{t.link}/groups"), s.api.items(f"{t.link}/messages")), ([], []))


def hidden_headers_cannot_be_probed(s: Served) -> None:
    s.node.stop()
    s.node.command.append("--http.bodies=false")
    s.start_again()
    for path in ("messages", "groups/g/filter-trial"):
        s.api.refused(403, "not_allowed", "GET", f"/v1/topics/browsed/{path}", {"filter": LARGE})
    must("there is no trial", "trial" not in s.api.call("PATCH", "/v1/topics/browsed/groups/g", body={"filter": LARGE}))


def main() -> None:
    with a_node(parse_bin(__doc__)) as s:
        for test in (a_group_gets_its_tags_and_counts_the_rest, a_take_creates_its_filter_and_never_replaces_one,
                     browsing_pages_through_the_matches, every_instance_gets_every_message, bad_requests_change_nothing,
                     hidden_headers_cannot_be_probed):
            test(s)
            say(f"ok: {test.__name__}")
        must("the books balance", s.waybill.audit()[0] == 0)


if __name__ == "__main__":
    main()
