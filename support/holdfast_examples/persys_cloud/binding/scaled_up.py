"""A fault: a StatefulSet gets one pod more for a while.

Uses holdfast's internal modules to build a new kind of fault that the janitor reverts by a patch.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast import Cluster
from holdfast.faults.changes import Change, undone
from holdfast.faults.intents import Remedy
from holdfast.faults.proof import seen
from holdfast.faults.sizes import resized
from holdfast.plugin.faults import Permission


@dataclass(slots=True)
class ScaledUp:
    """Scales a StatefulSet up by one replica until reverted."""

    namespace: str
    name: str
    seconds: float
    kind: str = field(default="instance-added", init=False)
    _size: int = field(default=0, init=False)
    _change: Change = field(init=False, repr=False, compare=False)

    @property
    def target(self) -> str:
        return f"one more instance of {self.namespace}/{self.name}"

    @property
    def added(self) -> str:
        """The name of the new pod; valid after `precheck`."""
        return f"{self.name}-{self._size}"

    def rights(self) -> Sequence[Permission]:
        return [Permission("patch", "statefulsets", self.namespace)]

    def precheck(self, cluster: Cluster) -> str:
        body = cluster.get("statefulsets", self.name, self.namespace)
        self._size = int(body["spec"]["replicas"])
        self._change = resized(self.namespace, "statefulsets", body, self._size + 1)
        return f"{self._size} instances"

    def remedies(self) -> Sequence[Remedy]:
        return [self._change.remedy]

    def undone(self, cluster: Cluster) -> list[str]:
        return undone([self._change], cluster)

    def inject(self, cluster: Cluster) -> None:
        self._change.make(cluster)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """The new pod exists; its readiness is for the scenario to judge."""
        seen(lambda _: self._exists(cluster), equal_to(True), within, f"{self.added} must be made")
        return f"{self.added} was made"

    def revert(self, cluster: Cluster) -> None:
        self._change.revert(cluster)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        seen(lambda _: self._exists(cluster), equal_to(False), within, f"{self.added} must be gone")
        return f"{self.name} has {self._size} instances again"

    def _exists(self, cluster: Cluster) -> bool:
        return any(pod["metadata"]["name"] == self.added for pod in cluster.list("pods", self.namespace))
