"""Transactions over the four protocols. A commit returns only if it is confirmed."""
import contextlib
import json
import uuid

import confluent_kafka  # type: ignore[import]
import pika  # type: ignore[import]

from clients import TIMEOUT, Batch, Reading, Refused, amqp, http_api, kafka_api, native


class RolledBack(Refused):
    """The broker has said so. After any other failure the outcome is unknown."""


def commit_over_http(address: str, inputs: Reading, outputs: list[Batch]) -> None:
    holder = http_api.Holder(address, inputs) if inputs.count else None
    acks = [{"topic": inputs.topic, "group": inputs.group, "leases": holder.leases}] if holder and holder.leases else []
    messages = [{"topic": batch.topic, "key": str(each.number), "headers": batch.headers(), "body": batch.body(each)}
                for batch in outputs for each in batch.messages]
    headers = {"Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
    try:
        answer = http_api.request(address, "POST", "/v1/transactions", json.dumps({"messages": messages, "acks": acks}), headers)
        if answer["outcome"] != "committed":
            raise Refused("unknown", answer)
    except Refused as refused:
        if holder:  # a queue's lease would outlast the run
            with contextlib.suppress(Refused):
                holder.release()
        raise RolledBack("http", refused) if '"outcome":"rolled-back"' in str(refused) else refused


def commit_over_amqp(connection: amqp.Connection, inputs: Reading, outputs: list[Batch], queue: str) -> None:
    holder = amqp.Holder(connection, inputs, subscribes=False, is_stream=False)
    try:
        with amqp.guarded():
            holder.channel.tx_select()
            if holder.last_tag:
                holder.channel.basic_ack(holder.last_tag, multiple=True)
            for batch in outputs:
                for each in batch.messages:
                    holder.channel.basic_publish(amqp.EXCHANGE if batch.topic == queue else "waybill.topics", batch.topic,
                                                 batch.body(each), pika.BasicProperties(headers=batch.headers()))
            holder.channel.tx_commit()
    except Refused as refused:
        raise RolledBack("amqp", refused) if "was rolled back" in str(refused) else refused


def commit_over_rpc(client: native.Client, inputs: Reading, output: Batch) -> None:
    """The command line has one input and one output."""
    noted = client.work / "noted"
    noted.write_text("")
    work = f"test ! -s noted && head -c 12 | cut -d ' ' -f 1 > noted && echo {output.messages[0].number}"
    done = client.run("consume", inputs.topic, "--group", inputs.group, "--max=1", "--idle-exit=150ms", "--exec", work,
                      "--output-to", output.topic)
    for number in noted.read_text().split():
        inputs.receive(number, False)
    if '"published":1' not in done.stderr:
        raise (RolledBack if '"unknown":0' in done.stderr or not inputs.deliveries else Refused)("native", done.stderr)


class KafkaTransaction:
    """It can stay open over several steps."""

    def __init__(self, address: str, inputs: Reading, outputs: list[Batch], partitions: int) -> None:
        options = {"bootstrap.servers": address, **kafka_api.QUIET}
        offsets = kafka_api.consume(address, inputs, partitions) if inputs.count else {}
        self.producer = confluent_kafka.Producer({"transactional.id": "worker", "transaction.timeout.ms": 600_000, **options})
        with kafka_api.guarded():
            for batch in outputs:
                self.producer.list_topics(batch.topic, timeout=TIMEOUT)
            self.producer.init_transactions(TIMEOUT)
            self.producer.begin_transaction()
            for batch in outputs:
                for each in batch.messages:
                    self.producer.produce(batch.topic, batch.body(each), str(each.number), headers=batch.headers())
            self.producer.flush(TIMEOUT)
            if offsets:
                with contextlib.closing(confluent_kafka.Consumer({"group.id": inputs.group, **options})) as reader:
                    self.producer.send_offsets_to_transaction(
                        [confluent_kafka.TopicPartition(inputs.topic, *each) for each in offsets.items()],
                        reader.consumer_group_metadata(), TIMEOUT)

    def end(self, commits: bool) -> None:
        try:
            with kafka_api.guarded():
                (self.producer.commit_transaction if commits else self.producer.abort_transaction)(TIMEOUT)
        finally:
            del self.producer  # it would go on retrying
        if not commits:
            raise RolledBack("kafka", "aborted")
