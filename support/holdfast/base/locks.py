"""Host-wide locks with flock, which the kernel releases however the holder exits."""

from __future__ import annotations

import fcntl
import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import IO

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import state_dir

UP = "holdfast up"
HELD_VARIABLE = "HOLDFAST_CLUSTER_HELD"  # set for a child process whose parent holds the cluster for it
_UNNAMED = "another holdfast command"


@contextmanager
def alone(path: Path, doing: str = _UNNAMED, met: Callable[[str], object] = lambda _: None) -> Iterator[None]:
    """Holds an exclusive lock on a file during the block, and then deletes the file.

    A second caller waits. Before that, its `met` is called with the holder's `doing` and PID, and may raise instead.
    """
    with _held(path, met) as file:
        file.truncate(0)
        file.write(f"{doing} (process {os.getpid()})")
        file.flush()
        try:
            yield
        finally:
            if _is_at(path, file):  # `down` may have deleted it, and another process recreated it
                path.unlink(missing_ok=True)  # before unlocking, so that a waiter creates a new file


@contextmanager
def _held(path: Path, met: Callable[[str], object]) -> Iterator[IO[str]]:
    while True:
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("a+") as file:
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                file.seek(0)
                met(file.read().strip() or _UNNAMED)
                fcntl.flock(file, fcntl.LOCK_EX)
            if _is_at(path, file):
                yield file
                return


def _is_at(path: Path, file: IO[str]) -> bool:
    """Whether an open file is still the one of that name: the holder before has removed its own."""
    try:
        return os.path.samestat(path.stat(), os.fstat(file.fileno()))
    except FileNotFoundError:
        return False


@contextmanager
def cluster_for(doing: str, platform: str, say: Callable[[str], object]) -> Iterator[None]:
    """Reserves the local cluster for `up`, a run or a proof. An existing cluster has its Lease instead.

    Waits for a running `up`. Raises Refusal during a run or proof, whose results a change would falsify.
    """
    if platform == "existing":
        yield
        return

    def met(holder: str) -> None:
        if not holder.startswith((UP, _UNNAMED)):
            raise Refusal(
                f"The cluster is in use: {holder} is at work, and {doing} would change what it finds.",
                "Wait until it has ended, or end it with Ctrl-C.",
                ExitCode.IN_THE_WAY,
            )
        say(f"{holder} is at work; waiting for it")

    try:
        with alone(state_dir() / "in-use.lock", doing, met):
            yield
    finally:
        with suppress(OSError):  # not empty, or already removed
            state_dir().rmdir()  # a refused command leaves no folder behind
