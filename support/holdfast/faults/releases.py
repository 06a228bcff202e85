"""A rollout as a fault: patches a workload's pod template, and restores it exactly."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from hamcrest import equal_to

from holdfast.base.errors import unsafe_target
from holdfast.base.waiting import Deadline
from holdfast.faults.guards import refuse_paused
from holdfast.faults.intents import ByDeletion, ByPatch, Remedy
from holdfast.faults.proof import seen
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.rbac import Permission
from holdfast.kube.selectors import as_text
from holdfast.kube.workloads import desired_of

DEFECTIVE = {"holdfast.dev/defective": "true"}  # on the pods of a release that is not meant to start
_DEPLOYMENTS, _REPLICA_SETS = "deployments", "replicasets"
_TEMPLATE = "/spec/template"


@dataclass(slots=True)
class Released:
    """Applies a strategic merge patch to the pod template; the janitor restores it after `seconds`."""

    namespace: str
    deployment: str
    change: Json  # of the template
    what: str  # in words, such as "version 2.0.0"
    seconds: float
    workload: str = field(default=_DEPLOYMENTS, kw_only=True)  # its kind
    others: Sequence[str] = field(default=(), kw_only=True)  # of that kind, which are released with it
    kind: str = field(default="released", init=False)
    _before: dict[str, Json] = field(default_factory=dict, init=False)  # each object by its name
    _history: Sequence[str] = field(default=(), init=False)  # the ReplicaSets of before

    @property
    def target(self) -> str:
        return f"{self.namespace}/{self._names} ({self.what})"

    def rights(self) -> Sequence[Permission]:
        left = _REPLICA_SETS if self.workload == _DEPLOYMENTS else "pods"
        return [Permission("patch", self.workload, self.namespace), Permission("delete", left, self.namespace)]

    def precheck(self, cluster: Cluster) -> str:
        """None is paused or mid-rollout. Saves the templates."""
        for name in (self.deployment, *self.others):
            body = self._before[name] = cluster.get(self.workload, name, self.namespace)
            refuse_paused(body, self.namespace)
            if not rolled_out(body):
                raise unsafe_target(
                    f"A release of {name} is under way already.",
                    f"Wait for it: kubectl -n {self.namespace} rollout status {self.workload[:-1]}/{name}",
                )
        self._history = [one["metadata"]["name"] for one in self._replica_sets(cluster)]
        metadata = self._before[self.deployment]["metadata"]
        return f"revision {metadata.get('annotations', {}).get('deployment.kubernetes.io/revision', '?')}"

    def remedies(self) -> Sequence[Remedy]:
        uids = {name: body["metadata"]["uid"] for name, body in self._before.items()}
        patches = [ByPatch(self.namespace, self.workload, name, uid, self._back(name)) for name, uid in uids.items()]
        return [*patches, *self._stuck]

    def inject(self, cluster: Cluster) -> None:
        """Only the patch response distinguishes a no-op from a change that is reverted at once."""
        body = {"spec": {"template": self.change}}
        for name in (self.deployment, *self.others):
            if self._is_original(name, cluster.patch(self.workload, name, body, self.namespace, how="strategic")):
                raise unsafe_target(
                    f"Not judged: {name} is described as before, although {self.what} was released.",
                    "Let it run its usual version, and let no webhook take changes back.",
                )

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """The template is another one and the cluster has begun to roll it out."""
        seen(self._observed(cluster, same=False), equal_to(True), within, f"{self.target} must be rolled out")
        return f"{self.what} is being rolled out in {self._names}"

    def revert(self, cluster: Cluster) -> None:
        """Restores the template. Idempotent."""
        for name in self._before:
            if not self._is_original(name, cluster.get(self.workload, name, self.namespace)):
                cluster.patch(self.workload, name, self._back(name), self.namespace, how="json")

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """The template is restored and its rollout has begun.

        Then deletes the fault's ReplicaSet if it has no Ready pods, or `kubectl rollout undo` would lead to it. Any
        sooner, the controller would recreate it.
        """
        seen(self._observed(cluster, same=True), equal_to(True), within, f"{self.target} must be taken back")
        for one in self._replica_sets(cluster):
            if one["metadata"]["name"] not in self._history and not one.get("status", {}).get("readyReplicas"):
                cluster.delete(_REPLICA_SETS, one["metadata"]["name"], self.namespace)
        for remedy in self._stuck:
            remedy.apply(cluster)
        return f"{self._names} is described as before"

    @property
    def _names(self) -> str:
        return " + ".join((self.deployment, *self.others))

    @property
    def _stuck(self) -> list[ByDeletion]:
        """A StatefulSet waits for a pod that cannot start for ever, also after its template was restored."""
        labels = self.change.get("metadata", {}).get("labels", {})
        waits = self.workload == "statefulsets" and DEFECTIVE.items() <= labels.items()
        return [ByDeletion(self.namespace, as_text({"matchLabels": DEFECTIVE}))] if waits else []

    def _replica_sets(self, cluster: Cluster) -> list[Json]:
        uids = {body["metadata"]["uid"] for body in self._before.values()}
        return [
            one
            for one in cluster.list(_REPLICA_SETS, self.namespace)
            if any(owner.get("uid") in uids for owner in one["metadata"].get("ownerReferences", []))
        ]

    def _back(self, name: str) -> list[Json]:
        return [{"op": "replace", "path": _TEMPLATE, "value": self._before[name]["spec"]["template"]}]

    def _is_original(self, name: str, body: Json) -> bool:
        return name in self._before and body["spec"]["template"] == self._before[name]["spec"]["template"]

    def _observed(self, cluster: Cluster, *, same: bool) -> Any:
        def look(_: Deadline) -> bool:
            bodies = {name: cluster.get(self.workload, name, self.namespace) for name in self._before}
            return all(self._is_original(name, body) is same and _is_observed(body) for name, body in bodies.items())

        return look


def _is_observed(body: Json) -> bool:
    return int(body.get("status", {}).get("observedGeneration", 0)) >= int(body["metadata"]["generation"])


def rolled_out(body: Json) -> bool:
    """Whether the rollout of a Deployment, StatefulSet or DaemonSet is complete."""
    status, names = body.get("status", {}), ("replicas", "updatedReplicas", "availableReplicas")
    if "desiredNumberScheduled" in status:
        names = ("currentNumberScheduled", "updatedNumberScheduled", "numberAvailable")
    return _is_observed(body) and all(int(status.get(name, 0)) == desired_of(body) for name in names)
