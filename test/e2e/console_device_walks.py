"""Walks of console_test.py through devices, bans and jobs, each of which checks what a button has really done."""
import csv
import io
import json
import types

from client import Client
from console_fleet_walks import PASSWORD, add_device, answer, listening
from console_form_walks import DEVICE_PORT, log_in, take_secret

OWN_TOPICS = [{"effect": "allow", "action": "both", "topics": ["${product}/${device}/#"]}]
BANNED = 0x8A
STALE = "somebody has changed this since you opened it"


def add_product(walk, name, **more):
    walk.api("PUT", f"/v1/products/{name}", {"auth": ["password"], "permissions": OWN_TOPICS, **more})
    for node in walk.cluster.nodes:
        walk.until("every node knows the product", lambda: node.get(f"/v1/products/{name}")[0] == 200)


def knock(walk, key, password=PASSWORD):
    """Connects without a client id, as the commands under Connect do."""
    device = Client("")
    device.mqtt.username_pw_set(key, password)
    device.connect(types.SimpleNamespace(host=walk.cluster.node(3).host, tcp=DEVICE_PORT), expect=None)
    walk.stack.callback(device.mqtt.disconnect)
    return device


def without_id(walk, key):
    return walk.until("the login", lambda: (device := knock(walk, key)).connack[0] == 0 and device)


def is_closed(walk, *devices):
    walk.until("the connection is closed", lambda: all(one.disconnected is not None for one in devices))
    for one in devices:
        one.drop()


def is_refused(walk, key, password=PASSWORD):
    """Returns the reason code."""
    device = knock(walk, key, password)
    device.drop()
    assert device.connack[0] != 0
    return device.connack[0]


def lose_next_answer(page, part):
    """The next change whose URL has `part` is carried out, but the page gets no answer."""
    page.do("evaluate", f"""(() => {{ const ask = fetch; fetch = async (url, options) => {{
        const answer = await ask(url, options);
        if (options?.method === "GET" || !url.includes({json.dumps(part)})) return answer;
        fetch = ask;
        throw new TypeError("lost") }} }})()""")


def names(walk, query):
    return [one["name"] for one in walk.api("GET", f"/v1/devices?max=1000&{query}")["devices"]]


def test_devices_stay_out_when_they_are_banned(walk, page):
    add_product(walk, "gate")
    for name in "g1", "g2", "g3":
        add_device(walk, f"gate/{name}")
    first = without_id(walk, "gate/g1")
    assigned, = walk.api("GET", "/v1/devices/gate/g1?presence=true")["client_ids"]
    walk.open(f"clients/{assigned}")
    page.ask("Ban")
    page.inspect("ban-client")
    page.answer("Ban")
    is_closed(walk, first)
    assert is_refused(walk, "gate/g1") == BANNED

    second = without_id(walk, "gate/g2")
    walk.open("clients/gate%2Fg2")
    page.act("Ban", fields={"For": "Until it is lifted"})
    is_closed(walk, second)
    assert is_refused(walk, "gate/g2") == BANNED

    third = without_id(walk, "gate/g3")
    walk.open("bans")
    page.act("New ban", "Ban", {"Kind": "Device", "Id, name or address": "gate/g3 "})
    is_closed(walk, third)
    assert is_refused(walk, "gate/g3") == BANNED
    page.ask("New ban")
    page.submit("Ban", {"Kind": "Device", "Id, name or address": "gate/g2"})
    page.see("It is banned already, without an end")
    page.answer("Ban", {"Id, name or address": "gate/g4"})
    page.see("No such device is registered")
    page.inspect("bans-of-devices", "never", "gate/g4")
    page.miss("it is lifted")
    assert [one.get("until_s") for one in walk.api("GET", "/v1/bans")["bans"] if one["value"] == "gate/g2"] == [None]


def test_devices_show_what_keeps_them_out(walk, page):
    add_product(walk, "lock")
    add_device(walk, "lock/l1")
    connections = [without_id(walk, "lock/l1"), without_id(walk, "lock/l1"), log_in(walk, "lock/l1", PASSWORD)]
    walk.open("devices/lock/l1")
    page.act("Disconnect")
    is_closed(walk, *connections)

    device = without_id(walk, "lock/l1")
    page.act("Ban", fields={"Reason": "stolen"})
    is_closed(walk, device)
    walk.api("POST", "/v1/products/lock/disable")
    assert is_refused(walk, "lock/l1") == BANNED
    page.inspect("device-kept-out", "The device is banned until", "Reason: stolen", "is disabled, so it cannot connect",
                 "and its product is disabled")
    page.act("Lift")
    page.see("cannot connect because its product is disabled")
    walk.until("the lift", lambda: is_refused(walk, "lock/l1") != BANNED)
    walk.api("POST", "/v1/products/lock/enable")
    without_id(walk, "lock/l1")

    walk.api("PUT", "/v1/devices/lock/l2", {"enabled": True})
    walk.refused("lock/l2", "lock/l2")
    walk.open("devices/lock/l2")
    page.see("the device has no password")


