#!/usr/bin/env python3
"""A node and the second reader judge the end of a journal alike, after its files were damaged by hand.

What was synced and is gone or out of place is refused by both. What a disk never kept, SYNCED included, is the end for
both, and the node goes on from there. So is the entry that a cut names.

Example: tests/system/journal_end_test.py --bin build/release/apps
"""
import pathlib
import shutil
import sys
import tempfile

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say  # noqa: E402

LINES = [f"{number} " + 4_000 * "." for number in range(30)]
# No checkpoint tells how far the journal went.
FLAGS = ("--storage.disk-free-min=0", "--partitions.checkpoint-interval=1h")


def is_refused(node: programs.Node, data: pathlib.Path, what: str, words: str) -> None:
    status, _, faults = programs.read_directory(data)
    must(f"{what}: the second reader finds it", status == 1 and faults, faults)
    status, said = programs.try_run(*node.command)
    must(f"{what}: the node refuses the directory", status == 1 and words in programs.in_one_line(said), said)
    say(f"{what}: refused; second reader: {faults[0]}")


def is_shorter(node: programs.Node, cli: programs.CommandLine, data: pathlib.Path, what: str) -> None:
    status, totals, faults = programs.read_directory(data)
    kept = totals["orders", 0]["live"]
    must("the second reader finds a shorter log, and no fault", status == 0 and 0 < kept < len(LINES), (kept, faults))
    node.start()
    cli.call("publish", "orders", lines=["after"])
    came = cli.call("consume", "orders", "--group", "readers", "--max", str(kept + 1)).splitlines()
    must("the node has the same, and takes more", came == LINES[:kept] + ["after"], len(came))
    status, books = cli.audit()
    node.stop()
    _, totals, faults = programs.read_directory(data)
    wrong = programs.differences(books, totals) + faults
    must("both agree on what it has written since", status == 0 and not wrong, wrong)
    say(f"{what}: both find {kept} of {len(LINES)} messages")


def main() -> None:
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-journal-end-") as directory:
        work, port = pathlib.Path(directory), programs.free_port()
        data = work / "data"
        node, cli = programs.Node(binaries, data, port, work / "node.log", *FLAGS), programs.CommandLine(binaries, port)

        def begin_again() -> None:
            shutil.rmtree(data)
            shutil.copytree(work / "whole", data)
        try:
            node.start()
            cli.call("topic", "create", "orders", "--partitions", "1")
            for line in LINES:  # a commit each
                cli.call("publish", "orders", lines=[line])
            topic = cli.objects("topic", "describe", "orders")[0]["id"]
            node.kill()
            shutil.copytree(data, work / "whole")
            for how, words in (("cut", "its end is lost"), ("remove", "its end is lost"), ("exchange", "damaged")):
                programs.tamper(data, "active", how)
                is_refused(node, data, how, words)
                begin_again()
            (data / "journal" / "SYNCED").unlink()
            is_refused(node, data, "no SYNCED", "SYNCED")
            begin_again()
            programs.tamper(data, "active", "forget")
            is_shorter(node, cli, data, "an end that was never kept")
            begin_again()
            programs.tamper(data, "active", "last", "--topic", topic)
            is_shorter(node, cli, data, "a cut")
        finally:
            node.kill_if_alive()


if __name__ == "__main__":
    main()
