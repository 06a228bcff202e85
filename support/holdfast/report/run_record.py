"""Records which run began last, and whether it has ended. `behave`, `holdfast test` and `holdfast watch` all do so.

A run begins by deleting the previous run's files in `reports/latest`, and by writing its own id to `run.json` there.
From then on it counts as unfinished, and only its own orderly end changes that. `reports/latest` belongs to the run
that began last: one that began earlier, and is still in progress, writes only to its own folder.

This module must import quickly, because the previous run's result stands until a run has begun.
"""

from __future__ import annotations

import fcntl
import json
import os
import shutil
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import IO

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.locks import exclusive_lock
from holdfast.facts import folders

UNFINISHED = "The run has not finished: it is still in progress, has crashed, or was killed."
_FILE = "run.json"
_OUTCOME_FILES = ("results.json", "metrics.prom", "summary.md", "index.html", "catalogue.html", folders.JUNIT_FILE)

_current: RunRecord | None = None  # forked workers inherit it


@dataclass(frozen=True, slots=True)
class LastRun:
    """The content of `run.json`."""

    id: str
    folder: Path | None
    why_no_results: str  # empty once the run writes its results to `folder`

    def is_in(self, run_dir: Path) -> bool:
        """Return whether this is the run's folder."""
        return self.folder is not None and self.folder.resolve() == run_dir.resolve()


class RunRecord:
    """The record of the run that this process has begun."""

    def __init__(self, locks: ExitStack, folder: Path | None) -> None:
        self.process = os.getpid()
        self.junit_files: set[Path] = set()
        self.writes_html = True
        self.headline_without_results = ""  # a watch gives its answer even then
        self.has_ended = False
        self._id = os.urandom(8).hex()
        self._latest = folders.latest_dir()
        self.folder = folder
        self._locks = locks
        self._locked: set[Path] = set()

    def begin(self) -> None:
        """Become the last run. If another run is using this one's folder, raise Refusal and change nothing."""
        if self.folder:
            with suppress(OSError):  # `use_folder` reports it, once the previous result is gone
                self._lock(self.folder)
        folders.require_writable(self._latest)
        delete_outcome_files(self._latest)  # first, because this works on a full disk too
        self._latest.mkdir(parents=True, exist_ok=True)
        (self._latest / _FILE).touch()
        with _locked_file(self._latest) as file:
            delete_outcome_files(self._latest)  # another run may just have ended
            self._write(file, UNFINISHED)
            with suppress(Refusal), _watch_project_lock(self._latest):  # a watch in progress still needs its features
                shutil.rmtree(folders.watch_features_dir(), ignore_errors=True)

    def publish_unfinished(self) -> None:
        """Write the summary, exports and JUnit files that stay if this run is killed."""
        self._publish(UNFINISHED)

    def use_folder(self, run_dir: Path) -> None:
        """Reserve the folder that gets this run's results, and mark it as unfinished."""
        self._lock(run_dir)
        self.folder = run_dir
        delete_outcome_files(run_dir)
        folders.unfinished_marker_file(run_dir).touch()
        with _locked_file(self._latest) as file:
            if self.is_last(file):
                self._write(file, "")

    def end(self) -> None:
        """End a run whose results are complete, and write its JUnit files."""
        from holdfast.report import junit
        from holdfast.report.verdict import read_raw_results

        assert self.folder is not None
        with _locked_file(self._latest) as file:
            is_last = self.is_last(file)
            if is_last:
                delete_outcome_files(self._latest)
            for junit_file in self.junit_files:
                is_taken = not is_last and self._is_in_latest(junit_file)
                target = self.folder / junit_file.name if is_taken else junit_file
                junit.write(read_raw_results(self.folder / "results"), target)
            folders.unfinished_marker_file(self.folder).unlink(missing_ok=True)
        self.has_ended = True

    def end_without_results(self, reason: str) -> None:
        """End a run that has checked nothing, and publish the reason in place of results."""
        from holdfast.facts.redaction import redact

        self.has_ended = True
        if self.folder and self.folder in self._locked and not folders.has_results(self.folder):
            folders.unfinished_marker_file(self.folder).unlink(missing_ok=True)
        with _locked_file(self._latest) as file:
            if self.is_last(file):
                self._write(file, redact(reason))
        self._publish(redact(reason))

    def _publish(self, reason: str) -> None:
        from holdfast.report import junit, placeholders

        with _locked_file(self._latest) as file:
            is_last = self.is_last(file)
            for junit_file in self.junit_files:
                if is_last or not self._is_in_latest(junit_file):
                    junit.write_run_error(reason, junit_file)
            if is_last:
                headline = self.headline_without_results
                placeholders.write(
                    self._latest, reason, finished=self.has_ended, html=self.writes_html, headline=headline
                )

    def _is_in_latest(self, file: Path) -> bool:
        return file.parent.resolve() == self._latest.resolve()

    def is_last(self, file: IO[str] | None) -> bool:
        """Return whether no other run has begun since this one, according to the open `run.json`."""
        last = _read(file, self._latest)
        return last is None or last.id == self._id

    def _write(self, file: IO[str] | None, why_no_results: str) -> None:
        """Overwrite `run.json` in place. On a full disk it then ends up empty, and does not name the previous run."""
        if file is None:  # the user has deleted it
            return
        folder = os.path.relpath(self.folder.resolve(), self._latest.resolve()) if self.folder else None
        file.seek(0)
        file.truncate()
        json.dump({"id": self._id, "folder": folder, "why_no_results": why_no_results}, file)

    def _lock(self, run_dir: Path) -> None:
        if run_dir not in self._locked:
            self._locks.enter_context(lock_folder(run_dir))
            self._locked.add(run_dir)


