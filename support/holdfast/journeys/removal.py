"""Removes only records that are known to be the scenario's own: the key of a lost one may be given to another."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from math import inf, nextafter
from typing import Any

from holdfast.base import interrupts
from holdfast.base.errors import Broken, Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, eventually
from holdfast.journeys.customer import Session
from holdfast.journeys.exposure import exposed_until
from holdfast.journeys.keys import Keys, asks_by_id
from holdfast.journeys.records import Records, is_short_form, not_deleted
from holdfast.observer.leftovers import Share


@dataclass(eq=False, slots=True)
class Written:
    """One write that was sent. Times are on the suite's clock."""

    write: Mapping[str, Any]  # as the agent has noted it
    at: float  # when it began, at the earliest
    shown: float = -inf  # when the reading action last found it
    lost: bool = False  # whether a verdict has called it so
    may_be_hidden: bool = False  # whether it can be stored and not be shown, as a job without a result
    undone: bool = False  # whether a step of the scenario has removed it

    @property
    def session(self) -> Session:
        return self.write["session"]  # type: ignore[no-any-return]


@dataclass(slots=True)
class Removal:
    """Of the records of one write. One that a fault may have lost is removed only if it is shown with its {id}."""

    records: Records
    writes: Sequence[Written]
    share: Share
    _keys: dict[Written, str] = field(default_factory=dict)  # of those whose key another record may get
    _paged: bool = False  # whether the reading action may show only one page of a list

    def run(self) -> list[str]:
        """Returns a caveat for what it leaves. Raises Unknown when a record cannot be read or removed."""
        keys = Keys(self.records)
        sent = (one for one in self.writes if one.write["outcome"] != "fail")
        self._keys = {one: key for one in sent if (key := keys.of(one.session))}
        until = max(exposed_until(self.records.customer.system), self._went_back()) if self._keys else -inf
        missing = self._missing(list(self._keys), until)
        if losses := [one.at for one in missing if not (self._paged or one.may_be_hidden or one.undone)]:
            until = max(until, *losses)
            missing |= self._missing([one for one in self._keys if one not in missing], until)
        doubted = [one for one in self._keys if one.at <= until and (one in missing or one.lost or not self._tells)]
        gone = {one for one in self._keys if one.lost or (one in missing and one.undone)}
        spared = {*doubted, *gone}
        own = [one for one in self.writes if one not in spared]
        removed = {self._name(one) for one in own if one in self._keys}
        left = [one for one in doubted if one not in gone and self._name(one) not in removed]
        unnamed = self.records.remove([one.write for one in own], self.share, len(left))
        if self.records.trial and self.records.is_list and self._tells:
            left = self._page_by_page(left, unnamed)
        absent = {one for one in left if one in missing and self.records.trial and not self._paged}
        lost = sum(one.lost for one in gone)
        return [*self._caveats(len(absent) + lost, [one for one in left if one not in absent])]

    @property
    def _tells(self) -> bool:
        """Whether a record that the reading action finds is the one that was written."""
        records = self.records
        return records.once > records.never or asks_by_id(records) if records.trial else bool(records.write.read)

    def _name(self, one: Written) -> str:
        return repr([self._keys[one], one.session.get("cookies")])

    def _went_back(self) -> float:
        """Until when writes are known to have been lost, by a verdict or by a key that was given twice."""
        seen, until = set[str](), -inf
        for one in sorted(self._keys, key=lambda one: one.at):
            until = one.at if one.lost else max(until, nextafter(one.at, -inf)) if self._name(one) in seen else until
            seen.add(self._name(one))
        return until

    def _missing(self, writes: Sequence[Written], until: float) -> set[Written]:
        """Return the writes that the website does not show in time. A fault may have lost those up to `until`.

        A record is read only if the answer would matter.
        """
        records = self.records
        if not records.write.read:
            return set()
        absence_proves_loss = bool(records.trial) or (asks_by_id(records) and not records.is_list)
        stale_until = min(until, SYSTEM_CLOCK.now())
        unverified = [write for write in writes if not write.lost and write.shown <= stale_until]
        missing = []
        for write in unverified:
            if write.at <= until or (absence_proves_loss and not write.may_be_hidden):
                missing.append(write)

        def count_missing(_: Deadline) -> int:
            nonlocal missing
            still_missing = self._unshown(missing)
            for write in set(missing).difference(still_missing):
                write.shown = inf
            missing = still_missing
            return sum(not write.undone for write in missing)

        none_missing: ComplaintMatcher[int] = without_complaints(
            "all records", lambda count: [f"{count} missing"] if count else []
        )
        try:
            if missing and records.trial and records.is_list:
                by_age = sorted(self._keys, key=lambda write: write.at)
                if self._unshown([by_age[0], by_age[-1]]):
                    self._paged = True
                if self._paged:
                    missing = [write for write in missing if write.at <= until]
            any_missing = bool(missing) and count_missing(Deadline(0)) > 0
            if any_missing and absence_proves_loss and not (self._paged or interrupts.is_stopping()):
                with contextlib.suppress(Broken):
                    eventually(count_missing, none_missing, records.shown_s, "Records are missing")
        except Unknown as error:
            # Without a trial, the reading action has never been seen to work.
            if not records.trial and all(write.at > until for write in unverified):
                return set()
            headline = not_deleted((written.write for written in self.writes), records.customer.shared.prefix)
            reason = error.explanation.prefixed("Their keys may name other records by now, and ")
            raise Unknown(reason.under(headline)) from error
        return set(missing)

    def _unshown(self, some: Sequence[Written]) -> list[Written]:
        if not self.records.trial:
            return [one for one in some if not self.records.is_own(one.session)]
        found = self.records.found([one.session for one in some])
        return [one for one, (times, _) in zip(some, found, strict=True) if not times]

    def _page_by_page(self, left: list[Written], others: int) -> list[Written]:
        """Removing what a page shows makes room on it, most likely for the oldest or the newest of the rest."""
        left, page = sorted(left, key=lambda one: one.at), len(left)
        while left:
            asked = left if len(left) <= 2 * page else [*left[:page], *left[-page:]]
            shown = set(asked).difference(self._unshown(asked))
            if not shown and asked is left:
                break
            left = [one for one in left if one not in shown]
            self._paged |= bool(shown)
            self.records.remove([one.write for one in asked if one in shown], self.share, others + len(left))
            page = 2 * len(shown) or len(left)
        return left

    def _caveats(self, missing: int, unknown: Sequence[Written]) -> Iterator[str]:
        if missing:
            yield f"{missing} missing records were not deleted: other records may have their keys by now."
        if unknown:
            keys = " to ".join(dict.fromkeys(self._keys[one] for one in (unknown[0], unknown[-1])))
            yield (
                f'{len(unknown)} records of "{self.records.write.sentence}" were not deleted: if one was lost, '
                f"somebody else's may have its key by now ({keys}). {self._remedy()}"
            )

    def _remedy(self) -> str:
        write = self.records.write
        if is_short_form(self.records.customer, write):
            return "Put {id} into `write.body`, and name a `write.read` that shows it."
        if not write.read:
            return "Send {id} in that action, and give it a `confirmed_by` that searches for {id}."
        return f'Send {{id}} in that action, and let "{write.read[-1]["sentence"]}" search for {{id}}.'
