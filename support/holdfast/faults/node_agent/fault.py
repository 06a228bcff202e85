"""The base class of the node agent's faults. It starts one agent per affected node before the fault is timed."""

from __future__ import annotations

import contextlib
import re
import threading
from abc import abstractmethod
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import ClassVar

lazy from hamcrest import equal_to

from holdfast.base.errors import Refusal, Skipped, unsafe_target
from holdfast.base.waiting import Deadline
from holdfast.faults.effects import Effects
from holdfast.faults.node_agent.job import ArmedJob, agent_pod_settings
from holdfast.faults.spec import BaseFault, FaultSpec, OptIn
from holdfast.kube import ApiError, Cluster, Json
from holdfast.kube.rbac import Permission
from holdfast.kube.references import describe_all, resolve
from holdfast.observer.install import NAMESPACE
from holdfast.profiles import Profile
from holdfast.profiles.observer import ObserverSection
lazy from holdfast.faults.intents import Remedy
lazy from holdfast.faults.proof import FaultFailed, wait_for_evidence

NODE_AGENT_PERMISSIONS = (
    *(Permission(verb, "jobs", NAMESPACE) for verb in ("create", "delete")),
    Permission("get", "pods", NAMESPACE, "log"),
    Permission("create", "pods", NAMESPACE, "exec"),
)
# The packets and processes of these runtimes bypass the node's kernel.
_SANDBOXED = re.compile("gvisor|runsc|kata|firecracker", re.IGNORECASE)
_EXPIRY_MARGIN_S = 0.5  # after the agents' own timers have expired
_END_TIMEOUT_S = 3.0  # if the "end" command times out, deleting the Job ends the fault
_MAX_PARALLEL_NODES = 64


def why_no_agent(profile: Profile) -> str:
    """Return why the profile rules out the node agent, or "" if it allows it."""
    if not profile.allow.node_agent:
        return (
            "it needs the node agent, a privileged pod, which the profile does not allow (`allow: {node_agent: ...}`)"
        )
    return ""


NODE_AGENT = OptIn("allow.node_agent", "skipped: no node agent", why_no_agent)


def node_agent_spec(kind: str, tool: str, effects: Effects) -> FaultSpec:
    """Return the record of a fault that the node agent injects. Its permissions are in holdfast's own namespace."""
    return FaultSpec(
        kind=kind,
        mechanism=f"node agent ({tool})",
        effects=effects,
        permissions=(),
        opt_in=NODE_AGENT,
        dry_run=lambda runner, target: runner.node_agent(target.node),
    )


@dataclass(frozen=True, slots=True)
class JobSettings:
    """The run that owns the Jobs of a fault, and the source of their image."""

    run: str
    source: ObserverSection


