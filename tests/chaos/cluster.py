"""ZooKeeper and the nodes of a cluster as processes that a chaos run does with as it likes."""
import contextlib
import http.client
import json
import os
import pathlib
import shutil
import signal
import struct
import subprocess
import threading
import time

from network import begin

ZOOKEEPER = "zookeeper"
USER = "chaos"
PROBE_PORT = 7414
START_PATIENCE = 60  # seconds
CLASSES = "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-log4j12.jar:/usr/share/java/log4j-1.2.jar"
DISK_FREE_MIN = 24 << 20  # bytes; only the fault full-disk comes near it
# Little of everything, so that generations are emptied and checkpoints written all the time, and a replica that
# begins anew finds a log whose beginning is gone. Nodes audit their books by themselves meanwhile.
SETTINGS = [f"--storage.disk-free-min={DISK_FREE_MIN}", "--storage.generation-bytes=8MiB",
            "--storage.history-bytes=8MiB", "--storage.write-buffer-bytes=1MiB", "--partitions.checkpoint-interval=1s",
            "--partitions.checkpoint-bytes=1MiB", "--partitions.audit-interval=10s"]
HURT_AFTERWARDS = 30  # seconds in which what failed in a process may still end it


class Process:
    def __init__(self, name, command, log, directory, environment=None):
        self.name = name
        self.command = command
        self.log = log
        self.directory = directory
        self.environment = dict(os.environ, **(environment or {}))
        self.process = None
        self.wanted = False  # whether it is to run
        self.hurt_until = 0  # so long it may end by itself
        self.hurt_by = ""

    def start(self):
        with open(self.log, "ab") as log:
            self.process = begin(self.command, stdout=log, stderr=log, cwd=self.directory, env=self.environment)
        self.hurt_until = 0
        self.wanted = True

    def hurt(self, fault):
        """What failed in it may show for a while."""
        self.hurt_until = time.monotonic() + HURT_AFTERWARDS
        self.hurt_by = fault

    def has_ended(self):
        return self.process.poll() is not None

    def ending(self):
        """A sentence's beginning"""
        who = self.name if self.name == ZOOKEEPER else f"node {self.name}"
        return f"{who} ended by itself with status {self.process.returncode}"

    def signal(self, number):
        self.process.send_signal(number)

    def kill(self):
        self.wanted = False
        self.signal(signal.SIGKILL)
        self.process.wait()

    def end(self):
        """Asks it to."""
        self.wanted = False
        self.signal(signal.SIGTERM)

    def await_end(self, patience=60):
        """@returns its exit status; nothing: it did not end, and was killed"""
        try:
            return self.process.wait(patience)
        except subprocess.TimeoutExpired:
            self.kill()
            return None


def zookeeper_at(work: pathlib.Path, address: str, inside: list[str]) -> Process:
    """`inside`: the words before its command"""
    directory = work / ZOOKEEPER
    directory.mkdir()
    host, port = address.split(":")
    (directory / "zoo.cfg").write_text(
        f"tickTime=200\nminSessionTimeout=400\nmaxSessionTimeout=60000\ndataDir=./data\nclientPortAddress={host}\n"
        f"clientPort={port}\nmaxClientCnxns=0\nadmin.enableServer=false\n")
    (directory / "log4j.properties").write_text(
        "log4j.rootLogger=WARN, out\nlog4j.appender.out=org.apache.log4j.ConsoleAppender\n"
        "log4j.appender.out.layout=org.apache.log4j.PatternLayout\n"
        "log4j.appender.out.layout.ConversionPattern=%d %p %c{1} %m%n\n")
    return Process(ZOOKEEPER, [*inside, "java", "-Xmx64m", "-XX:+UseSerialGC",
                               "-XX:TieredStopAtLevel=1", "-Dlog4j.configuration=file:log4j.properties", "-cp",
                               CLASSES, "org.apache.zookeeper.server.quorum.QuorumPeerMain", "./zoo.cfg"],
                   work / "zookeeper.log", directory)


