#!/usr/bin/python3
"""A second reader of a node's data directory, written from docs/internals/format.md alone.

Reads the small store and every generation of the journal, of version 1 to 5, checks frames, tables,
pages, entries and every partition's chain, and prints what it found. It shares no code with the node,
so where the two agree, docs/internals/format.md is exact enough.

Opening a LevelDB database may rewrite its log, so give it a copy of a directory that no node uses:

    cp -a waybill-data /var/tmp/copy && tests/format/read_data_directory.py /var/tmp/copy

With --json: one object, with the generations, the totals of each partition and the faults. Needs Debian's
python3-plyvel, python3-xxhash and python3-zstandard. Exit status: 0 all is whole, 1 something is not, 2 usage.
"""

import collections
import json
import struct
import sys
from pathlib import Path

import plyvel

sys.dont_write_bytecode = True
import segments  # noqa: E402  (beside this file)
from bodies import ROLLBACK_PAGES, check_body, check_transactions, pieces_of  # noqa: E402
from entries import read_entry, xxh3  # noqa: E402
from flat_array import Capnp  # noqa: E402
from segments import Record  # noqa: E402

Generation = collections.namedtuple("Generation", "state first end in_segments")
BEGUN, GONE = 1, 3
faults = []


def fault(text):
    faults.append(text)


class Reader:
    """The primitive types of docs/internals/format.md, section 3."""

    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, count):
        if self.at + count > len(self.data):
            raise ValueError("ends too early")
        self.at += count
        return self.data[self.at - count:self.at]

    def u8(self):
        return self.take(1)[0]

    def u32(self):
        return struct.unpack(">I", self.take(4))[0]

    def u64(self):
        return struct.unpack(">Q", self.take(8))[0]

    def varint(self):
        value, shift = 0, 0
        while True:
            byte = self.u8()
            value |= (byte & 0x7F) << shift
            if byte < 0x80:
                return value
            shift += 7

    def difference(self, base):
        z = self.varint()
        return (base + (z >> 1 if z & 1 == 0 else -(z >> 1) - 1)) & (1 << 64) - 1

    def hash(self):
        return self.u64(), self.u64()

    def partition(self):
        return self.u64(), self.u32()

    def rest(self):
        return self.data[self.at:]

    def done(self):
        return self.at == len(self.data)


def varint(value):
    out = b""
    while value >= 0x80:
        out += bytes([value & 0x7F | 0x80])
        value >>= 7
    return out + bytes([value])


def unframe(key, frame):
    """The content of a framed value (section 3)."""
    version, checksum = struct.unpack_from(">BQ", frame)
    content = frame[9:]
    if version != 1 or checksum != xxh3(varint(len(key)) + key + content)[1]:
        raise ValueError(f"the value under {key!r} is not its frame")
    return content


def transfers_of(record, group):
    """(the entry that began it, target, dead letters, in doubt) of each of a group's transfers."""
    return [(record.integer(t, 0),
             f"{record.data(record.pointer(t, 1))[:-1].decode()}/{record.integer(t, 16, '<I')}",
             record.integers(record.pointer(t, 0)), bool(record.integer(t, 20, "<B") & 1))
            for t in record.structs(record.pointer(group, 6))]


def skipped_of(record, group):
    """(until when they come back, their ranges) of the messages that a group's seeks have skipped."""
    return [(record.integer(s, 0, "<q"),
             [(record.integer(r, 0), record.integer(r, 8)) for r in record.structs(record.pointer(s, 0))])
            for s in record.structs(record.pointer(group, 7))]


def read_page(data, expected):
    """Section 6: (index, sequence, hash, previous) of each entry."""
    if xxh3(data) != expected["content"]:
        raise ValueError("a page's hash does not match its table")
    r, out = Reader(data), []
    index = sequence = epoch = end = 0
    last_hash = (0, 0)
    for _ in range(r.varint()):
        index, sequence = r.difference(index), r.difference(sequence)
        epoch, first = r.difference(epoch), r.difference(end)
        count, size = r.varint(), r.varint()
        previous = last_hash if r.u8() == 1 else r.hash()
        last_hash, end = r.hash(), first + count
        out.append((index, sequence, epoch, first, count, size, previous, last_hash))
    if not r.done() or len(out) != expected["count"]:
        raise ValueError("a page has another number of entries than its table says")
    return out


