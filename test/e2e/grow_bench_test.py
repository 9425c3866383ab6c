"""scripts/bench grow at a small size. No case asserts a time or a rate."""
import struct
import sys

from bench_script_test import measured
from benchmarks import grow, grow_checks
from runner import chosen_tests, run_tests

SMALL = ("--sessions=120", "--connected=20", "--queued=1000", "--duration=1")


def test_the_judge_finds_each_fault():
    stamps = [struct.pack("<IQQ", 0, *one) for one in ((1, 0), (1, 2), (2, 0), (1, 1), (1, 2), (2, 0))]
    assert grow_checks.judge(stamps, 7, ordered=True) == {"expected": 7, "lost": 3, "duplicates": 2, "out_of_order": 1}


def test_a_wait_counts_for_the_phases_that_it_overlaps():
    phases = grow.Phases()
    phases.begun = [(1, "a"), (2, "b"), (3, "c"), (4, "end")]
    assert [row["ms"] for row in phases.rows({"ms": [{"at_us": 2.1e6, "took_us": 3e5}]})] == [300, 300, None]


def test_one_node_becomes_five_and_then_three():
    said, figures = measured("grow", "--parts=cluster", "--sets=4", "--rate=25", "--stream-all", *SMALL)
    found = figures["cluster"]["found"]
    assert found["sessions"]["expected"] == 140 and found["queue"]["expected"] > 1000, said
    assert found["stream"]["expected"] == found["QoS 1"]["received"] + found["QoS 2"]["received"] > 0, said
    assert any(row["puback_ms"] for row in figures["cluster"]["phases"]), said


def test_a_node_that_has_split_uses_its_lanes():
    said, figures = measured("grow", "--parts=shape", "--shape-sets=2", "--settle=0", *SMALL)
    for side in ("split", "made"):
        assert [row["threads"] for row in figures["shape"][side]["kinds"] if row["kind"] == "apply"] == [2], said


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
