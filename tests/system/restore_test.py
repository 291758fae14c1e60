#!/usr/bin/env python3
"""`waybill restore` from an archive: everything comes back, as of any time that the archive covers, or nothing does.

Example: tests/system/restore_test.py --bin build/release/apps --killer build/release/tests/system/libwaybill-kill-at-step.so
"""
import itertools
import json
import shutil
import sys

sys.dont_write_bytecode = True
from restore_scene import Scene, a_scene, contents, fill, lines_of, make_gap, now, proves, verdicts  # noqa: E402
from support import programs  # noqa: E402
from support.checks import must, say  # noqa: E402


def everything_comes_back(s: Scene) -> None:
    fill(s.cli, "orders", s.work / "first", "--partitions", "2")
    (s.work / "input").write_text("one\ntwo\n")
    s.cli.call("publish", "orders", s.work / "input", "--producer", "till")
    s.cli.call("user", "add", "shop", "--publish", "orders", "--token")
    (s.work / "amqp.json").write_text(json.dumps({"amqp": {
        "exchanges": [{"name": "events", "type": "topic"}], "queues": [{"name": "paid"}],
        "bindings": [{"source": "events", "destination": "paid", "routing_key": "*.paid"}]}}))
    s.cli.call("apply", s.work / "amqp.json")
    s.cli.call("topic", "create", "retried", "--partitions", "1")
    s.cli.call("group", "set", "retried", "billing", "--delay", "1ms")
    s.cli.call("publish", "retried", lines=["fails once"])
    s.cli.try_call("consume", "retried", "--group", "billing", "--max", "1", "--exec", "false")
    # The next attempt may have been started, which only a new leader counts as failed. So the source gets one too.
    s.node.stop()
    s.node.start()
    s.cli.call("backup", "run", s.work / "archive")
    s.cli.call("restore", s.work / "archive", "--into", s.work / "whole")
    s.refused("is not empty", "restore", s.work / "archive", "--into", s.work / "whole")
    shutil.copytree(s.work / "whole", s.work / "read")
    status, _, faults = programs.read_directory(s.work / "read")
    must("the second reader finds an ordinary data directory", status == 0, faults)
    with s.serving(s.work / "whole") as spare:
        must("messages, acks and dead letters are there", contents(spare) == contents(s.cli), contents(spare))
        proves(spare, s.work / "first")
        for words in (("dlq", "list", "orders", "--group", "billing"), ("user", "list"), ("definitions", "export")):
            must(f"{words} says the same", spare.objects(*words) == s.cli.objects(*words), spare.objects(*words))
        spare.call("publish", "orders", s.work / "input", "--producer", "till")
        must("a producer's retry is recognised", contents(spare) == contents(s.cli), contents(spare))
        attempts = [each.objects("consume", "retried", "--group", "billing", "--max", "1", "--no-ack")[0]["attempt"]
                    for each in (s.cli, spare)]
        must("a failed attempt still counts", attempts[0] == attempts[1] > 1, attempts)
    say("a restore brings back messages, acks, attempts, dead letters, producers, users and AMQP definitions")


def killed_at_every_step(s: Scene) -> None:
    into = s.work / "killed"
    command = ("restore", s.work / "archive", "--into", into)
    refusals = 0
    for step in itertools.count(1):
        if not s.is_killed_at(step, *command):
            break
        if (into / "RESTORING").exists():
            s.node_refuses(into, "run it again")
            refusals += 1
        elif (into / "FORMAT").exists():  # only the marker's removal was not synced
            break
    with s.serving(into) as spare:
        must("the run that ends has restored everything", refusals > 10 and contents(spare) == contents(s.cli), refusals)
    say(f"killed at each of {step} steps, a restore leaves nothing that a node would serve")


