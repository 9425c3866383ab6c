"""Two campuses in network namespaces, with a line between them that is slow, lossy or cut.

Usage: campus_link_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import json
import os
import pathlib
import sys
import tempfile

from campus_clients import Traffic
from campus_test import expect_inbox, fill_inbox, online, two_campuses
from hub import wait_until
from raw_client import DISCONNECT, PUBACK
from rig.campuses import PATIENCE_S, edit_configs, far_link
from rig.process import bytes_in
from runner import chosen_tests, run_tests, skip


@contextlib.contextmanager
def far_campuses(delay_ms, loss_percent=0, **options):
    with tempfile.TemporaryDirectory() as folder, far_link(pathlib.Path(folder), delay_ms, loss_percent) as link, \
            two_campuses(link=link, **options) as both:
        yield both


def test_switches_over_a_slow_and_lossy_line():
    with far_campuses(60, 2, nodes=1) as both:
        both.start().do(both.west, "follow")
        with Traffic(both, window=1) as traffic:
            for _ in range(3):
                traffic.await_progress()
                both.do(both.west, "switch")
            traffic.expect_all()


def test_the_line_is_cut_for_longer_than_the_log_is_kept():
    with far_campuses(1, nodes=1) as both:
        edit_configs(both.east, "store", {"flush_interval_s": 1})
        both.start().do(both.west, "follow")
        east, west = both.east.node(1), both.west.node(1)
        before = fill_inbox(east, "before", 20)
        both.await_copy(both.west)
        both.link.cut()
        sent = {f"app{number}": fill_inbox(east, f"app{number}", 900) for number in range(12)}
        wait_until("the lag is told", lambda: east.metrics()["causeway_campus_lag_bytes"] > 50 << 20, PATIENCE_S, 0.2)
        wait_until("the log is freed", lambda: bytes_in(
            east.folder / "data/wal") <= 64 << 20, PATIENCE_S, 0.2)
        assert "would work" in both.do(both.west, "check")
        both.link.heal()
        both.await_copy(both.west)
        assert "copied anew" in west.log_text()
        both.do(both.west, "switch")
        for name, payloads in {"before": before, **sent}.items():
            expect_inbox(west, name, payloads)


def test_a_promotion_while_the_first_campus_lives():
    with far_campuses(5, nodes=3) as both:
        both.start().do(both.west, "follow")
        east, west = both.east.node(2), both.west.node(3)
        online(east, "app").subscribe("plant/#", 1).close()
        both.await_copy(both.west)
        device, acknowledged = online(east, "device"), []

        def publish():
            """False: the campus has sent the device over."""
            payload = str(len(acknowledged))
            kind, _ = device.publish(f"plant/{len(acknowledged) % 7}", payload, 1).read(PATIENCE_S)
            assert kind in (PUBACK, DISCONNECT)
            acknowledged.extend([payload] if kind == PUBACK else [])
            return kind == PUBACK

        assert all(publish() for _ in range(200))
        both.link.cut()
        assert all(publish() for _ in range(100))
        both.do(both.west, "promote", "--other-is-down")
        assert all(publish() for _ in range(100))
        both.link.heal()
        wait_until("the old campus seals itself", lambda: not publish(), PATIENCE_S, 0.05)

        file = both.folder / "tail.jsonl"
        both.do(both.east, "export", file)
        exported = [json.loads(line)["body"]["payload"] for line in file.read_text().splitlines()]
        app, kept = online(west, "app"), []
        while len(kept) + len(exported) < len(acknowledged) or app.buffer:
            payload, packet_id, _, _ = app.message()
            app.send(PUBACK, packet_id)
            kept.append(payload)
        assert len(exported) >= 200
        # The last one may have been logged, and its answer lost.
        assert sorted(kept + exported, key=int) in (acknowledged, [*acknowledged, str(len(acknowledged))])


def skip_without_namespaces():
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
        skip("namespaces and tap devices need root")


if __name__ == "__main__":
    skip_without_namespaces()
    run_tests(chosen_tests(sys.modules[__name__]))
