#!/usr/bin/env python3
"""Runs clang-tidy on every line of C++ that is new or changed since the commit in scripts/tidy-base.txt.

Changed sources that the build compiles as one unit are read as one unit. Units that passed are cached by content."""

import argparse
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path
from typing import Optional

BASE = "scripts/tidy-base.txt"
CPP = "*.[ch]pp"
# No check applies to an empty line or a comment. An #include is compiled by the build.
NO_CODE = re.compile(r"\s*($|//|#include\b|#pragma once)")
# Headers that compile only as a part of another.
INCLUDED_BY = {"actors/crossing.hpp": "actors/messages.hpp"}
CACHE_DAYS = 30
# The static analyzer reads every function of a changed file. To be quicker, it follows only calls of small ones.
SHALLOW = ["-Xclang", "-analyzer-config", "-Xclang", "mode=shallow"]
# For each file the first and last line of each range; no range means the whole file, as it does to clang-tidy.
LineRanges = dict[str, list[tuple[int, int]]]
EPILOG = """\
Run it at the root of the tree. Exit status: 0 every line was read, without a finding; 1 findings, or the time ran out;
2 wrong usage, or git or clang-tidy cannot be used.
Example: scripts/tidy.py --since origin/main --jobs 4
"""


class Outcome(Enum):
    PASSED = "passed"
    CACHED = "passed (cached)"
    FINDINGS = "FAILED"
    TIMED_OUT = "FAILED: not read within the time limit"


@dataclass
class Unit:
    """A compilation unit of the build, and the files that are read with its options."""
    options: list[str]
    sources: list[str]
    chosen: list[str] = field(default_factory=list)


