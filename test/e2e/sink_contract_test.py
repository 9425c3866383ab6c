"""What every kind of sink promises with default settings, against its real receiver.

Usage: sink_contract_test.py PROGRAM KIND [TEST...], where KIND is a key of sink_receivers.RECEIVERS.
Each acknowledged message is delivered or parked, and after the mend and a redrive all good ones are there.
"""
import base64
import contextlib
import os
import pathlib
import shutil
import sys

from hub import Hub, wait_until
from released.deployment import ASAN_WITH_FAKETIME
from runner import run_tests, skip
from sink_receivers import FAST, RECEIVERS
from sink_rig import alarms, await_sink, held, losses, publish_all, redrive

PROGRAM, KIND = sys.argv[1:3]
OTHER = RECEIVERS[KIND]()
PARKING = f"parked.queue.{OTHER.backlog_queue}" if OTHER.backlog_queue else "parked.sink.s"
DEVICES = 8
A_MONTH_AGO = {"LD_PRELOAD": str(next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))),
               "FAKETIME": "-31d", "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0",
               "NO_FAKE_STAT": "1", "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ASAN_WITH_FAKETIME}
QUICK_ALARMS = {"interval_ms": 200, "raise_after_s": 0}


@contextlib.contextmanager
def hub_of(sets=2, clock=None, **limits):
    config = {"cluster": {"sets": sets}, "limits": limits, "alarms": QUICK_ALARMS}
    with Hub(PROGRAM, OTHER.rules(), config, OTHER.environment | (clock or {})) as hub:
        OTHER.set_up(hub)
        yield hub


def send(hub, numbers, bad=(), pad_bytes=0):
    """Returns those that were acknowledged."""
    messages = [(f"plant/{n % DEVICES}/up", {"n": n, "pad": base64.b64encode(os.urandom(pad_bytes)).decode(),
                                             **(OTHER.bad() if n in bad else OTHER.good())}) for n in numbers]
    return [n for n, yes in zip(numbers, publish_all(hub, messages)) if yes]


def backlog(hub):
    return held(hub, OTHER.backlog_queue) if OTHER.backlog_queue else await_sink(hub, "s", lambda _: True)["backlog"]


def has_failed(hub):
    if OTHER.backlog_queue:
        return hub.metrics().get('causeway_push_deliveries_total{outcome="failed"}', 0) > 0
    return await_sink(hub, "s", lambda _: True)["state"] != "ok"


def expect(hub, good, bad=0):
    """Without anybody's help the good ones arrive, and the bad ones are kept."""
    left, parked = (bad, 0) if OTHER.backlog_queue else (0, bad)
    wait_until("the good ones", lambda: set(OTHER.arrived()) == set(good) and backlog(hub) == left, 150, 0.3)
    assert not OTHER.once or len(OTHER.arrived()) == len(good), "some came twice"
    assert (held(hub, PARKING), losses(hub)) == (parked, {})


def go_on_until_all_are_judged(hub, first, bad):
    """A refusal is blamed on its message when a later one goes in, so the devices go on. Returns what they sent."""
    sent = []

    def is_over():
        sent.extend(send(hub, range(first + len(sent), first + len(sent) + DEVICES)))
        return OTHER.backlog_queue or await_sink(hub, "s", lambda _: True)["dead_lettered"] == bad
    wait_until("the bad ones' end", is_over, 150, 2)
    return sent


def a_month_later(hub):
    """The second start is beyond the ten minutes for which nothing ends after a gap."""
    for clock in ("-11m", "+0d"):
        assert hub.stop()[0] == 0
        hub.environment["FAKETIME"] = clock
        hub.start()


def test_all_refused_and_then_mended():
    OTHER.renew()
    OTHER.refuse_all()
    with hub_of() as hub:
        good = send(hub, range(500))
        wait_until("a failure", lambda: has_failed(hub), 60)
        assert (len(good), backlog(hub), held(hub, PARKING)) == (500, 500, 0)
        OTHER.mend()
        expect(hub, good)


