"""Kills one child process of a background worker.

Uses holdfast's internal modules to build a new kind of fault on holdfast's scripts for processes.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast import Cluster, Deadline
from holdfast.faults import scripts
from holdfast.faults.processes import ContainerRef, ContainerState, ExecFault, container_state, output_of
from holdfast.faults.proof import wait_for_evidence
from holdfast.faults.spec import EXEC_IN_PODS
from holdfast.plugin.faults import FaultFailed, FaultSpec, NothingToRevert, effects


@dataclass(slots=True)
class ChildKilled(ExecFault, NothingToRevert):
    """Sends SIGKILL to one child of the main process; the main process and the container keep running."""

    spec = FaultSpec(
        kind="child-killed",
        mechanism="exec (SIGKILL, one child process)",
        effects=effects.CRASHES_CONTAINER,
        permissions=(EXEC_IN_PODS,),
    )

    place: ContainerRef
    pid: int
    why: str = field(default="the main process starts a new child process", init=False)
    _before: ContainerState | None = field(default=None, init=False)

    @property
    def target(self) -> str:
        return f"child process {self.pid} in {self.place}"

    def precheck(self, cluster: Cluster) -> str:
        """Check that the container is ready, record its state for a later comparison, and describe it."""
        self._before = container_state(cluster, self.place, must_be_ready=True)
        return f"container {self._before.container_id}"

    def inject(self, cluster: Cluster) -> None:
        """Kill the process. The script fails if it is not a child of the container's main process."""
        output_of(cluster, self.place, scripts.kill_child(self.pid))

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the child process is gone, and describe that.

        Raise FaultFailed if the container has ended too.
        """

        def read_process_state(_: Deadline) -> str:
            return output_of(cluster, self.place, scripts.states([self.pid])).split()[-1]

        wait_for_evidence(
            read_process_state, equal_to("gone"), within, f"Process {self.pid} in {self.place} must be gone"
        )
        if container_state(cluster, self.place) != self._before:
            raise FaultFailed(f"killing one child process also ended the container {self.place}")
        return f"child process {self.pid} in {self.place} is gone, and the container is still running"
