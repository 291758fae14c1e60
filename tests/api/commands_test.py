#!/usr/bin/python3
"""Each command's --json is its request's answer; a wrong choice of dead letters moves nothing; jobs can be followed."""
import csv
import io
import json
from typing import Any, Optional

from nodes import Api, Served, a_node, parse_bin
from api_client import Description
from commands import bury, dead_in, ended, job_lines, publish, publish_expired, same
from support.checks import must, say, until

ORDERS = "/v1/topics/orders"
BILLING = f"{ORDERS}/groups/billing"
LETTERS = f"{BILLING}/dead-letters"
SMALL_LOG = ["--storage.generation-bytes=128KiB", "--storage.history-bytes=0", "--storage.write-buffer-bytes=64KiB",
             "--partitions.checkpoint-interval=50ms"]
HOSTILE = ["=cmd|' /C calc'!A0", "+1,\"2\"\r\n3", "@SUM(1)<script>\x1b[2J", "-2\u202e"]


class Noting(Description):
    """Notes which operations were called."""
    called: set[str] = set()

    def operation(self, method: str, path: str) -> Optional[dict[str, Any]]:
        found = super().operation(method, path)
        self.called.add(found["operationId"] if found else "")
        return found


def without_moments(answer: Any) -> Any:
    """The times and ids in the trash differ between twins."""
    if "disposal" not in answer:
        return answer
    report = answer["disposal"]
    items = [(each["kind"], each["cause"], each["messages"]) for each in report["items"]]
    plain = {"until": bool(report["until"]), "command": bool(report["command"]), "items": sorted(items)}
    return answer | {"disposal": report | plain}


def alike(s: Served, words: str, method: str, link: str, body: Any = None, **query: Any) -> Any:
    """The command changes what is named `twin-a`, and the request `twin-b`."""
    printed = s.waybill.call(*words.replace("@", "twin-a").split(), "--json")
    answer = s.api.call(method, "/v1/" + link.replace("@", "twin-b"), query, body)
    same(f"`waybill {words}` is {method} {link}", without_moments(answer),
         without_moments(json.loads(printed.replace("twin-a", "twin-b"))))
    return answer


def filters_and_transactions(s: Served) -> None:
    link = "/v1/topics/kinds"
    s.waybill.call("topic", "create", "kinds")
    publish(s.waybill, "kinds", [{"body": "x", "headers": {"amount": str(each)}} for each in (50, 500)])
    same("a filter's trial", [s.api.get(f"{link}/groups/g/filter-trial", filter="amount > 100")],
         s.waybill.objects("group", "set", "kinds", "g", "--filter", "amount > 100", "--dry-run"))
    for word in ("commit", "rollback"):
        a, b = (s.api.call("POST", f"{link}/messages", {"prepare": f"shop/{word}-{each}"}, "x")["receipts"][0] for each in "ab")
        same("the undecided", [each["receipt"] for each in s.api.items(f"{link}/transactions")],
             [each["receipt"] for each in s.waybill.objects("transaction", "list", "kinds")])
        *outcomes, counts = s.waybill.objects("transaction", word, b)
        same(word, s.api.call("POST", f"{link}/transactions/{word}", body={"receipts": [a]}),
             counts | {"items": [each | {"receipt": a} for each in outcomes]})
    done = s.api.call("POST", "/v1/transactions", body={"messages": [{"topic": "kinds", "body": "atomic"}]})
    must("an output's trace names its transaction", done["transaction"] in s.waybill.call("trace", done["receipts"][0]))


