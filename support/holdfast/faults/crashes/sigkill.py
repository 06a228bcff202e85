"""The faults that send SIGKILL.

`PodsKilled` is behind "is killed without warning", and `ProcessesKilled` is behind "crashes". Both send the signal in
`Sigkill.fire`.
"""

from __future__ import annotations

import signal
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

lazy from hamcrest import equal_to

from holdfast.base.errors import unsafe_target
from holdfast.base.waiting import Deadline
from holdfast.faults import effects, scripts
from holdfast.faults.base import NothingToRevert
from holdfast.faults.pods import DELETE_PODS, FORCED_GRACE_PERIOD_S, dry_run_deletion
from holdfast.faults.processes import ContainerRef, ExecFault, container_state, execute, why_cannot_signal
from holdfast.faults.scripts import Processes
from holdfast.faults.spec import EXEC_IN_PODS, BaseFault, FaultSpec
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError
from holdfast.kube.kinds import Json
from holdfast.kube.lookups import find
from holdfast.kube.rbac import Permission
lazy from holdfast.faults.crashes import agent, ephemeral
lazy from holdfast.faults.intents import ByItself, Remedy
lazy from holdfast.faults.proof import FaultFailed, wait_for_evidence

KILLED = 128 + signal.SIGKILL  # the exit code of a process that SIGKILL has ended
_KUBELET_REPORT_S = 30.0  # how long the kubelet may take to report that a container has ended


