#!/usr/bin/env python3
"""What `lost`, a standby and `export` do after a node was restored from an older backup, and who can read their data.

Example: tests/system/after_restore_test.py --bin build/release/apps
"""
import json
import os
import pathlib
import sys
import tempfile

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402

FLAGS = ("--storage.disk-free-min=0", "--storage.generation-bytes=1MiB", "--storage.history-bytes=0",
         "--partitions.checkpoint-interval=200ms", "--partitions.retention-interval=1s")


def publish(cli, topic, lines):
    cli.call("publish", topic, "--key-field", "1", "--separator", " ", lines=lines)
    return lines


def bodies(text):
    return [json.loads(line)["body"] for line in text.splitlines() if line.startswith("{")]


def by_key(lines):
    return sorted(lines, key=lambda each: each.split()[0])


def is_private(directory):
    return directory.stat().st_mode & 0o077 == 0


def until_only_pieces_have_them(cli, work):
    """Publishes until the generation of the messages so far is reclaimed."""
    last = programs.written_generations(work / "data")[-1]

    def is_gone():
        publish(cli, "prices", ["busy " + "." * 300_000])
        return not last.exists()
    until("the originals are gone", is_gone)


def main():
    binaries = programs.parse_bin(__doc__)
    os.umask(0o022)
    with tempfile.TemporaryDirectory(prefix="waybill-after-restore-") as directory:
        work = pathlib.Path(directory)
        data, old, standby, exported = (work / each for each in ("data", "old", "standby", "orders.jsonl"))
        data.mkdir()
        standby.mkdir()
        node = programs.Node(binaries, data, programs.free_port(), work / "node.log", *FLAGS)
        cli = node.waybill

        def follow():
            return cli.try_call("restore", "--from-cluster", f"127.0.0.1:{node.port}", "--into", standby, "--timeout", "30s")

        with node:
            must("a node closes its directory", is_private(data))
            cli.call("topic", "create", "prices", "--compact", "--kafka-config", "max.compaction.lag.ms=100")
            cli.call("topic", "create", "orders", "--partitions", "2")
            publish(cli, "prices", ["early 1"])
            cli.call("backup", "run", work / "archive")
            prices = publish(cli, "prices", [f"item-{each} 7" for each in range(20)])
            until_only_pieces_have_them(cli, work)
            orders = publish(cli, "orders", [f"shop-{each} first" for each in range(20)])
            cli.call("export", "orders", exported)
            cli.call("topic", "set", "orders", "--partitions", "3")
            orders += publish(cli, "orders", [f"shop-{each} second" for each in range(20)])
            must("a standby follows", follow()[0] == 0)
            must("and closes its directory", is_private(standby))
        data.rename(old)
        data.mkdir()
        cli.call("restore", work / "archive", "--into", data)
        must("a restore closes its directory", is_private(data))
        with node:
            found = bodies(cli.call("lost", old, "--messages", "orders"))
            must("an added partition is recovered, and each key in its order", by_key(found) == by_key(orders), found)
            found = bodies(cli.try_call("lost", old, "--messages", "prices")[1])
            must("so are compacted values", [each for each in found if not each.startswith("busy")] == prices)
            say("lost: added partitions and compacted values")

            publish(cli, "orders", [f"shop-{each % 20} later" for each in range(100)])
            status, said = cli.try_call("export", "orders", exported)
            must("an export does not continue in another log", status == 1 and "before a restore" in said, said)

            status, said = follow()
            must("the standby gives up the partition", "no longer has orders/2" in said and follow()[0] == 0, (status, said))
            saved = {each for file in (standby / "diverged").glob("*.jsonl") for each in bodies(file.read_text())}
            must("and has saved what the source lacks", saved >= {*orders, *prices}, {*orders, *prices} - saved)
            say("a standby follows a source that has fewer partitions again")


if __name__ == "__main__":
    main()
