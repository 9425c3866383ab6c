"""AWS's device SDK takes jobs, with only the address, the port and the CA changed.

Usage: aws_jobs_test.py PROGRAM FOLDER_FOR_THE_SDK [TEST...]
"""
import contextlib
import functools
import importlib
import json
import pathlib
import queue
import subprocess
import sys
import urllib.parse

import sqs_clients
import stored_files
from auth_test import issue, open_hub, put, put_product
from hub import wait_until
from local_cluster import ROOT
from runner import chosen_tests, run_tests

PROGRAM, INSTALLED = sys.argv[1], pathlib.Path(sys.argv.pop(2))
PATIENCE_S = 90
RUNNING = contextlib.ExitStack()
DOCUMENT = {"operation": "install", "for": "${device}"}


@functools.cache
def sdk(module):
    sqs_clients.install_pinned(INSTALLED, ROOT / "test/e2e/aws_iot/requirements.txt", *sqs_clients.PIP)
    sys.path.insert(0, str(INSTALLED))
    return importlib.import_module(module)


@functools.cache
def shared_hub():
    hub = RUNNING.enter_context(open_hub(PROGRAM))
    put_product(hub, "things", commands=True, dialect="aws", permissions=[], bind_client_ids=True)
    return hub


@functools.cache
def login_of(name, group):
    hub = shared_hub()
    certificate, key, _ = issue(hub, f"things/{name}")
    put(hub, f"/v1/devices/things/{name}", {"tags": {"group": group}})
    return {"endpoint": "127.0.0.1", "port": hub.tls, "ca_filepath": str(hub.certificates.ca),
            "cert_filepath": certificate, "pri_key_filepath": key, "client_id": name}


def start(job, group, **more):
    put(shared_hub(), f"/v1/jobs/{job}", {"product": "things", "tags": {"group": group}, "command": "install",
                                          "payload": DOCUMENT, "failures_percent_max": 100, **more})


def steer(job, verb):
    assert shared_hub().post(f"/v1/jobs/{job}/{verb}", {})[0] == 200


def await_counts(job, **counts):
    wait_until(f"{job} has {counts}", lambda: counts.items() <= shared_hub().read(f"/v1/jobs/{job}")["devices"].items(),
               PATIENCE_S, 0.05)


class Thing:
    """The SDK's first jobs client, on MQTT 3.1.1 with a persistent session."""

    def __init__(self, name, group=None):
        self.name, self.iot, self.qos = name, sdk("awsiot.iotjobs"), sdk("awscrt.mqtt").QoS.AT_LEAST_ONCE
        self.connection = sdk("awsiot.mqtt_connection_builder").mtls_from_path(
            **login_of(name, group or name), clean_session=False)
        self.connection.connect().result(PATIENCE_S)
        self.client = self.iot.IotJobsClient(self.connection)
        self.answers, self.lists, self.nexts = queue.Queue(), queue.Queue(), queue.Queue()
        self.listen("job_executions_changed_events", "JobExecutionsChanged", self.lists)
        self.listen("next_job_execution_changed_events", "NextJobExecutionChanged", self.nexts)
        for ending in "accepted", "rejected":
            self.listen(f"get_pending_job_executions_{ending}", "GetPendingJobExecutions", self.answers)
            self.listen(f"start_next_pending_job_execution_{ending}", "StartNextPendingJobExecution", self.answers)
            self.listen(f"describe_job_execution_{ending}", "DescribeJobExecution", self.answers, job_id="+")
            self.listen(f"update_job_execution_{ending}", "UpdateJobExecution", self.answers, job_id="+")

    def listen(self, what, kind, into, **more):
        request = getattr(self.iot, f"{kind}SubscriptionRequest")(thing_name=self.name, **more)
        getattr(self.client, f"subscribe_to_{what}")(request, self.qos, into.put)[0].result(PATIENCE_S)

    def ask(self, what, kind, **more):
        request = getattr(self.iot, f"{kind}Request")(thing_name=self.name, client_token='to"ken', **more)
        getattr(self.client, f"publish_{what}")(request, self.qos).result(PATIENCE_S)
        answer = self.answers.get(timeout=PATIENCE_S)
        assert answer.client_token == 'to"ken' and answer.timestamp, answer
        return answer

    def pending(self):
        answer = self.ask("get_pending_job_executions", "GetPendingJobExecutions")
        return [one.job_id for one in answer.in_progress_jobs], [one.job_id for one in answer.queued_jobs]

    def start_next(self, **more):
        return self.ask("start_next_pending_job_execution", "StartNextPendingJobExecution", **more).execution

    def describe(self, job, **more):
        return self.ask("describe_job_execution", "DescribeJobExecution", job_id=job, **more)

    def update(self, job, status, **more):
        return self.ask("update_job_execution", "UpdateJobExecution", job_id=job, status=status, **more)

    def next_job(self):
        execution = self.nexts.get(timeout=PATIENCE_S).execution
        return execution and execution.job_id

    def listed(self):
        jobs = self.lists.get(timeout=PATIENCE_S).jobs
        return {status: [one.job_id for one in some] for status, some in jobs.items()}


