"""Detects misleading read-backs: a lost record whose key was reused, and a stored record that pagination hides."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass

from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import eventually
from holdfast.journeys.customer import Session
from holdfast.journeys.records import Records
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.ledger import format_write_id

_SHARED_KEY_RATIO = 3  # at this average number of writes per key before the fault, keys do not identify records


@dataclass(frozen=True, slots=True)
class ConfirmedJourneyWrite:
    """One confirmed write."""

    records: Records
    attempt: Attempt
    session: Session

    @property
    def name(self) -> str:
        """The name of this write in the ledger and in verdicts."""
        return format_write_id(self.attempt.probe, self.attempt.seq)


def find_overwritten_writes(writes: Sequence[ConfirmedJourneyWrite], fault_at: float) -> Iterator[Attempt]:
    """Yield the lost writes whose key the website has reassigned, for example after a sequence was rolled back.

    Reading such a key returns the later record, which hides the loss.
    Raises Unknown if different writes had the same key even before the fault.
    """
    keyed = [write for write in writes if write.records.key_of(write.session)]
    keyed.sort(key=lambda write: write.attempt.end)
    probes = set(_probes_with_unique_keys(keyed, fault_at))
    comparable = [write for write in keyed if write.attempt.probe in probes]
    latest_by_key = {write.records.key_of(write.session): write.attempt for write in comparable}
    for write in comparable:
        latest = latest_by_key[write.records.key_of(write.session)]
        if latest.planned != write.attempt.planned:  # two writes of the same attempt may share a key
            yield write.attempt


def _probes_with_unique_keys(writes: Sequence[ConfirmedJourneyWrite], fault_at: float) -> Iterator[str]:
    """Yield the names of the probes whose record keys are unique across the website, not only within a session.

    Raises Unknown if keys repeat even within one session.
    """
    records_by_probe = {write.attempt.probe: write.records for write in writes}
    for probe, records in records_by_probe.items():
        sessions = [write.session for write in writes if write.attempt.probe == probe and write.attempt.end <= fault_at]
        sessions.append(records.reference_session)
        keys = {records.key_of(session) for session in sessions}
        if len(sessions) < 2 or (len(keys) > 1 and _SHARED_KEY_RATIO * len(keys) > len(sessions)):
            yield probe
        elif not records.needs_separate_sessions(sessions):
            raise _inconclusive_read_error(
                records, "sends the same request for different records, so it cannot detect a lost one"
            )


def check_for_pagination(
    records: Records, sessions: Sequence[Session], write_record: Callable[[], Session | None]
) -> Unknown | None:
    """Check whether pagination could explain why a list lacks confirmed records, and if so return the error to raise.

    Return None if the records are really lost: the list still shows the oldest record, and shows a newly written one
    without dropping another.
    """
    may_be_paginated = _inconclusive_read_error(
        records, "does not show all confirmed records, but may be only one page of a list"
    )
    visible_before = _check_visibility(records, [records.reference_session, *sessions])
    if not visible_before[0]:
        return may_be_paginated
    if "cookies" in sessions[-1]:
        oldest_in_other_session = {**sessions[-1], "values": records.reference_session["values"]}
        if not _check_visibility(records, [oldest_in_other_session])[0]:
            return None  # each session has a separate list, such as a cart
    newest = write_record()
    if newest is None:
        return may_be_paginated
    is_visible: ComplaintMatcher[bool] = without_complaints(
        "one more record", lambda visible: [] if visible else ["not shown"]
    )
    try:
        eventually(
            lambda _: _check_visibility(records, [newest])[0],
            is_visible,
            records.visibility_timeout_s,
            "The list does not show a newly written record",
        )
    except Broken:
        return may_be_paginated
    visible_after = _check_visibility(records, [records.reference_session, *sessions])
    if any(before and not after for before, after in zip(visible_before, visible_after, strict=True)):
        return may_be_paginated
    return None


def _check_visibility(records: Records, sessions: Sequence[Session]) -> list[bool]:
    """Return, for each session, whether the website shows the record that was written in it."""
    return [bool(count) for count, _ in records.count_copies(sessions)]


def _inconclusive_read_error(records: Records, reason: str) -> Unknown:
    """Return the error for a read-back action that cannot prove whether data was lost."""
    read_action = records.write.read[-1]["sentence"]
    headline = f'holdfast cannot verify that no data was lost: "{read_action}" {reason}.'
    remedy = f'Send {{id}} in "{records.write.phrase}", and make "{read_action}" search for it, as in /orders?q={{id}}.'
    return Unknown(Explanation(headline, remedies=[remedy]))
