"""A client that blocks, against a server on loopback that answers, refuses, hangs or is gone."""

from __future__ import annotations

import asyncio
import contextlib
import socket
import socketserver
import threading

import pytest

from holdfast.observer.agent import queries
from holdfast.plugin.probe import BlockingProbe, Result
from support.tests.patience import HUNG_S

SHORT_S = 0.05


class Lines(socketserver.StreamRequestHandler):
    def handle(self):
        with contextlib.suppress(ConnectionError):
            for line in self.rfile:
                self.server.got.append(int(line))
                self.wfile.write(self.server.answer)


@pytest.fixture
def server():
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Lines) as made:
        made.got, made.answer, made.daemon_threads = [], b"y", True
        threading.Thread(target=made.serve_forever, args=(0.01,), daemon=True).start()
        yield made
        made.shutdown()


class Writer(BlockingProbe[socket.socket]):
    """Without any timeout of its own."""

    def __init__(self, address, within=HUNG_S, at_once=0, **settings):
        super().__init__({"name": "w", "rate": 1, "ledger": "l", **settings}, within, at_once=at_once)
        self.address, self.lines, self.gate = address, [], threading.Event()
        self.gate.set()

    def connect(self):
        self.gate.wait()
        self.lines.append(line := socket.create_connection(self.address))
        return line

    def send(self, connection, seq):
        connection.sendall(b"%d\n" % seq)
        if not (answer := connection.recv(1)):
            raise ConnectionResetError("closed")
        return {b"y": Result("ok"), b"n": Result("fail", "refused")}[answer]

    def disconnect(self, connection):
        connection.close()

    def socket_of(self, connection):
        return connection

    async def all_closed(self):
        await until(lambda: not self._threads.busy and all(sock.fileno() < 0 for sock in self.lines))


async def until(condition):
    async with asyncio.timeout(HUNG_S):
        while not condition():
            await asyncio.sleep(0.005)


@pytest.mark.parametrize(("keeps", "connections"), [(True, 1), (False, 3)])
def test_a_connection_is_kept_while_it_works(server, keeps, connections):
    async def run():
        writer = Writer(server.server_address, keeps=keeps)
        assert [(await writer.attempt(seq)).outcome for seq in range(3)] == ["ok"] * 3
        assert (server.got, len(writer.lines)) == ([0, 1, 2], connections)
        writer.close()
        await writer.all_closed()

    asyncio.run(run())


def test_one_failure_closes_all_kept_connections(server):
    async def run():
        writer = Writer(server.server_address)
        await asyncio.gather(*map(writer.attempt, range(3)))
        server.answer = b"n"
        assert ((await writer.attempt(3)).outcome, len(writer.lines)) == ("fail", 3)
        await writer.all_closed()

    asyncio.run(run())


def test_a_write_without_a_response_is_indeterminate_and_its_thread_ends(server):
    async def run():
        writer = Writer(server.server_address)
        await writer.attempt(0)
        server.answer, writer.within = b"", SHORT_S
        result = await writer.attempt(1)
        assert (result.outcome, result.error) == ("info", "timed out")
        await writer.all_closed()

    asyncio.run(run())


def test_the_end_of_the_run_frees_a_thread_that_hangs(server):
    async def run():
        server.answer, writer = b"", Writer(server.server_address)
        attempt = asyncio.create_task(writer.attempt(0))
        await until(lambda: server.got)
        attempt.cancel()
        await writer.all_closed()

    asyncio.run(run())


def test_a_write_is_never_sent_after_a_connect_timeout_and_threads_are_bounded(server):
    async def run():
        writer = Writer(server.server_address, SHORT_S, at_once=2)
        writer.gate.clear()
        assert [(await writer.attempt(seq)).outcome for seq in range(4)] == ["fail", "fail", "unsent", "unsent"]
        writer.gate.set()
        await writer.all_closed()
        writer.within = HUNG_S
        assert ((await writer.attempt(4)).outcome, server.got, len(writer.lines)) == ("ok", [4], 3)
        writer.close()

    asyncio.run(run())


def test_a_closed_port_is_a_certain_failure():
    with socket.socket() as bound:
        bound.bind(("127.0.0.1", 0))
        result = asyncio.run(Writer(bound.getsockname()).attempt(0))
    assert (result.outcome, "refused" in result.error) == ("fail", True)


def test_extra_attempts_do_not_pile_up_on_a_slow_server(server):
    async def run():
        server.answer, writer = b"", Writer(server.server_address)
        hanging = [asyncio.create_task(writer.attempt(seq)) for seq in range(4)]
        await until(lambda: len(server.got) == 4)
        assert (await writer.extra(4)).outcome == "unsent"
        for task in hanging:
            task.cancel()
        await writer.all_closed()

    asyncio.run(run())


def test_a_defect_of_the_probe_is_not_held_against_the_store(server):
    server.answer = b"?"
    with pytest.raises(KeyError):
        asyncio.run(Writer(server.server_address).attempt(0))


def test_too_many_hanging_queries_raise_an_observer_error(monkeypatch):
    async def run():
        gate = threading.Event()
        assert await queries._in_thread(lambda *_: gate.wait(), {}, SHORT_S) == {"error": "timed out"}
        with pytest.raises(RuntimeError, match="1 earlier queries still hang"):
            await queries._in_thread(lambda *_: {}, {}, HUNG_S)
        gate.set()
        await until(lambda: not queries._THREADS.busy)
        assert await queries._in_thread(lambda *_: {"a": 1}, {}, HUNG_S) == {"a": 1}

    monkeypatch.setattr(queries, "_THREADS", queries.DaemonThreads())
    monkeypatch.setattr(queries, "_MOST_THREADS", 1)
    asyncio.run(run())