def a_deleted_topic_comes_back(s: Scene) -> None:
    """As docs/backup.md describes it."""
    fill(s.cli, "mails", s.work / "before", "--partitions", "1")
    s.cli.call("backup", "run", s.work / "archive")
    s.cli.call("consume", "mails", "--group", "billing", "--max", "7")
    waiting = lines_of("mails", 100)[50:]
    time = now()
    s.cli.call("publish", "mails", "--receipts", s.work / "after", lines=lines_of("after", 5))
    s.cli.call("backup", "run", s.work / "archive")
    s.cli.call("topic", "delete", "mails", "--yes")
    s.cli.call("backup", "run", s.work / "archive")
    said = s.cli.try_call("restore", s.work / "archive", "--into", s.work / "others")[1]
    must("a restore of the rest names it", "Left out 1 deleted topic: mails" in said, said)
    last = s.cli.objects("restore", s.work / "archive", "--into", s.work / "last", "--topic", "mails")[0]
    with s.serving(s.work / "last") as spare:
        must("by its name it is restored as last read, which is not called complete", contents(spare) ==
             {("mails", 0): (105, [("billing", 47, 3)])} and "mails was found deleted" in last["exceptions"][0], last)
    then = s.cli.objects("restore", s.work / "archive", "--into", s.work / "spare", "--topic", "mails", "--until", time)[0]
    must("as of a time that the backup had covered, it is complete", then["exceptions"] == [], then)
    s.cli.call("topic", "create", "mails", "--partitions", "1")
    with s.serving(s.work / "spare") as spare:
        must("only that topic is restored, as it was then", contents(spare) == {("mails", 0): (100, [("billing", 47, 3)])},
             contents(spare))
        proves(spare, s.work / "before")
        status, said = spare.try_call("copy", "mails", "mails", "--group", "billing", "--to-server", s.address)
        must("the copy names the dead letters that it leaves", status == 3 and "3 dead letters" in said, said)
        spare.call("publish", "mails", lines=lines_of("new", 5))
        must("a later receipt proves nothing, although its offset is in use again",
             verdicts(spare, s.work / "after") <= {"different", "unknown"}, verdicts(spare, s.work / "after"))
    found = s.cli.call("consume", "mails", "--group", "billing", "--max", str(len(waiting))).splitlines()
    must("the group gets what it had not settled", found == waiting and contents(s.cli)["mails", 0][0] == len(waiting), found)
    say("a topic that was deleted by mistake comes back as of a time before")


def transfers_without_their_batch_are_named(s: Scene) -> None:
    s.cli.call("dlq", "redrive", "orders", "--group", "billing", "--all", "--to", "mails")
    s.cli.call("backup", "run", s.work / "archive")
    whole = s.cli.objects("restore", s.work / "archive", "--into", s.work / "both")[0]
    part = s.cli.objects("restore", s.work / "archive", "--into", s.work / "one", "--topic", "orders")[0]
    must("a transfer is named only if its target lacks it", whole["transfers"] == []
         and sum(each["dead_letters"] for each in part["transfers"]) == 3, (whole, part))
    say("dead letters that were moved to a topic which is not restored are named")


def no_restore_ends_in_a_gap(s: Scene) -> None:
    s.cli.call("topic", "create", "jobs", "--partitions", "1")
    s.cli.call("group", "set", "jobs", "workers")
    s.cli.call("backup", "run", s.work / "archive")
    s.cli.call("publish", "jobs", lines=["in the gap"])
    time = now()
    make_gap(s.cli, "jobs", s.work / "settled")
    s.cli.call("publish", "jobs", "--receipts", s.work / "waiting", lines=lines_of("waiting", 10))
    s.cli.call("backup", "run", s.work / "archive")
    into = ("restore", s.work / "archive", "--into", s.work / "gap")
    s.refused("cannot be restored as of", *into, "--until", time)  # it names only the first partition with a gap
    s.refused("jobs/0", *into, "--until", time, "--topic", "jobs")
    s.refused("2001-01-01T00:00:00", *into, "--until", "2001-01-01 1:00 +01:00")
    must("a refusal leaves nothing behind", not (s.work / "gap").exists())
    s.cli.call(*into)
    with s.serving(s.work / "gap") as spare:
        must("after the gap everything is there", contents(spare) == contents(s.cli), contents(spare))
        proves(spare, s.work / "settled", s.work / "waiting")
    say("a time inside a gap is refused; a later one is complete")


def a_faulty_file_is_left_out(s: Scene) -> None:
    before = contents(s.cli)
    s.cli.call("publish", "jobs", lines=["flipped"])
    s.cli.call("backup", "run", s.work / "archive")
    file = max((s.work / "archive").glob("*/*.wb"))
    file.write_bytes(file.read_bytes().replace(b"flipped", b"flopped"))
    into = ("restore", s.work / "archive", "--into", s.work / "partial")
    s.refused("move it away and use --partial", *into)
    s.node_refuses(s.work / "partial", "run it again")
    file.unlink()
    s.refused(f"{file.name}` is missing", *into)
    time = now()
    report = s.cli.objects(*into, "--partial", "--until", time)[0]
    must("it claims only the time that the other files reach", report["reached"] < time[:23], report)
    with s.serving(s.work / "partial") as spare:
        must("they are restored", contents(spare) == before, contents(spare))
    say("a faulty file is named, and --partial restores the files before it")


def main() -> None:
    with a_scene(__doc__) as scene:
        everything_comes_back(scene)
        killed_at_every_step(scene)
        with scene.without_gaps():
            a_deleted_topic_comes_back(scene)
        transfers_without_their_batch_are_named(scene)
        no_restore_ends_in_a_gap(scene)
        a_faulty_file_is_left_out(scene)


if __name__ == "__main__":
    main()
