#!/usr/bin/python3
"""Several times a small disk's size expires or is purged. The trash gives way, and no publish is refused.

Example: tests/system/trash_disk_test.py --bin build/release/apps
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
import pika  # type: ignore[import] # noqa: E402

from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402

DISK_MIB, ROUNDS = 256, 50
FLAGS = ("--storage.disk-free-min=32MiB", "--storage.write-buffer-bytes=2MiB", "--storage.generation-bytes=16MiB",
         "--partitions.checkpoint-interval=200ms", "--storage.history-bytes=0")  # a dead tail would fill the disk


def megabytes(count: int) -> list[str]:
    return [base64.b64encode(os.urandom(75_000)).decode() for _ in range(10 * count)]


def await_room() -> None:
    """Memory takes writes faster than any disk of this size, so each round waits for the cleanup that runs every second."""
    disk = pathlib.Path(os.environ["TRASH_DISK_WORK"]) / "disk"
    until("the node frees space", lambda: shutil.disk_usage(disk).free > 80 << 20)


def routine_gives_way_first(cli: programs.CommandLine, channel: Any) -> None:
    cli.call("publish", "accident", lines=megabytes(1))
    cli.call("topic", "purge", "accident", "--yes")
    for _ in range(ROUNDS):
        await_room()
        for body in megabytes(2):
            channel.basic_publish("", "expiring", body)  # raises if it is refused
    until("the trash is within a tenth of the disk, and a little",
          lambda: sum(each["bytes"] for each in cli.objects("trash", "list")) < DISK_MIB << 17)
    must("the newest expired messages can still be restored", cli.objects("trash", "list", "expiring"), cli.call("trash", "list"))
    must("so can the one accident", cli.objects("trash", "restore", "accident")[0]["restored"] == 10)


def purges_give_way(cli: programs.CommandLine, channel: Any) -> None:
    for _ in range(ROUNDS):
        await_room()
        for body in megabytes(2):
            channel.basic_publish("", "expiring", body)
        cli.call("publish", "purged", lines=megabytes(6))
        cli.call("topic", "purge", "purged", "--yes")
    status, said = cli.try_call("trash", "restore", "purged", "--item", "0-1")
    must("an evicted item says why it went", status != 0 and "disk space" in programs.in_one_line(said), said)


def main() -> None:
    binaries = programs.parse_bin(__doc__).resolve()
    if "TRASH_DISK_WORK" not in os.environ:
        with tempfile.TemporaryDirectory(prefix="waybill-trash-disk-") as folder:
            sys.exit(subprocess.run(["unshare", "--map-root-user", "--mount", sys.executable, *sys.argv],
                                    env=dict(os.environ, TRASH_DISK_WORK=folder)).returncode)
    work = pathlib.Path(os.environ["TRASH_DISK_WORK"])
    (work / "disk").mkdir()
    programs.run("mount", "-t", "tmpfs", "-o", f"size={DISK_MIB}m", "tmpfs", work / "disk")
    port, amqp_port = programs.free_port(), programs.free_port()
    node = programs.Node(binaries, work / "disk" / "data", port, work / "node.log", *FLAGS,
                         f"--amqp.listen=127.0.0.1:{amqp_port}")
    cli = programs.CommandLine(binaries, port)
    node.start()
    try:
        for topic in ("accident", "purged"):
            cli.call("topic", "create", topic)
            cli.call("group", "set", topic, "billing")
        channel = pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", amqp_port)).channel()
        channel.confirm_delivery()
        channel.queue_declare("expiring", durable=True, arguments={"x-message-ttl": 1})
        for case in (routine_gives_way_first, purges_give_way):
            case(cli, channel)
            say(case.__name__.replace("_", " "))
        log = (work / "node.log").read_text()
        must("the disk was never full", "disk-full" not in log, log[-2000:])
        must("the books balance", cli.audit()[0] == 0)
        node.stop()
    finally:
        node.kill_if_alive()


if __name__ == "__main__":
    main()
