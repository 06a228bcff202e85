"""Test data that a run may leave in an application: recorded before it is written, named by whoever comes next.

One ConfigMap for each profile's namespace, because an account for harmless scenarios may neither list nor delete them.
"""

from __future__ import annotations

import contextlib
import json
import secrets
import threading
from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass, field, fields
from datetime import UTC, datetime

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.kube import ApiError, Cluster, NotFound
from holdfast.kube.errors import Conflict
from holdfast.kube.lookups import find
from holdfast.kube.owned import require_not_foreign
from holdfast.observer import presence
from holdfast.observer.install import MANAGED, NAMESPACE

LABEL = "holdfast.dev/leftovers"
ALL = "all"  # in the place of a prefix
MOST = 100  # records of one namespace; the oldest go first
_LETTERS = 200  # of each text of a record
_RENEW_S = 5.0  # between two checks whether the count has changed
_DEAD_S = 15.0  # without a sign of life, of which a run gives one every five seconds
_LOOK_S = 0.5


@dataclass(frozen=True, slots=True)
class Leftover:
    """A kind of test data, in words. Other teams can read them, so they hold no secret."""

    place: str  # such as: the website "blog"
    what: str  # a plural, such as: records of "adds a comment"
    prefix: str  # with which their names begin
    remedy: str  # a sentence on how they are removed
    expires_s: float = field(default=0.0, kw_only=True)  # after the record's last change they are gone; 0: never

    def reworded(self, change: Callable[[str], str]) -> Leftover:
        """With this done to each of its texts."""
        return Leftover(*map(change, (self.place, self.what, self.prefix, self.remedy)), expires_s=self.expires_s)


@dataclass(frozen=True, slots=True)
class Record(Leftover):
    """What one scenario has left, unless its run is still at work."""

    run: str
    at: float  # when it was last written, in seconds since the epoch
    least: int  # how many; 0: they were not counted
    most: int  # more than `least` if outcomes are unknown, or while traffic runs, which outlives a killed run
    ended: bool  # whether the scenario came to its clean-up

    def has_expired(self, now: datetime) -> bool:
        return bool(self.expires_s) and now.timestamp() > self.at + self.expires_s


@dataclass(slots=True)
class Share:
    """The part of a note that one clean-up removes."""

    count: Callable[[], tuple[int, int]]  # at least and at most; another thread calls it

    def stays(self, number: int, unknown: int = 0) -> None:
        """Set the final count: `number` records are there, and `unknown` more may be."""
        self.count = lambda: (number, number + unknown)


class Note:
    """Keeps one record up to date, until `close`."""

    def __init__(self, cluster: Cluster, namespace: str, run: str, leftover: Leftover, *, counted: bool = True) -> None:
        self._cluster, self._namespace, self._run, self._counted = cluster.unrecorded(), namespace, run, counted
        self._words = asdict(leftover.reworded(lambda text: text[:_LETTERS]))
        self._key, self.shares = secrets.token_hex(6), list[Share]()
        self._written = (0, 0)
        self.record: Record | None = None  # the latest, also if it could not be written; None if nothing stays
        with contextlib.suppress(ApiError):  # `write` reports that
            require_not_foreign(self._cluster, "configmaps", name_of(namespace), NAMESPACE)
        self._lock, self._closed = threading.Lock(), threading.Event()
        threading.Thread(target=self._keep, name="leftovers", daemon=True).start()

    def close(self) -> None:
        """Takes the record back if nothing stays. Raises ApiError."""
        self._closed.set()
        self.write()

    def _keep(self) -> None:
        while not self._closed.wait(_RENEW_S):
            with contextlib.suppress(ApiError):
                self.write()

    def write(self) -> None:
        """Writes the record if a count has changed. Raises ApiError; it is then tried again within seconds."""
        with self._lock:
            counts, ended = [one.count() for one in self.shares], self._closed.is_set()
            least, most = sum(one for one, _ in counts), sum(one for _, one in counts)
            if (least, most) == self._written and not ended:
                return
            told, at = (least, most) if self._counted else (0, 0), self._cluster.now().timestamp()
            record = Record(**self._words, run=self._run, at=at, least=told[0], most=told[1], ended=ended)
            self.record = record if most else None
            text = json.dumps({**asdict(record), "text": _told(self._namespace, [record])})  # for the janitor's log
            _store(self._cluster, self._namespace, self._key, text if most else None)
            self._written = (least, most)


def name_of(namespace: str) -> str:
    """The ConfigMap with the records of this profile's namespace."""
    return f"leftovers-{namespace}"


def notices(cluster: Cluster, namespace: str, own_run: str = "") -> list[str]:
    """A line for each kind of test data that other runs have left. Raises ApiError."""
    return describe(namespace, list(_left(cluster, namespace, own_run).values()))


