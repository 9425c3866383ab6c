"""The files of a node's write-ahead log, as far as a test needs them (docs/formats/wal.md)."""
import struct


def batches(folder):
    """(file, offset, size) of the batches in the log, in order of their numbers."""
    found = []
    for file in sorted(folder.glob("wal-*.log")):
        data = file.read_bytes()
        for offset in range(0, len(data), 4096):
            length, batch, _, _, _, _, _, ordinal, kind = struct.unpack_from("<IQQQQIIIB", data, offset + 12)
            if batch and ordinal == 0 and 1 <= kind & 0x7F <= 9 and 64 + length <= len(data) - offset:
                found.append((batch, file, offset, 64 + length))
    return [entry[1:] for entry in sorted(found, key=lambda entry: entry[0])]


def term_of(folder, group):
    """The highest term that the node has written down for a set; 0 is the control group."""
    terms, files = [0], {}
    for file, offset, _ in batches(folder):
        if file not in files:
            files[file] = file.read_bytes()
        while offset + 72 <= len(files[file]):
            length, of, kind, term = struct.unpack_from("<12xI36xI4xB3xQ", files[file], offset)
            if kind & 0x7F == 3 and of == group and length:
                terms.append(term)
            if not 0 < kind < 0x80:  # the last record of its batch
                break
            offset += (64 + length + 7) // 8 * 8
    return max(terms)


def flip(file, offset):
    """Damages the first record of the batch at `offset`: 16 bytes of its head, for its payload may be empty, and the
    record behind it would be the damaged one. A second call mends it."""
    with open(file, "r+b") as out:
        out.seek(offset + 16)
        old = out.read(16)
        out.seek(offset + 16)
        out.write(bytes(byte ^ 0xFF for byte in old))
