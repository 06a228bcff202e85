"""Asks the guards of a run whether they would reject a listed fault of a node or zone."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from holdfast.base.errors import Refusal, Skipped
from holdfast.failover.failures import require_switchover_off_control_plane
from holdfast.faults import means
from holdfast.faults.guards import require_safe_node
from holdfast.faults.nodes import NodeFailure
from holdfast.scenario.injection import lost_nodes
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World

Rejections = Mapping[str, Refusal | Skipped]  # by node or zone


def find_rejections(world: World, hit: Hit, candidates: Mapping[str, Sequence[str]]) -> Rejections:
    """Return why a run would refuse or skip the fault, for each node or zone where it would. Raises `ApiError`."""
    rejections: dict[str, Refusal | Skipped] = {}
    for place, nodes in candidates.items():
        try:
            if hit.means in means.BY_PLATFORM and hit.whom is not Whom.ALL_NODES:
                failure = NodeFailure.CUT_OFF if hit.means is means.CUT_NODE else NodeFailure.POWER_OFF
                lost_nodes.node_loss_fault(world, place, hit.seconds, failure)  # this injects nothing
                require_safe_node(world.installation.cluster, place)
            elif hit.means is means.DROP:
                lost_nodes.require_readiness_probes(world, nodes)
        except (Refusal, Skipped) as rejection:
            rejections[place] = rejection
    return rejections


def why_primary_cannot_move(world: World, hit: Hit, primary: Pod | None, workers: Mapping[str, Sequence[str]]) -> str:
    """Return why a run would skip the fault because the primary is not on one of the `workers`, or ""."""
    if hit.means in means.BY_PLATFORM and primary and primary.node not in workers:
        try:
            require_switchover_off_control_plane(world.installation.profile.stores[hit.entries[0]])
        except Skipped as reason:
            return str(reason)
    return ""
