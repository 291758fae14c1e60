#!/usr/bin/python3
"""Data of the previous release opens whole, and keeps its version and its features until `waybill cluster finalize`,
which runs under traffic on every protocol. The cluster's version survives a ZooKeeper that loses its data.

With --previous, the three nodes first go from that build to this one, back, and up again, one at a time.

Example: tests/system/finalize_test.py --bin build/release/apps --previous ../waybill-0.3.0/build/release/apps
"""
import argparse
import concurrent.futures
import contextlib
import functools
import json
import pathlib
import shutil
import signal
import sys
import tempfile

import pika  # type: ignore[import]

sys.dont_write_bytecode = True
import protocol_traffic  # noqa: E402
import rolling_restart_test as traffic  # noqa: E402
from release_samples import (CURRENT, PREVIOUS, Release, channel_to, check_sample, consume_sample, copy_cluster,  # noqa: E402
                             format_of, listeners_of, single_node, values_in, versions)
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster_up import Cluster  # noqa: E402
from support.kafka_brokers import produce, take_and_commit  # noqa: E402

NODES = traffic.NODES
Clients = list[traffic.Producer | protocol_traffic.Client]
# `cluster up` starts one program for all nodes. This one runs the build that is linked beside the node's directory.
CHOOSER = '#!/bin/sh\nexec "${2#--node.data-dir=}.build" "$@" --node.upgrade-alarm-after=1s\n'


def upgrade_single_node(binaries: pathlib.Path, previous: pathlib.Path | None, work: pathlib.Path) -> None:
    data = shutil.copytree(PREVIOUS.sample("single") / "node", work / "single")
    for build in (binaries, previous) if previous else ():
        with single_node(build, data) as (node, at):
            check_sample(at, PREVIOUS, "single")
    with single_node(binaries, data, "--node.upgrade-alarm-after=1s") as (node, at):
        cli = at.cli

        def is_reminded() -> bool:
            return "upgrade-unfinished" in cli.try_call("alarms")[1]

        check_sample(at, PREVIOUS, "single")
        must("the transaction is still open", values_in(at, "payments") == ["paid"])
        cli.call("cluster", "finalize", "--dry-run")
        must("nothing has changed yet", versions(cli) == [PREVIOUS.versions] and format_of(data) == PREVIOUS.format,
             versions(cli))
        listed = cli.call("node", "list")
        must("`node list` names the next step", "waybill cluster finalize" in listed and "downgraded" not in listed, listed)
        until("an alarm reminds of it", is_reminded)
        done = cli.objects("cluster", "finalize")[0]
        until("the alarm clears", lambda: not is_reminded())
        must("it has audited, and raised the version",
             (done["was"], done["cluster_version"]) == (PREVIOUS.cluster_version, CURRENT.cluster_version) and done["audit"],
             done)
        node.kill()
        node.start()
        must("that is kept", versions(cli) == [CURRENT.versions] and format_of(data) == CURRENT.format, versions(cli))
        must("it may be repeated", "already" in cli.call("cluster", "finalize"))
        check_sample(at, PREVIOUS, "single")
        consume_sample(at, PREVIOUS)
        node.stop()
    if previous:
        status, said = programs.try_run(previous / "waybilld" / "waybilld", f"--node.data-dir={data}", "--http.listen=",
                                        f"--net.listen=127.0.0.1:{programs.free_port()}")
        must("the previous release refuses the directory", status != 0 and f"version {CURRENT.format}" in said, said)
    status, _, faults = programs.read_directory(data)
    must("the second reader finds no fault", status == 0, faults)
    with programs.a_node(binaries, "new") as (fresh, _):
        must("a new directory has the newest version", versions(fresh) == [CURRENT.versions], versions(fresh))
    say(f"a single node: version and format {PREVIOUS.versions} until finalize, then {CURRENT.versions}")


def choose_build(cluster: Cluster, node: str, build: pathlib.Path) -> None:
    link = cluster.directory / f"node-{node}.build"
    link.unlink(missing_ok=True)
    link.symlink_to((build / "waybilld" / "waybilld").resolve())


def start_sample(cluster: Cluster, release: Release, build: pathlib.Path, *words: str) -> None:
    copy_cluster(release, cluster.directory)
    for node in NODES:
        choose_build(cluster, node, build)
    chooser = cluster.directory / "waybilld"
    chooser.write_text(CHOOSER)
    chooser.chmod(0o755)
    cluster.up("--waybilld", chooser, *words)


def await_whole(cluster: Cluster) -> None:
    until("every replica is in sync",
          lambda: all(len(each["in_sync"]) == 3 for each in cluster.cli.objects("partition", "list")))


