"""Fills a stream as fast as a hub takes it, by sending the same few Produce requests again and again."""
import os
import socket
import struct
import time

from rig.process import require

BATCH_RECORDS = 16
RECORD_BYTES = 1000
REQUEST_BATCHES_MAX = 64
UNANSWERED_MAX = 8


def _crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def _with_varint_size(data: bytes) -> bytes:
    """For 64 to 8,191 bytes."""
    return bytes([len(data) << 1 & 0x7F | 0x80, len(data) >> 6]) + data


def _with_size(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


def _batch() -> bytes:
    """About as large as those of Java's producer. Its records have random values and no keys."""
    now = int(1000 * time.time())
    checked = struct.pack(">hiqqqhii", 0, BATCH_RECORDS - 1, now, now, -1, -1, -1, BATCH_RECORDS)
    for delta in range(BATCH_RECORDS):
        checked += _with_varint_size(bytes([0, 0, delta << 1, 1]) + _with_varint_size(os.urandom(RECORD_BYTES)) + b"\0")
    return bytes(8) + _with_size(struct.pack(">ibI", -1, 2, _crc32c(checked)) + checked)


def fill(address: tuple[str, int], stream: str, partitions: int, total_bytes: int) -> int:
    """The partitions take turns with one batch each. The listener has no TLS or login. Returns the count of records."""
    batch, name = _with_size(_batch()), stream.encode()
    head = struct.pack(">hhihhhiih", 0, 3, 0, -1, -1, -1, 60_000, 1, len(name)) + name  # version 3, acks from all
    parts = [range(partitions)[at:at + REQUEST_BATCHES_MAX] for at in range(0, partitions, REQUEST_BATCHES_MAX)]
    requests = [_with_size(head + struct.pack(">i", len(part)) + b"".join(struct.pack(">i", n) + batch for n in part))
                for part in parts]
    turns = -(-total_bytes // (partitions * BATCH_RECORDS * RECORD_BYTES))
    count = turns * len(requests)
    with socket.create_connection(address, timeout=120) as connection, connection.makefile("rb") as answers:
        for number in range(count + UNANSWERED_MAX):
            if number >= UNANSWERED_MAX:
                answer = answers.read(int.from_bytes(answers.read(4)))
                errors = {error for _, error, _, _ in struct.iter_unpack(">ihqq", answer[14 + len(name):-4])}
                require(errors == {0}, f"Produce {number - UNANSWERED_MAX} of {count} got {errors or 'no answer'}")
            if number < count:
                connection.sendall(requests[number % len(requests)])
    return turns * partitions * BATCH_RECORDS