def topics_and_groups(s: Served) -> None:
    alike(s, "topic create @ --partitions 2 --keep 1h", "PUT", "topics/@", {"partitions": 2, "keep": "1h"})
    alike(s, "topic set @ --retain-bytes 1GB --keep 60", "PATCH", "topics/@", {"retain_bytes": "1GB", "keep": 60})
    alike(s, "group set @ g --lease 2m --attempts 5 --jitter 0.5 --ordered", "PATCH", "topics/@/groups/g",
          {"lease": "2m", "attempts": 5, "jitter": 0.5, "ordered": True})
    for topic in ("twin-a", "twin-b"):
        publish(s.waybill, topic, [{"key": f"k{i}", "body": "x"} for i in range(10)])
    same("a new group begins where it is told",
         sum(p["ready"] for p in s.api.call("PATCH", "/v1/topics/twin-b/groups/late", body={"from": "latest"})["partitions"]), 0)
    s.waybill.call("group", "set", "twin-a", "late", "--from", "latest")
    same("topic describe", [s.api.get("/v1/topics/twin-b")], s.waybill.objects("topic", "describe", "twin-b"))
    same("group list, page by page", s.api.items("/v1/topics/twin-b/groups", limit=1),
         s.waybill.objects("group", "list", "twin-b"))
    same("group describe", [s.api.get("/v1/topics/twin-b/groups/g")], s.waybill.objects("group", "describe", "twin-b", "g"))
    same("group why", s.api.items("/v1/topics/twin-b/groups/late/why"), s.waybill.objects("group", "why", "twin-b", "late"))
    same("partition list", s.api.items("/v1/topics/twin-b/partitions"), s.waybill.objects("partition", "list", "twin-b"))
    same("partition describe", [s.api.get("/v1/partitions/twin-b/1")], s.waybill.objects("partition", "describe", "twin-b", "1"))
    alike(s, "group seek @ g 2 --partition 1 --for-good --yes", "POST", "topics/@/groups/g/seek",
          {"to": 2, "partition": 1, "for_good": True, "confirm": "g"})
    alike(s, "group seen @ g", "POST", "topics/@/groups/g/seen")
    for method, link, body in [("POST", "/purge", None), ("DELETE", "", None), ("DELETE", "/groups/g", None),
                               ("POST", "/groups/g/seek", {"to": "latest", "for_good": True})]:
        for query in ("", "?confirm=another"):
            s.api.refused(400, "bad_argument", method, "/v1/topics/twin-b" + link + query, body=body)
    for wrong in ({"to": "2"}, {"to": "yesterday"}, {}):
        s.api.refused(400, "bad_argument", "POST", "/v1/topics/twin-b/groups/g/seek", body=wrong)
    s.api.refused(400, "bad_name", "POST", "/v1/topics/twin-b/purge", body={"group": "", "confirm": "twin-b"})
    s.api.refused(404, "unknown_group", "GET", "/v1/topics/twin-b/groups/gg")
    same("a dry run finds all that is left",
         alike(s, "topic purge @ --dry-run", "POST", "topics/@/purge", {"dry_run": True})["purged"], 8)
    alike(s, "topic purge @ --group g --yes", "POST", "topics/@/purge", {"group": "g"}, confirm="twin-b")
    for topic in "twin-a", "twin-b":
        s.waybill.call("publish", topic, "--body=x", "--producer=web")
    alike(s, "topic release-producer @ web --yes", "DELETE", "topics/@/producers/web", confirm="web")
    alike(s, "group delete @ g --yes", "DELETE", "topics/@/groups/g", confirm="g")
    alike(s, "topic delete @ --yes", "DELETE", "topics/@", confirm="twin-b")
    s.api.refused(404, "unknown_topic", "GET", "/v1/topics/twin-b")
    same("trash list", s.api.get("/v1/trash")["items"], s.waybill.objects("trash", "list"))
    same("a deleted topic is in the trash", [each["kind"] for each in s.api.get("/v1/topics/twin-b/trash")["items"]], ["topic"])
    same("it can come back", s.api.call("POST", "/v1/topics/twin-b/trash/restore", body={"dry_run": True})["refused"], 0)
    s.api.refused(400, "bad_argument", "DELETE", "/v1/topics/twin-b/trash")
    alike(s, "trash empty @", "DELETE", "topics/@/trash", confirm="twin-b")


