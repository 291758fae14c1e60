#!/usr/bin/python3
"""Three stages move transfers between accounts, while workers and nodes are killed, a node is cut off, and a worker
sleeps through its lease or session. Each transfer takes effect once, and a backup has no torn transaction.

Example: tests/system/pipeline_test.py --bin build/release/apps --client kafka --transfers 100000 --kills 50
"""
import argparse
import contextlib
import json
import random
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Iterable
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster, work_folder  # noqa: E402
from support.network import Namespaces  # noqa: E402
from support.processes import Process  # noqa: E402
from support.programs import CommandLine, Node  # noqa: E402
from support.zookeeper import ZOOKEEPER  # noqa: E402

STAGES = {"debit": ("transfers", "debited"), "credit": ("debited", "credited"), "record": ("credited", "recorded")}
TOPICS = ["transfers", "debited", "credited", "recorded", "postings"]
ACCOUNTS = 100
TRANSACTIONS_A_FAULT = 15  # of each stage, at least
Contents = dict[str, list[Any]]  # the committed messages of each topic


def listed(waybill: CommandLine, *words: str) -> list[Any]:
    """Leaders return to a restarted node at any time, and on a busy machine that can outlast a command's wait."""
    def attempt() -> subprocess.CompletedProcess[str] | None:
        done = subprocess.run([waybill.program, *words, "--json"], env=waybill.environment, capture_output=True, text=True)
        return None if done.returncode != 0 and "partition_offline" in done.stdout + done.stderr else done

    done = until(f"{words} finds all leaders", attempt)
    must(f"{words} succeeds", done.returncode == 0, done.stderr)
    return [json.loads(line) for line in done.stdout.splitlines()]


def visible(waybill: CommandLine, topic: str) -> list[Any]:
    return [each for each in listed(waybill, "browse", topic, "--from", "earliest") if "transaction" not in each]


def must_match(what: str, found: Iterable[object], expected: Iterable[object]) -> None:
    have, want = Counter(found), Counter(expected)
    must(what, have == want, f"extra: {list(have - want)[:5]}; missing: {list(want - have)[:5]}")


def is_decided(waybill: CommandLine) -> bool:
    status, books = waybill.audit()
    groups = [group for each in books.values() for group in each["groups"]]
    return status == 0 and not any(each["held"] for each in groups) and not any(
        listed(waybill, "transaction", "list", topic) for topic in [*TOPICS, "waybill.transactions"])


def check_atomicity(waybill: CommandLine) -> Contents:
    until("the books balance, and nothing is undecided", lambda: is_decided(waybill), details=lambda: waybill.try_call("audit"))
    found = {topic: visible(waybill, topic) for topic in TOPICS}
    for stage, (source, target) in STAGES.items():
        must_match(f"{stage} has one output for each acknowledged input, and no other",
                   (each["body"] for each in found[target]), (each["body"] for each in found[source] if each["settled"]))
    debits, credits = ([each["body"].split() for each in found[topic]] for topic in ("debited", "credited"))
    must_match("each debit and credit has its posting", ((each["key"], each["body"]) for each in found["postings"]),
               [(payer, f"{number} -{amount}") for number, payer, _, amount in debits]
               + [(payee, f"{number} {amount}") for number, _, payee, amount in credits])
    return found


