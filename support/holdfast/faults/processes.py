"""Runs commands in a container, and freezes its processes with SIGSTOP."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

lazy from hamcrest import equal_to, not_

from holdfast.base.errors import unsafe_target
from holdfast.base.explanation import Explanation
from holdfast.base.waiting import Deadline
from holdfast.faults import effects, scripts
from holdfast.faults.scripts import Processes
from holdfast.faults.spec import EXEC_IN_PODS, BaseFault, FaultSpec
from holdfast.kube import Json
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, NotFound
from holdfast.kube.execution import ExecResult
from holdfast.kube.workloads import is_ready
lazy from holdfast.faults.intents import InContainer, Remedy
lazy from holdfast.faults.proof import FaultFailed, wait_for_evidence

_COMMAND_TIMEOUT_S = 10.0  # the commands take milliseconds
_MAX_ERROR_CHARS = 2000
_EXEC_FAILED_STATUS = 500  # the container runtime could not start the command
_NODE_AGENT_REMEDY = "with `allow.node_agent` in the profile, holdfast can freeze the whole container from its node"
_STOPPED = "T"  # the state that /proc shows for a stopped process
# Exited meanwhile: the child of a stopped process stays a zombie.
_EXITED_STATES = {"gone", "Z"}


@dataclass(frozen=True, slots=True)
class ContainerRef:
    """One container of one pod."""

    namespace: str
    pod: str
    container: str
    port: int = field(default=0, compare=False)  # the port of its server, or 0 if unknown

    def __str__(self) -> str:
        return f"{self.namespace}/{self.pod}"


class ExecFault(BaseFault):
    """The base class of faults that exec into one container."""

    __slots__ = ()
    place: ContainerRef

    @property
    def namespace(self) -> str:
        return self.place.namespace


@dataclass(frozen=True, slots=True)
class ContainerState:
    """Identifies a pod and the current run of its container."""

    uid: str
    container_id: str  # empty while the container is not running
    restarts: int


@dataclass(slots=True)
class ProcessesFrozen(BaseFault):
    """Sends SIGSTOP to processes in one or more pods. A timer set in each pod first resumes them after `seconds`."""

    spec = FaultSpec(
        kind="processes-frozen",
        mechanism="exec (SIGSTOP)",
        effects=effects.FREEZES_CONTAINER,
        permissions=(EXEC_IN_PODS,),
    )

    places: Sequence[ContainerRef]
    processes: Sequence[Processes]
    seconds: float
    timing: Callable[[], None] = field(default=lambda: None, kw_only=True, compare=False)  # waits for the right moment
    _uids: dict[ContainerRef, str] = field(default_factory=dict, init=False)
    _pids: dict[ContainerRef, list[int]] = field(default_factory=dict, init=False)

    @property
    def target(self) -> str:
        return f"{' and '.join(map(str, self.processes))} in {', '.join(str(place) for place in self.places)}"

    @property
    def namespace(self) -> str:
        return self.places[0].namespace

    def precheck(self, cluster: Cluster) -> str:
        """Raise Refusal unless all pods are Ready. Save their uids, and return a description of their state."""
        self._uids = {place: container_state(cluster, place, must_be_ready=True).uid for place in self.places}
        return "running"

    def remedies(self) -> Sequence[Remedy]:
        """Return the revert steps that send SIGCONT in each container."""
        return [
            InContainer(place.namespace, place.pod, self._uids[place], place.container, scripts.resume())
            for place in self.places
        ]

    def arm(self, cluster: Cluster, image: str) -> None:
        """Call `timing`, which waits for the right moment to freeze the processes."""
        del cluster, image
        self.timing()

    def inject(self, cluster: Cluster) -> None:
        for place in self.places:
            try:
                output = output_of(cluster, place, scripts.freeze(self.processes, self.seconds, place.port))
            except FaultFailed as error:
                # A shipped scenario is skipped beforehand by @needs.freezing, but a team's may lack that tag.
                reason = why_cannot_freeze(cluster, place, self.processes)
                if not reason:
                    raise
                headline = f"holdfast could not make {place} hang: {reason}."
                raise FaultFailed(Explanation(headline, remedies=[_NODE_AGENT_REMEDY])) from error
            self._pids[place] = [int(pid) for pid in output.split()]

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until each pod has a stopped process, and all targeted processes that still exist are stopped."""
        for place, pids in self._pids.items():
            expectation = f"The processes in {place} must be frozen"
            wait_for_evidence(self._state_reader(cluster, place, pids), equal_to({_STOPPED}), within, expectation)
        return ", ".join(f"{place}: {len(pids)} processes in state T (stopped)" for place, pids in self._pids.items())

    def revert(self, cluster: Cluster) -> None:
        """Send SIGCONT to the stopped processes, in the pods that still exist."""
        for place in self.places:
            with contextlib.suppress(NotFound):
                output_of(cluster, place, scripts.resume())

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Wait until the processes have resumed or exited, and return a message that confirms it."""
        for place, pids in self._pids.items():
            read_states = self._state_reader(cluster, place, pids)
            wait_for_evidence(read_states, not_(equal_to({_STOPPED})), within, f"The processes in {place} must resume")
        return "no process is stopped"

    def _state_reader(
        self, cluster: Cluster, place: ContainerRef, pids: Sequence[int]
    ) -> Callable[[Deadline], set[str]]:
        """Return a function that reads the states of these processes from /proc.

        It returns {"T"} if all that are alive are stopped, and otherwise the other states that occur.
        """

        def read_states(_: Deadline) -> set[str]:
            lines = output_of(cluster, place, scripts.states(pids)).splitlines()
            states = {line.split()[1] for line in lines}
            return {_STOPPED} if states - _EXITED_STATES == {_STOPPED} else states - {_STOPPED}

        return read_states


def why_cannot_signal(
    cluster: Cluster, place: ContainerRef, processes: Sequence[Processes], *, remedy_for_process_1: str = ""
) -> str:
    """Return why a shell in the container cannot signal these processes, or an empty string if it can."""
    try:
        result = execute(cluster, place, scripts.find(processes, place.port))
    except ApiError as error:
        if error.status != _EXEC_FAILED_STATUS:
            raise
        if '"sh"' in str(error) or "`sh`" in str(error):  # as runc and crun quote it
            return f"the image of {place} has no shell"
        return f"cannot run commands in {place}: {_shorten_error(error)}"
    if result.code == scripts.PROCESS_1:
        reason = f"the server in {place} runs as PID 1, which cannot be stopped or killed from inside its container"
        return f"{reason} ({remedy_for_process_1})" if remedy_for_process_1 else reason
    if result.code in (scripts.NO_PROCESS, scripts.FORBIDDEN):
        return f"the processes in {place} cannot be signalled ({result.stderr.strip()})"
    if not result.code:
        return ""
    if missing := dict.fromkeys(re.findall(r"(\w+): (?:command )?not found", result.stderr)):
        programs = " and ".join(f"`{program}`" for program in missing)
        return f"the image of {place} lacks {programs}"
    detail = " ".join(result.stderr.split())[:_MAX_ERROR_CHARS] or f"exit code {result.code}"
    return f"the script that finds processes with sh, awk, grep and sort failed in {place} ({detail})"


def why_cannot_freeze(cluster: Cluster, place: ContainerRef, processes: Sequence[Processes]) -> str:
    """Return why these processes of a container cannot be frozen, with a remedy if any, or "" if they can."""
    remedy = "start it with an init process, or set shareProcessNamespace in its pod"
    try:
        return why_cannot_signal(cluster, place, processes, remedy_for_process_1=remedy)
    except ApiError as error:
        return f"cannot run commands in {place}: {_shorten_error(error)}"


def _shorten_error(error: ApiError) -> str:
    """Return the error's text, truncated and without the exec URL's query, which holds the whole script."""
    return re.sub(r"\?command=[^\s\"]*", "", str(error))[:_MAX_ERROR_CHARS]


def require_pod_ready(name: str, pod: Json) -> None:
    """Raise Refusal unless the pod is Ready."""
    if not is_ready(pod):
        raise unsafe_target(f"The pod {name} is not ready, even before the fault.", "Wait until the system is healthy.")


def container_state(cluster: Cluster, place: ContainerRef, *, must_be_ready: bool = False) -> ContainerState:
    """Fetch the pod's uid, and the id and restart count of its container.

    Raise NotFound if the pod is missing, and Refusal if `must_be_ready` is set and it is not Ready.
    """
    pod = cluster.get("pods", place.pod, place.namespace)
    if must_be_ready:
        require_pod_ready(place.pod, pod)
    statuses = pod.get("status", {}).get("containerStatuses", [])
    status: Json = next((entry for entry in statuses if entry["name"] == place.container), {})
    running = "running" in status.get("state", {})
    container_id = str(status.get("containerID", "")) if running else ""
    return ContainerState(pod["metadata"]["uid"], container_id, int(status.get("restartCount", 0)))


def output_of(cluster: Cluster, place: ContainerRef, command: Sequence[str]) -> str:
    """Run a short command in the container and return its stdout. Raise FaultFailed if it fails."""
    result = execute(cluster, place, command)
    if result.code:
        raise FaultFailed(f"a command in {place} exited with code {result.code}: {result.stderr.strip()}")
    return result.stdout


def execute(cluster: Cluster, place: ContainerRef, command: Sequence[str]) -> ExecResult:
    """Run a short command in the container, and return its exit code and output."""
    return cluster.exec(place.namespace, place.pod, command, container=place.container, within=_COMMAND_TIMEOUT_S)
