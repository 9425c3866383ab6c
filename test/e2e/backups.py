"""For the tests of backups: the commands, and a second reader of the files, written from docs/formats/backup.md."""
import ctypes
import hashlib
import io
import json
import os
import pathlib
import struct
import subprocess
import sys

BEGIN, END = b"causeway backup\n", b"\nend of backup\n"
XXH3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits_withSeed
XXH3.argtypes, XXH3.restype = [ctypes.c_char_p, ctypes.c_size_t, ctypes.c_uint64], ctypes.c_uint64


def run(*words, code=0, says="", environment=None, **more):
    done = subprocess.run([sys.argv[1], *map(str, words)], **{"stdout": subprocess.PIPE, **more}, timeout=300,
                          stderr=subprocess.PIPE, env={**os.environ, **(environment or {})})
    assert code in (None, done.returncode) and says in done.stderr.decode(), (words, done.returncode, done.stderr)
    return done


def api_of(node):
    return "--api", node.api, "--token", f"@{node.folder}/data/api-token"


def create(node, folder, *words, **more):
    """What the new backup says of itself."""
    return json.loads(run("backup", "create", folder, *api_of(node), "--json", *words, **more).stdout)


def levels_of(backup):
    return [one["content"]["level"] for one in backup["cut"]["sets"]]


def config_of(node):
    """The configuration file of a cluster's node, or of a hub that has not run yet."""
    if hasattr(node, "config"):
        (node.folder / "config.json").write_text(json.dumps(node.config))
    return node.folder / "config.json"


def restore(source, node, *words, **more):
    return run("backup", "restore", source, "--config", config_of(node), *words, **more)


def frames_of(data):
    frames, at = [], len(BEGIN)
    while at < len(data) - len(END):
        kind, size = struct.unpack_from("<cI", data, at)
        frames.append((kind, data[at + 17:at + 17 + size]))
        at += 17 + size
    assert file_of(frames) == data
    return frames


def file_of(frames):
    data, checksum = BEGIN, 0
    for kind, payload in frames:
        checksum = XXH3(payload, len(payload), checksum + kind[0])
        data += struct.pack("<cIIQ", kind, len(payload), len(payload) ^ 0xFFFFFFFF, checksum) + payload
    return data + END


def varint(stream):
    byte = stream.read(1)[0]
    return byte if byte < 128 else byte - 128 + 128 * varint(stream)


def rows_of(backup, tables):
    """{(part, key): value} of a full backup, of the tables with these letters (docs/formats/state.md)."""
    frames = frames_of(pathlib.Path(backup["path"]).read_bytes())
    manifest, rows, digest = json.loads(frames[-1][1]), {}, hashlib.sha256()
    for kind, piece in frames[1:-1]:
        part, stream = manifest[0]["name"], io.BytesIO(piece)
        if part.endswith("/state"):
            stream.seek(9)
            varint(stream)
            while stream.tell() < len(piece):
                key, value = stream.read(varint(stream)), stream.read(varint(stream))
                if chr(key[0]) in tables:
                    rows[part, key] = value
        digest.update(piece)
        if kind == b"L":
            assert manifest.pop(0)["sha256"] == digest.hexdigest(), part
            digest = hashlib.sha256()
    return rows


def ask(node, method, path, body=None):
    status, answer = node.get(path) if method == "GET" else node.send(method, path, body)
    assert status in (200, 201), (path, status, answer)
    return answer
