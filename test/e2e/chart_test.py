"""The Helm chart and the compose file, by the commands of docs/operate/containers.md.

Usage: chart_test.py PATH_OF_CAUSEWAY [TEST...]
It needs root. Helm, Kubernetes, etcd and docker-compose come from the PATH, or micromamba installs them.
"""
import contextlib
import itertools
import json
import os
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import textwrap
import time
from pathlib import Path

from hub import wait_until  # also puts scripts/ on the path
from local_cluster import ROOT
from local_kubernetes import TOOLS, ControlPlane, Kubelet, https
from namespace_containers import USER, Container, Site, exec_command
from rig.kafka import install
from rig.network_namespaces import Network, Unsupported, network
from runner import chosen_tests, run_tests, skip

PROGRAM = Path(sys.argv[1]).resolve()
CHART = ROOT / "scripts/packaging/helm/causeway"
COMPOSE = "docker compose -f scripts/packaging/compose.yaml"
EXEC = f"{sys.executable} {ROOT}/test/e2e/namespace_containers.py"
CORES = [f"causeway-core-{number}" for number in range(3)]
LOGIN = "--cafile certs/ca.crt -i thermo/d1 -u thermo/d1 -P 'correct horse battery' -q 1"
# Added to the page's values, so that the test waits less and writes less.
BRISK = """gateway: {leaveAfterSeconds: 20}
stopDelaySeconds: 1
stopWithinSeconds: 9
config: {wal: {segment_bytes: 8388608}, store: {disk_reserve_bytes: 1048576}, leave: {clients_per_s: 5}}
listeners: {open: {port: 1883, anonymous: true, plaintext: true}}
"""
# By itself, the scheduler would rather use the large ones.
MACHINES = [("a1", "a", "64", "256Gi"), ("a2", "a", "64", "256Gi"), ("a3", "a", "64", "256Gi"),
            ("b1", "b", "1", "1536Mi"), ("c1", "c", "1", "1536Mi")]
PATIENCE_S = 180
PACKAGES = ["kubernetes-helm", "kubernetes-server", "kubernetes-client", "etcd", "docker-compose"]


def need(*tools):
    if all(map(shutil.which, tools)):
        return
    if not shutil.which("micromamba"):
        skip(f"the PATH needs {', '.join(tools)}, or micromamba to install them")
    home = install("kubernetes", [], "micromamba", "create", "--yes", "--quiet", "--prefix", "./env",
                   "--channel", "conda-forge", *PACKAGES)
    os.environ["PATH"] += f":{home}/env/bin"


def blocks_under(heading):
    """The blocks of commands in a section of the page."""
    section = (ROOT / "docs/operate/containers.md").read_text().partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    return [textwrap.dedent(block) for block in re.findall(r"(?:^    .*\n)+", section, re.MULTILINE)]


class Terminal:
    """A shell in a folder that looks like the repository. Only `kubectl exec` is not what it seems."""

    def __init__(self, site):
        self.site, self.folder = site, site.folder / "terminal"
        self.folder.mkdir()
        (self.folder / "scripts").symlink_to(ROOT / "scripts")

    def run(self, text):
        text = re.sub(r"kubectl exec (?:-i )?(\S+) --", rf"{EXEC} {self.site.folder} \1", text)
        return subprocess.run(["bash", "-eo", "pipefail", "-c", f'causeway() {{ "{PROGRAM}" "$@"; }}\n{text}'],
                              cwd=self.folder, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=600)

    def type(self, text):
        done = self.run(text)
        assert done.returncode == 0, (text, done.stdout, done.stderr)
        return done.stdout

    def type_section(self, heading):
        blocks = blocks_under(heading)
        assert blocks, heading
        return "".join(map(self.type, blocks))


@contextlib.contextmanager
def fresh_site(addresses):
    with tempfile.TemporaryDirectory(prefix="causeway-chart-") as folder, network(addresses) as made:
        site, failed = Site(Path(folder), PROGRAM, made), True
        try:
            yield site
            failed = False
        finally:
            site.close(show_logs=failed)


