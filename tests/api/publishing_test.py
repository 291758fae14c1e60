#!/usr/bin/python3
"""Publishing over HTTP at one node: the manual's lines, the kinds of bodies, keys and numbers, restarts, and users."""
import concurrent.futures
import json
import pathlib
import re
import subprocess
import time
from typing import Any, Optional

from nodes import Api, Served, a_node, parse_bin
from plain_publishes import NO_RESPONSE, PlainPublishes
from support.checks import must, say, until

MANUAL = pathlib.Path(__file__).resolve().parent.parent.parent / "docs" / "http.md"


def link(topic: str) -> str:
    return f"/v1/topics/{topic}/messages"


def send(api: Api, topic: str, body: Any, once: Optional[str] = None, **query: Any) -> Any:
    return api.call("POST", link(topic), query, body, {"Idempotency-Key": once} if once else None)


def in_log(served: Served, topic: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in served.waybill.call("export", topic).splitlines()]


def the_manual_works(served: Served) -> None:
    lines = re.findall(r"```sh\n(.*?)```", MANUAL.read_text(), re.S)[1].replace("127.0.0.1:7413", served.api.address)
    environment = served.waybill.environment
    path = f"{served.waybill.program.resolve().parent}:{environment['PATH']}"
    said = subprocess.run(["sh", "-ec", lines], cwd=served.work, env=environment | {"PATH": path, "no_proxy": "*"},
                          capture_output=True, text=True, timeout=60, check=True).stdout
    taken = json.loads((served.work / "taken.json").read_text())["messages"]
    must("the manual's message is taken", [(m["key"], m["body"]) for m in taken] == [("order-17", "two boxes")], taken)
    must("it has a receipt", f'{{"receipts":["{taken[0]["id"]}@' in said, said)
    must("and is acknowledged", f'{{"done":["{taken[0]["lease"]}"],"lost":[]}}' in said, said)


def bodies_arrive_as_they_were_sent(served: Served) -> None:
    api = served.api
    served.waybill.call("topic", "create", "kinds", "--partitions", "1")
    receipts = send(api, "kinds", b"\xff\x00\r\n", key="<b>", header=["a=b=c", "d="])["receipts"]
    for text in ("\ufeffa\r\n\r\nä".encode(), "a\n\nä\n".encode("utf-16")):
        receipts += send(api, "kinds", text, **{"as": "lines"})["receipts"]
    later = [{"body": "x", "deliver_at": "2999-01-01T00:00:00Z", "headers": {"h": "v"}}, {"key": "own", "body_base64": "eQ=="}]
    receipts += send(api, "kinds", later, key="usual", **{"as": "json"})["receipts"]
    found = in_log(served, "kinds")
    must("bytes are kept", (found[0]["body_base64"], found[0]["key"]) == ("/wANCg==", "<b>"), found[0])
    must("headers are kept", found[0]["headers"] == [{"name": "a", "value": "b=c"}, {"name": "d", "value": ""}], found[0])
    must("lines are read as they are saved", [m["body"] for m in found[1:7]] == ["a", "", "ä"] * 2, found)
    must("a message's own fields come before the query's", [m["key"] for m in found[7:]] == ["usual", "own"], found)
    must("times are kept", found[7]["deliver_at"].startswith("2999-01-01T00:00:00"), found[7])
    (served.work / "receipts").write_text("\n".join(receipts) + "\n")
    served.waybill.call("verify", "--file", served.work / "receipts")


