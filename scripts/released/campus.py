"""Two campuses of one node each that were killed when the second had a copy of all that the first had stored."""
import time

from hub import wait_until
from released import completed, retained, sessions
from released.deployment import Deployment, Node
from released.report import Json


def command(hub: Deployment, node: Node, *words: str) -> None:
    """Repeats a `causeway campus` command until it is taken, as an operator would."""
    end = time.monotonic() + 60
    while True:
        try:
            return hub.run("campus", *words, "--api", node.api, "--token", node.token())
        except AssertionError:
            if time.monotonic() > end:
                raise
            time.sleep(0.2)


def switch(hub: Deployment) -> None:
    """The second campus takes over, and the first is killed."""
    first = hub.nodes[0]
    command(hub, first, "switch")
    first.kill()
    hub.leave_out(first)
    hub.wait_until_it_serves()


def fill_and_kill(hub: Deployment) -> Json:
    second = hub.nodes[1]
    hub.leave_out(second)
    shared = sessions.fill_shared(hub)  # It reaches the second campus in the first copy, and the rest in the log.
    command(hub, second, "follow")
    stored = {"shared": shared, "retained": retained.fill(hub), "completed": completed.fill(hub)}
    began = time.monotonic()

    def has_everything() -> bool:
        passed_ms = (time.monotonic() - began) * 1000
        status = hub.ask("GET", "campus", node=second)
        return bool(status["cut"] and not status["own"]["doing"] and status["lag_ms"] < passed_ms)

    wait_until("an up-to-date copy", has_everything, 60)
    hub.kill()
    return stored
