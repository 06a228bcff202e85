"""Classifies and describes network errors. Code should branch on `NetworkFailure`, not on an error's text."""

from __future__ import annotations

import errno
import os
import re
import socket
import ssl
from enum import StrEnum

_NO_ROUTE = {errno.ENETUNREACH, errno.EHOSTUNREACH}

_CONNECT_CALL = re.compile(r"\[Errno (\d+)\] Connect call failed \('([^']*)', (\d+)[^)]*\)")  # asyncio's message


class NetworkFailure(StrEnum):
    """Why a request got no usable response. The agent reports it in the field `failure`, which is otherwise empty."""

    UNRESOLVED = "unresolved"  # DNS does not know the name
    DROPPED = "dropped"  # no connection: the packets got no reply, or have no route
    REFUSED = "refused"  # no connection, for any other reason
    UNTRUSTED = "untrusted"  # the server's certificate failed verification
    CUT = "cut"  # the peer reset or closed the connection
    UNANSWERED = "unanswered"  # connected, but no valid response came in time
    UNREADABLE = "unreadable"  # the observer cannot hold or decode the response; the server is not to blame


def classify_network_error(error: BaseException, *, connected: bool) -> NetworkFailure:
    """Return the category of a network exception, such as DNS failure, refused connection or no response.

    `connected` says whether the connection had been established before the error.
    """
    if isinstance(error, ConnectionResetError | EOFError):
        return NetworkFailure.CUT
    if connected:
        return NetworkFailure.UNANSWERED
    if isinstance(error, socket.gaierror):
        return NetworkFailure.UNRESOLVED
    if isinstance(error, ssl.SSLCertVerificationError):
        return NetworkFailure.UNTRUSTED
    if isinstance(error, TimeoutError) or _errnos(error) <= _NO_ROUTE:
        return NetworkFailure.DROPPED
    return NetworkFailure.REFUSED


def is_own_timeout(error: BaseException) -> bool:
    """Return whether the error comes from holdfast's own request timeout, and not from the kernel (ETIMEDOUT)."""
    return isinstance(error, TimeoutError) and not error.args


def describe_network_error(error: BaseException) -> str:
    """Return a non-empty message for a network error, with the errno of a failed connect spelled out."""
    text = _CONNECT_CALL.sub(
        lambda match: f"[Errno {match[1]}] {os.strerror(int(match[1]))} at {match[2]}:{match[3]}", str(error)
    )
    # `holdfast.checks.web.causes` matches "line was cut" in the journal's errors.
    return text or ("timed out" if isinstance(error, TimeoutError) else "the line was cut")


def _errnos(error: BaseException) -> set[int | None]:
    """Return the errno values in a connection error, or `{None}` if it has none.

    If a host has several IP addresses and all fail, asyncio lists their errnos only in the message, so that is parsed.
    """
    if number := getattr(error, "errno", None):
        return {number}
    return {int(digits) for digits in re.findall(r"\[Errno (\d+)\]", str(error))} or {None}
