"""Node faults. The cluster provider injects them, after setting a timer for their end."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum

lazy from hamcrest import empty, equal_to

from holdfast.base.waiting import Deadline
from holdfast.clusters.base import NodeFaults
from holdfast.faults import effects
from holdfast.faults.guards import require_safe_node
from holdfast.faults.spec import BaseFault, FaultSpec
from holdfast.kube.client import Cluster
from holdfast.kube.rbac import Permission
from holdfast.kube.workloads import is_ready
lazy from holdfast.faults.intents import ByPlatform, Remedy
lazy from holdfast.faults.proof import FaultFailed, wait_for_evidence

# Kubernetes puts these taints on a failed node, and evicts each pod when its toleration has expired.
_NODE_FAILURE_TAINTS = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")


class NodeFailure(StrEnum):
    """How a node fails."""

    POWER_OFF = "power-off"
    CUT_OFF = "cut-off"  # it keeps running, but cannot reach the other nodes
    FREEZE = "freeze"


NODE_FAULT_SPECS = {
    NodeFailure.POWER_OFF: FaultSpec(
        kind="machine-power-off", mechanism="platform (power off)", effects=effects.STOPS_NODE, permissions=()
    ),
    NodeFailure.CUT_OFF: FaultSpec(
        kind="machine-cut-off", mechanism="platform (network cut)", effects=effects.ISOLATES_NODE, permissions=()
    ),
    NodeFailure.FREEZE: FaultSpec(
        kind="machine-freeze", mechanism="platform (freeze)", effects=effects.STOPS_NODE, permissions=()
    ),
}


@dataclass(frozen=True, slots=True)
class _ProviderCalls:
    """The cluster provider's functions that start, end and check one kind of node failure."""

    begin: Callable[..., None]
    end: Callable[[str], None]
    end_name: str
    is_healthy: Callable[[str], bool]


@dataclass(slots=True)
class NodeFault(BaseFault):
    """Powers off, partitions or freezes a node for at most `seconds`; never a control plane node."""

    node_faults: NodeFaults
    node_name: str
    seconds: float
    failure: NodeFailure
    namespace: str = field(default="", init=False)

    @property
    def spec(self) -> FaultSpec:
        return NODE_FAULT_SPECS[self.failure]

    @property
    def target(self) -> str:
        return f"node {self.node_name}"

    def required_permissions(self) -> Sequence[Permission]:
        return [Permission("list", "nodes")]

    def precheck(self, cluster: Cluster) -> str:
        """Raise Refusal unless all nodes are Ready and the target is not a control plane node."""
        require_safe_node(cluster, self.node_name)
        return "powered, connected, ready"

    def remedies(self) -> Sequence[Remedy]:
        """Return the revert step in which the cluster provider powers on, reconnects or unfreezes the node."""
        return [ByPlatform(self._provider_calls().end_name, self.node_name)]

    def inject(self, cluster: Cluster) -> None:
        del cluster
        self._provider_calls().begin(self.node_name, back_after=self.seconds)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Check that the cluster provider reports the node as failed. Kubernetes only notices that later."""
        del cluster, within
        if self._provider_calls().is_healthy(self.node_name):
            raise FaultFailed(f"node {self.node_name} is still healthy although its {self.failure} was requested")
        return f"node {self.node_name}: {self.failure} confirmed by the cluster provider"

    def revert(self, cluster: Cluster) -> None:
        """Power on, reconnect or unfreeze the node. This is idempotent."""
        del cluster
        self._provider_calls().end(self.node_name)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Check that the cluster provider reports the node as healthy, and wait until Kubernetes agrees."""
        if not self._provider_calls().is_healthy(self.node_name):
            raise FaultFailed(f"node {self.node_name} is still down after the fault was reverted")
        wait_for_node_readiness(cluster, self.node_name, ready=True, within=within)
        _wait_for_failure_taints_to_clear(cluster, self.node_name, within)
        return f"node {self.node_name} is back and ready"

    def _provider_calls(self) -> _ProviderCalls:
        """Return the provider's functions for this failure."""
        provider = self.node_faults
        match self.failure:
            case NodeFailure.POWER_OFF:
                return _ProviderCalls(provider.power_off, provider.power_on, "power_on", provider.is_powered)
            case NodeFailure.CUT_OFF:
                return _ProviderCalls(provider.cut_off, provider.reconnect, "reconnect", provider.is_connected)
            case NodeFailure.FREEZE:
                return _ProviderCalls(
                    provider.freeze, provider.unfreeze, "unfreeze", lambda node: not provider.is_frozen(node)
                )


