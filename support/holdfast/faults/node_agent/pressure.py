"""The node agent's faults that use up a container's own CPU or memory limit."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import ClassVar

lazy from hamcrest import matches_regexp

from holdfast.base.errors import Skipped
from holdfast.base.waiting import Deadline
from holdfast.faults import effects
from holdfast.faults.crashes.ephemeral import status_of
from holdfast.faults.node_agent.fault import AgentFault, node_agent_spec
from holdfast.kube import Cluster, Json
from holdfast.kube.quantities import container_limit
lazy from holdfast.faults.proof import wait_for_evidence

CPU, MEMORY = "cpu", "memory"


def require_limit(pod: Json, container: str, resource: str) -> float:
    """Return a container's limit in cores or bytes. Raise Skipped if neither it nor its pod has one."""
    if limit := container_limit(pod, container, resource):
        return float(limit)
    raise Skipped(
        f"the container {container} has no `resources.limits.{resource}`, "
        "so the pressure could reach other pods on its node"
    )


@dataclass
class _LimitUsedUp(AgentFault):
    """A fault that uses up one resource of one container in each pod."""

    container: str
    resource: ClassVar[str]
    _container_ids: dict[str, str] = field(default_factory=dict, init=False)  # by pod

    @property
    def target(self) -> str:
        return f"the container {self.container} of {self.pod_list_text}"

    def plan_of(self, cluster: Cluster, pod: Json) -> Json:
        """Return the container's id and the limit that the kernel must enforce. Raise Skipped if it has no limit."""
        del cluster
        limit = require_limit(pod, self.container, self.resource)
        container_id = status_of(pod, self.container).get("containerID", "")
        self._container_ids[pod["metadata"]["name"]] = container_id
        return {"container": container_id.rpartition("/")[2], "limit": limit, "seconds": self.seconds}


@dataclass
class CpuStarved(_LimitUsedUp):
    """Takes almost all of a container's CPU limit, for `seconds` or until the container ends."""

    spec = node_agent_spec("cpu-starved", "uses up the CPU limit", effects.STARVES_CPU)

    effect: ClassVar[str] = "starve"
    resource: ClassVar[str] = CPU


@dataclass
class MemoryExhausted(_LimitUsedUp):
    """Fills a container's memory until the OOM killer ends it. The node agent gives up after `seconds`."""

    spec = node_agent_spec("memory-exhausted", "fills the memory limit", effects.EXHAUSTS_MEMORY)

    effect: ClassVar[str] = "exhaust"
    resource: ClassVar[str] = MEMORY

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the kernel has counted the kill and the kubelet has reported it, and return that evidence."""
        proof = super().verify_injected(cluster, within)
        return "; ".join([proof, *(self._await_termination(cluster, pod, within) for pod in self.pods)])

    def _await_termination(self, cluster: Cluster, pod: str, within: float) -> str:
        """Wait for the container's end in the pod's status, and describe it.

        Any reason is accepted, because a runtime that misses the kernel's event reports "Error" for an OOM kill.
        """

        def describe_termination(_: Deadline) -> str:
            status = status_of(cluster.get("pods", pod, self.namespace), self.container)
            for state in ("state", "lastState"):
                ended = status.get(state, {}).get("terminated", {})
                if ended.get("containerID") == self._container_ids[pod]:
                    return f"the kubelet reports {ended.get('reason', 'its end')} with exit code {ended['exitCode']}"
            was_restarted = status.get("containerID") not in (None, self._container_ids[pod])
            return "the kubelet has restarted it" if was_restarted else ""

        reason = f"The kubelet must report the end of {self.target}"
        return wait_for_evidence(describe_termination, matches_regexp(".+"), within, reason)
