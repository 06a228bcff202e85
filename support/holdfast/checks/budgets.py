"""Checks whether a PodDisruptionBudget stops a node drain from evicting all pods of a workload at once."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast.base.english import the
from holdfast.findings import rules
from holdfast.findings.finding import Finding
from holdfast.kube import Json
from holdfast.kube.lookups import try_list
from holdfast.kube.selectors import selects
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod


def budgets_selecting(budgets: Sequence[Json], pods: Sequence[Pod]) -> list[Json]:
    """Return the PodDisruptionBudgets that select any of the pods.

    An empty selector matches every pod, and a missing selector matches none.
    """
    selecting = (budget for budget in budgets if budget["spec"].get("selector") is not None)
    return [budget for budget in selecting if any(selects(budget["spec"]["selector"], pod.labels) for pod in pods)]


def find_drain_risks(system: Installation, workload: str, node: str) -> list[Finding]:
    """Return the reasons why draining the node may leave the workload without a ready pod. Call it before the drain."""
    return [finding.of(workload) for finding in _detect_drain_risks(system, workload, node)]


def _detect_drain_risks(system: Installation, workload: str, node: str) -> list[Finding]:
    """Return findings if all ready pods of the workload are on the node, and no PodDisruptionBudget protects them."""
    pods = system.parts.ready_pods(workload)
    if {pod.node for pod in pods} != {node}:
        return []
    if len(pods) == 1:
        return [rules.SINGLE_REPLICA.found(f"there is only one replica of {the(workload)}, and it was on {node}")]
    placement = f"all {len(pods)} pods of {the(workload)} were on {node}"
    all_budgets = try_list(system.cluster, "poddisruptionbudgets", system.profile.namespace_of(workload))
    if all_budgets is None:
        return [rules.ONE_NODE.found(placement)]
    budgets = budgets_selecting(all_budgets, pods)
    if not budgets:
        names = ", ".join(budget["metadata"]["name"] for budget in all_budgets)
        others = f" (there are: {names})" if all_budgets else ""
        return [rules.NO_BUDGET.found(f"no PodDisruptionBudget selects {the(workload)}{others}, and {placement}")]
    findings = []
    for budget in budgets:
        name = budget["metadata"]["name"]
        allowed = budget.get("status", {}).get("disruptionsAllowed", 0)
        if allowed >= len(pods):
            message = f"the PodDisruptionBudget {name} allows {allowed} evictions at once, and {placement}"
            findings.append(rules.BUDGET_ALLOWS_ALL.found(message).of(budget=name))
    return findings
