"""A fleet enrols on three nodes while leaders are killed and answers are lost, and then moves to a new issuer.

Usage: enrolment_fleet_test.py PROGRAM [DEVICES, by default 200]
"""
import asyncio
import collections
import contextlib
import itertools
import json
import random
import secrets
import sys
import time

from backups import ask
from clock_test import Clock
from enrolment_rig import (DAY_S, DUE, PATIENCE_S, PROGRAM, Authorities, Identity, Link, Secret, eventually, issuer_in,
                           new_key, put_product, request_for, synchronous)
from hub import wait_until
from local_cluster import LocalCluster
from runner import run_tests

COUNT = int((sys.argv[2:] or [200])[0])
# All devices begin at once. More connections than this would only wait for this process, until the hub closes them.
CONNECTIONS_MAX = 300
KILLS = 3  # while the fleet enrols, and again while it renews
DAYS_LATER = 300
# By then the certificates of `meters` and `things` are due, and those of `stored` have ended.
PRODUCTS = {"meters": {"days": 365}, "stored": {"days": 280, "renew_after_end_days": 30}, "things": {"days": 365}}
KINDS = [(product, door, way) for product in ("meters", "stored") for door in ("est", "mqtt")
         for way in ("secret", "factory", "claim")] + [("things", "aws", "claim")] * 6


class Device:
    def __init__(self, fleet, number):
        self.fleet, self.chance = fleet, random.Random(f"{fleet.seed} {number}")
        self.product, self.door, self.way = KINDS[number % len(KINDS)]
        self.key = f"{self.product}/d{number}"
        self.secret = Secret(self.key, secrets.token_hex(16))
        self.identity = None
        self.given = set()  # the fingerprints of all certificates that the hub has sent it

    def record(self):
        """None: it is added as it enrols."""
        product, name = self.key.split("/")
        if self.way != "claim":
            return {"product": product, "name": name} | (
                {"enrolment_secret": self.secret.text} if self.way == "secret" else {})

    def first_proof(self):
        if self.way == "factory":
            return self.fleet.authorities.factory.sign(self.key)
        return self.secret if self.way == "secret" else self.fleet.claims[self.product]

    async def persist(self, action):
        """Tries it on any node until it returns something. Only a node that is down or has no leader may fail it."""
        for turn in itertools.count():
            async with self.fleet.connections:
                try:
                    if result := await action(self.chance.choice(self.fleet.all_doors)):
                        self.fleet.last_progress = time.monotonic()
                        return result
                    why = "no result"
                except OSError as error:
                    why = repr(error)
            self.fleet.events["repeated"] += 1
            assert time.monotonic() - self.fleet.last_progress < PATIENCE_S, f"{self.key} is locked out: {why}"
            await asyncio.sleep(self.chance.uniform(0.1, min(1 + turn, 5)))

    async def fetch_certificate(self):
        key, proof = new_key(), self.identity or self.first_proof()
        request = request_for(key, self.key)

        async def ask_once(doors):
            if self.chance.random() < 0.1:  # The line breaks somewhere between the handshake and the answer.
                self.fleet.events["broken off"] += 1
                limit_s = self.chance.uniform(0, self.fleet.usual_s)
            else:
                limit_s = None
            began = time.monotonic()
            answer = await asyncio.wait_for(getattr(doors, self.door)(proof, request, self.key), limit_s)
            if answer.status in (429, 503):
                return None
            assert answer.status == 200, (self.key, self.door, self.way, doors.host, answer)
            self.fleet.usual_s = time.monotonic() - began
            identity = Identity(key, answer.certificate)
            assert identity.has_its_key() and answer.device in (None, self.key, self.key.split("/")[1]), answer
            self.given.add(identity.fingerprint)
            if self.chance.random() < 0.2:  # The power fails before it has stored the answer.
                self.fleet.events["lost"] += 1
                return None
            return identity
        self.identity = await self.persist(ask_once)
        await self.connects()

    async def connects(self):
        await self.persist(lambda doors: doors.works(self.identity, self.key))

    async def renew(self):
        async def is_told(doors):
            with await doors.connect(self.identity, self.key) as link:
                return await asyncio.wait_for(link.message(DUE), PATIENCE_S / 3)
        if self.door == "mqtt":
            await self.persist(is_told)
        await self.fetch_certificate()