def read_table(data):
    content, digest = data[:-16], struct.unpack(">QQ", data[-16:])
    if xxh3(content) != digest:
        raise ValueError("the hash of the table does not match")
    r = Reader(content)
    if r.u8() != 1:
        raise ValueError("a table of another version")
    last_sequence, partitions = r.varint(), {}
    for _ in range(r.varint()):
        pages = partitions.setdefault(r.partition(), [])
        for _ in range(r.varint()):
            names = "number first last first_offset end_offset last_sequence count messages bytes"
            page = {name: r.varint() for name in names.split()}
            page.update(before=r.hash(), after=r.hash(), content=r.hash())
            pages.append(page)
    if not r.done():
        raise ValueError("a table that goes on")
    return last_sequence, partitions


def read_generation_record(r):
    state, first, end = r.u8(), r.varint(), r.varint()
    for _ in range(r.varint()):
        r.partition(), r.varint(), r.varint()
    if r.rest() not in (b"", b"\x02"):
        raise ValueError("a generation of an unknown kind")
    return Generation(state, first, end, not r.done())


def read_state(path):
    """Section 7: the small store, by kind."""
    state = collections.defaultdict(dict)
    for key, frame in plyvel.DB(str(path)):
        kind, name = key[:1].decode(), Reader(key[1:])
        try:
            r = Reader(unframe(key, frame))
            if kind in "cekdf":
                state[kind][name.partition()] = r
            elif kind == "x":
                partition = name.partition()
                state[kind][partition] = max(state[kind].get(partition, 0), r.u64())
            elif kind == "g":
                state[kind][name.u64()] = read_generation_record(r)
            elif kind == "s":
                state[kind] = r.u64()
            elif kind == "l":
                partition, copy = name.partition(), name.u64()
                group, offset = name.rest()[:-9].decode(), struct.unpack(">Q", key[-8:])[0]
                Capnp(r.data)
                state[kind].setdefault((partition, copy), []).append((group, offset))
            elif key.startswith((b"rknown-amqp/", b"rmetadata/", b"rkafka/")):  # without a version
                state[kind][key[1:].decode()] = (0, f"{len(r.data)} bytes")
            elif kind == "r":
                version, _, text = r.data.partition(b"\n")
                # The records of AMQP and Kafka are no JSON, and say nothing of partitions.
                is_other = key.startswith((b"rcoordinator/amqp/", b"rcoordinator/kafka/"))
                record = f"{len(text)} bytes" if is_other else json.loads(text)
                state[kind][key[1:].decode()] = (int(version), record)
            else:
                raise ValueError(f"a key of unknown kind {kind!r}")
        except ValueError as why:
            fault(f"small store: {why}")
    return state


def listed_in(names, table):
    """Section 6: (partition, index, sequence, bytes, previous, hash) of each entry that a table lists."""
    for partition, pages in table.items():
        for page in pages:
            data = names.get(b"\xffP" + struct.pack(">I", page["number"])) or b""
            for index, sequence, _, _, _, size, previous, digest in read_page(data, page):
                yield partition, index, sequence, size, previous, digest


def checked(where, records):
    """The entries that are whole, and that no cut takes away."""
    found = []
    for each in records:
        try:
            if each.is_cut():
                partition, last = each.cuts()
                found = [e for e in found if e.partition != partition or e.index <= last]
            else:
                e = read_entry(*each)
                check_body(e)
                found.append(e)
        except (ValueError, struct.error) as why:
            fault(f"{where}: sequence number {each.sequence}: {why}")
    return found


