"""A content-addressed cache of build results, written atomically."""

from __future__ import annotations

import hashlib
import os
import shutil
from collections.abc import Callable, Iterable
from pathlib import Path

from holdfast.base.locks import exclusive_lock

# The number of hexadecimal SHA-256 digits in file names. 48 bits avoid collisions among a few hundred results.
DIGITS = 12


def digest(parts: Iterable[str | bytes | Path]) -> str:
    """Return a short SHA-256 digest of strings, bytes, files and folders, in the given order."""
    hasher = hashlib.sha256()
    for part in parts:
        for chunk in _bytes_to_hash(part):
            hasher.update(len(chunk).to_bytes(8, "big") + chunk)  # the length keeps "ab","c" apart from "a","bc"
    return hasher.hexdigest()[:DIGITS]


def _bytes_to_hash(part: str | bytes | Path) -> Iterable[bytes]:
    """Yield the bytes to hash for one input. For a folder, yield the relative path and content of each file."""
    if isinstance(part, str):
        yield part.encode()
    elif isinstance(part, bytes):
        yield part
    elif part.is_dir():
        for path in sorted(file for file in part.rglob("*") if file.is_file() and "__pycache__" not in file.parts):
            yield path.relative_to(part).as_posix().encode()
            yield path.read_bytes()
    else:
        yield part.read_bytes()


def remove(path: Path) -> None:
    """Remove a file or folder, if it exists."""
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path, ignore_errors=True)
    else:
        path.unlink(missing_ok=True)


def keep_newest(target: Path, pattern: str, count: int = 3) -> None:
    """Delete old build results that match the pattern in the folder of `target`, keeping `count` including `target`.

    Several are kept so that checkouts which share the cache do not keep rebuilding each other's results.
    """
    newest_first = sorted(target.parent.glob(pattern), key=lambda path: path.stat().st_mtime, reverse=True)
    for path in [path for path in newest_first if path != target][count - 1 :]:
        remove(path)


def build_once(target: Path, build: Callable[[Path], None]) -> Path:
    """Return `target`, building it first if it does not exist.

    `build` writes to a temporary path that is then renamed, so an interrupted build leaves nothing that looks finished.
    A lock per target keeps two commands from building the same thing.
    """
    if target.exists():
        return target
    target.parent.mkdir(parents=True, exist_ok=True)
    with exclusive_lock(target.parent / f".{target.name}.lock"):
        if target.exists():
            return target
        unfinished = target.parent / f".{target.name}.unfinished"
        remove(unfinished)
        build(unfinished)
        os.rename(unfinished, target)
    return target
