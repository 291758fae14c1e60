#!/usr/bin/env python3
"""`waybill trace` on a cluster: the life of a message, also after its leader was killed.

Example: tests/system/trace_test.py --bin build/release/apps
"""
import re
import sys

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402

NODES = ["1", "2", "3"]


def life_of(cli, receipt):
    return cli.objects("trace", receipt)[0]


def steps_of(story):
    """What happened, when, and to whom; without where it is written, which changes once."""
    return [{key: value for key, value in step.items() if key not in ("entry", "epoch")} for step in story["steps"]]


def publish(cli, work, *words):
    """@returns the message's receipt, by which it is traced"""
    receipts = work / "receipts"
    receipts.unlink(missing_ok=True)
    cli.call("publish", "orders", "--receipts", receipts, *words, lines=["a table"])
    return receipts.read_text().split()[0]


def a_whole_life(cli, work):
    receipt = publish(cli, work, "--key", "order-17")
    cli.call("consume", "orders", "--group", "billing", "--name", "ann", "--max", "1")
    story = life_of(cli, receipt)
    kinds = [step["what"] for step in story["steps"]]
    must("it was received, on every disk, committed, delivered to a group that came then, and acknowledged",
         kinds == ["received", "stored", "stored", "stored", "committed", "group-created", "delivered", "acked"], story)
    must("by name", sorted(step["node"] for step in story["steps"] if step["what"] == "stored") == NODES
         and story["steps"][-1]["consumer"] == "ann", story)
    told = cli.call("trace", receipt)
    must("it fits a terminal", max(map(len, told.splitlines())) <= 80, told)
    told = programs.in_one_line(told)
    for words in (r"key order-17", r"received from producer ", r"stored on node 3", r" billing delivered to ann",
                  r" billing acknowledged by ann", r"For group billing it is settled\."):
        must(f"people are told: {words}", re.search(words, told), told)
    by_key = cli.objects("trace", "orders", "--key", "order-17")
    must("its key finds it", [each["id"] for each in by_key] == [receipt.split("@")[0]], by_key)
    status, said = cli.try_call("trace", "orders", "--key", "order-18")
    must("another does not, and is not called gone", status == 1 and "holds no message with this key." in said, said)
    say("a message's life, on three nodes")
    return receipt, story


def it_outlives_its_leader(cluster, work, receipt, story):
    until("what the leader saw is written", lambda: all("entry" in step for step in life_of(cluster, receipt)["steps"]))
    leader = cluster.objects("partition", "describe", "orders", "0")[0]["leader"]
    fresh = publish(cluster, work)
    cluster.kill(leader)
    until("another leads", lambda: cluster.objects("partition", "describe", "orders", "0")[0]["leader"] not in ("", leader))
    must("the life is the same", steps_of(life_of(cluster, receipt)) == steps_of(story), life_of(cluster, receipt))
    kinds = {step["what"] for step in life_of(cluster, fresh)["steps"]}
    must("what the leader took along is said to be missing", kinds & {"committed", "leader-changed"}, kinds)
    say("the same after its leader was killed; what that had not written is said to be missing")


def wrong_words(cli):
    for words, status, wanted in ((("orders",), 2, "TOPIC/PARTITION/OFFSET"), (("orders/0/99",), 1, "does not exist yet"),
                                  (("orders/7/0",), 1, "partitions 0 to 0"), (("bills/0/0",), 1, "bills")):
        found = cli.try_call("trace", *words)
        must(f"trace {' '.join(words)} is refused, with the reason", found[0] == status and wanted in found[1], found)


def main():
    binaries = programs.parse_bin(__doc__)
    with a_cluster(binaries) as cluster:
        cluster.call("topic", "create", "orders", "--replicas", "3")
        until("all replicas are in sync",
              lambda: len(cluster.objects("partition", "describe", "orders", "0")[0]["in_sync"]) == 3)
        receipt, story = a_whole_life(cluster, cluster.work)
        wrong_words(cluster)
        it_outlives_its_leader(cluster, cluster.work, receipt, story)


if __name__ == "__main__":
    main()
