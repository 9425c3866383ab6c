"""Tokens and sign-ins that are held to some products and to a tag (docs/operate/scopes.md).

Usage: scopes_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import dataclasses
import json
import pathlib
import re
import shutil
import subprocess
import sys

import customers
import kafka_wire
import sub_device_rig
from customers import CUSTOMERS, PRODUCT, Caller, make_hub, populated, token_wish
from enrolment_rig import IssuingHub, add_device, synchronous
from hub import wait_until
from issuer_rig import Key, Provider, ask
from local_cluster import LocalCluster
from raw_client import packet, text
from rig import kafka
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
NO_GATEWAY = {"code": "not_found", "error": "gateway: no such device"}
TABLE = pathlib.Path(__file__).resolve().parents[2] / "gateway/admin/scopes/scope_guard.cc"


@contextlib.contextmanager
def two_customers(hub):
    with hub:
        callers = {name: Caller.with_token(hub, token_wish(name)) for name in CUSTOMERS}
        with populated(hub, callers) as platform:
            yield callers, platform


def test_a_customer_walks_every_route():
    with two_customers(make_hub(PROGRAM)) as (callers, platform):
        customers.look_at_own(callers["acme"], platform)
        declared = customers.walk(callers["acme"], platform)
        in_table = set(re.findall(r'{"(\w+ /\S+)"', TABLE.read_text())) - {"GET /v1/stream"}
        assert declared == in_table, declared ^ in_table


def test_live_views_and_the_other_roles():
    hub = make_hub(PROGRAM)
    with two_customers(hub) as (callers, platform):
        customers.watch_side_by_side(callers, platform)
        reader = Caller.with_token(hub, token_wish("acme", "read-only"))
        app = Caller.with_token(hub, token_wish("acme", "app", read_shadows=["*"], call_devices=["charger/*"]))
        for caller in reader, app:
            customers.walk(caller, platform)
        device = "/v1/devices/charger/acme-1"
        for request, of_reader, of_app in (
                (("GET", device), 200, 403), (("POST", device + "/disable"), 403, 403),
                (("GET", device + "/shadow"), 403, 200), (("GET", "/v1/devices/charger/beta-1/shadow"), 403, 404),
                (("GET", "/v1/queues/acme.q"), 200, 200), (("POST", "/v1/queues/acme.q/receive", {}), 403, 200),
                (("POST", "/v1/publish", {"topic": "customers/acme/in/a", "payload": ""}), 403, 200),
                (("POST", "/v1/jobs/acme:job/pause"), 403, 403), (("GET", "/v1/streams/acme.s/records"), 200, 200),
                (("DELETE", "/v1/consumer-groups/acme.g"), 403, 200)):
            assert (reader.ask(*request)[0], app.ask(*request)[0]) == (of_reader, of_app), request


def test_three_nodes_and_four_sets():
    cluster = LocalCluster.fresh(PROGRAM, overrides=customers.QUICK_ALARMS)
    for node in cluster.nodes:
        config = json.loads((node.folder / "config.json").read_text())
        config["listeners"][0].update(anonymous=False, auth=["password"])
        (node.folder / "config.json").write_text(json.dumps(config))
    with cluster:
        first, second = cluster.node(1), cluster.node(2)
        callers = {name: Caller.with_token(first, token_wish(name)) for name in CUSTOMERS}
        with populated(first, callers) as platform:
            elsewhere = Caller(second, **callers["acme"].shown)
            wait_until("the alarm is known", lambda: elsewhere.do("GET", "/v1/alarms")["alarms"], 60)
            customers.look_at_own(elsewhere, platform)
            customers.walk(elsewhere, platform)


def test_a_customer_moves_no_device_and_widens_no_permission():
    hub = make_hub(PROGRAM)
    with two_customers(hub) as (callers, platform):
        acme, path = callers["acme"], "/v1/devices/charger/acme-1"
        Caller.with_token(hub, {"role": "read-only", "scope": {"products": ["charger"], "tag": "reseller=north"}})
        denial = [{"effect": "deny", "action": "publish", "topics": ["charger/acme-1/secret"]}]
        platform.do("PUT", path, {"permissions": denial, "limits": {"publish_rate_max": 5},
                                  "tags": {"customer": "acme", "reseller": "north"}})
        held = platform.do("GET", path)
        everything = [{"effect": "allow", "action": "both", "topics": ["#"]}]
        for change in ({"tags": {"customer": "beta"}}, {"tags": {"reseller": "south"}}, {"permissions": everything},
                       {"permissions": None}, {"permissions": []}, {"limits": {"publish_rate_max": None}},
                       {"client_id": "bare-beta"}):
            assert acme.ask("PUT", path, change)[0] == 403, change
            line = json.dumps({"product": "charger", "name": "acme-1"} | change).encode()
            assert acme.do("POST", "/v1/devices/import?mode=replace", line)["failed"] == 1, change
        for tags in {"customer": None}, {"customer": "beta"}, {"reseller": "south"}:
            assert acme.ask("POST", "/v1/devices/tag?all=true", {"tags": tags})[0] == 403, tags
        assert acme.ask("PUT", "/v1/devices/charger/acme:new", {"permissions": everything})[0] == 403
        for target, method in (path, "PUT"), (path + "/bind", "POST"), ("/v1/devices/bind?all=true", "POST"):
            assert acme.ask(method, target, {"gateway": "charger/beta-1"}) == acme.ask(
                method, target, {"gateway": "charger/gone"}) == (404, NO_GATEWAY), target
        plan = {"product": "charger", "command": "steal"}
        for more, status in (({"tags": {"customer": "beta"}}, 400), ({"tags": {"customer": ["acme", "beta"]}}, 400),
                             ({"product": "beta-meter"}, 404), ({"file": "beta:x"}, 404),
                             ({"search": {"tag": ["customer=beta"]}}, 404)):
            assert acme.ask("PUT", "/v1/jobs/acme:theft", plan | more)[0] == status, more
        assert acme.ask("PUT", "/v1/jobs/unclaimed", plan)[0] == 400
        platform.do("PUT", "/v1/jobs/beta-too", {"product": "charger", "file": "acme:x"})
        status, answer = acme.ask("DELETE", "/v1/files/acme:x")
        assert status == 409 and "beta" not in json.dumps(answer), answer
        assert acme.ask("PUT", f"{path}?revision={held['revision'] + 1}", {})[0] == 409
        assert acme.ask("POST", "/v1/devices/disable", {})[0] == 400, "a scope is no selection"
        assert platform.do("GET", path)["revision"] == held["revision"]

        # What was shown can be put back, and what is left out stays.
        acme.do("PUT", path, acme.do("GET", path) | {"tags": {"colour": "red"}})
        now = platform.do("GET", path)
        assert now["tags"] == {"customer": "acme", "reseller": "north", "colour": "red"}
        assert (now["permissions"], now["limits"]) == (held["permissions"], held["limits"])

        status, answer = acme.ask("PUT", "/v1/devices/charger/new", {})
        assert status == 404 and "must begin with acme:" in answer["error"]
        acme.do("PUT", "/v1/devices/charger/acme:new", {})
        lines = [{"product": "charger", "name": name} for name in ("beta-1", "acme:a", "beta:b", "acme:c")]
        imported = acme.do("POST", "/v1/devices/import", "\n".join(map(json.dumps, lines)).encode() + b"\n[\n")
        assert (imported["created"], [one["line"] for one in imported["failures"]]) == (2, [1, 3, 5]), imported
        assert acme.do("POST", "/v1/devices/disable?all=true", {})["changed"] == 6
        disabled = platform.do("GET", "/v1/devices?enabled=false")["devices"]
        assert [one["tags"]["customer"] for one in disabled] == ["acme"] * 6

        # The platform moves a device. It is gone at once, also from the job that had chosen it.
        platform.do("PUT", "/v1/devices/charger/acme-2", {"tags": {"customer": "beta"}})
        assert acme.ask("GET", "/v1/clients/bare-acme")[0] == acme.ask("GET", "/v1/devices/charger/acme-2")[0] == 404
        assert "acme-2" not in json.dumps(acme.do("GET", "/v1/jobs/acme:job/devices"))
        assert callers["beta"].do("GET", "/v1/clients/bare-acme")["device"] == "charger/acme-2"


def test_a_customer_traces_only_its_own_device():
    def stories(caller, query=""):
        return caller.do("GET", "/v1/traces/messages?limit=200" + query)["messages"]
    hub = make_hub(PROGRAM)
    with two_customers(hub) as (callers, platform), contextlib.ExitStack() as wires:
        acme, beta, topic = callers["acme"], callers["beta"], "charger/acme-2/up"
        actions = [{"queue": {"name": name}} for name in ("acme.q", "beta.q")] + [{"http": {"sink": "beta-sink"}}] + [
            {"republish": {"topic": f"customers/{name}/copy"}} for name in CUSTOMERS]
        rules = [{"sink": "beta-sink", "url": "http://127.0.0.1:1"},
                 {"id": "beta-rule", "sql": f"SELECT topic FROM '{topic}'", "actions": actions}]
        platform.do("PUT", "/v1/rules", {"files": [{"name": "a.json", "text": json.dumps(rules)}]})
        wait_until("the rules", lambda: (platform.do("GET", "/v1/rules")["evaluated"] or {}).get("rules"), 60)
        platform.do("PUT", "/v1/devices/charger/beta-3", {
            "permissions": [{"effect": "allow", "action": "both", "topics": ["charger/#"]}]})
        listener = wires.enter_context(customers.log_in(hub, "charger/beta-3", "beta-listener")[0])
        wait_until("it may subscribe", lambda: customers.subscribe(listener, topic) == 1, 60)
        wire = wires.enter_context(customers.log_in(hub, "charger/acme-2", "bare-acme")[0])
        trace, story = customers.traced_story(acme, wire, "bare-acme", topic)
        path = f"/v1/traces/messages/{story['id']}"
        wait_until("the platform sees all", lambda: all(name in json.dumps(platform.do("GET", path)) for name in (
            "beta-rule", "beta-sink", "beta.q", "beta-listener", "customers/beta/copy")), 60)
        story = acme.do("GET", path)
        assert {(step["branch"], step["subject"]) for step in story["steps"]} == {
            ("", "bare-acme"), ("", ""), ("", "customers/acme/copy"), ("queue", "acme.q")}, story
        assert story["verdict"] == "accepted; waits in queue acme.q", story
        assert all(step["cause"] is None or step["cause"] < at for at, step in enumerate(story["steps"])), story
        for form in "json", "jsonl", "otlp":
            for target in path, "/v1/traces/messages":
                assert "beta" not in json.dumps(shown := acme.do("GET", f"{target}?format={form}")), shown
        token = ["--api", hub.api, "--token", acme.made["token"]]
        for words in ["list"], ["show", trace["id"]]:
            said = subprocess.run([PROGRAM, "trace", *words, *token], check=True, capture_output=True, text=True).stdout
            assert "bare-acme" in said and "beta" not in said, said

        nobodys = "0123456789abcdef"
        for method, form, name in (("GET", "/v1/traces/{}", trace["id"]), ("DELETE", "/v1/traces/{}", trace["id"]),
                                   ("GET", "/v1/traces/messages/{}", story["id"]),
                                   ("GET", "/v1/traces/messages?limit=1&trace={}", trace["id"]),
                                   ("GET", "/v1/traces/messages?limit=1&message={}", story["id"]),
                                   ("GET", "/v1/traces/messages?limit=1&client={}", "bare-acme")):
            theirs, missing = (beta.ask(method, form.format(one)) for one in (name, nobodys))
            for _, answer in theirs, missing:
                answer.pop("changed", None)
            assert theirs == missing, form
        for wish, status in (({"topic": "#"}, 400), ({"client": "bare-acme", "for_s": 3601}, 400),
                             ({"client": "beta-listener"}, 404), ({"client": "charger/acme-3"}, 409)):
            assert acme.ask("POST", "/v1/traces", wish)[0] == status, wish

        # A device of beta takes the client id while the trace still runs.
        acme.do("DELETE", "/v1/clients/bare-acme/session")
        wire, code = customers.log_in(hub, "charger/beta-3", "bare-acme")
        wires.enter_context(wire).send(packet(0x30, text("charger/beta-3/up") + b"\0" + b"1"))
        assert code == 0 and wait_until("it is traced", lambda: stories(platform, "&topic=charger/beta-3/up"), 60)
        assert topic in (shown := json.dumps(stories(acme))) and "beta" not in shown, shown
        assert not acme.do("DELETE", f"/v1/traces/{trace['id']}")["running"]
        platform.do("PUT", "/v1/devices/charger/acme-2", {"tags": {"customer": "beta"}})
        assert acme.ask("GET", path)[0] == beta.ask("GET", path)[0] == 404


@synchronous
async def test_a_customer_revokes_a_shared_certificate_only_for_its_own_device():
    with IssuingHub() as hub:
        hub.add_product("charger")
        shared = hub.authorities.other_factory.sign("AWS IoT Certificate")
        named = hub.authorities.other_factory.sign("charger/named")
        add_device(hub, "charger/named", tags={"customer": "acme"})
        for name in CUSTOMERS:
            add_device(hub, f"charger/{name}", certificates=[shared.fingerprint], tags={"customer": name})
        acme = Caller.with_token(hub, token_wish("acme"))
        for identity, device in (shared, "charger/acme"), (named, "charger/named"):
            path = f"/v1/devices/{device}"
            with await hub.doors.connect(identity, device) as link:
                wait_until("it is seen", lambda: "certificate_ends_s" in hub.read(path), 60)
                assert acme.do("POST", path + "/revoke", {})["other"] == identity.fingerprint
                await link.end()
            assert await hub.doors.works(shared, "charger/beta") and hub.read("/v1/revocations")["revocations"] == []
            assert acme.do("POST", path + "/revoke", {})["other_before"] == identity.fingerprint
            acme.do("POST", path + "/allow", {})
            acme.do("PUT", path, {"tags": {"colour": "red"}})
            assert not await hub.doors.works(identity, device)


def test_why_shows_no_gateway_of_another():
    with sub_device_rig.site(PROGRAM) as hub:
        platform, why = Caller(hub, **hub.headers()), "/v1/clients/meter%2Fm1/why"
        acme = Caller.with_token(hub, {"role": "read-only", "scope": {"products": ["gw", "meter"], "tag": "of=acme"}})
        for key in "meter/m1", "gw/g1":
            platform.do("PUT", f"/v1/devices/{key}", {"tags": {"of": "acme"}})
        assert sub_device_rig.Gateway(hub).declare("online", "meter/m1") == {}
        assert [one["client_id"] for one in acme.do("GET", why)["connections"]] == ["gw/g1"]
        platform.do("PUT", "/v1/devices/gw/g1", {"tags": {"of": "beta"}})
        told = acme.do("GET", why)
        assert told["cause"] == "connected" and "g1" not in json.dumps(told), told


def test_a_small_customer_in_a_large_fleet():
    """More devices of others lie between its own than one request of a search examines."""
    with make_hub(PROGRAM) as hub:
        platform = Caller(hub)
        for product in "a", "charger", "z":
            platform.do("PUT", f"/v1/products/{product}", PRODUCT)
        acme = Caller.with_token(hub, token_wish("acme", scope={"products": ["charger", "z"], "tag": "customer=acme"}))
        for thousand in range(0, 104, 2):
            lines = (json.dumps({"product": "charger", "name": f"beta-{thousand * 1000 + number}"})
                     for number in range(2000))
            assert platform.do("POST", "/v1/devices/import", "\n".join(lines).encode())["created"] == 2000
        own = ["charger/a", "charger/c", "z/a"]
        for key in *own, "a/beta":
            platform.do("PUT", f"/v1/devices/{key}", {"tags": {"customer": "acme"}})
        rows, cursors = acme.rows("/v1/devices?max=100", "devices")
        assert ([row["key"] for row in rows], cursors) == (own, ["charger/a", "charger/c"][:len(cursors)]) and cursors


def test_a_scope_of_whole_products():
    hub = make_hub(PROGRAM)
    with two_customers(hub) as (_, platform):
        made = subprocess.run([PROGRAM, "token", "create", "operator", "--product", "beta-meter", "--api", hub.api],
                              check=True, capture_output=True, text=True)
        maker = Caller(hub, Authorization="Bearer " + made.stdout.strip())
        wait_until("the token is known", lambda: maker.ask("GET", "/v1/session")[0] == 200)
        listed = subprocess.run([PROGRAM, "token", "list", "--api", hub.api], capture_output=True, text=True).stdout
        assert "[only beta-meter]" in listed and "[only customer=acme in charger]" in listed, listed
        maker.do("PUT", "/v1/devices/beta-meter/any-name", {})
        assert [one["name"] for one in maker.do("GET", "/v1/devices")["devices"]] == ["any-name", "beta-m"]
        job = maker.do("PUT", "/v1/jobs/beta-meter:j", {"product": "beta-meter", "command": "c"})
        assert job["devices"]["all"] == 2
        assert maker.ask("PUT", "/v1/devices/beta-meter/any-name", {"tags": {"customer": "acme"}})[0] == 403
        assert maker.ask("PUT", "/v1/devices/charger/new", {})[0] == 404
        assert maker.ask("GET", "/v1/devices/beta-meter%2F..%2Fcharger/acme-1")[0] == 404
        assert maker.do("GET", "/v1/clients")["clients"] == []


def test_a_scope_is_never_taken_for_none():
    with make_hub(PROGRAM) as hub:
        products = {"products": ["charger"]}
        for scope in ({}, None, {"products": []}, {"tag": "customer=acme"}, products | {"tag": ""},
                      products | {"tag": "customer"}, products | {"tag": "customer="}, products | {"tag": "=acme"},
                      products | {"tags": "customer=acme"}, products | {"tag": "customer=a.b"}, {"products": [""]}):
            assert hub.post("/v1/tokens", {"role": "operator", "scope": scope})[0] == 400, scope
        for wish in {"role": "admin"}, {"areas": ["rules"]}, {"write_streams": ["a"]}:
            assert hub.post("/v1/tokens", {"role": "operator", "scope": products} | wish)[0] == 400, wish
        for words in ["--tag", "customer=acme"], ["--product", "charger", "--tag", ""], ["--product", ""]:
            assert subprocess.run([PROGRAM, "token", "create", "operator", *words, "--api", hub.api],
                                  capture_output=True).returncode != 0, words
        assert hub.read("/v1/tokens")["tokens"] == []
        acme = Caller.with_token(hub, token_wish("acme"))
        hub.kill()
        hub.start()
        wait_until("the token is known", lambda: acme.ask("GET", "/v1/session")[0] == 200)
        assert acme.do("GET", "/v1/session")["scope"]["tag"] == "customer=acme"
        assert acme.ask("GET", "/v1/rules")[0] == acme.ask("GET", "/metrics")[0] == 403


def test_the_doors_of_kafka_and_sqs():
    hub = make_hub(PROGRAM)
    kafka.add_listener(hub)
    with two_customers(hub) as (callers, platform):
        acme = callers["acme"]
        platform.do("PATCH", "/v1/queues/beta.q", {"rights": {"*": ["send", "receive"]}})
        wire = kafka_wire.Wire(dataclasses.replace(kafka.access_to(hub), password=acme.made["token"]))
        before = customers.belongings_of_beta(platform)
        assert [one["name"] for one in wire.ask("Metadata", 4, topics=None)["topics"]] == ["acme.s"]
        assert b"acme" in wire.fetch("acme.s", 0)["records"]
        denied = 29
        assert wire.fetch("beta.s", 0)["error"] == wire.fetch("gone.s", 0)["error"] == denied
        assert wire.produce("acme.s", kafka_wire.batch(b"a"))["error"] == wire.create("acme.new") == denied

        def sqs(action, queue=None, **body):
            door = Caller(hub, **acme.shown, **{"X-Amz-Target": "AmazonSQS." + action,
                                                "Content-Type": "application/x-amz-json-1.0"})
            url = {"QueueUrl": f"{hub.api}/sqs/000000000000/{queue}"} if queue else {}
            return door.ask("POST", "/sqs", body | url)
        assert "beta" not in (listed := sqs("ListQueues")[1]) and "acme.q" in listed, listed
        assert "acme" in sqs("ReceiveMessage", "acme.q", WaitTimeSeconds=20)[1]
        theirs, nobodys = sqs("ReceiveMessage", "beta.q"), sqs("ReceiveMessage", "gone.q")
        assert "AccessDenied" in theirs[1] and theirs[1].replace("beta", "gone") == nobodys[1], (theirs, nobodys)
        for refused in (sqs("SendMessage", "acme.q", MessageBody="a"), sqs("PurgeQueue", "acme.q"),
                        sqs("DeleteQueue", "acme.q"), sqs("CreateQueue", QueueName="acme.new")):
            assert "AccessDenied" in refused[1], refused
        assert customers.belongings_of_beta(platform) == before


def test_a_claim_gives_the_scope():
    key = Key("k")
    provider = Provider(key)
    scoped = {"claim": "customer", "roles": {"customers": "operator", "viewers": "read-only"},
              **customers.rights_of("${claim}")}
    oidc = {"issuer": provider.url, "client_id": "hub", "name_claim": "sub", "roles": {"staff": "admin"}}

    def hub_with(section):
        return make_hub(PROGRAM, api={"bind": "127.0.0.1:0", "oidc": oidc | {"scoped": section}})

    def shown(**claims):
        token = key.sign({"iss": provider.url, "aud": "hub", "sub": "u", **claims})
        return Caller(hub, Authorization="Bearer " + token)

    def signed_in(**claims):
        page = {"Origin": hub.api}
        _, begun, attempt = ask(hub, "POST", "/v1/session/provider", {"redirect_uri": hub.api + "/"}, **page)
        proof = provider.authorize(begun["url"], key, sub="u", **claims)
        return Caller(hub, Cookie=ask(hub, "PUT", "/v1/session/provider", proof, Cookie=attempt, **page)[2], **page)

    with hub_with(scoped) as hub:
        wait_until("the keys", lambda: shown(roles=["staff"]).ask("GET", "/v1/tokens")[0] == 200, 60)
        for claims in ({}, {"customer": ""}, {"customer": "*"}, {"customer": "a/#"}, {"customer": ["acme", "beta"]}):
            status, answer = shown(roles=["customers", "staff"], **claims).ask("GET", "/v1/session")
            assert status == 403 and "has no scope here" in answer["error"], answer
        for way in shown, signed_in:
            session = way(roles=["staff", "viewers"], customer=["acme"]).do("GET", "/v1/session")
            assert (session["role"], session["scope"]["tag"], session["queues"], session["topics"]) == (
                "read-only", "customer=acme", ["acme.*"], []), session
        # Both have the same name, as one person has whose claim was changed.
        callers = {"acme": shown(roles=["customers"], customer="acme"),
                   "beta": signed_in(roles=["customers"], customer="beta")}
        with populated(hub, callers) as platform:
            customers.look_at_own(callers["acme"], platform)
            customers.watch_side_by_side(callers, platform)
            customers.walk(signed_in(roles=["customers"], customer="acme"), platform)
    for mistake, words in (({"queues": ["${claim}-*"]}, "other customers"), ({"roles": {"staff": "operator"}}, "too"),
                           ({"roles": {"c": "admin"}}, "read-only or operator"), ({"products": []}, "products"),
                           ({"claim": ""}, "is required")):
        wrong = hub_with(scoped | mistake)
        checked = subprocess.run([PROGRAM, "serve", "--config", wrong.write_config(), "--check"], capture_output=True,
                                 text=True, timeout=120)
        shutil.rmtree(wrong.folder)
        assert checked.returncode == 2 and words in checked.stdout + checked.stderr, checked


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
