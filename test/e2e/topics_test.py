"""Topics, and the hub's calls to the endpoints of queues, on three nodes: topics_test.py PROGRAM [TEST...]"""
import collections
import concurrent.futures
import hmac
import http.server
import json
import sys
import threading
import time
import urllib.parse

from hub import Api, Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from ports import reserved_port
from runner import chosen_tests, run_tests

Call = collections.namedtuple("Call", "headers body")


class Server(http.server.ThreadingHTTPServer):
    """Keeps its `calls`. `answer` makes a status of each, or an object to send with 200."""
    request_queue_size = 512

    def __init__(self, answer=lambda call: 200, port=0):
        super().__init__(("127.0.0.1", port), Handler)
        self.answer, self.calls, self.url = answer, [], f"http://127.0.0.1:{self.server_port}/in"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def bodies(self):
        return {call.body for call in list(self.calls)}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        size = int(self.headers["Content-Length"])
        call = Call(self.headers, self.rfile.read(size))
        if len(call.body) == size:
            self.server.calls.append(call)
            answer = self.server.answer(call)
            status = answer if isinstance(answer, int) else 200
            self.wfile.write(f"HTTP/1.0 {status} X\r\n\r\n{json.dumps(answer)}".encode())


class App(Api):
    def __init__(self, name, **grants):
        made = ask("POST", "tokens", {"description": name, **grants})
        self.api, self.secret, self.id = cluster.nodes[0].api, made["token"], "token:" + made["id"]
        until("the token is known", lambda: self.get("/v1/topics")[0] == 200)

    def token(self):
        return self.secret


def until(what, condition):
    return wait_until(what, condition, 120, 0.1)


def ask(method, path, body=b"", status=None, by=None):
    """Repeats it while a set has no leader. Without a `status` it must succeed."""
    api, answers = by or next(node for node in cluster.nodes if node.pid), []
    until(path, lambda: answers.append(api.send(method, "/v1/" + path, body)) or answers[-1][0] not in (0, 503))
    good = (status,) if status else (200, 201, 202, 404) if len(answers) > 1 else (200, 201, 202)
    assert answers[-1][0] in good, (method, path, answers[-1])
    return answers[-1][1]


def held(queue):
    return ask("GET", f"queues/{queue}/messages?max=256")["messages"]


def payloads(queue):
    return [message["payload"] for message in held(queue)]


def batch(texts, **more):
    return {"messages": [{"payload": str(text), "deduplication_id": str(text), **more} for text in texts]}


def await_empty(queue, by=None):
    def empty():
        described = ask("GET", f"queues/{queue}", by=by)
        return described["counts"]["messages"] == 0 and not described["missing_sets"]
    until(f"{queue} is empty", empty)


def total(metric):
    return sum(node.metrics().get(metric, 0) for node in cluster.nodes)


def is_signed(call, secret):
    parts = dict(part.split("=") for part in call.headers["Causeway-Signature"].split(","))
    return parts["sha256"] == hmac.new(secret, parts["t"].encode() + b"." + call.body, "sha256").hexdigest()


def test_copies_go_by_filters_to_all_or_none():
    ask("PUT", "topics/news")
    ask("PUT", "queues/red", {"max_messages": 2})
    wanted = {"a": {"queue": "eu", "binding_keys": ["eu.#"]}, "b": {"queue": "eu", "binding_keys": ["*.fr"]},
              "c": {"queue": "red", "tags": ["red"]}, "d": {"queue": "both", "tags": ["red"], "binding_keys": ["eu.*"]}}
    with concurrent.futures.ThreadPoolExecutor(4) as pool:  # none may overwrite another
        list(pool.map(lambda name: ask("PUT", f"topics/news/subscriptions/{name}", wanted[name]), wanted))
    sent = [("eu.fr", ["red"]), ("eu", []), ("us", ["blue", "red"]), ("us.eu", []), ("eu.it", ["red"])]
    messages = [{"payload": key, "routing_key": key, "tags": tags, "deduplication_id": key} for key, tags in sent]
    results = ask("POST", "topics/news/messages", {"messages": [{"payload": 5}, *messages]})["results"]
    assert [one.get("code", one.get("copies")) for one in results] == ["invalid", 3, 1, 1, 0, "full"], results
    assert "queue red" in ask("POST", "topics/news/messages", messages[4], 507)["error"]
    assert ask("POST", "topics/news/messages", messages[0], 201) == results[1] | {"duplicate": True}
    assert [payloads(queue) for queue in ("eu", "red", "both")] == [["eu.fr", "eu"], ["eu.fr", "us"], ["eu.fr"]]
    assert [(one["uid"], one["topic"]) for one in held("both")] == [(results[1]["uid"], "eu.fr")]
    topic = ask("PUT", "topics/news", {"labels": {"a": "b"}}, 200)
    assert (topic["published"], topic["unmatched"], topic["copies"], len(topic["subscriptions"])) == (4, 1, 5, 4)
    assert ask("PUT", "topics/news", topic) == topic
    ask("DELETE", "topics/news/subscriptions/c")
    assert ask("POST", "topics/news/messages", messages[4])["copies"] == 2
    ask("DELETE", "topics/news")
    ask("POST", "topics/news/messages", messages[0], 404)
    assert payloads("red") == ["eu.fr", "us"]


