"""Runs `python -m MODULE` in a fork of a process that has done the slow imports, which are most of a short run.

Start a real process where the start itself is tested: what is imported, entry points, Python's own variables.
"""

from __future__ import annotations

import atexit
import gc
import json
import os
import runpy
import signal
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Any

from support.tests.patience import HUNG_S

_PRELOADED_MODULES = (
    "behave.runner",
    "holdfast.clusters.choice",
    "holdfast.report.formatter",
    "holdfast.runner.installations",
    "holdfast.stores.postgres.kind",
    "holdfast.stores.redis.kind",
)
_WORKSPACE_DEPENDENT_MODULE = "holdfast.runner.tags"  # reads the working directory when it is imported


def run(
    command: Sequence[str], cwd: Path | str, env: Mapping[str, str] | None = None
) -> subprocess.CompletedProcess[str]:
    """Like `subprocess.run` with captured text, for a command that begins with `sys.executable, "-m"`."""
    assert list(command[:2]) == [sys.executable, "-m"]
    server: Any = _fork_server()
    with tempfile.NamedTemporaryFile("r") as out, tempfile.NamedTemporaryFile("r") as err:
        request = [command[2:], os.path.abspath(cwd), dict(os.environ if env is None else env), out.name, err.name]
        print(json.dumps(request, default=str), file=server.stdin, flush=True)
        return subprocess.CompletedProcess(command, int(server.stdout.readline()), out.read(), err.read())


@cache
def _fork_server() -> subprocess.Popen[str]:
    """Start the process that preloads the modules and forks for each command, once per test process."""
    command = [sys.executable, "-m", __name__]
    server = subprocess.Popen(
        command, cwd=Path(__file__).parents[2], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    )
    atexit.register(server.communicate)
    return server


def _run_in_child(argv: list[str], cwd: str, env: dict[str, str], out: str, err: str) -> None:
    """Run the module `argv[0]` in this forked child, with its output redirected to the files `out` and `err`."""
    for descriptor, file in enumerate((os.devnull, out, err)):
        os.dup2(opened := os.open(file, os.O_RDWR | os.O_APPEND), descriptor)
        os.close(opened)
    os.chdir(cwd)
    os.environ.clear()
    os.environ.update(env)
    sys.path[:1] = [cwd, *filter(None, env.get("PYTHONPATH", "").split(os.pathsep))]
    sys.argv = argv
    signal.alarm(int(HUNG_S))
    runpy.run_module(argv[0], run_name="__main__", alter_sys=True)


def _serve() -> None:
    """Read one JSON request per line from stdin, run it in a fork, and print the child's exit code."""
    for name in _PRELOADED_MODULES:
        import_module(name)
    assert _WORKSPACE_DEPENDENT_MODULE not in sys.modules
    gc.freeze()
    while request := sys.stdin.readline():
        if not (child := os.fork()):
            _run_in_child(*json.loads(request))
            return
        print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), flush=True)  # noqa: T201


if __name__ == "__main__":
    _serve()
