"""What a PostgreSQL manager needs, beside `holdfast.plugin.store` and `holdfast.plugin.discovery`.

The entry point names a `ManagerKind`, which joins a `ManagerSection` (its key in a profile) and a `Manager`.
A switchover is a `Switchover` of `holdfast.plugin.store`, or a `Fault` of `holdfast.plugin.faults`.

The section must define `roles`; three empty strings say that no pod label holds the role. `discover` makes its entries
with `entry_of`; a workload that no `Found` covers is described without a plugin. A crash also kills the `processes`.
"""

from holdfast.faults.scripts import Processes
from holdfast.scenario.platform.installation import Clients
from holdfast.stores.postgres.by_sql import BySql
from holdfast.stores.postgres.discovery import entry_of
from holdfast.stores.postgres.manager import Manager, ManagerKind
from holdfast.stores.postgres.section import ManagerSection
from holdfast.stores.postgres.settings import FailoverSettings, UnknownTiming

__all__ = [
    "BySql",
    "Clients",
    "FailoverSettings",
    "Manager",
    "ManagerKind",
    "ManagerSection",
    "Processes",
    "UnknownTiming",
    "entry_of",
]
