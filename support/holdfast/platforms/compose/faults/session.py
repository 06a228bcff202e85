"""Sets up a run's faults in a Compose project: its lease, its janitor, and the runner with its guards and records."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.base.errors import unsafe_target
from holdfast.faults.base import FaultRunner
from holdfast.faults.intents import ByDocker, Intent, intent_name
from holdfast.faults.stop import StopMonitor
from holdfast.findings.finding import Finding
from holdfast.platforms.compose.docker import DockerError
from holdfast.platforms.compose.faults import healing, records, reverting
from holdfast.platforms.compose.faults.attached import Owner, running_for
from holdfast.platforms.compose.faults.guards import ProjectGuards
from holdfast.platforms.compose.faults.janitor import Janitor
from holdfast.platforms.compose.faults.lease import LEASE_ROLE, ProjectLease
from holdfast.platforms.compose.project import Project
from holdfast.profiles import Profile


class ProjectRecords:
    """The `FaultRecords` of one lease.

    Before a scenario's first fault it also records which of the profile's containers run. Any of them may exit because
    of a fault in another, and stay down for want of a restart policy.
    """

    def __init__(self, owner: Owner, lease: str, guards: ProjectGuards) -> None:
        self._owner, self._lease, self._guards = owner, lease, guards
        self._baseline_name = intent_name(owner.run, 0)  # the lowest number is reverted last
        self._running: Sequence[str] = ()

    def write(self, intent: Intent) -> None:
        if not self._running:
            running = [container.id for container in self._guards.containers() if container.status == "running"]
            steps = [ByDocker(reverting.START, container_id) for container_id in running]
            project = self._owner.project.name
            baseline = Intent(self._baseline_name, intent.run, records.BASELINE, project, "running", 0, steps)
            records.write(self._owner, self._lease, baseline)
            self._running = running
        records.write(self._owner, self._lease, intent)

    def remove(self, name: str) -> None:
        records.remove(self._owner.project, self._lease, name)

    def start_exited(self) -> list[Finding]:
        """Start the recorded containers that have exited, and return a finding for each."""
        findings: dict[str, Finding] = {}
        for container_id in self._running:
            container = reverting.find_container(self._owner.project, container_id)
            if container and container.status == "exited":
                finding = healing.explain_exit(container)
                findings[finding.text] = finding
                reverting.apply(self._owner.project, ByDocker(reverting.START, container_id))
        if self._running:
            self.remove(self._baseline_name)
            self._running = ()
        return list(findings.values())


class ProjectFaultRunner(FaultRunner):
    """The runner for a Compose project, where an instance may stay down for good."""

    _records: ProjectRecords

    def start_exited(self) -> Sequence[Finding]:
        if any(injection.fault.seconds for injection in self.open):  # its revert has failed, which is reported already
            return ()
        return self._records.start_exited()


@dataclass(frozen=True, slots=True)
class ProjectFaultSession:
    """A run's `FaultSession` in a Compose project."""

    runner: FaultRunner
    lease: ProjectLease
    janitor: Janitor

    def check_lease(self) -> None:
        self.lease.require_held()

    def release(self) -> None:
        """Release the lease. The janitor then reverts whatever is still recorded, and exits."""
        self.lease.release()
        self.janitor.await_exit()


def open_session(project: Project, profile: Profile, run: str, image: str, stop: StopMonitor) -> ProjectFaultSession:
    """Prepare to inject faults. Raise Refusal, with nothing changed, without a label or if another run is active.

    `image` must be local, and have Python.
    """
    guards = ProjectGuards(project, profile, run)
    guards.check_any_label()
    owner = Owner(project, run, image)
    lease = ProjectLease(owner)
    try:
        _revert_faults_of_dead_runs(project)
        janitor = Janitor(project, lease.name)
    except BaseException:
        lease.release()
        raise

    def require_revertible() -> None:
        lease.require_held()
        if not janitor.is_alive:
            raise unsafe_target(
                "The janitor, which reverts the faults of a dead run, has ended.", "Start the run again."
            )

    own_records = ProjectRecords(owner, lease.name, guards)
    runner = ProjectFaultRunner(owner, guards, run, require_revertible, image, stop=stop, records=own_records)
    return ProjectFaultSession(runner, lease, janitor)


def _revert_faults_of_dead_runs(project: Project) -> None:
    """Do the work of any janitor that was killed with its run. The guards report a record that stays."""
    recorded = records.read_all(project)
    leases = running_for(project, LEASE_ROLE)
    for record in recorded:
        if record.lease not in leases:
            with contextlib.suppress(DockerError):
                records.revert(project, record)
