#!/usr/bin/env python3
"""Publishes each BODY as a message, and prints its receipt when the node has confirmed it.

Example: publish.py orders 'two boxes' --key order-17 --ca ca.crt --token-file token
"""

import argparse
import os
import secrets
from typing import Any

from native import logged_in, ok, option_parser, run, stored


def fnv1a(key: bytes) -> int:
    value = 0xCBF29CE484222325
    for byte in key:
        value = (value ^ byte) * 0x100000001B3 % 2**64
    return value


def murmur2(key: bytes) -> int:
    """The low 31 bits of MurmurHash2, with the seed of Kafka's clients."""
    def scrambled(number: int) -> int:
        return number * 0x5BD1E995 % 2**32

    value = 0x9747B28C ^ len(key)
    for start in range(0, len(key), 4):
        word = int.from_bytes(key[start:start + 4], "little")
        if start + 4 <= len(key):
            word = scrambled(word)
            value = scrambled(value) ^ scrambled(word ^ word >> 24)
        else:
            value = scrambled(value ^ word)
    value = scrambled(value ^ value >> 13)
    return (value ^ value >> 15) % 2**31


def receipt(topic: str, partition: int, confirmed: Any) -> str:
    """In the form that `waybill verify` reads."""
    entry = confirmed.entry
    return f"{topic}/{partition}/{confirmed.firstOffset}@{entry.epoch}.{entry.index}.{entry.hashHigh:016x}{entry.hashLow:016x}"


async def publish(options: argparse.Namespace) -> None:
    headers = [{"name": "tag", "value": options.tag}] if options.tag else []
    async with logged_in(options) as session:
        # Opening a name fences its previous holder, so each process draws its own.
        opened = await ok(session.openProducer(options.topic, f"python-{secrets.token_hex(8)}", naming="drawn",
                                               instance=secrets.randbits(63) + 1, takeOver=True))
        last = list(opened.last)  # the number of the last batch, for each partition
        # Every client must use the topic's hash, so that the messages of a key stay in one partition.
        hash_of = (fnv1a, murmur2)[opened.partitioner]
        for body in options.bodies:
            partition = hash_of(options.key) % len(last) if options.key else secrets.randbelow(len(last))
            batch = stored.Batch.new_message(messages=[{"key": options.key, "headers": headers, "body": body}]).to_bytes()
            # A client that retries must send the same number and the same bytes. The node then stores them once.
            confirmed = await ok(opened.producer.publish(partition=partition, number=last[partition] + 1,
                                                         previous=last[partition], batch=batch))
            last[partition] += 1
            print(receipt(options.topic, partition, confirmed), flush=True)


if __name__ == "__main__":
    parser = option_parser(__doc__)
    parser.add_argument("bodies", metavar="BODY", nargs="+", type=os.fsencode)
    parser.add_argument("--key", type=os.fsencode, default=b"", help="chooses the partition (none: a random one)")
    parser.add_argument("--tag", type=os.fsencode, help="the header `tag`, for filters")
    run(publish(parser.parse_args()))
