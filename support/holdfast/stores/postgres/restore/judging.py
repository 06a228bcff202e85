"""The verdict on a restored copy's contents, with its causes. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from math import inf

from holdfast.plugin.restore import DurationBounds, format_time_span
from holdfast.plugin.store import Advice, Broken, Detail, Explanation, Finding, Unknown, suggested_fixes
from holdfast.stores.postgres.restore import rules
from holdfast.stores.postgres.restore.freshness import (
    Shortfall,
    TableComparison,
    dates_show_recent_data,
    find_shortfalls,
)
from holdfast.stores.postgres.restore.loss import RestoreLoss
from holdfast.stores.postgres.restore.restore_method import ArchiveState, LossWindow
from holdfast.stores.postgres.restore.server import TableContents

EMPTY = "The restored copy is empty"
WHY = "Why"  # the label of the evidence for a verdict


def restore_failure(headline: str, observation: str, causes: Sequence[Finding]) -> Broken:
    """Return the error for a broken promise, with its causes and their fixes."""
    evidence = _as_evidence(dict.fromkeys(cause.text for cause in causes))
    observations = [observation] if observation else []
    advice = Advice(suggested_fixes(causes))
    return Broken(
        Explanation(f"{headline}.", observations=observations, details=evidence, findings=causes, advice=advice)
    )


def _as_evidence(texts: Iterable[str]) -> list[Detail]:
    """Return each text as a "Why" line of a failure message."""
    return [Detail(WHY, text) for text in texts]


@dataclass(frozen=True, slots=True)
class RestoreComparison:
    """The comparison of a restored copy with the test writes and the live database."""

    pin: ArchiveState
    cycle: LossWindow
    loss: RestoreLoss
    damaged: int  # the number of test rows that are duplicated or changed
    live: TableContents
    copy: TableContents
    tables: Collection[str]  # that the profile names
    estimated_backup_age: DurationBounds | None = None  # used if the backup is older than all test writes
    comparisons: Sequence[TableComparison] = ()
    pinned_at: float = 0.0  # seconds since the epoch

    @property
    def shortfalls(self) -> list[Shortfall]:
        """The evidence that the team's data in the copy is older than the backup, the strongest first."""
        named = bool(self.tables)
        backup_age = self._backup_age.upper
        if backup_age == inf:
            return []
        return find_shortfalls(
            self.comparisons, self.pinned_at, backup_age, named=named, has_test_writes=self._has_test_writes
        )

    @property
    def age(self) -> DurationBounds:
        """The age of the oldest confirmed write that the copy lacks. It has no upper bound if the copy seems stale."""
        if shortfalls := self.shortfalls:
            return DurationBounds(max(self._backup_age.lower, shortfalls[0].proven_age))
        return self._backup_age

    @property
    def age_inferred_from(self) -> str:
        """What `age` was inferred from; empty if the test writes or the copy's last commit show it."""
        if any(shortfall.proven_age for shortfall in self.shortfalls):
            return "the timestamp of a missing row"
        return "the time of the backup's Job" if self._is_dated_by_its_job else ""

    @property
    def _is_dated_by_its_job(self) -> bool:
        """Whether the backup's age is known only from when its Job ran, which says nothing about the data it read."""
        return bool(self.pin.taken) and not self.pin.claimed and self._backup_age != self.loss.age

    @property
    def _backup_age(self) -> DurationBounds:
        """Bounds on the age of the backup's data, in seconds.

        They are measured from the test writes that the copy lacks, or else estimated from the time of the backup.
        """
        measured = self.loss.age
        if measured.upper < inf or self.estimated_backup_age is None or self.loss.missing_although_archived:
            return measured
        return DurationBounds(
            max(measured.lower, self.estimated_backup_age.lower), max(measured.lower, self.estimated_backup_age.upper)
        )

    @property
    def lost_writes_summary(self) -> str:
        """A message with the number of test writes that the restored copy lacks."""
        message = f"the copy lacks {self.loss.lost} of {self.loss.confirmed} test writes"
        if self.loss.archived_too_late:
            message += (
                f" (including {self.loss.archived_too_late} that it has, "
                "but that may have been archived too late to count)"
            )
        return message

    def judge(self, rpo: float) -> Broken | Unknown | None:
        """Return the error to raise unless the copy is intact and lost at most `rpo` seconds of data, or else None."""
        observation = f"holdfast restored {self.pin.description}; {self.lost_writes_summary}"
        for headline, cause in self._find_defects():
            return restore_failure(headline, observation, [cause])
        for shortfall in self.shortfalls:
            for cause in rules.detect_old_data(shortfall, rpo):
                headline = f"The backup lacks data that is more than {format_time_span(shortfall.proven_age)} old"
                return restore_failure(f"{headline}. The limit is {format_time_span(rpo)}", observation, [cause])
        too_infrequent = [self.cycle.setting] if self.cycle.seconds > rpo else []
        if self.age.compare_with_limit(rpo) == "broken":
            age = format_time_span(self.age.lower)
            headline = f"The backup lacks data that was confirmed {age} earlier. The limit is {format_time_span(rpo)}"
            return restore_failure(
                headline, observation, [*self.pin.behind, *too_infrequent] or [rules.unexplained_lag(self.cycle)]
            )
        if too_infrequent:
            worst = "indefinitely" if self.cycle.seconds == inf else f"for {format_time_span(self.cycle.seconds)}"
            headline = f"Confirmed data can stay out of the backup {worst}. The limit is {format_time_span(rpo)}"
            return restore_failure(
                headline, f"this time the loss was {self.age}, thanks to lucky timing; {observation}", too_infrequent
            )
        return self._check_stale_data(observation) or self._check_evidence(rpo, observation)

    def _check_stale_data(self, observation: str) -> Unknown | None:
        """Return an inconclusive result if the copy has less of the team's data than its age explains."""
        shortfalls = self.shortfalls
        if not shortfalls:
            return None
        remedy = (
            "Check that the backup reads the live database, and not an old one or a replica that has stopped. "
            "If the rows were loaded after the backup, take a new backup and run the drill again. "
            "To leave out a table that receives old rows, such as an archive, name only the others in `tables`."
        )
        unreadable = [shortfall.table.name for shortfall in shortfalls if not shortfall.table.readable]
        if unreadable:
            remedy += f" With SELECT on {', '.join(unreadable)}, holdfast can also look for the missing rows' dates."
        headline = "The backup may hold old data: the copy lacks more of the live rows than its age explains."
        evidence = _as_evidence(shortfall.evidence for shortfall in shortfalls)
        return Unknown(Explanation(headline, observations=[observation], details=evidence, remedies=[remedy]))

    def _check_evidence(self, rpo: float, observation: str) -> Unknown | None:
        """Return an inconclusive result if there is too little evidence that the RPO is met, or else None.

        The RPO may be longer than the drill can wait, and an archive that has stalled would exceed it later.
        """
        stalled = not self._has_test_writes and self.loss.age.lower > self.cycle.seconds
        if stalled or self.age.compare_with_limit(rpo) != "kept":
            if stalled:
                stalled_for = format_time_span(self.loss.age.lower)
                reason = f"The backup received no data for {stalled_for}, although {self.cycle.setting.text}"
            else:
                reason = f"The data loss is {self.age}"
            headline = f"{reason}, so the limit of {format_time_span(rpo)} may or may not be met."
            evidence = _as_evidence(finding.text for finding in self.pin.behind)
            return Unknown(
                Explanation(headline, observations=[observation], details=evidence, findings=self.pin.behind)
            )
        if not (self.copy.tables_with_rows or self._has_test_writes):
            return Unknown(
                Explanation(
                    "The copy has no data, and neither has the live database, so nothing could be compared.",
                    remedies=["Name the application's database in the profile's `account`."],
                )
            )
        live_tables = self.live.tables_with_rows
        empty_in_copy = live_tables - self.copy.tables_with_rows
        if not self.tables and 2 * len(empty_in_copy) > len(live_tables):
            return Unknown(
                Explanation(
                    f"The copy has no rows in {len(empty_in_copy)} of the {len(live_tables)} tables that have some "
                    "in the live database, so the backup may be partial, or of another database.",
                    remedies=["Name the tables that it must have in the profile's `tables`."],
                )
            )
        if self._is_dated_by_its_job and not dates_show_recent_data(self.comparisons, self.pinned_at - rpo):
            headline = "The backup is recent, but no row in it shows that its data is recent too."
            remedy = (
                "Grant the profile's account SELECT on a table that gets new rows often, and name it in `tables`. "
                "It needs a timestamp column such as created_at, and an index on that or an integer primary key."
            )
            return Unknown(Explanation(headline, observations=[observation], remedies=[remedy]))
        return None

    @property
    def _has_test_writes(self) -> bool:
        """Whether the restored copy has at least one of the drill's test writes."""
        return self.loss.lost - self.loss.archived_too_late < self.loss.confirmed

    def _find_defects(self) -> Iterator[tuple[str, Finding]]:
        """Yield the headline and the finding of each defect that no limit excuses, the gravest first."""
        lacks_all_test_writes = bool(self.loss.missing_although_archived) and not self._has_test_writes
        for finding in rules.detect_empty_copy(self.copy, self.live, lacks_all_test_writes=lacks_all_test_writes):
            yield EMPTY, finding
        for finding in rules.detect_missing_tables(self.copy, self.live, self.tables):
            yield "The restored copy is incomplete", finding
        for finding in rules.detect_damage(self.loss, self.damaged):
            yield "The restored copy is damaged", finding
        for finding in rules.detect_early_end(self.loss, self.pin):
            yield "The restored copy ends earlier than its backup should", finding