def view_of(site, node):
    done = subprocess.run(exec_command(site.folder, node, "causeway", "cluster", "status", "--json"),
                          capture_output=True)
    return json.loads(done.stdout) if done.stdout else {"healthy": False, "nodes": []}


def wait_for_members(site, count, node):
    """Their numbers by their names, once all is well and at rest."""
    def settled():
        view = view_of(site, node)
        return view["healthy"] and not view["under_way"] and len(view["nodes"]) == count and view
    return {one["name"]: one["id"] for one in wait_until(f"{count} members", settled, PATIENCE_S, 1)["nodes"]}


def connect(address, client_id):
    """A client of MQTT 3.1.1 without a keep-alive."""
    client = socket.create_connection(address, PATIENCE_S)
    body = b"\0\4MQTT\4\2\0\0\0" + bytes([len(client_id)]) + client_id.encode()
    client.sendall(bytes([0x10, len(body)]) + body)
    assert client.recv(4, socket.MSG_WAITALL) == b"\x20\2\0\0"
    return client


def when_one_is_closed(clients):
    """Takes it out of the list."""
    closed = select.select(clients, [], [], PATIENCE_S)[0][0]
    clients.remove(closed)
    closed.close()
    return time.monotonic()


class Release:
    """The page's release, step by step. Each step begins and ends with a healthy cluster."""

    def __init__(self, site, plane, kubelet):
        self.site, self.plane, self.kubelet, self.terminal = site, plane, kubelet, Terminal(site)

    def members(self, count):
        return wait_for_members(self.site, count, CORES[0])

    def gateways(self):
        return [pod for pod in list(self.kubelet.pods.values()) if "-gateway-" in pod.name and pod.term_at is None]

    def wait_ready(self, name):
        return wait_until(f"{name} is ready",
                          lambda: (pod := self.kubelet.pod(name)) and pod.ready and pod, PATIENCE_S, 0.5)

    def device(self, command, service="causeway", port=8883, protocol="TCP"):
        """Types it until it works, as devices try again. A name for the service takes the place of port-forward."""
        hosts = self.terminal.folder / "hosts"

        def once():
            address, target = self.kubelet.endpoint(service, port, protocol)
            hosts.write_text(f"{address} localhost\n")
            (self.terminal.folder / "client").write_text(command.replace(str(port), str(target)))
            done = self.terminal.run(f"unshare --mount sh -c 'mount --bind {hosts} /etc/hosts && timeout 30 sh client'")
            return done.returncode == 0 and [done.stdout]
        return wait_until(command, once, PATIENCE_S, 1)[0]

    def publish(self, payload):
        self.device(f"mosquitto_pub -h localhost -p 8883 {LOGIN} -r -t thermo/d1/up -m {payload}")

    def retained(self, service="causeway"):
        return self.device(f"mosquitto_sub -h localhost -p 8883 {LOGIN} -t thermo/d1/up -C 1", service).strip()

    def founding(self):
        """One founder is late, and every name has a first address at which nobody listens."""
        secrets, values, install = blocks_under("Install the chart")
        self.terminal.type("kubectl label namespace default pod-security.kubernetes.io/enforce=restricted")
        self.terminal.type(secrets + values + f"cat >> values.yaml <<'END'\n{BRISK}END")
        self.kubelet.held_back = {CORES[2]}
        self.kubelet.dns = lambda pairs: [("::1", name) for _, name in pairs] + pairs
        with subprocess.Popen(["bash", "-c", install], cwd=self.terminal.folder, stdout=subprocess.DEVNULL) as helm:
            try:
                told = f"{CORES[2]}.causeway-nodes.default.svc.cluster.local:7000: the name does not resolve"
                first = wait_until("a pod", lambda: self.kubelet.pod(CORES[0]), PATIENCE_S)
                wait_until("it tells of the name", lambda: told in first.log_text(), PATIENCE_S, 0.5)
                for pod, why in ((first, "waits for"), (wait_until("a gateway", self.gateways)[0], "not joined yet")):
                    wait_until(f"{pod.name} is alive", lambda: pod.probe("livenessProbe")[0] == 200, PATIENCE_S, 0.5)
                    wait_until(f"{pod.name} says why it is not ready",
                               lambda: (answer := pod.probe("readinessProbe"))[0] == 503
                               and why in answer[1]["waits_for"][0], PATIENCE_S, 0.5)
                self.kubelet.held_back = set()
                assert helm.wait(600) == 0
            finally:
                helm.kill()
        self.kubelet.dns = lambda pairs: pairs
        assert [self.members(5)[name] for name in CORES] == [1, 2, 3]
        assert all(pod.starts == 1 for pod in self.kubelet.pods.values())

    def pods_are_spread_and_know_their_zones(self):
        zone_of = {name: zone for name, zone, *_ in MACHINES}
        placed = {name: zone_of[pod["spec"]["nodeName"]] for name, pod in self.plane.list("pods").items()}
        assert sorted(placed[name] for name in CORES) == ["a", "b", "c"], placed
        assert len({placed[pod.name] for pod in self.gateways()}) == 2, placed
        wait_until("the nodes tell their zones", lambda: placed == {
            one["name"]: one.get("zone") for one in view_of(self.site, CORES[0])["nodes"]}, PATIENCE_S, 1)
        assert [one["survives"] for one in view_of(self.site, CORES[0])["survives"]["zones"]] == [True] * 3

    def first_message(self):
        setup, forward, publish = blocks_under("A first message")
        assert "cw_" in self.terminal.type(setup)
        assert forward == "kubectl port-forward service/causeway 8883\n"
        self.device(publish)
        assert self.retained() == "hello"
        assert https(*self.kubelet.endpoint("causeway-api", 8080), "GET", "/v1/cluster")[0] == 401

    def port_443_and_coap(self):
        before = self.gateways()
        self.terminal.type_section("Port 443 and CoAP")
        assert all(pod.process.wait(PATIENCE_S) == 0 for pod in before)
        assert self.plane.list("services")["causeway"]["spec"]["sessionAffinity"] == "ClientIP"
        self.device(f"""{sys.executable} -c 'from paho.mqtt.publish import single
single("thermo/d1/up", "websocket", 1, True, "localhost", 443, "thermo/d1", tls={{"ca_certs": "certs/ca.crt"}},
       auth={{"username": "thermo/d1", "password": "correct horse battery"}}, transport="websockets")'""", port=443)
        assert self.retained() == "websocket"
        self.device("coap-client-openssl -C certs/ca.crt -v 6 -m post -e datagram 'coaps://localhost:5684/thermo/d1/up"
                    "?retain=true&u=thermo/d1&p=correct%20horse%20battery' 2>&1 | grep c:2.04",
                    port=5684, protocol="UDP")
        assert self.retained() == "datagram"
        self.members(5)

    def clients_are_sent_away_gently(self):
        """Half of them by a rebalance and the others by a stop, at 5 a second."""
        pod = self.gateways()[0]
        clients = [connect((pod.address, pod.port("open")), f"c{number}") for number in range(40)]
        with subprocess.Popen(exec_command(self.site.folder, CORES[0], "causeway", "cluster", "rebalance"),
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):  # they do not come back
            when_one_is_closed(clients)
            assert not pod.ready
            while len(clients) > 20:
                when_one_is_closed(clients)
        self.terminal.type(f"kubectl delete pod {pod.name} --wait=false")
        times = [when_one_is_closed(clients) for _ in range(20)]
        assert times[-1] - times[0] > 2, times
        assert pod.process.wait(PATIENCE_S) == 0 and "has left the cluster" in pod.log_text()
        wait_until("it is replaced", lambda: pod not in (pods := list(self.kubelet.pods.values())) and
                   [one.ready for one in pods] == [True] * 5, PATIENCE_S, 0.5)
        self.members(5)

    def rules_and_certificates_change_without_a_restart(self):
        pods = list(self.kubelet.pods.values())
        self.terminal.type_section("Rules from a ConfigMap")
        self.terminal.type("causeway cert renew --dir certs --new-key certs/nodes/causeway-_.crt\n"
                           "kubectl create secret generic causeway-nodes --from-file=ca.crt=certs/ca.crt"
                           " --from-file=tls.crt=certs/nodes/causeway-_.crt"
                           " --from-file=tls.key=certs/nodes/causeway-_.key"
                           " -o yaml --dry-run=client | kubectl replace -f -")
        for line in ("with 1 rules", "this node's certificate was read again"):
            wait_until(line, lambda: all(line in pod.log_text() for pod in pods), PATIENCE_S, 0.5)
        self.publish("ruled")
        assert "ruled" in self.terminal.type(f"kubectl exec {CORES[0]} -- causeway queue receive readings --wait 20")
        assert pods == list(self.kubelet.pods.values()) and all(pod.starts == 1 for pod in pods)

    def a_node_changes_its_address(self):
        """Its machine dies in silence, and DNS is late. Then the cluster needs that node, and DNS fails."""
        old, other = self.kubelet.pod(CORES[1]), self.kubelet.pod(CORES[2])
        self.kubelet.dns = lambda pairs: [(old.address if old.name in name else one, name) for one, name in pairs]
        old.plug(False)
        self.terminal.type(f"kubectl delete pod {old.name} --force")
        self.publish("without")
        new = wait_until("its new pod",
                         lambda: (pod := self.kubelet.pod(old.name)) is not old and pod, PATIENCE_S)
        wait_until("it runs", lambda: new.probe("readinessProbe")[0] == 503, PATIENCE_S, 0.5)
        self.kubelet.dns = lambda pairs: pairs
        assert self.wait_ready(old.name).address != old.address
        assert self.members(5)[old.name] == 2
        self.kubelet.dns = lambda pairs: []
        other.plug(False)
        self.publish("moved")
        wait_until("it is not ready",
                   lambda: not other.ready and "does not resolve" in other.log_text(), PATIENCE_S, 0.5)
        other.plug(True)
        self.wait_ready(other.name)
        self.kubelet.dns = lambda pairs: pairs
        self.members(5)
        assert self.retained() == "moved" and other.starts == 1

    def gateways_come_and_go(self):
        self.terminal.type_section("Scale the gateways")
        before, pods = self.members(6), self.gateways()
        self.terminal.type("kubectl scale deployment causeway-gateway --replicas=2")
        (gone,) = before.keys() - self.members(5).keys()
        leaver = next(pod for pod in pods if pod.name == gone)
        assert leaver.process.wait(PATIENCE_S) == 0 and "has left the cluster" in leaver.log_text()

        killed, cut_off = self.gateways()
        killed.process.send_signal(signal.SIGSTOP)  # so that it is not started again
        cut_off.plug(False)
        self.terminal.type(f"kubectl delete pod {killed.name} --force")
        assert not {killed.name, cut_off.name} & self.members(4).keys()
        wait_until("the other ends by itself", lambda: cut_off.starts > 1, PATIENCE_S, 0.5)
        cut_off.plug(True)
        again = self.members(5)[cut_off.name]
        assert again > before[cut_off.name]

        self.wait_ready(cut_off.name)
        starts = cut_off.starts
        cut_off.kill()
        wait_until("it starts again", lambda: cut_off.starts > starts, PATIENCE_S, 0.5)
        assert self.members(5)[cut_off.name] == again
        self.terminal.type("helm upgrade causeway scripts/packaging/helm/causeway --reset-then-reuse-values"
                           " --set gateway.replicas=2 --wait")

    def upgrade(self):
        before = list(self.kubelet.pods.values())
        wait_until("all are ready", lambda: all(pod.ready for pod in before), PATIENCE_S, 0.5)
        self.kubelet.fewest_ready = {}
        self.terminal.type_section("Upgrade node by node")
        assert self.kubelet.fewest_ready == {"core": 2, "gateway": 2}, self.kubelet.fewest_ready
        assert all(pod.process.wait(PATIENCE_S) == 0 for pod in before)
        assert [self.members(5)[name] for name in CORES] == [1, 2, 3]
        assert self.retained() == "moved"

    def the_budget_spares_a_majority(self):
        def may_evict():
            budget = self.plane.list("poddisruptionbudgets", "/apis/policy/v1")["causeway-core"]
            return budget["status"]["disruptionsAllowed"]
        wait_until("one core node may be evicted", lambda: may_evict() == 1, PATIENCE_S, 0.5)

    def core_nodes_are_added_and_removed(self):
        add, remove = blocks_under("Add and remove core nodes")
        self.terminal.type(add)
        self.members(6)
        assert all(one["replicas"] > 0 for one in view_of(self.site, CORES[0])["nodes"] if "core" in one["roles"])
        self.sets_are_away()
        self.terminal.type(remove)
        self.members(5)

    def sets_are_away(self):
        """Two of four core nodes are cut off. The other pods stay ready, but one that starts holds up an upgrade."""
        view = view_of(self.site, CORES[0])
        cores = {one["id"]: self.wait_ready(one["name"]) for one in view["nodes"] if "core" in one["roles"]}

        def lost_with(pair):
            return {one["set"] for one in view["sets"] if set(pair) <= {its["node"] for its in one["replicas"]}}
        # Some sets but not all, and not the control group, without which gateways end.
        pair = next((pair for pair in itertools.combinations(cores, 2) if set() < lost_with(pair) < {1, 2, 3}), None)
        assert pair, view["sets"]
        away = [cores.pop(number) for number in pair]
        others = [*cores.values(), *self.gateways()]
        for pod in away:
            pod.plug(False)
        wait_until("a set is missed", lambda: all(pod.get("/readyz?strict=true") == 503 for pod in others), PATIENCE_S)
        wait_until("their probes pass", lambda: all(
            pod.ready and pod.probe("readinessProbe")[0] == 200 for pod in others), PATIENCE_S, 0.5)
        restarted = others[0]
        restarted.kill()
        wait_until("it is as good as any", lambda: restarted.get("/readyz") == 200, PATIENCE_S, 0.5)
        assert restarted.probe("readinessProbe")[0] == 503
        for pod in away:
            pod.plug(True)
        self.wait_ready(restarted.name)
        self.members(6)

    def a_volume_is_lost(self):
        *lose, repair = blocks_under("Replace a lost volume")[0].splitlines()
        self.terminal.type("\n".join(lose))
        wait_until("the new pod names the remedy", lambda: (pod := self.kubelet.pod(CORES[2])) and
                   f"causeway cluster repair {CORES[2]}" in pod.log_text(), PATIENCE_S, 0.5)
        self.terminal.type(repair)
        self.wait_ready(CORES[2])
        assert self.members(5)[CORES[2]] > 3
        assert self.retained() == "moved"

    def other_values_are_taken(self):
        """The server knows cert-manager's kinds here, but not their fields."""
        for kind in ("Certificate", "Issuer"):
            names = {"kind": kind, "plural": f"{kind.lower()}s"}
            version = {"name": "v1", "served": True, "storage": True,
                       "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}
            assert self.plane.ask("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
                "metadata": {"name": f"{names['plural']}.cert-manager.io"},
                "spec": {"group": "cert-manager.io", "scope": "Namespaced", "names": names,
                         "versions": [version]}})[0] == 201
        self.terminal.type("kubectl create namespace other; kubectl wait crd --all --for=condition=Established")
        self.terminal.type("export HELM_NAMESPACE=other\n" + blocks_under("Certificates from cert-manager")[0])
        for number, values in enumerate(OTHER_VALUES):
            self.terminal.type(f"helm template r{number} {CHART} -n other --set-json '{json.dumps(values)}' |"
                               " kubectl create -n other --dry-run=server --validate=strict -f -")