def bad_requests_take_nothing(served: Served) -> None:
    served.waybill.call("topic", "create", "bad", "--partitions", "2")
    lines, as_json = {"as": "lines"}, {"as": "json"}
    cases: list[tuple[int, str, dict[str, Any], Any, str]] = [
        (400, "bad_argument", {"as": "csv"}, "x", "one, lines or json"),
        (400, "bad_argument", lines, "", "no message"),
        (400, "bad_argument", lines, "a\rb\r", "CR alone"),
        (400, "bad_argument", lines, "abc\ndef\n".encode("utf-16-le"), "UTF-16"),
        (400, "bad_argument", as_json, {"body": "x"}, "a list"),
        (400, "bad_argument", as_json, [{"body": "x"}, {"bdoy": "y"}], "message 2"),
        (400, "bad_argument", as_json, [{"body": 17}], "must be a string"),
        (400, "bad_argument", {"header": "nothing"}, "x", "NAME=VALUE"),
        (400, "bad_argument", {"deliver_at": "soon"}, "x", "2026-01-31"),
        (400, "bad_argument", {"delay": "1s", "deliver_at": "2999-01-01T00:00:00Z"}, "x", "set one"),
        (400, "bad_argument", {"delay": "1h", "ttl": "1s"}, "x", "message 1"),
        (400, "bad_argument", {"producer": "shop"}, "x", "give both"),
        (403, "not_allowed", {"producer": "waybill-http-request", "number": 1}, "x", "choose another"),
        (404, "unknown_partition", {"partition": 2}, "x", "0 to 1"),
        (413, "message_too_large", {}, "x" * (1 << 20) + "x", "net.message-bytes-max"),
        (413, "batch_too_large", lines, "x\n" * 10_001, "net.batch-messages-max"),
        (413, "batch_too_large", lines | {"key": "k" * 1_000}, "x\n" * 5_000, "net.batch-bytes-max")]
    for status, code, query, body, words in cases:
        told = served.api.refused(status, code, "POST", link("bad"), query, body)
        must(f"the refusal of {str(query)[:80]} says why", words in told["detail"] and told["outcome"] == "not-taken", told)
        must("it says that nothing was done, and what to do next",
             (told["effect"], told["remedy"]) == ("not_applied", "split" if code == "batch_too_large" else "give_up"), told)
    for key in ('""', "k" * 256):
        served.api.refused(400, "bad_argument", "POST", link("bad"), None, "x", {"Idempotency-Key": key})
    served.api.refused(404, "unknown_topic", "POST", link("nowhere"), None, "x")
    must("nothing was taken", in_log(served, "bad") == [])
    status, said = served.waybill.try_call("publish", "bad", "--producer", "waybill-http-request." + "0" * 32, lines=["x"])
    must("no client opens a request's name", status != 0 and "choose another" in said, said)


def repeats_get_the_first_receipts(served: Served) -> None:
    api = served.api
    served.waybill.call("topic", "create", "once", "--partitions", "4")
    spread = [{"key": f"k{i}", "body": str(i)} for i in range(8)] + [{"body": "without a key"}]
    requests: list[tuple[Any, Optional[str], dict[str, Any]]] = [
        ("plain", "a", {}), (spread, "b", {"as": "json"}), *[("placed", f"c{i}", {"partition": i}) for i in range(4)],
        (spread, None, {"as": "json", "producer": "shop", "number": 5}), ("next", None, {"producer": "shop", "number": 9})]

    def send_all() -> list[Any]:
        return [send(api, "once", body, key, **query) for body, key, query in requests]

    first = send_all()
    must("none is a repeat at first", not any(each["repeated"] for each in first), first)
    for end in (lambda: None, served.node.kill, served.node.stop):  # from memory, from the log, from a checkpoint
        end()
        if served.node.process.poll() is not None:
            served.start_again()
        must("repeats get the first receipts", send_all() == [each | {"repeated": True} for each in first])
        for query in ({"partition": i, "key": "other"} for i in range(4)):
            told = api.refused(422, "number_reused", "POST", link("once"), query, "placed", {"Idempotency-Key": '"c0"'})
            must("other messages are not taken, in whatever partition",
                 (told["outcome"], told["receipts"]) == ("not-taken", [None]))
    api.refused(422, "number_reused", "POST", link("once"), {"producer": "shop", "number": 9}, "other")
    api.refused(409, "too_old_to_know", "POST", link("once"), {"producer": "shop", "number": 7}, "late")
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        answers = list(pool.map(lambda _: send(api, "once", spread, "d", **{"as": "json"})["receipts"], range(8)))
    must("repeats side by side get the same receipts", all(each == answers[0] for each in answers), answers)
    must("nothing is doubled", len(in_log(served, "once")) == 6 + 3 * len(spread))
    story = served.waybill.objects("trace", first[0]["receipts"][0].partition("@")[0])
    must("a trace does not tell the key", story[0]["producer"] == "waybill-http-request", story)


def a_trace_context_is_passed_on(served: Served) -> None:
    served.waybill.call("topic", "create", "traced", "--partitions", "1")

    def traced(span: str, body: Any, headers: Optional[dict[str, str]] = None, **query: Any) -> Any:
        context = {"traceparent": f"00-{'a' * 32}-{span * 16}-01", "tracestate": f"shop={span}"}
        return served.api.call("POST", link("traced"), query, body, context | (headers or {}))

    first, again = (traced(span, "keyed", {"Idempotency-Key": "traced"}) for span in "12")
    must("a retry with a new span is a repeat", again == first | {"repeated": True}, again)
    first, again = (traced(span, "numbered", producer="shop", number=1) for span in "34")
    must("also by its number", again == first | {"repeated": True}, again)
    traced("5", "own", header="traceparent=mine")
    traced("6", "x" * (1 << 20))
    found = [{each["name"]: each["value"] for each in m.get("headers", [])} for m in in_log(served, "traced")]
    must("a message gets the first context, unless it has its own or no room",
         found == [{"traceparent": f"00-{'a' * 32}-{'1' * 16}-01", "tracestate": "shop=1"}, {}, {"traceparent": "mine"}, {}],
         found)


