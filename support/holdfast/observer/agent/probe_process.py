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

_STARTED_WITHIN_S = 20.0  # it takes about 0.3 s on an idle node
_LONGEST_LINE = 1024 * 1024  # bytes; a typical result has a few hundred
_STDIN, _STDOUT = 0, 1


class _ProcessOutput(asyncio.SubprocessProtocol):
    """Makes the standard output of a subprocess readable line by line."""

    def __init__(self) -> None:
        self.lines = asyncio.StreamReader(limit=_LONGEST_LINE)

    def pipe_data_received(self, _fd: int, data: bytes) -> None:
        """Append output from the subprocess to the stream `lines`."""
        self.lines.feed_data(data)

    def pipe_connection_lost(self, fd: int, _error: Exception | None) -> None:
        """Signal end of file on the stream `lines` when the subprocess closes its standard output."""
        if fd == _STDOUT:
            self.lines.feed_eof()


class ProbeProcess:
    """Proxy for a probe in a subprocess, which exits with this process."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        self._spec = dict(spec)
        self._local_probe = probe_from(spec)  # never sends; it provides the name, rate, timeout and intents
        self.name, self.rate, self.within = self._local_probe.name, self._local_probe.rate, self._local_probe.within
        self._process: asyncio.SubprocessTransport | None = None
        self._pending: dict[int, asyncio.Future[Result]] = {}
        self._reader_task: asyncio.Task[None] | None = None

    async def prepare(self) -> None:
        """Start the subprocess, and wait until it is ready. Raises OSError or TimeoutError."""
        command = [sys.executable, "-m", f"{__package__}.probe_process"]
        self._process, output = await asyncio.get_running_loop().subprocess_exec(_ProcessOutput, *command, stderr=None)
        self._send_line(json.dumps(self._spec))
        async with asyncio.timeout(_STARTED_WITHIN_S):
            if await output.lines.readline() != b"ready\n":
                raise OSError(f"the subprocess of the probe {self.name} did not start")
        self._reader_task = asyncio.create_task(self._read_results(output.lines))

    def intent(self, seq: int) -> Mapping[str, Any]:
        """Return the details to log before request number `seq` is sent, such as the checksum of a write."""
        return self._local_probe.intent(seq)

    async def attempt(self, seq: int) -> Result:
        """Have the subprocess send request number `seq`, and return its result."""
        return await self._request_attempt(seq, "attempt")

    async def extra(self, seq: int) -> Result:
        """Have the subprocess send an optional request in addition to the scheduled ones, and return its result."""
        return await self._request_attempt(seq, "extra")

    async def _request_attempt(self, seq: int, kind: str) -> Result:
        """Call the probe's method `kind` ("attempt" or "extra") in the subprocess, and wait for the result."""
        if self._reader_task is None or self._reader_task.done():
            return Result("fail", f"the subprocess of the probe {self.name} has ended, so nothing was sent")
        future: asyncio.Future[Result] = asyncio.get_running_loop().create_future()
        self._pending[seq] = future
        self._send_line(f"{seq} {kind}")
        return await future

    def close(self) -> None:
        """Kill the probe's subprocess, and stop reading its results."""
        if self._reader_task is not None:
            self._reader_task.cancel()
        if self._process is not None:
            self._process.close()  # kills the process and closes its pipes

    def _send_line(self, line: str) -> None:
        """Write one line to the subprocess's standard input."""
        assert self._process is not None
        stdin = self._process.get_pipe_transport(_STDIN)
        assert isinstance(stdin, asyncio.WriteTransport)
        stdin.write(line.encode() + b"\n")

    async def _read_results(self, lines: asyncio.StreamReader) -> None:
        """Pass each result from the subprocess to its waiting caller. At EOF, mark the rest as indeterminate."""
        async for line in lines:
            fields: dict[str, Any] = json.loads(line)
            self._pending.pop(fields.pop("seq")).set_result(Result(**fields))
        for future in self._pending.values():
            future.set_result(Result("info", f"the subprocess of the probe {self.name} has ended during the request"))
        self._pending.clear()


def probe_or_subprocess(spec: Mapping[str, Any]) -> Probe:
    """Create the probe for a spec, in a subprocess if it is CPU-heavy. Raises ValueError or KeyError for a bad spec."""
    return ProbeProcess(spec) if spec.get("own_process") else probe_from(spec)


async def _serve() -> None:
    """Run the subprocess: read the probe's spec from stdin, then start one attempt per line until stdin closes."""
    stdin_lines = asyncio.StreamReader(limit=_LONGEST_LINE)
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(stdin_lines), sys.stdin)
    probe = probe_from(json.loads(await stdin_lines.readline()))
    sys.stdout.write("ready\n")
    sys.stdout.flush()
    in_flight: set[asyncio.Task[None]] = set()
    async for line in stdin_lines:
        seq, kind = line.split()
        task = asyncio.create_task(_attempt_and_print(probe.extra if kind == b"extra" else probe.attempt, int(seq)))
        in_flight.add(task)
        task.add_done_callback(in_flight.discard)


async def _attempt_and_print(attempt: Callable[[int], Awaitable[Result]], seq: int) -> None:
    """Make one attempt, and print its result as a line of JSON for the parent process."""
    start = time.monotonic()  # reported, because a delay in this process also counts as the observer being late
    try:
        result = await attempt(seq)
    except Exception as error:  # a defect of ours must show in the verdict, not vanish in a task
        result = Result("info", f"defect of the observer: {type(error).__name__}: {error}")
    sys.stdout.write(json.dumps({"seq": seq, **result.line(), "start": start}) + "\n")
    sys.stdout.flush()


if __name__ == "__main__":
    asyncio.run(_serve())
