"""The workloads of the profile and their pods.

`Workload` is one entry of the profile. It checks the health of its pods and builds the faults that hit them.
`WorkloadReader` reads the pods from the cluster, and `WorkloadState` compares them with the profile.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from enum import Enum
from typing import Protocol

from holdfast.base.english import the
from holdfast.base.errors import Skipped, Unknown
from holdfast.base.explanation import Complaint, Explanation
from holdfast.base.hosts import with_port
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline
from holdfast.faults import history, means
from holdfast.faults.base import Fault
from holdfast.faults.crashes.sigkill import PodsCrashed, PodsKilled, ProcessesKilled
from holdfast.faults.means import Means
from holdfast.faults.node_agent.effects import ContainersFrozen
from holdfast.faults.node_agent.fault import JobSettings, why_no_agent
from holdfast.faults.pods import PodDeleted, PodsDeleted
from holdfast.faults.processes import ContainerRef, ProcessesFrozen, why_cannot_freeze
from holdfast.faults.scripts import Processes
from holdfast.faults.sizes import ScaledDown
from holdfast.findings import rules
from holdfast.findings.finding import Finding, Stops
from holdfast.kube import Cluster, Json, NotFound
from holdfast.kube.references import reference_to
from holdfast.kube.workloads import (
    crash_looping,
    desired_pod_count,
    list_owned_pods,
    objects_of,
    replica_sets,
    why_not_started,
)
from holdfast.observer.observer import Observer
from holdfast.profiles import Profile
from holdfast.profiles.workload import WorkloadSection
from holdfast.scenario.platform import grpc_health


class PodLoss(Enum):
    """How a pod is lost. `Workload.lost` builds the fault."""

    CRASH = means.CRASH  # "crashes": SIGKILL, and the container restarts in the same pod
    KILL = means.KILL  # "is killed without warning": SIGKILL, then the pod is deleted and must be replaced
    SHUTDOWN = means.DELETE  # "is shut down": the pod is deleted with its grace period

    @property
    def means(self) -> Means:
        """The mechanism to name in a `Hit`."""
        return self.value


class Workload:
    """One entry of the profile, such as a Deployment. Stores and plugins subclass it."""

    def __init__(self, system: InstallationView, name: str) -> None:
        self.system = system
        self.name = name
        self.entry = system.profile.entry(name)
        # Maps what a write's confirmation may call a pod, other than its address, to the pod's name.
        self.aliases: dict[str, str] = {}

    # Faults. These methods only build a fault; the scenario's `Injector` injects it.

    def lost(self, pod: Pod, loss: PodLoss = PodLoss.SHUTDOWN) -> Fault:
        """Return a fault that takes this pod down, without injecting it.

        `loss` chooses a process crash, a forced kill or a graceful shutdown. Raise Unknown for any other value.
        """
        if loss not in list(PodLoss):
            headline = f'A step asked to take a pod down with the unsupported value "{loss}". No fault was injected.'
            raise Unknown(Explanation(headline, remedies=["Pass PodLoss.CRASH, PodLoss.KILL or PodLoss.SHUTDOWN."]))
        match loss:
            case PodLoss.CRASH:
                return ProcessesKilled(self.place(pod), self.processes)
            case PodLoss.KILL:
                return PodsKilled(self.system.namespace, [pod.name])
            case PodLoss.SHUTDOWN:
                return PodDeleted(self.system.namespace, pod.name)

    def scale_down_fault(self, pods: Sequence[Pod], seconds: float, left: int = 0) -> Fault:
        """Build the fault that scales down to `left` replicas, which removes `pods`, and up again after `seconds`."""
        if self.entry.owner or self.entry.daemonset or len(self.entry.names) > 1:
            raise Skipped(f"{the(self.name)} is not a single Deployment or StatefulSet, so it cannot be scaled down")
        resource = f"{self.entry.kind.lower()}s"
        pod_names = [pod.name for pod in pods]
        return ScaledDown(self.system.namespace, resource, self.entry.name, pod_names, seconds, left)

    def scale_down_by_one_fault(self, seconds: float) -> tuple[Fault, Pod]:
        """Build the fault that scales a StatefulSet down by one, and return it with the pod that it removes.

        Raise Unknown for any other kind of workload, or if fewer than two pods are ready.
        """
        pods = self.ready_pods()
        by_ordinal = {}
        if self.entry.statefulset:
            by_ordinal = {int(pod.name.rpartition("-")[2]): pod for pod in pods}
        if len(by_ordinal) < 2:
            raise Unknown(
                f"{the(self.name)} is not a StatefulSet with at least two ready pods, "
                "so a single pod cannot be stopped temporarily"
            )
        last_pod = by_ordinal[max(by_ordinal)]  # a scale-down removes the highest ordinal first
        return self.scale_down_fault([last_pod], seconds, len(by_ordinal) - 1), last_pod

    def freeze_fault(self, pods: Sequence[Pod], seconds: float) -> Fault:
        """Build the fault that freezes these pods: by SIGSTOP, or by the node agent if no shell can send that."""
        system = self.system
        containers = [self.place(pod) for pod in pods]
        agent_may_run = not why_no_agent(system.profile)
        if agent_may_run and not self._can_send_sigstop(containers):
            settings = JobSettings(system.run, system.profile.observer)
            pod_names = [pod.name for pod in pods]
            return ContainersFrozen(settings, system.namespace, pod_names, seconds, self.entry.container)
        return ProcessesFrozen(containers, self.processes, seconds)

    def _can_send_sigstop(self, containers: Sequence[ContainerRef]) -> bool:
        """Return whether the processes in all these containers can be frozen through `exec`."""
        if self.system.profile.lacks.exec:
            return False
        return not any(why_cannot_freeze(self.system.cluster, container, self.processes) for container in containers)

    # Pods and processes

    @classmethod
    def processes_of(cls, entry: WorkloadSection) -> Sequence[Processes]:
        """Return which processes a fault should kill or freeze in the workload that the profile's `entry` describes.

        By default, these are the application's processes.
        """
        del entry
        return (Processes.APPLICATION,)

    @property
    def processes(self) -> Sequence[Processes]:
        """The processes that a fault kills or freezes."""
        return self.processes_of(self.entry)

    def place(self, pod: Pod) -> ContainerRef:
        """Return the workload's container in this pod."""
        return ContainerRef(self.system.namespace, pod.name, self.entry.container, self.entry.port)

    def pods(self) -> list[Pod]:
        """Return the workload's pods, including those that are terminating."""
        return self.system.parts.pods(self.name)

    def ready_pods(self) -> list[Pod]:
        """Return the pods that are ready and not terminating."""
        return self.system.parts.ready_pods(self.name)

    def evictable(self) -> list[Pod]:
        """Return the pods to evict when simulating node maintenance, in eviction order. By default, all ready pods."""
        return self.ready_pods()

    def has_primary_among(self, pods: Sequence[Pod]) -> bool:
        """Return whether one of these pods is a primary. Only stores have one."""
        del pods
        return False

    def data_folders(self, pod: Pod) -> list[str]:
        """Query a pod for the folders that hold its data. Raise Unknown if it cannot be queried."""
        raise Unknown(f"holdfast cannot query {pod.name} for its data directory")

    # Health

    def problems(self, deadline: Deadline) -> Sequence[Complaint]:
        """Describe the pods that are missing, not ready or terminating."""
        del deadline  # the API server responds at once
        state = self.system.parts.state(self.name)
        terminating = [f"{pod.name} is still terminating" for pod in state.pods if pod.leaving]
        return [*state.complaints(), *terminating]

    def unsettled(self, deadline: Deadline) -> Sequence[Complaint]:
        """Return the reasons why the workload is not yet stable enough for a fault to be injected.

        The default is an empty list, because stateless pods may come and go at any time. Stores override this.
        """
        del deadline
        return []

    def never_settles(self) -> bool:
        """Return whether the workload's settings prevent it from ever becoming stable, which breaks a promise."""
        return False

    def findings(self, deadline: Deadline, only: Stops | None = None) -> list[Finding]:
        """Return the workload's risky settings. The default is an empty list, and stores override it.

        `only` limits the result to settings that forbid one kind of action, such as a network partition.
        """
        del deadline, only
        return []

    def health_check_error(self, ip: str, within: float, port: int = 0) -> str:
        """Run the workload's gRPC and HTTP health checks against `ip`. Return the error, or an empty string.

        `within` is the timeout in seconds. Pass `port` to check a Service's target port instead of the profile's port.
        """
        if self.entry.grpc and port != self.entry.port:
            address = with_port(ip, port or self.entry.grpc)
            if error := grpc_health.check_health(self.system.observer, address, within):
                return error
            port = 0  # that port speaks gRPC, so the HTTP check must not use it
        if not self.entry.health:
            return ""
        # A proxy gets no Host header: with the site's name, it would forward the request to the application.
        hosts = [site.host for site in self.system.profile.web.values() if site.workloads[-1:] == [self.name]]
        headers = {"Host": hosts[0]} if hosts else {}
        address = with_port(ip, self.entry.health_port or port or self.entry.port)
        response = self.system.observer.ask_http(f"http://{address}{self.entry.health}", headers=headers, within=within)
        if response.status == 200:
            return ""
        return f"fails its health check: {response.status or response.error}"


