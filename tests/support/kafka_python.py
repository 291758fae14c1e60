"""Works around a fault of kafka-python 2.0.2, for tests in which it loses connections."""
import contextlib
from typing import Any

from kafka.client_async import KafkaClient  # type: ignore[import]


def ignore_closed_connections() -> None:
    """Otherwise `poll` raises ValueError if a connection closes between the queueing and the sending of a request."""
    register = KafkaClient._register_send_sockets

    def register_open(client: Any) -> None:
        while client._sending:  # each attempt removes the connection that it fails on
            with contextlib.suppress(ValueError):
                register(client)
    KafkaClient._register_send_sockets = register_open
