#!/usr/bin/python3
"""More than a disk's size flows through a topic whose group keeps up: on one node, and on three of which one has half the
disk. No publish is refused, also while a replica is refilled and without ZooKeeper. History is shortened and says so, and
what a person deleted at the start can still be restored.

Example: tests/system/history_flow_test.py --bin build/release/apps --default-settings --disk-mib 8192 --factor 5
"""
import argparse
import base64
import contextlib
import functools
import math
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True
from support.checks import must, say, until  # noqa: E402
from support.cluster import Cluster, work_folder  # noqa: E402
from support.programs import ask_http, run, try_run  # noqa: E402
from support.zookeeper import ZOOKEEPER  # noqa: E402

MIB = 1 << 20
MESSAGE_BYTES = MIB // 16
SMALL = "3"  # the node with half the disk
# A follower that is catching up reports its disk at one and a half times the minimum. That margin must exceed the 16 MiB
# which may be on their way to it.
SCALED = ("--storage.disk-free-min=64MiB", "--storage.write-buffer-bytes=2MiB", "--storage.generation-bytes=4MiB",
          "--partitions.checkpoint-interval=200ms")
ORDERS = [f"order-{number}" for number in range(100)]


@contextlib.contextmanager
def a_disk(folder: Path, size: int, on_file: bool) -> Iterator[None]:
    """In memory, unless it is to be on a sparse file and the machine has loop devices."""
    folder.mkdir()
    image = folder.with_suffix(".image")
    if on_file:
        with open(image, "wb") as file:
            file.truncate(size)
    if on_file and try_run("mkfs.ext4", "-q", "-m", "0", image)[0] == 0 and try_run("mount", "-o", "loop", image, folder)[0] == 0:
        (folder / "lost+found").rmdir()
    else:
        run("mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", folder)
    folder.chmod(0o700)
    try:
        yield
    finally:
        run("umount", "--lazy", folder)


