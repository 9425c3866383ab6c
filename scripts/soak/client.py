"""An HTTP connection of one thread. It moves to any other node after an error and after some requests."""
import http.client
import json
import random
import ssl
from typing import Callable, Collection, Mapping, Sequence

from rig.cluster import Node
from rig.process import require
from rig.report import Json
from soak.worker import Unavailable

TIMEOUT_S = 5
REQUESTS_MAX = 25  # of one connection
UNAVAILABLE = (429, 503, 504, 507)


class Client:
    def __init__(self, nodes: Sequence[Node], port: int, login: str = "", tls: ssl.SSLContext | None = None,
                 unavailable: Collection[int] = UNAVAILABLE) -> None:
        """`login` is the header Authorization."""
        self.nodes, self.port, self.login, self.tls, self.unavailable = nodes, port, login, tls, unavailable
        self._connection: http.client.HTTPConnection | None = None
        self._requests = 0

    def ask(self, method: str, path: str, body: object = None, also: Collection[int] = ()) -> Json:
        """The body of an answer with 200, 201 or one of `also`."""
        headers = {"Authorization": self.login, "Content-Type": "application/json"}
        return self.exchange(method, path, b"" if body is None else json.dumps(body).encode(), lambda _: headers, also)

    def exchange(self, method: str, path: str, body: bytes, headers_for: Callable[[str], Mapping[str, str]],
                 also: Collection[int] = ()) -> Json:
        """`headers_for` gets the value of the header Host."""
        connection, self._connection = self._connection or self._connect(), None
        try:
            connection.request(method, path, body or None, headers_for(f"{connection.host}:{self.port}"))
            response = connection.getresponse()
            answer = response.read()
            told = f"{method} {path} at {connection.host}: {response.status} {answer[:300]!r}"
            if response.status in self.unavailable:
                raise Unavailable(told)
            require(response.status in (200, 201, *also), told)
            self._requests += 1
            if self._requests % REQUESTS_MAX:
                self._connection = connection
            return dict(json.loads(answer))
        finally:
            if not self._connection:
                connection.close()

    def _connect(self) -> http.client.HTTPConnection:
        host = random.choice(self.nodes).host
        if self.tls:
            return http.client.HTTPSConnection(host, self.port, timeout=TIMEOUT_S, context=self.tls)
        return http.client.HTTPConnection(host, self.port, timeout=TIMEOUT_S)
