"""Tencent's device SDK for Python, of which only the addresses, the ports and the CA are changed.

The SDK has its hosts in its code, and keeps its connection in a singleton. So each Device gets a copy of the SDK's
modules, whose every connection leads to loopback before any of its code has run.
"""
import importlib
import json
import pathlib
import queue
import ssl
import sys
import types
import urllib.parse
import urllib.request

import sqs_clients
from hub import open_url, wait_until

LOOPBACK = "127.0.0.1"
PATIENCE_S = 60
UNREGISTERED = "YOUR_DEVICE_SECRET"  # the SDK's word for a device that has no secret yet
_installed = []


def install(folder):
    pins = pathlib.Path(__file__).resolve().parent / "tencent/requirements.txt"
    sqs_clients.install_pinned(pathlib.Path(folder), pins, *sqs_clients.PIP)
    _installed[:] = [str(folder)]


def _fresh_modules():
    """The SDK's package is called `hub` and it needs an old Paho, so both are kept apart from those of the tests."""
    def take_out():
        return {name: sys.modules.pop(name) for name in list(sys.modules) if name.partition(".")[0] in ("hub", "paho")}
    ours = take_out()
    sys.path.insert(0, _installed[0])
    try:
        importlib.import_module("hub.hub")
    finally:
        sys.path.remove(_installed[0])
        theirs = take_out()
        sys.modules.update(ours)
    return theirs


def _point_at_loopback(modules, port, registration_port, ca):
    client = modules["paho.mqtt.client"].Client
    connect = client.connect_async

    def connect_to_loopback(self, **given):
        # The SDK lets its caller and its own thread use one TLS socket at once, which now and then garbles a record.
        # With this callback, Paho leaves all writing to that thread.
        self.on_socket_register_write = lambda *_: None
        connect(self, **given | {"host": LOOPBACK, "port": port})
    client.connect_async = connect_to_loopback
    client._get_proxy = lambda self: None

    def open_on_loopback(request, timeout, context=None):
        url = urllib.parse.urlsplit(request.full_url)
        if url.path == "/device/register":
            # The SDK has signed its own name of the host, which a changed record in DNS would also keep.
            request.add_header("Host", url.netloc)
            request.full_url = url._replace(netloc=f"{LOOPBACK}:{registration_port}").geturl()
        assert urllib.parse.urlsplit(request.full_url).hostname in (LOOPBACK, "localhost"), request.full_url
        return open_url(request, timeout=timeout, context=context)
    for name in "hub.hub", "hub.services.ota.ota":
        modules[name].urllib = types.SimpleNamespace(
            error=urllib.error, request=types.SimpleNamespace(Request=urllib.request.Request,
                                                              urlopen=open_on_loopback))
    modules["hub.utils.codec"].Codec.Ssl.create_content = lambda self: ssl.create_default_context(cafile=ca)


class Device:
    """`with Device(…) as device`: device.sdk is connected in the block. Without `ca` it uses plain TCP."""

    def __init__(self, folder, product, name, secret=UNREGISTERED, *, port, ca=None, product_secret="",
                 registration_port=0, subdevices=()):
        self.names, self.key = (product, name), f"{product}/{name}"
        self.messages, self.granted = queue.Queue(), {}
        self.modules = _fresh_modules()
        _point_at_loopback(self.modules, port, registration_port, ca)
        file = pathlib.Path(folder) / f"{product}-{name}.json"
        file.write_text(json.dumps({
            "auth_mode": "KEY", "productId": product, "productSecret": product_secret, "deviceName": name,
            "key_deviceinfo": {"deviceSecret": secret}, "region": "china",
            "cert_deviceinfo": {"devCaFile": "", "devCertFile": "", "devPrivateKeyFile": ""},
            "subDev": {"subdev_num": len(subdevices),
                       "subdev_list": [{"sub_productId": one[0], "sub_devName": one[1]} for one in subdevices]}}))
        self.sdk = self.modules["hub.hub"].QcloudHub(str(file), tls=ca is not None).hub

        def ignore(*_):
            pass
        self.sdk.registerMqttCallback(ignore, ignore, self.hear, ignore,
                                      lambda qos, packet_id, _: self.granted.update({packet_id: qos}), ignore)

    def __enter__(self):
        self.sdk.connect()
        wait_until(f"the connection of {self.key}", self.sdk.isMqttConnected, PATIENCE_S)
        return self

    def __exit__(self, *_):
        if self.sdk.isMqttConnected():
            self.sdk.disconnect()

    def hear(self, topic, _qos, payload, _userdata):
        """A callback for the SDK."""
        self.messages.put((topic, payload))

    def heard(self):
        """The topic and the payload of the next message that the SDK gave to `hear`."""
        return self.messages.get(timeout=PATIENCE_S)

    def subscribed(self, result):
        """Takes what a subscribing function of the SDK has returned, and returns the code in the SUBACK."""
        code, packet_id = result
        assert code == 0, result
        wait_until("a SUBACK", lambda: packet_id in self.granted, PATIENCE_S)
        return self.granted[packet_id]
