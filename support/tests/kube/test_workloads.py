"""An instance is a pod that the workload owns, whoever else carries its labels."""

from __future__ import annotations

from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.clusters.existing import ExistingProvider
from holdfast.kube import Unreachable
from holdfast.kube.workloads import is_ready, list_owned_pods
from holdfast.profiles.workload import WorkloadSection
from holdfast.runner.needs import NeedsChecker
from holdfast.runner.tags import needs
from support.tests.controls.control import fake
from support.tests.fakes.api_fake import FakeApi
from support.tests.fakes.faults_fakes import PARTS, shop

NS = "shop"
LABELS = {"app": "till"}
READY = {"conditions": [{"type": "Ready", "status": "True"}]}


def owned(kind: str, name: str) -> dict[str, Any]:
    return {"labels": LABELS, "ownerReferences": [{"kind": kind, "name": name}]}


def part(kind: str) -> WorkloadSection:
    return WorkloadSection.model_validate({kind.lower(): "till", "selector": "app in (till)"})


@pytest.mark.parametrize(
    ("kind", "own"), [("Deployment", ["by-set"]), ("StatefulSet", ["by-state"]), ("DaemonSet", ["by-daemon"])]
)
def test_only_pods_that_the_workload_owns_are_its_instances(kind: str, own: list[str]) -> None:
    api = FakeApi()
    api.put("replicasets", "till-1", NS, metadata=owned("Deployment", "till"))
    api.put("replicasets", "canary-1", NS, metadata=owned("Deployment", "canary"))
    api.put("pods", "by-set", NS, metadata=owned("ReplicaSet", "till-1"))
    api.put("pods", "by-another", NS, metadata=owned("ReplicaSet", "canary-1"))
    api.put("pods", "by-state", NS, metadata=owned("StatefulSet", "till"))
    api.put("pods", "by-daemon", NS, metadata=owned("DaemonSet", "till"))
    api.put("pods", "a-migration", NS, metadata=owned("Job", "till"))
    api.put("pods", "by-hand", NS, metadata={"labels": LABELS})
    found = list_owned_pods(api.cluster(), NS, part(kind))
    assert [pod["metadata"]["name"] for pod in found] == own


def test_finished_pods_are_excluded_and_terminating_pods_included() -> None:
    api = FakeApi()
    going = {"deletionTimestamp": "2026-01-01T00:00:00Z"}
    api.put("pods", "till-0", NS, metadata=owned("StatefulSet", "till") | going, status=READY)
    api.put("pods", "till-1", NS, metadata=owned("StatefulSet", "till"), status={"phase": "Failed"})
    api.put("pods", "till-2", NS, metadata=owned("StatefulSet", "till"), status={"phase": "Succeeded", **READY})
    found = list_owned_pods(api.cluster(), NS, part("StatefulSet"))
    assert [pod["metadata"]["name"] for pod in found] == ["till-0"]
    assert not any(is_ready(api.get("pods", f"till-{number}", NS)) for number in range(3))


@pytest.mark.parametrize(
    ("spec", "used", "counts"),
    [
        ({"unschedulable": True}, "one", False),
        ({"taints": [{"effect": "NoSchedule"}]}, "two", False),
        ({"taints": [{"effect": "NoExecute"}]}, "two", False),
        ({"taints": [{"effect": "PreferNoSchedule"}]}, "two", True),
        ({"taints": [{"effect": "NoSchedule"}]}, "one", True),
    ],
)
def test_only_schedulable_nodes_count(spec: dict[str, Any], used: str, counts: bool) -> None:
    cluster = shop()
    cluster.objects["nodes", None, "one"]["spec"] = spec
    for number in range(3):
        cluster.objects["pods", NS, f"db-{number}"]["spec"] = {"nodeName": used}
    profile = fake(cluster=fake(namespace=NS), entries=PARTS, web={}, namespace_of=lambda _: NS)
    lacking = NeedsChecker(cluster.as_cluster(), fake(), profile).why_unmet(needs(["needs.nodes.3"]))
    assert lacking == ("" if counts else "needs 3 nodes, 2 are ready and neither cordoned nor tainted")


def test_an_unresponsive_api_server_is_not_reported_as_missing_metrics() -> None:
    cluster = MagicMock(get=MagicMock(side_effect=Unreachable(0, "the API server did not answer", "timed out")))
    with pytest.raises(Unreachable):
        NeedsChecker(cluster, ExistingProvider([], ""), MagicMock()).why_unmet(needs(["needs.metrics"]))