def listed_letters(s: Served) -> None:
    s.api.call("PUT", ORDERS, body={"partitions": 2})
    s.api.call("PATCH", BILLING)
    publish(s.waybill, "orders", [{"key": key, "headers": {"h": key}, "body": "two boxes"} for key in HOSTILE + list("abcd")])
    bury(s.api, BILLING, HOSTILE + ["mailbox 17 is full", "mailbox 4711 is full", "timeout after 3s", "card declined"])
    dlq = ("orders", "--group", "billing")
    letters = s.api.items(LETTERS, limit=3)
    same("dlq list, page by page", letters, s.waybill.objects("dlq", "list", *dlq))
    lines = s.api.ask("GET", LETTERS, {"format": "ndjson"}).body.decode().replace("\u202e", "\\u202e")  # as for a terminal
    same("as lines", lines, s.waybill.call("dlq", "list", *dlq, "--json"))
    same("dlq show --all", s.api.items(LETTERS, bodies=True), s.waybill.objects("dlq", "show", *dlq, "--all"))
    same("dlq show", [s.api.get(f"{LETTERS}/1/0")], s.waybill.objects("dlq", "show", *dlq, "1/0"))
    s.api.refused(404, "not_found", "GET", f"{LETTERS}/1/99")
    same("the filter ids", s.api.items(LETTERS, ids=["1/99", "orders/1/0", "0/0"], bodies=True, limit=1),
         [s.api.get(f"{LETTERS}/{each}") for each in ("0/0", "1/0")])
    s.api.refused(400, "bad_argument", "GET", LETTERS, {"ids": "other/0/0"})
    for name, values, count in [("why", ["nack"], 8), ("why", ["expired"], 0), ("reason", ["full"], 2), ("since", ["1h"], 8),
                                ("key", HOSTILE[:1], 1), ("shape", ["mailbox ‹id› is full", "card declined"], 3)]:
        found = s.api.items(LETTERS, limit=2, **{name: values})
        same(f"the filter {name}", (len(found), found),
             (count, s.waybill.objects("dlq", "list", *dlq, *(f"--{name}={each}" for each in values))))
    for exact, guard in ((False, "'"), (True, "")):
        text = s.api.ask("GET", LETTERS, {"format": "csv", "exact": exact}).body.decode("utf-8-sig")
        rows = list(csv.DictReader(io.StringIO(text, newline="")))
        for column in ("key", "reason"):
            must(f"each {column} is one cell, and no formula", len(rows) == 8
                 and {guard + each for each in HOSTILE} <= {row[column] for row in rows}, text)


def wrong_choices(s: Served) -> None:
    wrong: list[dict[str, Any]] = [
        {}, {"all": False}, {"all": ""}, {"reasn": "full"}, {"all": True, "reasn": "full"}, {"reason": ""}, {"reason": None},
        {"key": ""}, {"since": ""}, {"since": "20270131"}, {"why": "nak"}, {"ids": []}, {"ids": [], "all": True}, {"shape": []},
        {"shape": [], "why": "nack"}, {"ids": ["other/0/0"]}, {"ids": ["0/0"], "all": True}, {"all": True, "dry_run": "yes"},
        {"shape": ["full"] * 1001}]
    for action in ("redrive", "release", "purge"):
        more = {"confirm": "billing"} if action == "purge" else {}
        for choice in wrong:
            s.api.refused(400, "bad_argument", "POST", f"{LETTERS}/{action}", body=choice | more)
        s.api.refused(400, "bad_argument", "POST", f"{LETTERS}/{action}", {"dry_run": True}, {"all": True} | more)
    s.api.refused(400, "bad_argument", "POST", f"{LETTERS}/purge", body={"all": True})
    s.api.refused(404, "unknown_topic", "POST", f"{LETTERS}/redrive", body={"all": True, "to": "nowhere"})
    s.api.refused(404, "unknown_group", "POST", f"{ORDERS}/groups/biling/dead-letters/redrive", body={"all": True})
    for words in (("redrive",), ("purge", "--yes")):
        same("an empty --reason is wrong usage",
             s.waybill.try_call("dlq", *words, "orders", "-g", "billing", "--reason", "")[0], 2)
    same("and so is an empty --shape",
         s.waybill.try_call("dlq", "purge", "orders", "-g", "billing", "--shape", "", "--yes")[0], 2)
    same("nothing has moved, and no job was begun", (dead_in(s.api, BILLING), s.api.items("/v1/jobs")), (8, []))