@contextmanager
def recording(folder: Path | None) -> Iterator[RunRecord]:
    """Begin a run, unless this process is in one already. `folder` is the run's folder, if that is known yet.

    A Refusal ends the run without results. After any other error it stays unfinished.
    """
    global _current
    outer = _current
    with ExitStack() as locks:
        record = outer or RunRecord(locks, folder)
        if outer is None:
            record.begin()
        _current = record
        try:
            yield record
        except Refusal as refusal:
            if not record.has_ended:
                record.end_without_results(refusal_message(refusal))
            raise
        finally:
            _current = outer


def current() -> RunRecord | None:
    """Return the record of the run that this process has begun, or has inherited through a fork."""
    return _current


def refusal_message(refusal: Refusal) -> str:
    """Return what the summary and the chat say about a refused run."""
    return f"The tests could not begin: {refusal}"


def read_last_run() -> LastRun | None:
    """Return the record of the run that began last, or None if there is no record."""
    with _locked_file(folders.latest_dir()) as file:
        return _read(file, folders.latest_dir())


@contextmanager
def output_folders(run_dir: Path) -> Iterator[list[Path]]:
    """Yield the folders that get a run's summary, exports and pages. No other run begins during the block.

    The last of them is the one to show to the user. A run of plain `behave` needs no copy in its own folder.
    """
    latest = folders.latest_dir()
    with _locked_file(latest) as file:
        last = _read(file, latest)
        if last is not None and (last.why_no_results or not last.is_in(run_dir)):
            yield [run_dir]
        else:
            yield [latest] if run_dir.resolve() == folders.reports_dir().resolve() else [run_dir, latest]


@contextmanager
def watch_project_dir() -> Iterator[Path]:
    """Yield the folder for the features that a watch generates. Raise Refusal if another watch is using it."""
    latest = folders.latest_dir()
    with ExitStack() as held:
        with _locked_file(latest):  # or a starting run, which holds the watch lock briefly, would look like a watch
            held.enter_context(_watch_project_lock(latest))
        try:
            yield folders.watch_features_dir()
        finally:
            with _locked_file(latest) as file:
                if _current and not _current.is_last(file):  # it would become part of the later run's report
                    shutil.rmtree(folders.watch_features_dir(), ignore_errors=True)


def lock_folder(run_dir: Path) -> AbstractContextManager[None]:
    """Reserve a run's folder during the block. Raise Refusal if another run is using it."""

    def refuse(holder: str) -> None:
        remedy = f"Wait until it has ended, or set {folders.RUN_DIR_VARIABLE} to another folder."
        raise Refusal(f"{run_dir} is in use by {holder}.", remedy, ExitCode.CONFLICT)

    return exclusive_lock(run_dir / ".lock", "another run", refuse)


def _watch_project_lock(latest: Path) -> AbstractContextManager[None]:
    def refuse(holder: str) -> None:
        remedy = "Wait until it has ended, or start this watch in another workspace."
        raise Refusal(f"{folders.watch_features_dir()} is in use by {holder}.", remedy, ExitCode.CONFLICT)

    return exclusive_lock(latest / ".watch.lock", "another watch", refuse)


def delete_outcome_files(folder: Path) -> None:
    """Delete the summary, the exports and the pages in a run's folder, or in `reports/latest`."""
    for name in _OUTCOME_FILES:
        (folder / name).unlink(missing_ok=True)


@contextmanager
def _locked_file(latest: Path) -> Iterator[IO[str] | None]:
    """Open and lock `run.json`. Yield None if it does not exist."""
    if not (latest / _FILE).exists():
        yield None
        return
    with (latest / _FILE).open("r+", encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield file


def _read(file: IO[str] | None, latest: Path) -> LastRun | None:
    if file is None:
        return None
    try:
        content = json.load(file)
        folder = None if content["folder"] is None else (latest.resolve() / content["folder"]).resolve()
        return LastRun(content["id"], folder, content["why_no_results"])
    except ValueError, KeyError, TypeError:
        return LastRun("", None, f"{latest / _FILE} is damaged, so it is unknown whether the run has finished.")
