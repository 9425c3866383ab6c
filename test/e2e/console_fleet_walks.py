"""Walks of console_test.py through shadows, commands and jobs, with devices that answer over MQTT."""
import hashlib
import json
import pathlib
import tempfile

from console_form_walks import log_in

MARKUP = "<img src=x onerror=document.title=1>"
LARGE = "18446744073709551615"  # JavaScript would round it
PASSWORD = "the password of a pump"


def add_device(walk, key, **more):
    walk.api("PUT", f"/v1/devices/{key}", {"password": PASSWORD, **more})


def listening(walk, key):
    device = log_in(walk, key, PASSWORD)
    walk.until("the gateway knows of the commands", lambda: device.subscribe(f"{key}/$commands/+/request") == [1])
    return device


def answer(walk, device, outcome, result):
    """Answers the oldest request, and returns that."""
    walk.until("a request", lambda: device.messages)
    request = device.messages.pop(0)
    device.publish(request.topic.removesuffix("request") + outcome, json.dumps(result))
    return json.loads(request.payload)


def test_fleet_a_device_has_shadows_and_commands(walk, page):
    path = "/v1/devices/pump/p1"
    walk.api("PUT", "/v1/products/pump", {"auth": ["password"]})
    add_device(walk, "pump/p1")
    walk.open("products/pump")
    page.ask("Edit")
    page.do("evaluate", "[...document.querySelectorAll('dialog summary')]"
                        ".find(one => one.textContent === 'Shadows and commands').click()")
    page.click("Its devices have shadows")
    page.click("Its devices take commands")
    page.inspect("form-product-shadows")
    page.answer("Save")
    device = listening(walk, "pump/p1")

    walk.open("devices/pump/p1")
    page.see("Nothing is desired or reported yet")
    wanted = f'{{"fan": {{"speed": 3, "on": true}}, "serial": {LARGE}, "gone": 1}}'
    page.act("Change desired", "Save", {"Desired": wanted})
    reported = {"fan": {"speed": 2, "on": True}, "gone": 1, MARKUP: f"{MARKUP}\u202e"}
    device.publish("pump/p1/$shadow/update", json.dumps({"state": {"reported": reported}}))
    page.see("version 2", LARGE, f"{MARKUP}\\u{{202e}}")
    walk.shows("td:has(.badge.warn) code", ["fan.speed", "serial"])
    assert len(page.texts("td small time")) == 8

    page.ask("Change desired")
    walk.api("PATCH", f"{path}/shadow", {"state": {"desired": {"fan": {"on": False}}}})
    page.submit("Save", {"Desired": wanted.replace("3,", "2,").replace(', "gone": 1', "")})
    page.inspect("shadow-conflict", "changed the shadow to version 3")
    assert walk.api("GET", f"{path}/shadow")["version"] == 3
    page.click("Only if the shadow still has version 2")
    page.answer("Save")
    assert walk.api("GET", f"{path}/shadow")["state"]["desired"] == {"fan": {"speed": 2, "on": False},
                                                                     "serial": int(LARGE)}

    page.ask("Call")
    page.submit("Call", {"Command": "flush", "Payload, as JSON": "{"})
    page.see("The payload is not JSON")
    page.answer("Call", {"Payload, as JSON": f'{{"litres": {LARGE}}}'})
    page.see("pending")
    assert answer(walk, device, "failed", MARKUP)["payload"] == {"litres": int(LARGE)}
    page.see("failed")
    page.act("Call", fields={"Command": "reboot"})
    page.inspect("device-shadow", "pending", "version 4")
    page.act("Cancel command", row="reboot")
    page.see("cancelled")
    page.ask("flush")
    page.see(f'"litres": {LARGE}', MARKUP)
    page.answer("Close")

    walk.api("PATCH", f"{path}/shadow?name=net", {"state": {"reported": {"ssid": "cellar"}}})
    page.fill({"Which shadow": "net"})
    page.inspect("device-shadow-named", "cellar", "version 1")
    walk.api("DELETE", f"{path}/shadow?name=net")
    page.see("Nothing is desired or reported yet")
    page.act("Change desired", "Save", {"Desired": '{"ssid": "attic"}'})
    page.see("attic", "version 3")
    assert not page.texts("main img")

    walk.open("devices/pump/p1", "read-only")
    walk.shows("main h2", ["Permissions"])

    walk.open("rules/new")
    page.fill({"Action": "Update a shadow", "Of the device": "pump/${device}"}, row="action 1")
    page.see("a shadow needs")
    page.fill({"Part": "Reported"}, row="action 1")
    page.see("No errors")
    walk.role = None  # the next walk gets a window without this draft