def read_generation(path, record, first_of, synced):
    """@returns the entries that count, the highest sequence number that it knows of, and whether it is sealed"""
    where = f"generation {path.name}"
    names, files = plyvel.DB(str(path)), segments.segments_of(path)
    table = names.get(b"\xffT")
    highest, pages = read_table(table) if table else (0, {})
    listed = [each for each in listed_in(names, pages) if each[2] >= first_of(each[0])]
    if not table and record.state != BEGUN:
        raise ValueError("it has lost its table")
    if not record.in_segments:
        records = [Record(struct.unpack(">Q", key)[0], value) for key, value in names.iterator(stop=b"\xff")]
        truncated = names.get(b"\xffL")
        highest = max(highest, Reader(unframe(b"\xffL", truncated)).u64() if truncated else 0,
                      *(each.sequence for each in records))
    elif table:
        records = [Record(sequence, segments.bytes_at(files, sequence, size)) for _, _, sequence, size, _, _ in listed]
    else:
        if files and files[0].first != record.first:
            fault(f"{where}: its first segment is missing")
        records, end = segments.read_active(files, int(path.name), synced, lambda text: fault(f"{where}: {text}"))
        highest = end - 1
    found = {e.sequence: e for e in checked(where, records) if e.sequence >= first_of(e.partition)}
    for partition, index, sequence, _, previous, digest in listed:
        e = found.get(sequence)
        if e is None or (e.partition, e.index, e.previous, e.hash) != (partition, index, previous, digest):
            fault(f"{where}: sequence number {sequence} is not what the table says")
    for sequence in found.keys() - {each[2] for each in listed} if table else ():
        fault(f"{where}: sequence number {sequence} is missing in the table")
    return list(found.values()), highest, bool(table)


def read_journal(root, state, first_of, begun):
    """Section 8, steps 1 and 7. `begun`: the highest sequence number in a record of a copy.
    @returns the entries of each partition, and what is told of each generation"""
    synced = state.get("s", 0) + 1
    if any(each.state == BEGUN and each.in_segments for each in state["g"].values()):
        synced = max(synced, begun)
    version = (root / "FORMAT").read_text()
    if version in [f"waybill data directory, version {number}\n" for number in (2, 3, 4, 5)]:
        try:
            synced = max(synced, segments.read_synced(root / "journal" / "SYNCED"))
        except ValueError as why:
            fault(str(why))
    elif version != "waybill data directory, version 1\n":
        fault("FORMAT is of another version")
    logs, generations, highest = collections.defaultdict(list), [], 0
    for number, record in sorted(state["g"].items()):
        highest = max(highest, record.first - 1, record.end - 1)
        path = root / "journal" / f"{number:06}"
        if record.state == GONE:
            continue  # whatever is left of it
        if not (path / "CURRENT").exists():
            fault(f"generation {path.name} is missing")
            continue
        try:
            found, last, is_sealed = read_generation(path, record, first_of, synced)
        except ValueError as why:
            fault(f"generation {path.name}: {why}")
            continue
        for e in found:
            logs[e.partition].append(e)
        highest = max(highest, last)
        generations.append({"name": path.name, "entries": len(found), "state": "sealed" if is_sealed else "active",
                            "in": "segments" if record.in_segments else "its database"})
    if highest < synced - 1:
        fault(f"the end of the journal is lost: it reaches {highest}, and {synced - 1} was synced")
    return logs, generations


def read_dropped(reader):
    if reader is None:
        return 0, []
    messages, ranges = reader.varint(), []
    for _ in range(reader.varint()):
        first, last, *offsets = (reader.varint() for _ in range(4))
        ranges.append((first, last, reader.hash(), reader.hash(), offsets))
    return messages, ranges


def sum_of(first, end):
    """Of the hashes of the offsets [first, end)."""
    def mixed(number):
        number = (number + 0x9e3779b97f4a7c15) % 2**64
        number = (number ^ number >> 30) * 0xbf58476d1ce4e5b9 % 2**64
        number = (number ^ number >> 27) * 0x94d049bb133111eb % 2**64
        return number ^ number >> 31
    return mixed(end) - mixed(first)


