#!/usr/bin/env python3
"""`waybill cluster`: a cluster that starts, what can be done to its processes, and that nothing of it is left.

Example: tests/system/cluster_command_test.py --bin build/release/apps
"""
import contextlib
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster_up import EVERYBODY, Cluster, letter_of  # noqa: E402

PATIENCE = 120  # seconds for what will come


def speaks_amqp(address):
    """Whether the protocol's header is answered by a method frame on channel 0."""
    host, port = address.split(":")
    with socket.create_connection((host, int(port)), PATIENCE) as line:
        line.sendall(b"AMQP\0\0\x09\x01")
        return line.recv(3, socket.MSG_WAITALL) == b"\x01\0\0"


def kafka_brokers(address: str) -> set[str]:
    return {each["name"] for each in json.loads(subprocess.check_output(["kcat", "-b", address, "-L", "-J"]))["brokers"]}


def everybody_runs(cluster):
    found = cluster.processes()
    must("ZooKeeper and three nodes run", {name: p["state"] for name, p in found.items()}
         == dict.fromkeys(EVERYBODY, "running"), found)
    must("the servers are the nodes, in their order",
         [found[name]["address"] for name in EVERYBODY[1:]] == cluster.servers, (found, cluster.servers))
    for server in cluster.servers:
        cluster.cli.call("--server", server, "topic", "list")
    must("each node has its address for AMQP", [found[name]["amqp"] for name in EVERYBODY] == [None, *cluster.amqp],
         (found, cluster.amqp))
    must("and speaks it there", all(map(speaks_amqp, cluster.amqp)))
    must("each has its address for Kafka", [found[name]["kafka"] for name in EVERYBODY] == [None, *cluster.kafka], found)
    until("and advertises it", lambda: kafka_brokers(cluster.kafka[0]) == set(cluster.kafka))
    must("no other user can read their data", all((cluster.directory / each).stat().st_mode & 0o077 == 0
                                                  for each in ("zookeeper", "cluster.json")))
    say("up: ZooKeeper and three nodes, and each of them answers")


def what_is_killed_comes_again(cluster):
    for name, title in (("2", "node 2"), ("zookeeper", "ZooKeeper")):
        before = cluster.running(name)
        cluster.do("kill", name)
        must("it is dead when the command returns", letter_of(before["pid"]) == "", before)
        line = cluster.heard()
        must("a line tells it", f"{title} has exited (signal 9, Killed); restarting it" in line, line)
        after = cluster.running(name)
        must("another process is there, at the same address",
             after["pid"] != before["pid"] and after["address"] == before["address"]
             and after["restarts"] == before["restarts"] + 1, (before, after))
    os.kill(cluster.running("3")["pid"], signal.SIGKILL)
    must("whoever killed it", "node 3 has exited" in cluster.heard())
    cluster.running("3")
    say("kill: it is started again")


def who_is_paused_stands_still(cluster):
    for name in ("1", "zookeeper"):
        pid = cluster.running(name)["pid"]
        must("it is paused", cluster.do("pause", name)["state"] == "paused")
        must("it stands still when the command returns", letter_of(pid) == "T", letter_of(pid))
        must("it goes on", cluster.do("resume", name)["state"] == "running")
        must("as the same process", letter_of(pid) in "SRD" and cluster.processes()[name]["pid"] == pid)
    say("pause, resume: it stands still, and goes on")


def who_is_stopped_stays_down(cluster):
    pid = cluster.running("3")["pid"]
    must("it is stopped", cluster.do("stop", "3")["state"] == "stopped")
    must("it has ended when the command returns", letter_of(pid) == "")
    for what in ("kill", "pause", "resume"):
        must("the refusal says why", "Node 3 is stopped." in cluster.refused(what, "3"))
    must("a second stop has nothing to do", cluster.do("stop", "3")["state"] == "stopped")
    must("it runs when the command returns", cluster.do("start", "3")["state"] == "running")
    cluster.do("pause", "3")
    must("one that stands still can be stopped", cluster.do("stop", "3")["state"] == "stopped")
    cluster.do("start", "3")
    say("stop, start: it stays down until it is started")


def who_may_be_stopped(cluster):
    """The defaults: three replicas, of which two must be in sync."""
    cluster.cli.call("--server", cluster.servers[0], "topic", "create", "watched", "--partitions", "2")
    at = {name: p["http_address"] for name, p in cluster.processes().items()}
    must("ZooKeeper has no such address", at["zookeeper"] is None, at)
    until("each node may be stopped while all are there", lambda: all(
        programs.ask_http(at[name], "/health/can-stop")[0] == 200 for name in EVERYBODY[1:]))
    cluster.do("stop", "3")
    until("then none of the others may", lambda: all(
        programs.ask_http(at[name], "/health/can-stop")[0] == 503 for name in ("1", "2")))
    said = programs.ask_http(at["1"], "/health/can-stop")[1]
    must("it says which partitions would wait", "\nwatched/0 (" in said and "\nwatched/1 (" in said, said)
    must("who is ready does not wait for others", programs.ask_http(at["1"], "/health/ready")[0] == 200)
    cluster.do("start", "3")
    until("until it is back, and in sync", lambda: programs.ask_http(at["1"], "/health/can-stop")[0] == 200)
    say("can-stop: one node after the other")