def simultaneous_loss(pods_by_workload: Mapping[Workload, Sequence[Pod]], loss: PodLoss) -> Fault:
    """Return one fault that takes all these pods down at once. Raise Unknown if a workload has none."""
    crashes: list[ProcessesKilled] = []
    for workload, pods in pods_by_workload.items():
        if not pods:
            raise Unknown(f"{the(workload.name)} has no ready pod")
        crashes.extend(ProcessesKilled(workload.place(pod), workload.processes) for pod in pods)
    namespace = only_namespace(crash.namespace for crash in crashes)
    pod_names = list(dict.fromkeys(crash.place.pod for crash in crashes))
    match loss:
        case PodLoss.CRASH:
            return PodsCrashed(crashes)
        case PodLoss.KILL:
            return PodsKilled(namespace, pod_names)
        case PodLoss.SHUTDOWN:
            return PodsDeleted(namespace, pod_names)


def only_namespace(namespaces: Iterable[str]) -> str:
    """Return the namespace of pods that one fault is to stop. Raise Skipped if they are in several."""
    distinct = sorted(set(namespaces))
    if len(distinct) > 1:
        raise Skipped(f"holdfast cannot stop pods in several namespaces at the same moment ({', '.join(distinct)})")
    return distinct[0]


class InstallationView(Protocol):
    """What a workload needs of the `Installation` that it belongs to."""

    cluster: Cluster
    profile: Profile
    namespace: str
    run: str

    @property
    def parts(self) -> WorkloadReader:
        """The object that reads the profile's workloads and their pods from the Kubernetes API."""

    @property
    def observer(self) -> Observer:
        """The client for the observer, which sends requests from inside the cluster."""

    def secret(self, place: str) -> str:
        """Return the credential at "<secret>/<key>"."""

    def configured(self, place: str) -> str:
        """Return the setting at "<config map>/<key>"."""


