"""Times programs that move much data."""
import contextlib
import os
import shutil
import subprocess
import time
from pathlib import Path

from support.checks import must
from support.programs import CommandLine, Word


def forget_pages(source: Path) -> None:
    """Takes the clean pages of a folder's files out of the page cache."""
    for path in [Path(folder, name) for folder, _, names in os.walk(source) for name in names]:  # rglob fails if a folder goes
        with contextlib.suppress(OSError), open(path, "rb") as file:  # the node may have removed it
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def evict(source: Path) -> None:
    """Takes the files of a folder out of the page cache."""
    os.sync()
    forget_pages(source)


def timed(cli: CommandLine, source: Path, *words: Word) -> dict[str, float]:
    """`source` is first evicted from the page cache, so that it is read from the disk whatever its size."""
    evict(source)
    began = time.monotonic()
    process = subprocess.Popen(words, env=cli.environment, stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    must(f"{words} succeeds", status == 0)
    return {"seconds": round(time.monotonic() - began, 2), "peak_mib": round(usage.ru_maxrss / 1024)}


def timed_cp(cli: CommandLine, source: Path, target: Path) -> dict[str, float]:
    """With a sync. `target` is removed afterwards."""
    found = timed(cli, source, "sh", "-c", 'cp -r --reflink=never "$0" "$1" && sync -f "$1"', source, target)
    shutil.rmtree(target)
    return found


def feed(cli: CommandLine, gigabytes: float) -> None:
    """Creates the topic `load`, and fills it with messages of 1 KiB."""
    cli.call("topic", "create", "load", "--partitions", "4")
    publisher = cli.begin("publish", "load", stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
    assert publisher.stdin
    lines = (b"x" * 1023 + b"\n") * 1_000
    for _ in range(0, int(gigabytes * 1e9), len(lines)):
        publisher.stdin.write(lines)
    publisher.stdin.close()
    must("all is published", publisher.wait() == 0)
