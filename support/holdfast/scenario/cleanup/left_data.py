"""What a scenario notes of its test data, so that it is named if it stays."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection
from dataclasses import dataclass, field, replace

from holdfast.kube import ApiError, NotFound
from holdfast.observer import leftovers
from holdfast.observer.leftovers import Leftover, Note, Record, Share
from holdfast.report.caveats import attach_caveat
from holdfast.report.left_records import attach_left_record
from holdfast.report.redaction import redact
from holdfast.scenario.suite import ScenarioScope


@dataclass(slots=True)
class LeftData:
    """The notes of one scenario."""

    world: ScenarioScope
    _notes: dict[Leftover, Note] = field(default_factory=dict)
    ended_runs: Collection[str] = ()  # the runs of this profile that `holdfast uninstall` has found in the cluster
    spared: dict[str, str] = field(default_factory=dict)  # what a sweep has left in place, and why

    @property
    def has_janitor(self) -> bool:
        """Whether the janitor would end this run's traffic if the run were killed now."""
        return self.world.suite.faults.made is not None

    @property
    def _places(self) -> list[str]:
        """The store that is its subject: by its name in the profile, and by its noun, as its scenarios call it."""
        store = self.world.suite.profile.stores.get(self.world.subject) if self.world.subject else None
        return [f'the store "{name}"' for name in (self.world.subject, store.noun)] if store else []

    def expect(self, leftover: Leftover, *, counted: bool = True) -> Share:
        """Records one more in the cluster. Call it before the write, and before its removal is registered."""
        suite, share = self.world.suite, Share(lambda: (1, 1))
        if leftover.place in (places := self._places):
            leftover = replace(leftover, place=places[0])
        if leftover not in self._notes:
            told = leftover.reworded(redact)
            note = Note(suite.cluster, suite.profile.cluster.namespace, suite.run, told, counted=counted)
            self._notes[leftover] = note
            self.world.clean_ups.add(f"note which {told.what} stay", lambda: self._close(note, leftover))
        self._notes[leftover].shares.append(share)
        self.record()
        return share

    def _close(self, note: Note, leftover: Leftover) -> None:
        """Write the final count, and report what stays in this run's own results, unless it expires by itself."""
        _try(note.close, leftover)
        if note.record and not leftover.expires_s:
            attach_left_record(self.world.suite.profile.cluster.namespace, note.record)

    def recorded_runs(self) -> set[str]:
        """Return the runs of which this cluster has a record for the profile's namespace. Raises ApiError."""
        suite = self.world.suite
        return {*self.ended_runs, *leftovers.recorded_runs(suite.cluster.unrecorded(), suite.profile.cluster.namespace)}

    def spare(self, what: str, why: str) -> None:
        """Have `holdfast uninstall` print "stays: <what>, because <why>"."""
        self.spared[what] = why

    def record(self) -> None:
        """Writes the counts that have changed now, not within the next seconds."""
        for leftover, note in self._notes.items():
            _try(note.write, leftover)

    def removed_by(self, name: str, remove: Callable[[], None], leftover: Leftover) -> None:
        """Registers the clean-up of data that is not counted, and records that data until it has succeeded."""
        share = self.expect(leftover, counted=False)

        def clean_up() -> None:
            remove()
            share.stays(0)

        self.world.register(name, clean_up, keepable=True)

    def swept(self, what: str, older_s: float, runs: Collection[str] = (), *, prefix: str = "") -> None:
        """Ends the notices of data that has just been removed: of that age, or of these runs.

        Only those whose names begin with `prefix`; and where the subject is a store, none of another store.
        """
        suite, places = self.world.suite, self._places

        def is_gone(one: Record) -> bool:
            here = one.what == what and one.prefix.startswith(prefix) and (not places or one.place in places)
            return here and (one.at < before or one.run in runs)

        cluster = suite.cluster.unrecorded()
        before = cluster.now().timestamp() - older_s
        with contextlib.suppress(ApiError):  # the notice stays, and says how to end it
            leftovers.forget(cluster, suite.profile.cluster.namespace, is_gone, suite.run)


def _try(write: Callable[[], None], leftover: Leftover) -> None:
    try:
        write()
    except NotFound:  # holdfast has no namespace here yet; the note is written as soon as it has
        pass
    except ApiError as error:
        attach_caveat(f"The cluster's record of test data with the prefix {leftover.prefix} was not written: {error}")
