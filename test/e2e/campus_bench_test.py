"""scripts/bench campus at a small size. No case asserts a time or a rate."""
from bench_script_test import measured
from campus_link_test import skip_without_namespaces
from runner import run_tests


def test_every_part_gives_its_figures():
    said, figures = measured("campus", "--nodes=1", "--sets=2", "--delay-ms=10", "--rate=200", "--duration=2",
                             "--rounds=1", "--turn=1", "--switches=2", "--promotions=1")
    assert figures["lag"]["lag_ms"]["max"] > 0 and len(figures["cost"]) == 2, said
    assert [len(figures[part]) for part in ("switch", "promote")] == [2, 1], said


if __name__ == "__main__":
    skip_without_namespaces()
    run_tests([test_every_part_gives_its_figures])
