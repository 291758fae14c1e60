#!/usr/bin/env python3
"""Operating a cluster while a producer is at work: partitions that move, a node that is emptied, load that is evened,
leaders that come back, and one that is made by force.

Example: tests/system/operations_test.py --bin build/release/apps
"""
import json
import shutil
import subprocess
import sys
import threading

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402

NODES = ["1", "2", "3"]


class Producer:
    """`waybill publish`, which gets a line every few milliseconds until it is told to end."""

    def __init__(self, cli, topic, receipts):
        self.cli, self.topic, self.receipts = cli, topic, receipts
        self.process = cli.begin("publish", topic, "--receipts", receipts, stdin=subprocess.PIPE,
                                 stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.lines = 0
        self.ending = threading.Event()
        self.thread = threading.Thread(target=self.feed)
        self.thread.start()

    def feed(self):
        while not self.ending.wait(0.002):
            self.process.stdin.write(f"line {self.lines}\n")
            self.process.stdin.flush()
            self.lines += 1

    def end(self):
        self.ending.set()
        self.thread.join()
        _, notes = self.process.communicate(timeout=120)
        must("the producer gave up on nothing", self.process.returncode == 0, notes)


def partitions(cli, topic, *words):
    return {each["partition"]: each for each in cli.objects("partition", "describe", topic, *words)}


def everybody_tells_the_same(cluster):
    cluster.call("topic", "create", "orders", "--partitions", "6", "--replicas", "2", "--min-in-sync", "1")
    for server in cluster.servers:
        listed = {each["node"]: each for each in cluster.objects("--server", server, "node", "list")}
        must("every node lists all of them", sorted(listed) == NODES
             and all(each["state"] == "up" for each in listed.values()), listed)
        must("with what they have", sum(each["replicas"] for each in listed.values()) == 12
             and sum(each["leaders"] for each in listed.values()) == 6, listed)
        found = partitions(cluster, "orders", "--server", server)
        must("and every partition, led by one that is in sync",
             len(found) == 6 and all(p["leader"] in p["in_sync"] for p in found.values()), found)
    until("all is well, as soon as the followers have joined", lambda: cluster.try_call("cluster", "status")[0] == 0)
    say("node list, partition describe, cluster status: the same from every node")


def partitions_move(cluster):
    for server in cluster.servers:
        now = partitions(cluster, "orders")[0]
        there = next(n for n in NODES if n not in now["replicas"])
        for nodes in ([there, now["leader"]], now["replicas"]):  # there, and back
            moved = cluster.objects("--server", server, "partition", "move", "orders", "0", "--to", ",".join(nodes))[0]
            must("it is where it was sent, led by the first", (moved["replicas"], sorted(moved["in_sync"]), moved["leader"])
                 == (nodes, sorted(nodes), nodes[0]), moved)
    for words, wanted in ((("0", "--to", "1,9"), "no live node"), (("0", "--to", "1,1"), "only one replica"),
                          (("6", "--to", "1,2"), "partitions 0 to 5")):
        status, said = cluster.try_call("partition", "move", "orders", *words)
        must("what cannot be is refused, with the reason", status == 1 and wanted in said, (status, said))
    say("partition move: asked at any node, there and back")


def a_node_is_emptied(cluster, work):
    """What it had is gone from its disk as well, and comes back when load is evened."""
    cluster.call("node", "drain", "3")
    found = partitions(cluster, "orders").values()
    must("it has nothing any more", not any("3" in p["replicas"] + p["in_sync"] + [p["leader"]] for p in found), found)
    cluster.stop("3")
    must("nobody misses it", all(p["state"] == "leading" and len(p["in_sync"]) == 2
                                 for p in partitions(cluster, "orders").values()))
    cluster.start("3")

    def has_no_copies():
        cluster.stop("3")
        shutil.copytree(cluster.data("3"), work / "read", dirs_exist_ok=True)
        _, copies, faults = programs.read_directory(work / "read")
        shutil.rmtree(work / "read")
        cluster.start("3")
        must("its store is sound", not faults, faults)
        return not copies
    until("its copies are deleted", has_no_copies)
    cluster.call("rebalance")
    must("a draining node gets nothing", not any("3" in p["replicas"] for p in partitions(cluster, "orders").values()))
    cluster.call("node", "activate", "3")
    cluster.call("rebalance")
    listed = {each["node"]: each for each in cluster.objects("node", "list")}
    must("load is even", all((each["leaders"], each["replicas"]) == (2, 4) for each in listed.values()), listed)
    must("a second time nothing moves", cluster.objects("rebalance")[0]["partitions"] == 0)
    say("node drain, rebalance: a node goes empty, and gets its part again")


def what_lacks_its_beginning_moves(cluster):
    """Whose early entries are dropped comes as a checkpoint; nobody publishes anything that would push it along."""
    cluster.call("topic", "create", "settled", "--replicas", "2", "--min-in-sync", "1", "--history", "0")
    cluster.call("publish", "settled", lines=[f"{i:01000}" for i in range(12_000)])
    cluster.call("consume", "settled", "--group", "reader", "--max", "11990", "--idle-exit", "5")
    # Not all of it: a part of the journal in which much of another topic lives is kept.
    until("most of it is dropped", lambda: cluster.objects("topic", "describe", "settled")[0]["held_messages"] < 6_000)
    before = partitions(cluster, "settled")[0]["replicas"]
    there = next(n for n in NODES if n not in before)
    cluster.call("partition", "move", "settled", "0", "--to", f"{there},{before[1]}", "--within", "60")
    cluster.stop(before[1])
    came = cluster.call("consume", "settled", "--group", "reader", "--idle-exit", "3").splitlines()
    must("what was not settled is there", [int(line) for line in came] == list(range(11_990, 12_000)), len(came))
    cluster.start(before[1])
    say("partition move: a replica that begins with a checkpoint")


def leaders_come_back(cluster):
    """By themselves, a while after their node has."""

    def all_are_home():
        return all(p["leader"] == p["replicas"][0] for p in partitions(cluster, "orders").values())
    until("every partition is led by its preferred node", all_are_home)
    cluster.kill("1")
    until("others lead", lambda: all(p["state"] == "leading" and p["leader"] != "1"
                                     for p in partitions(cluster, "orders").values()))
    cluster.start("1")
    until("its leaders are back", all_are_home)
    say("a killed node gets back what it led")


def everything_is_there(cluster, producer):
    producer.end()
    came = cluster.call("consume", "orders", "--group", "reader", "--idle-exit", "3").splitlines()
    must("every line is there, once", sorted(came) == sorted(f"line {i}" for i in range(producer.lines)),
         f"{producer.lines} lines were sent, {len(came)} came, {len(set(came))} different")
    summary = cluster.objects("verify", "--file", producer.receipts)[-1]
    must("and every receipt is proved", summary["not_proved"] == 0, summary)
    say(f"{producer.lines} lines published meanwhile: none is missing, none came twice, no error at the producer")


def listed(cluster, node, name):
    """The receipts of what the node has given up."""
    return (cluster.data(node) / "lost-receipts" / name).read_text().split()


def a_leader_by_force(cluster, leave):
    """One replica alone confirmed the last messages, and does not come back in time."""
    cluster.call("topic", "create", "risky", "--replicas", "2", "--min-in-sync", "1")
    first, second = cluster.await_in_sync()["risky", 0]["replicas"]  # at first the leader confirms alone
    kept = cluster.work / "kept"
    cluster.call("publish", "risky", "--receipts", kept, lines=["kept"])
    status, said = cluster.try_call("partition", "force-leader", "risky", "0", second, "--yes-lose-data")
    must("nobody is forced while there is a leader", status == 1 and "no need to force a leader" in said, (status, said))
    cluster.stop(second)
    until("the other one is alone", lambda: partitions(cluster, "risky")[0]["in_sync"] == [first])
    cluster.call("publish", "risky", lines=["lost"] * 3)
    leave(first)
    cluster.start(second)
    third = next(n for n in NODES if n not in (first, second))
    cluster.environment["WAYBILL_SERVERS"] = cluster.servers[int(third) - 1]  # which has no replica of it
    until("nobody leads", lambda: partitions(cluster, "risky")[0]["state"] == "offline")
    status, said = cluster.try_call("verify", "--file", kept)
    must("a receipt is proved by the copy that can be reached", status == 0 and "in-log" in said, (status, said))
    status, said = cluster.try_call("cluster", "status")
    must("the cluster is not well", status == 1 and "Offline partitions" in said and "risky/0" in said, (status, said))

    def is_alarmed():
        return "partition-offline (risky/0)" in programs.in_one_line(cluster.try_call("cluster", "status")[1])
    until("an alarm tells it", is_alarmed)
    status, said = cluster.try_call("partition", "force-leader", "risky", "0", second)
    must("it wants to be typed out", status == 2 and "--yes-lose-data" in said, (status, said))
    forced = cluster.objects("partition", "force-leader", "risky", "0", second, "--yes-lose-data")[0]
    must("it says where the log ends", forced["leader"] == second and forced["last_index"] > 0 and
         forced["next_offset"] == 1, forced)
    until("it leads", lambda: partitions(cluster, "risky")[0]["leader"] == second)
    until("the alarm is taken back", lambda: not is_alarmed())
    cluster.call("publish", "risky", lines=["new"])
    cluster.kill(first)
    cluster.start(first)
    until("the former leader follows",
          lambda: sorted(partitions(cluster, "risky")[0]["in_sync"]) == sorted([first, second]))
    came = cluster.call("consume", "risky", "--group", "reader", "--idle-exit", "2").splitlines()
    must("what was confirmed without the new leader is gone", came == ["kept", "new"], came)
    gone = listed(cluster, first, "risky-0")
    status, said = cluster.try_call("verify", *gone)
    must("its receipts are listed where it was", len(gone) == 3 and status == 1 and "0 receipts verified, 3 not" in said,
         (gone, said))
    cluster.environment["WAYBILL_SERVERS"] = ",".join(cluster.servers)
    say(f"partition force-leader ({leave.__name__}): says what it costs, and the others follow")


def a_leader_by_force_after_a_crash(binaries):
    """The former leader has written no checkpoint that knows the last messages as committed."""
    with a_cluster(binaries) as cluster:
        a_leader_by_force(cluster, cluster.pause)


def a_local_topic(cluster, work):
    """Confirms do not wait for followers; what they have not got when the leader goes is lost, and nothing else."""
    cluster.call("topic", "create", "fast", "--durability", "local")
    until("it has its replicas", lambda: len(partitions(cluster, "fast")[0]["in_sync"]) == 3)
    must("the topic says how it confirms", cluster.objects("topic", "describe", "fast")[0]["durability"] == "local"
         and "a failover can lose the latest messages" in cluster.call("topic", "describe", "fast"))
    leader = partitions(cluster, "fast")[0]["leader"]
    followers = [n for n in NODES if n != leader]
    receipts = work / "fast-receipts"
    producer = Producer(cluster, "fast", receipts)

    def confirmed():
        return len(receipts.read_text().splitlines()) if receipts.exists() else 0
    until("lines are confirmed", confirmed)
    for node in followers:
        cluster.pause(node)
    before = producer.lines
    until("they are without the followers as well", lambda: confirmed() > before + 100)
    cluster.pause(leader)
    for node in followers:
        cluster.resume(node)
    cluster.environment["WAYBILL_SERVERS"] = cluster.servers[int(followers[0]) - 1]
    until("another node leads", lambda: partitions(cluster, "fast")[0]["leader"] in followers)
    last = producer.lines
    until("the producer goes on there", lambda: confirmed() > last)
    cluster.resume(leader)
    cluster.environment["WAYBILL_SERVERS"] = ",".join(cluster.servers)
    until("the former leader follows", lambda: len(partitions(cluster, "fast")[0]["in_sync"]) == 3)
    producer.end()
    came = cluster.call("consume", "fast", "--group", "reader", "--idle-exit", "3").splitlines()
    numbers = [int(line.removeprefix("line ")) for line in came]
    must("in order, and once", numbers == sorted(set(numbers)), numbers)
    must("all is there from the new leader on", numbers[-(producer.lines - last):] == list(range(last, producer.lines)),
         (last, producer.lines, numbers))
    _, said = cluster.try_call("verify", "--file", receipts, "--json")
    *each, summary = map(json.loads, said.splitlines())
    lost = summary["not_proved"]
    must("receipts tell what is lost", lost == producer.lines - len(numbers), (lost, producer.lines, len(numbers)))
    not_proved = {one["receipt"] for one in each if one["verdict"] not in ("in-log", "dropped")}
    must("the former leader has listed them", not_proved <= set(listed(cluster, leader, "fast-0")))
    say(f"a local topic: confirmed by the leader alone; of {producer.lines} lines {lost} were lost with it")


def main():
    binaries = programs.parse_bin(__doc__)
    with a_cluster(binaries, 3, "--partitions.checkpoint-interval=200ms", "--storage.generation-bytes=1MiB",
                   "--storage.history-bytes=0") as cluster:
        work, producer = cluster.work, None
        try:
            everybody_tells_the_same(cluster)
            producer = Producer(cluster, "orders", work / "receipts")
            partitions_move(cluster)
            a_node_is_emptied(cluster, work)
            what_lacks_its_beginning_moves(cluster)
            leaders_come_back(cluster)
            everything_is_there(cluster, producer)
            a_leader_by_force(cluster, cluster.stop)
            a_local_topic(cluster, work)
        finally:
            if producer:
                producer.ending.set()
                producer.process.kill()
    a_leader_by_force_after_a_crash(binaries)


if __name__ == "__main__":
    main()
