"""Clients, subscribers and retained messages by the API and the command line, on a cluster of three.

Usage: sessions_test.py PATH_OF_CAUSEWAY [TEST...]    (with VERBOSE set, it shows every command and what it prints)
"""
import base64
import json
import os
import subprocess
import sys
from urllib.parse import quote

from hub import wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import CONNACK, PUBACK
from runner import chosen_tests, run_tests
from wire import Wire

PROGRAM = sys.argv[1]
DISCONNECT = 14
HOSTILE = ["<img src=x onerror=alert(1)>", "\x1b]0;x\x07\x1b[2J", "abc\u202efed", "a/../b/kick", ".", "..", "@..",
           "%41 +?#&", "-x", "\u00e9" * 32767 + "a", "\u00e9" * 32767 + "b"]
cluster = None


def until(what, condition):
    return wait_until(what, condition, 90, 0.1)


class Disturbed(Exception):
    """A leader changed or a node was slow, so the outcome of a change is not known."""


def undisturbed(test):
    """The test gets a name for its clients and topics, and a new one if it has to begin again."""
    def attempts():
        for attempt in range(5):
            terms = cluster.terms()
            try:
                return test(f"{test.__name__[5:9]}{attempt}")
            except Disturbed as why:
                print("again:", why)
            except (AssertionError, OSError) as why:
                # An election can close a connection, or make the hub deliver a message again.
                if not all(node.pid for node in cluster.nodes) or cluster.terms() == terms:
                    raise
                print("again, after an election:", repr(why))
            cluster.heal()
        raise AssertionError("it was disturbed every time")
    attempts.__name__ = test.__name__
    return attempts


def read(path, node=1, status=200):
    def whole():
        got, answer = cluster.node(node).get("/v1/" + path)
        return got == status and not {"missing_sets", "missing_nodes"} & set(answer) and answer
    return until(f"{status} for {path[:200]}", whole)


def rows(kind, query):
    """Of all pages, each from another node."""
    found, page = [], {"next": ""}
    for turn in range(200):
        page = read(f"{kind}?{query}&after={page['next']}", turn % 3 + 1)
        found += page[kind]
        if "next" not in page:
            return found
    raise AssertionError("the list does not end")


def ids(query):
    return [row["client_id"] for row in rows("clients", query)]


def change(method, path, body=b"", status=200):
    got, answer = cluster.node(1).send(method, "/v1/" + path, body)
    if got in (0, 503) or "missing_nodes" in answer:
        raise Disturbed(answer)
    assert got == status, (path, got, answer)
    return answer


def run(*words, code=0):
    done = subprocess.run([PROGRAM, *words, "--api", cluster.node(1).api], stdin=subprocess.DEVNULL, text=True,
                          capture_output=True, timeout=120)
    if "VERBOSE" in os.environ:
        print(f"$ causeway {ascii(' '.join(words))[1:-1][:100]}\n{done.stdout[:2000]}{done.stderr}")
    if "try again" in done.stderr or "incomplete" in done.stderr or "503" in done.stderr:
        raise Disturbed(done.stderr)
    assert done.returncode == code, (done.returncode, done.stdout, done.stderr)
    return done.stderr if code == 2 else done.stdout


def join(name, topic_filter=None, node=2, **options):
    try:
        wire = Wire(cluster.node(node), name, **options).accepted()
        return wire.subscribe(topic_filter, 1) if topic_filter else wire
    except (AssertionError, TypeError) as refusal:
        raise Disturbed(refusal)


def leave(name, topic_filter=None):
    join(name, topic_filter).close()
    until("it has left", lambda: not read("clients/" + quote(name, ""))["connected"])


def publish(topic, payload, **more):
    change("POST", "publish", {"topic": topic, "payload": payload, **more})


