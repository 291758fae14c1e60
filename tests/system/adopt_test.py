#!/usr/bin/env python3
"""ZooKeeper comes back without its data: leaders go on, and what nobody leads is taken in again with everything in it.
And a single node becomes one of a cluster.

Example: tests/system/adopt_test.py --bin build/release/apps
"""
import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster  # noqa: E402

MESSAGES = 2_000


def lines_of(what, count):
    return [f"{what} {number}" for number in range(count)]


def part_of(cli, topic):
    return cli.objects("partition", "describe", topic, "0")[0]


def is_whole(cli, topic):
    now = part_of(cli, topic)
    return now["state"] == "leading" and len(now["in_sync"]) == 3


def leaders_go_on(cluster):
    cluster.call("topic", "create", "orders", "--partitions", "1", "--keep", "1h")
    until("it has its replicas", lambda: is_whole(cluster, "orders"))
    cluster.call("group", "set", "orders", "billing")
    cluster.call("publish", "orders", lines=lines_of("before", MESSAGES))
    cluster.call("consume", "orders", "--group", "billing", "--max", "500")
    epoch = part_of(cluster, "orders")["epoch"]
    cluster.stop("zookeeper")
    cluster.call("publish", "orders", lines=lines_of("without", 100))
    cluster.replace_zookeeper()
    until("a topic can be made again", lambda: cluster.try_call("--timeout", "5", "topic", "create", "later",
                                                                "--partitions", "1")[0] == 0
          or "later" in cluster.call("topic", "list").split())  # it came after the answer was given up
    until("its leader has written its record back", lambda: is_whole(cluster, "orders")
          and part_of(cluster, "orders")["epoch"] > epoch)
    cluster.call("publish", "orders", lines=lines_of("after", 100))
    cluster.kill("2")
    cluster.start("2")
    until("a node that was killed finds its topics again", lambda: is_whole(cluster, "orders"))
    status, books = cluster.audit()
    must("the books balance", status == 0 and books["orders", 0]["confirmed"] == MESSAGES + 200, (status, books))
    say("ZooKeeper came back empty: leaders went on, and wrote back what it had lost")


def copies_are_taken_in_again(cluster):
    """All nodes were started again meanwhile: nobody leads anything."""
    cluster.stop(*cluster.nodes)
    shutil.copytree(cluster.data("1"), cluster.work / "read")
    status, copies, faults = programs.read_directory(cluster.work / "read")
    must("a copy knows its topic's name", status == 0 and {("orders", 0), ("later", 0)} <= copies.keys(),
         (status, copies, faults))
    cluster.replace_zookeeper()
    cluster.start()
    cluster.await_answers()
    status, said = until("the copies are told", lambda: (found := cluster.try_call("audit")) and "Not served" in found[1]
                         and found)
    must("an audit does not say that the books balance", status == 1 and "books balance" not in said
         and "orders" in said, (status, said))
    must("it waits for only one of the offline partitions", said.count("The partition is offline: ") == 1, said)
    for topic in ((), ("orders",)):
        said = programs.in_one_line(cluster.try_call("group", "list", *topic)[1])
        must("a list of groups says that it is incomplete", "topic orders leave out 1 partition" in said, said)
    said = programs.in_one_line(cluster.try_call("alarms")[1])
    must("the alarm says the topic's name, and what to do", "orders/0" in said and "waybill cluster adopt" in said, said)
    must("no empty topic takes a name", cluster.try_call("topic", "create", "later", "--partitions", "2")[0] == 1)
    must("no node is removed meanwhile", cluster.try_call("node", "remove", "3", "--fewer-replicas")[0] == 1)
    plan = cluster.objects("cluster", "adopt", "--dry-run")[0]
    must("a dry run tells both", {each["topic"]: bool(each["hindrance"]) for each in plan["topics"]}
         == {"orders": False, "later": False}, plan)
    must("and changes nothing", part_of(cluster, "orders")["state"] == "offline")
    must("nobody is asked without a terminal", cluster.try_call("cluster", "adopt", "orders")[0] == 2)
    told = cluster.objects("cluster", "adopt", "--yes")[0]
    must("nothing is in the way", not any(each["hindrance"] for each in told["topics"]), told)
    until("the others follow", lambda: is_whole(cluster, "orders"))
    status, books = cluster.audit()
    group = books["orders", 0]["groups"][0]
    must("everything came back", status == 0 and books["orders", 0]["confirmed"] == MESSAGES + 200
         and group["group"] == "billing" and group["acked"] == 500, (status, books))
    must("the settings, too", cluster.objects("topic", "describe", "orders")[0]["retention"]["keep_ms"]
         == 3_600_000)
    rest = cluster.call("consume", "orders", "--group", "billing", "--idle-exit", "2").splitlines()
    must("the group goes on where it was", len(rest) == MESSAGES + 200 - 500, len(rest))
    must("there is nothing left to do", "Every replica is served" in cluster.call("cluster", "adopt"))
    say("all nodes were started again: one command took everything in")


