"""A drain evicts only the allowed pods, retries refused evictions, and always removes its own cordon."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Iterator
from typing import Any

import pytest

from holdfast.base.errors import Refusal, Skipped
from holdfast.checks.maintenance import Drain
from holdfast.faults import drain
from holdfast.faults.base import FaultRunner
from holdfast.faults.drain import NodeDrained
from holdfast.faults.guards import Guards
from holdfast.faults.node_agent.program.uncordon import ADDED, KEEP_NODE, MARK
from holdfast.faults.proof import FaultFailed
from holdfast.kube import ApiError
from holdfast.profiles.overrides import Allow
from support.tests.fakes.faults_fakes import node_object, ready_pod
from support.tests.fakes.jobs_fake import BUDGET, FakeJobCluster, plan_of
from support.tests.faults.node_agent.lab import JOB_SETTINGS, until

OWN = ["db-0", "site-0", "logs-0"]


def place(
    cluster: FakeJobCluster, namespace: str, name: str, owner: str, node: str = "two", phase: str = "Running"
) -> None:
    pod = ready_pod(name)
    pod["metadata"]["ownerReferences"] = [{"kind": owner, "controller": True}] if owner else []
    pod["spec"]["nodeName"], pod["status"]["phase"] = node, phase
    cluster.put("pods", pod, namespace)


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> Iterator[Any]:
    monkeypatch.setattr(drain, "_EVICTION_RETRY_S", 0.02)
    made = FakeJobCluster()
    made.put("nodes", node_object("two") | {"spec": {}})
    for name, owner in zip(OWN, ("StatefulSet", "ReplicaSet", "DaemonSet"), strict=True):
        place(made, "shop", name, owner)
    place(made, "shop", "unlisted", "ReplicaSet")
    place(made, "shop", "site-1", "ReplicaSet", node="three")
    for name, owner in {"theirs": "ReplicaSet", "bare": "", "static": "Node", "proxy": "DaemonSet"}.items():
        place(made, "team", name, owner)
    place(made, "team", "done", "Job", phase="Succeeded")
    place(made, "holdfast", "janitor", "ReplicaSet")
    yield made
    made.objects["nodes", None, "two"] = node_object("two")
    await_end_of_asking()


def await_end_of_asking() -> None:
    until(lambda: all(thread.name != "drain" for thread in threading.enumerate()), "The drain must stop asking")


def armed(cluster: Any, pods: list[str] = OWN, seconds: float = 600, *, everybody: bool = False) -> NodeDrained:
    fault = NodeDrained(JOB_SETTINGS, "two", "shop", pods, seconds, everybody)
    fault.precheck(cluster)
    fault.arm(cluster, "")
    return fault


def begun(cluster: Any, **how: Any) -> NodeDrained:
    (fault := armed(cluster, **how)).inject(cluster)
    return fault


def is_cordoned(cluster: FakeJobCluster) -> bool:
    return bool(cluster.get("nodes", "two")["spec"].get("unschedulable"))


def cordon_by_hand(cluster: FakeJobCluster) -> None:
    cluster.patch("nodes", "two", {"metadata": {"annotations": {MARK: None}}, "spec": {"unschedulable": True}})


@pytest.mark.parametrize(("everybody", "others"), [(False, []), (True, ["theirs", "unlisted"])])
def test_which_pods_are_evicted(cluster: Any, everybody: bool, others: list[str]) -> None:
    place(cluster, "team", "site-0", "")  # a namesake
    fault = begun(cluster, everybody=everybody)
    await_end_of_asking()
    assert sorted(cluster.evicted()) == ["db-0", "site-0", *others]
    assert fault.emptied_at
    assert cluster.get("pods", "site-0", "team")


@pytest.mark.parametrize(("path", "is_evicted"), [("/app/uploads", False), ("/tmp", True)])
def test_another_teams_pod_stays_if_its_data_would_go_with_it(cluster: Any, path: str, is_evicted: bool) -> None:
    pod = cluster.get("pods", "theirs", "team")
    pod["spec"]["volumes"] = [{"name": "extra", "emptyDir": {}}]
    pod["spec"]["containers"] = [{"name": "app", "volumeMounts": [{"name": "extra", "mountPath": path}]}]
    cluster.put("pods", pod, "team")
    fault = begun(cluster, everybody=True)
    await_end_of_asking()
    assert ("theirs" in cluster.evicted()) is is_evicted
    assert fault.emptied_at


def test_the_job_is_armed_before_the_cordon_and_removed_after_it_is_lifted(cluster: Any) -> None:
    fault = begun(cluster, pods=["db-0"])
    ((name, job),) = cluster.jobs.items()
    assert plan_of(job) == {"node": "two", "seconds": 600, "name": name}
    assert cluster.get("nodes", "two")["metadata"]["annotations"][MARK] == name
    assert "two is cordoned; evicted: db-0" in fault.verify_injected(cluster, 1)
    with pytest.raises(FaultFailed, match="still cordoned"):
        fault.verify_reverted(cluster, 1)
    fault.revert(cluster)
    done = [mutation for mutation in cluster.mutations if not mutation.startswith(("apply", "delete pods"))]
    assert done == ["create jobs", "patch nodes", "evict db-0", "patch nodes", f"delete jobs {name}"]
    assert (is_cordoned(cluster), cluster.get("nodes", "two")["metadata"]["annotations"]) == (False, {})
    assert "is removed" in fault.verify_reverted(cluster, 1)


@pytest.mark.parametrize(
    ("allow", "everybody", "key"),
    [({}, False, "cordon"), ({"node_agent": "tests"}, True, "cordon"), ({"cordon": "tests"}, True, "drain")],
)
def test_no_step_can_drain_without_the_opt_in(cluster: Any, allow: dict[str, str], everybody: bool, key: str) -> None:
    runner = FaultRunner(cluster, Guards(cluster, "run", allow=Allow(**allow)), "run")
    with pytest.raises(Skipped, match=f"`allow: {{{key}: "):
        runner.inject(NodeDrained(JOB_SETTINGS, "two", "shop", OWN, 60, everybody))
    assert cluster.mutations == []


@pytest.mark.parametrize("before", [{}, {KEEP_NODE[0]: "true"}, {KEEP_NODE[1]: "false", "theirs": "yes"}])
def test_autoscalers_are_blocked_during_the_drain_and_foreign_annotations_stay(
    cluster: Any, before: dict[str, str]
) -> None:
    cluster.patch("nodes", "two", {"metadata": {"annotations": before}})
    fault = begun(cluster)
    held = dict.fromkeys(KEEP_NODE, "true") | before
    assert held.items() <= cluster.get("nodes", "two")["metadata"]["annotations"].items()
    (job,) = cluster.jobs.values()
    assert job["spec"]["template"]["metadata"]["annotations"]["karpenter.sh/do-not-disrupt"] == "true"
    fault.revert(cluster)
    assert cluster.get("nodes", "two")["metadata"]["annotations"] == before


def test_annotations_of_an_earlier_cordon_are_removed_with_the_next(cluster: Any) -> None:
    left = {MARK: "of-a-dead-job", ADDED: KEEP_NODE[0], KEEP_NODE[0]: "true"}
    cluster.patch("nodes", "two", {"metadata": {"annotations": left}})
    begun(cluster).revert(cluster)
    assert cluster.get("nodes", "two")["metadata"]["annotations"] == {}


@pytest.mark.parametrize(("denied", "made"), [(set(), True), ({"get secrets"}, False)])
def test_only_an_administrator_creates_the_jobs_service_account(cluster: Any, denied: set[str], made: bool) -> None:
    cluster.denied = denied
    armed(cluster)
    assert ("apply ClusterRoleBinding" in cluster.mutations) is made


def test_only_refused_evictions_are_retried(cluster: Any) -> None:
    cluster.eviction_errors, cluster.lingering = {"db-0": BUDGET}, {"site-0"}
    fault = begun(cluster)
    assert "evicted: site-0; refused at first: db-0" in fault.verify_injected(cluster, 1)
    until(lambda: cluster.evicted().count("db-0") > 2, "It must ask again")
    assert fault.refused == {("shop", "db-0"): BUDGET}
    cluster.eviction_errors = {}
    until(lambda: fault.remaining_pods == [("shop", "site-0")], "The eviction must be granted")
    assert (fault.refused, fault.emptied_at, cluster.evicted().count("site-0")) == ({}, 0.0, 1)
    cluster.delete("pods", "site-0", "shop")
    until(lambda: fault.emptied_at, "The node must be empty")


def test_a_successor_of_the_same_name_is_not_evicted(cluster: Any) -> None:
    fault = armed(cluster)
    place(cluster, "shop", "db-0", "StatefulSet", node="three")
    fault.inject(cluster)
    await_end_of_asking()
    assert cluster.get("pods", "db-0", "shop")
    assert fault.remaining_pods == []


@pytest.mark.parametrize("by", ["revert", "halt", "time"])
def test_evictions_stop_when_the_drain_ends(cluster: Any, by: str) -> None:
    cluster.eviction_errors = {"db-0": BUDGET}
    fault = begun(cluster, pods=["db-0"], seconds=0.05 if by == "time" else 600)
    if by == "revert":
        fault.revert(cluster)
    elif by == "halt":
        cluster.patch("nodes", "two", {"metadata": {"annotations": {MARK: None}}, "spec": {"unschedulable": None}})
    await_end_of_asking()
    assert (fault.remaining_pods, fault.emptied_at) == ([("shop", "db-0")], 0.0)


def test_a_node_that_is_cordoned_already_is_refused(cluster: Any) -> None:
    cordon_by_hand(cluster)
    with pytest.raises(Refusal, match="cordoned"):
        armed(cluster)


def test_a_cordon_that_came_while_the_job_was_armed_is_not_taken_over(cluster: Any) -> None:
    fault = armed(cluster)
    cordon_by_hand(cluster)
    with pytest.raises(FaultFailed, match="somebody else cordoned"):
        fault.inject(cluster)
    fault.revert(cluster)
    assert (is_cordoned(cluster), cluster.evicted()) == (True, [])


def test_a_cordon_that_somebody_else_has_taken_over_stays(cluster: Any) -> None:
    fault = begun(cluster)
    cordon_by_hand(cluster)
    fault.revert(cluster)
    assert (is_cordoned(cluster), cluster.list("jobs")) == (True, [])


@pytest.mark.parametrize(("manager", "stays"), [("kubectl", True), ("holdfast", False)])
def test_a_cordon_that_was_renewed_under_our_annotation_stays(cluster: Any, manager: str, stays: bool) -> None:
    fault = begun(cluster)
    owners = [
        {"manager": manager, "fieldsV1": {"f:spec": {"f:unschedulable": {}}}},
        {"manager": "k3s", "fieldsV1": {"f:spec": {"f:taints": {}}}},
    ]
    cluster.patch("nodes", "two", {"metadata": {"managedFields": owners}})
    fault.revert(cluster)
    fault.verify_reverted(cluster, 1)
    assert (is_cordoned(cluster), cluster.get("nodes", "two")["metadata"]["annotations"]) == (stays, {})


@pytest.mark.parametrize("theirs", [True, False], ids=["a cordon", "a heartbeat"])
def test_a_concurrent_node_update_before_the_cordon_is_handled(
    cluster: Any, monkeypatch: pytest.MonkeyPatch, theirs: bool
) -> None:
    fault, patch = armed(cluster), cluster.patch

    def overtaken(*words: Any) -> Any:
        monkeypatch.setattr(cluster, "patch", patch)
        node = cluster.objects["nodes", None, "two"]
        node["metadata"]["resourceVersion"], node["spec"]["unschedulable"] = "later", theirs
        return patch(*words)

    monkeypatch.setattr(cluster, "patch", overtaken)
    with pytest.raises(FaultFailed, match="somebody else cordoned") if theirs else contextlib.nullcontext():
        fault.inject(cluster)
    fault.revert(cluster)
    assert (is_cordoned(cluster), bool(cluster.evicted())) == (theirs, not theirs)


def test_an_empty_node_that_was_removed_needs_no_uncordon(cluster: Any) -> None:
    fault = begun(cluster)
    cluster.delete("nodes", "two")
    fault.revert(cluster)
    assert "is removed" in fault.verify_reverted(cluster, 1)
    assert (cluster.list("jobs"), fault.node_vanished) == ([], True)


def test_a_drain_of_only_daemonset_pods_is_skipped(cluster: Any) -> None:
    with pytest.raises(Skipped, match="a drain would not evict logs-0"):
        armed(cluster, ["logs-0"], everybody=True)
    assert cluster.mutations == []


def test_without_an_armed_job_there_is_no_drain(cluster: Any) -> None:
    cluster.log[""] = "impossible: its Job cannot patch the node (403)"
    with pytest.raises(Skipped, match="would uncordon the node could not be started: its Job cannot patch"):
        armed(cluster)
    assert cluster.list("jobs") == []


def test_a_drain_waits_for_the_operator_that_strimzis_drain_cleaner_calls(cluster: Any) -> None:
    denied = 'admission webhook "strimzi-drain-cleaner.strimzi.io" denied the request: '
    cluster.eviction_errors["db-0"] = ApiError(
        500, "", denied + "The pod will be rolled by the Strimzi Cluster Operator"
    )
    fault = begun(cluster, pods=["db-0"])
    fault.rehearse(cluster)
    progress = Drain(fault, 0.0)
    assert progress.blocked() == set()
    assert "a webhook deferred its eviction" in progress.obstacles()[0]
    cluster.delete("pods", "db-0", "shop")
    await_end_of_asking()
    assert progress.obstacles() == []

    place(cluster, "shop", "db-0", "StatefulSet")
    cluster.eviction_errors["db-0"] = ApiError(500, "", denied + "evictions are forbidden")
    with pytest.raises(ApiError, match="forbidden"):
        fault.rehearse(cluster)
