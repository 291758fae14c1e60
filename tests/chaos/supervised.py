"""The cluster of a chaos run: it restarts what has ended by itself, and reports what a cluster must not do."""
import contextlib
import http.client
import json
import os
import pathlib
import signal
import subprocess
import threading
import time
from collections.abc import Iterator
from typing import Any

from findings import Findings
from support.cluster import Cluster
from support.network import Network
from support.processes import START_TIMEOUT, Process, launch

USER = "chaos"
DISK_FREE_MIN = 24 << 20  # bytes; only the fault full-disk comes near it
# Little of everything, so that generations are emptied and checkpoints written all the time, and a replica that
# begins anew finds a log whose beginning is gone. Nodes audit their books by themselves meanwhile.
SETTINGS = [f"--storage.disk-free-min={DISK_FREE_MIN}", "--storage.generation-bytes=8MiB",
            "--storage.history-bytes=8MiB", "--storage.write-buffer-bytes=1MiB", "--partitions.checkpoint-interval=1s",
            "--partitions.checkpoint-bytes=1MiB", "--partitions.audit-interval=10s"]
HURT_AFTERWARDS = 30  # seconds in which what failed in a process may still end it


def ending(process: Process) -> str:
    """A sentence's beginning"""
    return f"{process.name} ended by itself with status {process.process.returncode}"


