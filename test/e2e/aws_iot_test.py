"""AWS's device SDK keeps shadows on three nodes while leaders are killed. Only address and credentials are ours.

Usage: aws_iot_test.py PATH_OF_CAUSEWAY FOLDER_FOR_THE_SDK
"""
import json
import pathlib
import queue
import sys
import threading
import uuid

import sqs_clients
from auth_test import put
from hub import wait_until
from local_cluster import LocalCluster
from rig.process import output_of

PROGRAM, INSTALLED = sys.argv[1], pathlib.Path(sys.argv[2])
PATIENCE_S = 90
sqs_clients.install_pinned(INSTALLED, pathlib.Path(__file__).resolve().parent / "aws_iot/requirements.txt",
                           *sqs_clients.PIP)
sys.path.insert(0, str(INSTALLED))

from awscrt import mqtt, mqtt_request_response  # noqa: E402
from awsiot import V2ServiceException, ServiceStreamOptions, iotshadow  # noqa: E402
from awsiot import mqtt5_client_builder, mqtt_connection_builder  # noqa: E402


class ThingWithRequests:
    """The SDK's client of requests and responses, on MQTT 5."""

    def __init__(self, name, login):
        self.name, self.deltas, subscribed = name, queue.Queue(), threading.Event()
        self.client = mqtt5_client_builder.mtls_from_path(**login)
        self.client.start()
        self.shadows = iotshadow.IotShadowClientV2(self.client, mqtt_request_response.ClientOptions(
            max_request_response_subscriptions=2, max_streaming_subscriptions=2, operation_timeout_in_seconds=10))
        self.stream = self.shadows.create_shadow_delta_updated_stream(
            iotshadow.ShadowDeltaUpdatedSubscriptionRequest(thing_name=name),
            ServiceStreamOptions(self.deltas.put, lambda _: subscribed.set()))
        self.stream.open()
        assert subscribed.wait(PATIENCE_S)

    def report(self, state):
        """The new version, or None."""
        try:
            return self.shadows.update_shadow(iotshadow.UpdateShadowRequest(
                thing_name=self.name, state=iotshadow.ShadowState(reported=state))).result().version
        except V2ServiceException as error:
            assert error.modeled_error is None, error.modeled_error
            return None

    def use_the_rest(self):
        named = {"thing_name": self.name, "shadow_name": "net"}
        self.shadows.update_named_shadow(iotshadow.UpdateNamedShadowRequest(
            **named, state=iotshadow.ShadowState(desired={"a": 1}, reported={"a": 2}))).result()
        got = self.shadows.get_named_shadow(iotshadow.GetNamedShadowRequest(**named)).result()
        assert (got.state.delta, got.version, list(got.metadata.reported)) == ({"a": 1}, 1, ["a"])
        self.shadows.delete_named_shadow(iotshadow.DeleteNamedShadowRequest(**named)).result()
        missing = self.shadows.get_named_shadow(iotshadow.GetNamedShadowRequest(**named)).exception()
        assert missing.modeled_error.code == 404


class ThingWithCallbacks:
    """The SDK's older client, on MQTT 3.1.1."""

    def __init__(self, name, login):
        self.name, self.deltas, self.accepted = name, queue.Queue(), queue.Queue()
        self.client = mqtt_connection_builder.mtls_from_path(**login, clean_session=False, keep_alive_secs=30,
                                                             reconnect_min_timeout_secs=1)
        self.client.connect().result()
        self.shadows = iotshadow.IotShadowClient(self.client)
        self.shadows.subscribe_to_shadow_delta_updated_events(
            iotshadow.ShadowDeltaUpdatedSubscriptionRequest(thing_name=name), mqtt.QoS.AT_LEAST_ONCE,
            self.deltas.put)[0].result()
        self.shadows.subscribe_to_update_shadow_accepted(
            iotshadow.UpdateShadowSubscriptionRequest(thing_name=name), mqtt.QoS.AT_LEAST_ONCE,
            self.accepted.put)[0].result()

    def report(self, state):
        token = str(uuid.uuid4())
        self.shadows.publish_update_shadow(iotshadow.UpdateShadowRequest(
            thing_name=self.name, state=iotshadow.ShadowState(reported=state), client_token=token),
            mqtt.QoS.AT_LEAST_ONCE)
        while (answer := self.accepted.get(timeout=PATIENCE_S)).client_token != token:
            pass
        return answer.version


def main():
    cluster = LocalCluster.fresh(PROGRAM, 3, 2)
    certs = cluster.own_folder / "devices"
    output_of(PROGRAM, "cert", "init", "--dir", certs)
    output_of(PROGRAM, "cert", "issue-server", "--dir", certs, *(f"--name={node.host}" for node in cluster.nodes))
    for node in cluster.nodes:
        config = json.loads((node.folder / "config.json").read_text())
        config["listeners"].append({"type": "tls", "bind": f"{node.host}:8883", "auth": ["x509"],
                                    "verify": "required", "client_ca": f"{certs}/ca.crt",
                                    "certificate": f"{certs}/server.crt", "private_key": f"{certs}/server.key"})
        (node.folder / "config.json").write_text(json.dumps(config))
    with cluster:
        put(cluster.node(1), "/v1/products/things",
            {"name": "things", "auth": ["x509"], "shadows": True, "dialect": "aws", "any_client_id": True})
        things = []
        for number, kind in enumerate((ThingWithRequests, ThingWithCallbacks) * 3):
            name, node = f"t{number}", cluster.nodes[number % 3]
            put(cluster.node(1), f"/v1/devices/things/{name}", {})
            files = json.loads(output_of(PROGRAM, "cert", "issue-device", "--dir", certs, "--id", f"things/{name}",
                                         "--json"))
            wait_until("the node knows the product", lambda node=node: node.get("/v1/products/things")[0] == 200)
            things.append(kind(name, {"endpoint": node.host, "port": 8883, "ca_filepath": f"{certs}/ca.crt",
                                      "cert_filepath": files["certificate"], "pri_key_filepath": files["private_key"],
                                      "client_id": f"test-{uuid.uuid4()}"}))
        things[0].use_the_rest()
        expected = {thing.name: ({}, 0) for thing in things}

        def report_all(key, some):
            for thing in some:
                version = wait_until("it is accepted", lambda thing=thing: thing.report({key: 1}), PATIENCE_S)
                assert version > expected[thing.name][1]
                expected[thing.name] = expected[thing.name][0] | {key: 1}, version
        for number in (1, 2):
            report_all(f"before{number}", things)
            leader = cluster.leader_of(number)
            leader.kill()
            report_all(f"during{number}", [thing for at, thing in enumerate(things)
                                           if cluster.nodes[at % 3].number != leader.number])
            cluster.heal(PATIENCE_S)
        report_all("after", things)
        for thing in things:
            path = f"/v1/devices/things/{thing.name}/shadow"
            assert cluster.node(2).read(path)["state"] == {"reported": expected[thing.name][0]}
            wait_until("it gets the delta", lambda thing=thing, path=path: cluster.node(2).send(
                "PATCH", path, {"state": {"desired": {"color": "red"}}}) and not thing.deltas.empty(), PATIENCE_S)
            assert thing.deltas.get().state == {"color": "red"}


if __name__ == "__main__":
    main()
