"""What can be looked up in any system, by the words of the features; nothing is changed by it."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from support.components import readiness, volumes
from support.components.autoscaler import autoscaler
from support.components.configuration import configuration, in_use
from support.components.installation import Installation
from support.components.leaders import Leader
from support.components.postgres import backup, tables
from support.components.postgres.cluster import Postgres
from support.components.quota import capacity, quota, usage
from support.components.redis.cluster import Redis
from support.components.workloads import restarts
from support.components.workloads.workloads import Workload
from support.waiting import Unknown
from support.world import World

LookUp = Callable[[World], object]  # gives what the scenario's next sentences speak of

_READERS: Mapping[str, Callable[[Installation], object]] = {
    "the parts of the system": readiness.read,
    "the restarts of all parts": restarts.read_lives,
    "the internal addresses": readiness.look_up,
    "the disks": volumes.read_claims,
    "the resource limits": quota.read_quota,
    "the needs of the busiest day": capacity.add_up,
    "the rules of the automatic scaling": autoscaler.read_rules,
    "the settings and passwords": configuration.read_configuration,
    "the settings and passwords in use": in_use.ask_instances,
    "the processor and memory figures": usage.read,
    "the backups": backup.read_latest,
    "the databases": tables.look_up,
}


def _of_system(read: Callable[[Installation], object]) -> LookUp:
    return lambda world: read(world.installation)


SUBJECTS: Mapping[str, LookUp] = {words: _of_system(read) for words, read in _READERS.items()}


def leader_of(name: str) -> LookUp:
    """The leader of the store that the profile calls so. Raises Unknown when it has none."""

    def look_up(world: World) -> Leader:
        store = world.the(Workload, name)
        if not isinstance(store, Postgres | Redis):
            raise Unknown(f"nobody leads the {name}")
        return Leader(store)

    return look_up
