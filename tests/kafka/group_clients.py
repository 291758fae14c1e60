"""Members and administrators for the tests of Kafka's groups."""
import contextlib
from collections.abc import Iterator
from typing import Any

from confluent_kafka import TopicPartition  # type: ignore[import]
from confluent_kafka.admin import AdminClient  # type: ignore[import]

from support.checks import TIMEOUT, until
from support.kafka_brokers import Options, consumer, produce, try_commit


class Member:
    """A consumer that remembers what has happened to it."""

    def __init__(self, address: str, group: str, topic: str, options: Options | None = None) -> None:
        self.client = consumer(address, group, {"log_level": 0, "reconnect.backoff.max.ms": 500, **(options or {})})
        self.topic = topic
        self.revoked: list[int] = []
        self.read: list[tuple[int, int]] = []  # partition and offset
        self.errors: list[Any] = []
        self.assignments: list[int] = []  # the number of partitions in each
        self.client.subscribe([topic], on_assign=lambda _, parts: self.assignments.append(len(parts)),
                              on_revoke=lambda _, parts: self.revoked.extend(each.partition for each in parts))

    def __enter__(self) -> "Member":
        return self

    def __exit__(self, *_: object) -> None:
        self.client.close()

    def poll(self) -> "Member":
        while (event := self.client.poll(0.02)) is not None:
            if event.error():
                self.errors.append(event.error())
            else:
                self.read.append((event.partition(), event.offset()))
        return self

    def partitions(self) -> list[int]:
        return sorted(each.partition for each in self.poll().client.assignment())

    def commit(self, offset: int) -> None:
        """In all its partitions. It repeats a commit that fails."""
        until("a commit succeeds", lambda: try_commit(self.client, self.topic, self.partitions(), offset))


def await_shares(partitions: int, *members: Member) -> None:
    def are_shared() -> bool:
        shares = [each.partitions() for each in members]
        return all(shares) and sorted(sum(shares, [])) == list(range(partitions))
    until("the members share the partitions", are_shared, details=lambda: [each.errors for each in members])


@contextlib.contextmanager
def outsider(address: str, group: str) -> Iterator[Any]:
    """A consumer that does not join."""
    with contextlib.closing(consumer(address, group, {"log_level": 0})) as client:
        yield client


def committed(address: str, group: str, topic: str, partitions: int = 1) -> list[int]:
    with outsider(address, group) as client:
        return [each.offset for each in client.committed([TopicPartition(topic, n) for n in range(partitions)], TIMEOUT)]


def fill(address: str, topic: str, partitions: int = 1) -> None:
    """Ten records for each partition."""
    produce(address, topic, [{"value": str(n), "partition": each} for each in range(partitions) for n in range(10)])


def listed_groups(address: str, options: Options | None = None) -> dict[str, Any]:
    admin = AdminClient({"bootstrap.servers": address, **(options or {})})
    return {each.id: each for each in admin.list_groups(timeout=TIMEOUT)}
