"""A hub with the customers acme and beta, and the walk of one of them over every route of the API.

Everything that belongs to a customer has the customer's name in its own name or content, as a marker.
"""
import contextlib
import hashlib
import http.client
import json
import re
import struct
import urllib.parse

from auth_clients import Wire
from hub import Hub, wait_until
from raw_client import connect_packet, packet, text

CUSTOMERS = "acme", "beta"
NOBODY = "gone"  # a customer of whom nothing exists
PASSWORD = "a-password-for-all"
PRODUCT = {"auth": ["password"], "shadows": True, "commands": True, "any_client_id": True, "permissions": [
    {"effect": "allow", "action": "both", "topics": ["${product}/${device}/#"]}]}
QUICK_ALARMS = {"alarms": {"interval_ms": 100, "raise_after_s": 0}}
OPEN_TO_ALL = {"GET /healthz", "GET /livez", "GET /readyz", "POST /v1/session", "DELETE /v1/session",
               "GET /v1/session/provider", "POST /v1/session/provider", "PUT /v1/session/provider"}


def rights_of(customer):
    """The scope and the lists of a customer, which may also be "${claim}"."""
    return {"products": ["charger"], "tag": f"customer={customer}", "queues": [f"{customer}.*"],
            "subscribe": [f"customers/{customer}/#"], "topics": [f"customers/{customer}/in/#"],
            "read_streams": [f"{customer}.*"], "groups": [f"{customer}.*"]}


def token_wish(customer, role="operator", **more):
    rights = rights_of(customer)
    scope = {key: rights.pop(key) for key in ("products", "tag")}
    return {"role": role, "scope": scope} | rights | ({"topics": []} if role == "read-only" else {}) | more


def make_hub(program, **config):
    listener = {"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password"]}
    return Hub(program, config={"listeners": [listener], "limits": {"loops": 2}} | QUICK_ALARMS | config)


class Caller:
    """Somebody who shows the API these headers."""

    def __init__(self, hub, **headers):
        self.hub, self.shown = hub, headers

    @classmethod
    def with_token(cls, hub, wish):
        status, made = hub.post("/v1/tokens", wish)
        assert status == 201, made
        caller = cls(hub, Authorization="Bearer " + made["token"])
        caller.made = made
        wait_until("the token is known", lambda: caller.ask("GET", "/v1/session")[0] == 200)
        return caller

    def begin(self, method, path, body=None):
        connection = http.client.HTTPConnection(self.hub.api.removeprefix("http://"), timeout=120)
        connection.request(method, path, body if body is None or isinstance(body, bytes) else json.dumps(body),
                           self.shown | {"Connection": "close"})
        return connection.getresponse()

    def ask(self, method, path, body=None):
        with self.begin(method, path, body) as answer:
            content = answer.read().decode(errors="replace")
            is_json = answer.getheader("Content-Type") == "application/json"
            return answer.status, json.loads(content) if is_json else content

    def do(self, method, path, body=None):
        status, answer = self.ask(method, path, body)
        assert status < 300, (method, path, status, answer)
        return answer

    def rows(self, path, member):
        """The rows of all pages, and the cursors that have led to them."""
        rows, cursors = [], []
        while True:
            page = self.do("GET", path + (f"&after={quoted(cursors[-1])}" if cursors else ""))
            rows += page[member]
            if "next" not in page:
                return rows, cursors
            cursors.append(page["next"])

    def events(self, **query):
        """The names and data of what GET /v1/stream sends."""
        with self.begin("GET", "/v1/stream?" + urllib.parse.urlencode(query, doseq=True)) as answer:
            assert answer.status == 200, answer.read()
            while name := answer.readline().decode():
                yield name.removeprefix("event: ").strip(), json.loads(answer.readline().removeprefix(b"data: "))
                answer.readline()


def quoted(name):
    return urllib.parse.quote(name, safe=":")


def log_in(hub, device, client_id, password=PASSWORD):
    """A connection with a persistent session, and the code of its CONNACK."""
    wire = Wire(hub.tcp, 120, hub.address[0])
    wire.send(connect_packet(client_id, device, password, clean=False, expiry_s=3600))
    return wire, wire.connack()


def subscribe(wire, topic_filter):
    wire.send(packet(0x82, struct.pack(">H", 1) + b"\0" + text(topic_filter) + b"\1"))
    return wire.receive()[1][-1]


