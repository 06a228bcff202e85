"""Reads the team's existing data before and after a change, and judges the difference.

holdfast's journeys write to the application's own tables. So the first reading precedes all traffic, and the second
follows the removal of its records.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass

from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.terminal import activity
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.checks.existing_data.sources import Fingerprint, read_fingerprint
from holdfast.facts.existing_data import ComparedData, attach_compared_data
from holdfast.profiles.existing_data import ExistingData
from holdfast.scenario.platform.row_queries import RowsGone, RowsUnavailable, RowsUnreadable
from holdfast.scenario.world import World

DISCARD_SNAPSHOT = "discard the hashes of the existing data"  # the name of the clean-up
_UNAVAILABLE_S = 10.0  # how long to retry after the change, when a pooler or a proxy may still be reconnecting
_RETRY_INTERVAL_S = 1.0
_RESTORE = "Restore the data before you run it again, or the damaged data becomes the baseline."
_IF_INTENDED = (
    "If customers, holdfast's journey or the change itself are meant to alter these rows, select only the rows and "
    "columns that must stay. `compare: nothing_missing` allows new rows."
)


@dataclass(frozen=True, slots=True)
class DataSnapshot:
    """The entries of `existing_data`, and their fingerprints before the change, by name."""

    entries: Mapping[str, ExistingData]
    fingerprints: Mapping[str, Fingerprint]


def take_snapshot(world: World) -> None:
    """Read every entry, for `assert_unchanged`. Raise Unknown if one cannot be read."""
    entries = world.suite.profile.existing_data
    fingerprints: dict[str, Fingerprint] = {}

    def discard() -> None:
        for fingerprint in fingerprints.values():
            fingerprint.close()

    world.register(DISCARD_SNAPSHOT, discard)
    for name, entry in entries.items():
        try:
            with activity(f'reading the existing data "{name}"'):
                fingerprints[name] = read_fingerprint(world, entry)
            if entry.rows and not fingerprints[name].rows:  # unlike a query, a misspelt JSONPath gives no error
                raise RowsUnreadable("`rows` selects nothing in the response", "Correct that JSONPath.")
            if not fingerprints[name].rows:  # with an empty baseline, the check could not fail
                raise RowsUnreadable("it has no rows to lose", "Restore the data, or correct or remove this entry.")
            if entry.compare == "count" and fingerprints[name].rows == 1:  # as of a sum, even over an empty table
                remedy = "Select the rows themselves, or leave out `compare`."
                raise RowsUnreadable("it has a single row, so its count would hardly ever change", remedy)
        except RowsUnreadable as error:
            headline = f'holdfast could not read the existing data "{name}", so nothing was changed.'
            raise Unknown(Explanation(headline, observations=[error.reason], remedies=error.remedy)) from None
    world.things.put(DataSnapshot(entries, fingerprints))


def assert_unchanged(world: World, *, own_records_remain: bool, causes: Sequence[str] = ()) -> None:
    """Read every entry again. Raise Broken if one has changed, and otherwise Unknown if one cannot be judged."""
    results = _compare_with_snapshot(world, own_records_remain=own_records_remain)
    attach_compared_data(results)
    broken = [result for result in results if result.verdict == "broken"]
    inconclusive = [result for result in results if result.verdict == "inconclusive"]
    if not (failures := broken + inconclusive):
        return
    first, *others = failures
    state = "has changed" if broken else "could not be checked"
    remedies = [_RESTORE] if broken else []
    remedies += dict.fromkeys(failure.remedy for failure in failures if failure.remedy)
    explanation = Explanation(
        f'The existing data "{first.name}" {state}: {first.outcome}.',
        causes=causes if broken else (),
        observations=[str(other) for other in others],
        remedies=remedies,
    )
    raise Broken(explanation) if broken else Unknown(explanation)


def _compare_with_snapshot(world: World, *, own_records_remain: bool) -> list[ComparedData]:
    snapshot = world.things.get(DataSnapshot)
    results = []
    for name, entry in snapshot.entries.items():
        before = snapshot.fingerprints[name]
        try:
            with activity(f'comparing the existing data "{name}"'), closing(_read_patiently(world, entry)) as after:
                results.append(_judge(name, before, after, own_records_remain=own_records_remain))
        except RowsGone as error:
            remedy = "If the change is meant to drop or rename that, select only what must stay."
            results.append(ComparedData(name, "broken", f"it is gone ({error.reason})", remedy))
        except RowsUnreadable as error:
            results.append(ComparedData(name, "inconclusive", error.reason, error.remedy))
    return results


def _read_patiently(world: World, entry: ExistingData) -> Fingerprint:
    deadline = Deadline(_UNAVAILABLE_S)
    while True:
        try:
            return read_fingerprint(world, entry)
        except RowsUnavailable:
            if deadline.over:
                raise
        SYSTEM_CLOCK.sleep(_RETRY_INTERVAL_S)


def _judge(name: str, before: Fingerprint, after: Fingerprint, *, own_records_remain: bool) -> ComparedData:
    rows = f"{before.rows:,} row{'' if before.rows == 1 else 's'}"
    if before.hashes and after.hashes:
        if missing := before.hashes.count_missing_in(after.hashes):
            outcome = f"{missing:,} of {rows} {'is' if missing == 1 else 'are'} missing or altered"
            return ComparedData(name, "broken", outcome, "If they may change, select only those that must stay.")
        return ComparedData(name, "kept", f"none of {rows} is missing")
    outcome = f"{rows} before, {after.rows:,} after"
    is_count = not before.checksum
    if own_records_remain and (after.rows > before.rows or (is_count and after.rows == before.rows)):
        outcome += ", which may include test records that holdfast has left"
        return ComparedData(name, "inconclusive", outcome, "Use `compare: nothing_missing`, which allows new rows.")
    if after.rows != before.rows:
        return ComparedData(name, "broken", outcome, _IF_INTENDED)
    if after.checksum != before.checksum:
        return ComparedData(name, "broken", f"still {rows}, but with different content", _IF_INTENDED)
    return ComparedData(name, "kept", f"still {rows}")