def test_devices_and_products_are_new_only_once(walk, page):
    add_product(walk, "apps")
    walk.open("products")
    page.act("New product", "Create", {"Name": "oven "})
    walk.open("products")
    page.ask("New product")
    page.submit("Create", {"Name": "oven"})
    page.see("oven exists already")
    page.answer("Cancel")

    walk.open("devices")
    page.ask("New device")
    page.submit("Create", {"Name": " o1 ", "Tags": "site=north, line=2"})
    page.inspect("device-new")
    assert page.do("evaluate", "document.querySelector('dialog select').value") == ""
    assert not names(walk, "product=apps")
    page.submit("Create", {"Product": "oven"})
    password = take_secret(page)
    page.answer("Close")
    log_in(walk, "oven/o1", password)
    assert walk.api("GET", "/v1/devices/oven/o1")["tags"] == {"site": "north", "line": "2"}

    page.ask("Edit")
    page.submit("Save", {"Tags": "site=north\nsite=south"})
    page.see("The tag site is given twice")
    page.answer("Save", {"Tags": 'site: north\nnote="left, at the door"'})
    page.see('note="left, at the door", site=north')
    assert walk.api("GET", "/v1/devices/oven/o1")["tags"] == {"site": "north", "note": "left, at the door"}

    walk.open("products/oven")
    page.ask("New device")
    page.submit("Create", {"Name": "o1", "Tags": 'site=north, note="left, at the door"'})
    page.see("oven/o1 exists already")
    page.answer("Cancel")


def test_devices_show_and_change_their_gateway(walk, page):
    add_product(walk, "mast")
    add_device(walk, "mast/g1")
    for name in "s1", "s2":
        walk.api("PUT", f"/v1/devices/mast/{name}", {"gateway": "mast/g1"})
    walk.open("devices/mast/g1")
    page.click("Those that are bound to it")
    page.inspect("devices-of-gateway", "2 matching devices", "mast/s2")
    walk.open("devices/mast/s1")
    page.see("mast/g1")
    page.ask("Edit")
    page.answer("Save", {"The device that may speak for it, as PRODUCT/DEVICE": ""})
    assert names(walk, "gateway=mast/g1") == ["s2"]


def test_devices_get_an_allow_before_the_final_deny(walk, page):
    closing = {"effect": "deny", "action": "both", "topics": ["#"]}
    add_product(walk, "fan", permissions=[*OWN_TOPICS, closing])
    add_device(walk, "fan/f1")
    app = walk.client("fan-app")
    app.subscribe("weather/#")
    walk.open("products/fan")
    page.ask("Edit")
    page.click("Add permission")
    page.fill({"Topics, one on each line": "weather/+"}, row="permission 2")
    page.answer("Save")
    device = log_in(walk, "fan/f1", PASSWORD)

    def arrives():
        device.publish("weather/wind", "3", 0)
        return app.messages
    walk.until("the publish arrives", arrives)
    assert walk.api("GET", "/v1/products/fan")["permissions"][2] == closing

    page.see("weather/+")
    page.ask("Edit")
    page.click("Move up permission 3")
    page.answer("Save")
    page.inspect("product-dead-permission", "Saved, but permission 3 never allows", "Permission 3 never allows")


def test_devices_are_changed_only_as_they_were_seen(walk, page):
    add_product(walk, "tap", commands=True)
    add_product(walk, "unused")
    add_device(walk, "tap/t1")
    changes = iter(range(100))
    for route, buttons, more in (("devices/tap/t1", ("Delete", "Disable", "New secret"), lambda n: {"tags": {"n": n}}),
                                 ("products/unused", ("Delete", "Disable"),
                                  lambda n: {"auth": ["password"], "description": n})):
        walk.open(route)
        for button in buttons:
            page.ask(button)
            walk.api("PUT", f"/v1/{route}", more(f"change {next(changes)}"))
            page.click(button)
            page.see(STALE)
            page.answer("Cancel")
        assert walk.api("GET", f"/v1/{route}")["enabled"]
    assert walk.api("GET", "/v1/devices/tap/t1")["passwords"] == 1

    walk.open("devices/tap/t1")
    page.see("n=change 2")
    for button, part, fields in ("Call", "/commands", {"Command": "open"}), ("Disable", "/disable", {}):
        page.ask(button)
        lose_next_answer(page, part)
        page.submit(button, fields)
        page.see("may have been done or not")
        page.answer(button)
    assert len(walk.api("GET", "/v1/devices/tap/t1/commands")["commands"]) == 1
    assert not walk.api("GET", "/v1/devices/tap/t1")["enabled"]


