"""Gives every stream of traffic an incident for the latest fault, so that any Then step can judge any fault."""

from __future__ import annotations

import copy
from dataclasses import dataclass
from math import inf

from holdfast.checks.workloads import fault_window, rollout
from holdfast.checks.workloads.hung_pod import HungPod
from holdfast.faults.base import Injection
from holdfast.scenario.incident import Incident, WorkloadIncident
from holdfast.scenario.injection.injector import find_injector
from holdfast.scenario.traffic import streams
from holdfast.scenario.world import World
from holdfast.stores.common.failover import Failover
from holdfast.verdicts.downtime import Moment
from holdfast.verdicts.recovery_budget import NOT_DERIVED


@dataclass(slots=True)
class RolloutIncident(WorkloadIncident):
    """A deployment. Its effect lasts until the last old pod is gone, although it is rolled back only later."""

    @property
    def is_ongoing(self) -> bool:
        """Whether the rollout may still be in progress."""
        return self.ended_early_at == inf

    def await_end(self) -> None:
        """Wait until the rollout is complete. Do not wait for a defective version, whose rollout never completes."""
        if self.is_ongoing and not self.traffic.running_probes.stopped and not rollout.is_stuck(self.world):
            self.ended_early_at = fault_window.await_end(self.world)

    def settle(self, limit: float = 0.0, since: Moment | None = None) -> None:
        """Wait for the rollout first, because requests may succeed until its very last pod is replaced."""
        self.await_end()
        WorkloadIncident.settle(self, limit, since)


def active_injections(world: World) -> list[Injection]:
    """Return the scenario's faults that have not been ended, the oldest first."""
    fault_injector = find_injector(world)
    return list(fault_injector.active_injections) if fault_injector else []


def record_change(world: World, injection: Injection) -> None:
    """Make a deployment or a hung pod the scenario's incident. The steps that cause these record no incident."""
    hung = world.things.find(HungPod)
    if injection in rollout.open_releases(world):
        world.incident = _incident_for(world, RolloutIncident, injection)
    elif hung and hung.injection is injection:
        world.incident = _incident_for(world, WorkloadIncident, injection)


def share(world: World) -> None:
    """Give the other streams the selected stream's incident, and the time at which its fault was ended."""
    source = world.find_incident(Incident)
    if source is None:
        return
    for name in streams.others(world):
        with streams.selecting(world, name):
            run = world.traffic.run
            incident = world.find_incident(Incident)
            if incident is None or incident.injection is not source.injection:
                if source.injection.before not in run.marks:
                    continue
                incident = _copy_for_stream(source, name)
                world.incident = incident
            if source.ended_early_at < inf:
                ended_at = source.traffic.run.to_suite_time(source.ended_early_at)
                incident.ended_early_at = ended_at - run.to_suite_time(0.0)


def _copy_for_stream(source: Incident, name: str) -> Incident:
    """Return an incident with the fault of `source`, and the traffic that is selected now."""
    is_another_store = isinstance(source, Failover) and name not in (source.noun, streams.CUSTOMERS)
    if is_another_store:
        incident = _incident_for(source.world, WorkloadIncident, source.injection)
        incident.ends_early = source.ends_early
        return incident
    incident = copy.copy(source)
    incident.traffic = source.world.traffic
    return incident


def _incident_for(world: World, kind: type[Incident], injection: Injection) -> Incident:
    incident = kind(world, world.traffic, None, missing="missing after the failure")
    incident.injection = injection
    incident.recovery_budget = NOT_DERIVED
    return incident
