"""Deletes pods, gracefully or by force, or evicts them as a node drain does."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

lazy from hamcrest import equal_to

from holdfast.base.waiting import Deadline
from holdfast.faults import effects
from holdfast.faults.base import NothingToRevert
from holdfast.faults.processes import require_pod_ready
from holdfast.faults.spec import BaseFault, DryRunner, DryRunTarget, FaultSpec
from holdfast.kube.admission import raise_only_denials
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError
from holdfast.kube.lookups import uid_of
from holdfast.kube.rbac import Permission
lazy from holdfast.faults.proof import wait_for_evidence

# Grace period of a forced deletion. With 0 the API server forgets the pod at once, and a successor of the same name
# could open files that the old one still writes. The processes get no more time either way.
FORCED_GRACE_PERIOD_S = 1
DELETE_PODS = Permission("delete", "pods")
_EVICT_PODS = Permission("create", "pods", subresource="eviction")


def dry_run_deletion(runner: DryRunner, target: DryRunTarget) -> None:
    runner.request(
        f"the deletion of {target.pod}", DELETE_PODS, lambda dry: dry.delete("pods", target.pod, target.namespace)
    )


def _dry_run_eviction(runner: DryRunner, target: DryRunTarget) -> None:
    runner.request(f"the eviction of {target.pod}", _EVICT_PODS, lambda dry: dry.evict(target.pod, target.namespace))


@dataclass(slots=True)
class PodDeleted(BaseFault, NothingToRevert):
    """Deletes a pod, with its own grace period or by force."""

    spec = FaultSpec(
        kind="pod-deleted",
        mechanism="API (graceful delete)",
        effects=effects.DELETES_POD,
        permissions=(DELETE_PODS,),
        dry_run=dry_run_deletion,
    )

    namespace: str
    pod: str
    by_force: bool = False
    why: str = field(default="the pod's controller creates a replacement", init=False)
    _uid: str = field(default="", init=False)

    @property
    def target(self) -> str:
        return f"{self.namespace}/{self.pod} ({'by force' if self.by_force else 'graceful'})"

    def precheck(self, cluster: Cluster) -> str:
        """Raise Refusal unless the pod is Ready. Save its uid, and return that as text for the fault's record."""
        pod = cluster.get("pods", self.pod, self.namespace)
        require_pod_ready(self.pod, pod)
        self._uid = pod["metadata"]["uid"]
        return f"uid {self._uid}"

    def inject(self, cluster: Cluster) -> None:
        cluster.delete("pods", self.pod, self.namespace, grace=FORCED_GRACE_PERIOD_S if self.by_force else None)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the pod is gone, and return a message that confirms it."""

        def pod_exists(_: Deadline) -> bool:
            return uid_of(cluster, "pods", self.pod, self.namespace) == self._uid

        wait_for_evidence(pod_exists, equal_to(False), within, f"The pod {self.pod} must be gone")
        return f"pod {self.pod} with uid {self._uid} is gone"


@dataclass(slots=True)
class PodsDeleted(BaseFault, NothingToRevert):
    """Deletes several pods gracefully as one fault, because the others may become unready once the first is gone."""

    spec = replace(PodDeleted.spec, kind="pods-deleted")

    namespace: str
    pods: Sequence[str]
    why: str = field(default="the pods' controllers create replacements", init=False)
    _deletions: Sequence[PodDeleted] = field(default=(), init=False)

    @property
    def target(self) -> str:
        return f"{self.namespace}/{', '.join(self.pods)} (graceful)"

    def precheck(self, cluster: Cluster) -> str:
        """Raise Refusal unless all pods are Ready. Return their names and uids as text for the fault's record."""
        self._deletions = [PodDeleted(self.namespace, name) for name in self.pods]
        return ", ".join(f"{deletion.pod} {deletion.precheck(cluster)}" for deletion in self._deletions)

    def rehearse(self, dry: Cluster) -> None:
        for deletion in self._deletions:
            deletion.inject(dry)

    def inject(self, cluster: Cluster) -> None:
        for deletion in self._deletions:
            deletion.inject(cluster)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the pods are gone, and return a message that confirms it."""
        return "; ".join(deletion.verify_injected(cluster, within) for deletion in self._deletions)


_TOO_MANY_REQUESTS = 429  # from a disruption budget, but also from API Priority and Fairness or a proxy
_BUDGET_CAUSE = "DisruptionBudget"  # the cause that identifies a 429 from a PodDisruptionBudget
_BUDGET_PENDING = "still being processed"  # in that cause's message while the budget's status lags behind its spec
_EVICTION_RETRY_TIMEOUT_S = 15.0  # the API server asks for pauses of up to 10 s


@dataclass(slots=True)
class PodsEvicted(BaseFault, NothingToRevert):
    """Evicts several pods back to back, before any can be replaced.

    A refusal by a PodDisruptionBudget is not an error: `refused` records its message, by pod. Any other 429 is
    retried, and `delayed` lists those pods.
    """

    spec = FaultSpec(
        kind="pods-evicted",
        mechanism="API (eviction)",
        effects=effects.EVICTS_POD,
        permissions=(_EVICT_PODS,),
        dry_run=_dry_run_eviction,
    )

    namespace: str
    pods: Sequence[str]
    why: str = field(default="the pods' controllers create replacements", init=False)
    refused: dict[str, str] = field(default_factory=dict, init=False)
    delayed: set[str] = field(default_factory=set, init=False)
    _uids: dict[str, str] = field(default_factory=dict, init=False)

    @property
    def target(self) -> str:
        return f"{self.namespace}/{', '.join(self.pods)}"

    def precheck(self, cluster: Cluster) -> str:
        """Raise Refusal unless all pods are Ready. Return their names and uids as text for the fault's record."""
        for name in self.pods:
            pod = cluster.get("pods", name, self.namespace)
            require_pod_ready(name, pod)
            self._uids[name] = pod["metadata"]["uid"]
        return ", ".join(f"{name} uid {uid}" for name, uid in self._uids.items())

    def rehearse(self, dry: Cluster) -> None:
        for name in self.pods:
            with raise_only_denials():
                dry.evict(name, self.namespace)

    def inject(self, cluster: Cluster) -> None:
        """Evict the pods in order. Raise FaultFailed if the API server keeps throttling the requests."""
        for name in self.pods:
            if self._evict(cluster, name):
                self._retry_throttled_eviction(cluster, name)

    def _evict(self, cluster: Cluster, name: str) -> str:
        """Request a pod's eviction once, and return the error message if it must be retried.

        Return "" if the eviction succeeded or a PodDisruptionBudget refused it.
        """
        try:
            cluster.evict(name, self.namespace)
        except ApiError as error:
            if error.status != _TOO_MANY_REQUESTS:
                raise
            if _BUDGET_CAUSE not in error.causes or _BUDGET_PENDING in error.causes[_BUDGET_CAUSE]:
                return error.causes.get(_BUDGET_CAUSE) or str(error)
            self.refused[name] = error.message
        return ""

    def _retry_throttled_eviction(self, cluster: Cluster, name: str) -> None:
        self.delayed.add(name)
        reason = (
            f"The eviction of {name} keeps returning HTTP 429, although no PodDisruptionBudget has refused it. "
            "Run it again when the API server is less busy, or give this account a FlowSchema of higher priority"
        )
        wait_for_evidence(lambda _: self._evict(cluster, name), equal_to(""), _EVICTION_RETRY_TIMEOUT_S, reason)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the evicted pods are gone. Return a summary of the granted and the refused evictions."""

        def list_terminating_pods(_: Deadline) -> list[str]:
            granted = {name: uid for name, uid in self._uids.items() if name not in self.refused}
            return [name for name, uid in granted.items() if uid_of(cluster, "pods", name, self.namespace) == uid]

        wait_for_evidence(
            list_terminating_pods, equal_to([]), within, f"The evicted pods among {self.target} must be gone"
        )
        granted = [name for name in self.pods if name not in self.refused]
        return f"evictions granted: {', '.join(granted) or 'none'}; refused: {', '.join(self.refused) or 'none'}"
