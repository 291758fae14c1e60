#!/usr/bin/env python3
"""Time and memory of a backup and a restore beside `cp`, and a standby's lag at half the top rate.

Example: tests/system/restore_speed.py --bin build/release/apps --gigabytes 10
It needs twice that much free in TMPDIR.
"""
import argparse
import contextlib
import json
import os
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
import threading
from typing import Any

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402
from support.speed import feed, timed, timed_cp  # noqa: E402


def restore(binaries: pathlib.Path, source: float | pathlib.Path) -> dict[str, Any]:
    """@param source an archive, or the gigabytes of one to make first"""
    row: dict[str, Any] = {"source": str(source)}
    with tempfile.TemporaryDirectory(prefix="waybill-restore-speed-") as folder:
        archive = source if isinstance(source, pathlib.Path) else pathlib.Path(folder, "archive")
        if not isinstance(source, pathlib.Path):
            with programs.a_node(binaries, "restore-speed") as (cli, work):
                feed(cli, source)
                row["backup"] = timed(cli, work / "data", cli.program, "backup", "run", archive)
        cli, into = programs.CommandLine(binaries, programs.free_port()), pathlib.Path(folder, "into")
        row["cp"] = timed_cp(cli, archive, into)
        row["restore"] = timed(cli, archive, cli.program, "restore", archive, "--into", into)
    say(json.dumps(row))
    return row


def standby_lag(binaries: pathlib.Path, seconds: int) -> float:
    """@returns the highest, as its progress line shows it, five times a second."""
    lags: list[float] = []

    def read(terminal: int) -> None:
        with contextlib.suppress(OSError):
            while shown := os.read(terminal, 4096):
                lags.extend(map(float, re.findall(rb" (\d+\.\d) s behind", shown)))
    with programs.a_node(binaries, "standby-lag") as (cli, work):
        bench = ("--seconds", str(seconds), "--floor-dir", str(work))
        rate = int(cli.objects("bench", "publish", *bench)[0]["msgs_per_s"]) // 2
        ours, theirs = os.openpty()
        standby = cli.begin("restore", "--from-cluster", cli.environment["WAYBILL_SERVERS"], "--into", work / "standby",
                            "--follow", stdout=subprocess.DEVNULL, stderr=theirs)
        os.close(theirs)
        threading.Thread(target=read, args=(ours,), daemon=True).start()
        try:
            until("the standby has caught up", lambda: lags)
            reached = cli.objects("bench", "paced", "--rate", str(rate), *bench)[0]["msgs_per_s"]
            must("the standby still runs", standby.poll() is None)
        finally:
            standby.kill()
            standby.wait()
    say(f"at {reached:,.0f} of {2 * rate:,} messages a second, a standby lags by at most {max(lags)} s")
    return max(lags)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, required=True, help="the build's apps folder")
    parser.add_argument("--gigabytes", type=float, default=10, help="of the larger archive")
    parser.add_argument("--archives", type=pathlib.Path, nargs=2, metavar=("SMALL", "LARGE"),
                        help="use these instead of making two")
    parser.add_argument("--seconds", type=int, default=20, help="of load for the standby")
    options = parser.parse_args()
    sources = options.archives or (options.gigabytes / 10, options.gigabytes)
    small = [restore(options.bin, sources[0]) for _ in range(3)]  # so short a run varies by a third
    large = restore(options.bin, sources[1])
    lag = standby_lag(options.bin, options.seconds)
    for name in sorted(large.keys() & {"backup", "restore"}):
        must(f"a {name} takes less than 256 MiB", large[name]["peak_mib"] < 256)
        must(f"a {name} has half the speed of cp", large[name]["seconds"] <= 2 * large["cp"]["seconds"])
        must(f"a {name} of ten times the data takes at most twelve times as long",
             large[name]["seconds"] <= 12 * statistics.median(each[name]["seconds"] for each in small))
    must("a standby lags by less than 2 s", lag < 2)


if __name__ == "__main__":
    main()
