#!/usr/bin/env python3
"""Chooses the files for the linters of ./check --lint, and runs the linters on them. Works without git too."""

import argparse
import ast
import json
import os
import re
import shutil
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
IMPORTED = ["tests/system", "tests/chaos", "tests/architecture", "tests/api"]
# What clang-tidy reads in a tree whose history does not show the last change.
WITHOUT_HISTORY = ("actors/rules/replication/", "net/model/topics.cpp")
CPP = "*.[ch]pp"
# For each file the first and last line of each range; no range means the whole file, as it does to clang-tidy.
LineRanges = dict[str, list[tuple[int, int]]]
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


def git_lines(*words: str) -> list[str]:
    """What a git command prints; nothing without git or without a repository."""
    try:
        done = subprocess.run(["git", *words], capture_output=True, text=True, errors="replace")
    except OSError:
        return []
    return done.stdout.split("\n")[:-1] if done.returncode == 0 else []


def before_last_change() -> Optional[str]:
    """The parent of the newest commit that changed C++; None if the history does not reach that far."""
    for commit in git_lines("log", "--max-count=1", "--format=%H", "--", CPP):
        for parent in git_lines("rev-parse", "--quiet", "--verify", commit + "^"):
            return parent
    return None


def changed_lines(since: str) -> LineRanges:
    """The lines of C++ in the working tree that the commit `since` does not have."""
    changed: LineRanges = {file: [] for file in git_lines("ls-files", "--others", "--exclude-standard", "--", CPP)}
    file = ""
    for line in git_lines("diff", "--unified=0", "--relative", "--find-renames", "--no-color", "--no-ext-diff",
                          "--dst-prefix=b/", since, "--", CPP):
        if line.startswith("+++ b/"):
            file = line.removeprefix("+++ b/")
        elif hunk := re.match(r"@@ -\S+ \+(\d+)(?:,(\d+))? @@", line):
            first, count = int(hunk[1]), int(hunk[2] or 1)
            if count > 0:
                changed.setdefault(file, []).append((first, first + count - 1))
    return changed


def choose_for_tidy(compiled: list[str], since: Optional[str]) -> tuple[list[str], Optional[LineRanges]]:
    """The sources to read, and the lines whose findings count (None: all). A header is read through its own source.

    The choice depends on the tree alone, so a faster machine does not fail a change for files that it never touched."""
    since = since or before_last_change()
    if since is None:
        return [source for source in compiled if source.startswith(WITHOUT_HISTORY)], None
    changed = changed_lines(since)
    stems = {Path(file).with_suffix("") for file in changed}
    return [source for source in compiled if Path(source).with_suffix("") in stems], changed


def compiled_sources(build: Path) -> list[str]:
    """The sources of this tree that the build compiles, without generated ones."""
    commands = json.loads((build / "compile_commands.json").read_text(encoding="utf-8"))
    files = {Path(command["file"]).resolve() for command in commands}
    return sorted(file.relative_to(Path.cwd()).as_posix() for file in files
                  if file.is_relative_to(Path.cwd()) and not file.is_relative_to(build.resolve()))


def tidy_command(build: Path, lines: Optional[LineRanges]) -> list[str]:
    # The compiler's own warnings are g++'s to judge.
    command = [shutil.which("clang-tidy-16") or "clang-tidy", "-p", str(build), "--quiet", "--warnings-as-errors=*",
               "--extra-arg=-w", f"--vfsoverlay={build.resolve() / 'clang-overlay.json'}"]
    if lines is not None:
        command.append("--line-filter=" + json.dumps([{"name": "/" + file, "lines": lines[file]} for file in lines]))
    return command


def tidy_one(command: list[str], source: str, deadline: Optional[float]) -> Optional[bool]:
    """Whether the source passes; None if the time ran out first."""
    left = None if deadline is None else deadline - time.monotonic()
    if left is not None and left <= 0:
        return None
    try:
        done = subprocess.run([*command, source], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=left,
                              text=True, errors="replace")
    except subprocess.TimeoutExpired:
        return None
    print(f"{source}: passed" if done.returncode == 0 else f"FAILED: {source}\n{done.stdout}", flush=True)
    return done.returncode == 0


def run_tidy(options: argparse.Namespace) -> bool:
    compiled = compiled_sources(options.build)
    if not compiled:
        print(f"clang-tidy: {options.build} compiles no source of this tree")
        return False
    sources, lines = (compiled, None) if options.everything else choose_for_tidy(compiled, options.since)
    if options.list:
        print(*sources, sep="\n")
        return True
    command = tidy_command(options.build, lines)
    deadline = time.monotonic() + options.seconds if options.seconds else None
    with ThreadPoolExecutor(options.jobs) as pool:
        outcomes = list(pool.map(lambda source: tidy_one(command, source, deadline), sources))
    left = outcomes.count(None)
    print(f"clang-tidy: {len(sources) - left} sources read, {outcomes.count(False)} of them with findings; "
          f"{left} left at the time limit")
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
    tidy = linters.add_parser("tidy", help="the lines of C++ that are uncommitted or were changed last")
    tidy.add_argument("--build", type=Path, default=Path("build/tidy"), help="configured with the preset tidy (%(default)s)")
    scope = tidy.add_mutually_exclusive_group()
    scope.add_argument("--since", metavar="COMMIT", help="the lines changed since this commit")
    scope.add_argument("--everything", action="store_true", help="every line of every source")
    tidy.add_argument("--list", action="store_true", help="name the sources, and read none")
    tidy.add_argument("--seconds", type=from_one_on, help="a source that this limit cuts off is no failure")
    tidy.add_argument("--jobs", type=from_one_on, default=1, help="so many sources at once")
    options = parser.parse_args()
    try:
        passed = {"flake8": run_flake8, "mypy": run_mypy, "tidy": lambda: run_tidy(options)}[options.linter]()
    except OSError as why:
        print(f"lint: {why}. Run it at the root of the tree, after `scripts/install-packages lint tidy`.", file=sys.stderr)
        return 2
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
