"""A Kubernetes for the tests of the chart: the real etcd, API server, controllers and scheduler, and a thread in the
place of the kubelet, DNS and load balancers, which runs pods with namespace_containers.py. Its ports are fixed, so the
caller must be in a network namespace of its own.
"""
import base64
import http.client
import json
import os
import re
import secrets
import ssl
import subprocess
import threading
import time
import traceback

from hub import wait_until
from namespace_containers import Container

TOOLS = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl", "helm"]
CONTROLLERS = "statefulset,deployment,replicaset,serviceaccount,disruption,pvc-protection"
CORE = "/api/v1/namespaces/default"
ZONE = "topology.kubernetes.io/zone"
# Claims are never bound here.
SCHEDULER = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration",
             "leaderElection": {"leaderElect": False},
             "profiles": [{"plugins": {"multiPoint": {"disabled": [{"name": "VolumeBinding"},
                                                                   {"name": "VolumeZone"}]}}}]}
UNVERIFIED = ssl._create_unverified_context()


def https(host, port, method, path, body=None, headers=None, timeout=30):
    """The status and the JSON of the answer; 0 and None if there is none."""
    connection = http.client.HTTPSConnection(host, port, timeout=timeout, context=UNVERIFIED)
    try:
        connection.request(method, path, body and json.dumps(body), headers or {})
        answer = connection.getresponse()
        text = answer.read()
        return answer.status, json.loads(text) if text.startswith(b"{") else None
    except (OSError, http.client.HTTPException):
        return 0, None
    finally:
        connection.close()


class ControlPlane:
    """`with ControlPlane(folder)`: kubectl and helm reach it."""

    def __init__(self, folder):
        self.folder, self.token, self.processes = folder, secrets.token_hex(16), []

    def __enter__(self):
        key, tokens, config = (self.folder / name for name in ("accounts.key", "tokens.csv", "kubeconfig"))
        subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
        tokens.write_text(f"{self.token},admin,admin,system:masters\n")
        config.touch(0o600)
        config.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test",
                          "cluster": {"server": "https://127.0.0.1:6443", "insecure-skip-tls-verify": True}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        os.environ.update(KUBECONFIG=str(config), KUBECACHEDIR=str(self.folder / "cache"))
        try:
            self.run("etcd", f"--data-dir={self.folder}/etcd", "--unsafe-no-fsync")
            self.run("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--cert-dir={self.folder}/certs",
                     "--bind-address=127.0.0.1", "--advertise-address=10.88.1.1", "--endpoint-reconciler-type=none",
                     "--service-cluster-ip-range=10.96.0.0/24", f"--token-auth-file={tokens}",
                     f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}",
                     "--service-account-issuer=https://localhost", "--enable-priority-and-fairness=false",
                     "--disable-admission-plugins=TaintNodesByCondition",
                     "--feature-gates=PodTopologyLabelsAdmission=true")  # the default from 1.35 on
            wait_until("the API server is ready", lambda: self.ask("GET", "/readyz")[0] == 200, 300, 1)
            self.run("kube-controller-manager", f"--kubeconfig={config}", f"--controllers={CONTROLLERS}",
                     "--leader-elect=false", "--secure-port=0")
            scheduler = self.folder / "scheduler.json"
            scheduler.write_text(json.dumps(SCHEDULER | {"clientConnection": {"kubeconfig": str(config)}}))
            self.run("kube-scheduler", f"--config={scheduler}", "--secure-port=0")
            wait_until("the controllers run", lambda: self.list("serviceaccounts"), 300, 1)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for process in reversed(self.processes):
            process.kill()
            process.wait()

    def run(self, *command):
        with open(self.folder / f"{command[0]}.log", "w") as log:
            self.processes.append(subprocess.Popen(command, stdout=log, stderr=log))

    def ask(self, method, path, body=None):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        return https("127.0.0.1", 6443, method, path, body,
                     {"Authorization": f"Bearer {self.token}", "Content-Type": kind})

    def add_machine(self, name, zone, cpu, memory):
        labels = {"kubernetes.io/hostname": name} | ({ZONE: zone} if zone else {})
        status = {"capacity": {"cpu": cpu, "memory": memory, "pods": "110"}}
        assert self.ask("POST", "/api/v1/nodes",
                        {"metadata": {"name": name, "labels": labels}, "status": status})[0] == 201

    def list(self, kind, group="/api/v1"):
        status, answer = self.ask("GET", f"{group}/namespaces/default/{kind}")
        assert status == 200, (kind, status, answer)
        return {one["metadata"]["name"]: one for one in answer["items"]}


