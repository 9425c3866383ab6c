"""Walks of console_test.py through streams, consumer groups and backfills."""
import urllib.parse

GROUP = "<b>bill/ing?"


def test_streams_are_seen_and_steered(walk, page):
    path = "/v1/streams/ovens"
    walk.open("streams")
    page.ask("New stream")
    page.submit("Create", {"Name": "ovens", "Partitions": "2", "Captures": "oven/#/up"})
    page.inspect("stream-new", "is no topic filter")
    page.answer("Create", {"Captures": "oven/#\nkiln/+"})
    walk.api("PATCH", path, {"compaction_lag_ms": 1500, "publish_topic": "out"})
    page.see("To publish")
    page.click("Settings")
    page.act("Edit", "Save", {"Retention in seconds": "", "Keep tombstones in seconds": "3600"})
    page.inspect("stream-settings", "oven/#, kiln/+", "1 h")
    saved = walk.api("GET", path)
    assert [saved[f"{key}_ms"] for key in ("retention", "compaction_lag", "tombstone_retention")] == [None, 1500, 3.6e6]

    odd = {"key_base64": "/w==", "value_base64": "AP8=", "headers": [{"name": "unit", "value": "kelvin"}]}
    records = [odd, {"key": "gone", "value": None}, *({"value": f"reading {number}."} for number in range(28))]
    walk.api("POST", f"{path}/records", {"records": [one | {"partition": 0} for one in records]})
    page.act("Append", fields={"Payload": "by hand", "Key": "k"})
    page.act("Edit", "Save", {"Size of a partition in bytes": "99999999"})
    page.ask("Edit")
    page.submit("Save", {"Size of a partition in bytes": "0"})
    page.inspect("stream-would-delete", "This would delete 31 records")
    page.click("Cancel")
    page.answer("Cancel")
    page.click("Records")
    page.inspect("stream-records", "tombstone", "(base64) /w==")
    page.ask("(bytes)")
    page.see("kelvin", "00 ff")
    page.answer("Close")
    page.click("Next page")
    page.see("reading 27.", "by hand")
    page.submit("Search", {"Partition": "0", "From offset": "29"})
    page.miss("reading 26.")
    page.see("reading 27.")

    group = "/v1/consumer-groups/" + urllib.parse.quote(GROUP, safe="")
    walk.api("POST", f"{group}/reset", {"stream": "ovens", "to": "end", "confirm": True})
    page.click("Status")
    page.inspect("stream", GROUP, "Reaches back to")
    page.click(GROUP)
    page.act("Reset", fields={"Go on at": "1h"})
    walk.shows(".tiles dd", ["Empty", "0", "31"])
    page.inspect("stream-group", "It has no member")
    page.act("Delete")
    page.see("There is no consumer group yet")

    walk.api("POST", f"{path}/records", {"records": [{"value": "x"}] * 1000})
    walk.api("POST", "/v1/rules/backfills", {"rule": "hot", "stream": "ovens", "rate": 1})
    page.click("Backfills")
    page.inspect("stream-backfills", "running")
    page.act("Stop")
    page.see("cancelled")
    walk.open("cluster")
    page.inspect("stream-balance", "Compacted", "Every message is accounted for")

    walk.open("streams", "read-only")
    page.inspect("streams", "1,031")
    page.click("ovens")
    walk.shows(".tabs a", ["Status", "Settings"])
    walk.shows("main button", [])
    walk.open("streams/ovens")
    page.act("Truncate", fields={"Partition": "0", "Before offset": "30"})
    page.see("1,001")
    page.act("Delete")
    page.see("There is no stream yet")


def test_rules_and_traces_know_streams(walk, page):
    walk.api("PUT", "/v1/streams/kilns", {"captures": ["kiln/#"]})
    walk.open("trace")
    page.act("Start a trace", "Start", {"Topic filter": "kiln/#"})
    walk.traced(walk.client("kiln"), "kiln/1")
    page.click("kiln/1")
    page.see("Stream kilns")
    page.click("kilns")
    page.act("Delete")
    walk.open("rules/new")
    page.fill({"Action": "Append to a stream", "Stream": "two words"}, row="action 1")
    page.see("the name of a stream must be")
    page.fill({"Stream": "kilns"}, row="action 1")
    page.see("No errors")
    walk.role = None  # the next walk gets a window without this draft


TESTS = [test_streams_are_seen_and_steered, test_rules_and_traces_know_streams]
