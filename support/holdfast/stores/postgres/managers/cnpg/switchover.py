"""A planned switchover through the status of the Cluster object."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast.faults.base import NothingToRevert
from holdfast.faults.proof import FaultFailed, seen
from holdfast.kube.client import Cluster
from holdfast.kube.rbac import Permission


@dataclass(slots=True)
class CnpgSwitchover(NothingToRevert):
    """A planned handover of the primary role that CloudNativePG is asked for, as its own command does it.

    Where it is not `awaited`, whether it comes about is for the promise to say.
    """

    namespace: str
    database: str  # its object of the kind Cluster
    leader: str
    candidate: str
    awaited: bool
    kind: str = field(default="database-switchover", init=False)
    why: str = field(default="every member may lead", init=False)

    @property
    def target(self) -> str:
        return f"leader {self.leader} to {self.candidate}"

    def rights(self) -> Sequence[Permission]:
        return [
            Permission("get", "clusters", self.namespace),
            Permission("patch", "clusters", self.namespace, "status"),
        ]

    def precheck(self, cluster: Cluster) -> str:
        """The primary is the expected one, and there is a candidate."""
        found = self._leader(cluster)
        if found != self.leader or not self.candidate:
            wish = f"{self.leader} cannot hand over to {self.candidate or 'nobody'}"
            raise FaultFailed(f"{found or 'nobody'} leads, and {wish}")
        return f"{found} leads"

    def inject(self, cluster: Cluster) -> None:
        now = cluster.now().isoformat(timespec="microseconds")  # the operator wants them
        wish = {"targetPrimary": self.candidate, "targetPrimaryTimestamp": now}
        cluster.patch("clusters", self.database, {"status": wish}, self.namespace, subresource="status")

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """The candidate is primary, if that is awaited."""
        if not self.awaited:
            return f"the operator was asked to replace {self.leader} by {self.candidate}"

        reason = "Another database member must lead"
        found = seen(lambda _: self._leader(cluster), equal_to(self.candidate), within, reason)
        return f"{found} leads instead of {self.leader}"

    def _leader(self, cluster: Cluster) -> str:
        body = cluster.get("clusters", self.database, self.namespace)
        return str(body.get("status", {}).get("currentPrimary", ""))
