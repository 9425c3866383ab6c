"""What is stored for users: a name with an at sign, the user of a session, and its read filter."""
from released.deployment import UNAVAILABLE, Deployment
from released.mqtt import Connection
from released.registry import PASSWORD, password_hash
from released.report import Json, Report

ANN = "ann@example.com"  # also her client id
ANONYMOUS, USERS = 0, 3  # listeners


def connect(hub: Deployment, report: Report, listener: int, client: str, user: str = "",
            password: str = "") -> tuple[Connection, int]:
    tries: list[tuple[Connection, int]] = []

    def answered() -> bool:
        connection = Connection(hub.next_node().ports()["listeners"][listener]["port"], 5)
        tries.append((connection, connection.connect(client, None, password, user)))
        return tries[-1][1] not in UNAVAILABLE

    report.wait(answered)
    return tries[-1]


def fill(hub: Deployment) -> Json:
    refusal = {"refuse_when_full": True} if hub.level >= 21 else {}
    hub.ask("PUT", "products/users", {
        "auth": ["password"], "filter_deliveries": True, "any_certificate": True,
        "limits": {"sessions_max": 7, **refusal},
        "permissions": [{"effect": "allow", "action": "subscribe", "topics": ["home/${username}"]}]})
    hub.ask("PUT", "devices/users/ann%40example.com", {"passwords": [password_hash()]})
    ann, code = connect(hub, Report(), USERS, ANN, ANN, PASSWORD)
    with ann:
        assert code == 0, code
        ann.subscribe("home/#", 1)
        ann.subscribe("+/onlooker/#", 0)
    return refusal


def check(hub: Deployment, expected: Json, report: Report) -> None:
    report.expect("a product that refuses", hub.ask("GET", "products/users")["limits"].get("refuse_when_full"),
                  expected.get("refuse_when_full"))
    stranger, code = connect(hub, report, ANONYMOUS, ANN)
    with stranger:
        report.expect("CONNACK for the id of a user's session", code, 0x85)
    session = hub.ask("GET", "clients/ann%40example.com")
    report.expect("the user of a session", [session.get("user"), session.get("filter_deliveries")],
                  [f"users/{ANN}", True])
    ann, code = connect(hub, report, USERS, ANN, ANN, PASSWORD)
    with ann:
        report.expect("CONNACK for a user", [code, ann.present], [0, True])
