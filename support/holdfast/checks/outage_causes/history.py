"""When each pod was ready, and what else has happened during a change or a fault. Times are on the runner's clock."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from math import inf

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.platforms.instances import Pod
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection.injector import find_injector
from holdfast.scenario.world import World


@dataclass(slots=True)
class ReadyPeriod:
    """A period in which one pod of a website was ready. It starts at minus infinity for a pod from before."""

    workload: str
    start: float
    end: float = inf
    was_stopped: bool = False  # whether it ended with a shutdown or a kill, and not with a failed probe
    gone_at: float = -inf  # if that was seen

    def covers(self, moment: float) -> bool:
        return self.start <= moment < self.end


@dataclass(slots=True)
class JobRun:
    """A Job that began during the change."""

    name: str  # such as "Job migrate"
    start: float
    end: float = inf
    has_failed: bool = False


@dataclass(frozen=True, slots=True)
class Disturbance:
    """A node, or a pod other than the website's, went down."""

    at: float
    description: str


@dataclass(frozen=True, slots=True)
class PlatformHistory:
    """What is known about the platform since a change or a fault began."""

    began_at: float
    ready: Sequence[ReadyPeriod] = ()
    jobs: Sequence[JobRun] = ()
    disturbances: Sequence[Disturbance] = ()

    @property
    def workloads(self) -> list[str]:
        return list(dict.fromkeys(period.workload for period in self.ready))

    def ready_at(self, moment: float, workload: str) -> list[ReadyPeriod]:
        return [period for period in self.ready if period.workload == workload and period.covers(moment)]


def website_workloads(world: World) -> Sequence[str]:
    """Return the workloads of the website under test, or none if the scenario is about something else."""
    profile = world.installation.profile
    if world.subject in profile.stores:
        return ()
    return [name for name in profile.workloads if any(name in site.workloads for site in profile.web.values())]


def history_of(world: World) -> PlatformHistory:
    """Return the recorded history of the team's change, or else what the pods show after holdfast's own faults."""
    injector = find_injector(world)
    faults = injector.injected if injector else []
    recorded = world.things.find(PlatformHistory)
    if recorded and all(fault.started_at < recorded.began_at for fault in faults):
        return recorded
    hit_at: dict[str, float] = {}
    for fault in faults:
        for pod in fault.hit:
            hit_at.setdefault(pod.name, fault.started_at)
    began_at = min((fault.started_at for fault in faults), default=inf)

    ready: list[ReadyPeriod] = []
    incident = world.find_incident(Incident)
    for workload in website_workloads(world):
        before = incident.ready_pods_before.get(workload) if incident else None
        if before is None:  # nothing is known about the earlier pods, so one of them may have been ready throughout
            ready.append(ReadyPeriod(workload, -inf))
        current = world.installation.parts.ready_pods(workload)
        unharmed = {(pod.life, pod.ready_since) for pod in current}
        for pod in before or ():
            end = hit_at.pop(pod.name, inf)
            if (pod.life, pod.ready_since) in unharmed:  # a fault lists every pod that it might make restart
                end = inf
            ready.append(ReadyPeriod(workload, -inf, end, was_stopped=end < inf))
        ready.extend(_ready_since(world, workload, current, began_at))
    disturbances = [Disturbance(at, f"holdfast's fault hit {name}") for name, at in hit_at.items()]
    return PlatformHistory(began_at, ready, disturbances=disturbances)


def _ready_since(world: World, workload: str, pods: Sequence[Pod], began_at: float) -> Iterator[ReadyPeriod]:
    """Yield a period for each pod that has become ready after `began_at`, and still is."""
    offset = SYSTEM_CLOCK.now() - world.installation.platform.timestamp()
    for pod in pods:
        if pod.ready_since and (start := datetime.fromisoformat(pod.ready_since).timestamp() + offset) > began_at:
            yield ReadyPeriod(workload, start)
