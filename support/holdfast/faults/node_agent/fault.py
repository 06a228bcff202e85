"""What all faults of the node agent share: one agent on each node concerned, armed before the fault is timed."""

from __future__ import annotations

import contextlib
import re
import threading
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import ClassVar, TypeVar

from hamcrest import equal_to

from holdfast.base.errors import Refusal, Skipped, unsafe_target
from holdfast.base.waiting import Deadline
from holdfast.faults.intents import Remedy
from holdfast.faults.node_agent.job import ArmedJob, placed_on
from holdfast.faults.proof import FaultFailed, seen
from holdfast.kube import ApiError, Cluster, Json
from holdfast.kube.rbac import Permission, lacking
from holdfast.observer.install import NAMESPACE
from holdfast.profiles import Profile
from holdfast.profiles.observer import Source

RIGHTS = (
    *(Permission(verb, "jobs", NAMESPACE) for verb in ("create", "delete")),
    Permission("get", "pods", NAMESPACE, "log"),
    Permission("create", "pods", NAMESPACE, "exec"),
)
_SANDBOXED = re.compile("gvisor|runsc|kata|firecracker", re.IGNORECASE)  # their packets and processes pass the node by
_CLOSING_S = 0.5  # seconds after the timer of the agents
_END_S = 3.0  # seconds for the word to end; then the deletion of the Job does it
_AT_ONCE = 64  # nodes

T = TypeVar("T")
R = TypeVar("R")


def why_no_agent(cluster: Cluster, profile: Profile) -> str:
    """Why the node agent may not run; empty when it may."""
    if not profile.allow.node_agent:
        return (
            "it needs the node agent, a privileged pod, which the profile does not allow (`allow: {node_agent: ...}`)"
        )
    if missing := lacking(cluster, RIGHTS):
        return f"it needs the node agent, and this account may not {missing[0]}: `holdfast rights` prints the roles"
    return ""


@dataclass(frozen=True, slots=True)
class JobSettings:
    """The run that owns the Jobs of a fault, and the source of their image."""

    run: str
    source: Source


@dataclass
class AgentFault(ABC):
    """One effect in these pods for `seconds`. A subclass says what the agent must know of each pod."""

    settings: JobSettings
    namespace: str
    pods: Sequence[str]
    seconds: float
    timing: Callable[[], None] = field(default=lambda: None, kw_only=True, compare=False)  # waits for the right moment
    effect: ClassVar[str]
    _plans: dict[str, dict[str, Json]] = field(default_factory=dict, init=False)  # node -> pod -> plan
    _jobs: dict[str, ArmedJob] = field(default_factory=dict, init=False)
    _closing: threading.Timer | None = field(default=None, init=False, compare=False)
    _ended: bool = field(default=False, init=False)
    _trouble: list[str] = field(default_factory=list, init=False)
    _ending: threading.Lock = field(default_factory=threading.Lock, init=False, compare=False)

    @abstractmethod
    def plan_of(self, cluster: Cluster, pod: Json) -> Json:
        """Raises Skipped where the fault cannot work."""

    @property
    def named(self) -> str:
        return f"{self.namespace}/{', '.join(self.pods)}"

    def rights(self) -> Sequence[Permission]:
        return RIGHTS

    def precheck(self, cluster: Cluster) -> str:
        self._plans = {}
        for name in self.pods:
            pod = cluster.get("pods", name, self.namespace)
            if pod.get("status", {}).get("phase") != "Running":
                raise unsafe_target(f"The pod {name} does not run.", "Wait until the system is whole.")
            if _SANDBOXED.search(runtime := pod["spec"].get("runtimeClassName", "")):
                raise Skipped(f"{name} runs in a sandbox ({runtime}), into which the node agent cannot reach")
            self._plans.setdefault(pod["spec"]["nodeName"], {})[name] = self.plan_of(cluster, pod)
        self._jobs = {node: ArmedJob("agent", self.settings.run, self.settings.source) for node in self._plans}
        return f"running on {', '.join(self._plans)}"

    def remedies(self) -> Sequence[Remedy]:
        return [job.remedy for job in self._jobs.values()]

    def arm(self, cluster: Cluster, image: str) -> None:
        del image

        def start(node: str) -> None:
            plan = {"effect": self.effect, "seconds": self.seconds, "pods": self._plans[node]}
            self._jobs[node].start(cluster, plan, *placed_on(node))

        try:
            _at_once(start, self._jobs)
            self.timing()
        except BaseException as error:
            with contextlib.suppress(ApiError):  # then they give up by themselves
                _at_once(lambda job: job.remove(cluster), self._jobs.values())
            if isinstance(error, Skipped):
                raise Skipped(error.explanation.prefixed("the node agent cannot do it: ")) from error
            raise

    def inject(self, cluster: Cluster) -> None:
        _at_once(lambda job: job.ask(cluster, "begin"), self._jobs.values())
        self._closing = threading.Timer(self.seconds + _CLOSING_S, self._close, [cluster])
        self._closing.daemon = True
        self._closing.start()

    def _close(self, cluster: Cluster) -> None:
        """Asks the agents whether they have seen it through, while they still answer: the scenario may ask later."""
        with contextlib.suppress(ApiError, Refusal):  # the scenario's own revert tries again
            self.revert(cluster)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        proofs: dict[str, str] = {}
        doubts: dict[str, str] = {}

        def look(_: Deadline) -> list[str]:
            for answer in _at_once(lambda job: job.ask(cluster, "proof"), self._jobs.values()):
                proofs.update({pod: proof for pod, proof in answer["proofs"].items() if proof})
                doubts.update({pod: f": {doubt}" for pod, doubt in answer.get("doubts", {}).items() if doubt})
            return [pod + doubts.get(pod, "") for pod in self.pods if pod not in proofs]

        seen(look, equal_to([]), min(within, self.seconds), f"The fault must show its effect in each of {self.named}")
        return "by the node agent; " + "; ".join(f"{pod}: {proof}" for pod, proof in proofs.items())

    def revert(self, cluster: Cluster) -> None:
        """Thread-safe. An agent that was told to end begins nothing any more."""
        if self._closing:
            self._closing.cancel()
        with self._ending:
            if not self._ended:
                self._trouble = list(filter(None, _at_once(lambda job: self._end(cluster, job), self._jobs.values())))
                self._ended = True
            _at_once(lambda job: job.remove(cluster), self._jobs.values())

    def _end(self, cluster: Cluster, job: ArmedJob) -> str:
        try:
            left = job.ask(cluster, "end", _END_S)["left"]
        except (FaultFailed, ApiError) as error:
            lost = f"the node agent was lost, so the fault may have ended too early ({error})"
            return "" if job.has_kept_running(cluster) else lost  # only slow: it ends the fault as its Job goes
        return f"the fault goes on in {', '.join(left)}" if left else ""

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Their pods are not waited for: they hold nothing any more."""
        del cluster, within
        if self._trouble:
            trouble, self._trouble = self._trouble, []
            raise FaultFailed("; ".join(trouble))
        return f"the node agent has ended it in {self.named}"


def _at_once(act: Callable[[T], R], things: Iterable[T]) -> list[R]:
    with ThreadPoolExecutor(_AT_ONCE) as pool:
        return list(pool.map(act, things))
