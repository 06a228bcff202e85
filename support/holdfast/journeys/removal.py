"""Deletes test records, but only those that are known to belong to the scenario.

A failover can roll back order 1042, and the database can then give that key to a real customer's order. So before
holdfast deletes by a server-assigned key, it checks that the record is still the one that it wrote.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from math import inf, nextafter
from typing import Any

from holdfast.base import interrupts
from holdfast.base.english import counted
from holdfast.base.errors import Broken, Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, eventually
from holdfast.journeys.customer import Session
from holdfast.journeys.data_loss_window import data_at_risk_until
from holdfast.journeys.keys import ReusableKeys, reads_back_by_id
from holdfast.journeys.records import Records, deletion_failure_headline, is_write_shorthand
from holdfast.observer.leftovers import LeftoverCounter


@dataclass(eq=False, slots=True)
class SentWrite:
    """One write that was sent, and what is known about its record. Times are on holdfast's clock."""

    write: Mapping[str, Any]  # its outcome and session, as the observer reports them
    started_at: float  # the earliest time at which it may have started
    last_visible_at: float = -inf  # when the read-back action last found it
    lost: bool = False  # whether a verdict has declared it lost
    may_be_hidden: bool = False  # whether it can be stored but invisible, like a job that has no result yet
    undone: bool = False  # whether a step of the scenario has deleted it
    ended_at: float = -inf  # when its attempt ended; -inf for a write that no other could overlap

    @property
    def stored_by(self) -> float:
        """The time by which it was stored. Any write that started before this time may have been stored first."""
        return max(self.started_at, self.ended_at)

    @property
    def session(self) -> Session:
        return self.write["session"]  # type: ignore[no-any-return]


