#!/usr/bin/env python3
"""`waybill copy`: each message arrives once and each key in order, whoever is killed; and nothing is acknowledged that the
target lacks.

Example: tests/system/copy_test.py --bin build/release/apps
"""
import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
from typing import Any, Callable

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402

ROUND = 1_500  # messages between two kills


class Side:
    """A node, and the command line for it."""

    def __init__(self, binaries: pathlib.Path, work: pathlib.Path, name: str, *flags: str) -> None:
        port = programs.free_port()
        self.address = f"127.0.0.1:{port}"
        self.data = work / name
        self.node = programs.Node(binaries, self.data, port, work / f"{name}.log", "--storage.disk-free-min=0", *flags)
        self.cli = programs.CommandLine(binaries, port)

    def messages(self, topic: str) -> list[Any]:
        return [json.loads(line) for line in self.cli.call("export", topic).splitlines()]

    def count(self, topic: str) -> int:
        return sum(each["next_offset"] for each in self.cli.objects("topic", "describe", topic)[0]["partitions"])

    def unsettled(self, topic: str, group: str) -> int:
        books = self.cli.objects("audit", topic)
        return sum(each["ready"] + each["leased"] + each["delayed"] for part in books if "topic" in part
                   for each in part["groups"] if each["group"] == group)

    def publish(self, topic: str, numbers: range) -> None:
        self.cli.call("import", topic, lines=[json.dumps({"key": f"k{n % 37}" if n % 5 else "", "body": str(n),
                                                          "headers": {"n": str(n)}}) for n in numbers])


def must_be_whole(target: Side, topic: str, count: int) -> None:
    found = target.messages(topic)
    must("each message is there once", sorted(int(each["body"]) for each in found) == list(range(count)), len(found))
    last: dict[str, tuple[str, int]] = {}
    for each in sorted(found, key=lambda each: int(each["id"].split("/")[2])):
        number, partition = int(each["body"]), each["id"].split("/")[1]
        must("key and headers are as they were", each["key"] == (f"k{number % 37}" if number % 5 else "")
             and each["headers"] == [{"name": "n", "value": str(number)}], each)
        if each["key"]:
            before = last.get(each["key"], (partition, -1))
            must("a key has one partition, and its order", before[0] == partition and before[1] < number, each)
            last[each["key"]] = (partition, number)


def all_three_are_killed(source: Side, target: Side, stack: contextlib.ExitStack) -> None:
    source.cli.call("topic", "create", "orders", "--partitions", "3")
    target.cli.call("topic", "create", "orders", "--partitions", "5")
    command = ["copy", "orders", "orders", "--group", "move", "--to-server", target.address]

    def follow() -> Any:
        process = source.cli.begin(*command, "--follow", stderr=subprocess.DEVNULL)
        stack.callback(process.kill)
        return process
    copy = follow()
    for step, victim in enumerate(["copy", "target", "copy", "source"]):
        source.publish("orders", range(step * ROUND, (step + 1) * ROUND))
        until("the copy is under way", lambda: target.count("orders") > step * ROUND)
        if victim == "copy":
            copy.kill()
            copy.wait()
            copy = follow()
        else:
            node = (target if victim == "target" else source).node
            node.kill()
            node.start()
    until("it follows to the end", lambda: target.count("orders") >= 4 * ROUND)
    target.node.kill()
    source.publish("orders", range(4 * ROUND, 5 * ROUND))
    copy.send_signal(signal.SIGTERM)
    must("a signal ends it well", copy.wait(60) == 0)
    must("what the target lacks is not acknowledged", source.unsettled("orders", "move") >= ROUND)
    target.node.start()
    told = source.cli.objects(*command)[0]
    must("the last run copies the rest", told["copied"] == ROUND and told["trouble"] is None, told)
    must("and acknowledges everything", source.unsettled("orders", "move") == 0)
    must_be_whole(target, "orders", 5 * ROUND)
    say("from 3 to 5 partitions, with kills of the copy, the target and the source: each message once")


