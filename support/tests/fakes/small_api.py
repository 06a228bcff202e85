"""A local HTTP server with enough of the Kubernetes API to test authentication and exec."""

from __future__ import annotations

import base64
import contextlib
import hashlib
import json
import ssl
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import yaml
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from holdfast.base.ownership import MANAGED

Json = dict[str, Any]
Frame = tuple[int, bytes]  # channel and what comes on it

FOREVER = (-1, b"")  # in place of a frame: the command keeps running without output
SUCCESS = (3, b'{"status": "Success"}')


class SmallApi:
    """The server's settings and request log. Only the Authorization headers in `accepts` are allowed."""

    def __init__(self, server: ThreadingHTTPServer, scheme: str) -> None:
        self.port = server.server_address[1]
        self.url = f"{scheme}://127.0.0.1:{self.port}"
        self.accepts = {"Bearer good"}
        self.seen: list[str] = []  # the Authorization header of each request
        self.headers: list[Any] = []  # all headers of each request
        self.documents: dict[str, Json] = {}  # the responses to GET, by path
        self.called: list[str | None] = []  # the server name (SNI) of each TLS handshake
        self.body: Json = {}  # the response to an ordinary GET
        self.lists: dict[str, list[Json]] = {}  # the items of a kind, such as "secrets"
        self.handler_overrides: list[Callable[[Any], object]] = []  # each handles one of the next requests
        self.ahead = 0.0  # seconds by which the server's clock is ahead of the local one
        self.command: Iterable[Frame] = [SUCCESS]  # the output of every exec

    def write_kubeconfig(self, folder: Path, user: Json, **cluster: Any) -> Path:
        """Write a kubeconfig for this server with the single context "shop", and return its path."""
        file = folder / "kubeconfig"
        body = {
            "current-context": "shop",
            "contexts": [{"name": "shop", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": {"server": self.url, **cluster}}],
            "users": [{"name": "u", "user": user}],
        }
        file.write_text(yaml.safe_dump(body))
        return file


@contextmanager
def small_api(certificate: Path | None = None, clients: Path | None = None) -> Iterator[SmallApi]:
    """Run the server for the duration of the block, with TLS if `certificate` (a PEM file with its key) is given.

    `clients` is the only client certificate that is accepted. A client that presents it needs no token.
    """
    server = ThreadingHTTPServer(("127.0.0.1", 0), _Handler)
    api = SmallApi(server, "https" if certificate else "http")
    if certificate:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.sni_callback = lambda _, name, __: api.called.append(name)
        context.load_cert_chain(certificate)
        if clients:
            context.load_verify_locations(clients)
            context.verify_mode = ssl.CERT_REQUIRED
        server.socket = context.wrap_socket(server.socket, server_side=True)
    api.accepts |= {""} if clients else set()
    server.api = api  # type: ignore[attr-defined]
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    try:
        yield api
    finally:
        server.shutdown()
        server.server_close()


def make_certificate(folder: Path, name: str = "localhost", days: int = 1) -> Path:
    """Write a self-signed certificate and its key to one PEM file, and return its path."""
    key = ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
    now = datetime.now(UTC)
    certificate = (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(subject)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now)
        .not_valid_after(now + timedelta(days=days))
        .add_extension(x509.SubjectAlternativeName([x509.DNSName(name)]), critical=False)
        .add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .sign(key, hashes.SHA256())
    )
    key_pem = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    (folder / f"{name}.key").write_bytes(key_pem)
    file = folder / f"{name}.pem"
    file.write_bytes(certificate.public_bytes(Encoding.PEM) + key_pem)
    return file


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    timeout = 5  # seconds: a test that fails leaves no thread behind

    def do_GET(self) -> None:
        if self._welcome():
            if self.path.partition("?")[0].endswith("/exec"):
                self._run_command()
            elif "/portforward?" in self.path:
                self._forward()
            elif self.path.endswith("/drip"):
                self._drip()
            else:
                self._answer(200, self._object())

    def _object(self) -> Json:
        """Return the one object that this server has. In holdfast's namespace it carries holdfast's label."""
        if document := self.server.api.documents.get(urlsplit(self.path).path):  # type: ignore[attr-defined]
            return document
        body: Json = self.server.api.body  # type: ignore[attr-defined]
        if items := self.server.api.lists.get(self.path.partition("?")[0].rpartition("/")[2]):  # type: ignore[attr-defined]
            return {"items": items}
        if "/namespaces/holdfast/" not in self.path or "metadata" not in body:
            return body
        return body | {"metadata": body["metadata"] | {"labels": MANAGED}}

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self._welcome():
            self._answer(201, {"status": {"allowed": True}})

    def date_time_string(self, timestamp: float | None = None) -> str:
        api: SmallApi = self.server.api  # type: ignore[attr-defined]
        return super().date_time_string((timestamp or time.time()) + api.ahead)

    def log_message(self, *_: Any) -> None:
        pass

    def _welcome(self) -> bool:
        """Return True if the request may proceed. Otherwise respond with 401 or 403, or run the next override."""
        api: SmallApi = self.server.api  # type: ignore[attr-defined]
        authorization = self.headers.get("Authorization", "")
        api.seen.append(authorization)
        api.headers.append(self.headers)
        if api.handler_overrides:
            api.handler_overrides.pop(0)(self)
            return False
        if authorization in api.accepts:
            return True
        status, reason = (401, "Unauthorized") if authorization else (403, "Forbidden")
        message = 'User "system:anonymous" cannot do this' if not authorization else "Unauthorized"
        self._answer(status, {"kind": "Status", "reason": reason, "message": message})
        return False

    def _answer(self, status: int, body: Json) -> None:
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def _drip(self) -> None:
        """Send a response one byte at a time, over a minute."""
        self.send_response(200)
        self.send_header("Content-Length", "1200")
        self.end_headers()
        with contextlib.suppress(OSError):  # the caller has hung up
            for _ in range(1200):
                self.wfile.write(b".")
                time.sleep(0.05)

    def _run_command(self) -> None:
        self._upgrade()
        with contextlib.suppress(OSError):  # the caller has hung up
            # kubectl discards output that arrives before it has set up its streams. It sends its input after that.
            if self.headers.get("User-Agent", "").startswith("kubectl/"):
                self.rfile.read(1)
            self._tell(self.server.api.command)  # type: ignore[attr-defined]

    def _forward(self) -> None:
        """Respond to the request in a port-forward with 204."""
        self._upgrade()
        with contextlib.suppress(OSError):  # the caller has hung up
            self._tell([(0, b"\x50\x00HTTP/1.1 204 No Content\r\nContent-Length: 0\r\n\r\n"), FOREVER])
            self.rfile.read()

    def _upgrade(self) -> None:
        key = self.headers["Sec-WebSocket-Key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"  # as RFC 6455 says
        self.send_response(101)
        self.send_header("Upgrade", "websocket")
        self.send_header("Connection", "Upgrade")
        self.send_header("Sec-WebSocket-Accept", base64.b64encode(hashlib.sha1(key.encode()).digest()).decode())
        self.send_header("Sec-WebSocket-Protocol", self.headers["Sec-WebSocket-Protocol"].split(",")[0])
        self.end_headers()
        self.close_connection = True

    def _tell(self, frames: Iterable[Frame]) -> None:
        for frame in frames:
            if frame == FOREVER:
                self.rfile.read(1)
                return
            data = bytes([frame[0]]) + frame[1]
            self.wfile.write(bytes([0x82, len(data)]) + data)  # one binary frame of less than 126 bytes
            self.wfile.flush()
        self.wfile.write(b"\x88\x02\x03\xe8")  # a normal end
