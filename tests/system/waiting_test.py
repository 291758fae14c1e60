#!/usr/bin/env python3
"""A partition that confirms nothing says so, wherever people look: for which nodes it waits, and since when. And
replicas that were asked for and are not there: they are counted as missing, and come when there are nodes for them.

Example: tests/system/waiting_test.py --bin build/release/apps
"""
import json
import re
import sys

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402

NODES = {"1", "2", "3"}


def partition(cli, topic, number=0):
    return cli.objects("partition", "describe", topic, str(number))[0]


def status(cli):
    """@returns the exit status, and what it found"""
    done, said = cli.try_call("cluster", "status", "--json")
    return done, json.loads(said)


def all_is_well(cli):
    until("all is well", lambda: status(cli)[0] == 0)


def stop_others(cluster, topic, others):
    """Leaves the partition's leader alone with itself. @returns the leader"""
    leader = partition(cluster, topic)["leader"]
    for node in sorted(others(leader)):
        cluster.stop(node)
    cluster.environment["WAYBILL_SERVERS"] = cluster.servers[int(leader) - 1]
    return leader


def start(cluster, nodes):
    for node in sorted(nodes):
        cluster.start(node)
    cluster.environment["WAYBILL_SERVERS"] = ",".join(cluster.servers)


def must_say_why(cli, topic, nodes):
    """@param nodes as they are named in a sentence"""
    since = rf"{topic}/0 has confirmed nothing since \d{{4}}-\d\d-\d\dT\d\d:\d\d:\d\dZ: it waits for {nodes}, "
    found = until(f"{topic} says that it waits", lambda: (p := partition(cli, topic))["waiting"] and p)
    must("programs of before still see a leader", found["state"] == "leading", found)
    must("whom it waits for, and since when", re.match(since, found["detail"]), found)
    must("what a person can do", "Bring the nodes back" in found["detail"], found)
    must("the partition's state",
         "State not confirming: " + found["detail"]
         in programs.in_one_line(cli.call("partition", "describe", topic, "0")))
    must("the topic's state", re.search(rf"^{topic} .* 1 not confirming$", cli.call("topic", "list"), re.MULTILINE),
         cli.call("topic", "list"))
    code, said = cli.try_call("cluster", "status")
    first = said.split("NODE ")[0]
    must("the status begins with it", code == 1 and first.startswith("Unhealthy")
         and "Partitions waiting for replicas" in first and found["detail"][:60] in first, said)
    alarms = {each["alarm"]: each for each in status(cli)[1]["alarms"] if each["subject"] == f"{topic}#0"}
    must("a critical alarm", alarms["partition-waits"]["level"] == "critical", alarms)
    must("none says that it still confirms", "set-at-minimum" not in alarms, alarms)
    for words, lines in ((("publish", topic), ["b"]), (("consume", topic, "--group", "fresh", "--idle-exit", "1"), [])):
        code, said = cli.try_call("--timeout", "3s", "--json", *words, lines=lines)
        error = json.loads(said.splitlines()[-1])
        must(f"{words[0]} says why it ran out of time", code == 1 and error["error"]["code"] == "timed_out"
             and re.search(since, error["error"]["detail"]), said)


def one_of_three(cluster):
    cluster.call("topic", "create", "orders")
    cluster.call("publish", "orders", lines=["a"])
    all_is_well(cluster)
    leader = stop_others(cluster, "orders", lambda leader: NODES - {leader})
    others = sorted(NODES - {leader})
    must_say_why(cluster, "orders", f"node {others[0]} or {others[1]}")
    start(cluster, others)
    all_is_well(cluster)
    cluster.call("publish", "orders", lines=["c"])
    say("one of three replicas: the partition waits, says so everywhere, and goes on")


def one_of_two(cluster):
    cluster.call("topic", "create", "pair", "--replicas", "2")
    found = until("both are in sync", lambda: len((p := partition(cluster, "pair"))["in_sync"]) == 2 and p)
    leader = stop_others(cluster, "pair", lambda leader: set(found["replicas"]) - {leader})
    other = next(node for node in found["replicas"] if node != leader)
    must_say_why(cluster, "pair", f"node {other}")
    start(cluster, [other])
    all_is_well(cluster)
    say("one of two replicas: likewise")


