"""Atomic writes, for files that other processes read during a run."""

import os
from contextlib import suppress
from pathlib import Path


def write_atomically(file: Path, text: str) -> Path:
    """Write a file atomically and return its path. Nobody sees a partial file, even if the process is killed."""
    file.parent.mkdir(parents=True, exist_ok=True)
    temporary = file.with_name(f".{file.name}.{os.getpid()}.tmp")  # the workers of a run may write the same file
    try:
        temporary.write_text(text, encoding="utf-8")
    except OSError as error:
        with suppress(OSError):
            temporary.unlink()
        error.filename = str(file)  # a failed write names no file
        raise
    return temporary.replace(file)
