"""Crashes: SIGKILL with no SIGTERM or preStop hook before it. A deletion, however short its grace, is a shutdown."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import TypeVar

from hamcrest import equal_to

from holdfast.base.errors import unsafe_target
from holdfast.base.waiting import Deadline
from holdfast.faults.base import NothingToRevert
from holdfast.faults.crashes.sigkill import Sigkill
from holdfast.faults.intents import ByItself, Remedy
from holdfast.faults.pods import BY_FORCE
from holdfast.faults.processes import ExecFault, Place, container_state
from holdfast.faults.proof import seen
from holdfast.faults.scripts import Processes
from holdfast.kube.client import Cluster
from holdfast.kube.kinds import Json
from holdfast.kube.rbac import Permission

T = TypeVar("T")


@dataclass(slots=True)
class ProcessesKilled(ExecFault):
    """Kills processes in one container, or the whole container if no shell can reach them. The pod stays."""

    place: Place
    which: Sequence[Processes]
    kind: str = field(default="processes-killed", init=False)
    seconds: float = field(default=0.0, init=False)
    _kill: Sigkill = field(init=False)

    def __post_init__(self) -> None:
        self._kill = Sigkill(self.place, self.which)

    @property
    def target(self) -> str:
        return f"{' and '.join(self.which)} in {self.place}"

    def precheck(self, cluster: Cluster) -> str:
        before = container_state(cluster, self.place, must_be_ready=True)
        return f"container {before.started}, {before.restarts} restarts"

    def remedies(self) -> Sequence[Remedy]:
        """The kubelet restarts the container."""
        return [ByItself("the container is started again")]

    def arm(self, cluster: Cluster, image: str) -> None:
        self._kill.arm(cluster, image)

    def traces(self) -> list[str]:
        return self._kill.traces()

    def inject(self, cluster: Cluster) -> None:
        self._kill.fire(cluster)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """The processes are gone. Their container may go on: a supervisor such as runit restarts them in it."""
        kill = self._kill
        end = "they are gone" if kill.outlived else kill.await_end(cluster, within)
        return f"SIGKILL by {kill.mechanism} to {self.target}: {end}"

    def revert(self, cluster: Cluster) -> None:
        """Nothing to do."""

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """A container runs again."""

        def look(_: Deadline) -> bool:
            return bool(container_state(cluster, self.place).started)

        seen(look, equal_to(True), within, f"A container must run in {self.place}")
        return f"a container runs in {self.place} again"


@dataclass(slots=True)
class PodsKilled(NothingToRevert):
    """Kills every container of these pods at once, sidecars too, and then deletes the pods."""

    namespace: str
    pods: Sequence[str]
    kind: str = field(default="pods-killed", init=False)
    seconds: float = field(default=0.0, init=False)
    why: str = field(default="the controllers of the pods make others", init=False)
    _uids: dict[str, str] = field(default_factory=dict, init=False)
    _kills: list[Sigkill] = field(default_factory=list, init=False)

    @property
    def target(self) -> str:
        return f"{self.namespace}/{', '.join(self.pods)}"

    def rights(self) -> Sequence[Permission]:
        named = (("list", ""), ("create", "exec"), ("delete", ""))
        return [Permission(verb, "pods", self.namespace, part) for verb, part in named]

    def precheck(self, cluster: Cluster) -> str:
        found = {pod["metadata"]["name"]: pod for pod in cluster.list("pods", self.namespace)}
        self._kills = []
        for name in self.pods or [""]:
            if not (running := running_containers(found.get(name, {}))):
                sentence = f"Nothing runs in the pod {self.namespace}/{name} that could be killed."
                raise unsafe_target(sentence, "Wait until the system is whole.")
            self._uids[name] = found[name]["metadata"]["uid"]
            self._kills += [Sigkill(Place(self.namespace, name, one), [Processes.CONTAINER]) for one in running]
        return ", ".join(f"{name} uid {uid}" for name, uid in self._uids.items())

    def rehearse(self, dry: Cluster) -> None:
        for name in self.pods:
            dry.delete("pods", name, self.namespace, grace=BY_FORCE)

    def arm(self, cluster: Cluster, image: str) -> None:
        _at_once(lambda kill: kill.arm(cluster, image), self._kills)

    def traces(self) -> list[str]:
        return [trace for kill in self._kills for trace in kill.traces()]

    def inject(self, cluster: Cluster) -> None:
        """In parallel: otherwise the first pod would be back before the last is gone."""
        _at_once(lambda name: self._end(cluster, name), self.pods)

    def _end(self, cluster: Cluster, pod: str) -> None:
        """The deletion follows at once, before the kubelet restarts anything."""
        kills = [one for one in self._kills if one.place.pod == pod]
        _at_once(lambda kill: kill.fire(cluster), kills)
        for kill in (one for one in kills if not one.ended):
            kill.await_end(cluster)
        cluster.delete("pods", pod, self.namespace, grace=BY_FORCE)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        def look(_: Deadline) -> set[str]:
            return {pod["metadata"]["uid"] for pod in cluster.list("pods", self.namespace)} & {*self._uids.values()}

        seen(look, equal_to(set()), within, f"The pods {self.target} must be gone")
        ways = " and ".join(sorted({one.mechanism for one in self._kills}))
        return f"SIGKILL by {ways} ended every container of {self.target}; deleted afterwards, and gone"


def running_containers(pod: Json) -> list[str]:
    status = pod.get("status", {})
    statuses = [*status.get("containerStatuses", []), *status.get("initContainerStatuses", [])]
    return [one["name"] for one in statuses if "running" in one.get("state", {})]


def _at_once(act: Callable[[T], None], things: Sequence[T]) -> None:
    with ThreadPoolExecutor(max_workers=len(things)) as pool:
        list(pool.map(act, things))