@dataclass(slots=True)
class PodsKilled(BaseFault, NothingToRevert):
    """Kills every container of these pods at once, including sidecars, and then deletes the pods."""

    spec = FaultSpec(
        kind="pods-killed",
        mechanism="exec or ephemeral container (SIGKILL), API (delete)",
        effects=effects.KILLS_POD,
        permissions=(Permission("list", "pods"), EXEC_IN_PODS, DELETE_PODS),
        dry_run=dry_run_deletion,
    )

    namespace: str
    pods: Sequence[str]
    seconds: float = field(default=0.0, init=False)
    why: str = field(default="the pods' controllers create replacements", init=False)
    _uids: dict[str, str] = field(default_factory=dict, init=False)
    _kills: list[Sigkill] = field(default_factory=list, init=False)

    @property
    def target(self) -> str:
        return f"{self.namespace}/{', '.join(self.pods)}"

    def precheck(self, cluster: Cluster) -> str:
        """Plan one SIGKILL for each running container. Raise Refusal if a pod has none."""
        bodies = {pod["metadata"]["name"]: pod for pod in cluster.list("pods", self.namespace)}
        self._kills = []
        for name in self.pods or [""]:  # an empty list is rejected like a missing pod
            containers = running_containers(bodies.get(name, {}))
            if not containers:
                message = f"The pod {self.namespace}/{name} has no running container to kill."
                raise unsafe_target(message, "Wait until the system is healthy.")
            self._uids[name] = bodies[name]["metadata"]["uid"]
            for container in containers:
                self._kills.append(Sigkill(ContainerRef(self.namespace, name, container), [Processes.CONTAINER]))
        return ", ".join(f"{name} uid {uid}" for name, uid in self._uids.items())

    def rehearse(self, dry: Cluster) -> None:
        for name in self.pods:
            dry.delete("pods", name, self.namespace, grace=FORCED_GRACE_PERIOD_S)

    def arm(self, cluster: Cluster, image: str) -> None:
        """Prepare the kill of each container, adding an ephemeral container with this image where one is needed."""
        _in_parallel(lambda kill: kill.arm(cluster, image), self._kills)

    def traces(self) -> list[str]:
        """Describe each ephemeral container that was added to prepare the kill."""
        traces: list[str] = []
        for kill in self._kills:
            traces.extend(kill.traces())
        return traces

    def inject(self, cluster: Cluster) -> None:
        """Kill and delete the pods in parallel, or else the first would be back before the last is gone."""
        _in_parallel(lambda name: self._kill_and_delete(cluster, name), self.pods)

    def _kill_and_delete(self, cluster: Cluster, pod: str) -> None:
        """Kill a pod's containers, and delete it at once, before the kubelet restarts any of them."""
        kills = [kill for kill in self._kills if kill.place.pod == pod]
        _in_parallel(lambda kill: kill.fire(cluster), kills)
        for kill in kills:
            if not kill.ended:
                kill.await_end(cluster)
        cluster.delete("pods", pod, self.namespace, grace=FORCED_GRACE_PERIOD_S)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the pods are gone, and return a message that says how they were killed."""

        def remaining_uids(_: Deadline) -> set[str]:
            existing = {pod["metadata"]["uid"] for pod in cluster.list("pods", self.namespace)}
            return existing.intersection(self._uids.values())

        wait_for_evidence(remaining_uids, equal_to(set()), within, f"The pods {self.target} must be gone")
        mechanisms = " and ".join(sorted({kill.mechanism for kill in self._kills}))
        return f"SIGKILL by {mechanisms} ended every container of {self.target}; each pod was then deleted"


@dataclass(slots=True)
class ProcessesKilled(ExecFault):
    """Kills processes in one container, or the whole container if no shell can reach them. The pod stays."""

    spec = FaultSpec(
        kind="processes-killed",
        mechanism="exec or ephemeral container (SIGKILL)",
        effects=effects.CRASHES_CONTAINER,
        permissions=(EXEC_IN_PODS,),
    )

    place: ContainerRef
    processes: Sequence[Processes]
    seconds: float = field(default=0.0, init=False)
    _kill: Sigkill = field(init=False)

    def __post_init__(self) -> None:
        self._kill = Sigkill(self.place, self.processes)

    @property
    def target(self) -> str:
        return f"{' and '.join(map(str, self.processes))} in {self.place}"

    def precheck(self, cluster: Cluster) -> str:
        """Raise Refusal unless the pod is Ready. Return the container's id and restart count as text."""
        state = container_state(cluster, self.place, must_be_ready=True)
        return f"container {state.container_id}, {state.restarts} restarts"

    def remedies(self) -> Sequence[Remedy]:
        """Return a placeholder revert step, because the kubelet restarts the container."""
        return [ByItself("the kubelet restarts the container")]

    def arm(self, cluster: Cluster, image: str) -> None:
        """Prepare the kill, adding an ephemeral container with this image if one is needed."""
        self._kill.arm(cluster, image)

    def traces(self) -> list[str]:
        """Describe the ephemeral container that was added to prepare the kill, if any."""
        return self._kill.traces()

    def inject(self, cluster: Cluster) -> None:
        self._kill.fire(cluster)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Prove that the processes are gone. Their container may live on, if a supervisor such as runit runs in it."""
        kill = self._kill
        outcome = "the processes are gone" if kill.container_survived else kill.await_end(cluster, within)
        return f"SIGKILL by {kill.mechanism} to {self.target}: {outcome}"

    def revert(self, cluster: Cluster) -> None:
        """Do nothing, because the kubelet restarts the container."""

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Wait until the container runs again."""

        def is_running(_: Deadline) -> bool:
            return bool(container_state(cluster, self.place).container_id)

        wait_for_evidence(is_running, equal_to(True), within, f"A container must run in {self.place}")
        return f"a container runs in {self.place} again"


