"""Writes the files that other processes read while a run goes on."""

import os
from pathlib import Path


def write_whole(file: Path, text: str) -> Path:
    """Replaces a file in one go and returns it: neither a reader nor a killed run ever sees half of it."""
    file.parent.mkdir(parents=True, exist_ok=True)
    unfinished = file.with_name(f".{file.name}.{os.getpid()}.tmp")  # the workers of a run may write the same file
    unfinished.write_text(text, encoding="utf-8")
    return unfinished.replace(file)
