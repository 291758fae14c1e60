"""A publisher and a consumer for AMQP, HTTP and Kafka's protocol.
Each runs in a thread, and turns to the next node after an error."""
import contextlib
import http.client
import itertools
import json
import pathlib
import threading
from typing import Any, Callable

import confluent_kafka  # type: ignore[import]
import pika  # type: ignore[import]

from release_samples import channel_to
from support import kafka_brokers
from support.checks import must, until
from support.programs import CommandLine

QUEUE, EXCHANGE, TOPIC, KAFKA_TOPIC = "amqp-jobs", "amqp-work", "http-jobs", "kafka-jobs"
PAUSE = 0.02  # seconds between two messages, and before the next node is tried


class Client:
    """Calls `session(client, address)` with one node after the other, until `end`."""

    def __init__(self, addresses: list[str], session: Callable[["Client", str], None]) -> None:
        self.bodies: list[str] = []  # confirmed, or received
        self.last_error = ""
        self.is_ending = threading.Event()
        self.thread = threading.Thread(target=self.run, args=(addresses, session), daemon=True)
        self.thread.start()

    def run(self, addresses: list[str], session: Callable[["Client", str], None]) -> None:
        for address in itertools.cycle(addresses):
            if self.is_ending.wait(PAUSE):
                return
            try:
                session(self, address)
            except (OSError, http.client.HTTPException, pika.exceptions.AMQPError) as error:
                self.last_error = f"{session.__name__} at {address}: {error!r}"

    def confirmed(self) -> int:
        must("a client goes on", self.thread.is_alive())
        return len(self.bodies)

    def end(self) -> None:
        self.is_ending.set()
        self.thread.join()


def publish_amqp(client: Client, address: str) -> None:
    with channel_to(address) as channel:
        while not client.is_ending.wait(PAUSE):
            body = f"amqp {len(client.bodies)}"
            channel.basic_publish(EXCHANGE, "job", body, mandatory=True)
            client.bodies.append(body)


def consume_amqp(client: Client, address: str) -> None:
    with channel_to(address) as channel:
        for method, _, body in channel.consume(QUEUE, inactivity_timeout=0.1):
            if client.is_ending.is_set():
                return
            if method:
                client.bodies.append(body.decode())
                channel.basic_ack(method.delivery_tag)


def post(address: str, path: str, body: str = "", key: str = "") -> Any:
    with contextlib.closing(http.client.HTTPConnection(address, timeout=60)) as connection:
        connection.request("POST", f"/v1/topics/{TOPIC}/{path}", body, {"Idempotency-Key": key} if key else {})
        answer = connection.getresponse()
        if answer.status != 200:
            raise http.client.HTTPException(answer.read())
        return json.load(answer)


def consume_http(client: Client, address: str) -> None:
    """Release 0.1.0 knows `max` only as `most`."""
    messages = post(address, "groups/workers/take?most=100&wait=200ms")["messages"]
    client.bodies += [each["body"] for each in messages]
    if messages:
        post(address, "groups/workers/ack", "\n".join(each["lease"] for each in messages))


def publish_kafka(client: Client, address: str) -> None:
    """The library retries by itself, so every record must be confirmed in the end."""
    def report(error: Any, record: Any) -> None:
        if error:
            raise confluent_kafka.KafkaException(error)
        client.bodies.append(record.value().decode())

    producer = confluent_kafka.Producer({"bootstrap.servers": address, "enable.idempotence": True, "log_level": 0})
    while not client.is_ending.wait(PAUSE):
        producer.produce(KAFKA_TOPIC, f"kafka {len(client.bodies)}", on_delivery=report)
        producer.flush()


def consume_kafka(client: Client, address: str) -> None:
    options = {"enable.auto.commit": True, "auto.commit.interval.ms": 200, "session.timeout.ms": 10_000, "log_level": 0}
    with contextlib.closing(kafka_brokers.consumer(address, "kafka-workers", options)) as member:
        member.subscribe([KAFKA_TOPIC])
        while not client.is_ending.is_set():
            for each in member.consume(100, 0.1):
                if each.error():
                    client.last_error = f"consume_kafka: {each.error()}"
                else:
                    client.bodies.append(each.value().decode())


class Traffic:
    def __init__(self, cli: CommandLine, amqp: list[str], consoles: list[str], stack: contextlib.ExitStack) -> None:
        self.cli = cli
        self.receipts: list[str] = []
        self.kafka_consumer: Client | None = None
        self.cli.call("topic", "create", TOPIC, "--partitions", "3")
        self.cli.call("group", "set", TOPIC, "workers", "--lease", "3s", "--attempts", "1000")
        with channel_to(amqp[0]) as channel:
            channel.exchange_declare(EXCHANGE, "direct", durable=True)
            channel.queue_declare(QUEUE, durable=True)
            channel.queue_bind(QUEUE, EXCHANGE, "job")
        self.publishers = [Client(amqp, publish_amqp), Client(consoles, self.publish_http)]
        self.consumers = [Client(amqp[::-1], consume_amqp), Client(consoles[::-1], consume_http)]
        self.clients = self.publishers + self.consumers
        for each in self.clients:
            stack.callback(each.is_ending.set)

    def add_kafka(self, brokers: str, stack: contextlib.ExitStack) -> None:
        kafka_brokers.create_topic(brokers, KAFKA_TOPIC, 3)
        publisher, self.kafka_consumer = Client([brokers], publish_kafka), Client([brokers], consume_kafka)
        self.publishers.append(publisher)
        self.consumers.append(self.kafka_consumer)
        for each in (publisher, self.kafka_consumer):
            self.clients.append(each)
            stack.callback(each.is_ending.set)

    def kafka_group_has_committed(self) -> bool:
        """librdkafka may retry a commit after a later one, which reopens the records in between."""
        groups = [group for (topic, _), each in self.cli.audit()[1].items() if topic == KAFKA_TOPIC for group in each["groups"]]
        return len(groups) == 3 and all(each["arrived"] + each["reopened"] == each["acked"] for each in groups)

    def publish_http(self, client: Client, address: str) -> None:
        body = f"http {len(client.bodies)}"
        self.receipts += post(address, "messages", body, key=f"request-{len(client.bodies)}")["receipts"]
        client.bodies.append(body)

    def end(self, work: pathlib.Path) -> int:
        """Every confirmed message has arrived, and every receipt is proved. @returns how many were confirmed"""
        for publisher, consumer in zip(self.publishers, self.consumers):
            publisher.end()
            until("every confirmed message is consumed", lambda: set(publisher.bodies) <= set(consumer.bodies))
            if consumer is self.kafka_consumer:
                until("Kafka's group has committed it", self.kafka_group_has_committed)
            consumer.end()
        receipts = work / "http.receipts"
        receipts.write_text("".join(f"{each}\n" for each in self.receipts))
        self.cli.call("verify", "--file", receipts, "--quiet")
        stored = self.cli.objects("audit", TOPIC, "--deep")[-1]["confirmed"]
        # The last request may be stored although its answer was lost.
        must("no repeated request is stored twice", stored - len(self.receipts) in (0, 1), (stored, len(self.receipts)))
        return sum(len(each.bodies) for each in self.publishers)
