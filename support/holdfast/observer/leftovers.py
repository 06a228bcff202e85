"""Tracks test data that a run may leave in an application. It is recorded up front, so that later runs can report it.

A `LeftoverBook` holds the records of one system. On Kubernetes, it is a ConfigMap with a fixed name for each profile's
namespace, because an account for harmless scenarios may neither list nor delete ConfigMaps.
"""

from __future__ import annotations

import contextlib
import json
import secrets
import threading
from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict, dataclass, field, fields
from datetime import UTC, datetime

from holdfast.base.english import singular
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.kube import ApiError, Cluster, NotFound
from holdfast.kube.errors import Conflict
from holdfast.kube.lookups import find
from holdfast.kube.owned import require_not_foreign
from holdfast.observer.install import MANAGED, NAMESPACE
lazy from holdfast.observer import presence

LABEL = "holdfast.dev/leftovers"
ALL = "all"  # instead of a prefix, for `holdfast status --forget`
MAX_RECORDS = 100  # records per namespace; the oldest are deleted first
_MAX_TEXT_CHARS = 200
_RENEW_S = 5.0  # how often to check whether the count has changed
_DEAD_S = 15.0  # time without a heartbeat; a run sends one every five seconds
_POLL_S = 0.5


@dataclass(frozen=True, slots=True)
class Leftover:
    """Describes a kind of test data that may be left behind. Other teams can read it, so it must hold no secret."""

    place: str  # such as: the website "blog"
    what: str  # a plural, such as: records of "adds a comment"
    prefix: str  # with which their names begin
    remedy: str  # a sentence on how they are removed
    expires_s: float = field(default=0.0, kw_only=True)  # after the record's last change they are gone; 0: never

    def reworded(self, change: Callable[[str], str]) -> Leftover:
        """Return a copy with `change` applied to each text field."""
        return Leftover(*map(change, (self.place, self.what, self.prefix, self.remedy)), expires_s=self.expires_s)


@dataclass(frozen=True, slots=True)
class LeftoverRecord(Leftover):
    """The test data that one scenario has written and not yet removed."""

    run: str
    at: float  # when it was last written, in seconds since the epoch
    least: int  # the minimum number of items; both counts are 0 if they were not counted
    most: int  # higher if outcomes are unknown, or while traffic runs, which outlives a killed run
    ended: bool  # whether the scenario reached its clean-up

    def has_expired(self, now: datetime) -> bool:
        """Return whether the test data has reached its time to live, and so is gone."""
        return bool(self.expires_s) and now.timestamp() > self.at + self.expires_s


@dataclass(slots=True)
class LeftoverCounter:
    """Counts the part of a scenario's test data that one clean-up removes."""

    count: Callable[[], tuple[int, int]]  # at least and at most; another thread calls it

    def set_remaining(self, number: int, unknown: int = 0) -> None:
        """Set the final count: `number` records are there, and `unknown` more may be."""
        self.count = lambda: (number, number + unknown)


class LeftoverBook(ABC):
    """The records of the test data in one system. Its methods may raise `ApiError` or `OSError`."""

    namespace = ""  # for the notices; empty outside Kubernetes

    @abstractmethod
    def now(self) -> datetime:
        """Return the time on the clock of the records."""

    @abstractmethod
    def read_texts(self) -> Mapping[str, str]:
        """Return each record as JSON, by its key."""

    @abstractmethod
    def change_texts(self, changes: Mapping[str, str | None]) -> Mapping[str, str]:
        """Write these records, delete those that are None, and return all."""

    @abstractmethod
    def live_runs(self, runs: set[str]) -> set[str]:
        """Return which of these runs are alive."""

    @abstractmethod
    def open_for(self, run: str) -> None:
        """Prepare for records of this run. Raise Refusal if the book is not holdfast's own."""

    def records(self) -> dict[str, LeftoverRecord]:
        """Return the unexpired records by key, oldest first."""
        records = _parse_records(self.read_texts())
        return {key: record for key, record in records.items() if not record.has_expired(self.now())}

    def recorded_runs(self) -> set[str]:
        """Return the ids of the runs, active or not, that may still have test data."""
        return {record.run for record in self.records().values()}

    def notices(self, own_run: str = "") -> list[str]:
        """Return a message for each kind of test data that other runs have left behind."""
        return describe(self.namespace, list(self._abandoned(own_run, lambda _: True).values()))

    def forget(self, predicate: Callable[[LeftoverRecord], bool], own_run: str = "") -> int:
        """Dismiss the notices about leftover test data that match `predicate`, and return how many.

        The data itself is not deleted. Notices of active runs and of the caller's run (`own_run`) stay.
        """
        keys = list(self._abandoned(own_run, predicate))
        if keys:
            self.change_texts(dict.fromkeys(keys))
        return len(keys)

    def write(self, key: str, text: str | None) -> None:
        """Write one record, or delete it if `text` is None. Then prune expired and excess records."""
        records = _parse_records(self.change_texts({key: text}))
        expired = [key for key, record in records.items() if record.has_expired(self.now())]
        if surplus := list(records)[:-MAX_RECORDS] + expired:
            self.change_texts(dict.fromkeys(surplus))

    def _abandoned(self, own_run: str, predicate: Callable[[LeftoverRecord], bool]) -> dict[str, LeftoverRecord]:
        """Return the matching records of finished or killed runs, by key."""
        runs = {record.run for record in self.records().values() if predicate(record)} - {own_run}
        if not (ended_runs := runs - self.live_runs(runs)):
            return {}
        # Read again: a run may have cleaned up and ended meanwhile.
        return {key: record for key, record in self.records().items() if record.run in ended_runs and predicate(record)}