class Flow:
    def __init__(self, cluster: Cluster, options: argparse.Namespace) -> None:
        self.cluster, self.is_scaled = cluster, not options.default_settings
        self.free_min = (64 if self.is_scaled else 1024) * MIB
        self.total, self.sent = options.factor * options.disk_mib * MIB, 0
        self.count = (8 if self.is_scaled else 128) * MIB // MESSAGE_BYTES  # of a round
        self.lines = cluster.work / "lines"
        self.lines.write_bytes(b"".join(base64.b64encode(os.urandom(MESSAGE_BYTES * 3 // 4)) + b"\n" for _ in range(self.count)))
        self.least_free = math.inf
        self.began = time.monotonic()
        for topic in "flow", "purged", "deleted":
            cluster.call("topic", "create", topic)
            cluster.call("group", "set", topic, "billing")
        for topic, command in ("purged", "purge"), ("deleted", "delete"):
            cluster.call("publish", topic, lines=ORDERS)
            cluster.call("topic", command, topic, "--yes")

    def free(self) -> int:
        """Of the fullest disk."""
        return min(shutil.disk_usage(self.cluster.data(name)).free for name in self.cluster.nodes)

    def up_to(self, share: float) -> None:
        while self.sent < share * self.total:
            if self.is_scaled:  # memory takes writes faster than any disk of this size, and the cleanup runs every second
                until("the nodes free space", lambda: self.free() > 1.75 * self.free_min, details=self.free)
            with self.cluster.begin("consume", "flow", "--group", "billing", "--max", str(self.count), "--idle-exit", "60s",
                                    stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as consumer:
                try:
                    self.cluster.call("publish", "flow", self.lines, "--raw")
                    said = consumer.communicate()[1]
                    must("the group keeps up", consumer.returncode == 0, said)
                finally:
                    consumer.kill()
            self.sent += self.count * MESSAGE_BYTES
            self.least_free = min(self.least_free, self.free())
        self.check_refusals()
        say(f"{len(self.cluster.nodes)} node(s): {self.sent // MIB:,} MiB after {time.monotonic() - self.began:.0f} s, "
            f"{self.metric('waybill_history_bytes') / MIB:,.0f} MiB of history, at least {self.least_free // MIB:,} MiB free")

    def metric(self, series: str) -> float:
        """The highest of all nodes."""
        pages = "".join(ask_http(address, "/metrics")[1] for address in self.cluster.addresses("http").values())
        return max(map(float, re.findall(rf"^{re.escape(series)} (\S+)$", pages, re.MULTILINE)), default=0)

    def check_refusals(self) -> None:
        """A producer repeats a refused batch, so its success proves nothing."""
        must("no publish was refused", self.metric('waybill_requests_refused_total{code="disk_full"}') == 0)
        for node in self.cluster.nodes.values():
            must(f"the disk of {node.name} was never full", "ALARM disk-full" not in node.log.read_text())

    def keeps_a_new_message(self) -> bool:
        """The last cut may have taken all history, and then the metric is absent."""
        self.cluster.call("publish", "flow", "--body", "last")
        self.cluster.call("consume", "flow", "--group", "billing", "--max", "1")
        return self.metric('waybill_history_oldest_timestamp_seconds{topic="flow"}') > 0

    def check_end(self) -> None:
        until("a metric counts the cuts of history", lambda: self.metric("waybill_history_cuts_total") > 0)
        until("a metric says how far it reaches", self.keeps_a_new_message)
        until("an alarm names the topic", lambda: any('"history-short"' in line and "flow" in line
                                                      for line in self.cluster.try_call("alarms", "--json")[1].splitlines()))
        for topic in "purged", "deleted":
            until(f"{topic} is restored", lambda: self.cluster.try_call("trash", "restore", topic)[0] == 0,
                  details=lambda: self.cluster.try_call("trash", "restore", topic)[1])
            got = self.cluster.call("consume", topic, "--group", "billing", "--max", "100", "--idle-exit", "20s").split()
            must(f"every message of {topic} is back", got == ORDERS, got)
        until("the books balance", lambda: self.cluster.audit()[0] == 0)


@contextlib.contextmanager
def a_flow(options: argparse.Namespace, size: int) -> Iterator[Flow]:
    with work_folder() as work, contextlib.ExitStack() as stack:
        cluster = Cluster(options.bin, work, size, "--node.allow-volatile=true", listeners=["http"], zookeeper=size > 1)
        for name, node in cluster.nodes.items():
            disk = options.disk_mib * MIB // (2 if name == SMALL else 1)
            stack.enter_context(a_disk(cluster.data(name), disk, options.default_settings))
            if not options.default_settings:  # the history's share is the default, but the option also bounds the dead tail
                node.command += [*SCALED, f"--storage.history-bytes={disk // 5 * 2}"]
        yield Flow(stack.enter_context(cluster), options)


def on_one_node(options: argparse.Namespace) -> None:
    with a_flow(options, 1) as flow:
        flow.up_to(1)
        flow.check_end()


def be_short_of_space(flow: Flow) -> None:
    """Something else takes the small disk for a while. Evicting the tiny trash would not help."""
    other = flow.cluster.data(SMALL) / "other"
    with open(other, "wb") as file:
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(other).free - flow.free_min // 4 * 7)
    time.sleep(2 if flow.is_scaled else 15)  # the shortage is the fault under test
    other.unlink()
    must("a short disk evicts nothing in vain", flow.metric("waybill_trash_evictions_total") == 0)


def lose_the_small_disk(cluster: Cluster) -> None:
    cluster.await_in_sync()
    cluster.stop(SMALL)
    for each in cluster.data(SMALL).iterdir():
        if each.is_dir():
            shutil.rmtree(each)
        else:
            each.unlink()
    cluster.start(SMALL)


def on_three_nodes(options: argparse.Namespace) -> None:
    with a_flow(options, 3) as flow:
        be_short_of_space(flow)
        flow.up_to(0.25)
        lose_the_small_disk(flow.cluster)
        flow.up_to(0.5)
        flow.cluster.await_in_sync()
        flow.cluster.kill(ZOOKEEPER)
        flow.up_to(1)
        flow.cluster.start(ZOOKEEPER)
        flow.check_end()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=Path, required=True, help="the build's apps folder")
    parser.add_argument("--disk-mib", type=int, default=640)
    parser.add_argument("--factor", type=float, default=1.1, help="how many times that size flows")
    parser.add_argument("--nodes", type=int, choices=(1, 3), help="only that scene")
    parser.add_argument("--default-settings", action="store_true",
                        help="instead of ones for small disks; as root the disks are then sparse files in TMPDIR")
    options = parser.parse_args()
    if "HISTORY_FLOW_HAS_MOUNTS" not in os.environ:
        os.execvpe("unshare", ["unshare", *["--map-root-user"] * (os.geteuid() != 0 or not options.default_settings), "--mount",
                               sys.executable, *sys.argv], dict(os.environ, HISTORY_FLOW_HAS_MOUNTS="1"))
    scenes = [functools.partial(scene, options) for size, scene in ((1, on_one_node), (3, on_three_nodes))
              if options.nodes in (None, size)]
    with ThreadPoolExecutor(1 if options.default_settings else 2) as threads:
        list(threads.map(lambda scene: scene(), scenes))


if __name__ == "__main__":
    main()