def times_and_redrives_are_respected(side: Side) -> None:
    for topic in ("mails", "mails-2"):
        side.cli.call("topic", "create", topic)
    side.cli.call("publish", "mails", lines=["bad"])
    side.cli.call("publish", "mails", "--deliver-at", "1d", lines=["tomorrow"])
    side.cli.call("publish", "mails", lines=["now"])
    side.cli.call("group", "set", "mails", "archive")
    side.cli.call("group", "set", "mails", "sender", "--attempts", "1")
    side.cli.try_call("consume", "mails", "--group", "sender", "--max", "1", "--exec", "false")
    side.cli.call("dlq", "redrive", "mails", "--group", "sender", "--all")
    must("the redrive is in the log", side.count("mails") == 4)
    for expected in (3, 0):
        told = side.cli.objects("copy", "mails", "mails-2")[0]
        must("a run copies only what is new", told["copied"] == expected, told)
    before, after = side.messages("mails"), side.messages("mails-2")
    must("another group's redrive is not copied", [each["body"] for each in after] == ["bad", "tomorrow", "now"], after)
    must("a delayed message keeps its time", after[1]["deliver_at"] == before[1]["deliver_at"], after[1])
    say("a delayed message is copied at once, and another group's redrive not at all")


def go_back_in_time(side: Side, later: Callable[[], object]) -> None:
    """The node loses what `later` does."""
    side.node.stop()
    backup = shutil.copytree(side.data, side.data.with_name("backup"))
    side.node.start()
    later()
    side.node.stop()
    shutil.rmtree(side.data)
    shutil.move(backup, side.data)
    side.node.start()


def a_restored_source_is_noticed(source: Side, target: Side) -> None:
    for side in (source, target):
        side.cli.call("topic", "create", "bills")
    command = ["copy", "bills", "bills", "--group", "move", "--to-server", target.address]
    source.cli.call(*command)

    def copy_more() -> None:
        source.publish("bills", range(10))
        source.cli.call(*command)
    go_back_in_time(source, copy_more)
    for numbers in (range(100, 105), range(105, 120)):  # fewer than were copied, then more
        source.publish("bills", numbers)
        status, said = source.cli.try_call(*command)
        must("other messages under the same offsets are not taken for copied", status == 1 and "new --group" in said, said)
    must("and none is acknowledged", source.unsettled("bills", "move") == 20)
    say("a source that was restored stops the copy")


def rollbacks_do_not_hide_a_restore(source: Side, target: Side) -> None:
    rolled_back = {"early": 1, "amid": 10, "last": 19}  # of the 20 offsets that are used again

    def copy(topic: str) -> tuple[int, str]:
        return source.cli.try_call("copy", topic, topic, "--group", "move", "--to-server", target.address)

    def copy_more(numbers: range) -> None:
        for topic in rolled_back:
            source.publish(topic, numbers)
            must("it copies", copy(topic)[0] == 0)
    for topic in rolled_back:
        for side in (source, target):
            side.cli.call("topic", "create", topic, "--partitions", "1")
    copy_more(range(5))
    go_back_in_time(source, lambda: copy_more(range(5, 25)))
    for topic, position in rolled_back.items():
        receipts = source.cli.call("publish", topic, "--prepare", "shop", "--key-field", "1", "--id-from-key",
                                   lines=[f"new-{n}" for n in range(30)]).split()
        source.cli.call("transaction", "rollback", receipts.pop(position))
        source.cli.call("transaction", "commit", *receipts)
        status, said = copy(topic)
        must("the copy stops, and acknowledges nothing", status == 1 and source.unsettled(topic, "move") == 29, (topic, said))
    say("a restore is noticed wherever a rollback lies")


