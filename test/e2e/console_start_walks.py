"""Walks of console_test.py through a new user's first hour: the guide, where to connect, denials and searches."""
import json
import os
import shutil
import subprocess
import urllib.parse

from client import Client
from console_fleet_walks import MARKUP, PASSWORD, add_device
from console_form_walks import log_in, take_secret, write
from hub import Hub

OWN_TOPICS = [{"effect": "allow", "action": "publish", "topics": ["${product}/${device}/up/#"]},
              {"effect": "allow", "action": "subscribe", "topics": ["${product}/${device}/down/#"]}]
PSK = "correct-horse-16"
ODD_PASSWORD = "it's 100% $safe & sound"
ODD_USER = "o'neil $(echo x) 5%"
# Only a package has the manual.
WITH_THE_MANUAL = """(real => { window.fetch = (url, ...rest) =>
    url === 'docs/' ? Promise.resolve(new Response('')) : real(url, ...rest) })(fetch)"""


def visit(walk, page, hub, route, script=None):
    """Opens the console of a hub of its own, at which loopback is an admin."""
    walk.role = None
    page.fresh(script)
    page.do("open", f"{hub.api}/#/{route}")


def shell(hub, line, **variables):
    done = subprocess.run(["sh", "-c", f"exec {line}"], cwd=hub.folder, env=os.environ | variables, text=True,
                          capture_output=True, timeout=120)
    return done.stdout if done.returncode == 0 else ""


def test_start_an_empty_hub_leads_to_a_device_and_a_rule(walk, page):
    hub = Hub(walk.cluster.program)
    hub.config["listeners"] = [{"bind": "127.0.0.1:0", "auth": ["password"]}]
    with hub:
        visit(walk, page, hub, "overview")
        page.inspect("overview-empty", "All is well", "First steps", "causeway demo", "There is no rule yet")
        page.click("Hide")
        page.miss("First steps")
        visit(walk, page, hub, "cluster")
        page.inspect("cluster-alone", "Control group")
        assert "127.0.0.1:0" not in page.texts("main")[0]
        page.click("Connect")
        page.inspect("connect-empty", f"mqtt://127.0.0.1:{hub.tcp}", "No device was found")

        page.click("Overview")
        page.click("Add a device")
        page.inspect("devices-empty", "create a product first")
        page.act("New product", "Create", {"Name": "thermo"})
        page.ask("New device")
        page.submit("Create", {"Name": "d1"})
        password = take_secret(page)
        page.click("See how to connect it")
        page.inspect("connect-device", "The commands below log in as thermo/d1", "thermo/d1/up")
        line = page.texts("[aria-label=Publish] pre")[0]
        page.click("Overview")
        walk.shows(".steps .badge", ["done"])

        page.click("Write a rule")
        write(page, "SQL", "SELECT payload.temp FROM 'thermo/+/up'")
        page.fill({"Name": "first"})
        page.fill({"Queue": "readings"}, row="action 1")
        page.click("Save and activate")
        page.do("wait", "dialog[open]", "visible")  # it is the first version
        page.answer("Activate")
        page.see("Version 1 is active")

        def is_routed():
            shell(hub, line, PASSWORD=password)
            return hub.get("/v1/queues/readings")[1].get("counts", {}).get("messages")
        walk.until("the line's message is in the rule's queue", is_routed)
        page.click("Overview")
        page.see("readings")
        walk.until("the rule is listed", lambda: "first" in page.texts("td"))
        page.miss("First steps")
        page.inspect("overview-started")
        page.fresh()


def hub_of_all_listeners(program):
    hub = Hub(program).with_tls()
    files = hub.certificates
    tls = {"certificate": files.server[0], "private_key": files.server[1]}
    mutual = {**tls, "client_ca": files.ca, "verify": "required", "auth": ["x509"]}
    password, psk, anybody = {"auth": ["password"]}, {"auth": ["psk"]}, {"anonymous": True}
    listeners = {"mqtt": [("tcp", anybody), ("tcp", {**password, "product": "people"}), ("tls", tls | password),
                          ("tls", mutual), ("tls", psk), ("ws", anybody), ("tcp", {**anybody, "proxy_protocol": True})],
                 "http": [("tcp", anybody), ("tls", tls | password), ("tls", mutual)],
                 "coap": [("udp", password), ("dtls", tls | password), ("dtls", mutual), ("dtls", psk)],
                 "kafka": [("tcp", anybody), ("tcp", {}), ("tls", tls)]}
    hub.config["listeners"] = [{"protocol": protocol, "type": kind, "bind": "127.0.0.1:0", **more}
                               for protocol, some in listeners.items() for kind, more in some]
    subprocess.run([program, "cert", "issue-device", "--dir", files.dir, "--id", "thermo/d1"], check=True,
                   stdout=subprocess.DEVNULL)
    shutil.copy(files.ca, hub.folder / "ca.crt")
    for suffix in "crt", "key":
        shutil.copy(files.dir / f"devices/thermo_d1.{suffix}", hub.folder / f"client.{suffix}")
    return hub


