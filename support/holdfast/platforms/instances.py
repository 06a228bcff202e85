"""The instances of a profile's entries, on any platform: pods on Kubernetes, and containers on Docker Compose."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from enum import Enum, auto

from holdfast.base.errors import Skipped
from holdfast.base.explanation import Complaint
from holdfast.kube import Json, NotFound
from holdfast.kube.references import reference_to
from holdfast.profiles import Profile
lazy from holdfast.findings import rules
lazy from holdfast.findings.finding import Finding


@dataclass(frozen=True, slots=True)
class Pod:
    """An instance of a workload: a pod that has not finished, or on Docker Compose a container."""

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
    started: str = ""  # when it last started, on a platform that replaces an instance by starting it again
    other_hosts: Collection[str] = ()  # further names and IP addresses by which its peers may know it

    @property
    def life(self) -> str:
        """An id that differs between an instance and its replacement."""
        return self.uid + self.started

    def name_from(self, namespace: str) -> str:
        """Return the pod's name if it is in this namespace, and otherwise <its namespace>/<name>."""
        return reference_to(self.namespace, self.name, namespace)

    def __str__(self) -> str:
        if self.ready:
            return f"{self.name} (ready)"
        return f"{self.name} ({self.problem or 'not ready'})"


@dataclass(frozen=True, slots=True)
class InstanceLog:
    """The log of one container. Each line begins with its time, and nothing is masked yet."""

    workload: str  # its name on the platform
    namespace: str
    text: str = field(repr=False)


class Storage(Enum):
    """What is mounted at a path."""

    TEMPORARY = auto()  # it is lost with the instance
    UNCLAIMED = auto()  # it outlives the instance, but a replacement may not get it, as with a hostPath
    PERSISTENT = auto()  # a PersistentVolumeClaim, or on Docker a volume or a folder of the host


@dataclass(frozen=True, slots=True)
class InstanceSpec:
    """How the main container of an instance is set up."""

    variables: Mapping[str, str] = field(repr=False)  # those whose value is given literally
    mounts: Mapping[str, Storage]  # by path, without a trailing slash
    memory_limit: int  # in bytes; 0 if there is none
    cpu_limit: float  # in cores; 0 if there is none
    ports: Collection[int]
    has_readiness_check: bool

    def mount_of(self, folder: str) -> str | None:
        """Return the path of the mount that holds a folder, or None if it is in the container's own file system."""
        return max((path for path in self.mounts if f"{folder}/".startswith(f"{path}/")), key=len, default=None)

    def storage_of(self, folder: str) -> Storage:
        """Return what holds a folder."""
        mount = self.mount_of(folder)
        return Storage.TEMPORARY if mount is None else self.mounts[mount]

    def outlasts(self, folder: str = "") -> bool:
        """Return whether a folder outlives the instance. Without a folder, any mount that does counts."""
        kinds = [self.storage_of(folder)] if folder else self.mounts.values()
        return any(kind is not Storage.TEMPORARY for kind in kinds)


@dataclass(frozen=True, slots=True)
class WorkloadState:
    """The live state of one workload, beside what the profile expects of it."""

    entry_name: str  # the name of its entry in the profile, such as "scheduler"
    name: str  # its name on the platform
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


class InstanceReader(ABC):
    """Reads the profile's workloads from their platform. The parameter `word` is a workload's name in the profile."""

    def __init__(self, profile: Profile) -> None:
        self._profile = profile
        self.namespace = profile.cluster.namespace

    @abstractmethod
    def pods(self, word: str) -> list[Pod]:
        """Return a workload's instances, including those that are terminating. An external store has none."""

    @abstractmethod
    def state(self, word: str) -> WorkloadState:
        """Read a workload's instances, and how many it should have."""

    def ready_pods(self, word: str) -> list[Pod]:
        """Return a workload's pods that are ready and not terminating. `word` is its name in the profile."""
        return [pod for pod in self.pods(word) if pod.ready and not pod.leaving]

    def states(self) -> list[WorkloadState]:
        """Read the state of every workload in the profile."""
        return [self.state(name) for name in self._profile.entries]

    def specs(self, word: str) -> Mapping[str, InstanceSpec]:
        """Return the set-up of each instance of a workload, by the instance's name."""
        del word
        return {}

    def spec(self, word: str, pod: Pod) -> InstanceSpec:
        """Return the set-up of one instance of a workload. Raise NotFound if it is gone."""
        if spec := self.specs(word).get(pod.name):
            return spec
        raise NotFound(404, "NotFound", f"{pod.name} is gone")

    def terminating(self, word: str, grace_ends_after: datetime) -> list[str]:
        """Return the names of the instances that are shutting down, unless their grace period ended by that time."""
        del word, grace_ends_after
        return []

    def liveness_failures(self, pod: Pod, since: str) -> list[str]:
        """Return the messages about an instance's failed liveness probes since a timestamp, oldest first."""
        del pod, since
        return []

    def why_not_ready(self, pod: Pod) -> list[str]:
        """Return what is known about a running instance that is not ready."""
        return [f"{pod.name} has not passed its health check yet"]

    def pod_objects(self, word: str) -> list[Json]:
        """Return a workload's Pod API objects. Raise Skipped on any platform but Kubernetes."""
        raise Skipped(f"it is about Kubernetes: it reads the Pod objects of {word}")

    def objects(self, word: str) -> list[Json]:
        """Return a workload's Deployments or similar API objects. Raise Skipped on any platform but Kubernetes."""
        raise Skipped(f"it is about Kubernetes: it reads the API objects of {word}")
