"""Mutual TLS: who is at the other end, and why somebody was not let in."""

import asyncio
import logging
import ssl
from pathlib import Path
from typing import Any

from prometheus_client import Counter
from ref_common import log
from starlette.requests import Request
from uvicorn.protocols.http.h11_impl import H11Protocol

from persys_cloud.settings import ClientCertificate

REFUSED = Counter("tls_refused_total", "Connections that were not let in", ["reason"])
# What OpenSSL says of a certificate (X509_V_ERR_...), and of a connection without one -> the reason.
_OF_CERTIFICATE = {10: "expired", 18: "self_signed", 19: "unknown_authority", 20: "unknown_authority", 26: "wrong_use"}
_OF_CONNECTION = {"PEER_DID_NOT_RETURN_A_CERTIFICATE": "no_certificate", "HTTP_REQUEST": "not_encrypted"}


class _Telling(ssl.SSLObject):
    """A refused client gets no answer, so the reason is known nowhere else."""

    def do_handshake(self) -> None:
        try:
            super().do_handshake()
        except (ssl.SSLWantReadError, ssl.SSLWantWriteError, ssl.SSLEOFError):
            raise
        except ssl.SSLError as error:
            code = error.verify_code if isinstance(error, ssl.SSLCertVerificationError) else 0
            reason = _OF_CERTIFICATE.get(code) or _OF_CONNECTION.get(error.reason, "other")
            REFUSED.labels(reason).inc()
            log.event("tls_refused", "a connection was not let in", logging.WARNING, reason=reason)
            raise


class _Knowing(H11Protocol):
    """Gives each request the name in the certificate of its connection."""

    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
        subject = (transport.get_extra_info("peercert") or {}).get("subject", ())
        name = dict(field for part in subject for field in part).get("commonName", "")
        self.app_state = {**self.app_state, "peer": name}
        super().connection_made(transport)


def _with_own_certificate(side: ssl._SSLMethod, folder: Path) -> ssl.SSLContext:
    context = ssl.SSLContext(side)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.load_verify_locations(folder / "ca.crt")
    context.load_cert_chain(folder / "tls.crt", folder / "tls.key")
    return context


def serving(folder: Path, client_certificate: ClientCertificate) -> dict[str, Any]:
    """uvicorn's options for a port that is open to the holders of the platform's certificates."""
    context = _with_own_certificate(ssl.PROTOCOL_TLS_SERVER, folder)
    context.verify_mode = ssl.CERT_REQUIRED if client_certificate == "required" else ssl.CERT_OPTIONAL
    context.sslobject_class = _Telling
    context.num_tickets = 0  # no caller resumes a session, and tickets are a quarter of a handshake's cost
    return {"ssl_context_factory": lambda *_: context, "http": _Knowing}


def calling(folder: Path, verify: bool) -> ssl.SSLContext:
    """For calls to such a port."""
    context = _with_own_certificate(ssl.PROTOCOL_TLS_CLIENT, folder)
    if not verify:
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


def peer_of(request: Request) -> str:
    """The name in the caller's certificate; empty without one."""
    return str(request.scope["state"]["peer"])
