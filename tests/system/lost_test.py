#!/usr/bin/env python3
"""What is lost is listed: by a copy that is given up because it is damaged, and by one that nobody can replace.

Example: tests/system/lost_test.py --bin build/release/apps
"""
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.cluster import a_cluster  # noqa: E402


def lines_of(count, name, size=100):
    return [f"{name} {i} " + size * "." for i in range(count)]


def publish(cli, topic, file, count, size=100):
    """@returns the receipts, in the messages' order"""
    cli.call("publish", topic, "--receipts", file, lines=lines_of(count, file.name, size))
    return file.read_text().split()


def listed(directory, name):
    """@returns the receipts of the list, and its notes"""
    path = directory / "lost-receipts" / name
    lines = path.read_text().splitlines() if path.exists() else []
    return [each for each in lines if not each.startswith("#")], [each for each in lines if each.startswith("#")]


def confirmed_by_one(cluster, others, file):
    """@returns receipts that a producer got while the followers were away; it was opened before"""
    producer = cluster.begin("publish", "fast", "--receipts", file, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                             stderr=subprocess.DEVNULL, text=True)

    def send(lines):
        before = receipts()
        producer.stdin.write("".join(f"{line}\n" for line in lines))
        producer.stdin.flush()
        return until("they are confirmed", lambda: len(receipts()) == len(before) + len(lines) and receipts()[len(before):])

    def receipts():
        return file.read_text().split() if file.exists() else []
    try:
        send(["first"])
        for node in others:
            cluster.pause(node)
        return send(lines_of(12_000, "alone", 2_000))  # more than waits in sockets, which the others read later
    finally:
        producer.kill()
        producer.wait()


def a_damaged_copy_is_given_up(binaries, work):
    """It had led a `local` topic, and its last messages are nowhere else."""

    def part():
        return cluster.objects("partition", "describe", "fast", "0")[0]
    with a_cluster(binaries, 3, "--storage.generation-bytes=1MiB") as cluster:
        cluster.call("topic", "create", "fast", "--durability", "local")
        until("it has its replicas", lambda: len(part()["in_sync"]) == 3)
        for number in range(8):
            publish(cluster, "fast", work / f"early-{number}", 300, 1_000)
        leader = part()["leader"]
        others = [n for n in "123" if n != leader]
        alone = confirmed_by_one(cluster, others, work / "alone")
        cluster.pause(leader)
        for node in others:
            cluster.resume(node)
        cluster.environment["WAYBILL_SERVERS"] = ",".join(cluster.servers[int(n) - 1] for n in others)
        until("another leads", lambda: part()["leader"] in others)
        cluster.call("publish", "fast", lines=["new"])
        cluster.stop(leader)
        data = cluster.data(leader)
        shutil.rmtree(programs.generations(data)[1])
        cluster.start(leader)
        until("it follows, with another copy", lambda: len(part()["in_sync"]) == 3)
        _, said = cluster.try_call("verify", "--file", work / "alone", "--json")
        lost = {each["receipt"] for each in map(json.loads, said.splitlines())
                if each.get("verdict", "in-log") not in ("in-log", "dropped")}
        found, _ = listed(data, "fast-0")
        must("messages were lost with it", lost <= set(alone) and len(lost) > 100, len(lost))
        must("all of them are listed", lost <= set(found), (len(lost), len(found)))
        say(f"a damaged copy: what it alone had is listed, {len(lost)} messages")


def the_only_copy_is_damaged(binaries, work):
    port = programs.free_port()
    node = programs.Node(binaries, work / "data", port, work / "log", "--storage.disk-free-min=0",
                         "--storage.generation-bytes=256KiB")
    cli = programs.CommandLine(binaries, port)
    node.start()
    try:
        cli.call("topic", "create", "hurt", "--partitions", "1")
        receipts = sum((publish(cli, "hurt", work / f"hurt-{i}", 200) for i in range(20)), [])
        there = programs.written_generations(work / "data")
        while programs.written_generations(work / "data") == there:  # so that the active one has room for the next
            receipts += publish(cli, "hurt", work / f"more-{len(receipts)}", 2)
        receipts += sum((publish(cli, "hurt", work / f"end-{i}", 2) for i in range(5)), [])
        topic = cli.objects("topic", "describe", "hurt")[0]["id"]
        node.stop()
        shutil.copytree(work / "data", work / "whole")

        def take(kind):
            entry = programs.tamper(work / "data", kind, "take", "--topic", topic)
            return entry["first_offset"], entry["first_offset"] + entry["messages"] - 1
        taken = take("sealed")
        place, found = is_told(cli, node, work, receipts)
        must("its receipts are listed", place == taken and found == receipts[taken[0]:taken[1] + 1], (place, taken, found))
        begin_again(work)
        taken = take("active")
        place, found = is_told(cli, node, work, receipts)
        must("of an entry that is in no table the place is told", place == taken and not found, (place, taken, found))
        begin_again(work)
        last = programs.tamper(work / "data", "sealed", "drop", "--topic", topic)
        # Only the hash of its last entry is known, from the next one. That entry need not have messages.
        place, _ = is_told(cli, node, work, receipts, last["messages"])
        must("a generation has several entries", place[1] - place[0] > 200, place)
        begin_again(work)
        (work / "data" / "lost-receipts").mkdir()
        a_loss_stands(cli, node, work)
        say("the only copy lacks an entry, or a generation: `audit`, an alarm and a list say which messages those were")
    finally:
        node.kill_if_alive()


