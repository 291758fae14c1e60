#!/usr/bin/env python3
"""Chooses the Python files for the linters of ./check --lint, and runs the linters on them. Works without git too."""

import argparse
import ast
import os
import subprocess
import sys
from pathlib import Path

EXEMPT = "scripts/lint-exempt.txt"
# At the top of the tree, these folders hold what builds and nodes have written.
NO_SOURCES = ("build*", "*-data", "waybill-cluster")
# Programs in other folders import from these.
IMPORTED = ["tests/system", "tests/chaos", "tests/architecture", "tests/api"]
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


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, epilog=EPILOG, formatter_class=argparse.RawTextHelpFormatter)
    linters = parser.add_subparsers(dest="linter", required=True)
    linters.add_parser("flake8", help=f"all Python but the files in {EXEMPT}")
    linters.add_parser("mypy", help="those of them that have type annotations")
    options = parser.parse_args()
    try:
        passed = {"flake8": run_flake8, "mypy": run_mypy}[options.linter]()
    except OSError as why:
        print(f"lint: {why}. Run it at the root of the tree, after `scripts/install-packages lint`.", file=sys.stderr)
        return 2
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