def moved_letters(s: Served) -> None:
    same("a dry run", job_lines(s.api, f"{LETTERS}/redrive", {"reason": "full", "dry_run": True}),
         s.waybill.objects("dlq", "redrive", "orders", "-g", "billing", "--reason", "full", "--dry-run"))
    same("none is in doubt", job_lines(s.api, f"{LETTERS}/release", {"all": True}),
         s.waybill.objects("dlq", "redrive", "orders", "-g", "billing", "--all", "--give-up"))
    one = s.api.items(LETTERS, reason="declined")[0]["id"]
    answer = s.api.ask("POST", f"{LETTERS}/redrive", body={"ids": [one, "0/99"], "wait": "10s"})
    job = answer.json()
    same("the answer has waited", (answer.status, answer.headers["Location"], job["state"], job["summary"]),
         (202, f"/v1/jobs/{job['id']}", "done", {"moved": 1, "left": 0, "not_found": 1, "dry_run": False}))
    same("the new message can be followed", s.api.get(f"/v1/messages/{job['results'][0]['to']}")["came_from"], one)
    s.api.call("PUT", "/v1/topics/late")
    moves = job_lines(s.api, f"{LETTERS}/redrive", {"shape": ["mailbox ‹id› is full"], "to": "late"})
    same("they arrive elsewhere", [each["to"] for each in moves[:-1]], ["late/0/0", "late/0/1"])
    same("the chosen ones are purged",
         job_lines(s.api, f"{LETTERS}/purge", {"key": s.api.items(LETTERS)[0]["key"], "confirm": "billing"})[-1]["moved"], 1)
    same("the others stay", dead_in(s.api, BILLING), 4)


def slow_jobs(s: Served) -> None:
    group = "/v1/topics/slow/groups/g"
    s.api.call("PUT", "/v1/topics/slow")
    s.api.call("PATCH", group)
    publish_expired(s.waybill, "slow", 300)
    until("they have expired", lambda: dead_in(s.api, group) == 300)
    slowly = {"all": True, "rate": 1, "dry_run": True}
    jobs = [s.api.call("POST", f"{group}/dead-letters/redrive", body=slowly) for _ in range(4)]
    s.api.refused(503, "overloaded", "POST", f"{group}/dead-letters/redrive", body=slowly)
    watched = f"jobs/{jobs[0]['id']}"
    seen = next(job for frame in s.api.frames(watched) for job in frame["changed"].values() if job["done"] > 0)
    same("progress is live news", (seen["state"], seen["total"]), ("running", 300))
    s.api.call("DELETE", f"/v1/{watched}")
    must("a job stops early", ended(s.api, jobs[0], "stopped")["done"] < 300)
    s.node.stop()  # three jobs still run
    s.start_again()
    s.api.refused(404, "not_found", "GET", f"/v1/{watched}")


