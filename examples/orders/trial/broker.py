"""The cluster of three nodes, through the command line alone."""

import json
import os
import re
import subprocess
from pathlib import Path
from typing import Any, NamedTuple

from processes import PATIENCE_SECONDS, Process, Trouble, wait_for

PARTITIONS = 3
AUDITS_MAX = 3  # a partition that changes its leader just then is not audited
LEASE_SECONDS = 2  # of a message, and of a relay


class Hop(NamedTuple):
    sender: str  # whose outbox feeds the topic
    topic: str
    group: str


HOPS = (Hop("shop", "orders", "billing"), Hop("billing", "payments", "shipping"), Hop("shipping", "parcels", "shop"))


class Broker:
    def __init__(self, programs: dict[str, str], folder: Path, hops: tuple[Hop, ...]) -> None:
        self.hops = hops
        self.waybill = programs["waybill"]
        self.folder = str(folder / "cluster")
        self.servers = ""
        # The user's own WAYBILL_ variables belong to another cluster.
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("WAYBILL_")}
        words = [self.waybill, "cluster", "up", "--nodes", "3", "--dir", self.folder, "--waybilld", programs["waybilld"]]
        self.cluster = Process("cluster", words, folder, env=self.environment)

    def await_start(self) -> None:
        wait_for("the cluster's start", self.has_started)
        self.environment["WAYBILL_SERVERS"] = self.servers
        for hop in self.hops:
            self.must("topic", "create", hop.topic, "--partitions", str(PARTITIONS), "--keep", "1d")
            self.must("group", "set", hop.topic, hop.group, "--lease", f"{LEASE_SECONDS}s", "--delay", "100ms",
                      "--max-delay", "1s")

    def has_started(self) -> bool:
        if not self.cluster.runs():
            raise Trouble(f"The cluster did not start; its last output: {self.cluster.last_words()}")
        said = re.search(r"^servers: (.*)\n", self.cluster.log.read_text(errors="replace"), re.MULTILINE)
        self.servers = said[1] if said else ""
        return bool(said)

    def call(self, *words: str) -> subprocess.CompletedProcess[str]:
        try:
            return subprocess.run([self.waybill, *words], env=self.environment, stdin=subprocess.DEVNULL,
                                  capture_output=True, text=True, timeout=PATIENCE_SECONDS)
        except subprocess.TimeoutExpired:
            raise Trouble(f"`waybill {' '.join(words)}` did not finish within {PATIENCE_SECONDS:.0f} s.") from None

    def must(self, *words: str) -> str:
        done = self.call(*words)
        if done.returncode != 0:
            raise Trouble(f"`waybill {' '.join(words)}` failed: {done.stderr.strip()}")
        return done.stdout

    def ask(self, *words: str) -> list[dict[str, Any]]:
        """The objects that a command prints; none if no node could answer."""
        printed = map(json.loads, self.call(*words, "--json").stdout.splitlines())
        return [each for each in printed if "error" not in each]

    def kill(self, member: str) -> None:
        """`member`: a node's number, or `zookeeper`. It is started again."""
        self.must("cluster", "kill", member, "--dir", self.folder)

    def is_whole(self) -> bool:
        """Whether every process runs, and each partition has three replicas in sync."""
        if any(each["state"] != "running" for each in self.ask("cluster", "list", "--dir", self.folder)):
            return False
        partitions = [each for topic in self.ask("topic", "list", "--timeout", "1s") for each in topic["partitions"]]
        return sum(len(each["in_sync"]) == 3 for each in partitions) == PARTITIONS * len(self.hops)

    def partitions_of(self, hop: Hop) -> list[dict[str, Any]]:
        """The group's state in each partition. Waits until all of them answer."""
        found: list[dict[str, Any]] = []

        def all_answer() -> bool:
            found[:] = [each for group in self.ask("group", "describe", hop.topic, hop.group) for each in group["partitions"]]
            return len(found) == PARTITIONS

        wait_for(f"all partitions of {hop.topic}", all_answer)
        return found

    def is_settled(self, hop: Hop) -> bool:
        return not any(each["ready"] + each["leased"] + each["delayed"] for each in self.partitions_of(hop))

    def undecided(self, hop: Hop) -> int | None:
        """How many messages of the topic are undecided; None if a partition did not answer."""
        done = self.call("transaction", "list", hop.topic, "--receipts", "--timeout", "1s")
        return len(done.stdout.splitlines()) if done.returncode == 0 else None

    def redrive(self, hop: Hop) -> int:
        """Sends the group's dead letters back to it. Returns how many."""
        dead = sum(each["dead"] for each in self.partitions_of(hop))
        if dead:
            self.must("dlq", "redrive", hop.topic, "--group", hop.group, "--all")
        return int(dead)

    def deliver_again(self, hop: Hop, most: int) -> None:
        """Sends a settled group back by `most` messages in each partition."""
        for each in self.partitions_of(hop):
            self.must("group", "seek", hop.topic, hop.group, str(max(0, each["floor"] - most)),
                      "--partition", str(each["partition"]))

    def audit(self) -> dict[str, Any]:
        """The verdict on all replicas, and the sums of the leaders' books."""
        for _ in range(AUDITS_MAX):
            partitions = [each for each in self.ask("audit") if each.get("audited")]
            verdict = (self.ask("audit", "--deep") or [{}])[-1].get("balances")
            if verdict is False or (verdict and len(partitions) == PARTITIONS * len(self.hops)):
                break
        groups = [group for each in partitions for group in each["groups"]]
        return {"balance": verdict is True,
                "confirmed": {hop.topic: sum(each["confirmed"] for each in partitions if each["topic"] == hop.topic)
                              for hop in self.hops},
                "transactions": {term: sum(each["transactions"][term] for each in partitions)
                                 for term in ("prepared", "committed", "rolled_back", "undecided")},
                "redriven": sum(each["redriven"] for each in groups),
                "delivered_again": sum(each["reopened"] for each in groups)}

    def trace(self, order_no: int) -> str:
        return "".join(self.call("trace", hop.topic, "--key", f"order-{order_no}").stdout for hop in self.hops)
