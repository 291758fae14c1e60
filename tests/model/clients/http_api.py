"""The HTTP API, and RabbitMQ's management API."""
import http.client
import json
import urllib.error
import urllib.parse
import urllib.request
import uuid
from typing import Any

from clients import TIMEOUT, Batch, Reading, Refused, number_of

SETTLE = {"ack": "ack", "reject": "nack?bury=true", "requeue": "nack"}
GUEST = {"Authorization": "Basic Z3Vlc3Q6Z3Vlc3Q="}  # guest:guest, of a new RabbitMQ
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def request(address: str, method: str, path: str, body: str = "", headers: dict[str, str] | None = None,
            timeout: int = TIMEOUT + 2) -> Any:
    """@returns the JSON of the response"""
    prepared = urllib.request.Request(f"http://{address}{path}", body.encode(), headers or {}, method=method)
    try:
        with OPENER.open(prepared, timeout=timeout) as response:
            return json.loads(response.read() or "null")
    except urllib.error.HTTPError as refused:
        raise Refused(str(refused.code), f"{method} {path}: {refused.read()[:800]!r}") from None
    except (OSError, http.client.HTTPException) as error:
        raise Refused("unreachable", error) from None


def publish(address: str, batch: Batch) -> None:
    query = [("as", "lines"), *(("header", f"{name}={value}") for name, value in batch.headers().items())]
    query += [(name, str(value)) for name, value in (
        ("key", batch.key), ("delay", batch.delay), ("ttl", batch.ttl), ("prepare", batch.prepare and "shop/1")) if value]
    receipts = request(address, "POST", f"/v1/topics/{batch.topic}/messages?{urllib.parse.urlencode(query)}",
                       "\n".join(map(batch.body, batch.messages)),
                       {} if batch.defaults else {"Idempotency-Key": str(uuid.uuid4())})["receipts"]
    for message, receipt in zip(batch.messages, receipts, strict=True):
        batch.confirm(message, receipt)


def dead_letters(address: str, topic: str, group: str) -> set[int]:
    numbers = set()
    path = f"/v1/topics/{topic}/groups/{group}/dead-letters?bodies=true&limit=1000"
    while path:
        page = request(address, "GET", path)
        numbers |= {number_of(each["body"]) for each in page["items"]}
        path = page["next"]
    return numbers


class Holder:
    def __init__(self, address: str, reading: Reading) -> None:
        self.address, self.reading = address, reading
        self.path = f"/v1/topics/{reading.topic}/groups/{reading.group}"
        self.leases = []
        for message in request(address, "POST", f"{self.path}/take?max={reading.count}&wait=100ms")["messages"]:
            reading.receive(message["body"], message["attempt"] == 1)
            self.leases.append(message["lease"])

    def poll(self) -> None:
        pass

    def release(self) -> None:
        """To disconnect is to let the leases expire."""
        if self.leases and self.reading.outcome in SETTLE:
            request(self.address, "POST", f"{self.path}/{SETTLE[self.reading.outcome]}", "\n".join(self.leases))
            self.reading.answered = True
