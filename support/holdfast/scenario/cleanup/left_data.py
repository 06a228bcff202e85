"""Keeps a record of a scenario's test data, from before it is written until it has been removed.

If the clean-up fails or the run is killed, the record remains, so that holdfast can report what was left behind.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection
from dataclasses import dataclass, field, replace

from holdfast.facts.caveats import attach_caveat
from holdfast.facts.left_records import attach_left_record
from holdfast.facts.redaction import redact
from holdfast.kube import ApiError, NotFound
from holdfast.observer.leftovers import Leftover, LeftoverBook, LeftoverCounter, LeftoverRecord, LeftoverTracker
from holdfast.scenario.suite import ScenarioScope


class RecordsRemain:
    """Marks a scenario whose clean-up has left test data, or may have."""


@dataclass(slots=True)
class ScenarioLeftovers:
    """The records of one scenario's test data."""

    world: ScenarioScope
    _trackers: dict[Leftover, LeftoverTracker] = field(default_factory=dict)
    ended_runs: Collection[str] = ()  # the runs of this profile that `holdfast uninstall` has found in the cluster
    kept_reasons: dict[str, str] = field(default_factory=dict)  # test data that was deliberately not removed -> why

    @property
    def _book(self) -> LeftoverBook:
        return self.world.suite.platform.leftovers(self.world.suite.profile)

    @property
    def _store_labels(self) -> list[str]:
        """The labels that identify the store under test in records of leftover test data. Empty without such a store.

        One has the store's name in the profile, and the other a generic word such as "database".
        """
        name = self.world.subject
        store = self.world.suite.profile.stores.get(name) if name else None
        if not store:
            return []
        return [f'the store "{name}"', f'the store "{store.noun}"']

    def track(self, leftover: Leftover, *, counted: bool = True) -> LeftoverCounter:
        """Record that a test data item is about to be written, so that it is known if the run dies.

        Call this before the write, and before registering the item's removal. Return the counter of remaining items.
        """
        suite = self.world.suite
        store_labels = self._store_labels
        if leftover.place in store_labels:
            leftover = replace(leftover, place=store_labels[0])
        if leftover not in self._trackers:
            redacted = leftover.reworded(redact)
            tracker = LeftoverTracker(self._book, suite.run, redacted, counted=counted)
            self._trackers[leftover] = tracker
            self.world.clean_ups.add(f"record which {redacted.what} remain", lambda: self._close(tracker, leftover))
        counter = LeftoverCounter(lambda: (1, 1))
        self._trackers[leftover].shares.append(counter)
        self.record()
        return counter

    def _close(self, tracker: LeftoverTracker, leftover: Leftover) -> None:
        """Record how much test data remains, and list it in this run's results unless it expires by itself."""
        _write_or_warn(tracker.close, leftover)
        if tracker.record and not leftover.expires_s:
            attach_left_record(self._book.namespace, tracker.record)
            self.world.things.put(RecordsRemain())

    def recorded_runs(self) -> set[str]:
        """Return the names of the holdfast runs that are on record for the profile's namespace. May raise ApiError."""
        return {*self.ended_runs, *self._book.recorded_runs()}

    def other_live_runs(self) -> set[str]:
        """Return the ids of the other runs of holdfast that are active, and may write to this system."""
        suite = self.world.suite
        return suite.platform.live_runs(suite.profile, suite.run) - {suite.run}

    def record_kept(self, what: str, why: str) -> None:
        """Record test data that was deliberately left in place, for `holdfast uninstall` to list with the reason."""
        self.kept_reasons[what] = why

    def record(self) -> None:
        """Save the current counts of test data now, without waiting for the next periodic update."""
        for leftover, tracker in self._trackers.items():
            _write_or_warn(tracker.write, leftover)

    def register_removal(self, name: str, remove: Callable[[], None], leftover: Leftover) -> None:
        """Register `remove` as the clean-up of some test data, and track the data until it has been removed."""
        counter = self.track(leftover, counted=False)

        def clean_up() -> None:
            remove()
            counter.set_remaining(0)

        self.world.register(name, clean_up, keepable=True)

    def forget_removed(self, what: str, older_s: float, runs: Collection[str] = (), *, prefix: str = "") -> None:
        """Drop the records of leftover test data of the kind `what`, after that data has been removed.

        This covers data that is older than `older_s` seconds or was written by one of `runs`, if its name starts with
        `prefix`. If a store is under test, other stores' records stay.
        """
        suite = self.world.suite
        store_labels = self._store_labels
        cutoff = self._book.now().timestamp() - older_s

        def was_removed(record: LeftoverRecord) -> bool:
            if record.what != what or not record.prefix.startswith(prefix):
                return False
            if store_labels and record.place not in store_labels:
                return False
            return record.at < cutoff or record.run in runs

        with contextlib.suppress(ApiError, OSError):  # the record then stays, and its notice says how to delete it
            self._book.forget(was_removed, suite.run)


def _write_or_warn(write: Callable[[], None], leftover: Leftover) -> None:
    """Save a record of test data. If that fails, add a note to the report."""
    try:
        write()
    except NotFound:  # holdfast's namespace does not exist yet; the record is written once it does
        pass
    except (ApiError, OSError) as error:
        attach_caveat(f"holdfast could not record that it has test data with the prefix {leftover.prefix}: {error}")
