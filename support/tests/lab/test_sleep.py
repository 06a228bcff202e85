"""Systems are scaled to zero, and later back to their previous replica counts."""

from __future__ import annotations

from typing import Any

import pytest

from holdfast.base.progress import ProgressReporter
from holdfast.clusters.asleep import FORMER_REPLICAS_ANNOTATION
from holdfast.clusters.existing import ExistingProvider
from holdfast.runner.run_hooks import hooks_for
from holdfast_lab import delivery
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.systems import LABEL
from support.tests.lab import test_delivery
from support.tests.lab.test_delivery import ROOMS, SHOP, FakeKubectl

fake_kubectl = test_delivery.fake_kubectl


def _workload_of(name: str, size: int, **annotations: str) -> dict[str, Any]:
    metadata = {"name": name, "annotations": annotations, "labels": {} if name == "guest" else {LABEL: ROOMS.name}}
    return {
        "kind": "Deployment",
        "metadata": {**metadata, "namespace": ROOMS.namespace},
        "spec": {"replicas": size, "selector": {"matchLabels": {"app": name}}},
    }


def test_scaling_to_zero_records_the_replica_count(fake_kubectl: FakeKubectl) -> None:
    fake_kubectl.workloads = [
        _workload_of("hall", 2),
        _workload_of("attic", 0, **{FORMER_REPLICAS_ANNOTATION: "3"}),
        _workload_of("guest", 1),
    ]
    delivery.scale_to_zero([ROOMS], EmbeddedProvider(), ProgressReporter())
    patches = [command_line for command_line in fake_kubectl.calls if " patch " in command_line]
    assert len(patches) == 1, "who sleeps already keeps the size of before, and a guest is left alone"
    assert '{"annotations": {"holdfast.dev/awake-size": "2"}}, "spec": {"replicas": 0}}' in patches[0]
    assert "wait --for=delete pods hall-1 --timeout" in fake_kubectl.calls[-1]


def test_one_query_finds_running_systems_and_ignores_copies_in_other_namespaces(fake_kubectl: FakeKubectl) -> None:
    fake_kubectl.workloads = [_workload_of("hall", 2)]
    fake_kubectl.workloads[0]["metadata"]["namespace"] = "theirs"
    delivery.scale_to_zero([ROOMS, SHOP], EmbeddedProvider(), ProgressReporter())
    assert fake_kubectl.calls == ["get deployments,statefulsets -A -o json"]


def test_scaling_up_restores_the_replica_count(fake_kubectl: FakeKubectl, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        delivery._Deployer, "wait", lambda deployer: fake_kubectl.calls.append(f"(waited for {deployer.system.name})")
    )
    fake_kubectl.workloads = [_workload_of("hall", 0, **{FORMER_REPLICAS_ANNOTATION: "2"}), _workload_of("attic", 1)]
    delivery.scale_up([ROOMS], EmbeddedProvider(), ProgressReporter())
    patches = [command_line for command_line in fake_kubectl.calls if " patch " in command_line]
    assert len(patches) == 1
    assert '{"annotations": {"holdfast.dev/awake-size": null}}, "spec": {"replicas": 2}}' in patches[0]
    assert fake_kubectl.calls[-1] == "(waited for two-rooms)"
    fake_kubectl.workloads = [_workload_of("hall", 2)]
    delivery.scale_up([ROOMS], EmbeddedProvider(), ProgressReporter())
    assert "get deployments,statefulsets" in fake_kubectl.calls[-1], "who is awake is not waited for"


def test_statefulsets_are_scaled_up_first(fake_kubectl, monkeypatch):
    monkeypatch.setattr(delivery._Deployer, "wait", lambda _: None)
    hall, cellar = (_workload_of(name, 0, **{FORMER_REPLICAS_ANNOTATION: "1"}) for name in ("hall", "cellar"))
    fake_kubectl.workloads = [hall, cellar | {"kind": "StatefulSet"}]
    delivery.scale_up([ROOMS, SHOP], EmbeddedProvider(), ProgressReporter())
    kinds = [
        command_line.split(" patch ")[1].split()[0] for command_line in fake_kubectl.calls if " patch " in command_line
    ]
    assert kinds == ["statefulset", "statefulset", "deployment", "deployment"]


def test_a_workload_scaled_to_zero_is_not_ready_for_a_run(
    fake_kubectl: FakeKubectl, monkeypatch: pytest.MonkeyPatch
) -> None:
    fake_kubectl.workloads = [_workload_of("hall", 0, **{FORMER_REPLICAS_ANNOTATION: "2"})]
    monkeypatch.setattr(delivery._Deployer, "_awaited_objects", [])
    deployer = delivery._Deployer(ROOMS, EmbeddedProvider())
    assert (deployer.readiness_problems(), deployer.readiness_problems(require_scaled_up=True)) == (
        [],
        ["hall is scaled to zero"],
    )


def test_deploying_scales_up_before_checking_readiness(
    fake_kubectl: FakeKubectl, monkeypatch: pytest.MonkeyPatch
) -> None:
    fake_kubectl.workloads = [_workload_of("hall", 0, **{FORMER_REPLICAS_ANNOTATION: "2"})]

    def look(_: object) -> bool:
        fake_kubectl.calls.append("(looked)")
        return True

    monkeypatch.setattr(delivery._Deployer, "manifests_unchanged", look)
    monkeypatch.setattr(delivery._Deployer, "wait", lambda _: fake_kubectl.calls.append("(waited)"))
    monkeypatch.setattr(delivery._Deployer, "readiness_problems", lambda _: [])
    delivery.deploy(ROOMS, EmbeddedProvider(), ProgressReporter())
    assert '"replicas": 2' in fake_kubectl.calls[-3]
    assert fake_kubectl.calls[-2:] == ["(looked)", "(waited)"]


def test_nothing_is_scaled_down_on_an_existing_cluster(fake_kubectl: FakeKubectl) -> None:
    fake_kubectl.workloads = [_workload_of("hall", 2)]
    scheduler = hooks_for(ExistingProvider([], "")).scheduler([SHOP.name, ROOMS.name])
    scheduler.reserve_for(SHOP.namespace)
    scheduler.release_capacity()
    assert fake_kubectl.calls == []
