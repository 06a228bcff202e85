"""The API for adding a PostgreSQL manager. Use it with `holdfast.plugin.store` and `holdfast.plugin.discovery`.

The entry point names a `ManagerKind`, which combines a `ManagerSection` (its key in a profile) and a `Manager`.
A switchover is a `Switchover` from `holdfast.plugin.store`, or a `Fault` from `holdfast.plugin.faults`.

The section must define `roles`; three empty strings mean that no pod label holds the role. `discover` builds its
profile entries with `entry_of`. A workload for which it yields no `DiscoveredComponent` is described as if there were
no plugin. A crash fault also kills the manager's `processes`.
"""

from holdfast.faults.scripts import Processes
from holdfast.scenario.platform.installation import ClientTimeouts
from holdfast.stores.postgres.by_sql import BySql
from holdfast.stores.postgres.discovery import entry_of
from holdfast.stores.postgres.manager import Manager, ManagerKind
from holdfast.stores.postgres.section import ManagerSection
from holdfast.stores.postgres.settings import FailoverSettings, UnknownTiming

__all__ = [
    "BySql",
    "ClientTimeouts",
    "FailoverSettings",
    "Manager",
    "ManagerKind",
    "ManagerSection",
    "Processes",
    "UnknownTiming",
    "entry_of",
]
