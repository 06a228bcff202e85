"""Stores in another namespace. Both namespaces have a StatefulSet `db`, with pods of the same names."""

from __future__ import annotations

import base64
from dataclasses import dataclass
from typing import Any
from unittest import mock

import pytest
import yaml
from pydantic import ValidationError

from holdfast.base.errors import Refusal, Skipped
from holdfast.checks import rolling_drain
from holdfast.commands.profile_check.fault_plan.mechanisms import Mechanisms
from holdfast.discovery.namespace import read_namespace
from holdfast.discovery.profile_findings import findings_by_entry
from holdfast.faults import means
from holdfast.faults.base import blast_radius_of
from holdfast.faults.drain import NodeDrained
from holdfast.faults.guards import BlastRadius
from holdfast.faults.node_agent.fault import JobSettings
from holdfast.faults.pods import PodDeleted
from holdfast.faults.releases import RolloutFault
from holdfast.observer import presence
from holdfast.observer.install import JANITOR
from holdfast.profiles import Profile
from holdfast.profiles.observer import ObserverSection
from holdfast.profiles.stores import StoreSection
from holdfast.runner import rbac
from holdfast.runner.cluster_setup import create_guards
from holdfast.runner.lanes import plan_lanes
from holdfast.scenario.cleanup.drift import has_no_drift_from, snapshot_config
from holdfast.scenario.guards.safety import require_safe_fault
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import PodLoss, Workload, simultaneous_loss
from holdfast.scenario.world import World
from holdfast.stores.common.base_store import begin_writing
from holdfast.stores.redis.memory import read_memory
from support.tests.fakes.faults_fakes import FakeCluster, Sweep, ready_pod, shop
from support.tests.fakes.nodes_fake import Nodes
from support.tests.fakes.platforms import on_cluster

AGREED = {"data/db": "Its owners have agreed."}
ORDERS = {"statefulset": "db", "namespace": "data", "service": "db", "account": {"secret": "db/password"}}
SETTINGS = JobSettings("run", ObserverSection())


def profile_with(**keys: Any) -> Profile:
    body = {
        "promises": [],
        "cluster": {"namespace": "shop"},
        "workloads": {"app": {"statefulset": "db"}},
        "postgres": {"orders": ORDERS},
    }
    return Profile.model_validate(body | keys)


@pytest.fixture
def cluster() -> FakeCluster:
    cluster = shop()
    cluster.put("namespaces", {"metadata": {"name": "data", "labels": {"holdfast.dev/faults": "allowed"}}})
    cluster.put("leases", {"metadata": {"name": "run-run", "annotations": {JANITOR: "janitor"}}}, "holdfast")
    cluster.put("deployments", {"metadata": {"name": "janitor"}, "status": {"readyReplicas": 1}}, "holdfast")
    for namespace, address in (("shop", "10.0.0.1"), ("data", "10.0.0.2")):
        pod = ready_pod("db-0")
        pod["metadata"]["namespace"] = namespace
        pod["spec"]["nodeName"] = "two"
        pod["status"]["podIP"] = address
        cluster.put("pods", pod, namespace)
        password = base64.b64encode(f"password of {namespace}".encode())
        cluster.put("secrets", {"metadata": {"name": "db"}, "data": {"password": password}}, namespace)
    for name in ("db-1", "db-2"):
        cluster.objects["pods", "shop", name]["spec"]["nodeName"] = "three"
    return cluster


def world_of(cluster: FakeCluster, profile: Profile, subject: str = "") -> Any:
    world = World(mock.Mock(cluster=cluster, platform=on_cluster(cluster), profile=profile, run="run"), "test", subject)
    world.installation = Installation(world)
    return world


def check(cluster: FakeCluster, profile: Profile, fault: Any) -> None:
    create_guards(cluster.as_cluster(), profile, "run").check(fault.namespace, [], reach=blast_radius_of(fault))


@dataclass
class NodeLost(Sweep):
    node_name: str = "two"


ROLLOUT = RolloutFault("data", "db", {}, "a new version", 60)
REACHING = {
    "a pod": PodDeleted("data", "db-0"),
    "a rollout": ROLLOUT,
    "a fault that names no pods": Sweep("data"),
    "a node": NodeLost(""),
    "all nodes": Sweep(""),
    "a drain that only cordons its node": NodeDrained(SETTINGS, "two", "shop", ["db-0"], 60),
}


