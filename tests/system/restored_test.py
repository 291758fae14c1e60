#!/usr/bin/env python3
"""A data directory is put back from a backup: nothing that came since is proved by what comes later, clients' own
books say where it was, and `waybill lost` finds it in the directory that was replaced, whole or damaged. The same when a
topic is made anew under an old name. And all nodes of a cluster are put back, while its ZooKeeper knows of later
commits: by force a replica leads with what the backup has.

Example: tests/system/restored_test.py --bin build/release/apps
"""
import pathlib
import re
import shutil
import sys
import tempfile

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402

# So that what is settled is soon dropped, and only epochs can tell whose place it was.
FLAGS = ["--storage.generation-bytes=128KiB", "--storage.history-bytes=0", "--storage.tail-bytes-max=0",
         "--partitions.checkpoint-interval=100ms", "--storage.disk-free-min=0"]


def lines_of(name, count):
    return [f"{name} {number} " + 80 * "." for number in range(count)]


def not_proved(cli, receipts):
    status, said = cli.try_call("verify", "--file", receipts, "--quiet")
    must("not one lost message is proved", status == 1 and " 0 receipts verified" in f" {said}", said[-500:])


def as_it_lies(directory):
    return {each: each.stat().st_mtime_ns for each in directory.rglob("*") if each.is_file()}


def what_is_lost_is_found(cli, work, receipts, later):
    """In the directory that was replaced."""
    old = work / "old"
    before = as_it_lies(old)
    status, said = cli.try_call("lost", old)
    found = [line for line in said.splitlines() if "@" in line]
    must("all that was lost is listed, and no more", status == 1 and sorted(found) == sorted(receipts + later),
         (status, said[-500:]))
    listed = cli.try_call("lost", old, "--json")[1].splitlines()
    must("also as JSON", sum('"receipt"' in line for line in listed) == len(found), listed[:3])
    (work / "read-only").mkdir()
    script = 'mount -t tmpfs -o ro tmpfs "$1" && TMPDIR="$1" "$0" lost "$2"'
    confined = programs.try_run("unshare", "--map-root-user", "--mount", "sh", "-c", script, cli.program, work / "read-only", old,
                                env=cli.environment)[1]
    must("also with a read-only temporary directory", all(line in confined for line in found), confined[-500:])
    must("the old directory is as it was", as_it_lies(old) == before)
    status, said = cli.try_call("lost", work / "data")
    must("a directory in use is refused", status == 1 and "in use by a node" in said, said)
    written = programs.written_generations(old)
    (written[-1] / "CURRENT").unlink()
    shutil.rmtree(written[-2])
    shutil.rmtree(old / "state")
    status, said = cli.try_call("lost", old)
    found = [line for line in said.splitlines() if "@" in line]
    gaps = [line for line in said.splitlines() if line.startswith("# orders/0: of offsets ")]
    must("of a damaged one what can be read", status == 1 and set(found) < set(receipts) and found[-1] == receipts[-1]
         and len(gaps) == 1 and "cannot be read" in said, (len(found), said[-500:]))
    say(f"`waybill lost` finds {len(receipts)} lost messages in the old directory, and {len(found)} when that is damaged")


def a_backup_is_put_back(node, cli, work):
    cli.call("topic", "create", "orders", "--partitions", "1", "--history", "0")
    cli.call("group", "set", "orders", "billing")
    cli.call("publish", "orders", lines=lines_of("before", 5))
    node.stop()
    shutil.copytree(work / "data", work / "backup")
    node.start()
    receipts, till = work / "receipts", work / "till.ledger"
    cli.call("publish", "orders", "--receipts", receipts, "--ledger", till, lines=lines_of("lost", 1_000))
    further = [f"further-{number}" for number in range(4)]  # one after the other, for several generations
    for name in further:
        cli.call("publish", "orders", "--receipts", work / name, lines=lines_of("lost", 1_000))
    cli.call("topic", "create", "later", "--partitions", "1")
    cli.call("publish", "later", "--receipts", work / "later", lines=lines_of("later", 3))
    for number in range(5):  # so that the last generation has one
        cli.call("publish", "orders", "--receipts", work / f"last-{number}", lines=["last"])
    node.stop()
    shutil.move(work / "data", work / "old")
    shutil.copytree(work / "backup", work / "data")
    node.start()
    names = ["receipts", *further, *(f"last-{number}" for number in range(5))]
    what_is_lost_is_found(cli, work, sum(((work / name).read_text().split() for name in names), []),
                          (work / "later").read_text().split())
    cli.call("publish", "orders", lines=lines_of("other", 2_000))
    not_proved(cli, receipts)
    cli.call("consume", "orders", "--group", "billing", "--max", "2005")

    def dropped():
        cli.call("publish", "orders", lines=lines_of("more", 100))
        cli.call("consume", "orders", "--group", "billing", "--max", "100")
        return cli.objects("audit", "orders")[0]["dropped"] > 1_005
    until("the places of the lost messages are dropped", dropped)
    not_proved(cli, receipts)
    status, said = cli.try_call("audit", "--with", till)
    must("the ledger's receipts are missed", status == 1 and "1,000 receipts" in said
         and "no message of that epoch" in said, said)
    say("a backup was put back: 1,000 lost messages are missed, and none is taken for another")


