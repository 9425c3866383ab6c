"""Ports for servers that cannot choose their own, start later, or must come back at the same address."""
import socket

_held = []


def reserved_port():
    """A port of 127.0.0.1 that the kernel hands to nobody else while this process lives.

    A server with SO_REUSEADDR can listen on it. While none does, connections are refused.
    """
    holder = socket.socket()
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    _held.append(holder)
    return holder.getsockname()[1]