def what_cannot_be_done(cluster, work):
    must("there is no node 7", "its nodes are 1 to 3" in cluster.refused("kill", "7"))
    status, said = cluster.cli.try_call("cluster", "kill", "everybody", "--dir", cluster.directory)
    must("a name that none can have is wrong usage", status == 2 and "zookeeper" in said, (status, said))
    must("a directory has one cluster", "runs in" in cluster.refused("up"))
    other = Cluster(cluster.cli.program.parent.parent, work / "other")
    must("a directory without one is told", "No cluster runs in" in other.refused("list"))
    must("so is a program that is not there", "is not an executable program" in other.refused("up", "--waybilld", work / "none"))
    ports = set()  # only the base is checked before the first node's port; any other may be another test's
    while (port := programs.free_port()) - 1 not in ports:
        ports.add(port)
    with socket.create_server(("127.0.0.1", port)):
        said = other.refused("up", "--base-port", str(port - 1))
        must("and a port that is taken", f"Port {port} is in use" in said, said)
    said = other.refused("up", "--nodes", "1", "--set", "node.log-level=loud")
    must("a node that does not start is quoted", "node 1 keeps exiting (exit status 2" in said
         and "loud" in said, said)
    say("what cannot be done is refused, with the reason")


def nothing_is_left(cluster):
    """Ended by a signal, and killed itself: all of its processes end, and the next run goes on."""
    cluster.cli.call("--server", cluster.servers[0], "topic", "create", "kept")
    servers = cluster.servers
    pids = [p["pid"] for p in cluster.processes().values()]
    status, said = cluster.end(signal.SIGINT)
    must("Ctrl-C ends it, and well", (status, said) == (0, ""), (status, said))
    must("all have ended before it", not any(map(letter_of, pids)), pids)
    cluster.up()
    must("the ports are the same", cluster.servers == servers, (cluster.servers, servers))
    pids = [p["pid"] for p in cluster.processes().values()]
    cluster.end(signal.SIGKILL)
    until("nobody outlives it", lambda: not any(map(letter_of, pids)))
    cluster.up()
    must("the ports are the same again", cluster.servers == servers, (cluster.servers, servers))
    topics = cluster.cli.call("--server", servers[0], "topic", "list")
    must("what the nodes held is there", "kept" in topics, topics)
    status, said = cluster.end()
    must("SIGTERM ends it as well", (status, said) == (0, ""), (status, said))
    must("no node can be left out", "has 3 nodes" in cluster.refused("up", "--nodes", "2"))
    say("ended: nothing is left, and the next run goes on with the same ports and data")


def an_older_directory_goes_on(cluster):
    """Its plan has no ports for AMQP or Kafka."""
    file = cluster.directory / "cluster.json"
    plan = json.loads(file.read_text())
    del plan["amqp_base_port"], plan["kafka_base_port"]
    file.write_text(json.dumps(plan))
    cluster.process = cluster.cli.begin("cluster", "up", "--dir", cluster.directory, "--json", "--set",
                                        "storage.disk-free-min=0", stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                        text=True)
    told = json.loads(cluster.process.stdout.readline())
    must("it keeps its ports", [node["address"] for node in told["nodes"]] == cluster.servers, told)
    must("and its topics", "kept" in cluster.cli.call("topic", "list"))
    must("it gets ports for AMQP", all(speaks_amqp(node["amqp"]) for node in told["nodes"]), told)
    brokers = [node["kafka"] for node in told["nodes"]]
    until("and for Kafka", lambda: kafka_brokers(brokers[0]) == set(brokers))
    first = int(told["nodes"][0]["amqp"].split(":")[1])
    must("which it remembers", json.loads(file.read_text())["amqp_base_port"] == first - 1)
    must("it ends well", cluster.end() == (0, ""))
    with socket.create_server(("127.0.0.1", first)):
        cluster.up()
        must("a port that is taken is given up", f"127.0.0.1:{first}" not in cluster.amqp, cluster.amqp)
        must("and that is told", "previous AMQP ports are in use" in cluster.heard())
    must("it ends well", cluster.end() == (0, ""))
    say("a directory without ports for AMQP gets free ones")


def ports_apart() -> int:
    """The base of 30 free ports that no other test's cluster takes while this one is down.

    Clusters that choose for themselves search from 7420 upwards, and the system gives out ports from 32768 on."""
    for base in range(32_000, 20_000, -30):
        with contextlib.suppress(OSError), contextlib.ExitStack() as probes:
            for port in range(base, base + 30):
                probes.enter_context(socket.create_server(("127.0.0.1", port)))
            return base
    sys.exit("no ports are free for a cluster")


def main():
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-cluster-") as directory:
        work = pathlib.Path(directory)
        cluster = Cluster(binaries, work / "cluster")
        try:
            cluster.up("--base-port", str(ports_apart()))
            everybody_runs(cluster)
            what_is_killed_comes_again(cluster)
            who_is_paused_stands_still(cluster)
            who_is_stopped_stays_down(cluster)
            who_may_be_stopped(cluster)
            what_cannot_be_done(cluster, work)
            nothing_is_left(cluster)
            an_older_directory_goes_on(cluster)
        finally:
            cluster.end_if_alive()


if __name__ == "__main__":
    main()
