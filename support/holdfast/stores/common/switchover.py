"""The fault that asks a store, through its own API, for a planned change of the primary."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast.base.waiting import Deadline
from holdfast.faults.base import NothingToRevert
from holdfast.faults.means import SWITCHOVER_SPEC
from holdfast.faults.proof import wait_for_evidence
from holdfast.faults.spec import BaseFault
from holdfast.kube import Cluster
from holdfast.scenario.platform.workloads import Pod
from holdfast.stores.common.store import Store


@dataclass(slots=True)
class Switchover(BaseFault, NothingToRevert):
    """A planned change of the primary, which the function `ask` requests.

    With `awaited`, the fault is proved once the candidate leads. Otherwise the scenario's steps judge the outcome.
    """

    spec = SWITCHOVER_SPEC

    store: Store
    primary: Pod
    candidate: Pod
    ask: Callable[[], None]
    awaited: bool
    why: str = field(default="a switchover is not reverted, because any member may be the primary", init=False)

    @property
    def namespace(self) -> str:
        return self.store.system.namespace

    @property
    def aimed_at(self) -> Sequence[str]:
        return [self.primary.name]

    @property
    def target(self) -> str:
        """The old and the new primary, as a phrase for the report."""
        return f"leader {self.primary.name} to {self.candidate.name}"

    def precheck(self, cluster: Cluster) -> str:
        """Return a sentence that names the current primary. Raise Unknown if there is none."""
        del cluster
        return f"{self.store.leading_pod().name} is the primary"

    def inject(self, cluster: Cluster) -> None:
        """Send the switchover request to the store."""
        del cluster
        self.ask()

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Return the evidence of the switchover. With `awaited`, first wait until the candidate is the primary."""
        del cluster

        def primary_name(deadline: Deadline) -> str:
            primary = self.store.leadership(deadline).leader
            return primary.name if primary else ""

        if self.awaited:
            wait_for_evidence(
                primary_name, equal_to(self.candidate.name), within, "The candidate did not become the primary"
            )
        return f"{self.primary.name} accepted the request to switch over to {self.candidate.name}"
