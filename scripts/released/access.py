"""Tokens of the API, the audit log of each node, and the members of the cluster."""
from hub import Api
from released.deployment import Deployment, Node
from released.mqtt import YEAR_S
from released.report import Json, Report

TOKENS: list[tuple[Json, int]] = [  # with the status that each gets for the list of products
    ({"role": "admin", "description": "Zoë"}, 200),
    ({"role": "read-only", "expires_in_s": YEAR_S}, 200),
    ({"role": "operator", "areas": ["rules", "bans"]}, 200),
    ({"role": "app", "queues": ["wait*"], "topics": ["to/+"]}, 403)]
SCOPED: tuple[Json, int] = {"role": "operator", "scope": {"products": ["meter"], "tag": "customer=acme"}}, 200


class Bearer(Api):
    def __init__(self, node: Node, secret: str) -> None:
        self.api, self.secret = node.api, secret

    def token(self) -> str:
        return self.secret


def _audit(hub: Deployment, node: Node) -> list[Json]:
    return list(hub.ask("GET", "audit?from=1&max=1000", node=node)["records"])


def sets_of(cluster: Json) -> list[Json]:
    return [{key: one[key] for key in ("set", "slots") if key in one} for one in cluster["sets"]]


def fill(hub: Deployment) -> Json:
    # Made at each node in turn, so that each has records in its audit log.
    bearers = [[hub.ask("POST", "tokens", body, hub.next_node())["token"], status]
               for body, status in TOKENS + [SCOPED] * (hub.level >= 22)]
    revoked = hub.ask("POST", "tokens", {"role": "admin"})
    hub.ask("DELETE", f"tokens/{revoked['id']}")
    cluster = hub.ask("GET", "cluster")
    return {"bearers": [*bearers, [revoked["token"], 401]], "tokens": hub.ask("GET", "tokens")["tokens"],
            "audit": [_audit(hub, node) for node in hub.nodes],
            "cluster": {"nodes": [{key: node[key] for key in ("id", "name", "address")} for node in cluster["nodes"]],
                        "sets": sets_of(cluster)}}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    report.expect("members and sets", hub.ask("GET", "cluster"), expected["cluster"])
    for node in hub.nodes:
        records = expected["audit"][int(node.folder.name[1:]) - 1]
        report.expect_each("audit log", _audit(hub, node)[:len(records)], records)
        hub.run("audit", "verify", str(node.data / "audit"))
        report.expect_soon("tokens", lambda: hub.ask("GET", "tokens", node=node)["tokens"], expected["tokens"])
        for secret, status in expected["bearers"]:
            report.expect("rights of a token", Bearer(node, secret).get("/v1/products")[0], status)
