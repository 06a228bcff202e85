"""The findings of a restore drill: each rule, and the functions that detect it. Their fixes are in words only.

The drill passes in what it has read from the live server, the CronJob and the copy. A restore method may also
report these rules from the output of its own tool.
"""

from __future__ import annotations

import math
import re
from collections.abc import Collection, Iterator, Sequence

from holdfast.plugin.restore import format_time_span
from holdfast.plugin.store import Finding, Rule
from holdfast.stores.postgres.restore.loss import RestoreLoss
from holdfast.stores.postgres.restore.restore_method import ArchiveState, LossWindow
from holdfast.stores.postgres.restore.server import TableContents
lazy from holdfast.stores.postgres.restore.freshness import Shortfall

PROMISE = "PG-116"


# --- The WAL archive ---

RARE_WAL = Rule(
    "postgres-wal-archived-rarely",
    summary="`archive_timeout` allows more loss than is promised",
    fix="Set `archive_timeout` to half of the promised loss or less: a quiet database fills no WAL segment.",
    promises=(PROMISE,),
)
NOT_ARCHIVED = Rule(
    "postgres-wal-not-archived",
    summary="the archiving of WAL is off, or fails",
    fix="Set `archive_mode = on`, and fix `archive_command`: the server's log has its error.",
    promises=(PROMISE,),
)
LATE = Rule(
    "postgres-archive-late",
    summary="the archive is further behind than its settings allow",
    fix="Check the logs of the backups and of WAL archiving to find out what delays them.",
    promises=(PROMISE,),
)
ARCHIVING_OFF_FINDING = NOT_ARCHIVED.found("archive_mode is off")


def archiving_cycle(archive_mode: str, archive_timeout_s: float) -> LossWindow:
    """Return how long these settings can keep a write out of the archive."""
    if archive_mode == "off":
        return LossWindow(math.inf, ARCHIVING_OFF_FINDING)
    if not archive_timeout_s:
        return LossWindow(math.inf, RARE_WAL.found("archive_timeout is off, so WAL waits for a full segment"))
    return LossWindow(archive_timeout_s, RARE_WAL.found(f"archive_timeout is {archive_timeout_s:g} s"))


def detect_failing_archiver(failing_segment: str | None) -> list[Finding]:
    """Return a finding if pg_stat_archiver reports a segment that has failed since its last success."""
    return [NOT_ARCHIVED.found(f"archive_command fails for {failing_segment}")] if failing_segment else []


def delayed_cycle(cycle: LossWindow, lag_s: float) -> LossWindow:
    """Return the worst-case data loss, extended by the measured time that WAL takes to reach the archive."""
    text = f"WAL takes at least {format_time_span(lag_s)} to reach the archive, and {cycle.setting.text}"
    return LossWindow(cycle.seconds + lag_s, LATE.found(text))


def unexplained_lag(cycle: LossWindow) -> Finding:
    """Return the finding for a loss that neither the settings nor a failed backup explain."""
    return LATE.found(f"the archive is behind, although {cycle.setting.text}")


# --- Backups by a CronJob ---

RARE_BACKUP = Rule(
    "postgres-backup-rare",
    summary="backups are suspended, or too rare for the promised loss",
    fix="Make sure that the CronJob is not suspended and runs more often than the RPO, or archive the WAL.",
    promises=(PROMISE,),
)
NO_BACKUP = Rule(
    "postgres-no-backup",
    summary="there is no backup, or the last one has failed",
    fix="Make the backup succeed: the log of its Job has the error.",
    promises=(PROMISE,),
)


def suspended_cycle(cronjob: str) -> LossWindow:
    """Return the worst-case data loss of a suspended CronJob, which is unlimited."""
    return LossWindow(math.inf, RARE_BACKUP.found(f"the CronJob {cronjob} is suspended"))


def scheduled_cycle(
    cronjob: str, schedule: str, gap_s: float, backup_s: float | None, *, one_at_a_time: bool
) -> LossWindow:
    """Return the worst-case data loss of a backup schedule whose longest gap is `gap_s`.

    A backup has the data of its start, so its duration counts, too. `backup_s` is None if that is not known.
    """
    pause = "never runs" if gap_s == math.inf else f"has up to {format_time_span(gap_s)} between runs"
    text = f'the CronJob {cronjob} ("{schedule}") {pause}'
    if backup_s is None:
        return LossWindow(gap_s, RARE_BACKUP.found(text))
    between_starts_s = max(gap_s, backup_s) if one_at_a_time else gap_s
    return LossWindow(
        between_starts_s + backup_s, RARE_BACKUP.found(f"{text}, and a backup takes {format_time_span(backup_s)}")
    )


def never_succeeded(cronjob: str) -> Finding:
    """Return the finding for a CronJob that has made no backup."""
    return NO_BACKUP.found(f"the CronJob {cronjob} has never succeeded")


