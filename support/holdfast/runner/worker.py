"""One worker of a parallel run: a forked process that runs one scenario after the other, as behave itself would."""

from __future__ import annotations

import contextlib
import fcntl
import multiprocessing
import os
import signal
import sys
import tempfile
from collections.abc import Iterator
from multiprocessing.connection import Connection
from typing import Any

from behave.formatter._registry import make_formatters
from behave.reporter.base import Reporter
from behave.runner import ModelRunner

from holdfast.base.errors import ExitCode
from holdfast.base.interrupts import CALLER_VARIABLE, debounced, raise_keyboard_interrupt, terminate_with_parent
from holdfast.base.os_errors import is_disk_full
from holdfast.base.settings import WORKER_VARIABLE
from holdfast.facts.redaction import redact
from holdfast.runner.console.events import EventFile
from holdfast.runner.console.formatter import ConsoleFormatter
from holdfast.runner.order import with_only_scenario
from holdfast.runner.transfer import pack

Key = tuple[int, int]


class WorkerOutput:
    """Buffers a worker's output until its scenario ends, so that the lines of different workers do not mix.

    The parent creates it, and can still read it if the worker dies. `events` carries updates for holdfast's console.
    """

    def __init__(self, events: EventFile | None = None) -> None:
        self.events = events
        self._file = tempfile.TemporaryFile("w+b", buffering=0)  # noqa: SIM115 (lives as long as the worker)
        self._stdout = sys.stdout  # during a hook, behave puts another in its place
        flags = fcntl.fcntl(self._file, fcntl.F_GETFL)
        fcntl.fcntl(self._file, fcntl.F_SETFL, flags | os.O_APPEND)  # a mode "a" would not do it here

    def redirect(self) -> None:
        """Redirect stdout and stderr of this process and its children into the buffer."""
        for stream in (1, 2):  # standard output and standard error
            os.dup2(self._file.fileno(), stream)

    def read_and_clear(self) -> str:
        """Return the buffered output with secrets masked, and empty the buffer."""
        for stream in (sys.stdout, sys.stderr, self._stdout):
            with contextlib.suppress(OSError):  # the buffer is a file, and the disk may be full
                stream.flush()
        self._file.seek(0)
        text = self._file.read()
        self._file.truncate(0)  # writers append, wherever that is then
        return redact(text.decode(self._stdout.encoding, errors="replace"))


class _ParentReporter(Reporter):  # type: ignore[misc]
    """Replaces behave's reporters in a worker, and sends each scenario's result to the parent."""

    def __init__(self, config: Any, channel: Connection, console: WorkerOutput) -> None:
        super().__init__(config)
        self.key: Key = (0, 0)
        self.scenario: Any = None
        self._channel, self._console = channel, console

    def feature(self, feature: Any) -> None:
        """Send the finished scenario's result and output to the parent. In a worker, each feature has one scenario."""
        _send(self._channel, "done", self.key, pack(feature, self.scenario), self._console.read_and_clear())

    def end(self) -> None:
        """Do nothing, because the parent prints the summary."""


def _send(channel: Connection, *message: object) -> None:
    """Send a message to the parent. If that was killed, the worker must still reach its clean-up."""
    with contextlib.suppress(OSError):
        channel.send(message)


def run_worker(runner: ModelRunner, number: int, channel: Connection, console: WorkerOutput, first_key: Key) -> None:
    """Run a worker: `before_all`, then each scenario that the parent assigns, then `after_all`."""
    try:
        _work(runner, number, channel, console, first_key)
    except OSError as error:
        if not is_disk_full(error):
            raise
        _send(channel, "disk full", error)
        raise SystemExit(int(ExitCode.NO_DISK_SPACE)) from None
    except KeyboardInterrupt:  # outside a scenario, where behave does not catch it
        raise SystemExit(int(ExitCode.INTERRUPTED)) from None


def _work(runner: ModelRunner, number: int, channel: Connection, console: WorkerOutput, first_key: Key) -> None:
    os.environ[WORKER_VARIABLE] = str(number)
    if parent := multiprocessing.parent_process():
        os.environ[CALLER_VARIABLE] = str(parent.pid)
        terminate_with_parent()
    # Ctrl-C reaches every process of a terminal. Ignore it: the parent sends one SIGTERM, which stops gracefully.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    console.redirect()
    ConsoleFormatter.to_parent = console.events
    runner.config.stop = False  # the parent, who sees all workers, stops the run
    reporter = _ParentReporter(runner.config, channel, console)
    runner.formatters = make_formatters(runner.config, runner.config.outputs)
    _wrap_before_all(runner, reporter, channel, console)
    _report_failures_early(runner, channel, console)
    failed = runner.run_model(_assigned_features(runner, reporter, channel, first_key))
    _send(channel, "ended", bool(failed), console.read_and_clear())


def _wrap_before_all(
    runner: ModelRunner, reporter: _ParentReporter, channel: Connection, console: WorkerOutput
) -> None:
    """Wrap `before_all`, so that it leaves only this reporter in place and tells the parent that it has succeeded."""
    prepare = runner.hooks["before_all"]

    def before_all(context: Any) -> None:
        runner.config.reporters[:] = [reporter]
        prepare(context)
        # The parent repeats a signal sent to the process group.
        signal.signal(signal.SIGTERM, debounced(raise_keyboard_interrupt))
        runner.config.reporters[:] = [reporter]
        _send(channel, "begun", console.read_and_clear())

    runner.hooks["before_all"] = before_all


def _report_failures_early(runner: ModelRunner, channel: Connection, console: WorkerOutput) -> None:
    """Wrap `after_scenario`, so that a failure's output reaches the parent before the clean-up starts.

    The clean-up may wait for minutes if the system does not recover.
    """
    clean_up = runner.hooks.get("after_scenario")

    def after_scenario(context: Any, scenario: Any) -> None:
        try:
            if any(step.status.name == "failed" for step in scenario.all_steps):
                _send(channel, "red", console.read_and_clear())
        finally:  # also when a signal comes just now
            if clean_up:
                clean_up(context, scenario)

    runner.hooks["after_scenario"] = after_scenario


def _assigned_features(
    runner: ModelRunner, reporter: _ParentReporter, channel: Connection, first_key: Key
) -> Iterator[Any]:
    """Yield each scenario that the parent assigns, as a feature of its own, until the parent has no more or dies."""
    key: Key | None = first_key
    while key is not None:
        feature = runner.features[key[0]]
        reporter.key, reporter.scenario = key, feature.walk_scenarios()[key[1]]
        yield with_only_scenario(feature, reporter.scenario)
        try:
            key = None if runner.aborted or runner.config.stop else channel.recv()
        except EOFError, OSError:  # the parent was killed
            key = None
