"""Delays, drops or rejects calls to a service through the fault proxy in front of it."""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Sequence
from dataclasses import dataclass, field

lazy from hamcrest import equal_to

from holdfast.faults import effects
from holdfast.faults.processes import ContainerRef, container_state, execute
from holdfast.faults.spec import EXEC_IN_PODS, BaseFault, FaultSpec
from holdfast.kube.client import Cluster
from holdfast.kube.errors import NotFound
from holdfast.kube.execution import ExecResult
lazy from holdfast.faults.intents import InContainer, Remedy
lazy from holdfast.faults.proof import FaultFailed, wait_for_evidence

_NO_PLAN = "none"

# Prints the fault plan of a route ($2) from the proxy's control port ($1), after setting it to $3 if that is given.
# A plan with a duration ($4) expires by the proxy's clock. That counts whole seconds, so one is added.
_PLAN_SCRIPT = """
set -eu
map=${FAULT_PROXY_RUN:-/run/fault-proxy}/faults.map
ask() { exec 3<> "/dev/tcp/${FAULT_PROXY_ADDRESS:-127.0.0.1}/$1"; echo "$2" >&3; cat <&3; }
if [ "$3" ]; then ask "$1" "set map $map $2 $3${4:+,until=$(($(date +%s) + $4 + 1))}" >&2; fi
ask "$1" "show map $map" | while read -r _ route plan; do
    if [ "$route" = "$2" ]; then echo "${plan%,until=*}"; fi
done
"""


@dataclass(slots=True)
class ProxyFault(BaseFault):
    """Sets a fault `plan` for one route of the proxy, such as "kind=status,arg=503"."""

    spec = FaultSpec(
        kind="calls-disturbed",
        mechanism="fault proxy",
        effects=effects.NONE,
        permissions=(EXEC_IN_PODS,),
    )

    proxy: ContainerRef  # the proxy's container, which itself is not harmed
    control: int  # the proxy's control port
    route: str  # the service's name in the proxy
    service: str  # the service's name in messages
    plan: str
    seconds: float
    id: str = field(default_factory=lambda: f"hf-{secrets.token_hex(4)}", init=False)  # marks calls in the proxy's log
    _uid: str = field(default="", init=False)

    @property
    def target(self) -> str:
        return f"the calls to the {self.service}"

    @property
    def namespace(self) -> str:
        return self.proxy.namespace

    def precheck(self, cluster: Cluster) -> str:
        """Raise Refusal unless the proxy's pod is Ready. Return a description of the state before the fault."""
        self._uid = container_state(cluster, self.proxy, must_be_ready=True).uid
        return "forwarded normally"

    def remedies(self) -> Sequence[Remedy]:
        """Return the revert step that clears the fault plan in the proxy."""
        proxy = self.proxy
        return [InContainer(proxy.namespace, proxy.pod, self._uid, proxy.container, self._plan_command(_NO_PLAN))]

    def inject(self, cluster: Cluster) -> None:
        self._run_plan_command(cluster, f"id={self.id},{self.plan}", f"{self.seconds:.0f}")

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the proxy reports the fault plan. Its log later shows which calls were affected."""
        plan = f"id={self.id},{self.plan}"
        expectation = f"The proxy must apply the fault to {self.target}"
        wait_for_evidence(lambda _: self._run_plan_command(cluster), equal_to(plan), within, expectation)
        return f"the proxy applies this fault to {self.target}: {plan}"

    def revert(self, cluster: Cluster) -> None:
        """Clear the fault plan in the proxy. If its pod was deleted, the plan is already gone."""
        with contextlib.suppress(NotFound):
            self._run_plan_command(cluster, _NO_PLAN)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Wait until the proxy has no fault plan for the route, and return a message that confirms it."""
        with contextlib.suppress(NotFound):
            expectation = f"The proxy must forward {self.target} normally again"
            wait_for_evidence(lambda _: self._run_plan_command(cluster), equal_to(_NO_PLAN), within, expectation)
        return f"the proxy no longer applies a fault to {self.target}"

    def _run_plan_command(self, cluster: Cluster, plan: str = "", seconds: str = "") -> str:
        """Return the route's current fault plan in the proxy, after setting it to `plan` if that is given."""
        result = self._execute(cluster, self._plan_command(plan, seconds))
        if result.code:
            raise FaultFailed(
                f"could not configure the fault proxy {self.proxy} for {self.target}: {result.stderr.strip()}"
            )
        return result.stdout.strip()

    def _execute(self, cluster: Cluster, command: Sequence[str]) -> ExecResult:
        return execute(cluster, self.proxy, command)

    def _plan_command(self, plan: str, seconds: str = "") -> list[str]:
        """Return the command that sets and prints the route's fault plan inside the proxy's container."""
        return ["bash", "-c", _PLAN_SCRIPT, "plan", str(self.control), self.route, plan, seconds]
