"""Fetches a server's certificates and verifies chain, name and dates, as a browser does."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from .failure import NetworkFailure, classify_network_error
from .tls import tls_context

HandshakeResult = dict[str, Any]


async def fetch_certificates(query: Mapping[str, Any], within: float) -> HandshakeResult:
    """Fetch and verify a server's TLS certificates, with a timeout of `within` seconds.

    `query` has the `host` and `port`, the expected server `name`, the trusted CAs (`authorities`), and the number of
    handshakes (`times`). Several are useful because each pod behind the address may have its own certificate.

    Return the distinct outcomes in a list under the key `seen`. Each has the PEM `chain`, leaf first. An untrusted
    chain also has OpenSSL's message (`distrust`) and `code`. A failed handshake has `error`, `failure` and `connected`
    (whether TCP worked).
    """
    # Loading the CA certificates takes long enough to delay probes, so it runs in a thread.
    context = await asyncio.to_thread(_verifying_context, str(query["authorities"]))
    server = str(query["host"]), int(query["port"]), str(query["name"])
    outcomes = await asyncio.gather(
        *(_fetch_and_verify_chain(server, context, within) for _ in range(int(query.get("times", 1))))
    )
    return {"seen": [outcome for index, outcome in enumerate(outcomes) if outcome not in outcomes[:index]]}


@lru_cache(4)  # a run has a handful of websites
def _verifying_context(authorities: str) -> ssl.SSLContext:
    """Return a TLS client context that trusts only these CA certificates (PEM)."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=authorities)
    context.hostname_checks_common_name = False  # browsers look at subjectAltName only
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # a private authority need not be a root
    return context


async def _fetch_and_verify_chain(
    server: tuple[str, int, str], context: ssl.SSLContext, within: float
) -> HandshakeResult:
    """Return the certificate chain of `server` (host, port, SNI name), with the reason if it is not trusted."""
    deadline = asyncio.get_running_loop().time() + within
    try:
        return await _handshake(server, context, deadline)
    except ssl.SSLCertVerificationError as error:  # the handshake was aborted, so fetch the chain unverified
        unverified = await _handshake(server, tls_context({}), deadline)
        return {"distrust": error.verify_message, "code": error.verify_code} | unverified


async def _handshake(server: tuple[str, int, str], context: ssl.SSLContext, deadline: float) -> HandshakeResult:
    """Do one TLS handshake, and return the chain or the network error. Verification errors are raised."""
    host, port, name = server
    writer = None
    try:
        async with asyncio.timeout_at(deadline):
            _, writer = await asyncio.open_connection(host, port)
            await writer.start_tls(context, server_hostname=name)
        tls_socket = writer.get_extra_info("ssl_object")._sslobj  # the chains are public from Python 3.13 on only
        chain = tls_socket.get_verified_chain() if context.check_hostname else tls_socket.get_unverified_chain()
        return {"chain": [certificate.public_bytes() for certificate in chain]}
    except ssl.SSLCertVerificationError:
        raise
    except TimeoutError:
        return {"error": "timed out", "failure": NetworkFailure.DROPPED, "connected": False}
    except OSError as error:
        text, connected = str(error) or "the connection was closed", writer is not None
        return {"error": text, "failure": classify_network_error(error, connected=connected), "connected": connected}
    finally:
        if writer:
            writer.transport.abort()