@pytest.mark.parametrize("name", REACHING)
def test_a_fault_that_reaches_the_store_needs_the_opt_in_and_the_label(cluster: FakeCluster, name: str) -> None:
    with pytest.raises(Skipped, match=r'faults_on: {data/db: "<reason>"}'):
        check(cluster, profile_with(allow={"test_data": AGREED}), REACHING[name])
    allowed = profile_with(allow={"faults_on": AGREED})
    check(cluster, allowed, REACHING[name])
    cluster.put("namespaces", {"metadata": {"name": "data"}})
    with pytest.raises(Refusal, match="data has not opted in"):
        check(cluster, allowed, REACHING[name])


@pytest.mark.parametrize("fault", [PodDeleted("shop", "db-0"), Sweep("shop"), NodeLost("", node_name="three")])
def test_other_faults_need_neither(cluster: FakeCluster, fault: Any) -> None:
    cluster.put("namespaces", {"metadata": {"name": "data"}})
    check(cluster, profile_with(), fault)


def test_an_opt_in_covers_only_the_entry_that_it_names(cluster: FakeCluster) -> None:
    proxy = {"statefulset": "proxy", "namespace": "data"}
    profile = profile_with(workloads={"proxy": proxy}, allow={"faults_on": AGREED})
    check(cluster, profile, ROLLOUT)
    with pytest.raises(Skipped, match="data/proxy"):
        check(cluster, profile, Sweep("data"))


def test_a_pod_is_not_the_profiles_because_of_its_name(cluster: FakeCluster) -> None:
    cluster.put("pods", ready_pod("db-1", owner="Job"), "data")
    guards = create_guards(cluster.as_cluster(), profile_with(), "run")
    with pytest.raises(Refusal, match="db-1 in data belongs to none"):
        guards.check("data", [], reach=BlastRadius([("data", "db-1")]))


def test_a_fault_at_the_namesake_of_the_chosen_pod_is_refused(cluster: FakeCluster) -> None:
    world = world_of(cluster, profile_with())
    with pytest.raises(Refusal, match="chosen the pod data/db-0"):
        require_safe_fault(world, PodDeleted("shop", "db-0"), world.installation.parts.pods("orders"), "")


@pytest.mark.parametrize("subject", ["", "orders"])
def test_a_store_sees_its_own_namespace_and_writes_only_with_an_opt_in(cluster: FakeCluster, subject: str) -> None:
    store = world_of(cluster, profile_with(), subject).installation.database
    (pod,) = store.pods()
    assert (pod.ip, store.lost(pod).namespace, store.system.profile.cluster.namespace) == ("10.0.0.2", "data", "data")
    assert store.system.secret("db/password") == "password of data"
    assert store.system.database is store
    with pytest.raises(Skipped, match=r"test_data: {data/db:"):
        begin_writing(store)


def test_nothing_is_written_while_another_run_tests_that_namespace(cluster: FakeCluster) -> None:
    store = world_of(cluster, profile_with(allow={"test_data": AGREED})).installation.database
    theirs = mock.Mock(run="theirs", alive=True, namespaces=["billing", "data"])
    with mock.patch.object(presence, "entries", return_value=[theirs]), pytest.raises(Refusal, match="theirs"):
        begin_writing(store)


def test_cutting_the_application_off_touches_only_its_own_pods(cluster: FakeCluster) -> None:
    profile = profile_with(allow={"node_agent": "Only tests run here."})
    application = world_of(cluster, profile).the(Workload, "app")
    fault: Any = disturbances.cut_off("orders", 10)(application, application.pods())
    assert fault.rules[0]["addresses"] == ["10.0.0.2"]
    check(cluster, profile, fault)


def test_a_lost_or_drained_node_takes_the_pods_of_both_namespaces(cluster: FakeCluster) -> None:
    world = world_of(cluster, profile_with(allow={"node_agent": "Only tests run here."}))
    cut = disturbances.isolation_fault(world.installation, disturbances.system_pods_on(world, ["two"]), 10)
    cut.precheck(cluster.as_cluster())
    addresses = {name: plan["addresses"] for name, plan in cut._plans["two"].items()}
    assert addresses == {"data/db-0": ["10.0.0.2"], "db-0": ["10.0.0.1"]}
    drain = NodeDrained(SETTINGS, "two", "shop", cut.pods, 60)
    drain.precheck(cluster.as_cluster())
    assert drain.remaining_pods == [("data", "db-0"), ("shop", "db-0")]


def test_the_profile_check_predicts_the_skip(cluster: FakeCluster) -> None:
    world = world_of(cluster, profile_with())
    crash = Hit(means.CRASH, Whom.PRIMARY, "orders").resolve(world)
    assert Mechanisms(world.installation).describe(crash, "orders") == "skipped: no opt-in"