def all_pods(system: InstallationView) -> list[Pod]:
    """Return the pods of every workload in the profile."""
    pods: list[Pod] = []
    for name in system.profile.entries:
        pods.extend(system.parts.pods(name))
    return pods


@dataclass(frozen=True, slots=True)
class Pod:
    """A pod that has not finished."""

    name: str
    uid: str
    ip: str
    node: str
    ready: bool
    revision: str  # the hash of the template that it was made from
    labels: Mapping[str, str]
    restarts: int
    leaving: bool  # terminating
    problem: str  # why it does not start or keeps crashing; empty if it runs
    last_end: str = ""  # how a container ended before its last restart; empty if none has
    ready_since: str = ""  # a Kubernetes timestamp; empty if it is not ready
    namespace: str = ""

    def name_from(self, namespace: str) -> str:
        """Return the pod's name if it is in this namespace, and otherwise <its namespace>/<name>."""
        return reference_to(self.namespace, self.name, namespace)

    def __str__(self) -> str:
        if self.ready:
            return f"{self.name} (ready)"
        return f"{self.name} ({self.problem or 'not ready'})"


def read_pod(body: Json) -> Pod:
    """Convert a pod's JSON from the Kubernetes API into a `Pod`."""
    metadata = body["metadata"]
    status = body.get("status", {})
    labels = metadata.get("labels", {})
    ready_condition = _ready_condition(status)
    return Pod(
        name=metadata["name"],
        uid=metadata["uid"],
        ip=status.get("podIP", ""),
        node=body.get("spec", {}).get("nodeName", ""),
        ready=bool(ready_condition),
        revision=labels.get("pod-template-hash") or labels.get("controller-revision-hash", ""),
        labels=labels,
        restarts=sum(int(container.get("restartCount", 0)) for container in _long_running_statuses(body)),
        leaving="deletionTimestamp" in metadata,
        problem=why_not_started(status),
        last_end=_last_termination(body),
        ready_since=str(ready_condition.get("lastTransitionTime", "")),
        namespace=metadata.get("namespace", ""),
    )


