"""The writes before the pinned moment: for how long they go on, and which of them the archive holds."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from math import inf

from holdfast.stores.postgres.accounts import AnyPostgres
from holdfast.stores.postgres.restore import wal
from holdfast.stores.postgres.restore.way import Pin
from holdfast.verdicts.restore import Archived

LONGEST_S = 1500.0  # of writing; the observer ends any run after half an hour
_IN_VAIN_S = 120.0  # the same where the settings already break the promise, and only the figure is wanted
_BRIEF_S = 5.0
_BEYOND_S = 3.0  # after the RPO, so that the first write is surely too old
_TICK = timedelta(seconds=1)  # the cluster tells its time in whole seconds
# The position is read after the snapshot, so every row that is counted lies before it.
_SAMPLE = "SELECT coalesce(max(seq), -1) AS seq, {position} AS position FROM {table} WHERE ledger_id = %s"
_POSITION = "(pg_current_wal_insert_lsn() - '0/0')::text"


@dataclass(frozen=True, slots=True)
class Sample:
    """The writes up to `seq` were committed before this position of the WAL, and before this moment."""

    seq: int
    position: int
    at: datetime  # by the cluster's clock


def sample(database: AnyPostgres, ledger: str, *, of_wal: bool) -> Sample:
    """Raises SqlError. A provider's server may not tell a position."""
    question = _SAMPLE.format(position=_POSITION if of_wal else 0, table=database.table)
    row = database.own_sql.ask(database.leader_address, question, [ledger])[0]
    return Sample(int(row["seq"]), int(row["position"]), database.system.cluster.now() + _TICK)


def archived(samples: Sequence[Sample], pin: Pin, segment_size: int) -> Archived:
    """Which writes the pin holds."""
    within, possibly = list[Sample](), inf
    if pin.wal:
        end = wal.end_of(pin.wal, segment_size)
        within = [one for one in samples if one.position <= end]
        possibly = min((one.seq for one in samples if one.position > end), default=inf)
    elif pin.taken:
        within = [one for one in samples if one.at <= pin.taken]
    return Archived(max((one.seq for one in within if one.seq >= 0), default=-inf), possibly, pin.exact)


def is_enough(seconds: float, cycle: float, rpo: float, *, held: bool) -> bool:
    """Whether the writing may end. `held`: the archive has some of the writes.

    An archive that is late gets until the RPO: ending earlier would make its loss look small. A cycle that is too long
    to wait for is judged by the time of the latest backup.
    """
    if min(cycle, rpo) > (LONGEST_S if cycle <= rpo else _IN_VAIN_S):
        return seconds >= _BRIEF_S
    return (held and seconds >= max(cycle, _BRIEF_S)) or seconds >= min(rpo + _BEYOND_S, LONGEST_S)


def lag(samples: Sequence[Sample], end: int, absent_at: datetime) -> float:
    """The seconds for which the WAL up to `end` had been complete at `absent_at`, when the archive lacked it."""
    complete = min((one.at for one in samples if one.position > end), default=absent_at)
    return max(0.0, (absent_at - complete).total_seconds())