def test_fleet_jobs_are_started_and_steered(walk, page):
    walk.api("PUT", "/v1/products/valve", {"auth": ["password"], "commands": True})
    for number in range(5):
        add_device(walk, f"valve/v{number}", tags={"site": "Lyon" if number < 4 else "Metz"})
    first = listening(walk, "valve/v0")
    walk.open("jobs")
    page.ask("Update firmware")
    page.submit("Continue", {"Name": "fw-2.1", "Product": "valve", "Only with these tags": "site: Lyon",
                             "Address of the file": "https://files.invalid/?secret", "SHA-256": "short",
                             "Signature": "c2ln", "Stages, in % of the devices": "25, 100"})
    page.inspect("job-new", "must be 64 hexadecimal digits")
    page.submit("Continue", {"SHA-256": "ab" * 32})
    page.see("for 4 devices?")
    page.answer("Start")
    walk.shows(".tiles dd", ["3", "1", "0", "0", "0", "0", "0", "0"])
    assert answer(walk, first, "failed", MARKUP)["payload"]["sha256"] == "ab" * 32
    page.inspect("job", "1 of 1 devices have failed", "valve/v0", MARKUP, "1 of 2 (25 %, 100 %)", "?secret")
    page.act("Resume")
    walk.shows(".tiles dd", ["0", "3", "0", "0", "1", "0", "0", "0"])
    page.fill({"In the state": "Pending"})
    walk.shows("td a", ["valve/v1", "valve/v2", "valve/v3"])
    page.act("Pause")
    page.see("it was paused")

    walk.open("jobs")
    page.ask("New job")
    page.submit("Continue", {"Name": "shut", "Product": "valve", "Command": "close", "Payload, as JSON": "[1]"})
    page.see("for 5 devices?")
    page.answer("Start")
    assert answer(walk, first, "succeeded", None)["payload"] == [1]
    page.see("1 of 5 ended")

    walk.open("jobs", "read-only")
    page.inspect("jobs", "shut", "1 of 4 ended")
    walk.shows("main button", [])
    page.click("fw-2.1")
    page.see("valve/v0")
    page.miss("?secret")
    walk.shows("main button", [])

    walk.open("jobs/fw-2.1")
    page.act("Cancel job")
    walk.shows(".tiles dd", ["0", "0", "0", "0", "1", "0", "0", "3"])
    page.act("Delete")
    walk.shows("td a", ["shut"])


def test_fleet_files_are_uploaded_and_rolled_out(walk, page):
    walk.api("PUT", "/v1/products/gauge", {"auth": ["password"], "commands": True})
    add_device(walk, "gauge/g1")
    content = b"firmware " * 150_007
    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder) / "gauge 2.bin"
        path.write_bytes(content)
        for label, typed, words in (("SHA-256", "ab" * 32, "Nothing was uploaded"),
                                    ("Size in bytes", "7", "Nothing was uploaded"),
                                    ("MD5, for Tencent's devices", "ab" * 16, "md5 is not that of the file")):
            walk.open("jobs")
            page.ask("Update firmware")
            page.do("choose", "File to upload", str(path))
            page.submit("Continue", {"Name": "gauge-2", "Product": "gauge", "SHA-256": "short"})
            page.see("must be 64 hexadecimal digits")
            page.submit("Continue", {"SHA-256": hashlib.sha256(content).hexdigest().upper(), label: typed})
            page.see("for 1 device?")
            page.click("Start")
            page.see(words)
            assert walk.api("GET", "/v1/files")["files"] == []
            page.click("Cancel")  # It leads back to the form.
            page.see("File to upload")
            page.answer("Cancel")
        walk.open("jobs")
        page.ask("Update firmware")
        page.do("choose", "File to upload", str(path))
        page.submit("Continue", {"Name": "gauge-2", "Product": "gauge", "Version": "2"})
        page.see("for 1 device?")
        page.click("Start")
        page.see("The job is running", hashlib.md5(content).hexdigest())
        walk.open("files")
        page.ask("Upload a file")
        page.do("choose", "File, of up to 1 GiB", str(path))
        page.inspect("file-new")
        page.answer("Upload")
        page.see("The hub already has gauge_2.bin.")
    page.inspect("files", "Stored")
    page.click("gauge_2.bin")
    page.inspect("file", hashlib.sha256(content).hexdigest(), "Download")
    page.ask("Delete")
    page.click("Delete")
    page.see("open jobs need the file gauge_2.bin: gauge-2")
    walk.api("POST", "/v1/jobs/gauge-2/cancel")
    page.answer("Delete")
    page.see("There is none yet.")
    walk.api("DELETE", "/v1/jobs/gauge-2")


def test_fleet_a_job_stays_open_until_it_is_closed(walk, page):
    walk.api("PUT", "/v1/products/plug", {"auth": ["password"], "commands": True})
    walk.open("jobs")
    page.ask("New job")
    page.submit("Continue", {"Name": "greet", "Product": "plug", "Command": "hello",
                             "Devices that match later": "Take them too, until the job is closed"})
    page.see("for 0 devices?")
    page.answer("Start")
    add_device(walk, "plug/late")
    page.see("0 of 1 ended")
    page.click("1 device")
    walk.shows("td a", ["plug/late"])
    page.inspect("job-open", "Offline and waited for", "For devices that match later")
    page.act("Close job")
    assert walk.api("GET", "/v1/jobs/greet")["stay_open"] is False
    page.act("Cancel job")
    page.act("Delete")


TESTS = [test_fleet_a_device_has_shadows_and_commands, test_fleet_jobs_are_started_and_steered,
         test_fleet_a_job_stays_open_until_it_is_closed,
         test_fleet_files_are_uploaded_and_rolled_out]
