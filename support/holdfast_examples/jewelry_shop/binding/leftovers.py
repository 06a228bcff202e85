"""Shops of the suite's own that nobody will remove any more: their run has died, or they are older than a day.

Uses holdfast's internal modules to find dead runs by their Leases and remove their rows.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Set
from datetime import datetime, timedelta

from holdfast import ApiError, Broken, Cluster, ObserverError, SqlError, Unknown, attach_text
from holdfast.faults import history
from holdfast.faults.lease import RunLease
from holdfast.stores.postgres.table import OwnTable
from holdfast_examples.jewelry_shop.binding import shops
from holdfast_examples.jewelry_shop.binding.api import Body, Session

_PREFIX = "e2e-"  # no other shop is ever touched, and the shop itself would refuse it
_OLD = timedelta(days=1)  # as agreed; no run lasts that long
_NAME = re.compile(r"e2e-(?P<run>.+)-[a-z]+\d*w\d*n\d+-[a-z]{4}")  # see Naming and lifecycle.begin


def remove(
    cluster: Cluster,
    session: Session,
    rows: OwnTable,
    run: str,
    swept: Callable[[float, Set[str]], None] = lambda *_: None,
) -> None:
    """Removes what dead runs left behind, as the platform administrator.

    What cannot be removed now is no fault of the scenario that is about to begin: it is told, and the next run tries
    again. `swept` is told of which age, and of which runs, none is left.
    """
    dead, now = dead_runs(cluster, run), cluster.now()
    try:
        found = [row for row in session.rows(f"/api/platform/shops/?prefix={_PREFIX}") if is_left(row, dead, now)]
        told = [f"shop {row['slug']}: answered {shops.delete(session, row).status}" for row in found]
        number = rows.forget_left_overs(dead)
    except (Unknown, SqlError, ObserverError, Broken, ApiError) as error:
        attach_text("Left-overs of dead runs could not be removed", str(error))
        return
    swept(_OLD.total_seconds(), dead)
    told += [f"{number} rows of probes"] if number else []
    if told:
        attach_text("Left-overs of dead runs, removed", "\n".join(told))


def dead_runs(cluster: Cluster, run: str) -> set[str]:
    """Runs that were to break something, have not ended well, and show no life sign that the janitor still cares for.

    Empty where the account may not look; then only the age of a shop decides.
    """
    try:
        unfinished = history.unfinished_runs(cluster) - {run}
        cared_for = RunLease(cluster, run).leases() if unfinished else set()
    except ApiError:
        return set()
    return {name for name in unfinished if f"run-{name}" not in cared_for}


def is_left(row: Body, dead: Set[str], now: datetime) -> bool:
    """Whether a shop is one of the suite's own and nobody else will remove it."""
    known = _NAME.fullmatch(str(row["slug"]))
    if not known:  # a team's own tests may use the prefix, too
        return False
    return known["run"] in dead or now - datetime.fromisoformat(str(row["created_at"])) > _OLD