def read_checkpoint(reader, log=None):
    """The position, the next offset, messages confirmed, the groups' names, what is under way, what was
    skipped, and the epochs with their first indexes; the sum of all messages, or None; and whether the partition
    is closed."""
    needed, end = [], 0
    for _ in range(reader.varint()):
        first = reader.difference(end)
        end = reader.difference(first)
        needed.append((first, end))
    record = Capnp(reader.rest())
    root = record.root()
    if pieces := pieces_of(record):
        if log is not None and (missing := pieces.keys() - {e.index for e in log if e.kind == 13}):
            fault(f"the pieces in the entries {sorted(missing)} are missing")
        horizon = max(each.stop for each in pieces.values())
        needed.append((0, next((b for a, b in needed if a <= horizon < b), horizon)))
    at = record.pointer(root, 0)
    place = [record.integer(at, 8 * i) for i in range(4)] if at else [0] * 4
    groups, under_way, skipped = [], [], []
    for g in record.structs(record.pointer(root, 2)):
        groups.append(record.data(record.pointer(g, 0))[:-1].decode())
        under_way += [(groups[-1], *each) for each in transfers_of(record, g)]
        skipped += [(groups[-1], *each) for each in skipped_of(record, g)]
    for group, _, ranges in skipped:
        if not all(any(a <= first and last <= b for a, b in needed) for first, last in ranges):
            raise ValueError(f"what {group} may go back to is not needed")
    trash = record.pointer(root, 13)
    kept = [record.pointer(item, 2) for item in record.structs(record.pointer(trash, 0))] if trash else []
    for each in (r for ranges in kept + [record.pointer(root, 14)] for r in record.structs(ranges)):
        if not any(a <= record.integer(each, 0) and record.integer(each, 8) <= b for a, b in needed):
            raise ValueError("what is in the trash, or waits for a later group, is not needed")
    check_transactions(record, needed)
    epochs = [(record.integer(e, 0), record.integer(e, 8)) for e in record.structs(record.pointer(root, 8))]
    return place, record.integer(root, 0), record.integer(root, 16), groups, under_way, skipped, epochs, \
        record.integer(root, 40) if record.integer(root, 24, "B") & 2 else None, \
        bool(record.integer(root, 24, "B") & 4)


def follow_chain(name, log, dropped):
    """Section 8. @returns the last index, its epoch and hash, the messages that are there, and the sum of all"""
    steps = [(*each, None) for each in dropped]
    steps += [(e.index, e.index, e.previous, e.hash, (e.first_offset, e.first_offset + e.messages), e) for e in log]
    steps.sort(key=lambda s: (s[0], -s[1]))
    covered, digest, epoch, offset, live, total = 0, (0, 0), 0, None, 0, 0
    digests = {}
    for first, last, before, after, offsets, e in steps:
        if digests.setdefault(last, after) != after:
            fault(f"{name}: there are two different entries {last}")
        if last <= covered:
            continue  # an equal copy, or one that is dropped already
        if first != covered + 1:
            fault(f"{name}: entry {covered + 1} is missing")
        elif before != digest:
            fault(f"{name}: the chain breaks at entry {first}")
        covered, digest = last, after
        total += sum_of(*offsets)
        if e is None:
            offset = None
            continue
        if e.epoch < epoch or offset not in (None, e.first_offset):
            fault(f"{name}: entry {first} does not follow the one before")
        epoch, offset = e.epoch, e.first_offset + e.messages
        live += e.messages
    return covered, epoch, digest, live, total % 2**64


def is_by_its_epoch(entry, epochs):
    """Whether the checkpoint says that this entry's epoch wrote it; what is older is not remembered."""
    writers = [epoch for epoch, first in epochs if first <= entry.index]
    return not writers or writers[-1] == entry.epoch


def closed_between(log, checkpoint, closed):
    """Section 5: group records with the actions 8 and 13. @returns the indexes between which the partition is closed.
    Before the checkpoint, the record that ended a closing may have been dropped."""
    periods = [[checkpoint, 1 << 64]] if closed else []
    for e in sorted((e for e in log if e.kind == 4 and e.index > checkpoint), key=lambda e: e.index):
        record = Capnp(e.body)
        action = record.integer(record.root(), 0, "<B")
        if action == 8:
            periods.append([e.index, 1 << 64])
        elif action == 13:
            periods = [[first, min(end, e.index)] for first, end in periods]
    return periods