def await_confirms(clients: Clients) -> None:
    before = [each.confirmed() for each in clients]
    until("every client makes progress", lambda: all(each.confirmed() > seen for each, seen in zip(clients, before)),
          details=lambda: [getattr(each, "last_error", "") for each, seen in zip(clients, before) if each.confirmed() == seen])


def lone_node_routes_nothing(cluster: Cluster) -> None:
    """Also before `finalize`: the others may know bindings that ZooKeeper has lost."""
    def publish() -> None:
        with channel_to(cluster.amqp[0]) as channel:
            channel.basic_publish("events", "user.created", "alone")

    first, *others = NODES
    for node in NODES:
        cluster.do("stop", node)
    cluster.do("start", first)
    until("the node has its session", lambda: cluster.cli.try_call("node", "list")[0] == 0)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        outcome = pool.submit(publish)
        concurrent.futures.wait([outcome], 15)
        for node in others:
            cluster.do("start", node)
        must("a lone node nacks", isinstance(outcome.exception(), pika.exceptions.NackError), outcome.exception())
    await_whole(cluster)


def awaiting_finalize(cluster: Cluster) -> list[bool]:
    """@returns for each node, whether the console offers to finalize"""
    status, text = programs.ask_http(cluster.http_addresses()[0], "/v1/nodes")
    return [each["awaits_finalize"] for each in json.loads(text)["items"]] if status == 200 else []


def check_mixed(cluster: Cluster) -> None:
    """Each node gets the others' metrics and alarms, and reaches their leaders, whichever release they run."""
    for address in cluster.http_addresses():
        def get(path: str) -> str:
            ask = functools.partial(programs.ask_http, address, f"/v1/{path}")
            return str(until(f"{address} answers {path}", lambda: (got := ask())[0] == 200 and got[1], details=ask))

        until("no node is stale", lambda: [each["stale"] for each in json.loads(get("nodes"))["items"]] == [False] * 3)
        until("the new release's alarm arrives", lambda: "upgrade-unfinished" in get("alarms"))
        for path in ("overview", f"topics/{traffic.TOPIC}/groups", f"topics/{traffic.TOPIC}/messages", "messages/orders/0/4",
                     "topics/orders/groups/billing/dead-letters"):
            get(path)
    for server in cluster.servers:
        status, said = cluster.cli.try_call("--server", server, "cluster", "finalize")
        must("an older node stops finalize, whichever node is asked", status == 1 and "older" in said, said)


def roll(cluster: Cluster, clients: Clients, build: pathlib.Path, kills: bool) -> None:
    for node in NODES:
        choose_build(cluster, node, build)
        for action in ("kill",) if kills else ("stop", "start"):
            cluster.do(action, node)
            await_confirms(clients)
        cluster.running(node)
        await_whole(cluster)
        cluster.cli.call("audit", "--deep")
        check_sample(listeners_of(cluster, node), PREVIOUS, "cluster")
        if len({(cluster.directory / f"node-{each}.build").resolve() for each in NODES}) > 1:
            check_mixed(cluster)
    for log in cluster.directory.glob("node-*.log"):
        refused = [line for line in log.read_text().splitlines() if "a message was refused" in line]
        must("every node has understood the others", not refused, refused)
    say(f"all nodes run {build}")


def finalize(cluster: Cluster, clients: Clients) -> None:
    cli, directories = cluster.cli, [cluster.directory / f"node-{node}" for node in NODES]
    cluster.do("stop", "3")
    status, said = cli.try_call("cluster", "finalize")
    must("an absent node stops it by name", status == 1 and "node 3 has replicas" in said.lower(), said)
    cluster.do("start", "3")
    await_whole(cluster)
    must("no node was marked", versions(cli) == [PREVIOUS.versions] * 3 and {*map(format_of, directories)} == {PREVIOUS.format},
         versions(cli))
    until("the preferred leaders lead again", lambda: all(
        each["state"] == "leading" and each["leader"] == each["replicas"][0] for each in cli.objects("partition", "list")))
    epochs = [each["epoch"] for each in cli.objects("partition", "list")]
    until("the console offers it", lambda: awaiting_finalize(cluster) == [True] * 3)
    cli.call("cluster", "finalize")
    must("every directory has the new format", {*map(format_of, directories)} == {CURRENT.format})
    until("every node has the new version", lambda: versions(cli) == [CURRENT.versions] * 3)
    until("the console no longer offers it", lambda: awaiting_finalize(cluster) == [False] * 3)
    await_confirms(clients)
    must("no leader has changed", epochs == [each["epoch"] for each in cli.objects("partition", "list")])
    check_sample(listeners_of(cluster), PREVIOUS, "cluster")
    say("finalized under traffic")