class Fleet:
    def __init__(self):
        self.seed = random.randrange(1 << 32)
        print(f"seed {self.seed}", flush=True)
        self.cluster = LocalCluster.fresh(PROGRAM, 3, 4)
        self.clock = Clock(self.cluster.own_folder)
        for node in self.cluster.nodes:
            node.prefix = ["env", *(f"{name}={value}" for name, value in self.clock.environment.items())]
        self.authorities = Authorities(self.cluster.folder, [node.host for node in self.cluster.nodes])
        self.all_doors = self.authorities.equip_cluster(self.cluster)
        self.claims = {product: self.authorities.claim(product) for product in PRODUCTS}
        self.devices = [Device(self, number) for number in range(COUNT)]
        self.connections = asyncio.Semaphore(CONNECTIONS_MAX)
        self.events, self.overheard = collections.Counter(), collections.Counter()
        self.usual_s, self.last_progress = 0.1, time.monotonic()

    def register(self):
        first = self.cluster.node(1)
        for product, rules in PRODUCTS.items():
            put_product(first, product, [self.claims[product]], self.authorities.factory, rules | {"create": True},
                        **({"dialect": "aws"} if product == "things" else {}))
        lines = [json.dumps(record) for device in self.devices if (record := device.record())]
        for at in range(0, len(lines), 1000):
            assert ask(first, "POST", "/v1/devices/import", "\n".join(lines[at:at + 1000]).encode())["failed"] == 0
        for node in self.cluster.nodes:
            wait_until("the products", lambda: len(node.read("/v1/products")["products"]) == len(PRODUCTS), PATIENCE_S)
            node.metrics()  # Each loop answers this behind the change.

    async def listen(self, node):
        """As an app that subscribes to everything."""
        while True:
            with contextlib.suppress(OSError), await Link.open(*node.address, None) as app:
                for topics in "#", "$certificate/#", "$aws/#":
                    await app.subscribe(topics)
                while True:
                    self.overheard.update(topic.rpartition("/")[2] for topic, _ in app.messages)
                    app.messages.clear()
                    await app.read()
            await asyncio.sleep(0.2)

    async def listen_everywhere(self):
        await asyncio.gather(*map(self.listen, self.cluster.nodes))

    def kill_leader(self, turn):
        """That of the control group, and then those of the sets in turn. The others elect while it is down."""
        asked = self.cluster.node(1)
        leader = self.cluster.node(wait_until("a leader", lambda: next(
            (one["leader"] for one in asked.get("/v1/cluster")[1].get("sets", []) if one["set"] == turn), None),
            PATIENCE_S))
        leader.kill()
        self.events["kills"] += 1

    async def under_faults(self, action):
        """All devices do it at once. A leader is killed each time that another part of them is through."""
        began = self.last_progress = time.monotonic()
        through, killed = 0, [asyncio.Event() for _ in range(KILLS)]

        async def one(device, number):
            nonlocal through
            if number < KILLS * len(KINDS):  # However fast the others are, one of each kind is left for each kill.
                await killed[number // len(KINDS)].wait()
            await action(device)
            through += 1
        async with asyncio.TaskGroup() as tasks:
            for number, device in enumerate(self.devices):
                tasks.create_task(one(device, number))
            for turn in range(KILLS):
                while through < (COUNT - KILLS * len(KINDS)) * (turn + 0.2) / KILLS:
                    await asyncio.sleep(0.01)
                await asyncio.to_thread(self.kill_leader, turn)
                killed[turn].set()
                await asyncio.sleep(3)
                await asyncio.to_thread(self.cluster.heal, PATIENCE_S)
                self.last_progress = time.monotonic()
        print(f"{COUNT} devices: {action.__name__}, {time.monotonic() - began:.0f} s, {dict(self.events)}", flush=True)
        assert self.events["lost"] and self.events["broken off"]
        self.events.clear()
        await self.connect_all()  # A node that was killed may not have reported a first connection.

    async def connect_all(self):
        self.last_progress = time.monotonic()
        await asyncio.gather(*(device.connects() for device in self.devices))

    def expect_all_known(self, issuer):
        assert len({device.identity.fingerprint for device in self.devices}) == COUNT
        for device, node in zip(self.devices, itertools.cycle(self.cluster.nodes)):
            def known():
                listed = node.get(f"/v1/devices/{device.key}/certificates")[1].get("certificates", [])
                current = [(one["fingerprint"], one["issuer"]) for one in listed if one["state"] == "current"]
                return current == [(device.identity.fingerprint, issuer)] and listed
            assert device.given <= {one["fingerprint"] for one in wait_until(
                f"the certificate of {device.key} is current", known, PATIENCE_S)}, device.key
        assert self.overheard.keys() == {"up"}, self.overheard

    def devices_by_issuer(self):
        return {one["id"]: one["devices"] for one in self.cluster.node(2).read("/v1/issuers?count=true")["issuers"]}


@synchronous
async def test_a_fleet_enrols_and_moves_to_a_new_issuer():
    fleet = Fleet()
    nodes = fleet.cluster.nodes
    with fleet.cluster:
        old, = {issuer_in(node, "current") for node in nodes}
        fleet.register()
        apps = asyncio.create_task(fleet.listen_everywhere())
        await fleet.under_faults(Device.fetch_certificate)
        await asyncio.to_thread(fleet.expect_all_known, old)

        fleet.authorities.add_issuer()
        new, = {issuer_in(node, "ready") for node in nodes}
        ask(nodes[0], "POST", f"/v1/issuers/{new}/use", {})
        for node in nodes:
            assert issuer_in(node, "former") == old
        assert fleet.devices_by_issuer() == {old: COUNT, new: 0}
        assert nodes[0].post(f"/v1/issuers/{old}/retire", {})[0] == 409
        fleet.clock.set(DAYS_LATER * DAY_S)
        await fleet.under_faults(Device.renew)
        await asyncio.to_thread(fleet.expect_all_known, new)
        assert fleet.devices_by_issuer() == {old: 0, new: COUNT}

        last = fleet.authorities.issuer.sign("meters/left-behind")
        ask(nodes[0], "POST", f"/v1/issuers/{old}/retire", {})
        for doors in fleet.all_doors:
            async def fails_the_handshake():
                with contextlib.suppress(OSError):
                    return not await doors.http("GET", "/.well-known/est/cacerts", last)
                return True
            await eventually("the old issuer is not trusted", fails_the_handshake)
        await fleet.connect_all()
        assert not apps.done(), apps
        apps.cancel()


if __name__ == "__main__":
    run_tests([test_a_fleet_enrols_and_moves_to_a_new_issuer])
