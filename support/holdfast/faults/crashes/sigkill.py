"""SIGKILL for one container: by its own shell where that reaches the processes, else by an ephemeral container."""

from __future__ import annotations

import signal
from collections.abc import Sequence
from dataclasses import dataclass

from hamcrest import equal_to

from holdfast.base.waiting import Deadline
from holdfast.faults import scripts
from holdfast.faults.crashes import agent, ephemeral
from holdfast.faults.pods import BY_FORCE
from holdfast.faults.processes import Place, execute, out_of_reach
from holdfast.faults.proof import FaultFailed, seen
from holdfast.faults.scripts import Processes
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError
from holdfast.kube.kinds import Json
from holdfast.kube.lookups import find

KILLED = 128 + signal.SIGKILL  # the exit code of whatever has ended by it
_REPORTED_S = 30.0  # until the kubelet has reported the end of a container


@dataclass(slots=True)
class Sigkill:
    """Prepared by `arm`, which may take seconds, so that `fire` takes one exec."""

    place: Place
    which: Sequence[Processes]
    mechanism: str = ""
    ended: bool = False  # whether the processes were seen to have ended
    outlived: bool = False  # whether their container was still there then
    of_process_1: bool = False
    _pod: Json | None = None
    _agent: ephemeral.Agent | None = None

    def arm(self, cluster: Cluster, image: str) -> None:
        """Raises Skipped when the account lacks a right, and FaultFailed when nothing can reach the processes."""
        if why := out_of_reach(cluster, self.place, self.which):
            self._agent = ephemeral.attach(cluster, self.place, image, why)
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
        """Returns when the processes have ended, or the exec has broken off. Raises FaultFailed when they live on."""
        self.mechanism = "an ephemeral container" if self._agent else "kill(1) in the container"
        try:
            if self._agent:
                answer = self._agent.run(cluster, "kill", ",".join(map(str, self._ports)))
            else:
                answer = execute(cluster, self.place, scripts.kill(self.which, self.place.port))
        except ApiError:  # the stream may end with the container: its status tells
            return
        if self._agent:
            self.of_process_1 = not self._agent.target_id and "kill(2)" not in answer.stdout
            self.mechanism += "".join(f", {way}" for way in answer.stdout.splitlines()[-1:])
        # Whatever runs in a PID namespace is killed when its process 1 has ended.
        self.ended, self.outlived = answer.code in (0, KILLED), answer.code == 0
        if self._agent and answer.code in (agent.DORMANT, agent.SURVIVED):
            self._delete(cluster, dormant=answer.code == agent.DORMANT)
        elif answer.code in (scripts.PROCESS_1, scripts.NO_PROCESS, scripts.SURVIVED) or "Error" in answer.stderr:
            last = answer.stderr.strip().rpartition("\n")[2]
            raise FaultFailed(f"SIGKILL did not reach {self.place}: {last}")

    def _delete(self, cluster: Cluster, *, dormant: bool) -> None:
        """Process 1 never runs, so its CPU limit is never checked.

        If it has no handler for SIGTERM the kernel drops that signal, and without a preStop hook a deletion delivers
        SIGKILL alone. Otherwise the deletion only takes away a process that would die of its limit at any time.
        """
        hook = "preStop" in ephemeral.described(self._before, self.place.container).get("lifecycle", {})
        if not (dormant and hook):
            cluster.delete("pods", self.place.pod, self.place.namespace, grace=BY_FORCE)
        if hook or not dormant:
            raise FaultFailed(
                f"Process 1 of {self.place} was not crashed: ptrace is denied, and it never runs, so no CPU limit ends "
                "it. Put an init process before it, or set shareProcessNamespace in its pod."
            )
        self.mechanism, self.of_process_1 = "the kubelet, to a process 1 that SIGTERM does not reach", False

    @property
    def _ports(self) -> list[int]:
        declared = ephemeral.described(self._before, self.place.container).get("ports", [])
        return [self.place.port, *(one["containerPort"] for one in declared)]

    @property
    def _before(self) -> Json:
        if self._pod is None:
            raise FaultFailed(f"the crash of {self.place} was not prepared")
        return self._pod

    def await_end(self, cluster: Cluster, within: float = _REPORTED_S) -> str:
        """How the kubelet says that the container has ended. Raises FaultFailed unless it is by this SIGKILL."""
        uid, name = self._before["metadata"]["uid"], self.place.container
        before = ephemeral.status_of(self._before, name).get("containerID")
        ends: list[Json] = []

        def look(_: Deadline) -> bool:
            if not (pod := find(cluster, "pods", self.place.pod, self.place.namespace)):
                return True
            status = ephemeral.status_of(pod, name)
            states = (status.get(key, {}).get("terminated", {}) for key in ("state", "lastState"))
            ends.extend(one for one in states if one.get("containerID") == before)
            return bool(ends) or pod["metadata"]["uid"] != uid or status.get("containerID") != before

        seen(look, equal_to(True), within, f"The container {name} of {self.place} must have ended")
        if not ends:
            return "its container is gone"
        code, reason = ends[0].get("exitCode"), ends[0].get("reason")
        if reason == "OOMKilled" or (self.of_process_1 and code != KILLED):
            raise FaultFailed(f"{self.place} has ended otherwise than by the SIGKILL: {reason}, exit code {code}")
        return f"its container ended with exit code {code}"
