#!/usr/bin/python3
"""Nodes are drained, activated and removed. A cluster of three moves to three new nodes under traffic on every
protocol, and is restarted node by node.

Example: tests/system/node_life_test.py --bin build/release/apps
"""
import contextlib
import pathlib
import sys

sys.dont_write_bytecode = True
from protocol_traffic import Client, Traffic  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster, a_cluster  # noqa: E402
from support.programs import CommandLine, ask_http, parse_bin  # noqa: E402

OLD, NEW = "123", "456"


def states(cli: CommandLine) -> dict[str, str]:
    return {each["node"]: each["membership"] for each in cli.objects("node", "list")}


def hosts(cli: CommandLine, topic: str = "") -> set[str]:
    return {node for each in cli.objects("partition", "list", *filter(None, [topic])) for node in each["replicas"]}


def await_healthy(cli: CommandLine) -> None:
    until("the cluster is healthy", lambda: cli.try_call("cluster", "status")[0] == 0,
          details=lambda: cli.try_call("cluster", "status")[1])


def await_confirms(clients: list[Client]) -> None:
    for each in clients:
        before = each.confirmed()
        until("every client goes on", lambda: each.confirmed() > before + 3, details=lambda: each.last_error)


def publish_native(cli: CommandLine, client: Client) -> None:
    lines = [f"native {len(client.bodies) + number}" for number in range(5)]
    if cli.try_call("publish", "orders", lines=lines)[0] == 0:
        client.bodies += lines
    client.is_ending.wait(0.2)


def drained_nodes_get_nothing(cluster: Cluster) -> None:
    until("all nodes are listed", lambda: len(states(cluster)) == 6)
    for node in NEW:
        cluster.call("node", "drain", node)
    cluster.call("topic", "create", "orders", "--partitions", "6")
    cluster.call("group", "set", "orders", "billing")
    cluster.call("rebalance")
    must("only active nodes have replicas", hosts(cluster) == set(OLD), hosts(cluster))
    status, said = cluster.try_call("partition", "move", "orders", "0", "--to", "1,2,4")
    must("a move to a draining node is refused", status == 1 and "waybill node activate 4" in said, said)
    status, said = cluster.try_call("node", "remove", "1")
    must("a removal without a target is refused", status == 1 and states(cluster)["1"] == "active", said)
    say("drained nodes get no replicas")


def move_under_traffic(cluster: Cluster, stack: contextlib.ExitStack, work: pathlib.Path) -> None:
    traffic = Traffic(cluster, list(cluster.addresses("amqp").values()), list(cluster.addresses("http").values()), stack)
    traffic.add_kafka(cluster.kafka, stack)
    native = Client([""], lambda client, _: publish_native(cluster, client))
    stack.callback(native.is_ending.set)
    clients = [*traffic.clients, native]
    await_confirms(clients)
    for node in NEW:
        cluster.call("node", "activate", node)
    cluster.call("node", "remove", "1")
    cluster.stop("1")
    cluster.stop("2")  # as if its machine had died
    until("node 2 leads nothing", lambda: all(each["state"] == "leading" and each["leader"] != "2"
                                              for each in cluster.objects("partition", "list")))
    cluster.call("node", "remove", "2")
    cluster.call("node", "remove", "3")
    must("a removed node is listed while it runs", states(cluster)["3"] == "removed", states(cluster))
    cluster.stop("3")
    until("the old nodes are forgotten", lambda: states(cluster) == dict.fromkeys(NEW, "active"))
    must("the new nodes have every replica", hosts(cluster) == set(NEW), hosts(cluster))
    for node in NEW:
        await_healthy(cluster)
        cluster.stop(node)
        cluster.start(node)
        await_confirms(clients)
    native.end()
    confirmed = traffic.end(work) + len(native.bodies)
    consumed = cluster.call("consume", "orders", "--group", "billing", "--idle-exit", "2s").splitlines()
    must("every native message is there", set(native.bodies) <= set(consumed))
    await_healthy(cluster)
    until("no alarm is left", lambda: cluster.try_call("alarms")[0] == 0, details=lambda: cluster.try_call("alarms")[1])
    cluster.call("audit", "--deep")
    for address in [cluster.nodes[node].http for node in NEW]:
        down = [line for line in ask_http(address, "/metrics")[1].splitlines()
                if line.startswith("waybill_peer_reachable") and line.endswith(" 0")]
        must("the metrics miss no node", not down, down)
    say(f"{confirmed} messages during a move to new nodes and a rolling restart: each confirmed and consumed")


def the_last_replica_stays(cluster: Cluster) -> None:
    cluster.call("topic", "create", "single", "--replicas", "1", "--allow-single-replica")
    cluster.call("publish", "single", lines=["only here"])
    (node,) = hosts(cluster, "single")
    cluster.stop(node)
    until("it has no leader", lambda: cluster.objects("partition", "list", "single")[0]["state"] != "leading")
    status, said = cluster.try_call("node", "remove", node, "--fewer-replicas")
    must("the node stays", status == 1 and "last replica" in said and states(cluster)[node] == "active", said)
    say("a node with the last replica of a partition is not removed")


def an_unlisted_node_is_removed(cluster: Cluster) -> None:
    """Release 0.2.0 leaves a drained node so: only the markers still count it."""
    until("all nodes are listed", lambda: len(states(cluster)) == 3)
    cluster.call("amqp", "declare", "exchange", "events")
    cluster.stop("3")
    for node in "12":
        cluster.stop(node)
        cluster.start(node)
    until("it is not listed", lambda: set(states(cluster)) == {"1", "2"})
    status, said = cluster.try_call("node", "remove", "4")
    must("a name that no node has had is refused", status == 1 and "has no node" in said, said)
    cluster.call("node", "remove", "3")
    cluster.start("3")
    until("it is removed when it returns", lambda: states(cluster).get("3") == "removed")
    say("a node that is no longer listed can be removed")


def main() -> None:
    binaries = parse_bin(__doc__)
    with a_cluster(binaries) as cluster:
        an_unlisted_node_is_removed(cluster)
    with a_cluster(binaries, 6) as cluster, contextlib.ExitStack() as stack:
        drained_nodes_get_nothing(cluster)
        move_under_traffic(cluster, stack, cluster.work)
        the_last_replica_stays(cluster)


if __name__ == "__main__":
    main()
