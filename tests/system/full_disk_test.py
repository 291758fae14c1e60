#!/usr/bin/env python3
"""A node on a small file system of its own fills it, starts on it, and gets the space back.

Example: tests/system/full_disk_test.py --bin build/release/apps
"""
import base64
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
from typing import Any

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402


MIB = 1 << 20
FLAGS = ("--storage.disk-free-min=32MiB", "--storage.write-buffer-bytes=2MiB",
         "--partitions.checkpoint-interval=200ms", "--partitions.retention-interval=200ms")


class SmallDisk:
    """A node whose generations and dead tail are far larger than its disk."""

    def __init__(self, binaries: pathlib.Path, work: pathlib.Path) -> None:
        self.data = work / "disk" / "data"
        self.data.parent.mkdir()
        programs.run("mount", "-t", "tmpfs", "-o", "size=80m", "tmpfs", self.data.parent)
        port = programs.free_port()
        self.node = programs.Node(binaries, self.data, port, work / "node.log", *FLAGS)
        self.cli: Any = programs.CommandLine(binaries, port)

    def free(self) -> int:
        return shutil.disk_usage(self.data).free

    def used_by_node(self) -> int:
        return shutil.disk_usage(self.data).used - (self.data.parent / "other").stat().st_size

    def alarms(self) -> dict[str, str]:
        said = self.cli.try_call("alarms", "--json")[1]
        return {name: line for line in said.splitlines()
                for name in ("disk-full", "data-in-memory", "topic-growing") if f'"{name}"' in line}

    def publish(self, topic: str, megabytes: int, *options: str) -> None:
        lines = [base64.b64encode(os.urandom(75_000)).decode() for _ in range(10 * megabytes)]
        self.cli.call("publish", topic, *options, lines=lines)

    def leave_free(self, free_bytes: int) -> None:
        """Something else takes the rest."""
        with open(self.data.parent / "other", "ab") as other:
            other.write(bytes(max(0, self.free() - free_bytes)))

    def await_room(self) -> None:
        until("publishing goes on", lambda: "disk-full" not in self.alarms())
        self.cli.call("publish", "probe", "--body", "x")
        (self.data.parent / "other").unlink()

    def letters(self, topic: str) -> int:
        return sum(part["dead"] for group in self.cli.objects("group", "list", topic)
                   for part in group["partitions"])


def make_topic(disk: SmallDisk, name: str, *options: str, history: str = "0") -> None:
    disk.cli.call("topic", "create", name, "--history", history, *options)
    disk.cli.call("group", "set", name, "g", "--attempts", "1")


def fill_up(disk: SmallDisk, free_bytes: int = 28 * MIB) -> None:
    def is_full() -> bool:
        disk.leave_free(free_bytes)  # again and again: the node gives up its spare files meanwhile
        return "disk-full" in disk.alarms() and disk.free() <= free_bytes
    until("the disk is full", is_full)


def a_growing_topic_is_announced_early(disk: SmallDisk) -> None:
    disk.cli.call("topic", "create", "clicks", "--keep", "7d")
    disk.publish("clicks", 13)
    alarm = until("the alarm comes", lambda: disk.alarms().get("topic-growing"))
    must("it names the topic and the setting", "clicks" in alarm and "kafka.retain-age" in alarm, alarm)
    must("the disk is not full yet", "disk-full" not in disk.alarms())
    disk.cli.call("topic", "set", "clicks", "--retain-age", "30d")
    until("the alarm ends", lambda: "topic-growing" not in disk.alarms())
    disk.cli.call("topic", "delete", "clicks", "--yes")


def acknowledged_messages_give_room(disk: SmallDisk) -> None:
    for topic, history in ("acked", "0"), ("remembered", "7d"):
        make_topic(disk, topic, history=history)
        disk.publish(topic, 15)
        fill_up(disk)
        disk.cli.call("consume", topic, "--group", "g", "-n", "150")
        disk.await_room()


def kept_messages_go_at_their_time(disk: SmallDisk) -> None:
    make_topic(disk, "kept", "--keep", "1h")
    disk.publish("kept", 15)
    disk.cli.call("consume", "kept", "--group", "g", "-n", "150")
    fill_up(disk)
    read = disk.cli.call("consume", "kept", "--group", "latecomer", "-n", "150")
    must("a full disk keeps what --keep holds", len(read.splitlines()) == 150)
    disk.cli.call("topic", "set", "kept", "--keep", "1s")
    disk.await_room()


def dead_letters_wait_and_give_room(disk: SmallDisk) -> None:
    make_topic(disk, "dead")
    disk.publish("dead", 12, "--expires", "1ms")
    until("all have expired", lambda: disk.letters("dead") == 120)
    disk.cli.call("publish", "dead", "--body", "late")
    disk.node.kill()
    disk.leave_free(12 * MIB)  # less than the store keeps for itself
    disk.node.start()
    # How much is free then depends on how much the node had reclaimed before it was killed. The letters take 12 MiB.
    until("the expired messages' space is back", lambda: disk.used_by_node() < 14 * MIB)
    (disk.data.parent / "other").unlink()
    fill_up(disk, 20 * MIB)
    taken = disk.cli.try_call("consume", "dead", "--group", "g", "--exec", "false", "--idle-exit", "1s")
    must("no dead letter is made on a full disk", disk.letters("dead") == 120, taken)
    disk.cli.call("dlq", "purge", "dead", "--group", "g", "--all", "--yes")
    until("the letters' space is back", lambda: disk.free() > 28 * MIB)
    (disk.data.parent / "other").unlink()
    until("the message that waited dies", lambda: len(disk.cli.objects("dlq", "list", "dead", "-g", "g")) == 1)


def leaders_without_room_end_no_node(disk: SmallDisk) -> None:
    make_topic(disk, "wide", "--partitions", "8")
    disk.publish("wide", 15)
    disk.node.kill()
    disk.leave_free(6 * MIB)  # too little for any entry
    disk.node.start()
    disk.cli.call("topic", "delete", "wide", "--permanent", "--yes")  # the trash needs a record, which may not fit
    until("the topic's space is back", lambda: disk.free() > 19 * MIB)
    (disk.data.parent / "other").unlink()
    disk.cli.call("publish", "probe", "--body", "x")


def main() -> None:
    binaries = programs.parse_bin(__doc__).resolve()
    if "FULL_DISK_WORK" not in os.environ:
        with tempfile.TemporaryDirectory(prefix="waybill-full-disk-") as work:
            sys.exit(subprocess.run(["unshare", "--map-root-user", "--mount", sys.executable, *sys.argv],
                                    env=dict(os.environ, FULL_DISK_WORK=work)).returncode)
    disk = SmallDisk(binaries, pathlib.Path(os.environ["FULL_DISK_WORK"]))
    disk.node.start()
    try:
        must("tmpfs is a notice", '"notice"' in disk.alarms().get("data-in-memory", ""), disk.alarms())
        disk.cli.call("cluster", "status")
        disk.cli.call("topic", "create", "probe")
        for story in (a_growing_topic_is_announced_early, acknowledged_messages_give_room, kept_messages_go_at_their_time,
                      dead_letters_wait_and_give_room, leaders_without_room_end_no_node):
            story(disk)
            say(story.__name__.replace("_", " "))
        must("the books balance", disk.cli.audit()[0] == 0)
        disk.node.stop()
    finally:
        disk.node.kill_if_alive()


if __name__ == "__main__":
    main()
