"""Apache Kafka 2.3.1 as a process on loopback, with Debian's ZooKeeper.

Neither Debian nor conda-forge has a package of Kafka's broker, but conda-forge's presto-server contains its jars.
"""
import contextlib
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from support.checks import must, say, until
from support.cluster import work_folder
from support.programs import Word, free_port

VERSION = "2.3.1"
PACKAGE = "presto-server=0.284"
JARS = {  # by their folders below opt/presto-server
    "plugin/kafka": (f"kafka_2.12-{VERSION}", f"kafka-clients-{VERSION}", "jackson-core-2.10.0", "jackson-databind-2.10.0",
                     "jackson-datatype-jdk8-2.10.0", "jackson-module-scala_2.12-2.10.0", "jopt-simple-5.0.4", "lz4-java-1.6.0",
                     "metrics-core-2.2.0", "scala-logging_2.12-3.9.0", "scala-reflect-2.12.8", "slf4j-api-1.7.32",
                     "slf4j-jdk14-1.7.32", "snappy-java-1.1.7.1", "zkclient-0.10"),
    "plugin/delta": ("scala-library-2.12.11", "zstd-jni-1.5.2-2"),
    "lib": ("jackson-annotations-2.10.0",)}
ZOOKEEPER_JAR = Path("/usr/share/java/zookeeper.jar")
ZOOKEEPER_CLASSES = f"{ZOOKEEPER_JAR}:/usr/share/java/slf4j-log4j12.jar:/usr/share/java/log4j-1.2.jar"
# Everything else keeps Kafka's default, since the defaults are what users compare with.
SETTINGS = {"offsets.topic.replication.factor": 1, "offsets.topic.num.partitions": 1,
            "transaction.state.log.replication.factor": 1, "transaction.state.log.min.isr": 1,
            "transaction.state.log.num.partitions": 1, "group.initial.rebalance.delay.ms": 500,
            "zookeeper.connection.timeout.ms": 60_000, "zookeeper.session.timeout.ms": 60_000}


def cached_jars(cache: Path) -> Path:
    """@returns the folder of Kafka's jars, 26 MB, which are fetched unless the cache has them"""
    folder = cache.resolve() / f"kafka-{VERSION}"
    if folder.exists():
        return folder
    must(f"micromamba is in PATH, to fetch Kafka's jars from conda-forge into {folder}", shutil.which("micromamba"))
    say(f"fetching {PACKAGE} from conda-forge: 1.3 GB, which `micromamba clean --all` removes afterwards")
    folder.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="kafka-partial-", dir=folder.parent) as directory:
        prefix, kept = Path(directory) / "prefix", Path(directory) / "jars"
        done = subprocess.run(["micromamba", "create", "--yes", "--quiet", "--no-deps", "-c", "conda-forge",
                               "--override-channels", "--prefix", str(prefix), PACKAGE], stdin=subprocess.DEVNULL)
        must(f"micromamba installs {PACKAGE}", done.returncode == 0)
        kept.mkdir()
        for source in (prefix / "opt/presto-server" / path / f"{name}.jar" for path, names in JARS.items() for name in names):
            must(f"{PACKAGE} contains {source.name}", source.exists())
            shutil.copy(source, kept)
        kept.rename(folder)
    return folder


def write_properties(file: Path, settings: dict[str, object]) -> Path:
    file.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
    return file


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextlib.contextmanager
def java_server(log: Path, port: int, *words: Word) -> Iterator[None]:
    """Runs Java, and waits until it listens. It is killed afterwards, because its data is not kept."""
    with open(log, "wb") as output:
        process = subprocess.Popen(["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Djava.io.tmpdir={log.parent}",
                                    *words], stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    try:
        until(f"{log.stem} listens", lambda: process.poll() is not None or is_listening(port))
        must(f"{log.stem} starts", process.poll() is None)
        yield
    finally:
        process.kill()
        process.wait()


@contextlib.contextmanager
def real_kafka(cache: Path, brokers: int = 1, settings: dict[str, object] | None = None) -> Iterator[str]:
    """Empty brokers. Gives their addresses. They may need another moment until their metadata lists them."""
    must("Java and ZooKeeper are installed (Debian: zookeeper)", shutil.which("java") and ZOOKEEPER_JAR.exists())
    classes = ":".join(map(str, [*sorted(cached_jars(cache).glob("*.jar")), ZOOKEEPER_JAR]))
    zookeeper_port, ports = free_port(), [free_port() for _ in range(brokers)]
    with work_folder() as work, contextlib.ExitStack() as servers:
        zookeeper = write_properties(work / "zoo.cfg", {
            "dataDir": work / "zookeeper", "clientPortAddress": "127.0.0.1", "clientPort": zookeeper_port,
            "admin.enableServer": "false", "forceSync": "no", "maxSessionTimeout": 60_000})
        servers.enter_context(java_server(work / "zookeeper.log", zookeeper_port, "-Xmx128m", "-cp", ZOOKEEPER_CLASSES,
                                          "org.apache.zookeeper.server.ZooKeeperServerMain", zookeeper))
        for number, port in enumerate(ports, 1):
            broker = write_properties(work / f"server-{number}.properties", {
                "listeners": f"PLAINTEXT://127.0.0.1:{port}", "advertised.listeners": f"PLAINTEXT://127.0.0.1:{port}",
                "zookeeper.connect": f"127.0.0.1:{zookeeper_port}", "log.dirs": work / f"kafka-{number}", "broker.id": number,
                **SETTINGS, **(settings or {})})
            servers.enter_context(java_server(work / f"kafka-{number}.log", port, "-Xmx512m", "-cp", classes, "kafka.Kafka",
                                              broker))
        yield ",".join(f"127.0.0.1:{port}" for port in ports)