def test_bad_requests_and_the_list():
    names = [f"list{n}" for n in range(5)]
    for name in names:
        ask("PUT", f"topics/{name}")
    ask("PUT", "queues/push.list0.taken")
    url = Server().url
    for method, path, body, status, words in [
            ("PUT", "a:b", {}, 400, "name"), ("PUT", "list0", {"lables": {}}, 400, "lables"),
            ("PUT", "list0?revision=0", {}, 409, "revision"), ("PUT", "list0", {"subscriptions": []}, 400, "by one"),
            ("POST", "list0", {}, 405, "PUT"), ("POST", "list0/receive", {}, 404, "docs/reference/queue-api.md"),
            ("PUT", "none/subscriptions/s", {"queue": "q"}, 404, "no topic none"),
            ("DELETE", "list0/subscriptions/s", {}, 404, "no subscription s"),
            ("PUT", "list0/subscriptions/a.b", {"queue": "q"}, 400, "name"),
            ("PUT", "list0/subscriptions/s", {"queue": "q", "url": url}, 400, "not both"),
            ("PUT", "list0/subscriptions/s", {"queue": "q", "binding_keys": ["eu*"]}, 400, "whole words"),
            ("PUT", "list0/subscriptions/s", {"queue": "q", "tags": ["eu "]}, 400, "which ends with a blank"),
            ("PUT", "list0?revision=0", {}, 409, "list0 exists already"),
            ("PUT", "list0/subscriptions/s", {"url": "nowhere"}, 400, "http://"),
            ("PUT", "list0/subscriptions/" + "s" * 128, {"url": url}, 400, "shorter"),
            ("PUT", "list0/subscriptions/taken", {"url": url}, 409, "push.list0.taken")]:
        assert words in ask(method, "topics/" + path, body, status)["error"], path
    listed, page = [], {"next": ""}
    while "next" in page:
        page = ask("GET", f"topics?prefix=list&max=2&after={page['next']}")
        listed.append([topic["name"] for topic in page["topics"]])
    assert listed == [names[:2], names[2:4], names[4:]], listed
    ask("DELETE", "topics/list0")
    ask("GET", "queues/push.list0.taken", status=200)


def test_rights():
    owner, other = App("owner", role="app", queues=["shop*"]), App("other", role="app", queues=["mine"])
    reader = App("reader", role="read-only")
    assert ask("PUT", "topics/shop", by=owner)["owner"] == owner.id
    ask("PUT", "topics/shop/subscriptions/own", {"queue": "shop-log"}, by=owner)
    ask("PUT", "topics/shop/subscriptions/web", {"url": Server().url}, 403, owner)
    assert ask("GET", "topics", by=other) == {"topics": []}
    ask("GET", "topics/shop", status=403, by=other)
    ask("GET", "topics/shop", by=reader)
    ask("PUT", "topics/shop/subscriptions/s", {"queue": "mine"}, 403, other)
    ask("PUT", "topics/shop", {"rights": {other.id: ["receive"]}}, by=owner)
    assert [topic["name"] for topic in ask("GET", "topics", by=other)["topics"]] == ["shop"]
    for method, path, body in [("PUT", "2", {}), ("PUT", "", {}), ("DELETE", "", {}), ("POST", "/messages", batch("x")),
                               ("PUT", "/subscriptions/s", {"queue": "shop-log"}), ("DELETE", "/subscriptions/own", {}),
                               ("PUT", "/subscriptions/own", {"queue": "mine"})]:
        for app in (other, reader):
            ask(method, "topics/shop" + path, body, 403, app)
    ask("PUT", "topics/shop/subscriptions/s", {"queue": "mine"}, by=other)
    ask("DELETE", "topics/shop/subscriptions/s", by=other)
    ask("PUT", "topics/shop", {"rights": {other.id: ["send"]}}, by=owner)
    assert ask("POST", "topics/shop/messages", {"payload": "x"}, by=other)["copies"] == 1
    until("its record",
          lambda: "DELETE /v1/topics/shop/subscriptions/s" in json.dumps(ask("GET", "audit?from=1&max=1000")))


