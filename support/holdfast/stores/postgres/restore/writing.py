"""The write phase of a restore drill: how long it lasts, and which of its writes have reached the archive."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from math import inf

from holdfast.stores.postgres.accounts import PostgresBase
from holdfast.stores.postgres.restore import wal
from holdfast.stores.postgres.restore.loss import ArchivedRange
from holdfast.stores.postgres.restore.restore_method import ArchiveState

LONGEST_S = 1500.0  # the longest write phase; the observer stops any run after half an hour
# The longest write phase if the settings already exceed the RPO, so that only the measurement is needed.
_LONGEST_IF_BROKEN_S = 120.0
_SHORTEST_S = 5.0
_RPO_MARGIN_S = 3.0  # keep writing this long past the RPO, so that the first write is certainly too old
_TICK = timedelta(seconds=1)  # the cluster reports its time in whole seconds
# The position is read after the snapshot, so every row that is counted lies before it.
_SAMPLE = "SELECT coalesce(max(seq), -1) AS seq, {position} AS position FROM {table} WHERE ledger_id = %s"
_POSITION = "(pg_current_wal_insert_lsn() - '0/0')::text"


@dataclass(frozen=True, slots=True)
class WriteCheckpoint:
    """A checkpoint of the writer: all writes up to `seq` were committed before this WAL position and this time."""

    seq: int
    position: int
    at: datetime  # by the cluster's clock


def sample(database: PostgresBase, ledger: str, *, of_wal: bool) -> WriteCheckpoint:
    """Read the latest committed test write and the current time. Raises SqlError.

    The WAL position is read only with `of_wal`, because a managed database may not report it.
    """
    query = _SAMPLE.format(position=_POSITION if of_wal else 0, table=database.table)
    row = database.writer_sql.ask(database.primary_address, query, [ledger])[0]
    return WriteCheckpoint(int(row["seq"]), int(row["position"]), database.system.cluster.now() + _TICK)


def archived(samples: Sequence[WriteCheckpoint], pin: ArchiveState, segment_size: int) -> ArchivedRange:
    """Return up to which sequence number the test writes are certainly, and possibly, in the archive state `pin`."""
    included: list[WriteCheckpoint] = []
    possibly = inf
    if pin.wal:
        end = wal.segment_end(pin.wal, segment_size)
        included = [reading for reading in samples if reading.position <= end]
        possibly = min((reading.seq for reading in samples if reading.position > end), default=inf)
    elif pin.taken:
        included = [reading for reading in samples if reading.at <= pin.taken]
    certainly = max((reading.seq for reading in included if reading.seq >= 0), default=-inf)
    return ArchivedRange(certainly, possibly, pin.exact)


def may_stop_writing(seconds: float, cycle: float, rpo: float, *, is_archived: bool) -> bool:
    """Return whether the drill may stop writing after `seconds`.

    `cycle` is the backup interval, and `is_archived` says whether any test write has reached the archive. A late
    archive gets until the RPO, because stopping earlier would make its loss look small. If the interval is too long to
    wait for, the drill stops early and uses the time of the latest backup.
    """
    if min(cycle, rpo) > (LONGEST_S if cycle <= rpo else _LONGEST_IF_BROKEN_S):
        return seconds >= _SHORTEST_S
    return (is_archived and seconds >= max(cycle, _SHORTEST_S)) or seconds >= min(rpo + _RPO_MARGIN_S, LONGEST_S)


def archive_lag(samples: Sequence[WriteCheckpoint], end: int, absent_at: datetime) -> float:
    """Return a lower bound on the delay of WAL archiving, in seconds.

    The segment that ends at the position `end` was still missing from the archive at `absent_at`.
    """
    completed_at = min((reading.at for reading in samples if reading.position > end), default=absent_at)
    return max(0.0, (absent_at - completed_at).total_seconds())
