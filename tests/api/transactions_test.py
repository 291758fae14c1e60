#!/usr/bin/python3
"""Transactional messages over HTTP: only committed ones are delivered, and the first decision wins."""
from typing import Any

from commands import job_lines, same
from nodes import Served, a_node, parse_bin
from support.checks import must, say, until
from topic import Topic


def prepared(*ids: str) -> list[dict[str, Any]]:
    return [{"key": each, "body": each, "prepare": f"shop/{each}"} for each in ids]


def decide(t: Topic, how: str, *receipts: str) -> Any:
    return t.api.call("POST", f"{t.link}/transactions/{how}", body={"receipts": receipts})


def undecided(t: Topic, **query: Any) -> list[str]:
    return sorted(each["id"] for each in t.api.items(f"{t.link}/transactions", **query))


def only_committed_messages_are_delivered(s: Served) -> None:
    t = Topic(s.api, "orders", 3)
    t.set_group("billing")
    a, b, c, d = t.publish(*prepared("a", "b", "c", "d/1"))
    t.publish({"key": "a", "body": "plain"})
    same("undecided messages hold up no other", t.consume("billing", 1), ["plain"])
    same("each receipt has its own id", {each["receipt"]: each["id"] for each in s.api.items(f"{t.link}/transactions")},
         {a: "a", b: "b", c: "c", d: "d/1"})
    same("commits", decide(t, "commit", a, d)["committed"], 2)
    same("a rollback", decide(t, "rollback", b)["rolled_back"], 1)
    s.node.stop()
    s.start_again()
    for group, bodies in (("billing", ["a", "d/1"]), ("later", ["a", "d/1", "plain"])):
        same(f"what {group} gets", t.consume(group, len(bodies)), bodies)
    same("what is left", undecided(t), ["c"])
    same("browsing", {each["body"]: each.get("transaction") for each in s.api.items(f"{t.link}/messages")},
         {"a": None, "b": "rolled-back", "c": "undecided", "d/1": None, "plain": None})
    verdicts = s.api.call("POST", "/v1/verify", body={"receipts": [b, c]})["items"]
    same("verify", [each["transaction"] for each in verdicts], ["rolled-back", "undecided"])
    must("the trace", {"prepared", "rolled-back"} <= set(t.steps(b)), t.steps(b))
    until("the group's row", lambda: [t.row("billing").get(each) for each in ("ready", "undecided", "rolled_back")] == [0, 1, 1])
    same("the topic's row", s.api.items("/v1/topics", match="orders")[0]["undecided"], 1)
    totals = [each["transactions"] for each in job_lines(s.api, "/v1/audits", query={"topic": "orders"})[:-1]]
    same("the audit", {name: sum(each[name] for each in totals) for name in totals[0]},
         {"prepared": 4, "undecided": 1, "committed": 2, "rolled_back": 1, "expired": 0})


def the_first_decision_wins(s: Served) -> None:
    t = Topic(s.api, "conflicts")
    a, b, c = t.publish(*prepared("a", "b", "c"))
    for _ in range(2):
        decide(t, "rollback", a)
    elsewhere = Topic(s.api, "elsewhere")
    other, = elsewhere.publish(*prepared("other"))
    altered = c[:-1] + ("0" if c[-1] != "0" else "1")
    problem = s.api.refused(409, "already_decided", "POST", f"{t.link}/transactions/commit",
                            body={"receipts": [a, b, "nonsense", other, altered]})
    same("each has its result", [each["outcome"] for each in problem["items"]], ["failed", "committed"] + ["failed"] * 3)
    s.api.refused(409, "already_decided", "POST", f"{t.link}/transactions/rollback", body={"receipts": [b]})
    same("wrong receipts decide nothing", (undecided(t), undecided(elsewhere)), (["c"], ["other"]))
    same("what is delivered", t.consume("billing", 1), ["b"])


def a_retry_prepares_once(s: Served) -> None:
    t = Topic(s.api, "retries", 2)
    link, key = f"{t.link}/messages", {"Idempotency-Key": "k"}
    first = s.api.call("POST", link, {"prepare": "shop/1"}, "text", key)
    again = s.api.call("POST", link, {"as": "json"}, [{"body": "text", "prepare": "shop/1"}], key)
    same("the same request, written in another way", again, first | {"repeated": True})
    for query in ("?prepare=shop/2", "?prepare=till/1", "?prepare=shop/1&tag=paid", ""):
        s.api.refused(422, "number_reused", "POST", link + query, None, "text", key)
    numbered = {"producer": "till", "number": 1}
    same("a numbered retry", t.publish(*prepared("n"), **numbered), t.publish(*prepared("n"), **numbered))
    s.api.refused(422, "number_reused", "POST", link, numbered | {"key": "n", "prepare": "shop/m"}, "n")
    same("each is prepared once", undecided(t), ["1", "n"])


