"""Chooses the Kubernetes fault for each thing that can happen to an instance."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace

from holdfast.base.english import the
from holdfast.base.errors import Skipped, Unknown
from holdfast.base.progress import ProgressReporter
from holdfast.clusters import load_generator
from holdfast.faults import history
from holdfast.faults.base import Fault
from holdfast.faults.calls import ProxyFault
from holdfast.faults.crashes.sigkill import PodsCrashed, PodsKilled, ProcessesKilled
from holdfast.faults.held_down import PodsHeldDown
from holdfast.faults.load import LoadSpikeFault
from holdfast.faults.node_agent.effects import ContainersFrozen
from holdfast.faults.node_agent.fault import JobSettings, why_no_agent
from holdfast.faults.pods import PodDeleted, PodsDeleted
from holdfast.faults.processes import ContainerRef, ProcessesFrozen, why_cannot_freeze
from holdfast.faults.sizes import ScaledDown
from holdfast.kube import Cluster
from holdfast.observer.load import LoadPlan, LoadRun
from holdfast.platforms.faults import FaultTarget, PodLoss
from holdfast.platforms.instances import Pod
from holdfast.platforms.kubernetes.network import ClusterNetwork
from holdfast.profiles import Profile


@dataclass(frozen=True, slots=True)
class KubernetesFaults:
    """The `FaultBuilder` of a cluster."""

    cluster: Cluster

    def lose(self, target: FaultTarget, loss: PodLoss) -> Fault:
        (container,) = _containers_of(target)
        match loss:
            case PodLoss.CRASH:
                return ProcessesKilled(container, target.processes)
            case PodLoss.KILL:
                return PodsKilled(container.namespace, [container.pod])
            case PodLoss.SHUTDOWN:
                return PodDeleted(container.namespace, container.pod)

    def lose_all(self, targets: Sequence[FaultTarget], loss: PodLoss) -> Fault:
        crashes: list[ProcessesKilled] = []
        for target in targets:
            crashes.extend(ProcessesKilled(container, target.processes) for container in _containers_of(target))
        namespace = only_namespace(crash.namespace for crash in crashes)
        pod_names = list(dict.fromkeys(crash.place.pod for crash in crashes))
        match loss:
            case PodLoss.CRASH:
                return PodsCrashed(crashes)
            case PodLoss.KILL:
                return PodsKilled(namespace, pod_names)
            case PodLoss.SHUTDOWN:
                return PodsDeleted(namespace, pod_names)

    def freeze(self, target: FaultTarget, seconds: float, run: str) -> Fault:
        """Freeze the pods by SIGSTOP, or by the node agent if no shell can send that."""
        profile = target.profile
        agent_may_run = not why_no_agent(profile)
        if agent_may_run and not self._can_send_sigstop(target):
            settings = JobSettings(run, profile.observer)
            pod_names = [pod.name for pod in target.pods]
            return ContainersFrozen(settings, profile.cluster.namespace, pod_names, seconds, target.entry.container)
        return ProcessesFrozen(_containers_of(target), target.processes, seconds)

    def stop(self, target: FaultTarget, seconds: float, left: int) -> Fault:
        """Scale down to `left` replicas, which removes the target's pods, and up again after `seconds`."""
        entry = target.entry
        if entry.owner or entry.daemonset or len(entry.names) > 1:
            raise Skipped(f"{the(target.name)} is not a single Deployment or StatefulSet, so it cannot be scaled down")
        pod_names = [pod.name for pod in target.pods]
        return ScaledDown(
            target.profile.cluster.namespace, f"{entry.kind.lower()}s", entry.name, pod_names, seconds, left
        )

    def stop_one(self, target: FaultTarget, seconds: float) -> tuple[Fault, Pod]:
        """Scale a StatefulSet down by one. Raise Unknown for any other workload, or without two ready pods."""
        by_ordinal = {}
        if target.entry.statefulset:
            by_ordinal = {int(pod.name.rpartition("-")[2]): pod for pod in target.pods}
        if len(by_ordinal) < 2:
            raise Unknown(
                f"{the(target.name)} is not a StatefulSet with at least two ready pods, "
                "so a single pod cannot be stopped temporarily"
            )
        last_pod = by_ordinal[max(by_ordinal)]  # a scale-down removes the highest ordinal first
        return self.stop(replace(target, pods=[last_pod]), seconds, len(by_ordinal) - 1), last_pod

    def hold_down(self, target: FaultTarget, seconds: float) -> Fault:
        return PodsHeldDown(_containers_of(target), seconds)

    def generate_load(self, profile: Profile, plan: LoadPlan, run: str) -> tuple[Fault, LoadRun]:
        generator = load_generator.install_load_generator(self.cluster, profile.observer, ProgressReporter())
        load = LoadRun(self.cluster, plan, generator, run)
        return LoadSpikeFault(profile.cluster.namespace, load), load

    @property
    def network(self) -> ClusterNetwork:
        return ClusterNetwork(self.cluster)

    @property
    def proxy_fault(self) -> type[ProxyFault]:
        return ProxyFault

    def log_fault(self, fault: Fault, run: str) -> None:
        history.log_fault(self.cluster, fault.target, fault.seconds, run)

    def _can_send_sigstop(self, target: FaultTarget) -> bool:
        if target.profile.lacks.exec:
            return False
        return not any(why_cannot_freeze(self.cluster, place, target.processes) for place in _containers_of(target))


def _containers_of(target: FaultTarget) -> list[ContainerRef]:
    namespace, entry = target.profile.cluster.namespace, target.entry
    return [ContainerRef(namespace, pod.name, entry.container, entry.port) for pod in target.pods]


def only_namespace(namespaces: Iterable[str]) -> str:
    """Return the namespace of pods that one fault is to stop. Raise Skipped if they are in several."""
    distinct = sorted(set(namespaces))
    if len(distinct) > 1:
        raise Skipped(f"holdfast cannot stop pods in several namespaces at the same moment ({', '.join(distinct)})")
    return distinct[0]
