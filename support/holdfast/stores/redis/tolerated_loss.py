"""The checks for lost writes that tolerate some loss, and say so in their steps.

Redis replies OK before a replica has a write, and usually before it is on disk. `no data is lost` and `the data that
the cache has confirmed is still there` make no allowance for that.
"""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from holdfast.plugin.checks import Comparison
from holdfast.plugin.store import MEMBER_QUERY_TIMEOUT_S, Deadline, Failover, World, check_confirmed_data
from holdfast.plugin.traffic import Attempt, Incident
from holdfast.stores.redis.cluster import redis_of
from holdfast.stores.redis.section import CACHE

REPLICATED_DATA = "data that the cache has copied to a replica"
DATA_ON_DISK = "data that the cache has saved to disk"
_FSYNC_DELAY_S = 2.0  # how long `appendfsync everysec` may postpone a write to the file while an fsync is running


def check_replicated_data(world: World, noun: str = CACHE) -> Comparison:
    """Read the scenario's writes back, and report the lost ones that a replica had acknowledged."""
    return replace(check_confirmed_data(world, noun, may_be_lost=_unreplicated_writes), name=REPLICATED_DATA)


def check_data_on_disk(world: World, noun: str = CACHE) -> Comparison:
    """Read the scenario's writes back, and report the lost ones that `appendfsync` should have flushed to disk."""
    return replace(check_confirmed_data(world, noun, may_be_lost=_unsynced_writes), name=DATA_ON_DISK)


def _confirmed_writes(incident: Incident) -> list[Attempt]:
    return [write for write in incident.traffic.attempts(*incident.traffic.writers) if write.ok]


def _unreplicated_writes(incident: Incident) -> list[Attempt]:
    """Return the writes that no replica acknowledged. A client that stays connected never waits for a replica."""
    never_wait = incident.traffic.specification.extra_writers
    writes = [
        replace(write, outcome="uncopied") if write.probe in never_wait else write
        for write in _confirmed_writes(incident)
    ]
    if isinstance(incident, Failover) and incident.noun == CACHE:
        return incident.unreplicated_writes(writes)
    return [write for write in writes if write.outcome == "uncopied"]


def _unsynced_writes(incident: Incident) -> list[Attempt]:
    """Return the writes of the last two seconds before the fault.

    There are none with `appendfsync always`, and none if a setting such as `appendonly no` would explain their loss.
    """
    redis = redis_of(incident.system)
    if redis.setting(redis.leading_pod(), "appendfsync") == "always" or redis.risks(Deadline(MEMBER_QUERY_TIMEOUT_S)):
        return []
    since = incident.fault_started_at - _FSYNC_DELAY_S
    writes = _confirmed_writes(incident)
    return [write for write in writes if since <= write.end and write.start <= incident.injected_at]


# The phrases of the step "the ... is still there". The traffic plan reads `noun` to know which writers it needs.
PHRASES = {
    REPLICATED_DATA: partial(check_replicated_data, noun=CACHE),
    DATA_ON_DISK: partial(check_data_on_disk, noun=CACHE),
}
