"""Node faults. The cluster provider injects them, after setting a timer for their end."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast.base.waiting import Deadline
from holdfast.clusters.base import NodeFaults
from holdfast.faults.choice import FaultChoice
from holdfast.faults.guards import refuse_control_plane
from holdfast.faults.intents import ByPlatform, Remedy
from holdfast.faults.proof import FaultFailed, seen
from holdfast.kube.client import Cluster
from holdfast.kube.rbac import Permission
from holdfast.kube.workloads import is_ready


class NodeFailure(FaultChoice):
    """How a node fails."""

    POWER_OFF = "power-off"
    CUT_OFF = "cut-off"  # it keeps running, but cannot reach the other nodes
    FREEZE = "freeze"


@dataclass(frozen=True, slots=True)
class _Calls:
    begin: Callable[..., None]
    end: Callable[[str], None]
    end_name: str
    is_healthy: Callable[[str], bool]


@dataclass(slots=True)
class NodeFault:
    """Powers off, partitions or freezes a node for at most `seconds`; never a control plane node."""

    node_faults: NodeFaults
    machine: str
    seconds: float
    way: NodeFailure | str
    namespace: str = field(default="", init=False)

    def __post_init__(self) -> None:
        self.way = NodeFailure.parse(self.way)

    @property
    def kind(self) -> str:
        """The name of this kind of fault, such as "machine-power-off"."""
        return f"machine-{self.way}"

    @property
    def target(self) -> str:
        return f"node {self.machine}"

    def rights(self) -> Sequence[Permission]:
        return [Permission("list", "nodes")]

    def precheck(self, cluster: Cluster) -> str:
        """All nodes are ready, and this one carries no control plane."""
        refuse_control_plane(cluster, self.machine)
        return "powered, connected, ready"

    def remedies(self) -> Sequence[Remedy]:
        return [ByPlatform(self._calls().end_name, self.machine)]

    def inject(self, cluster: Cluster) -> None:
        del cluster
        self._calls().begin(self.machine, back_after=self.seconds)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """The provider reports the fault; Kubernetes notices it later (see `noticed`)."""
        del cluster, within
        if self._calls().is_healthy(self.machine):
            raise FaultFailed(f"node {self.machine} is well although its {self.way} was asked for")
        return f"node {self.machine}: {self.way} seen by the platform"

    def revert(self, cluster: Cluster) -> None:
        """Idempotent."""
        del cluster
        self._calls().end(self.machine)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """The platform and Kubernetes both see the node well."""
        if not self._calls().is_healthy(self.machine):
            raise FaultFailed(f"node {self.machine} is still away")
        noticed(cluster, self.machine, ready=True, within=within)
        return f"node {self.machine} is back and ready"

    def _calls(self) -> _Calls:
        """Return the provider's functions for this failure."""
        provider = self.node_faults
        failure = NodeFailure.parse(self.way)
        match failure:
            case NodeFailure.POWER_OFF:
                return _Calls(provider.power_off, provider.power_on, "power_on", provider.is_powered)
            case NodeFailure.CUT_OFF:
                return _Calls(provider.cut_off, provider.reconnect, "reconnect", provider.is_connected)
            case NodeFailure.FREEZE:
                return _Calls(provider.freeze, provider.unfreeze, "unfreeze", lambda node: not provider.is_frozen(node))


def noticed(cluster: Cluster, machine: str, *, ready: bool, within: float) -> None:
    """Waits until the node's Ready condition equals `ready`. Raises FaultFailed."""

    def look(_: Deadline) -> bool:
        conditions = cluster.get("nodes", machine).get("status", {}).get("conditions", [])
        return any(one["type"] == "Ready" and one["status"] == "True" for one in conditions)

    word = "ready" if ready else "not ready"
    seen(look, equal_to(ready), within, f"Kubernetes must report the node {machine} {word}")


@dataclass(slots=True)
class ClusterPowerOff:
    """Powers off all nodes at once, control plane included, for at most `seconds`.

    The janitor is down too, so the provider first sets a timer outside the cluster that restores power.
    """

    node_faults: NodeFaults
    seconds: float
    namespace: str = field(default="", init=False)
    kind: str = field(default="cluster-power-off", init=False)
    unstoppable = "without any node, no observer is left to read the conditions"
    _machines: list[str] = field(default_factory=list, init=False)

    @property
    def target(self) -> str:
        return f"all nodes ({', '.join(self._machines)})"

    def rights(self) -> Sequence[Permission]:
        return [Permission("list", "nodes")]

    def precheck(self, cluster: Cluster) -> str:
        nodes = cluster.list("nodes")
        away = [node["metadata"]["name"] for node in nodes if not is_ready(node)]
        if away or not nodes:
            raise FaultFailed(f"not every node is ready before the fault: {', '.join(away) or 'there is none'}")
        self._machines = sorted(node["metadata"]["name"] for node in nodes)
        return "powered and ready"

    def remedies(self) -> Sequence[Remedy]:
        return [ByPlatform("power_on", machine) for machine in self._machines]

    def inject(self, cluster: Cluster) -> None:
        del cluster
        self.node_faults.power_off_all(back_after=self.seconds)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        del cluster, within
        running = [machine for machine in self._machines if self.node_faults.is_powered(machine)]
        if running:
            raise FaultFailed(f"{', '.join(running)} still has its power")
        return f"{len(self._machines)} nodes without power"

    def revert(self, cluster: Cluster) -> None:
        """Idempotent."""
        del cluster
        self.node_faults.power_on_all()

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """The API server answers again and calls every node ready."""
        for machine in self._machines:
            noticed(cluster, machine, ready=True, within=within)
        count = len(self._machines)
        return "1 node is back and ready" if count == 1 else f"{count} nodes are back and ready"
