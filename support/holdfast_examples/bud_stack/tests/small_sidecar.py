"""As much of Dapr as the platform's programs ask for, where no cluster has the real one."""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qs, urlsplit

from ref_processes import ANYBODY
from ref_testing import HERE


class Sidecar(ThreadingHTTPServer):
    """Keeps values, and brings messages of progress to the application at once."""

    def __init__(self, receiver: str, credential: str) -> None:
        super().__init__((HERE, 0), _Page)
        self.receiver, self.credential, self.values = receiver, credential, dict[str, Any]()

    @contextmanager
    def serving(self) -> Iterator[str]:
        """Its address."""
        threading.Thread(target=self.serve_forever, daemon=True).start()
        with self:
            yield f"http://{HERE}:{self.server_port}"
            self.shutdown()


class _Page(BaseHTTPRequestHandler):
    server: Sidecar

    def do_GET(self) -> None:
        self._answer(200, json.dumps(self.server.values.get(self.path.rpartition("/")[2])))

    def do_POST(self) -> None:
        asked, body = urlsplit(self.path), json.loads(self.rfile.read(int(self.headers["content-length"])))
        status = 200
        if asked.path.endswith("/state"):
            self.server.values |= {one["key"]: one["value"] for one in body}
        elif asked.path.endswith("/budAppMessages"):
            event = {"id": parse_qs(asked.query)["metadata.cloudevent.id"][0], "data": body}
            credential = {"dapr-api-token": self.server.credential}
            status = ANYBODY.post(self.server.receiver, json=event, headers=credential).status_code
        self._answer(status)

    def _answer(self, status: int, text: str = "") -> None:
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_: Any) -> None:
        pass
