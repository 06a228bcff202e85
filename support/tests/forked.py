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

_IMPORTED = (
    "behave.runner",
    "holdfast.clusters.choice",
    "holdfast.report.formatter",
    "holdfast.runner.installations",
    "holdfast.stores.postgres.kind",
    "holdfast.stores.redis.kind",
)
_OF_THE_WORKSPACE = "holdfast.runner.tags"  # reads the working directory when it is imported


def run(
    command: Sequence[str], cwd: Path | str, env: Mapping[str, str] | None = None
) -> subprocess.CompletedProcess[str]:
    """Like `subprocess.run` with captured text, for a command that begins with `sys.executable, "-m"`."""
    assert list(command[:2]) == [sys.executable, "-m"]
    server: Any = _server()
    with tempfile.NamedTemporaryFile("r") as out, tempfile.NamedTemporaryFile("r") as err:
        order = [command[2:], os.path.abspath(cwd), dict(os.environ if env is None else env), out.name, err.name]
        print(json.dumps(order, default=str), file=server.stdin, flush=True)
        return subprocess.CompletedProcess(command, int(server.stdout.readline()), out.read(), err.read())


@cache
def _server() -> subprocess.Popen[str]:
    command = [sys.executable, "-m", __name__]
    server = subprocess.Popen(
        command, cwd=Path(__file__).parents[2], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    )
    atexit.register(server.communicate)
    return server


def _become(words: list[str], cwd: str, env: dict[str, str], out: str, err: str) -> None:
    for number, file in enumerate((os.devnull, out, err)):
        os.dup2(opened := os.open(file, os.O_RDWR | os.O_APPEND), number)
        os.close(opened)
    os.chdir(cwd)
    os.environ.clear()
    os.environ.update(env)
    sys.path[:1] = [cwd, *filter(None, env.get("PYTHONPATH", "").split(os.pathsep))]
    sys.argv = words
    signal.alarm(int(HUNG_S))
    runpy.run_module(words[0], run_name="__main__", alter_sys=True)


def _serve() -> None:
    for name in _IMPORTED:
        import_module(name)
    assert _OF_THE_WORKSPACE not in sys.modules
    gc.freeze()
    while order := sys.stdin.readline():
        if not (child := os.fork()):
            _become(*json.loads(order))
            return
        print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), flush=True)  # noqa: T201


if __name__ == "__main__":
    _serve()