def test_http_subscriptions():
    raw, wrapped = Server(), Server()
    ask("PUT", "topics/web")
    ask("PUT", "topics/web/subscriptions/raw", {"url": raw.url, "secret": "hush", "headers": {"X-Key": "k"}})
    ask("PUT", "topics/web/subscriptions/json", {"url": wrapped.url, "format": "json"})
    message = {"payload": "AP8=", "encoding": "base64", "key": "ü\r\nX-More: 1", "tags": ["a,b", "c"],
               "attributes": {"n": "1&m=2"}, "deduplication_id": "1"}
    uid = ask("POST", "topics/web/messages", message | {"routing_key": "a.b"})["uid"]
    until("both are called", lambda: raw.calls and wrapped.calls)
    headers, body = raw.calls[0]
    assert body == b"\0\xff" and is_signed(raw.calls[0], b"hush") and "X-More" not in headers
    assert urllib.parse.unquote(headers["Causeway-Key"]) == message["key"] and headers["X-Key"] == "k"
    assert [headers["Causeway-" + name] for name in ("Delivery", "Queue", "Topic", "Tags", "Attributes")] == [
        uid, "push.web.raw", "a.b", "a%2Cb,c", "n=1%26m%3D2"]
    got = json.loads(wrapped.calls[0].body)["message"]
    assert got == got | message | {"uid": uid} and "receipt" not in got, got
    queue = ask("PATCH", "queues/push.web.raw", {"retry_s": [7]})
    assert queue["retention_s"] == 86400 and "hush" not in json.dumps(queue)
    ask("POST", "topics/web/messages", {"payload": "long", "key": "k" * 5000})
    until("it comes", lambda: any(call.headers["Causeway-Omitted"] == "Causeway-Key" for call in raw.calls))
    await_empty("push.web.raw")
    moved = Server()
    ask("PUT", "topics/web/subscriptions/raw", {"url": moved.url}, 200)
    until("the new one is called", lambda: ask("POST", "topics/web/messages", {"payload": "x"}) and moved.calls)
    assert ask("GET", "queues/push.web.raw")["retry_s"] == [7]
    for path, queue in (("web/subscriptions/raw", "raw"), ("web", "json")):
        ask("GET", f"queues/push.web.{queue}", status=200)
        ask("DELETE", "topics/" + path + ("?confirm=true" if queue == "raw" else ""))
        until("its queue is gone", lambda: cluster.nodes[0].get(f"/v1/queues/push.web.{queue}")[0] == 404)


def test_failures_become_dead_letters_with_their_causes():
    picky, mute = Server(lambda call: 500 if call.body == b"bad" else 204), Server(lambda call: time.sleep(600))
    endpoints = {"500": {"url": picky.url}, "timed": {"url": mute.url, "timeout_s": 1},
                 "403": {"url": cluster.nodes[0].api + "/v1/queues/itself/messages"}}
    for cause, push in endpoints.items():
        ask("PUT", f"queues/dead{cause}")
        ask("PUT", f"queues/q{cause}",
            {"push": push, "retry_s": [0], "max_receive_count": 3, "dead_letter": f"dead{cause}"})
        ask("POST", f"queues/q{cause}/messages", batch(["bad"]))
    ask("POST", "queues/q500/messages", batch(["good"]))
    for cause in endpoints:
        await_empty(f"q{cause}")
        (letter,) = held(f"dead{cause}")
        notes = [attempt.get("note", "") for attempt in letter["attempts"]]
        assert len(notes) == 3 and any(cause in note for note in notes), letter
    assert len({call.headers["Causeway-Delivery"] for call in picky.calls if call.body == b"bad"}) == 1
    ask("PATCH", "queues/q403", {"push": None})
    until("it is forgotten", lambda: total('causeway_push_failing{queue="q403"}') == 0)


