#!/usr/bin/env python3
"""A producer and a consumer of one topic, over HTTP, that go on through whatever happens to the nodes.

Every other request has an Idempotency-Key, and is repeated at the next node until it is confirmed. The others are sent once.
When the standard input ends, the producer has one more request confirmed, and the consumer goes on until it has all.
"""
import argparse
import contextlib
import http.client
import itertools
import json
import ssl
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from client_record import Record

PAUSE = 0.3  # seconds before the next node is tried
TIMEOUT = 12  # seconds; a node waits 10 s for a leader
MESSAGES_AT_ONCE = 5


class Clients:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.record = Record(options.record)
        self.topic = f"/v1/topics/{options.topic}"
        self.login = {"Authorization": f"Bearer {options.secret_file.read_text().strip()}"} if options.secret_file else {}
        self.request = 0  # the number of the next one to be sent
        self.is_ending = threading.Event()
        self.is_produced = threading.Event()

    def connect(self, server: str) -> http.client.HTTPConnection:
        if self.options.ca:
            return http.client.HTTPSConnection(server, timeout=TIMEOUT,
                                               context=ssl.create_default_context(cafile=self.options.ca))
        return http.client.HTTPConnection(server, timeout=TIMEOUT)

    def post(self, connection: http.client.HTTPConnection, path: str, lines: list[str], key: str = "") -> tuple[int, Any]:
        connection.request("POST", self.topic + path, "\n".join(lines), self.login | ({"Idempotency-Key": key} if key else {}))
        answer = connection.getresponse()
        return answer.status, json.loads(answer.read())

    def on_any_node(self, work: Callable[[http.client.HTTPConnection], str], servers: list[str]) -> None:
        """Until `work` has ended with no trouble to tell."""
        for server in itertools.cycle(servers):
            try:
                with contextlib.closing(self.connect(server)) as connection:
                    trouble = work(connection)
            except (OSError, http.client.HTTPException, json.JSONDecodeError) as error:
                trouble = repr(error)
            if not trouble:
                return
            print(f"{time.monotonic():.1f} {work.__name__} at {server}: {trouble}", file=sys.stderr, flush=True)
            time.sleep(PAUSE)

    def produce(self, connection: http.client.HTTPConnection) -> str:
        """A message is confirmed if it has a receipt, also in an answer that refuses the others."""
        while True:
            is_last, number = self.is_ending.is_set(), self.request
            bodies = [str(number * MESSAGES_AT_ONCE + at) for at in range(MESSAGES_AT_ONCE)]
            key = f"request-{number}" if number % 2 else ""
            if not key:
                self.request += 1
            for body in bodies:
                self.record.note("sent", body)
            messages = json.dumps([{"key": body, "body": body} for body in bodies])  # keys spread them over the partitions
            status, answer = self.post(connection, "/messages?as=json", [messages], key)
            for body, receipt in zip(bodies, answer.get("receipts", [])):
                if receipt:
                    self.record.note("confirmed", body)
            if status != 200:
                return f"{status} {answer.get('detail')}"
            self.request = number + 1
            if is_last:
                self.is_produced.set()
                return ""
            time.sleep(MESSAGES_AT_ONCE / self.options.rate)

    def consume(self, connection: http.client.HTTPConnection) -> str:
        group = f"/groups/{self.options.group}"
        while not (self.is_produced.is_set() and self.record.has_consumed_all()):
            status, answer = self.post(connection, f"{group}/take?most=100&wait=1s&lease=5s", [])
            if status == 200 and answer["messages"]:
                for message in answer["messages"]:
                    self.record.note("consumed", message["body"])
                status, answer = self.post(connection, f"{group}/ack", [each["lease"] for each in answer["messages"]])
            if status != 200:
                return f"{status} {answer.get('detail')}"
        return ""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--servers", required=True, help="HOST:PORT of each node, with commas between")
    parser.add_argument("--topic", required=True)
    parser.add_argument("--group", required=True)
    parser.add_argument("--record", type=Path, required=True, help="gets a line for each thing that happens to a message")
    parser.add_argument("--rate", type=float, default=25, help="messages a second at the most (%(default)s)")
    parser.add_argument("--ca", help="speak TLS, and trust this certificate")
    parser.add_argument("--secret-file", type=Path, help="a user's token")
    options = parser.parse_args()
    clients, servers = Clients(options), options.servers.split(",")
    threads = [threading.Thread(target=clients.on_any_node, args=each, daemon=True)
               for each in ((clients.produce, servers), (clients.consume, servers[::-1]))]
    for thread in threads:
        thread.start()
    sys.stdin.read()
    clients.is_ending.set()
    for thread in threads:
        thread.join()


if __name__ == "__main__":
    main()
