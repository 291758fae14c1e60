"""One run's broker, its clients and its oracle: what every step works on."""
import contextlib
import dataclasses
import itertools
import json
import signal
import time
from collections.abc import Callable, Iterable
from pathlib import Path

from clients import Holder, Reading, Refused, amqp, http_api, native
from oracle import ACKED, QUEUE, Finding, Oracle, Topic, is_kafka
from support.cluster import Cluster
from support.processes import Process
from support.programs import ask_http
from support.zookeeper import ZOOKEEPER

RECOVERY_TIMEOUT = 60  # seconds in which a cluster without faults must serve again
SILENCE_MAX = 12  # seconds without a delivery, while messages are owed; a dead letter is retried every 5 s
MISSING = ("unknown_topic", "unknown_group")  # if that is a loss, the debts show it
# Short timers, so that a run of seconds sees their effects.
LEASE = 3  # seconds
DISK_FREE_MIN = 256 << 20  # bytes
FLAGS = ["--partitions.retention-interval=200ms", "--delivery.delay=50ms", "--delivery.delay-max=200ms",
         f"--delivery.lease={LEASE}s", "--amqp.confirm-timeout=2s", "--kafka.rebalance-delay=10ms", "--kafka.auto-create=false",
         f"--storage.disk-free-min={DISK_FREE_MIN}", "--storage.generation-bytes=16MiB", "--net.allow-insecure=true"]


@dataclasses.dataclass(frozen=True)
class RabbitMQ:
    amqp: str
    management: str
    vhost: str = ""


@dataclasses.dataclass(frozen=True)
class Kafka:
    address: str


