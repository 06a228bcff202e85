"""A fake Dapr sidecar for tests without a cluster, with only the API that the platform uses."""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qs, urlsplit

from ref_processes import HTTP_CLIENT
from ref_testing import LOOPBACK_IP


class Sidecar(ThreadingHTTPServer):
    """Stores state in memory, and delivers progress messages to the application synchronously."""

    def __init__(self, receiver: str, credential: str) -> None:
        super().__init__((LOOPBACK_IP, 0), _Handler)
        self.receiver, self.credential, self.values = receiver, credential, dict[str, Any]()

    @contextmanager
    def serving(self) -> Iterator[str]:
        """Serve in a background thread, and yield the base URL."""
        threading.Thread(target=self.serve_forever, daemon=True).start()
        with self:
            yield f"http://{LOOPBACK_IP}:{self.server_port}"
            self.shutdown()


class _Handler(BaseHTTPRequestHandler):
    server: Sidecar

    def do_GET(self) -> None:
        self._respond(200, json.dumps(self.server.values.get(self.path.rpartition("/")[2])))

    def do_POST(self) -> None:
        url, body = urlsplit(self.path), json.loads(self.rfile.read(int(self.headers["content-length"])))
        status = 200
        if url.path.endswith("/state"):
            self.server.values |= {entry["key"]: entry["value"] for entry in body}
        elif url.path.endswith("/budAppMessages"):
            event = {"id": parse_qs(url.query)["metadata.cloudevent.id"][0], "data": body}
            credential = {"dapr-api-token": self.server.credential}
            status = HTTP_CLIENT.post(self.server.receiver, json=event, headers=credential).status_code
        self._respond(status)

    def _respond(self, status: int, text: str = "") -> None:
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_: Any) -> None:
        pass