def add_clients(hub, platform, customer, wires):
    """One is online, and one has left a session under an id that does not name it. Both were denied and refused.

    Returns the connection of the first.
    """
    online = None
    for device, client_id in (f"{customer}-1", f"charger/{customer}-1"), (f"{customer}-2", f"bare-{customer}"):
        wire, code = log_in(hub, f"charger/{device}", client_id)
        wires.enter_context(wire)
        online = online or wire
        assert code == 0 and subscribe(wire, f"charger/{device}/down") == 1
        assert subscribe(wire, f"forbidden/{customer}") == 0x87
    wire.socket.close()
    wait_until("it is offline", lambda: not platform.do("GET", f"/v1/clients/bare-{customer}")["connected"])
    platform.do("POST", "/v1/publish", {"topic": f"charger/{customer}-2/down", "payload": customer, "qos": 1})
    wire, code = log_in(hub, f"charger/{customer}-2", f"charger/{customer}-2", "wrong")
    wire.socket.close()
    assert code == 0x86
    return online


def traced_story(caller, wire, client_id, topic):
    """Starts a trace of the client, and publishes until a node has traced a message. Returns the trace and a story."""
    trace = caller.do("POST", "/v1/traces", {"client": client_id, "for_s": 3600})

    def stories():
        wire.send(packet(0x30, text(topic) + b"\0" + b"1"))
        return caller.do("GET", f"/v1/traces/messages?trace={trace['id']}")["messages"]
    return trace, wait_until("a story", stories, 120)[0]


def add_messages(platform, customer):
    platform.do("POST", "/v1/publish", {"topic": f"customers/{customer}/state", "payload": customer, "retain": True})
    platform.do("PUT", f"/v1/queues/{customer}.dead", {})
    platform.do("PUT", f"/v1/queues/{customer}.q", {"dead_letter": f"{customer}.dead"})
    for _ in range(2):
        platform.do("POST", f"/v1/queues/{customer}.q/messages", {"payload": customer})
    held, = platform.do("POST", f"/v1/queues/{customer}.q/receive", {"max": 1, "wait_s": 30})["messages"]
    platform.do("POST", f"/v1/queues/{customer}.q/reject", {"receipts": [held["receipt"]]})
    platform.do("PUT", f"/v1/topics/{customer}.t", {})
    platform.do("PUT", f"/v1/streams/{customer}.s", {"partitions": 1})
    platform.do("POST", f"/v1/streams/{customer}.s/records", {"records": [{"value": customer}]})
    platform.do("POST", f"/v1/consumer-groups/{customer}.g/reset",
                {"stream": f"{customer}.s", "to": "start", "confirm": True})


@contextlib.contextmanager
def populated(hub, callers):
    """Gives each customer something of every kind. `callers` has an operator of each. Yields the platform's admin."""
    platform = Caller(hub, **hub.headers())
    for product in "charger", "beta-meter":
        platform.do("PUT", f"/v1/products/{product}", PRODUCT)
    wait_until("the products are known", lambda: len(platform.do("GET", "/v1/products")["products"]) == 2)
    # It has the tag of acme, but is of a product that is in no scope.
    platform.do("PUT", "/v1/devices/beta-meter/beta-m", {"tags": {"customer": "acme"}})
    platform.do("PUT", "/v1/devices/charger/beta-untagged", {})
    with contextlib.ExitStack() as wires:
        for customer in CUSTOMERS:
            for number in 1, 2, 3:
                platform.do("PUT", f"/v1/devices/charger/{customer}-{number}?cost=none",
                            {"password": PASSWORD, "tags": {"customer": customer, "site": f"{customer}-site"}})
            online = add_clients(hub, platform, customer, wires)
            add_messages(platform, customer)
            own, device = callers[customer], f"/v1/devices/charger/{customer}-1"
            traced_story(own, online, f"charger/{customer}-1", f"charger/{customer}-1/up")
            own.do("PATCH", device + "/shadow", {"state": {"desired": {"owner": customer}}})
            own.do("POST", device + "/commands", {"name": "ring", "id": f"{customer}-c", "payload": customer})
            own.do("POST", f"/v1/devices/charger/{customer}-3/bind", {"gateway": f"charger/{customer}-1"})
            file, content = f"/v1/files/{customer}:x", customer.encode()
            upload = own.do("PUT", file, {"size": len(content), "sha256": hashlib.sha256(content).hexdigest()})
            own.do("PUT", f"{file}/content?id={upload['id']}&offset=0", content)
            wait_until("the file is stored", lambda: own.do("GET", file)["state"] == "stored")
            own.do("PUT", f"/v1/jobs/{customer}:job", {"product": "charger", "file": f"{customer}:x"})
        platform.do("PUT", "/v1/jobs/beta-and-all", {"product": "charger", "command": "rinse"})
        # A device of beta tries the client id of one of acme, and so gets into its history.
        wire, code = log_in(hub, "charger/beta-3", "charger/acme-3")
        wire.socket.close()
        assert code != 0
        wait_until("the alarms", lambda: {alarm["id"] for alarm in platform.do("GET", "/v1/alarms")["alarms"]}
                   >= {"dead_letters/acme.dead", "dead_letters/beta.dead"}, 120)
        for customer in CUSTOMERS:
            platform.do("POST", "/v1/alarms/silences",
                        {"alarm": f"dead_letters/{customer}.dead", "for_s": 3600, "reason": "as agreed with beta"})
        wait_until("the jobs have reached all devices", lambda: not any(
            job["devices"]["queued"] for job in platform.do("GET", "/v1/jobs")["jobs"]), 120)
        yield platform


