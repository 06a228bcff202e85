"""The observer does not reuse the source port of a connection that has timed out."""

import asyncio
import contextlib
import socket
import sys

import pytest

from holdfast.observer.agent import pod_loop
from support.tests.patience import HUNG_S

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="it relies on how Linux treats a full backlog")


@pytest.fixture
def silent():
    """The address of a server that answers no new connection, because its backlog is full."""
    with socket.create_server(("127.0.0.1", 0), backlog=0) as server, socket.create_connection(server.getsockname()):
        yield server.getsockname()


def run(coroutine):
    with asyncio.Runner(loop_factory=pod_loop.PodLoop) as runner:
        return runner.run(coroutine)


async def port_of_failed_connection(address):
    with socket.socket() as client:
        client.setblocking(False)
        client.bind(("127.0.0.1", 0))  # no other test's connection shares this port
        port = client.getsockname()[1]
        with pytest.raises((TimeoutError, ConnectionRefusedError)):
            async with asyncio.timeout(0.05):
                await asyncio.get_running_loop().sock_connect(client, address)
    await asyncio.sleep(0)
    return port


def is_taken(port):
    with socket.socket() as other, contextlib.suppress(OSError):
        other.bind(("127.0.0.1", port))
        return False
    return True


def test_the_port_is_reserved_until_the_node_has_forgotten_the_connection(silent, monkeypatch):
    monkeypatch.setattr(pod_loop, "RESERVED_S", 0.1)

    async def check():
        port = await port_of_failed_connection(silent)
        assert is_taken(port)
        async with asyncio.timeout(HUNG_S):
            while is_taken(port):
                await asyncio.sleep(0.01)

    run(check())


def test_a_refused_connection_reserves_nothing():
    async def check():
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            assert not is_taken(await port_of_failed_connection(closed.getsockname()))

    run(check())


def test_a_long_outage_cannot_use_up_the_file_descriptors(silent, monkeypatch):
    monkeypatch.setattr(pod_loop, "MAX_RESERVED_PORTS", 1)

    async def check():
        return [is_taken(await port_of_failed_connection(silent)) for _ in range(2)]

    assert run(check()) == [True, False]