def project(folder, files, mode, group):
    """Writes a ConfigMap or a secret as the kubelet does: a new folder, to which the link ..data is swapped."""
    link = folder / "..data"
    if link.exists() and files == {file.name: file.read_bytes() for file in link.iterdir()}:
        return
    old = list(folder.glob("..2*"))
    new = folder / f"..2{time.time_ns()}"
    new.mkdir(parents=True)
    for name, content in files.items():
        (new / name).write_bytes(content)
        os.chown(new / name, 0, group)
        (new / name).chmod(mode)
    (folder / "..data_tmp").symlink_to(new.name)
    (folder / "..data_tmp").rename(link)
    for name in files.keys() - os.listdir(folder):
        (folder / name).symlink_to(f"..data/{name}")
    for name in {name for name in os.listdir(folder) if not name.startswith("..")} - files.keys():
        (folder / name).unlink()
    subprocess.run(["rm", "-rf", *old], check=True)


class Pod(Container):
    def __init__(self, site, pod):
        super().__init__(site, pod["metadata"]["name"])
        self.pod, (self.spec,) = pod, pod["spec"]["containers"]
        self.ready = self.term_at = self.kill_at = None
        self.starts = self.probe_at = self.failures = 0

    def environment(self):
        fields = {"metadata.name": self.name, "status.podIP": self.address,
                  f"metadata.labels['{ZONE}']": self.pod["metadata"]["labels"].get(ZONE, "")}
        made = {}
        for one in self.spec["env"]:
            made[one["name"]] = (fields[one["valueFrom"]["fieldRef"]["fieldPath"]] if "valueFrom" in one else
                                 re.sub(r"\$\((\w+)\)", lambda name: made.get(name[1], name[0]), one["value"]))
        return made

    def mounts(self, objects):
        """Brings the volumes up to date."""
        group, folders = self.pod["spec"]["securityContext"]["fsGroup"], {}
        for volume in self.pod["spec"]["volumes"]:
            folder = self.folder / volume["name"]
            if source := volume.get("configMap"):
                files = objects["configmaps"][source["name"]].get("data", {})
                project(folder, {name: text.encode() for name, text in files.items()},
                        source["defaultMode"], group)
            elif source := volume.get("secret"):
                files = objects["secrets"][source["secretName"]]["data"]
                project(folder, {name: base64.b64decode(text) for name, text in files.items()},
                        source["defaultMode"], group)
            else:
                if source := volume.get("persistentVolumeClaim"):
                    claim = objects["persistentvolumeclaims"][source["claimName"]]
                    folder = self.site.folder / claim["metadata"]["uid"]
                folder.mkdir(exist_ok=True)
                os.chown(folder, 0, group)
                folder.chmod(0o2775)
            folders[volume["name"]] = folder
        return [(folders[one["name"]], one["mountPath"], one.get("readOnly", False))
                for one in self.spec["volumeMounts"]]

    def port(self, name, protocol="TCP"):
        return next((port["containerPort"] for port in self.spec["ports"]
                     if (port["name"], port["protocol"]) == (name, protocol)), None)

    def get(self, path):
        return https(self.address, self.port("api"), "GET", path)[0]

    def probe(self, kind):
        get = self.spec[kind]["httpGet"]
        assert get["scheme"] == "HTTPS"
        return https(self.address, self.port(get["port"]), "GET", get["path"],
                     timeout=self.spec[kind]["timeoutSeconds"])

    def is_ready_now(self):
        probe = self.spec["readinessProbe"]
        if self.runs() and time.monotonic() >= self.probe_at:
            self.failures = 0 if self.probe("readinessProbe")[0] == 200 else self.failures + 1
            self.probe_at = time.monotonic() + probe["periodSeconds"]
            return self.failures == 0 or (bool(self.ready) and self.failures < probe["failureThreshold"])
        return self.runs() and bool(self.ready)

    def is_selected_by(self, service):
        selector = service["spec"].get("selector")
        return selector and selector.items() <= self.pod["metadata"]["labels"].items()

    def is_endpoint_of(self, service):
        return self.is_selected_by(service) and (service["spec"].get("publishNotReadyAddresses") or
                                                 (self.ready and self.term_at is None))


