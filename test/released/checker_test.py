"""checker_test.py PROGRAM: archives can still be made, and the check fails when something of one is lost."""
import lzma
import shutil
import sys
import tempfile
from pathlib import Path

from released import archive, contents
from released.exchanges import OPEN_ID
from released.report import Report
from runner import run_tests

PROGRAM = sys.argv[1]
OLDEST = Path(__file__).resolve().parent / "level-0/one-node-killed.tar.xz"


def checked(hub, expected, **options):
    report = Report(**options)
    contents.check(hub, expected, report)
    return report


def test_a_new_archive_is_whole_and_holds_no_private_key():
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "new.tar.xz")
        archive.make(PROGRAM, "one-node-killed", path)
        assert b"PRIVATE KEY" not in lzma.decompress(path.read_bytes())
        with archive.copy_of(path, PROGRAM) as (hub, expected):
            hub.start()
            report = checked(hub, expected)
    assert not report.faults, str(report)


def test_an_empty_hub_fails_in_every_kind():
    with archive.copy_of(OLDEST, PROGRAM) as (hub, expected):
        shutil.rmtree(hub.nodes[0].data)
        hub.start()
        report = checked(hub, expected, patience_s=0.1)
    assert report.found.keys() - report.faults.keys() <= {"members and sets"}, report.found
    assert report.faults.keys() >= {"owed calls", "will and expiry", "queue delayed", "queue leased", "audit log",
                                    "shared subscription", "inbox of away/backlog", "load in its inbox"}, str(report)


def test_single_losses_are_named():
    with archive.copy_of(OLDEST, PROGRAM) as (hub, expected):
        hub.start()
        hub.ask("DELETE", "devices/lamp/l50")
        hub.ask("POST", "devices/meter/scram/rotate", {"grace_s": 0})
        hub.ask("DELETE", "bans", {"kind": "client_id", "value": "pest"})
        for queue in ("dead", "load"):
            hub.ask("POST", f"queues/{queue}/receive", {"visibility_timeout_s": 3600})
        with hub.connect("halfway/5") as client:
            client.release(OPEN_ID)
            client.publish("kept/3/größe", b"", retain=True)
        hub.connect("away/mortal").socket.close()  # whoever comes back in time has no will published
        report = checked(hub, expected, patience_s=1)
    assert report.faults.keys() >= {"devices", "CONNACK for meter/scram", "bans", "CONNACK for pest", "queue dead",
                                    "load in its queue", "QoS 2 from a client", "retained messages",
                                    "will and expiry"}, str(report)


if __name__ == "__main__":
    run_tests([test for name, test in list(globals().items()) if name.startswith("test_")])
