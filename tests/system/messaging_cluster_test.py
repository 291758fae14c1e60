#!/usr/bin/env python3
"""Filters, broadcast and transactional messages on a cluster whose leader is killed between the decisions.

Example: tests/system/messaging_cluster_test.py --bin build/release/apps
"""
import os
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster  # noqa: E402
from support.programs import parse_bin  # noqa: E402

COUNT = 300
INSTANCE = ("--group", "cache", "--broadcast", "--instance", "a")


def prepare(cluster: Cluster, tag: str) -> list[str]:
    return cluster.call("publish", "orders", "--tag", tag, "--prepare", "shop", "--id-from-key", "--key-field", "1",
                        lines=[f"{tag}-{each}" for each in range(COUNT)]).split()


def drain(cluster: Cluster, *words: str) -> list[str]:
    return sorted(cluster.call("consume", "orders", "--idle-exit", "1s", *words).split())


def run(cluster: Cluster) -> None:
    cluster.call("topic", "create", "orders")
    leader = cluster.await_in_sync()["orders", 0]["leader"]
    cluster.call("group", "set", "orders", "shipping", "--tag", "paid")
    must("a new instance has nothing", not drain(cluster, *INSTANCE))
    paid, new = prepare(cluster, "paid"), prepare(cluster, "new")
    cluster.call("transaction", "commit", lines=paid[:100] + new)
    cluster.call("transaction", "rollback", lines=paid[100:200])
    cluster.kill(leader)

    status, said = cluster.try_call("transaction", "commit", "--json", lines=paid[:200])
    must("the new leader knows each decision", status == 1 and said.count('"already_decided"') == 100
         and '"committed":100' in said, said[-1000:])
    must("and the undecided messages", cluster.call("transaction", "list", "orders", "--receipts").split() == paid[200:])
    cluster.call("transaction", "check", "orders", "--group", "shop", "--older", "0", "--once",
                 "--exec", "grep -q '[02468]$' && echo commit || echo rollback")
    wanted = sorted(f"paid-{each}" for each in [*range(100), *range(200, COUNT, 2)])
    must("the filtered group gets the committed messages of its tag", drain(cluster, "--group", "shipping") == wanted)
    must("the instance gets all committed messages",
         drain(cluster, *INSTANCE) == sorted(wanted + [f"new-{each}" for each in range(COUNT)]))
    counts = cluster.objects("group", "describe", "orders", "shipping")[0]["partitions"][0]
    must("the others are counted once each",
         [counts[each] for each in ("filtered", "rolled_back", "undecided", "ready")] == [COUNT, 150, 0, 0], counts)
    cluster.start(leader)
    cluster.await_in_sync()
    until("the books balance", lambda: cluster.audit()[0] == 0)
    say("decisions, filters and instances outlive their leader")


def a_late_partition_starts_with_the_instance(cluster: Cluster) -> None:
    for topic in ("running", "returning"):
        cluster.call("topic", "create", topic, "--partitions", "3", "--replicas", "1", "--allow-single-replica")
        cluster.call("group", "set", topic, "other")

    def publish(topic: str, word: str) -> list[str]:
        lines = [f"{word}-{each}" for each in range(30)]
        cluster.call("publish", topic, "--key-field", "1", lines=lines)
        return sorted(lines)
    for topic in ("running", "returning"):
        publish(topic, "before")
    node = cluster.partitions()["returning", 2]["leader"]
    cluster.stop(node)
    until("a partition is offline", lambda: cluster.partitions()["returning", 2]["state"] != "leading")
    with cluster.begin("consume", "returning", *INSTANCE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as first:
        assert first.stderr
        first.stderr.readline()  # it has subscribed
        first.terminate()
        must("a new instance has nothing", not first.communicate()[0])
    with cluster.begin("consume", "running", "--max", "30", "--idle-exit", "30s", *INSTANCE,
                       stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as running:
        assert running.stderr
        running.stderr.readline()  # it has subscribed
        cluster.start(node)
        must("a running instance gets what follows its start",
             publish("running", "after") == sorted(running.communicate()[0].split()))
    wanted = publish("returning", "after")
    cluster.call("consume", "returning", "--group", "other", "--max", "60")
    found = sorted(cluster.call("consume", "returning", "--idle-exit", "1s", *INSTANCE).split())
    must("so does one that subscribes again, as each take over HTTP does, after the other group", found == wanted, found)
    say("a partition that was offline starts at the time of the subscription")


def main() -> None:
    binaries = parse_bin(__doc__).resolve()
    os.environ["WAYBILLD_NODE_BROADCAST_GRACE"] = "1h"
    with tempfile.TemporaryDirectory(prefix="waybill-messaging-") as directory:
        with Cluster(binaries, Path(directory)) as cluster:
            run(cluster)
            a_late_partition_starts_with_the_instance(cluster)


if __name__ == "__main__":
    main()
