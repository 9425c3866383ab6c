"""A writer and a reader of the stream API. The rule and Kafka's producer write to the same stream."""
from rig.process import require
from rig.report import Json
from soak.listeners import Listeners
from soak.worker import Receiver, Sender

STREAM = "readings"
PARTITIONS = 4
# The retention is longer than a reader may stall, and is reached in the first third of a run whose plateau is judged.
DECLARATION = {"stream": STREAM, "partitions": PARTITIONS, "retention_ms": 480_000}


class StreamWriter(Sender):
    def __init__(self, listeners: Listeners) -> None:
        super().__init__("stream-writer")
        self.api = listeners.api()

    def send(self, number: int) -> None:
        self.api.ask("POST", f"/v1/streams/{STREAM}/records", {"records": [{"value": str(number)}]})


class StreamReader(Receiver):
    """It gets each offset once, so a number that it gets twice was stored twice."""

    def __init__(self, listeners: Listeners) -> None:
        super().__init__("stream-reader")
        self.api = listeners.api()
        self.wish: Json = {"max": 10_000, "wait_s": 1}

    def step(self) -> None:
        page = self.api.ask("POST", f"/v1/streams/{STREAM}/read", self.wish)
        self.got.update(int(record["value"]) for record in page["records"])
        self.wish["after"] = page["next"]
        require(not page["overtaken"], f"the retention has passed the reader in {page['overtaken']}")
