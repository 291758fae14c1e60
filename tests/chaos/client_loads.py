"""The AMQP, HTTP and Kafka clients of a chaos run, each kind in a process of its own, under Debian's Python."""
import os
import subprocess
import sys
import time
from pathlib import Path

from client_record import WAYS, Verdict, judge
from supervised import USER, SupervisedCluster

QUEUE = "chaos-amqp"
ROUTED_QUEUES = ["chaos-fanout", "chaos-bound"]
HTTP_TOPIC, HTTP_GROUP = "chaos-http", "web"
KAFKA_TOPIC, KAFKA_PARTITIONS = "chaos-kafka", 4
HERE = Path(__file__).resolve().parent
BEGIN_PATIENCE = 60  # seconds
SETTLE_PATIENCE = 120  # seconds once all is healed; longer than the lease of a message that a dead node had


class ClientLoad:
    """Until `finish`. `way` is a key of WAYS, and names the files."""

    def __init__(self, way: str, cluster: SupervisedCluster, program: str, arguments: list[str], topics: list[str]) -> None:
        self.way = way
        self.topics = topics
        self.record = cluster.work / f"{way}.txt"
        self.log = cluster.work / f"{way}.log"
        self.is_whole = False
        self.record.touch()
        command = ["setpriv", "--pdeathsig", "KILL", HERE / program, *arguments, "--record", self.record]
        if cluster.closed:
            command += ["--ca", cluster.work / "certs" / "ca.crt", "--secret-file", cluster.work / "token"]
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(list(map(str, command)), stdin=subprocess.PIPE, stdout=log, stderr=log,
                                            env=os.environ | {"PYTHONDONTWRITEBYTECODE": "1"})

    def await_begun(self) -> None:
        deadline = time.monotonic() + BEGIN_PATIENCE
        while "confirmed " not in self.record.read_text():
            if self.process.poll() is not None or time.monotonic() > deadline:
                sys.exit(f"{WAYS[self.way]} the producer does not get to work; see {self.log}")
            time.sleep(0.05)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def finish(self) -> list[str]:
        """Waits for one more confirm, and until all is consumed. Returns what was wrong with that."""
        try:
            self.process.communicate(timeout=SETTLE_PATIENCE)
            wrong = [f"ended with status {self.process.returncode}"] if self.process.returncode else []
        except subprocess.TimeoutExpired:
            self.kill()
            wrong = [f"did not come to an end within {SETTLE_PATIENCE} s"]
        self.is_whole = True
        return [f"{WAYS[self.way]} the clients {each}; see {self.log}" for each in wrong]

    def verdict(self) -> Verdict:
        return judge(self.record.read_text(), self.way, is_whole=self.is_whole)


def start_amqp(cluster: SupervisedCluster) -> list[ClientLoad]:
    shared = ["--servers", ",".join(cluster.addresses("amqp").values()), *(["--user", USER] if cluster.closed else [])]
    return [ClientLoad(way, cluster, program, [*shared, "--queue", *queues], queues)
            for way, program, queues in (("amqp", "amqp_clients.py", [QUEUE]), ("routed", "routed_clients.py", ROUTED_QUEUES))]


def start_http(cluster: SupervisedCluster) -> ClientLoad:
    cluster.create_topic(HTTP_TOPIC, 2)
    cluster.create_group(HTTP_TOPIC, HTTP_GROUP)
    arguments = ["--servers", ",".join(cluster.addresses("http").values()), "--topic", HTTP_TOPIC, "--group", HTTP_GROUP]
    return ClientLoad("http", cluster, "http_clients.py", arguments, [HTTP_TOPIC])


def start_kafka(cluster: SupervisedCluster) -> ClientLoad:
    cluster.create_topic(KAFKA_TOPIC, KAFKA_PARTITIONS)
    arguments = ["--servers", ",".join(cluster.addresses("kafka").values()), "--topic", KAFKA_TOPIC,
                 "--partitions", str(KAFKA_PARTITIONS), "--user", USER]
    return ClientLoad("kafka", cluster, "kafka_clients.py", arguments, [KAFKA_TOPIC])
