"""A real website of notes on loopback, a release that takes it down for a time, and an independent client."""

from __future__ import annotations

import contextlib
import http.client
import json
import ssl
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import pairwise


class Site:
    """`GET /release?down=3` closes the port for three seconds, and `lose=1` also drops the notes."""

    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        self.notes: dict[str, bytes] = {}
        self.requests: list[tuple[str, str]] = []  # the path and the Authorization header of each page request
        self.requested_at: list[float] = []
        self.tls, self.port = tls, 0
        self.release: threading.Thread | None = None
        self.start()

    @property
    def url(self) -> str:
        return f"{'https' if self.tls else 'http'}://127.0.0.1:{self.port}"

    def start(self) -> None:
        self._server = _Server(("127.0.0.1", self.port), _Handler)
        self._server.site, self.port = self, self._server.server_address[1]
        if self.tls:
            self._server.socket = self.tls.wrap_socket(self._server.socket, True, do_handshake_on_connect=False)
        threading.Thread(target=self._server.serve_forever, args=(0.01,), daemon=True).start()

    def stop(self) -> None:
        self._server.shutdown()
        self._server.server_close()

    def restart(self, down_s: float, *, lose: bool) -> None:
        self.stop()
        if lose:
            self.notes.clear()
        time.sleep(down_s)
        self.start()


class _Server(ThreadingHTTPServer):
    request_queue_size = 200
    site: Site

    def handle_error(self, *_: object) -> None:
        """Ignore clients that disconnect."""


class _Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        site = self.server.site
        path, _, query = self.path.partition("?")
        if path == "/release":
            options = dict(pair.split("=") for pair in query.split("&"))
            self._answer(200)
            site.release = threading.Thread(
                target=site.restart, args=(float(options["down"]),), kwargs={"lose": "lose" in options}
            )
            site.release.start()
        elif path == "/notes":
            self._answer(200, b"[%b]" % b",".join(site.notes.copy().values()))
        elif path.startswith("/notes/"):
            note = site.notes.get(path.removeprefix("/notes/"))
            self._answer(200 if note else 404, note or b"")
        else:
            site.requests.append((self.path, self.headers.get("Authorization", "")))
            site.requested_at.append(time.monotonic())
            # Like many error pages, this one quotes the request.
            self._answer(500 if path == "/broken" else 200, f"{self.path} {self.headers['Authorization']}".encode())

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.site.notes[json.loads(body)["id"]] = body
        self._answer(201)

    def do_DELETE(self) -> None:
        self._answer(204 if self.server.site.notes.pop(self.path.removeprefix("/notes/"), None) else 404)

    def _answer(self, status: int, body: bytes = b"") -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        """Keep quiet."""


class IndependentClient:
    """Requests a page 50 times a second, with none of holdfast's code."""

    def __init__(self) -> None:
        self.results: list[tuple[float, bool]] = []

    @contextlib.contextmanager
    def watching(self, port: int) -> Iterator[None]:
        stopped = threading.Event()

        def keep_requesting() -> None:
            while not stopped.wait(0.02):
                self.results.append((time.monotonic(), _is_served(port)))

        thread = threading.Thread(target=keep_requesting)
        thread.start()
        try:
            yield
        finally:
            stopped.set()
            thread.join()

    def downtime(self) -> tuple[float, float]:
        """Return the bounds of the only outage: between its failures, and between the successes around them."""
        failures = [at for at, served in self.results if not served]
        successes = [at for at, served in self.results if served]
        (gap,) = [later - earlier for earlier, later in pairwise(successes) if earlier < failures[0] < later]
        return failures[-1] - failures[0], gap


def _is_served(port: int) -> bool:
    try:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=5)) as connection:
            connection.request("GET", "/independent")
            return connection.getresponse().status == 200
    except OSError, http.client.HTTPException:
        return False
