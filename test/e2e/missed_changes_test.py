"""A node that starts again gives no wrong answer to logins that were made or revoked while it was down, or just before.

Usage: missed_changes_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import base64
import concurrent.futures
import contextlib
import http.client
import json
import re
import sys

import auth_clients as auth
from hub import wait_until
from local_cluster import LocalCluster
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
SECRET = base64.b64encode(b"the secret of every device").decode()
PATIENCE_S = 60
TRY_AGAIN = (503, 0x88)  # of HTTP and of MQTT


@contextlib.contextmanager
def three_nodes():
    cluster = LocalCluster.fresh(PROGRAM)
    for node in cluster.nodes:
        file = node.folder / "config.json"
        config = json.loads(file.read_text())
        config["listeners"][0] |= {"anonymous": False, "auth": ["hmac"]}
        file.write_text(json.dumps(config))
    with cluster:
        yield cluster


def change(node, method, path, body=None):
    status, answer = wait_until(path, lambda: (got := node.send(method, path, body))[0] != 503 and got, PATIENCE_S)
    assert status in (200, 201), (method, path, status, answer)
    return answer


def new_token(node):
    return change(node, "POST", "/v1/tokens", {"role": "admin"})


def new_device(node, product):
    change(node, "PUT", f"/v1/products/{product}", {"auth": ["hmac"]})
    change(node, "PUT", f"/v1/devices/{product}/d", {"secrets": [SECRET]})
    return f"{product}/d"


def request(node, method, path, headers, body=None):
    with contextlib.closing(http.client.HTTPConnection(node.host, 8080, timeout=PATIENCE_S)) as connection:
        connection.request(method, path, body, headers)
        return connection.getresponse()


def new_cookie(node):
    body = json.dumps({"token": new_token(node)["token"]})
    signed_in = request(node, "POST", "/v1/session", {"Origin": node.api, "Content-Type": "application/json"}, body)
    assert signed_in.status == 200
    return signed_in.headers["Set-Cookie"].partition(";")[0]


def new_ticket(node):
    with contextlib.closing(http.client.HTTPConnection(node.host, 8080, timeout=PATIENCE_S)) as connection:
        connection.request("GET", "/v1/stream", headers={"Cookie": new_cookie(node)})
        return next(found[1].decode() for line in connection.getresponse()
                    if (found := re.search(rb'"ticket":"([^"]+)"', line)))


def with_token(node, token):
    return request(node, "GET", "/v1/tokens", {"Authorization": f"Bearer {token['token']}"}).status


def with_cookie(node, cookie):
    """By a name that is not loopback's, so that the request has no rights without the cookie."""
    return request(node, "GET", "/v1/tokens", {"Cookie": cookie, "Host": "hub.example"}).status


def with_sqs(node, token):
    headers = {"Authorization": f"Bearer {token['token']}", "X-Amz-Target": "AmazonSQS.ListQueues",
               "Content-Type": "application/x-amz-json-1.0"}
    return request(node, "POST", "/", headers, "{}").status


def with_ticket(node, ticket):
    return request(node, "POST", "/v1/session", {"Origin": node.api}, json.dumps({"ticket": ticket})).status


def signing_out(node, cookie):
    return request(node, "DELETE", "/v1/session", {"Origin": node.api, "Cookie": cookie}).status


def as_device(node, key):
    with auth.Wire(node.address[1], PATIENCE_S, node.host) as wire:
        wire.send(auth.connect_packet(key, *auth.signed(key, SECRET)))
        return wire.connack()


def first_answers(cluster, node, *logins):
    """Starts the node, and returns its first final answer to each login."""
    def first(login):
        def answered():
            with contextlib.suppress(ConnectionRefusedError):
                return (answer := login[0](node, login[1])) not in TRY_AGAIN and [answer]
        return wait_until("a final answer", answered, PATIENCE_S, 0.002)[0]
    with concurrent.futures.ThreadPoolExecutor(len(logins)) as pool:
        answers = pool.map(first, logins)
        node.start(cluster.program)
        return list(answers)


def test_a_node_learns_what_it_has_missed_before_it_decides():
    with three_nodes() as cluster:
        for node in cluster.nodes:
            other = cluster.node(node.number % 3 + 1)
            revoked, barred = new_token(other), new_device(other, f"old{node.number}")
            node.stop()
            token, cookie, device = new_token(other), new_cookie(other), new_device(other, f"new{node.number}")
            change(other, "DELETE", f"/v1/tokens/{revoked['id']}")
            change(other, "PUT", f"/v1/products/old{node.number}", {"auth": ["hmac"], "enabled": False})
            answers = first_answers(cluster, node, (with_token, token), (with_cookie, cookie), (as_device, device),
                                    (with_sqs, token), (with_token, revoked), (as_device, barred))
            assert answers == [200, 200, 0, 200, 401, as_device(other, barred)] and answers[-1] != 0, answers
            cluster.heal()


def test_without_a_majority_a_node_goes_by_what_it_knew_when_it_was_killed():
    with three_nodes() as cluster:
        node = cluster.node(1)
        revoked = new_token(node)
        node.stop()
        cluster.heal()
        change(node, "DELETE", f"/v1/tokens/{revoked['id']}")
        cookie, ticket = new_cookie(node), new_ticket(cluster.node(2))
        kept = new_token(node)
        wait_until("it is saved", lambda: kept["id"].encode() in (node.folder / "data/control").read_bytes(), 30)
        for one in cluster.nodes:
            one.kill()
        assert first_answers(cluster, node, (with_token, kept), (with_token, revoked), (with_ticket, ticket),
                             (signing_out, cookie)) == [200, 401, 200, 200]
        assert with_cookie(node, cookie) == 403, "it is signed out"


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