def proofs(s: Served) -> None:
    ledgers, receipts = [s.work / "one.ledger", s.work / "two.ledger"], s.work / "receipts"
    s.api.call("PUT", "/v1/topics/proved")
    for ledger in ledgers:
        s.waybill.call("publish", "proved", "--key", "k", "--ledger", ledger, "--receipts", receipts, lines=["a", "b"])
    last = receipts.read_text().split()[-1]
    life = s.api.get("/v1/messages/proved/0/3")
    same("the trace has the receipt and the message", (life["receipt"], life.pop("message")["body"]), (last, "b"))
    # A leader writes its steps down now and then, which changes a trace.
    until("trace --key is the same", lambda: s.api.items("/v1/topics/proved/traces", key="k", most=3)
          == s.waybill.objects("trace", "proved", "--key", "k", "--max", "3"), 10)
    until("trace is the same", lambda: s.api.get("/v1/messages/proved/0/3") | {"message": 0}
          == s.waybill.objects("trace", last)[0] | {"message": 0}, 10)
    texts = [last, last[:-1] + ("0" if last[-1] != "0" else "1"), "=1+1"]
    *verdicts, summary = map(json.loads, s.waybill.try_call("verify", *texts, "--json")[1].splitlines())
    same("the verdicts", [each["verdict"] for each in verdicts], ["in-log", "different", "no-receipt"])
    for body in ("\n".join(texts), ("# saved\r\n" + "\r\n".join(texts)).encode("utf-16"), {"receipts": texts}):
        same("verify", s.api.call("POST", "/v1/verify", body=body), {"items": verdicts} | summary)
    for nothing in ("", {"receipts": [1]}, {"receipt": texts}):
        s.api.refused(400, "bad_argument", "POST", "/v1/verify", body=nothing)
    both = "".join(each.read_text() for each in ledgers)
    until("audit --with is the same", lambda: job_lines(s.api, "/v1/audits", both, {"topic": "proved", "deep": True})
          == s.waybill.objects("audit", "proved", "--deep", "--with", ledgers[0], "--with", ledgers[1]), 10)
    same("a ledger that is counted twice has more than the broker",
         job_lines(s.api, "/v1/audits", both + both, {"topic": "proved"})[-1]["balances"], False)
    s.api.refused(400, "bad_argument", "POST", "/v1/audits", body="no ledger")
    same("all books balance", job_lines(s.api, "/v1/audits")[-1]["balances"], True)


