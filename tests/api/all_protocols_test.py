#!/usr/bin/python3
"""One table of cases, each with the same outcome over RPC, AMQP and HTTP, on three nodes.

A case has a topic, and for each protocol a user and a group. All protocols meet its fault at the same time.

Example: tests/api/all_protocols_test.py --bin build/release/apps
"""
import contextlib
import json
import time
from typing import Any, Callable, Iterator

from nodes import Three, a_cluster, parse_bin
from protocol_drivers import CONFIRMED, DRIVERS, UNCONFIRMED, Amqp, Driver, Login, amqp_message
from support.checks import must, say, until
from support.programs import ask_http

LARGE = 1_000_000  # bytes
Outcomes = dict[str, dict[str, Any]]  # by protocol: what was observed, by name


class Case:
    """The clients of one case, and what has been observed."""

    def __init__(self, three: Three, topic: str, cleanup: contextlib.ExitStack) -> None:
        self.three, self.topic, self.cleanup = three, topic, cleanup
        self.nodes = three.nodes()
        three.waybill.call("topic", "create", topic)
        self.leader = until("the topic has a leader", lambda: self.partition()["leader"])
        self.followers = sorted(set(self.nodes) - {self.leader})
        self.logins: dict[str, Login] = {}
        self.clients: dict[str, Driver] = {}
        self.outcomes: Outcomes = {protocol: {} for protocol in DRIVERS}

    def partition(self) -> Any:
        return self.three.waybill.objects("topic", "describe", self.topic)[0]["partitions"][0]

    def connect(self, node: str, *grants: str) -> None:
        """The owner works through the same node from now on."""
        self.work_through(node)
        self.api = self.three.api(node)
        for protocol in DRIVERS:
            user = f"{self.topic}-{protocol}"
            token = self.three.waybill.objects("user", "add", user, "--token", *grants)[0]["token"]
            self.logins[protocol] = Login(self.three.waybill.program, self.nodes[node], user, token)
            self.clients[protocol] = self.another(protocol)

    def work_through(self, node: str) -> None:
        self.three.waybill.environment["WAYBILL_SERVERS"] = self.nodes[node]["address"]

    def another(self, protocol: str) -> Driver:
        return self.cleanup.enter_context(contextlib.closing(DRIVERS[protocol](self.logins[protocol])))

    def set_users(self, *options: str) -> None:
        for login in self.logins.values():
            self.three.waybill.call("user", "set", login.user, *options)

    @contextlib.contextmanager
    def paused(self, *nodes: str) -> Iterator[None]:
        for each in nodes:
            self.three.do("pause", each)
        try:
            yield
        finally:
            for each in nodes:
                self.three.do("resume", each)

    def observe(self, name: str, look: Callable[[str], Any]) -> None:
        for protocol, outcomes in self.outcomes.items():
            outcomes[name] = look(protocol)

    def send(self, word: str, size: int = 0) -> None:
        for protocol, client in self.clients.items():
            client.send(self.topic, f"{protocol} {word}".ljust(size).encode())

    def collect(self, name: str) -> None:
        self.observe(name, lambda protocol: self.clients[protocol].outcome())

    def publish(self, word: str) -> None:
        self.send(word)
        self.collect(word)

    def stored(self) -> list[str]:
        return [json.loads(line)["body"].strip() for line in self.three.waybill.call("export", self.topic).splitlines()]

    def count_stored(self, name: str, word: str) -> None:
        bodies = self.stored()
        self.observe(name, lambda protocol: bodies.count(f"{protocol} {word}"))

    def subscribe(self) -> None:
        for protocol, client in self.clients.items():
            client.subscribe(self.topic, protocol)
        self.await_consumers(len(self.clients))

    def await_consumers(self, count: int) -> None:
        def consumers() -> int:
            groups = self.three.waybill.objects("group", "list", self.topic)
            return sum(group["partitions"][0]["consumers"] for group in groups)

        until(f"{self.topic} has {count} consumers", lambda: consumers() == count, 20)

    def observe_next_attempt(self) -> None:
        self.api.call("POST", f"/v1/topics/{self.topic}/messages", None, "for the next consumer")
        self.observe("next attempts", lambda protocol: [message["attempt"] for message in self.api.call(
            "POST", f"/v1/topics/{self.topic}/groups/{protocol}/take", {"wait": "20s"})["messages"]])


def new_grant(case: Case) -> None:
    case.connect(case.followers[0], "--publish", "other")
    case.publish("before")
    case.work_through(case.leader)
    case.set_users("--publish", case.topic)
    case.publish("after")


def new_grant_while_paused(case: Case) -> None:
    """The node finds the request waiting when it wakes up, before it has read the changed user. Its lease has ended by
    then, so it may close the connection, but it may not judge by the user that it knew."""
    case.connect(case.followers[0], "--publish", "other")
    case.publish("before")
    with case.paused(case.followers[0]):
        case.work_through(case.leader)
        case.set_users("--publish", case.topic)
        case.send("waiting")
    case.observe("not refused", lambda protocol: case.clients[protocol].outcome() in (CONFIRMED, UNCONFIRMED))
    case.publish("after")


