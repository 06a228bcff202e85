"""A rollout as a fault: patches a workload's pod template, and later restores it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

lazy from hamcrest import equal_to, is_not
lazy from hamcrest.core.matcher import Matcher

from holdfast.base.errors import unsafe_target
from holdfast.base.waiting import Deadline
from holdfast.faults import effects
from holdfast.faults.changes import SpecChange, reverted_object_names
from holdfast.faults.guards import reject_paused
from holdfast.faults.spec import BaseFault, FaultSpec
from holdfast.kube import Json
from holdfast.kube.admission import denial_message, not_admitted
from holdfast.kube.client import Cluster
from holdfast.kube.rbac import Permission
from holdfast.kube.selectors import format_selector
from holdfast.kube.workloads import desired_pod_count
lazy from holdfast.faults.intents import ByDeletion, Remedy
lazy from holdfast.faults.proof import FaultFailed, wait_for_evidence

DEFECTIVE = {"holdfast.dev/defective": "true"}  # a label in `change` that means the same as `defective`
_DEPLOYMENTS, _REPLICA_SETS = "deployments", "replicasets"
# Waiting reasons of a container whose image cannot be pulled. During a pull, the reason is ContainerCreating.
_IMAGE_PULL_FAILURES = (
    "ErrImagePull",
    "ImagePullBackOff",
    "ErrImageNeverPull",
    "ImageInspectError",
    "RegistryUnavailable",
)


@dataclass(slots=True)
class RolloutFault(BaseFault):
    """Applies a strategic merge patch to the pod template; the janitor restores it after `seconds`."""

    spec = FaultSpec(
        kind="released",
        mechanism="API (rollout)",
        effects=effects.EVICTS_POD,
        permissions=(
            Permission("patch", _DEPLOYMENTS),
            Permission("patch", "statefulsets"),
            Permission("delete", _REPLICA_SETS),
            Permission("delete", "pods"),
        ),
        dry_run=lambda runner, target: runner.rollout(*target.workload(), target.rollout_patch()),
    )

    namespace: str
    deployment: str
    change: Json  # the patch for the pod template
    description: str  # for messages, such as "version 2.0.0"
    seconds: float
    workload: str = field(default=_DEPLOYMENTS, kw_only=True)  # the kind of the workload
    other_workloads: Sequence[str] = field(default=(), kw_only=True)  # more workloads of that kind to roll out together
    # Whether the version is meant to fail. A label is worse: GitOps leaves it behind, and so replaces all the pods.
    defective: bool = field(default=False, kw_only=True)
    _changes: Sequence[SpecChange] = field(default=(), init=False)  # one for each object
    _earlier_replica_sets: Sequence[str] = field(default=(), init=False)

    def __post_init__(self) -> None:
        self.defective |= self._has_defective_label

    @property
    def aimed_at(self) -> Sequence[str]:
        return [self.deployment, *self.other_workloads]

    @property
    def target(self) -> str:
        return f"{self.namespace}/{self._workload_names} ({self.description})"

    def required_permissions(self) -> Sequence[Permission]:
        leftover_kind = _REPLICA_SETS if self.workload == _DEPLOYMENTS else "pods"
        return [Permission("patch", self.workload, self.namespace), Permission("delete", leftover_kind, self.namespace)]

    def precheck(self, cluster: Cluster) -> str:
        """Raise Refusal if a workload is paused or mid-rollout. Save the pod templates and return the revision."""
        bodies = {
            name: cluster.get(self.workload, name, self.namespace) for name in (self.deployment, *self.other_workloads)
        }
        self._changes = [
            SpecChange(self.namespace, self.workload, body, "template", self.change) for body in bodies.values()
        ]
        for name, body in bodies.items():
            reject_paused(body, self.namespace)
            if not is_rolled_out(body):
                singular_kind = self.workload[:-1]
                raise unsafe_target(
                    f"A rollout of {name} is already in progress.",
                    f"Wait for it: kubectl -n {self.namespace} rollout status {singular_kind}/{name}",
                )
        self._earlier_replica_sets = [replica_set["metadata"]["name"] for replica_set in self._replica_sets(cluster)]
        metadata = bodies[self.deployment]["metadata"]
        return f"revision {metadata.get('annotations', {}).get('deployment.kubernetes.io/revision', '?')}"

    def remedies(self) -> Sequence[Remedy]:
        """Return the revert steps that restore the pod templates, and delete a StatefulSet's defective pods."""
        return [*(change.remedy for change in self._changes), *self._stuck_pod_deletions]

    def undone(self, cluster: Cluster) -> list[str]:
        """Return the names of the workloads in which another actor has reverted the pod template."""
        return reverted_object_names(self._changes, cluster)

    def rehearse(self, dry: Cluster) -> None:
        for change in self._changes:
            change.rehearse(dry, "strategic")

    def inject(self, cluster: Cluster) -> None:
        """Patch the pod templates. This may be called again after `change` is set to another patch."""
        for change in self._changes:
            change.new_value = self.change
            change.inject(cluster, "strategic")
            if not change.changed_fields:
                raise unsafe_target(
                    f"Inconclusive: releasing {self.description} did not change the pod template of {change.name}.",
                    "Check that it does not already run that version, and that no mutating webhook reverts the change.",
                )

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the rollout has begun and, for a defective version, until a pod shows the defect."""

        def rollout_has_begun(_: Deadline) -> bool:
            bodies = [(change, change.read(cluster)) for change in self._changes]
            return all(_is_observed(body) and not change.is_undone(body) for change, body in bodies)

        wait_for_evidence(rollout_has_begun, equal_to(True), within, f"{self.target} must be rolled out")
        proof = f"{self.description} is being rolled out in {self._workload_names}"
        return f"{proof}; {self._wait_for_defect(cluster, within)}" if self.defective else proof

    def _wait_for_defect(self, cluster: Cluster, within: float) -> str:
        """Wait until a new pod shows the intended defect, and return a description of it.

        The timeout is extended by the grace period, because old pods may have to stop first.
        """
        unpullable = [container["name"] for container in self._patched_containers if "image" in container]

        def list_defects(_: Deadline) -> list[str]:
            if names := self.undone(cluster):
                raise FaultFailed(f"the release of {self.description} was reverted in {names[0]}")
            self._reject_denied_pods(cluster)
            defects: list[str] = []
            for deletion in self._defective_pod_deletions:
                defects.extend(_describe_defect(pod, unpullable) for pod in deletion.pods(cluster))
            return [defect for defect in defects if defect]

        grace_s = max(change.original["spec"].get("terminationGracePeriodSeconds", 0) for change in self._changes)
        expected = "fail to pull its image" if unpullable else "be created"
        not_empty: Matcher[list[str]] = is_not(equal_to([]))
        defects = wait_for_evidence(
            list_defects, not_empty, within + grace_s, f"A pod of {self.target} must {expected}"
        )
        return defects[0]

    def _reject_denied_pods(self, cluster: Cluster) -> None:
        """Raise NotAdmitted if a workload's conditions show that admission control has denied its new pods."""
        for change in self._changes:
            for condition in change.read(cluster)["status"].get("conditions", []):
                if message := denial_message(condition.get("message", ""), sizes=False):
                    raise not_admitted(f"a pod of {self.target}", message, self.namespace)

    def revert(self, cluster: Cluster) -> None:
        """Restore the pod templates, keeping what others have changed in them since. This is idempotent."""
        for change in self._changes:
            change.revert(cluster)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Wait until the pod templates are restored and their rollout has begun, then clean up.

        The fault's ReplicaSet is deleted if it has no Ready pods, so that `kubectl rollout undo` cannot return to it.
        If that were done sooner, the controller would recreate it.
        """

        def is_restored(_: Deadline) -> bool:
            bodies = [(change, change.read(cluster)) for change in self._changes]
            return all(_is_observed(body) and change.remedy.is_restored(body) for change, body in bodies)

        wait_for_evidence(is_restored, equal_to(True), within, f"{self.target} must be rolled back")
        for replica_set in self._replica_sets(cluster):
            name = replica_set["metadata"]["name"]
            if name in self._earlier_replica_sets or replica_set.get("status", {}).get("readyReplicas"):
                continue
            if any(change.remains_in(replica_set, cluster) for change in self._changes):
                cluster.delete(_REPLICA_SETS, name, self.namespace)
        for remedy in self._stuck_pod_deletions:
            remedy.apply(cluster)
        return f"the pod template of {self._workload_names} is restored"

    @property
    def _workload_names(self) -> str:
        return " + ".join((self.deployment, *self.other_workloads))

    @property
    def _has_defective_label(self) -> bool:
        return bool(DEFECTIVE.items() <= self.change.get("metadata", {}).get("labels", {}).items())

    @property
    def _patched_containers(self) -> list[Json]:
        return list(self.change.get("spec", {}).get("containers", []))

    @property
    def _defective_pod_deletions(self) -> list[ByDeletion]:
        """The revert steps that find and delete the defective pods.

        They recognise a pod by the images (or their digests) and environment values that the patch sets.
        """
        images: list[str] = []
        values: list[str] = []
        for container in self._patched_containers:
            if container.get("image"):
                images.append(container["image"].rpartition("@")[2])
            values.extend(variable["value"] for variable in container.get("env", []) if variable.get("value"))
        labelled = ByDeletion(self.namespace, format_selector({"matchLabels": DEFECTIVE}), marks=(*images, *values))
        if self._has_defective_label or not labelled.marks:
            return [labelled]
        return [
            replace(labelled, among=format_selector(change.original_object["spec"]["selector"]))
            for change in self._changes
        ]

    @property
    def _stuck_pod_deletions(self) -> list[ByDeletion]:
        """The revert steps that delete a StatefulSet's defective pods; empty for other workloads.

        A StatefulSet waits forever for a pod that cannot start, even after its template is restored.
        """
        return self._defective_pod_deletions if self.workload == "statefulsets" and self.defective else []

    def _replica_sets(self, cluster: Cluster) -> list[Json]:
        """List the ReplicaSets that the patched workloads own."""
        uids = {change.original_object["metadata"]["uid"] for change in self._changes}
        return [
            replica_set
            for replica_set in cluster.list(_REPLICA_SETS, self.namespace)
            if any(owner.get("uid") in uids for owner in replica_set["metadata"].get("ownerReferences", []))
        ]


def _describe_defect(pod: Json, unpullable_containers: Sequence[str]) -> str:
    """Describe how a pod of the defective version shows its defect, or return "" if it does not yet."""
    name = pod["metadata"]["name"]
    for status in pod.get("status", {}).get("containerStatuses", []):
        reason = status.get("state", {}).get("waiting", {}).get("reason")
        if status["name"] in unpullable_containers and reason in _IMAGE_PULL_FAILURES:
            return f"{name} cannot pull its image ({reason})"
    return "" if unpullable_containers else f"{name} has the defective version"


def _is_observed(workload: Json) -> bool:
    """Return whether the workload's controller has observed its latest generation."""
    return int(workload.get("status", {}).get("observedGeneration", 0)) >= int(workload["metadata"]["generation"])


def is_rolled_out(workload: Json) -> bool:
    """Return whether the rollout of a Deployment, StatefulSet or DaemonSet is complete."""
    status = workload.get("status", {})
    counters = ("replicas", "updatedReplicas", "availableReplicas")
    if "desiredNumberScheduled" in status:
        counters = ("currentNumberScheduled", "updatedNumberScheduled", "numberAvailable")
    return _is_observed(workload) and all(
        int(status.get(counter, 0)) == desired_pod_count(workload) for counter in counters
    )
