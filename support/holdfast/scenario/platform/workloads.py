"""Workloads and their pods: how many there should be, how many are ready, and what is wrong with the others."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Protocol

from holdfast.base.english import the
from holdfast.base.hosts import with_port
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline, Unknown
from holdfast.faults import history
from holdfast.faults.base import Fault
from holdfast.faults.crashes import PodsKilled, ProcessesKilled
from holdfast.faults.node_agent.effects import ContainersFrozen
from holdfast.faults.node_agent.fault import JobSettings, why_no_agent
from holdfast.faults.pods import PodDeleted
from holdfast.faults.processes import Place, ProcessesFrozen, unstoppable
from holdfast.faults.scripts import Processes
from holdfast.faults.sizes import ScaledDown
from holdfast.findings import rules
from holdfast.findings.finding import Change, Finding, Stops, as_findings
from holdfast.kube import Cluster, Json, NotFound
from holdfast.kube.workloads import crash_looping, desired_of, instances, not_started, objects_of, replica_sets
from holdfast.observer.observer import Observer
from holdfast.profiles import Profile, model
from holdfast.scenario.platform import grpc_health


@dataclass(frozen=True, slots=True)
class Pod:
    """One pod that has not finished."""

    name: str
    uid: str
    ip: str
    node: str
    ready: bool
    revision: str  # hash of the template it was made from
    labels: Mapping[str, str]
    restarts: int
    leaving: bool
    trouble: str  # why it does not run, or not for long; empty when it does
    last_end: str = ""  # how its container ended before the last restart, empty when it never did
    ready_since: str = ""  # as Kubernetes writes a time; empty when it is not ready

    def __str__(self) -> str:
        return f"{self.name} ({'ready' if self.ready else self.trouble or 'not ready'})"


def read_pod(body: Json) -> Pod:
    metadata, status = body["metadata"], body.get("status", {})
    labels = metadata.get("labels", {})
    ready = [entry for entry in status.get("conditions", []) if (entry["type"], entry["status"]) == ("Ready", "True")]
    return Pod(
        name=metadata["name"],
        uid=metadata["uid"],
        ip=status.get("podIP", ""),
        node=body.get("spec", {}).get("nodeName", ""),
        ready=bool(ready),
        revision=labels.get("pod-template-hash") or labels.get("controller-revision-hash", ""),
        labels=labels,
        restarts=sum(int(entry.get("restartCount", 0)) for entry in _lasting(body)),
        leaving="deletionTimestamp" in metadata,
        trouble=not_started(status),
        last_end=_last_end(body),
        ready_since=str(ready[0].get("lastTransitionTime", "")) if ready else "",
    )


def _lasting(body: Json) -> list[Json]:
    """The status of each container that runs as long as its pod; sidecars may be listed among the init containers."""
    status, early = body.get("status", {}), body.get("spec", {}).get("initContainers", [])
    sidecars = {one["name"] for one in early if one.get("restartPolicy") == "Always"}
    beside = [entry for entry in status.get("initContainerStatuses", []) if entry["name"] in sidecars]
    return [*status.get("containerStatuses", []), *beside]


def _last_end(body: Json) -> str:
    for entry in _lasting(body):
        ended = entry.get("lastState", {}).get("terminated")
        if ended:
            words = f"{ended.get('reason', 'ended')}, exit code {ended.get('exitCode', 'unknown')}"
            return f"{words}, at {ended['finishedAt']}" if ended.get("finishedAt") else words
    return ""


@dataclass(frozen=True, slots=True)
class PartState:
    """One workload of the profile beside its live state."""

    word: str  # the profile's word for it, such as "scheduler"
    name: str  # the workload's name
    exists: bool
    wanted: int  # what the profile promises, or what the autoscaler asks for within its bounds
    desired: int  # what the workload itself is set to
    exact: bool  # whether more than `wanted` is wrong, too
    revision: str  # hash of the present template; empty when unknown
    pods: Sequence[Pod]
    changed: datetime | None  # when the workload last made progress

    @property
    def ready(self) -> list[Pod]:
        """Pods that are ready, of the present revision, and not terminating."""
        return [pod for pod in self.living if pod.ready and pod.revision == (self.revision or pod.revision)]

    @property
    def living(self) -> list[Pod]:
        return [pod for pod in self.pods if not pod.leaving]

    @property
    def title(self) -> str:
        """Its name, with the profile's word for it before it where the name does not say it already."""
        return self.name if self.word in self.name else f"{self.word} {self.name}"

    def complaints(self) -> list[str]:
        """What is wrong; empty when the workload is complete."""
        return list(self.findings())

    def findings(self) -> list[Finding]:
        """The same with their codes."""
        title, ready = self.title, len(self.ready)
        if not self.exists:
            return [rules.INCOMPLETE.found(f"{title} is missing", passing=True)]
        old = [pod for pod in self.living if self.revision and pod.revision != self.revision]
        ready += sum(pod.ready for pod in old)  # they are told of once
        found: list[str] = []
        if ready < self.wanted:
            found.append(f"{title} has {ready} of {self.wanted} replicas")
        elif self.exact and len(self.living) > self.wanted:
            more = rules.INCOMPLETE.found(
                f"{title} has {len(self.living)} replicas instead of {self.wanted}", passing=True
            )
            text = (
                f"Put this into the profile's entry `{self.word}`: an entry without it means 1. "
                f"If {self.desired} replicas are not meant, scale {self.name} back to {self.wanted}."
            )
            change = Change(text, f"replicas: {self.desired}", recipe="profile-entry")
            found.append(more.changed_by([change] * (self.desired > self.wanted)))
        elif ready < self.desired:
            found.append(f"{title} has {ready} of the {self.desired} replicas it is set to")
        outdated = [f"{title}: {', '.join(pod.name for pod in old)} of an older revision"] if old else []
        troubled = [f"{pod.name} {pod.trouble}" for pod in self.living if pod.trouble]
        return [
            *as_findings(found, rules.INCOMPLETE),
            *as_findings(outdated, rules.OUTDATED_PODS),
            *as_findings(troubled, rules.INCOMPLETE),
        ]

    def __str__(self) -> str:
        return f"{self.name} {len(self.ready)}/{self.wanted}"


