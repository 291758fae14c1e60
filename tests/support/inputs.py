"""Input that was not made for a test."""
import itertools
import subprocess
import sys
from pathlib import Path


def real_input(path: Path, lines: int) -> None:
    """Writes so many lines of Debian's package index as apt keeps it; updated when apt has none yet."""
    for attempt in range(2):
        with open(path, "wb") as out, subprocess.Popen(["apt-cache", "dumpavail"], stdout=subprocess.PIPE) as dump:
            assert dump.stdout
            count = 0
            for count, line in enumerate(itertools.islice(dump.stdout, lines), 1):
                out.write(line)
        if count == lines:
            return
        if attempt == 0:
            subprocess.run(["apt-get", "update", "-qq"], check=True)
    sys.exit(f"apt's package index has only {count} lines, {lines} were asked for")
