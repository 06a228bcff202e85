"""Injects a complete Redis outage, in which all servers and Sentinels are lost at once."""

from __future__ import annotations

from holdfast.plugin.faults import PodLoss, prepare_failover
from holdfast.plugin.store import Failover, Skipped, World, startup_budget, the
from holdfast.stores.redis.cluster import redis_of
from holdfast.stores.redis.section import CACHE
lazy from holdfast.stores.redis.writer import service_addresses


def kill_all_redis_pods(world: World) -> Failover:
    """Kill and delete all Redis and Sentinel pods at the same moment, and return the incident."""
    redis = redis_of(world.installation)
    lookup_workload = redis.sentinels if redis.entry.sentinel else redis
    if redis.entry.looks_up_master and not service_addresses(lookup_workload):
        raise Skipped(f"no Service routes to {the(lookup_workload.name)}, so holdfast could not find the new pods")
    incident = prepare_failover(world, CACHE)
    pods = {pod.name: pod for pod in [*redis.ready_pods(), *lookup_workload.ready_pods()]}
    targets = [workload.fault_target(workload.ready_pods()) for workload in (redis, lookup_workload)]
    fault = redis.system.platform.faults.lose_all(targets, PodLoss.KILL)
    return incident.inject(fault, startup_budget(), list(pods.values()))
