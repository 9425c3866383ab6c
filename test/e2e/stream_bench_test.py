"""The benchmarks of streams at a tiny size. No case asserts a time or a rate."""
import sys

from bench_script_test import measured
from runner import chosen_tests, run_tests


def test_the_hub_and_kafka_take_turns():
    said, figures = measured("streams", "--nodes=1", "--sizes=200", "--megabytes=2", "--warmups=0")
    [[hub, synced, _]] = figures["one node, 200 B"]
    assert f"| {hub['produce_mb_s'] / synced['produce_mb_s']:.2f} (" in said, said


def test_retained_records_are_counted_after_the_restart():
    said, figures = measured("retention", "--megabytes=40", "--rounds=1", "--duration=1", "--rate=100", "--rival")
    assert figures["records"] == 40_960 and "PUBACK ms, 99th percentile" in said, said


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
