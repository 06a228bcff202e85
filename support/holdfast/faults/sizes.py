"""Faults that change a workload's replica count."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast.base.errors import unsafe_target
from holdfast.base.waiting import Deadline
from holdfast.faults.intents import ByItself, ByPatch, Remedy
from holdfast.faults.proof import FaultFailed, seen
from holdfast.kube.client import Cluster
from holdfast.kube.rbac import Permission


@dataclass(slots=True)
class ReplicasSet:
    """Scales a Deployment that an HPA controls."""

    namespace: str
    name: str
    size: int
    kind: str = field(default="size-set", init=False)
    seconds: float = field(default=0.0, init=False)
    _before: int = field(default=0, init=False)
    _generation: int = field(default=0, init=False)

    @property
    def target(self) -> str:
        return f"{self.namespace}/{self.name} ({self.size} replicas)"

    def rights(self) -> Sequence[Permission]:
        return [Permission("patch", "deployments", self.namespace, "scale")]

    def precheck(self, cluster: Cluster) -> str:
        """The replica count differs from the new one."""
        body = cluster.get("deployments", self.name, self.namespace)
        self._before, self._generation = int(body["spec"]["replicas"]), int(body["metadata"]["generation"])
        if self._before == self.size:
            raise unsafe_target(f"{self.name} has {self.size} replicas already.", "Wait until it is at rest.")
        return f"{self._before} replicas"

    def remedies(self) -> Sequence[Remedy]:
        """The HPA corrects it; failing that, the run's cleanup or the next deployment does."""
        return [ByItself(f"the autoscaler corrects the size; it was {self._before}")]

    def inject(self, cluster: Cluster) -> None:
        self._scale(cluster, self.size)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Checks the generation, since the HPA may have corrected the replica count already."""
        del within
        metadata = cluster.get("deployments", self.name, self.namespace)["metadata"]
        if int(metadata["generation"]) == self._generation:
            raise FaultFailed(f"{self.name} was not set to {self.size} replicas")
        return f"{self.name} was set from {self._before} to {self.size} replicas"

    def revert(self, cluster: Cluster) -> None:
        """Restores the replica count, unless the HPA has corrected it."""
        if int(cluster.get("deployments", self.name, self.namespace)["spec"]["replicas"]) == self.size:
            self._scale(cluster, self._before)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """The replica count is no longer the injected one."""
        del within
        size = int(cluster.get("deployments", self.name, self.namespace)["spec"]["replicas"])
        if size == self.size:
            raise FaultFailed(f"{self.name} still has {size} replicas")
        return f"{self.name} has {size} replicas"

    def _scale(self, cluster: Cluster, size: int) -> None:
        body = {"spec": {"replicas": size}}
        cluster.patch("deployments", self.name, body, self.namespace, subresource="scale")


@dataclass(slots=True)
class ScaledDown:
    """Scales a Deployment or StatefulSet down to `left` replicas until reverted."""

    namespace: str
    workload: str  # its kind, such as deployments
    name: str
    pods: Sequence[str]  # those that go
    seconds: float
    left: int = 0
    kind: str = field(default="instances-stopped", init=False)
    _size: int = field(default=0, init=False)
    _uid: str = field(default="", init=False)

    @property
    def target(self) -> str:
        return f"{'a' if self.left else 'every'} pod of {self.namespace}/{self.name}"

    def rights(self) -> Sequence[Permission]:
        return [Permission("patch", self.workload, self.namespace)]

    def precheck(self, cluster: Cluster) -> str:
        """There is something to scale down, and no PVC would be deleted. Saves the replica count."""
        body = cluster.get(self.workload, self.name, self.namespace)
        self._size, self._uid = int(body["spec"].get("replicas", 1)), body["metadata"]["uid"]
        if self._size <= self.left:
            raise unsafe_target(f"{self.name} is stopped already.", "Give it its size back.")
        if body["spec"].get("persistentVolumeClaimRetentionPolicy", {}).get("whenScaled") == "Delete":
            sentence = f"{self.name} would lose the data of every pod that is stopped."
            raise unsafe_target(sentence, "Let it keep its claims (whenScaled: Retain).")
        return f"{self._size} replicas"

    def remedies(self) -> Sequence[Remedy]:
        patch = [{"op": "replace", "path": "/spec/replicas", "value": self._size}]
        return [ByPatch(self.namespace, self.workload, self.name, self._uid, patch)]

    def inject(self, cluster: Cluster) -> None:
        """The pods terminate gracefully."""
        self._scale(cluster, self.left)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        def look(_: Deadline) -> set[str]:
            return {pod["metadata"]["name"] for pod in cluster.list("pods", self.namespace)} & set(self.pods)

        seen(look, equal_to(set()), within, f"{', '.join(self.pods)} must be gone")
        return f"{self.name} has {self._few}"

    def revert(self, cluster: Cluster) -> None:
        """Restores the replica count, unless it was changed meanwhile."""
        if self._now(cluster) == self.left:
            self._scale(cluster, self._size)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Checks only `spec.replicas`; readiness is for the scenario to judge."""
        del within
        if (size := self._now(cluster)) == self.left:
            raise FaultFailed(f"{self.name} still is to have {self._few}")
        return f"{self.name} is to have {size} replicas again"

    @property
    def _few(self) -> str:
        return f"{self.left} replicas" if self.left > 1 else f"{'one' if self.left else 'no'} replica"

    def _now(self, cluster: Cluster) -> int:
        return int(cluster.get(self.workload, self.name, self.namespace)["spec"]["replicas"])

    def _scale(self, cluster: Cluster, size: int) -> None:
        cluster.patch(self.workload, self.name, {"spec": {"replicas": size}}, self.namespace)
