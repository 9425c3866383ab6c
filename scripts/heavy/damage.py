"""Flips one bit in the files of a node that does not run. docs/formats/wal.md describes the log."""
import random
import struct
from pathlib import Path

HEADER = struct.Struct("<12xIQQ28xB3x")  # length, batch, lsn, kind
BLOCK_BYTES = 4096
LAST_OF_BATCH = 0x80
Record = tuple[int, int]  # its offset and its size without the padding


def first_batch(segment: Path) -> int:
    """A segment that is ready for use has 0, and one that is recycled has an old number."""
    with segment.open("rb") as file:
        return int(HEADER.unpack(file.read(HEADER.size))[1])


def batches_of(segment: Path) -> list[list[Record]]:
    """The batches up to the first record that does not follow the one before it."""
    content = segment.read_bytes()
    batches: list[list[Record]] = []
    records: list[Record] = []
    offset, expected = 0, HEADER.unpack_from(content)[2]
    while offset + HEADER.size <= len(content):
        length, _, lsn, kind = HEADER.unpack_from(content, offset)
        if lsn != expected:
            break
        records.append((offset, HEADER.size + length))
        step = BLOCK_BYTES if kind & LAST_OF_BATCH else 8
        offset, expected = (offset + HEADER.size + length + step - 1) // step * step, lsn + 1
        if kind & LAST_OF_BATCH:
            batches.append(records)
            records = []
    return batches


def flip(file: Path, offset: int, chance: random.Random) -> str:
    with file.open("r+b") as out:
        out.seek(offset)
        byte = out.read(1)[0]
        out.seek(offset)
        out.write(bytes([byte ^ 1 << chance.randrange(8)]))
    return f"{file.name} at {offset}"


def flip_in_log(data: Path, last: bool, chance: random.Random) -> str | None:
    """Damages the last batch, or one that a later batch proves to have been durable. None: there is no such batch."""
    segment = max((data / "wal").glob("wal-*.log"), key=first_batch)
    batches = batches_of(segment)
    if not (chosen := batches[-1:] if last else batches[:-2]):
        return None
    offset, size = chance.choice(chance.choice(chosen))
    return flip(segment, offset + chance.randrange(size), chance)


def flip_in_table(data: Path, chance: random.Random) -> str | None:
    """Damages a table file of the store. None: there is none yet."""
    if not (tables := sorted(one for one in (data / "store").glob("*.sst") if one.stat().st_size)):
        return None
    table = chance.choice(tables)
    return flip(table, chance.randrange(table.stat().st_size), chance)
