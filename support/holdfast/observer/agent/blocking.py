"""Runs a client that blocks in threads, so that a server which hangs delays neither the schedule nor other probes."""

from __future__ import annotations

import asyncio
import contextlib
import math
import socket
import threading
import time
from abc import abstractmethod
from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Any, ClassVar, Generic, TypeVar

from .failure import describe_network_error
from .probes import LedgerProbe
from .result import Result

C = TypeVar("C")
T = TypeVar("T")

_SPARE = 4  # limit for idle connections, and for threads beyond those that steady attempts can occupy
_IDLE_S = 5.0  # an idle connection sends no heartbeats, so close it long before the server would
_OPEN_EVERY_S = 0.05  # minimum interval between new connections for extra attempts
_DISCONNECT_TIMEOUT_S = 1.0


class DaemonThreads:
    """Runs each call in a new daemon thread. Unlike an executor, it never queues calls or delays process exit."""

    def __init__(self) -> None:
        self.busy = 0

    def start(self, call: Callable[[], T]) -> asyncio.Future[T]:
        """Run `call` in a new thread, and return a future for its result. Do not cancel the future."""
        loop = asyncio.get_running_loop()
        future: asyncio.Future[T] = loop.create_future()

        def complete_future(set_outcome: Callable[[Any], None], value: object) -> None:
            self.busy -= 1
            set_outcome(value)
            future.exception()  # prevents asyncio's "never retrieved" warning if the caller has timed out

        def run_in_thread() -> None:
            outcome: tuple[Callable[[Any], None], object]
            try:
                outcome = (future.set_result, call())
            except Exception as error:
                outcome = (future.set_exception, RuntimeError(error) if isinstance(error, StopIteration) else error)
            with contextlib.suppress(RuntimeError):  # the loop has ended
                loop.call_soon_threadsafe(complete_future, *outcome)

        threading.Thread(target=run_in_thread, name="client", daemon=True).start()
        self.busy += 1
        return future


