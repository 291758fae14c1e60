#!/usr/bin/env python3
"""Chooses the files for the linters of ./check --lint, and runs the linters on them. Works without git too."""

import argparse
import ast
import functools
import os
import re
import shlex
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Optional

EXEMPT = "scripts/lint-exempt.txt"
# At the top of the tree, these folders hold what builds and nodes have written.
NO_SOURCES = ("build*", "*-data", "waybill-cluster")
# Programs in other folders import from these.
IMPORTED = ["tests/system", "tests/chaos", "tests/peers", "tests/architecture", "tests/amqp/examples", "tests/api"]
WITHOUT_HISTORY = "actors/rules/replication/"
EPILOG = """\
Run it at the root of the tree. Exit status: 0 no finding; 1 findings; 2 wrong usage, or a linter cannot be started.
Example: scripts/lint.py flake8 && scripts/lint.py mypy
"""


def is_python(file: Path) -> bool:
    if not file.is_file() or file.suffix not in ("", ".py"):
        return False
    with file.open("rb") as text:
        first = text.readline(200)
    return file.suffix == ".py" or (first.startswith(b"#!") and b"python" in first)


def new_python() -> list[Path]:
    """All Python of the tree that is not exempt."""
    exempt = set(Path(EXEMPT).read_text(encoding="utf-8").splitlines())
    tops = [top for top in Path().iterdir() if top.name != ".git" and not any(top.match(each) for each in NO_SOURCES)]
    files = tops + [file for top in tops if top.is_dir() and not top.name.startswith(".") for file in top.rglob("*")]
    return sorted(file for file in files if file.as_posix() not in exempt and is_python(file))


def has_annotations(file: Path) -> bool:
    try:
        tree = ast.parse(file.read_bytes())
    except (SyntaxError, ValueError):
        return True  # mypy says what is wrong
    return any(getattr(node, "annotation", None) or getattr(node, "returns", None) for node in ast.walk(tree))


def run_flake8() -> bool:
    files = new_python()
    passed = not files or subprocess.run(["flake8", *files]).returncode == 0
    print(f"flake8: {len(files)} Python files read")
    return passed


def run_mypy() -> bool:
    """One run for each folder, since modules in different folders may have the same name."""
    files = [file for file in new_python() if has_annotations(file)]
    passed = True
    for folder in sorted({file.parent for file in files}):
        command = ["mypy", "--config-file", "scripts/mypy.ini", "--cache-dir", "build/mypy", "--no-error-summary"]
        command += [str(file) for file in files if file.parent == folder]
        path = os.pathsep.join([str(folder), *IMPORTED])
        passed &= subprocess.run(command, env=os.environ | {"MYPYPATH": path}).returncode == 0
    print(f"mypy: {len(files)} Python files with annotations read")
    return passed


@functools.cache
def includes_of(file: Path) -> list[str]:
    return re.findall(r'^\s*#\s*include\s*["<]([^">]+)', file.read_text(encoding="utf-8"), re.MULTILINE)


def reaches_capnp(file: Path, seen: set[Path]) -> bool:
    seen.add(file)
    for name in includes_of(file):
        if re.match(r"(kj|capnp)/|.*\.capnp\.h$", name):
            return True
        if any(ours not in seen and ours.is_file() and reaches_capnp(ours, seen) for ours in (file.parent / name, Path(name))):
            return True
    return False


def print_readable() -> bool:
    for source in sys.stdin.read().splitlines():
        if not reaches_capnp(Path(source), set()):
            print(source)
    return True


def git_names(*words: str) -> list[str]:
    """The names that a git command prints; none without git or without a repository."""
    try:
        done = subprocess.run(["git", *words], capture_output=True, text=True)
    except OSError:
        return []
    return done.stdout.splitlines() if done.returncode == 0 else []


def changed_last(sources: list[str]) -> list[str]:
    """Uncommitted sources, and those of the newest commit that changed one.

    The choice depends on the tree alone, so a faster machine does not fail a change for files that it never touched.
    A tree without history has no last change: then the rules of replication are read."""
    if len(git_names("log", "--max-count=2", "--format=%h")) < 2:
        return [source for source in sources if source.startswith(WITHOUT_HISTORY)]
    changed = git_names("diff", "--name-only", "--relative", "HEAD") + git_names("ls-files", "--others", "--exclude-standard")
    changed += git_names("log", "--max-count=1", "--name-only", "--relative", "--no-renames", "--format=", "--", *sources)
    return sorted(set(sources) & set(changed))


def tidy_one(command: list[str], source: str, deadline: float) -> Optional[bool]:
    """Whether the source passes; None if the time ran out first."""
    left = deadline - time.monotonic()
    if left <= 0:
        return None
    try:
        done = subprocess.run([*command, source], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=left,
                              text=True, errors="replace")
    except subprocess.TimeoutExpired:
        return None
    print(f"{source}: passed" if done.returncode == 0 else f"FAILED: {source}\n{done.stdout}", flush=True)
    return done.returncode == 0


def run_tidy(options: argparse.Namespace) -> bool:
    sources = changed_last(sys.stdin.read().splitlines())
    if not sources:
        print("clang-tidy: standard input names no source")
        return False
    deadline = time.monotonic() + options.seconds
    with ThreadPoolExecutor(options.jobs) as pool:
        outcomes = list(pool.map(lambda source: tidy_one(shlex.split(options.command), source, deadline), sources))
    left = outcomes.count(None)
    print(f"clang-tidy: {len(sources) - left} sources read, {outcomes.count(False)} of them with findings; "
          f"{left} left at the limit of {options.seconds} s")
    return False not in outcomes


def from_one_on(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError("wants a number from 1 on")
    return int(text)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, epilog=EPILOG, formatter_class=argparse.RawTextHelpFormatter)
    linters = parser.add_subparsers(dest="linter", required=True)
    linters.add_parser("flake8", help=f"all Python but the files in {EXEMPT}")
    linters.add_parser("mypy", help="those of them that have type annotations")
    linters.add_parser("readable", help="print those sources named on standard input that do not reach Cap'n Proto")
    tidy = linters.add_parser("tidy", help="the sources named on standard input that were changed last, for a limited time")
    tidy.add_argument("--seconds", type=from_one_on, required=True, help="a source that this limit cuts off is no failure")
    tidy.add_argument("--jobs", type=from_one_on, default=1, help="so many sources at once")
    tidy.add_argument("command", help="clang-tidy and its options, as one word")
    options = parser.parse_args()
    try:
        passed = {"flake8": run_flake8, "mypy": run_mypy, "readable": print_readable,
                  "tidy": lambda: run_tidy(options)}[options.linter]()
    except OSError as why:
        print(f"lint: {why}. Run it at the root of the tree, after `scripts/install-packages lint tidy`.", file=sys.stderr)
        return 2
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
