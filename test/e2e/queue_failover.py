"""One story for any client of queues: it sends, receives and acknowledges before, while and after a leader is killed.

A client has a `queue` and three methods, which take a node and return None if the request failed:
send(node, bodies) gives the ids, and uses each body as its key and its deduplication id; receive(node) gives
[(body, id, receipt)]; acknowledge(node, receipts) gives those that the hub confirmed.
"""
import concurrent.futures
import itertools

from fleet import set_of
from hub import wait_until

LEASE_S = 60  # Only a receive whose answer was lost makes the test wait for it.
PATIENCE_S = 240


class Story:
    def __init__(self, client, nodes):
        self.client, self.nodes = client, itertools.cycle(nodes)
        self.sent, self.received, self.held, self.acknowledged = {}, {}, {}, set()

    def insist(self, action, *arguments):
        def attempt():
            answer = action(next(self.nodes), *arguments)
            return answer is not None and [answer]
        return wait_until(f"{action.__name__} on {self.client.queue}", attempt, PATIENCE_S, 0.1)[0]

    def send(self, bodies):
        for body, given in zip(bodies, self.insist(self.client.send, bodies), strict=True):
            assert self.sent.setdefault(body, given) == given, f"{self.client.queue}: {body} was stored twice"

    def receive_all(self):
        def has_all():
            for body, given, receipt in self.insist(self.client.receive):
                assert body not in self.acknowledged and given == self.sent[body], f"{body} came twice"
                self.received[body], self.held[body] = given, receipt
            return self.received == self.sent
        wait_until(f"all that was sent to {self.client.queue}", has_all, PATIENCE_S)

    def acknowledge(self, bodies):
        receipts = {self.held.pop(body): body for body in list(bodies)}
        if receipts:
            self.acknowledged.update(receipts[one] for one in self.insist(self.client.acknowledge, list(receipts)))

    def counts(self, node):
        status, queue = node.get(f"/v1/queues/{self.client.queue}") if node.pid else (0, {})
        return queue["counts"] if status == 200 and not queue["missing_sets"] else None

    def before(self):
        self.send(["acknowledged", "leased"])
        self.receive_all()
        self.acknowledge(["acknowledged"])
        self.send(["waiting"])

    def meanwhile(self):
        self.send(["under-way-1", "under-way-2"])

    def after(self):
        def is_empty():
            self.receive_all()
            self.acknowledge(self.held)
            return self.insist(self.counts)["messages"] == 0
        self.receive_all()  # first, or sending again would hide a loss
        self.send([*self.sent, "later"])
        wait_until(f"{self.client.queue} is empty", is_empty, PATIENCE_S)
        counts = self.insist(self.counts)
        assert counts["sent"] == counts["acknowledged"] == len(self.sent), (self.client.queue, counts)


def lose_the_leader(cluster, clients):
    """The queues exist, and are at home in one set. The node stays dead."""
    home, = {set_of(client.queue, cluster.sets) for client in clients}
    stories = [Story(client, cluster.nodes) for client in clients]
    with concurrent.futures.ThreadPoolExecutor(len(stories)) as pool:
        list(pool.map(Story.before, stories))
        leader = cluster.leader_of(home)
        under_way = pool.map(Story.meanwhile, stories)
        leader.kill()
        list(under_way)
        list(pool.map(Story.after, stories))
