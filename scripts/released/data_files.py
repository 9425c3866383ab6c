"""Reads the log and the store of a node that does not run (docs/formats/wal.md and snapshot.md)."""
import collections
import ctypes
import re
import struct
import subprocess
from pathlib import Path
from typing import Iterator, NamedTuple

HEADER = struct.Struct("<QIIQQQQIIIBBH")
BLOCK_BYTES = 4096
ENTRY, COPY, LAST_OF_BATCH = 2, 8, 0x80
COMMAND = 1  # The flags of an entry that holds commands.
# Each node chooses the segment and the offset. The size and the checksum behind them must agree.
PLACE_OF_A_BATCH = re.compile(rb"^\x01(?:[\x80-\xff]*[\x00-\x7f]){2}")

Rows = dict[bytes, bytes]


class Entry(NamedTuple):
    offset: int  # Of its record in the segment.
    group: int
    number: int
    has_commands: bool
    payload: bytes


def hash64(data: bytes, seed: int) -> int:
    """The same as hash64() of core/base/hash.h."""
    function = ctypes.CDLL("libxxhash.so.0").XXH3_64bits_withSeed
    function.restype = ctypes.c_uint64
    return int(function(data, ctypes.c_size_t(len(data)), ctypes.c_uint64(seed)))


def segments_of(data: Path) -> list[Path]:
    return sorted(data.glob("wal/wal-*.log"))


def entries_in(segment: bytes) -> Iterator[Entry]:
    """Yields the entries in the order of writing. The segment must not have been recycled."""
    offset = 0
    while offset + HEADER.size <= len(segment):
        checksum, _, length, _, _, _, index, _, group, _, kind, flags, _ = HEADER.unpack_from(segment, offset)
        if checksum == 0:
            return
        payload = segment[offset + HEADER.size:offset + HEADER.size + length]
        if kind & ~LAST_OF_BATCH in (ENTRY, COPY):
            yield Entry(offset, group, index, flags == COMMAND, payload)
        offset += HEADER.size + length
        offset += -offset % (BLOCK_BYTES if kind & LAST_OF_BATCH else 8)


def replace_payload(segment: bytearray, entry: Entry, payload: bytes) -> None:
    """Gives the entry another payload of the same size, and the checksum that belongs to it."""
    identity = struct.unpack_from("<Q", segment, HEADER.size + 8)[0]
    end = entry.offset + HEADER.size + len(entry.payload)
    segment[end - len(payload):end] = payload
    struct.pack_into("<Q", segment, entry.offset, hash64(bytes(segment[entry.offset + 8:end]), identity))


def tables_of(data: Path) -> dict[int, tuple[int, Rows]]:
    """Returns the applied index and the rows of each set."""
    applied: dict[int, int] = {}
    rows: dict[int, Rows] = collections.defaultdict(dict)
    listed = subprocess.check_output(["ldb", f"--db={data}/store", "--try_load_options=false", "--hex", "scan"])
    for line in listed.decode().splitlines():
        key, value = (bytes.fromhex(word[2:]) for word in line.split(" : "))
        number, part = int.from_bytes(key[:4], "big"), key[4]
        if part != 0:
            key = key[5 if part == 1 else 13:]
            rows[number][key] = PLACE_OF_A_BATCH.sub(b"", value) if key.startswith(b"K") else value
        elif key[5:] == b"applied":
            applied[number] = int.from_bytes(value, "little")
    return {number: (index, rows[number]) for number, index in applied.items()}