def describe(namespace: str, records: Sequence[Record]) -> list[str]:
    """Return a line for each kind of test data among these records, which come oldest first."""
    kinds: dict[tuple[str, str, str, bool], list[Record]] = {}
    for record in records:
        kinds.setdefault((record.place, record.what, record.remedy, record.ended), []).append(record)
    return [_told(namespace, alike) for alike in kinds.values()]


def recorded_runs(cluster: Cluster, namespace: str) -> set[str]:
    """Return the runs that have announced test data for this namespace and not removed it. Raises ApiError."""
    return {record.run for record in _read(cluster, namespace).values()}


def forget(cluster: Cluster, namespace: str, which: Callable[[Record], bool], own_run: str = "") -> int:
    """Deletes these records, but none of a run at work; returns how many. Raises ApiError."""
    keys = list(_left(cluster, namespace, own_run, which))
    if keys:
        cluster.patch("configmaps", name_of(namespace), {"data": dict.fromkeys(keys)}, NAMESPACE)
    return len(keys)


def _left(
    cluster: Cluster, namespace: str, own_run: str, which: Callable[[Record], bool] = lambda _: True
) -> dict[str, Record]:
    runs = {one.run for one in _read(cluster, namespace).values() if which(one)} - {own_run}
    if not (over := runs - _at_work(cluster, runs)):
        return {}
    # Read again: a run may have cleaned up and ended meanwhile.
    return {key: one for key, one in _read(cluster, namespace).items() if one.run in over and which(one)}


def _at_work(cluster: Cluster, runs: set[str]) -> set[str]:
    """Waits for each one's next sign of life: a run that was killed just now would pass for alive by its last one."""
    alive: set[str] = set()
    before: dict[str, float] = {}
    while runs:
        entries = presence.entries(cluster)
        silent = {run: min((one.silent for one in entries if one.run == run), default=_DEAD_S) for run in runs}
        alive |= {run for run in runs if silent[run] < before.get(run, -_DEAD_S) - 1}  # the clock has whole seconds
        runs, before = {run for run in runs - alive if silent[run] < _DEAD_S}, silent
        SYSTEM_CLOCK.sleep(_LOOK_S if runs else 0.0)
    return alive


def _read(cluster: Cluster, namespace: str) -> dict[str, Record]:
    found = _records(find(cluster, "configmaps", name_of(namespace), NAMESPACE).get("data") or {})
    return {key: one for key, one in found.items() if not one.has_expired(cluster.now())}


def _records(data: dict[str, str]) -> dict[str, Record]:
    """The oldest first."""
    found = {}
    for key, text in data.items():
        with contextlib.suppress(ValueError, KeyError, TypeError):  # not written by holdfast
            told = json.loads(text)
            found[key] = Record(**{one.name: told[one.name] for one in fields(Record)})
    return dict(sorted(found.items(), key=lambda pair: pair[1].at))


def _store(cluster: Cluster, namespace: str, key: str, text: str | None) -> None:
    """Writes or deletes one record, and none of another scenario unless it has expired or there are too many."""
    name = name_of(namespace)
    try:
        body = cluster.patch("configmaps", name, {"data": {key: text}}, NAMESPACE)
    except NotFound:
        if text is None:
            return
        metadata = {"name": name, "labels": {**MANAGED, LABEL: "true"}}
        with contextlib.suppress(Conflict):  # another worker has just made it
            cluster.create("configmaps", {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}, NAMESPACE)
        body = cluster.patch("configmaps", name, {"data": {key: text}}, NAMESPACE)
    found = _records(body.get("data") or {})
    if surplus := [*list(found)[:-MOST], *(key for key, one in found.items() if one.has_expired(cluster.now()))]:
        cluster.patch("configmaps", name, {"data": dict.fromkeys(surplus)}, NAMESPACE)


def _told(namespace: str, records: Sequence[Record]) -> str:
    """Records of one kind, the oldest first."""
    last, prefixes = records[-1], list(dict.fromkeys(one.prefix for one in records))
    least, most = sum(one.least for one in records), sum(one.most for one in records)
    count = f"about {least} to {most} " if most > least else f"about {most} " if most else ""
    doubt = ""
    if last.ended and most > least:
        count = f"about {least} " if least else f"up to {most} "
        which = f"{most - least} more writes" if least else "these writes"
        doubt = f"Whether {which} are stored is unknown. "
    when = f"{datetime.fromtimestamp(last.at, UTC):%-d %B %Y, %H:%M} UTC"
    runs = len({one.run for one in records})
    killed = "" if last.ended else "killed "
    who = f"{runs} {killed}runs, the last {last.run}" if runs > 1 else f"the {killed}run {last.run}"
    why = "not removed by" if last.ended else "left by"
    return (
        f"Test data in {last.place} of the namespace {namespace}, {why} {who} ({when}): {count}{last.what}, "
        f"whose names begin with {', '.join(prefixes)}. {doubt}{last.remedy} "
        f"`holdfast status --forget {prefixes[0] if len(prefixes) == 1 else ALL}` ends this notice."
    )