def test_a_dead_endpoint_is_tried_slowly_until_it_is_back():
    port, failed = reserved_port(), 'causeway_push_deliveries_total{outcome="failed"}'
    before, begin = total(failed), time.monotonic()
    ask("PUT", "queues/down", {"push": {"url": f"http://127.0.0.1:{port}/?key=hush"}, "retry_s": [0]})
    ask("POST", "queues/down/messages", batch(range(30)))
    until("it has failed often", lambda: total(failed) - before >= 27)
    assert total(failed) - before <= 3 * (8 + time.monotonic() - begin)
    assert total('causeway_push_failing{queue="down"}') >= 1
    back = Server(port=port)
    await_empty("down")
    assert len(back.bodies()) == 30
    until("the log says so", lambda: any("queue down: push to" in line and "works again" in line
                                         for node in cluster.nodes for line in node.log_text().splitlines()))
    log = [line for node in cluster.nodes for line in node.log_text().splitlines() if "queue down: push to" in line]
    assert 1 <= sum("failed: no answer" in line for line in log) <= 3 * (2 + (time.monotonic() - begin) // 60), log
    assert "hush" not in str(log), log


def test_endpoints_that_hang_are_bounded_and_leave_room():
    go_on = threading.Event()
    slow, quick = Server(lambda call: go_on.wait() and 200), Server()
    with Hub(sys.argv[1]) as hub:
        go_on.set()
        ask("PUT", "queues/quick", {"push": {"url": quick.url}}, by=hub)
        for queue in "abc":  # they earn their whole window
            ask("PUT", f"queues/{queue}", {"push": {"url": slow.url, "max_in_flight": 64, "timeout_s": 300}}, by=hub)
            ask("POST", f"queues/{queue}/messages", batch(range(64)), by=hub)
            await_empty(queue, hub)
        for queues, body, least in (("abc", batch(range(100, 164)), 128), ("a" * 40, {"payload": "x" * 2 ** 19}, 32)):
            go_on.clear()
            for queue in queues:
                ask("POST", f"queues/{queue}/messages", body, by=hub)
            until("the room is taken", lambda: hub.metrics()["causeway_push_in_flight"] >= least)
            ask("POST", "queues/quick/messages", {"messages": [{"payload": "x"}] * 5}, by=hub)
            await_empty("quick", hub)
            assert hub.metrics()["causeway_push_in_flight"] <= least + 4
            go_on.set()
            for queue in "abc":
                await_empty(queue, hub)
        mute = Server(lambda call: time.sleep(600))  # and the hub stops with a request under way
        ask("PUT", "queues/mute", {"push": {"url": mute.url}}, by=hub)
        ask("POST", "queues/mute/messages", batch("x"), by=hub)
        until("it is called", lambda: mute.calls)


def test_check_backs_are_made_until_the_producer_knows():
    answers = {"yes": [{"decision": "unknown"}, {"decision": "commit"}], "no": [{"decision": "rollback"}],
               "odd": [500, {"decision": True}, {"decision": "commit"}]}

    def answer(call):
        left = answers[json.loads(call.body)["transaction"]["id"]]
        return left.pop(0) if len(left) > 1 else left[0]
    producer = Server(answer)
    ask("PUT", "queues/asked", {"check": {"url": producer.url, "secret": "hush"}, "check_after_s": 1})
    home = ask("POST", "queues/asked/messages", batch(["plain"]))["results"][0]["set"]
    for name in answers:
        ask("PUT", f"queues/asked/transactions/{name}", batch([name]))
    cluster.leader_of(home).kill()
    until("all are decided", lambda: not ask("GET", "queues/asked/transactions")["transactions"])
    assert sorted(payloads("asked")) == ["odd", "plain", "yes"] and all(len(left) == 1 for left in answers.values())
    assert all(is_signed(call, b"hush") for call in producer.calls)


def test_a_killed_leader_loses_no_copy_and_keeps_the_order():
    killed = threading.Event()
    endpoint = Server(lambda call: (int(call.body) < 10 or killed.wait()) and 200)
    ask("PUT", "topics/run")
    ask("PUT", "topics/run/subscriptions/queue", {"queue": "copies"})
    ask("PUT", "topics/run/subscriptions/web", {"url": endpoint.url, "timeout_s": 3})
    ask("PATCH", "queues/push.run.web", {"ordered": True})
    ask("POST", "topics/run/messages", batch(range(20), key="k"))
    until("one is under way", lambda: b"10" in endpoint.bodies())
    cluster.leader_of(held("copies")[0]["set"]).kill()
    killed.set()
    ask("POST", "topics/run/messages", batch(range(40), key="k"))
    until("all have come", lambda: len(endpoint.bodies()) == 40)
    await_empty("push.run.web")
    assert payloads("copies") == [str(n) for n in range(40)]
    first_calls = dict.fromkeys((call.headers["Causeway-Delivery"], int(call.body)) for call in endpoint.calls)
    assert [n for _, n in first_calls] == list(range(40)), first_calls


def test_another_node_delivers_what_a_killed_one_had_under_way():
    killed = threading.Event()
    endpoint = Server(lambda call: 200 if killed.is_set() else time.sleep(600))
    ask("PUT", "queues/orphan", {"push": {"url": endpoint.url, "timeout_s": 2}, "retry_s": [0]})
    ask("POST", "queues/orphan/messages", batch("x"))
    until("it is called", lambda: endpoint.calls)
    until("by whom", lambda: [node for node in cluster.nodes if node.metrics()["causeway_push_in_flight"]])[0].kill()
    killed.set()
    await_empty("orphan")
    assert len(endpoint.calls) > 1 and len({call.headers["Causeway-Delivery"] for call in endpoint.calls}) == 1


if __name__ == "__main__":
    with LocalCluster.fresh(sys.argv[1], sets=3, overrides=STEADY_LEADERS) as cluster:
        run_tests(chosen_tests(sys.modules[__name__]), cluster)