def revoked_grant(case: Case) -> None:
    case.connect(case.followers[0], "--publish", case.topic, "--consume", case.topic + "/*")
    case.subscribe()
    case.work_through(case.leader)
    case.set_users("--no-consume", case.topic + "/*")
    began = time.monotonic()
    case.observe("consumer, and in time", lambda protocol: (case.clients[protocol].outcome(), time.monotonic() - began < 20))
    case.observe_next_attempt()
    case.publish("before")
    case.work_through(case.followers[0])
    case.set_users("--no-publish", case.topic)
    case.publish("after")
    case.count_stored("stored", "after")


def quota(case: Case) -> None:
    """A user may be one second ahead of its rate."""
    case.connect(case.leader, "--publish", case.topic, "--limit", "publish-bytes=100KiB")

    def publish(protocol: str) -> tuple[set[str], bool]:
        began = time.monotonic()
        outcomes = {case.clients[protocol].publish(case.topic, body) for body in (bytes(150 << 10), b"next")}
        return outcomes, time.monotonic() - began >= 0.45

    case.observe("outcomes, and delayed", publish)


def client_gone(case: Case) -> None:
    case.connect(case.followers[0], "--consume", case.topic + "/*")
    case.subscribe()
    for client in case.clients.values():
        client.close()
    case.await_consumers(0)
    case.observe_next_attempt()


def memory_bound(case: Case) -> None:
    """Publishers that announce a message and then stall fill the node's memory."""
    case.connect(case.leader, "--publish", case.topic)
    with contextlib.ExitStack() as stalled:
        for _ in range(40):
            client = stalled.enter_context(contextlib.closing(Amqp(case.logins["amqp"])))
            client.connection.socket.sendall(amqp_message(case.topic, bytes(LARGE))[:1000])
        until("the memory is full", lambda: "\nwaybill_connections_blocked 0" not in ask_http(case.api.address, "/metrics")[1])
        case.send("large", LARGE)
        case.observe("small", lambda protocol: case.another(protocol).publish(case.topic, b"small"))
        case.count_stored("stored while full", "large")
    case.collect("large")
    case.count_stored("stored", "large")


def late_answer(case: Case) -> None:
    """The leader commits the message, or the opening of its producer, only after the client's timeout."""
    case.connect(case.leader, "--publish", case.topic)
    case.publish("before")
    with case.paused(*case.followers):
        case.send("late")
        case.collect("late")
    until("all replicas are in sync", lambda: len(case.partition()["in_sync"]) == 3)
    case.publish("after")
    case.count_stored("stored", "after")
    case.observe("stored twice", lambda protocol: case.stored().count(f"{protocol} late") > 1)


def leader_change(case: Case) -> None:
    case.connect(case.followers[0], "--publish", case.topic)
    case.publish("before")
    case.three.do("kill", case.leader)
    case.publish("after")
    case.count_stored("stored", "after")


CASES: list[tuple[Callable[[Case], None], dict[str, Any]]] = [
    (new_grant, {"before": "not_allowed", "after": CONFIRMED}),
    (new_grant_while_paused, {"before": "not_allowed", "not refused": True, "after": CONFIRMED}),
    (revoked_grant, {"consumer, and in time": ("not_allowed", True), "next attempts": [1],
                     "before": CONFIRMED, "after": "not_allowed", "stored": 0}),
    (quota, {"outcomes, and delayed": ({CONFIRMED}, True)}),
    (client_gone, {"next attempts": [1]}),
    (memory_bound, {"small": CONFIRMED, "stored while full": 0, "large": CONFIRMED, "stored": 1}),
    (late_answer, {"before": CONFIRMED, "late": UNCONFIRMED, "after": CONFIRMED, "stored": 1, "stored twice": False}),
    (leader_change, {"before": CONFIRMED, "after": CONFIRMED, "stored": 1})]  # last: a node is restarting


def main() -> None:
    differences = []
    with a_cluster(parse_bin(__doc__), "--set", "memory.bytes-max=128MiB", "--set", "amqp.confirm-timeout=10s") as three:
        for run, expected in CASES:
            began = time.monotonic()
            with contextlib.ExitStack() as cleanup:
                case = Case(three, run.__name__, cleanup)
                run(case)
            found = [f"{run.__name__} over {protocol}: {name} is {outcomes[name]!r}, not {value!r}"
                     for protocol, outcomes in case.outcomes.items() for name, value in expected.items()
                     if outcomes[name] != value]
            say("\n".join(found) or f"{run.__name__}: the same over all protocols ({time.monotonic() - began:.1f} s)")
            differences += found
    must("every case has its outcome over every protocol", not differences, "\n".join(differences))


if __name__ == "__main__":
    main()
