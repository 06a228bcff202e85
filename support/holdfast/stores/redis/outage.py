"""The loss of all servers and Sentinels of a Redis at once."""

from __future__ import annotations

from holdfast.base.english import the
from holdfast.base.errors import Skipped
from holdfast.failover.failover import Failover, begin
from holdfast.faults.crashes import PodsKilled
from holdfast.profiles.stores import CACHE
from holdfast.scenario.world import World
from holdfast.stores.redis.cluster import redis_of
from holdfast.stores.redis.writer import services_of
from holdfast.verdicts import recovery_budget


def lose_everything(world: World) -> Failover:
    """Every pod is killed and deleted at the same moment."""
    redis = redis_of(world.installation)
    asked = redis.sentinels if redis.entry.sentinel else redis
    if redis.entry.asks_for_master and not services_of(asked):
        raise Skipped(f"no Service leads to {the(asked.name)}, so its new pods could not be found")
    incident = begin(world, CACHE)
    pods = {pod.name: pod for workload in (redis, asked) for pod in workload.ready_pods()}
    fault = PodsKilled(redis.system.namespace, list(pods))
    return incident.strike(fault, recovery_budget.delivered(), list(pods.values()))
