"""Whether a PodDisruptionBudget keeps a drain from taking all pods of a workload at once."""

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


def covering(budgets: Sequence[Json], pods: Sequence[Pod]) -> list[Json]:
    """Picks the budgets that select any of these pods. An empty selector covers every pod, a missing one none."""
    selecting = (budget for budget in budgets if budget["spec"].get("selector") is not None)
    return [budget for budget in selecting if any(selects(budget["spec"]["selector"], pod.labels) for pod in pods)]


def unprotected(system: Installation, part: str, node: str) -> list[Finding]:
    """What lets a drain of this node leave a workload without a ready pod. Ask before the drain."""
    return [one.of(part) for one in _unprotected(system, part, node)]


def _unprotected(system: Installation, part: str, node: str) -> list[Finding]:
    pods = system.parts.ready_pods(part)
    if {pod.node for pod in pods} != {node}:
        return []
    if len(pods) == 1:
        return [rules.SINGLE_REPLICA.found(f"there is only one replica of {the(part)}, and it was on {node}")]
    there = f"all {len(pods)} pods of {the(part)} were on {node}"
    if (listed := try_list(system.cluster, "poddisruptionbudgets", system.namespace)) is None:
        return [rules.ONE_NODE.found(there)]
    if not (budgets := covering(listed, pods)):
        others = f" (there are: {', '.join(one['metadata']['name'] for one in listed)})" if listed else ""
        return [rules.NO_BUDGET.found(f"no PodDisruptionBudget selects {the(part)}{others}, and {there}")]
    allowed = {one["metadata"]["name"]: one.get("status", {}).get("disruptionsAllowed", 0) for one in budgets}
    return [
        rules.BUDGET_ALLOWS_ALL.found(
            f"the PodDisruptionBudget {name} allows {number} evictions at once, and {there}"
        ).of(budget=name)
        for name, number in allowed.items()
        if number >= len(pods)
    ]