def _ready_condition(status: Json) -> Json:
    """Return the pod's Ready condition if it is true, or else an empty dictionary."""
    conditions: list[Json] = status.get("conditions", [])
    for condition in conditions:
        if condition["type"] == "Ready" and condition["status"] == "True":
            return condition
    return {}


def _long_running_statuses(body: Json) -> list[Json]:
    """Return the statuses of a pod's containers and native sidecars, which are listed among the init containers."""
    status = body.get("status", {})
    init_containers = body.get("spec", {}).get("initContainers", [])
    sidecar_names = {container["name"] for container in init_containers if container.get("restartPolicy") == "Always"}
    sidecars = [entry for entry in status.get("initContainerStatuses", []) if entry["name"] in sidecar_names]
    return [*status.get("containerStatuses", []), *sidecars]


def _last_termination(body: Json) -> str:
    """Describe how a container of the pod ended before its last restart, or return an empty string if none has."""
    for container in _long_running_statuses(body):
        terminated = container.get("lastState", {}).get("terminated")
        if not terminated:
            continue
        description = f"{terminated.get('reason', 'ended')}, exit code {terminated.get('exitCode', 'unknown')}"
        if terminated.get("finishedAt"):
            description += f", at {terminated['finishedAt']}"
        return description
    return ""


@dataclass(frozen=True, slots=True)
class WorkloadState:
    """The live state of one workload, beside what the profile expects of it."""

    entry_name: str  # the name of its entry in the profile, such as "scheduler"
    name: str  # its name in Kubernetes
    exists: bool
    wanted: int  # the replicas in the profile, or those that the autoscaler asks for within its bounds
    desired: int  # the replicas that the workload itself is set to
    exact: bool  # whether more replicas than `wanted` are wrong, too
    revision: str  # the hash of the current pod template; empty if unknown
    pods: Sequence[Pod]
    changed: datetime | None  # when its rollout last made progress

    @property
    def active_pods(self) -> list[Pod]:
        """The pods that are not terminating."""
        return [pod for pod in self.pods if not pod.leaving]

    @property
    def ready(self) -> list[Pod]:
        """The pods that are ready, of the current revision, and not terminating."""
        return [pod for pod in self.active_pods if pod.ready and not self._is_outdated(pod)]

    @property
    def title(self) -> str:
        """The workload's Kubernetes name for messages.

        Its key in the profile is prepended if the name lacks that key.
        """
        return self.name if self.entry_name in self.name else f"{self.entry_name} {self.name}"

    def complaints(self) -> Sequence[Complaint]:
        """Return the workload's problems, such as missing or unready pods, as messages."""
        return list(self.findings())

    def findings(self) -> list[Finding]:
        """Return what is wrong with the workload, or an empty list if it is healthy."""
        return list(rules.check_live_pods(self))

    def _is_outdated(self, pod: Pod) -> bool:
        """Return whether the pod is not of the workload's current revision. False if that revision is unknown."""
        return bool(self.revision) and pod.revision != self.revision

    def __str__(self) -> str:
        return f"{self.name} {len(self.ready)}/{self.wanted}"


