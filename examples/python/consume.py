#!/usr/bin/env python3
"""Prints each message of a group as a line of JSON, and then acknowledges it.

Example: consume.py orders --group billing --ca ca.crt --token-file token
"""

import argparse
import asyncio
import itertools
import json
from typing import Any, NamedTuple

from native import TIMEOUT_SECONDS, Refused, logged_in, ok, option_parser, run, stored, wire

CREDIT_MESSAGES, CREDIT_BYTES = 100, 1 << 20  # the most that this consumer holds unacknowledged
PING_SECONDS = 2


class Message(NamedTuple):
    partition: int
    offset: int
    key: bytes
    headers: dict[str, bytes]
    body: bytes


class Receiver(wire.Receiver.Server):  # type: ignore[name-defined]
    """The node calls these methods. They must return at once, and copy what they keep."""

    def __init__(self) -> None:
        self.waiting: dict[tuple[int, int], Message] = {}  # by partition and offset; a redelivery adds nothing
        self.refusal: Refused | None = None
        self.changed = asyncio.Event()

    async def deliver(self, chunks: Any, **_: Any) -> None:
        for chunk in chunks:
            with stored.Batch.from_bytes(chunk.batch) as batch:
                for delivery in chunk.deliveries:  # the batch's other messages are not for this consumer
                    message = batch.messages[delivery.position]
                    headers = {header.name: header.value for header in message.headers}
                    self.waiting[chunk.partition, delivery.offset] = Message(chunk.partition, delivery.offset, message.key,
                                                                             headers, message.body)
        self.changed.set()

    async def leasesEnded(self, partition: int, **_: Any) -> None:
        """The partition has lost its leader. The next one delivers these messages again."""
        self.waiting = {place: message for place, message in self.waiting.items() if message.partition != partition}

    async def ended(self, error: Any, **_: Any) -> None:
        self.refusal = Refused(error)
        self.changed.set()


async def next_message(receiver: Receiver, session: Any) -> Message:
    """Pings while it waits, because a dead connection looks like an empty topic."""
    while not receiver.refusal:
        if receiver.waiting:
            return receiver.waiting.pop(next(iter(receiver.waiting)))
        receiver.changed.clear()
        try:
            await asyncio.wait_for(receiver.changed.wait(), PING_SECONDS)
        except asyncio.TimeoutError:
            await asyncio.wait_for(session.ping(), TIMEOUT_SECONDS)
    raise receiver.refusal


def work_on(message: Message) -> None:
    fields = message._asdict()
    print(json.dumps(fields, default=lambda data: data.decode(errors="backslashreplace")), flush=True)


async def consume(options: argparse.Namespace) -> None:
    async with logged_in(options) as session:
        receiver = Receiver()
        joined = await ok(session.subscribe(topic=options.topic, group=options.group, consumer="consume.py",
                                            creditMessages=CREDIT_MESSAGES, creditBytes=CREDIT_BYTES, receiver=receiver))
        for _ in itertools.count() if options.max is None else range(options.max):
            message = await next_message(receiver, session)
            work_on(message)
            await ok(joined.subscription.ack(message.partition, [{"first": message.offset, "end": message.offset + 1}]))
        # Gives back what is still held, without counting a failed attempt.
        await asyncio.wait_for(joined.subscription.close(), TIMEOUT_SECONDS)


if __name__ == "__main__":
    parser = option_parser(__doc__)
    parser.add_argument("--group", required=True, help="created if it does not exist")
    parser.add_argument("--max", metavar="N", type=int, help="stop after N messages")
    run(consume(parser.parse_args()))
