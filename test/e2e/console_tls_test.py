"""The console fails over between nodes whose API is served by TLS, and its user stays signed in.

Usage: console_tls_test.py PROGRAM FOLDER, where FOLDER takes the packages of npm.
"""
import base64
import hashlib
import json
import ssl
import sys

import chromium
import node_clients
from hub import wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from openssl_pki import openssl
from rig.process import output_of

PROGRAM, FOLDER = sys.argv[1:]
LIMIT_S = 120


def serve_by_tls(cluster):
    """Gives each node a certificate of its own. Returns the flag by which Chromium trusts those keys and no others."""
    certs, digests = cluster.folder / "certs", []
    for node in cluster.nodes:
        output_of(cluster.program, "cert", "issue-server", "--name", node.host, "--dir", certs)
        certificate, key = ((certs / name).rename(node.folder / name) for name in ("server.crt", "server.key"))
        config = json.loads((node.folder / "config.json").read_text())
        config["api"] = {"bind": f"{node.host}:8080", "auth": "required", "certificate": str(certificate),
                         "private_key": str(key)}
        (node.folder / "config.json").write_text(json.dumps(config))
        node.api, node.context = f"https://{node.host}:8080", ssl.create_default_context(cafile=certs / "ca.crt")
        digests.append(hashlib.sha256(openssl("pkey", "-in", key, "-pubout", "-outform", "DER")).digest())
    return "--ignore-certificate-errors-spki-list=" + ",".join(base64.b64encode(one).decode() for one in digests)


def change(node, method, path, body):
    return wait_until(path, lambda: (answer := node.send(method, path, body))[0] in (200, 201) and answer, LIMIT_S)[1]


def fail_over(page, cluster, served):
    """Kills the node that has served the page. Returns the node at which the console shows the same view."""
    page.do("wait", ".person:has-text('Failover to')", "visible")
    served.kill()
    page.do("wait", f".person:not(:has-text('on node n{served.number}')):has-text('Sign out')", "visible")
    page.see("the console failed over to node")
    views = {f"{node.api}/#/queues/orders": node for node in cluster.nodes if node is not served}
    return views[page.do("evaluate", "location.href")]


def main():
    folder = node_clients.install_or_skip(FOLDER, chromium.install, "the browser")
    cluster = LocalCluster.fresh(PROGRAM, sets=1, overrides=STEADY_LEADERS)
    trust = serve_by_tls(cluster)
    with cluster, chromium.Browser(folder, LIMIT_S, flags=[trust]) as page:
        node = cluster.node(1)
        change(node, "PUT", "/v1/queues/orders", {})
        page.fresh()
        page.do("open", f"{node.api}/#/queues/orders")
        page.submit("Sign in", {"Token": change(node, "POST", "/v1/tokens", {"role": "operator"})["token"]})
        for turn in range(2):  # The second move has only the sign-in that the first has brought.
            node = fail_over(page, cluster, node)
            cluster.heal(LIMIT_S)
            page.act("Send", fields={"Payload": f"order {turn}"})
            assert node.drain_queue("orders") == [f"order {turn}"]
        # The policy of the second page lacks node 1, which was down when that page was loaded.
        faults = [one for one in page.do("faults") if f"{cluster.node(1).api}/healthz" not in one]
        assert not faults, faults


if __name__ == "__main__":
    main()