@dataclass(slots=True)
class RecordRemoval:
    """Deletes the records of one action. If a fault may have lost a record, its {id} is verified first."""

    records: Records
    writes: Sequence[SentWrite]
    leftover_counter: LeftoverCounter
    skipped_lost_count: int = field(default=0, init=False)  # lost records that `run` has counted as leftovers
    _reusable_keys: dict[SentWrite, str] = field(default_factory=dict)  # only the keys that another record could get
    _may_be_paginated: bool = False  # whether the read-back action may show only one page of a list

    def run(self) -> list[str]:
        """Delete the records that are safe to delete, and return warnings about the others for the report.

        Raises Unknown if a record cannot be read or deleted.
        """
        keys = ReusableKeys(self.records)
        self._reusable_keys = {}
        for written in self.writes:
            if written.write["outcome"] != "fail" and (key := keys.key_for(written.session)):
                self._reusable_keys[written] = key
        missing, at_risk_until = self._assess_data_loss()

        unverified = []
        for written in self._reusable_keys:
            if written.started_at <= at_risk_until and (
                written in missing or written.lost or not self._can_verify_ownership
            ):
                unverified.append(written)
        gone = {written for written in self._reusable_keys if written.lost or (written in missing and written.undone)}
        skipped = {*unverified, *gone}
        deletable = [written for written in self.writes if written not in skipped]
        deleted_identities = {self._record_identity(written) for written in deletable if written in self._reusable_keys}
        remaining = [
            written
            for written in unverified
            if written not in gone and self._record_identity(written) not in deleted_identities
        ]
        # A record that the website no longer shows may still be stored, like the row of an upload whose file is gone.
        self.skipped_lost_count = sum(
            written.lost and self._record_identity(written) not in deleted_identities for written in gone
        )

        without_key = self.records.remove(
            [written.write for written in deletable], self.leftover_counter, len(remaining) + self.skipped_lost_count
        )
        if self.records.reference_session and self.records.reads_from_list and self._can_verify_ownership:
            remaining = self._remove_page_by_page(remaining, without_key + self.skipped_lost_count)

        absent: set[SentWrite] = set()
        if self.records.reference_session and not self._may_be_paginated:
            absent = missing.intersection(remaining)
        lost_count = sum(written.lost for written in gone)
        return list(
            self._caveats(len(absent) + lost_count, [written for written in remaining if written not in absent])
        )

    def _assess_data_loss(self) -> tuple[set[SentWrite], float]:
        """Return the writes whose records are missing, and the time up to which any write may have been lost."""
        at_risk_until = -inf
        if self._reusable_keys:
            at_risk_until = max(data_at_risk_until(self.records.customer.system), self._last_known_loss())
        missing = self._find_missing(list(self._reusable_keys), at_risk_until)
        loss_times = [
            written.stored_by
            for written in missing
            if not (self._may_be_paginated or written.may_be_hidden or written.undone)
        ]
        if loss_times:
            at_risk_until = max(at_risk_until, *loss_times)
            missing |= self._find_missing(
                [written for written in self._reusable_keys if written not in missing], at_risk_until
            )
        return missing, at_risk_until

    @property
    def _can_verify_ownership(self) -> bool:
        """Whether the read-back action can distinguish holdfast's record from another record with the same key."""
        records = self.records
        if not records.reference_session:
            return bool(records.write.read)
        return records.count_when_stored > records.count_when_absent or reads_back_by_id(records)

    def _record_identity(self, written: SentWrite) -> str:
        """Return a string that is equal for two writes if they have the same key and the same session cookies."""
        return repr([self._reusable_keys[written], written.session.get("cookies")])

    def _last_known_loss(self) -> float:
        """Return the latest time of proven data loss, or -inf. The proof is a verdict, or a key assigned twice."""
        identities: set[str] = set()
        last_loss = -inf
        for written in sorted(self._reusable_keys, key=lambda written: written.started_at):
            identity = self._record_identity(written)
            if written.lost:
                last_loss = max(last_loss, written.stored_by)
            elif identity in identities:
                last_loss = max(last_loss, nextafter(written.started_at, -inf))
            identities.add(identity)
        return last_loss

    def _find_missing(self, writes: Sequence[SentWrite], at_risk_until: float) -> set[SentWrite]:
        """Return the writes whose records do not become visible on the website in time.

        A fault may have lost the writes up to `at_risk_until`. Later ones are read only if their absence would prove a
        loss.
        """
        records = self.records
        if not records.write.read:
            return set()
        absence_proves_loss = bool(records.reference_session) or (
            reads_back_by_id(records) and not records.reads_from_list
        )
        stale_until = min(at_risk_until, SYSTEM_CLOCK.now())
        unverified = [write for write in writes if not write.lost and write.last_visible_at <= stale_until]
        missing = []
        for write in unverified:
            if write.started_at <= at_risk_until or (absence_proves_loss and not write.may_be_hidden):
                missing.append(write)

        def count_missing(_: Deadline) -> int:
            nonlocal missing
            still_missing = self._find_invisible(missing)
            for write in set(missing).difference(still_missing):
                write.last_visible_at = inf
            missing = still_missing
            return sum(not write.undone for write in missing)

        none_missing: ComplaintMatcher[int] = without_complaints(
            "all records", lambda count: [f"{count} missing"] if count else []
        )
        try:
            if missing and records.reference_session and records.reads_from_list:
                by_age = sorted(self._reusable_keys, key=lambda write: write.started_at)
                if self._find_invisible([by_age[0], by_age[-1]]):
                    self._may_be_paginated = True
                if self._may_be_paginated:
                    missing = [write for write in missing if write.started_at <= at_risk_until]
            any_missing = bool(missing) and count_missing(Deadline(0)) > 0
            if any_missing and absence_proves_loss and not (self._may_be_paginated or interrupts.is_stopping()):
                with contextlib.suppress(Broken):
                    eventually(count_missing, none_missing, records.visibility_timeout_s, "Records are missing")
        except Unknown as error:
            # Without a trial, there is no evidence that the read-back action works at all.
            if not records.reference_session and all(write.started_at > at_risk_until for write in unverified):
                return set()
            headline = deletion_failure_headline(
                (written.write for written in self.writes), records.customer.shared.prefix
            )
            reason = error.explanation.prefixed("Their keys may now belong to other records, and ")
            raise Unknown(reason.with_headline(headline)) from error
        return set(missing)

    def _find_invisible(self, writes: Sequence[SentWrite]) -> list[SentWrite]:
        """Read the records back, and return the writes whose records the website does not show right now."""
        if not self.records.reference_session:
            return [written for written in writes if not self.records.is_visible_with_id(written.session)]
        results = self.records.count_copies([written.session for written in writes])
        return [written for written, (count, _) in zip(writes, results, strict=True) if not count]

    def _remove_page_by_page(self, remaining: list[SentWrite], other_leftovers: int) -> list[SentWrite]:
        """Delete the records that a paginated list shows, until it shows no more. Return those that never appeared.

        Each round makes room on the page, most likely for the oldest or newest of the rest, so those are checked first.
        """
        remaining = sorted(remaining, key=lambda written: written.started_at)
        window = len(remaining)
        while remaining:
            check_all = len(remaining) <= 2 * window
            candidates = remaining if check_all else [*remaining[:window], *remaining[-window:]]
            visible = set(candidates).difference(self._find_invisible(candidates))
            if visible:
                self._may_be_paginated = True
            elif check_all:
                break
            remaining = [written for written in remaining if written not in visible]
            deletable = [written.write for written in candidates if written in visible]
            self.records.remove(deletable, self.leftover_counter, other_leftovers + len(remaining))
            window = 2 * len(visible) if visible else len(remaining)
        return remaining

    def _caveats(self, missing_count: int, unverified: Sequence[SentWrite]) -> Iterator[str]:
        """Yield the report's warnings about records that were skipped because they are missing or unverified."""
        if missing_count:
            yield (
                f"Clean-up skipped {counted(missing_count, 'record')} that the website no longer shows, because their "
                "keys may now belong to other records. They may still be stored."
            )
        if unverified:
            first_key, last_key = self._reusable_keys[unverified[0]], self._reusable_keys[unverified[-1]]
            key_range = first_key if first_key == last_key else f"{first_key} to {last_key}"
            verb = "was" if len(unverified) == 1 else "were"
            yield (
                f'{counted(len(unverified), "record")} of "{self.records.write.phrase}" {verb} not deleted. A fault '
                f"may lose a record, and a database can reuse its key, so the keys ({key_range}) may now belong to "
                f"other users' records. {self._remedy()}"
            )

    def _remedy(self) -> str:
        """Return advice on changing the profile so that holdfast can recognise its own records."""
        write = self.records.write
        if is_write_shorthand(self.records.customer, write):
            return "Put {id} into `write.body`, and set `write.read` to a path whose response contains it."
        if not write.read:
            return "Send {id} in that action, and give it a `confirmed_by` that searches for {id}."
        return f'Send {{id}} in that action, and let "{write.read[-1]["sentence"]}" search for {{id}}.'