class Parts:
    """Reads the workloads of the profile from the cluster."""

    def __init__(self, cluster: Cluster, profile: Profile) -> None:
        self._cluster, self._profile = cluster, profile
        self.namespace = profile.cluster.namespace

    def bodies(self, word: str) -> list[Json]:
        """The API objects of a workload's pods, terminating ones included."""
        entry = self._profile.entry(word)
        return instances(self._cluster, self.namespace, entry) if entry.has_pods else []

    def pods(self, word: str) -> list[Pod]:
        """Terminating ones included."""
        return [self._read(body) for body in self.bodies(word)]

    def ready_pods(self, word: str) -> list[Pod]:
        return [pod for pod in self.pods(word) if pod.ready and not pod.leaving]

    def objects(self, word: str) -> list[Json]:
        """The objects that have a workload's pod template and replicas. Raises NotFound."""
        return objects_of(self._cluster, self.namespace, self._profile.entry(word))

    def state(self, word: str) -> PartState:
        part = self._profile.entry(word)
        name = " + ".join(part.names)
        try:
            found = self.objects(word)
        except NotFound as error:
            lacking = [one for one in part.names if f'"{one}"' in str(error)]
            return PartState(word, next(iter(lacking), name), False, 1, 0, False, "", (), None)
        desired = sum(map(desired_of, found))
        wanted, exact = self._wanted(part, desired)
        revision = self._revision(part, found[0]) if len(found) == 1 else ""  # each has its own
        changed = max(map(_last_progress, found))
        return PartState(word, name, True, wanted, desired, exact, revision, self.pods(word), changed)

    def states(self) -> list[PartState]:
        return [self.state(word) for word in self._profile.entries]

    def _read(self, body: Json) -> Pod:
        """A crash-looping pod is in trouble also while its containers run."""
        pod = read_pod(body)
        restarted = [one for one in crash_looping(body.get("status", {})) if self._cluster.now() < one.until]
        faults = history.spans(self._cluster) if restarted else ()
        again = [one for one in restarted if not any(span.covers(one.ended) for span in faults)]
        told = ", ".join(f"{one.container} ({one.why})" for one in again)
        return replace(pod, trouble=pod.trouble or f"restarts again and again: {told}") if again else pod

    def _wanted(self, part: model.WorkloadSection, desired: int) -> tuple[int, bool]:
        if part.autoscaler:
            return min(max(desired, part.autoscaler.min), part.autoscaler.max), True
        exact = isinstance(part.replicas, int)
        return part.least if exact else max(part.least, desired), exact

    def _revision(self, part: model.WorkloadSection, workload: Json) -> str:
        if part.kind != "Deployment":
            return str(workload.get("status", {}).get("updateRevision", ""))
        newest = max(replica_sets(self._cluster, self.namespace, part), key=_revision_number, default=None)
        return str(newest["metadata"]["labels"].get("pod-template-hash", "")) if newest else ""