def blank_lines_are_noted(served: Served) -> None:
    notes = [send(served.api, "kinds", text, **{"as": "lines"}).get("note") for text in ("a\nb\n", "a\nb\n\n")]
    must("only a blank line gets a note", notes == [None, "1 blank line was sent as an empty message"], notes)


def a_refusing_partition_is_told(served: Served) -> None:
    """Partition 1 has no room for a further message with a time."""
    served.waybill.call("topic", "create", "half", "--partitions", "2")
    keys = {send(served.api, "half", "x", key=key)["receipts"][0].split("/")[1]: key for key in "ad"}
    send(served.api, "half", "x\nx", partition=1, delay="1h", **{"as": "lines"})
    told = served.api.refused(503, "overloaded", "POST", link("half"), {"as": "json", "delay": "1h"},
                              [{"key": keys[partition], "body": "x"} for partition in "01"])
    must("what was confirmed has its receipt",
         told["receipts"][0].startswith("half/0/1@") and (told["receipts"][1], told["outcome"]) == (None, "not-taken"), told)
    must("the request has taken effect in part", (told["effect"], told["remedy"]) == ("unknown", "split"), told)


def a_replaced_topic_gets_the_next_message(served: Served) -> None:
    """Requests in quick succession share a lookup of their topic, and a producer."""
    topic = "/v1/topics/replaced"
    for _ in range(20):  # a request may reach a deleted topic's leader just as that ends
        for partitions in (1, 1, 2, 2, 1):
            served.api.call("PUT", topic, None, {"partitions": partitions})
            receipts = [send(served.api, "replaced", "x", partition=partitions - 1)["receipts"][0] for _ in range(2)]
            must("the messages are the new topic's first",
                 [each.partition("@")[0] for each in receipts] == [f"replaced/{partitions - 1}/{at}" for at in range(2)],
                 receipts)
            served.api.call("DELETE", topic, {"confirm": "replaced"})
        told = served.api.refused(404, "unknown_topic", "POST", link("replaced"), None, "x")
        must("a deleted topic takes nothing", told["outcome"] == "not-taken", told)


def users_are_kept_apart(served: Served) -> None:
    served.waybill.call("topic", "create", "shared", "--partitions", "2")
    ann, bob = (served.api.with_token(served.waybill.objects("user", "add", name, "--publish", "shared", "--token")[0]["token"])
                for name in ("ann", "bob"))
    must("a key is one user's", not any(send(who, "shared", body, "same")["repeated"] for who, body in ((ann, "a"), (bob, "b"))))
    send(ann, "shared", "x", producer="anns", number=1)
    bob.refused(403, "not_allowed", "POST", link("shared"), {"producer": "anns", "number": 1}, "x")
    for topic in ("once", "nowhere"):
        ann.refused(403, "not_allowed", "POST", link(topic), None, "x")

    def logged() -> list[dict[str, Any]]:
        return [line for m in in_log(served, "waybill.access") if (line := json.loads(m["body"])).get("user") == "ann"]

    until("the access log has a line for the use, and one for each refusal", lambda: len(logged()) == 3)
    served.waybill.call("user", "set", "bob", "--limit", "publish-bytes=100KiB")
    began = time.monotonic()
    send(bob, "shared", "x" * 150 * 1024)
    must("a receipt waits for the user's bytes a second", time.monotonic() - began >= 0.45)


def outcomes_hold_when_the_node_stops(served: Served) -> None:
    served.waybill.call("topic", "create", "stopped", "--partitions", "2")
    plain = PlainPublishes("stopped")

    def send_until_stopped() -> None:
        while plain.send(served.api) != NO_RESPONSE:
            pass

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        senders = [pool.submit(send_until_stopped) for _ in range(8)]
        try:
            until("requests are answered", lambda: len(plain.outcomes) >= 100)
        finally:
            served.node.stop()
        for each in senders:
            each.result()
    served.start_again()
    plain.check(served.waybill)


def main() -> None:
    sizes = "--net.message-bytes-max=1MiB", "--net.batch-bytes-max=4MiB"
    with a_node(parse_bin(__doc__), "--delivery.timed-max=2", *sizes) as served:
        for story in (the_manual_works, bodies_arrive_as_they_were_sent, bad_requests_take_nothing,
                      repeats_get_the_first_receipts, a_trace_context_is_passed_on, blank_lines_are_noted,
                      a_refusing_partition_is_told, a_replaced_topic_gets_the_next_message, users_are_kept_apart,
                      outcomes_hold_when_the_node_stops):
            story(served)
            say(story.__name__.replace("_", " "))
        must("the books balance", served.waybill.audit()[0] == 0)


if __name__ == "__main__":
    main()