def wait_for_node_readiness(cluster: Cluster, node_name: str, *, ready: bool, within: float) -> None:
    """Wait until the node's Ready condition equals `ready`. Raise FaultFailed after `within` seconds."""

    def is_node_ready(_: Deadline) -> bool:
        conditions = cluster.get("nodes", node_name).get("status", {}).get("conditions", [])
        return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)

    state = "ready" if ready else "not ready"
    wait_for_evidence(is_node_ready, equal_to(ready), within, f"Kubernetes must report the node {node_name} {state}")


def _wait_for_failure_taints_to_clear(cluster: Cluster, node_name: str, within: float) -> None:
    """Wait until the node's failure can no longer evict its pods. Raise FaultFailed after `within` seconds.

    The node controller checks nodes every five seconds by default, so the taints outlast the node's return. A pod that
    is healthy again can still be evicted during that time.
    """

    def failure_taints(_: Deadline) -> list[str]:
        taints = cluster.get("nodes", node_name).get("spec", {}).get("taints") or []
        return [f"{taint['key']}:{taint['effect']}" for taint in taints if taint["key"] in _NODE_FAILURE_TAINTS]

    reason = f"Kubernetes must remove the not-ready and unreachable taints from the node {node_name}"
    wait_for_evidence(failure_taints, empty(), within, reason)


@dataclass(slots=True)
class ClusterPowerOff(BaseFault):
    """Powers off all nodes at once, control plane included, for at most `seconds`.

    The janitor is down too, so the provider first sets a timer outside the cluster that restores power.
    """

    spec = replace(NODE_FAULT_SPECS[NodeFailure.POWER_OFF], kind="cluster-power-off")

    node_faults: NodeFaults
    seconds: float
    namespace: str = field(default="", init=False)
    unstoppable = "with all nodes powered off, no observer is left to check the stop conditions"
    _node_names: list[str] = field(default_factory=list, init=False)

    @property
    def target(self) -> str:
        return f"all nodes ({', '.join(self._node_names)})"

    def required_permissions(self) -> Sequence[Permission]:
        return [Permission("list", "nodes")]

    def precheck(self, cluster: Cluster) -> str:
        """Raise FaultFailed unless all nodes are Ready. Save their names, and return a description of their state."""
        nodes = cluster.list("nodes")
        unready = [node["metadata"]["name"] for node in nodes if not is_ready(node)]
        if unready or not nodes:
            names = ", ".join(unready) or "the cluster has no nodes"
            raise FaultFailed(f"not every node is ready before the fault: {names}")
        self._node_names = sorted(node["metadata"]["name"] for node in nodes)
        return "powered and ready"

    def remedies(self) -> Sequence[Remedy]:
        """Return the revert steps in which the cluster provider powers each node on."""
        return [ByPlatform("power_on", node_name) for node_name in self._node_names]

    def inject(self, cluster: Cluster) -> None:
        del cluster
        self.node_faults.power_off_all(back_after=self.seconds)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Check that no node has power, and return a message that confirms it."""
        del cluster, within
        running = [node_name for node_name in self._node_names if self.node_faults.is_powered(node_name)]
        if running:
            raise FaultFailed(f"these nodes are still running after the power-off: {', '.join(running)}")
        return f"{len(self._node_names)} nodes without power"

    def revert(self, cluster: Cluster) -> None:
        """Power on all nodes. This is idempotent."""
        del cluster
        self.node_faults.power_on_all()

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Wait until the API server responds again and reports every node as Ready."""
        for node_name in self._node_names:
            wait_for_node_readiness(cluster, node_name, ready=True, within=within)
        count = len(self._node_names)
        return "1 node is back and ready" if count == 1 else f"{count} nodes are back and ready"
