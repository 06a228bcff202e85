"""A content-addressed cache of build results, written atomically.

The cache may be in a folder that holds other files too. So each result has a marker file beside it, and only marked
results are ever deleted.
"""

from __future__ import annotations

import hashlib
import os
import shutil
from collections.abc import Callable, Iterable
from contextlib import suppress
from pathlib import Path

from holdfast.base.locks import exclusive_lock

# The number of hexadecimal SHA-256 digits in file names. 48 bits avoid collisions among a few hundred results.
DIGITS = 12
_MARKER_SUFFIX = ".made-by-holdfast"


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


def _marker_of(path: Path) -> Path:
    return path.with_name(f".{path.name}{_MARKER_SUFFIX}")


def _unfinished_path(target: Path) -> Path:
    return target.with_name(f".{target.name}.unfinished")


def mark_if_new(path: Path) -> None:
    """Record that holdfast is about to create this file or folder. One that exists already is not marked."""
    if not os.path.lexists(path):
        path.parent.mkdir(parents=True, exist_ok=True)
        _marker_of(path).touch()


def is_marked(path: Path) -> bool:
    """Return whether holdfast has created this file or folder."""
    return _marker_of(path).exists()


def remove_if_marked(path: Path) -> None:
    """Remove a file or folder that holdfast has created, with what an interrupted build of it has left."""
    if is_marked(path):
        remove(path)
        remove(_unfinished_path(path))
        if not os.path.lexists(path):
            _marker_of(path).unlink(missing_ok=True)


def purge(cache: Path) -> list[str]:
    """Delete every marked result in a cache, and the folders that this empties. Return the names of what is left."""
    markers = [*cache.glob(f"*/.*{_MARKER_SUFFIX}"), *cache.glob(f".*{_MARKER_SUFFIX}")]
    for marker in markers:
        remove_if_marked(marker.with_name(marker.name.removeprefix(".").removesuffix(_MARKER_SUFFIX)))
        if marker.parent != cache:
            with suppress(OSError):  # not empty
                marker.parent.rmdir()
    return sorted(path.name for path in cache.glob("*"))


def keep_newest(target: Path, pattern: str, count: int = 3) -> None:
    """Delete old build results that match the pattern in the folder of `target`, keeping `count` including `target`.

    Several are kept so that checkouts which share the cache do not keep rebuilding each other's results.
    """
    results = filter(is_marked, target.parent.glob(pattern))
    newest_first = sorted(results, key=lambda path: path.stat().st_mtime, reverse=True)
    for path in [path for path in newest_first if path != target][count - 1 :]:
        remove_if_marked(path)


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
        mark_if_new(target)
        unfinished = _unfinished_path(target)
        remove(unfinished)
        build(unfinished)
        os.rename(unfinished, target)
    return target