def browsing(s: Served) -> None:
    link = "/v1/topics/seen/messages"
    s.api.call("PUT", "/v1/topics/seen", body={"partitions": 3})
    for first in (0, 20):
        publish(s.waybill, "seen", [{"key": f"k{i % 5}", "headers": {"tens": str(i // 10)},
                                     "body": json.dumps({"c": {"id": 2**60 + i}})}
                                    for i in range(first, first + 20)])
    forwards = s.api.items(link, limit=7, **{"from": "earliest"})
    printed = s.waybill.objects("browse", "seen", "--from", "earliest")
    same("browse", sorted(forwards, key=lambda m: m["id"]),
         sorted((m | {"body_bytes": len(m["body"]), "cut": False} for m in printed), key=lambda m: m["id"]))
    same("in order of time", [m["published"] for m in forwards], [m["published"] for m in printed])
    same("the newest first", s.api.items(link, limit=7), forwards[::-1])
    wanted: list[tuple[dict[str, Any], int]] = [
        ({"from": "-15m"}, 40), ({"from": "latest"}, 0), ({"key": "k1"}, 8), ({"header": "tens=2"}, 10), ({"header": "none"}, 0),
        ({"json": f"/c/id={2**60 + 1}"}, 1), ({"json": "/c/id/0"}, 0), ({"text": str(2**60 + 39)}, 1),
        ({"key": "k1", "header": "tens=0", "from": "earliest"}, 2)]
    for query, count in wanted:
        same(f"{query} finds", len(s.api.items(link, limit=3, **query)), count)
    for query in ({"key": "never"}, {"key": "k1"}, {"key": "k1", "from": "earliest"}, {"key": "k1", "header": "none"}):
        same(f"{query} has searched all messages", s.api.get(link, **query)["looked_at"], 40)
    same("from an offset", s.api.get(link, partition=1, limit=1, **{"from": 2})["items"][0]["id"], "seen/1/2")
    for wrong in ({"json": "c=1"}, {"from": "soon"}, {"after": "f1.2"}, {"after": "x"}):
        s.api.refused(400, "bad_argument", "GET", link, wrong)
    newer = s.api.get(link)["newer"]
    publish(s.waybill, "seen", [{"key": "long", "body": "ä" * 3000}])
    news = s.api.get(newer + "&body_max=5")["items"]
    same("what came since, cut between characters", [(m["body"], m["body_bytes"], m["cut"]) for m in news], [("ää", 6000, True)])
    saved = s.api.ask("GET", f"/v1/messages/{news[0]['id']}/body")
    same("the body is saved whole", (saved.body.decode(), saved.headers["Content-Disposition"][:11]), ("ä" * 3000, "attachment;"))
    s.api.refused(404, "not_found", "GET", "/v1/messages/seen/0/999/body")


def users(s: Served) -> None:
    alike(s, "user add @ --publish orders* --limit connections=5", "PUT", "users/@",
          {"grant": ["publish orders*"], "limits": {"connections": 5}})
    alike(s, "user set @ --look seen --no-publish orders*", "PATCH", "users/@",
          {"grant": ["look seen"], "withdraw": ["publish orders*"]})
    alike(s, "user may @ look seen", "GET", "users/@/may", verb="look", what="seen")
    same("user show", [s.api.get("/v1/users/twin-b")], s.waybill.objects("user", "show", "twin-b"))
    same("user list", s.api.items("/v1/users"), s.waybill.objects("user", "list"))
    theirs = s.api.with_token(s.api.call("POST", "/v1/users/twin-b/tokens", body={"name": "ci", "expires": "1h"})["token"])
    same("the token holds", theirs.get("/v1/session")["user"], "twin-b")
    same("it is revoked", s.api.call("DELETE", "/v1/users/twin-b/tokens/ci")["tokens"], [])
    s.api.refused(400, "bad_argument", "PATCH", "/v1/users/twin-b", body={"limits": {"conections": 1}})
    s.api.refused(400, "bad_argument", "DELETE", "/v1/users/twin-b")
    alike(s, "user remove @ --yes", "DELETE", "users/@", confirm="twin-b")


def definitions_and_backups(s: Served) -> None:
    exported = s.api.get("/v1/definitions")
    same("the export", [exported], s.waybill.objects("definitions", "export"))
    same("applying it changes nothing", s.api.call("PUT", "/v1/definitions", body=exported)["changes"], [])
    same("the backups", [{"backups": s.api.items("/v1/backups")}], s.waybill.objects("backup", "list"))


def a_node_alone(s: Served) -> None:
    alike(s, "node ban @", "PUT", "nodes/@/ban")
    alike(s, "node unban @", "DELETE", "nodes/@/ban")
    for kind in ("exchanges", "queues"):
        same(f"amqp {kind}", s.api.items(f"/v1/amqp/{kind}"), s.waybill.objects("amqp", kind))
    same("rebalance", job_lines(s.api, "/v1/rebalance", {"dry_run": True}), s.waybill.objects("rebalance", "--dry-run"))
    same("adopt", job_lines(s.api, "/v1/cluster/adopt", {"dry_run": True}), s.waybill.objects("cluster", "adopt", "--dry-run"))
    s.api.refused(400, "bad_argument", "POST", "/v1/cluster/adopt")
    other = ended(s.api, s.api.call("POST", "/v1/cluster/adopt", body={"confirm": str(2**64 - 1)}), "failed")
    must("every plan can be confirmed, and is compared", "the plan has changed" in other["problem"]["detail"], other)
    s.api.refused(400, "bad_argument", "POST", "/v1/cluster/finalize")
    same("finalize", job_lines(s.api, "/v1/cluster/finalize", {"confirm": "finalize"}), s.waybill.objects("cluster", "finalize"))
    s.api.refused(404, "not_found", "POST", "/v1/nodes/nobody/drain")
    s.api.refused(404, "not_found", "DELETE", "/v1/nodes/nobody/connections/1")
    s.api.refused(403, "not_allowed", "POST", "/v1/nodes/waybill-1/remove")
    s.api.refused(404, "not_found", "POST", "/v1/nodes/nobody/activate")
    s.api.refused(404, "unknown_partition", "POST", "/v1/partitions/seen/9/move", body={"to": ["1"]})
    s.api.refused(403, "not_allowed", "POST", "/v1/partitions/seen/0/force-leader", body={"node": "1", "confirm": "seen/0"})


def grants(s: Served) -> None:
    def user(name: str, grant: str) -> Api:
        return s.api.with_token(s.api.call("PUT", f"/v1/users/{name}", body={"grant": [grant], "token": True})["token"])

    shop, watch, work = user("shop", "publish orders"), user("watch", "look orders"), user("work", "consume orders/billing")
    letter = f"{LETTERS}/{s.api.items(LETTERS)[0]['id'].partition('/')[2]}"
    message = f"/v1/messages/{s.api.items(f'{ORDERS}/messages')[0]['id']}"
    everything, dry = {"all": True}, {"all": True, "dry_run": True}
    allowed: list[tuple[str, str, Any, list[Api]]] = [
        ("GET", ORDERS, None, [shop, watch, work]), ("GET", "/v1/topics/seen", None, []),
        ("GET", f"{BILLING}/why", None, [watch, work]),
        ("GET", LETTERS, None, [watch, work]), ("GET", f"{LETTERS}?bodies=true", None, [work]),
        ("GET", letter, None, [watch, work]),
        ("GET", f"{ORDERS}/messages", None, [work]), ("GET", message, None, [watch]), ("GET", f"{message}/body", None, [work]),
        ("POST", "/v1/audits?topic=orders", None, [watch]), ("POST", f"{LETTERS}/redrive", dry, [watch, work]),
        ("POST", f"{LETTERS}/redrive", everything | {"to": "late"}, []), ("POST", f"{LETTERS}/release", everything, [work]),
        ("PATCH", BILLING, {"attempts": 1}, []), ("DELETE", f"{ORDERS}?confirm=orders", None, []),
        ("POST", "/v1/rebalance", None, []),
        ("PATCH", "/v1/users/shop", {"grant": ["administer"]}, []), ("PUT", "/v1/nodes/1/ban", None, [])]
    for method, link, body, who in allowed:
        statuses = [each.ask(method, link, body=body).status for each in (shop, watch, work)]
        same(f"{method} {link} for shop, watch and work", [200 if each == 202 else each for each in statuses],
             [200 if each in who else 403 for each in (shop, watch, work)])
    refusal = shop.refused(403, "not_allowed", "PUT", "/v1/users/new", body={"token": True})
    same("a request without its grant has no effect", refusal["effect"], "not_applied")
    summary = job_lines(watch, "/v1/audits", query={"topic": "orders"})[-1]
    same("who may look at a topic proves its books", summary["balances"], True)
    summary = job_lines(watch, "/v1/audits")[-1]
    must("an audit of all says what it could not look for", "watch may not" in summary["not_served_unknown"], summary)
    must("who may only look gets no body", "body" not in watch.get(letter) and "message" not in watch.get(message))
    same("a consumer gets it", work.get(letter)["body"], "two boxes")
    same("each sees its own jobs", [{job["user"] for job in each.items("/v1/jobs")} for each in (shop, watch, work)],
         [set(), {"watch"}, {"work"}])
    theirs = f"/v1/jobs/{work.items('/v1/jobs')[0]['id']}"
    for method, link in (("GET", theirs), ("DELETE", theirs), ("GET", f"{theirs}/results")):
        watch.refused(404, "not_found", method, link)
    same("an administrator sees all", s.api.get(theirs)["user"], "work")


def only_looking(s: Served) -> None:
    """The node has http.bodies = false and http.access = look."""
    s.waybill.call("topic", "create", "orders")
    s.waybill.call("group", "set", "orders", "billing")
    secret: dict[str, Any] = {"key": "secret", "headers": {"secret": "secret"}, "body": "secret"}
    s.waybill.call("import", "orders",
                   lines=[json.dumps(secret | {"expires": "2020-01-01T00:00:00Z"}), json.dumps(secret)])
    until("one has expired", lambda: dead_in(s.api, BILLING) == 1)
    for link in (LETTERS, f"{LETTERS}?format=csv", f"{LETTERS}/0/0", f"{ORDERS}/messages", "/v1/messages/orders/0/1"):
        told = s.api.ask("GET", link)
        must(f"{link} tells of messages, and shows nothing of them",
             b"orders/0/" in told.body and b"secret" not in told.body, told.body)
    same("sizes are shown", s.api.get(f"{ORDERS}/messages")["items"][0]["body_bytes"], 6)
    for link in [f"{LETTERS}?key=s", f"{LETTERS}?bodies=true", f"{ORDERS}/traces?key=s", "/v1/messages/orders/0/1/body",
                 *(f"{ORDERS}/messages?{each}" for each in ("key=s", "text=s", "header=s", "json=/s"))]:
        s.api.refused(403, "not_allowed", "GET", link)
    with_dry_runs: list[tuple[str, dict[str, Any]]] = [
        (f"{LETTERS}/redrive", {"all": True}), (f"{LETTERS}/release", {"all": True}), ("/v1/rebalance", {}),
        (f"{LETTERS}/purge", {"all": True, "confirm": "billing"}), (f"{ORDERS}/purge", {"confirm": "orders"}),
        (f"{BILLING}/seek", {"to": "latest"}), ("/v1/cluster/adopt", {"confirm": "1"})]
    for link, body in with_dry_runs:
        s.api.refused(403, "not_allowed", "POST", link, body=body)
        if "id" in (told := s.api.call("POST", link, body=body | {"dry_run": True})):
            ended(s.api, told)
    s.api.refused(403, "not_allowed", "DELETE", ORDERS, {"confirm": "orders"})
    same("the books can be audited, and nothing has changed",
         [(each["ready"], each["dead"]) for each in job_lines(s.api, "/v1/audits?topic=orders")[0]["groups"]], [(1, 1)])


def gaps(s: Served) -> None:
    link = "/v1/topics/logs/messages"
    s.waybill.call("topic", "create", "logs", "--history", "0")
    for _ in range(2):  # one group commit could put the first and the last message into one generation
        s.waybill.call("publish", "logs", lines=[200 * "x"] * 2000)
    s.waybill.call("consume", "logs", "--group", "g", "--max", "3999")
    until("what is settled goes", lambda: s.api.get(link, **{"from": "earliest"})["gaps"])
    for start in ("earliest", "newest"):
        pages = [s.api.get(link, limit=1000, **{"from": start})]
        while pages[-1]["next"]:
            pages.append(s.api.get(pages[-1]["next"]))
        shown = [int(m["id"].rpartition("/")[2]) for page in pages for m in page["items"]]
        gone = [offset for page in pages for gap in page["gaps"] for offset in range(gap["first"], gap["last"] + 1)]
        same(f"from {start}, each message is shown or said to be gone", sorted(shown + gone), list(range(4000)))
    life = s.api.get("/v1/messages/logs/0/0")
    must("a message that is gone says why", not life["in_log"] and "every group had settled it" in life["not_shown"], life)


def main() -> None:
    binaries = parse_bin(__doc__)
    with a_node(binaries) as s:
        s.api.description = Noting(s.api.description.whole)
        for test in (topics_and_groups, listed_letters, wrong_choices, moved_letters, slow_jobs, proofs, browsing, users,
                     definitions_and_backups, a_node_alone, grants, filters_and_transactions):
            test(s)
            say(f"ok: {test.__name__}")
    described = {each["operationId"] for path in s.api.description.whole["paths"].values() for each in path.values()
                 if each["tags"][0] not in ("session", "messages", "overview", "amqp")}  # these have their own tests
    must("every operation of the commands was called", described and described <= Noting.called, described - Noting.called)
    with a_node(binaries, "--http.bodies=false", "--http.access=look", *SMALL_LOG) as s:
        for test in (gaps, only_looking):  # an unsettled message would keep the first part of the log
            test(s)
            say(f"ok: {test.__name__}")


if __name__ == "__main__":
    main()
