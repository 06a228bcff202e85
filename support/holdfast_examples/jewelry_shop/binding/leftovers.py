"""Removes abandoned test shops: those whose run has died, and those that are older than a day.

Uses holdfast's internal modules to find dead runs by their Leases and remove their rows.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Set
from datetime import datetime, timedelta

from holdfast import ApiError, Broken, Cluster, ObserverError, SqlError, Unknown, attach_text
from holdfast.faults import history
from holdfast.faults.lease import RunLease
from holdfast.stores.postgres.table import PostgresLedgerTable
from holdfast_examples.jewelry_shop.binding import shops
from holdfast_examples.jewelry_shop.binding.api import Body, Session

_PREFIX = "e2e-"  # no other shop is ever touched, and the application would refuse to delete one
_MAX_AGE = timedelta(days=1)  # no run lasts that long
_TEST_SLUG = re.compile(r"e2e-(?P<run>.+)-[a-z]+\d*w\d*n\d+-[a-z]{4}")  # see SlugGenerator


def remove(
    cluster: Cluster,
    session: Session,
    probe_table: PostgresLedgerTable,
    run: str,
    swept: Callable[[float, Set[str]], None] = lambda *_: None,
) -> None:
    """Delete the shops and probe rows that dead runs left behind, using the platform administrator's session.

    An error is only attached to the report, because it is not the current scenario's fault. The next run tries again.
    On success, `swept` is called with the age in seconds above which shops were deleted, and the ids of the dead runs.
    """
    dead, now = dead_runs(cluster, run), cluster.now()
    try:
        abandoned = [
            row
            for row in session.list_all(f"/api/platform/shops/?prefix={_PREFIX}")
            if is_abandoned_shop(row, dead, now)
        ]
        report_lines = [
            f"shop {row['slug']}: the deletion returned {shops.delete(session, row).status}" for row in abandoned
        ]
        row_count = probe_table.remove_orphaned_rows(dead)
    except (Unknown, SqlError, ObserverError, Broken, ApiError) as error:
        attach_text("Left-overs of dead runs could not be removed", str(error))
        return
    swept(_MAX_AGE.total_seconds(), dead)
    if row_count:
        report_lines.append(f"{row_count} rows that probes had written")
    if report_lines:
        attach_text("Left-overs of dead runs, removed", "\n".join(report_lines))


def dead_runs(cluster: Cluster, run: str) -> set[str]:
    """Return the ids of the other disruptive runs that never finished and no longer have a Lease.

    The result is empty if the account may not read these. Then only a shop's age decides whether it is removed.
    """
    try:
        unfinished = history.unfinished_runs(cluster) - {run}
        leases = RunLease(cluster, run).other_lease_names() if unfinished else set()
    except ApiError:
        return set()
    return {name for name in unfinished if f"run-{name}" not in leases}


def is_abandoned_shop(row: Body, dead: Set[str], now: datetime) -> bool:
    """Return whether holdfast created this shop, and it belongs to one of the `dead` runs or is over a day old."""
    match = _TEST_SLUG.fullmatch(str(row["slug"]))
    if not match:  # a team's own tests may use the prefix, too
        return False
    return match["run"] in dead or now - datetime.fromisoformat(str(row["created_at"])) > _MAX_AGE
