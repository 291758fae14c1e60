#!/usr/bin/env python3
"""Holds the production C++ to three habits, and lets the list of exceptions only shrink.

  function   a function has 70 lines at the most, from its name to its closing brace; its lambdas count in it
  file       a file has 500 lines at the most
  numbers    no function in a header has two parameters of one built-in number type side by side

The exceptions stand in tests/architecture/ratchet.txt with their sizes. The check fails for an exception that is not
listed, for one that has grown, and for a listed one that is none any more.
"""

import argparse
import json
import math
import re
import sys
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

from cpp_scanner import Function, Unreadable, code_lines, functions_of
from include_rules import NOT_CODE, strip

PRODUCTION = ["actors", "apps", "config", "net", "storage", "tls"]
ASSERTING = ["actors/rules", "actors/partition", "actors/session", "storage", "tls", "net", "apps"]
FUNCTION_LINES_MAX = 70
FILE_LINES_MAX = 500
LIST = "tests/architecture/ratchet.txt"
LIST_HEADING = """\
# Exceptions to the habits that ratchet.py checks. This list may only shrink: `ratchet.py --shrink` rewrites it.
# KIND SIZE FILE [FUNCTION]. The size counts lines; for `numbers`, pairs of like numbers side by side.
"""
EPILOG = """\
Exit status: 0 the habits are kept; 1 they are not; 2 wrong usage, or a source or the list cannot be read.
Example, after a long function was split:
  tests/architecture/ratchet.py --shrink && git diff tests/architecture/ratchet.txt
"""
# Kind: the unit of its size, and the cure.
KINDS = {
    "file": ("line", f"a file has {FILE_LINES_MAX} at the most: split it by subject"),
    "function": ("line", f"a function has {FUNCTION_LINES_MAX} at the most: split it"),
    "numbers": ("like pair", "numbers side by side get swapped: give them types of their own, or a struct"),
}


class Trouble(Exception):
    """Nothing can be checked; the text says why."""


class Key(NamedTuple):
    kind: str
    path: str
    name: str = ""


class Found(NamedTuple):
    size: int
    line: int


class Breach(NamedTuple):
    change: str  # new, grown or gone
    kind: str
    path: str
    name: str
    line: int
    size: int
    listed: int

    def __str__(self) -> str:
        unit, cure = KINDS[self.kind]
        subject = f"`{self.name}`" if self.name else "this file"
        if self.change == "gone":
            return f"{self.path}: {subject} is listed under `{self.kind}` and is no exception any more: run ratchet.py --shrink"
        before = f", and is listed with {self.listed}" if self.listed else ""
        return f"{self.path}:{self.line}: {subject} has {self.size} {unit}{'s' * (self.size != 1)}{before}; {cure}"


@dataclass(frozen=True)
class Source:
    path: str
    text: str
    lines: int
    functions: list[Function]


def read_sources(root: Path) -> list[Source]:
    sources = []
    for file in sorted(file for folder in PRODUCTION for file in (root / folder).rglob("*.[ch]pp")):
        path = file.relative_to(root).as_posix()
        try:
            text = file.read_text(encoding="utf-8")
            sources.append(Source(path, text, len(text.splitlines()), functions_of(text)))
        except (OSError, UnicodeError, Unreadable) as why:
            raise Trouble(f"{path} cannot be read: {why}.") from why
    if not sources:
        raise Trouble(f"{root} has no C++ in {', '.join(PRODUCTION)}: name the root of the tree.")
    return sources


def exceptions_of(sources: list[Source]) -> dict[Key, Found]:
    """Long overloads are told apart as `name`, `name #2`, the longest first. Like numbers of overloads add up."""
    found = {}
    for source in sources:
        if source.lines > FILE_LINES_MAX:
            found[Key("file", source.path)] = Found(source.lines, 1)
        seen: Counter[str] = Counter()
        for function in sorted(source.functions, key=lambda each: -each.lines):
            if function.lines > FUNCTION_LINES_MAX:
                seen[function.name] += 1
                name = function.name + (f" #{seen[function.name]}" if seen[function.name] > 1 else "")
                found[Key("function", source.path, name)] = Found(function.lines, function.line)
            if source.path.endswith(".hpp") and (pairs := function.like_numbers()):
                key = Key("numbers", source.path, function.name)
                found[key] = Found(pairs + (found[key].size if key in found else 0), function.line)
    return found


def read_list(file: Path) -> dict[Key, int]:
    try:
        lines = file.read_text(encoding="utf-8").splitlines()
    except (OSError, UnicodeError) as why:
        raise Trouble(f"the list of exceptions cannot be read: {why}.") from why
    listed = {}
    for number, line in enumerate(lines, 1):
        if not line.strip() or line.startswith("#"):
            continue
        parts = re.fullmatch(rf"({'|'.join(KINDS)})\s+([1-9][0-9]*)\s+(\S+)\s*(.*)", line.strip())
        if not parts:
            raise Trouble(f"{file}:{number}: a line is KIND SIZE FILE [FUNCTION], and the kinds are {', '.join(KINDS)}.")
        key = Key(parts[1], parts[3], parts[4])
        if key in listed:
            raise Trouble(f"{file}:{number}: this exception is listed twice.")
        listed[key] = int(parts[2])
    return listed


def write_list(file: Path, listed: dict[Key, int]) -> None:
    lines = [f"{key.kind:8} {size:4} {key.path} {key.name}".rstrip() + "\n" for key, size in sorted(listed.items())]
    try:
        file.write_text(LIST_HEADING + "".join(lines), encoding="utf-8")
    except OSError as why:
        raise Trouble(f"the list of exceptions cannot be written: {why}.") from why


