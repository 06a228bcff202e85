"""Every guard refuses with one sentence and a remedy, before anything has been changed."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from threading import Event
from typing import Any

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters.base import NodeFaults
from holdfast.faults.base import FaultRunner
from holdfast.faults.guards import LOAD_FAULT_KIND, Guards
from holdfast.faults.intents import ByItself, Intent
from holdfast.faults.nodes import NodeFault
from holdfast.faults.pods import PodDeleted
from support.tests.fakes.faults_fakes import PARTS, FakeCluster, node_object, ready_pod, shop
from support.tests.patience import HUNG_S


def intent(run: str = "other") -> Intent:
    return Intent(f"intent-{run}-1", run, "pod-deleted", "shop/db-1", "there", 10, [ByItself("made anew")])


def no_label(cluster: FakeCluster) -> None:
    cluster.objects["namespaces", None, "shop"]["metadata"]["labels"] = {}


def no_namespace(cluster: FakeCluster) -> None:
    del cluster.objects["namespaces", None, "shop"]


def pod_away(cluster: FakeCluster) -> None:
    cluster.put("pods", ready_pod("db-2", ready=False), "shop")


def target_away(cluster: FakeCluster) -> None:
    cluster.objects["pods", "shop", "db-0"]["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"


def open_fault(cluster: FakeCluster) -> None:
    cluster.put("configmaps", intent().body(), "holdfast")


def no_right(cluster: FakeCluster) -> None:
    cluster.forbidden.add(("delete", "pods"))


def no_bookkeeping(cluster: FakeCluster) -> None:
    cluster.forbidden.add(("create", "configmaps"))


@dataclass(frozen=True)
class Case:
    name: str
    spoil: Callable[[FakeCluster], object]
    word: str
    code: ExitCode
    namespace: str = "shop"
    context: str = ""
    fingerprint: str = ""


CASES = [
    Case("not opted in", no_label, "has not opted in to faults", ExitCode.UNSAFE_TARGET),
    Case("no namespace", no_namespace, "There is no namespace shop", ExitCode.UNSAFE_TARGET),
    Case("default", lambda _: None, "never injects faults", ExitCode.UNSAFE_TARGET, namespace="default"),
    Case("kube-system", lambda _: None, "never injects faults", ExitCode.UNSAFE_TARGET, namespace="kube-system"),
    Case("the suite's own", lambda _: None, "never injects faults", ExitCode.UNSAFE_TARGET, namespace="holdfast"),
    Case("context", lambda _: None, "only in the context kind", ExitCode.WRONG_CONTEXT, context="kind"),
    Case("fingerprint", lambda _: None, "not the cluster", ExitCode.UNSAFE_TARGET, fingerprint="abc"),
    Case("right", no_right, "may not delete pods in shop", ExitCode.MISSING_RIGHT),
    Case("bookkeeping", no_bookkeeping, "may not create configmaps", ExitCode.MISSING_RIGHT),
    Case("open fault", open_fault, "still active", ExitCode.CONFLICT),
    Case("degraded", pod_away, "db-2 in shop is not ready", ExitCode.UNSAFE_TARGET),
    Case("target leaving", target_away, "db-0", ExitCode.UNSAFE_TARGET),
]


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_a_guard_refuses_before_anything_is_changed(case: Case) -> None:
    cluster = shop()
    case.spoil(cluster)
    guards = Guards(cluster.as_cluster(), "run", case.context, case.fingerprint, parts=PARTS)
    runner = FaultRunner(cluster.as_cluster(), guards, "run")
    with pytest.raises(Refusal) as refused:
        runner.inject(PodDeleted(case.namespace, "db-0", by_force=True))
    assert case.word in refused.value.problem
    assert refused.value.problem.endswith(".")
    assert refused.value.remedy
    assert refused.value.exit_code == case.code
    assert cluster.mutations == []


def test_the_guards_let_a_healthy_system_through() -> None:
    cluster = shop()
    Guards(cluster.as_cluster(), "run", "test", "uid-1").check(
        "shop", PodDeleted("shop", "db-0").required_permissions()
    )
    assert cluster.mutations == []


def test_a_second_fault_of_the_same_run_needs_alongside() -> None:
    cluster = shop()
    cluster.put("configmaps", intent("run").body(), "holdfast")
    guards = Guards(cluster.as_cluster(), "run")
    with pytest.raises(Refusal):
        guards.check("shop", [])
    guards.check("shop", [], alongside=True)


def test_stepped_load_counts_as_one_fault() -> None:
    cluster = shop()
    for step in range(5):
        cluster.put("configmaps", replace(intent("run"), name=f"step-{step}", kind=LOAD_FAULT_KIND).body(), "holdfast")
    Guards(cluster.as_cluster(), "run").check("shop", [], alongside=True)


class UntouchedNodes:
    """Node faults of a platform on which nothing may be called."""

    def __getattr__(self, name: str) -> object:
        raise AssertionError(f"{name} was called")


def power_off(name: str) -> NodeFault:
    nodes: NodeFaults = UntouchedNodes()  # type: ignore[assignment]
    return NodeFault(nodes, name, 30, "power-off")


@pytest.mark.parametrize(("name", "word"), [("one", "runs the control plane"), ("four", "There is no node four")])
def test_an_unsafe_node_is_refused(name: str, word: str) -> None:
    cluster = shop()
    runner = FaultRunner(cluster.as_cluster(), Guards(cluster.as_cluster(), "run"), "run")
    with pytest.raises(Refusal, match=word):
        runner.inject(power_off(name))
    assert cluster.mutations == []


def test_a_node_fault_is_refused_while_another_node_is_down() -> None:
    cluster = shop()
    cluster.put("nodes", node_object("three", ready=False))
    runner = FaultRunner(cluster.as_cluster(), Guards(cluster.as_cluster(), "run"), "run")
    with pytest.raises(Refusal, match="three is already NotReady"):
        runner.inject(power_off("two"))
    assert cluster.mutations == []


def test_checks_run_concurrently_and_the_first_refusal_is_raised() -> None:
    cluster = shop()
    open_fault(cluster)
    no_bookkeeping(cluster)
    listed, allowed, faults_read = cluster.list, cluster.allowed, Event()

    def listing(kind: str, *more: Any, **named: Any) -> Any:
        found = listed(kind, *more, **named)
        if kind == "configmaps":
            faults_read.set()
        return found

    def later(*question: Any) -> bool:
        assert faults_read.wait(HUNG_S)
        return allowed(*question)

    cluster.list, cluster.allowed = listing, later  # type: ignore[method-assign,assignment]
    with pytest.raises(Refusal, match="may not create configmaps"):
        Guards(cluster.as_cluster(), "run", parts=PARTS).check("shop", [])
