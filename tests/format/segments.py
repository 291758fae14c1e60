"""Segments, their frames, SYNCED, and where the journal ends: written from docs/internals/format.md, section 2."""
import struct
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple, Optional

from entries import HEADER, Partition, little_hash, read_entry

BLOCK, SECTOR, HEAD, CUT = 4096, 512, 64, 40
SEGMENT_MARK, FRAME_MARK, CUT_MARK, SYNCED_MARK = b"WBSEG\r\n\x1a", b"WBF1", b"C\x01\0\0", b"WBSYNCED"
HEAD_FIELDS = struct.Struct("<4sIQQQQ16s")


def padded(size: int, to: int) -> int:
    return -(-size // to) * to


class Record(NamedTuple):
    """An entry or a cut, without its padding."""
    sequence: int
    value: bytes

    def is_cut(self) -> bool:
        return self.value[:4] == CUT_MARK

    def cuts(self) -> tuple[Partition, int]:
        """@returns whose entries a cut takes away, and the last index that stays"""
        number, topic, index = struct.unpack_from("<IQQ", self.value, 4)
        return (topic, number), index


def hash_of_headers(values: list[bytes]) -> bytes:
    return little_hash(b"".join(each[:HEADER] for each in values))


class Frame(NamedTuple):
    """One whose head is whole."""
    sequence: int
    record_count: int
    size: int  # of its records
    synced: int
    headers: bytes
    content: bytes  # shorter than `size` where the file ends

    def end(self) -> int:
        return self.sequence + padded(HEAD + self.size, BLOCK)

    def records(self) -> list[Record]:
        found, at = [], 0
        while at + 8 <= len(self.content):
            is_cut = self.content[at:at + 4] == CUT_MARK
            size = CUT if is_cut else HEADER + struct.unpack_from("<I", self.content, at + 4)[0]
            found.append(Record(self.sequence + HEAD + at, self.content[at:at + size]))
            at += padded(size, 8)
        return found

    def flaw(self) -> Optional[str]:
        """Why it is not whole."""
        records = self.records()
        if len(records) != self.record_count or sum(padded(len(each.value), 8) for each in records) != self.size:
            return "its records are not as many, or as long, as its head says"
        if hash_of_headers([each.value for each in records]) != self.headers:
            return "the hash of its records' headers does not match"
        for each in records:
            try:
                if not each.is_cut():
                    read_entry(*each)
            except ValueError as why:
                return f"sequence number {each.sequence}: {why}"
        return None


class Segment:
    def __init__(self, path: Path, following: Optional[Path]) -> None:
        self.path, self.first = path, int(path.name, 16)
        self.next = int(following.name, 16) if following else None
        self.data = path.read_bytes()[:None if self.next is None else self.next - self.first]
        self.salt = int.from_bytes(self.data[32:40], "little")
        self.was_used = self.data[40:41] == b"\x01"

    def read(self, sequence: int, size: int) -> bytes:
        return self.data[sequence - self.first:sequence - self.first + size]

    def has_header(self, generation: int) -> bool:
        fields = struct.pack("<8sIIQQQ?", SEGMENT_MARK, 1, BLOCK, generation, self.first, self.salt, self.was_used)
        fields = fields.ljust(BLOCK - 16, b"\0")
        return self.data[:BLOCK] == fields + little_hash(fields)

    def frame_at(self, sequence: int) -> Optional[Frame]:
        """None unless a whole head stands there."""
        head = self.read(sequence, HEAD)
        if len(head) < HEAD or head[56:] != little_hash(head[:56])[8:]:
            return None
        mark, count, own, salt, size, synced, headers = HEAD_FIELDS.unpack_from(head)
        if (mark, own, salt) != (FRAME_MARK, sequence, self.salt):
            return None
        return Frame(sequence, count, size, synced, headers, self.read(sequence + HEAD, size))

    def frames(self) -> Iterator[Frame]:
        """As far as their heads are whole."""
        at = self.first + BLOCK
        while frame := self.frame_at(at):
            yield frame
            at = frame.end()

    def was_synced(self, place: int, synced: int) -> bool:
        """`synced`: the highest number of which SYNCED or the small store tell"""
        later = map(self.frame_at, range(place + BLOCK, self.first + len(self.data), BLOCK))
        return self.next is not None or synced > place or any(each and each.synced > place for each in later)

    def looks_unfinished(self, place: int) -> bool:
        """Whether a write that never ended may have left what stands there."""
        if self.was_used:
            return True
        frame = self.frame_at(place)
        if frame is None:
            return len(self.read(place, HEAD)) < HEAD or not any(self.read(place, SECTOR))
        sectors = range(place, place + HEAD + frame.size, SECTOR)
        return len(frame.content) < frame.size or any(not any(self.read(at, SECTOR)) for at in sectors)


def segments_of(generation: Path) -> list[Segment]:
    paths = sorted(generation.glob("entries/" + 16 * "[0-9a-f]"))
    followers: list[Optional[Path]] = [*paths[1:], None]
    return [Segment(path, following) for path, following in zip(paths, followers)]


def bytes_at(segments: list[Segment], sequence: int, size: int) -> bytes:
    before = [each for each in segments if each.first <= sequence]
    return before[-1].read(sequence, size) if before else b""


def synced_place(sequence: int) -> bytes:
    fields = SYNCED_MARK + struct.pack("<Q", sequence)
    return fields + little_hash(fields)


def read_synced(path: Path) -> int:
    data = path.read_bytes() if path.exists() else b""
    places = [(data[at:at + 32], int.from_bytes(data[at + 8:at + 16], "little")) for at in (0, BLOCK)]
    whole = [sequence for place, sequence in places if place == synced_place(sequence)]
    if not whole:
        raise ValueError("SYNCED is gone, or has no whole place")
    return max(whole)


def read_active(segments: list[Segment], generation: int, synced: int,
                fault: Callable[[str], None]) -> tuple[list[Record], int]:
    """@returns the records of the active generation, and the sequence number behind them; 0 without a segment"""
    records: list[Record] = []
    end = 0
    for segment in segments:
        where = f"segment {segment.path.name}"
        if not segment.has_header(generation):
            fault(f"{where}: its header is not whole, or is that of another")
            continue
        end = segment.first + BLOCK
        for frame in segment.frames():
            if flaw := frame.flaw():
                if not segment.was_synced(end, synced) and segment.looks_unfinished(end):
                    break
                fault(f"{where}: the frame at {end}: {flaw}")
            records += frame.records()
            end = frame.end()
        if end != segment.next and (segment.was_synced(end, synced) or not segment.looks_unfinished(end)):
            fault(f"{where}: no frame stands at {end}")
    return records, end
