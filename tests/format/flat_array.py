"""Flat arrays, read without Cap'n Proto's library: docs/internals/format.md, section 3."""
import struct
from typing import Any


class Capnp:
    """As much of Cap'n Proto as a flat array of storage/format.capnp needs."""

    def __init__(self, data: bytes) -> None:
        count = struct.unpack_from("<I", data)[0] + 1
        sizes = struct.unpack_from(f"<{count}I", data, 4)
        at = (4 + 4 * count + 7) // 8 * 8
        self.segments: list[bytes] = []
        for size in sizes:
            self.segments.append(data[at:at + 8 * size])
            at += 8 * size
        if at != len(data):
            raise ValueError("not one whole flat array")

    def root(self) -> Any:
        return self.follow(0, 0)

    def follow(self, segment: int, word: int) -> Any:
        """What the pointer at a word leads to: ("struct", …), ("list", …) or None."""
        pointer = struct.unpack_from("<Q", self.segments[segment], 8 * word)[0]
        if pointer == 0:
            return None
        kind = pointer & 3
        if kind == 2:  # far
            target, pad = pointer >> 32, (pointer >> 3) & (1 << 29) - 1
            if not pointer & 4:
                return self.follow(target, pad)
            landing, tag = struct.unpack_from("<QQ", self.segments[target], 8 * pad)
            return self.object(landing >> 32, (landing >> 3) & (1 << 29) - 1, tag)
        offset = (pointer >> 2) & (1 << 30) - 1
        if offset >> 29:
            offset -= 1 << 30
        return self.object(segment, word + 1 + offset, pointer)

    def object(self, segment: int, word: int, tag: int) -> Any:
        if tag & 3 == 0:
            return "struct", segment, word, (tag >> 32) & 0xFFFF, tag >> 48
        return "list", segment, word, (tag >> 32) & 7, tag >> 35

    def integer(self, of: Any, byte: int, form: str = "<Q") -> int:
        _, segment, word, words, _ = of
        if byte + struct.calcsize(form) > 8 * words:
            return 0
        return struct.unpack_from(form, self.segments[segment], 8 * word + byte)[0]

    def pointer(self, of: Any, number: int) -> Any:
        _, segment, word, words, pointers = of
        return self.follow(segment, word + words + number) if number < pointers else None

    def structs(self, of: Any) -> list[Any]:
        """The elements of a list of structs."""
        if of is None:
            return []
        _, segment, word, _, _ = of
        tag = struct.unpack_from("<Q", self.segments[segment], 8 * word)[0]
        words, pointers, count = (tag >> 32) & 0xFFFF, tag >> 48, (tag >> 2) & (1 << 30) - 1
        return [("struct", segment, word + 1 + i * (words + pointers), words, pointers)
                for i in range(count)]

    def integers(self, of: Any) -> list[int]:
        """The elements of a list of 64-bit integers."""
        if of is None:
            return []
        _, segment, word, _, count = of
        return list(struct.unpack_from(f"<{count}Q", self.segments[segment], 8 * word))

    def data(self, of: Any) -> bytes:
        if of is None:
            return b""
        _, segment, word, _, count = of
        return bytes(self.segments[segment][8 * word:8 * word + count])
