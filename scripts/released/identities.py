"""What is stored from level 22 on: the identity of a session, bound client ids, and the client id of a record."""
from released.deployment import Deployment
from released.registry import PASSWORD, password_hash
from released.report import Json, Report
from released.users import ANONYMOUS, USERS, connect

KEY = "named/n1"


def fill(hub: Deployment) -> Json:
    hub.ask("PUT", "products/named", {"auth": ["password"], "bind_client_ids": True})
    hub.ask("PUT", f"devices/{KEY}", {"passwords": [password_hash()], "client_id": "serial-n1"})
    device, code = connect(hub, Report(), USERS, "n1", KEY, PASSWORD)
    with device:
        assert code == 0, code
    return {}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    report.expect("bound client ids", hub.ask("GET", "products/named").get("bind_client_ids"), True)
    stranger, code = connect(hub, report, ANONYMOUS, "n1")
    with stranger:
        report.expect("CONNACK for the id of another identity", code, 0x85)
    device, code = connect(hub, report, USERS, "n1", KEY, PASSWORD)
    with device:
        report.expect("CONNACK for the session's identity", [code, device.present], [0, True])
    report.expect("a second device with a record's client id",
                  hub.nodes[0].send("PUT", "/v1/devices/named/n2", {"client_id": "serial-n1"})[0], 409)