class Campuses(Release):
    """The page's release is east, with one pod. West is another release beside it, and has the same certificates."""
    WEST = "causeway-west"

    def in_west(self, text):
        return re.sub(r"(?<![/\w])causeway(?=-core|-campus| scripts|$)", self.WEST, text, flags=re.MULTILINE)

    def pods_of_west(self):
        return [pod for pod in list(self.kubelet.pods.values()) if pod.name.startswith(self.WEST)]

    def west_stands_by(self):
        check = self.in_west(blocks_under("A second campus")[-1])
        wait_until("it could be promoted", lambda: self.terminal.run(check).returncode == 0, PATIENCE_S, 1)
        wait_for_members(self.site, 4, f"{self.WEST}-core-0")
        wait_until("no pod is ready", lambda: not any(pod.ready for pod in self.pods_of_west()), PATIENCE_S, 0.5)

    def west_follows(self):
        secrets, values, install = blocks_under("Install the chart")
        self.terminal.type("kubectl label namespace default pod-security.kubernetes.io/enforce=restricted\n" +
                           secrets + values + f"cat >> values.yaml <<'END'\n{BRISK}END")
        install = f"{install.strip()} --set stopWithinSeconds=0,tls.nodesSecret=causeway-nodes"
        self.terminal.type(f"{install},core.replicas=1,core.founders=1,gateway.enabled=false")
        self.terminal.type(self.in_west(f"{install},tls.mqttSecret=causeway-mqtt,gateway.replicas=1"))
        self.terminal.type(blocks_under("A first message")[0])
        certificates, link, follow, *_ = blocks_under("A second campus")
        self.terminal.type(f"{certificates}OWN=east OTHER={self.WEST}-campus.example.com\n{link}")
        self.terminal.type(f"OWN=west OTHER=causeway-campus.example.com\n{self.in_west(link)}")
        self.terminal.type(self.in_west(follow))
        self.west_stands_by()

    def a_pod_that_stands_by_may_be_evicted(self):
        name = f"{self.WEST}-core-0"
        wait_until("the budget counts no pod", lambda: self.plane.list(
            "poddisruptionbudgets", "/apis/policy/v1")[f"{self.WEST}-core"]["status"]["currentHealthy"] == 0, 60)
        answer = self.plane.ask("POST", f"/api/v1/namespaces/default/pods/{name}/eviction?dryRun=All",
                                {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})
        assert answer[0] == 201, answer

    def west_is_upgraded(self):
        before = self.pods_of_west()
        commands = blocks_under("A second campus")[-2]
        tag = re.search(r"image\.tag=(\S+)", commands)[1]
        self.terminal.type(self.in_west(commands))
        assert not [pod.name for pod in before if "-core-" in pod.name and pod.runs()]
        wait_until("four new pods", lambda: [pod.spec["image"].partition(":")[2] for pod in self.pods_of_west()
                                             if pod.runs()] == [tag] * 4, PATIENCE_S, 0.5)
        assert all(pod.process.wait(PATIENCE_S) == 0 for pod in before)
        self.west_stands_by()

    def the_services_follow_a_switch(self):
        """East gives the order, so it must reach the unready pods of west. Then east is the one that is not ready."""
        self.publish("east")
        switch = f"kubectl exec {CORES[0]} -- causeway campus switch"
        wait_until("the switch", lambda: self.terminal.run(switch).returncode == 0, PATIENCE_S, 1)
        assert self.retained(self.WEST) == "east"
        assert https(*self.kubelet.endpoint(f"{self.WEST}-api", 8080), "GET", "/v1/cluster")[0] == 401
        east = self.kubelet.pod(CORES[0])
        wait_until("east has only its link", lambda: {"causeway-campus", "causeway-nodes"} == {
            name for name, service in self.plane.list("services").items() if east.is_endpoint_of(service)}, PATIENCE_S)