def read_partition(id, copy, logs, state, say):
    """@returns the totals of one partition"""
    name = f"{id[0]:016x}#{id[1]}"
    gone, ranges = read_dropped(state["d"].get(id))
    last, epoch, digest, live, total = follow_chain(name, logs[id], ranges)
    place, next_offset, confirmed, groups, under_way, skipped, epochs, confirmed_sum, closed = (
        read_checkpoint(state["k"][id], logs[id]) if id in state["k"] else ([0] * 4, 0, 0, [], [], [], [], None, False))
    periods = closed_between(logs[id], 0 if not ranges else place[0], closed and bool(ranges))
    if any(e.messages and first < e.index < end for e in logs[id] for first, end in periods):
        fault(f"{name}: a message lies behind the closing")
    if any(first <= place[0] < end for first, end in periods) and not closed:
        fault(f"{name}: the log is closed, and its checkpoint is not")
    closings = [first for first, end in periods if end > last]
    if place[0] == last:  # its entry may be dropped, and the epoch with it
        epoch = place[1]
    say(f"partition {name}: copy {copy:016x}, promised epoch "
        f"{state['e'][id].u64() if id in state['e'] else 0}, ends at {epoch}.{last}."
        f"{digest[0]:016x}{digest[1]:016x}, {live} messages live, {gone} dropped in "
        f"{len(ranges)} ranges{', closed' if closings else ''}")
    stored = state["l"].get((id, copy), [])
    letters = [each for each in stored if each[0] != ROLLBACK_PAGES]
    for group, offset in letters:
        say(f"  dead letter of {group}: offset {offset}")
    for group, begun, target, offsets, in_doubt in under_way:
        say(f"  transfer of {group}, begun by entry {begun}, to {target}: offsets {offsets}"
            f"{', in doubt' if in_doubt else ''}")
    for group, until, ranges in skipped:
        say(f"  skipped by {group}, and back until {until}: offsets {ranges}")
    if id in state["k"]:
        say(f"  checkpoint at {place[0]}, next offset {next_offset}, confirmed {confirmed}, "
            f"groups {', '.join(groups) or 'none'}")
        there = [e for e in logs[id] if e.index == place[0]]
        if any((e.epoch, *e.hash) != tuple(place[1:]) for e in there) or place[0] > last:
            fault(f"{name}: the checkpoint is of another log")
        if not all(is_by_its_epoch(e, epochs) for e in logs[id] if e.index <= place[0]):
            fault(f"{name}: the checkpoint says that other epochs wrote the log")
        if place[0] == last and confirmed != live + gone:
            fault(f"{name}: {confirmed} confirmed, {live} live and {gone} dropped")
        elif place[0] == last and confirmed_sum not in (None, total):
            fault(f"{name}: as many were confirmed as are live and dropped, but not the same ones")
    topics = {record["id"]: key.rpartition("/")[2] for key, (_, record) in state["r"].items()
              if key.startswith("coordinator/topics/")}
    topics |= {record["topic"]["id"]: record["name"] for key, (_, record) in state["r"].items()
               if key.startswith("known-topics/")}
    return {"topic": topics.get(id[0], f"{id[0]:016x}"), "partition": id[1], "live": live,
            "dropped": gone, "confirmed": confirmed, "last_index": last, "closed": bool(closings),
            "batch_bytes": sum({e.index: len(e.body) for e in logs[id] if e.kind == 2}.values()),
            "rollback_pages": len(stored) - len(letters),
            "dead_letters": collections.Counter(group for group, _ in letters)}


def main():
    arguments = [each for each in sys.argv[1:] if each != "--json"]
    as_json = len(arguments) < len(sys.argv) - 1
    if len(arguments) != 1:
        print(__doc__, file=sys.stderr)
        return 2
    say = (lambda text: None) if as_json else print
    root = Path(arguments[0])
    state = read_state(root / "state")
    copies = {id: (r.u64(), r.u64()) for id, r in state["c"].items()}

    def first_of(partition):
        if partition in state["f"]:
            return 1 << 64  # half a copy is none
        return copies[partition][1] if partition in copies else state["x"].get(partition, 0)

    fillings = [(r.u64(), r.u64()) for r in state["f"].values()]
    begun = max([first for _, first in [*copies.values(), *fillings]] + [0, *state["x"].values()])
    logs, generations = read_journal(root, state, first_of, begun)
    for each in generations:
        say("generation {name}: {entries} entries in {in}, {state}".format_map(each))
    for key, (version, record) in sorted(state["r"].items()):
        say(f"record {key}, version {version}: {json.dumps(record)}")
    for topic, number in sorted(state["f"]):
        say(f"partition {topic:016x}#{number}: a copy that was being filled, which is none")
    totals = [read_partition(id, copy, logs, state, say)
              for id, (copy, _) in sorted(copies.items())]
    for each in faults:
        say(f"FAULT {each}")
    if as_json:
        print(json.dumps({"generations": generations, "partitions": totals, "faults": faults}))
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
