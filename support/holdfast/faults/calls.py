"""Delays, drops or rejects calls to a service through the fault proxy in front of it."""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast.faults.intents import InContainer, Remedy
from holdfast.faults.processes import Place, container_state, execute
from holdfast.faults.proof import FaultFailed, seen
from holdfast.kube.client import Cluster
from holdfast.kube.errors import NotFound
from holdfast.kube.rbac import Permission

_NOTHING = "none"

# Gives the proxy (control port $1) a plan ($3) for a route ($2) if there is one, and tells what it has planned there.
# A plan for some time ($4) ends by the proxy's own clock, in whole seconds: one more makes it last long enough.
_PLAN = """
set -eu
map=${FAULT_PROXY_RUN:-/run/fault-proxy}/faults.map
ask() { exec 3<> "/dev/tcp/${FAULT_PROXY_ADDRESS:-127.0.0.1}/$1"; echo "$2" >&3; cat <&3; }
if [ "$3" ]; then ask "$1" "set map $map $2 $3${4:+,until=$(($(date +%s) + $4 + 1))}" >&2; fi
ask "$1" "show map $map" | while read -r _ route plan; do
    if [ "$route" = "$2" ]; then echo "${plan%,until=*}"; fi
done
"""


@dataclass(slots=True)
class ProxyFault:
    """Sets a fault `plan` for one route of the proxy, such as "kind=status,arg=503"."""

    proxy: Place  # is not hit itself: the calls are
    control: int  # the proxy's control port
    route: str  # the service's name in the proxy
    service: str  # the service's name in messages
    plan: str
    seconds: float
    kind: str = field(default="calls-disturbed", init=False)
    id: str = field(default_factory=lambda: f"hf-{secrets.token_hex(4)}", init=False)  # of the plan, also in the log
    _uid: str = field(default="", init=False)

    @property
    def target(self) -> str:
        return f"the calls to the {self.service}"

    @property
    def namespace(self) -> str:
        return self.proxy.namespace

    def rights(self) -> Sequence[Permission]:
        return [Permission("create", "pods", self.namespace, "exec")]

    def precheck(self, cluster: Cluster) -> str:
        self._uid = container_state(cluster, self.proxy, must_be_ready=True).uid
        return "passed on"

    def remedies(self) -> Sequence[Remedy]:
        place = self.proxy
        return [InContainer(place.namespace, place.pod, self._uid, place.container, self._command(_NOTHING))]

    def inject(self, cluster: Cluster) -> None:
        self._planned(cluster, f"id={self.id},{self.plan}", f"{self.seconds:.0f}")

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """The proxy has the plan; which calls it has met is in its log afterwards."""
        plan = f"id={self.id},{self.plan}"
        seen(lambda _: self._planned(cluster), equal_to(plan), within, f"{self.target} must be disturbed")
        return f"planned for {self.target}: {plan}"

    def revert(self, cluster: Cluster) -> None:
        """Clears the plan; a deleted proxy pod has lost it anyway."""
        with contextlib.suppress(NotFound):
            self._planned(cluster, _NOTHING)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        with contextlib.suppress(NotFound):
            seen(lambda _: self._planned(cluster), equal_to(_NOTHING), within, f"{self.target} must be passed on again")
        return f"nothing is planned for {self.target}"

    def _planned(self, cluster: Cluster, plan: str = "", seconds: str = "") -> str:
        """Sets `plan` if given, and returns the current one."""
        answer = execute(cluster, self.proxy, self._command(plan, seconds))
        if answer.code:
            raise FaultFailed(f"{self.proxy} could not be told about {self.target}: {answer.stderr.strip()}")
        return answer.stdout.strip()

    def _command(self, plan: str, seconds: str = "") -> list[str]:
        return ["bash", "-c", _PLAN, "plan", str(self.control), self.route, plan, seconds]