OTHER_VALUES = [
    {"gateway": {"enabled": False}, "core": {"replicas": 1, "founders": 1, "storage": {"className": "fast"}},
     "listeners": {"mqtts": None, "mqtt": {"port": 1883, "plaintext": True, "auth": ["password"]},
                   "coap": {"port": 5683, "type": "udp", "protocol": "coap", "plaintext": True, "auth": ["password"]}},
     "metrics": {"enabled": True},
     "rulesConfigMap": "mine", "disruptionBudget": {"enabled": False}, "bindAddress": "[::]"},
    {"gateway": {"autoscaling": {"enabled": True}, "nodeSelector": {"a": "b"}, "priorityClassName": "high"},
     "service": {"type": "LoadBalancer", "externalTrafficPolicy": "Local", "annotations": {"a": "b"}},
     "tls": {"certManager": {"enabled": True, "dnsNames": ["a.example"],
                             "issuerRef": {"name": "acme", "kind": "ClusterIssuer"}}},
     "listeners": {"wss": {"port": 8084, "type": "wss", "auth": ["password"]}}, "rules": {"a.json": []},
     "extraEnv": [{"name": "A", "value": "b"}], "extraVolumes": [{"name": "more", "emptyDir": {}}],
     "extraVolumeMounts": [{"name": "more", "mountPath": "/more"}],
     "campus": {"name": "a", "peers": ["b.example:7100"], "secret": "link",
                "service": {"type": "LoadBalancer", "annotations": {"a": "b"},
                            "loadBalancerSourceRanges": ["192.0.2.0/24"]}},
     "podLabels": {"a": "b"}, "podAnnotations": {"a": "b"}},
]


