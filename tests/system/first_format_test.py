#!/usr/bin/env python3
"""A directory of format version 1 opens whole, is of version 4 afterwards, and takes more. The second reader agrees with
the audit on the old directory and on the mixed one.

Example: tests/system/first_format_test.py --bin build/release/apps
"""
import json
import pathlib
import shutil
import sys
import tempfile

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say  # noqa: E402

SAMPLE = programs.READER.parent / "samples" / "single-1"
NEW = [f"new {number}" for number in range(100)]


def main() -> None:
    binaries = programs.parse_bin(__doc__)
    with tempfile.TemporaryDirectory(prefix="waybill-first-format-") as directory:
        work, port = pathlib.Path(directory), programs.free_port()
        data = shutil.copytree(SAMPLE / "node", work / "data")
        _, old, faults = programs.read_directory(shutil.copytree(data, work / "old"))
        node = programs.Node(binaries, data, port, work / "node.log", "--storage.disk-free-min=0")
        cli = programs.CommandLine(binaries, port)
        try:
            node.start()
            status, books = cli.audit()
            wrong = programs.differences({("orders", 0): books["orders", 0]}, old) + faults
            must("the audit finds what the second reader found before", status == 0 and not wrong, wrong)
            must("it is of version 4", (data / "FORMAT").read_text() == "waybill data directory, version 4\n")
            cli.call("publish", "orders", "--receipts", work / "receipts", lines=NEW)
            node.kill()
            node.start()
            for receipts in (SAMPLE / "receipts.txt", work / "receipts"):
                cli.call("verify", "--file", receipts)
            came = cli.call("consume", "orders", "--group", "readers", "--max", str(2 + len(NEW))).splitlines()
            must("the new messages follow the two old ones", "two boxes" in came[:2] and came[2:] == NEW, came)
            status, books = cli.audit()
            node.stop()
        finally:
            node.kill_if_alive()
        _, mixed, faults = programs.read_directory(data)
        wrong = programs.differences(books, mixed) + faults
        must("both agree on the mixed directory", status == 0 and not wrong, wrong)
        kinds = [(each["in"], each["state"]) for each in json.loads(programs.run(programs.READER, "--json", data))["generations"]]
        must("the old generation is sealed, and the new one has segments",
             kinds == [("its database", "sealed"), ("segments", "active")], kinds)
        say(f"a directory of version 1: whole, then version 4, with {len(NEW)} messages more")


if __name__ == "__main__":
    main()
