"""Releases that are rolled back exactly, and evictions of pods."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from holdfast.base.errors import Refusal
from holdfast.checks.workloads.rollout import missing_image
from holdfast.faults.base import Fault, FaultRunner
from holdfast.faults.guards import Guards
from holdfast.faults.halt import halt
from holdfast.faults.intents import ByPatch, Intent, intent_name, read_all
from holdfast.faults.pods import PodsDeleted, PodsEvicted
from holdfast.faults.proof import FaultFailed
from holdfast.faults.releases import RolloutFault, is_rolled_out
from holdfast.faults.sizes import ScaledDown
from holdfast.kube.errors import ApiError
from support.tests.fakes.faults_fakes import FakeCluster, shop

TEMPLATE = {"spec": {"containers": [{"name": "till", "image": "till:1"}]}}
CHANGE = {"spec": {"containers": [{"name": "till", "image": "till:2"}]}}
WHOLE = {"replicas": 2, "updatedReplicas": 2, "availableReplicas": 2, "readyReplicas": 2, "observedGeneration": 1}


def deployed(**status: int) -> FakeCluster:
    cluster = shop()
    body = {
        "metadata": {"name": "till", "generation": 1},
        "spec": {"replicas": 2, "template": TEMPLATE},
        "status": {**WHOLE, **status},
    }
    cluster.put("deployments", body, "shop")
    return cluster


def template(cluster: FakeCluster) -> Any:
    return cluster.get("deployments", "till", "shop")["spec"]["template"]


def runner(cluster: FakeCluster) -> FaultRunner:
    return FaultRunner(cluster.as_cluster(), Guards(cluster.as_cluster(), "run"), "run")


def release() -> RolloutFault:
    return RolloutFault("shop", "till", CHANGE, "version 2", 400)


def test_a_release_is_recorded_with_its_revert_and_rolled_back() -> None:
    cluster = deployed()
    faults = runner(cluster)
    injection = faults.inject(release(), within=0.1)
    assert template(cluster) == CHANGE
    assert "version 2 is being rolled out" in injection.proof
    (intent,) = read_all(cluster.as_cluster())
    (remedy,) = intent.remedies
    assert isinstance(remedy, ByPatch)
    assert remedy.patch[0]["value"] == TEMPLATE
    faults.end(injection)
    assert template(cluster) == TEMPLATE
    assert read_all(cluster.as_cluster()) == []


def test_a_version_that_could_not_start_is_removed_from_the_rollout_history() -> None:
    cluster = deployed()
    own = cluster.get("deployments", "till", "shop")["metadata"]["uid"]

    def version(name: str, ready: int, owner: str = own, template: Any = CHANGE) -> None:
        metadata = {"name": name, "ownerReferences": [{"kind": "Deployment", "name": "till", "uid": owner}]}
        cluster.put(
            "replicasets",
            {"metadata": metadata, "spec": {"template": template}, "status": {"readyReplicas": ready}},
            "shop",
        )

    version("of-last-year", 0)
    faults = runner(cluster)
    injection = faults.inject(release(), within=0.1)
    version("cannot-start", 0)
    version("still-serves", 1)
    version("the-teams-next", 0, template={"spec": {"containers": [{"name": "till", "image": "till:3"}]}})
    version("of-another", 0, owner="another")
    faults.end(injection)
    assert [mutation for mutation in cluster.mutations if "replicasets" in mutation] == [
        "delete replicasets cannot-start"
    ]


def test_nothing_is_patched_when_the_former_version_is_back_already() -> None:
    cluster = deployed()
    faults = runner(cluster)
    injection = faults.inject(release(), within=0.1)
    cluster.objects["deployments", "shop", "till"]["spec"]["template"] = TEMPLATE
    before = cluster.mutations.count("patch deployments")
    faults.end(injection)
    assert cluster.mutations.count("patch deployments") == before


CHANGES = [release(), ScaledDown("shop", "deployments", "till", ["till-1"], 40)]


@pytest.mark.parametrize("fault", CHANGES, ids=lambda fault: fault.kind)
def test_a_release_reverted_by_another_actor_is_inconclusive(fault: Fault) -> None:
    cluster = deployed()
    faults, before = runner(cluster), cluster.get("deployments", "till", "shop")
    injection = faults.inject(fault, within=0.1)
    faults.require_faults_in_effect()
    cluster.objects["deployments", "shop", "till"]["spec"] = before["spec"]
    with pytest.raises(Refusal, match=r"another actor, .*GitOps.* reverted the fault in till"):
        faults.require_faults_in_effect()
    faults.open = [replace(injection, until=0.0)]  # the janitor may have done it
    faults.require_faults_in_effect()


def test_a_release_reverted_before_its_proof_is_inconclusive(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = deployed()
    before, verify = cluster.get("deployments", "till", "shop")["spec"], RolloutFault.verify_injected

    def too_late(*given: Any) -> str:
        cluster.objects["deployments", "shop", "till"]["spec"] = before
        return verify(*given)

    monkeypatch.setattr(RolloutFault, "verify_injected", too_late)
    with pytest.raises(Refusal, match=r"another actor, .*GitOps.* reverted the fault in till"):
        runner(cluster).inject(release(), within=0.1)
    assert read_all(cluster.as_cluster()) == []


@pytest.mark.parametrize("fault", CHANGES, ids=lambda fault: fault.kind)
def test_a_release_reverted_at_once_is_inconclusive(fault: Fault) -> None:
    cluster = deployed()
    cluster.synced = {"till"}
    with pytest.raises(Refusal, match=r"Inconclusive: another actor, .*GitOps.* reverted the fault in till"):
        runner(cluster).inject(fault, within=0.1)
    assert read_all(cluster.as_cluster()) == []


def test_a_release_that_changes_nothing_is_blamed_on_nobody_else() -> None:
    cluster = deployed()
    with pytest.raises(Refusal, match="releasing the same again did not change the pod template of till"):
        runner(cluster).inject(RolloutFault("shop", "till", TEMPLATE, "the same again", 400), within=0.1)
    assert read_all(cluster.as_cluster()) == []


def test_a_release_on_top_of_another_one_is_refused() -> None:
    with pytest.raises(Refusal, match="already in progress"):
        runner(deployed(updatedReplicas=1)).inject(release(), within=0.1)


def test_a_paused_workload_is_not_released_to() -> None:
    cluster = deployed()
    cluster.objects["deployments", "shop", "till"]["spec"]["paused"] = True
    with pytest.raises(Refusal, match=r"till is paused.*rollout resume deployment/till"):
        runner(cluster).inject(release(), within=0.1)
    assert cluster.mutations == []


def test_a_release_that_no_controller_observes_is_reported_and_rolled_back(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = deployed(observedGeneration=0)
    monkeypatch.setattr("holdfast.faults.releases.is_rolled_out", lambda _: True)  # so that it may begin
    with pytest.raises(FaultFailed, match="must be rolled out"):
        runner(cluster).inject(release(), within=0.1)
    assert template(cluster) == TEMPLATE
    assert read_all(cluster.as_cluster()) == []


def test_halt_rolls_a_release_back() -> None:
    cluster = deployed()
    runner(cluster).inject(release(), within=0.1)
    (told,) = halt(cluster.as_cluster(), NoMachines())  # type: ignore[arg-type]
    assert "restored deployments till" in told
    assert template(cluster) == TEMPLATE


def test_halt_reverts_the_last_fault_of_a_run_first() -> None:
    made = [
        Intent(intent_name("a", number, "shop-2"), "a", f"number {number}", "till", "", 60, []) for number in (2, 10, 9)
    ]
    lines = halt(deployed().as_cluster(), NoMachines(), made)  # type: ignore[arg-type]
    assert [line.split()[1] for line in lines] == ["10", "9", "2"]


def test_halt_leaves_another_object_of_that_name_alone() -> None:
    cluster = deployed()
    runner(cluster).inject(release(), within=0.1)
    cluster.objects["deployments", "shop", "till"]["metadata"]["uid"] = "another"
    (told,) = halt(cluster.as_cluster(), NoMachines())  # type: ignore[arg-type]
    assert "was replaced, so there is nothing to revert" in told
    assert template(cluster) == CHANGE


class NoMachines:
    node_faults = None


@pytest.mark.parametrize(
    ("status", "whole"),
    [({}, True), ({"updatedReplicas": 1}, False), ({"replicas": 3}, False), ({"observedGeneration": 0}, False)],
)
def test_a_complete_rollout_is_recognised(status: dict[str, int], whole: bool) -> None:
    assert is_rolled_out(deployed(**status).get("deployments", "till", "shop")) is whole


def test_the_refusal_of_a_second_eviction_is_recorded() -> None:
    cluster = shop()
    cluster.eviction_statuses = {"db-1": 429}
    fault = PodsEvicted("shop", ["db-0", "db-1"])
    injection = runner(cluster).inject(fault, within=0.1)
    assert fault.refused == {"db-1": "the budget needs it"}
    assert injection.proof == "evictions granted: db-0; refused: db-1"
    assert cluster.mutations[1:3] == ["evict db-0", "evict db-1"]


def test_all_members_are_deleted_although_the_rest_turns_unready_with_the_first(monkeypatch) -> None:
    cluster = shop()
    delete = cluster.delete

    def primary_goes(resource, name, *more, **named):
        if name == "db-0":
            cluster.objects["pods", "shop", "db-1"]["status"]["conditions"] = []
        delete(resource, name, *more, **named)

    monkeypatch.setattr(cluster, "delete", primary_goes)
    proof = runner(cluster).inject(PodsDeleted("shop", ["db-0", "db-1"]), within=0.1).proof
    assert [clause.split()[1] for clause in proof.split("; ")] == ["db-0", "db-1"]
    assert not {("pods", "shop", "db-0"), ("pods", "shop", "db-1")} & set(cluster.objects)


def test_both_evictions_may_be_granted() -> None:
    fault = PodsEvicted("shop", ["db-0", "db-1"])
    assert "refused: none" in runner(shop()).inject(fault, within=0.1).proof


def test_other_eviction_errors_are_raised() -> None:
    cluster = shop()
    cluster.eviction_statuses = {"db-0": 500}
    with pytest.raises(ApiError):
        runner(cluster).inject(PodsEvicted("shop", ["db-0", "db-1"]), within=0.1)
    assert read_all(cluster.as_cluster()) == []


@pytest.mark.parametrize("version", ["", ":1.2", "@sha256:abc", ":1.2@sha256:abc"])
@pytest.mark.parametrize("repository", ["till", "images.example.org:5000/shop/till"])
def test_nobody_could_publish_the_missing_image(repository: str, version: str) -> None:
    assert missing_image(repository + version) == f"{repository}@sha256:{'0' * 64}"