def test_success_and_a_stale_version():
    thing = Thing("one")
    assert thing.pending() == ([], []) and thing.start_next() is None
    start("first", "one")
    queued = thing.nexts.get(timeout=PATIENCE_S).execution
    assert (queued.job_id, queued.status, queued.version_number, queued.execution_number) == ("first", "QUEUED", 1, 1)
    assert queued.job_document == {"operation": "install", "for": "one"} and queued.queued_at
    assert thing.listed() == {"QUEUED": ["first"]}
    start("second", "one")
    assert thing.listed() == {"QUEUED": ["first", "second"]}

    begun = thing.start_next(status_details={"step": "1"}, step_timeout_in_minutes=30)
    assert (begun.job_id, begun.status, begun.version_number, begun.thing_name) == ("first", "IN_PROGRESS", 2, "one")
    assert begun.started_at and thing.start_next(status_details={"step": "0"}).status_details == {"step": "1"}
    assert thing.pending() == (["first"], ["second"])
    assert thing.describe("$next").execution.job_document == queued.job_document
    assert thing.describe("second", include_job_document=False).execution.job_document is None

    stale = thing.update("first", "SUCCEEDED", expected_version=1)
    assert (stale.code, stale.execution_state.status, stale.execution_state.version_number) == (
        "VersionMismatch", "IN_PROGRESS", 2)
    plain = thing.update("first", "IN_PROGRESS", expected_version=2)
    assert plain.execution_state is None and plain.job_document is None
    done = thing.update("first", "SUCCEEDED", expected_version=3, include_job_execution_state=True,
                        include_job_document=True)
    assert (done.execution_state.status, done.execution_state.status_details, done.job_document) == (
        "SUCCEEDED", {"step": "1"}, queued.job_document)
    assert thing.next_job() == "second" and thing.listed() == {"QUEUED": ["second"]}
    await_counts("first", succeeded=1)
    assert thing.describe("first").code == "TerminalStateReached"
    assert thing.update("first", "IN_PROGRESS").code == "InvalidStateTransition"
    assert thing.describe("unknown").code == thing.describe("second", execution_number=2).code == "ResourceNotFound"
    assert thing.update("second", "QUEUED").code == "InvalidRequest"


def test_failure_rejection_and_cancellation():
    hub, thing = shared_hub(), Thing("two")
    for job, status, result in (("fails", "FAILED", {"why": "no"}),
                                ("refused", "REJECTED", {"rejected": {"why": "no"}})):
        start(job, "two")
        assert thing.next_job() == job
        thing.update(job, status, status_details={"why": "no"})
        assert thing.next_job() is None and thing.describe(job).execution_state.status == status
        await_counts(job, failed=1)
        assert hub.read(f"/v1/jobs/{job}/devices")["devices"][0]["result"] == result
    start("dropped", "two")
    assert thing.next_job() == thing.start_next().job_id == "dropped"
    steer("dropped", "cancel")
    assert thing.next_job() is None
    late = thing.update("dropped", "SUCCEEDED")
    assert (late.code, late.execution_state.status) == ("InvalidStateTransition", "CANCELED")

    assert hub.post("/v1/devices/things/two/commands", {"name": "reboot", "id": "alone"})[0] == 202
    assert thing.next_job() == "alone" and thing.start_next().job_document == {"operation": "reboot"}


def test_stages_and_pauses_hold():
    things = [Thing(f"staged{number}", "staged") for number in range(2)]
    start("staged", "staged", stages=[50, 100])
    await_counts("staged", pending=1, queued=1)
    second, first = sorted(things, key=lambda thing: thing.pending())
    assert first.next_job() == "staged" and second.start_next() is None
    assert second.describe("staged").code == second.update("staged", "SUCCEEDED").code == "ResourceNotFound"

    # The notification waits in its session, and is stale when the device returns.
    second.connection.disconnect().result(PATIENCE_S)
    first.update("staged", "SUCCEEDED")
    await_counts("staged", pending=1, succeeded=1)
    steer("staged", "pause")
    second.connection.connect().result(PATIENCE_S)
    assert second.start_next() is None and second.pending() == ([], [])
    assert second.next_job() is None
    steer("staged", "resume")
    assert second.next_job() == second.start_next().job_id == "staged"
    steer("staged", "pause")
    assert second.pending() == (["staged"], [])
    second.update("staged", "SUCCEEDED")
    await_counts("staged", succeeded=2)


