"""Deletes pods, gracefully or by force, or evicts them as a node drain does."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast.base.waiting import Deadline
from holdfast.faults.base import NothingToRevert
from holdfast.faults.processes import demand_ready
from holdfast.faults.proof import seen
from holdfast.kube.admission import only_denials
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError
from holdfast.kube.lookups import uid_of
from holdfast.kube.rbac import Permission

# Grace period of a forced deletion. With 0 the API server forgets the pod at once, and a successor of the same name
# could open files that the old one still writes. The processes get no more time either way.
BY_FORCE = 1


@dataclass(slots=True)
class PodDeleted(NothingToRevert):
    """Deletes a pod, with its own grace period or by force."""

    namespace: str
    pod: str
    by_force: bool = False
    kind: str = field(default="pod-deleted", init=False)
    why: str = field(default="the pod's controller makes another one", init=False)
    _uid: str = field(default="", init=False)

    @property
    def target(self) -> str:
        return f"{self.namespace}/{self.pod} ({'by force' if self.by_force else 'graceful'})"

    def rights(self) -> Sequence[Permission]:
        return [Permission("delete", "pods", self.namespace)]

    def precheck(self, cluster: Cluster) -> str:
        pod = cluster.get("pods", self.pod, self.namespace)
        demand_ready(self.pod, pod)
        self._uid = pod["metadata"]["uid"]
        return f"uid {self._uid}"

    def inject(self, cluster: Cluster) -> None:
        cluster.delete("pods", self.pod, self.namespace, grace=BY_FORCE if self.by_force else None)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        def look(_: Deadline) -> bool:
            return uid_of(cluster, "pods", self.pod, self.namespace) == self._uid

        seen(look, equal_to(False), within, f"The pod {self.pod} must be gone")
        return f"pod {self.pod} with uid {self._uid} is gone"


@dataclass(slots=True)
class PodsDeleted(NothingToRevert):
    """Deletes several pods back to back, each with its grace period: the rest may turn unready when the first goes."""

    namespace: str
    pods: Sequence[str]
    kind: str = field(default="pods-deleted", init=False)
    why: str = field(default="the controllers of the pods make others", init=False)
    _each: Sequence[PodDeleted] = field(default=(), init=False)

    @property
    def target(self) -> str:
        return f"{self.namespace}/{', '.join(self.pods)} (graceful)"

    def rights(self) -> Sequence[Permission]:
        return [Permission("delete", "pods", self.namespace)]

    def precheck(self, cluster: Cluster) -> str:
        self._each = [PodDeleted(self.namespace, name) for name in self.pods]
        return ", ".join(f"{one.pod} {one.precheck(cluster)}" for one in self._each)

    def rehearse(self, dry: Cluster) -> None:
        for one in self._each:
            one.inject(dry)

    def inject(self, cluster: Cluster) -> None:
        for one in self._each:
            one.inject(cluster)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        return "; ".join(one.verify_injected(cluster, within) for one in self._each)


_TOO_MANY_REQUESTS = 429  # from a disruption budget, but also from API Priority and Fairness or a proxy
_BUDGET = "DisruptionBudget"  # the cause that tells them apart
_UNDECIDED = "still being processed"  # with that cause, while the budget's status is behind its spec
_THROTTLED_S = 15.0  # seconds for which an eviction is repeated; the API server asks for pauses of up to 10


@dataclass(slots=True)
class PodsEvicted(NothingToRevert):
    """Evicts several pods back to back, before any can be replaced.

    A PodDisruptionBudget's refusal is no failure: `refused` records it, by pod. Any other 429 is repeated, and
    `delayed` has the pods for which that was needed.
    """

    namespace: str
    pods: Sequence[str]
    kind: str = field(default="pods-evicted", init=False)
    why: str = field(default="the controllers of the pods make others", init=False)
    refused: dict[str, str] = field(default_factory=dict, init=False)
    delayed: set[str] = field(default_factory=set, init=False)
    _uids: dict[str, str] = field(default_factory=dict, init=False)

    @property
    def target(self) -> str:
        return f"{self.namespace}/{', '.join(self.pods)}"

    def rights(self) -> Sequence[Permission]:
        return [Permission("create", "pods", self.namespace, "eviction")]

    def precheck(self, cluster: Cluster) -> str:
        for name in self.pods:
            pod = cluster.get("pods", name, self.namespace)
            demand_ready(name, pod)
            self._uids[name] = pod["metadata"]["uid"]
        return ", ".join(f"{name} uid {uid}" for name, uid in self._uids.items())

    def rehearse(self, dry: Cluster) -> None:
        for name in self.pods:
            with only_denials():
                dry.evict(name, self.namespace)

    def inject(self, cluster: Cluster) -> None:
        """Evicts them in order. Raises FaultFailed if the API server keeps throttling."""
        for name in self.pods:
            if self._evict(cluster, name):
                self._repeat(cluster, name)

    def _evict(self, cluster: Cluster, name: str) -> str:
        """The message of a 429 to retry; empty if the eviction was granted or refused by a PodDisruptionBudget."""
        try:
            cluster.evict(name, self.namespace)
        except ApiError as error:
            if error.status != _TOO_MANY_REQUESTS:
                raise
            if _BUDGET not in error.causes or _UNDECIDED in error.causes[_BUDGET]:
                return error.causes.get(_BUDGET) or str(error)
            self.refused[name] = error.message
        return ""

    def _repeat(self, cluster: Cluster, name: str) -> None:
        self.delayed.add(name)
        reason = (
            f"The eviction of {name} is answered with 429, but not refused by a disruption budget. "
            "Run it again when the API server is less busy, or give this account a FlowSchema of higher priority"
        )
        seen(lambda _: self._evict(cluster, name), equal_to(""), _THROTTLED_S, reason)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """No pod that was granted exists any more, and those that were refused are still there."""

        def look(_: Deadline) -> list[str]:
            granted = {name: uid for name, uid in self._uids.items() if name not in self.refused}
            return [name for name, uid in granted.items() if uid_of(cluster, "pods", name, self.namespace) == uid]

        seen(look, equal_to([]), within, f"The granted ones of {self.target} must be gone")
        granted = [name for name in self.pods if name not in self.refused]
        return f"granted: {', '.join(granted) or 'none'}; refused: {', '.join(self.refused) or 'none'}"
