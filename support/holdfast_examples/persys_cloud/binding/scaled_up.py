"""A fault: a StatefulSet gets one pod more for a while.

Uses holdfast's internal modules to build a new kind of fault that the janitor reverts by a patch.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast import Cluster
from holdfast.faults.changes import SpecChange, reverted_object_names
from holdfast.faults.intents import Remedy
from holdfast.faults.proof import wait_for_evidence
from holdfast.faults.sizes import replica_count_change
from holdfast.plugin.faults import BaseFault, FaultSpec, Permission, effects


@dataclass(slots=True)
class ScaledUp(BaseFault):
    """Scales a StatefulSet up by one replica until reverted."""

    spec = FaultSpec(
        kind="instance-added",
        mechanism="API (one more replica)",
        effects=effects.NONE,
        permissions=(Permission("patch", "statefulsets"),),
    )

    namespace: str
    name: str
    seconds: float
    _original_replicas: int = field(default=0, init=False)
    _change: SpecChange = field(init=False, repr=False, compare=False)

    @property
    def target(self) -> str:
        """A description of the added replica, for messages and the fault's record."""
        return f"one more instance of {self.namespace}/{self.name}"

    @property
    def added(self) -> str:
        """The name of the new pod; valid after `precheck`."""
        return f"{self.name}-{self._original_replicas}"

    def precheck(self, cluster: Cluster) -> str:
        """Read the replica count and prepare the patch. Return the state before the fault."""
        body = cluster.get("statefulsets", self.name, self.namespace)
        self._original_replicas = int(body["spec"]["replicas"])
        self._change = replica_count_change(self.namespace, "statefulsets", body, self._original_replicas + 1)
        return f"{self._original_replicas} instances"

    def remedies(self) -> Sequence[Remedy]:
        """Return the patch with which the janitor restores the replica count if the run dies."""
        return [self._change.remedy]

    def undone(self, cluster: Cluster) -> list[str]:
        """Return a message if something else, such as a controller, has undone the scale-up."""
        return reverted_object_names([self._change], cluster)

    def inject(self, cluster: Cluster) -> None:
        self._change.inject(cluster)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the new pod exists, and return that evidence. The scenario checks the pod's readiness."""
        wait_for_evidence(
            lambda _: self._added_pod_exists(cluster), equal_to(True), within, f"{self.added} must be created"
        )
        return f"{self.added} was created"

    def revert(self, cluster: Cluster) -> None:
        self._change.revert(cluster)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Wait until the added pod is gone, and return that evidence."""
        wait_for_evidence(
            lambda _: self._added_pod_exists(cluster), equal_to(False), within, f"{self.added} must be gone"
        )
        return f"{self.name} has {self._original_replicas} replicas again"

    def _added_pod_exists(self, cluster: Cluster) -> bool:
        return any(pod["metadata"]["name"] == self.added for pod in cluster.list("pods", self.namespace))