@dataclass(slots=True)
class PodsCrashed(BaseFault):
    """Crashes several pods as one fault, or else the first would be back before the last has crashed."""

    spec = ProcessesKilled.spec

    crashes: Sequence[ProcessesKilled]
    seconds: float = field(default=0.0, init=False)

    @property
    def namespace(self) -> str:
        return self.crashes[0].namespace

    @property
    def places(self) -> list[ContainerRef]:
        """The containers that crash, which the guards read."""
        return [crash.place for crash in self.crashes]

    @property
    def target(self) -> str:
        return ", ".join(crash.target for crash in self.crashes)

    def precheck(self, cluster: Cluster) -> str:
        """Raise Refusal unless all pods are Ready. Return the state of their containers as text."""
        return "; ".join(crash.precheck(cluster) for crash in self.crashes)

    def remedies(self) -> Sequence[Remedy]:
        return self.crashes[0].remedies()

    def arm(self, cluster: Cluster, image: str) -> None:
        """Prepare each kill, adding an ephemeral container with this image where one is needed."""
        _in_parallel(lambda crash: crash.arm(cluster, image), self.crashes)

    def traces(self) -> list[str]:
        """Describe each ephemeral container that was added to prepare the kills."""
        traces: list[str] = []
        for crash in self.crashes:
            traces.extend(crash.traces())
        return traces

    def inject(self, cluster: Cluster) -> None:
        _in_parallel(lambda crash: crash.inject(cluster), self.crashes)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Prove that the processes are gone from every pod."""
        return "; ".join(crash.verify_injected(cluster, within) for crash in self.crashes)

    def revert(self, cluster: Cluster) -> None:
        """Do nothing, because the kubelet restarts the containers."""

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Wait until every container runs again."""
        return "; ".join(crash.verify_reverted(cluster, within) for crash in self.crashes)


