"""Measures how much data a restored backup lacks.

A restore drill writes numbered rows, pins a moment as the time of an imagined disaster, and restores a copy from the
archive. Writes that were confirmed before that moment and were not archived by then would have been lost. The age of
the oldest one is the data loss, and like downtime it is known between two bounds.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from math import inf

from holdfast.plugin.restore import DurationBounds
from holdfast.plugin.traffic import Attempt


@dataclass(frozen=True, slots=True)
class ArchivedRange:
    """Which writes the backup archive held at the time of the simulated disaster, by their sequence numbers."""

    surely: float = -inf  # it held every write up to this number
    possibly: float = inf  # it held no write above this number
    enforced: bool = True  # if false, the restored copy may also have writes that were archived later


@dataclass(frozen=True, slots=True)
class RestoreLoss:
    """How many of the writes confirmed before the simulated disaster a restored backup lacks, and their age."""

    confirmed: int
    lost: int
    age: DurationBounds  # of the oldest lost write; it has no upper bound if the copy has none of the writes
    holes: int  # writes that are missing although the copy has a later one
    missing_although_archived: int  # writes that are missing although the archive was reported to hold them
    archived_too_late: int  # writes that are in the copy but count as lost, because they were archived after the moment


def measure_restore_loss(
    attempts: Sequence[Attempt], stored: Collection[int], moment: tuple[float, float], archived: ArchivedRange
) -> RestoreLoss:
    """Measure how many confirmed writes a restored backup lacks, and how old the oldest of them is.

    `attempts` are the writes that were sent, and `stored` has the sequence numbers found after the restore. `moment` is
    the earliest and latest possible time of the simulated disaster. `archived` says what was backed up by then.
    """
    earliest_pin, latest_pin = moment
    if archived.enforced:  # whatever the copy has was archived in time
        surely_in_time = possibly_in_time = inf
    else:
        surely_in_time, possibly_in_time = archived.surely, archived.possibly

    confirmed = [write for write in attempts if write.outcome == "ok" and write.end <= earliest_pin]
    missing = [write for write in confirmed if write.seq not in stored]
    surely_kept = [write for write in confirmed if write.seq in stored and write.seq <= surely_in_time]
    surely_lost = [write for write in confirmed if write.seq not in stored or write.seq > possibly_in_time]

    min_age = max((earliest_pin - write.end for write in surely_lost), default=0.0)
    # Had there been a write just after the newest one that was kept, it might have been lost too.
    first_missing = min((write.start for write in missing), default=inf)
    intact_until = max((write.earliest_effect_at for write in surely_kept if write.start < first_missing), default=-inf)
    max_age = max(min_age, latest_pin - intact_until)

    newest_stored = max((write.start for write in attempts if write.seq in stored), default=-inf)
    lost = len(confirmed) - len(surely_kept)
    return RestoreLoss(
        confirmed=len(confirmed),
        lost=lost,
        age=DurationBounds(min_age, max_age),
        holes=sum(write.end < newest_stored for write in missing),
        missing_although_archived=sum(write.seq <= archived.surely for write in missing),
        archived_too_late=lost - len(missing),
    )
