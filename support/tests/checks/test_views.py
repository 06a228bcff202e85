"""The observed state of workloads, Services, the database and the cache: each kind of problem is reported."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Any

import pytest

from holdfast.base.matchers.base import mismatch
from holdfast.kube import Json, NotFound
from holdfast.kube.workloads import why_not_started
from holdfast.scenario.platform.installation import ClientTimeouts
from holdfast.scenario.platform.services import ServiceEndpoint, ServiceState, have_ready_endpoints
from holdfast.scenario.platform.workloads import Pod, WorkloadReader, WorkloadState, have_all_pods_ready, read_pod
from holdfast.stores.postgres.settings import failover_settings
from holdfast.stores.postgres.view import ClusterView, PostgresMember, agrees_on_one_primary
from holdfast.stores.redis.view import CacheView, RedisServerState, SentinelView, agrees_on_one_master
from support.tests.explained import texts
from support.tests.fakes.shop_profile import SHOP

POD = Pod("db-0", "u0", "10.0.0.1", "n1", True, "r1", {"spilo-role": "master"}, 0, False, "")
STATE = WorkloadState("scheduler", "celery-beat", True, 1, 1, True, "r1", [POD], None)

PART_CASES: list[tuple[dict[str, Any], str]] = [
    ({"exists": False}, "scheduler celery-beat is missing"),
    ({"pods": [], "desired": 0}, "scheduler celery-beat has 0 of 1 replicas"),
    ({"pods": [replace(POD, ready=False)]}, "has 0 of 1 replicas"),
    ({"pods": [replace(POD, leaving=True)]}, "has 0 of 1 replicas"),
    ({"pods": [replace(POD, revision="r0")]}, "pods of an older revision: db-0"),
    ({"pods": [POD, replace(POD, uid="u1")]}, "has 2 replicas instead of 1"),
    ({"exact": False, "desired": 2}, "has 1 of the 2 replicas it is set to"),
    ({"pods": [replace(POD, ready=False, problem="cannot start: x")]}, "db-0 cannot start: x"),
]


def test_a_healthy_workload_is_accepted() -> None:
    assert have_all_pods_ready().matches([STATE])


@pytest.mark.parametrize(("change", "words"), PART_CASES)
def test_an_unhealthy_workload_is_reported(change: dict[str, Any], words: str) -> None:
    states = [replace(STATE, **change)]
    assert not have_all_pods_ready().matches(states)
    assert words in mismatch(have_all_pods_ready(), states)


def test_a_system_without_workloads_is_not_healthy() -> None:
    assert "no workload was found" in mismatch(have_all_pods_ready(), [])


def waiting(reason: str, message: str) -> dict[str, Any]:
    return {"containerStatuses": [{"state": {"waiting": {"reason": reason, "message": message}}}]}


def test_a_missing_key_is_explained() -> None:
    told = "couldn't find key app-password in Secret jewelry-shop/postgres-secrets"
    wanted = "cannot start: key app-password missing in Secret postgres-secrets"
    assert why_not_started(waiting("CreateContainerConfigError", told)) == wanted
    assert (
        why_not_started(waiting("ImagePullBackOff", "no such image")) == "cannot start: ImagePullBackOff no such image"
    )


def body(name: str, **status: Any) -> Json:
    ready = {"type": "Ready", "status": "True"}
    labels, owner = {"pod-template-hash": "h2"}, {"kind": "ReplicaSet", "name": "h2"}
    return {
        "metadata": {"name": name, "uid": f"u-{name}", "labels": labels, "ownerReferences": [owner]},
        "spec": {"nodeName": "n1"},
        "status": {"podIP": "10.0.0.9", "conditions": [ready], **status},
    }


def test_a_pod_is_read() -> None:
    waiting = {"state": {"waiting": {"reason": "CrashLoopBackOff", "message": "again"}}, "restartCount": 3}
    pod = read_pod(body("a", containerStatuses=[waiting]))
    assert (pod.ready, pod.restarts, pod.revision, pod.problem) == (
        True,
        3,
        "h2",
        "cannot start: CrashLoopBackOff again",
    )
    assert pod.last_end == ""
    killed = {"terminated": {"reason": "Error", "exitCode": 137, "finishedAt": "2026-01-02T03:04:05Z"}}
    back = {"state": {"running": {}}, "lastState": killed, "restartCount": 1}
    assert read_pod(body("c", containerStatuses=[back])).last_end == "Error, exit code 137, at 2026-01-02T03:04:05Z"
    unplaced = {"type": "PodScheduled", "status": "False", "message": "0/3 nodes"}
    assert read_pod(body("b", conditions=[unplaced])).problem == "cannot be scheduled: 0/3 nodes"


class FakeCluster:
    """Answers from a table of kinds."""

    def __init__(self, objects: Mapping[str, list[Json]]) -> None:
        self.objects = objects

    def get(self, kind: str, name: str, namespace: str | None = None) -> Json:
        for found in self.objects.get(kind, []):
            if found["metadata"]["name"] == name:
                return found
        raise NotFound(404, "NotFound", name)

    def list(self, kind: str, namespace: str | None = None, labels: str = "", fields: str = "") -> list[Json]:
        return self.objects.get(kind, [])


def parts(objects: Mapping[str, list[Json]]) -> WorkloadReader:
    return WorkloadReader(FakeCluster(objects), SHOP)  # type: ignore[arg-type]


def deployment(name: str, replicas: int) -> Json:
    metadata = {"name": name, "uid": "d", "creationTimestamp": "2026-01-01T00:00:00Z"}
    return {"metadata": metadata, "spec": {"replicas": replicas}, "status": {}}


def replica_set(number: int, template: str) -> Json:
    annotations = {"deployment.kubernetes.io/revision": str(number)}
    owner, labels = [{"kind": "Deployment", "name": "celery-beat"}], {"pod-template-hash": template}
    metadata = {"name": template, "annotations": annotations, "labels": labels, "ownerReferences": owner}
    return {"metadata": metadata}


def test_replicas_are_compared_with_the_profile_and_not_the_spec() -> None:
    state = parts({"deployments": [deployment("celery-beat", 0)]}).state("scheduler")
    assert texts(state.complaints()) == ["scheduler celery-beat has 0 of 1 replicas"]


def test_the_newest_revision_counts_and_finished_pods_do_not() -> None:
    objects = {
        "deployments": [deployment("celery-beat", 1)],
        "replicasets": [replica_set(1, "h1"), replica_set(2, "h2")],
        "pods": [body("a"), body("job", phase="Succeeded")],
    }
    state = parts(objects).state("scheduler")
    assert (state.revision, [pod.name for pod in state.ready], state.complaints()) == ("h2", ["a"], [])


def test_the_autoscaler_decides_within_the_promised_bounds() -> None:
    for desired, wanted in ((1, 3), (4, 4), (9, 5)):
        assert parts({"deployments": [deployment("django", desired)]}).state("application").wanted == wanted


def test_an_entry_without_a_workload_is_missing() -> None:
    assert texts(parts({}).state("scheduler").complaints()) == ["scheduler celery-beat is missing"]


ARRIVAL = ServiceEndpoint("redis", 6379, "a", 6379)
ADDRESS = ServiceState(
    "redis", True, frozenset({6379}), frozenset({6379}), frozenset({"a"}), frozenset({"a"}), "cache", [ARRIVAL]
)


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({"exists": False}, "does not exist"),
        ({"ports": frozenset()}, "lacks the ports 6379 (it has none)"),
        ({"ports": frozenset({80})}, "lacks the ports 6379 (it has 80)"),
        ({"endpoint_ips": frozenset()}, "has no ready endpoints"),
        ({"endpoints": []}, "redis maps 6379 to a targetPort that no pod has"),
        ({"endpoint_ips": frozenset({"a", "b"})}, "not ready pods of its workload: b"),
        ({"expected_ips": frozenset({"a", "c"})}, "does not route to the ready pods at c"),
        (
            {"endpoint_ips": frozenset({"a", "b"}), "foreign_pods": {"b": "a-migration"}, "owner": "StatefulSet redis"},
            "the Service redis also leads to pod a-migration, which does not belong to the StatefulSet redis",
        ),
    ],
)
def test_a_wrong_address_is_named(change: dict[str, Any], words: str) -> None:
    assert have_ready_endpoints().matches([ADDRESS])
    assert words in mismatch(have_ready_endpoints(), [replace(ADDRESS, **change)])


def member(number: int, role: str, **others: Any) -> PostgresMember:
    pod = replace(POD, name=f"db-{number}", uid=f"u{number}", ip=f"10.0.0.{number}")
    given: dict[str, Any] = {"in_recovery": number != 0, "receiver": "streaming" if number else ""}
    given |= {"reported_primaries": ["db-0"], "timeline": 4}
    return PostgresMember(pod, role, **{**given, **others})


def replication(**others: Any) -> list[dict[str, Any]]:
    first = {"name": "db-1", "state": "streaming", "sync_state": "sync", "lag": 0}
    return [{**first, **others}, {"name": "db-2", "state": "streaming", "sync_state": "async", "lag": 0}]


DATABASE = ClusterView(
    [member(0, "master"), member(1, "replica"), member(2, "replica")],
    "db-0",
    "10.0.0.0",
    "db-1",
    replication(),
    {"synchronous_mode": True},
)


def with_member(number: int, **change: Any) -> ClusterView:
    members = [
        replace(current, **change) if current.name == f"db-{number}" else current for current in DATABASE.members
    ]
    return replace(DATABASE, members=members)


DATABASE_CASES: list[tuple[Callable[[], ClusterView], str]] = [
    (lambda: replace(DATABASE, primary_ip=""), "no member has the IP address"),
    (
        lambda: replace(DATABASE, primary_ip="", write_addresses=["10.0.0.0", "10.0.0.2"]),
        "the address for writes leads to a replica, too: db-2",
    ),
    (lambda: replace(DATABASE, recorded_primary="db-2"), "the leader record names db-2"),
    (lambda: with_member(1, label="master"), "2 members are labelled primary: db-0, db-1"),
    (lambda: with_member(2, in_recovery=False), "should accept writes, but these do: db-0, db-2"),
    (lambda: with_member(2, error="does not answer"), "db-2 does not answer"),
    (lambda: with_member(2, reported_primaries=["db-2"]), "db-2 reports db-2 as the primary"),
    (lambda: with_member(1, receiver=""), "db-1 does not stream from db-0"),
    (lambda: with_member(1, timeline=3), "db-1 is on timeline 3, but the primary is on 4"),
    (lambda: replace(DATABASE, replication=replication(lag=2_000_000)), "2000000 bytes behind"),
    (lambda: replace(DATABASE, members=DATABASE.members[:2]), "1 replicas instead of 2"),
    (
        lambda: replace(DATABASE, replication=replication(sync_state="async"), settings={"synchronous_mode": False}),
        "no synchronous replica (synchronous_mode is false)",
    ),
    (lambda: replace(DATABASE, unsafe_durability=["a write is confirmed before"]), "a write is confirmed before"),
    (lambda: replace(DATABASE, synchronous_replicas="db-2"), "lists db-2 as synchronous, but the primary lists db-1"),
]


def test_database_members_that_agree_are_accepted() -> None:
    assert agrees_on_one_primary(2).matches(DATABASE), mismatch(agrees_on_one_primary(2), DATABASE)
    assert DATABASE.timeline == 4


@pytest.mark.parametrize(("view", "words"), DATABASE_CASES)
def test_database_members_that_disagree_are_reported(view: Callable[[], ClusterView], words: str) -> None:
    assert not agrees_on_one_primary(2).matches(view())
    assert words in mismatch(agrees_on_one_primary(2), view())


def server(number: int, role: str, **others: Any) -> RedisServerState:
    pod = replace(POD, name=f"redis-{number}", ip=f"10.0.1.{number}")
    followers = ["ip=a,state=online,lag=0", "ip=b,state=online,lag=1"] if role == "master" else []
    given: dict[str, Any] = {"replicas": followers, "master_link_status": "" if role == "master" else "up"}
    return RedisServerState(pod, role, **{**given, **others})


def watcher(number: int, **others: Any) -> SentinelView:
    pod = replace(POD, name=f"redis-sentinel-{number}")
    given: dict[str, Any] = {
        "master": "redis-0.redis-headless.shop.svc.cluster.local",
        "replica_count": 2,
        "other_sentinel_count": 2,
        "quorum": 2,
        "quorum_ok": True,
        "tilted": False,
        "unresolved_hosts": (),
    }
    return SentinelView(pod, **{**given, **others})


CACHE = CacheView(
    [server(0, "master"), server(1, "slave"), server(2, "slave")], [watcher(0), watcher(1), watcher(2)], 2
)


def watched(**others: Any) -> CacheView:
    return replace(CACHE, sentinels=[watcher(number, **others) for number in range(3)])


CACHE_CASES: list[tuple[Callable[[], CacheView], str]] = [
    (
        lambda: watched(replica_count=0, unresolved_hosts=["redis-1.redis"]),
        "Sentinels know 0 replicas: announced host names are not resolved",
    ),
    (lambda: watched(replica_count=0), "Sentinels know 0 replicas"),
    (lambda: watched(replica_count=1), "knows 1 replicas instead of 2"),
    (lambda: watched(other_sentinel_count=1), "knows 1 other Sentinels instead of 2"),
    (lambda: watched(quorum=1), "is set to a quorum of 1, but the profile expects 2"),
    (lambda: watched(quorum_ok=False), "has no quorum"),
    (lambda: watched(tilted=True), "TILT mode"),
    (lambda: watched(master="10.0.1.1"), "the Sentinels report a different master"),
    (lambda: watched(error="does not answer"), "does not answer"),
    (lambda: replace(CACHE, sentinels=CACHE.sentinels[:2]), "2 Sentinels instead of 3"),
    (lambda: replace(CACHE, sentinels=[watcher(0), watcher(1), watcher(2, master="redis-1.x")]), "the Sentinels name"),
    (lambda: replace(CACHE, servers=[server(0, "master"), server(1, "master")]), "2 servers claim to be the master"),
    (
        lambda: replace(CACHE, servers=[server(1, "master"), server(0, "slave")]),
        "the Sentinels report a different master",
    ),
    (lambda: replace(CACHE, servers=[server(0, "master", replicas=[])]), "has 0 online replicas"),
    (
        lambda: replace(CACHE, servers=[*CACHE.servers[:2], server(2, "slave", master_link_status="down")]),
        "has no link to its master",
    ),
    (lambda: replace(CACHE, servers=[*CACHE.servers[:2], server(2, "", error="is silent")]), "redis-2 is silent"),
]


def test_cache_members_that_agree_are_accepted() -> None:
    assert agrees_on_one_master(2, 3).matches(CACHE), mismatch(agrees_on_one_master(2, 3), CACHE)
    assert CACHE.master is not None


@pytest.mark.parametrize(("view", "words"), CACHE_CASES)
def test_cache_members_that_disagree_are_reported(view: Callable[[], CacheView], words: str) -> None:
    assert not agrees_on_one_master(2, 3).matches(view())
    assert words in mismatch(agrees_on_one_master(2, 3), view())


def test_a_lease_that_is_too_long_is_named() -> None:
    settings = failover_settings({"ttl": 80, "loop_wait": 2, "synchronous_mode": True}, ClientTimeouts())
    assert settings.blame(30) == ["lease of 80 s makes takeover slower than 30 s"]
    assert failover_settings({}, ClientTimeouts()).blame(1) == [], "settings that were not read are not the defaults"
    assert failover_settings({"ttl": 20, "loop_wait": 2}, ClientTimeouts()).blame(30) == []


def test_a_lease_below_the_minimum_counts_as_the_minimum() -> None:
    assert failover_settings({"ttl": 15, "loop_wait": 2}, ClientTimeouts()).lease == 20


@pytest.mark.parametrize(("value", "mode"), [(True, True), ("on", True), (False, False), ("off", False)])
def test_the_synchronous_mode_is_read_however_it_is_written(value: Any, mode: bool) -> None:
    assert failover_settings({"synchronous_mode": value}, ClientTimeouts()).synchronous_mode is mode