class BlockingProbe(LedgerProbe, Generic[C]):
    """Base class for a writer or consumer with a blocking client. `connect`, `send` and `disconnect` run in threads.

    If connecting times out, the outcome is `fail` (not applied), and the request is never sent later. If the response
    times out, the outcome is `info` (possibly applied), and the socket is shut down. While hanging calls occupy all
    threads, attempts are skipped and not counted. A connection serves one attempt at a time, and is reused after a
    success unless the setting `keeps` is off.
    """

    errors: ClassVar[tuple[type[Exception], ...]] = ()  # what the client raises besides OSError; all else is a bug

    def __init__(self, spec: Mapping[str, Any], within: float, *, at_once: int = 0) -> None:
        """Take the probe's settings, and the default timeout of an attempt in seconds.

        `at_once` limits the concurrent attempts, such as 1 for a consumer. With 0, the limit is as many as can start
        within one timeout.
        """
        super().__init__(spec, within)
        self._max_in_flight = at_once or math.ceil(self.rate * self.within) + _SPARE
        self._reuses_connections = bool(spec.get("keeps", True))
        self._threads, self._disconnect_threads, self._in_flight = DaemonThreads(), DaemonThreads(), 0
        self._idle: list[tuple[float, C]] = []
        self._last_connect = -math.inf
        self._errors: tuple[type[Exception], ...] = (OSError, *self.errors)

    @abstractmethod
    def connect(self) -> C:
        """Open a new connection, with the client's timeouts set to `self.within`. It must not write any data."""

    @abstractmethod
    def send(self, connection: C, seq: int) -> Result:
        """Send request number `seq`. Return the outcome `fail` only if the server has certainly rejected it.

        Raising one of `errors` gives the outcome `info`: the request may have been applied.
        """

    @abstractmethod
    def disconnect(self, connection: C) -> None:
        """Close the connection, whose socket may already be shut down. Errors are ignored."""

    def socket_of(self, connection: C) -> socket.socket | None:
        """Return the socket to shut down if `send` times out.

        Override this unless the client always times out itself.
        """
        del connection
        return None

    async def attempt(self, seq: int) -> Result:
        """Send request number `seq` in a thread, or skip it if too many earlier calls are still hanging."""
        if (
            max(self._threads.busy, self._in_flight) >= self._max_in_flight
            or self._disconnect_threads.busy >= self._max_in_flight + _SPARE
        ):
            return Result("unsent")
        self._in_flight += 1
        try:
            return await self._connect_and_send(seq, time.monotonic() + self.within)
        finally:
            self._in_flight -= 1

    async def extra(self, seq: int) -> Result:
        """Send an optional request in addition to the scheduled ones, and return its result.

        Skip it, with the outcome `unsent`, if several requests are in flight or connections would be opened too fast.
        """
        if self._in_flight >= _SPARE or (not self._idle and time.monotonic() < self._last_connect + _OPEN_EVERY_S):
            return Result("unsent")
        return await self.attempt(seq)

    def close(self) -> None:
        """Close the idle connections, and stop reusing those that are still busy."""
        self._reuses_connections = False
        self._close_idle(math.inf)

    async def _connect_and_send(self, seq: int, deadline: float) -> Result:
        """Send request number `seq` on an idle or new connection, and keep that connection if it succeeds."""
        self._close_idle(time.monotonic() - _IDLE_S)
        try:
            connection = self._idle.pop()[1] if self._idle else await self._connect(deadline)
        except self._errors as error:
            return Result("fail", f"not connected: {_describe_error(error)}")
        sent, result = time.monotonic(), None
        sending = self._threads.start(lambda: self.send(connection, seq))
        try:
            result = await asyncio.wait_for(asyncio.shield(sending), deadline - sent)
        except self._errors as error:
            result = Result("info", _describe_error(error))
        finally:
            if not sending.done():
                self._shut_down_socket(connection)
                sending.add_done_callback(lambda _: self._close_in_background(connection))
            elif result and result.outcome == "ok" and self._reuses_connections and len(self._idle) < _SPARE:
                self._idle.append((time.monotonic(), connection))
            else:
                self._close_in_background(connection)
        if result.outcome != "ok":  # idle connections go to the same server, and would each fail after it recovers
            self._close_idle(sent)
        return replace(result, sent=result.sent or sent)

    async def _connect(self, deadline: float) -> C:
        """Open a connection in a thread. If it opens only after the deadline, close it again."""
        self._last_connect = time.monotonic()
        opening = self._threads.start(self.connect)
        try:
            return await asyncio.wait_for(asyncio.shield(opening), deadline - self._last_connect)
        except BaseException:
            opening.add_done_callback(
                lambda late: None if late.exception() else self._close_in_background(late.result())
            )
            raise

    def _close_idle(self, before: float) -> None:
        """Close the connections that became idle at or before this time."""
        while self._idle and self._idle[0][0] <= before:
            self._close_in_background(self._idle.pop(0)[1])

    def _close_in_background(self, connection: C) -> None:
        """Disconnect in a thread, and shut down the socket if that hangs."""
        try:
            loop = asyncio.get_running_loop()
        except RuntimeError:  # closed after the loop has ended
            self._shut_down_socket(connection)
            return
        shutdown_timer = loop.call_later(_DISCONNECT_TIMEOUT_S, self._shut_down_socket, connection)
        disconnecting = self._disconnect_threads.start(lambda: self.disconnect(connection))
        disconnecting.add_done_callback(lambda _: shutdown_timer.cancel())

    def _shut_down_socket(self, connection: C) -> None:
        """Shut down the connection's socket, to wake the thread that is blocked on it.

        `close` would not wake it. The plain socket's method is used because `SSLSocket.shutdown` is not thread-safe.
        """
        with contextlib.suppress(OSError, AttributeError):  # the client has already released the socket
            if sock := self.socket_of(connection):
                socket.socket.shutdown(sock, socket.SHUT_RDWR)


def _describe_error(error: Exception) -> str:
    """Return the error's message, or its `repr` if the client gave it none."""
    return describe_network_error(error) if isinstance(error, OSError) else str(error) or repr(error)
