#!/usr/bin/env python3
"""What `waybill alarms` says, its exit status, and that who follows it sees alarms come and go.

Example: tests/system/alarms_test.py --bin build/release/apps
"""
import json
import pathlib
import signal
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402


def one_group_with_dead_letters(cli):
    cli.call("topic", "create", "orders", "--partitions", "1")
    cli.call("group", "set", "orders", "billing", "--attempts", "1")
    cli.call("publish", "orders", lines=["one", "two"])
    status, said = cli.try_call("consume", "orders", "--group", "billing", "--exec", "false", "--max", "2")
    must("both messages fail", status == 3, (status, said))


def nothing_stands(cli):
    status, said = cli.try_call("alarms")
    must("a node that is well has no alarms", (status, said) == (0, "No alarms.\n"), (status, said))
    must("nor with --json", cli.try_call("alarms", "--json") == (0, ""))
    say("alarms: none")


def what_stands(cli):
    status, said = cli.try_call("alarms")
    must("an alarm is status 4", status == 4, (status, said))
    must("it fits a terminal", max(map(len, said.splitlines())) <= 80, said)
    said = programs.in_one_line(said)
    must("it says what, of what, and what helps",
         "dead-letters-growing (orders/0, group billing)" in said and "`waybill dlq list`" in said, said)
    status, said = cli.try_call("alarms", "--json")
    found = [json.loads(line) for line in said.splitlines()]
    must("with --json too", status == 4 and len(found) == 1, (status, said))
    must("every field is there",
         list(found[0]) == ["alarm", "subject", "level", "raised", "since", "at", "detail", "advice", "node"],
         found)
    must("and says so", (found[0]["alarm"], found[0]["level"], found[0]["raised"])
         == ("dead-letters-growing", "warning", True), found)
    say("alarms: one, with what helps")


def who_follows(cli):
    follower = cli.begin("alarms", "--follow", "--json", stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    try:
        first = json.loads(follower.stdout.readline())
        must("what stands comes first", first["alarm"] == "dead-letters-growing" and first["raised"], first)
        cli.call("dlq", "list", "orders", "--group", "billing")
        second = json.loads(follower.stdout.readline())
        must("somebody has looked: it is over", second["alarm"] == "dead-letters-growing"
             and not second["raised"] and second["since"] == first["since"], second)
        follower.send_signal(signal.SIGTERM)
        rest, notes = follower.communicate(timeout=60)
        must("a signal ends it, and well", (follower.returncode, rest) == (0, ""),
             (follower.returncode, rest, notes))
    finally:
        follower.kill()
    say("alarms --follow: over, as it happens")


def who_follows_a_node_that_starts_again(cli, node):
    follower = cli.begin("alarms", "--follow", "--json", stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    try:
        node.stop()
        node.start()
        # Dead letters that are there already are new to a leader that does not know who has looked.
        told = json.loads(follower.stdout.readline())
        must("the alarm comes again with the node", told["alarm"] == "dead-letters-growing" and told["raised"], told)
    finally:
        follower.kill()
        follower.communicate()
    say("alarms --follow: a node that is started again is found again")


def an_unclean_restart_is_told(cli, node):
    def told():
        return [each for each in map(json.loads, cli.try_call("alarms", "--json")[1].splitlines())
                if each["alarm"] == "unclean-restart"]
    must("a clean restart is no alarm", not told(), told())
    node.kill_if_alive()
    node.start()
    must("a kill is a notice", until("it is told", told)[0]["level"] == "notice", told())
    node.stop()
    node.start()
    must("a clean restart ends it", not told(), told())
    say("alarms: an unclean restart")


def alarms_of_all_nodes(binaries):
    """Each node has its own; one that is away is named, and holds up nothing."""
    with a_cluster(binaries, 3, "--delivery.dead-letters-alarm=1") as cluster:
        cluster.call("topic", "create", "mails", "--partitions", "6", "--replicas", "2", "--min-in-sync", "1")
        cluster.call("group", "set", "mails", "mailer", "--attempts", "1")
        cluster.call("publish", "mails", "--key-field", "1", "--separator", ",", lines=[f"{i},mail" for i in range(60)])
        cluster.try_call("consume", "mails", "--group", "mailer", "--exec", "false", "--jobs", "8", "--max", "60")
        leaders = {p["leader"] for p in cluster.objects("partition", "list", "mails")}
        must("several nodes lead", len(leaders) > 1, leaders)

        def nodes_that_tell(*words):
            found = map(json.loads, cluster.try_call(*words, "alarms", "--json")[1].splitlines())
            return {each["node"] for each in found if each.get("alarm") == "dead-letters-growing"}
        for server in cluster.servers:
            until("every node's alarms are told, whoever is asked",
                  lambda: nodes_that_tell("--server", server) == leaders)
        said = programs.in_one_line(cluster.try_call("alarms")[1])
        must("what helps is not told again after each",
             0 < said.count("`waybill dlq list`") < said.count("dead-letters-growing"), said)
        follower = cluster.begin("alarms", "--follow", "--json", stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        try:
            told = set()
            while not told >= leaders:
                told.add(json.loads(follower.stdout.readline())["node"])
        finally:
            follower.kill()
            follower.communicate()
        cluster.stop("3")
        cluster.environment["WAYBILL_SERVERS"] = ",".join(cluster.servers[:2])
        status, said = cluster.try_call("alarms")
        must("who is away is named", "Node 3: its alarms are unknown" in said, (status, said))
        cluster.stop(*cluster.nodes)
    say("alarms: of all nodes, each with its node")


def nobody_is_there(cli):
    status, said = cli.try_call("--server", "127.0.0.1:1", "--timeout", "200ms", "alarms", "--json")
    codes = [json.loads(line)["error"]["code"] for line in said.splitlines() if line.startswith('{"error"')]
    must("no node is status 1, and says why", (status, codes) == (1, ["unreachable"]), (status, said))
    say("alarms: no node is another status than an alarm")


def main():
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-alarms-") as directory:
        work = pathlib.Path(directory)
        port = programs.free_port()
        node = programs.Node(binaries, work / "data", port, work / "node.log", "--storage.disk-free-min=0",
                             "--delivery.dead-letters-alarm=2")
        node.start()
        try:
            cli = programs.CommandLine(binaries, port)
            nothing_stands(cli)
            one_group_with_dead_letters(cli)
            what_stands(cli)
            who_follows(cli)
            who_follows_a_node_that_starts_again(cli, node)
            an_unclean_restart_is_told(cli, node)
            nobody_is_there(cli)
            node.stop()
        finally:
            node.kill_if_alive()
        alarms_of_all_nodes(binaries)
        log = (work / "node.log").read_text()
        must("the log tells it too", "ALARM dead-letters-growing (orders/0, group billing)" in log, log)


if __name__ == "__main__":
    main()
