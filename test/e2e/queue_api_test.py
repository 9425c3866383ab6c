"""The HTTP API of queues: exact answers from one node with several sets, and everything on three while leaders die.

Usage: queue_api_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import collections
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import pathlib
import sys
import tempfile
import threading

from fleet import names_in_each_set, set_of
from hub import wait_until
from local_cluster import LocalCluster
from rig.cluster import own_hosts
from runner import chosen_tests, run_tests

SETS = 3
LONG = {"visibility_timeout_s": 3600}
RULES = [{"id": "spread", "sql": "SELECT payload FROM 'spread/#'", "actions": [{"queue": {"name": "spread"}}]},
         {"queue": "declared", "visibility_timeout_s": 60}]
single = None


def ask(node, method, path, body=None, token=None):
    """(status, answer); a path without a leading slash is below /v1/queues/. Status 0: no answer."""
    with contextlib.closing(http.client.HTTPConnection(node.host, 8080, timeout=90)) as connection:
        try:
            connection.request(method, path if path.startswith("/") else "/v1/queues/" + path,
                               json.dumps(body) if isinstance(body, dict) else body,
                               {"Authorization": "Bearer " + token} if token else {})
            answer = connection.getresponse()
            return answer.status, json.loads(answer.read())
        except (OSError, http.client.HTTPException):
            return 0, {}


class Caller:
    """Goes round the nodes until one has an answer, as an app would."""

    def __init__(self, cluster=None, **token):
        self.nodes = itertools.cycle((cluster or single).nodes)
        self.token = None
        if token:
            made = self("POST", "/v1/tokens", **token)
            self.token, self.id = made["token"], "token:" + made["id"]

    def ask(self, method, path, body):
        def answered():
            status, answer = ask(next(self.nodes), method, path, body, self.token)
            return status not in (0, 401, 503) and (status, answer)
        return wait_until(f"an answer to {method} {path}", answered, 120, 0.05)

    def __call__(self, method, path, **body):
        status, answer = self.ask(method, path, body)
        assert status < 300, (method, path, status, answer)
        return answer

    def refused(self, code, words, method, path, body=None):
        status, answer = self.ask(method, path, body)
        assert status >= 400 and answer.get("code") == code and words in answer["error"], (path, body, status, answer)

    def receive(self, queue, **body):
        return self("POST", queue + "/receive", **{"max": 100, **LONG, **body})["messages"]

    def browse(self, queue, query="max=256"):
        page, found = {"next": ""}, []
        while "next" in page:
            page = self("GET", f"{queue}/messages?{query}&after={page['next']}")
            found += page["messages"]
        return found

    def counts(self, queue):
        return wait_until("all sets", lambda: not (one := self("GET", queue))["missing_sets"] and one, 120)["counts"]

    def finish(self, queue):
        """Waits for the newest job."""
        return wait_until("the job's end", lambda: (job := self("GET", queue + "/jobs")["jobs"][-1])["ended_at_ms"]
                          and job, 120, 0.1)


def each(key, items):
    return [item.get(key) for item in items]


def test_messages_come_back_as_they_were_sent():
    api = Caller()
    whole = {"payload": 'a"\\\n\x01é😀' * 300, "key": "k\0", "tags": ["red", "big"], "deduplication_id": "d",
             "attributes": {"s": "x", "n": {"type": "Number", "value": "7"}, "b": {"type": "Binary", "value": "AP8="}}}
    results = api("POST", "plain/messages", messages=[{"payload": "AAH/", "encoding": "base64"}, whole, whole,
                                                      {"payload": "later", "delay_s": 3600}])["results"]
    assert each("duplicate", results) == [False, False, True, False] and results[1]["uid"] == results[2]["uid"]
    tagged, = api.receive("plain", tags=["big"])
    assert tagged.items() >= whole.items() and tagged["uid"] == results[1]["uid"], tagged
    seen = api.browse("plain", "max=1")
    assert each("state", seen) == ["ready", "leased", "delayed"] and not any(each("receipt", seen))
    assert (seen[0]["payload"], seen[0]["encoding"]) == ("AAH/", "base64")
    for query, count in (("tag=red", 1), ("from=1h30m", 3), ("before=2d", 0), ("from=2001-01-01T00:00:00+02:00", 3),
                         (f"id={tagged['set']}.{tagged['id']}", 1), ("kept", 0)):
        assert len(api.browse("plain", query)) == count, query
    api("PUT", "content", deduplicate_by_content=True, wait_s=30, delay_s=1)
    assert [api("POST", "content/messages", payload="same")["duplicate"] for _ in range(2)] == [False, True]
    assert len(api.receive("content")) == 1, "the queue's wait_s outlasts its delay_s"


def test_one_message_is_deleted():
    api = Caller()
    api("PUT", "one", ordered=True)
    api("POST", "one/messages", messages=[{"payload": text, "key": "k"} for text in "abc"])
    [held] = api("POST", "one/receive", **LONG)["messages"]
    path = f"one/messages?id={held['set']}.{held['id']}"
    api.refused("invalid", "id", "DELETE", "one/messages", {})
    Caller(role="app", queues=["one"]).refused("forbidden", "manage", "DELETE", path, {})
    job = api("DELETE", path)
    assert (job["kind"], job["state"], job["done"]) == ("drop", "done", 1), job
    api.refused("not_found", "no message with this id", "DELETE", path, {})
    assert api("POST", "one/ack", receipts=[held["receipt"]])["acknowledged"] == 0
    assert each("payload", api("POST", "one/receive")["messages"]) == ["b"]


def test_creating_and_deleting_name_a_revision():
    api = Caller()
    first = api("PUT", "revised?revision=0", delay_s=1)["revision"]
    api.refused("conflict", "revised exists already", "PUT", "revised?revision=0", {})
    second = api("PATCH", "revised", delay_s=2)["revision"]
    api.refused("conflict", "another revision", "DELETE", f"revised?revision={first}", {})
    assert api("DELETE", f"revised?revision={second}") == {"deleted": "revised"}


def test_settings():
    api = Caller()
    check = {"url": "http://127.0.0.1:1/a?key=hush", "secret": "hush", "headers": {"X-Key": "hush"}}
    assert api.ask("PUT", "Orders?revision=0", {"delay_s": 5, "labels": {"a": "b"}, "check": check})[0] == 201
    read = api("GET", "Orders")
    assert api("PUT", "Orders", **read)["revision"] == read["revision"], "nothing changed, not even the secrets"
    patched = api("PATCH", "Orders", delay_s=None, ordered=True)
    assert (patched["delay_s"], patched["ordered"], patched["labels"]) == (0, True, {"a": "b"})
    wait_until("its record", lambda: "delay_s=0, ordered=true" in json.dumps(api("GET", "/v1/audit?max=1000")))
    log = json.dumps([read, patched, api("GET", "/v1/audit?max=1000")])
    assert "hush" not in log
    api.refused("conflict", "read it again", "PUT", "Orders", read)
    api.refused("invalid", "check.secret", "PATCH", "Orders",
                {"check": {**read["check"], "url": "http://127.0.0.1:1/b"}})
    assert api("PUT", "Orders")["check"] == read["check"]
    assert api("PUT", "Orders", check=None)["check"] is None
    api.refused("similar_name", "Orders", "PUT", "orders")
    for method in ("GET", "PATCH", "DELETE"):
        api.refused("not_found", "did you mean Orders?", method, "orders")
    api("PUT", "orders?allow_similar")
    api.refused("declared", "visibility_timeout_s is 60", "PUT", "declared", {"visibility_timeout_s": 5})
    api.refused("declared", "rule file", "DELETE", "declared")
    assert api("PUT", "declared", rewind_s=60)["visibility_timeout_s"] == 60


def test_a_queue_in_all_sets_is_browsed_redriven_rewound_and_purged():
    api = Caller()
    api("PUT", "spread", dead_letter="spread-dead", rewind_s=3600)
    for topic in names_in_each_set("spread/{}", SETS) * 4:
        api("POST", "/v1/publish", topic=topic, payload="1")
    seen = api.browse("spread")
    assert len(seen) == 12 and len(set(each("set", seen))) == SETS
    assert seen == api.browse("spread", "max=2") == sorted(seen, key=lambda one: one["sent_at_ms"])

    def receipts(**body):
        return [one["receipt"] for _ in range(SETS) for one in api.receive("spread", **body)]
    held = receipts(consumer="ann")
    api.refused("invalid", "another set", "POST", "spread/ack",
                {"receipts": held, "send": [{"queue": "x", "payload": ""}]})
    assert api("POST", "spread/reject", receipts=held[:5], note="no stock") == {"rejected": 5, "failed": []}
    api("POST", "spread/reject", receipts=held[5:])
    dead = api.browse("spread-dead", "reason=stock")[0]
    assert dead["source"] == "spread" and each("consumer", dead["attempts"]) == ["ann"], dead
    one = {"id": f"{dead['set']}.{dead['id']}"}
    for order, done in ((one, 1), ({"filter": {"reason": "stock"}}, 4), ({"rate_per_s": 100}, 7)):
        api("POST", "spread-dead/redrive", **order)
        assert api.finish("spread-dead")["done"] == done, order
    api.refused("not_found", "no message", "POST", "spread-dead/redrive", one)
    assert api("POST", "spread/ack", receipts=receipts())["acknowledged"] == len(api.browse("spread", "kept")) == 12
    api("POST", "spread/rewind", to="1h", consumer="bob")
    assert api.finish("spread")["done"] == 12 and not receipts() and len(receipts(consumer="bob")) == 12
    assert api("POST", "spread/purge") == {"purged": False, "messages": 12, "kept": 0}
    assert api("POST", "spread/purge", confirm=True)["messages"] == 12 and not api.browse("spread")


def test_bad_input():
    api = Caller()
    api("PUT", "small", max_messages=2, max_message_bytes=4)
    results = api("POST", "small/messages", messages=[{"payload": one} for one in ("a", 5, "large", "b", "c")] + [7])
    assert each("code", results["results"]) == [None, "invalid", "too_large", None, "full", "invalid"], results
    assert "messages[1].payload" in results["results"][1]["error"]
    api("POST", "other/messages", messages=[{"payload": "x"}] * 2)
    first, second = each("receipt", api.receive("small"))
    foreign = api.receive("other", max=1)[0]["receipt"]
    api.refused("full", "send[1]", "POST", "small/ack",
                {"receipts": [first], "send": [{"queue": one, "payload": "x"} for one in ("other", "small")]})
    api("POST", "small/extend", receipts=[second], visibility_timeout_s=0)
    answer = api("POST", "small/ack", receipts=[foreign, "x", first, first, second])
    assert answer["acknowledged"] == 1 and answer["failed"] == [foreign, "x", first, second], answer
    assert each("code", answer["errors"]) == ["bad_receipt", "invalid", "bad_receipt", "lease_over"], answer
    api.refused("bad_receipt", "receipts[0]", "POST", "small/ack",
                {"receipts": [first], "send": [{"queue": "other", "payload": "x"}]})
    assert api.counts("other")["messages"] == api.counts("other")["sent"] == 2
    for words, method, path, body in (
            ("at byte 13", "POST", "/messages", '{"payload": x}'),
            ("payload is given twice", "POST", "/messages", '{"payload": "", "payload": ""}'),
            ("nested", "POST", "/messages", "[" * 100 + "]" * 100),
            ("tags[1]", "POST", "/messages", {"payload": "", "tags": ["a", ""]}),
            ("attributes.a.type", "POST", "/messages", {"payload": "", "attributes": {"a": {"value": ""}}}),
            ("1 to 1000", "POST", "/messages", {"messages": []}),
            ('"wait": use max', "POST", "/receive", {"wait": 1}),
            ("10m", "POST", "/rewind", {"to": 600}),
            ("future", "POST", "/rewind", {"to": "2999-01-01T00:00:00Z"}),
            ("filter.reson", "POST", "/redrive", {"filter": {"reson": "x"}}),
            ('"key"', "POST", "/purge?key=a", {"confirm": True}),
            ("after", "GET", "/messages?after=1", None),
            ("id in the path", "GET", "/transactions/%zz", None),
            ("retention_s", "PATCH", "", {"retention_s": 1}),
            ("needs a dead_letter", "PATCH", "", {"max_receive_count": 1}),
            ("rights.token:a", "PATCH", "", {"rights": {"token:a": ["all"]}}),
            ("push.url", "PATCH", "", {"push": {"url": "nowhere"}})):
        api.refused("invalid", words, method, "small" + path, body)
    api.refused("no_rewind", "rewind_s", "POST", "small/rewind", {"to": "10m"})
    api.refused("no_job", "small", "DELETE", "small/jobs/5")
    api.refused("no_transaction", "never prepared", "POST", "small/transactions/t/commit")


def test_rights():
    admin, reader = Caller(), Caller(role="read-only")
    owner, peer = Caller(role="app", queues=["shop-*"]), Caller(role="app", queues=["shop-a"])
    guest, elsewhere = Caller(role="app", queues=["guest"]), Caller(role="operator", areas=["rules"])
    assert owner("PUT", "shop-a")["owner"] == owner.id
    guest.refused("forbidden", "right send on the queue shop-a", "POST", "shop-a/messages", {"payload": "x"})
    guest.refused("forbidden", "shop-b", "PUT", "shop-b")
    assert owner("PUT", "shop-a", rights={guest.id: ["send"]})["owner"] == owner.id
    callers = {"owner": owner, "peer": peer, "guest": guest, "reader": reader, "elsewhere": elsewhere}
    for allowed, requests in (
            (" ".join(callers), "GET ,GET /jobs,GET /transactions"),
            ("owner peer guest", "POST /messages,PUT /transactions/t,POST /transactions/t/commit,POST /checks"),
            ("owner peer", "GET /messages,POST /receive,POST /ack,POST /extend,POST /release,POST /retry,POST /reject"),
            ("owner", "PUT ,PATCH ,DELETE ?x,POST /purge,POST /rewind,POST /redrive,DELETE /jobs/1")):
        for method, path in (request.split(" ") for request in requests.split(",")):
            let_in = [name for name, one in callers.items() if one.ask(method, "shop-a" + path, {"x": 1})[0] != 403]
            assert let_in == allowed.split(), (method, path, let_in)
    guest("POST", "shop-a/messages", payload="x")
    held = each("receipt", owner.receive("shop-a"))
    into_bank = (("PATCH", "shop-a", {"dead_letter": "bank"}),
                 ("POST", "shop-a/ack", {"receipts": held, "send": [{"queue": "bank", "payload": "x"}]}),
                 ("POST", "shop-a/redrive", {"to": "bank"}), ("POST", "shop-a/redrive", {"filter": {"source": "bank"}}))
    for request in into_bank:
        owner.refused("forbidden", "right send on the queue bank", *request)
    admin("PUT", "bank", rights={"*": ["send"]})
    for method, path, body in into_bank:
        owner(method, path, **body)
    for body in ({}, {"filter": {"source": "sink:hook"}}):
        owner.refused("forbidden", "must name a queue", "POST", "shop-a/redrive", body)
    check = {"url": "http://127.0.0.1:1/"}
    owner.refused("forbidden", "operator", "PATCH", "shop-a", {"check": check})
    admin("PATCH", "shop-a", check=check)
    assert owner("PUT", "shop-a", rights=None)["check"]["url"] == check["url"]
    guest.refused("forbidden", "send", "POST", "shop-a/messages", {"payload": "x"})
    records = admin("GET", "/v1/audit?max=1000")["records"]
    assert {one.get("status") for one in records if one["who"] == guest.id} == {403}, "no message, no announcement"
    assert any(one["who"] == owner.id and one["action"].endswith("/redrive") for one in records)


def produce(api, stop, sent):
    """Every batch goes twice, as after a lost answer."""
    while not stop.wait(0.1):
        numbers = [str(len(sent) + i) for i in range(5)]
        batch = [{"payload": one, "deduplication_id": one} for one in numbers]
        first, again = (api("POST", "inbox/messages", messages=batch)["results"] for _ in range(2))
        assert each("uid", first) == each("uid", again) and all(each("duplicate", again)), (first, again)
        sent += numbers


def pass_on(api, stop):
    """Moves messages from one queue to the next, with no deduplication but that of the receipt."""
    ways = itertools.cycle(["ack", "release", "ack", "retry", "ack", "die", "extend"])
    while not stop.is_set() or api.counts("inbox")["messages"]:
        if not (held := api.receive("inbox", wait_s=1, visibility_timeout_s=3)):
            continue
        way, body = next(ways), {"receipts": each("receipt", held)}
        if way == "ack":
            body["send"] = [{"queue": "out", "payload": one["payload"]} for one in held]
        elif way == "extend":
            body["visibility_timeout_s"] = 1
        if way != "die":
            status, answer = api.ask("POST", "inbox/" + way, body)
            assert status == 200 or answer["code"] in ("bad_receipt", "lease_over"), answer


def settle_all(api, queue, action):
    """An answer can be lost with its receipts, so the leases are short."""
    def empty():
        if held := api.receive(queue, wait_s=1, visibility_timeout_s=5):
            api("POST", f"{queue}/{action}", receipts=each("receipt", held))
        return api.counts(queue)["messages"] == 0
    wait_until(f"{queue} is empty", empty, 120)


def start_job(api, path, **body):
    status, answer = api.ask("POST", path, body)
    assert status == 202 or answer["code"] == "busy", answer  # busy: its own first try


def steer(api, without_leader):
    api("PUT", "pay", check_after_s=1, dead_letter="pay-dead", rewind_s=3600, ordered=True)
    paid = [str(number) for number in range(6)]
    api("PUT", "pay/transactions/a%2F1", messages=[{"payload": one} for one in paid])
    api("PUT", "pay/transactions/b", messages=[{"payload": "never"}])
    with without_leader("pay"):
        assert not api.receive("pay")
        page = api("GET", "pay/transactions?max=1")
        assert each("id", api("GET", "pay/transactions?after=" + page["next"])["transactions"]) == ["b"]
        api.refused("conflict", "other messages", "PUT", "pay/transactions/b", {"messages": [{"payload": "else"}]})
        api("POST", "pay/transactions/b/rollback")
        assert each("id", api("POST", "pay/checks", wait_s=30, max=5)["transactions"]) == ["a/1"]
        api("POST", "pay/transactions/a%2F1/commit")
        settle_all(api, "pay", "reject")
        api("PATCH", "pay", max_messages=2)
        start_job(api, "pay-dead/redrive")
    with without_leader("pay"):
        assert api("POST", "pay/transactions/a%2F1/commit")["results"] == []
        assert api("GET", "pay/transactions/b")["state"] == "rolled_back"
        api.refused("rolled_back", "new id", "POST", "pay/transactions/b/commit")
        api.refused("committed", "new id", "POST", "pay/transactions/a%2F1/rollback")
        api.counts("pay-dead")  # waits for all sets, which a job needs
        api.refused("busy", "cancel", "POST", "pay-dead/redrive")
        job, = wait_until("the job waits for room", lambda: [
            one for one in api("GET", "pay-dead/jobs")["jobs"] if one["state"] == "target_full"], 120, 0.1)
        assert api("DELETE", "pay-dead/jobs/" + job["id"])["state"] == "cancelled"
        api("PATCH", "pay", max_messages=None)
        start_job(api, "pay-dead/redrive")
        wait_until("all are back", lambda: api.counts("pay")["messages"] == len(paid), 120, 0.1)
        settle_all(api, "pay", "ack")
    start_job(api, "pay/rewind", to="1h", rate_per_s=2)
    with without_leader("pay"):
        wait_until("all are rewound", lambda: api.counts("pay")["kept"] == 0, 120, 0.1)
        assert sorted(each("payload", api.browse("pay"))) == paid and not api.browse("pay", "key=" + "k" * 1000)
        api("POST", "pay/purge", confirm=True)
        assert api.counts("pay")["purged"] == len(paid)
        api.ask("DELETE", "pay", None)
        wait_until("it is gone", lambda: "pay" not in each("name", api("GET", "/v1/queues")["queues"]), 120, 0.1)


def test_everything_while_leaders_are_killed():
    assert set_of("inbox", SETS) == set_of("pay", SETS), "each kill hits the traffic, too"
    with LocalCluster.fresh(sys.argv[1], sets=SETS) as cluster, concurrent.futures.ThreadPoolExecutor() as pool:
        api, sent, sent_all, passed_all = Caller(cluster), [], threading.Event(), threading.Event()

        @contextlib.contextmanager
        def without_leader(queue):
            before = len(sent)
            wait_until("traffic", lambda: len(sent) > before or producer.done(), 120)
            cluster.leader_of(set_of(queue, SETS)).kill()
            yield
            cluster.heal(120)

        api("PUT", "inbox", retry_s=[0])
        producer = pool.submit(produce, Caller(cluster), sent_all, sent)
        consumers = [pool.submit(pass_on, Caller(cluster), passed_all) for _ in range(2)]
        try:
            steer(api, without_leader)
        finally:
            sent_all.set()
            concurrent.futures.wait([producer])
            passed_all.set()
        for worker in (producer, *consumers):
            worker.result()
        assert collections.Counter(each("payload", api.browse("out"))) == collections.Counter(sent)


def main():
    global single
    with tempfile.TemporaryDirectory() as rules:
        pathlib.Path(rules, "rules.json").write_text(json.dumps(RULES))
        with LocalCluster.fresh(sys.argv[1], 1, SETS, rules, hosts=own_hosts() + "0") as single:
            run_tests(chosen_tests(sys.modules[__name__]), single)


if __name__ == "__main__":
    main()
