#!/usr/bin/python3
"""Kafka's clients log in by PLAIN and SCRAM, with and without TLS, and are held to their grants."""
import contextlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import kafka  # type: ignore[import]
from confluent_kafka import KafkaError, Producer, TopicPartition  # type: ignore[import]
from confluent_kafka.admin import AdminClient  # type: ignore[import]

from support.checks import TIMEOUT, must, until
from support.cluster import work_folder
from support.kafka_brokers import Options, consumer, create_topic, kafka_node, next_event, produce, refusal, run_cases, take
from support.programs import Node, parse_bin, run

PLAIN, SHA_256, SHA_512 = MECHANISMS = ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")
PASSWORD = "correct horse battery"


def login(mechanism: str, user: str, secret: str) -> Options:
    return {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": mechanism, "sasl.username": user, "sasl.password": secret}


def add_user(node: Node, name: str, *grants: str) -> str:
    """@returns its token"""
    return str(node.waybill.objects("user", "add", name, "--token", *grants)[0]["token"])


def add_token(node: Node, user: str, name: str, *flags: str) -> str:
    return str(node.waybill.objects("user", "token", user, "--name", name, *flags)[0]["token"])


def login_error(node: Node, options: Options) -> str:
    errors: list[Any] = []
    client = Producer({"bootstrap.servers": node.kafka, "error_cb": errors.append, "log_level": 0,
                       "reconnect.backoff.ms": 10_000, **options})
    until("the login fails", lambda: client.poll(0.1) and errors)
    must("it is an authentication error", errors[0].code() == KafkaError._AUTHENTICATION, errors)
    return str(errors[0].str().split("authentication error: ")[1].split(" (after")[0])


def every_token_fits_every_mechanism_after_a_restart(node: Node, ca: Path) -> None:
    first, second = add_user(node, "shop", "--publish", "orders"), add_token(node, "shop", "second")
    node.kill()
    node.start()
    tls = {"security.protocol": "SASL_SSL", "ssl.ca.location": str(ca)}
    for mechanism in reversed(MECHANISMS):  # a login by PLAIN would add missing verifiers
        produce(node.kafka, "orders", ["plain text"], login(mechanism, "shop", first))
        produce(node.kafka, "orders", ["TLS"], login(mechanism, "shop", second) | tls)
        with contextlib.closing(kafka.KafkaProducer(
                bootstrap_servers=node.kafka, security_protocol="SASL_SSL", ssl_cafile=ca, sasl_mechanism=mechanism,
                sasl_plain_username="shop", sasl_plain_password=first)) as producer:
            producer.send("orders", b"after tokens in bare frames").get(TIMEOUT)


def refusals_do_not_tell_which_users_exist(node: Node) -> None:
    token = add_user(node, "till", "--publish", "orders")
    node.waybill.call("user", "add", "anna", "--publish", "orders", "--password", lines=[PASSWORD])
    produce(node.kafka, "orders", ["by password"], login(PLAIN, "anna", PASSWORD))
    revoked, remote = add_token(node, "till", "old"), add_token(node, "till", "remote", "--from", "10.0.0.0/8")
    node.waybill.call("user", "revoke", "till", "old")
    attempts = [(SHA_256, "till", token[:-1]), (SHA_256, "nobody", token), (SHA_512, "anna", token), (SHA_512, "anna", PASSWORD),
                (SHA_512, "till", revoked), (SHA_256, "till", remote), (PLAIN, "till", token[:-1]), (PLAIN, "nobody", PASSWORD)]
    with ThreadPoolExecutor(len(attempts)) as pool:
        errors = list(pool.map(lambda each: login_error(node, login(*each)), attempts))
    must("all are wrong", all("user or secret is wrong" in each for each in errors), errors)
    must("wrong proofs get the same advice", len(set(errors[:5])) == 1 and "SCRAM takes a token" in errors[0], errors)
    until("the access log has the reason",
          lambda: "fits no token of till" in node.waybill.try_call("export", "waybill.access")[1])


def repeated_wrong_proofs_are_slowed_down(node: Node) -> None:
    wrong = login(SHA_256, "typo", "wrong")
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda _: login_error(node, wrong), range(4)))
    errors: list[Any] = []
    client = Producer({"bootstrap.servers": node.kafka, "error_cb": errors.append, "log_level": 0,
                       "reconnect.backoff.max.ms": 100, **wrong})
    until("a further login is closed without a verdict", lambda: client.poll(0.1) and any(
        each.code() == KafkaError._TRANSPORT and "AUTH_REQ" in each.str() for each in errors))


def grants_hold(node: Node) -> None:
    create_topic(node.kafka, "hidden")
    billing = login(SHA_512, "billing", add_user(node, "billing", "--consume", "orders/billing"))
    with contextlib.closing(consumer(node.kafka, "billing", billing)) as reader:
        must("only its topic is listed", list(reader.list_topics(timeout=TIMEOUT).topics) == ["orders"])
        reader.subscribe(["orders"])
        reader.commit(take(reader, 1)[0], asynchronous=False)
    with contextlib.closing(consumer(node.kafka, "other", billing)) as reader:
        reader.subscribe(["orders"])
        error = next_event(reader).error()
        must("it cannot join another group", error and error.code() == KafkaError.GROUP_AUTHORIZATION_FAILED, error)
    errors: list[Any] = []
    producer = Producer({"bootstrap.servers": node.kafka, **billing})
    producer.produce("orders", "x", on_delivery=lambda error, _: errors.append(error))
    producer.flush(TIMEOUT)
    admin = AdminClient({"bootstrap.servers": node.kafka, **billing})
    errors.append(refusal(admin.delete_topics(["orders"])["orders"].result))
    writer = login(PLAIN, "writer", add_user(node, "writer", "--publish", "orders"))
    with contextlib.closing(consumer(node.kafka, "billing", writer)) as reader:
        reader.assign([TopicPartition("orders", 0, 0)])
        errors.append(next_event(reader).error())
    must("a consumer can neither produce nor delete, and a producer cannot fetch",
         [each and each.code() for each in errors] == 3 * [KafkaError.TOPIC_AUTHORIZATION_FAILED], errors)


def main() -> None:
    binaries = parse_bin(__doc__)
    with work_folder() as work:
        run(binaries / "waybill" / "waybill", "certs", "new", work / "certs", "waybill-1=127.0.0.1,localhost")
        with kafka_node(binaries, f"--tls.directory={work}/certs/waybill-1") as node:
            create_topic(node.kafka, "orders")
            every_token_fits_every_mechanism_after_a_restart(node, work / "certs" / "waybill-1" / "ca.crt")
            run_cases(node, refusals_do_not_tell_which_users_exist, repeated_wrong_proofs_are_slowed_down, grants_hold)


if __name__ == "__main__":
    main()
