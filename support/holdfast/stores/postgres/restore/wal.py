"""Reads the state of WAL archiving from the live server. This needs no special privileges."""

from __future__ import annotations

import re

from holdfast.stores.postgres.accounts import PostgresBase
from holdfast.stores.postgres.restore import rules
from holdfast.stores.postgres.restore.restore_method import ArchiveState, LossWindow

_ARCHIVER = """
SELECT coalesce(last_archived_wal, '') AS wal, current_setting('archive_mode') AS mode,
  CASE WHEN last_failed_time > coalesce(last_archived_time, '-infinity') THEN last_failed_wal END AS failing
FROM pg_stat_archiver"""
_TIMEOUT = """
SELECT setting AS seconds, current_setting('archive_mode') AS mode FROM pg_settings WHERE name = 'archive_timeout'"""
_SEGMENT_SIZE = "SELECT pg_size_bytes(current_setting('wal_segment_size'))"
# The history file of a backup is archived after the backup's last segment, and named after its first.
# A .partial is the old timeline's half of a segment in which the server goes on writing.
_SEGMENT = re.compile(r"[0-9A-F]{24}(?!\.partial)")


def read_loss_window(database: PostgresBase) -> LossWindow:
    """Return how long the live settings can keep a write out of the archive. Raises SqlError."""
    state = database.writer_sql.ask(database.primary_address, _TIMEOUT)[0]
    return rules.archiving_cycle(state["mode"], float(state["seconds"]))


def read_archive_state(database: PostgresBase, *, exact: bool = True) -> ArchiveState:
    """Return the archive's state, with the last WAL segment that the server has archived. Raises SqlError.

    After a crash or a timeline change, the server may report no segment. Both `wal` and `missing` are empty then.
    """
    state = database.writer_sql.ask(database.primary_address, _ARCHIVER)[0]
    if state["mode"] == "off":
        return ArchiveState("no WAL archive", missing=[rules.ARCHIVING_OFF_FINDING])
    behind = rules.detect_failing_archiver(state["failing"])
    segment = _SEGMENT.match(str(state["wal"]))
    if segment is None:
        return ArchiveState("no WAL that the server knows to be archived", exact=exact, behind=behind)
    return ArchiveState(f"the WAL up to {segment[0]}", segment[0], exact=exact, behind=behind)


def segment_size(database: PostgresBase) -> int:
    """Return the size of a WAL segment in bytes. Raises SqlError."""
    return int(database.writer_sql.value(database.primary_address, _SEGMENT_SIZE))


def segment_end(segment: str, size: int) -> int:
    """Return the WAL position of the first byte after the named segment."""
    return (int(segment[8:16], 16) << 32) + (int(segment[16:24], 16) + 1) * size


def lsn(position: int) -> str:
    """Format a WAL position as PostgreSQL does, such as `0/3000000`."""
    return f"{position >> 32:X}/{position & 0xFFFFFFFF:X}"
