"""The workloads of the profile and their pods.

`Workload` is one entry of the profile. It checks the health of its pods and builds the faults that hit them.
Both the pods and the faults come from its `Platform`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Protocol

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.base.explanation import Complaint, Explanation
from holdfast.base.hosts import with_port
from holdfast.base.waiting import Deadline
from holdfast.faults.base import Fault
from holdfast.faults.processes import ContainerRef
from holdfast.faults.scripts import Processes
from holdfast.kube import Cluster
from holdfast.observer.observer import Observer
from holdfast.platforms.base import Platform
from holdfast.platforms.faults import FaultTarget
from holdfast.platforms.faults import PodLoss as PodLoss
from holdfast.platforms.instances import InstanceReader, InstanceSpec
from holdfast.platforms.instances import Pod as Pod
from holdfast.platforms.instances import WorkloadState as WorkloadState
from holdfast.profiles import Profile
from holdfast.profiles.workload import WorkloadSection
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.findings.finding import Finding, Stops
lazy from holdfast.platforms.kubernetes.faults import only_namespace as only_namespace
lazy from holdfast.platforms.kubernetes.workloads import WorkloadReader as WorkloadReader
lazy from holdfast.platforms.kubernetes.workloads import read_pod as read_pod
lazy from holdfast.scenario.platform import grpc_health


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
        return self.system.platform.faults.lose(self.fault_target([pod]), loss)

    def scale_down_fault(self, pods: Sequence[Pod], seconds: float, left: int = 0) -> Fault:
        """Build the fault that scales down to `left` replicas, which removes `pods`, and up again after `seconds`."""
        return self.system.platform.faults.stop(self.fault_target(pods), seconds, left)

    def scale_down_by_one_fault(self, seconds: float) -> tuple[Fault, Pod]:
        """Build the fault that stops one pod for `seconds`, and return it with that pod.

        On Kubernetes it scales a StatefulSet down by one. It raises Unknown there for any other kind of workload, or if
        fewer than two pods are ready.
        """
        return self.system.platform.faults.stop_one(self.fault_target(self.ready_pods()), seconds)

    def freeze_fault(self, pods: Sequence[Pod], seconds: float) -> Fault:
        """Build the fault that freezes these pods: by SIGSTOP, or by the node agent if no shell can send that."""
        return self.system.platform.faults.freeze(self.fault_target(pods), seconds, self.system.run)

    def fault_target(self, pods: Sequence[Pod]) -> FaultTarget:
        """Describe these pods of the workload to the platform, which builds the faults."""
        return FaultTarget(self.system.profile, self.name, pods, self.processes)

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

    def host_of(self, service: str) -> str:
        """Return the DNS name by which the observer reaches a service beside this workload."""
        return self.system.platform.host_of(self.system.namespace, service)

    def spec_of(self, pod: Pod) -> InstanceSpec:
        """Return the variables, mounts and limits of the workload's container in this pod."""
        return self.system.parts.spec(self.name, pod)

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
    for workload, pods in pods_by_workload.items():
        if not pods:
            raise Unknown(f"{the(workload.name)} has no ready pod")
    targets = [workload.fault_target(pods) for workload, pods in pods_by_workload.items()]
    return next(iter(pods_by_workload)).system.platform.faults.lose_all(targets, loss)


class InstallationView(Protocol):
    """What a workload needs of the `Installation` that it belongs to."""

    profile: Profile
    namespace: str
    run: str

    @property
    def platform(self) -> Platform:
        """Where the system runs."""

    @property
    def cluster(self) -> Cluster:
        """The client for the Kubernetes API. Raises Skipped on any other platform."""

    @property
    def parts(self) -> InstanceReader:
        """The object that reads the profile's workloads and their pods from the platform."""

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
