"""TLS contexts from a query or plan: `certificate` and `key` to present, `authority` and `name` to verify."""

from __future__ import annotations

import ssl
from collections.abc import Mapping
from functools import lru_cache
from pathlib import Path
from tempfile import NamedTemporaryFile
from typing import IO

Tls = Mapping[str, str]  # texts in PEM, and the name; each may be missing
REQUIRED = "required"  # a key of the settings: the requests have credentials, so plain HTTP is refused
_CACHE_SIZE = 32  # contexts: making one takes longer than a request, and a run has a handful of identities
_TMPFS = Path("/dev/shm")  # noqa: S108 (a key must be a file to be loaded, and this one is on no disk)


def tls_context(tls: Tls) -> ssl.SSLContext:
    """Return a TLS client context for the settings dict `tls`.

    Its keys `certificate` and `key` give a client certificate. `authority` is a CA to trust, and `public` adds the
    system's CAs. With neither of those two, the server is not verified.
    """
    return _cached_client_context(
        tls.get("certificate", ""), tls.get("key", ""), tls.get("authority", ""), "public" in tls
    )


def server_tls_context(settings: Tls) -> ssl.SSLContext:
    """Return a TLS server context that requests no client certificate."""
    return _load_certificate(ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), settings["certificate"], settings["key"])


def certificate_file(tls: Tls) -> str:
    """Write the client certificate and key to a temporary PEM file, and return its path.

    `tls` is the dict of TLS settings. Return "" if it has no client certificate.
    """
    return _pem_file(tls["certificate"], tls["key"]).name if tls.get("certificate") else ""


def authority_file(tls: Tls) -> str:
    """Return the path of the CA file with which to verify the server, or "" if it is not to be verified.

    `tls` is the dict of TLS settings. It selects the system's CAs (`public`) or a custom one (`authority`).
    """
    if "public" in tls:
        paths = ssl.get_default_verify_paths()
        return paths.cafile or paths.openssl_cafile
    return _pem_file(tls["authority"], "").name if tls.get("authority") else ""


@lru_cache(_CACHE_SIZE)
def _pem_file(certificate: str, key: str) -> IO[str]:
    """Write a certificate and key to a private temporary file, which is deleted when it is garbage-collected."""
    file = NamedTemporaryFile("w", dir=_TMPFS if _TMPFS.is_dir() else None)  # noqa: SIM115
    file.write(f"{certificate}\n{key}")
    file.flush()
    return file


@lru_cache(_CACHE_SIZE)
def _cached_client_context(certificate: str, key: str, authority: str, public: bool) -> ssl.SSLContext:
    """Build a TLS client context from PEM texts.

    `public` adds the system's CAs; without any CA, nothing is verified.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    if authority:
        context.load_verify_locations(cadata=authority)
    if public:
        context.load_default_certs()
    if not (authority or public):
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return _load_certificate(context, certificate, key) if certificate else context


def _load_certificate(context: ssl.SSLContext, certificate: str, key: str) -> ssl.SSLContext:
    """Make the context present this certificate and key (PEM), and return it."""
    context.load_cert_chain(_pem_file(certificate, key).name)
    return context
