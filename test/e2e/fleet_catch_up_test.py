"""A node returns under load, and must catch up with the largest file and with a job for the most sub-devices.

Usage: fleet_catch_up_test.py PATH_OF_CAUSEWAY [FILE_MIB]
"""
import concurrent.futures
import filecmp
import json
import os
import pathlib
import subprocess
import sys
import threading

from fleet import History, Publisher
from hub import wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from stored_files import content_of
from sub_device_rig import Gateway, add_products, import_meters, until

PROGRAM = os.path.abspath(sys.argv[1])
MIB = 1 << 20
FILE_MIB = int(sys.argv[2]) if sys.argv[2:] else 1024
METERS = 10_000
PATIENCE_S = 900
# A sanitizer build keeps freed memory in quarantine, which is not what is measured.
os.environ["ASAN_OPTIONS"] = os.environ.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=4"


def causeway(node, *words):
    subprocess.run([PROGRAM, *map(str, words), "--api", node.api], check=True, timeout=PATIENCE_S,
                   stdout=subprocess.DEVNULL)


def memory_of(node):
    lines = pathlib.Path(f"/proc/{node.pid}/status").read_text().splitlines()
    return sum(int(line.split()[1]) << 10 for line in lines if line.startswith("RssAnon"))


def most_growth_until(done, nodes):
    """Returns by how many MiB the memory of each node has grown at most."""
    before = peaks = [memory_of(node) for node in nodes]
    while not done.wait(0.1):
        peaks = [max(peak, memory_of(node)) for peak, node in zip(peaks, nodes)]
    return [(peak - first) // MIB for peak, first in zip(peaks, before)]


def main():
    # The log is too small for the file, so the node needs a snapshot.
    small_log = {"wal": {"segment_bytes": 8 * MIB, "bytes_max": 64 * MIB}}
    cluster = LocalCluster.fresh(PROGRAM, sets=1, overrides=STEADY_LEADERS | small_log)
    first, second, away = cluster.nodes
    for node in first, away:
        config = json.loads((node.folder / "config.json").read_text())
        config["listeners"][0].update(anonymous=False, auth=["hmac"])
        (node.folder / "config.json").write_text(json.dumps(config))
    with cluster, concurrent.futures.ThreadPoolExecutor(1) as pool:
        away.kill()
        cluster.wait_serving([1, 2])
        until("a leader", lambda: cluster.leaders().get(1) in (1, 2))
        add_products(first)
        keys = import_meters(first, [f"m{number:05}" for number in range(METERS)])
        gateway = Gateway(first, clean=False, expiry=3600)
        until("all are online", lambda: gateway.declare("online", *keys) == {})
        assert set(gateway.listen(*[f"{key}/$commands/+/request" for key in keys])) == {1}
        publisher = Publisher("load", [second.address], History(), ["load/1"], 1, 1, 100).start()
        path, copy = cluster.folder / "fw.bin", cluster.folder / "copy.bin"
        with open(path, "wb") as out:
            for number in range(FILE_MIB):
                out.write(content_of(MIB, number))
        causeway(first, "job", "start", "fw", "--product", "meter", "--file", path, "--rate", 10_000)

        away.start(PROGRAM)
        done = threading.Event()
        growth = pool.submit(most_growth_until, done, cluster.nodes)
        try:
            answered_before = len(publisher.acked)
            wait_until("the node leads", lambda: cluster.leaders().get(1) == away.number
                       or not first.post("/v1/cluster/transfer", {"set": 1, "node": away.number}), PATIENCE_S, 0.5)
            assert len(publisher.acked) > answered_before
        finally:
            done.set()
        print(f"memory grew by {growth.result()} MiB")
        assert max(growth.result()) < 256

        causeway(away, "file", "get", "fw.bin", "--output", copy)
        assert filecmp.cmp(path, copy, shallow=False)
        wait_until("each meter has the command", lambda: len({one.topic for one in gateway.messages[:]}) == METERS,
                   PATIENCE_S, 0.5)
        gateway.disconnect()
        publisher.finish()
        assert not publisher.refused, publisher.refused[:3]


if __name__ == "__main__":
    main()