def test_the_placeholder_for_a_presigned_url_gives_the_jobs_file():
    hub, thing, content = shared_hub(), Thing("loads"), stored_files.content_of(300_000)
    stored_files.put(hub, "fw.bin", content)
    start("loads", "loads", file="fw.bin",
          payload={"file": "/opt/fw.bin",
                   "files": [{"source": "${aws:iot:s3-presigned-url:https://s3.example/bucket/fw.bin}"}]})
    assert thing.next_job() == "loads"
    document = thing.start_next().job_document
    assert document["file"] == "/opt/fw.bin", document
    url = urllib.parse.urlsplit(document["files"][0]["source"])
    assert url.hostname in ("127.0.0.1", "localhost"), url

    def download():
        return subprocess.run(["curl", "-sSf", "--noproxy", "*", "--cacert", hub.certificates.ca, url.geturl()],
                              capture_output=True, timeout=PATIENCE_S)
    assert download().stdout == content
    thing.update("loads", "SUCCEEDED")
    wait_until("the URL ends with the execution", lambda: download().returncode == 22, PATIENCE_S, 0.2)


def test_the_client_with_requests_and_responses():
    """It speaks MQTT 5."""
    iot = sdk("awsiot.iotjobs")
    client = sdk("awsiot.mqtt5_client_builder").mtls_from_path(**login_of("five", "five"))
    client.start()
    service = iot.IotJobsClientV2(client, sdk("awscrt.mqtt_request_response").ClientOptions(
        max_request_response_subscriptions=4, max_streaming_subscriptions=2, operation_timeout_in_seconds=PATIENCE_S))
    start("five", "five")
    await_counts("five", pending=1)
    request = iot.StartNextPendingJobExecutionRequest(thing_name="five")
    begun = service.start_next_pending_job_execution(request).result()

    def finish(version):
        return service.update_job_execution(iot.UpdateJobExecutionRequest(
            thing_name="five", job_id=begun.execution.job_id, status="SUCCEEDED", expected_version=version))
    assert finish(7).exception().modeled_error.code == "VersionMismatch"
    finish(begun.execution.version_number).result()
    await_counts("five", succeeded=1)
    client.stop()


def test_answers_need_no_subscription_and_nobody_forges_them():
    """AWS's libraries for FreeRTOS subscribe to no answer, and write numbers as strings."""
    mqtt, heard = sdk("awscrt.mqtt"), queue.Queue()
    other, connection = Thing("other"), sdk("awsiot.mqtt_connection_builder").mtls_from_path(**login_of("bare", "bare"))
    connection.on_message(lambda topic, payload, **_: heard.put((topic, json.loads(payload))))
    connection.connect().result(PATIENCE_S)

    def ask(topic, payload, qos=mqtt.QoS.AT_MOST_ONCE):
        connection.publish(f"$aws/things/bare/jobs/{topic}", payload, qos)
        answered, answer = heard.get(timeout=PATIENCE_S)
        assert answered == f"$aws/things/bare/jobs/{topic}/{'rejected' if 'code' in answer else 'accepted'}", answered
        return answer
    start("bare", "bare")
    await_counts("bare", pending=1)
    assert ask("start-next", "")["execution"]["jobId"] == "bare"
    for topic, payload, code in (("get", "{", "InvalidJson"), ("get", "[" * 9999, "InvalidJson"),
                                 ("get", json.dumps(dict.fromkeys(range(129))), "InvalidJson"),
                                 ("bare/delete", "{}", "InvalidTopic"), ("a b/get", "{}", "InvalidRequest"),
                                 ("bare/update", "{}", "InvalidRequest"),
                                 ("start-next", '{"stepTimeoutInMinutes": 10081}', "InvalidRequest"),
                                 ("start-next", '{"statusDetails": "text"}', "InvalidRequest"),
                                 ("bare/update", '{"status": "FAILED", "expectedVersion": "1"}', "VersionMismatch")):
        assert ask(topic, payload, mqtt.QoS.AT_LEAST_ONCE)["code"] == code, (topic, payload)
    assert "code" not in ask("bare/update", '{"status": "SUCCEEDED", "expectedVersion": "2"}')
    connection.disconnect().result(PATIENCE_S)

    start("other", "other")
    assert other.next_job() == "other"
    login = login_of("bare", "bare")
    for topic in "other/jobs/other/update", "other/jobs/notify-next", "bare/jobs/notify-next", "bare/jobs/get/accepted":
        said = subprocess.run(
            ["mosquitto_pub", "-V", "5", "-h", "127.0.0.1", "-p", str(login["port"]), "-i", "bare", "-q", "1",
             "--cafile", login["ca_filepath"], "--cert", login["cert_filepath"], "--key", login["pri_key_filepath"],
             "-t", f"$aws/things/{topic}", "-m", '{"status": "FAILED"}'], capture_output=True, text=True, timeout=90)
        assert "Not authorized" in said.stderr, (topic, said)
    assert other.pending() == ([], ["other"])


if __name__ == "__main__":
    with RUNNING:
        run_tests(chosen_tests(sys.modules[__name__]))
