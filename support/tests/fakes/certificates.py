"""Certificates of any kind that a server may show, and real TLS servers on loopback that show them."""

from __future__ import annotations

import ssl
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from ipaddress import ip_address
from socket import AF_INET, AF_INET6

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import NameOID

from holdfast.observer.agent.tls import server_tls_context


@dataclass(frozen=True)
class Issued:
    """A certificate and its key."""

    certificate: x509.Certificate
    key: ec.EllipticCurvePrivateKey

    @property
    def pem(self) -> str:
        return self.certificate.public_bytes(Encoding.PEM).decode()

    def context(self, *chain: Issued) -> ssl.SSLContext:
        """Return a server's TLS context that presents this certificate, followed by `chain`."""
        key = self.key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()
        return server_tls_context({"certificate": "".join(issued.pem for issued in (self, *chain)), "key": key})


def issue(
    name: str, by: Issued | None = None, names: Sequence[str] = (), days: float = 90, since: float = -400
) -> Issued:
    """Create a certificate that is signed by `by` or by itself. It is a CA unless it has alternative `names`.

    It is valid from `since` until `days` days from now. It has no key identifiers, which strict X.509 requires but
    kubectl and browsers do not.
    """
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC)
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
    builder = x509.CertificateBuilder(
        by.certificate.subject if by else subject,
        subject,
        key.public_key(),
        x509.random_serial_number(),
        now + timedelta(days=since),
        now + timedelta(days=days),
    ).add_extension(x509.BasicConstraints(ca=not names, path_length=None), critical=True)
    if names:
        listed = [x509.IPAddress(ip_address(host)) if host[-1].isdigit() else x509.DNSName(host) for host in names]
        builder = builder.add_extension(x509.SubjectAlternativeName(listed), critical=False)
    return Issued(builder.sign(by.key if by else key, hashes.SHA256()), key)


@contextmanager
def running_http_server(
    handler: type[BaseHTTPRequestHandler], tls: ssl.SSLContext | None, host: str = "127.0.0.1"
) -> Iterator[int]:
    """Run an HTTP or HTTPS server for the duration of the block, and yield its port."""

    class Server(ThreadingHTTPServer):
        address_family = AF_INET6 if ":" in host else AF_INET
        request_queue_size = 200

        def handle_error(self, *_: object) -> None:
            """Ignore errors, because clients are expected to disconnect."""

    with Server((host, 0), handler) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()
