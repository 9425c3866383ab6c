"""Publishers and a subscriber that try the nodes of two campuses in turn, and keep their sessions."""
import collections
import itertools

from hub import wait_until
from raw_client import RawPublisher, RawSubscriber
from rig.campuses import PATIENCE_S


class Roaming:
    hosts = None

    @property
    def host(self):
        return next(self.hosts)


class Publisher(Roaming, RawPublisher):
    pass


class Subscriber(Roaming, RawSubscriber):
    pass


class Traffic:
    def __init__(self, both, window=5):
        self.hosts = [node.host for pair in zip(both.east.nodes, both.west.nodes) for node in pair]
        self.subscriber = Subscriber("subscriber", 5, "crash/#")
        self.publishers = [Publisher(f"p{version}-{qos}", version, qos, window) for version in (4, 5) for qos in (1, 2)]

    def _start(self, client):
        client.hosts = itertools.cycle(self.hosts)
        client.start(1883)

    def __enter__(self):
        self._start(self.subscriber)
        wait_until("SUBACK", lambda: self.subscriber.subscribed, PATIENCE_S)
        for publisher in self.publishers:
            self._start(publisher)
        return self

    def __exit__(self, *_):
        for client in (self.subscriber, *self.publishers):
            client.running = False

    def await_progress(self, messages=50):
        """Each publisher gets so many more acknowledgements, and the subscriber catches up with those before."""
        before = [len(one.acked) for one in self.publishers]

        def done():
            assert not [one.problem for one in (self.subscriber, *self.publishers) if one.problem]
            return len(self.subscriber.delivered) >= sum(before) and all(
                len(one.acked) >= count + messages for one, count in zip(self.publishers, before))
        wait_until("the clients go on", done, PATIENCE_S)

    def expect_all(self):
        """Everything comes, in order, and once at QoS 2."""
        for publisher in self.publishers:
            publisher.finish(PATIENCE_S)
            assert not publisher.refused, publisher.refused[:5]
        owed = {payload for publisher in self.publishers for payload in publisher.acked}
        wait_until("all is delivered", lambda: owed <= set(self.subscriber.delivered), PATIENCE_S, 0.2)
        self.subscriber.finish()
        got = collections.defaultdict(list)
        for payload in self.subscriber.delivered:
            got[payload.partition(":")[0]].append(payload)
        for publisher in self.publishers:
            seen = got[publisher.name]
            assert (seen if publisher.qos == 2 else list(dict.fromkeys(seen))) == publisher.sent, publisher.name
        print(f"{len(owed)} messages, {sum(one.resumed for one in self.publishers)} sessions resumed by publishers")
