"""Checks the bodies of entries: docs/internals/format.md, section 5."""
import re
import struct
from typing import Any

import zstandard  # type: ignore

from entries import Entry
from flat_array import Capnp

ROLLBACK_PAGES = "/rollbacks"  # the group under which they are stored
PART_PRODUCER = re.compile(rb"waybill\.transactions/.+|waybill-kafka(\.\d+)?")


def plain_batch(batch: bytes) -> bytes:
    """Section 5: what a compressed batch holds; a plain one as it is."""
    if batch[:4] != b"\x28\xb5\x2f\xfd":
        return batch
    try:
        head = zstandard.get_frame_parameters(batch)
        if head.content_size > 32 << 20 or head.dict_id != 0:
            raise ValueError("a frame without a size, with one beyond 32 MiB, or with a dictionary")
        frame = zstandard.ZstdDecompressor().decompressobj()
        plain = frame.decompress(batch)
    except zstandard.ZstdError as why:
        raise ValueError(f"a frame that is not whole: {why}") from None
    if not frame.eof or frame.unused_data or len(plain) != head.content_size:
        raise ValueError("a frame that is cut short, is not alone, or has another size")
    return plain


def check_body(e: Entry) -> None:
    """Section 5: as many messages as the header says, and a publish body that is one."""
    batch = b""
    if e.kind in (2, 10):
        name, size = struct.unpack_from("<II", e.body, 24)
        changed, has_user, name = name >> 31, name >> 30 & 1, name & 0x3fffffff
        at = 32 + (name + 7) // 8 * 8 + 16 * changed
        if has_user:
            at += 8 + (struct.unpack_from("<Q", e.body, at)[0] + 7) // 8 * 8
        if len(e.body) - at != size:
            raise ValueError("the batch has another size than its body says")
        batch = plain_batch(e.body[at:])
    elif e.kind == 4:
        check_group(Capnp(e.body), e)
    elif e.kind == 6:
        record = Capnp(e.body)
        batch = record.data(record.pointer(record.root(), 2))
    elif e.kind == 8:
        record = Capnp(e.body)
        check_transfer(record, record.root(), e)
    elif e.kind == 9:
        check_history(Capnp(e.body), e)
    elif e.kind == 11:
        check_decision(Capnp(e.body), e)
    elif e.kind == 13:
        check_piece(Capnp(e.body), e)
    elif e.kind != 1:
        Capnp(e.body)
    if batch:
        message = Capnp(batch)
        found = len(message.structs(message.pointer(message.root(), 0)))
        if found != e.messages:
            raise ValueError(f"{found} messages in the batch, {e.messages} in the header")
        has_names = e.kind == 10 and not PART_PRODUCER.fullmatch(e.body[32:32 + name])
        if has_names and len(message.structs(message.pointer(message.root(), 2))) != found:
            raise ValueError("a prepared batch without one transaction name for each message")


def check_group(record: Capnp, e: Entry) -> None:
    """Section 5: a commit acknowledges only messages before it, and before its position."""
    root = record.root()
    if record.integer(root, 0, "<B") == 9:
        for each in record.structs(record.pointer(root, 2)):
            if record.integer(each, 8) > min(e.first_offset, record.integer(root, 8)):
                raise ValueError("a commit acknowledges messages that it has not passed")


def check_decision(record: Capnp, e: Entry) -> None:
    """Section 5: it names messages before it."""
    for outcome in (0, 1):
        for each in record.structs(record.pointer(record.root(), outcome)):
            if not record.integer(each, 0) < record.integer(each, 8) <= e.first_offset:
                raise ValueError("a decision about messages that are not there")
    for step in record.structs(record.pointer(record.root(), 2)):
        if not 1 <= record.integer(step, 0, "<B") <= 14:
            raise ValueError("a step of a transaction with an unknown action")
        acks = record.pointer(step, 4)
        if acks and any(record.integer(each, 8) > e.first_offset for each in record.structs(record.pointer(acks, 1))):
            raise ValueError("a transaction holds messages that are not there")
    for change in record.structs(record.pointer(record.root(), 3)):
        if record.integer(change, 0, "<B") not in (1, 2, 3) or record.integer(change, 8) > e.first_offset:
            raise ValueError("no change of a page of rollbacks")


def offsets_of(record: Capnp, offset_range: Any) -> range:
    return range(record.integer(offset_range, 0), record.integer(offset_range, 8))


