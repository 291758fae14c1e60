#!/usr/bin/python3
"""A backup gives up no base without a verified successor, and a restored node deletes nothing at first.

Example: tests/system/archive_safety_test.py --bin build/release/apps
"""
import contextlib
import pathlib
import shutil
import sys
import tempfile
import time
from collections.abc import Iterator

sys.dont_write_bytecode = True
from support.checks import must, say, until  # noqa: E402
from support.programs import CommandLine, Node, free_port, parse_bin  # noqa: E402


@contextlib.contextmanager
def running(binaries: pathlib.Path, data: pathlib.Path, *flags: str) -> Iterator[CommandLine]:
    port = free_port()
    node = Node(binaries, data, port, f"{data}.log", *flags)
    node.start()
    try:
        yield CommandLine(binaries, port)
    finally:
        node.kill_if_alive()


def bases(archive: pathlib.Path) -> list[pathlib.Path]:
    return sorted(each for each in archive.iterdir() if each.is_dir())


def fill(cli: CommandLine, *topics: str) -> None:
    for topic in topics:
        cli.call("topic", "create", topic)
        cli.call("publish", topic, lines=range(2_000))


def flip_a_byte(base: pathlib.Path) -> None:
    file = base / "000001.wb"
    content = bytearray(file.read_bytes())
    content[len(content) // 2] ^= 1
    file.write_bytes(content)


def a_missing_topic_is_not_a_deleted_one(binaries: pathlib.Path, work: pathlib.Path) -> None:
    archive = work / "archive"
    with running(binaries, work / "data") as cli:
        fill(cli, "orders", "deleted")
        cli.call("amqp", "declare", "queue", "unused")
        cli.call("backup", "run", archive)
        cli.call("topic", "delete", "deleted", "--permanent", "--yes")
        cli.call("backup", "run", archive)
    (only,) = bases(archive)
    with running(binaries, work / "empty") as cli:
        cli.call("topic", "create", "orders")  # as applications do when they start
        cli.call("publish", "orders", lines=["new"])
        due = time.monotonic() + 1
        until("a new base is due", lambda: time.monotonic() > due)
        status, said = cli.try_call("backup", "run", archive, "--keep", "1", "--base-every", "1s")
        must("the run fails, and names the topic", status == 1 and "no longer has topic orders," in said, said)
        must("it begins no base", bases(archive) == [only], bases(archive))
        until("an alarm says so", lambda: "backup-diverged" in cli.try_call("alarms")[1])
        cli.call("restore", archive, "--into", work / "restored")
        cli.call("backup", "run", archive, "--keep", "1", "--new-base")
        must("a new base does not replace it", len(bases(archive)) == 2 and only.exists(), bases(archive))
    with running(binaries, work / "restored") as cli:
        found = {topic: books["confirmed"] for (topic, _), books in cli.audit()[1].items()}
        must("the archive restores the lost topic, and the empty queue", found == {"orders": 2_000, "unused": 0}, found)


def damage_starts_a_new_base(binaries: pathlib.Path, work: pathlib.Path) -> None:
    archive = work / "archive"
    with running(binaries, work / "data") as cli:
        fill(cli, "orders")
        cli.call("backup", "run", archive)
        cli.call("backup", "run", archive, "--new-base")
        old, damaged = bases(archive)
        flip_a_byte(damaged)
        status, said = cli.try_call("backup", "run", archive, "--keep", "1")
        must("a damaged base replaces no other", status == 1 and old.exists(), said)
        cli.call("backup", "run", archive, "--keep", "1")
        must("a sound one replaces both", len(bases(archive)) == 1 and not damaged.exists(), bases(archive))
        flip_a_byte(bases(archive)[0])
        must("verify finds damage", cli.try_call("backup", "verify", archive)[0] == 1)
        cli.call("backup", "run", archive)
        cli.call("restore", archive, "--into", work / "restored")


def a_damaged_base_outlives_an_empty_cluster(binaries: pathlib.Path, work: pathlib.Path) -> None:
    archive = work / "archive"
    with running(binaries, work / "data") as cli:
        fill(cli, "orders")
        cli.call("backup", "run", archive)
        cli.call("publish", "orders", lines=["last"])
        cli.call("backup", "run", archive)
    (only,) = bases(archive)
    last = max(only.glob("*.wb"))
    last.write_bytes(last.read_bytes()[:-9])
    with running(binaries, work / "empty") as cli:
        said = cli.try_call("backup", "run", archive, "--keep", "1")[1]
        must("the base stays", only.exists() and "--keep will not remove it" in said, said)
        until("an alarm says so", lambda: "backup-diverged" in cli.try_call("alarms")[1])
        must("it still restores", "orders" in cli.call("restore", only, "--partial", "--into", work / "restored"))


def a_bucket_expires_only_its_oldest_base(binaries: pathlib.Path, work: pathlib.Path) -> None:
    archive = work / "archive"
    with running(binaries, work / "data") as cli:
        fill(cli, "orders")
        for _ in range(4):
            cli.call("backup", "run", archive, "--new-base")
        (bases(archive)[0] / "000001.wb").unlink()
        cli.call("backup", "verify", archive)
        middle = bases(archive)[2]
        shutil.rmtree(middle)
        status, said = cli.try_call("backup", "verify", archive)
        must("a base that is missing between two others is a fault", status == 1 and middle.name in said, said)


def the_pause_after_a_restore_outlives_a_restart(binaries: pathlib.Path, work: pathlib.Path) -> None:
    def waiting(cli: CommandLine) -> int:
        return sum(part["ready"] for part in cli.objects("group", "list", "brief")[0]["partitions"])

    often = "--partitions.retention-interval=1s"
    with running(binaries, work / "data", often) as source:
        source.call("topic", "create", "brief", "--retain-age", "3s")
        source.call("group", "set", "brief", "billing")
        source.call("backup", "run", work / "archive")
        source.call("restore", work / "archive", "--into", work / "restored")
        with running(binaries, work / "restored", often) as restored:
            restored.call("publish", "brief", lines=range(100))
        with running(binaries, work / "restored", often) as restored:
            for _ in range(2):
                source.call("publish", "brief", lines=range(100))
                until("the source discards its younger messages", lambda: waiting(source) == 0)
            must("the restored node keeps its own", waiting(restored) == 100, waiting(restored))


def main() -> None:
    binaries = parse_bin(__doc__)
    for scene in (a_missing_topic_is_not_a_deleted_one, damage_starts_a_new_base, a_damaged_base_outlives_an_empty_cluster,
                  a_bucket_expires_only_its_oldest_base, the_pause_after_a_restore_outlives_a_restart):
        with tempfile.TemporaryDirectory(prefix="waybill-archive-") as folder:
            scene(binaries, pathlib.Path(folder))
        say(scene.__name__.replace("_", " "))


if __name__ == "__main__":
    main()
