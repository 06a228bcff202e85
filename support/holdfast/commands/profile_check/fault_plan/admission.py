"""The dry runs that tell whether admission control would deny a fault."""

from __future__ import annotations

import contextlib

from holdfast.base.errors import Unknown
from holdfast.checks.workloads import rollout
from holdfast.faults import means
from holdfast.faults.base import Fault
from holdfast.faults.drain import why_no_drain
from holdfast.faults.node_agent.fault import AgentFault
from holdfast.faults.processes import ContainerRef
from holdfast.faults.sizes import ScaledDown
from holdfast.kube import ApiError
from holdfast.runner.dry_runs import DryRuns
from holdfast.scenario.guards.pod_data.effects import REPLACING
from holdfast.scenario.injection.hits import Hit
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod


class Admission:
    """Checks with server-side dry runs whether admission control would deny a fault.

    Each check raises NotAdmitted for a denial, and does nothing if `dry_runs` is None. Only the first pod of a workload
    is checked.
    """

    def __init__(self, system: Installation, dry_runs: DryRuns | None) -> None:
        self._system, self._dry_runs = system, dry_runs

    def check_hit(self, hit: Hit, name: str, *, by_agent: bool) -> None:
        """Dry-run the API requests that a planned fault always needs, whichever mechanism injects it.

        `name` is the targeted workload. It is empty if the target is a node, a zone or outgoing calls.
        """
        if (dry_runs := self._dry_runs) is None:
            return
        with contextlib.suppress(ApiError, Unknown):  # a run will report the same error
            if hit.means is means.LOAD:
                dry_runs.load_generator()
            elif pod := self._first_scheduled_pod(*([name] if name else hit.entries)):
                if by_agent:
                    dry_runs.node_agent(pod.node)
                else:
                    self._check_api_request(dry_runs.seen_from(pod.namespace), hit, name, pod)

    def _check_api_request(self, dry_runs: DryRuns, hit: Hit, name: str, pod: Pod) -> None:
        """Dry-run the API request that injects the planned fault `hit`, such as a deletion or an eviction."""
        if REPLACING.intersection(hit.means.kinds):
            dry_runs.replacement(pod.name)
        if hit.means in (means.DELETE, means.KILL):
            dry_runs.deletion(pod.name)
        elif hit.means is means.EVICT:
            dry_runs.eviction(pod.name)
        elif hit.means is means.DRAIN and not why_no_drain(self._system.profile):
            dry_runs.drain(pod.node, pod.name)
        elif hit.means is means.PARTITION:
            dry_runs.network_policies()
        elif hit.means is means.RELEASE:
            dry_runs.rollout(*self._kind_and_name(name), rollout.patch_for(self._system, hit.defect))
        elif hit.means is means.SCALE_DOWN:
            dry_runs.scaling(*self._kind_and_name(name), lambda _: 0)
        elif hit.means is means.RESIZE:
            dry_runs.scaling(*self._kind_and_name(name), lambda replicas: replicas + 1, "scale")

    def check_fault(self, fault: Fault, name: str) -> None:
        """Dry-run the scale-down or the node agent's pod, if `fault` needs one for the workload `name`."""
        if self._dry_runs and isinstance(fault, ScaledDown):
            self._dry_runs.seen_from(fault.namespace).scaling(
                fault.workload, fault.name, lambda _: fault.remaining_replicas
            )
        elif self._dry_runs and isinstance(fault, AgentFault) and (pod := self._first_scheduled_pod(name)):
            self._dry_runs.node_agent(pod.node)

    def check_ephemeral_container(self, place: ContainerRef) -> None:
        """Dry-run adding an ephemeral container that targets the container `place`."""
        if self._dry_runs:
            self._dry_runs.ephemeral_container(place)

    def check_ephemeral_container_in(self, name: str) -> None:
        """Dry-run adding an ephemeral container to the first pod of the workload `name`."""
        with contextlib.suppress(ApiError):
            if pod := self._first_scheduled_pod(name):
                self.check_ephemeral_container(
                    ContainerRef(pod.namespace, pod.name, self._system.profile.entry(name).container)
                )

    def _kind_and_name(self, name: str) -> tuple[str, str]:
        """Return a workload's plural kind and object name. Raises Unknown if another controller manages it."""
        entry = self._system.profile.entry(name)
        if entry.owner or entry.operated:
            raise Unknown("holdfast does not modify a workload that another controller manages")
        return f"{entry.kind.lower()}s", entry.name

    def _first_scheduled_pod(self, *names: str) -> Pod | None:
        """Return the first pod of these workloads that has a node, or None."""
        for name in names:
            for pod in self._system.parts.pods(name):
                if pod.node:
                    return pod
        return None