class ConfigMapBook(LeftoverBook):
    """The records of one namespace, in a ConfigMap."""

    def __init__(self, cluster: Cluster, namespace: str) -> None:
        self._cluster = cluster
        self.namespace = namespace
        self._name = config_map_name(namespace)

    def now(self) -> datetime:
        return self._cluster.now()

    def read_texts(self) -> Mapping[str, str]:
        return find(self._cluster, "configmaps", self._name, NAMESPACE).get("data") or {}

    def change_texts(self, changes: Mapping[str, str | None]) -> Mapping[str, str]:
        cluster, name, patch = self._cluster, self._name, {"data": dict(changes)}
        try:
            body = cluster.patch("configmaps", name, patch, NAMESPACE)
        except NotFound:
            if not any(changes.values()):
                return {}
            metadata = {"name": name, "labels": {**MANAGED, LABEL: "true"}}
            with contextlib.suppress(Conflict):  # another worker has just made it
                cluster.create("configmaps", {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}, NAMESPACE)
            body = cluster.patch("configmaps", name, patch, NAMESPACE)
        return body.get("data") or {}

    def live_runs(self, runs: set[str]) -> set[str]:
        return _find_live_runs(self._cluster, runs)

    def open_for(self, run: str) -> None:
        del run  # its heartbeat shows that it is alive
        require_not_foreign(self._cluster, "configmaps", self._name, NAMESPACE)


class LeftoverTracker:
    """Keeps the record about one kind of a scenario's test data up to date, until `close`."""

    def __init__(self, book: LeftoverBook, run: str, leftover: Leftover, *, counted: bool = True) -> None:
        self._book, self._run, self._counted = book, run, counted
        self._description = asdict(leftover.reworded(lambda text: text[:_MAX_TEXT_CHARS]))
        self._key, self.shares = secrets.token_hex(6), list[LeftoverCounter]()
        self._written = (0, 0)
        self.record: LeftoverRecord | None = None  # the latest, also if it could not be written; None if nothing stays
        with contextlib.suppress(ApiError, OSError):  # `write` reports that
            book.open_for(run)
        self._lock, self._closed = threading.Lock(), threading.Event()
        threading.Thread(target=self._refresh_until_closed, name="leftovers", daemon=True).start()

    def close(self) -> None:
        """Stop the background updates, and save the final count of leftover test data.

        If none is left, delete the entry instead. Raises `ApiError`.
        """
        self._closed.set()
        self.write()

    def _refresh_until_closed(self) -> None:
        """Update the count of test data every five seconds until `close`, ignoring API errors."""
        while not self._closed.wait(_RENEW_S):
            with contextlib.suppress(ApiError, OSError):
                self.write()

    def write(self) -> None:
        """Save how much test data the scenario has not removed yet, if that count has changed.

        At zero, the entry is deleted. After an `ApiError`, the background thread retries within seconds.
        """
        with self._lock:
            counts = [counter.count() for counter in self.shares]
            ended = self._closed.is_set()
            least = sum(minimum for minimum, _ in counts)
            most = sum(maximum for _, maximum in counts)
            if (least, most) == self._written and not ended:
                return
            reported = (least, most) if self._counted else (0, 0)
            at = self._book.now().timestamp()
            record = LeftoverRecord(
                **self._description, run=self._run, at=at, least=reported[0], most=reported[1], ended=ended
            )
            self.record = record if most else None
            notice = _format_notice(self._book.namespace, [record])  # for the janitor's log
            text = json.dumps({**asdict(record), "text": notice})
            self._book.write(self._key, text if most else None)
            self._written = (least, most)