class Kubelet(threading.Thread):
    """`with Kubelet(plane, site)`: pods run. It restarts what ends, but does not act on liveness probes."""

    def __init__(self, plane, site):
        super().__init__()
        self.plane, self.site, self.pods = plane, site, {}
        self.held_back = set()  # names of pods that are not started
        self.dns = lambda pairs: pairs  # what the pods get of the true names
        self.fewest_ready = {}  # of each component, since the test last cleared it
        self.ending = threading.Event()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.ending.set()
        self.join()

    def pod(self, name):
        return next((pod for pod in list(self.pods.values()) if pod.name == name and pod.term_at is None), None)

    def run(self):
        while not self.ending.wait(1):
            try:
                self.turn()
            except Exception:
                traceback.print_exc()

    def turn(self):
        listed = {pod["metadata"]["uid"]: pod for pod in self.plane.list("pods").values()}
        objects = {kind: self.plane.list(kind) for kind in ("configmaps", "persistentvolumeclaims", "services")}
        objects["secrets"] = self.plane.list("secrets?fieldSelector=type!%3Dhelm.sh/release.v1")
        for uid in self.pods.keys() - listed.keys():
            self.pods.pop(uid).kill()
        for uid, pod in listed.items():
            if uid not in self.pods and self.may_start(pod, objects):
                self.pods[uid] = Pod(self.site, pod)
            if uid in self.pods and "deletionTimestamp" in pod["metadata"]:
                self.stop_pod(self.pods[uid], uid)
            elif uid in self.pods:
                self.keep_pod(self.pods[uid], objects)
            elif "deletionTimestamp" in pod["metadata"]:
                self.remove(pod["metadata"]["name"], uid)
        self.publish_names(objects["services"])
        for name, service in objects["services"].items():
            if service["spec"]["type"] == "LoadBalancer" and not service["status"]["loadBalancer"]:
                self.plane.ask("PATCH", f"{CORE}/services/{name}/status",
                               {"status": {"loadBalancer": {"ingress": [{"hostname": f"{name}.example.com"}]}}})
        for role in ("core", "gateway"):
            ready = sum(bool(pod.ready) for pod in self.pods.values()
                        if f"-{role}-" in pod.name and pod.term_at is None)
            self.fewest_ready[role] = min(ready, self.fewest_ready.get(role, ready))

    def may_start(self, pod, objects):
        claims = [objects["persistentvolumeclaims"].get(volume["persistentVolumeClaim"]["claimName"])
                  for volume in pod["spec"]["volumes"] if "persistentVolumeClaim" in volume]
        return (pod["metadata"]["name"] not in self.held_back and "deletionTimestamp" not in pod["metadata"] and
                "nodeName" in pod["spec"] and
                all(claim and "deletionTimestamp" not in claim["metadata"] for claim in claims))

    def keep_pod(self, pod, objects):
        mounts = pod.mounts(objects)
        ready = pod.is_ready_now()
        if not pod.runs():
            pod.starts += 1
            pod.start(pod.spec["command"] + pod.spec["args"], pod.environment(), mounts)
        if ready != pod.ready:
            self.report(pod.name, {"phase": "Running", "podIP": pod.address}, ready)
            pod.ready = ready

    def report(self, name, status, ready):
        condition = {"type": "Ready", "status": str(ready),
                     "lastTransitionTime": time.strftime("%FT%TZ", time.gmtime())}
        self.plane.ask("PATCH", f"{CORE}/pods/{name}/status", {"status": status | {"conditions": [condition]}})

    def stop_pod(self, pod, uid):
        if pod.term_at is None:
            pod.term_at = time.monotonic() + pod.spec["lifecycle"]["preStop"]["sleep"]["seconds"]
            pod.kill_at = time.monotonic() + pod.pod["spec"]["terminationGracePeriodSeconds"]
        if not pod.runs():
            self.remove(pod.name, uid)
        elif time.monotonic() >= pod.kill_at:
            pod.kill()
        elif time.monotonic() >= pod.term_at:
            pod.term_at = float("inf")
            pod.process.terminate()

    def remove(self, name, uid):
        self.plane.ask("DELETE", f"{CORE}/pods/{name}", {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}})

    def publish_names(self, services):
        """The name of a load balancer leads straight to its endpoints."""
        pairs = []
        for name, service in services.items():
            for pod in self.pods.values():
                spec = pod.pod["spec"]
                if not pod.is_endpoint_of(service):
                    continue
                if service["spec"]["clusterIP"] == "None" and spec.get("subdomain") == name:
                    pairs.append((pod.address, f"{spec['hostname']}.{name}.default.svc.cluster.local"))
                elif service["spec"]["type"] == "LoadBalancer":
                    pairs.append((pod.address, f"{name}.example.com"))
        for pod in self.pods.values():
            pod.set_hosts(self.dns(pairs))

    def endpoint(self, service_name, port, protocol="TCP"):
        """The address and port of a pod behind a service."""
        service = self.plane.list("services")[service_name]
        target = next(one["targetPort"] for one in service["spec"]["ports"]
                      if (one["port"], one["protocol"]) == (port, protocol))
        pod = wait_until(f"a pod of {service_name}", lambda: next(
            (pod for pod in list(self.pods.values())
             if pod.is_endpoint_of(service) and pod.port(target, protocol)), None), 120)
        return pod.address, pod.port(target, protocol)