def a_kafka_group_outlives_a_rolling_restart(cluster: Cluster) -> None:
    address = ",".join(cluster.kafka)
    produce(address, "views", ["0", *NODES])
    take_and_commit(address, "day shift", "views")
    for node in NODES:
        for action in "stop", "start":
            cluster.do(action, node)
        await_whole(cluster)
        found = take_and_commit(address, "day shift", "views")
        must("it continues at its commit", found == (int(node), node), found)
    say("Kafka's clients are served, and keep their position through a rolling restart")


def version_is_written_back(cluster: Cluster) -> None:
    for name in ("3", "zookeeper"):
        cluster.do("stop", name)
    for lost in (cluster.directory / "node-3", cluster.directory / "zookeeper" / "data"):
        shutil.rmtree(lost)
        lost.mkdir()
    cluster.do("start", "zookeeper")
    logs = cluster.directory / "zookeeper" / "data" / "version-2"
    record = f'"version":{CURRENT.cluster_version}}}'.encode()
    until("the version is written back", lambda: any(record in each.read_bytes()[:1 << 20] for each in logs.glob("log.*")))
    cluster.do("start", "3")
    until("every node has the new version", lambda: versions(cluster.cli) == [CURRENT.versions] * 3)
    say("the version outlives ZooKeeper's data")


def upgrade(cluster: Cluster, binaries: pathlib.Path, previous: pathlib.Path | None, stack: contextlib.ExitStack) -> None:
    cli, work = cluster.cli, cluster.directory.parent
    start_sample(cluster, PREVIOUS, previous or binaries)
    await_whole(cluster)
    if not previous:
        lone_node_routes_nothing(cluster)
    else:
        said = cli.call("cluster", "finalize") + cli.call("node", "list")
        must("the new command finds nothing to do before a node is upgraded",
             f"already finalized (cluster version {PREVIOUS.cluster_version})" in said and "not finalized" not in said, said)
    check_sample(listeners_of(cluster), PREVIOUS, "cluster")
    cli.call("topic", "create", traffic.TOPIC, "--partitions", "3")
    older = programs.CommandLine(previous or binaries, 1)
    older.environment = cli.environment
    producers = [traffic.Producer(client, work, number) for number, client in enumerate((cli, older))]
    consumers = [traffic.Consumer(client, work, "workers", number) for number, client in enumerate((cli, older))]
    for process in [each.process for each in producers] + [each.process for each in consumers]:
        stack.callback(process.kill)
    other_protocols = protocol_traffic.Traffic(cli, cluster.amqp, cluster.http_addresses(), stack)
    other_protocols.add_kafka(",".join(cluster.kafka), stack)
    clients: Clients = [*producers, *other_protocols.clients]
    await_confirms(clients)
    if previous:
        for build, kills in ((binaries, False), (previous, True), (binaries, True)):
            roll(cluster, clients, build, kills)
    finalize(cluster, clients)
    say(f"{other_protocols.end(work)} messages over the other protocols meanwhile: each confirmed and consumed")
    for producer in producers:
        producer.end()
        cli.call("verify", "--file", producer.receipts, "--quiet")
    lines = [line for each in producers for line in each.lines]
    until("everything is acknowledged", lambda: traffic.settled(cli, "workers"))
    traffic.every_line_once(lines, [line for each in consumers for line in each.end()], "the consumers")
    stored = json.loads(cli.call("audit", traffic.TOPIC, "--deep", "--json").splitlines()[-1])["confirmed"]
    must("every line is stored once", stored == len(lines), (stored, len(lines)))
    say(f"{len(lines)} lines meanwhile: each confirmed, stored once, proved and consumed")
    consume_sample(listeners_of(cluster), PREVIOUS)
    a_kafka_group_outlives_a_rolling_restart(cluster)
    version_is_written_back(cluster)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, required=True, help="the build's apps folder")
    parser.add_argument("--previous", type=pathlib.Path, help=f"the apps folder of a build of {PREVIOUS.name}")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="waybill-finalize-") as directory, contextlib.ExitStack() as stack:
        work = pathlib.Path(directory)
        upgrade_single_node(options.bin, options.previous, work)
        cluster = Cluster(options.bin, work / "cluster")
        stack.callback(cluster.end_if_alive, signal.SIGTERM)
        upgrade(cluster, options.bin, options.previous, stack)


if __name__ == "__main__":
    main()
