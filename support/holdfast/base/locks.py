"""Host-wide locks with flock, which the kernel releases however the holder exits."""

from __future__ import annotations

import fcntl
import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import IO

UNKNOWN_HOLDER = "another holdfast command"


@contextmanager
def exclusive_lock(
    path: Path, description: str = UNKNOWN_HOLDER, on_contention: Callable[[str], object] = lambda _: None
) -> Iterator[None]:
    """Hold an exclusive lock on a file during the block, and then delete the file.

    `description` is written into the file with the PID. If another process holds the lock, `on_contention` is called
    with that process's description. Unless it raises an error, this then waits for the lock.
    """
    with _open_locked(path, on_contention) as file:
        file.truncate(0)
        file.write(f"{description} (process {os.getpid()})")
        file.flush()
        try:
            yield
        finally:
            if _is_same_file(path, file):  # `down` may have deleted it, and another process recreated it
                path.unlink(missing_ok=True)  # before unlocking, so that a waiter creates a new file


@contextmanager
def _open_locked(path: Path, on_contention: Callable[[str], object]) -> Iterator[IO[str]]:
    """Open and lock the file, and yield it. Try again if the previous holder deleted it in the meantime."""
    while True:
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("a+") as file:
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                file.seek(0)
                on_contention(file.read().strip() or UNKNOWN_HOLDER)
                fcntl.flock(file, fcntl.LOCK_EX)
            if _is_same_file(path, file):
                yield file
                return


def _is_same_file(path: Path, file: IO[str]) -> bool:
    """Return whether the path still refers to this open file. A lock's previous holder deletes its file."""
    try:
        return os.path.samestat(path.stat(), os.fstat(file.fileno()))
    except FileNotFoundError:
        return False
