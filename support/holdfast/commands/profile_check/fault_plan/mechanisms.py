"""By which mechanism a fault would be injected with this profile, account and image. It changes nothing."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import cached_property

from holdfast.base.errors import Refusal, Skipped, Unknown
from holdfast.clients.sql import SqlError
from holdfast.commands.profile_check.fault_plan.admission import Admission
from holdfast.commands.profile_check.fault_plan.outages import predict_skip
from holdfast.failover.external import opt_in
from holdfast.faults import means
from holdfast.faults.base import Fault
from holdfast.faults.crashes import running_containers
from holdfast.faults.crashes.ephemeral import right_for
from holdfast.faults.means import NODE_AGENT, Consent, Means
from holdfast.faults.processes import Place, out_of_reach
from holdfast.faults.scripts import Processes
from holdfast.kube import ApiError
from holdfast.kube.admission import NotAdmitted
from holdfast.kube.rbac import lacking
from holdfast.observer.observer import ObserverError, RespError
from holdfast.profiles.stores import Server
from holdfast.profiles.workload import WorkloadSection
from holdfast.runner.dry_runs import DryRuns
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.store_abilities import GuardsSwitchover
from holdfast.scenario.platform.store_workload import StoreWorkload
from holdfast.scenario.platform.workloads import Pod, Workload

_EXEC, _EPHEMERAL, _SKIPPED = "exec", "ephemeral container", "skipped: "
_TROUBLE = (ApiError, ObserverError, SqlError, Refusal, RespError, Unknown)
_OF_KINDS = {
    "containers-frozen": "node agent (ptrace)",
    "processes-frozen": means.FREEZE_PROCESS.mechanism,
    "clients-held": "store command (CLIENT PAUSE)",
    "instances-stopped": "API (scale down by one)",
}
_ASKED = (means.CRASH, means.KILL, means.FREEZE, means.STOP_ONE)  # the mechanism depends on the pod


class Mechanisms:
    """Asks one ready pod of each workload, and each question once."""

    def __init__(self, system: Installation, dry: DryRuns | None = None, platform: Installation | None = None) -> None:
        """`platform` has every entry of the profile, where `system` has only the store that is being tested."""
        self._system = system
        self._platform = platform or system
        self._known: dict[tuple[Means, str], str] = {}
        self._consents: dict[Consent, bool] = {}
        self._admission = Admission(system, dry)
        self.denied: dict[Hit, str] = {}  # why a run would skip it
        self.doubts: dict[str, None] = {}  # denials of a mechanism that may not be needed

    def of(self, hit: Hit, name: str) -> str:
        """For one of the hit's workloads."""
        # A kill of all pods is one fault, so a skip spares every workload that it names.
        together = hit.entries if hit.means is means.KILL and hit.whom is Whom.ALL else (name,)
        if any(self._might_not_recover(hit, workload) for workload in together):
            return f"{_SKIPPED}it might not start again"
        if hit.means is means.SWITCHOVER and not hit.only and self._declines(hit, name):
            return f"{_SKIPPED}it cannot be asked"
        try:
            self._admission.of(hit, name, by_agent=hit.means.consent is NODE_AGENT and self._has(NODE_AGENT))
            return self._of(hit, name)
        except NotAdmitted as why:
            self.denied.setdefault(hit, str(why))
            return f"{_SKIPPED}not admitted"

    def _might_not_recover(self, hit: Hit, name: str) -> bool:
        """Whether a run would skip the hit because a store might need a person afterwards."""
        try:
            skip = predict_skip(self._system, self._platform, hit, name)
        except _TROUBLE:  # a run finds it out
            return False
        if skip is None:
            return False
        if skip.only_on_nodes:
            nodes = " or ".join(skip.only_on_nodes)
            self.doubts[f"A fault of the node {nodes} would be skipped, because {skip.reason}."] = None
            return False
        self.denied.setdefault(hit, skip.reason)
        return True

    def _declines(self, hit: Hit, name: str) -> bool:
        """Return whether the store itself would make a run skip its switchover."""
        try:
            if name in self._system.profile.stores:
                store = self._system.the(StoreWorkload, name)
                if isinstance(store, GuardsSwitchover):
                    store.demand_switchable()
        except Skipped as why:
            self.denied.setdefault(hit, str(why))
            return True
        except _TROUBLE:  # a run finds it out
            pass
        return False

    def _of(self, hit: Hit, name: str) -> str:
        if hit.means.consent and not self._has(hit.means.consent):
            return hit.means.otherwise or hit.means.consent.skipped
        if hit.means is means.PROVIDER:
            return self._by_provider(hit.entries[0])
        if hit.means is means.SWITCHOVER:
            return _switchover(self._system.profile.entry(name))
        if hit.means not in _ASKED or not name:
            return hit.means.mechanism
        if (hit.means, name) not in self._known:
            self._known[hit.means, name] = self._ask(hit.means, name)
        if (how := self._known[hit.means, name]).startswith(_SKIPPED) and not hit.entries[1:]:
            self.denied.setdefault(hit, how.removeprefix(_SKIPPED))
        return how

    def _by_provider(self, name: str) -> str:
        profile = self._system.profile
        entry = profile.stores[name]
        if why := opt_in.why_store_cannot_fail_over(profile, entry):
            return f"{_SKIPPED}{why}"
        self.doubts[opt_in.warning(entry)] = None
        return means.PROVIDER.mechanism

    def _ask(self, by: Means, name: str) -> str:
        questions: Mapping[Means, Callable[[Workload, Pod], str]] = {
            means.CRASH: self._crash,
            means.KILL: self._kill,
            # A workload chooses its fault, which does nothing until it is injected.
            means.FREEZE: lambda workload, pod: self._of_fault(workload.frozen([pod], 1.0), name),
            means.STOP_ONE: lambda workload, _: self._of_fault(workload.one_stopped(1.0)[0], name),
        }
        if self._system.profile.lacks.exec and not (by is means.FREEZE and self._has(NODE_AGENT)):
            return self._untried(by, name)  # each of the questions may run a command
        try:
            workload = self._system.the(Workload, name)
            pods = workload.ready_pods()
            return questions[by](workload, pods[0]) if pods else by.mechanism
        except NotAdmitted:
            raise
        except Skipped as why:
            return f"{_SKIPPED}{why}"
        except _TROUBLE:
            return self._untried(by, name)

    def _untried(self, by: Means, name: str) -> str:
        try:
            if by in (means.CRASH, means.KILL):
                self._admission.ephemeral_in(name)
        except NotAdmitted as why:
            self.doubts[f"A crash of process 1, or in an image without a shell, would be skipped, because {why}."] = (
                None
            )
        return by.mechanism

    def _of_fault(self, fault: Fault, name: str) -> str:
        self._admission.of_fault(fault, name)
        return _OF_KINDS.get(fault.kind, fault.kind)

    def _crash(self, workload: Workload, pod: Pod) -> str:
        return f"{self._sigkill(workload.place(pod), workload.processes)} (SIGKILL)"

    def _kill(self, workload: Workload, pod: Pod) -> str:
        containers = running_containers(self._system.cluster.get("pods", pod.name, self._system.namespace))
        places = [Place(self._system.namespace, pod.name, one) for one in containers or [workload.entry.container]]
        ways = {self._sigkill(place, [Processes.CONTAINER]) for place in places}
        return f"{' and '.join(sorted(ways, reverse=True))} (SIGKILL), API (delete)"

    def _sigkill(self, place: Place, which: Sequence[Processes]) -> str:
        if not out_of_reach(self._system.cluster, place, which):
            return _EXEC
        if not self._may_attach:
            raise Skipped(f"this account may add no {_EPHEMERAL}")
        self._admission.ephemeral(place)
        return _EPHEMERAL

    def _has(self, consent: Consent) -> bool:
        if consent not in self._consents:
            self._consents[consent] = not consent.why_lacking(self._system.cluster, self._system.profile)
        return self._consents[consent]

    @cached_property
    def _may_attach(self) -> bool:
        return not lacking(self._system.cluster, [right_for(self._system.namespace)])


def _switchover(entry: WorkloadSection) -> str:
    if entry.operated:
        return "API (switchover by the operator)"
    managed = isinstance(entry, Server) and entry.manager_port
    return "exec (switchover by the manager)" if managed else means.SWITCHOVER.mechanism