def begin_again(work):
    shutil.rmtree(work / "data")
    shutil.copytree(work / "whole", work / "data")


def is_told(cli, node, work, all_receipts, known=None):
    """`known`: how many of the last missing messages can be proved to have been there; None: all.
    @returns the first and the last missing offset, as the audit says; and the receipts that are listed"""
    node.start()
    cli.try_call("--timeout", "5s", "consume", "hurt", "--group", "reader", "--idle-exit", "2")  # what is sealed is read

    def told():
        status, said = cli.try_call("--timeout", "2s", "audit")
        must("the partition cannot be audited", status == 1 and "NOT AUDITED" in said, said)
        return re.search(r"missing: \d+ messages?, offsets? (\d+)(?: to (\d+))?", said)
    found = until("the audit names them", told)
    place = int(found[1]), int(found[2] or found[1])
    verdicts = verdicts_of(cli, work, all_receipts)
    missing = place[1] + 1 - place[0]
    expected = ["lost"] * missing if known is None else ["unknown"] * (missing - known) + ["lost"] * known
    must("each receipt is judged by what can be read",
         len(verdicts) == len(all_receipts) and verdicts[place[0]:place[1] + 1] == expected and
         set(verdicts[:place[0]] + verdicts[place[1] + 1:]) == {"in-log"}, (place, verdicts))
    receipts, notes = listed(work / "data", "hurt-0.missing")
    must("the list has receipts or a note", receipts or f"hurt/0: of offsets {place[0]}" in notes[0], (receipts, notes))
    until("an alarm tells it", lambda: loss_alarms(cli))
    must("with the messages", all(str(each) in loss_alarms(cli)[0]["detail"] for each in place), loss_alarms(cli))
    node.stop()
    return place, receipts


def verdicts_of(cli, work, receipts):
    (work / "all").write_text("\n".join(receipts))
    _, said = cli.try_call("verify", "--file", work / "all", "--json")
    return [each["verdict"] for each in map(json.loads, said.splitlines()) if "verdict" in each]


def loss_alarms(cli):
    alarms = map(json.loads, cli.try_call("alarms", "--json")[1].splitlines())
    return [each for each in alarms if each["alarm"] == "messages-lost"]


def a_loss_stands(cli, node, work):
    """Until a person has removed the list, also over a restart."""
    kept = work / "data" / "lost-receipts" / "old-7"
    kept.write_text("old/7/41@1.9.00112233445566778899aabbccddeeff\n")
    for _ in range(2):
        node.start()
        alarm = until("the alarm stands", lambda: loss_alarms(cli))[0]
        must("it says what is lost, where the list is, and what ends it",
             "1 message, offset 41" in alarm["detail"] and str(kept) in alarm["detail"] and
             "remove that file" in alarm["advice"], alarm)
        node.stop()
    http = f"127.0.0.1:{programs.free_port()}"
    node.command.append(f"--http.probe-listen={http}")
    node.start()
    until("it stands", lambda: loss_alarms(cli))
    until("it is counted", lambda: "\nwaybill_messages_lost 1\n" in programs.ask_http(http, "/metrics")[1])
    kept.rename(kept.with_suffix(".done"))
    until("it is over when the list is gone", lambda: not loss_alarms(cli))
    until("and counted no more", lambda: "\nwaybill_messages_lost 0\n" in programs.ask_http(http, "/metrics")[1])
    node.stop()
    say("a loss is an alarm until its list is removed, also over restarts")


def main():
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-lost-") as directory:
        work = pathlib.Path(directory)
        the_only_copy_is_damaged(binaries, work)
        a_damaged_copy_is_given_up(binaries, work)


if __name__ == "__main__":
    main()
