"""Steps of transactions. Each acknowledges messages of a topic, and publishes to that topic and to a ledger.

If a client does not learn the outcome, the ledger tells it. The oracle then holds all other parts to that outcome, so a
torn transaction is found as `lost`, `repeated` or `uncommitted`.
"""
import contextlib
import dataclasses
import time
from collections.abc import Callable

from clients import Batch, Reading, Refused, number_of, transactions
from oracle import CONFIRMED, QUEUE, ROLLED_BACK, UNDECIDED, Group, Message, Topic
from steps import NODE, Choice, Hint, step
from steps.consuming import CONSUMER_GROUP, protocol_for
from steps.declaring import set_group
from steps.publishing import LARGE, VIA
from world import World

LEDGER, LEDGER_GROUP = "ledger", "auditors"
RUNNER_TIMEOUT = 16  # seconds for which a node may go on with a transaction that its client has given up


@dataclasses.dataclass
class Transaction:
    world: World
    via: str
    inputs: Reading
    group: Group | None
    outputs: list[Batch]  # the ledger's is the last

    def end(self, commit: Callable[[], None]) -> bool:
        """@returns whether it is committed"""
        is_committed = self.outcome_of(commit)
        for batch in self.outputs:
            for message in batch.messages:
                message.state = CONFIRMED if is_committed else ROLLED_BACK
        topic = self.world.oracle.topics.get(self.inputs.topic)
        if topic and self.group and topic.groups.get(self.inputs.group) is self.group:
            if not self.inputs.noted:
                self.world.note_deliveries(self.inputs, checks_order=False)
            self.inputs.outcome, self.inputs.answered = "ack" if is_committed else "requeue", is_committed
            self.world.note_outcome(self.inputs)
        return is_committed

    def outcome_of(self, commit: Callable[[], None]) -> bool:
        try:
            commit()
            return True
        except transactions.RolledBack:
            return False
        except Refused:
            failed_at = time.monotonic()
        self.world.is_resolving = True
        self.world.heal()
        if self.via in ("http", "native"):
            time.sleep(max(0, failed_at + RUNNER_TIMEOUT - time.monotonic()))
        await_outcomes(self.world)
        entries: list[dict[str, str]] = []
        self.world.insist(lambda: entries.extend(self.world.native().call("export", LEDGER)), ())
        self.world.is_resolving = False
        return self.outputs[-1].messages[0].number in {number_of(each["body"]) for each in entries if "body" in each}


def await_outcomes(world: World) -> None:
    """Rolls back what is undecided, and waits until the ledger knows every outcome."""
    def check() -> None:
        world.roll_back_transactions()
        if undecided := world.native().call("transaction", "list") + world.native().call("transaction", "list", LEDGER):
            raise Refused("undecided", undecided)
    world.insist(check, ())


def ledger_of(world: World) -> Topic:
    if LEDGER not in world.oracle.topics:
        world.command("topic", "create", LEDGER, "--if-not-exists", "--partitions=2", refusals=())
        world.command("group", "set", LEDGER, LEDGER_GROUP, refusals=())
        world.oracle.topics[LEDGER] = Topic(LEDGER, 2, groups={LEDGER_GROUP: Group()})
    return world.oracle.topics[LEDGER]


def new_outputs(world: World, topic: Topic, count: int, tag: str = "", size: int = 8) -> Batch:
    messages = [Message(next(world.counter), time.time(), size=size, tag=tag, state=UNDECIDED, in_turn=False)
                for _ in range(count)]
    for message in messages:
        topic.add(message)
    return Batch(topic.name, messages, "", tag, 0, 0, 0, prepare=False, defaults=False)


@step("transactions", weight=6, after="publish", group=CONSUMER_GROUP, via=VIA, node=NODE, inputs=Choice(0, 1, 3, 100),
      outputs=Choice(0, 1, 3), tag=Hint("", filters=["red", "blue"]), large=Hint(False, large=[True]),
      stays_open=Choice(False, False, True))
def transact(world: World, topic: Topic, group: str = "billing", via: str = "http", node: int = 0, inputs: int = 1,
             outputs: int = 1, tag: str = "", large: bool = False, stays_open: bool = False) -> bool:
    """Only Kafka's protocol can leave it open. A protocol that cannot read the group only publishes."""
    ledger = ledger_of(world)
    via = "kafka" if stays_open else via
    if via == "kafka":
        end_transaction(world)
    if protocol_for(topic, group, via) != via or (topic.kind, group) == ("stream", QUEUE) or (
            group not in topic.groups and not set_group(world, topic, group)):
        inputs = 0
    via = "http" if via == "native" and not inputs else via
    reading = Reading(topic.name, group, inputs, "requeue")
    batches = [new_outputs(world, topic, outputs * (via != "native"), tag, LARGE if large else 8), new_outputs(world, ledger, 1)]
    transaction = Transaction(world, via, reading, topic.groups.get(group), batches)
    world.has_transactions = True
    if via == "kafka":
        return begin_with_kafka(transaction, topic, node) and (stays_open or end_transaction(world))

    def commit() -> None:
        if via == "native":
            transactions.commit_over_rpc(world.native(node), reading, batches[-1])
        elif via == "http":
            transactions.commit_over_http(world.address("http", node), reading, batches)
        else:
            with contextlib.closing(world.connect(node)) as connection:
                transactions.commit_over_amqp(connection, reading, batches, topic.name if topic.kind else "")
    return transaction.end(commit)


def begin_with_kafka(transaction: Transaction, topic: Topic, node: int) -> bool:
    """If that fails, its messages are never committed, and stay undecided for the oracle."""
    world = transaction.world
    with contextlib.suppress(Refused):
        client = transactions.KafkaTransaction(world.address("kafka", node), transaction.inputs, transaction.outputs,
                                               topic.partitions)
        world.open_transaction = lambda commits: transaction.end(lambda: client.end(commits))
    world.note_deliveries(transaction.inputs)
    world.note_outcome(transaction.inputs)
    return world.open_transaction is not None


@step("transactions", weight=2, after="transact", assists=True, commits=Choice(True, True, False))
def end_transaction(world: World, commits: bool = True) -> bool:
    end, world.open_transaction = world.open_transaction, None
    return end is not None and end(commits)
