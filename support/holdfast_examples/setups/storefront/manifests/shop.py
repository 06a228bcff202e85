"""A shop with a fixed number of workers. Only its checkout calls the host:port pairs in its arguments."""

from __future__ import annotations

import contextlib
import os
import sys
import threading
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

_CONNECT_TIMEOUT_S = 1.5  # for each address of a name
_READ_TIMEOUT_S = None if os.environ.get("SABOTAGE") == "no-read-timeout" else 3.0
_WORKERS = threading.Semaphore(24)


def call(address: str) -> None:
    """Request the front page of a dependency. Raise OSError or HTTPException without an answer."""
    with contextlib.closing(HTTPConnection(address, timeout=_CONNECT_TIMEOUT_S)) as connection:
        connection.connect()
        connection.sock.settimeout(_READ_TIMEOUT_S)
        connection.request("GET", "/")
        connection.getresponse().read()


def render(path: str) -> tuple[int, str]:
    """Return the status and the text of a page."""
    if path == "/healthz":
        return 200, "ok"
    with _WORKERS:
        if path != "/checkout":
            return 200, "Welcome"
        try:
            for address in sys.argv[1:]:
                call(address)
        except (OSError, HTTPException):
            return 503, "Please try again later"
        return 200, "Ready to pay"


class Handler(BaseHTTPRequestHandler):
    """Serves the shop's pages."""

    def do_GET(self) -> None:
        status, text = render(self.path)
        with contextlib.suppress(ConnectionError):  # the customer has left
            self.send_response_only(status)
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text.encode())


if __name__ == "__main__":
    ThreadingHTTPServer.request_queue_size = 128
    ThreadingHTTPServer(("", 8080), Handler).serve_forever()
