"""A workload is set to another size by hand: past its autoscaler, or to none at all for a while."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.waiting import Deadline
from holdfast.faults.intents import ByItself, ByPatch, Remedy
from holdfast.faults.proof import FaultFailed, seen
from holdfast.kube.client import Cluster
from holdfast.kube.rbac import Permission


@dataclass(slots=True)
class SizeSet:
    """Sets the size of a Deployment that an autoscaler steers."""

    namespace: str
    name: str
    size: int
    kind: str = field(default="size-set", init=False)
    seconds: float = field(default=0.0, init=False)
    _before: int = field(default=0, init=False)
    _generation: int = field(default=0, init=False)

    @property
    def target(self) -> str:
        """Which workload, and to what size."""
        return f"{self.namespace}/{self.name} ({self.size} instances)"

    def rights(self) -> Sequence[Permission]:
        """Changing a size."""
        return [Permission("patch", "deployments", self.namespace, "scale")]

    def precheck(self, cluster: Cluster) -> str:
        """The workload has another size than it is to get."""
        body = cluster.get("deployments", self.name, self.namespace)
        self._before, self._generation = int(body["spec"]["replicas"]), int(body["metadata"]["generation"])
        if self._before == self.size:
            raise Refusal(
                f"{self.name} has {self.size} instances already.", "Wait until it is at rest.", ExitCode.UNSAFE_TARGET
            )
        return f"{self._before} instances"

    def remedies(self) -> Sequence[Remedy]:
        """The autoscaler; where it fails, the clean-up of the run and the next delivery put the size right."""
        return [ByItself(f"the autoscaler corrects the size; it was {self._before}")]

    def inject(self, cluster: Cluster) -> None:
        """Sets it."""
        self._scale(cluster, self.size)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """The workload has been given another size: its settings have changed since. It may be corrected already."""
        del within
        metadata = cluster.get("deployments", self.name, self.namespace)["metadata"]
        if int(metadata["generation"]) == self._generation:
            raise FaultFailed(f"{self.name} was not set to {self.size} instances")
        return f"{self.name} was set from {self._before} to {self.size} instances"

    def revert(self, cluster: Cluster) -> None:
        """Sets the former size again unless it has been corrected meanwhile."""
        if int(cluster.get("deployments", self.name, self.namespace)["spec"]["replicas"]) == self.size:
            self._scale(cluster, self._before)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """The size is no longer the one that was set."""
        del within
        size = int(cluster.get("deployments", self.name, self.namespace)["spec"]["replicas"])
        if size == self.size:
            raise FaultFailed(f"{self.name} still has {size} instances")
        return f"{self.name} has {size} instances"

    def _scale(self, cluster: Cluster, size: int) -> None:
        body = {"spec": {"replicas": size}}
        cluster.patch("deployments", self.name, body, self.namespace, subresource="scale")


@dataclass(slots=True)
class InstancesStopped:
    """Leaves a Deployment or StatefulSet so few instances, or none; it gets its size back when the fault is ended."""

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
        """Which workload."""
        return f"{'an' if self.left else 'every'} instance of {self.namespace}/{self.name}"

    def rights(self) -> Sequence[Permission]:
        """Changing such workloads."""
        return [Permission("patch", self.workload, self.namespace)]

    def precheck(self, cluster: Cluster) -> str:
        """There is something to stop; the size is kept to be put back."""
        body = cluster.get(self.workload, self.name, self.namespace)
        self._size, self._uid = int(body["spec"].get("replicas", 1)), body["metadata"]["uid"]
        if self._size <= self.left:
            raise Refusal(f"{self.name} is stopped already.", "Give it its size back.", ExitCode.UNSAFE_TARGET)
        if body["spec"].get("persistentVolumeClaimRetentionPolicy", {}).get("whenScaled") == "Delete":
            sentence = f"{self.name} would lose the data of every instance that is stopped."
            raise Refusal(sentence, "Let it keep its claims (whenScaled: Retain).", ExitCode.UNSAFE_TARGET)
        return f"{self._size} instances"

    def remedies(self) -> Sequence[Remedy]:
        """The size as it was."""
        patch = [{"op": "replace", "path": "/spec/replicas", "value": self._size}]
        return [ByPatch(self.namespace, self.workload, self.name, self._uid, patch)]

    def inject(self, cluster: Cluster) -> None:
        """Stops them; each ends as it does before a release."""
        self._scale(cluster, self.left)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """None of the instances exists any more."""

        def look(_: Deadline) -> set[str]:
            return {pod["metadata"]["name"] for pod in cluster.list("pods", self.namespace)} & set(self.pods)

        seen(look, equal_to(set()), within, f"{', '.join(self.pods)} must be gone")
        return f"{self.name} has {self._few}"

    def revert(self, cluster: Cluster) -> None:
        """Gives the size back unless somebody else has done so."""
        if self._now(cluster) == self.left:
            self._scale(cluster, self._size)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """It is to have instances again; how soon they serve is the system's promise."""
        del within
        if (size := self._now(cluster)) == self.left:
            raise FaultFailed(f"{self.name} still is to have {self._few}")
        return f"{self.name} is to have {size} instances again"

    @property
    def _few(self) -> str:
        return f"{self.left} instances" if self.left > 1 else f"{'one' if self.left else 'no'} instance"

    def _now(self, cluster: Cluster) -> int:
        return int(cluster.get(self.workload, self.name, self.namespace)["spec"]["replicas"])

    def _scale(self, cluster: Cluster, size: int) -> None:
        cluster.patch(self.workload, self.name, {"spec": {"replicas": size}}, self.namespace)


