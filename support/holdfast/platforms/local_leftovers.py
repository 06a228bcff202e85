"""Keeps the records of a system's test data on this machine, where there is no cluster to hold them."""

from __future__ import annotations

import fcntl
import hashlib
import json
import os
import zlib
from collections.abc import Mapping
from datetime import UTC, datetime
from functools import cache
from pathlib import Path

from holdfast.base.files import write_atomically
from holdfast.base.locks import exclusive_lock
from holdfast.base.paths import state_dir
from holdfast.observer.leftovers import LeftoverBook
from holdfast.profiles import Profile


class LocalBook(LeftoverBook):
    """The records of one Compose project, or of one set of addresses, in a file.

    A run is alive while one of its processes holds a lock, so a killed run is recognised at once.
    """

    def __init__(self, profile: Profile) -> None:
        addresses = [site.connect_address or site.host for site in profile.web.values()]
        addresses += [str(store.external) for store in profile.external_stores.values()]
        system = profile.compose.project if profile.compose else " ".join(sorted(addresses))
        self._folder = state_dir() / "leftovers"
        self._file = self._folder / f"{hashlib.sha256(system.encode()).hexdigest()[:16]}.json"

    def now(self) -> datetime:
        return datetime.now(UTC)

    def read_texts(self) -> Mapping[str, str]:
        try:
            return dict(json.loads(self._file.read_bytes()))
        except FileNotFoundError, ValueError, TypeError:
            return {}

    def change_texts(self, changes: Mapping[str, str | None]) -> Mapping[str, str]:
        with exclusive_lock(self._file.with_suffix(".lock")):
            texts = {key: text for key, text in {**self.read_texts(), **changes}.items() if text}
            if texts:
                write_atomically(self._file, json.dumps(texts))
            else:
                self._file.unlink(missing_ok=True)
        return texts

    def open_for(self, run: str) -> None:
        fcntl.lockf(_lock_file(self._folder), fcntl.LOCK_SH, 1, _byte_of(run))
        _OWN_RUNS.add(run)

    def live_runs(self, runs: set[str]) -> set[str]:
        return {run for run in runs if run in _OWN_RUNS or self._is_locked(run)}

    def join(self, run: str) -> set[str]:
        """Show that this run is alive, and return all runs on this machine that have done so and still are."""
        self.open_for(run)
        (self._folder / f"{run}.run").touch()
        markers = {file.stem: file for file in self._folder.glob("*.run")}
        alive = self.live_runs(set(markers))
        for ended in markers.keys() - alive:
            markers[ended].unlink(missing_ok=True)
        return alive

    def _is_locked(self, run: str) -> bool:
        descriptor = _lock_file(self._folder)
        try:
            fcntl.lockf(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, _byte_of(run))
        except BlockingIOError, PermissionError:
            return True
        fcntl.lockf(descriptor, fcntl.LOCK_UN, 1, _byte_of(run))
        return False


_OWN_RUNS: set[str] = set()  # a process cannot see its own locks


@cache
def _lock_file(folder: Path) -> int:
    """Open the empty file in which each run locks one byte. It stays open, because closing it would drop the locks."""
    folder.mkdir(parents=True, exist_ok=True)
    return os.open(folder / "runs.lock", os.O_RDWR | os.O_CREAT, 0o600)


def _byte_of(run: str) -> int:
    return zlib.crc32(run.encode())
