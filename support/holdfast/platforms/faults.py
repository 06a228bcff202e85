"""The faults that a platform offers, and the session in which a run injects them."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence, Set
from dataclasses import dataclass
from enum import Enum
from typing import Protocol, runtime_checkable

from holdfast.faults import means
from holdfast.faults.base import Fault, FaultRunner
from holdfast.faults.calls import ProxyFault
from holdfast.faults.means import Means
from holdfast.faults.node_agent.dependency import Destination
from holdfast.faults.node_agent.effects import DEFAULT_WITNESSES, Witness
from holdfast.faults.scripts import Processes
from holdfast.kube import Json
from holdfast.observer.load import LoadPlan, LoadResult
from holdfast.platforms.instances import Pod
from holdfast.profiles import Profile
from holdfast.profiles.workload import WorkloadSection

Endpoint = tuple[str, int]  # an IP address and a port


class PodLoss(Enum):
    """How a pod is lost. `Workload.lost` builds the fault."""

    CRASH = means.CRASH  # "crashes": SIGKILL, and the container restarts in the same pod
    KILL = means.KILL  # "is killed without warning": SIGKILL, then the pod is deleted and must be replaced
    SHUTDOWN = means.DELETE  # "is shut down": the pod is deleted with its grace period

    @property
    def means(self) -> Means:
        """The mechanism to name in a `Hit`."""
        return self.value


@dataclass(frozen=True, slots=True)
class FaultTarget:
    """The instances of one entry of the profile that a fault is to hit."""

    profile: Profile  # as seen from the entry's namespace
    name: str  # the entry's name in the profile
    pods: Sequence[Pod]
    processes: Sequence[Processes]  # those that a crash or a hang hits

    @property
    def entry(self) -> WorkloadSection:
        return self.profile.entry(self.name)


@dataclass(frozen=True, slots=True)
class PacketDrop:
    """Which packets a network fault drops."""

    description: str  # for messages
    rules: Sequence[Json]  # as `nftables.py` of the node agent describes them
    witnesses: Sequence[Witness] = DEFAULT_WITNESSES
    probed: bool = True  # whether the kubelet's probes still arrive
    isolating: bool = False  # whether the instances lose all their peers, so that a store has to fail over


@runtime_checkable
class DropsPackets(Protocol):
    """A fault that was built from a `PacketDrop`."""

    rules: Sequence[Json]
    isolating: bool


class NetworkFaults(Protocol):
    """Knows the addresses of a platform's instances, and builds the faults in their network.

    `name` is an entry of the profile, which is seen from the namespace of the fault.
    """

    def why_unavailable(self, profile: Profile) -> str:
        """Return why this profile can have no such faults, or "" if it can."""

    def addresses(self, profile: Profile, name: str) -> Mapping[str, Set[str]]:
        """Return all IP addresses of each instance of an entry, by the instance's name."""

    def service_addresses(self, profile: Profile, name: str, own: Set[str]) -> Set[str]:
        """Return further addresses that lead to an entry whose instances have the addresses `own`."""

    def aliases(self, profile: Profile, external: Set[Endpoint]) -> Set[Endpoint]:
        """Return further endpoints that lead to these, which are outside the platform."""

    def observer_addresses(self, nodes: Collection[str]) -> list[str]:
        """Return the addresses of the observers on these nodes."""

    def destination(self, profile: Profile, name: str) -> Destination:
        """Return where the calls go to an entry of `uses` that is a workload or an address."""

    def drop(self, profile: Profile, pods: Sequence[str], seconds: float, run: str, drop: PacketDrop) -> Fault:
        """Build the fault that drops packets of these instances."""

    def delay(self, profile: Profile, pods: Sequence[str], seconds: float, run: str, delay_s: float) -> Fault:
        """Build the fault that delays every packet that these instances send."""

    def disturb_calls(
        self,
        profile: Profile,
        pods: Sequence[str],
        seconds: float,
        run: str,
        destination: Destination,
        delay_s: float,
        *,
        cuts_one: bool = False,
    ) -> Fault:
        """Build the fault that delays the answers to their calls to a dependency, or with 0 drops those calls.

        With `cuts_one`, it only resets the connection of one call in each pod.
        """


class LoadTest(Protocol):
    """Generated load, once its fault is injected."""

    def has_finished(self) -> bool:
        """Return whether the load has finished or failed."""

    def read(self) -> LoadResult:
        """Return the requests that have been sent so far."""


class FaultBuilder(Protocol):
    """Builds a platform's faults, without injecting them. A method raises Skipped if the platform lacks its fault."""

    def lose(self, target: FaultTarget, loss: PodLoss) -> Fault:
        """Build the fault by which the target's only instance crashes, is killed or is shut down."""

    def lose_all(self, targets: Sequence[FaultTarget], loss: PodLoss) -> Fault:
        """Build one fault by which all these instances are lost at the same moment."""

    def freeze(self, target: FaultTarget, seconds: float, run: str) -> Fault:
        """Build the fault by which the instances hang."""

    def stop(self, target: FaultTarget, seconds: float, left: int) -> Fault:
        """Build the fault that stops the instances for a time, while `left` others keep running."""

    def stop_one(self, target: FaultTarget, seconds: float) -> tuple[Fault, Pod]:
        """Build the fault that stops one of the instances for a time, and return it with the one that it chose."""

    def hold_down(self, target: FaultTarget, seconds: float) -> Fault:
        """Build the fault that stops exactly these instances, such as a primary, and keeps them down for a time."""

    def generate_load(self, profile: Profile, plan: LoadPlan, run: str) -> tuple[Fault, LoadTest]:
        """Build the load generator if necessary, and return the fault that runs it, with the load to read."""

    @property
    def network(self) -> NetworkFaults:
        """The builder of network faults."""

    @property
    def proxy_fault(self) -> type[ProxyFault]:
        """The class of the faults that the profile's `fault_proxy` injects into calls."""

    def log_fault(self, fault: Fault, run: str) -> None:
        """Note a fault that is about to begin, if later runs could otherwise blame the system for its restarts."""


class FaultSession(Protocol):
    """The run's exclusive right to inject faults. On Kubernetes, it is held through a Lease."""

    @property
    def runner(self) -> FaultRunner:
        """The runner that injects and reverts faults."""

    def check_lease(self) -> None:
        """Raise Refusal if this run's Lease has expired, or another actor has reverted its faults."""

    def release(self) -> None:
        """Release the Lease, so that other runs can inject faults."""
