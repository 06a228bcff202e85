"""A rollout as a fault: patches a Deployment's pod template, and restores it exactly."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from hamcrest import equal_to

from holdfast.base.errors import unsafe_target
from holdfast.base.waiting import Deadline
from holdfast.faults.guards import refuse_paused
from holdfast.faults.intents import ByPatch, Remedy
from holdfast.faults.proof import seen
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.rbac import Permission

_KIND = "deployments"
_REPLICA_SETS = "replicasets"
_TEMPLATE = "/spec/template"


@dataclass(slots=True)
class Released:
    """Applies a strategic merge patch to the pod template; the janitor restores it after `seconds`."""

    namespace: str
    deployment: str
    change: Json  # of the template
    what: str  # in words, such as "version 2.0.0"
    seconds: float
    kind: str = field(default="released", init=False)
    _uid: str = field(default="", init=False)
    _original: Json = field(default_factory=dict, init=False)
    _history: Sequence[str] = field(default=(), init=False)  # the ReplicaSets of before

    @property
    def target(self) -> str:
        return f"{self.namespace}/{self.deployment} ({self.what})"

    def rights(self) -> Sequence[Permission]:
        return [Permission("patch", _KIND, self.namespace), Permission("delete", _REPLICA_SETS, self.namespace)]

    def precheck(self, cluster: Cluster) -> str:
        """The Deployment is neither paused nor mid-rollout. Saves the template."""
        body = cluster.get(_KIND, self.deployment, self.namespace)
        refuse_paused(body, self.namespace)
        if not rolled_out(body):
            raise unsafe_target(
                f"A release of {self.deployment} is under way already.",
                f"Wait for it: kubectl -n {self.namespace} rollout status deployment/{self.deployment}",
            )
        self._uid, self._original = body["metadata"]["uid"], body["spec"]["template"]
        self._history = [one["metadata"]["name"] for one in self._replica_sets(cluster)]
        return f"revision {body['metadata'].get('annotations', {}).get('deployment.kubernetes.io/revision', '?')}"

    def remedies(self) -> Sequence[Remedy]:
        return [ByPatch(self.namespace, _KIND, self.deployment, self._uid, self._back())]

    def inject(self, cluster: Cluster) -> None:
        """Only the patch response distinguishes a no-op from a change that is reverted at once."""
        body = {"spec": {"template": self.change}}
        answer = cluster.patch(_KIND, self.deployment, body, self.namespace, how="strategic")
        if answer["spec"]["template"] == self._original:
            raise unsafe_target(
                f"Not judged: {self.deployment} is described as before, although {self.what} was released.",
                "Let it run its usual version, and let no webhook take changes back.",
            )

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """The template is another one and the cluster has begun to roll it out."""
        seen(self._observed(cluster, same=False), equal_to(True), within, f"{self.target} must be rolled out")
        return f"{self.what} is being rolled out in {self.deployment}"

    def revert(self, cluster: Cluster) -> None:
        """Restores the template. Idempotent."""
        if cluster.get(_KIND, self.deployment, self.namespace)["spec"]["template"] != self._original:
            cluster.patch(_KIND, self.deployment, self._back(), self.namespace, how="json")

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """The template is restored and its rollout has begun.

        Then deletes the fault's ReplicaSet if it has no Ready pods, or `kubectl rollout undo` would lead to it. Any
        sooner, the controller would recreate it.
        """
        seen(self._observed(cluster, same=True), equal_to(True), within, f"{self.target} must be taken back")
        for one in self._replica_sets(cluster):
            if one["metadata"]["name"] not in self._history and not one.get("status", {}).get("readyReplicas"):
                cluster.delete(_REPLICA_SETS, one["metadata"]["name"], self.namespace)
        return f"{self.deployment} is described as before"

    def _replica_sets(self, cluster: Cluster) -> list[Json]:
        return [
            one
            for one in cluster.list(_REPLICA_SETS, self.namespace)
            if any(owner.get("uid") == self._uid for owner in one["metadata"].get("ownerReferences", []))
        ]

    def _back(self) -> list[Json]:
        return [{"op": "replace", "path": _TEMPLATE, "value": self._original}]

    def _observed(self, cluster: Cluster, *, same: bool) -> Any:
        def look(_: Deadline) -> bool:
            body = cluster.get(_KIND, self.deployment, self.namespace)
            observed = int(body.get("status", {}).get("observedGeneration", 0))
            is_same = bool(body["spec"]["template"] == self._original)
            return is_same is same and observed >= int(body["metadata"]["generation"])

        return look


def rolled_out(body: Json) -> bool:
    """Whether a Deployment's rollout is complete."""
    wanted, status = int(body["spec"].get("replicas", 1)), body.get("status", {})
    counts = [int(status.get(name, 0)) for name in ("replicas", "updatedReplicas", "availableReplicas")]
    return int(status.get("observedGeneration", 0)) >= int(body["metadata"]["generation"]) and counts == [wanted] * 3
