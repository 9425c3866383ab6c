"""`causeway sink test` up to the connection and for HTTP, and what holds for every kind of destination."""
import json
import sys

from hub import Hook, Hub
from ports import reserved_port
from runner import chosen_tests, run_tests
from sink_rig import await_sink, sink_test

PROGRAM = sys.argv[1]


def rules_for(sink, tested=True):
    rule = {"id": "r", "sql": "SELECT payload.n AS n FROM 'a'", "actions": [{sink["type"]: {"sink": "out"}}]}
    tests = [{"topic": "a", "payload": {"n": 7}, "expect": [{"action": sink["type"]}]}]
    return [{"sink": "out", **sink}, rule | ({"tests": tests} if tested else {})]


def steps(sink, *flags, environment=None, tested=True):
    code, said = sink_test(PROGRAM, rules_for(sink, tested), environment, "--json", *flags)
    (tried,) = json.loads(said)["sinks"]
    assert code == (0 if tried["passed"] else 1), said
    return [(step["step"], step["passed"]) for step in tried["steps"]], said


def test_an_http_sink_gets_what_the_rules_test_makes():
    hook = Hook(lambda calls: 200 if calls == 1 else 401)
    sink, reached = {"type": "http", "url": hook.url}, [("name", True), ("connection", True)]
    assert steps(sink, "--no-write")[0] == reached
    found, said = steps(sink, tested=False)
    assert found == reached and "Nothing was written" in said and not hook.calls
    assert steps(sink)[0] == [*reached, ("request", True)]
    assert [body for _, body, _ in hook.calls] == ['{"n":7}']
    code, said = sink_test(PROGRAM, rules_for(sink))
    assert code == 1 and "FAILED" in said and "http 401" in said, said


def test_a_closed_port_a_missing_secret_and_an_unknown_sink_are_named():
    sink = {"type": "postgres", "host": "127.0.0.1", "port": reserved_port(), "database": "d", "user": "u",
            "table": "t", "password": {"env": "CAUSEWAY_SINK_TRIAL"}}
    found, said = steps(sink)
    assert found == [("settings", False)] and "CAUSEWAY_SINK_TRIAL is not set" in said, said
    found, said = steps(sink, environment={"CAUSEWAY_SINK_TRIAL": "hunter2"})
    assert found == [("name", True), ("connection", False)] and "Connection refused" in said, said
    code, said = sink_test(PROGRAM, rules_for(sink), None, "--sink", "other")
    assert code == 2 and "has no sink other" in said, said


def test_a_secret_that_is_written_into_the_file_is_refused_and_not_repeated():
    database = {"type": "postgres", "host": "h", "database": "d", "user": "u", "table": "t"}
    for sink, words in ((database | {"password": "hunter2"}, "is a secret"),
                        (database | {"host": "postgres://u:hunter2@h/d"}, "only a name or an address"),
                        ({"type": "influxdb", "database": "d", "url": "http://u:hunter2@h"}, "have no user")):
        code, said = sink_test(PROGRAM, rules_for(sink))
        assert code == 1 and words in said and "*******" in said and "hunter2" not in said, said


def test_a_destination_has_no_rights_at_the_hubs_own_api():
    port = reserved_port()
    sink = {"type": "influxdb", "url": f"http://127.0.0.1:{port}/v1/tokens", "database": "d"}
    with Hub(PROGRAM, rules_for(sink), {"api": {"bind": f"127.0.0.1:{port}"}}) as hub:
        assert hub.post("/v1/publish", {"topic": "a", "payload": '{"n": 1}'})[0] == 200
        said = await_sink(hub, "out", lambda said: said["last_error"])
        assert "a delivery of a rule has no rights here" in said["last_error"]["error"], said
        kinds = hub.read("/v1/sink-kinds")["kinds"]
        assert [kind["type"] for kind in kinds] == ["postgres", "mysql", "kafka", "mqtt", "influxdb", "s3"]


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
