#!/usr/bin/env python3
"""A partition that nobody can lead stops neither the consumers nor the producers of the others; and who came while it
was away gets its messages as soon as it is back.

Example: tests/system/partition_away_test.py --bin build/release/apps
"""
import contextlib
import json
import signal
import sys

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402

TOPIC, BULK = "orders", "bulk"
PARTITIONS = 6


def partitions(cli, topic=TOPIC):
    return json.loads(cli.call("topic", "describe", topic, "--json"))["partitions"]


def whole(cli):
    return all(each["state"] == "leading" and len(each["in_sync"]) == 2
               for each in partitions(cli) + partitions(cli, BULK))


def consume(cli, group, into):
    with open(into, "wb") as to:
        return cli.begin("consume", TOPIC, "--group", group, stdout=to)


def others_go_on(cli, work, away, stack):
    """With one node stopped: `away` are the partitions that it had."""
    early, late = work / "early", work / "late"
    reader = consume(cli, "late", late)  # a new group, while some partitions are away
    stack.callback(reader.kill)
    lines = [f"while away {i}" for i in range(200)]
    cli.call("publish", TOPIC, lines=lines)
    say("every message without a key is confirmed: it went elsewhere")
    until("a new group gets them", lambda: set(lines) <= set(late.read_text().splitlines()))
    again = consume(cli, "early", early)
    stack.callback(again.kill)
    until("a group that was there before gets them", lambda: set(lines) <= set(early.read_text().splitlines()))
    say(f"both groups get what the others hold, while {len(away)} of {PARTITIONS} partitions are away")
    return [reader, again], [late, early]


def short_timeouts_stop_nobody(cli, work, node, lines):
    """Each is shorter than the three seconds for which a node waits for a blocked partition by itself."""
    receipts = work / "receipts"
    status, said = cli.try_call("publish", TOPIC, "--key-field", "2", "--separator", " ", "--attempt-timeout", "2s",
                                "--delivery-timeout", "2500ms", "--receipts", receipts, lines=lines)
    must("the other partitions confirm", status == 3 and "@" in receipts.read_text(), (status, said))
    many = work / "many"
    many.write_text("".join(f"many {i}\n" for i in range(24_000)))  # more than a producer's window, and than a block
    keyed = ["publish", BULK, many, "--key-field", "2", "--separator", " ",
             "--attempt-timeout", "2s", "--delivery-timeout", "1h"]
    status, said = cli.try_call(*keyed, "--producer", "bulk", "--json")
    told = json.loads(said.splitlines()[0])
    must("a resumable publish reads a file to its end", status == 1 and told["lines"] == 24_000 and told["confirmed"] > 0, said)
    publisher = cli.begin(*keyed)
    try:
        until("what waits for its partition leaves the others room", lambda: 2 * told["confirmed"] ==
              sum(each["next_offset"] for each in partitions(cli, BULK)))
    finally:
        publisher.kill()
    for server in cli.environment["WAYBILL_SERVERS"].split(","):
        status, said = cli.try_call("--server", server, "topic", "describe", TOPIC, "--json")
        for each in json.loads(said)["partitions"] if status == 0 else []:
            must("an offline partition names the node that it waits for",
                 each["state"] == "leading" or f"node {node}" in each["detail"], each)
    say("with short timeouts the other partitions confirm, and the offline ones name their node")


def main():
    binaries = programs.parse_bin(__doc__)
    with a_cluster(binaries) as cluster, contextlib.ExitStack() as stack:
        work = cluster.work
        for topic in (TOPIC, BULK):
            cluster.call("topic", "create", topic, "--partitions", str(PARTITIONS), "--replicas", "2")
        cluster.call("group", "set", TOPIC, "early")
        # It settles nothing. So what `early` has read is still there for a group that begins later.
        cluster.call("group", "set", TOPIC, "archive")
        until("every partition has its two replicas", lambda: whole(cluster))
        before = [f"before {i}" for i in range(600)]
        cluster.call("publish", TOPIC, "--key-field", "2", "--separator", " ", lines=before)
        node = next(name for name in cluster.nodes
                    if 0 < sum(name in each["replicas"] for each in partitions(cluster)) < PARTITIONS)
        away = {each["partition"] for each in partitions(cluster) if node in each["replicas"]}
        with open(work / "lonely", "wb") as to:
            lonely = cluster.begin("--server", cluster.servers[int(node) - 1], "consume", TOPIC, "--group", "lonely", stdout=to)
        stack.callback(lonely.kill)
        until("it consumes", lambda: (work / "lonely").stat().st_size > 0)
        cluster.stop(node)
        readers, taken = others_go_on(cluster, work, away, stack)
        short_timeouts_stop_nobody(cluster, work, node, before[:60])
        cluster.call("publish", TOPIC, lines=["after the stop"])
        until("a consumer with only that node's address has turned to another",
              lambda: "after the stop" in (work / "lonely").read_text())

        status, said = cluster.try_call("publish", TOPIC, "--key-field", "2", "--separator", " ",
                                        "--delivery-timeout", "5s", lines=before)
        must("messages whose partition is away are not confirmed, and it is named",
             status != 0 and any(f"{TOPIC}/{each}" in said for each in away), (status, said))
        said = cluster.try_call("publish", TOPIC, "--key-field", "2", "--separator", " ", "--delivery-timeout", "1s", "--json",
                                lines=before)[1]
        must("programs learn its effect and a remedy", '"effect":"' in said and '"remedy":"' in said, said)
        say("a message with a key waits for its own partition, and the error names it")

        cluster.start(node)
        for each in taken:
            until("what was away comes when it is back",
                  lambda each=each: set(before) <= set(each.read_text().splitlines()))
        say("both consumers have all of it, without being started again")
        for each in readers:
            each.send_signal(signal.SIGTERM)
            must("a consumer ends well", each.wait(60) == 0)


if __name__ == "__main__":
    main()
