"""Runs a probe in a subprocess.

PostgreSQL's SCRAM authentication (4096 hash rounds) takes tens of milliseconds on a busy node, which must not delay the
event loop that starts attempts on schedule.
"""

from __future__ import annotations

import asyncio
import json
import sys
import time
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

from .probes import Probe, probe_from
from .result import Result

_STARTED_WITHIN_S = 20.0  # seconds for the process to be there; it takes a third of one on a free host
_LONGEST_LINE = 1024 * 1024  # bytes; a result is some hundred
_STDIN, _STDOUT = 0, 1


class _ProcessOutput(asyncio.SubprocessProtocol):
    """Makes the standard output of a subprocess readable line by line."""

    def __init__(self) -> None:
        self.lines = asyncio.StreamReader(limit=_LONGEST_LINE)

    def pipe_data_received(self, _fd: int, data: bytes) -> None:
        self.lines.feed_data(data)

    def pipe_connection_lost(self, fd: int, _error: Exception | None) -> None:
        if fd == _STDOUT:
            self.lines.feed_eof()


class ProbeProcess:
    """Proxy for a probe in a subprocess, which exits with this process."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        self._spec = dict(spec)
        self._same = probe_from(spec)  # knows name, pace and what an attempt announces
        self.name, self.rate, self.within = self._same.name, self._same.rate, self._same.within
        self._process: asyncio.SubprocessTransport | None = None
        self._waiting: dict[int, asyncio.Future[Result]] = {}
        self._reading: asyncio.Task[None] | None = None

    async def prepare(self) -> None:
        """Starts the process. Raises OSError or TimeoutError."""
        words = [sys.executable, "-m", f"{__package__}.probe_process"]
        self._process, output = await asyncio.get_running_loop().subprocess_exec(_ProcessOutput, *words, stderr=None)
        self._tell(json.dumps(self._spec))
        async with asyncio.timeout(_STARTED_WITHIN_S):
            if await output.lines.readline() != b"ready\n":
                raise OSError(f"the process of {self.name} did not start")
        self._reading = asyncio.create_task(self._read(output.lines))

    def intent(self, seq: int) -> Mapping[str, Any]:
        return self._same.intent(seq)

    async def attempt(self, seq: int) -> Result:
        return await self._ask(seq, "attempt")

    async def extra(self, seq: int) -> Result:
        return await self._ask(seq, "extra")

    async def _ask(self, seq: int, kind: str) -> Result:
        if self._reading is None or self._reading.done():
            return Result("fail", f"the process of {self.name} has ended: nothing sent")
        answer: asyncio.Future[Result] = asyncio.get_running_loop().create_future()
        self._waiting[seq] = answer
        self._tell(f"{seq} {kind}")
        return await answer

    def close(self) -> None:
        if self._reading is not None:
            self._reading.cancel()
        if self._process is not None:
            self._process.close()  # kills the process and closes its pipes

    def _tell(self, line: str) -> None:
        assert self._process is not None
        stdin = self._process.get_pipe_transport(_STDIN)
        assert isinstance(stdin, asyncio.WriteTransport)
        stdin.write(line.encode() + b"\n")

    async def _read(self, lines: asyncio.StreamReader) -> None:
        async for line in lines:
            told: dict[str, Any] = json.loads(line)
            self._waiting.pop(told.pop("seq")).set_result(Result(**told))
        for answer in self._waiting.values():
            answer.set_result(Result("info", f"the process of {self.name} has ended"))
        self._waiting.clear()


def probe_or_subprocess(spec: Mapping[str, Any]) -> Probe:
    """The probe for a spec; CPU-heavy ones run in a subprocess. Raises ValueError or KeyError for a bad spec."""
    return ProbeProcess(spec) if spec.get("own_process") else probe_from(spec)


async def _serve() -> None:
    """The subprocess: reads a spec, then the number and kind of one attempt per line, until stdin closes."""
    asked = asyncio.StreamReader(limit=_LONGEST_LINE)
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(asked), sys.stdin)
    probe = probe_from(json.loads(await asked.readline()))
    sys.stdout.write("ready\n")
    sys.stdout.flush()
    under_way: set[asyncio.Task[None]] = set()
    async for line in asked:
        seq, kind = line.split()
        task = asyncio.create_task(_answer(probe.extra if kind == b"extra" else probe.attempt, int(seq)))
        under_way.add(task)
        task.add_done_callback(under_way.discard)


async def _answer(attempt: Callable[[int], Awaitable[Result]], seq: int) -> None:
    start = time.monotonic()  # a lateness of this process is one of the observer, too
    try:
        result = await attempt(seq)
    except Exception as error:  # a defect of ours must show in the verdict, not vanish in a task
        result = Result("info", f"defect of the observer: {type(error).__name__}: {error}")
    sys.stdout.write(json.dumps({"seq": seq, **result.line(), "start": start}) + "\n")
    sys.stdout.flush()


if __name__ == "__main__":
    asyncio.run(_serve())
