"""A file is rolled out by HTTPS and MQTT on three nodes while one is killed, as `scripts/bench rollout` does it.

  rollout_test.py PROGRAM [DEVICES [BYTES]]

The latency of other publishers is printed, and not judged.
"""
import argparse
import json
import os
import pathlib
import resource
import subprocess
import sys
import tempfile

from local_cluster import ROOT
from benchmarks import rollout
from runner import run_tests

PROGRAM = os.path.abspath(sys.argv[1])
DEVICES, BYTES = [int(word) for word in sys.argv[2:]] + [200, 4_000_000][len(sys.argv) - 2:]
DEFAULT_RATE = 50_000_000


def test_every_device_gets_the_file_while_a_node_is_killed():
    # A small rollout is slowed down, so that the kill finds it under way.
    rate = min(DEFAULT_RATE, DEVICES * BYTES // 40)
    options = argparse.Namespace(program=PROGRAM, devices=DEVICES, bytes=BYTES, rate=rate, before=5,
                                 publishers=20, batch_ms=None)
    with tempfile.TemporaryDirectory(prefix="causeway-rollout-") as folder:
        figures = rollout.measure(options, pathlib.Path(folder))
    print(json.dumps(figures))
    assert figures["right_hashes"] == DEVICES
    assert figures["resumed_by_https"] and figures["resumed_by_mqtt"], "the kill broke downloads of both kinds"
    assert max(figures["memory_growth_mib"]) <= 256


def test_the_comparison_with_nginx_runs():
    said = subprocess.run([sys.executable, ROOT / "scripts/bench", "downloads", PROGRAM, "--bytes=1000000",
                           "--downloads=8", "--rounds=1"], check=True, stdout=subprocess.PIPE, text=True).stdout
    assert "Causeway / nginx" in said, said


if __name__ == "__main__":
    resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
    run_tests([test_every_device_gets_the_file_while_a_node_is_killed, test_the_comparison_with_nginx_runs])