@undisturbed
def test_lists_are_in_order_and_filters_combine(p):
    wires = [join(f"{p}/{i}", f"{p}/{i}/down", node=i % 3 + 1) for i in range(6)]
    for i, messages in ((6, 0), (7, 1), (8, 5)):
        leave(f"{p}/{i}", f"{p}/{i}/down")
        for _ in range(messages):
            publish(f"{p}/{i}/down", "x")
    for _ in range(3):
        publish(f"{p}/1/down", "never acknowledged")
    for query, wanted in {"": range(9), "backlog=true": (1, 7, 8), "dropped=true": (8,), "connected=true": range(6),
                          "node=n2": (1, 4), "node=n2&backlog=true": (1,), "node=n3&backlog=true": (),
                          "product=none": ()}.items():
        until(query, lambda: ids(f"prefix={p}/&limit=2&{query}") == [f"{p}/{i}" for i in wanted])
    all_rows = rows("clients", f"prefix={p}/")
    assert len({row["set"] for row in all_rows}) > 1 and all_rows[8]["dropped"] == 2, all_rows
    assert [row["connection"]["node"] for row in all_rows[:len(wires)]] == ["n1", "n2", "n3"] * 2, all_rows
    assert len(run("client", "list", "--prefix", p, "--backlog", "--limit", "2").splitlines()) == 3
    assert len(json.loads(run("client", "list", "--prefix", p, "--all", "--json"))["clients"]) == 9


@undisturbed
def test_steering_a_connected_client(p):
    watcher = join(p + "-watcher", p + "/will")
    wire = join(p, p + "/+/down", will=(p + "/will", "gone"))
    for payload in "123":
        publish(p + "/a/down", payload)
    until("the messages", lambda: read("clients/" + p)["inbox_messages"] == 3)
    client = read("clients/" + p, node=3)
    assert [(one["payload"], one["state"]) for one in client["inbox"]] == [
        ("1", "in_flight"), ("2", "in_flight"), ("3", "waiting")], client
    assert client["will"]["payload"] == "gone" and client["connection"]["node"] == "n2", client
    assert p + "/+/down" in run("client", "show", p)

    assert "--yes" in run("client", "clear", p, code=2)
    assert "left 2" in run("client", "clear", p, "--yes")
    for _ in range(2):
        wire.send(PUBACK, wire.message()[1])
    publish(p + "/a/down", "4")
    assert wire.message()[0] == "4"

    run("client", "unsubscribe", p, p + "/+/down")
    assert "no subscription" in run("client", "unsubscribe", p, p + "/+/down", code=2)
    assert not rows("subscribers", f"topic={p}/a/down")

    run("client", "end", p, "--yes")
    assert wire.expect(DISCONNECT)[0] in (0x98, 0x8E)  # the second if its node was slow to hear
    assert watcher.message()[0] == "gone"
    assert not join(p).present


@undisturbed
def test_queue_consumers_are_closed_when_they_are_unsubscribed(p):
    wire = join(p, "$queue/jobs")
    assert change("DELETE", f"clients/{p}/subscriptions?filter=$queue/jobs") == {"unsubscribed": True, "kicked": True}
    wire.expect(DISCONNECT, b"\x98")
    assert not read("clients/" + p)["subscriptions"]


@undisturbed
def test_kick_ban_and_why(p):
    wire = join(p)
    run("client", "kick", p)
    wire.expect(DISCONNECT, b"\x98")
    run("client", "kick", p + "-nobody", code=1)
    wire = join(p)
    assert wire.present
    run("client", "ban", p, "--for", "1h", "--reason", "floods")
    wire.expect(DISCONNECT)
    until("a refusal", lambda: Wire(cluster.node(2), p).expect(CONNACK)[1] != 0)
    until("the reason", lambda: read(f"clients/{p}/why")["cause"] == "banned")
    until("the words", lambda: "banned" in run("client", "why", p) and "refused" in run("client", "history", p))
    assert p in run("client", "refused", "--prefix", p)
    run("ban", "remove", "client_id", p)
    assert f"/v1/clients/{p}/kick" in json.dumps(read("audit"))


@undisturbed
def test_hostile_ids_are_listed_shown_and_ended(p):
    wires = [join(name, p + "/all") for name in HOSTILE]
    listed = rows("subscribers", f"topic={p}/all&limit=1")
    assert [read("clients/" + row["handle"], 3)["client_id"] for row in listed] == sorted(HOSTILE)
    for query in ("", "node=n2"):
        assert ids(f"prefix=%C3%A9&limit=1&{query}") == ["\u00e9" * 128] * 2
    shown = run("topic", "who", p + "/all") + run("client", "list")
    shown += run("client", "show", HOSTILE[1]) + run("client", "history", HOSTILE[2])
    assert shown.replace("\n", "").isprintable() and max(map(len, shown.splitlines())) < 200, ascii(shown)
    for words, name in ((["--handle", "%2Dx"], "-x"), ([".."], ".."), ([HOSTILE[-1]], HOSTILE[-1])):
        assert json.loads(run("client", "show", "--json", *words))["client_id"] == name
    for row in listed:
        read("clients/" + row["handle"])
        change("DELETE", f"clients/{row['handle']}/session")
    for wire in wires:
        wire.expect(DISCONNECT)
    assert "256 bytes" in change("POST", f"clients/{listed[-1]['handle']}/ban", status=400)["error"]
    assert not rows("subscribers", f"topic={p}/all")


