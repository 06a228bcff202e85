"""Losses that a reading action does not show, and absences that are no loss."""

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
from holdfast.verdicts.ledger import name_of

_ALIKE = 3  # sound writes for each key, on average, at which a key names no single one


@dataclass(frozen=True, slots=True)
class Confirmed:
    """One confirmed write."""

    records: Records
    attempt: Attempt
    session: Session

    @property
    def name(self) -> str:
        """As a verdict calls it."""
        return name_of(self.attempt.probe, self.attempt.seq)


def overwritten(writes: Sequence[Confirmed], fault: float) -> Iterator[Attempt]:
    """Those whose key the website has given again, as a sequence does that has gone back: the later one is shown.

    Raises Unknown when writes had the same key before the fault, too.
    """
    keyed = sorted((one for one in writes if one.records.key_of(one.session)), key=lambda one: one.attempt.end)
    blind = {one.attempt.probe for one in keyed} - set(_with_own_keys(keyed, fault))
    last = {one.records.key_of(one.session): one.attempt for one in keyed if one.attempt.probe not in blind}
    for one in (one for one in keyed if one.attempt.probe not in blind):
        if last[one.records.key_of(one.session)].planned != one.attempt.planned:  # not by another write of its attempt
            yield one.attempt


def _with_own_keys(writes: Sequence[Confirmed], fault: float) -> Iterator[str]:
    """The ledger's clients whose keys count for the whole website, and not for one session each."""
    for client, records in {one.attempt.probe: one.records for one in writes}.items():
        sound = [one.session for one in writes if one.attempt.probe == client and one.attempt.end <= fault]
        sound.append(records.trial)
        keys = {records.key_of(one) for one in sound}
        if len(sound) < 2 or (len(keys) > 1 and _ALIKE * len(keys) > len(sound)):
            yield client
        elif not records.needs_own_session(sound):
            raise _unproved(records, "asks for the same thing after different writes, so it would show a lost one, too")


def doubt_about_list(
    records: Records, sessions: Sequence[Session], write_one: Callable[[], Session | None]
) -> Unknown | None:
    """For a list that lacks confirmed records; None if it has the oldest, and takes one more without dropping any."""
    partial = _unproved(records, "does not show all confirmed records, but may be only one page of a list")
    before = _shown(records, [records.trial, *sessions])
    if (
        before[0]
        and "cookies" in sessions[-1]
        and not _shown(records, [{**sessions[-1], "values": records.trial["values"]}])[0]
    ):
        return None  # each session has a list of its own, such as a cart
    if not before[0] or (newest := write_one()) is None:
        return partial
    there: ComplaintMatcher[bool] = without_complaints("one more record", lambda seen: [] if seen else ["not shown"])
    try:
        eventually(lambda _: _shown(records, [newest])[0], there, records.shown_s, "The list has no room")
    except Broken:
        return partial
    after = _shown(records, [records.trial, *sessions])
    return partial if any(was and not now for was, now in zip(before, after, strict=True)) else None


def _shown(records: Records, sessions: Sequence[Session]) -> list[bool]:
    return [bool(times) for times, _ in records.found(sessions)]


def _unproved(records: Records, reason: str) -> Unknown:
    reading = records.write.read[-1]["sentence"]
    headline = f'It is not known whether everything is there: "{reading}" {reason}.'
    remedy = f'Send {{id}} in "{records.write.sentence}", and let "{reading}" ask for it, as in /orders?q={{id}}.'
    return Unknown(Explanation(headline, remedies=[remedy]))
