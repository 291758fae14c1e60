#!/usr/bin/python3
"""Publishing and consuming, each request at another node, while a leader is killed: nothing is lost or doubled."""
import concurrent.futures
import http.client
import itertools
import json
import threading
import time
from typing import Any, Callable, Optional

from nodes import Api, Three, a_cluster, parse_bin
from plain_publishes import PlainPublishes
from support.checks import must, say, until

ORDERS = "/v1/topics/orders/"


class Clients:
    """As behind a load balancer: each try goes to the next node. Any thread."""

    def __init__(self, nodes: list[Api]) -> None:
        self.nodes = nodes
        self.turn = itertools.count()
        self.receipts: dict[str, list[str]] = {}  # by request
        self.bodies: dict[str, str] = {}  # by id, as they were taken
        self.acknowledged: set[str] = set()
        self.repeats = 0
        self.plain = PlainPublishes("plain")

    def post(self, link: str, query: dict[str, Any], body: Any = None, headers: Optional[dict[str, str]] = None) -> Any:
        deadline = time.monotonic() + 90
        while True:
            must(f"{link} is answered in the end", time.monotonic() < deadline)
            try:
                told = self.nodes[next(self.turn) % len(self.nodes)].ask("POST", ORDERS + link, query, body, headers).json()
                if not told.get("retry"):
                    return told
            except (OSError, http.client.HTTPException):
                pass
            self.repeats += 1

    def publish(self, name: str) -> Any:
        told = self.post("messages", {"as": "json"}, [{"key": f"{name}.{i}", "body": f"{name}.{i}"} for i in range(3)],
                         {"Idempotency-Key": name})
        must("a request is confirmed in the end", "code" not in told, told)
        must("a repeat has the first receipts", self.receipts.setdefault(name, told["receipts"]) == told["receipts"], told)
        return told

    def publish_plain(self) -> None:
        self.plain.send(self.nodes[next(self.turn) % len(self.nodes)])

    def consume(self) -> None:
        settled_before = set(self.acknowledged)
        answer = self.post("groups/billing/take", {"most": 20, "wait": "200ms", "lease": "2s"})
        taken = {m["lease"]: m for m in answer["messages"]}
        for m in taken.values():
            must("what is acknowledged never comes again", m["id"] not in settled_before, m)
            self.bodies[m["id"]] = m["body"]
        for lease in self.post("groups/billing/ack", {}, list(taken))["done"] if taken else []:
            must("no message is acknowledged twice", taken[lease]["id"] not in self.acknowledged, taken[lease])
            self.acknowledged.add(taken[lease]["id"])


def leader_of(three: Three, topic: str) -> str:
    return str(three.waybill.objects("topic", "describe", topic)[0]["partitions"][0]["leader"])


def work_through_a_kill(three: Three, clients: Clients, held: Callable[[], None]) -> None:
    ending = threading.Event()
    numbers = itertools.count()

    def again_and_again(step: Callable[[], Any]) -> None:
        try:
            while not ending.is_set():
                step()
        finally:
            ending.set()

    def publish_more() -> None:
        enough = len(clients.receipts) + 40
        until("requests are confirmed", lambda: len(clients.receipts) >= enough or ending.is_set())

    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        steps = (lambda: clients.publish(f"r{next(numbers)}"), clients.consume, clients.publish_plain)
        working = [pool.submit(again_and_again, step) for step in steps * 2]
        try:
            publish_more()
            held()
            publish_more()
        finally:
            ending.set()
        for each in working:
            each.result()


def main() -> None:
    with a_cluster(parse_bin(__doc__)) as three:
        for topic in ("orders", "side", "plain"):
            three.waybill.call("topic", "create", topic, "--partitions", "3")
        three.waybill.call("group", "set", "orders", "billing", "--delay", "0")
        nodes = {name: three.api(name) for name in three.nodes()}
        clients = Clients(list(nodes.values()))
        doomed = leader_of(three, "orders")

        def kill_with_a_lease() -> None:
            side = three.waybill.objects("topic", "describe", "side")[0]["partitions"]
            elsewhere = next(place for place, each in enumerate(side) if each["leader"] != doomed)
            nodes[doomed].call("POST", "/v1/topics/side/messages", {"partition": elsewhere}, "x")
            taken = nodes[doomed].call("POST", "/v1/topics/side/groups/g/take", {"wait": "20s"})["messages"]
            three.do("kill", doomed)
            third = next(api for name, api in nodes.items() if name not in (doomed, side[elsewhere]["leader"]))
            third.call("POST", "/v1/topics/side/groups/g/ack", None, taken[0]["lease"])
            say("a lease outlives the node that handed it out")

        work_through_a_kill(three, clients, kill_with_a_lease)
        must("all repeats are known", all(clients.publish(name)["repeated"] for name in list(clients.receipts)))
        sent = {receipt.partition("@")[0]: f"{name}.{i}"
                for name, receipts in clients.receipts.items() for i, receipt in enumerate(receipts)}

        def all_settled() -> bool:
            clients.consume()
            parts = three.waybill.objects("group", "describe", "orders", "billing")[0]["partitions"]
            return bool(sum(each["acked"] for each in parts) >= len(sent))

        until("every message is acknowledged", all_settled)
        must("exactly what has a receipt was delivered", clients.bodies == sent, set(clients.bodies.items()) ^ set(sent.items()))
        until("the books balance", lambda: three.waybill.audit()[0] == 0)
        clients.plain.check(three.waybill)
        say(json.dumps({"messages": len(sent), "tries repeated": clients.repeats, "acks answered": len(clients.acknowledged)}))


if __name__ == "__main__":
    main()
