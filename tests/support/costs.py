"""What processes cost: memory, processor time and disk writes."""
import os
import pathlib
import threading
import time
from collections.abc import Iterable
from typing import Any


def status_mb(pid: int, field: str) -> float:
    """`VmRSS`: what is resident; `VmHWM`: the most that was, since `Costs` began"""
    with open(f"/proc/{pid}/status") as lines:
        return next(int(line.split()[1]) for line in lines if line.startswith(field)) / 1024


def processor_seconds(pid: int) -> float:
    with open(f"/proc/{pid}/stat") as stat:
        fields = stat.read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def bytes_written(pid: int) -> int:
    """What a process has handed to the disk so far, without what it deleted before that was written."""
    with open(f"/proc/{pid}/io") as lines:
        counts = {name: int(value) for name, value in (line.split(":") for line in lines)}
    return counts["write_bytes"] - counts["cancelled_write_bytes"]


class Costs:
    """What processes cost while a `waybill bench` runs, which by itself asks one node alone:
    `with Costs(pids) as costs: row = …`, then `costs.put_into(row)`."""
    INTERVAL = 0.05  # seconds between two looks

    def __init__(self, pids: Iterable[int]) -> None:
        self.pids = list(pids)
        self.looks: list[tuple[float, float]] = []  # (time, processor seconds of all)
        self.over = threading.Event()
        self.thread = threading.Thread(target=self.watch, daemon=True)

    def __enter__(self) -> "Costs":
        for pid in self.pids:
            pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5")
        self.thread.start()
        return self

    def watch(self) -> None:
        while True:
            self.looks.append((time.monotonic(), sum(map(processor_seconds, self.pids))))
            if self.over.wait(self.INTERVAL):
                return

    def __exit__(self, *_: object) -> None:
        self.over.set()
        self.thread.join()

    def put_into(self, row: dict[str, Any]) -> None:
        """Only while they run: their peaks are read now."""
        asked = row["cpu_s_server"]
        row["cpu_s_server"] = round(busiest(self.looks, row["seconds"]), 2)
        # What the bench took for others were the other nodes as well.
        row["cpu_s_other"] = round(max(0.0, row["cpu_s_other"] + asked - row["cpu_s_server"]), 2)
        row["noise"] = round((row["cpu_s_other"] + row["cpu_s_stolen"]) / (row["seconds"] * (os.cpu_count() or 1)), 3)
        row["peak_rss_mb_server"] = round(sum(status_mb(pid, "VmHWM") for pid in self.pids), 1)
        row["server_us_per_message"] = round(row["cpu_s_server"] / row["messages"] * 1e6, 2) if row["messages"] else None
        row["syncs"] = row["syncs_per_message"] = None  # of one node alone


def busiest(looks: list[tuple[float, float]], seconds: float) -> float:
    """@returns the most processor time that was used within so many seconds: before and after what it measures a
    bench leaves the nodes alone, but for a warm-up that is like it"""
    most, end = 0.0, 0
    for begin, (at, used) in enumerate(looks):
        while end + 1 < len(looks) and looks[end][0] < at + seconds:
            end += 1
        most = max(most, looks[end][1] - used)
    return most
