#!/usr/bin/env python3
"""The examples of the pages on using Waybill succeed on a node, and print what the pages show.

Example: tests/docs/examples_test.py --bin build/release/apps
"""
import os
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
ROOT = Path(__file__).resolve().parents[2]
from support.checks import must, say  # noqa: E402
from support.programs import a_node, parse_bin  # noqa: E402
from support.transcript import matches, steps  # noqa: E402

PAGES = ("publishing.md", "consuming.md", "dead-letters.md", "filters.md", "half-messages.md", "atomic-transactions.md",
         "cli.md", "trash.md", "retention.md", "compaction.md", "partitions.md", "copying.md", "audit.md")


def main() -> None:
    with a_node(parse_bin(__doc__).resolve(), "manual") as (cli, work):
        environment = cli.environment | {"PATH": f"{cli.program.parent}{os.pathsep}{os.environ['PATH']}"}
        for page in PAGES:
            examples = list(steps(ROOT / "docs" / page))
            must(f"{page} has examples", examples)
            for command, shown in examples:
                say(f"$ {command}")
                done = subprocess.run(["bash", "-o", "pipefail", "-c", command], cwd=work, env=environment, text=True,
                                      stdin=subprocess.DEVNULL, capture_output=True, timeout=120)
                must("it succeeds", done.returncode == 0, done.stdout + done.stderr)
                must(f"it prints:\n{shown}", matches(shown, done.stdout), done.stdout)


if __name__ == "__main__":
    main()
