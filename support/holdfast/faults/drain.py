"""Drains a node as an upgrade does: cordons it, and asks for each eviction until it is granted."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from pathlib import Path

import yaml
from hamcrest import equal_to

from holdfast.base.errors import Skipped, unsafe_target
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.faults.consent import why_not_allowed
from holdfast.faults.intents import Remedy
from holdfast.faults.node_agent.fault import JobSettings
from holdfast.faults.node_agent.job import ArmedJob
from holdfast.faults.node_agent.program.uncordon import cordoning, lifting
from holdfast.faults.proof import FaultFailed, seen
from holdfast.faults.stop import Stopped
from holdfast.kube import ApiError, Cluster, Json, NotFound
from holdfast.kube.admission import ignoring_deferral, only_denials
from holdfast.kube.errors import Conflict
from holdfast.kube.lookups import find
from holdfast.kube.owned import apply_owned
from holdfast.kube.rbac import Permission, lacking, may_do_anything
from holdfast.kube.workloads import is_finished, is_schedulable
from holdfast.observer.install import NAMESPACE, RESTRICTED
from holdfast.profiles import Profile

_ACCOUNT = "uncordon"
_AGAIN_S = 2.0  # seconds between two requests for an eviction that was refused
_LIFT_S = 10.0
_TRIES = 5  # of a cordon that other writes to the node overtake

Named = tuple[str, str]  # namespace and name


def rights_of(namespace: str | None) -> list[Permission]:
    """To evict the pods of this namespace, or of all."""
    return [
        *(Permission(verb, "nodes") for verb in ("get", "patch")),
        Permission("list", "pods", namespace),
        Permission("create", "pods", namespace, "eviction"),
        *(Permission(verb, "jobs", NAMESPACE) for verb in ("create", "delete")),
    ]


def why_no_drain(cluster: Cluster, profile: Profile) -> str:
    """Why no node may be drained; empty when one may."""
    if told := profile.lacking("evict") or profile.lacking("destructive"):
        return told
    rights = rights_of(None if profile.allow.drain else profile.cluster.namespace)
    if why := why_not_allowed(rights, profile.allow):
        return why
    if missing := lacking(cluster, rights):
        return f"for a drain this account may not {missing[0]}: `holdfast rights` prints the roles to grant"
    return ""


def account() -> list[Json]:
    """The ServiceAccount of the Job that uncordons, with its role."""
    return list(yaml.safe_load_all((Path(__file__).parent / "manifests/uncordon.yaml").read_text(encoding="utf-8")))


def to_evict(cluster: Cluster, node: str, namespace: str, own: Collection[str], *, everybody: bool) -> list[Json]:
    """The `own` pods on a node; with `everybody`, all that a controller would make anew, but for holdfast's."""

    def is_meant(pod: Json) -> bool:
        metadata = pod["metadata"]
        controllers = {one["kind"] for one in metadata.get("ownerReferences", []) if one.get("controller")}
        if is_finished(pod) or controllers & {"DaemonSet", "Node"}:  # Node: a static pod
            return False
        home = metadata.get("namespace", namespace)
        return (home == namespace and metadata["name"] in own) or (
            everybody and bool(controllers) and home != NAMESPACE
        )

    pods = cluster.list("pods", None if everybody else namespace, fields=f"spec.nodeName={node}")
    return [pod for pod in pods if pod["spec"].get("nodeName") == node and is_meant(pod)]


