"""The fallback `Manager`, for a PostgreSQL that has no failover manager or one without a supported API."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from holdfast.plugin.discovery import Json
from holdfast.plugin.faults import Fault
from holdfast.plugin.store import ClientTimeouts, Pod, SqlError, Store, Unknown
from holdfast.stores.postgres.settings import SYNCHRONOUS_MODE, FailoverSettings, UnknownTiming

_STANDBY_NAMES_SQL = "SELECT current_setting('synchronous_standby_names') AS names"
_QUERY_TIMEOUT_S = 3.0


class BySql:
    """A `Manager` that uses only SQL. Each member reports its role, and the write endpoint shows where writes go."""

    repoints_replicas = True
    keeps_record = False

    def __init__(self, database: Store) -> None:
        self._database = database

    def recorded_primary(self, address: Json) -> str:
        """Return an empty string, because there is no leader record that names the primary."""
        del address
        return ""

    def synchronous(self) -> str | None:
        """Return None, because there is no record of the synchronous replicas."""
        return None

    def named_by(self, pod: Pod, within: float) -> tuple[Sequence[str] | None, str]:
        """Return no names and no error, because the members do not know the name of the primary."""
        del pod, within
        return None, ""

    def stopped(self) -> Collection[str]:
        """Return no names, because only a failover manager could report which members are stopped."""
        return ()

    def require_access(self, pods: Sequence[Pod], errors: Mapping[str, str]) -> None:
        """Do nothing, because there is no manager API that could deny access."""

    def settings(self) -> Mapping[str, Any]:
        """Return the primary's synchronous replication settings, or an empty mapping if they cannot be read."""
        database = self._database
        try:
            names = database.sql.value(database.leading_pod().ip, _STANDBY_NAMES_SQL, within=_QUERY_TIMEOUT_S)
        except SqlError, Unknown:
            return {}
        return {SYNCHRONOUS_MODE: bool(names), "synchronous_standby_names": names}

    def timing(self, settings: Mapping[str, Any], clients: ClientTimeouts) -> FailoverSettings:
        """Return failover settings without timeouts, because SQL does not show how long a failover takes."""
        return UnknownTiming(0, 0, clients.deadline, clients.pool_wait, bool(settings.get(SYNCHRONOUS_MODE)))

    def history(self) -> list[list[Any]]:
        """Return an empty list, because changes of primary are not recorded."""
        return []

    def handover(self, primary: Pod, candidate: str, *, awaited: bool) -> Fault:
        """Raise Unknown, because a switchover cannot be requested through SQL."""
        del primary, candidate, awaited
        raise Unknown(f"holdfast cannot request a switchover of the {self._database.name}")