def test_the_files_name_this_version():
    version = re.search(r"project\(causeway VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]
    assert f"\nversion: {version}\nappVersion: {version}\n" in (CHART / "Chart.yaml").read_text()
    assert f"causeway:{version}}}" in (ROOT / "scripts/packaging/compose.yaml").read_text()


def test_lint():
    need("helm")
    for values in [{}, *OTHER_VALUES]:
        subprocess.run(["helm", "lint", "--strict", "--quiet", CHART, "--set-json", json.dumps(values)], check=True)
    for wrong, told in (("core.replicas=1", "lower core.founders"), ("gateway.replica=1", "replica"),
                        ("listeners.mqtts=null", "at least one"), ("campus.name=east", "campus.peers")):
        done = subprocess.run(["helm", "template", CHART, "--set", wrong], capture_output=True, text=True)
        assert done.returncode != 0 and told in done.stderr, (wrong, done.stderr)


def test_prometheus_finds_every_pod():
    need("helm")

    def made(*settings, template="metrics"):
        return subprocess.run(["helm", "template", "causeway", CHART, "--show-only", f"templates/{template}.yaml",
                               *(f"--set=metrics.serviceMonitor.{one}" for one in settings)],
                              capture_output=True, text=True)

    def labels_under(key, text):
        return set(re.findall(r"app\S+: \S+", re.search(key + r":\n((?: +app.*\n)+)", text)[1]))
    assert "tokenSecret" in made("enabled=true").stderr
    service, monitor = made("enabled=true", "tokenSecret=scraper").stdout.split("kind: ServiceMonitor")
    for role in ("core", "gateway"):
        assert labels_under("selector", service) < labels_under("matchLabels", made(template=role).stdout)
    assert all(label in service for label in labels_under("matchLabels", monitor)), monitor
    assert 'name: "scraper"' in monitor and "serverName: causeway-api" in monitor, monitor


def test_values_of_earlier_releases():
    need("helm")

    def made(values):
        return subprocess.check_output(["helm", "template", CHART, "--set-json", json.dumps(values)], text=True)
    text = made({})
    assert all(word in text for word in ('"leave"', "NODE__ZONE", "strict=once")), text
    keys_only = {"port": 5684, "type": "dtls", "protocol": "coap", "auth": ["psk"]}
    assert "/etc/causeway/mqtt" not in made({"listeners": {"mqtts": None, "coaps": keys_only}})
    # `helm upgrade --reuse-values` leaves out the defaults of new values.
    assert "terminationGracePeriodSeconds: 65" in made({"campus": None, "stopWithinSeconds": None})
    assert "terminationGracePeriodSeconds: 390" in made({"stopDelaySeconds": 30, "stopWithinSeconds": 300})


def test_compose():
    need("docker-compose")
    with fresh_site(4) as site:
        terminal, (up, rest) = Terminal(site), blocks_under("Three nodes with Compose")
        assert up == f"{COMPOSE} up --detach\n"
        model = json.loads(terminal.type(COMPOSE.replace("docker ", "docker-") + " config --format json"))
        for name in model["volumes"]:
            (site.folder / name).mkdir()
            os.chown(site.folder / name, USER, USER)  # as the image's folder is
        containers = {name: Container(site, name) for name in model["services"]}

        def start(name):
            service = model["services"][name]
            containers[name].set_hosts([(one.address, one.name) for one in containers.values()])
            containers[name].start(["/usr/bin/causeway", *service["command"]], service.get("environment", {}),
                                   [(site.folder / one["source"], one["target"], one.get("read_only", False))
                                    for one in service["volumes"]])
            return containers[name].process

        for _ in range(2):
            assert start("setup").wait(PATIENCE_S) == 0
        for name in ("n1", "n2", "n3"):
            start(name)
        wait_for_members(site, 3, "n1")
        said = terminal.type(rest.replace(f"{COMPOSE} logs setup", f"cat {containers['setup'].folder}/log")
                             .replace(f"{COMPOSE} cp n1:/setup", f"cp {site.folder}/setup")
                             .replace(f"{COMPOSE} exec", f"{EXEC} {site.folder}"))
        assert not re.search("cwp?_", (containers["setup"].folder / "log").read_text()) and "cwp_" in said, said
        (token,) = set(re.findall(r"cw_[\w-]+", said))
        for name in ("n1", "n2", "n3"):
            _, api = (port["target"] for port in model["services"][name]["ports"])
            wait_until(f"{name} takes the token", lambda: https(containers[name].address, api, "GET", "/v1/cluster",
                       headers={"Authorization": f"Bearer {token}"})[0] == 200, PATIENCE_S, 0.5)


def test_kubernetes():
    need(*TOOLS)
    with fresh_site(28) as site, ControlPlane(site.folder) as plane, Kubelet(plane, site) as kubelet:
        for machine in MACHINES:
            plane.add_machine(*machine)
        release = Release(site, plane, kubelet)
        for step in (release.founding, release.pods_are_spread_and_know_their_zones, release.first_message,
                     release.port_443_and_coap, release.clients_are_sent_away_gently,
                     release.rules_and_certificates_change_without_a_restart,
                     release.a_node_changes_its_address, release.gateways_come_and_go, release.upgrade,
                     release.the_budget_spares_a_majority, release.core_nodes_are_added_and_removed,
                     release.a_volume_is_lost, release.other_values_are_taken):
            run_tests([step])


def test_second_campus():
    """Its one machine has no zone."""
    need(*TOOLS)
    with fresh_site(20) as site, ControlPlane(site.folder) as plane, Kubelet(plane, site) as kubelet:
        plane.add_machine("machine", None, "64", "256Gi")
        both = Campuses(site, plane, kubelet)
        run_tests([both.west_follows, both.a_pod_that_stands_by_may_be_evicted, both.west_is_upgraded,
                   both.the_services_follow_a_switch], chained=True)


def main():
    trial = Network(0, f"cw{os.getpid()}")  # It is not entered, because tools may have to be downloaded first.
    try:
        trial.up()
    except Unsupported as why:
        skip(f"it needs network namespaces: {why}")
    trial.down()
    run_tests(chosen_tests(sys.modules[__name__]))


if __name__ == "__main__":
    main()
