"""HTTP requests of the scripts and the end-to-end tests. They go to the server itself: urllib alone gives
even those for 127.0.0.1, with the token in them, to a proxy that the environment names.
"""
import http.client
import ssl
import urllib.request


def open_url(request: str | urllib.request.Request, timeout: float,
             context: ssl.SSLContext | None = None) -> http.client.HTTPResponse:
    """As urllib.request.urlopen(); `context` is that of TLS."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
    answer: http.client.HTTPResponse = opener.open(request, timeout=timeout)
    return answer