@dataclass
class NodeDrained:
    """For at most `seconds`. `pods` are the system's own on the node; `everybody`: other teams' pods go, too."""

    settings: JobSettings
    machine: str
    namespace: str
    pods: Sequence[str]
    seconds: float
    everybody: bool = False
    kind: str = field(default="node-drained", init=False)
    refused: dict[Named, ApiError] = field(default_factory=dict, init=False)  # the last answer, of those that stay
    emptied: float = field(default=0.0, init=False)  # when the last own pod was seen gone, on the suite's clock
    vanished: bool = field(default=False, init=False)  # whether the node was seen to be deleted or replaced
    _uid: str = field(default="", init=False)  # of the node
    _left: dict[Named, str] = field(default_factory=dict, init=False)  # -> uid
    _granted: set[Named] = field(default_factory=set, init=False)
    _over: threading.Event = field(default_factory=threading.Event, init=False, compare=False)
    _job: ArmedJob = field(init=False)

    def __post_init__(self) -> None:
        self._job = ArmedJob("uncordon", self.settings.run, self.settings.source)

    @property
    def target(self) -> str:
        return f"node {self.machine} with {self.namespace}/{', '.join(self.pods)}{' and all else' * self.everybody}"

    @property
    def staying(self) -> list[Named]:
        """The pods that are still there, of any team."""
        return sorted(self._left.copy())

    def is_own(self, pod: Named) -> bool:
        return pod[0] == self.namespace and pod[1] in self.pods

    def rights(self) -> Sequence[Permission]:
        return rights_of(None if self.everybody else self.namespace)

    def precheck(self, cluster: Cluster) -> str:
        node = cluster.get("nodes", self.machine)
        self._uid = node["metadata"].get("uid", "")
        if not is_schedulable(node):
            sentence = f"The node {self.machine} is not ready already, or cordoned."
            raise unsafe_target(sentence, "Wait until it is Ready and schedulable: kubectl get nodes")
        found = to_evict(cluster, self.machine, self.namespace, self.pods, everybody=self.everybody)
        self._left = {(one["metadata"]["namespace"], one["metadata"]["name"]): one["metadata"]["uid"] for one in found}
        if not any(map(self.is_own, self._left)):
            raise Skipped(f"a drain leaves {', '.join(self.pods)} alone, as it does every pod of a DaemonSet")
        return f"schedulable, with {', '.join('/'.join(one) for one in self.staying)}"

    def remedies(self) -> Sequence[Remedy]:
        return [self._job.remedy]

    def rehearse(self, dry: Cluster) -> None:
        """Another team's pod that may not be evicted only stays."""
        with only_denials():
            dry.patch("nodes", self.machine, cordoning(dry.get("nodes", self.machine), self._job.name))
        for name in self.pods:
            with only_denials(), ignoring_deferral():
                dry.evict(name, self.namespace)

    def job(self) -> Json:
        """The Job that uncordons."""
        return self._job.body(*self._orders())

    def _orders(self) -> tuple[Json, Json, Json]:
        elsewhere = {"matchFields": [{"key": "metadata.name", "operator": "NotIn", "values": [self.machine]}]}
        preferred = {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "preference": elsewhere}]}
        pod = {
            "serviceAccountName": _ACCOUNT,
            "securityContext": self.settings.source.security(),
            "nodeSelector": {"kubernetes.io/os": "linux"},
            "affinity": {"nodeAffinity": preferred},
        }
        return {"node": self.machine, "seconds": self.seconds}, pod, RESTRICTED

    def arm(self, cluster: Cluster, image: str) -> None:
        del image
        if may_do_anything(cluster):  # any other account has it from `holdfast rights`
            for body in account():
                apply_owned(cluster, body)
        try:
            self._job.start(cluster, *self._orders())
        except BaseException as error:
            with contextlib.suppress(ApiError):  # then it gives up by itself
                self._job.remove(cluster)
            if isinstance(error, Skipped):
                raise Skipped(error.explanation.prefixed("nothing could be armed to lift the cordon: ")) from error
            raise

    def inject(self, cluster: Cluster) -> None:
        """The evictions go on beside the scenario."""
        self._cordon(cluster)
        ends = SYSTEM_CLOCK.now() + self.seconds
        self._ask(cluster)
        threading.Thread(target=self._keep_asking, args=(cluster, ends), name="drain", daemon=True).start()

    def _cordon(self, cluster: Cluster) -> None:
        for _ in range(_TRIES):
            node = cluster.get("nodes", self.machine)
            if node["spec"].get("unschedulable"):  # while the Job was armed
                raise FaultFailed(f"somebody else has cordoned the node {self.machine} meanwhile")
            with contextlib.suppress(Conflict):
                cluster.patch("nodes", self.machine, cordoning(node, self._job.name))
                return
        raise FaultFailed(f"the node {self.machine} was changed by others each time that it was to be cordoned")

    @property
    def is_over(self) -> bool:
        return self._over.is_set()

    def node(self, cluster: Cluster) -> Json | None:
        """The node of that name, if there is one; notes when it is not the one that was chosen. Raises ApiError."""
        found = find(cluster, "nodes", self.machine) or None
        if found is None or self._uid not in ("", found["metadata"].get("uid")):
            self.vanished = True
        return found

    def _lifting(self, cluster: Cluster) -> Json | None:
        node = self.node(cluster)
        return lifting(node, self._job.name) if node else None

    def _keep_asking(self, cluster: Cluster, ends: float) -> None:
        asked = SYSTEM_CLOCK.now()
        while self._left and not self._over.wait(_AGAIN_S / 4) and SYSTEM_CLOCK.now() < ends:
            with contextlib.suppress(ApiError, Stopped):  # after a stop condition, `revert` follows at once
                self._look(cluster)
                if SYSTEM_CLOCK.now() - asked >= _AGAIN_S:
                    asked = SYSTEM_CLOCK.now()
                    if not self._lifting(cluster):  # by `holdfast halt`, or the node is gone
                        return
                    self._ask(cluster)

    def _look(self, cluster: Cluster) -> None:
        there = cluster.list("pods", None if self.everybody else self.namespace, fields=f"spec.nodeName={self.machine}")
        uids = {pod["metadata"]["uid"] for pod in there}
        self._left = {pod: uid for pod, uid in self._left.items() if uid in uids}
        if not (self.emptied or any(map(self.is_own, self._left))):
            self.emptied = SYSTEM_CLOCK.now()

    def _ask(self, cluster: Cluster) -> None:
        for pod in (one for one in self.staying if one not in self._granted):
            if self._over.is_set():
                return
            try:
                with contextlib.suppress(NotFound):
                    cluster.evict(pod[1], pod[0], self._left[pod])
            except ApiError as error:
                self.refused[pod] = error
            else:
                self._granted.add(pod)
                self.refused.pop(pod, None)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        del within
        if not cluster.get("nodes", self.machine)["spec"].get("unschedulable"):
            raise FaultFailed(f"the node {self.machine} is schedulable although it was cordoned")
        granted, refused = (", ".join(name for _, name in sorted(one.copy())) for one in (self._granted, self.refused))
        return f"{self.machine} is cordoned; evicted: {granted or 'none'}; refused at first: {refused or 'none'}"

    def revert(self, cluster: Cluster) -> None:
        """Thread-safe. A cordon of somebody else stays."""
        self._over.set()

        def lift(_: Deadline) -> bool:
            if patch := self._lifting(cluster):
                cluster.patch("nodes", self.machine, patch)
            return True

        seen(lift, equal_to(True), _LIFT_S, f"The node {self.machine} must be uncordoned")
        self._job.remove(cluster)

    def verify_reverted(self, cluster: Cluster, within: float) -> str:
        del within
        if self._lifting(cluster):
            raise FaultFailed(f"the node {self.machine} is still cordoned")
        return f"the cordon of {self.machine} is lifted"
