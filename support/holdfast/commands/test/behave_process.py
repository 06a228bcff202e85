"""The process in which `holdfast test` runs behave: if possible a fork, which has the library and the features.

The fork is made before the command has a thread, a connection or a lock. It imports the rest of the library while the
cluster is prepared, and does nothing else until it gets its arguments.
"""

from __future__ import annotations

import atexit
import multiprocessing
import os
import runpy
import subprocess
import sys
import threading
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from importlib import import_module, invalidate_caches
from multiprocessing.connection import Connection

from holdfast.base.interrupts import Child
from holdfast.base.loading import loading
from holdfast.base.paths import workspace_dir

_OF_BOTH = "holdfast.kube.connecting"
_OF_BEHAVE = ("holdfast.runner.parallel", "holdfast.runner.hooks", "holdfast.runner.misfits")
_waiting: list[_Fork] = []


class _Fork:
    """A child that waits for behave's arguments."""

    def __init__(self) -> None:
        theirs, self._orders = multiprocessing.Pipe(duplex=False)
        self._process = multiprocessing.get_context("fork").Process(target=self._live, args=(theirs,))
        self._process.start()
        theirs.close()

    def begin(self, words: Sequence[str], variables: Mapping[str, str]) -> None:
        with suppress(BrokenPipeError), self._orders:  # it has died, as its exit code will tell
            self._orders.send((words, variables))

    def dismiss(self) -> None:
        self._orders.close()
        self._process.kill()
        self._process.join()

    def terminate(self) -> None:
        self._process.terminate()

    def wait(self) -> int:
        self._process.join()
        return int(self._process.exitcode or 0)

    def _live(self, orders: Connection) -> None:
        """Becomes what `python -m behave` is in the workspace, with a process group of its own."""
        os.setpgid(0, 0)
        self._orders.close()
        os.chdir(home := workspace_dir())
        with loading():
            for module in _OF_BEHAVE:
                import_module(module)
        try:
            with orders:
                words, variables = orders.recv()
        except EOFError:  # the command was killed
            return
        os.environ.clear()
        os.environ.update(variables)
        if not sys.flags.safe_path:
            sys.path[0] = str(home)
        sys.argv[1:] = words
        invalidate_caches()  # the preparation may have installed packages
        try:
            runpy.run_module("behave", run_name="__main__", alter_sys=True)
        finally:
            atexit._run_exitfuncs()  # multiprocessing would end without those of steps and hooks


@contextmanager
def forked_ahead() -> Iterator[None]:
    """Keeps a fork for one `start` in the block, unless this process has threads or its output is captured."""
    if threading.active_count() == 1 and (sys.stdout, sys.stderr) == (sys.__stdout__, sys.__stderr__):
        with loading():
            import_module(_OF_BOTH)
        _waiting.append(_Fork())
    try:
        yield
    finally:
        while _waiting:
            _waiting.pop().dismiss()


def start(words: Sequence[str], variables: Mapping[str, str]) -> Child:
    """Starts behave in the workspace with exactly this environment, in a process group of its own."""
    if not _waiting:
        command = [sys.executable, "-m", "behave", *words]
        return subprocess.Popen(command, cwd=workspace_dir(), env=variables, process_group=0)
    _waiting[0].begin(words, variables)
    return _waiting.pop()
