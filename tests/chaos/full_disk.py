"""Disks that are small for a while: a backlog fills them, its consumer catches up, and the nodes must go on by themselves."""
import base64
import contextlib
import os
import pathlib
import subprocess
import time
import uuid

from supervised import DISK_FREE_MIN, SupervisedCluster

TOPIC = "chaos-backlog"
GROUP = "drain"
MIB = 1 << 20
ROOM = 16 * MIB  # above storage.disk-free-min, when the disk becomes small
MESSAGES_AT_ONCE, MESSAGE_BYTES = 32, MIB // 16
BACKLOG_MAX = 4 * (ROOM + DISK_FREE_MIN)
RECOVERY_TIMEOUT = 75  # seconds: space is promised back within a minute


def bytes_below(directory: pathlib.Path) -> int:
    """As disk_faults.cpp counts them."""
    used = 0
    for folder, _, names in os.walk(directory):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                used += os.stat(os.path.join(folder, name)).st_blocks * 512
    return used


class SmallDisks:
    """Within `with`, the disks of these nodes have little more room than they use."""

    def __init__(self, cluster: SupervisedCluster, nodes: list[str]) -> None:
        self.cluster = cluster
        self.sizes = {node: bytes_below(cluster.data(node)) + DISK_FREE_MIN + ROOM for node in nodes}
        self.confirmed: set[str] = set()

    def __enter__(self) -> "SmallDisks":
        if TOPIC not in self.cluster.beside:
            self.cluster.create_topic(TOPIC, 1)
            self.cluster.create_group(TOPIC, GROUP)
            self.cluster.beside.append(TOPIC)
        for node, size in self.sizes.items():
            self.cluster.limit_disk(node, size)
        return self

    def __exit__(self, *_: object) -> None:
        for node in self.sizes:
            self.cluster.limit_disk(node, 0)

    def least_free(self) -> int:
        return min(size - bytes_below(self.cluster.data(node)) for node, size in self.sizes.items())

    def publish(self, count: int) -> bool:
        """Returns whether all messages were confirmed. Otherwise none of them counts."""
        names = [uuid.uuid4().hex for _ in range(count)]
        lines = "".join(f"{name} {base64.b64encode(os.urandom(MESSAGE_BYTES * 3 // 4)).decode()}\n" for name in names)
        done = subprocess.run(self.cluster.command("publish", TOPIC, "--delivery-timeout", "3s"), input=lines, text=True,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        if done.returncode == 0:
            self.confirmed.update(names)
        return done.returncode == 0

    def fill(self) -> list[str]:
        """Publishes until that is refused. A leader with room goes on when only a follower's disk is full, so the backlog
        also ends when no disk could hold it. Returns what is wrong."""
        least = self.least_free()
        for sent in range(0, BACKLOG_MAX, MESSAGES_AT_ONCE * MESSAGE_BYTES):
            is_confirmed = self.publish(MESSAGES_AT_ONCE)
            least = min(least, self.least_free())
            if least < DISK_FREE_MIN and (not is_confirmed or sent > ROOM + DISK_FREE_MIN):
                return [f"a node has written {-least:,} bytes more than its disk holds"] if least < 0 else []
        return [f"the backlog has not filled a disk: {least:,} bytes stayed free"]

    def drain(self) -> list[str]:
        """Acknowledges the backlog. Returns what is wrong."""
        missing = set(self.confirmed)
        deadline = time.monotonic() + RECOVERY_TIMEOUT
        while missing and time.monotonic() < deadline:
            done = subprocess.run(self.cluster.command("consume", TOPIC, "--group", GROUP, "--idle-exit", "1s"), text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
            missing -= {line.partition(" ")[0] for line in done.stdout.splitlines()}
        self.confirmed.clear()
        return [f"{len(missing)} confirmed messages of the backlog could not be consumed"] if missing else []

    def await_room(self) -> list[str]:
        """Returns what is wrong."""
        deadline = time.monotonic() + RECOVERY_TIMEOUT
        while self.least_free() < DISK_FREE_MIN or not self.publish(1):
            if time.monotonic() > deadline:
                return [f"{RECOVERY_TIMEOUT} s after the backlog was acknowledged, a disk is still full or nothing is "
                        f"confirmed: {self.least_free():,} bytes are free"]
            time.sleep(0.2)
        return []
