#!/usr/bin/env python3
"""The table of docs/cli.md has every command that `waybill --help` leads to, and no other.

Example: tests/docs/commands_test.py --bin build/release/apps
"""
import re
import sys
from pathlib import Path

sys.dont_write_bytecode = True
ROOT = Path(__file__).resolve().parents[2]
from support.checks import must, say  # noqa: E402
from support.help_text import subcommands  # noqa: E402
from support.programs import parse_bin, run  # noqa: E402


def commands(program: Path, *words: str) -> set[str]:
    """Those that have no subcommands themselves."""
    names = subcommands(run(program, *words, "--help"))
    return {each for name in names for each in commands(program, *words, name)} or {" ".join(words)}


def main() -> None:
    page = (ROOT / "docs" / "cli.md").read_text(encoding="utf-8")
    table = page.partition("## All commands")[2].partition("\n## ")[0]
    written = set(re.findall(r"`([^`]+)`", " ".join(re.findall(r"^\|([^|]*)\|", table, re.MULTILINE))))
    built = commands(parse_bin(__doc__) / "waybill" / "waybill")
    must("docs/cli.md lists each command, and no other", written == built, sorted(written ^ built))
    say(f"docs/cli.md lists all {len(built)} commands")


if __name__ == "__main__":
    main()
