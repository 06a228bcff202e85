"""The faults under which a container keeps running: a hang, and dropped or delayed packets.

A helper joins the container's own PID or network namespace. No network is disconnected, because that could change the
container's addresses and aliases.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import ClassVar

from hamcrest import equal_to

from holdfast.base.errors import Skipped
from holdfast.base.waiting import Deadline
from holdfast.faults import means
from holdfast.faults.node_agent.dependency import DependencyDisturbed, Destination, await_call_hit
from holdfast.faults.node_agent.effects import ContainersFrozen, PacketsDelayed, PodsCutOff
from holdfast.faults.node_agent.program.kernel import OWN
from holdfast.faults.proof import FaultFailed, wait_for_evidence
from holdfast.faults.spec import FaultSpec
from holdfast.kube import Json
from holdfast.platforms.compose.faults.attached import Owner
from holdfast.platforms.compose.faults.base import HelperFault, has_ended_since, in_parallel
from holdfast.platforms.compose.faults.helper import Helper, apparmor_options
from holdfast.platforms.compose.project import Container, Project

_EXPIRY_MARGIN_S = 0.5  # after the helpers' own timers have expired


def _by_helper(spec: FaultSpec, tool: str) -> FaultSpec:
    """Return the record of a node agent's fault as a helper injects it. The service's label is its only opt-in."""
    return replace(spec, mechanism=f"helper container ({tool})", opt_in=None, dry_run=None)


@dataclass
class _Disturbance(HelperFault):
    """A fault that lasts while its helpers keep it up."""

    _has_begun: bool = field(default=False, init=False)

    def inject(self, owner: Owner) -> None:
        with self._lock:
            self._has_begun = True
            super().inject(owner)
        self._revert_after(owner, self.seconds + _EXPIRY_MARGIN_S)

    def request_proofs(self) -> list[Json]:
        """Ask every helper for evidence. Each response has `proofs` and `doubts`, both by container."""
        return in_parallel(lambda helper: helper.request("proof"), self._helpers.values())

    def verify_injected(self, owner: Owner, within: float) -> str:
        """Wait until every helper has evidence of the fault, and return it."""
        del owner
        proofs: dict[str, str] = {}

        def list_doubts(_: Deadline) -> list[str]:
            doubts: dict[str, str] = {}
            for response in self.request_proofs():
                proofs.update({name: proof for name, proof in response["proofs"].items() if proof})
                doubts.update(response["doubts"])
            return [f"{name}: {doubt or 'no effect'}" for name, doubt in doubts.items() if name not in proofs]

        reason = f"The fault must show its effect in {', '.join(self.pods)}"
        wait_for_evidence(list_doubts, equal_to([]), min(within, self.seconds), reason)
        return "; ".join(f"{name}: {proof}" for name, proof in proofs.items())

    def revert(self, owner: Owner) -> None:
        """Tell the helpers to end the fault."""
        self._cancel_timer()
        with self._lock:
            if self._has_begun:
                self._problems += filter(None, in_parallel(lambda target: self._end_in(owner, target), self.containers))
                self._has_begun = False

    def _end_in(self, owner: Owner, container: Container) -> str:
        """End the fault in one container. Return why it did not last until now, or "" if it did."""
        helper = self._helpers[container.name]
        try:
            is_still_in_effect = bool(helper.request("end")["left"])
            problem = ""
        except FaultFailed as error:
            is_still_in_effect = self.changes_network  # the kernel keeps a qdisc, and before Linux 5.12 a table
            problem = str(error)
        if has_ended_since(owner.project, container):
            # A restart is the cure for a hang. But it lets a container escape from a fault in its network.
            return f"{container.name} has restarted, and so got a new network" if self.changes_network else ""
        if is_still_in_effect:
            helper.close()
            if self.changes_network:
                helper.start(owner, clean_up=True)
                if helper.request("end")["left"]:
                    raise FaultFailed(f"the fault is still in effect in {container.name}: restart that container")
        return problem


@dataclass
class ContainersHung(_Disturbance):
    """Freezes the containers' processes. The kernel resumes them if the helper dies."""

    spec = replace(_by_helper(ContainersFrozen.spec, "ptrace"), stands_for=means.FREEZE.kinds)

    def helper_for(self, project: Project, container: Container) -> Helper:
        plan = {"effect": "freeze", "target": container.name, "seconds": self.seconds, "container": container.id}
        options = ["--network=none", f"--pid=container:{container.id}", "--cgroupns=host", "--cap-add=SYS_PTRACE"]
        return Helper(project, plan, [*options, *apparmor_options(container)])


@dataclass
class _NetworkFault(_Disturbance):
    changes_network: ClassVar[bool] = True

    def _network_helper(self, project: Project, container: Container, plan: Json) -> Helper:
        common = {"target": container.name, "seconds": self.seconds, "uid": OWN, "container": OWN, "addresses": []}
        # SYS_ADMIN lets it try the fault in an empty network namespace first, and SYS_CHROOT look a name up.
        capabilities = [f"--cap-add={name}" for name in ("NET_ADMIN", "SYS_ADMIN", "SYS_CHROOT")]
        return Helper(project, common | plan, [f"--network=container:{container.id}", *capabilities])


@dataclass
class ContainersCutOff(_NetworkFault):
    """Drops the containers' packets that match `rules`, including those of established connections."""

    spec = _by_helper(PodsCutOff.spec, "nftables")

    description: str  # for messages
    rules: Sequence[Json]
    witnesses: Sequence[tuple[str, int]]  # one that responds beforehand must no longer do so
    isolating: bool = False  # whether they lose all their peers, so that a store has to fail over

    @property
    def target(self) -> str:
        return f"{super().target} ({self.description})"

    def helper_for(self, project: Project, container: Container) -> Helper:
        plan = {"effect": "drop", "rules": list(self.rules), "witnesses": list(self.witnesses), "services": []}
        return self._network_helper(project, container, plan)


@dataclass
class ContainersDelayed(_NetworkFault):
    """Delays every outgoing packet of the containers by `delay_s` seconds."""

    spec = _by_helper(PacketsDelayed.spec, "netem")

    delay_s: float
    witnesses: Sequence[tuple[str, int]]  # the delay is measured with a connection to one of them

    @property
    def target(self) -> str:
        return f"{super().target} ({self.delay_s * 1000:g} ms late)"

    def helper_for(self, project: Project, container: Container) -> Helper:
        if not self.witnesses:
            raise Skipped(f"no other container is on a network of {container.name}, so no delay could be proved")
        plan = {"effect": "delay", "late": self.delay_s, "witnesses": list(self.witnesses)}
        return self._network_helper(project, container, plan)


@dataclass
class CallsDisturbed(_NetworkFault):
    """Delays the answers to the containers' calls by `delay_s` seconds. If that is 0, the calls get no answer."""

    spec = _by_helper(DependencyDisturbed.spec, "nftables, only calls to the dependency")

    destination: Destination
    delay_s: float = 0.0
    cuts_one: bool = False  # resets the connection of one call in each container, and spares all others

    @property
    def target(self) -> str:
        return f"{super().target} ({self.destination.describe_fault(self.delay_s, cuts_one=self.cuts_one)})"

    def helper_for(self, project: Project, container: Container) -> Helper:
        plan = {"effect": "dependency", **self.destination.plan(self.delay_s, cuts_one=self.cuts_one)}
        return self._network_helper(project, container, plan)

    def verify_injected(self, owner: Owner, within: float) -> str:
        del owner
        return await_call_hit(self.request_proofs, self.destination, min(within, self.seconds))
