#!/usr/bin/env python3
"""A cluster loses its power, and the log of the leader is cut short on its disk: nobody loses what was confirmed.

Three nodes have a replica each of one partition. All are killed at once, before a checkpoint tells how far the leader's
log went. Its journal loses its second half, and SYNCED goes back with it, as on a disk that has lied: the node cannot
notice. They start again: every receipt is proved, by all three replicas.

Then a partition with two members: one is gone, and the other was started again. Nobody can say whether its log is whole, so
it leads only when a person says so.

Example: tests/system/cut_log_test.py --bin build/release/apps
"""
import json
import sys

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402

BATCHES = 60


def partition(cli, topic="orders"):
    """@returns what is said of it; nothing while nobody can say"""
    status, said = cli.try_call("partition", "describe", topic, "0", "--json")
    return json.loads(said.splitlines()[0]) if status == 0 else {}


def all_in_sync(cli):
    return len(partition(cli).get("in_sync", [])) == 3


def nobody_can_tell(cluster):
    """Of two members one is away, and the other does not know whether its disk still has everything."""
    cluster.call("topic", "create", "pair", "--replicas", "2", "--min-in-sync", "2")
    leader, other = partition(cluster, "pair")["replicas"]
    until("both are in sync", lambda: len(partition(cluster, "pair").get("in_sync", [])) == 2)
    cluster.call("publish", "pair", lines=["kept"] * 3)
    cluster.stop(other)
    cluster.kill(leader)
    cluster.start(leader)
    until("an alarm names the node to start",
          lambda: f"Start node {other}" in programs.in_one_line(cluster.try_call("alarms")[1]))
    must("nobody leads", partition(cluster, "pair")["state"] == "offline", partition(cluster, "pair"))
    cluster.call("partition", "force-leader", "pair", "0", leader, "--yes-lose-data")
    must("it is alone", partition(cluster, "pair")["in_sync"] == [leader], partition(cluster, "pair"))
    cluster.start(other)
    until("it leads, and the other one follows", lambda: partition(cluster, "pair").get("leader") == leader)
    came = cluster.call("consume", "pair", "--group", "reader", "--idle-exit", "2").splitlines()
    must("nothing is missing", came == ["kept"] * 3, came)
    say(f"node {leader} led on its own word when a person said so, and had lost nothing")


def main():
    binaries = programs.parse_bin(__doc__)
    with a_cluster(binaries, 3, "--partitions.checkpoint-interval=1h") as cluster:
        work = cluster.work
        cluster.call("topic", "create", "orders", "--replicas", "3", "--min-in-sync", "2")
        until("all three are in sync", lambda: all_in_sync(cluster))
        receipts = work / "receipts"
        with open(receipts, "w") as all_of_them:
            for part in range(BATCHES):  # an entry each
                cluster.call("publish", "orders", "--receipts", work / "some", lines=[f"{part} " + 4_000 * "."])
                all_of_them.write((work / "some").read_text())
        leader = partition(cluster)["leader"]
        must("all three have them", all_in_sync(cluster))
        cluster.kill()
        programs.tamper(cluster.data(leader), "active", "forget")
        say(f"three nodes have lost their power, and node {leader}, which led, the end of its log")
        cluster.start()
        cluster.await_answers()
        until("all three are in sync again", lambda: all_in_sync(cluster))
        must("another node leads", partition(cluster)["leader"] != leader, partition(cluster))
        status, said = cluster.try_call("verify", "--file", receipts)
        must("every receipt is proved", status == 0, said)
        say(f"they are back: all {BATCHES} receipts are proved")
        nobody_can_tell(cluster)


if __name__ == "__main__":
    main()
