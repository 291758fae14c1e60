#!/usr/bin/env python3
"""How fast a restore is beside `cp`, how much memory it takes, and how far a standby lags at half the top rate.

Example: tests/system/restore_speed.py --bin build/release/apps --megabytes 10000
It needs three times that much disk space.
"""
import argparse
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import threading
import time
from typing import Any

sys.dont_write_bytecode = True
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402


def measure(*command: Any) -> tuple[float, float]:
    """@returns its seconds, and its peak memory in MiB"""
    os.sync()
    began = time.monotonic()
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    must(f"{command} succeeds", status == 0)
    return time.monotonic() - began, usage.ru_maxrss / 1024


def restore(binaries: pathlib.Path, megabytes: int) -> float:
    """@returns its seconds"""
    with programs.a_node(binaries, "restore-speed") as (cli, work):
        cli.call("topic", "create", "orders", "--partitions", "4")
        publisher = cli.begin("publish", "orders", stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)
        assert publisher.stdin
        for _ in range(megabytes):
            publisher.stdin.write(1_000 * (999 * b"x" + b"\n"))
        publisher.stdin.close()
        must("the messages are published", publisher.wait() == 0)
        cli.call("backup", "run", work / "archive")
        copied, _ = measure("sh", "-c", 'cp -r --reflink=never "$0" "$1" && sync -f "$1"', work / "archive", work / "copy")
        shutil.rmtree(work / "copy")
        seconds, memory = measure(cli.program, "restore", work / "archive", "--into", work / "restored")
    say(f"{megabytes:,} MB: restore {seconds:.2f} s in {memory:.0f} MiB; cp and sync {copied:.2f} s")
    must("a restore takes less than 256 MiB", memory < 256)
    must("and has half the speed of cp", seconds < 2 * copied + 0.5)
    return seconds


def standby_lag(binaries: pathlib.Path, seconds: int) -> None:
    """As its progress line shows it, five times a second."""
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
    must("that is less than 2 s", max(lags) < 2)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, required=True, help="the build's apps folder")
    parser.add_argument("--megabytes", type=int, default=10_000, help="of the larger archive")
    parser.add_argument("--seconds", type=int, default=20, help="of load for the standby")
    options = parser.parse_args()
    small, large = (restore(options.bin, size) for size in (options.megabytes // 10, options.megabytes))
    must("ten times the data takes at most twelve times as long", large <= 12 * small)
    standby_lag(options.bin, options.seconds)


if __name__ == "__main__":
    main()
