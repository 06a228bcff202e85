"""Runs commands in a container, and freezes its processes with SIGSTOP."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from hamcrest import equal_to, not_

from holdfast.base.errors import unsafe_target
from holdfast.base.waiting import Deadline
from holdfast.faults import scripts
from holdfast.faults.intents import InContainer, Remedy
from holdfast.faults.proof import FaultFailed, seen
from holdfast.faults.scripts import Processes
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, NotFound
from holdfast.kube.execution import ExecResult
from holdfast.kube.rbac import Permission
from holdfast.kube.workloads import is_ready

_COMMAND_S = 10.0  # seconds for one command in a container; they do their work in milliseconds
_TOLD = 2000  # characters of an error in the reason for a skip
_NOT_RUN = 500  # the status with which the runtime says that it could not start a command
_STOPPED = "T"  # the state that /proc shows for a stopped process
# Exited meanwhile: the child of a stopped process stays a zombie.
_ENDED = {"gone", "Z"}


@dataclass(frozen=True, slots=True)
class Place:
    """One container of one pod."""

    namespace: str
    pod: str
    container: str
    port: int = field(default=0, compare=False)  # on which its server listens; 0: unknown

    def __str__(self) -> str:
        return f"{self.namespace}/{self.pod}"


class ExecFault:
    """Mixin for faults that exec into one container."""

    __slots__ = ()
    place: Place

    @property
    def namespace(self) -> str:
        return self.place.namespace

    def rights(self) -> Sequence[Permission]:
        return [Permission("create", "pods", self.namespace, "exec")]


@dataclass(frozen=True, slots=True)
class ContainerState:
    """Identifies a pod and the current run of its container."""

    uid: str
    started: str  # id of the running container, empty while there is none
    restarts: int


@dataclass(slots=True)
class ProcessesFrozen:
    """Sends SIGSTOP to processes in one or more pods. A timer set in each pod first resumes them after `seconds`."""

    places: Sequence[Place]
    which: Sequence[Processes]
    seconds: float
    timing: Callable[[], None] = field(default=lambda: None, kw_only=True, compare=False)  # waits for the right moment
    kind: str = field(default="processes-frozen", init=False)
    _uids: dict[Place, str] = field(default_factory=dict, init=False)
    _pids: dict[Place, list[int]] = field(default_factory=dict, init=False)

    @property
    def target(self) -> str:
        return f"{' and '.join(self.which)} in {', '.join(str(place) for place in self.places)}"

    @property
    def namespace(self) -> str:
        return self.places[0].namespace

    def rights(self) -> Sequence[Permission]:
        return [Permission("create", "pods", self.namespace, "exec")]

    def precheck(self, cluster: Cluster) -> str:
        self._uids = {place: container_state(cluster, place, must_be_ready=True).uid for place in self.places}
        return "running"

    def remedies(self) -> Sequence[Remedy]:
        return [
            InContainer(place.namespace, place.pod, self._uids[place], place.container, scripts.resume())
            for place in self.places
        ]

    def arm(self, cluster: Cluster, image: str) -> None:
        del cluster, image
        self.timing()

    def inject(self, cluster: Cluster) -> None:
        for place in self.places:
            told = output_of(cluster, place, scripts.freeze(self.which, self.seconds, place.port))
            self._pids[place] = [int(word) for word in told.split()]

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Every process that still exists is stopped, and there is at least one in each pod."""
        for place, pids in self._pids.items():
            seen(self._states(cluster, place, pids), equal_to({_STOPPED}), within, f"{place} must stand still")
        return ", ".join(f"{place}: {len(pids)} processes in state T" for place, pids in self._pids.items())

    def revert(self, cluster: Cluster) -> None:
        """Sends SIGCONT, in the pods that still exist."""
        for place in self.places:
            with contextlib.suppress(NotFound):
                output_of(cluster, place, scripts.resume())

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        for place, pids in self._pids.items():
            look = self._states(cluster, place, pids)
            seen(look, not_(equal_to({_STOPPED})), within, f"{place} must go on")
        return "no process is stopped"

    def _states(self, cluster: Cluster, place: Place, pids: Sequence[int]) -> Callable[[Deadline], set[str]]:
        def look(_: Deadline) -> set[str]:
            lines = output_of(cluster, place, scripts.states(pids)).splitlines()
            found = {line.split()[1] for line in lines}
            return {_STOPPED} if found - _ENDED == {_STOPPED} else found - {_STOPPED}

        return look


