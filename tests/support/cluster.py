"""The tests' cluster: nodes and their ZooKeeper as processes, with a method for each fault. Nothing restarts by itself."""
import contextlib
import os
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Self

from support.checks import TIMEOUT, must, until
from support.network import Loopback, Network
from support.processes import Process
from support.programs import ByPartition, CommandLine, Node
from support.zookeeper import ZOOKEEPER, ZooKeeper

PORTS = {"amqp": 5672, "kafka": 9092, "http": 7413, "probe": 7414}  # of the listeners, where the network leaves the choice


class Cluster(CommandLine):
    """Nodes named "1", "2" and so on, with their files in `work`. It is also the command line for them.

    `binaries` is the build's apps folder, and `flags` are for every node. Without `zookeeper` there is one node."""

    def __init__(self, binaries: Path, work: Path, size: int = 3, *flags: str, network: Network | None = None,
                 listeners: Iterable[str] = ("amqp", "kafka", "http"), zookeeper: bool = True) -> None:
        super().__init__(binaries.resolve(), 0)
        self.binaries, self.work = binaries.resolve(), work.resolve()
        self.network = network or Loopback()
        self.listeners = list(listeners)
        self.flags = list(flags)
        self.nodes: dict[str, Node] = {}
        self.processes: dict[str, Process] = {}
        if zookeeper:
            self.zookeeper = ZooKeeper(self.work, self.address_of(ZOOKEEPER, 2181), self.network.inside(ZOOKEEPER))
            self.processes[ZOOKEEPER] = self.zookeeper
            self.flags += [f"--coordinator.servers={self.zookeeper.address}",
                           f"--coordinator.secret-file={self.zookeeper.secret_file}",
                           *["--coordinator.single-node=true"] * (size == 1)]
        for number in range(1, size + 1):
            self.add_node(str(number))

    def address_of(self, name: str, usual_port: int) -> str:
        return f"{self.network.host(name)}:{self.network.port(name, usual_port)}"

    def add_node(self, name: str) -> Node:
        """It is not started."""
        peers = [f"--node.actor-listen={self.address_of(name, 7412)}"] * (ZOOKEEPER in self.processes)
        node = Node(self.binaries, self.work / f"node-{name}", self.network.port(name, 7411), self.work / f"node-{name}.log",
                    f"--node.id={name}", *peers, *self.flags, host=self.network.host(name),
                    listeners={each: self.address_of(name, PORTS[each]) for each in self.listeners})
        node.name = f"node {name}"
        node.command[:0] = self.network.inside(name)
        self.nodes[name] = self.processes[name] = node
        self.servers = [each.address for each in self.nodes.values()]
        self.environment["WAYBILL_SERVERS"] = ",".join(self.servers)
        return node

    def addresses(self, listener: str) -> dict[str, str]:
        """@returns HOST:PORT by the nodes' names"""
        return {name: node.listeners[listener] for name, node in self.nodes.items()}

    @property
    def kafka(self) -> str:
        """All Kafka listeners, with commas."""
        return ",".join(self.addresses("kafka").values())

    def pids(self) -> dict[str, int]:
        """Of the processes that run."""
        return {name: each.process.pid for name, each in self.processes.items() if each.is_running()}

    def __enter__(self) -> Self:
        try:
            self.start()
            self.await_answers()
        except BaseException:
            self.kill()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    # ---- Processes. Without names, a method acts on all.

    def named(self, names: tuple[str, ...]) -> list[Process]:
        """ZooKeeper comes first: nodes need it to start, and the last node alive must not win an election."""
        return [self.processes[name] for name in sorted(names or self.processes, key=lambda name: name != ZOOKEEPER)]

    def start(self, *names: str) -> None:
        """Starts those that do not run, and returns when they listen."""
        down = [each for each in self.named(names) if not each.is_running()]
        for each in down:
            each.launch()
            if each.name == ZOOKEEPER:
                each.await_listening()
        for each in down:
            each.await_listening()

    def stop(self, *names: str) -> None:
        """Nodes must end cleanly."""
        running = [each for each in self.named(names) if each.is_running()]
        for each in running:
            each.terminate()
        for each in running:
            status = each.await_end()
            must(f"{each.name} stops cleanly", status == 0 or each.name == ZOOKEEPER, status)

    def kill(self, *names: str) -> None:
        for each in self.named(names):
            each.kill_if_alive()

    def pause(self, name: str) -> None:
        """It hangs, and its connections stay."""
        self.processes[name].signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.processes[name].process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def resume(self, name: str) -> None:
        self.processes[name].signal(signal.SIGCONT)

    # ---- Disks, clocks and links

    def data(self, name: str) -> Path:
        return self.work / f"node-{name}"

    def wipe(self, *names: str) -> None:
        """Kills the nodes, and their disks are lost."""
        self.kill(*names)
        for name in names:
            shutil.rmtree(self.data(name))

    def replace_zookeeper(self, backup: str | None = None) -> None:
        """It comes back with the data of `zookeeper.back_up(backup)`, or empty."""
        self.kill(ZOOKEEPER)
        self.zookeeper.replace_data(backup)
        self.start(ZOOKEEPER)

    def cut_off(self, name: str) -> None:
        """From its peers and ZooKeeper, until `heal`; clients still reach it. It needs `network.Namespaces`."""
        self.network.cut(name, [each for each in self.processes if each != name], ["in", "out"])

    def heal(self, name: str) -> None:
        self.network.heal(name)

    def preload_faults(self) -> None:
        """Before the start, for the next three methods. The build must have the target waybill-machine-faults."""
        for name, node in self.nodes.items():
            self.shift_clock(name, 0)
            node.environment = {"LD_PRELOAD": str(self.binaries.parent / "tests" / "chaos" / "libwaybill-machine-faults.so"),
                                "WAYBILL_SYNC_FAULTS": str(self.work / f"sync-faults-{name}"),
                                "WAYBILL_DISK_SIZE": str(self.work / f"disk-size-{name}"),
                                "WAYBILL_CLOCK_SHIFT": str(self.work / f"clock-shift-{name}")}

    def have_syncs(self, name: str, delay_ms: int, error: int) -> None:
        """The node's syncs take that much longer, and fail with that errno. With an error of -1 they keep nothing."""
        write_atomically(self.work / f"sync-faults-{name}", f"{delay_ms} {error}\n")

    def limit_disk(self, name: str, size: int) -> None:
        """In bytes; 0: as many as it really has."""
        write_atomically(self.work / f"disk-size-{name}", f"{size}\n")

    def shift_clock(self, name: str, seconds: int) -> None:
        """The file is changed in place, because the node has it mapped."""
        file = os.open(self.work / f"clock-shift-{name}", os.O_WRONLY | os.O_CREAT, 0o644)
        os.write(file, struct.pack("=q", seconds * 1000))
        os.close(file)

    def use_tls(self) -> None:
        """Before the start. The CA is certs/ca.crt, and a node's local socket is NAME.sock."""
        subprocess.run([self.program, "certs", "new", self.work / "certs",
                        *(f"{name}={self.network.host(name)}" for name in self.nodes)], stdout=subprocess.DEVNULL, check=True)
        for name, node in self.nodes.items():
            node.command += [f"--tls.directory={self.work / 'certs' / name}", f"--net.socket={self.work / f'{name}.sock'}"]

    # ---- Waiting

    def await_answers(self) -> None:
        for node in self.nodes.values():
            until(f"{node.name} answers", lambda: node.waybill.try_call("--timeout", "2s", "topic", "list")[0] == 0)

    def partitions(self) -> ByPartition:
        return {(each["topic"], each["partition"]): each for each in self.objects("partition", "list")}

    def await_in_sync(self) -> ByPartition:
        """@returns the partitions, each with a leader and all its replicas in sync"""
        deadline = time.monotonic() + TIMEOUT
        while True:
            began = time.monotonic()
            found = self.partitions()
            missing = [each for each in found.values()
                       if each["state"] != "leading" or len(each["in_sync"]) < len(each["replicas"])]
            if not missing:
                return found
            must(f"all partitions have their leaders and replicas, within {TIMEOUT} s", began < deadline, missing[0])
            time.sleep(max(0.1, time.monotonic() - began))  # asking must not take the time that they need to come back

    def leader(self, topic: str, partition: int = 0) -> str:
        """@returns the node's name, once all replicas are in sync"""
        return str(self.await_in_sync()[topic, partition]["leader"])


def write_atomically(file: Path, text: str) -> None:
    """A node may read it at any moment."""
    new = file.with_suffix(".new")
    new.write_text(text)
    new.rename(file)


@contextlib.contextmanager
def work_folder() -> Iterator[Path]:
    """A temporary folder. If the test fails, the ends of the logs in it are shown."""
    with tempfile.TemporaryDirectory(prefix="waybill-test-") as folder:
        try:
            yield Path(folder)
        except BaseException as cause:
            print(f"failed: {cause!r}", file=sys.stderr)  # also before the logs, since long output gets truncated
            for log in sorted(Path(folder).glob("*.log")):
                print(f"--- {log.name}\n{log.read_text(errors='replace')[-2500:]}", file=sys.stderr)
            raise


@contextlib.contextmanager
def a_cluster(binaries: Path, size: int = 3, *flags: str) -> Iterator[Cluster]:
    """A started cluster in a folder of its own."""
    with work_folder() as work, Cluster(binaries, work, size, *flags) as cluster:
        yield cluster