def git(*words: str) -> list[str]:
    done = subprocess.run(["git", "-c", "core.quotePath=false", *words], capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        raise OSError(f"`git {words[0]}` failed: {done.stderr.strip()}. A shallow clone needs `git fetch --unshallow`")
    return done.stdout.split("\n")[:-1]


def base_commit() -> str:
    return [line for line in Path(BASE).read_text(encoding="utf-8").splitlines() if line and not line.startswith("#")][0]


def changed_lines(since: str) -> LineRanges:
    """The lines of code in the working tree that the commit `since` does not have."""
    changed: LineRanges = {file: [] for file in git("ls-files", "--others", "--exclude-standard", "--", CPP)}
    file, number = "", 0
    for line in git("diff", "--unified=0", "--relative", "--find-renames", "-l0", "--no-color", "--no-ext-diff",
                    "--output-indicator-new=>", "--dst-prefix=b/", since, "--", CPP):
        if line.startswith("+++ b/"):
            file = line.removeprefix("+++ b/").removesuffix("\t")
        elif hunk := re.match(r"@@ -\S+ \+(\d+)", line):
            number = int(hunk[1])
        elif line.startswith(">"):
            if not NO_CODE.match(line[1:]):
                ranges = changed.setdefault(file, [])
                first = ranges.pop()[0] if ranges and ranges[-1][1] == number - 1 else number
                ranges.append((first, number))
            number += 1
    return changed


def units_of(build: Path) -> list[Unit]:
    """The units that compile sources of this tree."""
    units = []
    for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
        main = Path(entry["file"]).resolve()
        included = re.findall(r'^#include "(.+)"', main.read_text(), re.M) if main.parent.name == "Unity" else [main]
        files = [Path(file).resolve() for file in included]
        sources = [file.relative_to(Path.cwd()).as_posix() for file in files
                   if file.is_relative_to(Path.cwd()) and not file.is_relative_to(build.resolve())]
        words = shlex.split(entry["command"])
        if sources:
            units.append(Unit(words[:words.index("-o")], sources))
    return units


def distribute(files: list[str], units: list[Unit], build: Path) -> list[Unit]:
    """The units to read, with each file in exactly one of them."""
    def nearest(file: str) -> Unit:
        def rank(unit: Unit) -> tuple[int, bool, bool]:
            folder = max(len(Path(os.path.commonpath([file, source])).parts) for source in unit.sources)
            return folder, bool(unit.chosen), str(Path(file).with_suffix(".cpp")) in unit.sources
        return max(units, key=rank)

    alone = []
    # Headers last: they join a unit that is read anyway, and cannot make a source's own names ambiguous.
    for file in sorted(files, key=lambda file: (file.endswith(".hpp"), file)):
        if own := next((unit for unit in units if file in unit.sources), None):
            own.chosen.append(file)
        elif file.endswith(".hpp"):
            nearest(file).chosen.append(file)
        else:  # a test builds it, perhaps against the installed headers
            alone.append(Unit([*nearest(file).options, f"-I{build.resolve() / 'installed'}"], [file], [file]))
    for unit in units:
        unit.chosen.sort(key=lambda file: unit.sources.index(file) if file in unit.sources else len(unit.sources))
    return sorted([unit for unit in units if unit.chosen] + alone, key=lambda unit: -len(unit.chosen))


class Reader:
    """Runs clang-tidy on units, and remembers those that passed."""

    def __init__(self, options: argparse.Namespace, lines: LineRanges) -> None:
        self.build: Path = options.build.resolve()
        self.cache: Path = options.cache
        self.lines = lines
        self.deadline = time.monotonic() + options.seconds if options.seconds else None
        self.depth = [] if options.everything else SHALLOW
        self.program = shutil.which("clang-tidy-22") or "clang-tidy"
        version = subprocess.run([self.program, "--version"], capture_output=True, text=True).stdout
        self.settings = re.findall(r"version \S+", version) + [Path(".clang-tidy").read_text(encoding="utf-8")]
        (self.build / "tidy-units").mkdir(exist_ok=True)
        self.cache.mkdir(parents=True, exist_ok=True)
        for entry in self.cache.iterdir():
            if time.time() - entry.stat().st_mtime > CACHE_DAYS * 86400:
                entry.unlink(missing_ok=True)

    def main_file(self, unit: Unit) -> Path:
        if len(unit.chosen) == 1 and unit.chosen[0].endswith(".cpp"):
            return Path(unit.chosen[0]).resolve()
        # Only in a file of this name does the static analyzer follow the functions of included sources.
        main = self.build / "tidy-units" / f"UnifiedSource-{unit.chosen[0].replace('/', '-')}.cpp"
        main.write_text("".join(f'#include "{Path(INCLUDED_BY.get(file, file)).resolve()}"\n' for file in unit.chosen))
        return main

    def command(self, unit: Unit, main: Path) -> list[str]:
        lines = [{"name": "/" + file, "lines": self.lines[file]} for file in unit.chosen]
        # The compiler's own warnings are g++'s to judge.
        return [self.program, "--quiet", "--config-file=.clang-tidy", "--warnings-as-errors=*", "--header-filter=.*",
                f"--line-filter={json.dumps(lines)}", str(main), "--", *unit.options[1:], "-w", *self.depth]

    def cache_entry(self, unit: Unit, main: Path) -> Optional[Path]:
        """Named by all that the result depends on, but not by the checkout's place. None if an #include fails."""
        listed = subprocess.run([*unit.options, "-M", str(main)], capture_output=True, text=True)
        if listed.returncode != 0:
            return None
        files = [Path(name) for name in shlex.split(listed.stdout.replace("\\\n", " "))[1:]]
        digest = hashlib.sha256()
        for part in [json.dumps([self.settings, self.command(unit, main)]).encode(), *map(Path.read_bytes, files)]:
            digest.update(hashlib.sha256(part.replace(bytes(Path.cwd()), b".")).digest())
        return self.cache / digest.hexdigest()

    def run(self, unit: Unit) -> tuple[Outcome, str]:
        main = self.main_file(unit)
        entry = self.cache_entry(unit, main)
        if entry and entry.exists():
            entry.touch()
            return Outcome.CACHED, ""
        left = None if self.deadline is None else max(0, self.deadline - time.monotonic())
        try:
            done = subprocess.run(self.command(unit, main), stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                  timeout=left, text=True, errors="replace")
        except subprocess.TimeoutExpired:
            return Outcome.TIMED_OUT, ""
        if done.returncode != 0:
            return Outcome.FINDINGS, done.stdout
        if entry and entry == self.cache_entry(unit, main):  # unless a file was edited meanwhile
            entry.touch()
        return Outcome.PASSED, ""

    def read(self, unit: Unit) -> Outcome:
        started = time.monotonic()
        outcome, findings = self.run(unit)
        more = f" and {len(unit.chosen) - 1} more" if unit.chosen[1:] else ""
        print(f"{outcome.value}: {unit.chosen[0]}{more}, {time.monotonic() - started:.0f} s\n{findings}", end="", flush=True)
        return outcome


def check(options: argparse.Namespace) -> bool:
    units = units_of(options.build)
    if not units:
        raise OSError(f"{options.build} compiles no source of this tree")
    since = options.since or base_commit()
    lines: LineRanges = {file: [] for file in git("ls-files", "--", CPP)} if options.everything else changed_lines(since)
    chosen = distribute(list(lines), units, options.build)
    if options.list:
        print(*(" ".join(unit.chosen) for unit in chosen), sep="\n")
        return True
    reader = Reader(options, lines)
    with ThreadPoolExecutor(options.jobs) as pool:
        outcomes = list(pool.map(reader.read, chosen))
    scope = "" if options.everything else f" changed since {since[:8]}"
    print(f"clang-tidy: {len(lines)} files{scope}, in {len(chosen)} units: {outcomes.count(Outcome.PASSED)} passed, "
          f"{outcomes.count(Outcome.CACHED)} cached, {outcomes.count(Outcome.FINDINGS)} with findings, "
          f"{outcomes.count(Outcome.TIMED_OUT)} not read within the time limit")
    return all(outcome in (Outcome.PASSED, Outcome.CACHED) for outcome in outcomes)


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"`{text}` is not a whole number of 1 or more")
    return int(text)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, epilog=EPILOG, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--build", type=Path, default=Path("build/tidy"), help="configured with the preset tidy (%(default)s)")
    scope = parser.add_mutually_exclusive_group()
    scope.add_argument("--since", metavar="COMMIT", help="the lines changed since this commit instead")
    scope.add_argument("--everything", action="store_true", help="every line of every file, with the analyzer at its full depth")
    parser.add_argument("--list", action="store_true", help="print the files of each unit, and read none")
    parser.add_argument("--seconds", type=positive, help="fail if it takes longer; a second run continues from the cache")
    parser.add_argument("--jobs", type=positive, default=1, help="units at once (%(default)s)")
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "waybill", "tidy")
    parser.add_argument("--cache", type=Path, default=cache, metavar="DIR", help="for results (%(default)s)")
    try:
        return 0 if check(parser.parse_args()) else 1
    except OSError as why:
        print(f"tidy: {why}. `./check --lint` prepares and runs this script.", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
