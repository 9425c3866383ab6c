"""Makes a device, a queue and a stream with the generated package `hub_client`, and reads them back.

Usage: use_client.py URL TOKEN
"""
import sys

from hub_client import AuthenticatedClient, models
from hub_client.api.devices import put_a_device, show_a_device
from hub_client.api.products import put_a_product
from hub_client.api.queues import create_or_replace_a_queue, describe_a_queue, list_queues
from hub_client.api.streams import create_or_replace_a_stream, describe_a_stream

client = AuthenticatedClient(sys.argv[1], token=sys.argv[2])

put_a_product.sync("pump", client=client, body=models.Product(auth=[models.ProductAuthItem.HMAC]))
put_a_device.sync("pump", "d1", client=client, body=models.Device(tags=models.DeviceTags.from_dict({"hall": "7"})))
device = show_a_device.sync("pump", "d1", client=client)
assert isinstance(device, models.Device), device
assert (device.product, device.name, device.enabled, device.tags["hall"]) == ("pump", "d1", True, "7"), device

for name in ("alarms", "orders"):
    create_or_replace_a_queue.sync(name, client=client, body=models.Queue(retry_s=[1, 60], max_checks=3, ordered=True))
queue = describe_a_queue.sync("orders", client=client)
assert isinstance(queue, models.Queue), queue
assert (queue.retry_s, queue.max_checks, queue.ordered, queue.counts.messages) == ([1, 60], 3, True, 0), queue
assert [one.name for one in list_queues.sync(client=client, limit=1).queues] == ["alarms"]

by_topic = models.StreamPartitionBy.TOPIC
create_or_replace_a_stream.sync("readings", client=client,
                                body=models.Stream(partitions=2, partition_by=by_topic, retention_ms=None))
stream = describe_a_stream.sync("readings", client=client)
assert isinstance(stream, models.Stream), stream
assert stream.partition_by is by_topic and stream.retention_ms is None, stream
assert [(one.partition, one.end) for one in stream.offsets] == [(0, 0), (1, 0)], stream

refusal = show_a_device.sync("pump", "d2", client=client)
assert isinstance(refusal, models.Error) and refusal.code == "not_found", refusal