def _revision_number(body: Json) -> int:
    return int(body["metadata"].get("annotations", {}).get("deployment.kubernetes.io/revision", 0))


def _last_progress(workload: Json) -> datetime:
    times = [workload["metadata"]["creationTimestamp"]]
    for condition in workload.get("status", {}).get("conditions", []):
        if condition["type"] == "Progressing":  # the time of the last rollout, not of the last change of a number
            times.append(condition.get("lastUpdateTime", times[0]))
    return max(datetime.fromisoformat(text) for text in times)


def since_delivery(states: Sequence[PartState], now: datetime) -> float:
    changes = [state.changed for state in states if state.changed]
    return (now - max(changes)).total_seconds() if changes else float("inf")


def are_complete() -> ComplaintMatcher[Sequence[PartState]]:
    """Matches when every workload has its pods, ready and of the present revision; never an empty list."""

    def complaints(states: Sequence[PartState]) -> list[str]:
        if not states:
            return ["no part at all was found"]
        return [text for state in states for text in state.complaints()]

    return without_complaints("every part present in the agreed number and ready", complaints)


class Target(Protocol):
    """What a workload needs of the installation that it belongs to."""

    cluster: Cluster
    profile: Profile
    namespace: str
    run: str

    @property
    def parts(self) -> Parts: ...

    @property
    def observer(self) -> Observer: ...

    def secret(self, place: str) -> str: ...

    def configured(self, place: str) -> str: ...