def register(walk, hub):
    """Returns the variables that the lines ask for."""
    def stored(method, path, body):
        return walk.until(path, lambda: (answer := hub.send(method, path, body))[0] < 300 and answer)[1]
    stored("PUT", "/v1/products/thermo", {"auth": ["password", "x509", "psk"], "permissions": OWN_TOPICS})
    stored("PUT", "/v1/products/people", {"auth": ["password"], "permissions": OWN_TOPICS})
    stored("PUT", "/v1/devices/thermo/d1", {"password": ODD_PASSWORD, "secrets": [PSK]})
    stored("PUT", f"/v1/devices/people/{urllib.parse.quote(ODD_USER)}", {"password": ODD_PASSWORD})
    stored("PUT", "/v1/streams/plant", {})
    token = stored("POST", "/v1/tokens", {"role": "app", "read_streams": ["plant"]})["token"]
    return {"PASSWORD": ODD_PASSWORD, "PSK": PSK, "PSK_HEX": PSK.encode().hex(), "TOKEN": token}


def try_lines(walk, hub, lines, variables):
    app = Client("app").connect(hub)
    app.subscribe("#")
    for topic in "hello/state", "thermo/d1/down/state", f"people/{ODD_USER}/down/state":
        app.publish(topic, "retained", retain=True)

    def arrived():
        return [message.payload for message in app.messages].count(b'{"temp":31}')
    for line in lines:
        if line.startswith("mosquitto_sub"):
            walk.until(line, lambda: "retained" in shell(hub, f"{line} -C 1 -W 30", **variables))
        elif line.startswith("kcat"):
            walk.until(line, lambda: '"plant"' in shell(hub, line, **variables))
        else:
            before = arrived()
            shell(hub, line, **variables)
            walk.until(line, lambda: arrived() > before)
    app.disconnect()


def test_start_every_line_to_try_works(walk, page):
    with hub_of_all_listeners(walk.cluster.program) as hub:
        variables = register(walk, hub)
        visit(walk, page, hub, "connect")
        walk.until("a line for each listener", lambda: len(page.texts("pre")) == 20)
        page.inspect("connect", f"ws://127.0.0.1:{hub.ws}/mqtt", "your load balancer", f"people/{ODD_USER}")
        try_lines(walk, hub, page.texts("pre"), variables)
        page.click("Copy")
        page.see("Copied")
        for device, refusal in ("thermo/nobody", "no such device"), ("d1", "Name a device as PRODUCT/NAME"):
            page.submit("Show", {"Device to connect": device})
            page.see(refusal)
            assert not page.texts("pre")
        page.fresh()
    walk.open("connect?node=n2", "read-only")
    page.inspect("connect-cluster", f"mosquitto_pub -h {walk.cluster.node(2).host} -p 1883")


