"""Releases of a StatefulSet, a DaemonSet and several Deployments, and of what cannot be released."""

from __future__ import annotations

import copy
from typing import Any

import pytest

from holdfast.base.errors import Refusal
from holdfast.faults.halt import halt
from holdfast.faults.intents import ByDeletion, ByPatch, read_all
from holdfast.faults.proof import FaultFailed
from holdfast.faults.releases import DEFECTIVE, RolloutFault, is_rolled_out
from holdfast.kube import Json
from holdfast.kube.rollouts import rollout_downtime_cause, why_cannot_roll_out
from holdfast.profiles.workload import WorkloadSection
from support.tests.fakes.faults_fakes import FakeCluster, shop, waiting_pod
from support.tests.faults.test_releases import CHANGE, TEMPLATE, WHOLE, NoMachines, runner

BROKEN = CHANGE | {"metadata": {"labels": DEFECTIVE}}
(WORKING,), (MISSING,) = TEMPLATE["spec"]["containers"], CHANGE["spec"]["containers"]
_COUNTS = ("desiredNumberScheduled", "currentNumberScheduled", "updatedNumberScheduled", "numberAvailable")
DAEMONS = dict.fromkeys(_COUNTS, 3) | {"observedGeneration": 1}


def body_of(kind: str, name: str = "till", **status: int) -> Json:
    spec: Json = {"template": TEMPLATE} | ({} if kind == "daemonsets" else {"replicas": 2})
    spec |= {} if kind == "deployments" else {"updateStrategy": {"type": "RollingUpdate"}}
    counts = DAEMONS if kind == "daemonsets" else WHOLE
    return copy.deepcopy({"metadata": {"name": name, "generation": 1}, "spec": spec, "status": counts | status})


def having(kind: str, *names: str) -> FakeCluster:
    cluster = shop()
    for name in names:
        cluster.put(kind, body_of(kind, name), "shop")
    return cluster


def templates(cluster: FakeCluster, kind: str) -> list[Json]:
    return [body["spec"]["template"] for body in cluster.list(kind, "shop")]


def release(kind: str, change: Json = CHANGE, *others: str) -> RolloutFault:
    return RolloutFault("shop", "till", change, "version 2", 400, workload=kind, other_workloads=others)


@pytest.mark.parametrize(
    ("kind", "others"), [("statefulsets", ()), ("daemonsets", ()), ("deployments", ("canary",))], ids=str
)
def test_every_workload_is_patched_recorded_and_restored(kind: str, others: tuple[str, ...]) -> None:
    names = ["till", *others]
    cluster = having(kind, *names)
    faults = runner(cluster)
    injection = faults.inject(release(kind, CHANGE, *others), within=0.1)
    assert templates(cluster, kind) == [CHANGE] * len(names)
    (intent,) = read_all(cluster.as_cluster())
    assert [(remedy.kind, remedy.name) for remedy in intent.remedies if isinstance(remedy, ByPatch)] == [
        (kind, n) for n in names
    ]
    faults.end(injection)
    assert templates(cluster, kind) == [TEMPLATE] * len(names)
    assert not [mutation for mutation in cluster.mutations if mutation.startswith("delete pods")]


@pytest.mark.parametrize(
    ("kind", "status"),
    [
        ("statefulsets", {"updatedReplicas": 1}),
        ("statefulsets", {"availableReplicas": 1}),
        ("daemonsets", {"updatedNumberScheduled": 2}),
        ("daemonsets", {"numberAvailable": 2}),
        ("daemonsets", {"observedGeneration": 0}),
    ],
)
def test_a_release_is_refused_during_another_rollout(kind: str, status: dict[str, int]) -> None:
    cluster = shop()
    cluster.put(kind, body_of(kind, **status), "shop")
    assert (is_rolled_out(body_of(kind)), is_rolled_out(body_of(kind, **status))) == (True, False)
    with pytest.raises(Refusal, match=f"rollout status {kind[:-1]}/till"):
        release(kind).precheck(cluster.as_cluster())


def test_one_paused_deployment_keeps_all_from_being_touched() -> None:
    cluster = having("deployments", "till", "canary")
    cluster.objects["deployments", "shop", "canary"]["spec"]["paused"] = True
    with pytest.raises(Refusal, match="canary is paused"):
        runner(cluster).inject(release("deployments", CHANGE, "canary"), within=0.1)
    assert cluster.mutations == []


def test_the_first_workload_is_restored_if_the_second_cannot_be_released() -> None:
    cluster = having("deployments", "till", "canary")
    cluster.synced = {"canary"}
    with pytest.raises(Refusal, match="Inconclusive"):
        runner(cluster).inject(release("deployments", CHANGE, "canary"), within=0.1)
    assert templates(cluster, "deployments") == [TEMPLATE] * 2
    assert read_all(cluster.as_cluster()) == []


