"""The dry runs that tell whether admission control would deny a fault."""

from __future__ import annotations

import contextlib

from holdfast.base.errors import Unknown
from holdfast.checks.workloads import rollout
from holdfast.faults import means
from holdfast.faults.base import Fault
from holdfast.faults.drain import why_no_drain
from holdfast.faults.node_agent.fault import AgentFault
from holdfast.faults.processes import Place
from holdfast.faults.sizes import ScaledDown
from holdfast.kube import ApiError
from holdfast.runner.dry_runs import DryRuns
from holdfast.scenario.injection.hits import Hit
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod


class Admission:
    """The first pod of a workload stands for all. Everything raises NotAdmitted; without `dry`, nothing is asked."""

    def __init__(self, system: Installation, dry: DryRuns | None) -> None:
        self._system, self._dry = system, dry

    def of(self, hit: Hit, name: str, *, by_agent: bool) -> None:
        """What is needed whichever mechanism a workload chooses. `name` is empty for a node, a zone or calls."""
        if (dry := self._dry) is None:
            return
        with contextlib.suppress(ApiError, Unknown):  # the run will meet that, too
            if hit.means is means.LOAD:
                dry.load()
            elif pod := self._pod(*([name] if name else hit.entries)):
                if by_agent:
                    dry.node_agent(pod.node)
                else:
                    self._by_api(dry, hit, name, pod)

    def _by_api(self, dry: DryRuns, hit: Hit, name: str, pod: Pod) -> None:
        if hit.means in (means.DELETE, means.KILL):
            dry.deletion(pod.name)
        elif hit.means is means.EVICT:
            dry.eviction(pod.name)
        elif hit.means is means.DRAIN and not why_no_drain(self._system.cluster, self._system.profile):
            dry.drain(pod.node, pod.name)
        elif hit.means is means.PARTITION:
            dry.policies()
        elif hit.means is means.RELEASE:
            dry.release(*self._object(name), rollout.patch_for(self._system, hit.defect))
        elif hit.means is means.SCALE_DOWN:
            dry.size(*self._object(name), lambda _: 0)
        elif hit.means is means.RESIZE:
            dry.size(*self._object(name), lambda now: now + 1, "scale")

    def of_fault(self, fault: Fault, name: str) -> None:
        """One that a workload has chosen."""
        if self._dry and isinstance(fault, ScaledDown):
            self._dry.size(fault.workload, fault.name, lambda _: fault.left)
        elif self._dry and isinstance(fault, AgentFault) and (pod := self._pod(name)):
            self._dry.node_agent(pod.node)

    def ephemeral(self, place: Place) -> None:
        if self._dry:
            self._dry.ephemeral(place)

    def ephemeral_in(self, name: str) -> None:
        with contextlib.suppress(ApiError):
            if pod := self._pod(name):
                self.ephemeral(Place(self._system.namespace, pod.name, self._system.profile.entry(name).container))

    def _object(self, name: str) -> tuple[str, str]:
        entry = self._system.profile.entry(name)
        if entry.owner or entry.operated:
            raise Unknown("holdfast does not change it")
        return f"{entry.kind.lower()}s", entry.name

    def _pod(self, *names: str) -> Pod | None:
        return next((pod for name in names for pod in self._system.parts.pods(name) if pod.node), None)
