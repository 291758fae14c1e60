"""Kafka's administrative requests, with kafka-python's codec. Debian's clients lack IncrementalAlterConfigs."""
import socket
from collections.abc import Mapping
from typing import Any

from kafka.protocol import admin, api, parser, types  # type: ignore[import]

from clients import TIMEOUT, Refused

TOPIC = 2  # the type of a resource
SET, DELETE = 0, 1
EXISTS = 36
MISSING = ("kafka 3",)
INVALID = ("kafka 37", "kafka 40", "kafka 42", "kafka 44")  # partitions, config, request, and a policy's violation
TEXT = types.String("utf-8")


class IncrementalAlterConfigs(api.Request):
    API_KEY, API_VERSION = 44, 0
    RESPONSE_TYPE = admin.AlterConfigsResponse[0]
    SCHEMA = types.Schema(
        ("resources", types.Array(("type", types.Int8), ("name", TEXT),
                                  ("configs", types.Array(("name", TEXT), ("operation", types.Int8), ("value", TEXT))))),
        ("validate_only", types.Boolean))


def ask(addresses: str, request: Any) -> Any:
    host, port = addresses.split(",")[0].split(":")
    protocol = parser.KafkaProtocol("model")
    protocol.send_request(request)
    try:
        with socket.create_connection((host, int(port)), TIMEOUT + 2) as connection:
            connection.sendall(protocol.send_bytes())
            while received := connection.recv(65536):
                for _, response in protocol.receive_bytes(received):
                    return response
    except OSError as error:
        raise Refused("unreachable", error) from None
    raise Refused("unreachable", "the connection was closed")


def check(code: int, detail: object) -> None:
    if code:
        raise Refused(f"kafka {code}", detail)


def create(addresses: str, topic: str, partitions: int) -> None:
    request = admin.CreateTopicsRequest[2]([(topic, partitions, 1, [], [])], TIMEOUT * 1000, False)
    _, code, detail = ask(addresses, request).topic_errors[0]
    check(code * (code != EXISTS), detail)


def delete(addresses: str, topic: str) -> None:
    check(ask(addresses, admin.DeleteTopicsRequest[1]([topic], TIMEOUT * 1000)).topic_error_codes[0][1], topic)


def grow(addresses: str, topic: str, partitions: int) -> None:
    check(*ask(addresses, admin.CreatePartitionsRequest[0]([(topic, (partitions, None))], TIMEOUT * 1000, False))
          .topic_errors[0][1:])


def describe(addresses: str, topic: str) -> dict[str, str]:
    code, detail, _, _, entries = ask(addresses, admin.DescribeConfigsRequest[1]([(TOPIC, topic, None)], False)).resources[0]
    check(code, detail)
    return {name: value for name, value, *_ in entries}


def replace(addresses: str, topic: str, configs: Mapping[str, str]) -> None:
    """Those that it does not name are reset."""
    check(*ask(addresses, admin.AlterConfigsRequest[0]([(TOPIC, topic, list(configs.items()))], False)).resources[0][:2])


def change(addresses: str, topic: str, configs: Mapping[str, str | None]) -> None:
    """None asks for the default."""
    changes = [(name, DELETE if value is None else SET, value) for name, value in configs.items()]
    check(*ask(addresses, IncrementalAlterConfigs([(TOPIC, topic, changes)], False)).resources[0][:2])