def shrunk(listed: dict[Key, int], found: dict[Key, Found]) -> dict[Key, int]:
    return {key: min(size, found[key].size) for key, size in listed.items() if key in found}


def breaches(listed: dict[Key, int], found: dict[Key, Found]) -> list[Breach]:
    each = [Breach("grown" if key in listed else "new", *key, now.line, now.size, listed.get(key, 0))
            for key, now in found.items() if now.size > listed.get(key, 0)]
    each += [Breach("gone", *key, 0, 0, size) for key, size in listed.items() if key not in found]
    return sorted(each, key=lambda breach: (breach.path, breach.line))


def percentile(sizes: list[int], percent: int) -> int:
    """By nearest rank; 0 without sizes."""
    return sorted(sizes)[math.ceil(len(sizes) * percent / 100) - 1] if sizes else 0


def ratio(part: int, whole: int, digits: int = 1) -> float:
    return round(part / whole, digits) if whole else 0.0


def comment_lines(source: Source) -> tuple[int, int]:
    """How many lines have a comment, and how many of those have nothing else."""
    lines: set[int] = set()
    for found in NOT_CODE.finditer(source.text):
        if found.group().startswith("/"):
            first = source.text.count("\n", 0, found.start())
            lines.update(range(first, first + found.group().count("\n") + 1))
    with_code = {number for number, line in enumerate(strip(source.text)) if line.strip()}
    return len(lines), len(lines - with_code)


def figures_of(root: Path, sources: list[Source]) -> dict[str, Any]:
    files = [source.lines for source in sources]
    bodies = [(each.lines, f"{source.path}:{each.line}") for source in sources for each in source.functions if each.lines]
    lengths = [lines for lines, _ in bodies]
    comments = {source.path: comment_lines(source) for source in sources}
    asserts = {source.path: sum(len(re.findall(r"\bWAYBILL_ASSERT\s*\(", line)) for _, line in code_lines(source.text))
               for source in sources}
    headers = [source for source in sources if source.path.endswith(".hpp")]

    def asserts_per_thousand(folder: str) -> float:
        inside = [source for source in sources if source.path.startswith(folder)]
        return ratio(1000 * sum(asserts[source.path] for source in inside), sum(source.lines for source in inside))

    def test_lines(pattern: str) -> int:
        return sum(file.read_bytes().count(b"\n") for file in (root / "tests").rglob(pattern))

    return {
        "files": {"count": len(files), "lines": sum(files), "median": percentile(files, 50), "p90": percentile(files, 90),
                  "largest": max(files), "largest_is": max(sources, key=lambda source: source.lines).path,
                  f"over_{FILE_LINES_MAX}": sum(lines > FILE_LINES_MAX for lines in files)},
        "functions": {"count": len(lengths), "median": percentile(lengths, 50), "p90": percentile(lengths, 90),
                      "p99": percentile(lengths, 99), "longest": max(lengths, default=0),
                      "longest_is": max(bodies, default=(0, ""))[1],
                      f"over_{FUNCTION_LINES_MAX}": sum(lines > FUNCTION_LINES_MAX for lines in lengths)},
        "comment_percent": {"all": ratio(100 * sum(some for some, _ in comments.values()), sum(files)),
                            "whole_lines": ratio(100 * sum(whole for _, whole in comments.values()), sum(files)),
                            "headers": ratio(100 * sum(comments[each.path][0] for each in headers),
                                             sum(each.lines for each in headers))},
        "asserts_per_thousand_lines": {"all": asserts_per_thousand("")} | {
            folder: asserts_per_thousand(folder + "/") for folder in ASSERTING},
        "like_numbers": {"signatures": sum(1 for source in headers for each in source.functions if each.like_numbers())},
        "test_lines_per_production_line": {"cpp": ratio(test_lines("*.[ch]pp"), sum(files), 2),
                                           "with_python": ratio(test_lines("*.[ch]pp") + test_lines("*.py"), sum(files), 2)},
    }


def print_figures(figures: dict[str, Any]) -> None:
    for subject, values in figures.items():
        print(subject.replace("_", " "))
        for name, value in values.items():
            print(f"  {name.replace('_', ' '):18}{value}")


def check(options: argparse.Namespace, sources: list[Source]) -> int:
    file = options.root / LIST
    listed, found = read_list(file), exceptions_of(sources)
    if options.shrink:
        listed = shrunk(listed, found)
        write_list(file, listed)
    wrong = breaches(listed, found)
    if options.json:
        print(json.dumps({"sources": len(sources), "listed": len(listed), "breaches": [each._asdict() for each in wrong]}))
    else:
        for each in wrong:
            print(each)
        print(f"{len(sources)} sources read, {len(listed)} exceptions listed, {len(wrong)} breaches")
    return 1 if wrong else 0


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(description=__doc__, epilog=EPILOG, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("root", nargs="?", type=Path, default=Path(__file__).resolve().parents[2], metavar="ROOT",
                        help="the tree to read (default: the one that holds this program)")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--shrink", action="store_true", help="drop and lower entries of the list, never add one; then check")
    mode.add_argument("--figures", action="store_true", help="check nothing: print sizes, comments, assertions and tests")
    parser.add_argument("--json", action="store_true", help="print one JSON object")
    options = parser.parse_args(arguments)
    try:
        sources = read_sources(options.root)
        if not options.figures:
            return check(options, sources)
    except Trouble as why:
        print(f"ratchet: {why}", file=sys.stderr)
        return 2
    figures = figures_of(options.root, sources)
    if options.json:
        print(json.dumps(figures))
    else:
        print_figures(figures)
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
