"""Generated load as a fault, so that it is guarded and recorded like one."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast.base.waiting import Deadline
from holdfast.faults.guards import RUSH
from holdfast.faults.intents import ByItself, Remedy
from holdfast.faults.proof import seen
from holdfast.kube.client import Cluster
from holdfast.kube.rbac import Permission
from holdfast.observer.install import NAMESPACE
from holdfast.observer.load import LoadRun


@dataclass(slots=True)
class Rush:
    """Load on the system behind `namespace`, from inside the cluster."""

    namespace: str
    load: LoadRun
    kind: str = field(default=RUSH, init=False)

    @property
    def target(self) -> str:
        return f"{self.namespace} ({self.load.plan.requests} requests in {self.load.plan.seconds} s)"

    @property
    def seconds(self) -> float:
        return float(self.load.plan.seconds)

    def rights(self) -> Sequence[Permission]:
        return [Permission("create", "jobs", NAMESPACE), Permission("create", "secrets", NAMESPACE)]

    def precheck(self, cluster: Cluster) -> str:
        """The guards have already checked the system's health."""
        del cluster
        return "no rush"

    def remedies(self) -> Sequence[Remedy]:
        return [ByItself(f"the Job {self.load.name} ends by its own deadline and removes itself")]

    def inject(self, cluster: Cluster) -> None:
        del cluster
        self.load.start()

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """The first requests have been made."""
        del cluster

        seen(lambda _: self.load.held_up(), equal_to(""), within, "The load must begin")
        return f"{self.load.name} makes requests"

    def revert(self, cluster: Cluster) -> None:
        del cluster
        self.load.remove()

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        def look(_: Deadline) -> int:
            return len(cluster.list("pods", NAMESPACE, f"job-name={self.load.name}"))

        seen(look, equal_to(0), within, "The load must be gone")
        return f"{self.load.name} is gone"
