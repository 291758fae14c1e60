#!/usr/bin/python3
"""Damages the segments of a data directory that no node uses, as tests want it. Knows docs/internals/format.md, and
none of the node's code. Prints as JSON what it has damaged.

One entry with messages of a partition, neither the first nor the last of its generation:
  take     it is gone; the active generation's frames are whole without it
  flip     one bit of its body is another
  forge    the same, with all hashes of the entry and of its frame right
  swap     it has changed places with the next one
  twice    it stands in the next one's place as well
  last     a further frame holds a cut, which makes it the last of its log
A generation amid a partition's log:
  drop     its folder is gone; the partition's last entry in it is printed, which may have no messages
The generation's files:
  cut      the second half of its frames is gone, from amid one of them
  forget   the same, and SYNCED is set back: a disk that never kept them
  remove   its last segment is gone
  exchange its first two segments have changed names

Exit status: 0 done; 1 no generation has what it takes; 2 wrong usage.
Example: tests/format/tamper.py /var/tmp/copy --from sealed --topic 5064597470536898532 --how flip
"""
import argparse
import contextlib
import json
import os
import shutil
import struct
import sys
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple, Optional

import plyvel  # type: ignore

sys.dont_write_bytecode = True
from entries import HEADER, Entry, Partition, chain_hash, little_hash, read_entry  # noqa: E402  (beside this file)
from segments import (BLOCK, CUT_MARK, FRAME_MARK, HEAD_FIELDS, Frame, Record, Segment, hash_of_headers,  # noqa: E402
                      padded, segments_of, synced_place)

OF_AN_ENTRY = ("take", "flip", "forge", "swap", "twice", "last")
OF_FILES = ("cut", "forget", "remove", "exchange")
Told = Optional[dict[str, int]]


class Place(NamedTuple):
    segment: Segment
    frame: Frame
    value: bytes
    entry: Entry


def overwrite(path: Path, at: int, data: bytes) -> None:
    with path.open("r+b") as file:
        file.seek(at)
        file.write(data)


def put(segment: Segment, sequence: int, data: bytes) -> None:
    overwrite(segment.path, sequence - segment.first, data)
    at = sequence - segment.first
    segment.data = segment.data[:at] + data + segment.data[at + len(data):]


def encoded_frame(sequence: int, salt: int, values: list[bytes]) -> bytes:
    content = b"".join(each.ljust(padded(len(each), 8), b"\0") for each in values)
    head = HEAD_FIELDS.pack(FRAME_MARK, len(values), sequence, salt, len(content), sequence, hash_of_headers(values))
    frame = head + little_hash(head)[8:] + content
    return frame.ljust(padded(len(frame), BLOCK), b"\0")


def replace(place: Place, value: bytes) -> None:
    """Its frame stays whole. Without a value the entry goes, and empty frames fill the room."""
    segment, at = place.segment, place.frame.sequence
    frame = segment.frame_at(at)  # it may have changed since
    assert frame
    values = [value if each.sequence == place.entry.sequence else each.value for each in frame.records()]
    data = encoded_frame(at, segment.salt, [each for each in values if each])
    while at + len(data) < frame.end():
        data += encoded_frame(at + len(data), segment.salt, [])
    put(segment, at, data)