def config_map_name(namespace: str) -> str:
    """Return the name of the ConfigMap that lists the leftover test data in this namespace."""
    return f"leftovers-{namespace}"


def notices(cluster: Cluster, namespace: str, own_run: str = "") -> list[str]:
    """Return a message for each kind of test data that other runs have left behind. Raises `ApiError`."""
    return ConfigMapBook(cluster, namespace).notices(own_run)


def describe(namespace: str, records: Sequence[LeftoverRecord]) -> list[str]:
    """Return one message for each kind of test data left in the namespace. `records` must be sorted oldest first."""
    kinds: dict[tuple[str, str, str, bool], list[LeftoverRecord]] = {}
    for record in records:
        kinds.setdefault((record.place, record.what, record.remedy, record.ended), []).append(record)
    return [_format_notice(namespace, alike) for alike in kinds.values()]


def _find_live_runs(cluster: Cluster, runs: set[str]) -> set[str]:
    """Return which of these runs are alive. Wait for a new heartbeat, since a run killed just now has a recent one."""
    alive: set[str] = set()
    previous_ages: dict[str, float] = {}
    while runs:
        entries = presence.entries(cluster)
        ages = {
            run: min((entry.heartbeat_age_s for entry in entries if entry.run == run), default=_DEAD_S) for run in runs
        }
        # Allow for one second of error, because the API server's clock has only whole seconds.
        alive |= {run for run in runs if ages[run] < previous_ages.get(run, -_DEAD_S) - 1}
        runs = {run for run in runs - alive if ages[run] < _DEAD_S}
        previous_ages = ages
        SYSTEM_CLOCK.sleep(_POLL_S if runs else 0.0)
    return alive


def _parse_records(data: Mapping[str, str]) -> dict[str, LeftoverRecord]:
    """Parse the records, oldest first, skipping invalid entries."""
    records = {}
    for key, text in data.items():
        with contextlib.suppress(ValueError, KeyError, TypeError):  # not written by holdfast
            stored = json.loads(text)
            records[key] = LeftoverRecord(
                **{attribute.name: stored[attribute.name] for attribute in fields(LeftoverRecord)}
            )
    return dict(sorted(records.items(), key=lambda pair: pair[1].at))


def _format_notice(namespace: str, records: Sequence[LeftoverRecord]) -> str:
    """Return the message about one kind of leftover test data. `records` must be sorted oldest first."""
    last = records[-1]
    prefixes = list(dict.fromkeys(record.prefix for record in records))
    least = sum(record.least for record in records)
    most = sum(record.most for record in records)
    count = uncertainty = ""
    if last.ended and most > least:
        count = f"about {least} " if least else f"up to {most} "
        uncertain_writes = f"{most - least} more writes" if least else "these writes"
        uncertainty = f"Whether {uncertain_writes} are stored is unknown. "
        if most - least == 1:
            uncertainty = f"Whether {'1 more' if least else 'this'} write is stored is unknown. "
    elif most > least:
        count = f"about {least} to {most} "
    elif most:
        count = f"about {most} "
    what, names_begin = last.what, "names begin"
    if count in ("about 1 ", "up to 1 "):
        what, names_begin = singular(what), "name begins"
    timestamp = f"{datetime.fromtimestamp(last.at, UTC):%-d %B %Y, %H:%M} UTC"
    run_count = len({record.run for record in records})
    killed = "" if last.ended else "killed "
    runs = f"{run_count} {killed}runs, the last {last.run}" if run_count > 1 else f"the {killed}run {last.run}"
    verb = "not removed by" if last.ended else "left by"
    place = f"{last.place} of the namespace {namespace}" if namespace else last.place
    forget_argument = prefixes[0] if len(prefixes) == 1 else ALL
    return (
        f"Test data in {place}, {verb} {runs} ({timestamp}): {count}{what}, "
        f"whose {names_begin} with {', '.join(prefixes)}. {uncertainty}{last.remedy} "
        f"`holdfast status --forget {forget_argument}` dismisses this notice."
    )
