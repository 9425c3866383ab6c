"""The registered devices of the modes `devices` and `shadows`, and what they report."""
import json

from rig.hub import Hub
from rig.process import output_of, require, wait_until

PRODUCT = {"auth": ["password"], "shadows": True,
           "permissions": [{"effect": "allow", "action": "publish", "topics": ["${product}/${device}/up/#"]}]}
REPORTED = {"temperature": 21.5, "humidity": 40, "on": True}
PAYLOAD = json.dumps({"state": {"reported": REPORTED}}, separators=(",", ":"))
LISTENER = {"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password"]}


def key(number: int) -> str:
    return f"meter/m{number:07}"


def password(number: int) -> str:
    return f"password-of-{number:07}"


def register(hub: Hub, count: int) -> None:
    """Their passwords have a quick hash."""
    status, answer = hub.send("PUT", "/v1/products/meter", PRODUCT)
    require(status == 201, f"the product was refused: {status} {answer}")
    wait_until("the product is known", lambda: hub.get("/v1/products/meter")[0] == 200)
    table = hub.folder / "devices.csv"
    table.write_text("product,name,password\n" + "".join(f"{key(number).replace('/', ',')},{password(number)}\n"
                                                         for number in range(count)))
    output_of(hub.program, "device", "import", table, "--cost", "none", "--api", hub.api)


def require_shadow(hub: Hub, number: int, version: int, query: str = "") -> None:
    shadow = hub.read(f"/v1/devices/{key(number)}/shadow{query}")
    require((shadow["version"], shadow["state"]) == (version, {"reported": REPORTED}),
            f"{key(number)} had {version} updates acknowledged, but its shadow is {shadow}")