def test_one_bad_among_good():
    OTHER.renew()
    with hub_of() as hub:
        sent = send(hub, range(200), bad=[50]) + go_on_until_all_are_judged(hub, 200, 1)
        expect(hub, set(sent) - {50}, bad=1)
        if not OTHER.backlog_queue:
            wait_until("the alarm", lambda: f"parked/{PARKING}" in alarms(hub))
            [one] = hub.read(f"/v1/queues/{PARKING}/messages")["messages"]
            assert one["reason"] and one["source"] == "sink:s" and one["topic"] == "plant/2/up", one
            assert hub.post(f"/v1/queues/{PARKING}/purge", {"confirm": True})[1]["messages"] == 1
            wait_until("an empty queue", lambda: held(hub, PARKING) == 0)


def test_many_bad_in_a_row():
    OTHER.renew()
    with hub_of() as hub:
        sent = send(hub, range(1100), bad=range(1000))
        wait_until("the good ones behind them", lambda: set(OTHER.arrived()) == set(sent[1000:]), 150, 0.3)
        sent += go_on_until_all_are_judged(hub, 1100, 1000)
        expect(hub, sent[1000:], bad=1000)


def test_a_slow_line():
    """At 128 kbit/s the backlog takes longer than any default time-out."""
    OTHER.renew()
    with hub_of() as hub:
        OTHER.line.bytes_per_s = 16_000
        try:
            expect(hub, send(hub, range(300), pad_bytes=1600))
        finally:
            OTHER.line.bytes_per_s = FAST


def test_a_quota():
    OTHER.renew()
    with OTHER.quota(), hub_of() as hub:
        expect(hub, send(hub, range(500), pad_bytes=600))


def test_a_month_switched_off():
    OTHER.renew()
    OTHER.refuse_all()
    with hub_of(clock=A_MONTH_AGO) as hub:
        good = send(hub, range(200))
        a_month_later(hub)
        wait_until("a failure, or their parking", lambda: has_failed(hub) or held(hub, PARKING) == 200, 60)
        wait_until("all to be kept", lambda: backlog(hub) + held(hub, PARKING) == 200)
        OTHER.mend()
        if OTHER.backlog_queue:
            redrive(hub, PARKING)
        expect(hub, good)


def test_full_parking_stops_no_good_message():
    OTHER.renew()
    with hub_of(sets=1, parked_bytes_max=100_000) as hub:
        sent = send(hub, range(1100), bad=range(1000)) + go_on_until_all_are_judged(hub, 1100, 1000)
        wait_until("the end", lambda: backlog(hub) == 0, 150)
        wait_until("the alarms", lambda: {"messages_lost", "parking_full/1"} <= alarms(hub))
        wait_until("the count", lambda: losses(hub) == {"parking_full": 1000 - held(hub, PARKING)})
        wait_until("the good ones", lambda: set(OTHER.arrived()) == set(sent[1000:]))
        assert held(hub, PARKING) > 10


def test_a_full_outbox_refuses_until_its_deliveries_are_old():
    OTHER.renew()
    OTHER.refuse_all()
    with hub_of(sets=1, clock=A_MONTH_AGO, **{OTHER.limit_of_backlog: 300}) as hub:
        good = send(hub, range(400))
        assert (good, held(hub, PARKING)) == (list(range(300)), 0)
        a_month_later(hub)
        wait_until("room", lambda: backlog(hub) < 300)
        good += send(hub, range(400, 600))
        assert len(good) == 500 and 200 <= held(hub, PARKING) <= 300
        OTHER.mend()
        wait_until("the backlog's end", lambda: backlog(hub) == 0, 150)
        redrive(hub, PARKING)
        expect(hub, good)


# A file refuses no single delivery, and a queue keeps what its endpoint refuses in itself.
NOT_FOR = {"file": ("bad", "line", "quota", "parking"), "push": ("parking",)}

if __name__ == "__main__":
    tests = {name: test for name, test in globals().items()
             if name.startswith("test_") and not any(word in name for word in NOT_FOR.get(KIND, ()))}
    if KIND in ("mysql", "s3") and not shutil.which("micromamba"):
        skip("it needs micromamba to install the server")
    with OTHER:
        OTHER.open()
        run_tests([tests[name] for name in sys.argv[3:] or tests])
