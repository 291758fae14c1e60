"""Reads the output of `--help`."""
import re


def subcommands(text: str) -> list[str]:
    """The names in its lists of commands."""
    lists = re.findall(r"^(?:Subcommands|Commands to .*):\n((?:.+\n)+)", text + "\n", re.MULTILINE)
    return re.findall(r"^  (\S+)", "".join(lists), re.MULTILINE)
