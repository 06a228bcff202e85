"""The dry runs that tell whether admission control would deny a fault."""

from __future__ import annotations

import contextlib

from holdfast.base.errors import Unknown
from holdfast.checks.workloads import rollout
from holdfast.faults.base import Fault
from holdfast.faults.node_agent.fault import AgentFault
from holdfast.faults.processes import ContainerRef
from holdfast.faults.sizes import ScaledDown
from holdfast.faults.spec import DryRunTarget, FaultSpec
from holdfast.kube import ApiError
from holdfast.runner.dry_runs import DryRuns
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod


class Admission:
    """Checks with server-side dry runs whether admission control would deny a fault.

    Each check raises NotAdmitted for a denial, and does nothing if `dry_runs` is None. Only the first pod of a workload
    is checked.
    """

    def __init__(self, system: Installation, dry_runs: DryRuns | None) -> None:
        self._system, self._dry_runs = system, dry_runs

    def check_hit(self, hit: Hit, name: str) -> None:
        """Dry-run the API requests that the planned fault declares in its `FaultSpec`, and its pod's replacement.

        `name` is the targeted workload. It is empty if the target is a node, a zone or outgoing calls.
        """
        if self._dry_runs is None:
            return
        with contextlib.suppress(ApiError, Unknown):  # a run will report the same error
            pod = self._first_scheduled_pod(*([name] if name else hit.entries))
            if pod is None and hit.means.effects.harms_pod:
                return
            target = self._target(hit, name, pod)
            dry_runs = self._dry_runs.seen_from(target.namespace)
            if hit.means.effects.replaces_pod:
                dry_runs.replacement(target.pod)
            spec = self._first_allowed_spec(hit)
            if spec and spec.dry_run:
                spec.dry_run(dry_runs, target)

    def _target(self, hit: Hit, name: str, pod: Pod | None) -> DryRunTarget:
        return DryRunTarget(
            namespace=pod.namespace if pod else self._system.namespace,
            pod=pod.name if pod else "",
            node=pod.node if pod else "",
            hits_all_pods=hit.whom is Whom.ALL,
            workload=lambda: self._kind_and_name(name),
            rollout_patch=lambda: rollout.patch_for(self._system, hit.defect),
        )

    def _first_allowed_spec(self, hit: Hit) -> FaultSpec | None:
        for spec in hit.means.specs:
            if not (spec.opt_in and spec.opt_in.why_missing(self._system.profile)):
                return spec
        return None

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
