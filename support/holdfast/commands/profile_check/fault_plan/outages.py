"""Predicts which listed faults a run would skip because a store might not recover, or refuse as destructive."""

from __future__ import annotations

from dataclasses import dataclass

from holdfast.base.errors import Skipped
from holdfast.faults.guards import BlastRadius
from holdfast.runner.cluster_setup import create_guards
from holdfast.scenario.guards.outage_recovery import require_recovery
from holdfast.scenario.injection.hits import NODE_TARGETS, Hit, Whom
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.store_workload import StoreWorkload
from holdfast.scenario.platform.workloads import Pod

# The members that a fault hits (default: one). A successor is hit while the former primary is still down.
_MEMBERS_HIT = {
    Whom.ALL: slice(None),
    Whom.REPLICAS: slice(1, None),
    Whom.TWO: slice(2),
    Whom.SUCCESSOR: slice(2),
    Whom.WORKLOAD: slice(0),
}
_CERTAIN_TARGETS = (Whom.ALL, Whom.IN_TURN, Whom.TWO, Whom.ONE, Whom.PRIMARY)  # hit even if the workload has one pod


@dataclass(frozen=True, slots=True)
class PredictedSkip:
    """Why a run would skip a fault."""

    reason: str
    only_on_nodes: tuple[str, ...] = ()  # empty if it does not depend on the node that the run chooses


def predict_skip(system: Installation, platform: Installation, hit: Hit, name: str) -> PredictedSkip | None:
    """Return why a run would skip a planned fault on the workload `name`, or None if it would not.

    `name` is empty for a node fault. A node may host any store of the `platform`, not only the `system` under test.
    """
    if hit.whom in NODE_TARGETS:
        return _predict_for_nodes(system, platform, hit)
    if name not in system.profile.stores:
        return None
    pods = system.parts.ready_pods(name)[_MEMBERS_HIT.get(hit.whom, slice(1))]
    reason = _skip_reason(system, hit, name, pods)
    return PredictedSkip(reason) if reason else None


def require_allowed_pods(system: Installation, hit: Hit, name: str) -> None:
    """Raise the Refusal of a run if the planned fault takes more pods of the workload than the profile allows."""
    if not system.profile.lacks.destructive or hit.whom not in _CERTAIN_TARGETS:
        return
    namespace = system.profile.namespace_of(name)
    pods = system.parts.ready_pods(name)[_MEMBERS_HIT.get(hit.whom, slice(1))]
    blast_radius = BlastRadius([(namespace, pod.name) for pod in pods])
    guards = create_guards(system.cluster, system.profile, "check")
    guards.check_blast_radius(namespace, blast_radius, {name: system.parts.pod_objects(name)})


def _predict_for_nodes(system: Installation, platform: Installation, hit: Hit) -> PredictedSkip | None:
    """Return why a run would skip a node or zone fault, and on which nodes. Return None if all nodes are safe."""
    candidates: set[str] = set()
    for name in hit.entries or system.profile.entries:
        candidates.update(pod.node for pod in system.parts.ready_pods(name))
    reasons: dict[str, str] = {}
    for name in platform.profile.stores:
        members = platform.parts.ready_pods(name)
        for node in sorted(candidates):
            pods = [pod for pod in members if pod.node == node or hit.whom is Whom.ALL_NODES]
            if reason := _skip_reason(platform, hit, name, pods):
                reasons.setdefault(node, reason)
    if not reasons:
        return None
    first_reason = next(iter(reasons.values()))
    return PredictedSkip(first_reason, () if reasons.keys() == candidates else tuple(reasons))


def _skip_reason(system: Installation, hit: Hit, name: str, pods: list[Pod]) -> str:
    """Return why the store `name` might not recover from a fault on these pods, or "" if it would recover."""
    if not pods:
        return ""
    try:
        require_recovery(system.the(StoreWorkload, name), hit.means.effects, pods)
    except Skipped as skip:
        return str(skip)
    return ""
