"""A fault: one statement holds a lock for a while.

Uses holdfast's internal modules to prove a new kind of fault and record it for the janitor.
"""

from __future__ import annotations

import contextlib
import secrets
import threading
from collections.abc import Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast import Cluster, ObserverError, SqlClient, SqlError
from holdfast.faults.intents import ByItself, Remedy
from holdfast.faults.proof import wait_for_evidence
from holdfast.plugin.faults import BaseFault, FaultSpec, effects

_ACQUIRE_TIMEOUT_S = 10.0
_FROM_LOCK_HOLDERS = "FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND strpos(query, %s) > 0"


@dataclass(slots=True)
class LockHeld(BaseFault):
    """A fault in which one SQL statement takes a lock and sleeps. The lock ends by itself, even if the run dies."""

    spec = FaultSpec(
        kind="lock-held",
        mechanism="SQL (holds a lock)",
        effects=effects.NONE,
        permissions=(),
    )

    namespace: str
    target: str  # what is locked, in words
    sql: SqlClient = field(repr=False)
    host: str
    lock_statement: str  # in PL/pgSQL, such as LOCK TABLE orders
    seconds: float
    # Identifies the statement in pg_stat_activity.
    _mark: str = field(default_factory=lambda: f"holdfast-{secrets.token_hex(6)}", init=False)

    def precheck(self, cluster: Cluster) -> str:
        del cluster
        return f"this fault holds {self._count_lock_holders()} locks"

    def remedies(self) -> Sequence[Remedy]:
        return [ByItself(f"the lock ends after {self.seconds:g} s")]

    def inject(self, cluster: Cluster) -> None:
        """Start the locking statement in a background thread."""
        del cluster
        threading.Thread(target=self._hold_lock, daemon=True).start()

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the statement sleeps, which means that it holds the lock."""
        del cluster
        wait_for_evidence(
            lambda _: self._count_lock_holders(),
            equal_to(1),
            min(within, _ACQUIRE_TIMEOUT_S),
            f"{self.target} must be locked",
        )
        return f"{self.target} is locked"

    def revert(self, cluster: Cluster) -> None:
        """Release the lock by cancelling the statement, if it is still sleeping."""
        del cluster
        self.sql.ask(self.host, f"SELECT pg_cancel_backend(pid) {_FROM_LOCK_HOLDERS}", [self._mark])

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        del cluster
        wait_for_evidence(
            lambda _: self._count_lock_holders(), equal_to(0), within, f"{self.target} must be unlocked again"
        )
        return f"{self.target} is unlocked again"

    def _hold_lock(self) -> None:
        """Take the lock, and block until the time is over or the statement is cancelled."""
        statement = f"DO $$ BEGIN {self.lock_statement}; PERFORM pg_sleep({self.seconds:g}); END $$ -- {self._mark}"
        with contextlib.suppress(SqlError, ObserverError):  # verify_injected() detects a failure
            self.sql.ask(self.host, statement, within=self.seconds + _ACQUIRE_TIMEOUT_S)

    def _count_lock_holders(self) -> int:
        """Return the number of database sessions that hold this fault's lock."""
        return int(self.sql.value(self.host, f"SELECT count(*) {_FROM_LOCK_HOLDERS}", [self._mark]))
