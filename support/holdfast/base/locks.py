"""Host-wide locks with flock, which the kernel releases however the holder exits."""

from __future__ import annotations

import fcntl
import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import IO

UNNAMED = "another holdfast command"


@contextmanager
def alone(path: Path, doing: str = UNNAMED, met: Callable[[str], object] = lambda _: None) -> Iterator[None]:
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
                met(file.read().strip() or UNNAMED)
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