def belongings_of_beta(platform):
    devices = ["charger/beta-1", "charger/beta-2", "charger/beta-3", "charger/beta-untagged", "beta-meter/beta-m"]
    paths = [f"/v1/devices/{key}{part}" for key in devices for part in ("", "/shadow", "/commands", "/certificates")]
    paths += ["/v1/clients/charger%2Fbeta-1", "/v1/clients/bare-beta", "/v1/jobs/beta:job", "/v1/jobs/beta-and-all",
              "/v1/retained/customers%2Fbeta%2Fstate", "/v1/queues/beta.q", "/v1/queues/beta.dead", "/v1/topics/beta.t",
              "/v1/streams/beta.s", "/v1/consumer-groups/beta.g", "/v1/products", "/v1/bans", "/v1/tokens",
              "/v1/files/beta:x", "/v1/quotas", "/v1/rules", "/v1/traces", "/v1/revocations"]
    found = {path: platform.ask("GET", path) for path in paths}
    found["/v1/jobs/beta-and-all"] = found["/v1/jobs/beta-and-all"][1]["state"]  # It counts devices of acme too.
    return json.loads(json.dumps(found), object_hook=lambda one: {
        key: value for key, value in one.items() if key not in ("last_seen_ms", "timestamp")})


def names_for(path, customer):
    """For each {name} of a path, what may stand there. The lists are walked in step."""
    area = path.split("/")[2] if path.startswith("/v1/") else ""
    ids = {"clients": [f"charger/{customer}-1", f"bare-{customer}", f"charger/{customer}-3"],
           "devices": [f"{customer}-c"]}
    return {"product": ["charger", "charger", f"{customer}-meter"] if area == "devices" else [f"{customer}-meter"],
            "device": [f"{customer}-1", f"{customer}-untagged", f"{customer}-m"], "id": ids.get(area, [customer]),
            "job": [f"{customer}:job", f"{customer}-and-all"], "queue": [f"{customer}.q", f"{customer}.dead"],
            "topic": [f"customers/{customer}/state" if area == "retained" else f"{customer}.t"],
            "stream": [f"{customer}.s"], "group": [f"{customer}.g"], "filter": [f"charger/{customer}-1/down"]}


