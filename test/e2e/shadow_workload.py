"""Apps that read and update a few shadows at once, through any node, and the judge of what they saw.

Each update writes a number of its own. For those numbers a shadow is a register of test/sim/history/README.md, and
breaches() judges the versions. They give the one order that can be right, so it needs no search.
"""
import collections
import dataclasses
import http.client
import itertools
import json
import math
import random
import threading
import time
import traceback

from fleet import names_in_each_set
from hub import wait_until
from queue_workload import now_us

APPS = 4
KINDS = ("read", "update", "conditional update", "conflict")
OF_EACH_KIND_MIN = 10


@dataclasses.dataclass
class Seen:
    """One request. Without a version it is an update whose outcome nobody knows."""
    call: int
    end: int = 0
    version: int | None = None  # that the answer told
    value: int = 0  # that it told, or that was to be written
    writes: bool = False  # a conflict only reads
    condition: int | None = None


def unexplained(answered, unknown):
    """Each version that no answer has claimed needs an update of its own that was under way in time."""
    claimed = {one.version for one in answered if one.writes}
    values = {one.version: one.value for one in answered}
    told_by = collections.defaultdict(lambda: math.inf)
    for one in answered:
        told_by[one.version] = min(told_by[one.version], one.end)
    for version in range(max(values, default=0), 0, -1):
        told_by[version] = min(told_by[version], told_by[version + 1])
    seen = set(values.values())
    for version in sorted(set(range(1, max(values, default=0) + 1)) - claimed):
        fitting = [one for one in unknown if one.call <= told_by[version] and one.condition in (None, version - 1)
                   and (one.value == values[version] if version in values else one.value not in seen)]
        if fitting:  # One with a condition fits no other version, so it goes first.
            unknown.remove(min(fitting, key=lambda one: one.condition is None))
        else:
            yield f"no update explains version {version}"


def breaches(requests):
    """Of the requests for one shadow."""
    answered = [one for one in requests if one.version is not None]
    values, versions, writers = {0: 0}, {0: 0}, {}
    for one in answered:
        if values.setdefault(one.version, one.value) != one.value:
            yield f"version {one.version} has two states: {one}"
        if versions.setdefault(one.value, one.version) != one.version:
            yield f"a state has two versions: {one}"
        if one.writes and writers.setdefault(one.version, one) is not one:
            yield f"two updates have made one version: {one}"
        if one.condition is not None and (one.version != one.condition + 1 if one.writes else
                                          one.version == one.condition):
            yield f"the answer does not fit the condition: {one}"
    ended, highest = collections.deque(sorted(answered, key=lambda one: one.end)), 0
    for one in sorted(answered, key=lambda one: one.call):
        while ended[0].end < one.call:
            highest = max(highest, ended.popleft().version)
        if one.version < highest + one.writes:
            yield f"version {highest} was told before it began: {one}"
    yield from unexplained(answered, [one for one in requests if one.version is None])


class ShadowApps:
    def __init__(self, nodes, sets, history, seed, pause_s=0.04):
        self.nodes, self.history, self.pause_s = nodes, history, pause_s
        self.requests = {device: [] for device in names_in_each_set("shadowed/d{}", sets)[:3]}
        self.versions = dict.fromkeys(self.requests, 0)  # the last that any app was told
        self.numbers = itertools.count(1)
        self.outcomes = []
        self.running, self.problem, self.token = True, None, None
        self.threads = [threading.Thread(target=self.run, args=(random.Random(f"{seed} {app}"),), daemon=True)
                        for app in range(APPS)]

    def start(self):
        def make(method, path, body):
            return wait_until(path, lambda: (got := self.nodes[0].send(method, path, body))[0] in (200, 201) and got[1],
                              60, 0.1)
        make("PUT", "/v1/products/shadowed", {"auth": ["hmac"], "shadows": True})
        for device in self.requests:
            make("PUT", f"/v1/devices/{device}", {})
        self.token = make("POST", "/v1/tokens", {"role": "app", "read_shadows": ["*"], "write_shadows": ["*"]})["token"]
        for thread in self.threads:
            thread.start()

    def ask(self, node, device, body):
        connection = http.client.HTTPConnection(node.api.removeprefix("http://"), timeout=3)
        try:
            connection.connect()
        except OSError:
            return 503, {"code": "unavailable"}
        try:
            connection.request("PATCH" if body else "GET", f"/v1/devices/{device}/shadow", body and json.dumps(body),
                               {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"})
            response = connection.getresponse()
            return response.status, json.load(response)
        except (OSError, ValueError, http.client.HTTPException):
            return 503, {"code": "unknown"}
        finally:
            connection.close()

    def request(self, node, device, kind):
        """Returns whether a version was told."""
        seen, body = Seen(now_us()), None
        if kind != "read":
            seen.value, seen.writes = next(self.numbers), True
            seen.condition = None if kind == "update" else self.versions[device]
            body = {"state": {"desired": {"n": seen.value}}} | ({} if kind == "update" else {"version": seen.condition})
        status, answer = self.ask(node, device, body)
        seen.end = now_us()
        if "version" in answer:
            assert status in (200, 404 if kind == "read" else 409), (status, answer)
            seen.version = self.versions[device] = answer["version"]
            if status != 200 or not seen.writes:
                seen.value, seen.writes = answer["state"].get("desired", {}).get("n", 0), False
            self.outcomes.append("conflict" if status == 409 else kind)
        else:  # 401 comes from a node that has not heard of the token yet.
            assert status in (401, 503, 507), (status, answer)
            self.outcomes.append(answer.get("code", str(status)))
            if not seen.writes or status != 503 or answer.get("code") == "unavailable":
                return False
        self.requests[device].append(seen)
        self.history.write("operation", "app", key=f"shadow/{device}", write=seen.writes, value=seen.value,
                           call=seen.call, **({} if seen.version is None else {"return": seen.end}))
        return seen.version is not None

    def run(self, chance):
        try:
            while self.running:
                told = self.request(chance.choice(self.nodes), chance.choice(list(self.requests)),
                                    chance.choice([*KINDS[:3], "conditional update"]))
                time.sleep(chance.uniform(0, self.pause_s if told else 0.2))
        except Exception:
            self.problem = f"an app of shadows: {traceback.format_exc()}"

    def judge(self):
        """Ends the apps, reads each shadow through each node, and returns what is wrong."""
        self.running = False
        for thread in self.threads:
            thread.join()
        for node, device in itertools.product(self.nodes, self.requests):
            wait_until(f"the shadow of {device}", lambda: self.request(node, device, "read"), 60, 0.1)
        wrong = [f"the shadow of {device}: {breach}" for device, requests in self.requests.items()
                 for breach in itertools.islice(breaches(requests), 5)]
        return wrong + [f"floor: a shadow's {kind} {self.summary()[kind]} times, {OF_EACH_KIND_MIN} demanded"
                        for kind in KINDS if self.summary()[kind] < OF_EACH_KIND_MIN]

    def summary(self):
        return collections.Counter(self.outcomes)
