#!/usr/bin/python3
"""POST /v1/transactions publishes and acknowledges all or nothing, and is safe to repeat with an Idempotency-Key."""
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from commands import same
from nodes import Api, Served, a_node, parse_bin
from support.checks import must, say
from topic import Topic

LINK = "/v1/transactions"


def leased(t: Topic, count: int) -> dict[str, Any]:
    """@returns an item of `acks`, for so many new messages"""
    t.set_group("stage", delay="1ms")
    t.publish(*({"key": str(number), "body": "input"} for number in range(count)))
    leases: list[str] = []
    while len(leases) < count:
        leases += [each["lease"] for each in t.take("stage", wait="20s", max=4)["messages"]]
    return {"topic": t.name, "group": "stage", "leases": leases}


def to(*topics: Topic) -> list[dict[str, Any]]:
    return [{"topic": each.name, "body": str(number)} for number, each in enumerate(topics)]


def rolled_back(api: Api, status: int, code: str, body: Any, headers: dict[str, str] | None = None) -> Any:
    problem = api.refused(status, code, "POST", LINK, body=body, headers=headers)
    same("what the problem says", (problem["outcome"], problem["effect"]), ("rolled-back", "not_applied"))
    return problem


def a_repeat_gets_the_same_receipts(s: Served) -> None:
    orders, returns, invoices, parcels = (Topic(s.api, name, 3) for name in ("orders", "returns", "invoices", "parcels"))
    messages, key = to(invoices, parcels, invoices, parcels, invoices), {"Idempotency-Key": "first"}
    messages[2] |= {"key": "k", "tag": "paid"}
    messages[3] |= {"partition": 2}
    body = {"messages": messages, "acks": [leased(orders, 10), leased(returns, 1)]}
    with ThreadPoolExecutor() as pool:
        answers = list(pool.map(lambda _: s.api.call("POST", LINK, body=body, headers=key), range(3)))
    same("one of concurrent repeats commits", sorted(each["repeated"] for each in answers), [False, True, True])
    s.node.kill()
    s.start_again()
    again = s.api.call("POST", LINK, body=body, headers=key)
    same("all get one answer", [each | {"repeated": True} for each in answers], [again] * 3)
    stored = {each["id"]: each["body"] for t in (invoices, parcels) for each in s.api.items(f"{t.link}/messages")}
    same("each receipt names its message", [stored[each.partition("@")[0]] for each in again["receipts"]], list("01234"))
    must("a message may name its partition", again["receipts"][3].startswith("parcels/2/"))
    for other in {"messages": messages}, body | {"messages": [messages[0] | {"topic": "parcels"}, *messages[1:]]}:
        rolled_back(s.api, 422, "number_reused", other, key)
    rolled_back(s.api, 409, "lease_lost", body)
    same("the outputs", (invoices.consume("reader", 3), parcels.consume("reader", 2)), (list("024"), list("13")))
    same("the acks", (orders.count("stage", "acked"), returns.count("stage", "acked")), (10, 1))
    s.node.waybill.call("topic", "delete", "parcels", "--yes")
    problem = s.api.refused(404, "unknown_topic", "POST", LINK, body=body, headers=key)
    same("a repeat that cannot ask is no rollback", (problem.get("outcome"), problem["effect"]), (None, "unknown"))


def one_lost_lease_rolls_all_back(s: Served) -> None:
    source, target = Topic(s.api, "contested"), Topic(s.api, "unreached")
    acks = leased(source, 3)
    s.api.call("POST", f"{source.link}/groups/stage/ack", body=acks["leases"][:1])
    must("the others are used", rolled_back(s.api, 409, "lease_lost", {"messages": to(target), "acks": [acks]})["leases_used"])
    rolled_back(s.api, 409, "lease_lost", {"acks": [acks | {"leases": ["7" + acks["leases"][0][1:]]}]})
    source.consume("stage", 2)
    target.consume("reader", 0)


def a_full_queue_rolls_all_back(s: Served) -> None:
    source, wide, narrow = (Topic(s.api, name) for name in ("waiting", "wide", "narrow"))
    narrow.set_group("reader", max_length=1, overflow="refuse")
    narrow.publish({"body": "first"})
    body, key = {"messages": to(wide, narrow), "acks": [leased(source, 1)]}, {"Idempotency-Key": "full"}
    must("the lease goes on", not rolled_back(s.api, 429, "queue_full", body, key)["leases_used"])
    wide.consume("reader", 0)
    narrow.consume("reader", 1)
    same("a repeat with room", s.api.call("POST", LINK, body=body, headers=key)["outcome"], "committed")
    wide.consume("reader", 1)


def each_part_needs_its_grant(s: Served) -> None:
    source, target = Topic(s.api, "guarded"), Topic(s.api, "shared")

    def as_user(name: str, *grants: str) -> Api:
        return s.api.with_token(s.api.call("PUT", f"/v1/users/{name}", body={"grant": grants, "token": True})["token"])

    writer, reader = as_user("writer", "publish shared"), as_user("reader", "consume guarded/*")
    both = as_user("both", "publish shared", "consume guarded/stage")
    body, key = {"messages": to(target), "acks": [leased(source, 1)]}, {"Idempotency-Key": "each user's own"}
    for user, grant in (writer, "consume guarded"), (reader, "publish shared"):
        must("the refusal names the grant", grant in rolled_back(user, 403, "not_allowed", body)["detail"])
    writer.call("POST", LINK, body={"messages": to(target)}, headers=key)
    both.call("POST", LINK, body=body, headers=key)
    target.consume("reader", 2)


def bad_requests_store_nothing(s: Served) -> None:
    t = Topic(s.api, "refusals")
    good, acks = to(t)[0], {"topic": t.name, "group": "stage"}
    cases: list[tuple[Any, str]] = [
        ("", "JSON"), ("{}", "empty"), ([good], "must be"), ({"messages": [good], "ack": []}, "other fields"),
        ({"messages": good}, "list"), ({"messages": [good, {"body": "x"}]}, "topic"), ({"messages": [3]}, "topic"),
        ({"messages": [good | {"prepare": "shop/1"}]}, "prepare"), ({"acks": [acks]}, "leases"), ({"acks": [3]}, "object"),
        ({"messages": [good], "acks": [acks | {"leases": []}]}, "empty"), ({"acks": [acks | {"leases": ["x"]}]}, "not a lease"),
        ({"acks": [acks | {"leases": [str(number)]} for number in range(1001)]}, "at most")]
    for body, words in cases:
        detail = rolled_back(s.api, 400, "bad_argument", body)["detail"]
        must(f"the refusal says {words}", words in detail, detail)
    rolled_back(s.api, 404, "unknown_topic", {"messages": [good, good | {"topic": "missing"}]})
    rolled_back(s.api, 404, "unknown_partition", {"messages": [good, good | {"partition": 1}]})
    rolled_back(s.api, 413, "batch_too_large", {"messages": [good] * 10_001})
    rolled_back(s.api, 404, "unknown_topic", {"messages": [good | {"topic": f"t{number}"} for number in range(1001)]})
    same("nothing is stored", s.api.items(f"{t.link}/messages"), [])


def main() -> None:
    with a_node(parse_bin(__doc__)) as s:
        for test in (a_repeat_gets_the_same_receipts, one_lost_lease_rolls_all_back, a_full_queue_rolls_all_back,
                     each_part_needs_its_grant, bad_requests_store_nothing):
            test(s)
            must("the books balance", s.waybill.audit()[0] == 0)
            say(f"ok: {test.__name__}")


if __name__ == "__main__":
    main()