def who_cannot_begin(cluster):
    """Leaders go one after the other, and hand over: the last one has nobody who would store its first entry."""
    left = set(NODES)
    while len(left) > 1:
        leader = until("somebody leads", lambda: partition(cluster, "orders")["leader"])
        left.remove(leader)
        cluster.environment["WAYBILL_SERVERS"] = ",".join(cluster.servers[int(node) - 1] for node in sorted(left))
        cluster.stop(leader)
        until("it is known to be gone", lambda: partition(cluster, "orders")["leader"] != leader)
    until("it says whom it waits for", lambda: "it waits for node" in partition(cluster, "orders")["detail"])
    code, said = cluster.try_call("--timeout", "3s", "publish", "orders", lines=["d"])
    must("so does an error", code == 1 and "it waits for node" in said, said)
    start(cluster, NODES - left)
    all_is_well(cluster)
    say("a leader that cannot begin: the partition is offline, and says why")


def what_was_asked_for(cluster):
    cluster.call("node", "drain", "3", "--fewer-replicas")
    found = {each["topic"]: each for each in cluster.objects("topic", "list")}["orders"]
    must("it has two replicas", all(len(p["replicas"]) == 2 for p in found["partitions"]), found)
    must("three are remembered", found["replicas"] == 3, found)
    code, said = cluster.try_call("cluster", "status")
    must("that is not well", code == 1 and "orders/0: 2 of 3 replicas" in said, said)
    must("topics tell it", re.search(r"^orders .* 2 of 3 ", cluster.call("topic", "list"), re.MULTILINE))
    until("an alarm tells it", lambda: any(each["alarm"] == "under-replicated" and each["subject"] == "orders#0"
                                           and "2 of 3 replicas" in each["detail"]
                                           for each in status(cluster)[1]["alarms"]))
    cluster.call("node", "activate", "3")
    cluster.call("rebalance")
    must("the third is back", sorted(partition(cluster, "orders")["in_sync"]) == sorted(NODES))
    all_is_well(cluster)
    say("node drain --fewer-replicas: what is missing is known, and rebalance brings it back")


def another_number(cluster):
    cluster.call("topic", "set", "pair", "--replicas", "3")
    until("a third replica joins", lambda: len(partition(cluster, "pair")["in_sync"]) == 3)
    cluster.call("topic", "set", "pair", "--replicas", "2")
    until("one leaves", lambda: len(partition(cluster, "pair")["in_sync"]) == 2)
    code, said = cluster.try_call("topic", "set", "pair", "--replicas", "1")
    must("never fewer than confirm", code == 1 and "requires 2 replicas to confirm" in said, said)
    code, said = cluster.try_call("topic", "set", "pair", "--replicas", "4")
    must("nor more than there are nodes", code == 1 and "3 live nodes" in said, said)
    all_is_well(cluster)
    say("topic set --replicas: up and down, within what can be")


def made_while_one_is_away(cluster):
    cluster.stop("3")
    cluster.environment["WAYBILL_SERVERS"] = ",".join(cluster.servers[:2])
    cluster.call("topic", "create", "late")
    cluster.call("publish", "late", lines=["a"])
    must("the third has its place", sorted(partition(cluster, "late")["replicas"]) == sorted(NODES))
    start(cluster, ["3"])
    until("it is filled", lambda: len(partition(cluster, "late")["in_sync"]) == 3)
    all_is_well(cluster)
    say("topic create: also while one of three nodes is away")


def main():
    binaries = programs.parse_bin(__doc__)
    with a_cluster(binaries) as cluster:
        one_of_three(cluster)
        one_of_two(cluster)
        who_cannot_begin(cluster)
        what_was_asked_for(cluster)
        another_number(cluster)
        made_while_one_is_away(cluster)
        cluster.stop(*cluster.nodes)


if __name__ == "__main__":
    main()