def bodies_for(route, customer):
    """Bodies with which the platform's admin would succeed. Any other route gets an empty one."""
    plan = {"product": "charger", "command": "steal", "tags": {"customer": customer}}
    lines = [{"product": "charger", "name": f"{customer}-{number}", "enabled": False} for number in (1, 2)]
    return {
        "PUT /v1/devices/{product}/{device}": [{"enabled": False}, {"tags": {"customer": "acme"}}],
        "POST /v1/devices/import": ["\n".join(map(json.dumps, lines)).encode()],
        "POST /v1/devices/tag": [{"tags": {"taken": "yes"}}, {"tags": {"customer": "acme"}}],
        "PATCH /v1/devices/{product}/{device}/shadow": [{"state": {"desired": {"taken": True}}}],
        "POST /v1/devices/{product}/{device}/commands": [{"name": "steal"}],
        "POST /v1/devices/{product}/{device}/bind": [{"gateway": "charger/acme-1"}],
        "POST /v1/devices/bind": [{"gateway": f"charger/{customer}-1"}],
        "PUT /v1/jobs/{job}": [plan], "POST /v1/jobs/{job}/preview": [plan],
        "PUT /v1/files/{file}": [{"size": 1, "sha256": "0" * 64}],
        "POST /v1/publish": [{"topic": f"customers/{customer}/state", "payload": "taken", "retain": True}],
        "PUT /v1/products/{product}": [PRODUCT | {"description": "taken"}],
        "POST /v1/bans": [{"kind": "device", "value": f"charger/{customer}-1"}],
        "POST /v1/tokens": [{"role": "admin"}, token_wish(customer)],
        "POST /v1/traces": [{"client": f"charger/{customer}-1"}],
        "POST /v1/queues/{queue}/messages": [{"payload": "taken"}],
        "POST /v1/streams/{stream}/records": [{"records": [{"value": "taken"}]}],
        "POST /v1/consumer-groups/{group}/reset": [{"stream": f"{customer}.s", "to": "end", "confirm": True}],
    }.get(route, [None if route.startswith(("GET", "DELETE")) else {}])


def queries_for(operation, customer):
    """No query, and then each parameter that can name something, with a name of the customer."""
    values = {"product": [f"{customer}-meter"], "prefix": [f"charger/{customer}", f"bare-{customer}"],
              "search": [customer], "tag": [f"customer={customer}", f"site={customer}-site"],
              "desired": [f"owner={customer}"], "filter": [f"customers/{customer}/#", f"charger/{customer}-1/down"],
              "topic": [f"charger/{customer}-1/down"], "text": [customer], "who": [customer], "owner": [customer],
              "client": [f"charger/{customer}-1"], "mode": ["replace"], "count": ["true"], "connected": ["true"],
              "limit": ["1"], "max": ["1"], "gateway": [f"charger/{customer}-1"]}
    keys = [one["name"] for one in operation["parameters"] if one["in"] == "query"]
    # A page of one device would let a change of many devices hit one of the caller's own.
    return ["", *(f"?{key}={quoted(value)}" for key in keys for value in values.get(key, [])
                  if not (key == "max" and "all" in keys))]


def requests_for(method, path, operation, customer):
    names = names_for(path, customer)
    lists = [names.get(variable, [f"{customer}:x"]) for variable in re.findall(r"{(\w+)}", path)]
    for index in range(max(map(len, lists), default=1)):
        values = iter(quoted(one[index % len(one)]) for one in lists)
        target = re.sub(r"{\w+}", lambda _: next(values), path)
        for query in queries_for(operation, customer):
            for body in bodies_for(f"{method} {path}", customer):
                yield method, target + query, body


def walk(acme, platform):
    """As acme, asks every route for what is beta's. Returns the routes that do not refuse a caller with a scope."""
    before, declared = belongings_of_beta(platform), set()
    routes = [(method.upper(), path, operation) for path, all_ in acme.do("GET", "/v1/openapi.json")["paths"].items()
              for method, operation in all_.items() if "servers" not in all_]
    assert len(routes) > 150
    for method, path, operation in routes:
        route = f"{method} {path}"
        if route in ("GET /v1/stream", "DELETE /v1/session"):  # One does not end, and the other would end the walk.
            continue
        for theirs, nobodys in zip(*(requests_for(method, path, operation, one) for one in ("beta", NOBODY))):
            status, answer = acme.ask(*theirs)
            assert status < 500 and (status != 401 or route in OPEN_TO_ALL), (theirs, status, answer)
            if "a caller with a scope may not" not in str(answer):
                declared.add(route)
            if route == "GET /v1/audit/search" and status == 200:  # It has the walk's own requests.
                assert all("acme" in record["scope"] for record in answer["records"]), answer
            elif theirs == nobodys:
                assert "beta" not in json.dumps(answer), (theirs, answer)
            else:
                # What is beta's cannot be told from what does not exist. An error may repeat what it was asked.
                expected = acme.ask(*nobodys)
                assert (status, json.dumps(answer).replace("beta", NOBODY)) == (expected[0], json.dumps(expected[1])), (
                    theirs, answer, expected)
                assert status >= 400 or route == "POST /v1/devices/import" or "beta" not in json.dumps(answer), theirs
    after = belongings_of_beta(platform)
    assert not (changed := {path: (before[path], now) for path, now in after.items() if now != before[path]}), changed
    return declared - OPEN_TO_ALL


