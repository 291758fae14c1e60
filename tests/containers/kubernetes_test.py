#!/usr/bin/python3
"""The pods of packaging/kubernetes, started with the manifests' own settings, probes and hooks. Under traffic they
are restarted one by one, and deleted all at once; a node is killed; then ZooKeeper is replaced. Every pod comes back
under its name with another address, and every receipt is proved."""
import concurrent.futures
import signal
import subprocess
import threading
import time

from engine import DEADLINE, Container, Engine, attempt, http, kafka_brokers, main, run, until
from manifests import Manifests
from support.checks import must


class Traffic:
    """Publishes numbered lines until `finish`."""

    def __init__(self, engine: Engine, client: list[str]) -> None:
        self.client, self.receipts, self.sent = client, engine.folder / "receipts", 0
        self.process = subprocess.Popen(
            [*client, "publish", "orders", "--key-field", "1", "--receipts", str(self.receipts), "--attempts", "1000",
             "--retry-interval", "100ms", "--delivery-timeout", f"{DEADLINE}s"], stdin=subprocess.PIPE, text=True)
        self.finished = threading.Event()
        self.feeder = threading.Thread(target=self.feed, daemon=True)
        self.feeder.start()

    def feed(self) -> None:
        assert self.process.stdin
        with self.process.stdin as lines:
            while not self.finished.wait(0.02):
                print(self.sent, file=lines, flush=True)
                self.sent += 1

    def expect_confirms(self) -> None:
        """Receipts are written in order, so every partition confirms."""
        wanted = self.sent + 10
        until("new messages are confirmed", lambda: self.receipts.exists() and self.receipts.read_text().count("\n") >= wanted)

    def finish(self) -> None:
        self.finished.set()
        self.feeder.join()
        must("every message is confirmed", self.process.wait(DEADLINE) == 0)
        must("each has a receipt", len(self.receipts.read_text().splitlines()) == self.sent)
        run(*self.client, "verify", "--file", self.receipts, "--quiet")
        consumed = run(*self.client, "consume", "orders", "--group", "billing", "--max", self.sent)
        must("each is delivered", sorted(map(int, consumed.split())) == list(range(self.sent)))
        print(f"{self.sent} receipts are proved")


class Cluster:
    def __init__(self, engine: Engine) -> None:
        self.engine, self.manifests = engine, Manifests(engine)
        # Nodes first: a pod may start before the names that it needs exist.
        self.nodes = [Container(engine, each) for each in self.manifests.pods("waybill")]
        self.servers = [Container(engine, each) for each in self.manifests.pods("zookeeper")]
        self.down: set[int] = set()
        self.wait_for_zookeeper()
        for node in self.nodes:
            for kind in ("startupProbe", "livenessProbe", "readinessProbe"):
                node.wait_until_ready(*self.manifests.probe("waybill", kind))
        until("all nodes are up", lambda: attempt(*self.waybill("node", "list", "--json"))[1].count('"up"') == 3)

    def waybill(self, *words: object) -> list[str]:
        """As `kubectl exec` would run it."""
        return self.nodes[0].inside("waybill", *words)

    def wait_for_zookeeper(self) -> None:
        probe = self.manifests.container("zookeeper")["readinessProbe"]["exec"]["command"]
        for server in self.servers:
            until(f"{server.spec.hostname} is ready", lambda: attempt(*server.inside(*probe))[0] == 0)

    def wait_until_in_sync(self) -> None:
        for node in self.nodes:
            until(f"{node.spec.hostname} has ZooKeeper and its peers",
                  lambda: http(f"http://{node.address}:7414/health/can-stop")[0] == 200)

    def replace(self, number: int) -> None:
        self.nodes[number] = Container(self.engine, self.nodes[number].spec)
        self.nodes[number].wait_until_ready(*self.manifests.probe("waybill", "readinessProbe"))

    def delete(self, number: int) -> None:
        node = self.nodes[number]
        run(*node.inside(*self.manifests.container("waybill")["lifecycle"]["preStop"]["exec"]["command"]))
        self.down.add(number)
        must("one node stops at a time", len(self.down) == 1, self.down)
        must("it stops cleanly", node.stop() == 0)
        must("no other was let go meanwhile", len(self.down) == 1, self.down)
        self.down.remove(number)
        self.replace(number)

    def rolling_update(self) -> None:
        for number in reversed(range(len(self.nodes))):
            self.delete(number)

    def all_pods_deleted_at_once(self) -> None:
        self.wait_until_in_sync()  # so that each of them could stop
        with concurrent.futures.ThreadPoolExecutor(len(self.nodes)) as pool:
            list(pool.map(self.delete, range(len(self.nodes))))

    def node_killed(self) -> None:
        self.nodes[1].stop(signal.SIGKILL)
        self.replace(1)
        self.wait_until_in_sync()

    def zookeeper_replaced(self) -> None:
        for server in self.servers:
            server.stop(signal.SIGKILL)
        self.servers = [Container(self.engine, each.spec) for each in self.servers]
        self.wait_for_zookeeper()
        self.wait_until_in_sync()
        run(*self.waybill("topic", "create", "later"))


def test(engine: Engine) -> None:
    engine.share_names()
    began = time.monotonic()
    cluster = Cluster(engine)
    run(*cluster.waybill("topic", "create", "orders", "--partitions", 3))
    token = engine.folder / "shop.token"
    token.touch(0o600)
    token.write_text(run(*cluster.waybill("user", "add", "shop", "--administer", "--token")))
    status, output = attempt("nsenter", "-t", cluster.nodes[0].pid, "-n", engine.waybill, "--server", "127.0.0.1",
                             "topic", "list")
    must("a forwarded port needs a login", status == 1 and "orders" not in output, output)
    engine.register(["waybill.waybill.svc"], cluster.nodes[0].address)  # the client must learn the other names
    traffic = Traffic(engine, [str(engine.waybill), "--server", "waybill.waybill.svc", "--secret-file", str(token),
                               "--ca", str(cluster.manifests.folder / "certs/ca.crt")])
    traffic.expect_confirms()
    status_in_pod = cluster.nodes[0].inside("env", f"WAYBILL_SECRET={token.read_text().strip()}", "waybill", "cluster", "status")
    until("the command line in a pod finds the cluster healthy", lambda: attempt(*status_in_pod)[0] == 0)
    login = ("security.protocol=SASL_SSL", "sasl.mechanism=PLAIN", "sasl.username=shop",
             f"sasl.password={token.read_text().strip()}", f"ssl.ca.location={cluster.manifests.folder / 'certs/ca.crt'}")
    pods = {f"waybill-{number}.nodes.waybill.svc:9092" for number in range(3)}
    until("Kafka's clients are told the pods' names", lambda: kafka_brokers("waybill.waybill.svc", *login) == pods)
    for scenario in cluster.rolling_update, cluster.all_pods_deleted_at_once, cluster.node_killed, cluster.zookeeper_replaced:
        scenario()
        traffic.expect_confirms()
        print(f"{time.monotonic() - began:.0f} s: {scenario.__name__}", flush=True)
    engine.register(["waybill.waybill.svc"], cluster.nodes[0].address)
    traffic.finish()
    run(*cluster.waybill("audit", "--deep"))


if __name__ == "__main__":
    main(__doc__, test)
