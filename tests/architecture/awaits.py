#!/usr/bin/env python3
"""Names each statement with `co_await` that has braces, a lambda or `?:`.

g++ 12 destroys such temporaries twice (GCC bug 99576), without a warning.

Example: tests/architecture/awaits.py .
"""
import re
import sys
from pathlib import Path

from include_rules import FOLDERS, strip

# From the operator to the end of its statement; and what stands before it on its line.
AWAITING = re.compile(r"[^;{}\n]*\bco_await\s[^;]*;")


def breaches(text: str) -> list[int]:
    """@returns the numbers of the lines"""
    code = "\n".join(strip(text))
    return [code.count("\n", 0, each.start()) + 1 for each in AWAITING.finditer(code) if re.search(r"[{\[?]", each[0])]


def main() -> int:
    examples = "co_await f(x);\nco_await f(need{1});\nco_await f(\n[] {});\nx = a ? co_await f() : 0; // co_await {};"
    if breaches(examples) != [2, 3, 5]:
        sys.exit(f"the check misreads its own examples: {breaches(examples)}")
    root = Path(sys.argv[1] if len(sys.argv) > 1 else ".")
    sources = {path: text for folder in FOLDERS for path in sorted((root / folder).rglob("*.[ch]pp"))
               if "co_await" in (text := path.read_text(encoding="utf-8"))}
    found = [f"{path}:{line}: give the temporary a name before co_await" for path, text in sources.items()
             for line in breaches(text)]
    print(*found, f"{len(sources)} sources with co_await read, {len(found)} breaches", sep="\n")
    return 1 if found or not sources else 0


if __name__ == "__main__":
    sys.exit(main())