@pytest.mark.parametrize("by_halt", [False, True])
def test_the_pod_that_a_statefulset_would_wait_for_is_deleted_after_the_template_is_back(
    monkeypatch: pytest.MonkeyPatch, by_halt: bool
) -> None:
    monkeypatch.setattr("holdfast.faults.halt._CONTROLLER_DELAY_S", 0.0)
    cluster = having("statefulsets", "till")
    cluster.put("pods", waiting_pod("till-1", DEFECTIVE, MISSING), "shop")
    cluster.put("pods", waiting_pod("healed", DEFECTIVE, WORKING, "ContainerCreating"), "shop")
    faults = runner(cluster)
    injection = faults.inject(release("statefulsets", BROKEN), within=0.1)
    assert injection.proof.endswith("till-1 cannot pull its image (ImagePullBackOff)")
    recorded = read_all(cluster.as_cluster())[0].remedies[-1]
    assert recorded == ByDeletion("shop", "holdfast.dev/defective=true", marks=("till:2",))
    cluster.mutations.clear()
    if by_halt:
        halt(cluster.as_cluster(), NoMachines())  # type: ignore[arg-type]
    else:
        faults.end(injection)
    changes = [mutation for mutation in cluster.mutations if "configmaps" not in mutation and "leases" not in mutation]
    assert changes[:2] == ["patch statefulsets", "delete pods till-1"]
    assert [pod["metadata"]["name"] for pod in cluster.list("pods", "shop")] == ["db-0", "db-1", "db-2", "healed"]


@pytest.mark.parametrize(("container", "reason"), [(WORKING, "ImagePullBackOff"), (MISSING, "ContainerCreating")])
def test_a_missing_image_is_proved_only_by_a_pod_that_cannot_get_it(container: Json, reason: str) -> None:
    cluster = having("deployments", "till")
    cluster.put("pods", waiting_pod("till-1", DEFECTIVE, container, reason), "shop")
    with pytest.raises(FaultFailed, match="must fail to pull its image"):
        runner(cluster).inject(release("deployments", BROKEN), within=0.01)
    assert templates(cluster, "deployments") == [TEMPLATE]


def test_a_statefulset_does_not_keep_a_pod_whose_defect_could_not_be_proved() -> None:
    cluster = having("statefulsets", "till")
    cluster.put("pods", waiting_pod("till-1", DEFECTIVE, MISSING, "ContainerCreating"), "shop")
    with pytest.raises(FaultFailed, match="must fail to pull its image"):
        runner(cluster).inject(release("statefulsets", BROKEN), within=0.01)
    assert "delete pods till-1" in cluster.mutations
    assert read_all(cluster.as_cluster()) == []


def test_a_self_heal_that_leaves_the_label_is_noticed() -> None:
    cluster = having("deployments", "till")
    cluster.put("pods", waiting_pod("till-1", DEFECTIVE, MISSING), "shop")
    faults = runner(cluster)
    faults.inject(release("deployments", BROKEN), within=0.1)
    faults.require_faults_in_effect()
    cluster.objects["deployments", "shop", "till"]["spec"]["template"] = BROKEN | TEMPLATE
    with pytest.raises(Refusal, match=r"Inconclusive: another actor, .* reverted the fault in till"):
        faults.require_faults_in_effect()


@pytest.mark.parametrize("kind", ["deployments", "daemonsets"])
def test_other_controllers_remove_a_defective_pod_themselves(kind: str) -> None:
    cluster, fault = having(kind, "till"), release(kind, BROKEN)
    fault.precheck(cluster.as_cluster())
    assert [type(remedy) for remedy in fault.remedies()] == [ByPatch]


@pytest.mark.parametrize(
    ("kind", "replicas", "rolling", "expected"),
    [
        ("statefulsets", 2, {}, ""),
        ("statefulsets", 1, {}, "its only pod is replaced in place"),
        ("statefulsets", 2, {"maxUnavailable": "100%"}, "maxUnavailable: 100% with 2 pods"),
        ("daemonsets", 3, {"maxUnavailable": 2}, ""),
        ("daemonsets", 3, {"maxUnavailable": 3}, "maxUnavailable: 3 with 3 pods"),
        ("daemonsets", 1, {"maxUnavailable": 0, "maxSurge": 1}, ""),
    ],
)
def test_a_strategy_that_stops_all_pods_is_named(kind: str, replicas: int, rolling: Json, expected: str) -> None:
    body = body_of(kind, desiredNumberScheduled=replicas) if kind == "daemonsets" else body_of(kind)
    body["spec"] |= {"updateStrategy": {"rollingUpdate": rolling}} | (
        {} if kind == "daemonsets" else {"replicas": replicas}
    )
    assert rollout_downtime_cause(body) == expected


def why_not(cluster: FakeCluster, **entry: Any) -> str:
    return why_cannot_roll_out(cluster.as_cluster(), "shop", WorkloadSection.model_validate(entry))


@pytest.mark.parametrize("kind", ["statefulsets", "daemonsets"])
@pytest.mark.parametrize(
    ("strategy", "released"),
    [
        ({"type": "RollingUpdate", "rollingUpdate": {"partition": 0}}, True),
        ({"type": "RollingUpdate", "rollingUpdate": {"partition": 1}}, False),
        ({"type": "OnDelete"}, False),
    ],
)
def test_only_workloads_that_replace_all_their_pods_are_released(kind: str, strategy: Json, released: bool) -> None:
    cluster = having(kind, "till")
    cluster.objects[kind, "shop", "till"]["spec"]["updateStrategy"] = strategy
    reason = why_not(cluster, **{kind[:-1]: "till"})
    assert (
        reason == "" if released else reason.endswith("till does not replace all its pods by itself (updateStrategy)")
    )


def test_a_daemonset_needs_an_optional_permission() -> None:
    cluster = having("daemonsets", "till")
    cluster.forbidden |= {("patch", "daemonsets"), ("*", "*")}
    assert why_not(cluster, daemonset="till") == "this account may not patch daemonsets in shop"


def test_a_workload_that_is_missing_is_left_for_the_scenario_to_report() -> None:
    assert why_not(shop(), statefulset="till") == ""
