"""Starts the behave process of `holdfast test`. If possible it is a fork, which reuses loaded modules and features.

The fork is made before the command has a thread, a connection or a lock. It imports the rest of the library while the
cluster is prepared, and does nothing else until it gets its arguments.
"""

from __future__ import annotations

import atexit
import multiprocessing
import os
import runpy
import signal
import subprocess
import sys
import threading
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from importlib import import_module, invalidate_caches
from multiprocessing.connection import Connection
from typing import NoReturn

from holdfast.base.interrupts import Child
from holdfast.base.loading import gc_paused, resolve_lazy_imports
from holdfast.base.paths import workspace_dir

# On macOS, a name lookup in a forked worker can crash, in Objective-C's check for forks or in the system's logging.
# These variables turn both off. They are read when a program starts, so there behave itself is not forked.
_MACOS_FORK_VARIABLES = {"OBJC_DISABLE_INITIALIZE_FORK_SAFETY": "YES", "OS_ACTIVITY_MODE": "disable"}
_waiting: list[_Fork] = []


class _Fork:
    """A child that waits for behave's arguments."""

    def __init__(self, modules: Sequence[str]) -> None:
        self._modules = modules
        child_end, self._sender = multiprocessing.Pipe(duplex=False)
        self._process = multiprocessing.get_context("fork").Process(target=self._run_child, args=(child_end,))
        self._process.start()
        child_end.close()

    def begin(self, arguments: Sequence[str], variables: Mapping[str, str]) -> None:
        """Send the child its arguments and environment, which makes it run behave."""
        with suppress(BrokenPipeError), self._sender:  # it has died, as its exit code will tell
            self._sender.send((arguments, variables))

    def dismiss(self) -> None:
        """Kill a child that was never needed."""
        self._sender.close()
        self._process.kill()
        self._process.join()

    def terminate(self) -> None:
        self._process.terminate()

    def wait(self) -> int:
        self._process.join()
        return int(self._process.exitcode or 0)

    def _run_child(self, receiver: Connection) -> None:
        """Wait for the arguments, then run behave in the workspace, in a new process group."""
        os.setpgid(0, 0)
        signal.signal(signal.SIGTERM, signal.SIG_DFL)  # as in a new process
        self._sender.close()
        os.chdir(workspace_dir())
        with gc_paused():
            for module in self._modules:
                import_module(module)
            if self._modules:
                resolve_lazy_imports()
        try:
            with receiver:
                arguments, variables = receiver.recv()
        except EOFError:  # the command was killed
            return
        os.environ.clear()
        os.environ.update(variables)
        invalidate_caches()  # the preparation may have installed packages
        try:
            become_behave(arguments)
        finally:
            atexit._run_exitfuncs()  # multiprocessing would skip the exit handlers of steps and hooks


def become_behave(arguments: Sequence[str]) -> NoReturn:
    """Do in this process what `python -m behave` does in the workspace, and exit with its code."""
    os.chdir(workspace := workspace_dir())
    if not sys.flags.safe_path:
        sys.path[0] = str(workspace)
    sys.argv[1:] = arguments
    runpy.run_module("behave", run_name="__main__", alter_sys=True)
    raise SystemExit


@contextmanager
def prefork(*, shared: Sequence[str] = (), in_child: Sequence[str] = ()) -> Iterator[None]:
    """Fork a child now, so that a call of `start` inside the block launches behave faster.

    The modules in `shared` are imported first, for both processes. The child imports `in_child` while it waits, with
    their lazy imports. Nothing is forked on macOS, or if this process has threads or its output is captured.
    """
    is_captured = (sys.stdout, sys.stderr) != (sys.__stdout__, sys.__stderr__)
    if sys.platform != "darwin" and threading.active_count() == 1 and not is_captured:
        with gc_paused():
            for module in shared:
                import_module(module)
        _waiting.append(_Fork(in_child))
    try:
        yield
    finally:
        while _waiting:
            _waiting.pop().dismiss()


def start(arguments: Sequence[str], variables: Mapping[str, str]) -> Child:
    """Start behave in the workspace with this environment, in a process group of its own."""
    if sys.platform == "darwin":
        variables = {**_MACOS_FORK_VARIABLES, **variables}
    if not _waiting:
        command = [sys.executable, "-m", "behave", *arguments]
        return subprocess.Popen(command, cwd=workspace_dir(), env=variables, process_group=0)
    _waiting[0].begin(arguments, variables)
    return _waiting.pop()
