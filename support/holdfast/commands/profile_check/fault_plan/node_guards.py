"""Predicts which node and zone faults the safety checks would refuse or skip."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from holdfast.base.errors import Refusal, Skipped
from holdfast.faults import means
from holdfast.faults.guards import BlastRadius, require_safe_node
from holdfast.faults.nodes import NodeFailure
from holdfast.runner.cluster_setup import create_guards
from holdfast.scenario.injection import lost_nodes
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World
from holdfast.stores.common.failures import require_switchover_off_control_plane

Rejections = Mapping[str, Refusal | Skipped]  # by node or zone


def find_rejections(world: World, hit: Hit, candidates: Mapping[str, Sequence[str]]) -> Rejections:
    """Return why a run would refuse or skip the fault, for each node or zone where it would. Raises `ApiError`."""
    rejections: dict[str, Refusal | Skipped] = {}
    guards = create_guards(world.installation.cluster, world.installation.profile, "check")
    for node_or_zone, nodes in candidates.items():
        try:
            if hit.means in means.BY_PLATFORM and hit.whom is not Whom.ALL_NODES:
                failure = NodeFailure.CUT_OFF if hit.means is means.CUT_NODE else NodeFailure.POWER_OFF
                # Called only for its checks; the fault is not started.
                lost_nodes.node_loss_fault(world, node_or_zone, hit.seconds, failure)
                require_safe_node(world.installation.cluster, node_or_zone)
            elif hit.means is means.DROP:
                lost_nodes.require_readiness_probes(world, nodes)
            if hit.means in means.BY_PLATFORM:
                guards.check_blast_radius("", BlastRadius(nodes=nodes), {})
        except (Refusal, Skipped) as rejection:
            rejections[node_or_zone] = rejection
    return rejections


def why_primary_cannot_move(
    world: World, hit: Hit, primary: Pod | None, worker_nodes: Mapping[str, Sequence[str]]
) -> str:
    """Return why the primary cannot be moved to a worker node, or "" if it can be or need not be.

    A run does not take down a control plane node. If the primary is on one, the run first moves it by a switchover,
    and skips the fault if the store has no switchover.
    """
    if hit.means in means.BY_PLATFORM and primary and primary.node not in worker_nodes:
        try:
            require_switchover_off_control_plane(world.installation.profile.stores[hit.entries[0]])
        except Skipped as reason:
            return str(reason)
    return ""