def test_devices_of_a_job_are_counted_first(walk, page):
    def fill():
        page.ask("New job")
        page.submit("Continue", {"Name": "wash ", "Product": "drum", "Command": "spin",
                                 "Only with these tags": "site: south\nsite: east"})
    add_product(walk, "drum", commands=True)
    for site in "south", "east", "north":
        add_device(walk, f"drum/{site}", tags={"site": site})
    south = listening(walk, "drum/south")
    walk.open("jobs")
    fill()
    page.inspect("job-question", "Start wash for 2 devices?", "site=south, site=east")
    assert walk.node.get("/v1/jobs/wash")[0] == 404
    page.answer("Start")
    assert answer(walk, south, "succeeded", None)["name"] == "spin"
    assert [one["device"] for one in walk.api("GET", "/v1/jobs/wash/devices")["devices"]] == ["drum/east", "drum/south"]
    page.act("Cancel job")
    walk.open("jobs")
    fill()
    page.see("The job wash exists already, and is cancelled")
    page.answer("Cancel")


def test_devices_that_a_search_finds_are_worked_on(walk, page):
    add_product(walk, "meter", commands=True, shadows=True)
    fleet = [{"product": "meter", "name": f"m{n:04}", "tags": {"site": "north" if n < 400 else "south"}}
             for n in range(1500)]
    imported = walk.fetch("POST", "/v1/devices/import", "\n".join(map(json.dumps, fleet)), walk.node.headers())
    assert json.loads(imported.body)["done"] == len(fleet)
    for name, firmware in ("m0001", "1.9"), ("m0002", "2.0"), ("m0003", "2.1"), ("m0900", "1.9"):
        walk.api("PATCH", f"/v1/devices/meter/{name}/shadow", {"state": {"reported": {"firmware": firmware}}})
    old = ["m0001", "m0002"]

    walk.open("devices?product=meter&tag=site%3Dnorth&after=meter/m0349")
    page.see("meter/m0399", "First page")
    page.miss("Next page")

    walk.open("devices")
    page.submit("Search", {"Tags": "site: north", "Reported state": "firmware<2.1"})
    page.inspect("devices-found", "2 matching devices")
    page.ask("Tag all")
    page.inspect("devices-tag", "Tag 2 devices?")
    page.answer("Tag", {"Tags to set": "old=yes, wave=1"})
    assert names(walk, "tag=old=yes&tag=wave=1&tag=site=north") == old

    page.do("evaluate", "(() => { const link = URL.createObjectURL; URL.createObjectURL = file => "
                        "link(window.exported = file) })()")
    page.act("Export")
    rows = list(csv.DictReader(io.StringIO(page.do("evaluate", "window.exported.text()"))))
    assert [(one["name"], one["tags"], one["reported.firmware"]) for one in rows] == [
        ("m0001", "old=yes, site=north, wave=1", "1.9"), ("m0002", "old=yes, site=north, wave=1", "2.0")], rows

    page.ask("Send a command")
    page.submit("Continue", {"Name": "old-ones", "Product": "meter", "Command": "update"})
    page.see("Start old-ones for 2 devices?")
    page.answer("Start")
    assert [one["device"] for one in walk.api("GET", "/v1/jobs/old-ones/devices")["devices"]] == [
        f"meter/{name}" for name in old]

    walk.api("POST", "/v1/devices/meter/m1499/disable")
    walk.open("devices?product=meter&tag=site%3Dsouth")
    page.see("1,100 matching devices")
    page.act("Disable all", "Disable")
    page.see("1,099 devices disabled, 1 needed no change.")
    assert names(walk, "product=meter&enabled=true") == [one["name"] for one in fleet[:400]]
    page.ask("Enable all")
    walk.api("PUT", "/v1/devices/meter/late", {"tags": {"site": "south"}, "enabled": False})
    page.submit("Enable", {})
    page.see("Nothing was done, because 1,101 devices match by now.")
    assert not names(walk, "product=meter&tag=site=south&enabled=true")
    walk.api("DELETE", "/v1/devices/meter/late")
    page.answer("Enable")
    assert not names(walk, "product=meter&enabled=false")
    page.ask("Delete all")
    page.submit("Delete", {"Type 1100 to confirm": "11"})
    page.inspect("devices-delete", "Type 1100, the number of devices")
    page.answer("Delete", {"Type 1100 to confirm": "1100"})
    assert names(walk, "product=meter") == [one["name"] for one in fleet[:400]]

    walk.open("devices?product=meter", "read-only")
    walk.shows("main [role=group] button", ["Export"])


def test_devices_are_erased(walk, page):
    walk.api("PUT", "/v1/products/sold", {"auth": ["password"]})
    for name in ("s1", "s2", "s3"):
        walk.api("PUT", f"/v1/devices/sold/{name}", {"enabled": True})
    walk.open("devices/sold/s1")
    page.ask("Erase")
    page.submit("Erase", {})
    page.inspect("device-erased", "1 device erased", "until you delete them")
    assert names(walk, "product=sold") == ["s2", "s3"]
    walk.open("devices?product=sold")
    page.ask("Erase all")
    page.submit("Erase", {"Type 2 to confirm": "2"})
    page.see("2 devices erased")
    assert names(walk, "product=sold") == []
    walk.api("DELETE", "/v1/products/sold")


TESTS = [test for name, test in list(globals().items()) if name.startswith("test_devices_")]
