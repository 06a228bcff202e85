"""Controls of the sentences about a restored copy."""

from __future__ import annotations

from datetime import UTC, datetime
from functools import partial

from holdfast.stores.postgres.restore import rules
from holdfast.stores.postgres.restore.drill import StartedRestore
from holdfast.stores.postgres.restore.loss import ArchivedRange
from holdfast.stores.postgres.restore.restore_method import ArchiveState, LossWindow
from holdfast.stores.postgres.restore.restore_monitor import RestoreMonitor
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.ledger import StoredRow
from holdfast.verdicts.restore import DurationBounds
from support.tests.controls.control import Control, fake, thing

_WRITES = [Attempt("direct", seq, seq, seq, seq + 0.5, "ok") for seq in range(100)]  # one a second


def _pinned(took: float = 20, has: int = 90) -> StartedRestore:
    """A drill that promises one minute of each, and whose copy has the first writes."""
    sql = fake(ask=lambda *_: [{"name": "public.orders", "has_rows": None}])
    rows = [StoredRow("direct", seq, "") for seq in range(has)]
    server = fake(rows=lambda _: rows, last_replayed_commit=lambda: None, address="copy", table="ledger")
    arrival = fake(wait=lambda _: DurationBounds(took - 1, took), server=server, plan=None)
    arrival.timeout_error = partial(RestoreMonitor.timeout_error, arrival)
    drill = fake(
        restore=fake(rto_s=60, rpo_s=60),
        cycle=LossWindow(30, rules.RARE_WAL.found("archive_timeout is 30 s")),
        database=fake(sql=sql, primary_address="live", entry=fake(tables={})),
        world=fake(traffic=fake(attempts=lambda _: _WRITES, ledger="ledger")),
        live_tables={},
        reader=lambda _: sql,
    )
    return StartedRestore(
        drill, ArchiveState("the WAL", wal="1"), ArchivedRange(), (100, 101), datetime(2026, 1, 1, tzinfo=UTC), arrival
    )


CONTROLS: dict[str, Control] = {
    "time of a restore": thing(_pinned(), _pinned(took=70)),
    "agreed time of a restore": thing(_pinned(), _pinned(took=70)),
    "loss of a restore": thing(_pinned(), _pinned(has=30)),
    "agreed loss of a restore": thing(_pinned(), _pinned(has=30)),
}
