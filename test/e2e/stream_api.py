"""Streams by the HTTP API (docs/reference/stream-api.md), for the tests. `hub` is a hub or a node of a cluster."""
import base64

from hub import wait_until


def done(answer, *statuses):
    """The body of an answer that must have one of these statuses, by default 200 or 201."""
    assert answer[0] in (statuses or (200, 201)), answer
    return answer[1]


def create(hub, stream, **settings):
    return done(hub.send("PUT", f"/v1/streams/{stream}", settings))


def append(hub, stream, records):
    """Returns the partition and offset of each. A text stands for a record with that value."""
    body = {"records": [{"value": one} if isinstance(one, str) else one for one in records]}
    return done(hub.post(f"/v1/streams/{stream}/records", body), 201)["results"]


def read_all(hub, stream, **wishes):
    """The records up to the end, by partition and offset."""
    records = []
    while True:
        page = done(hub.post(f"/v1/streams/{stream}/read", {"max": 10_000, **wishes}))
        records += page["records"]
        wishes["after"] = page["next"]
        if not page["more"]:
            return sorted(records, key=lambda record: record["partition"])


def bytes_of(holder, key="value"):
    if key + "_base64" in holder:
        return base64.b64decode(holder[key + "_base64"])
    return None if holder[key] is None else holder[key].encode()


def reset(hub, group, stream, **place):
    return done(hub.post(f"/v1/consumer-groups/{group}/reset", {"stream": stream, "confirm": True, **place}))


def await_level(hub):
    """The sets of a new hub reach the format level of streams a moment after they begin to serve."""
    wait_until("every set has streams", lambda: hub.get("/v1/streams")[1].get("missing_sets") == [], 60)
