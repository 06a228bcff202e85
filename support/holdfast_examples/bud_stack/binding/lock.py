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
from holdfast.faults.proof import seen
from holdfast.plugin.faults import Permission

_GETTING_S = 10.0  # seconds in which a lock is to be had, beside those for which it is held
_HOLDERS = "FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND strpos(query, %s) > 0"


@dataclass(slots=True)
class LockHeld:
    """One statement takes a lock and sleeps: the database itself ends it, whatever becomes of the run."""

    namespace: str
    target: str  # what is locked, in words
    sql: SqlClient = field(repr=False)
    host: str
    locking: str  # in PL/pgSQL, such as LOCK TABLE orders
    seconds: float
    kind: str = field(default="lock-held", init=False)
    _mark: str = field(
        default_factory=lambda: f"holdfast-{secrets.token_hex(6)}", init=False
    )  # identifies the statement

    def rights(self) -> Sequence[Permission]:
        return []

    def precheck(self, cluster: Cluster) -> str:
        del cluster
        return f"{self._holders()} locks of the suite"

    def remedies(self) -> Sequence[Remedy]:
        return [ByItself(f"the lock ends after {self.seconds:g} s")]

    def inject(self, cluster: Cluster) -> None:
        """Sends the statement, and does not wait for its end."""
        del cluster
        threading.Thread(target=self._hold, daemon=True).start()

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """The statement sleeps, so it has the lock."""
        del cluster
        seen(lambda _: self._holders(), equal_to(1), min(within, _GETTING_S), f"{self.target} must be locked")
        return f"{self.target} is locked"

    def revert(self, cluster: Cluster) -> None:
        """Ends the statement, if it still sleeps."""
        del cluster
        self.sql.ask(self.host, f"SELECT pg_cancel_backend(pid) {_HOLDERS}", [self._mark])

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        del cluster
        seen(lambda _: self._holders(), equal_to(0), within, f"{self.target} must be free again")
        return f"{self.target} is free again"

    def _hold(self) -> None:
        statement = f"DO $$ BEGIN {self.locking}; PERFORM pg_sleep({self.seconds:g}); END $$ -- {self._mark}"
        with contextlib.suppress(SqlError, ObserverError):  # whether it holds the lock is seen from outside
            self.sql.ask(self.host, statement, within=self.seconds + _GETTING_S)

    def _holders(self) -> int:
        return int(self.sql.value(self.host, f"SELECT count(*) {_HOLDERS}", [self._mark]))
