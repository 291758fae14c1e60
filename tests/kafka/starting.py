"""For the cases that start and stop their own nodes."""
import contextlib
from collections.abc import Callable, Iterator
from pathlib import Path

from support.checks import must, say, until
from support.cluster import Cluster, a_cluster
from wire_client import METADATA, try_call

ROOT = Path(__file__).resolve().parents[2]


def run_each(binaries: Path, *cases: Callable[[Path], None]) -> None:
    for case in cases:
        say(case.__name__.replace("_", " "))
        case(binaries)


def start_brokers(cluster: Cluster) -> None:
    """Starts the nodes that do not run, and waits until each lists all."""
    cluster.start(*cluster.nodes)
    for node in cluster.nodes.values():
        until(f"{node.name} lists all brokers",
              lambda: (found := try_call(node.kafka, METADATA, 4, topics=[])) and len(found.brokers) == len(cluster.nodes))


@contextlib.contextmanager
def own_cluster(binaries: Path, size: int, *flags: str) -> Iterator[Cluster]:
    with a_cluster(binaries, size, *flags) as cluster:
        start_brokers(cluster)
        yield cluster
        must("ZooKeeper still runs", cluster.zookeeper.is_running())