class Pipeline:
    """Each fault comes with its share of the transfers, so that it meets transactions in progress."""

    def __init__(self, cluster: Cluster, options: argparse.Namespace) -> None:
        self.cluster, self.random = cluster, random.Random(options.seed)
        self.faults = [self.kill_worker if number % 2 else self.kill_node for number in range(options.kills)]
        for quarter, fault in enumerate((self.pause_worker, self.back_up, self.cut_off), 1):
            self.faults.insert(len(self.faults) * quarter // 4, fault)
        self.total, self.share = options.transfers, -(-options.transfers // len(self.faults))
        self.transfers: list[str] = []
        is_native = options.client == "native"
        for topic in TOPICS:
            cluster.call("topic", "create", topic, "--partitions", "3", "--keep", "1d")
        policy = "--lease 2s --attempts 1000 --delay 50ms --factor 1" if is_native else "--kind offsets"
        for stage, (source, _) in STAGES.items():
            cluster.call("group", "set", source, stage, *policy.split())
        program = ([cluster.binaries.parent / "tests/system/waybill-pipeline-worker", ",".join(cluster.servers)] if is_native
                   else [Path(__file__).resolve().with_name("pipeline_worker.py"), cluster.kafka])
        batch = max(1, self.share // TRANSACTIONS_A_FAULT)
        self.workers = [Process(name, [*program, name, stage, *topics, batch], cluster.work / f"{name}.log", cluster.work)
                        for stage, topics in STAGES.items() for name in (f"{stage}-1", f"{stage}-2")]

    def count(self, words: str) -> Counter[Process]:
        for each in self.workers:
            must(f"{each.name} runs", each.is_running())
        return Counter({each: each.log.read_text().count(words) for each in self.workers})

    def feed(self, stage: str = "") -> Process:
        """@returns a worker, of that stage, that has just committed"""
        first = len(self.transfers)
        self.transfers += [f"{number} {self.random.randrange(ACCOUNTS)} {self.random.randrange(ACCOUNTS)} "
                           f"{self.random.randint(1, 999)}" for number in range(first, min(first + self.share, self.total))]
        file = self.cluster.work / "transfers.jsonl"
        file.write_text("".join(json.dumps({"key": each.split()[1], "body": each}) + "\n" for each in self.transfers[first:]))
        before = self.count("committed\n")
        until("the transfers are confirmed",
              lambda: self.cluster.try_call("import", "transfers", file, "--producer", f"bank-{first}")[0] == 0)
        busy: list[Process] = until(
            "a worker commits", lambda: [each for each in self.count("committed\n") - before if each.name.startswith(stage)])
        return self.random.choice(busy)

    def await_all_in(self, topic: str) -> None:
        def is_worked_off() -> bool:
            return not any(each["ready"] + each["leased"] + each["delayed"] for each in self.cluster.objects("group", "list")
                           if each["topic"] in TOPICS[:TOPICS.index(topic)])

        until(f"all transfers are {topic}", lambda: is_worked_off() and len(visible(self.cluster, topic)) >= len(self.transfers),
              details=lambda: self.cluster.call("group", "list"))

    def kill_worker(self) -> None:
        worker = self.feed(self.random.choice(list(STAGES)))
        worker.kill()
        worker.launch()

    def kill_node(self) -> None:
        self.feed()
        name = self.random.choice(list(self.cluster.nodes))
        self.cluster.kill(name)
        self.cluster.start(name)
        self.cluster.await_in_sync()

    def cut_off(self) -> None:
        name = self.cluster.leader("debited")
        other = next(node for each, node in self.cluster.nodes.items() if each != name)
        self.feed()
        self.cluster.cut_off(name)
        until("the others take over", lambda: all(each["state"] == "leading" and each["leader"] != name
                                                  for each in other.waybill.objects("partition", "list")))
        self.cluster.heal(name)
        self.cluster.await_in_sync()

    def pause_worker(self) -> None:
        (self.cluster.work / "pause-debit").touch()
        self.feed()
        worker, = until("a worker stops before its commit", lambda: +self.count("paused\n"))
        self.await_all_in("debited")  # so the other one has taken its inputs over
        before = self.count("no commit")[worker]
        worker.signal(signal.SIGCONT)
        until("its late commit is refused", lambda: self.count("no commit")[worker] > before)

    def back_up(self) -> None:
        self.feed()
        self.cluster.call("backup", "run", self.cluster.work / "archive")

    def run(self) -> None:
        with contextlib.ExitStack() as cleanup:
            for each in self.workers:
                each.launch()
                cleanup.callback(each.kill_if_alive)
            for fault in self.faults:
                began = time.monotonic()
                fault()
                say(f"{fault.__name__}: {time.monotonic() - began:.1f} s")
            self.await_all_in("recorded")
            found = check_atomicity(self.cluster)
            for topic in TOPICS[:-1]:
                must_match(f"each transfer is once in {topic}", (each["body"] for each in found[topic]), self.transfers)
            must("the sum of the balances is unchanged", sum(int(each["body"].split()[1]) for each in found["postings"]) == 0)
            say(f"{len(self.transfers):,} transfers took effect once, in {self.count('committed').total():,} transactions; "
                f"{self.count('no commit').total():,} others reported no commit")


def check_backup(cluster: Cluster) -> None:
    cluster.call("restore", cluster.work / "archive", "--into", cluster.work / "data")
    with Node.within(cluster.binaries, cluster.work, listeners=[]) as node:
        found = check_atomicity(node.waybill)
    must("the backup has transactions", found["debited"])
    say("the backup has no torn transaction: " + ", ".join(f"{len(found[topic]):,} {topic}" for topic in TOPICS))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    parser.add_argument("--client", choices=["native", "kafka"], required=True)
    parser.add_argument("--transfers", type=int, default=2800)
    parser.add_argument("--kills", type=int, default=4, help="of nodes and workers in turn (%(default)s)")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    if why_not := Namespaces.why_not():
        sys.exit(f"SKIPPED: {why_not}")
    say(f"seed {options.seed}")
    with work_folder() as work, contextlib.closing(Namespaces([*"123", ZOOKEEPER])) as network:
        with Cluster(options.bin, work, 3, "--net.allow-insecure=true", network=network, listeners=["kafka"]) as cluster:
            Pipeline(cluster, options).run()
        check_backup(cluster)


if __name__ == "__main__":
    main()