class SupervisedCluster(Cluster):
    """`closed`: with TLS everywhere, and a user for all clients that this process starts"""

    def __init__(self, build: pathlib.Path, work: pathlib.Path, network: Network, size: int, findings: Findings,
                 closed: bool, gateways: list[str]) -> None:
        super().__init__(build / "apps", work, size, *SETTINGS, *([] if closed else ["--net.allow-insecure=true"]),
                         network=network, listeners=["http", "probe", *gateways])
        self.closed = closed
        self.beside: list[str] = []  # further topics, which whoever waits for a topic's replicas or epochs waits for too
        self.findings = findings
        self.looking = threading.Lock()
        self.backed_up: dict[str, dict[Any, int]] = {}  # the epochs that each backup of ZooKeeper has at the least
        self.hurts: dict[Process, tuple[float, str]] = {}  # until when it may end by itself, and after which fault

    def make_user(self) -> None:
        """Clients find it in their environment."""
        for name in ("WAYBILL_CA", "WAYBILL_SECRET_FILE"):  # of the run before
            os.environ.pop(name, None)
        deadline = time.monotonic() + START_TIMEOUT
        while True:  # a new cluster has its version, and so the grant `backup`, once two nodes have met
            added = subprocess.run([self.program, "--server", f"unix:{self.work / '1.sock'}",
                                    "--timeout", str(START_TIMEOUT), "user", "add", USER, "--manage", "*", "--manage",
                                    "waybill.*", "--publish", "*", "--consume", "*/*", "--backup", "--token"],
                                   capture_output=True)
            if b"needs cluster version" not in added.stderr or time.monotonic() > deadline:
                break
            time.sleep(0.2)
        added.check_returncode()
        (self.work / "token").touch(0o600)
        (self.work / "token").write_bytes(added.stdout)
        os.environ.update(WAYBILL_CA=str(self.work / "certs" / "ca.crt"), WAYBILL_SECRET_FILE=str(self.work / "token"))

    def back_up_zookeeper(self, name: str, topic: str) -> None:
        self.zookeeper.back_up(name)
        self.backed_up[name] = self.epochs(topic)  # afterwards: an election just before the copy is in it

    def set_up(self, topic: str, partitions: int) -> None:
        """Returns once the topic is there, with a replica on every node."""
        self.preload_faults()
        if self.closed:
            self.use_tls()
        self.start()
        if self.closed:
            self.make_user()
        self.create_topic(topic, partitions)
        self.back_up_zookeeper("first", topic)

    def create_group(self, topic: str, group: str) -> None:
        """Faults cost attempts, and a dead letter would count as lost."""
        status, said = self.waybill("group", "set", topic, group, "--attempts", "1000", "--max-delay", "1s", "--lease", "10s")
        if status != 0:
            raise RuntimeError(f"the group {group} cannot be created: {said}")

    def create_topic(self, topic: str, partitions: int) -> None:
        deadline = time.monotonic() + START_TIMEOUT
        while True:  # refused until enough nodes have met
            status, said = self.waybill("topic", "create", topic, "--partitions", str(partitions), "--replicas",
                                        str(len(self.nodes)), "--min-in-sync", "2")
            if status == 0:
                return
            if time.monotonic() > deadline:
                raise RuntimeError(f"the topic {topic} cannot be created within {START_TIMEOUT} s: {said}")
            time.sleep(0.2)

    def hurt(self, process: Process, fault: str) -> None:
        """What failed in it may show for a while."""
        self.hurts[process] = time.monotonic() + HURT_AFTERWARDS, fault

    def look(self) -> None:
        """Whoever has ended although nobody told it to is a violation, and is started again."""
        with self.looking:
            for each in self.processes.values():
                if not each.wanted or each.is_running():
                    continue
                hurt_until, hurt_by = self.hurts.pop(each, (0, ""))
                if time.monotonic() < hurt_until:
                    self.findings.note_now(f"{ending(each)}, after {hurt_by}")
                else:
                    self.findings.wrong_now(f"{ending(each)}: see {each.log}")
                each.launch()

    def command(self, *words: str, patience: str = "10s") -> list[str]:
        return [str(self.program), "--server", ",".join(self.servers), "--timeout", patience, *words]

    def waybill(self, *words: str, patience: str = "10s") -> tuple[int, str]:
        """@returns its exit status, and what it printed"""
        done = subprocess.run(self.command(*words, patience=patience), stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True)
        return done.returncode, done.stdout if done.returncode == 0 else done.stderr

    def describe(self, topic: str) -> list[Any]:
        """@returns what the cluster says of its partitions; nothing while it says nothing"""
        status, said = self.waybill("topic", "describe", topic, "--json")
        return json.loads(said)["partitions"] if status == 0 else []

    def watched(self, topic: str) -> list[Any]:
        """@returns its partitions and those of `beside`, which are called TOPIC/NUMBER; nothing while one is not told"""
        found = self.describe(topic)
        for other in self.beside:
            if not found or not (more := self.describe(other)):
                return []
            found += [{**each, "partition": f"{other}/{each['partition']}"} for each in more]
        return found

    def out_of_sync(self, topic: str) -> list[str]:
        """@returns a sentence for each partition that lacks its leader or a replica"""
        found = self.watched(topic)
        return [f"no node describes {' and '.join([topic, *self.beside])}"] if not found else [
            f"partition {each['partition']} is {each['state']} at {each['leader'] or 'nobody'}, "
            f"in sync: {','.join(each['in_sync'])}; {each['detail']}"
            for each in found if each["state"] != "leading" or sorted(each["in_sync"]) != sorted(self.nodes)]

    def await_replicas(self, topic: str, patience: float) -> list[str]:
        """@returns what is missing after so many seconds; nothing: every replica of all partitions is in sync"""
        deadline = time.monotonic() + patience
        while missing := self.out_of_sync(topic):
            self.look()
            if time.monotonic() > deadline:
                return missing
            time.sleep(0.2)
        return []

    def epochs(self, topic: str) -> dict[Any, int]:
        return {each["partition"]: each["epoch"] for each in self.watched(topic)}

    def await_later_epochs(self, topic: str, before: dict[Any, int], patience: float) -> list[Any]:
        """@returns the partitions that are in the same epoch still after so many seconds"""
        deadline = time.monotonic() + patience
        while True:
            now = self.epochs(topic)
            still = [each for each, epoch in before.items() if now.get(each, 0) <= epoch]
            if not still or time.monotonic() > deadline:
                return still
            time.sleep(0.2)

    def has_zookeeper(self, name: str) -> bool:
        """Whether the node says that it has a session."""
        connection = http.client.HTTPConnection(self.nodes[name].listeners["probe"], timeout=10)
        with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
            connection.request("GET", "/metrics")
            return b"\nwaybill_coordinator_connected 1\n" in connection.getresponse().read()
        return False

    def await_zookeeper(self, timeout: float) -> list[str]:
        """@returns the nodes that have no session after so many seconds"""
        deadline = time.monotonic() + timeout
        while (without := [name for name in self.nodes if not self.has_zookeeper(name)]) and time.monotonic() < deadline:
            time.sleep(0.2)
        return without

    def await_left_sync(self, topic: str, node: str, patience: float) -> list[Any]:
        """@returns the partitions in whose in-sync sets the node still is after so many seconds"""
        deadline = time.monotonic() + patience
        while True:
            found = self.watched(topic)
            still = [each["partition"] for each in found if node in each["in_sync"]]
            if found and not still or time.monotonic() > deadline:
                return still
            time.sleep(0.2)

    @contextlib.contextmanager
    def silent_consumer(self, topic: str, group: str) -> Iterator[None]:
        """One more consumer in a process of its own, which stands still as soon as it has messages"""
        program = self.binaries.parent / "tests" / "chaos" / "waybill-silent-consumer"
        consumer = launch([program, ",".join(self.servers), topic, group], stdout=subprocess.PIPE)
        try:
            consumer.stdout.readline()  # it has some, or has ended
            consumer.send_signal(signal.SIGSTOP)
            yield
        finally:
            consumer.kill()
            consumer.wait()

    def stop_nodes(self) -> None:
        """All nodes at once."""
        for name in self.nodes:
            self.processes[name].terminate()
        for name in self.nodes:
            status = self.processes[name].await_end()
            if status != 0:
                self.findings.wrong_now(f"node {name} did not stop cleanly: "
                                        f"{'it had to be killed' if status is None else f'status {status}'}")


def leaders(partitions: list[Any]) -> list[str]:
    return sorted({each["leader"] for each in partitions if each["leader"]})
