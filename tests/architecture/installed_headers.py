#!/usr/bin/env python3
"""Installs the headers into a temporary folder, and compares them with installed_headers.txt.

A header that is installed must keep working in every later release, and an include in an installed header installs
another one. Only the plain structs of net/model may be added without a line in the list.

Example: tests/architecture/installed_headers.py
"""
import argparse
import re
import subprocess
import sys
import tempfile
from pathlib import Path

LIST = "tests/architecture/installed_headers.txt"
MODEL = "net/model/"
# The standard library's headers have neither a folder nor an ending.
OTHER_LIBRARY = re.compile(r"^#include (<[^>]*[/.][^>]*>)", re.MULTILINE)
TEMPLATE = re.compile(r"^\s*template\b", re.MULTILINE)
OWN_INCLUDE = re.compile(r'^#include "(?:\.\./)*([^"]+)"', re.MULTILINE)


def installed(root: Path, cmake: str) -> dict[str, str]:
    """The text of each header that `cmake --install` writes, by its path."""
    with tempfile.TemporaryDirectory() as prefix:
        subprocess.run([cmake, f"-DCMAKE_INSTALL_PREFIX={prefix}", f"-Dsource_directory={root}", "-Dinclude_directory=.",
                        "-P", str(root / "packaging/install_headers.cmake")], check=True, stdout=subprocess.DEVNULL)
        return {file.relative_to(prefix).as_posix(): file.read_text(encoding="utf-8") for file in Path(prefix).rglob("*.hpp")}


def breaches(headers: dict[str, str], listed: set[str]) -> list[str]:
    found = [f"{name} is no longer installed: if it has moved, add it to waybill_moved_headers in "
             "packaging/public_headers.cmake" for name in sorted(listed - headers.keys())]
    for name in sorted(headers.keys() - listed):
        if not name.startswith(MODEL):
            users = ", ".join(sorted(each for each, text in headers.items() if name in OWN_INCLUDE.findall(text)))
            found.append(f"{name} would be installed, through {users or 'packaging/install_headers.cmake'}: declare what "
                         "is needed there, and include the header in the source file")
        elif library := OTHER_LIBRARY.search(headers[name]):
            found.append(f"{name} is installed, so it must not include {library[1]}")
        elif TEMPLATE.search(headers[name]):
            found.append(f"{name} is installed, so it must hold plain structs and no templates")
    return found


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--cmake", default="cmake", help="the program (%(default)s)")
    root = Path(__file__).resolve().parents[2]
    headers = installed(root, parser.parse_args().cmake)
    lines = (root / LIST).read_text(encoding="utf-8").splitlines()
    found = breaches(headers, {line.split()[0] for line in lines if line and not line.startswith("#")})
    print(*found, f"{len(headers)} headers are installed, {len(found)} breaches of {LIST}", sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