@dataclass(slots=True)
class InstanceAdded:
    """Gives a StatefulSet one instance more, as its operator would; it gets its size back when this is ended."""

    namespace: str
    name: str
    seconds: float
    kind: str = field(default="instance-added", init=False)
    _size: int = field(default=0, init=False)
    _uid: str = field(default="", init=False)

    @property
    def target(self) -> str:
        """Which workload."""
        return f"one more instance of {self.namespace}/{self.name}"

    @property
    def added(self) -> str:
        """The name of the new instance; known after `precheck`."""
        return f"{self.name}-{self._size}"

    def rights(self) -> Sequence[Permission]:
        """Changing StatefulSets."""
        return [Permission("patch", "statefulsets", self.namespace)]

    def precheck(self, cluster: Cluster) -> str:
        """The size is kept to be put back."""
        body = cluster.get("statefulsets", self.name, self.namespace)
        self._size, self._uid = int(body["spec"].get("replicas", 1)), body["metadata"]["uid"]
        return f"{self._size} instances"

    def remedies(self) -> Sequence[Remedy]:
        """The size as it was."""
        patch = [{"op": "replace", "path": "/spec/replicas", "value": self._size}]
        return [ByPatch(self.namespace, "statefulsets", self.name, self._uid, patch)]

    def inject(self, cluster: Cluster) -> None:
        """Adds it."""
        cluster.patch("statefulsets", self.name, {"spec": {"replicas": self._size + 1}}, self.namespace)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """The new instance exists; how soon it works is the system's promise."""
        seen(lambda _: self._exists(cluster), equal_to(True), within, f"{self.added} must be made")
        return f"{self.added} was made"

    def revert(self, cluster: Cluster) -> None:
        """Gives the size back."""
        cluster.patch("statefulsets", self.name, {"spec": {"replicas": self._size}}, self.namespace)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """The new instance exists no more."""
        seen(lambda _: self._exists(cluster), equal_to(False), within, f"{self.added} must be gone")
        return f"{self.name} has {self._size} instances again"

    def _exists(self, cluster: Cluster) -> bool:
        return any(pod["metadata"]["name"] == self.added for pod in cluster.list("pods", self.namespace))
