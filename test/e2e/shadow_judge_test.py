"""The judge of the nemesis's shadows finds each breach, and takes what an unknown outcome explains."""
from runner import run_tests
from shadow_workload import Seen, breaches

FIRST = Seen(0, 1, version=1, value=11, writes=True)


def unknown(call, value, condition=None):
    return Seen(call, value=value, writes=True, condition=condition)


def test_what_is_linearizable_passes():
    for requests in ([Seen(0, 9, 0, 0), Seen(0, 9, 2, 12, True, 1), Seen(2, 3, 1, 11, False, 0)],
                     [unknown(2, 12), Seen(3, 4, 1, 11), Seen(5, 6, 2, 12)],
                     [unknown(2, 13), unknown(2, 12, 1), Seen(3, 4, 4, 14, True)]):
        assert not list(breaches([FIRST, *requests])), requests


def test_each_breach_is_found():
    for words, *requests in (
            ("two states", Seen(0, 9, 1, 12)),
            ("two versions", Seen(2, 3, 2, 11)),
            ("two updates", Seen(0, 9, 1, 12, True)),
            ("does not fit", Seen(2, 3, 2, 12, True, 0)),
            ("does not fit", Seen(2, 3, 1, 11, False, 1)),
            ("told before", Seen(2, 3, 0, 0)),
            ("told before", unknown(0, 12), Seen(2, 3, 2, 12), Seen(4, 5, 2, 12, True)),
            ("explains version 2", Seen(2, 3, 3, 13, True)),
            ("explains version 2", unknown(2, 12, 0), Seen(3, 4, 2, 12)),
            ("explains version 2", Seen(2, 3, 3, 13, True), unknown(4, 12)),
            ("explains version 3", unknown(2, 12), Seen(3, 4, 4, 14, True))):
        assert any(words in breach for breach in breaches([FIRST, *requests])), (words, requests)


if __name__ == "__main__":
    run_tests([test_what_is_linearizable_passes, test_each_breach_is_found])
