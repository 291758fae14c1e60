#!/usr/bin/env python3
"""A rolling restart: one node of three after the other is stopped cleanly and started again while producers and
consumers are at work. No error reaches them, and no message is missing or there twice.

Example: tests/system/rolling_restart_test.py --bin build/release/apps --rounds 2
"""
import argparse
import collections
import contextlib
import json
import pathlib
import signal
import subprocess
import sys
import threading
import time

sys.dont_write_bytecode = True
from support.checks import must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402

PRODUCERS = 3
LINES_AT_ONCE = 20  # every 10 ms, for each producer
TOPIC = "jobs"
NODES = ["1", "2", "3"]


class Producer:
    """`waybill publish` of lines that keep coming until `end`."""

    def __init__(self, cluster, work, number):
        self.name = f"producer-{number}"
        self.receipts = work / f"{self.name}.receipts"
        self.process = cluster.begin("publish", TOPIC, "--producer", self.name, "--receipts", self.receipts, "--json",
                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.lines = []
        self.has_enough = threading.Event()
        self.feeder = threading.Thread(target=self.feed)
        self.feeder.start()

    def feed(self):
        with contextlib.suppress(BrokenPipeError), self.process.stdin as to:  # one that has ended is told by `end`
            while not self.has_enough.wait(0.01) and self.process.poll() is None:
                fresh = [f"{self.name} line {len(self.lines) + i}" for i in range(LINES_AT_ONCE)]
                self.lines += fresh
                to.write("".join(f"{line}\n" for line in fresh))
                to.flush()

    def confirmed(self):
        must(f"{self.name} goes on", self.process.poll() is None, self.process.poll() and self.process.stderr.read())
        return self.receipts.read_bytes().count(b"\n") if self.receipts.exists() else 0

    def end(self):
        self.has_enough.set()
        self.feeder.join()
        said = self.process.stdout.read()
        notes = self.process.stderr.read()
        must(f"{self.name} ends well", self.process.wait() == 0, said + notes)
        found = json.loads(said)
        must(f"every line of {self.name} is confirmed", found["confirmed"] == len(self.lines) and not found["given_up"],
             said + notes)


class Consumer:
    def __init__(self, cluster, work, group, number):
        self.name = f"{group}-{number}"
        self.taken = work / f"{self.name}.taken"
        with open(self.taken, "wb") as to:
            self.process = cluster.begin("consume", TOPIC, "--group", group, "--name", self.name, stdout=to,
                                         stderr=subprocess.PIPE, text=True)

    def end(self):
        self.process.send_signal(signal.SIGTERM)
        notes = self.process.communicate()[1]
        must(f"{self.name} ends well", self.process.returncode == 0, notes)
        return self.taken.read_text().splitlines()


def at_work(cluster, work, stack):
    """Producers and consumers, which end with `stack` however this ends."""
    producers = [Producer(cluster, work, number) for number in range(PRODUCERS)]
    consumers = [Consumer(cluster, work, "workers", number) for number in range(2)]
    for each in producers + consumers:
        stack.callback(each.process.kill)
    return producers, consumers


def restart_everybody(cluster, producers, rounds):
    """Between two nodes every producer gets on: nothing waits for the restarts to be over."""
    for _ in range(rounds):
        for node in NODES:
            for act in (cluster.stop, cluster.start):
                began = time.monotonic()
                act(node)
                took = time.monotonic() - began
                before = [p.confirmed() for p in producers]
                until("every producer gets confirms again",
                      lambda: all(p.confirmed() > seen for p, seen in zip(producers, before)))
                say(f"{act.__name__} {node}: {took:.2f} s; confirms {time.monotonic() - began - took:.2f} s later")
            until("its replicas are in sync again", lambda: all_in_sync(cluster))


def all_in_sync(cluster):
    found = json.loads(cluster.call("topic", "describe", TOPIC, "--json"))
    return all(len(each["in_sync"]) == len(NODES) for each in found["partitions"])


def every_line_once(lines, found, whose):
    counts = collections.Counter(found)
    missing = [line for line in lines if line not in counts]
    twice = [line for line, count in counts.items() if count > 1]
    must(f"{whose}: no line is missing", not missing, f"{len(missing)} are, the first: {missing[:3]}")
    return twice


def books_balance(cluster, lines):
    status, books = cluster.audit()
    must("the books balance", status == 0, books)
    must("the broker has every line once", sum(each["confirmed"] for each in books.values()) == len(lines),
         (len(lines), books))
    must("nobody has given up on a message",
         not any(group["dead"] for each in books.values() for group in each["groups"]), books)


def settled(cluster, group):
    _, books = cluster.audit()
    return books and all(each["arrived"] == each["acked"] for place in books.values() for each in place["groups"]
                         if each["group"] == group)


def restart_under_load(cluster, work, stack, rounds):
    cluster.call("topic", "create", TOPIC, "--partitions", "4")
    cluster.call("group", "set", TOPIC, "later")
    producers, consumers = at_work(cluster, work, stack)
    until("every producer has confirms", lambda: all(p.confirmed() for p in producers))
    restart_everybody(cluster, producers, rounds)
    for each in producers:
        each.end()
    lines = [line for each in producers for line in each.lines]
    say(f"{len(lines)} lines, {PRODUCERS} producers: no error, all confirmed")

    for each in producers:
        cluster.call("verify", "--file", each.receipts, "--quiet")
    receipts = [line for each in producers for line in each.receipts.read_text().splitlines()]
    must("every line has a receipt of its own", len(set(receipts)) == len(lines), (len(set(receipts)), len(lines)))
    say("every receipt verifies")

    until("everything is acknowledged", lambda: settled(cluster, "workers"))
    again = every_line_once(lines, [line for each in consumers for line in each.end()], "the consumers")
    say(f"the consumers had every line; {len(again)} came again")
    books_balance(cluster, lines)
    kept = cluster.call("consume", TOPIC, "--group", "later", "--max", str(len(lines))).splitlines()
    twice = every_line_once(lines, kept, "who reads it all later")
    must("no line is there twice", not twice and len(kept) == len(lines), twice[:3])
    books_balance(cluster, lines)
    say("the books balance, and every line is there once")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, required=True, help="the build's apps folder")
    parser.add_argument("--rounds", type=int, default=1, help="how often each node is restarted")
    options = parser.parse_args()
    with a_cluster(options.bin) as cluster, contextlib.ExitStack() as stack:
        restart_under_load(cluster, cluster.work, stack, options.rounds)


if __name__ == "__main__":
    main()