@dataclass
class AgentFault(BaseFault):
    """A fault that node agents apply to `pods` for `seconds`. A subclass supplies the parameters for each pod."""

    settings: JobSettings
    namespace: str
    pods: Sequence[str]
    seconds: float
    timing: Callable[[], None] = field(default=lambda: None, kw_only=True, compare=False)  # waits for the right moment
    effect: ClassVar[str]
    _plans: dict[str, dict[str, Json]] = field(default_factory=dict, init=False)  # node -> pod -> plan
    _jobs: dict[str, ArmedJob] = field(default_factory=dict, init=False)
    _expiry_timer: threading.Timer | None = field(default=None, init=False, compare=False)
    _ended: bool = field(default=False, init=False)
    _revert_problems: list[str] = field(default_factory=list, init=False)
    _revert_lock: threading.Lock = field(default_factory=threading.Lock, init=False, compare=False)

    @abstractmethod
    def plan_of(self, cluster: Cluster, pod: Json) -> Json:
        """Return the node agent's parameters for this pod. Raise Skipped if the fault cannot work there."""

    @property
    def pod_list_text(self) -> str:
        """The target pods for messages, as "<namespace>/<pod>, <pod>"."""
        return describe_all(self.pods, self.namespace)

    def required_permissions(self) -> Sequence[Permission]:
        return NODE_AGENT_PERMISSIONS

    def precheck(self, cluster: Cluster) -> str:
        """Check that the pods run outside a sandbox, and plan one agent per node.

        Return a message naming the nodes.
        """
        self._plans = {}
        for name in self.pods:
            namespace, pod_name = resolve(name, self.namespace)
            pod = cluster.get("pods", pod_name, namespace)
            if pod.get("status", {}).get("phase") != "Running":
                raise unsafe_target(f"The pod {name} is not running.", "Wait until the system is healthy.")
            runtime = pod["spec"].get("runtimeClassName", "")
            if _SANDBOXED.search(runtime):
                raise Skipped(f"{name} runs in a sandbox ({runtime}), which the node agent cannot enter")
            self._plans.setdefault(pod["spec"]["nodeName"], {})[name] = self.plan_of(cluster, pod)
        self._jobs = {node: ArmedJob("agent", self.settings.run, self.settings.source) for node in self._plans}
        return f"running on {', '.join(self._plans)}"

    def remedies(self) -> Sequence[Remedy]:
        """Return the revert steps that delete the agents' Jobs, which ends the fault."""
        return [job.remedy for job in self._jobs.values()]

    def arm(self, cluster: Cluster, image: str) -> None:
        """Start an agent on each affected node, and wait until all are ready to inject the fault."""
        del image

        def start_agent(node: str) -> None:
            plan = {"effect": self.effect, "seconds": self.seconds, "pods": self._plans[node]}
            self._jobs[node].start(cluster, plan, *agent_pod_settings(node))

        try:
            _parallel_map(start_agent, self._jobs)
            self.timing()
        except BaseException as error:
            with contextlib.suppress(ApiError):  # Jobs that cannot be deleted time out by themselves
                _parallel_map(lambda job: job.remove(cluster), self._jobs.values())
            if isinstance(error, Skipped):
                raise Skipped(error.explanation.prefixed("the node agent cannot inject this fault: ")) from error
            raise

    def inject(self, cluster: Cluster) -> None:
        _parallel_map(lambda job: job.send_request(cluster, "begin"), self._jobs.values())
        self._expiry_timer = threading.Timer(self.seconds + _EXPIRY_MARGIN_S, self._revert_on_expiry, [cluster])
        self._expiry_timer.daemon = True
        self._expiry_timer.start()

    def _revert_on_expiry(self, cluster: Cluster) -> None:
        """Revert the expired fault while the agents can still confirm that it lasted its full duration.

        They may have exited by the time that the scenario reverts it.
        """
        with contextlib.suppress(ApiError, Refusal):  # the scenario's own revert tries again
            self.revert(cluster)

    def request_proofs(self, cluster: Cluster) -> list[Json]:
        """Ask every agent for evidence of the fault. Each response has `proofs` and `doubts`, both by pod."""
        return _parallel_map(lambda job: job.send_request(cluster, "proof"), self._jobs.values())

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the agents report evidence of the fault in every pod, and return that evidence."""
        proofs: dict[str, str] = {}
        why_unproved: dict[str, str] = {}

        def list_unproved_pods(_: Deadline) -> list[str]:
            for response in self.request_proofs(cluster):
                proofs.update({pod: proof for pod, proof in response["proofs"].items() if proof})
                why_unproved.update(
                    {pod: f": {reason}" for pod, reason in response.get("doubts", {}).items() if reason}
                )
            return [pod + why_unproved.get(pod, "") for pod in self.pods if pod not in proofs]

        wait_for_evidence(
            list_unproved_pods,
            equal_to([]),
            min(within, self.seconds),
            f"The fault must show its effect in each of {self.pod_list_text}",
        )
        return "by the node agent; " + "; ".join(f"{pod}: {proof}" for pod, proof in proofs.items())

    def revert(self, cluster: Cluster) -> None:
        """Tell the agents to end the fault, and delete their Jobs.

        This is thread-safe: an agent rejects a "begin" that arrives afterwards.
        """
        if self._expiry_timer:
            self._expiry_timer.cancel()
        with self._revert_lock:
            if not self._ended:
                results = _parallel_map(lambda job: self._end_on_node(cluster, job), self._jobs.values())
                self._revert_problems = [problem for problem in results if problem]
                self._ended = True
            _parallel_map(lambda job: job.remove(cluster), self._jobs.values())

    def _end_on_node(self, cluster: Cluster, job: ArmedJob) -> str:
        """Tell one agent to end the fault. Return a description of what went wrong, or ""."""
        try:
            affected_pods = job.send_request(cluster, "end", _END_TIMEOUT_S)["left"]
        except (FaultFailed, ApiError) as error:
            if job.has_kept_running(cluster):  # it is only slow, and ends the fault when its Job is deleted
                return ""
            return f"the node agent was lost, so the fault may have ended too early ({error})"
        return f"the fault is still active in {', '.join(affected_pods)}" if affected_pods else ""

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        """Raise FaultFailed if an agent had a problem ending the fault.

        This does not wait for the agents' pods to terminate, since they no longer affect anything.
        """
        del cluster, within
        if self._revert_problems:
            problems, self._revert_problems = self._revert_problems, []
            raise FaultFailed("; ".join(problems))
        return f"the node agent has ended the fault in {self.pod_list_text}"


def _parallel_map[T, R](function: Callable[[T], R], items: Iterable[T]) -> list[R]:
    with ThreadPoolExecutor(_MAX_PARALLEL_NODES) as pool:
        return list(pool.map(function, items))
