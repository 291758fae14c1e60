#!/usr/bin/env python3
"""Names each gate in the product that does not name its cluster version.

A feature that is gated on the newest version is turned off again during the next upgrade.

Example: tests/architecture/version_gates.py .
"""
import re
import sys
from pathlib import Path

from include_rules import strip
from ratchet import PRODUCTION

DEFINITIONS = "actors/rules/cluster_version.hpp"
# What runs the upgrade itself, or announces which versions this release can run.
UPGRADE = {DEFINITIONS, "actors/rules/replication/upgrade.cpp", "actors/rules/replication/upgrade.hpp",
           "actors/node/version_keeper.cpp", "actors/context.cpp", "actors/node/link_supervisor.cpp"}
# A pattern, and the files in which it may occur.
RULES = {
    r"(?:[<>]=?|[=!]=)\s*(?:newest|oldest)_cluster_version|(?:newest|oldest)_cluster_version\s*(?:[<>]|[=!]=)": UPGRADE,
    r"\b(?:has|needs)_version\(\s*(?!cluster_version_\d|\s|std::uint32_t)": UPGRADE,
}
EXAMPLES = """node.has_version(cluster_version_0_4); needs_version(
    cluster_version_0_4, "a filter"); // has_version(newest_cluster_version)
node.has_version(newest_cluster_version);
if (peer.highest < newest_cluster_version)
record.highest = newest_cluster_version;"""


def breaches(path: str, text: str) -> list[int]:
    """@returns the numbers of the lines"""
    code = "\n".join(strip(text))
    return sorted(code.count("\n", 0, each.start()) + 1
                  for pattern, exempt in RULES.items() if path not in exempt for each in re.finditer(pattern, code))


def main() -> int:
    if breaches("example.cpp", EXAMPLES) != [3, 4]:
        sys.exit(f"the check misreads its own examples: {breaches('example.cpp', EXAMPLES)}")
    root = Path(sys.argv[1] if len(sys.argv) > 1 else ".")
    sources = {path.relative_to(root).as_posix(): path.read_text(encoding="utf-8")
               for folder in PRODUCTION for path in sorted((root / folder).rglob("*.[ch]pp"))}
    found = [f"{path}:{line}: name the version that introduced the feature, as in has_version(cluster_version_0_4)"
             for path, text in sources.items() for line in breaches(path, text)]
    print(*found, f"{len(sources)} sources read, {len(found)} breaches", sep="\n")
    return 1 if found or not sources else 0


if __name__ == "__main__":
    sys.exit(main())
