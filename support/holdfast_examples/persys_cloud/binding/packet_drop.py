"""A fault that drops a pod's packets with iptables. It needs a container with NET_ADMIN, but no node agent.

Uses holdfast's internal modules to build a new kind of fault that the janitor reverts in a container.
"""

from __future__ import annotations

import contextlib
import secrets
import shlex
from collections.abc import Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to, greater_than

from holdfast import Cluster, NotFound
from holdfast.faults.intents import InContainer, Remedy
from holdfast.faults.processes import ContainerRef, ExecFault, container_state, output_of
from holdfast.faults.proof import wait_for_evidence
from holdfast.faults.spec import EXEC_IN_PODS
from holdfast.plugin.faults import FaultSpec, effects


@dataclass(slots=True)
class PacketsDropped(ExecFault):
    """Drops a pod's packets until a timer in the pod ends the fault after `seconds`. Kubelet probes still arrive."""

    spec = FaultSpec(
        kind="ways-cut",
        mechanism="exec (iptables)",
        effects=effects.MAY_CRASH_CONTAINER,
        permissions=(EXEC_IN_PODS,),
    )

    place: ContainerRef
    inward: Sequence[tuple[str, int]]  # (source address, port of the pod)
    outward: Sequence[int]  # destination ports, at any address
    seconds: float
    # A chain of its own, so that the timer of an earlier fault does not end this one.
    _chain: str = field(default_factory=lambda: f"holdfast-{secrets.token_hex(4)}", init=False)
    _uid: str = field(default="", init=False)

    @property
    def target(self) -> str:
        """A description of the blocked connections, for messages and the fault's record."""
        return f"the ways {'to and from' if self.outward else 'to'} {self.place}"

    def precheck(self, cluster: Cluster) -> str:
        """Check that the container is ready and remember its pod's UID. Return the state before the fault."""
        self._uid = container_state(cluster, self.place, must_be_ready=True).uid
        return "open"

    def remedies(self) -> Sequence[Remedy]:
        """Return the command with which the janitor deletes the iptables rules if the run dies."""
        place = self.place
        return [InContainer(place.namespace, place.pod, self._uid, place.container, ["sh", "-c", self._revert_script])]

    def inject(self, cluster: Cluster) -> None:
        """Start a timer in the pod that will delete the iptables rules, and then add the rules."""
        delayed_revert = shlex.quote(f"sleep {self.seconds:g}; {self._revert_script}")
        start_timer = f"setsid sh -c {delayed_revert} </dev/null >/dev/null 2>&1 &"
        changes = [f"-N {self._chain}", f"-A {self._chain} -j DROP", *(f"-I {rule}" for rule in self._rules)]
        commands = [f"iptables -w {change}" for change in changes]
        self._run(cluster, "\n".join(["set -e", "command -v setsid", start_timer, *commands]))

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until iptables has dropped a packet, and return a description of that evidence."""
        count = f"iptables -w -L {self._chain} -n -v -x | awk '$3 == \"DROP\" {{print $1}}'"
        reason = f"At least one packet of {self.place} must be dropped"
        dropped = wait_for_evidence(
            lambda _: int(self._run(cluster, count) or 0), greater_than(0), min(within, self.seconds), reason
        )
        return f"{dropped} packets of {self.place} were dropped"

    def revert(self, cluster: Cluster) -> None:
        """Delete the iptables rules, unless the pod is gone."""
        with contextlib.suppress(NotFound):
            self._run(cluster, self._revert_script)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Wait until the iptables rules are gone, and return a description of that evidence."""
        reason = f"The iptables rules that block {self.place} must be removed"
        wait_for_evidence(
            lambda _: self._chain in self._run(cluster, "iptables -w -S"), equal_to(False), within, reason
        )
        return f"the network paths of {self.place} are open"

    @property
    def _rules(self) -> list[str]:
        """The iptables rules that send the selected packets to this fault's DROP chain."""
        rules = [f"INPUT -p tcp -s {source} --dport {port}" for source, port in self.inward]
        rules += [f"OUTPUT -p tcp --dport {port}" for port in self.outward]
        return [f"{rule} -j {self._chain}" for rule in rules]

    @property
    def _revert_script(self) -> str:
        """The script that deletes the rules. Idempotent."""
        changes = [f"-F {self._chain}", *(f"-D {rule}" for rule in self._rules), f"-X {self._chain}"]
        return "; ".join([*(f"iptables -w {change} 2>/dev/null" for change in changes), "true"])

    def _run(self, cluster: Cluster, script: str) -> str:
        """Run a shell script in the target container, and return its output."""
        return output_of(cluster, self.place, ["sh", "-c", script]).strip()
