"""A PostgreSQL that is known by SQL alone: under a manager that holdfast cannot ask, or under none."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.clients.sql import SqlError
from holdfast.failover.store import Store
from holdfast.faults.base import Fault
from holdfast.kube import Json
from holdfast.scenario.platform.installation import Clients
from holdfast.scenario.platform.workloads import Pod
from holdfast.stores.postgres.settings import MODE, FailoverSettings, UnknownTiming

_STANDBYS = "SELECT current_setting('synchronous_standby_names') AS names"
_ASK_S = 3.0


class BySql:
    """A Manager that uses only SQL: the members say which is the primary, and the way in says where writes go."""

    repoints_replicas = True
    keeps_record = False

    def __init__(self, database: Store) -> None:
        self._database = database

    def leader(self, address: Json) -> str:
        del address
        return ""

    def synchronous(self) -> str | None:
        return None

    def named_by(self, pod: Pod, within: float) -> tuple[Sequence[str] | None, str]:
        del pod, within
        return None, ""

    def stopped(self) -> Collection[str]:
        return ()

    def demand_access(self, pods: Sequence[Pod], errors: Mapping[str, str]) -> None:
        """There is no API."""

    def settings(self) -> Mapping[str, Any]:
        """The primary's."""
        database = self._database
        try:
            names = database.sql.value(database.leading_pod().ip, _STANDBYS, within=_ASK_S)
        except (SqlError, Unknown):
            return {}
        return {MODE: bool(names), "synchronous_standby_names": names}

    def timing(self, settings: Mapping[str, Any], clients: Clients) -> FailoverSettings:
        return UnknownTiming(0, 0, clients.deadline, clients.pool_wait, bool(settings.get(MODE)))

    def history(self) -> list[list[Any]]:
        return []

    def handover(self, leader: Pod, candidate: str, *, awaited: bool) -> Fault:
        del leader, candidate, awaited
        raise Unknown(f"holdfast cannot ask the {self._database.name} for a switchover")
