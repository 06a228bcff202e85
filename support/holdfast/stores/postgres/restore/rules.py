"""The kinds of finding of a restore drill, whatever its way."""

from __future__ import annotations

from holdfast.findings.finding import Rule

PROMISE = "PG-116"

RARE_WAL = Rule(
    "postgres-wal-archived-rarely",
    "Set `archive_timeout` to half of the promised loss or less: a quiet database fills no WAL segment.",
)
NOT_ARCHIVED = Rule(
    "postgres-wal-not-archived", "Set `archive_mode = on`, and mend `archive_command`: the server's log has its error."
)
RARE_BACKUP = Rule(
    "postgres-backup-rare", "Run the CronJob more often than the promised loss, and not suspended; or archive the WAL."
)
NO_BACKUP = Rule("postgres-no-backup", "Make the backup succeed: the log of its Job has the error.")
EMPTY = Rule(
    "postgres-backup-empty",
    "Make the backup fail when its dump does (`set -o pipefail`), and see that it reads the right database.",
)
INCOMPLETE = Rule("postgres-backup-incomplete", "Take a new full backup, and find out what has damaged this one.")
WAL_GAP = Rule(
    "postgres-archive-lacks-wal", "Take a new full backup, and find out what removes WAL from the archive or skips it."
)
NOT_RESTORED = Rule("postgres-restore-fails", "Run the restore by hand, and read its log: holdfast keeps none of it.")
SLOW = Rule(
    "postgres-restore-slow", "Take full backups more often, so that less WAL is replayed, or restore in parallel."
)
LATE = Rule("postgres-archive-late", "Find out what delays the backups or the archiving of WAL: their logs tell.")
OLD_DATA = Rule(
    "postgres-backup-old-data", "Make the backup read the live database, not an old one or a replica that has stopped."
)
STALE = Rule(
    "postgres-backup-stale",
    "See that the restore takes the newest backup, and that this has the whole database of the profile's `account`.",
)
