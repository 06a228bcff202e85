"""The findings of a restore drill. Each restore method reports them from its own evidence."""

from __future__ import annotations

from holdfast.findings.finding import Rule

PROMISE = "PG-116"

RARE_WAL = Rule(
    "postgres-wal-archived-rarely",
    summary="`archive_timeout` allows more loss than is promised",
    fix="Set `archive_timeout` to half of the promised loss or less: a quiet database fills no WAL segment.",
    promises=(PROMISE,),
)
NOT_ARCHIVED = Rule(
    "postgres-wal-not-archived",
    summary="the archiving of WAL is off, or fails",
    fix="Set `archive_mode = on`, and mend `archive_command`: the server's log has its error.",
    promises=(PROMISE,),
)
RARE_BACKUP = Rule(
    "postgres-backup-rare",
    summary="backups are suspended, or too rare for the promised loss",
    fix="Run the CronJob more often than the promised loss, and not suspended; or archive the WAL.",
    promises=(PROMISE,),
)
NO_BACKUP = Rule(
    "postgres-no-backup",
    summary="there is no backup, or the last one has failed",
    fix="Make the backup succeed: the log of its Job has the error.",
    promises=(PROMISE,),
)
EMPTY = Rule(
    "postgres-backup-empty",
    summary="the backup is empty, or its copy lacks tables or rows",
    fix="Make the backup fail when its dump does (`set -o pipefail`), and see that it reads the right database.",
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
LATE = Rule(
    "postgres-archive-late",
    summary="the archive is further behind than its settings allow",
    fix="Find out what delays the backups or the archiving of WAL: their logs tell.",
    promises=(PROMISE,),
)
OLD_DATA = Rule(
    "postgres-backup-old-data",
    summary="a recent backup holds old data",
    fix="Make the backup read the live database, not an old one or a replica that has stopped.",
    promises=(PROMISE,),
)
STALE = Rule(
    "postgres-backup-stale",
    summary="the restored copy ends earlier than its backup should",
    fix="See that the restore takes the newest backup, and that this has the whole database of the profile's "
    "`account`.",
    promises=(PROMISE,),
)