class Workload:
    """One entry of the profile: whether it is complete, whether a pod answers, and how one is hit by a fault."""

    def __init__(self, system: Target, name: str) -> None:
        self.system, self.name = system, name
        self.entry = system.profile.entry(name)
        self.aliases: dict[str, str] = {}  # what a confirmation may call a pod, beside its address -> its name

    @classmethod
    def processes_of(cls, entry: model.WorkloadSection) -> Sequence[Processes]:
        """The processes that do the work of such an entry, and that a fault kills or stops."""
        del entry
        return (Processes.APPLICATION,)

    @property
    def processes(self) -> Sequence[Processes]:
        return self.processes_of(self.entry)

    def pods(self) -> list[Pod]:
        """Terminating ones included."""
        return self.system.parts.pods(self.name)

    def ready_pods(self) -> list[Pod]:
        """Ready and not terminating."""
        return self.system.parts.ready_pods(self.name)

    def problems(self, deadline: Deadline) -> list[str]:
        """Pods that are missing, not ready or terminating."""
        del deadline  # the cluster answers at once
        state = self.system.parts.state(self.name)
        return [*state.complaints(), *(f"{pod.name} is leaving still" for pod in state.pods if pod.leaving)]

    def unsettled(self, deadline: Deadline) -> list[str]:
        """Nothing: the pods of a stateless workload may come and go at any time."""
        del deadline
        return []

    def findings(self, deadline: Deadline, only: Stops | None = None) -> list[Finding]:
        """What its settings say against a promise; with `only`, what stops that. Nothing, unless it is a store."""
        del deadline, only
        return []

    def has_primary_among(self, pods: Sequence[Pod]) -> bool:
        """Never, where all pods are alike."""
        del pods
        return False

    def never_settles(self) -> bool:
        """Whether its own settings keep `unsettled` from ever being empty: a broken promise, not a bad moment."""
        return False

    def evictable(self) -> list[Pod]:
        """The pods that maintenance would evict, in that order."""
        return self.ready_pods()

    def data_folders(self, pod: Pod) -> list[str]:
        """Where a pod says that it keeps its data. Raises Unknown when it cannot be asked."""
        raise Unknown(f"holdfast cannot ask {pod.name} where it keeps its data")

    def silence(self, ip: str, within: float, port: int = 0) -> str:
        """Pings this address and returns the error; empty when it answers well or has no health check.

        `port`: the Service's target port, if that is not known to be the pod's own.
        """
        if self.entry.grpc and port != self.entry.port:
            place, port = with_port(ip, port or self.entry.grpc), 0
            if wrong := grpc_health.trouble(self.system.observer, place, within):
                return wrong
        if not self.entry.health:
            return ""
        # No Host for a proxy's own health page: under the site's name it would be the application's.
        hosts = [site.host for site in self.system.profile.web.values() if site.workloads[-1:] == [self.name]]
        headers = {"Host": hosts[0]} if hosts else {}
        url = f"http://{with_port(ip, self.entry.health_port or port or self.entry.port)}{self.entry.health}"
        came = self.system.observer.ask_http(url, headers=headers, within=within)
        return "" if came.status == 200 else f"answers {came.status or came.error}"

    def place(self, pod: Pod) -> Place:
        return Place(self.system.namespace, pod.name, self.entry.container, self.entry.port)

    def lost(self, pod: Pod, loss: str = "deleted gently") -> Fault:
        """A pod is lost: "deleted gently"; "killed" and restarted in its pod; or killed and "deleted"."""
        if loss in ("killed", "crashed"):
            return ProcessesKilled(self.place(pod), self.processes)
        if loss == "deleted gently":
            return PodDeleted(self.system.namespace, pod.name)
        return PodsKilled(self.system.namespace, [pod.name])

    def stopped(self, pods: Sequence[Pod], seconds: float, left: int = 0) -> Fault:
        """Scales down to `left` pods, which removes these, and up again after `seconds`."""
        if self.entry.owner or self.entry.daemonset or len(self.entry.names) > 1:
            raise Unknown(f"{the(self.name)} is no single Deployment or StatefulSet, so it cannot be scaled down")
        names, kind = [pod.name for pod in pods], f"{self.entry.kind.lower()}s"
        return ScaledDown(self.system.namespace, kind, self.entry.name, names, seconds, left)

    def one_stopped(self, seconds: float) -> tuple[Fault, Pod]:
        """Scales a StatefulSet down by one pod. Raises Unknown for other kinds, or a single pod."""
        numbers = {int(pod.name.rpartition("-")[2]): pod for pod in self.ready_pods() if self.entry.statefulset}
        if len(numbers) < 2:
            raise Unknown(
                f"{the(self.name)} is no StatefulSet with two ready pods: none of them can be stopped for a while"
            )
        last = numbers[max(numbers)]  # a scale-down removes the highest ordinal first
        return self.stopped([last], seconds, len(numbers) - 1), last

    def frozen(self, pods: Sequence[Pod], seconds: float) -> Fault:
        """SIGSTOP for these pods, or the node agent where no shell can send that; they resume after `seconds`."""
        system, places = self.system, [self.place(pod) for pod in pods]
        if not why_no_agent(system.cluster, system.profile) and (
            system.profile.lacks.exec or any(unstoppable(system.cluster, one, self.processes) for one in places)
        ):
            settings, names = JobSettings(system.run, system.profile.observer), [pod.name for pod in pods]
            return ContainersFrozen(settings, system.namespace, names, seconds, self.entry.container)
        return ProcessesFrozen(places, self.processes, seconds)


def all_pods(system: Target) -> list[Pod]:
    return [pod for name in system.profile.entries for pod in system.parts.pods(name)]