def look_at_own(acme, platform):
    """Acme finds all that is its own, and nothing of beta beside it."""
    def names(path, member, key):
        rows, cursors = acme.rows(path, member)
        assert "beta" not in json.dumps([rows, cursors]), (path, rows, cursors)
        return sorted(row[key] for row in rows)
    devices = [f"charger/acme-{number}" for number in (1, 2, 3)]
    for limit in 1, 100:
        assert names(f"/v1/devices?max={limit}", "devices", "key") == devices
        assert names(f"/v1/clients?limit={limit}", "clients", "client_id") == ["bare-acme", "charger/acme-1"]
        assert names(f"/v1/jobs/acme:job/devices?max={limit}", "devices", "device") == devices
        assert names(f"/v1/retained?limit={limit}", "retained", "topic") == ["customers/acme/state"]
    counted = acme.do("GET", "/v1/devices?count=true")
    assert counted["counts"] == [{"product": "charger", "all": 3, "online": 1, "disabled": 0}], counted
    assert counted["examined"] == 3
    assert names("/v1/products?", "products", "name") == ["charger"]
    assert names("/v1/jobs?", "jobs", "name") == ["acme:job"]
    assert names("/v1/files?", "files", "name") == ["acme:x"] and acme.do("GET", "/v1/files/acme:x/content") == "acme"
    assert names("/v1/queues?", "queues", "name") == ["acme.dead", "acme.q"]
    assert names("/v1/streams?", "streams", "name") == ["acme.s"]
    assert names("/v1/consumer-groups?", "groups", "name") == ["acme.g"]
    assert names("/v1/alarms?", "alarms", "id") == ["dead_letters/acme.dead"]
    assert names("/v1/traces?", "traces", "client") == ["charger/acme-1"]
    assert set(names("/v1/traces/messages?limit=1", "messages", "topic")) == {"charger/acme-1/up"}
    assert names("/v1/denials?", "denials", "client_id") == ["bare-acme", "charger/acme-1"]
    assert names("/v1/refusals?", "refusals", "client_id") == ["charger/acme-2"]
    assert "PUT /v1/jobs/acme:job" in names("/v1/audit/search?limit=2", "records", "action")
    assert "beta-3" in json.dumps(platform.do("GET", "/v1/clients/charger%2Facme-3/history"))
    for client, parts in ("charger%2Facme-1", 3), ("bare-acme", 3), ("charger%2Facme-3", 2):
        for part in ("/why", "/history", "")[:parts]:
            assert "beta" not in json.dumps(shown := acme.do("GET", f"/v1/clients/{client}{part}")), shown
    assert acme.do("GET", "/v1/devices/charger/acme-1/shadow")["state"]["desired"] == {"owner": "acme"}
    assert acme.do("GET", "/v1/retained/customers%2Facme%2Fstate")["payload"] == "acme"
    assert len(acme.do("GET", "/v1/queues/acme.q/messages")["messages"]) == 1
    assert len(acme.do("GET", "/v1/streams/acme.s/records?from=start")["records"]) == 1


def watch_side_by_side(callers, platform):
    """Streams that watch the same path share its answer only if their rights are equal."""
    wanted = {"watch": ["/v1/devices", "/v1/overview"]}
    streams = {name: caller.events(**wanted, subscribe=f"customers/{name}/#", retained=1)
               for name, caller in callers.items()}
    for name, events in streams.items():
        missing = {"/v1/devices", "/v1/overview", "message"}
        while missing:
            kind, data = next(events)
            missing -= {kind, data.get("path")}
            assert data.get("path") != "/v1/overview" or data["status"] == 403
    for name in callers:
        platform.do("POST", f"/v1/devices/tag?tag=customer={name}&product=charger", {"tags": {"round": "second"}})
    for name, events in streams.items():
        for kind, data in events:
            assert not any(other in json.dumps(data) for other in CUSTOMERS if other != name), data
            if kind == "watch" and json.dumps(data).count("second") == 3:
                break
        events.close()
    for query in "subscribe=customers/beta/state", "subscribe=%23", "log=info":
        assert callers["acme"].ask("GET", "/v1/stream?" + query)[0] == 403, query
