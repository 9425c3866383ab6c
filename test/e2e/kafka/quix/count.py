"""Counts the records of each key of the stream "lines" with Quix Streams, in a store that has a changelog.

Usage: count.py BROKERS STATE_FOLDER. It writes `count KEY NUMBER` for each record.
"""
import sys

from quixstreams import Application


def count(_, key, timestamp, headers, state):
    state.set("count", state.get("count", 0) + 1)
    print("count", key, state.get("count"), flush=True)


app = Application(broker_address=sys.argv[1], state_dir=sys.argv[2], consumer_group="lines",
                  auto_offset_reset="earliest", commit_interval=0.5)
lines = app.topic("lines", key_deserializer="str", value_deserializer="str")
app.dataframe(lines).update(count, stateful=True, metadata=True)
app.run()