def detect_failed_backup(failed_jobs: Sequence[str]) -> list[Finding]:
    """Report the last of the Jobs that have failed since the newest backup."""
    return [NO_BACKUP.found(f"the Job {failed_jobs[-1]} has failed")] if failed_jobs else []


# --- The contents of the copy ---

EMPTY = Rule(
    "postgres-backup-empty",
    summary="the backup is empty, or its copy lacks tables or rows",
    fix="Make the backup fail when its dump does (`set -o pipefail`), and check that it reads the right database.",
    promises=(PROMISE,),
)
INCOMPLETE = Rule(
    "postgres-backup-incomplete",
    summary="the backup is cut off or damaged",
    fix="Take a new full backup, and find out what has damaged this one.",
    promises=(PROMISE,),
)
WAL_GAP = Rule(
    "postgres-archive-lacks-wal",
    summary="the archive lacks WAL that the restore needs",
    fix="Take a new full backup, and find out what removes WAL from the archive or skips it.",
    promises=(PROMISE,),
)
STALE = Rule(
    "postgres-backup-stale",
    summary="the restored copy ends earlier than its backup should",
    fix="Check that the restore uses the newest backup, and that the backup has the whole database of the profile's "
    "`account`.",
    promises=(PROMISE,),
)
OLD_DATA = Rule(
    "postgres-backup-old-data",
    summary="a recent backup holds old data",
    fix="Make the backup read the live database, not an old one or a replica that has stopped.",
    promises=(PROMISE,),
)


def detect_empty_copy(copy: TableContents, live: TableContents, *, lacks_all_test_writes: bool) -> Iterator[Finding]:
    """Check whether the copy has no rows at all, although it should have some."""
    if not copy.tables_with_rows and (live.tables_with_rows or lacks_all_test_writes):
        comparison = f", and the live database has {len(live.tables_with_rows)}" if live.tables_with_rows else ""
        yield EMPTY.found(f"the restored copy is empty: it has no table with rows{comparison}")


def detect_missing_tables(copy: TableContents, live: TableContents, tables: Collection[str]) -> Iterator[Finding]:
    """Yield findings for the profile's `tables` that are missing or empty in the restored copy."""
    absent = sorted(name for name in tables if name not in copy.named)
    if absent:
        yield EMPTY.found(f"the copy has no table {', '.join(absent)}")
    empty = sorted(name for name, has_rows in copy.named.items() if not has_rows and live.named.get(name))
    if empty:
        yield EMPTY.found(f"the copy has no rows in {', '.join(empty)}")


def detect_damage(loss: RestoreLoss, damaged_writes: int) -> Iterator[Finding]:
    """Check the copy's test writes for gaps, changes and duplicates."""
    if loss.holes or damaged_writes:
        text = f"{loss.holes} writes are missing between others, and {damaged_writes} are changed or duplicated"
        yield INCOMPLETE.found(text)


def detect_early_end(loss: RestoreLoss, pin: ArchiveState) -> Iterator[Finding]:
    """Check whether the copy lacks test writes that its backup should have."""
    if loss.missing_although_archived:
        rule = WAL_GAP if pin.wal else STALE
        yield rule.found(f"the copy lacks {loss.missing_although_archived} writes that {pin.description} should have")


def detect_old_data(shortfall: Shortfall, rpo_s: float) -> Iterator[Finding]:
    """Check whether a table of the copy lacks rows that are older than the promised loss."""
    if shortfall.proven_age > rpo_s:
        yield OLD_DATA.found(shortfall.evidence)


# --- A restore that fails or is slow ---

NOT_RESTORED = Rule(
    "postgres-restore-fails",
    summary="the restore fails",
    fix="Run the restore by hand, and read its log: holdfast keeps none of it.",
    promises=(PROMISE,),
)
SLOW = Rule(
    "postgres-restore-slow",
    summary="the restore is slower than promised",
    fix="Take full backups more often, so that less WAL is replayed, or restore in parallel.",
    promises=(PROMISE,),
)
SLOW_FINDING = SLOW.found("the restore is slower than promised")
# PostgreSQL's messages, and what they mean. Nothing of a log is quoted: it may hold rows.
_LOG_MESSAGES = (
    (
        "could not locate (a valid|required) checkpoint record",
        WAL_GAP,
        "the archive lacks the backup's first WAL",
    ),
    ("WAL ends before (end of online backup|consistent recovery)", WAL_GAP, "the WAL ends before the backup does"),
    ("database files are incompatible with server", NOT_RESTORED, "the backup is from another major version"),
    ("unsupported version .* in file header", NOT_RESTORED, "the dump is from a newer pg_dump"),
    (
        "insufficient parameter settings",
        NOT_RESTORED,
        "a setting such as max_connections is lower in the copy than on the live server",
    ),
    ("input file is too short|unexpected end of file", INCOMPLETE, "the backup is cut off"),
)


def causes_in(log: str) -> list[Finding]:
    """Return the causes that PostgreSQL itself names in the copy's log."""
    return [rule.found(text) for pattern, rule, text in _LOG_MESSAGES if re.search(pattern, log)]
