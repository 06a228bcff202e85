"""Injects a complete Redis outage, in which all servers and Sentinels are lost at once."""

from __future__ import annotations

from holdfast.base.english import the
from holdfast.base.errors import Skipped
from holdfast.failover.failover import Failover, prepare_failover
from holdfast.faults.crashes import PodsKilled
from holdfast.profiles.stores import CACHE
from holdfast.scenario.world import World
from holdfast.stores.redis.cluster import redis_of
from holdfast.stores.redis.writer import service_addresses
from holdfast.verdicts import recovery_budget


def kill_all_redis_pods(world: World) -> Failover:
    """Kill and delete all Redis and Sentinel pods at the same moment, and return the incident."""
    redis = redis_of(world.installation)
    lookup_workload = redis.sentinels if redis.entry.sentinel else redis
    if redis.entry.looks_up_master and not service_addresses(lookup_workload):
        raise Skipped(f"no Service routes to {the(lookup_workload.name)}, so holdfast could not find the new pods")
    incident = prepare_failover(world, CACHE)
    pods = {pod.name: pod for pod in [*redis.ready_pods(), *lookup_workload.ready_pods()]}
    fault = PodsKilled(redis.system.namespace, list(pods))
    return incident.strike(fault, recovery_budget.startup_budget(), list(pods.values()))