def adoption_waits_for_the_nodes_with_more(cluster: Cluster) -> None:
    """Node 1 has missed messages, and is the first to register with the empty ZooKeeper."""
    cluster.await_in_sync()
    cluster.stop("1")
    cluster.call("publish", "orders", lines=lines_of("missed", 10))
    cluster.kill("2", "3")
    cluster.replace_zookeeper()
    cluster.start("1")
    until("node 1 offers its replicas", lambda: "did not report" in cluster.try_call("cluster", "adopt", "--dry-run")[1])
    log = cluster.work / "adopt.log"
    with log.open("w") as output, cluster.begin("cluster", "adopt", "--yes", stdout=output, stderr=subprocess.STDOUT) as adopt:
        until("the command waits or ends", lambda: "Waiting" in log.read_text() or adopt.poll() is not None)
        cluster.start()
    must("it has waited for both nodes", "node 2 and node 3" in log.read_text(), log.read_text())
    must("and succeeds", adopt.returncode == 0, log.read_text())
    until("all three have a replica", lambda: is_whole(cluster, "orders"))
    must("nothing is missing", cluster.call("consume", "orders", "--group", "billing", "--idle-exit", "2").splitlines()
         == lines_of("missed", 10))
    say("an unattended adoption waited for the nodes that had more")


def a_node_without_a_replica_names_the_command(cluster: Cluster) -> None:
    """It has seen the leader go, and has no replica whose claim would find the record missing."""
    def explains() -> bool:
        return "`waybill cluster adopt`" in other.objects("partition", "describe", "orders", "0")[0]["detail"]

    cluster.call("topic", "create", "orders", "--partitions", "1")
    partition = cluster.await_in_sync()["orders", 0]
    other = next(node.waybill for name, node in cluster.nodes.items() if name not in partition["replicas"])
    other.call("publish", "orders", lines=["kept"])
    cluster.kill("zookeeper", partition["leader"])
    cluster.replace_zookeeper()
    cluster.start()
    cluster.await_answers()
    until("the node without a replica names the command", explains, 60, lambda: other.call("partition", "list"))
    cluster.call("cluster", "adopt", "--yes")
    must("nothing is missing", other.call("consume", "orders", "--group", "billing", "--max", "1").split() == ["kept"])
    say("a node without a replica explained an offline partition")


def a_single_node_joins(binaries, work):
    port = programs.free_port()
    directory = work / "joined"
    directory.mkdir()
    node = programs.Node(binaries, directory / "node-1", port, work / "single.log", "--storage.disk-free-min=0")
    cli = programs.CommandLine(binaries, port)
    try:
        node.start()
        cli.call("topic", "create", "orders", "--partitions", "1")
        cli.call("topic", "create", "later", "--partitions", "1")
        cli.call("publish", "orders", lines=lines_of("single", MESSAGES))
        node.stop()
    finally:
        node.kill_if_alive()
    with Cluster(binaries, directory) as cluster:
        until("an alarm says the topic's name",
              lambda: 'topic "orders"' in programs.in_one_line(cluster.try_call("alarms")[1]))
        cluster.call("topic", "create", "later", "--partitions", "1")
        plan = cluster.objects("cluster", "adopt", "--dry-run")[0]
        must("a dry run says which name is taken", {each["topic"]: bool(each["hindrance"]) for each in plan["topics"]}
             == {"orders": False, "later": True}, plan)
        cluster.call("cluster", "adopt", "--yes", "--replicas", "3", "--as", "later=later-old")
        must("both topics are there", {"later", "later-old"} <= set(cluster.call("topic", "list").split()))
        until("it has three replicas", lambda: is_whole(cluster, "orders"))
        status, books = cluster.audit()
        must("all of it is there", status == 0 and books["orders", 0]["confirmed"] == MESSAGES, (status, books))
        say("a single node has become a cluster, with the same command")


def main():
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-adopt-") as directory:
        work = pathlib.Path(directory)
        with Cluster(binaries, work) as cluster:
            leaders_go_on(cluster)
            copies_are_taken_in_again(cluster)
            adoption_waits_for_the_nodes_with_more(cluster)
        a_single_node_joins(binaries, work)
        (work / "four").mkdir()
        with Cluster(binaries, work / "four", 4) as cluster:
            a_node_without_a_replica_names_the_command(cluster)


if __name__ == "__main__":
    main()
