"""Fetches a server's certificates and verifies chain, name and dates, as a browser does."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from .failure import NetworkFailure, failure_of
from .tls import calling

Answer = dict[str, Any]


async def shown(question: Mapping[str, Any], within: float) -> Answer:
    """`times` handshakes with `host` and `port` under `name`, since each instance behind it may have its own.

    `seen` has each different outcome: `chain` in PEM, the server's own first; `distrust`, OpenSSL's reason and `code`;
    or `error` and `failure`, with `connected` telling whether it came after the TCP connection.
    """
    context = await asyncio.to_thread(_verifying, str(question["authorities"]))  # takes long enough to delay probes
    place = str(question["host"]), int(question["port"]), str(question["name"])
    found = await asyncio.gather(*(_one(place, context, within) for _ in range(int(question.get("times", 1)))))
    return {"seen": [one for number, one in enumerate(found) if one not in found[:number]]}


@lru_cache(4)  # a run has a handful of websites
def _verifying(authorities: str) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=authorities)
    context.hostname_checks_common_name = False  # browsers look at subjectAltName only
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # a private authority need not be a root
    return context


async def _one(place: tuple[str, int, str], context: ssl.SSLContext, within: float) -> Answer:
    end = asyncio.get_running_loop().time() + within
    try:
        return await _handshake(place, context, end)
    except ssl.SSLCertVerificationError as error:  # which has ended the handshake before anything could be read
        return {"distrust": error.verify_message, "code": error.verify_code} | await _handshake(place, calling({}), end)


async def _handshake(place: tuple[str, int, str], context: ssl.SSLContext, end: float) -> Answer:
    host, port, name = place
    writer = None
    try:
        async with asyncio.timeout_at(end):
            _, writer = await asyncio.open_connection(host, port)
            await writer.start_tls(context, server_hostname=name)
        line = writer.get_extra_info("ssl_object")._sslobj  # the chains are public from Python 3.13 on only
        chain = line.get_verified_chain() if context.check_hostname else line.get_unverified_chain()
        return {"chain": [one.public_bytes() for one in chain]}
    except ssl.SSLCertVerificationError:
        raise
    except TimeoutError:
        return {"error": "time is over", "failure": NetworkFailure.DROPPED, "connected": False}
    except OSError as error:
        text, connected = str(error) or "the connection was closed", writer is not None
        return {"error": text, "failure": failure_of(error, connected=connected), "connected": connected}
    finally:
        if writer:
            writer.transport.abort()
