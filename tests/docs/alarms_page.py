#!/usr/bin/env python3
"""Compares the table in docs/alarms.md with the table in actors/rules/alarms/alarms.cpp, or writes it.

The column `urgency` is the page's own: --write keeps it, and gives a new alarm `?`, which must be replaced.

Exit status: 0 the page agrees with the code; 1 it does not; 2 wrong usage.
Example: tests/docs/alarms_page.py --write
"""
import argparse
import difflib
import re
import sys
from pathlib import Path
from typing import NamedTuple

SOURCE = "actors/rules/alarms/alarms.cpp"
PAGE = "docs/alarms.md"
URGENCIES = ("data", "outage", "risk", "group", "client", "security", "low")
BEGIN = f"<!-- alarms: tests/docs/alarms_page.py writes what follows, from {SOURCE} -->\n"
END = "<!-- end of alarms -->\n"

LITERAL = r'"(?:\\.|[^"\\])*"'
TEXT = rf"((?:\s*{LITERAL})+)\s*"  # literals side by side are one text
OPENING = r"\balarm_kind\s*\{"
KIND = re.compile(rf"{OPENING}{TEXT},{TEXT},{TEXT}(?:,\s*(event|while_so|while_told)\s*)?,?\s*\}}")


class Alarm(NamedTuple):
    name: str
    means: str
    advice: str
    is_event: bool


class Unreadable(Exception):
    """A file is not in the shape that this script knows."""


def text_of(literals: str) -> str:
    joined = "".join(each[1:-1] for each in re.findall(LITERAL, literals))
    return re.sub(r"\\(.)", r"\1", joined)


def alarms_in(source: str) -> list[Alarm]:
    """Every line of the table. A line that cannot be read is an error, so that no alarm is left out."""
    code = re.sub(rf"({LITERAL})|//[^\n]*", lambda found: found[1] or "", source)
    alarms = []
    for opening in re.finditer(OPENING, code):
        kind = KIND.match(code, opening.start())
        if not kind:
            line = code.count("\n", 0, opening.start()) + 1
            raise Unreadable(f"{SOURCE}:{line}: this alarm is not three texts, with or without `event` behind them")
        alarms.append(Alarm(text_of(kind[1]), text_of(kind[2]), text_of(kind[3]), kind[4] == "event"))
    if not alarms:
        raise Unreadable(f"{SOURCE}: there is no table of alarms")
    return alarms


def urgencies_in(page: str) -> dict[str, str]:
    rows = re.findall(r"^\| `([\w-]+)`[^|]*\| (\w+) \|", page, re.MULTILINE)
    return {name: urgency for name, urgency in rows if urgency in URGENCIES}


def table_of(alarms: list[Alarm], urgencies: dict[str, str]) -> str:
    """The most urgent first."""
    rows = ["| alarm | urgency | meaning | what to do |", "|---|---|---|---|"]
    for urgency in (*URGENCIES, "?"):
        for alarm in sorted(each for each in alarms if urgencies.get(each.name, "?") == urgency):
            cells = [f"`{alarm.name}`" + (" (event)" if alarm.is_event else ""), urgency, alarm.means, alarm.advice]
            rows.append("| " + " | ".join(cell.replace("|", r"\|") for cell in cells) + " |")
    return "\n".join(rows) + "\n"


def page_with(page: str, table: str) -> str:
    before, begin, rest = page.partition(BEGIN)
    _, end, after = rest.partition(END)
    if not begin or not end:
        raise Unreadable(f"{PAGE}: the table's place must stand between these lines:\n{BEGIN}{END}")
    return f"{before}{BEGIN}\n{table}\n{END}{after}"


def findings(root: Path, *, write: bool) -> list[str]:
    alarms = alarms_in((root / SOURCE).read_text(encoding="utf-8"))
    page = (root / PAGE).read_text(encoding="utf-8")
    urgencies = urgencies_in(page)
    wanted = page_with(page, table_of(alarms, urgencies))
    found: list[str] = []
    if write:
        (root / PAGE).write_text(wanted, encoding="utf-8")
    elif page != wanted:
        found += difflib.unified_diff(page.splitlines(), wanted.splitlines(), PAGE, SOURCE, n=0, lineterm="")
        found.append(f"{PAGE} differs from the code: run tests/docs/alarms_page.py --write")
    return found + [f"{PAGE}: give the alarm {alarm.name} an urgency: {', '.join(URGENCIES)}"
                    for alarm in alarms if alarm.name not in urgencies]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("root", nargs="?", type=Path, default=Path(__file__).resolve().parents[2],
                        help="the tree (the one that this script lies in)")
    parser.add_argument("--write", action="store_true", help="write the table into the page")
    arguments = parser.parse_args()
    try:
        found = findings(arguments.root, write=arguments.write)
    except (Unreadable, OSError) as error:
        found = [str(error)]
    print("\n".join(found) or f"{PAGE} has the alarms of {SOURCE}")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
