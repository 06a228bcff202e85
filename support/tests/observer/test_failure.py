"""The agent says in a field why a request got no response."""

from __future__ import annotations

import asyncio
import socket
import ssl

import pytest

from holdfast.observer.agent import queries
from holdfast.observer.agent.failure import NetworkFailure, classify_network_error


@pytest.mark.parametrize(
    ("error", "failure"),
    [
        (socket.gaierror(-2, "Name or service not known"), NetworkFailure.UNRESOLVED),
        (TimeoutError(), NetworkFailure.DROPPED),
        (OSError(113, "Connect call failed"), NetworkFailure.DROPPED),
        (
            OSError("Multiple exceptions: [Errno 101] Network is unreachable, [Errno 113] failed"),
            NetworkFailure.DROPPED,
        ),
        (
            OSError("Multiple exceptions: [Errno 101] Network is unreachable, [Errno 111] failed"),
            NetworkFailure.REFUSED,
        ),
        (OSError("unreachable"), NetworkFailure.REFUSED),
        (ssl.SSLCertVerificationError(1, "certificate verify failed"), NetworkFailure.UNTRUSTED),
        (ConnectionResetError(), NetworkFailure.CUT),
    ],
)
def test_a_failure_to_connect_is_classified(error: Exception, failure: NetworkFailure) -> None:
    assert classify_network_error(error, connected=False) is failure


def test_a_closed_connection_is_distinguished_from_a_refused_one() -> None:
    async def failures() -> list[str]:
        async with await asyncio.start_server(lambda _, writer: writer.close(), "127.0.0.1", 0) as server:
            question = {"kind": "http", "url": f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/"}
            cut = await queries.run_query(question)
        return [cut["failure"], (await queries.run_query(question))["failure"]]

    assert asyncio.run(failures()) == [NetworkFailure.CUT, NetworkFailure.REFUSED]
