"""An entry of the journal, and the hash that proves it: docs/internals/format.md, sections 3 and 4."""
import struct
from typing import NamedTuple

import xxhash  # type: ignore

HEADER = 88
KINDS = {1: "epoch start", 2: "messages", 3: "delivery", 4: "group", 5: "producer", 6: "redrive",
         7: "retention", 8: "transfer", 9: "history", 10: "prepared", 11: "decision", 12: "growth", 13: "piece"}
Hash = tuple[int, int]  # high, low
Partition = tuple[int, int]  # topic id, number


class Entry(NamedTuple):
    partition: Partition
    index: int  # type: ignore[assignment]  # hides a tuple's method
    epoch: int
    kind: int
    first_offset: int
    messages: int
    stamp: int
    previous: Hash
    hash: Hash
    body: bytes
    sequence: int


def xxh3(data: bytes) -> Hash:
    """XXH3-128, seed 0."""
    both = xxhash.xxh3_128_intdigest(data)
    return both >> 64, both & (1 << 64) - 1


def little_hash(data: bytes) -> bytes:
    """As a hash stands in entries, segments and SYNCED."""
    return struct.pack("<QQ", *xxh3(data))


def chain_hash(value: bytes) -> bytes:
    return little_hash(value[:72] + value[HEADER:])


def read_entry(sequence: int, value: bytes) -> Entry:
    if len(value) < HEADER:
        raise ValueError("shorter than its header")
    mark, version, kind, zero, body_bytes = struct.unpack_from("<BBBBI", value)
    topic, index, epoch, first, stamp, number, count = struct.unpack_from("<QQQQqII", value, 8)
    if (mark, version, zero) != (0x57, 1, 0) or kind not in KINDS or body_bytes != len(value) - HEADER:
        raise ValueError("not an entry of version 1")
    if chain_hash(value) != value[72:HEADER]:
        raise ValueError("its hash does not match")
    hashes = struct.unpack_from("<QQQQ", value, 56)
    return Entry((topic, number), index, epoch, kind, first, count, stamp, (hashes[0], hashes[1]),
                 (hashes[2], hashes[3]), value[HEADER:], sequence)