@dataclass(slots=True)
class Sigkill:
    """SIGKILL for one container: from its own shell if that reaches the processes, or else from an ephemeral container.

    `arm` may take seconds. After it, `fire` needs a single exec.
    """

    place: ContainerRef
    processes: Sequence[Processes]
    # `fire` sets these four.
    mechanism: str = ""
    ended: bool = False  # whether the exec has confirmed that the processes ended
    container_survived: bool = False  # whether their container kept running
    killed_pid_1: bool = False  # whether PID 1 itself was killed, so that the container's exit code must show it
    _pod: Json | None = None
    _agent: ephemeral.CrashAgent | None = None

    def arm(self, cluster: Cluster, image: str) -> None:
        """Prepare the kill. Raise Skipped without a permission, and FaultFailed if nothing can reach the processes."""
        if reason := why_cannot_signal(cluster, self.place, self.processes):
            self._agent = ephemeral.attach(cluster, self.place, image, reason)
        self._pod = cluster.get("pods", self.place.pod, self.place.namespace)

    def traces(self) -> list[str]:
        """Describe the ephemeral container that `arm` has added, if any."""
        if self._agent is None:
            return []
        return [
            f"To prepare the crash, holdfast had added the idle ephemeral container {self._agent.name} to "
            f"{self.place.pod}. It exits by itself, but Kubernetes lists it until the pod is replaced."
        ]

    def fire(self, cluster: Cluster) -> None:
        """Send SIGKILL, and wait until the processes end or the exec breaks off. Raise FaultFailed if they survive."""
        try:
            if self._agent:
                self.mechanism = "an ephemeral container"
                result = self._agent.run(cluster, "kill", ",".join(str(port) for port in self._ports))
            else:
                self.mechanism = "kill(1) in the container"
                result = execute(cluster, self.place, scripts.kill(self.processes, self.place.port))
        except ApiError:
            return  # the stream may have ended with the container, and `await_end` will check its status

        if self._agent:
            self.killed_pid_1 = not self._agent.target_id and "kill(2)" not in result.stdout
            if methods_tried := result.stdout.splitlines():
                self.mechanism += f", {methods_tried[-1]}"
        # When PID 1 ends, the kernel kills everything in its PID namespace, including this exec.
        self.ended = result.code in (0, KILLED)
        self.container_survived = result.code == 0

        if self._agent and result.code in (agent.DORMANT, agent.SURVIVED):
            self._fall_back_to_deletion(cluster, dormant=result.code == agent.DORMANT)
        elif result.code in (scripts.PROCESS_1, scripts.NO_PROCESS, scripts.SURVIVED) or "Error" in result.stderr:
            last_line = result.stderr.strip().rpartition("\n")[2]
            raise FaultFailed(f"SIGKILL did not reach {self.place}: {last_line}")

    def _fall_back_to_deletion(self, cluster: Cluster, *, dormant: bool) -> None:
        """Delete the pod of an idle PID 1 that could not be killed. Raise FaultFailed unless that amounts to a crash.

        The kernel checks the CPU limit only while a process runs. A dormant process has no handler for SIGTERM, so the
        kernel drops that signal. Without a preStop hook, deleting its pod then delivers only SIGKILL, which is a real
        crash. With one, the pod is left alone. Any other process already has the CPU limit and could die at any time,
        so its pod is deleted too, but that does not count as a crash.
        """
        has_pre_stop = "preStop" in self._container_spec.get("lifecycle", {})
        deletion_is_crash = dormant and not has_pre_stop
        if deletion_is_crash or not dormant:
            cluster.delete("pods", self.place.pod, self.place.namespace, grace=FORCED_GRACE_PERIOD_S)
        if not deletion_is_crash:
            raise FaultFailed(
                f"PID 1 of {self.place} could not be crashed: ptrace is denied, and it is too idle to be killed by a "
                "CPU time limit. Start it with an init process, or set shareProcessNamespace in its pod."
            )
        self.mechanism = "the kubelet (PID 1 ignores the SIGTERM before it)"
        self.killed_pid_1 = False

    def await_end(self, cluster: Cluster, within: float = _KUBELET_REPORT_S) -> str:
        """Wait for the kubelet to report the container's end, and describe it. Raise FaultFailed for another cause."""
        container = self.place.container
        pod_uid = self._armed_pod["metadata"]["uid"]
        container_id = ephemeral.status_of(self._armed_pod, container).get("containerID")
        terminations: list[Json] = []

        def has_ended(_: Deadline) -> bool:
            pod = find(cluster, "pods", self.place.pod, self.place.namespace)
            if not pod:
                return True
            status = ephemeral.status_of(pod, container)
            for key in ("state", "lastState"):
                terminated = status.get(key, {}).get("terminated", {})
                if terminated.get("containerID") == container_id:
                    terminations.append(terminated)
            return bool(terminations) or pod["metadata"]["uid"] != pod_uid or status.get("containerID") != container_id

        wait_for_evidence(
            has_ended, equal_to(True), within, f"The container {container} of {self.place} must have ended"
        )
        if not terminations:
            return "its container is gone"
        exit_code = terminations[0].get("exitCode")
        reason = terminations[0].get("reason")
        if reason == "OOMKilled" or (self.killed_pid_1 and exit_code != KILLED):
            raise FaultFailed(
                f"{self.place} terminated, but not from holdfast's SIGKILL: {reason}, exit code {exit_code}"
            )
        return f"its container ended with exit code {exit_code}"

    @property
    def _armed_pod(self) -> Json:
        """The pod object as it was when the kill was prepared."""
        if self._pod is None:
            raise FaultFailed(f"the crash of {self.place} was not prepared")
        return self._pod

    @property
    def _container_spec(self) -> Json:
        return ephemeral.container_spec_of(self._armed_pod, self.place.container)

    @property
    def _ports(self) -> list[int]:
        declared = [port["containerPort"] for port in self._container_spec.get("ports", [])]
        return [self.place.port, *declared]


def running_containers(pod: Json) -> list[str]:
    """Return the names of a pod's running containers, including init containers and sidecars."""
    status = pod.get("status", {})
    containers = [*status.get("containerStatuses", []), *status.get("initContainerStatuses", [])]
    return [container["name"] for container in containers if "running" in container.get("state", {})]


def _in_parallel[T](action: Callable[[T], None], items: Sequence[T]) -> None:
    with ThreadPoolExecutor(max_workers=len(items)) as pool:
        list(pool.map(action, items))  # reading the results raises the first error