def test_start_a_denial_names_its_topic_and_permission(walk, page):
    topic = f"people/ann/up/secret/{MARKUP}`causeway x`"
    secret = {"effect": "deny", "action": "publish", "topics": ["${product}/${device}/up/secret/#"]}
    walk.api("PUT", "/v1/products/people", {"auth": ["password"], "permissions": [OWN_TOPICS[1], secret]})
    add_device(walk, "people/ann")
    phone = log_in(walk, "ann", PASSWORD, "anns-phone")
    phone.subscribe("elsewhere/#")

    def is_denied():
        phone.publish(topic, "x")
        return walk.api("GET", "/v1/clients/anns-phone/why").get("denial", {}).get("denied", {}).get("permission")
    walk.until("the gateway knows the permission", is_denied)

    walk.open("clients?prefix=anns")
    page.inspect("clients-who", "people/ann", "MQTT 5.0")
    page.click("Denied")
    page.inspect("denials", topic, "elsewhere/#", "permission 2 of product people")
    page.click("anns-phone")
    page.inspect("client-denied", "Latest denial", "people/ann/up/secret/#", "Publish at QoS 1")
    page.do("wait", "p.notice.warn", "visible")
    assert not page.texts("main img") and "causeway x" not in page.texts(".command")
    page.click("See permission 2 of the product")
    page.inspect("product-permission", "The denial named permission 2")
    walk.shows("tr:has(mark) .badge", ["deny"])

    walk.open("clients/anns-phone")
    page.click("people/ann")
    page.inspect("device-clients", "online", "anns-phone")
    page.click("Connections, refusals and denials")
    page.inspect("client-of-device", "under other client ids", "holds no session", topic)
    assert "Kick" not in page.texts("main button")
    phone.disconnect()
    walk.api("DELETE", "/v1/devices/people/ann")


def test_start_who_still_has_old_firmware(walk, page):
    walk.api("PUT", "/v1/products/fan", {"auth": ["password"], "shadows": True})
    for name, site, firmware in ("f1", "Lyon", "2.0"), ("f2", "Oslo, east", "2.0"), ("f3", "Lyon", "2.1"):
        add_device(walk, f"fan/{name}", tags={"site": site})
        fan = log_in(walk, f"fan/{name}", PASSWORD)

        def is_reported():
            fan.publish(f"fan/{name}/$shadow/update", json.dumps({"state": {"reported": {"firmware": firmware}}}))
            return walk.node.get(f"/v1/devices/fan/{name}/shadow")[0] == 200
        walk.until("the shadow", is_reported)
        if name != "f1":
            fan.disconnect()
    add_device(walk, "fan/f4", enabled=False)

    walk.open("products")
    page.inspect("products-counts", "fan")
    page.click("Devices of fan: 4")
    page.see("4 devices: 1 online, 1 disabled.", "never")
    walk.until("when the two were last seen", lambda: len(page.texts("td time")) == 2)
    page.inspect("devices-seen")
    page.submit("Search", {"Reported state": "firmware=2.0"})
    page.inspect("devices-search", "2 matching devices: 1 online", "reported.firmware")
    walk.shows("td a", ["fan/f1", "fan/f2"])
    page.submit("Search", {"Tags": 'site, site="Oslo, east"'})
    walk.shows("td a", ["fan/f2"])
    link = page.do("evaluate", "location.hash.slice(2)")
    walk.role = None
    walk.open(link)
    walk.shows("td a", ["fan/f2"])
    walk.open(link, "read-only")
    page.see("lacks the right to read shadows")

    for query, names in (("seen=never", "4"), ("seen=1d", "123"), ("seen=not-1d", "4"), ("online=true", "1"),
                         ("disabled=true", "4")):
        walk.open(f"devices?product=fan&{query}")
        walk.shows("td a", [f"fan/f{name}" for name in names])
    walk.open("devices/fan/f2")
    page.do("wait", "dd time", "visible")
    page.ask("Edit")
    page.click("JSON")
    page.do("wait", "dialog .editor:has-text('Oslo, east')", "visible")
    assert "last_seen" not in page.texts("dialog .editor")[0]
    page.answer("Cancel")
    walk.role = None


def test_start_the_manual_is_linked_if_it_is_installed(walk, page):
    def links():
        return page.do("evaluate", "[...document.querySelectorAll('a[target]')].map(a => a.pathname)")
    with Hub(walk.cluster.program) as hub:
        visit(walk, page, hub, "overview", WITH_THE_MANUAL.replace("('')", "('', {status: 404})"))
        page.see("First steps")
        assert links() == []
        visit(walk, page, hub, "overview", WITH_THE_MANUAL)
        walk.until("the links", lambda: links() == ["/docs/", "/docs/start/tutorial.html"])
        page.click("Devices")
        page.act("New product", "Create", {"Name": "thermo"})
        page.ask("New device")
        page.click("JSON")
        page.submit("Create", {"Definition": '{"name": "d1", "passwords": ["$unknown$salt$hash"]}'})
        page.inspect("manual-link", "docs/devices/passwords.md")
        page.do("wait", "dialog a[href='docs/devices/passwords.html']", "visible")
        page.fresh()


TESTS = [test for name, test in list(globals().items()) if name.startswith("test_")]