class Cluster:
    """`findings`: where it puts down what a cluster must not do. `closed`: with TLS everywhere, and a user for
    all clients that this process starts. `amqp`, `kafka`: nodes listen for these too"""

    def __init__(self, programs, work, network, nodes, findings, closed=False, amqp=False, kafka=False):
        self.closed = closed
        self.amqp = amqp
        self.kafka = kafka
        self.beside = []  # further topics, which whoever waits for a topic's replicas or epochs waits for too
        self.programs = programs
        self.work = work
        self.network = network
        self.findings = findings
        self.looking = threading.Lock()
        self.backed_up = {}  # the epochs that each backup of ZooKeeper has at the least, by its name
        self.processes = {ZOOKEEPER: zookeeper_at(work, self.at(ZOOKEEPER, 2181), network.inside(ZOOKEEPER))}
        self.nodes = nodes
        for name in nodes:
            self.processes[name] = self.node(name)
        self.servers = [self.at(name, 7411) for name in nodes]

    def at(self, name, usual):
        return f"{self.network.address[name]}:{self.network.port(name, usual)}"

    def amqp_at(self, name: str) -> str:
        return self.at(name, 5672)

    def kafka_at(self, name: str) -> str:
        return self.at(name, 9092)

    def http_at(self, name: str) -> str:
        return self.at(name, 7413)

    def node(self, name):
        self.shift_clock(name, 0)
        return Process(name, [*self.network.inside(name), self.programs.waybilld, f"--node.id={name}",
                              f"--node.data-dir={self.data(name)}", f"--net.listen={self.at(name, 7411)}",
                              f"--node.actor-listen={self.at(name, 7412)}", f"--http.listen={self.http_at(name)}",
                              f"--http.probe-listen={self.at(name, PROBE_PORT)}",
                              f"--coordinator.servers={self.at(ZOOKEEPER, 2181)}", *self.security_of(name), *SETTINGS,
                              *([f"--amqp.listen={self.amqp_at(name)}"] if self.amqp else []),
                              *([f"--kafka.listen={self.kafka_at(name)}"] if self.kafka else [])],
                       self.work / f"node-{name}.log", self.work,
                       {"LD_PRELOAD": str(self.programs.machine_faults),
                        "WAYBILL_SYNC_FAULTS": str(self.sync_faults(name)),
                        "WAYBILL_DISK_SIZE": str(self.disk_size(name)),
                        "WAYBILL_CLOCK_SHIFT": str(self.clock_shift(name))})

    def security_of(self, name: str) -> list[str]:
        if not self.closed:
            return ["--net.allow-insecure=true"]
        return [f"--tls.directory={self.work / 'certs' / name}", f"--net.socket={self.work / f'{name}.sock'}"]

    def make_certificates(self) -> None:
        subprocess.run([self.programs.waybill, "certs", "new", self.work / "certs",
                        *(f"{name}={self.network.address[name]}" for name in self.nodes)],
                       stdout=subprocess.DEVNULL, check=True)

    def make_user(self) -> None:
        """Clients find it in their environment."""
        for name in ("WAYBILL_CA", "WAYBILL_SECRET_FILE"):  # of the run before
            os.environ.pop(name, None)
        deadline = time.monotonic() + START_PATIENCE
        while True:  # a new cluster has its version, and so the grant `backup`, once two nodes have met
            added = subprocess.run([self.programs.waybill, "--server", f"unix:{self.work / f'{self.nodes[0]}.sock'}",
                                    "--timeout", str(START_PATIENCE), "user", "add", USER, "--manage", "*", "--manage",
                                    "waybill.*", "--publish", "*", "--consume", "*/*", "--backup", "--token"],
                                   capture_output=True)
            if b"needs cluster version" not in added.stderr or time.monotonic() > deadline:
                break
            time.sleep(0.2)
        added.check_returncode()
        (self.work / "token").touch(0o600)
        (self.work / "token").write_bytes(added.stdout)
        os.environ.update(WAYBILL_CA=str(self.work / "certs" / "ca.crt"), WAYBILL_SECRET_FILE=str(self.work / "token"))

    def data(self, name: str) -> pathlib.Path:
        return self.work / "data" / name

    def sync_faults(self, name):
        return self.work / f"sync-faults-{name}"

    def have_syncs(self, name, delay_ms, error):
        """From now on; 0 and 0: as they are; an error of -1: they lie. In one step: a half-written order would be
        another one."""
        new = self.work / f"sync-faults-{name}.new"
        new.write_text(f"{delay_ms} {error}\n")
        new.rename(self.sync_faults(name))

    def disk_size(self, name: str) -> pathlib.Path:
        return self.work / f"disk-size-{name}"

    def limit_disk(self, name: str, size: int) -> None:
        """From now on the node's disk has so many bytes; 0: as many as it really has."""
        new = self.work / f"disk-size-{name}.new"
        new.write_text(f"{size}\n")
        new.rename(self.disk_size(name))

    def back_up_zookeeper(self, name: str, topic: str) -> None:
        """The copy is taken while the process stands still, so it is what a crash would have left."""
        process = self.processes[ZOOKEEPER]
        shutil.rmtree(process.directory / name, ignore_errors=True)
        process.signal(signal.SIGSTOP)
        try:
            subprocess.run(["cp", "-a", "--sparse=always", process.directory / "data", process.directory / name], check=True)
        finally:
            process.signal(signal.SIGCONT)
        self.backed_up[name] = self.epochs(topic)  # afterwards: an election just before the copy is in it

    def clock_shift(self, name):
        return self.work / f"clock-shift-{name}"

    def shift_clock(self, name, seconds):
        """From now on the node's wall clock is wrong by so much. Changed in place: the node has the file mapped."""
        file = os.open(self.clock_shift(name), os.O_WRONLY | os.O_CREAT, 0o644)
        os.write(file, struct.pack("=q", seconds * 1000))
        os.close(file)

    def start(self, topic, partitions):
        """Returns once the topic is there, with a replica on every node."""
        (self.work / "data").mkdir()
        if self.closed:
            self.make_certificates()
        for each in self.processes.values():
            each.start()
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
        deadline = time.monotonic() + START_PATIENCE
        while True:  # refused until enough nodes have met
            status, said = self.waybill("topic", "create", topic, "--partitions", str(partitions), "--replicas",
                                        str(len(self.nodes)), "--min-in-sync", "2")
            if status == 0:
                return
            if time.monotonic() > deadline:
                raise RuntimeError(f"the topic {topic} cannot be created within {START_PATIENCE} s: {said}")
            time.sleep(0.2)

    def look(self):
        """Whoever has ended although nobody told it to is a violation, and is started again."""
        with self.looking:
            for each in self.processes.values():
                if not each.wanted or not each.has_ended():
                    continue
                if time.monotonic() < each.hurt_until:
                    self.findings.note_now(f"{each.ending()}, after {each.hurt_by}")
                else:
                    self.findings.wrong_now(f"{each.ending()}: see {each.log}")
                each.start()

    def command(self, *words: str, patience: str = "10s") -> list[str]:
        return [str(self.programs.waybill), "--server", ",".join(self.servers), "--timeout", patience, *words]

    def waybill(self, *words, patience="10s"):
        """@returns its exit status, and what it printed"""
        done = subprocess.run(self.command(*words, patience=patience), stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True)
        return done.returncode, done.stdout if done.returncode == 0 else done.stderr

    def partitions(self, topic):
        """@returns what the cluster says of them; nothing while it says nothing"""
        status, said = self.waybill("topic", "describe", topic, "--json")
        return json.loads(said)["partitions"] if status == 0 else []

    def watched(self, topic):
        """@returns its partitions and those of `beside`, which are called TOPIC/NUMBER; nothing while one is not told"""
        found = self.partitions(topic)
        for other in self.beside:
            if not found or not (more := self.partitions(other)):
                return []
            found += [{**each, "partition": f"{other}/{each['partition']}"} for each in more]
        return found

    def out_of_sync(self, topic):
        """@returns a sentence for each partition that lacks its leader or a replica"""
        found = self.watched(topic)
        return [f"no node describes {' and '.join([topic, *self.beside])}"] if not found else [
            f"partition {each['partition']} is {each['state']} at {each['leader'] or 'nobody'}, "
            f"in sync: {','.join(each['in_sync'])}; {each['detail']}"
            for each in found if each["state"] != "leading" or sorted(each["in_sync"]) != sorted(self.nodes)]

    def await_in_sync(self, topic, patience):
        """@returns what is missing after so many seconds; nothing: every replica of all partitions is in sync"""
        deadline = time.monotonic() + patience
        while missing := self.out_of_sync(topic):
            self.look()
            if time.monotonic() > deadline:
                return missing
            time.sleep(0.2)
        return []

    def epochs(self, topic):
        return {each["partition"]: each["epoch"] for each in self.watched(topic)}

    def await_later_epochs(self, topic, before, patience):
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
        connection = http.client.HTTPConnection(self.at(name, PROBE_PORT), timeout=10)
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

    def await_left_sync(self, topic, node, patience):
        """@returns the partitions in whose in-sync sets the node still is after so many seconds"""
        deadline = time.monotonic() + patience
        while True:
            found = self.watched(topic)
            still = [each["partition"] for each in found if node in each["in_sync"]]
            if found and not still or time.monotonic() > deadline:
                return still
            time.sleep(0.2)

    @contextlib.contextmanager
    def silent_consumer(self, topic, group):
        """One more consumer in a process of its own, which stands still as soon as it has messages"""
        consumer = begin([self.programs.silent_consumer, ",".join(self.servers), topic, group], stdout=subprocess.PIPE)
        try:
            consumer.stdout.readline()  # it has some, or has ended
            consumer.send_signal(signal.SIGSTOP)
            yield
        finally:
            consumer.kill()
            consumer.wait()

    def stop(self):
        """All nodes at once."""
        for name in self.nodes:
            self.processes[name].end()
        for name in self.nodes:
            status = self.processes[name].await_end()
            if status != 0:
                self.findings.wrong_now(f"node {name} did not stop cleanly: "
                                        f"{'it had to be killed' if status is None else f'status {status}'}")

    def kill(self):
        for each in self.processes.values():
            if each.process and not each.has_ended():
                each.kill()


def leaders(partitions):
    return sorted({each["leader"] for each in partitions if each["leader"]})