def out_of_reach(cluster: Cluster, place: Place, which: Sequence[Processes], *, remedy_for_process_1: str = "") -> str:
    """Return why a shell in the container cannot signal these processes, or an empty string if it can."""
    try:
        answer = execute(cluster, place, scripts.find(which, place.port))
    except ApiError as error:
        if error.status != _NOT_RUN:
            raise
        return (
            f"the image of {place} has no shell"
            if '"sh"' in str(error)
            else f"no command runs in {place}: {_briefly(error)}"
        )
    if answer.code == scripts.PROCESS_1:
        reason = f"process 1 of {place} does the work itself, and nothing in its container can stop it"
        return f"{reason} ({remedy_for_process_1})" if remedy_for_process_1 else reason
    if answer.code in (scripts.NO_PROCESS, scripts.FORBIDDEN):
        return f"its processes are out of reach in {place} ({answer.stderr.strip()})"
    if not answer.code:
        return ""
    if missing := dict.fromkeys(re.findall(r"(\w+): (?:command )?not found", answer.stderr)):
        return f"the image of {place} lacks {' and '.join(f'`{one}`' for one in missing)}"
    told = " ".join(answer.stderr.split())[:_TOLD] or f"exit code {answer.code}"
    return f"a script of sh, awk, grep and sort fails in {place} ({told})"


def unstoppable(cluster: Cluster, place: Place, which: Sequence[Processes]) -> str:
    """Why these processes of a container cannot be frozen, with the remedy if there is one; empty when they can."""
    remedy = "an init process before it, or shareProcessNamespace in its pod, allows it"
    try:
        return out_of_reach(cluster, place, which, remedy_for_process_1=remedy)
    except ApiError as error:
        return f"no command can be run in {place}: {_briefly(error)}"


def _briefly(error: ApiError) -> str:
    """Without the query of a URL, which holds the whole script."""
    return re.sub(r"\?command=[^\s\"]*", "", str(error))[:_TOLD]


def demand_ready(name: str, pod: Json) -> None:
    """Raises Refusal unless the pod is Ready."""
    if not is_ready(pod):
        raise unsafe_target(f"The pod {name} is not ready already.", "Wait until the system is whole.")


def container_state(cluster: Cluster, place: Place, *, must_be_ready: bool = False) -> ContainerState:
    """Raises NotFound, or Refusal if `must_be_ready` and the pod is not Ready."""
    pod = cluster.get("pods", place.pod, place.namespace)
    if must_be_ready:
        demand_ready(place.pod, pod)
    statuses = pod.get("status", {}).get("containerStatuses", [])
    status: Json = next((one for one in statuses if one["name"] == place.container), {})
    running = "running" in status.get("state", {})
    started = str(status.get("containerID", "")) if running else ""
    return ContainerState(pod["metadata"]["uid"], started, int(status.get("restartCount", 0)))


def output_of(cluster: Cluster, place: Place, command: Sequence[str]) -> str:
    """The stdout of a short command in the container. Raises FaultFailed if it fails."""
    answer = execute(cluster, place, command)
    if answer.code:
        raise FaultFailed(f"a command in {place} ended with {answer.code}: {answer.stderr.strip()}")
    return answer.stdout


def execute(cluster: Cluster, place: Place, command: Sequence[str]) -> ExecResult:
    return cluster.exec(place.namespace, place.pod, command, container=place.container, within=_COMMAND_S)