def flipped(value: bytes) -> bytes:
    changed = bytearray(value)
    changed[(HEADER + len(value)) // 2] ^= 0x10
    return bytes(changed)


def places_of(segments: list[Segment], partition: Partition) -> list[Place]:
    records: list[tuple[Segment, Frame, Record]] = [
        (segment, frame, each) for segment in segments for frame in segment.frames() for each in frame.records()]
    places = [Place(segment, frame, each.value, read_entry(*each)) for segment, frame, each in records if not each.is_cut()]
    return [each for each in places if each.entry.partition == partition and each.entry.kind == 2]


def spoil_entry(segments: list[Segment], partition: Partition, how: str, is_sealed: bool) -> Told:
    places = places_of(segments, partition)
    # An entry's address is in its table, so only two of one size can change places.
    pairs = [(a, b) for a, b in zip(places[1:], places[2:]) if how not in ("swap", "twice") or len(a.value) == len(b.value)]
    if len(pairs) < 2:
        return None
    chosen, following = pairs[len(pairs) // 2]
    if how == "take" and is_sealed:
        put(chosen.segment, chosen.entry.sequence, bytes(len(chosen.value)))  # its neighbours keep their addresses
    elif how == "take":
        replace(chosen, b"")
    elif how == "flip":
        put(chosen.segment, chosen.entry.sequence, flipped(chosen.value))
    elif how == "last":
        newest = segments[-1]
        end = max((each.end() for each in newest.frames()), default=newest.first + BLOCK)
        cut = CUT_MARK + struct.pack("<IQQQQ", partition[1], partition[0], chosen.entry.index, *chosen.entry.hash)
        put(newest, end, encoded_frame(end, newest.salt, [cut]))
    elif how == "forge":
        value = flipped(chosen.value)
        replace(chosen, value[:72] + chain_hash(value) + value[HEADER:])
    else:
        replace(following, chosen.value)
        if how == "swap":
            replace(chosen, following.value)
    e = following.entry if how == "twice" else chosen.entry
    return {"sequence": e.sequence, "index": e.index, "first_offset": e.first_offset, "messages": e.messages}


def drop_generation(segments: list[Segment], partition: Partition) -> Told:
    records = [each for segment in segments for frame in segment.frames() for each in frame.records() if not each.is_cut()]
    entries = [entry for each in records if (entry := read_entry(*each)).partition == partition]
    if not entries or entries[0].index == 1:
        return None
    shutil.rmtree(segments[0].path.parents[1])
    return {"first_offset": entries[-1].first_offset, "messages": entries[-1].messages}


def spoil_files(segments: list[Segment], synced: Path, how: str) -> Told:
    frames = [(segment, frame) for segment in segments for frame in segment.frames() if frame.size > 0]
    if len(frames) < 2 or how == "exchange" and len(segments) < 2:
        return None
    if how == "remove":
        segments[-1].path.unlink()
        return {"sequence": segments[-1].first}
    if how == "exchange":
        one, other = segments[0].path, segments[1].path
        aside = one.rename(one.with_name("aside"))
        other.rename(one)
        aside.rename(other)
        return {"sequence": segments[0].first}
    segment, frame = frames[len(frames) // 2]
    os.truncate(segment.path, frame.sequence - segment.first + frame.size // 2 + 64)
    for each in segments[segments.index(segment) + 1:]:
        each.path.unlink()
    if how == "forget":
        for at in (0, BLOCK):
            overwrite(synced, at, synced_place(frame.sequence))
    return {"sequence": frame.sequence}


def spoil_first(journal: Path, is_sealed: bool, spoil: Callable[[list[Segment]], Told]) -> bool:
    """The first generation of that kind that has what it takes."""
    for path in sorted(each.parent for each in journal.glob("*/CURRENT")):
        with contextlib.closing(plyvel.DB(str(path), compression=None)) as names:
            has_table = names.get(b"\xffT") is not None
        if has_table == is_sealed and (told := spoil(segments_of(path))):
            print(json.dumps({"generation": path.name, **told}))
            return True
    return False


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory", type=Path, help="a node's data directory")
    parser.add_argument("--from", dest="kind", required=True, choices=("sealed", "active"), help="which generation")
    parser.add_argument("--how", choices=(*OF_AN_ENTRY, "drop", *OF_FILES), default="take", help="what is done; default: take")
    parser.add_argument("--topic", type=int, help="the id of the entry's topic, in decimal")
    parser.add_argument("--partition", type=int, default=0, help="the number of the entry's partition; default: 0")
    o = parser.parse_args()
    if o.how not in OF_FILES and o.topic is None:
        parser.error(f"--how {o.how} needs --topic")
    journal, is_sealed = o.directory / "journal", o.kind == "sealed"

    def spoil(segments: list[Segment]) -> Told:
        if o.how in OF_FILES:
            return spoil_files(segments, journal / "SYNCED", o.how)
        if o.how == "drop":
            return drop_generation(segments, (o.topic, o.partition))
        return spoil_entry(segments, (o.topic, o.partition), o.how, is_sealed)
    if spoil_first(journal, is_sealed, spoil):
        return 0
    print(f"tamper.py: no {o.kind} generation holds enough for --how {o.how}.", file=sys.stderr)
    return 1


if __name__ == "__main__":
    sys.exit(main())
