"""The mechanisms that a step can declare in its `Hit`, such as a crash or a drain.

A `Means` stands for one class of fault, or for several from which a run chooses one. It states nothing about them:
their effects, opt-ins and permissions are in their `FaultSpec`.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from holdfast.faults import effects
from holdfast.faults.base import Fault
from holdfast.faults.calls import ProxyFault
from holdfast.faults.copies.fault import RestoredCopyFault
from holdfast.faults.crashes import PodsKilled, ProcessesKilled
from holdfast.faults.drain import NodeDrained
from holdfast.faults.effects import Effects
from holdfast.faults.held_down import PodsHeldDown
from holdfast.faults.load import LoadSpikeFault
from holdfast.faults.node_agent.dependency import DependencyDisturbed
from holdfast.faults.node_agent.effects import ContainersFrozen, PacketsDelayed, PodsCutOff, VolumesFilled
from holdfast.faults.node_agent.pressure import CpuStarved, MemoryExhausted
from holdfast.faults.nodes import NODE_FAULT_SPECS, ClusterPowerOff, NodeFailure
from holdfast.faults.pods import PodDeleted, PodsDeleted, PodsEvicted
from holdfast.faults.policies import PolicyPartition
from holdfast.faults.processes import ProcessesFrozen
from holdfast.faults.releases import RolloutFault
from holdfast.faults.sizes import ReplicasSet, ScaledDown
from holdfast.faults.spec import FaultSpec, OptIn
from holdfast.faults.volumes import VolumeFull


@dataclass(frozen=True, slots=True)
class Means:
    """A mechanism of faults. Make one with `Means.of`, or name the `kinds` of faults that have no `FaultSpec`."""

    mechanism: str  # what `holdfast profile check` prints, unless inspecting a pod gives a more exact answer
    kinds: tuple[str, ...] = ()  # the values of `Fault.kind` that it covers
    opt_in: OptIn | None = None
    otherwise: str = ""  # the mechanism without the opt-in; if there is none, the scenario is skipped
    declared_specs: tuple[FaultSpec, ...] = field(default=(), kw_only=True, repr=False)

    @classmethod
    def of(cls, preferred: FaultSpec, *alternatives: FaultSpec, mechanism: str = "") -> Means:
        """Return the mechanism that injects one of these faults. `mechanism` replaces the label of the first."""
        specs = (preferred, *alternatives)
        kinds = tuple(dict.fromkeys(spec.kind for spec in specs))
        fallbacks = [spec.mechanism for spec in alternatives if preferred.opt_in and not spec.opt_in]
        otherwise = fallbacks[0] if fallbacks else ""
        return cls(mechanism or preferred.mechanism, kinds, preferred.opt_in, otherwise, declared_specs=specs)

    @property
    def specs(self) -> tuple[FaultSpec, ...]:
        """The records of its faults, the preferred one first."""
        return self.declared_specs or tuple(_SPEC_BY_KIND[kind] for kind in self.kinds if kind in _SPEC_BY_KIND)

    @property
    def effects(self) -> Effects:
        """The effects of its preferred fault."""
        return self.specs[0].effects if self.specs else effects.UNDECLARED

    def covers(self, fault: Fault) -> bool:
        """Return whether a step that declares this mechanism may inject the fault.

        A store or plugin may have its own version of a mechanism, with another kind but with the same effects.
        """
        spec = spec_of(fault)
        if fault.kind in self.kinds or (spec and self.includes(spec)):
            return True
        if fault.kind in _SPEC_BY_KIND or (spec and spec.stands_for):
            return False
        return spec is None or any(spec.effects == own.effects for own in self.specs)

    def includes(self, spec: FaultSpec) -> bool:
        """Return whether the faults with this record are of one of its kinds, or stand for one on their platform."""
        return not {spec.kind, *spec.stands_for}.isdisjoint(self.kinds)


def spec_of(fault: Fault) -> FaultSpec | None:
    """Return a fault's record. A plugin's fault without one has that of its `kind`, if holdfast ships that kind."""
    spec = getattr(fault, "spec", None)
    return spec if isinstance(spec, FaultSpec) else _SPEC_BY_KIND.get(fault.kind)


def effects_of(fault: Fault) -> Effects:
    """Return what the guards must expect of a fault."""
    spec = spec_of(fault)
    return spec.effects if spec else effects.UNDECLARED


# Lost pods
CRASH = Means.of(ProcessesKilled.spec)
KILL = Means.of(PodsKilled.spec)
DELETE = Means.of(PodDeleted.spec, PodsDeleted.spec)
EVICT = Means.of(PodsEvicted.spec)

# Frozen processes
FREEZE = Means.of(ProcessesFrozen.spec, ContainersFrozen.spec, mechanism="exec (SIGSTOP), or node agent if allowed")
FREEZE_PROCESS = Means.of(ProcessesFrozen.spec)  # the container's other processes keep running
FREEZE_MANAGER = Means.of(ProcessesFrozen.spec, mechanism="exec (SIGSTOP, failover manager)")

# CPU, memory and disks
STARVE = Means.of(CpuStarved.spec)
EXHAUST = Means.of(MemoryExhausted.spec)
FILL = Means.of(VolumesFilled.spec, VolumeFull.spec)

# Networks
DROP = Means.of(PodsCutOff.spec)
DELAY = Means.of(PacketsDelayed.spec)
DEPENDENCY = Means.of(DependencyDisturbed.spec)
PARTITION = Means.of(PodsCutOff.spec, PolicyPartition.spec)

# Workloads
SCALE_DOWN = Means.of(ScaledDown.spec, mechanism="API (scale down)")
STOP_ONE = Means.of(ScaledDown.spec, *FREEZE.specs, mechanism="API (scale down by one) or exec (SIGSTOP)")
HOLD_DOWN = Means.of(PodsHeldDown.spec)
RESIZE = Means.of(ReplicasSet.spec)
RELEASE = Means.of(RolloutFault.spec)

# Each store or failover manager has its own class for a switchover, and all start from this record.
SWITCHOVER_SPEC = FaultSpec(
    kind="database-switchover", mechanism="store command (switchover)", effects=effects.NONE, permissions=()
)
SWITCHOVER = Means.of(SWITCHOVER_SPEC)

# Nodes
DRAIN = Means.of(NodeDrained.spec)
POWER = Means.of(NODE_FAULT_SPECS[NodeFailure.POWER_OFF], ClusterPowerOff.spec)
CUT_NODE = Means.of(NODE_FAULT_SPECS[NodeFailure.CUT_OFF])
BY_PLATFORM = (POWER, CUT_NODE)  # the cluster's provider takes down a node with all its pods

# Mechanisms that hit no pod
PROXY = Means.of(ProxyFault.spec)
RESTORE = Means.of(RestoredCopyFault.spec)
LOAD = Means.of(LoadSpikeFault.spec)


def _specs_in_this_module() -> dict[str, FaultSpec]:
    specs: dict[str, FaultSpec] = {}
    for value in globals().values():
        if isinstance(value, Means):
            specs.update((spec.kind, spec) for spec in value.declared_specs)
    return specs


_SPEC_BY_KIND = _specs_in_this_module()
