"""Why a request got no response, for the program to decide by. The text of an error is for people."""

from __future__ import annotations

import errno
import os
import re
import socket
import ssl
from enum import StrEnum

_NO_ROUTE = {errno.ENETUNREACH, errno.EHOSTUNREACH}

_CONNECT_CALL = re.compile(r"\[Errno (\d+)\] Connect call failed \('([^']*)', (\d+)[^)]*\)")  # asyncio's words


class NetworkFailure(StrEnum):
    """The field `failure` of the agent's answers; it is empty where there is a response."""

    UNRESOLVED = "unresolved"  # DNS does not know the name
    DROPPED = "dropped"  # no connection: the packets got no reply, or have no route
    REFUSED = "refused"  # no connection, for any other reason
    UNTRUSTED = "untrusted"  # the server's certificate failed verification
    CUT = "cut"  # the peer reset or closed the connection
    UNANSWERED = "unanswered"  # connected, but no valid response came in time
    UNREADABLE = "unreadable"  # one came, but the observer cannot hold or decode it; the server is not to blame


def failure_of(error: BaseException, *, connected: bool) -> NetworkFailure:
    """Classifies the exception that has ended a request."""
    if isinstance(error, ConnectionResetError | EOFError):
        return NetworkFailure.CUT
    if connected:
        return NetworkFailure.UNANSWERED
    if isinstance(error, socket.gaierror):
        return NetworkFailure.UNRESOLVED
    if isinstance(error, ssl.SSLCertVerificationError):
        return NetworkFailure.UNTRUSTED
    return (
        NetworkFailure.DROPPED
        if isinstance(error, TimeoutError) or _numbers(error) <= _NO_ROUTE
        else NetworkFailure.REFUSED
    )


def is_own_timeout(error: BaseException) -> bool:
    """Return whether the request's own deadline has passed. A timeout that the kernel reports has an errno."""
    return isinstance(error, TimeoutError) and not error.args


def words_of(error: BaseException) -> str:
    """The text of a network error, with what the errno of a failed connect means."""
    text = _CONNECT_CALL.sub(lambda at: f"[Errno {at[1]}] {os.strerror(int(at[1]))} at {at[2]}:{at[3]}", str(error))
    return text or ("time is over" if isinstance(error, TimeoutError) else "the line was cut")


def _numbers(error: BaseException) -> set[int | None]:
    """The errno for each address of the host. Where there are several, asyncio keeps them only in its message."""
    number = getattr(error, "errno", None)
    return {number} if number else {*map(int, re.findall(r"\[Errno (\d+)\]", str(error)))} or {None}
