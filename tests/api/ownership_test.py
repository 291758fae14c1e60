#!/usr/bin/python3
"""Who may prepare, list and decide transactional messages, and consume a broadcast, natively and over HTTP."""
import copy
import re
import subprocess
from typing import Any, Optional

from nodes import CommandLine, Served, a_node, parse_bin
from support.checks import must, say, until

TRANSACTIONS = "/v1/topics/orders/transactions"


class User:
    def __init__(self, served: Served, name: str, *grants: str) -> None:
        token = re.findall(r"wb_\w+", served.waybill.call("user", "add", name, "--token", *grants))[0]
        self.api = served.api.with_token(token)
        self.waybill: CommandLine = copy.copy(served.waybill)
        self.waybill.environment = served.waybill.environment | {"WAYBILL_SECRET": token}

    def prepare(self, name: str) -> str:
        return self.waybill.call("publish", "orders", "--body", name, "--prepare", f"shop/{name}").strip()

    def post(self, name: str, key: Optional[str] = None) -> str:
        answer = self.api.call("POST", "/v1/topics/orders/messages", {"prepare": f"shop/{name}"}, name,
                               {"Idempotency-Key": key} if key else None)
        return str(answer["receipts"][0])

    def undecided(self) -> dict[str, str]:
        """@returns the owner of each id"""
        native = {each["id"]: each["user"] for each in self.waybill.objects("transaction", "list", "orders")}
        over_http = {each["id"]: each["user"] for each in self.api.items(TRANSACTIONS)}
        must("both protocols list the same", native == over_http, (native, over_http))
        return native

    def is_refused(self, *words: str) -> None:
        status, said = self.waybill.try_call(*words, "--json")
        must(f"`{' '.join(words)}` is not allowed", status == 1 and "not_allowed" in said, said)

    def may_not_decide(self, receipt: str) -> None:
        for decision in "commit", "rollback":
            self.is_refused("transaction", decision, receipt)
            self.api.refused(403, "not_allowed", "POST", f"{TRANSACTIONS}/{decision}", None, {"receipts": [receipt]})


def a_transaction_belongs_to_its_user(served: Served, admin: User) -> None:
    anna, bert = (User(served, name, "--publish", "orders") for name in ("anna", "bert"))
    boss = User(served, "boss", "--publish", "orders", "--manage", "orders")
    receipts = [anna.prepare("a1"), anna.post("a2"), anna.post("a3", "key")]
    must("a repeated request prepares nothing", anna.post("a3", "key") == receipts[2])
    others = [bert.post("b1"), bert.post("b2", "key"), admin.prepare("c1")]
    must("a user sees its own", anna.undecided() == dict.fromkeys(("a1", "a2", "a3"), "anna"), anna.undecided())
    must("also over the producer that HTTP shares", bert.undecided() == dict.fromkeys(("b1", "b2"), "bert"), bert.undecided())
    everything = anna.undecided() | bert.undecided() | {"c1": "admin"}
    for receipt in receipts:
        bert.may_not_decide(receipt)
    anna.may_not_decide(others[2])
    must("`manage` sees all, still undecided", boss.undecided() == everything, boss.undecided())
    anna.api.call("POST", f"{TRANSACTIONS}/commit", None, {"receipts": receipts[:1]})
    anna.waybill.call("transaction", "commit", *receipts[1:])
    boss.waybill.call("transaction", "rollback", *others)
    must("the owner and `manage` have decided", not boss.undecided())


def other_grants_do_not_suffice(served: Served, admin: User) -> None:
    reader = User(served, "reader", "--consume", "orders/*", "--monitor", "orders", "--publish", "other")
    receipt = admin.prepare("c2")
    reader.may_not_decide(receipt)
    must("`monitor` lists all", reader.undecided() == {"c2": "admin"}, reader.undecided())
    consumer = User(served, "consumer", "--consume", "orders/*")
    consumer.is_refused("transaction", "list", "orders")
    reader.is_refused("publish", "orders", "--body", "x", "--prepare", "shop/x")
    consumer.api.refused(403, "not_allowed", "GET", TRANSACTIONS)
    admin.waybill.call("transaction", "rollback", receipt)


def a_revoked_grant_stops_prepares_and_decisions(served: Served, admin: User) -> None:
    gone = User(served, "gone", "--publish", "orders")
    pipes: dict[str, Any] = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    with gone.waybill.begin("publish", "orders", "--prepare", "shop", "--id-field", "id", **pipes) as publisher:
        assert publisher.stdin and publisher.stdout
        print('{"id": "g1"}', file=publisher.stdin, flush=True)
        receipt = publisher.stdout.readline().strip()
        gone.post("g2")
        admin.waybill.call("user", "set", "gone", "--no-publish", "orders")
        gone.api.refused(403, "not_allowed", "POST", "/v1/topics/orders/messages", {"prepare": "shop/g3"}, "x")
        said = publisher.communicate('{"id": "g4"}\n', timeout=120)[0]
    must("the open producer is refused", publisher.returncode != 0 and "may not publish" in said, said)
    gone.may_not_decide(receipt)
    must("its transactions stay", admin.undecided() == {"g1": "gone", "g2": "gone"}, admin.undecided())


def one_grant_covers_every_instance(served: Served, admin: User) -> None:
    admin.waybill.call("topic", "create", "prices")
    cache = User(served, "cache", "--consume", "prices/cache.*")
    joining = ("consume", "prices", "--broadcast", "--idle-exit", "100ms")
    cache.waybill.call(*joining, "--group", "cache", "--instance", "one")
    take = "/v1/topics/prices/groups/cache.two/take"
    cache.api.call("POST", take, {"broadcast": True})
    admin.waybill.call("publish", "prices", "--body", "9.99")
    got = cache.waybill.call("consume", "prices", "--broadcast", "--group", "cache", "--instance", "one", "--max", "1")
    must("one instance gets the message", "9.99" in got, got)
    until("and so does the other", lambda: cache.api.call("POST", take, {"broadcast": True})["messages"])
    cache.is_refused(*joining, "--group", "billing", "--instance", "one")
    cache.is_refused("group", "set", "prices", "cache.one", "--tag", "none")


def main() -> None:
    with a_node(parse_bin(__doc__)) as served:
        served.waybill.call("topic", "create", "orders")
        admin = User(served, "admin", "--administer")
        for case in (a_transaction_belongs_to_its_user, other_grants_do_not_suffice,
                     a_revoked_grant_stops_prepares_and_decisions, one_grant_covers_every_instance):
            case(served, admin)
            say(case.__name__.replace("_", " "))
        must("decisions are in the access log", "transaction decide orders" in (served.work / "node.log").read_text())


if __name__ == "__main__":
    main()
