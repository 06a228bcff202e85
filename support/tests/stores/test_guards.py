"""The guards refuse any fault that would hit the primary of an unsafe Redis, whatever the fault's declared target."""

from __future__ import annotations

from contextlib import nullcontext
from typing import Any

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.checks.workloads import rollout
from holdfast.faults.crashes import PodsKilled, ProcessesKilled
from holdfast.faults.drain import NodeDrained
from holdfast.faults.node_agent.effects import ContainersFrozen, PodsCutOff, bidirectional_rules
from holdfast.faults.pods import PodDeleted
from holdfast.faults.processes import ContainerRef, ProcessesFrozen
from holdfast.stores.redis.switchover import SentinelFailover
from support.tests.controls.control import fake
from support.tests.stores.lab import ADDRESSES, STORES_NAMESPACE
from support.tests.stores.redis_lab import LocalRedis, namespace
from support.tests.stores.test_redis_findings import harmless, watched

pytestmark = pytest.mark.servers

SERVER, SIDECAR = (
    ContainerRef(STORES_NAMESPACE, "redis-0", "redis"),
    ContainerRef(STORES_NAMESPACE, "redis-0", "sentinel"),
)


def judged(world: Any, fault: Any, code: str) -> None:
    with pytest.raises(Refusal, match=code) if code else nullcontext():
        harmless(world, fault)


def test_a_full_drain_is_refused_if_it_would_also_evict_an_unsafe_primary(servers: LocalRedis) -> None:
    world = watched(servers, "")
    drain = NodeDrained(fake(run="run", source=None), "one", STORES_NAMESPACE, ["web-0"], 60)
    judged(world, drain, "")
    drain.everybody = True
    judged(world, drain, "redis-no-aof")


def test_a_sentinel_in_the_masters_pod_may_be_hit(servers: LocalRedis) -> None:
    world = watched(servers, "")
    for place, code in ((SIDECAR, ""), (SERVER, "redis-no-aof")):
        judged(world, ProcessesKilled(place, []), code)
        judged(world, ProcessesFrozen([place], [], 30), code)
        judged(world, ContainersFrozen(fake(), STORES_NAMESPACE, [place.pod], 30, place.container), code)
    judged(world, SentinelFailover(SIDECAR, "mymaster", list), "")


def test_a_master_that_is_cut_off_from_its_sentinels_is_replaced_while_clients_reach_it(servers: LocalRedis) -> None:
    world = watched(servers, "appendonly yes")
    for others, code in ((list(ADDRESSES), "redis-writes-without-replica"), (["10.0.0.9"], "")):
        judged(
            world,
            PodsCutOff(fake(), STORES_NAMESPACE, ["redis-0"], 60, "cut off", bidirectional_rules(1, addresses=others)),
            code,
        )


def test_a_hang_that_trips_the_liveness_probe_counts_as_a_crash(servers: LocalRedis) -> None:
    servers.start_replicated("", ADDRESSES[:1])
    world = servers.scenario_in(namespace(ADDRESSES[:1]))
    (container,) = world.installation.cluster.objects["pods", STORES_NAMESPACE, "redis-0"]["spec"]["containers"]
    hang = ProcessesFrozen([SERVER], [], 30)
    cut = PodsCutOff(fake(), STORES_NAMESPACE, ["redis-0"], 30, "cut off", bidirectional_rules(1), probed=False)
    for probe, of_hang, of_cut in (
        (None, "", ""),
        ({"exec": {"command": ["ping"]}, "periodSeconds": 60}, "", ""),
        ({"exec": {"command": ["ping"]}}, "redis-no-aof", ""),
        ({"tcpSocket": {"port": 6379}}, "redis-no-aof", "redis-no-aof"),
    ):
        container |= {"livenessProbe": probe} if probe else {}
        judged(world, hang, of_hang)
        judged(world, cut, of_cut)


def test_a_replica_that_would_not_be_restarted_is_not_hit(servers: LocalRedis) -> None:
    world = watched(servers, "appendonly yes")
    world.installation.cache.failover_blocked = lambda: "the failover is paused"
    judged(world, PodsKilled(STORES_NAMESPACE, ["redis-1"]), "failover-paused")


def test_a_rollout_is_refused_if_the_store_would_lose_its_data(
    servers: LocalRedis, monkeypatch: pytest.MonkeyPatch
) -> None:
    world = watched(servers, "")
    world.traffic = fake()
    for name in ("start_counting_requests", "injector"):
        monkeypatch.setattr(rollout, name, lambda _: None)
    with pytest.raises(Refusal, match="redis-no-aof"):
        rollout._roll_out(world, "a new version", {}, workload="sessions")


def test_a_store_may_refuse_faults_that_wait_for_its_pods_to_terminate(
    servers: LocalRedis, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(pods: Any) -> None:
        raise Refusal(f"{pods[0].name} would not end.", "", ExitCode.UNSAFE_TARGET)

    monkeypatch.setattr("holdfast.scenario.guards.safety.blocking_findings", lambda *_: [])
    world = watched(servers, "")
    world.installation.cache.demand_evictable = refuse  # not on the class, whose abilities `isinstance` would cache
    judged(
        world,
        NodeDrained(fake(run="run", source=None), "one", STORES_NAMESPACE, ["redis-0"], 60),
        "redis-0 would not end",
    )
    judged(world, PodDeleted(STORES_NAMESPACE, "redis-0"), "redis-0 would not end")
    judged(world, PodDeleted(STORES_NAMESPACE, "redis-0", by_force=True), "")
    judged(world, PodsKilled(STORES_NAMESPACE, ["redis-0"]), "")


def test_a_companion_that_keeps_data_is_guarded_as_a_primary(
    servers: LocalRedis, monkeypatch: pytest.MonkeyPatch
) -> None:
    world = watched(servers, "")
    sentinels = world.installation.cache.sentinels
    kill = PodsKilled(STORES_NAMESPACE, [sentinels.ready_pods()[0].name])
    judged(world, kill, "")
    monkeypatch.setattr(type(sentinels.entry), "keeps_data", True)
    judged(world, kill, "redis-no-aof")


def test_every_data_directory_must_be_on_a_pvc(servers: LocalRedis, monkeypatch: pytest.MonkeyPatch) -> None:
    cache = watched(servers, "").installation.cache
    for body in cache.system.parts.pod_objects(cache.name):
        spec = cache.system.cluster.objects["pods", STORES_NAMESPACE, body["metadata"]["name"]]["spec"]
        spec["containers"] = [{"name": cache.entry.container, "volumeMounts": [{"name": "data", "mountPath": "/one"}]}]
        spec["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    for folders, safe in ((["/one/a", "/one/b"], True), (["/one/a", "/two"], False)):
        monkeypatch.setattr(cache, "data_folders", lambda _, folders=folders: folders)
        assert (not cache.ephemeral_data_risks()) is safe