@undisturbed
def test_who_gets_a_topic(p):
    rules = [{"id": name, "sql": f"SELECT * FROM '{p}/+/{name}'", "actions": [{"queue": {"name": "q"}}]}
             for name in ("up", "other")]
    change("PUT", "rules", {"files": [{"name": "r.json", "text": json.dumps(rules)}]})
    for name, topic_filter in (("a", f"{p}/#"), ("b", f"$share/g/{p}/+/up"), ("c", f"{p}/8/up")):
        leave(p + name, topic_filter)
    assert [(row["client_id"], row.get("group")) for row in rows("subscribers", f"topic={p}/7/up")] == [
        (p + "a", None), (p + "b", "g")]
    until("the rule", lambda: read(f"subscribers?topic={p}/7/up")["rules"] == ["up"])
    assert "Rules that read it: up" in run("topic", "who", p + "/7/up")


@undisturbed
def test_retained_messages(p):
    topics = [f"{p}/{i}/state" for i in range(7)]
    for topic in topics:
        publish(topic, "secret" + "\u20ac" * 200, retain=True)
    publish(p + "/raw", base64.b64encode(b"\xff\0").decode(), encoding="base64", retain=True)
    listed = rows("retained", f"filter={p}/%2B/state&limit=3")
    assert [row["topic"] for row in listed] == topics
    assert listed[0]["payload"] == "secret" + "\u20ac" * 83 and listed[0]["payload_cut"]
    assert run("topic", "retained", topics[0], "--read") == "secret" + "\u20ac" * 200
    assert "(binary)" in run("topic", "retained")

    leave(p, topics[0])
    until("the retained message", lambda: "secret" in json.dumps(read("clients/" + p)))
    reader = change("POST", "tokens", {"role": "read-only"}, 201)
    until("the token", lambda: reader["id"] in json.dumps(read("tokens")))
    for words in (["topic", "retained"], ["topic", "retained", topics[0], "--read"], ["client", "show", p]):
        shown = run(*words, "--json", "--token", reader["token"])
        assert "payload_bytes" in shown and "secret" not in shown, shown
    for words in (["topic", "retained", "#", "--clear"], ["client", "end", p]):
        assert "403" in run(*words, "--yes", "--token", reader["token"], code=2)

    assert "cleared 7" in run("topic", "retained", p + "/+/state", "--clear", "--yes")
    assert change("DELETE", f"retained/{p}%2Fraw") == {"cleared": 1}
    assert not rows("retained", f"filter={p}/%23")


def test_bad_requests_say_what_is_wrong():
    for path, status, word in (
            ("clients?limit=0", 400, "limit"), ("clients?prefx=a", 400, "prefix"), ("clients?prefix=%zz", 400, "UTF-8"),
            ("clients?backlog=no", 400, "true"), ("clients?after=!", 400, "next"), ("clients/%ff", 400, "UTF-8"),
            ("clients/a/b", 404, "%2F"), ("clients/nobody", 404, "why"), ("clients/a/kick", 405, "POST"),
            ("clients/@" + "0" * 32, 410, "list again"), ("subscribers?topic=%23", 400, "topic"),
            ("retained?filter=a%23", 400, "filter"), ("retained/%23", 400, "filter")):
        assert word in read(path, status=status)["error"], path
    change("DELETE", "retained", status=400)
    change("POST", "clients/a/ban", {"reason": 7}, 400)


@undisturbed
def test_lost_nodes_and_sets_are_named(p):
    leave(p)
    cluster.node(3).kill()
    assert read(f"clients?prefix={p}")["clients"][0]["client_id"] == p
    assert "n3" in cluster.node(1).read("/v1/clients?connected=true")["missing_nodes"]
    cluster.node(2).kill()
    until("no set answers", lambda: cluster.node(1).read("/v1/clients").get("missing_sets") == [1, 2, 3, 4])


if __name__ == "__main__":
    limits = {"limits": {"inbox_messages_max": 3, "inflight_max": 2}}
    with LocalCluster.fresh(PROGRAM, overrides=STEADY_LEADERS | limits) as cluster:
        read("clients")
        run_tests(chosen_tests(sys.modules[__name__]), cluster)
