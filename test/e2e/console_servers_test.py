"""A sink and its rule are made by the console's forms in Chromium, and a message reaches the real server.

Usage: console_servers_test.py PROGRAM FOLDER [KIND...], where FOLDER takes the packages of npm.
"""
import shutil
import sys

import chromium
import node_clients
from console_form_walks import write
from hub import Hub, wait_until
from runner import run_tests, skip
from sink_receivers import RECEIVERS, SQL
from sink_rig import await_sink, publish_all

PROGRAM, FOLDER, *KINDS = sys.argv[1:]
LIMIT_S = 120


def variable(name):
    return {"Name of the variable": name}


def deliver(kind, typed, action=lambda _: {}):
    """`typed` and `action` give what is typed into the forms of the sink and of the rule's action, for a receiver."""
    with RECEIVERS[kind]() as other:
        other.open()
        other.renew()
        with Hub(PROGRAM, environment=other.environment) as hub:
            other.set_up(hub)
            titles = {one["type"]: one["title"] for one in hub.read("/v1/sink-kinds")["kinds"]}
            title = titles[other.rules()[0]["type"]]
            page.fresh()
            page.do("open", f"{hub.api}/#/sinks")
            page.ask("New sink")
            page.fill({"Name": "far", "Type": title})
            page.do("evaluate", "document.querySelector('dialog details:last-of-type').open = true")
            for label, text in typed(other).items():
                page.fill(text, row=label) if isinstance(text, dict) else page.fill({label: text})
            page.click("Create")
            page.see("Activate this change on all nodes?")  # It ends the rules of rules_dir.
            page.answer("Activate")

            page.click("Rules")
            page.click("New rule")
            write(page, "SQL", SQL)
            page.fill({"Name": "readings"})
            page.fill({"Action": f"Send to {title}", "Sink": "far", **action(other)}, row="action 1")
            page.see("No errors")
            page.click("Save and activate")
            wait_until("the rule", lambda: hub.read("/v1/rules")["evaluated"]["rules"], LIMIT_S)
            page.do("wait", "[role=switch]", "visible")

            assert publish_all(hub, [("plant/7/up", {"n": 4711, "v": 1, "pad": "é"})]) == [True]
            await_sink(hub, "far", lambda said: said["delivered"] == 1)
            assert wait_until("the message", other.arrived, LIMIT_S, 0.2) == [4711]
            page.click("Sinks")
            page.do("wait", "dt:text-is('Delivered') + dd:has-text('1')", "visible")
            assert not (faults := page.do("faults")), faults


def table_of(other):
    return {"Host": "127.0.0.1", "Port": str(other.line.port), "Database": "plant", "User": "causeway",
            "Password": variable("CAUSEWAY_SINK_DB"), "Table": other.place}


def test_postgres():
    deliver("postgres", table_of)


def test_mariadb():
    deliver("mariadb", table_of)


def test_kafka():
    deliver("kafka", lambda other: {"Brokers, one on each line": f"127.0.0.1:{other.line.port}", "Topic": other.place})


def test_mqtt():
    deliver("mqtt", lambda other: {"Host": "127.0.0.1", "Port": str(other.line.port), "Client id": "edge"},
            lambda other: {"Topic": other.place})


def test_influxdb():
    deliver("influxdb", lambda other: {"URL": other.url, "Database": "plant", "User": "causeway",
                                       "Password": variable("CAUSEWAY_SINK_PW")},
            lambda other: {"Measurement": other.place})


def test_s3():
    if not shutil.which("micromamba"):
        skip("it needs micromamba to install the server")
    deliver("s3", lambda other: {"URL": other.url, "Bucket": other.place, "Access key": variable("CAUSEWAY_SINK_KEY"),
                                 "Secret key": variable("CAUSEWAY_SINK_PW"), "Wait for more, in ms": "200"})


if __name__ == "__main__":
    tests = {name.removeprefix("test_"): test for name, test in globals().items() if name.startswith("test_")}
    with chromium.Browser(node_clients.install_or_skip(FOLDER, chromium.install, "the browser"), LIMIT_S) as page:
        run_tests([tests[kind] for kind in KINDS or tests])
