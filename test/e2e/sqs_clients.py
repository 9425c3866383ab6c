"""AWS's own clients of SQS: installs the versions that docs/examples/sqs pins, and keeps them on loopback."""
import concurrent.futures
import importlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import zipfile

import node_clients

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "docs/examples/sqs"
RELAYS = pathlib.Path(__file__).resolve().parent / "sqs"
PIP = [sys.executable, "-m", "pip", "install", "--quiet", "--no-compile", "--no-deps", "--only-binary=:all:",
       "--target=.", "--requirement=requirements.txt"]
REGION = "eu-west-1"
SHORT_JAVA = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
# This botocore describes SQS as it was before JSON. With that description boto3 speaks the Query form.
QUERY_BOTOCORE = "botocore==1.29.27"
QUERY_MODEL = "botocore/data/sqs/2012-11-05/service-2.json"


def install_pinned(folder, pins, *command):
    wanted, stamp = (EXAMPLES / pins).read_bytes(), folder / "installed"
    if stamp.exists() and stamp.read_bytes() == wanted:
        return
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    shutil.copy(EXAMPLES / pins, folder)
    environment = dict(os.environ, MAVEN_OPTS=" ".join([os.environ.get("MAVEN_OPTS", ""), SHORT_JAVA[0]]))
    try:
        done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, timeout=400)
    except (OSError, subprocess.TimeoutExpired) as problem:
        raise node_clients.NotInstalled(f"{problem}; run scripts/deps, and see whether the registry is reachable")
    if done.returncode != 0:
        raise node_clients.NotInstalled(f"{' '.join(command)} in {folder}: {(done.stdout + done.stderr)[:1000]}")
    stamp.write_bytes(wanted)


def install(folder):
    install_pinned(folder / "python", "requirements.txt", *PIP)
    install_pinned(folder / "query", "requirements.txt", sys.executable, "-m", "pip", "download", "--quiet",
                   "--no-deps", "--only-binary=:all:", QUERY_BOTOCORE)
    with zipfile.ZipFile(*(folder / "query").glob("*.whl")) as wheel:
        wheel.extract(QUERY_MODEL, folder / "query")


def install_other_languages(folder):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        for job in [pool.submit(install_pinned, folder / "java", "pom.xml", "mvn", "--batch-mode", "--quiet",
                                "validate", "dependency:copy-dependencies"),
                    pool.submit(node_clients.install, folder / "node", EXAMPLES)]:
            job.result()
    shutil.copy(EXAMPLES / "orders.mjs", folder / "node")
    shutil.copy(RELAYS / "relay.mjs", folder / "node")


class OtherProcess:
    """A client for queue_failover.py. call() gives the fields of each result, or None."""

    def __init__(self, queue, keys):
        self.queue = queue
        self.environment = dict(os.environ, AWS_ACCESS_KEY_ID=keys[0], AWS_SECRET_ACCESS_KEY=keys[1],
                                AWS_MAX_ATTEMPTS="1")

    def url(self, node):
        return f"{node.api}/sqs/000000000000/{self.queue}"

    def send(self, node, bodies):
        ids = dict(self.call(node, "send", bodies) or [])
        return [ids[body] for body in bodies] if len(ids) == len(bodies) else None

    def receive(self, node):
        return self.call(node, "receive", [])

    def acknowledge(self, node, receipts):
        deleted = self.call(node, "delete", receipts)
        return deleted and [receipts[int(index)] for index, in deleted]