def check_piece(record: Capnp, e: Entry) -> None:
    """Section 5: its runs ascend within its range, and have as many messages as it counts."""
    summary = record.pointer(record.root(), 0)
    covered, tally = offsets_of(record, record.pointer(summary, 0)), record.pointer(summary, 1)
    runs = Capnp(plain_batch(record.data(record.pointer(record.root(), 2))))
    end, count = covered.start, 0
    for each in runs.structs(runs.pointer(runs.root(), 0)):
        offsets, batch = offsets_of(runs, runs.pointer(each, 0)), Capnp(runs.data(runs.pointer(each, 2)))
        if offsets.start < end or len(batch.structs(batch.pointer(batch.root(), 0))) != len(offsets):
            raise ValueError("a run of a piece is out of order, or lacks messages")
        end, count = offsets.stop, count + len(offsets)
    if not end <= covered.stop <= e.first_offset or count != (record.integer(tally, 0) if tally else 0):
        raise ValueError("a piece carries other messages than it says")


def pieces_of(state: Capnp) -> dict[int, range]:
    """Section 7: the offsets that a checkpoint's pieces cover, by the indexes of their entries."""
    table = state.pointer(state.root(), 17)
    return {state.integer(each, 24): offsets_of(state, state.pointer(each, 0))
            for each in state.structs(table and state.pointer(table, 0))}


def check_pages(state: Capnp, table: Any) -> None:
    """Section 5: a checkpoint has the rolled-back ranges of its loaded pages, and none of the others."""
    firsts = [state.integer(each, 0) for each in state.structs(state.pointer(table, 1))]
    for page in state.structs(state.pointer(table, 8)):
        span = offsets_of(state, state.pointer(page, 0))
        if sum(first in span for first in firsts) != state.integer(page, 0) * (state.integer(page, 8, "<B") & 1):
            raise ValueError(f"the rollbacks before {span.stop} do not match their page")


def check_transactions(state: Capnp, needed: list[tuple[int, int]]) -> None:
    """Section 7: a checkpoint needs its undecided messages, and every prepared message has one state."""
    table = state.pointer(state.root(), 10)
    if table is None:
        return
    undecided = [state.integer(each, 0) for each in state.structs(state.pointer(table, 0))]
    parts, home = state.pointer(table, 6), state.pointer(table, 7)
    for row in state.structs(home and state.pointer(home, 0)):
        if (state.integer(row, 1, "<B") == 1) != (state.integer(state.pointer(row, 0), 16) in undecided):
            raise ValueError("a transaction and its anchor have different states")
    for part in state.structs(parts and state.pointer(parts, 0)):
        for each in state.structs(state.pointer(part, 3)):
            undecided += offsets_of(state, state.pointer(each, 0))
    check_pages(state, table)
    if not all(any(first <= offset < end for first, end in needed) for offset in undecided):
        raise ValueError("an undecided message is not needed")
    tallies = [state.pointer(table, number) for number in range(2, 6)]
    prepared, *decided = (state.integer(each, 0) if each else 0 for each in tallies)
    if prepared != len(undecided) + sum(decided):
        raise ValueError(f"{prepared} messages prepared, {len(undecided)} undecided and {sum(decided)} decided")


def check_transfer(record: Capnp, root: Any, e: Entry) -> None:
    """Section 5: one that begins names dead letters before it; a later one, an entry before it."""
    action, begun, what = record.integer(root, 0, "<B"), record.integer(root, 8), record.pointer(root, 1)
    if action not in (1, 2, 3, 4) or e.messages != 0:
        raise ValueError("no transfer")
    if action != 1:
        if not 0 < begun < e.index:
            raise ValueError("a transfer that goes on and has not begun")
    elif any(offset >= e.first_offset for offset in record.integers(record.pointer(what, 0))):
        raise ValueError("a transfer of messages that are not there yet")


def check_history(record: Capnp, e: Entry) -> None:
    """Section 5: it tells of what was before it, and names the consumers that it speaks of."""
    root = record.root()
    consumers = len(record.structs(record.pointer(root, 1)))
    for each in record.structs(record.pointer(root, 0)):
        steps = record.structs(record.pointer(each, 1))
        if record.integer(each, 0) + sum(record.integer(step, 0, "<I") for step in steps) >= e.index:
            raise ValueError("a history of entries that come after it")
    for each in record.structs(record.pointer(root, 2)):
        if (record.integer(each, 0) + record.integer(each, 8, "<I") > e.first_offset
                or record.integer(each, 20, "<H") >= consumers or record.integer(each, 22, "<B") not in (1, 2)):
            raise ValueError("a history of messages or consumers that are not there")
