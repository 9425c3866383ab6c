"""The walks of console_test.py through the forms of the sinks that /v1/sink-kinds describes."""
import json
import socket

from console_form_walks import activated, write
from console_rule_walks import files_in_force, in_force

VARIABLE = "CAUSEWAY_SINK_WALK"
SECRET = "correct-horse-battery"
ROW = {"device": "7", "t": 31}


def forms(port):
    """For each type: what is typed, by label or by group and label, and the settings that must come of it."""
    server = {"Host": "127.0.0.1", "Port": str(port)}, {"host": "127.0.0.1", "port": port}
    url = f"http://127.0.0.1:{port}"
    named, secret = {"Name of the variable": VARIABLE}, {"env": VARIABLE}
    table = ({**server[0], "Database": "plant", "User": "hub", "Table": "heat", "Password": named},
             {**server[1], "database": "plant", "user": "hub", "table": "heat", "password": secret})
    return {
        "postgres": table,
        "mysql": table,
        "kafka": ({"Brokers, one on each line": f"127.0.0.1:{port}\n", "Topic": "heat", "SASL": "scram-sha-512",
                   "User": "hub", "Password": {**named, "Read from": "A file", "Path of the file": "secrets/walk"}},
                  {"brokers": [f"127.0.0.1:{port}"], "topic": "heat", "sasl": "scram-sha-512", "user": "hub",
                   "password": {"file": "secrets/walk"}}),
        "mqtt": ({**server[0], "Client id": "edge", "map out 1": {"Filter": "far/#", "Prefix there": "site/7/"},
                  "map in 1": {"Filter": "orders/#", "Top QoS": "1"}},
                 {**server[1], "client_id": "edge", "out": [{"filter": "far/#", "remote_prefix": "site/7/"}],
                  "in": [{"filter": "orders/#", "qos_max": 1}]}),
        "influxdb": ({"URL": url, "Organization": "works", "Bucket": "heat", "Token": named},
                     {"url": url, "org": "works", "bucket": "heat", "token": secret, "delivery_id": False}),
        "s3": ({"URL": url, "Bucket": "heat", "Access key": named, "Secret key": named},
               {"url": url, "bucket": "heat", "access_key": secret, "secret_key": secret}),
    }


def closed_port(walk):
    closed = walk.stack.enter_context(socket.socket())  # bound, so nobody else gets the port
    closed.bind(("127.0.0.1", 0))
    return closed.getsockname()[1]


def entries(walk):
    return json.loads(files_in_force(walk)["console.json"])


def state_of(walk, sink):
    return next(one for one in walk.api("GET", "/v1/sinks")["sinks"] if one["id"] == sink)


def test_sinks_of_each_kind_are_made_by_forms(walk, page):
    kinds = {kind["type"]: kind["title"] for kind in walk.api("GET", "/v1/sink-kinds")["kinds"]}
    typed = forms(closed_port(walk))
    assert list(typed) == list(kinds)
    with in_force(walk):
        walk.open("sinks")
        for kind, (fields, settings) in typed.items():
            page.ask("New sink")
            page.fill({"Name": kind, "URL": "http://127.0.0.1/of-another-type", "Type": kinds[kind]})
            if "out" in settings:
                page.click("Add map out")
                page.click("Add map in")
            if "delivery_id" in settings:
                page.click("Each point has the delivery's id as a field.")
            for label, text in fields.items():
                page.fill(text, row=label) if isinstance(text, dict) else page.fill({label: text})
            page.inspect(f"form-{kind}")
            activated(walk, page, lambda: page.answer("Create"))
            assert entries(walk)[-1] == {"sink": kind, "type": kind, **settings}
            assert state_of(walk, kind)["kind"] == kind

        walk.open("rules/new")
        write(page, "SQL", "SELECT topic(2) AS device, payload.temp AS t FROM 'plant/+/up'")
        templates = {"mysql": {"Fields, one on each line": "device: ${device}\nt: ${t}"},
                     "kafka": {"Topic": "heat-${device}", "Headers, one on each line": "unit: ${device}"},
                     "mqtt": {"Topic": "up/${device}", "QoS": "1"}, "influxdb": {"Measurement": "heat"}}
        for number, (kind, title) in enumerate(kinds.items(), 1):
            if number > 1:
                page.click("Add action")
            page.fill({"Action": f"Send to {title}", "Sink": kind, **templates.get(kind, {})}, row=f"action {number}")
        page.see("No errors")
        page.click("Try")
        page.inspect("form-rule-sinks", "rule-1 fires")
        outputs = {one["action"]: one for one in map(json.loads, page.texts("[aria-live] pre")[-1].splitlines())}
        assert {kind: (one["sink"], one["body"]) for kind, one in outputs.items()} == {k: (k, ROW) for k in kinds}
        assert (outputs["kafka"]["topic"], outputs["kafka"]["headers"]) == ("heat-7", {"unit": "7"})
        assert (outputs["mqtt"]["topic"], outputs["influxdb"]["measurement"]) == ("up/7", "heat")
        activated(walk, page, lambda: page.click("Save and activate"))
        page.click("mqtt.out")  # the rule of its maps leads to the sink
        page.inspect("sinks-of-each-kind", "plant/heat", "Coming in")
        assert SECRET not in page.texts("main")[0]


def test_sinks_are_edited_paused_and_resumed(walk, page):
    sink = {"sink": "store", "type": "postgres", **forms(closed_port(walk))["postgres"][1],
            "tls": {"ca_file": "secrets/walk"}, "breaker": {"failures": 9}}
    rule = {"id": "all", "sql": "SELECT topic FROM 'store/#'", "actions": [{"postgres": {"sink": "store"}}]}
    with in_force(walk, sink, rule):
        walk.open("sinks")
        page.ask("Edit")
        page.do("evaluate", "document.querySelector('dialog details').open = true")
        page.fill({"File of the CA": "", "Items in a batch at most": "50"})
        page.inspect("form-sink-tls")
        activated(walk, page, lambda: page.answer("Save"))
        assert json.loads(files_in_force(walk)["site.json"])[0] == {**sink, "tls": {}, "batch": {"max_items": 50}}

        page.act("Pause", row="store")
        walk.until("the pause", lambda: state_of(walk, "store")["state"] == "paused")
        walk.api("POST", "/v1/publish", {"topic": "store/1", "payload": "{}", "qos": 1})
        page.inspect("sink-paused", "Paused since", "1 message")
        assert state_of(walk, "store")["failed"] == 0
        page.act("Resume", row="store")
        walk.until("an attempt", lambda: state_of(walk, "store")["failed"])
        page.miss("Resume")


TESTS = [test for name, test in list(globals().items()) if name.startswith("test_")]
