"""A way to a server on loopback that carries few bytes a second towards it."""
import contextlib
import socket
import threading
import time


class SlowLine:
    """All its connections share the rate. `carried` counts the bytes that have gone the slow way.

    That is the way from the server if `slow_back`. Each piece also waits for `delay_s` on either way.
    """

    def __init__(self, server_port, bytes_per_s, host="127.0.0.1", port=0, slow_back=False):
        self.host, self.slow_back, self.delay_s = host, slow_back, 0
        self.server_port, self.bytes_per_s, self.carried = server_port, bytes_per_s, 0
        self.turn = threading.Lock()
        self.listener = socket.socket()
        self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
        self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.listener.bind((host, port))
        self.listener.listen()
        self.port = self.listener.getsockname()[1]

    def __enter__(self):
        threading.Thread(target=self._accept, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=[self.listener.accept()[0]], daemon=True).start()

    def _serve(self, near):
        with near, contextlib.suppress(OSError), socket.create_connection((self.host, self.server_port)) as far:
            back = threading.Thread(target=self._pass, args=[far, near, self.slow_back], daemon=True)
            back.start()
            self._pass(near, far, not self.slow_back)
            back.join()

    def _pass(self, source, target, slowly):
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while piece := source.recv(4096):
                time.sleep(self.delay_s)
                if slowly:
                    with self.turn:
                        time.sleep(len(piece) / self.bytes_per_s)
                        self.carried += len(piece)
                target.sendall(piece)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