class World:
    """On RabbitMQ and Kafka there is no `cluster`, and only the steps of their protocol work."""

    def __init__(self, broker: Cluster | RabbitMQ | Kafka, work: Path, interface: str = "flags") -> None:
        self.work = work
        self.interface = interface  # for settings
        self.original: World | None = None  # if this is its twin
        self.kafka = broker if isinstance(broker, Kafka) else None
        self.is_waybill = isinstance(broker, Cluster)
        self.rabbitmq = broker if isinstance(broker, RabbitMQ) else None
        if isinstance(broker, Cluster):
            self.cluster = broker
        self.oracle = Oracle()
        self.counter = itertools.count(1)
        self.met: dict[str, set[str]] = {}  # the features that each topic has seen
        self.seen: set[int] = set()  # by any consumer
        self.reached: set[tuple[str, str, int]] = set()  # topic, group and message; also dead letters
        self.holders: list[tuple[Holder, str]] = []  # each with its node's address
        self.owner: amqp.Connection | None = None  # of the exclusive queues
        self.instances: dict[str, Process] = {}  # of broadcasts, by topic
        self.known_trash: set[str] = set()  # the items of topics that were deleted for good reason
        self.has_timers = False
        self.has_transactions = False
        self.open_transaction: Callable[[bool], bool] | None = None  # commits or aborts it
        self.is_resolving = False  # the oracle does not know a transaction's outcome yet, so it can judge no delivery
        self.repairs: list[Callable[[], object]] = []  # what `heal` has to do, beside starting processes
        self.is_faulty = False
        self.is_wrecked = False  # all disks are lost, and nothing is restored yet
        self.was_restored = False
        self.has_replaced_zookeeper = False
        self.has_jumped = False  # timestamps may stand still since
        self.was_disturbed = False
        self.has_shared_queues = False
        self.was_repeated = False  # the last request of `insist`
        self.history: list[tuple[float, Oracle]] = []  # after each step since the first backup
        self.backed_up = 0  # how much of `history` the archive has
        self.standbys: dict[str, Oracle] = {}  # by node, the most recent last
        self.mistakes: list[tuple[str, Callable[[], object]]] = []  # each with its topic and its undo
        self.deleted: set[str] = set()  # the topics that are in the trash by mistake
        self.deleted_groups: dict[tuple[str, str], int] = {}  # likewise, by topic and name: how many messages that had then
        self.last_undo = 0  # a number above those of all earlier messages
        self.keeps_more = False  # than the twin, perhaps, because a setting was reversed or restored
        self.clock_error = 0  # seconds by which a node may be wrong
        self.configs: dict[str, set[str]] = {}  # by topic, the settings that were given and accepted
        self.descriptions: dict[tuple[int, str], str] = {}  # of those, after each change

    @property
    def is_reference(self) -> bool:
        """It is spared the faults and the mistakes."""
        return self.original is not None or not self.is_waybill

    # ---- Connecting

    def running(self, first: int = 0) -> list[str]:
        names = list(self.cluster.nodes)
        return [name for name in names[first:] + names[:first] if self.cluster.nodes[name].wanted]

    def share_queues(self) -> None:
        """Each time, since a queue may have been declared anew. Without it, Kafka's clients find no topic."""
        for queue in self.oracle.topics.values():
            if queue.kind and not queue.is_exclusive:
                self.has_shared_queues = True
                with contextlib.suppress(Refused):
                    self.native().call("topic", "set", queue.name, "--shared", timeout=2)

    def address(self, listener: str, node: int = 0) -> str:
        if self.kafka:
            return self.kafka.address
        if listener == "kafka":
            self.share_queues()
        if self.rabbitmq:
            return self.rabbitmq.amqp if listener == "amqp" else self.rabbitmq.management
        addresses = [self.cluster.nodes[name].listeners[listener] for name in self.running(node)]
        return ",".join(addresses) if listener == "kafka" else addresses[0]

    def native(self, node: int = 0) -> native.Client:
        return native.Client(self.cluster.program, [self.cluster.nodes[name].address for name in self.running(node)], self.work)

    def connect(self, node: int = 0) -> amqp.Connection:
        return amqp.Connection(self.address("amqp", node), self.rabbitmq.vhost if self.rabbitmq else "/")

    def over_amqp(self, topic: Topic, work: Callable[[amqp.Connection], object]) -> None:
        if topic.is_exclusive:
            self.owner = self.owner or self.connect()
            work(self.owner)
            return
        connection = self.connect()
        try:
            work(connection)
        finally:
            connection.close()

    def manage(self, method: str, kind: str, name: str, body: object = None) -> None:
        """Through RabbitMQ's management API."""
        login = http_api.GUEST if self.rabbitmq else {}
        http_api.request(self.address("http"), method, f"/api/{kind}/{self.rabbitmq.vhost if self.rabbitmq else '%2F'}/{name}",
                         "" if body is None else json.dumps(body), {"Content-Type": "application/json", **login})

    # ---- Requests whose outcome the oracle must know

    def insist(self, request: Callable[[], object], refusals: Iterable[str] = MISSING) -> bool:
        """If it fails, all faults end, and it is repeated. @returns false if the answer is one of `refusals`"""
        deadline = 0.0
        while True:
            self.was_repeated = bool(deadline)
            try:
                request()
                return True
            except Refused as refused:
                if refused.code in refusals and not self.is_faulty:
                    return False
                if deadline and time.monotonic() > deadline:
                    raise Finding(f"refused with {refused.code}", f"without any fault: {refused}") from None
                if refused.code in ("overloaded", "timed_out") and not self.is_faulty:  # a seek waits for held positions
                    self.roll_back_transactions()
                # A move to or from the trash restarts leaders, perhaps before they have written their records back.
                # `heal` sees no partition in the trash.
                if self.has_replaced_zookeeper and not self.is_faulty and "`waybill cluster adopt`" in str(refused):
                    self.native().run("cluster", "adopt", "--yes")
            self.heal()
            deadline = deadline or time.monotonic() + RECOVERY_TIMEOUT / 2
            time.sleep(0.2)

    def command(self, *words: object, refusals: Iterable[str] = MISSING, timeout: int = 5) -> bool:
        return self.insist(lambda: self.native().call(*words, timeout=timeout), refusals)

    def doubts_settings(self) -> bool:
        """A restored cluster refuses some changes of a topic for longer than a run lasts."""
        return self.original.doubts_settings() if self.original else self.was_restored and ZOOKEEPER in self.cluster.processes

    def roll_back_transactions(self) -> None:
        with contextlib.suppress(Refused):
            for each in self.native().call("transaction", "list") if self.has_transactions else ():
                self.native().call("transaction", "rollback", each["receipt"])

    def require(self, *words: object) -> None:
        """For a command that needs no cluster."""
        try:
            self.native().call(*words)
        except Refused as refused:
            raise Finding(f"refused with {refused.code}", str(refused)) from None

    def dead_letters(self, topic: Topic, group: str) -> set[int]:
        found: set[int] = set()
        if self.is_waybill and not (group == QUEUE and (topic.kind == "stream" or topic.may_be_in_memory())):
            self.insist(lambda: found.update(http_api.dead_letters(self.address("http"), topic.name, group)), ["404"])
        topic.ever_dead |= found
        self.reached |= {(topic.name, group, each) for each in found}
        return found

    def note_dead_letters(self, topic: Topic) -> None:
        """Call it after the request whose effect depends on them, so that none is missed."""
        self.apply_settings()
        for group in topic.groups:
            self.dead_letters(topic, group)

    def note_trash(self) -> None:
        with contextlib.suppress(Refused):  # release 0.2.0 has none
            self.known_trash |= {each["item"] for each in self.native().call("trash", "list")}

    def declare(self, queue: Topic) -> None:
        queue.used_at = time.time()
        self.insist(lambda: self.over_amqp(queue, lambda connection: connection.declare(queue)), ())
        queue.may_be_missing = "expires" in self.oracle.settings(queue)

    # ---- What clients saw

    def meet(self, feature: str, *topics: str) -> None:
        for topic in topics:
            self.met.setdefault(topic, set()).add(feature)

    def apply_settings(self) -> None:
        self.oracle.apply_settings(time.time() + self.clock_error)

    def note_start_at_end(self, topic: Topic) -> None:
        """A Kafka group's first commit acknowledges the backlog, unless nobody has fetched it."""
        if topic.was_fetched:
            topic.unread.excuse(ACKED)

    def note_deliveries(self, reading: Reading, checks_order: bool = True) -> None:
        """The order is known only of a consumer that ran while no other did."""
        self.seen |= reading.numbers()
        reading.noted = len(reading.deliveries)
        self.reached |= {(reading.topic, reading.group, each) for each in reading.numbers()}
        self.oracle.topics[reading.topic].was_fetched |= is_kafka(reading.group)
        if self.is_waybill:
            self.oracle.topics[reading.topic].deliver(reading.group, reading.numbers())
            self.oracle.topics[reading.topic].check_order(reading.group, reading.deliveries * checks_order)

    def note_outcome(self, reading: Reading) -> None:
        topic = self.oracle.topics[reading.topic]
        if reading.deliveries:
            self.apply_settings()  # a discard may have come first, or a dead letter may have arrived during the step
        if reading.group in topic.groups:
            topic.settle(reading.group, reading.numbers(), reading.outcome, reading.answered)

    def poll_holders(self) -> None:
        if self.is_resolving:
            return
        if self.is_faulty:
            self.apply_settings()  # a subscription may have had no credit when the last messages came
        for holder, _ in list(self.holders):
            try:
                holder.poll()
            except Refused:
                self.release(holder, "disconnect")
        for reading in [holder.reading for holder, _ in self.holders]:  # a poll serves all holders of its connection
            news = dataclasses.replace(reading, deliveries=reading.deliveries[reading.noted:])
            reading.noted = len(reading.deliveries)
            self.note_deliveries(news, checks_order=False)
            self.meet("hold", *[reading.topic] * bool(news.deliveries))
            self.oracle.topics[reading.topic].hold(reading.group, news.numbers(), not self.is_faulty)

    def release(self, holder: Holder, outcome: str) -> None:
        if all(each is not holder for each, _ in self.holders):  # it has ended with another holder's exclusive queue
            return
        self.holders = [each for each in self.holders if each[0] is not holder]
        holder.reading.outcome = outcome
        with contextlib.suppress(Refused):
            holder.release()
        if isinstance(holder, amqp.Holder) and holder.connection is not self.owner:
            holder.connection.close()
        self.note_outcome(holder.reading)
        if outcome != "disconnect" and (group := self.oracle.topics[holder.reading.topic].groups.get(holder.reading.group)):
            group.has_requeued = True  # pika rejects what arrives while it closes
        self.check_owner()

    def check_owner(self) -> None:
        """Exclusive queues end with their connection."""
        if self.owner and not self.owner.is_alive():
            self.owner.close()
            self.owner = None
            for topic in [each for each in self.oracle.topics.values() if each.is_exclusive]:
                self.holders = [each for each in self.holders if each[0].reading.topic != topic.name]
                self.apply_settings()
                self.oracle.delete(topic.name)

    def stop_instance(self, topic: Topic) -> None:
        if instance := self.instances.pop(topic.name, None):
            instance.signal(signal.SIGTERM)
            instance.await_end(10)
            reading = Reading(topic.name, topic.broadcast, 0, "ack")
            native.read_messages("\n".join(line for line in instance.log.read_text().splitlines() if '"body":' in line), reading)
            self.note_deliveries(reading, checks_order=False)
            self.note_outcome(reading)

    def stop_clients(self, topic: Topic, group: str = "") -> None:
        for holder, _ in list(self.holders):
            if holder.reading.topic == topic.name and group in ("", holder.reading.group):
                self.release(holder, "requeue")
        if not group:
            self.stop_instance(topic)

    # ---- Faults

    def disturb(self, *lost: str) -> None:
        """Call it before a fault. The nodes `lost` will lose their clients."""
        self.is_faulty = self.was_disturbed = True
        self.oracle.disturb()
        addresses = {address for name in lost for address in self.cluster.nodes[name].listeners.values()}
        for holder, address in list(self.holders):
            if address in addresses:
                self.release(holder, "disconnect")

    def check_processes(self) -> None:
        for each in self.cluster.processes.values() if self.is_waybill else []:
            if each.wanted and not each.is_running():
                raise Finding("crashed", f"{each.name} ended with {each.process.returncode}: {each.log.read_text()[-1500:]}")

    def lacking(self) -> list[str]:
        """@returns what the cluster does not serve, or not with all replicas"""
        if ZOOKEEPER in self.cluster.processes:
            for name, address in self.cluster.addresses("http").items():
                if "\nwaybill_coordinator_connected 1\n" not in ask_http(address, "/metrics")[1]:
                    return [f"node {name} has no session"]
        partitions = self.native().call("partition", "list")
        listed = {each["topic"] for each in partitions}
        return [f"{each['topic']}/{each['partition']} is {each['state']}, in sync: {each['in_sync']}; {each['detail']}"
                for each in partitions if each["state"] != "leading" or len(each["in_sync"]) < len(each["replicas"])] + [
                f"{name} is missing" for name, topic in self.oracle.topics.items()
                if name not in listed | self.deleted and not (topic.may_be_missing or topic.is_exclusive or self.is_wrecked)]

    def heal(self) -> None:
        """Ends all faults, and does what the manual asks of an operator until everything is served."""
        if not self.is_faulty:
            return
        self.check_processes()
        self.cluster.start()
        for name in self.cluster.nodes:
            self.cluster.heal(name)
            self.cluster.limit_disk(name, 0)
            self.cluster.shift_clock(name, 0)
        started = adopted = time.monotonic()
        while True:
            self.check_processes()
            try:
                while self.repairs and not self.lacking():
                    self.repairs[0]()
                    self.repairs.pop(0)
                if not (lacking := self.lacking()) and not self.repairs:
                    break
            except (Refused, OSError) as error:
                lacking = [str(error)]
            if time.monotonic() > started + RECOVERY_TIMEOUT:
                raise Finding("unavailable", f"{RECOVERY_TIMEOUT} s after the last fault: {'; '.join(lacking)}")
            if time.monotonic() > adopted + 3 and ZOOKEEPER in self.cluster.processes:
                self.native().run("cluster", "adopt", "--yes")
                adopted = time.monotonic()
            time.sleep(0.2)
        self.oracle.disturb()
        self.check_owner()
        self.poll_holders()
        self.apply_settings()
        self.is_faulty, self.clock_error = False, 0

    def close(self) -> None:
        for holder, _ in self.holders:
            if isinstance(holder, amqp.Holder):
                holder.connection.close()
        if self.owner:
            self.owner.close()
        for instance in self.instances.values():
            instance.kill_if_alive()
