"""Debian's haproxy in front of a cluster, configured as docs/operate/balancers.md has it, and devices that go
through it.
"""
import asyncio
import contextlib
import gc
import pathlib
import random
import re
import resource
import shutil
import socket
import struct
import subprocess
import threading
import time

from hub import wait_until
from raw_client import CONNACK, DISCONNECT, PUBACK, PUBLISH, SUBSCRIBE, connect_packet, packet, text
from rig.mqtt import span, take_packets
from runner import skip

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/operate/balancers.md"


class Haproxy:
    """It has a server for each of the cluster's first `count` addresses, whether that node exists yet or not."""

    def __init__(self, cluster, count, balance="leastconn"):
        self.program = shutil.which("haproxy", path="/usr/sbin:/usr/bin") or skip("haproxy is not installed")
        network = cluster.node(1).host.rpartition(".")[0]
        self.address, self.file = (f"{network}.200", 1883), cluster.folder / "haproxy.cfg"
        config = re.search(r"(?s)    defaults\n.*?(?=        server n1)", PAGE.read_text())[0]
        for old, new in ((":8883", "%s:%d" % self.address), (" check-ssl verify none", ""), ("leastconn", balance)):
            assert old in config
            config = config.replace(old, new)
        servers = "".join(f"        server n{number} {network}.{number}:1883\n" for number in range(1, count + 1))
        self.file.write_text("global\n    maxconn 9000\n    nbthread 1\n" + config + servers)

    def __enter__(self):
        self.process = subprocess.Popen([self.program, "-db", "-q", "-f", self.file])

        def listens():
            with contextlib.suppress(OSError), socket.create_connection(self.address):
                return True
        wait_until("haproxy listens", listens)
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()


class Link:
    def __init__(self, reader, writer):
        self.reader, self.writer, self.buffer, self.packets = reader, writer, bytearray(), []

    async def next(self):
        """The first byte and the body. The end of the stream is a DISCONNECT without a body."""
        while not self.packets:
            try:
                received = await self.reader.read(65536)
            except OSError:
                received = b""
            if not received:
                return DISCONNECT << 4, b""
            self.buffer += received
            self.packets = take_packets(self.buffer)[::-1]
        return self.packets.pop()


class Fleet:
    """Devices with sessions that each publish at QoS 1 every `every_s`, and an app that takes it all.

    Whoever loses its connection comes back at once. One that waits `patience_s` for an answer does so too.
    """

    def __init__(self, address, count, every_s, patience_s=30):
        self.address, self.count, self.every_s, self.patience_s = address, count, every_s, patience_s
        self.online, self.publishes, self.subscribed = set(), True, False
        self.acknowledged, self.received = set(), set()
        self.forget()
        self.loop = asyncio.new_event_loop()
        limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))

    def forget(self):
        """`ends` has the time and the reason code of each lost connection."""
        self.refusals, self.ends, self.waits = [], [], []

    def __enter__(self):
        gc.disable()  # With thousands of tasks a collection stops them all, and their times would bunch.
        self.task = self.loop.create_task(self.run())
        self.thread = threading.Thread(target=self.loop.run_until_complete, args=[asyncio.wait([self.task])])
        self.thread.start()
        try:
            self.await_online()
        except BaseException:
            self.__exit__()
            raise
        self.forget()
        return self

    def __exit__(self, *_):
        self.loop.call_soon_threadsafe(self.task.cancel)
        self.thread.join()
        gc.enable()

    def await_online(self):
        wait_until("all devices are online", lambda: self.task.done() or len(self.online) == self.count, 120, 0.1)
        assert not self.task.done(), self.task.exception()

    def await_traffic(self, count=200):
        wanted = len(self.acknowledged) + count
        wait_until("publishes are acknowledged", lambda: len(self.acknowledged) >= wanted, 120, 0.1)

    def expect_all_received(self):
        self.publishes = False
        wait_until("the app has all that was acknowledged", lambda: not self.acknowledged.copy() - self.received.copy(),
                   120, 0.5)

    def most_ends_in_a_second(self):
        times = sorted(at for at, _ in self.ends)
        first = most = 0
        for last, at in enumerate(times):
            while times[first] < at - 1:
                first += 1
            most = max(most, last - first + 1)
        return most

    async def run(self):
        async with asyncio.TaskGroup() as all_of_them:
            all_of_them.create_task(self.stay("app", self.take))
            while not self.subscribed:
                await asyncio.sleep(0.05)
            for number in range(self.count):
                all_of_them.create_task(self.stay(f"fleet/d{number}", self.publish))
                await asyncio.sleep(0.0005)

    async def connect(self, name):
        link = Link(*await asyncio.open_connection(*self.address))
        try:
            link.writer.write(connect_packet(name, clean=False, keep_alive_s=600, expiry_s=3600))
            first, body = await link.next()
            if first >> 4 != CONNACK or body[1] != 0:
                raise ConnectionRefusedError(first, body)
        except BaseException:
            link.writer.close()
            raise
        return link

    async def stay(self, name, work):
        numbers = iter(range(1, 1 << 60))
        while True:
            try:
                async with asyncio.timeout(self.patience_s):
                    link = await self.connect(name)
            except OSError as why:
                self.refusals.append((name, repr(why)))
                await asyncio.sleep(0.3)
                continue
            with contextlib.closing(link.writer):
                end = await work(name, link, numbers)
                self.ends.append(end)
            self.online.discard(name)

    async def publish(self, name, link, numbers):
        self.online.add(name)
        pause_s = random.random() * self.every_s
        while True:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(pause_s):
                    return time.monotonic(), None if not (body := (await link.next())[1]) else body[0]
            pause_s = self.every_s
            if not self.publishes:
                continue
            payload, began = f"{name} {next(numbers)}".encode(), time.monotonic()
            link.writer.write(packet(PUBLISH << 4 | 2, text(f"{name}/up") + b"\0\1\0" + payload))
            first, body = DISCONNECT << 4, b""
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(self.patience_s):
                    first, body = await link.next()
            if first >> 4 != PUBACK:
                return time.monotonic(), body[0] if body else None
            assert body[2:3] in (b"", b"\0"), (name, body)
            self.waits.append(time.monotonic() - began)
            self.acknowledged.add(payload)

    async def take(self, name, link, _):
        if not self.subscribed:
            link.writer.write(packet(SUBSCRIBE << 4 | 2, b"\0\1\0" + text("fleet/#") + b"\1"))
        while True:
            first, body = DISCONNECT << 4, b""
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(self.patience_s):
                    first, body = await link.next()
            if first >> 4 == DISCONNECT:
                return time.monotonic(), body[0] if body else None
            self.subscribed = True
            if first >> 4 == PUBLISH:
                at = 2 + struct.unpack_from(">H", body)[0]
                self.received.add(body[span(body, at + 2)[1]:])
                link.writer.write(packet(PUBACK << 4, body[at:at + 2]))
