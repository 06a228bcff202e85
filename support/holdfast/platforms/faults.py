"""The faults that a platform offers, and the session in which a run injects them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum
from typing import Protocol

from holdfast.faults import means
from holdfast.faults.base import Fault, FaultRunner
from holdfast.faults.means import Means
from holdfast.faults.scripts import Processes
from holdfast.platforms.instances import Pod
from holdfast.profiles import Profile
from holdfast.profiles.workload import WorkloadSection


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


class FaultSession(Protocol):
    """The run's exclusive right to inject faults. On Kubernetes, it is held through a Lease."""

    @property
    def runner(self) -> FaultRunner:
        """The runner that injects and reverts faults."""

    def check_lease(self) -> None:
        """Raise Refusal if this run's Lease has expired, or another actor has reverted its faults."""

    def release(self) -> None:
        """Release the Lease, so that other runs can inject faults."""