def skipped_messages_are_not_taken_for_copied(side: Side, stack: contextlib.ExitStack) -> None:
    for how in ("seek", "recreate", "follow", "replay"):
        topic, command = f"{how}-from", ["copy", f"{how}-from", f"{how}-to", "--group", "move"]
        side.cli.call("topic", "create", topic, "--partitions", "1", "--keep", "1d")
        side.cli.call("topic", "create", f"{how}-to", "--partitions", "1")
        side.cli.call(*command)
        side.publish(topic, range(10))
        if how != "replay":
            side.cli.call("group", "seek", topic, "move", "latest", "--yes")
        side.publish(topic, range(10, 15))
        side.cli.call(*command)
        if how == "follow":
            following = side.cli.begin(*command, "--follow", stderr=subprocess.DEVNULL)
            stack.callback(following.kill)
            side.publish(topic, range(15, 16))
            until("it follows", lambda: side.count("follow-to") == 6 and side.unsettled("follow-from", "move") == 0)
        if how == "recreate":
            side.cli.call("group", "delete", topic, "move", "--yes")
        else:
            side.cli.call("group", "seek", topic, "move", "earliest", "--yes")
        if how == "follow":
            must("a running copy stops", following.wait(60) == 1)
        status, said = side.cli.try_call(*command)
        if how == "replay":
            must("what was copied is skipped after a seek back", status == 0 and side.count("replay-to") == 15, said)
        else:
            must("what was skipped stays unsettled", status == 1 and "new --group" in programs.in_one_line(said)
                 and side.unsettled(topic, "move") >= 15, (how, said))
    say("messages that the group had skipped stop the copy when they come back")


def what_the_trash_restores_is_not_taken_for_copied(side: Side) -> None:
    command = "copy", "trashed-from", "trashed-to", "--group", "move"
    for topic in "trashed-from", "trashed-to":
        side.cli.call("topic", "create", topic, "--partitions", "1")
    side.cli.call("group", "set", "trashed-from", "billing")
    side.publish("trashed-from", range(5))
    side.cli.call(*command)
    side.publish("trashed-from", range(5, 15))
    side.cli.call("consume", "trashed-from", "--group", "billing", "--max", "15")
    side.cli.call("group", "delete", "trashed-from", "move", "--yes")
    side.publish("trashed-from", range(15, 20))
    side.cli.call(*command)
    must("the new group has passed over the backlog", side.count("trashed-to") == 10)
    side.cli.call("trash", "restore", "trashed-from", "--group", "move")
    status, said = side.cli.try_call(*command)
    must("the backlog stays unsettled", status == 1 and "new --group" in programs.in_one_line(said)
         and side.unsettled("trashed-from", "move") == 10, said)
    say("a backlog that the trash restores stops the copy")


def a_group_that_began_late_resumes(side: Side) -> None:
    """Delayed messages are copied, but not acknowledged, as after a kill."""
    command = "copy", "late-from", "late-to", "--group", "move", "--json"
    for topic in "late-from", "late-to":
        side.cli.call("topic", "create", topic, "--partitions", "1")
    side.cli.call("group", "set", "late-from", "billing")
    side.publish("late-from", range(5))
    side.cli.call("consume", "late-from", "--group", "billing", "--max", "5")
    side.cli.call("publish", "late-from", "--deliver-at", "1d", lines=["later"])
    for _ in range(2):
        status, said = side.cli.try_call(*command)
        must("the last batch is proof enough", status != 1 and side.count("late-to") == 1, said)
    say("a copy that has passed over messages resumes")


def a_purge_is_undone_from_a_copy_of_the_directory(main: Side, binaries: pathlib.Path, stack: contextlib.ExitStack) -> None:
    main.cli.call("topic", "create", "purged")
    main.cli.call("group", "set", "purged", "billing")
    main.publish("purged", range(10))
    spare = Side(binaries, main.data.parent, "spare")
    main.node.stop()
    shutil.copytree(main.data, spare.data)
    stack.callback(spare.node.kill_if_alive)
    for side in (main, spare):
        side.node.start()
    main.cli.call("topic", "purge", "purged", "--yes")
    spare.cli.call("copy", "purged", "purged", "--group", "billing", "--to-server", main.address)
    must("a topic with the same id in another cluster is another topic", main.unsettled("purged", "billing") == 10)
    other_address = main.address.replace("127.0.0.1", "localhost")
    status, said = main.cli.try_call("copy", "purged", "purged", "--to-server", other_address)
    must("another address of the same cluster is not", status == 2 and "the same topic" in said, said)
    say("a purge is undone from a spare node")


