"""Runs a command once with an id: without a shell, with a timeout, and leaving no process behind."""

from __future__ import annotations

import contextlib
import itertools
import os
import re
import secrets
import selectors
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from math import inf
from pathlib import PurePath

from holdfast.observer.agent.masking import redacted_excerpt
from holdfast.observer.commands import processes

ID_VARIABLE = "HOLDFAST_ID"
_KEPT_BYTES = 16 * 1024  # of the end of the output
_CHUNK_BYTES = 64 * 1024
_POLL_S = 0.05  # for the exit of a command whose child still holds the output open
_SAMPLE_S = 0.2  # between two checks of what an overdue run is waiting for
_DRAIN_S = 0.1
_REAPER_EXIT_S = 5.0
_SHELL_CANNOT_START = (126, 127)  # the exit codes for "not executable" and "not found"
_LINE_CHARS = 160
_CONTROL_CODES = re.compile(r"\x1b\[[0-?]*[ -/]*[@-~]|[\x00-\x08\x0e-\x1f\x7f]")


class CannotRun(Exception):
    """The command did not get to run to its end on this machine. That says nothing about the service."""


@dataclass(frozen=True, slots=True)
class CommandResult:
    """How one run has ended."""

    exit_code: int | None  # None after the timeout
    seconds: float
    busy_s: float  # of the time beyond its usual duration, how much it was using or waiting for a CPU
    printed_id: bool
    output: str = field(repr=False)  # the end of stdout and stderr, with "..." for the id; not masked
    error: str = ""  # one masked line; empty for a success

    @property
    def ok(self) -> bool:
        """Whether the command has exited with 0."""
        return self.exit_code == 0


class _Output:
    """The end of a command's output, and whether any part of it had the id."""

    def __init__(self, record_id: str) -> None:
        self._id = record_id.encode()
        self._tail = b""
        self.has_id = False

    def read_from(self, descriptor: int) -> bool:
        """Read one chunk. Return False at the end of the output."""
        chunk = os.read(descriptor, _CHUNK_BYTES)
        recent = self._tail + chunk
        self.has_id = self.has_id or self._id in recent
        self._tail = recent[-_KEPT_BYTES:]
        return bool(chunk)

    def __str__(self) -> str:
        return _CONTROL_CODES.sub("", self._tail.replace(self._id, b"...").decode(errors="replace"))


class Launcher:
    """Runs commands in one folder and environment. It is thread-safe. No process outlives `close`, or this process."""

    def __init__(self, folder: str, environment: Mapping[str, str], masked: Sequence[str]) -> None:
        """Start the reaper. `masked` has the secrets to keep out of errors. Raises OSError."""
        self._folder, self._environment, self._masked = folder, environment, masked
        self._mark, self._numbers = secrets.token_hex(8), itertools.count()
        self._lock = threading.Lock()
        command = [sys.executable, "-I", "-S", processes.__file__, self._mark]
        self._reaper = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, bufsize=0, start_new_session=True
        )
        assert self._reaper.stdin
        self._to_reaper = self._reaper.stdin

    def run(self, command: Sequence[str], record_id: str, timeout_s: float, usual_s: float = inf) -> CommandResult:
        """Run the command with this id, and wait for it. `usual_s` is how long that should take. Raises CannotRun."""
        mark = f"{self._mark}-{next(self._numbers)}."
        started_at = time.monotonic()
        process = self._start(command, record_id, mark)
        output = _Output(record_id)
        try:
            busy_s = _follow(process, output, mark, started_at + timeout_s, started_at + usual_s)
            exit_code, seconds = process.poll(), time.monotonic() - started_at
        finally:
            self._end(process, mark)

        text = str(output)
        error = "" if exit_code == 0 else self._describe_failure(exit_code, text, timeout_s)
        program = PurePath(command[0]).name
        if exit_code in _SHELL_CANNOT_START:
            raise CannotRun(f"{program} could not start a program ({error})")
        if exit_code in (-signal.SIGKILL, -signal.SIGTERM):
            raise CannotRun(f"{program} was killed on this machine, perhaps for lack of memory")
        return CommandResult(exit_code, seconds, busy_s, output.has_id, text, error)

    def close(self) -> None:
        """Kill every process of the runs so far, and start no more."""
        with self._lock:
            self._to_reaper.close()
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._reaper.wait(_REAPER_EXIT_S)

    def _start(self, command: Sequence[str], record_id: str, mark: str) -> subprocess.Popen[bytes]:
        program = PurePath(command[0]).name
        with self._lock:
            if self._to_reaper.closed:
                raise CannotRun(f"{program} was not started, because the run is ending")
            try:
                process = subprocess.Popen(
                    [argument.replace("{id}", record_id) for argument in command],
                    cwd=self._folder,
                    env={**self._environment, ID_VARIABLE: record_id, processes.MARK_VARIABLE: mark},
                    stdin=subprocess.DEVNULL,
                    stdout=subprocess.PIPE,
                    stderr=subprocess.STDOUT,
                    start_new_session=True,
                )
            except OSError as error:
                name = redacted_excerpt(program.partition(" ")[0], self._masked)
                raise CannotRun(f"{name} could not be started ({error.strerror})") from None
            self._tell_reaper(f"+{process.pid}")
        return process

    def _end(self, process: subprocess.Popen[bytes], mark: str) -> None:
        """Kill what is left of a run. A daemon that a finished command has started may serve the next, so it stays."""
        is_cut_short = process.poll() is None
        processes.kill_groups([process.pid])
        if is_cut_short:
            processes.kill_groups(processes.marked_groups(mark))
        with self._lock:
            self._tell_reaper(f"-{process.pid}")
        process.wait()
        assert process.stdout
        process.stdout.close()

    def _tell_reaper(self, line: str) -> None:
        with contextlib.suppress(OSError, ValueError):  # it has ended
            self._to_reaper.write(f"{line}\n".encode())

    def _describe_failure(self, exit_code: int | None, output: str, timeout_s: float) -> str:
        """Return the cause with a few lines of the output. Some programs name their error first, and others last."""
        lines = [line.strip() for line in output.splitlines() if line.strip()]
        shown = [redacted_excerpt(line, self._masked)[:_LINE_CHARS] for line in [*lines[:2], *lines[2:][-1:]]]
        cause = f"killed after the timeout of {timeout_s:.3g} s" if exit_code is None else f"exit code {exit_code}"
        return f"{cause}: {' / '.join(shown)}" if shown else cause


def _follow(process: subprocess.Popen[bytes], output: _Output, mark: str, deadline: float, due_at: float) -> float:
    """Read the output until the command exits or the deadline. Return for how long it wanted a CPU after `due_at`."""
    assert process.stdout
    busy_s, sampled_at = 0.0, due_at
    with selectors.DefaultSelector() as selector:
        selector.register(process.stdout, selectors.EVENT_READ)
        is_open = True
        while process.poll() is None and (now := time.monotonic()) < deadline:
            if now - sampled_at >= _SAMPLE_S:
                if processes.wants_cpu(process.pid, mark):
                    busy_s += now - sampled_at
                sampled_at = now
            if not is_open:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(_POLL_S)
            elif selector.select(_POLL_S):
                is_open = output.read_from(process.stdout.fileno())
        drained_at = time.monotonic() + _DRAIN_S
        while is_open and selector.select(0) and time.monotonic() < drained_at:
            is_open = output.read_from(process.stdout.fileno())
    return busy_s
