#!/usr/bin/python3
"""A second reader of a backup, written from docs/internals/archive.md alone. It shares no code with the product.

    tests/format/read_archive.py /backup/waybill

Prints one JSON object: for each base its partitions and the keys of its newest catalog, and the faults.
Exit status: 0 all is whole, 1 something is not, 2 usage.
"""
import collections
import dataclasses
import json
import struct
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

sys.dont_write_bytecode = True
import read_data_directory  # noqa: E402  (beside this file)
from bodies import ROLLBACK_PAGES, check_body  # noqa: E402
from entries import Hash, Partition, read_entry, xxh3  # noqa: E402
from flat_array import Capnp  # noqa: E402

directory: Any = read_data_directory  # its primitive types and its checkpoints, which have no annotations
TOPIC, TOPIC_DELETED, CATALOG, ENTRIES, STATE_BEGIN, CHECKPOINT, LETTERS, STATE_END = range(1, 9)


class Point(NamedTuple):
    position: int
    epoch: int
    hash: Hash
    next_offset: int
    stamp: int


@dataclasses.dataclass
class Log:
    end: Point = Point(0, 0, (0, 0), 0, 0)
    messages: int = 0
    missing: int = 0  # messages in gaps
    state: int = 0
    checkpoint: bytes = b""
    letters: list[str] = dataclasses.field(default_factory=list)  # the group of each
    dead_letters: dict[str, int] = dataclasses.field(default_factory=dict)  # of the newest valid state


def require(condition: object, fault: str) -> None:
    if not condition:
        raise ValueError(fault)


def text(reader: Any) -> bytes:
    return reader.take(reader.varint())


def point(reader: Any) -> Point:
    return Point(reader.u64(), reader.u64(), reader.hash(), reader.u64(), reader.u64())


def records(payload: bytes) -> Iterator[Any]:
    """The same reader again and again, until it is used up."""
    reader = directory.Reader(payload)
    while not reader.done():
        yield reader


def add_run(log: Log, partition: Partition, start: Point, end: Point, payload: bytes) -> None:
    require(start.position >= log.end.position, "a run overlaps the one before")
    require(start.position > log.end.position or start.hash == log.end.hash, "the chain breaks between runs")
    log.missing += start.next_offset - log.end.next_offset
    at = start
    for reader in records(payload):
        entry = read_entry(0, reader.take(reader.u32()))
        check_body(entry)
        require((entry.partition, entry.index - 1, entry.previous, entry.first_offset) ==
                (partition, at.position, at.hash, at.next_offset), f"the chain breaks at entry {entry.index}")
        at = Point(entry.index, entry.epoch, entry.hash, entry.first_offset + entry.messages, entry.stamp)
        log.messages += entry.messages
    require(at == end, "a run does not end where the table says")
    log.end = end


def add_letters(log: Log, partition: Partition, payload: bytes) -> None:
    for reader in records(directory.unframe(b"dead letters", payload)):
        require((reader.u8(), reader.partition()) == (1, partition), "not a dead letter of this partition")
        log.letters.append(text(reader).decode())
        Capnp(text(reader))


def end_state(log: Log, at: Point) -> None:
    found = directory.read_checkpoint(directory.Reader(directory.unframe(b"checkpoint", log.checkpoint)))
    require((tuple(found[0]), found[1]) == ((at.position, at.epoch, *at.hash), at.next_offset),
            "the checkpoint is not where the table says")
    require(log.state < at.position <= log.end.position, "a state lies outside its log")
    log.state, log.dead_letters = at.position, collections.Counter(each for each in log.letters if each != ROLLBACK_PAGES)


class Base:
    def __init__(self) -> None:
        self.last: tuple[bytes, int, Hash] | None = None
        self.reached = 0
        self.topics: dict[int, str] = {}
        self.deleted: set[int] = set()
        self.catalog: dict[bytes, bytes] = {}
        self.logs: dict[Partition, Log] = collections.defaultdict(Log)

    def add_file(self, path: Path, number: int) -> None:
        data = path.read_bytes()
        require(len(data) >= 48 and data[:15] == b"WAYBILL ARCH\0\0\0" and data[15] in (1, 2) and data[-8:] == b"WB-END\r\n",
                "not a whole file of version 1 or 2")
        size, high, low = struct.unpack(">QQQ", data[-32:-8])
        table = data[-32 - size:-32]
        require(size <= len(data) - 48 and xxh3(table) == (high, low), "the table does not match its digest")
        reader, payloads = directory.Reader(table), directory.Reader(data[16:-32 - size])
        base = text(reader)
        require((base.decode(), reader.u64()) == (path.parent.name, number), "it was written under another name")
        previous = (text(reader), reader.u64(), reader.hash())
        require(self.last in (None, previous), "it does not continue the file before")
        _, reached = reader.u64(), reader.u64()
        while not reader.done():
            self.add_section(reader, payloads)
        require(payloads.done(), "it has bytes outside its sections")
        self.last, self.reached = (base, number, (high, low)), max(self.reached, reached)

    def add_section(self, reader: Any, payloads: Any) -> None:
        kind, partition, payload = reader.u8(), reader.partition(), payloads.take(reader.u32())
        require(xxh3(payload) == reader.hash(), "a section does not match its hash")
        if kind in (ENTRIES, STATE_END):
            start, end = point(reader), point(reader)
            if kind == ENTRIES:
                return add_run(self.logs[partition], partition, start, end, payload)
            return end_state(self.logs[partition], end)
        reader.u64()  # its time
        if kind == TOPIC:
            self.topics[partition[0]] = text(reader).decode()
            self.deleted.discard(partition[0])
        elif kind == TOPIC_DELETED:
            self.deleted.add(partition[0])
        elif kind == CATALOG:
            self.catalog = {text(each): text(each) for each in records(payload)}
        elif kind == STATE_BEGIN:
            self.logs[partition].checkpoint, self.logs[partition].letters = payload, []
        elif kind == CHECKPOINT:
            self.logs[partition].checkpoint += payload
        else:
            require(kind == LETTERS, f"a section of unknown kind {kind}")
            add_letters(self.logs[partition], partition, payload)

    def summary(self) -> dict[str, Any]:
        return {"reached": self.reached, "catalog": [key.decode() for key in self.catalog],
                "partitions": [{"topic": self.topics[topic], "partition": number, "deleted": topic in self.deleted,
                                "messages": log.messages, "missing": log.missing, "last_index": log.end.position,
                                "state": log.state, "dead_letters": log.dead_letters}
                               for (topic, number), log in self.logs.items()]}


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__, file=sys.stderr)
        return 2
    bases, faults = {}, []
    for folder in sorted(Path(sys.argv[1]).glob("[0-9]*Z")):
        base, marker = Base(), folder / "LAST"
        names = [each.name for each in folder.glob("*.wb")] + (marker.read_text().split() if marker.exists() else [])
        for number in range(1, max((int(name.removesuffix(".wb")) for name in names), default=0) + 1):
            path = folder / f"{number:06}.wb"
            try:
                base.add_file(path, number)
            except (ValueError, OSError, struct.error) as why:
                faults.append(f"{path}: {why}")
                break
        bases[folder.name] = base.summary()
    print(json.dumps({"bases": bases, "faults": faults}))
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
