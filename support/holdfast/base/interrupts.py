"""SIGINT and SIGTERM: the first interrupts the run but not its cleanup; a second interrupts that too."""

from __future__ import annotations

import ctypes
import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from math import inf
from pathlib import Path
from types import FrameType
from typing import Protocol

SIGNALS = (signal.SIGINT, signal.SIGTERM)
SECOND_INTERRUPT_HINT = "Press Ctrl-C again to exit immediately; the janitor then reverts the faults."
CALLER_VARIABLE = "HOLDFAST_CALLER"  # PID of the parent process with which a run must end
_PR_SET_PDEATHSIG = 1  # of prctl(2)
# Without prctl, as on macOS: signal the process $1 once its parent is no longer $2, and end when it has ended.
_WATCH_PARENT = """
while parent=$(ps -o ppid= -p "$1"); do
    [ $parent = "$2" ] || { kill -TERM "$1"; exit; }
    sleep 1
done
"""
_SYSTEM_PATH = {"PATH": os.defpath}
_watchers: list[subprocess.Popen[bytes]] = []  # kept, because Python warns of a child that is dropped while it runs
_DEBOUNCE_S = 1.0  # signals this close together count as one: `timeout` signals a process and then its group
_STOPPING = threading.Event()
_callers: dict[int, int] = {}  # a run's process -> the parent with which it must end; workers inherit this
Handler = Callable[[int, FrameType | None], None]


def is_stopping() -> bool:
    """Return whether SIGINT or SIGTERM arrived during the current scenario or its cleanup."""
    return _STOPPING.is_set()


def debounced(handler: Handler) -> Handler:
    """Wrap a signal handler to ignore repeats within a second, because one signal can arrive by several routes."""
    last_handled_at = -inf

    def handle(number: int, frame: FrameType | None) -> None:
        nonlocal last_handled_at
        if (now := time.monotonic()) - last_handled_at >= _DEBOUNCE_S:
            last_handled_at = now
            handler(number, frame)

    return handle


def raise_keyboard_interrupt(number: int, _frame: FrameType | None) -> None:
    """Handle a signal by raising KeyboardInterrupt, which makes behave end the scenario cleanly."""
    _STOPPING.set()
    raise KeyboardInterrupt(signal.Signals(number).name)


@contextmanager
def handle_signals(handler: Handler, *, override_ignored: bool = True) -> Iterator[None]:
    """Install a handler for SIGINT and SIGTERM during the block. Call this only in the main thread.

    A shell that starts a program in the background may have set these signals to be ignored. They are handled anyway,
    unless `override_ignored` is false.
    """
    old_handlers = {number: signal.getsignal(number) for number in SIGNALS}
    replaced = {number: old for number, old in old_handlers.items() if override_ignored or old is not signal.SIG_IGN}
    handler = debounced(handler)
    try:
        for number in replaced:
            signal.signal(number, handler)
        yield
    finally:
        for number, old in replaced.items():
            signal.signal(number, old)


@contextmanager
def defer_signals(on_signal: Callable[[str], object]) -> Iterator[None]:
    """Defer SIGINT or SIGTERM until the block ends, then call `on_signal` with its name. A second signal raises."""
    caught: list[str] = []

    def record_signal(number: int, frame: FrameType | None) -> None:
        if caught:
            raise_keyboard_interrupt(number, frame)
        caught.append(signal.Signals(number).name)
        _STOPPING.set()
        sys.stderr.write(f"Cleaning up first. {SECOND_INTERRUPT_HINT}\n")

    with handle_signals(record_signal, override_ignored=False):  # parallel workers must keep ignoring Ctrl-C
        try:
            yield
        finally:  # even if the cleanup failed, so that no further scenario starts
            _STOPPING.clear()
            if caught:
                on_signal(caught[0])


def terminate_with_parent() -> None:
    """Arrange that this process gets SIGTERM when its parent dies.

    This does nothing unless the parent has put its PID in HOLDFAST_CALLER. The variable is removed, so that child
    processes do not inherit it.
    """
    caller = os.environ.pop(CALLER_VARIABLE, "")
    if not caller:
        return
    _callers[os.getpid()] = int(caller)
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGTERM.value)
    else:  # a process, because workers cannot be forked beside a thread
        null = subprocess.DEVNULL
        command = ["/bin/sh", "-c", _WATCH_PARENT, "sh", str(os.getpid()), caller]
        _watchers.append(
            subprocess.Popen(command, stdin=null, stdout=null, stderr=null, env=_SYSTEM_PATH, start_new_session=True)
        )
    if os.getppid() != int(caller):  # the parent died while this process was starting
        signal.raise_signal(signal.SIGTERM)


def has_caller_died() -> bool:
    """Return whether a SIGTERM may be the notice that the run's parent has died, and not a user's wish."""
    return any(_parent_of(process) != caller for process, caller in _callers.items())


def _parent_of(process: int) -> int | None:
    """Return the PID of a process's parent, or None if the process is gone."""
    try:
        if sys.platform == "linux":
            status = Path(f"/proc/{process}/status").read_text(encoding="utf-8")
            return int(status.partition("\nPPid:")[2].split()[0])
        return int(subprocess.check_output(["ps", "-o", "ppid=", "-p", str(process)], env=_SYSTEM_PATH))
    except OSError, subprocess.CalledProcessError:
        return None


class Child(Protocol):
    """A child process, such as a `subprocess.Popen`."""

    def terminate(self) -> None:
        """Send SIGTERM, unless the process has exited."""

    def wait(self) -> int:
        """Wait for the process, and return its exit code, or the negated number of the signal that killed it."""


def wait_forwarding_signals(process: Child) -> tuple[int, bool]:
    """Wait for a child in its own process group. Return its exit code, and whether this process was interrupted.

    Each SIGINT or SIGTERM, including Ctrl-C from a terminal, is forwarded to the child as one SIGTERM. However a run is
    stopped, it therefore cleans up and does not outlive its caller.
    """
    interrupted = False

    def forward_signal(_number: int, _frame: FrameType | None) -> None:
        nonlocal interrupted
        interrupted = True
        process.terminate()

    with handle_signals(forward_signal):
        return process.wait(), interrupted