class AwsCli(OtherProcess):
    def call(self, node, action, items):
        fields = ("Id", "MessageBody", "MessageGroupId", "MessageDeduplicationId")
        words = {"send": ["send-message-batch", "--query", "Successful[].[Id, MessageId]", "--entries",
                          json.dumps([dict.fromkeys(fields, body) for body in items])],
                 "receive": ["receive-message", "--query", "Messages[].[Body, MessageId, ReceiptHandle]",
                             "--max-number-of-messages", "10", "--wait-time-seconds", "1"],
                 "delete": ["delete-message-batch", "--query", "Successful[].[Id]", "--entries",
                            json.dumps([{"Id": str(n), "ReceiptHandle": one} for n, one in enumerate(items)])]}[action]
        done = subprocess.run(["/usr/bin/aws", "sqs", *words, "--endpoint-url", node.api + "/sqs", "--queue-url",
                               self.url(node), "--output", "json"], env=self.environment, capture_output=True,
                              text=True, timeout=200)
        if done.returncode != 0:
            print(f"        {self.queue}: {done.stderr.strip()}")
            return None
        return json.loads(done.stdout or "null") or []


class SdkRelay(OtherProcess):
    """One of RELAYS. It reads "ENDPOINT QUEUE_URL ACTION ITEM…", and writes "ok FIELD,FIELD…" or "failed WHY"."""

    def __init__(self, queue, keys, command):
        super().__init__(queue, keys)
        self.process = subprocess.Popen(command, env=self.environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        text=True)

    def call(self, node, action, items):
        print(node.api + "/sqs", self.url(node), action, *items, file=self.process.stdin, flush=True)
        outcome, *results = self.process.stdout.readline().split()
        if outcome != "ok":
            print(f"        {self.queue}:", *results)
            return None
        return [one.split(",") for one in results]

    def close(self):
        self.process.kill()
        self.process.wait()


class Clients:
    """After this, boto3 can be imported, and no client knows the user's own account or proxy."""

    def __init__(self, folder):
        self.folder = pathlib.Path(folder).resolve()
        node_clients.install_or_skip(self.folder, install, "the clients of SQS")
        for name in [name for name in os.environ if name.startswith("AWS_") or name.lower().endswith("_proxy")]:
            del os.environ[name]
        os.environ.update(AWS_EC2_METADATA_DISABLED="true", AWS_CONFIG_FILE=os.devnull, AWS_PAGER="",
                          AWS_SHARED_CREDENTIALS_FILE=os.devnull, AWS_REGION=REGION, AWS_DEFAULT_REGION=REGION)
        os.environ["BOTO_DISABLE_CRT"] = "true"  # Debian's awscrt is far older than this boto3
        sys.path.insert(0, str(self.folder / "python"))
        importlib.invalidate_caches()
        import boto3
        import botocore.session
        older = botocore.session.Session()
        older.set_config_variable("data_path", str(self.folder / "query/botocore/data"))
        self.sessions = {"json": boto3.Session(), "query": boto3.Session(botocore_session=older)}

    def add_other_languages(self):
        node_clients.install_or_skip(self.folder, install_other_languages, "the SDKs for Java and JavaScript")

    def boto3(self, hub, keys=("dummy", "dummy"), form="json", attempts=1, path="/sqs"):
        import botocore.config
        config = botocore.config.Config(parameter_validation=False, retries={"total_max_attempts": attempts})
        client = self.sessions[form].client("sqs", REGION, endpoint_url=hub.api + path, config=config,
                                            aws_access_key_id=keys[0], aws_secret_access_key=keys[1])
        assert client.meta.service_model.protocol == form
        return client

    def java(self, source):
        return ["java", *SHORT_JAVA, "-cp", f"{self.folder}/java/target/dependency/*", source]

    def run_example(self, name, endpoint, keys):
        command, more = {
            "orders.py": ([sys.executable, EXAMPLES / name], {"PYTHONPATH": str(self.folder / "python")}),
            "orders.sh": ([EXAMPLES / name], {"PATH": "/usr/bin:/bin"}),
            "orders.mjs": (["node", self.folder / "node" / name], {}),
            "Orders.java": (self.java(EXAMPLES / name), {})}[name]
        environment = dict(os.environ, AWS_ENDPOINT_URL_SQS=endpoint, AWS_ACCESS_KEY_ID=keys[0],
                           AWS_SECRET_ACCESS_KEY=keys[1], AWS_MAX_ATTEMPTS="10", **more)
        done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=300)
        assert done.returncode == 0, done
        return done.stdout