def test_findings_come_from_the_entrys_own_namespace() -> None:
    api = Nodes(1)
    template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web", "image": "web:1"}]}}
    for namespace, replicas in (("shop", 2), ("edge", 1)):
        api.put("namespaces", namespace)
        spec = {"replicas": replicas, "selector": {"matchLabels": {"app": "web"}}, "template": template}
        api.put("deployments", "web", namespace, spec=spec)
    workloads = {"proxy": {"deployment": "web", "namespace": "edge"}, "app": {"deployment": "web"}}
    profile = profile_with(
        workloads=workloads, postgres={}, web={"site": {"url": "http://web", "workloads": list(workloads)}}
    )
    findings = findings_by_entry(read_namespace(api.cluster(), "shop"), profile)
    assert "single-replica" in [finding.code for finding in findings["proxy"]]
    assert "single-replica" not in [finding.code for finding in findings["app"]]


def test_one_kill_does_not_span_namespaces(cluster: FakeCluster) -> None:
    workloads = world_of(cluster, profile_with()).installation.workloads
    with pytest.raises(Skipped, match="several namespaces"):
        simultaneous_loss({workload: workload.pods() for workload in workloads}, PodLoss.KILL)


def test_drift_there_counts_only_for_the_profiles_objects(cluster: FakeCluster) -> None:
    system = world_of(cluster, profile_with(allow={"faults_on": AGREED})).installation
    before = snapshot_config(system)
    for name in ("db", "theirs"):
        cluster.put("services", {"metadata": {"name": name}}, "data")
    assert has_no_drift_from(before).complaints(snapshot_config(system)) == ["services db in data was added"]


@pytest.mark.parametrize("allow", [{}, {"faults_on": AGREED}])
def test_the_role_there_has_its_own_name_and_allows_faults_only_with_the_opt_in(allow: dict[str, Any]) -> None:
    bodies = yaml.safe_load_all(rbac.manifest([(profile_with(allow=allow), ["look", "faults"])]))
    (role,) = (body for body in bodies if body["kind"] == "Role" and body["metadata"]["namespace"] == "data")
    assert role["metadata"]["name"] == "holdfast-suite.shop"
    assert any({"patch", "delete"} & set(rule["verbs"]) for rule in role["rules"]) == bool(allow)
    assert not any("holdfast-janitor" in rule.get("resourceNames", ()) for rule in role["rules"])


def test_profiles_that_share_a_store_do_not_inject_faults_side_by_side() -> None:
    profiles = {name: profile_with(cluster={"namespace": name}, shares_nothing=True) for name in ("shop", "billing")}
    assert not plan_lanes({mock.Mock(local=True): name for name in profiles}, profiles, lambda: 2)


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"allow": {"faults_on": {"orders": "They have agreed."}}}, "no entry is orders; the profile has data/db"),
        ({"allow": {"test_data": {"prod/db": "They have agreed."}}}, "no entry is prod/db"),
        ({"allow": {"faults_on": "They have agreed."}}, "name each store or workload"),
        ({"web": {"site": {"url": "http://db", "workloads": ["orders"]}}}, "must be in `cluster.namespace`"),
    ],
)
def test_mistakes_in_the_profile(keys: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        profile_with(**keys)


def test_a_plugins_own_key_of_that_name_keeps_its_meaning() -> None:
    class Prefixed(StoreSection):
        namespace: str = "keys"

    assert Prefixed.model_validate({"statefulset": "db"}).kubernetes_namespace == ""


def test_a_series_of_drains_does_not_begin_if_it_would_reach_a_store_without_its_opt_in(cluster, monkeypatch):
    for name in ("two", "three"):
        cluster.put("nodes", {"metadata": {"name": name}})
    monkeypatch.setattr(rolling_drain, "why_no_drain", lambda *_: "")
    monkeypatch.setattr(rolling_drain, "injector", lambda _: None)
    with pytest.raises(Skipped, match="data/db"):
        rolling_drain.drain_in_turn(world_of(cluster, profile_with()))


@pytest.mark.parametrize(("opt_in", "commands"), [({}, ["INFO"]), (AGREED, ["INFO", "SET"])])
def test_the_check_of_a_shared_cache_writes_a_key_only_with_the_opt_in(opt_in, commands):
    redis = mock.Mock(**{"send_to_server.return_value": ["used_memory:1"], "ready_pods.return_value": [mock.Mock()]})
    redis.name, redis.system.profile = "orders", profile_with(allow={"test_data": opt_in})
    read_memory(redis)
    assert [call.args[1][0] for call in redis.send_to_server.call_args_list] == commands
