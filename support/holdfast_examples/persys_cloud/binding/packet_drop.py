"""Drops packets to or from one pod, with iptables in a container that has NET_ADMIN: without the node agent.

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
from holdfast.faults.processes import ExecFault, Place, container_state, output_of
from holdfast.faults.proof import seen


@dataclass(slots=True)
class PacketsDropped(ExecFault):
    """Drops packets for `seconds`, with a timer set inside the pod first. The kubelet's probes still arrive."""

    place: Place
    inward: Sequence[tuple[str, int]]  # from this address to this port of the pod
    outward: Sequence[int]  # destination ports, at any address
    seconds: float
    kind: str = field(default="ways-cut", init=False)
    # A chain of its own, so that the timer of an earlier fault does not end this one.
    _chain: str = field(default_factory=lambda: f"holdfast-{secrets.token_hex(4)}", init=False)
    _uid: str = field(default="", init=False)

    @property
    def target(self) -> str:
        return f"the ways {'to and from' if self.outward else 'to'} {self.place}"

    def precheck(self, cluster: Cluster) -> str:
        self._uid = container_state(cluster, self.place, must_be_ready=True).uid
        return "open"

    def remedies(self) -> Sequence[Remedy]:
        place = self.place
        return [InContainer(place.namespace, place.pod, self._uid, place.container, ["sh", "-c", self._revert_script])]

    def inject(self, cluster: Cluster) -> None:
        armed = (
            f"setsid sh -c {shlex.quote(f'sleep {self.seconds:g}; {self._revert_script}')} </dev/null >/dev/null 2>&1 &"
        )
        rules = [f"-N {self._chain}", f"-A {self._chain} -j DROP", *(f"-I {rule}" for rule in self._rules)]
        self._run(cluster, "\n".join(["set -e", "command -v setsid", armed, *(f"iptables -w {one}" for one in rules)]))

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """A packet has been dropped."""
        count = f"iptables -w -L {self._chain} -n -v -x | awk '$3 == \"DROP\" {{print $1}}'"
        reason = f"A packet must be dropped on {self.target}"
        dropped = seen(
            lambda _: int(self._run(cluster, count) or 0), greater_than(0), min(within, self.seconds), reason
        )
        return f"{dropped} packets were dropped on {self.target}"

    def revert(self, cluster: Cluster) -> None:
        """Deletes the rules, unless the pod is gone."""
        with contextlib.suppress(NotFound):
            self._run(cluster, self._revert_script)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        reason = f"{self.target} must be open"
        seen(lambda _: self._chain in self._run(cluster, "iptables -w -S"), equal_to(False), within, reason)
        return f"{self.target} are open"

    @property
    def _rules(self) -> list[str]:
        rules = [f"INPUT -p tcp -s {source} --dport {port}" for source, port in self.inward]
        rules += [f"OUTPUT -p tcp --dport {port}" for port in self.outward]
        return [f"{rule} -j {self._chain}" for rule in rules]

    @property
    def _revert_script(self) -> str:
        """The script that deletes the rules. Idempotent."""
        rules = [f"-F {self._chain}", *(f"-D {rule}" for rule in self._rules), f"-X {self._chain}"]
        return "; ".join([*(f"iptables -w {one} 2>/dev/null" for one in rules), "true"])

    def _run(self, cluster: Cluster, script: str) -> str:
        return output_of(cluster, self.place, ["sh", "-c", script]).strip()
