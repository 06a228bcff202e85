"""Mutual TLS: identifies the client of each request, and logs why handshakes are rejected."""

import asyncio
import logging
import ssl
from itertools import chain
from pathlib import Path
from typing import Any

from prometheus_client import Counter
from ref_common import log
from starlette.requests import Request
from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol

from persys_cloud.settings import ClientCertificate

REFUSED = Counter("tls_refused_total", "Connections that were not let in", ["reason"])
# Rejection reasons, by OpenSSL's certificate error (X509_V_ERR_...) and by its error for connections without one.
_CERTIFICATE_ERRORS = {
    10: "expired",
    18: "self_signed",
    19: "unknown_authority",
    20: "unknown_authority",
    26: "wrong_use",
}
_CONNECTION_ERRORS = {"PEER_DID_NOT_RETURN_A_CERTIFICATE": "no_certificate", "HTTP_REQUEST": "not_encrypted"}


class _LoggingSSLObject(ssl.SSLObject):
    """Counts and logs failed handshakes. A rejected client gets no response, so the reason appears nowhere else."""

    def do_handshake(self) -> None:
        """Continue the TLS handshake, and record the reason if it fails."""
        try:
            super().do_handshake()
        except (ssl.SSLWantReadError, ssl.SSLWantWriteError, ssl.SSLEOFError):
            raise
        except ssl.SSLError as error:
            code = error.verify_code if isinstance(error, ssl.SSLCertVerificationError) else 0
            reason = _CERTIFICATE_ERRORS.get(code) or _CONNECTION_ERRORS.get(error.reason, "other")
            REFUSED.labels(reason).inc()
            log.event("tls_refused", "a connection was not let in", logging.WARNING, reason=reason)
            raise


class _PeerNameProtocol(HttpToolsProtocol):
    """An HTTP protocol that adds the client certificate's common name to each request's state."""

    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
        """Store the common name of the new connection's client certificate as `peer`."""
        subject = (transport.get_extra_info("peercert") or {}).get("subject", ())
        name = dict(chain.from_iterable(subject)).get("commonName", "")
        self.app_state = {**self.app_state, "peer": name}
        super().connection_made(transport)


def _create_context(side: ssl._SSLMethod, folder: Path) -> ssl.SSLContext:
    """Create a TLS context with the certificate, key and trusted CA in `folder`."""
    context = ssl.SSLContext(side)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.load_verify_locations(folder / "ca.crt")
    context.load_cert_chain(folder / "tls.crt", folder / "tls.key")
    return context


def server_options(folder: Path, client_certificate: ClientCertificate) -> dict[str, Any]:
    """Return uvicorn's options for a mutual TLS port that trusts the platform's CA."""
    context = _create_context(ssl.PROTOCOL_TLS_SERVER, folder)
    context.verify_mode = ssl.CERT_REQUIRED if client_certificate == "required" else ssl.CERT_OPTIONAL
    context.sslobject_class = _LoggingSSLObject
    context.num_tickets = 0  # no caller resumes a session, and tickets are a quarter of a handshake's cost
    return {"ssl_context_factory": lambda *_: context, "http": _PeerNameProtocol}


def client_context(folder: Path, verify: bool) -> ssl.SSLContext:
    """Return a TLS client context that presents the certificate in `folder`, and optionally verifies the server."""
    context = _create_context(ssl.PROTOCOL_TLS_CLIENT, folder)
    if not verify:
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


def peer_name(request: Request) -> str:
    """Return the common name in the caller's certificate, or "" if it has none."""
    return str(request.scope["state"]["peer"])
