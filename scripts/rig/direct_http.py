"""HTTP requests of the scripts and the end-to-end tests. They go to the server itself: urllib alone gives
even those for 127.0.0.1, with the token in them, to a proxy that the environment names.
"""
import functools
import http.client
import ssl
import urllib.request


@functools.cache
def _system_context() -> ssl.SSLContext:
    """Without a context urllib reads the system's CAs for each request, also for one without TLS. That takes 7 ms."""
    return ssl.create_default_context()


def open_url(request: str | urllib.request.Request, timeout: float,
             context: ssl.SSLContext | None = None) -> http.client.HTTPResponse:
    """As urllib.request.urlopen(); `context` is that of TLS."""
    https = urllib.request.HTTPSHandler(context=context or _system_context())
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), https)
    answer: http.client.HTTPResponse = opener.open(request, timeout=timeout)
    return answer