def a_topic_is_made_anew(cli, work):
    till = work / "old.ledger"
    cli.call("topic", "create", "bills", "--partitions", "1")
    cli.call("publish", "bills", "--ledger", till, lines=lines_of("old", 10))
    cli.call("topic", "delete", "bills", "--yes")
    cli.call("topic", "create", "bills", "--partitions", "1")
    cli.call("publish", "bills", lines=lines_of("new", 20))
    status, said = cli.try_call("audit", "bills", "--with", till)
    must("the old topic's receipts are missed", status == 1 and "no message of that epoch" in said, said)
    say("a topic made anew has none of the old one's messages")


def a_cluster_is_put_back(binaries, work):
    def part():
        return cluster.objects("partition", "describe", "orders", "0")[0]
    with a_cluster(binaries) as cluster:
        nodes = {name: cluster.data(name) for name in cluster.nodes}
        cluster.call("topic", "create", "orders")
        until("it has its replicas", lambda: len(part()["in_sync"]) == 3)
        cluster.call("publish", "orders", lines=["early"] * 5)
        for name in nodes:
            cluster.stop(name)
        for name, directory in nodes.items():
            shutil.copytree(directory, work / f"backup-{name}")
        cluster.start()
        until("it leads", lambda: part()["state"] == "leading")
        cluster.call("publish", "orders", "--receipts", work / "late", lines=lines_of("late", 300))
        cluster.stop("1")  # who leaves the in-sync set has the record say what is committed
        until("it has left", lambda: len(part()["in_sync"]) == 2)
        for name in nodes:
            cluster.stop(name)
        for name, directory in nodes.items():
            shutil.move(directory, work / f"old-{name}")
            shutil.move(work / f"backup-{name}", directory)
        cluster.start()
        member = until("it is known who was in sync", lambda: part()["in_sync"])[0]
        until("that one has seen what it lacks", lambda: "copy-renewed" in
              cluster.nodes[member].log.read_text())
        there = cluster.servers[int(member) - 1]
        until("an alarm tells it", lambda: "discarded: the replica has lost at least entries" in
              programs.in_one_line(cluster.try_call("--server", there, "alarms")[1]))
        until("the alarm names the cause, and the way out", lambda: re.search(
            "every replica is older than ZooKeeper's record.*force-leader --all",
            programs.in_one_line(cluster.try_call("alarms")[1])))
        until("so does the description", lambda: "force-leader --all" in part()["detail"])
        forced = cluster.objects("partition", "force-leader", "--all", "--yes-lose-data")[0]
        must("it leads with what the backup has", forced["next_offset"] == 5, forced)
        until("what nobody has any more is told by its range", lambda: "confirmed from offset 5 on" in
              programs.in_one_line(cluster.try_call("--server", there, "alarms")[1]))
        until("the others follow", lambda: len(part()["in_sync"]) == 3)
        came = cluster.call("consume", "orders", "--group", "reader", "--idle-exit", "2").splitlines()
        must("all of the backup is there", came == ["early"] * 5, came)
        _, said = cluster.try_call("lost", work / "old-1")
        must("what came later is found in an old directory", [line for line in said.splitlines() if "@" in line] ==
             (work / "late").read_text().split(), said[-500:])
        cluster.call("import", "orders", lines=cluster.call("lost", work / "old-1", "--messages", "orders").splitlines())
        came = cluster.call("consume", "orders", "--group", "reader", "--max", "300").splitlines()
        must("and can be imported", came == lines_of("late", 300), came[:3])
        say("a cluster was put back: by force it goes on with what the backup has")


def main():
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-restored-") as directory:
        work = pathlib.Path(directory)
        port = programs.free_port()
        node = programs.Node(binaries, work / "data", port, work / "log", *FLAGS)
        cli = programs.CommandLine(binaries, port)
        try:
            node.start()
            a_backup_is_put_back(node, cli, work)
            a_topic_is_made_anew(cli, work)
        finally:
            node.kill_if_alive()
        a_cluster_is_put_back(binaries, work)


if __name__ == "__main__":
    main()