class WorkloadReader:
    """Reads the profile's workloads from the cluster. The parameter `word` is a workload's name in the profile."""

    def __init__(self, cluster: Cluster, profile: Profile) -> None:
        self._cluster = cluster
        self._profile = profile
        self.namespace = profile.cluster.namespace

    def pod_objects(self, word: str) -> list[Json]:
        """Return a workload's Pod API objects, including terminating ones. `word` is its name in the profile."""
        entry = self._profile.entry(word)
        return list_owned_pods(self._cluster, self._profile.namespace_of(word), entry) if entry.has_pods else []

    def pods(self, word: str) -> list[Pod]:
        """Return a workload's pods, including terminating ones. `word` is its name in the profile."""
        namespace = self._profile.namespace_of(word)
        return [replace(self._read_pod(body), namespace=namespace) for body in self.pod_objects(word)]

    def ready_pods(self, word: str) -> list[Pod]:
        """Return a workload's pods that are ready and not terminating. `word` is its name in the profile."""
        return [pod for pod in self.pods(word) if pod.ready and not pod.leaving]

    def objects(self, word: str) -> list[Json]:
        """Return the Deployments, StatefulSets or similar objects of the workload that the profile calls `word`.

        Raise NotFound if one is missing.
        """
        return objects_of(self._cluster, self._profile.namespace_of(word), self._profile.entry(word))

    def state(self, word: str) -> WorkloadState:
        """Read the replica counts, revision and pods of the workload that the profile calls `word`."""
        entry = self._profile.entry(word)
        name = " + ".join(entry.names)
        try:
            objects = self.objects(word)
        except NotFound as error:
            # The API server's message quotes the name of the object that is missing.
            missing = next((candidate for candidate in entry.names if f'"{candidate}"' in str(error)), name)
            return WorkloadState(
                word, missing, exists=False, wanted=1, desired=0, exact=False, revision="", pods=(), changed=None
            )
        desired = sum(desired_pod_count(body) for body in objects)
        wanted, exact = _wanted_replicas(entry, desired)
        return WorkloadState(
            word,
            name,
            exists=True,
            wanted=wanted,
            desired=desired,
            exact=exact,
            # Several objects have no common revision.
            revision=self._current_revision(word, objects[0]) if len(objects) == 1 else "",
            pods=self.pods(word),
            changed=max(_last_progress(body) for body in objects),
        )

    def states(self) -> list[WorkloadState]:
        """Read the state of every workload in the profile."""
        return [self.state(name) for name in self._profile.entries]

    def _read_pod(self, body: Json) -> Pod:
        """Convert a pod's JSON into a `Pod`, and flag a recent crash loop even if the containers are running now.

        Crashes during one of holdfast's own faults are ignored.
        """
        pod = read_pod(body)
        loops = [loop for loop in crash_looping(body.get("status", {})) if self._cluster.now() < loop.stable_at]
        if not loops:
            return pod
        fault_spans = history.recent_fault_spans(self._cluster)
        unexplained = []
        for loop in loops:
            if not any(span.covers(loop.ended) for span in fault_spans):
                unexplained.append(f"{loop.container} ({loop.reason})")
        if pod.problem or not unexplained:
            return pod
        return replace(pod, problem=f"keeps restarting: {', '.join(unexplained)}")

    def _current_revision(self, word: str, workload: Json) -> str:
        """Return the hash of the workload's current pod template, or an empty string if it is unknown."""
        entry = self._profile.entry(word)
        if entry.kind != "Deployment":
            return str(workload.get("status", {}).get("updateRevision", ""))
        namespace = self._profile.namespace_of(word)
        newest = max(replica_sets(self._cluster, namespace, entry), key=_revision_number, default=None)
        if not newest:
            return ""
        return str(newest["metadata"]["labels"].get("pod-template-hash", ""))


def _wanted_replicas(entry: WorkloadSection, desired: int) -> tuple[int, bool]:
    """Return (required replicas, exact). If `exact` is false, the number is only a minimum."""
    if entry.autoscaler:
        return min(max(desired, entry.autoscaler.min), entry.autoscaler.max), True
    if isinstance(entry.replicas, int):
        return entry.min_pods, True
    return max(entry.min_pods, desired), False


def _revision_number(replica_set: Json) -> int:
    """Return a ReplicaSet's Deployment revision from its annotation, or 0 if it has none."""
    return int(replica_set["metadata"].get("annotations", {}).get("deployment.kubernetes.io/revision", 0))


def _last_progress(workload: Json) -> datetime:
    """Return when the workload's rollout last made progress, or else when the workload was created."""
    created = workload["metadata"]["creationTimestamp"]
    timestamps = [created]
    for condition in workload.get("status", {}).get("conditions", []):
        if condition["type"] == "Progressing":  # this changes with a rollout, but not with the number of replicas
            timestamps.append(condition.get("lastUpdateTime", created))
    return max(datetime.fromisoformat(timestamp) for timestamp in timestamps)


def seconds_since_deploy(states: Sequence[WorkloadState], now: datetime) -> float:
    """Return the seconds since any of these workloads was last deployed, or infinity if none exists."""
    changes = [state.changed for state in states if state.changed]
    if not changes:
        return float("inf")
    return (now - max(changes)).total_seconds()


def have_all_pods_ready() -> ComplaintMatcher[Sequence[WorkloadState]]:
    """Match if every workload has all its pods, ready and of the current revision. An empty list never matches."""

    def complaints(states: Sequence[WorkloadState]) -> list[Complaint]:
        if not states:
            return ["no workload was found"]
        problems: list[Complaint] = []
        for state in states:
            problems.extend(state.complaints())
        return problems

    return without_complaints("every workload has the expected number of ready pods", complaints)