def the_list_has_pages_and_conditions(s: Served) -> None:
    t = Topic(s.api, "lists", 3)
    ids = [f"{n:02}" for n in range(20)]
    t.publish(*prepared(*ids), {"body": "from the query"}, prepare="till/last")
    same("all pages", undecided(t, limit=3), [*ids, "last"])
    same("by group", undecided(t, group="till", limit=1), ["last"])
    same("by age", undecided(t, older="1h"), [])
    same("by partition", sorted(each for n in range(3) for each in undecided(t, partition=n, limit=2)), [*ids, "last"])
    same("as lines", len(s.api.ask("GET", f"{t.link}/transactions", {"format": "ndjson", "limit": 4}).body.splitlines()), 21)


def transactions_belong_to_their_user(s: Served) -> None:
    t = Topic(s.api, "shared")

    def as_user(name: str, *grants: str) -> Topic:
        token = s.api.call("PUT", f"/v1/users/{name}", body={"grant": grants, "token": True})["token"]
        return t.used_by(s.api.with_token(token))

    anna, ben = as_user("anna", "publish shared"), as_user("ben", "publish shared")
    admin, reader = as_user("admin", "publish shared", "manage shared"), as_user("reader", "consume shared/*")
    receipt, = anna.publish(*prepared("anna's"))
    ben.publish(*prepared("ben's"))
    same("who sees what", [undecided(each) for each in (anna, ben, admin)], [["anna's"], ["ben's"], ["anna's", "ben's"]])
    reader.api.refused(403, "not_allowed", "GET", f"{t.link}/transactions")
    for each in (ben, reader):
        each.api.refused(403, "not_allowed", "POST", f"{t.link}/transactions/rollback", body={"receipts": [receipt]})
    decide(admin, "commit", receipt)
    same("what is delivered", t.consume("billing", 1), ["anna's"])


def bad_requests_store_nothing(s: Served) -> None:
    t = Topic(s.api, "refusals")
    plain, in_json = {"body": "plain"}, {"as": "json"}
    cases: list[tuple[str, str, Any, Any, str]] = [
        ("POST", "messages", {"prepare": "shop"}, "text", "GROUP/ID"),
        ("POST", "messages", {"prepare": ""}, "text", "GROUP/ID"),
        ("POST", "messages", {"prepare": "shop/" + "x" * 129}, "text", "128 bytes"),
        ("POST", "messages", {"prepare": "shop/1", "delay": "1m"}, "text", "cannot have a delay"),
        ("POST", "messages", in_json, [*prepared("a"), plain], "message 2 lacks `prepare`"),
        ("POST", "messages", in_json, [plain, *prepared("a")], "message 2 has `prepare`"),
        ("POST", "messages", in_json, [plain | {"prepare": None}], "message 1"),
        ("POST", "transactions/commit", None, {"receipts": []}, "is empty"),
        ("POST", "transactions/commit", None, {"receipts": ["x"] * 1001}, "at most 1,000"),
        ("GET", "transactions", {"after": "3"}, None, "`after`")]
    for method, path, query, body, words in cases:
        detail = s.api.refused(400, "bad_argument", method, f"{t.link}/{path}", query, body)["detail"]
        must(f"the refusal says {words}", words in detail, detail)
    same("nothing is stored", s.api.items(f"{t.link}/messages"), [])
    s.api.refused(404, "unknown_topic", "GET", "/v1/topics/unknown/transactions")


def main() -> None:
    with a_node(parse_bin(__doc__)) as s:
        for test in (only_committed_messages_are_delivered, the_first_decision_wins, a_retry_prepares_once,
                     the_list_has_pages_and_conditions, transactions_belong_to_their_user, bad_requests_store_nothing):
            test(s)
            say(f"ok: {test.__name__}")
        must("the books balance", s.waybill.audit()[0] == 0)


if __name__ == "__main__":
    main()
