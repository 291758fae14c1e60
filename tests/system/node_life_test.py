#!/usr/bin/python3
"""Nodes are drained, activated and removed. A cluster of three moves to three new nodes under traffic on every
protocol, and is restarted node by node.

Example: tests/system/node_life_test.py --bin build/release/apps
"""
import contextlib
import pathlib
import sys
import tempfile

sys.dont_write_bytecode = True
from protocol_traffic import Client, Traffic, http_addresses  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster_up import Cluster  # noqa: E402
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
    cli = cluster.cli
    until("all nodes are listed", lambda: len(states(cli)) == 6)
    for node in NEW:
        cli.call("node", "drain", node)
    cli.call("topic", "create", "orders", "--partitions", "6")
    cli.call("group", "set", "orders", "billing")
    cli.call("rebalance")
    must("only active nodes have replicas", hosts(cli) == set(OLD), hosts(cli))
    status, said = cli.try_call("partition", "move", "orders", "0", "--to", "1,2,4")
    must("a move to a draining node is refused", status == 1 and "waybill node activate 4" in said, said)
    status, said = cli.try_call("node", "remove", "1")
    must("a removal without a target is refused", status == 1 and states(cli)["1"] == "active", said)
    say("drained nodes get no replicas")


def move_under_traffic(cluster: Cluster, stack: contextlib.ExitStack, work: pathlib.Path) -> None:
    cli = cluster.cli
    traffic = Traffic(cluster, stack)
    traffic.add_kafka(cluster, stack)
    native = Client([""], lambda client, _: publish_native(cli, client))
    stack.callback(native.is_ending.set)
    clients = [*traffic.clients, native]
    await_confirms(clients)
    for node in NEW:
        cli.call("node", "activate", node)
    cli.call("node", "remove", "1")
    cluster.do("stop", "1")
    cluster.do("stop", "2")  # as if its machine had died
    until("node 2 leads nothing", lambda: all(each["state"] == "leading" and each["leader"] != "2"
                                              for each in cli.objects("partition", "list")))
    cli.call("node", "remove", "2")
    cli.call("node", "remove", "3")
    must("a removed node is listed while it runs", states(cli)["3"] == "removed", states(cli))
    cluster.do("stop", "3")
    until("the old nodes are forgotten", lambda: states(cli) == dict.fromkeys(NEW, "active"))
    must("the new nodes have every replica", hosts(cli) == set(NEW), hosts(cli))
    for node in NEW:
        await_healthy(cli)
        cluster.do("stop", node)
        cluster.do("start", node)
        await_confirms(clients)
    native.end()
    confirmed = traffic.end(work) + len(native.bodies)
    consumed = cli.call("consume", "orders", "--group", "billing", "--idle-exit", "2s").splitlines()
    must("every native message is there", set(native.bodies) <= set(consumed))
    await_healthy(cli)
    until("no alarm is left", lambda: cli.try_call("alarms")[0] == 0, details=lambda: cli.try_call("alarms")[1])
    cli.call("audit", "--deep")
    for address in http_addresses(cluster)[-3:]:
        down = [line for line in ask_http(address, "/metrics")[1].splitlines()
                if line.startswith("waybill_peer_reachable") and line.endswith(" 0")]
        must("the metrics miss no node", not down, down)
    say(f"{confirmed} messages during a move to new nodes and a rolling restart: each confirmed and consumed")


def the_last_replica_stays(cluster: Cluster) -> None:
    cli = cluster.cli
    cli.call("topic", "create", "single", "--replicas", "1", "--allow-single-replica")
    cli.call("publish", "single", lines=["only here"])
    (node,) = hosts(cli, "single")
    cluster.do("stop", node)
    until("it has no leader", lambda: cli.objects("partition", "list", "single")[0]["state"] != "leading")
    status, said = cli.try_call("node", "remove", node, "--fewer-replicas")
    must("the node stays", status == 1 and "last replica" in said and states(cli)[node] == "active", said)
    say("a node with the last replica of a partition is not removed")


def an_unlisted_node_is_removed(cluster: Cluster) -> None:
    """Release 0.2.0 leaves a drained node so: only the markers still count it."""
    cli = cluster.cli
    until("all nodes are listed", lambda: len(states(cli)) == 3)
    cli.call("amqp", "declare", "exchange", "events")
    cluster.do("stop", "3")
    for node in "12":
        cluster.do("stop", node)
        cluster.do("start", node)
    until("it is not listed", lambda: set(states(cli)) == {"1", "2"})
    status, said = cli.try_call("node", "remove", "4")
    must("a name that no node has had is refused", status == 1 and "has no node" in said, said)
    cli.call("node", "remove", "3")
    cluster.do("start", "3")
    until("it is removed when it returns", lambda: states(cli).get("3") == "removed")
    say("a node that is no longer listed can be removed")


def main() -> None:
    binaries = parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-node-life-") as folder, contextlib.ExitStack() as stack:
        cluster = Cluster(binaries, pathlib.Path(folder) / "cluster")
        stack.callback(cluster.end_if_alive, 2)
        cluster.up()
        an_unlisted_node_is_removed(cluster)
    with tempfile.TemporaryDirectory(prefix="waybill-node-life-") as folder, contextlib.ExitStack() as stack:
        work = pathlib.Path(folder)
        cluster = Cluster(binaries, work / "cluster")
        stack.callback(cluster.end_if_alive, 2)
        cluster.up("--nodes", "6")
        drained_nodes_get_nothing(cluster)
        move_under_traffic(cluster, stack, work)
        the_last_replica_stays(cluster)


if __name__ == "__main__":
    main()
