"""A planned switchover through the status of the Cluster object."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from hamcrest import equal_to

from holdfast.plugin.faults import (
    BaseFault,
    Cluster,
    FaultFailed,
    NothingToRevert,
    Permission,
    means,
    wait_for_evidence,
)


@dataclass(slots=True)
class CnpgSwitchover(BaseFault, NothingToRevert):
    """A fault that requests a switchover from CloudNativePG in the same way as `kubectl cnpg promote`.

    Without `awaited`, it only sends the request, and a later step checks whether the primary changed.
    """

    spec = replace(
        means.SWITCHOVER_SPEC,
        permissions=(Permission("get", "clusters"), Permission("patch", "clusters", subresource="status")),
    )

    namespace: str
    database: str  # the name of the Cluster object
    primary: str
    candidate: str
    awaited: bool
    why: str = field(default="a switchover is not reverted, because any member may be the primary", init=False)

    @property
    def aimed_at(self) -> Sequence[str]:
        return [self.primary]

    @property
    def target(self) -> str:
        return f"leader {self.primary} to {self.candidate}"

    def precheck(self, cluster: Cluster) -> str:
        """Raise FaultFailed unless the expected member is the primary and there is a candidate. Describe the state."""
        primary = self._read_current_primary(cluster)
        if primary != self.primary:
            raise FaultFailed(f"expected {self.primary} to be the primary, but {primary or 'no member'} is")
        if not self.candidate:
            raise FaultFailed(f"no replica is ready to take over from {self.primary}")
        return f"{primary} is the primary"

    def inject(self, cluster: Cluster) -> None:
        now = cluster.now().isoformat(timespec="microseconds")  # the operator requires this precision
        status = {"targetPrimary": self.candidate, "targetPrimaryTimestamp": now}
        cluster.patch("clusters", self.database, {"status": status}, self.namespace, subresource="status")

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the candidate is the primary if `awaited` is set, and return a description of what happened."""
        if not self.awaited:
            return f"the operator was asked to replace {self.primary} by {self.candidate}"

        reason = "Another database member must become the primary"
        primary = wait_for_evidence(
            lambda _: self._read_current_primary(cluster), equal_to(self.candidate), within, reason
        )
        return f"{primary} has replaced {self.primary} as the primary"

    def _read_current_primary(self, cluster: Cluster) -> str:
        body = cluster.get("clusters", self.database, self.namespace)
        return str(body.get("status", {}).get("currentPrimary", ""))
