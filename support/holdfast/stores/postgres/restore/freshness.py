"""Decides whether a restored copy has the team's data that a backup of its age should have. No I/O.

A backup can be new and still hold old data, for example if it reads a replica that has stopped.
Only a missing row that the server has dated is proof. Row counts are estimates, so they only raise a suspicion.
Times are seconds since the epoch.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.plugin.restore import format_time_span
from holdfast.plugin.store import mark_inferred

COMMIT_DELAY_S = 300.0  # a row is dated when its transaction begins, and a backup has it only after the commit
_TIME_ZONE_S = 14 * 3600.0  # the largest offset from UTC
_CLOCK_SKEW_S = 5.0
# A copy is suspect if it has less than this share of the rows, and lacks at least this many. The first pair compares it
# with ANALYZE's count from before the backup. The second is looser, because the live table may have grown since.
_SHARE_OF_EARLIER_ROWS, _EARLIER_ROWS_MISSING = 0.8, 50
_SHARE_OF_PRESENT_ROWS, _PRESENT_ROWS_MISSING = 0.2, 1000
_RATE_MARGIN = 2.0  # the table may have grown this much faster before the drill than during it
_STATISTICS = "PostgreSQL's statistics"


@dataclass(frozen=True, slots=True)
class MissingRow:
    """The oldest live row that is newer than all rows of the copy."""

    column: str
    written_at: float
    set_by_server: bool  # whether the column's default is the server's clock
    has_time_zone: bool
    newest_live_at: float  # the date of the live table's newest row

    @property
    def committed_by(self) -> float:
        """The latest time at which the row is taken to have been committed."""
        return self.written_at + COMMIT_DELAY_S + (0.0 if self.has_time_zone else _TIME_ZONE_S)


@dataclass(frozen=True, slots=True)
class TableComparison:
    """One table in the live database and in the copy."""

    name: str
    live_rows: int  # 0 if there is no estimate
    copy_rows: int
    removed_rows: int = 0
    inserts_per_second: float = 0.0
    analyzed_at: float | None = None
    rows_since_analysis: int = 0
    readable: bool = False
    first_missing: MissingRow | None = None
    newest_in_copy_at: float | None = None  # None if the dates of its rows could not be compared

    def __str__(self) -> str:
        if not self.live_rows:
            return f"{self.name} has no estimate of its live rows, so its size was not compared"
        sizes = f"the copy has {self.copy_rows:,} of about {self.live_rows:,} rows of {self.name}"
        return mark_inferred(sizes, _STATISTICS)


@dataclass(frozen=True, slots=True)
class Shortfall:
    """Evidence that the copy lacks rows which are older than its backup."""

    table: TableComparison
    evidence: str
    proven_age: float = 0.0  # of the oldest missing row, in seconds; 0 for a suspicion


def find_shortfalls(
    tables: Sequence[TableComparison], pinned_at: float, backup_age: float, *, named: bool, has_test_writes: bool
) -> list[Shortfall]:
    """Return evidence that the copy lacks rows older than `backup_age`, the strongest first.

    `named` says that the profile names these tables. `has_test_writes` says that the copy has rows of this drill:
    it is then known to be recent, and can only be incomplete.
    """
    backup_at = pinned_at - backup_age
    shortfalls = []
    much_smaller = []
    for table in tables:
        row = table.first_missing
        if row and row.committed_by < backup_at and not has_test_writes:
            age = pinned_at - row.committed_by
            evidence = (
                f"the copy lacks a row of {table.name} whose {row.column} is more than {format_time_span(age)} old"
            )
            # A table without any recent date may be an archive, which receives rows long after they were dated.
            is_proof = row.set_by_server and row.newest_live_at > backup_at
            shortfalls.append(Shortfall(table, evidence, age if is_proof else 0.0))
        elif _was_larger_before(table, backup_at):
            evidence = f"{table}, and the live table had about {table.rows_since_analysis:,} before the backup"
            shortfalls.append(Shortfall(table, evidence))
        elif not has_test_writes and _is_much_smaller(table) and not _has_grown_since(table, backup_at, backup_age):
            much_smaller.append(table)
    # One small table among many may well have been filled since the backup.
    if named or 2 * sum(table.live_rows for table in much_smaller) > sum(table.live_rows for table in tables):
        for table in much_smaller:
            row_counts = str(table)
            evidence = f"{row_counts}, and nothing shows that the missing rows were inserted after the backup"
            shortfalls.append(Shortfall(table, evidence))
    return sorted(shortfalls, key=lambda shortfall: -shortfall.proven_age)


def dates_show_recent_data(tables: Sequence[TableComparison], oldest_allowed: float) -> bool:
    """Return whether the rows' dates show that a copy without any shortfall is up to date.

    A table that receives no rows shows nothing, unless none of the tables receives any.
    """
    for table in tables:
        if table.first_missing:  # it is no shortfall, so it was written after the backup
            return True
        if table.newest_in_copy_at is not None and table.newest_in_copy_at >= oldest_allowed:
            return True
    return bool(tables) and all(table.newest_in_copy_at is not None for table in tables)


def _was_larger_before(table: TableComparison, backup_at: float) -> bool:
    """Return whether an ANALYZE before the backup saw clearly more rows than the copy has."""
    if table.analyzed_at is None or table.analyzed_at + _CLOCK_SKEW_S > backup_at:
        return False
    expected = table.rows_since_analysis
    return table.copy_rows < _SHARE_OF_EARLIER_ROWS * expected and expected - table.copy_rows >= _EARLIER_ROWS_MISSING


def _is_much_smaller(table: TableComparison) -> bool:
    """Return whether the copy has only a small share of the live table's rows. Queues and caches are exempt."""
    if table.removed_rows >= table.live_rows:  # a queue or a cache, whose size says nothing
        return False
    missing = table.live_rows - table.copy_rows
    return table.copy_rows < _SHARE_OF_PRESENT_ROWS * table.live_rows and missing >= _PRESENT_ROWS_MISSING


def _has_grown_since(table: TableComparison, backup_at: float, backup_age: float) -> bool:
    """Return whether the dates of the missing rows, or the present rate of inserts, explain a smaller copy."""
    if table.first_missing and table.first_missing.written_at >= backup_at - _CLOCK_SKEW_S:
        return True
    return _RATE_MARGIN * table.inserts_per_second * backup_age >= table.live_rows - table.copy_rows
