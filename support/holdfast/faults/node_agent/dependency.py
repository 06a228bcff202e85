"""The fault that makes a dependency unreachable or slow for some pods, without touching the dependency."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import ClassVar

lazy from hamcrest import equal_to

from holdfast.base.explanation import Explanation
from holdfast.base.waiting import Deadline
from holdfast.faults import effects
from holdfast.faults.crashes.ephemeral import status_of
from holdfast.faults.node_agent.effects import network_plan
from holdfast.faults.node_agent.fault import AgentFault, node_agent_spec
from holdfast.kube import Cluster, Json
from holdfast.kube.meshes import containers_without_sidecars
lazy from holdfast.faults.proof import FaultFailed, wait_for_evidence

_MAX_LISTED_PODS = 3
_REMEDIES = (
    "Give the website a `journey` or a `page` that calls it, and put the host and port that it calls into `uses`.",
    "If the calls pass a proxy (HTTPS_PROXY, an egress gateway, a waypoint), put that proxy into `uses` instead.",
)


@dataclass(frozen=True, slots=True)
class Destination:
    """Where the calls to a dependency go."""

    name: str  # as in `uses`
    endpoints: Sequence[tuple[str, int]] = ()  # the IP addresses and ports that the API server knows
    host: str = ""  # each pod resolves it by itself
    port: int = 0
    remedy: str = ""  # what else to try if no call is seen

    def describe_fault(self, delay_s: float, *, cuts_one: bool) -> str:
        if cuts_one:
            return f"one call to {self.name} is cut off"
        return f"{self.name} answers {delay_s:g} s late" if delay_s else f"{self.name} does not respond"

    def plan(self, delay_s: float, *, cuts_one: bool) -> Json:
        """Return the parameters with which the agent's program hits the calls."""
        addresses = {"endpoints": list(self.endpoints), "host": self.host, "port": self.port}
        return {**addresses, "late": delay_s, "cuts_one": cuts_one}


@dataclass
class DependencyDisturbed(AgentFault):
    """Delays the answers to these pods' calls by `delay_s` seconds. If that is 0, the calls get no answer at all."""

    spec = node_agent_spec(
        "dependency-disturbed", "nftables, only calls to the dependency", effects.MAY_CRASH_CONTAINER
    )

    destination: Destination
    delay_s: float = 0.0
    cuts_one: bool = False  # resets the connection of one call in each pod, and spares all others
    effect: ClassVar[str] = "dependency"

    @property
    def target(self) -> str:
        return f"{self.pod_list_text} ({self.destination.describe_fault(self.delay_s, cuts_one=self.cuts_one)})"

    def plan_of(self, cluster: Cluster, pod: Json) -> Json:
        """Return the node agent's parameters for this pod's calls."""
        del cluster
        container = containers_without_sidecars(pod["spec"])[0]["name"]
        return network_plan(pod, witnesses=()) | {
            "container": status_of(pod, container).get("containerID", "").rpartition("/")[2],
            **self.destination.plan(self.delay_s, cuts_one=self.cuts_one),
        }

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        proof = await_call_hit(lambda: self.request_proofs(cluster), self.destination, min(within, self.seconds))
        return f"by the node agent; {proof}"


def await_call_hit(request_proofs: Callable[[], list[Json]], destination: Destination, within: float) -> str:
    """Wait until the fault has hit a call, and return the evidence. One pod is enough: a proxy's make no calls."""
    proofs: dict[str, str] = {}
    doubts: dict[str, str] = {}

    def has_hit_a_call(_: Deadline) -> bool:
        for response in request_proofs():
            proofs.update(response["proofs"])
            doubts.update(response["doubts"])
        return any(proofs.values())

    try:
        wait_for_evidence(has_hit_a_call, equal_to(True), within, "The fault must hit a call")
    except FaultFailed as error:
        if not doubts:  # no agent has responded
            raise
        observations = [f"{pod}: {doubt}" for pod, doubt in doubts.items()]
        explanation = Explanation(
            f"The fault hit no call from the website to {destination.name}, so nothing was tested.",
            observations=observations[-_MAX_LISTED_PODS:],
            remedies=[remedy for remedy in (*_REMEDIES, destination.remedy) if remedy],
        )
        raise FaultFailed(explanation) from error
    return "; ".join(f"{pod}: {proof}" for pod, proof in proofs.items() if proof)