def a_copy_claims_nothing(side: Side) -> None:
    for topic in "kept-from", "kept-to":
        side.cli.call("topic", "create", topic, "--history", "0")
    side.publish("kept-from", range(5))
    side.cli.call("copy", "kept-from", "kept-to", "--group", "mirror")
    came = side.cli.call("consume", "kept-from", "--group", "billing", "--max", "5", "--idle-exit", "20s")
    must("a later group gets what was copied", len(came.split()) == 5, came)
    status, said = side.cli.try_call("group", "set", "kept-from", "queue", "--claims-nothing")
    must("a queue's group must claim its messages", status != 0 and "for ever" in programs.in_one_line(said), said)
    for options, is_set in (list[str](), True), (["--no-claims-nothing"], False), (["--claims-nothing"], True):
        said = programs.in_one_line(side.cli.call("group", "set", "kept-from", "mirror", "--attempts", "9", *options))
        must("it is a setting of the group", ("claims nothing" in said) == is_set, said)
    say("a copy claims nothing")


def mistakes_are_named(side: Side) -> None:
    for words, status, part in ((["copy", "mails", "mails"], 2, "the same topic"),
                                (["copy", "mails", "nowhere"], 1, "Target")):
        found, said = side.cli.try_call(*words)
        must(f"{words} says `{part}`", found == status and part in programs.in_one_line(said), (found, said))
    must("the help of import has no pipe from consume", "waybill consume" not in side.cli.call("import", "--help"))


def a_delayed_message_needs_a_proof_too(source: Side, target: Side) -> None:
    for side in (source, target):
        side.cli.call("topic", "create", "reminders", "--history", "0")
    command = ["copy", "reminders", "reminders", "--group", "move", "--to-server", target.address]
    source.cli.call(*command)

    def copy_more() -> None:
        source.publish("reminders", range(2))
        source.cli.call(*command)
    go_back_in_time(source, copy_more)
    source.cli.call("publish", "reminders", "--deliver-at", "1d", lines=["never copied"])
    receipt = source.cli.call("publish", "reminders", "--prepare", "shop", "--key-field", "1", "--id-from-key", lines=["x"])
    source.cli.call("transaction", "rollback", receipt.strip())
    source.cli.call("topic", "create", "filler")

    def is_reclaimed() -> bool:
        source.cli.call("publish", "filler", lines=[os.urandom(50_000).hex() for _ in range(10)])
        source.cli.call("topic", "purge", "filler", "--yes", "--permanent")
        return "was deleted" in source.cli.try_call("browse", "reminders")[1]
    until("the offset that was copied last has left the log", is_reclaimed)
    status, said = source.cli.try_call(*command)
    must("the copy stops", status == 1 and "new --group" in programs.in_one_line(said), said)
    say("a delayed message is not taken for copied without a proof")


def main() -> None:
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-copy-") as directory, contextlib.ExitStack() as stack:
        source, target = (Side(binaries, pathlib.Path(directory), name) for name in ("source", "target"))
        for side in (source, target):
            stack.callback(side.node.kill_if_alive)
            side.node.start()
        all_three_are_killed(source, target, stack)
        times_and_redrives_are_respected(target)
        mistakes_are_named(target)
        a_copy_claims_nothing(target)
        a_restored_source_is_noticed(source, target)
        rollbacks_do_not_hide_a_restore(source, target)
        reclaiming = Side(binaries, pathlib.Path(directory), "reclaiming", "--storage.generation-bytes=1MiB",
                          "--storage.history-bytes=0", "--partitions.checkpoint-interval=100ms")
        stack.callback(reclaiming.node.kill_if_alive)
        reclaiming.node.start()
        a_delayed_message_needs_a_proof_too(reclaiming, target)
        skipped_messages_are_not_taken_for_copied(target, stack)
        what_the_trash_restores_is_not_taken_for_copied(target)
        a_group_that_began_late_resumes(target)
        a_purge_is_undone_from_a_copy_of_the_directory(target, binaries, stack)


if __name__ == "__main__":
    main()
