"""Faults that change a workload's replica count."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

lazy from hamcrest import equal_to

from holdfast.base.errors import unsafe_target
from holdfast.base.waiting import Deadline
from holdfast.faults import effects
from holdfast.faults.changes import SpecChange, reverted_object_names
from holdfast.faults.spec import BaseFault, DryRunner, DryRunTarget, FaultSpec
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.rbac import Permission
lazy from holdfast.faults.intents import Remedy
lazy from holdfast.faults.janitor_agent.restoring import fields_of, is_ours
lazy from holdfast.faults.proof import FaultFailed, wait_for_evidence

# The maximum for any fault: an earlier revert by the janitor could be mistaken for the HPA's.
_CORRECTION_TIMEOUT_S = 600.0
_REPLICAS_FIELD = ("f:spec", "f:replicas")


def replica_count_change(namespace: str, kind: str, body: Json, size: int) -> SpecChange:
    """Return the change that sets a workload's replica count to `size`."""
    return SpecChange(namespace, kind, body, "replicas", size)


@dataclass(slots=True)
class ReplicasSet(BaseFault):
    """Scales a Deployment that an HPA controls."""

    spec = FaultSpec(
        kind="size-set",
        mechanism="API (replicas)",
        effects=effects.RESIZES_WORKLOAD,
        # The Deployment itself is patched to restore its field managers.
        permissions=(Permission("patch", "deployments", subresource="scale"), Permission("patch", "deployments")),
        dry_run=lambda runner, target: runner.scaling(*target.workload(), lambda replicas: replicas + 1, "scale"),
    )

    namespace: str
    name: str
    size: int
    seconds: float = field(default=0.0, init=False)
    corrected_within: float = field(default=_CORRECTION_TIMEOUT_S, init=False)
    _change: SpecChange = field(init=False, repr=False, compare=False)

    @property
    def aimed_at(self) -> Sequence[str]:
        return [self.name]

    @property
    def target(self) -> str:
        return f"{self.namespace}/{self.name} ({self.size} replicas)"

    def precheck(self, cluster: Cluster) -> str:
        """Save the replica count. Raise Refusal if it already equals the new one."""
        body = cluster.get("deployments", self.name, self.namespace)
        self._change = replica_count_change(self.namespace, "deployments", body, self.size)
        if self._change.original == self.size:
            raise unsafe_target(
                f"{self.name} already has {self.size} replicas.", "Wait until its autoscaler has scaled it back."
            )
        return f"{self._change.original} replicas"

    def remedies(self) -> Sequence[Remedy]:
        """Return the revert step that restores the replica count."""
        return [self._change.remedy]

    def undone(self, cluster: Cluster) -> list[str]:
        """Return a list with the Deployment's name if an actor other than the HPA has changed its replica count.

        The HPA is recognised by its use of the scale subresource.
        """
        body = self._change.read(cluster)
        owners = [
            manager for manager in body["metadata"].get("managedFields", []) if _REPLICAS_FIELD in fields_of(manager)
        ]
        by_others = owners and not any(is_ours(manager) or manager.get("subresource") == "scale" for manager in owners)
        return [self.name] if by_others and self._change.is_undone(body) else []

    def rehearse(self, dry: Cluster) -> None:
        self._change.rehearse(dry, subresource="scale")

    def inject(self, cluster: Cluster) -> None:
        self._change.inject(cluster, subresource="scale")

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Check that the Deployment's generation has changed. The HPA may already have corrected the replicas."""
        del within
        metadata = cluster.get("deployments", self.name, self.namespace)["metadata"]
        if metadata["generation"] == self._change.original_object["metadata"]["generation"]:
            raise FaultFailed(f"{self.name} was not set to {self.size} replicas")
        return f"{self.name} was set from {self._change.original} to {self.size} replicas"

    def revert(self, cluster: Cluster) -> None:
        """Restore the replica count, unless the HPA has corrected it."""
        self._change.revert(cluster)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Check that the replica count is no longer the one that the fault set."""
        del within
        size = int(cluster.get("deployments", self.name, self.namespace)["spec"]["replicas"])
        if size == self.size:
            raise FaultFailed(f"{self.name} still has {size} replicas")
        return f"{self.name} has {size} replicas"


def _dry_run_scale_down(runner: DryRunner, target: DryRunTarget) -> None:
    if target.hits_all_pods:  # to stop one pod, its workload may choose another fault
        runner.scaling(*target.workload(), lambda _: 0)


@dataclass(slots=True)
class ScaledDown(BaseFault):
    """Scales a Deployment or StatefulSet down to `remaining_replicas` until reverted."""

    spec = FaultSpec(
        kind="instances-stopped",
        mechanism="API (scale down by one)",
        effects=effects.EVICTS_POD,
        permissions=(Permission("patch", "deployments"), Permission("patch", "statefulsets")),
        dry_run=_dry_run_scale_down,
    )

    namespace: str
    workload: str  # its kind, such as deployments
    name: str
    pods: Sequence[str]  # the pods that will be removed
    seconds: float
    remaining_replicas: int = 0
    _change: SpecChange = field(init=False, repr=False, compare=False)

    @property
    def target(self) -> str:
        quantifier = "a" if self.remaining_replicas else "every"
        return f"{quantifier} pod of {self.namespace}/{self.name}"

    def required_permissions(self) -> Sequence[Permission]:
        return [Permission("patch", self.workload, self.namespace)]

    def precheck(self, cluster: Cluster) -> str:
        """Save the replica count. Raise Refusal if there is nothing to scale down, or if that would delete a PVC."""
        body = cluster.get(self.workload, self.name, self.namespace)
        self._change = replica_count_change(self.namespace, self.workload, body, self.remaining_replicas)
        if self._change.original <= self.remaining_replicas:
            raise unsafe_target(f"{self.name} is already scaled down.", "Scale it back up first.")
        if body["spec"].get("persistentVolumeClaimRetentionPolicy", {}).get("whenScaled") == "Delete":
            message = f"Scaling {self.name} down would delete the PVCs of the removed pods, with their data."
            raise unsafe_target(message, "Set `whenScaled: Retain` in its persistentVolumeClaimRetentionPolicy.")
        return f"{self._change.original} replicas"

    def remedies(self) -> Sequence[Remedy]:
        """Return the revert step that restores the replica count."""
        return [self._change.remedy]

    def undone(self, cluster: Cluster) -> list[str]:
        """Return a list with the workload's name if another actor has changed its replica count."""
        return reverted_object_names([self._change], cluster)

    def rehearse(self, dry: Cluster) -> None:
        self._change.rehearse(dry)

    def inject(self, cluster: Cluster) -> None:
        """Lower the replica count, so that the pods terminate gracefully."""
        self._change.inject(cluster)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the removed pods are gone, and return a message with the new replica count."""

        def remaining_pods(_: Deadline) -> set[str]:
            return {pod["metadata"]["name"] for pod in cluster.list("pods", self.namespace)} & set(self.pods)

        wait_for_evidence(remaining_pods, equal_to(set()), within, f"{', '.join(self.pods)} must be gone")
        return f"{self.name} has {self._replica_count_text}"

    def revert(self, cluster: Cluster) -> None:
        """Restore the replica count, unless another actor has changed it since."""
        self._change.revert(cluster)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Check that `spec.replicas` has changed back. The scenario itself checks that the pods become ready."""
        del within
        if (size := self._change.read(cluster)["spec"]["replicas"]) == self.remaining_replicas:
            raise FaultFailed(f"{self.name} is still scaled down to {self._replica_count_text}")
        return f"{self.name} is scaled back to {size} replicas"

    @property
    def _replica_count_text(self) -> str:
        """The reduced replica count for messages, such as "one replica"."""
        if self.remaining_replicas > 1:
            return f"{self.remaining_replicas} replicas"
        return "one replica" if self.remaining_replicas else "no replicas"
