#!/usr/bin/env python3
"""What a cluster makes of one replica that is damaged by hand, in an entry that nobody consumes any more.

Three nodes have a partition each way round; one of them, a follower, stops, and an entry of its copy is taken out, or
has changed places with the next. It starts and follows again. `waybill audit` reads the leader's copy, which is whole.
`waybill audit --deep` reads all, exits with 1, and names node and entry; `waybill verify` does not prove a receipt that
a replica contradicts. Whichever was asked: once it has answered, the damaged copy is begun anew and filled from its
leader, and then all balances and is proved.

Example: tests/system/tampered_replica.py --bin build/release/apps
"""
import json
import re
import sys

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402

NODES = ["1", "2", "3"]


def partition(cli):
    return cli.objects("partition", "describe", "orders", "0")[0]


def deep_audit(cli, *more):
    """@returns the exit status, and what is said of each node's replica"""
    status, said = cli.try_call("audit", "orders", "--deep", "--json", *more)
    return status, {each["node"]: each for each in map(json.loads, said.splitlines()) if "node" in each}


def a_whole_cluster(cluster, work):
    """@returns the receipts of what lies in its log"""
    cluster.call("topic", "create", "orders", "--replicas", "3", "--min-in-sync", "2")
    cluster.call("group", "set", "orders", "readers")
    receipts = []
    for part in range(60):  # an entry each, in several generations
        cluster.call("publish", "orders", "--receipts", work / "receipts", "--ledger", work / "till.ledger",
                     lines=[f"{part} " + 4_000 * "."] * 3)
        receipts += (work / "receipts").read_text().split()
    cluster.call("consume", "orders", "--group", "readers", "--max", "1")
    until("all three are in sync, and the preferred one leads: it stays so", lambda: len(partition(cluster)["in_sync"]) == 3
          and partition(cluster)["leader"] == partition(cluster)["replicas"][0])
    status, found = deep_audit(cluster)
    must("every replica's books balance", status == 0 and sorted(found) == NODES
         and all(each["balances"] and each["confirmed"] == 180 for each in found.values()), found)
    status, found = deep_audit(cluster, "--with", work / "till.ledger")
    must("a producer's ledger is held against its leader's books: a follower may be behind", status == 0
         and len([n for n in NODES if found[n]["ends"]]) == 1, found)
    said = cluster.call("verify", receipts[0])
    must("a receipt is proved by all of them", "on 3 of 3 replicas" in said, said)
    say("three replicas: `audit --deep` reads all of them, and they balance")
    return receipts


def damage(cluster, node, how):
    """@returns the entry that is missing there now"""
    topic = cluster.objects("topic", "describe", "orders")[0]["id"]
    cluster.stop(node)
    entry = programs.tamper(cluster.data(node), "sealed", how, "--topic", topic)
    cluster.start(node)
    until("it follows again", lambda: len(partition(cluster)["in_sync"]) == 3)
    return entry


def tells_an_audit(cli, node, entry, _):
    status, found = deep_audit(cli)
    faults = found[node]["faults"]
    must("the audit of all replicas finds the one that is not whole", status == 1
         and [n for n in NODES if not found[n]["balances"]] == [node], found)
    must("it names the entry", any(entry["index"] in map(int, re.findall(r"\d+", each)) for each in faults), faults)


def tells_its_receipt(cli, node, _, receipt):
    status, said = cli.try_call("verify", receipt)
    must("its receipt is not proved: a replica has lost it", status == 1 and f"node {node}" in said, said)


def is_filled_again(cluster, node, receipt):
    log = cluster.nodes[node].log
    until("the damaged copy is given up", lambda: "copy-renewed" in log.read_text())
    until("all three are whole", lambda: len(partition(cluster)["in_sync"]) == 3 and deep_audit(cluster)[0] == 0)
    said = cluster.call("verify", receipt)
    must("its receipt is proved by all of them", "on 3 of 3 replicas" in said, said)


def main():
    binaries = programs.parse_bin(__doc__)
    with a_cluster(binaries, 3, "--partitions.checkpoint-interval=200ms", "--partitions.audit-interval=0ms",
                   "--storage.generation-bytes=512KiB") as cluster:
        receipts = a_whole_cluster(cluster, cluster.work)
        followers = [n for n in NODES if n != partition(cluster)["leader"]]
        for node, how, tells, words in zip(followers, ("take", "swap"), (tells_an_audit, tells_its_receipt),
                                           ("an entry is gone", "two have changed places")):
            entry = damage(cluster, node, how)
            receipt = receipts[entry["first_offset"]]
            status, said = cluster.try_call("audit", "orders")
            must("the leader's copy is whole", status == 0, said)
            tells(cluster, node, entry, receipt)
            is_filled_again(cluster, node, receipt)
            say(f"{words} in one replica: found, named, and filled again")


if __name__ == "__main__":
    main()
