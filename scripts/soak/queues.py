"""The app that receives and acknowledges, by the queue API, what the rule puts into a queue."""
from soak.listeners import Listeners
from soak.worker import Receiver

QUEUE = "uplink"


class QueueConsumer(Receiver):
    def __init__(self, listeners: Listeners) -> None:
        super().__init__("queue-consumer")
        self.api = listeners.api()

    def step(self) -> None:
        wish = {"max": 256, "wait_s": 1, "visibility_timeout_s": 10}
        if messages := self.api.ask("POST", f"/v1/queues/{QUEUE}/receive", wish)["messages"]:
            self.got.update(int(one["payload"]) for one in messages)
            # The messages of receipts that fail come again.
            self.api.ask("POST", f"/v1/queues/{QUEUE}/ack", {"receipts": [one["receipt"] for one in messages]},
                         also=(207, 409))
