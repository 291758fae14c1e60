"""Nodes that a test starts one by one, on a ZooKeeper with the settings and Java options of packaging/container."""
import contextlib
import re
import socket
import struct
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

from support.checks import must, say, until
from support.kafka_brokers import KafkaNode, work_folder
from support.programs import CommandLine, Node, free_port
from wire_client import METADATA, WireClient, try_call

ROOT = Path(__file__).resolve().parents[2]
CONTAINER = ROOT / "packaging" / "container"
EXISTS, GET_CHILDREN = 3, 8


def run_each(binaries: Path, *cases: Callable[[Path], None]) -> None:
    """For cases that start their own nodes."""
    for case in cases:
        say(case.__name__.replace("_", " "))
        case(binaries)


class ZooKeeper:
    def __init__(self, work: Path) -> None:
        self.port = free_port()
        own = f"dataDir={work / 'zookeeper'}\nclientPort={self.port}\nclientPortAddress=127.0.0.1\n"
        shipped = re.sub(r"(?m)^(dataDir|clientPort)=.*\n", "", (CONTAINER / "zookeeper.cfg").read_text())
        (work / "zoo.cfg").write_text(shipped + own)
        options = re.findall(r"(?<= )-(?:X|Dzookeeper\.)\S+", (CONTAINER / "zookeeper-entrypoint").read_text())
        must("the entry point limits the heap", any(each.startswith("-Xmx") for each in options), options)
        with open(work / "zookeeper.log", "wb") as log:
            self.process = subprocess.Popen(
                ["java", *options, "-cp", "/usr/share/java/zookeeper.jar", "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                 work / "zoo.cfg"], stdout=log, stderr=log)

    def read(self, operation: int, path: str) -> bytes:
        """In a session of its own. ZooKeeper frames its messages as Kafka does."""
        with WireClient(f"127.0.0.1:{self.port}") as client:
            for payload in (struct.pack(">iqiqi16x", 0, 0, 1000, 0, 16),
                            struct.pack(f">iii{len(path)}s?", 1, operation, len(path), path.encode(), False)):
                client.sendall(struct.pack(">i", len(payload)) + payload)
                answer = client.next_frame()
        must(f"ZooKeeper has {path}", answer[12:16] == bytes(4), answer[12:16])
        return answer[16:]

    def children(self, path: str) -> list[str]:
        answer, at, names = self.read(GET_CHILDREN, path), 4, []
        while at < len(answer):
            end = at + 4 + int.from_bytes(answer[at:at + 4], "big")
            names.append(f"{path}/{answer[at + 4:end].decode()}")
            at = end
        return names

    def size(self, path: str) -> int:
        return int(struct.unpack_from(">52xi", self.read(EXISTS, path))[0])

    def listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0


class ClusterNode(KafkaNode):
    """`peer_port` is where other nodes connect."""

    def __init__(self, binaries: Path, work: Path, name: str, *flags: str) -> None:
        self.name, self.peer_port = name, free_port()
        work.mkdir(parents=True)
        super().__init__(binaries, work, f"--node.id={name}", f"--node.actor-listen=127.0.0.1:{self.peer_port}", *flags)

    def start(self) -> None:
        Node.start(self)  # it may not answer before the others run


class OwnCluster(CommandLine):
    """`address` has all Kafka listeners, with commas."""

    def __init__(self, binaries: Path, work: Path, zookeeper: ZooKeeper, size: int, *flags: str) -> None:
        flags += (f"--coordinator.servers=127.0.0.1:{zookeeper.port}", f"--coordinator.single-node={str(size == 1).lower()}")
        self.zookeeper = zookeeper
        self.nodes = [ClusterNode(binaries, work / "cluster" / str(n), str(n), *flags) for n in range(1, size + 1)]
        self.address = ",".join(each.address for each in self.nodes)
        super().__init__(binaries, self.nodes[0].port)
        self.environment["WAYBILL_SERVERS"] = ",".join(f"127.0.0.1:{each.port}" for each in self.nodes)

    def start(self) -> None:
        """Starts the nodes that do not run, and waits until each lists all."""
        until("ZooKeeper listens", self.zookeeper.listens)
        for node in self.nodes:
            if not node.process or node.process.poll() is not None:
                node.start()
        for node in self.nodes:
            until(f"node {node.name} lists all brokers",
                  lambda: (found := try_call(node.address, METADATA, 4, topics=[])) and len(found.brokers) == len(self.nodes))

    def leader(self, topic: str, partition: int = 0) -> ClusterNode:
        """Once all replicas of all partitions are in sync."""
        def find() -> list[ClusterNode]:
            rows = self.objects("partition", "list")
            if any(each["state"] != "leading" or len(each["in_sync"]) < len(each["replicas"]) for each in rows):
                return []
            return [node for each in rows for node in self.nodes
                    if (each["topic"], each["partition"], each["leader"]) == (topic, partition, node.name)]
        return until("all replicas are in sync", find)[0]


@contextlib.contextmanager
def own_cluster(binaries: Path, size: int, *flags: str) -> Iterator[OwnCluster]:
    """Its nodes are not started yet."""
    with work_folder() as work, contextlib.ExitStack() as cleanup:
        zookeeper = ZooKeeper(work)
        cleanup.callback(zookeeper.process.wait)
        cleanup.callback(zookeeper.process.kill)
        cluster = OwnCluster(binaries, work, zookeeper, size, *flags)
        for node in cluster.nodes:
            cleanup.callback(node.kill_if_alive)
        yield cluster
        must("ZooKeeper still runs", zookeeper.process.poll() is None)
