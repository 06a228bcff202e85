"""Predicts how each fault would be injected with this profile, account and image. This module changes nothing."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import cached_property

from holdfast.base.errors import Refusal, Skipped, Unknown
from holdfast.checks.workloads.pressure import RESOURCE_BY_MEANS, require_limits
from holdfast.commands.profile_check.fault_plan.admission import Admission
from holdfast.commands.profile_check.fault_plan.node_targets import NodeTargets
from holdfast.commands.profile_check.fault_plan.outages import predict_skip, require_allowed_pods
from holdfast.faults import means
from holdfast.faults.base import Fault
from holdfast.faults.crashes import running_containers
from holdfast.faults.crashes.ephemeral import ephemeral_container_permission
from holdfast.faults.means import Means, spec_of
from holdfast.faults.node_agent.fault import NODE_AGENT
from holdfast.faults.processes import ContainerRef, why_cannot_signal
from holdfast.faults.scripts import Processes
from holdfast.faults.spec import OptIn
from holdfast.kube import ApiError
from holdfast.kube.admission import NotAdmitted
from holdfast.kube.rbac import find_missing_permissions
from holdfast.observer.clients.sql import SqlError
from holdfast.observer.observer import ObserverError, RespError
from holdfast.profiles.stores import Server
from holdfast.profiles.workload import WorkloadSection
from holdfast.runner.dry_runs import DryRuns
from holdfast.scenario.injection.hits import NODE_TARGETS, Hit, Whom
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.store_abilities import GuardsSwitchover
from holdfast.scenario.platform.store_workload import StoreWorkload
from holdfast.scenario.platform.workloads import Pod, Workload
from holdfast.stores.common.external import opt_in
from holdfast.stores.common.external.provider import PROVIDER

_EXEC, _EPHEMERAL, _SKIPPED = "exec", "ephemeral container", "skipped: "
_EXPECTED_ERRORS = (ApiError, ObserverError, SqlError, Refusal, RespError, Unknown)
_POD_DEPENDENT = (means.CRASH, means.KILL, means.FREEZE, means.STOP_ONE)  # the mechanism depends on the pod


class Mechanisms:
    """Predicts how faults would be injected, by inspecting one ready pod of each workload. Results are cached."""

    def __init__(self, system: Installation, dry: DryRuns | None = None, platform: Installation | None = None) -> None:
        """Set up predictions for `system`, the store or website under test. `platform` covers the whole profile."""
        self._system = system
        self._platform = platform or system
        self._cache: dict[tuple[Means, str], str] = {}
        self._admission = Admission(system, dry)
        self.denied: dict[Hit, str] = {}  # why a run would skip it
        self.caveats: dict[str, None] = {}  # an ordered set of warnings that only a run can confirm

    def describe(self, hit: Hit, name: str) -> str:
        """Return how a planned fault would be injected into the workload `name`, such as "exec (SIGKILL)".

        If a run would skip the fault, return "skipped: " and the reason.
        """
        if missing_opt_in := hit.missing_opt_in(self._system.profile):
            self.denied.setdefault(hit, missing_opt_in)
            return f"{_SKIPPED}no opt-in"
        if hit.whom in NODE_TARGETS:
            profile = self._platform.profile
            for reason in filter(None, map(profile.why_no_faults_on, profile.entries)):
                self.caveats[f"A fault of a node or zone is skipped if {reason}."] = None
        # A kill of all pods is one fault, so a skip spares every workload that it names.
        together = hit.entries if hit.means is means.KILL and hit.whom is Whom.ALL else (name,)
        if any(self._might_not_recover(hit, workload) for workload in together):
            return f"{_SKIPPED}it might not start again"
        if hit.means is means.SWITCHOVER and not hit.only and self._rejects_switchover(hit, name):
            return f"{_SKIPPED}no switchover possible"
        try:
            self._admission.check_hit(hit, name)
            mechanism = self._find_mechanism(hit, name)
        except NotAdmitted as reason:
            self.denied.setdefault(hit, str(reason))
            return f"{_SKIPPED}not admitted"
        if not mechanism.startswith(_SKIPPED) and self._is_refused(hit, name):
            return "refused: lacks.destructive"
        return mechanism

    def describe_node_fault(self, hit: Hit, node_targets: NodeTargets) -> str:
        """Return how a fault of a node or zone would be injected, or that the guards of a run would reject it."""
        mechanism = self.describe(hit, "")
        if mechanism.startswith(_SKIPPED):
            return mechanism
        try:
            rejections, has_no_target = node_targets.rejections(hit)
        except _EXPECTED_ERRORS:  # a run finds it out
            return mechanism
        for place, rejection in rejections.items():
            where = "a node or zone" if has_no_target else place
            if isinstance(rejection, Refusal):
                self.caveats[f"A fault of {where} would be refused. {rejection}"] = None
            elif has_no_target:
                self.denied.setdefault(hit, str(rejection))
            else:
                self.caveats[f"A fault of {where} would be skipped, because {rejection}."] = None
        if not (rejections and has_no_target):
            return mechanism
        return f"{_SKIPPED}no suitable node" if hit in self.denied else "refused: not safe now"

    def _might_not_recover(self, hit: Hit, name: str) -> bool:
        """Return whether a run would skip the planned fault because a store might need manual recovery afterwards.

        Record the reason in `denied`. If it applies only to some nodes, add it to `caveats` and return False.
        """
        try:
            skip = predict_skip(self._system, self._platform, hit, name)
        except _EXPECTED_ERRORS:  # a run finds it out
            return False
        if skip is None:
            return False
        if skip.only_on_nodes:
            nodes = " or ".join(skip.only_on_nodes)
            self.caveats[f"A fault of the node {nodes} would be skipped, because {skip.reason}."] = None
            return False
        self.denied.setdefault(hit, skip.reason)
        return True

    def _is_refused(self, hit: Hit, name: str) -> bool:
        """Return whether a run would refuse the planned fault as destructive. If so, add the reason to `caveats`."""
        try:
            require_allowed_pods(self._system, hit, name)
        except Refusal as refusal:
            self.caveats[f"A fault would be refused, and its scenario inconclusive. {refusal}"] = None
            return True
        except _EXPECTED_ERRORS:  # a run finds it out
            pass
        return False

    def _rejects_switchover(self, hit: Hit, name: str) -> bool:
        """Return whether the store would make a run skip its switchover. If so, record the reason in `denied`."""
        try:
            if name in self._system.profile.stores:
                store = self._system.the(StoreWorkload, name)
                if isinstance(store, GuardsSwitchover):
                    store.demand_switchable()
        except Skipped as reason:
            self.denied.setdefault(hit, str(reason))
            return True
        except _EXPECTED_ERRORS:  # a run finds it out
            pass
        return False

    def _find_mechanism(self, hit: Hit, name: str) -> str:
        """Return the label of the mechanism that the profile's opt-ins and the workload's pods allow for a fault."""
        if hit.means.opt_in and not self._has_opt_in(hit.means.opt_in):
            return hit.means.otherwise or hit.means.opt_in.skipped_label
        if hit.means is PROVIDER:
            return self._provider_mechanism(hit.entries[0])
        if hit.means is means.SWITCHOVER:
            return _switchover_mechanism(self._system.profile.entry(name))
        if hit.means in RESOURCE_BY_MEANS:
            return self._pressure_mechanism(hit, name)
        if hit.means not in _POD_DEPENDENT or not name:
            return hit.means.mechanism
        if (hit.means, name) not in self._cache:
            self._cache[hit.means, name] = self._inspect_pod(hit.means, name)
        if (mechanism := self._cache[hit.means, name]).startswith(_SKIPPED) and not hit.entries[1:]:
            self.denied.setdefault(hit, mechanism.removeprefix(_SKIPPED))
        return mechanism

    def _pressure_mechanism(self, hit: Hit, name: str) -> str:
        """Return the mechanism label for CPU or memory pressure, or "skipped: " if the container has no limit."""
        resource = RESOURCE_BY_MEANS[hit.means]
        try:
            require_limits(self._system.the(Workload, name), resource)
        except Skipped as reason:
            self.denied.setdefault(hit, str(reason))
            return f"{_SKIPPED}no {resource} limit"
        except _EXPECTED_ERRORS:  # a run finds it out
            pass
        self.caveats["CPU or memory pressure is skipped if the node has less free than the container's limit."] = None
        return hit.means.mechanism

    def _provider_mechanism(self, name: str) -> str:
        """Return the mechanism label for a failover by the store's provider, or "skipped: " and the reason."""
        profile = self._system.profile
        entry = profile.stores[name]
        if reason := opt_in.why_store_cannot_fail_over(profile, entry):
            return f"{_SKIPPED}{reason}"
        self.caveats[opt_in.failover_warning(entry)] = None
        return PROVIDER.mechanism

    def _inspect_pod(self, fault_type: Means, name: str) -> str:
        """Inspect a ready pod of the workload `name`, and return the label of the mechanism that would work there."""
        inspectors: Mapping[Means, Callable[[Workload, Pod], str]] = {
            means.CRASH: self._crash_mechanism,
            means.KILL: self._kill_mechanism,
            # A workload chooses its fault, which does nothing until it is injected.
            means.FREEZE: lambda workload, pod: self._fault_mechanism(workload.freeze_fault([pod], 1.0), name),
            means.STOP_ONE: lambda workload, _: self._fault_mechanism(workload.scale_down_by_one_fault(1.0)[0], name),
        }
        if self._system.profile.lacks.exec and not (fault_type is means.FREEZE and self._has_opt_in(NODE_AGENT)):
            return self._default_mechanism(fault_type, name)  # every inspector may need exec
        try:
            workload = self._system.the(Workload, name)
            pods = workload.ready_pods()
            return inspectors[fault_type](workload, pods[0]) if pods else fault_type.mechanism
        except NotAdmitted:
            raise
        except Skipped as reason:
            return f"{_SKIPPED}{reason}"
        except _EXPECTED_ERRORS:
            return self._default_mechanism(fault_type, name)

    def _default_mechanism(self, fault_type: Means, name: str) -> str:
        """Return the generic mechanism label, for a workload whose pods could not be inspected.

        Also record a warning if a crash might need an ephemeral container that admission control denies.
        """
        try:
            if fault_type in (means.CRASH, means.KILL):
                self._admission.check_ephemeral_container_in(name)
        except NotAdmitted as reason:
            warning = f"A crash of process 1, or in an image without a shell, would be skipped, because {reason}."
            self.caveats[warning] = None
        return fault_type.mechanism

    def _fault_mechanism(self, fault: Fault, name: str) -> str:
        """Return the mechanism label of a fault. Raises NotAdmitted if admission control would deny it."""
        self._admission.check_fault(fault, name)
        spec = spec_of(fault)
        return spec.mechanism if spec else fault.kind

    def _crash_mechanism(self, workload: Workload, pod: Pod) -> str:
        """Return a label that says how the pod's server process would be sent SIGKILL."""
        return f"{self._sigkill_mechanism(workload.place(pod), workload.processes)} (SIGKILL)"

    def _kill_mechanism(self, workload: Workload, pod: Pod) -> str:
        """Return a label that says how all containers of the pod would be killed before it is deleted."""
        containers = running_containers(self._system.cluster.get("pods", pod.name, workload.system.namespace))
        places = [
            ContainerRef(workload.system.namespace, pod.name, container)
            for container in containers or [workload.entry.container]
        ]
        mechanisms = {self._sigkill_mechanism(place, [Processes.CONTAINER]) for place in places}
        return f"{' and '.join(sorted(mechanisms, reverse=True))} (SIGKILL), API (delete)"

    def _sigkill_mechanism(self, place: ContainerRef, processes: Sequence[Processes]) -> str:
        """Return "exec" if an exec can kill the processes, and otherwise "ephemeral container".

        Raises Skipped if an ephemeral container is needed but not allowed.
        """
        if not why_cannot_signal(self._system.cluster, place, processes):
            return _EXEC
        if not self._may_add_ephemeral_containers:
            raise Skipped(f"this account may not add an {_EPHEMERAL}")
        self._admission.check_ephemeral_container(place)
        return _EPHEMERAL

    def _has_opt_in(self, needed: OptIn) -> bool:
        return not needed.why_missing(self._system.profile)

    @cached_property
    def _may_add_ephemeral_containers(self) -> bool:
        return not find_missing_permissions(
            self._system.cluster, [ephemeral_container_permission(self._system.namespace)]
        )


def _switchover_mechanism(entry: WorkloadSection) -> str:
    """Return a label for who would perform a switchover: an operator, a manager like Patroni, or the store."""
    if entry.operated:
        return "API (switchover by the operator)"
    managed = isinstance(entry, Server) and entry.manager_port
    return "exec (switchover by the manager)" if managed else means.SWITCHOVER.mechanism
