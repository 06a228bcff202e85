"""The faults that end a container's processes: a crash, a restart, and a stop for some time."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime

from hamcrest import equal_to

from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.faults import effects, means
from holdfast.faults.intents import ByItself, Remedy
from holdfast.faults.proof import FaultFailed, wait_for_evidence
from holdfast.faults.spec import FaultSpec
from holdfast.findings.finding import Finding
from holdfast.platforms.compose.faults import reverting
from holdfast.platforms.compose.faults.attached import Owner
from holdfast.platforms.compose.faults.base import ContainerFault, HelperFault, has_ended_since, in_parallel
from holdfast.platforms.compose.faults.helper import Helper, apparmor_options
from holdfast.platforms.compose.project import Container, Project

_PROOF_S = 30.0  # for which a helper still answers after a crash
_COMMAND_S = 60.0  # beyond the grace period
_USUAL_RESTART_S = 2.0  # from a crash until a Docker that is not busy has started the container again


@dataclass
class ContainersCrashed(HelperFault):
    """Sends SIGKILL to all processes of the containers. Only their restart policy brings them back."""

    spec = FaultSpec(
        kind="containers-crashed",
        mechanism="helper container (SIGKILL)",
        effects=effects.CRASHES_CONTAINER,
        permissions=(),
        stands_for=(*means.CRASH.kinds, *means.KILL.kinds),
    )
    ends_processes = True

    risks: Sequence[Finding] = ()  # why they will not come back
    _project: Project | None = field(default=None, init=False, compare=False)
    _killed_at: float = field(default=0.0, init=False, compare=False)  # on this machine's monotonic clock

    @property
    def overrun_s(self) -> float:
        """How much longer than usual Docker took to start the last container again.

        It is 0 unless each was restarted exactly once, because a crash loop is the service's own doing.
        """
        if self._project is None:
            return 0.0
        starts = []
        for before in self.containers:
            now = reverting.find_container(self._project, before.id)
            if now is None or now.status != "running" or now.restarts != before.restarts + 1:
                return 0.0
            starts.append(now.started_at)
        since_kill_s = SYSTEM_CLOCK.now() - self._killed_at
        daemon_time = datetime.fromisoformat(self._project.docker.get("info")["SystemTime"])
        since_start_s = (daemon_time - max(starts)).total_seconds()
        return max(0.0, since_kill_s - since_start_s - _USUAL_RESTART_S)

    def inject(self, owner: Owner) -> None:
        super().inject(owner)
        self._project, self._killed_at = owner.project, SYSTEM_CLOCK.now()

    def helper_for(self, project: Project, container: Container) -> Helper:
        plan = {
            "effect": "crash",
            "target": container.name,
            "seconds": _PROOF_S,
            "container": container.id,
            "main_pid": container.details["State"]["Pid"],
        }
        options = ["--network=none", "--pid=host", "--userns=host", "--cgroupns=host", "--cap-add=KILL"]
        return Helper(project, plan, [*options, *apparmor_options(container)])

    def remedies(self) -> Sequence[Remedy]:
        return [ByItself("its restart policy starts it again")]

    def verify_injected(self, owner: Owner, within: float) -> str:
        """Check that the signal was sent, and wait until Docker has seen every container exit."""
        for name, helper in self._helpers.items():
            if not helper.request("proof")["proofs"][name]:
                raise FaultFailed(f"{name} had ended before holdfast's SIGKILL, so the crash proves nothing")
        _await_end(owner.project, self.containers, within)
        policies = ", ".join(f"{container.name} (restart: {container.restart_policy})" for container in self.containers)
        return f"SIGKILL to all processes; Docker has seen the exit of {policies}"

    def revert(self, owner: Owner) -> None:
        """Do nothing: to start a container now would hide that it does not heal by itself."""


@dataclass
class ContainersRestarted(ContainerFault):
    """Stops the containers with their stop signal and grace period, and starts them again at once."""

    spec = FaultSpec(
        kind="containers-restarted",
        mechanism="docker restart",
        effects=effects.STOPS_CONTAINER,
        permissions=(),
        stands_for=means.DELETE.kinds,
    )
    ends_processes = True

    def remedies(self) -> Sequence[Remedy]:
        return [ByItself("the daemon completes a restart even if its client dies")]  # since Docker 24.0.7

    def inject(self, owner: Owner) -> None:
        _run_for_each(owner.project, "restart", self.containers)

    def verify_injected(self, owner: Owner, within: float) -> str:
        _await_end(owner.project, self.containers, within)
        return f"Docker has stopped {self.target}, and started it again"

    def revert(self, owner: Owner) -> None:
        """Do nothing, because the restart has started the containers."""


@dataclass
class ContainersStopped(ContainerFault):
    """Stops the containers with their stop signal and grace period, and starts them `seconds` after they exited."""

    spec = FaultSpec(
        kind="containers-stopped",
        mechanism="docker stop",
        effects=effects.STOPS_CONTAINER,
        permissions=(),
        stands_for=(*means.SCALE_DOWN.kinds, *means.HOLD_DOWN.kinds),
    )
    ends_processes = True

    overrun_s: float = field(default=0.0, init=False)  # how much later than planned the last container was started
    _needs_start: bool = field(default=False, init=False)
    _stopped: Sequence[Container] = field(default=(), init=False)  # as they were after the stop

    def remedies(self) -> Sequence[Remedy]:
        return [reverting.start_after_stop(container) for container in self.containers]

    def inject(self, owner: Owner) -> None:
        with self._lock:
            self._needs_start = True
            _run_for_each(owner.project, "stop", self.containers)
            self._revert_after(owner, self.seconds)
            self._stopped = [owner.project.container(container.id) for container in self.containers]

    def verify_injected(self, owner: Owner, within: float) -> str:
        del owner, within
        if running := [container.name for container in self._stopped if container.status != "exited"]:
            raise FaultFailed(f"{', '.join(running)} still runs after `docker stop`")
        return ", ".join(
            f"{container.name} has exited with code {container.details['State']['ExitCode']}"
            for container in self._stopped
        )

    def revert(self, owner: Owner) -> None:
        """Start the containers again."""
        self._cancel_timer()
        with self._lock:
            if not self._needs_start:
                return
            started = [stopped.name for stopped in self._stopped if _has_started_since(owner.project, stopped)]
            steps = [reverting.start_after_stop(container) for container in self.containers]
            in_parallel(lambda step: reverting.apply(owner.project, step), steps)
            self._needs_start = False
            self._problems += [f"someone else has started or replaced {name}" for name in started]
            self.overrun_s = max(0.0, _seconds_stopped(owner.project, self._stopped) - self.seconds)


def _seconds_stopped(project: Project, stopped: Sequence[Container]) -> float:
    """Return the time from the last container's exit to the last one's start, or 0 if there is no such container."""
    now = [reverting.find_container(project, container.id) for container in stopped]
    starts = [container.started_at for container in now if container]
    return (max(starts) - max(container.finished_at for container in stopped)).total_seconds() if starts else 0.0


def _has_started_since(project: Project, stopped: Container) -> bool:
    now = reverting.find_container(project, stopped.id)
    return now is None or now.started_at != stopped.started_at


def _run_for_each(project: Project, command: str, containers: Sequence[Container]) -> None:
    """Run `docker stop` or `docker restart` for all containers at the same moment."""

    def run(container: Container) -> None:
        project.docker.run(command, container.id, within=reverting.grace_period_s(container) + _COMMAND_S)

    in_parallel(run, containers)


def _await_end(project: Project, containers: Sequence[Container], within: float) -> None:
    def still_running(_: Deadline) -> list[str]:
        return [container.name for container in containers if not has_ended_since(project, container)]

    wait_for_evidence(still_running, equal_to([]), within, "Docker must see the containers exit")
