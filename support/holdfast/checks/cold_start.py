"""Cold start: everything is stopped at once, and must start again by itself with its data."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

lazy from hamcrest import equal_to

from holdfast.base.explanation import Complaint
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.faults.nodes import ClusterPowerOff
from holdfast.observer.run import ProbeRun
from holdfast.profiles.stores import DATABASE
from holdfast.scenario.incident import wait_until
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import PodLoss, Workload, all_pods
from holdfast.scenario.world import World
from holdfast.stores.common.failover import Failover, prepare_failover
from holdfast.verdicts import recovery_budget
lazy from holdfast.base.expect import expect
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.scenario.cleanup.recovery import SystemHealth, read_system_health
lazy from holdfast.scenario.injection.injector import injector, node_faults
lazy from holdfast.stores.common.store import store_of

POWER_BACK_S = 120.0  # seconds until every node is powered on again, even if holdfast has died


@dataclass(slots=True)
class ColdStart:
    """The state before a total outage, and the time from which recovery is measured."""

    restarts: Mapping[str, int]  # restart counts before the outage, by pod uid
    causes: Sequence[str] = ()  # messages about data that is not on a persistent volume
    since: float = 0.0  # on holdfast's clock


def _prepare_cold_start(world: World) -> tuple[Failover, ColdStart]:
    """Open an incident for the database, and record the pods' restart counts before the outage."""
    incident = prepare_failover(world, DATABASE)
    system = world.installation
    incident.causes = store_of(system, DATABASE).ephemeral_data_risks()
    start = ColdStart({pod.uid: pod.restarts for pod in all_pods(system)}, incident.causes)
    world.things.put(start)
    return incident, start


def delete_everything(world: World) -> Failover:
    """Kill and delete every pod of the system at once."""
    incident, start = _prepare_cold_start(world)
    system = world.installation
    pods = all_pods(system)
    workloads = [system.the(Workload, name) for name in system.profile.entries]
    targets = [workload.fault_target(workload.pods()) for workload in workloads]
    incident.inject(system.platform.faults.lose_all(targets, PodLoss.KILL), recovery_budget.startup_budget(), pods)
    start.since = incident.at
    return incident


def cut_all_power(world: World, seconds: float) -> Failover:
    """Power off all nodes at once, and power them on again after `seconds`.

    The observer goes down with them, so its journal is read for the last time just before the power cut.
    """
    incident, start = _prepare_cold_start(world)
    incident.missing = "missing after the power was back"
    fault, fault_injector = ClusterPowerOff(node_faults(world), POWER_BACK_S), injector(world)
    incident.recovery_budget = recovery_budget.startup_budget()
    incident.injection = fault_injector.inject(
        fault, [_FinalJournalReader(incident.traffic.run)], all_pods(world.installation)
    )
    incident.traffic.abandon()
    wait_until(world, SYSTEM_CLOCK.now() + seconds, "The wait for the end of the power cut timed out")
    start.since = SYSTEM_CLOCK.now()
    fault_injector.end(incident.injection)
    return incident


@dataclass(frozen=True, slots=True)
class _FinalJournalReader:
    """Reads the observer's journal each time a moment is marked, because the observer is about to lose power."""

    run: ProbeRun

    def mark(self, name: str) -> float:
        """Add a named timestamp to the journal, fetch the new entries, and return the timestamp."""
        at = self.run.mark(name)
        self.run.read()
        return at


def assert_cold_start_recovery(world: World, limit: float) -> None:
    """Raise Broken unless the system is healthy within `limit` seconds, accepts writes, and has no crash loops."""
    start, system = world.things.get(ColdStart), world.installation

    def complaints(health: SystemHealth) -> list[Complaint]:
        return [*start.causes, *health.problems] if health.problems else []

    matcher: ComplaintMatcher[SystemHealth] = without_complaints("every workload healthy again", complaints)
    remaining_s = max(0.0, limit - (SYSTEM_CLOCK.now() - start.since))
    reason = f"The system has not started again by itself within {limit:g} s"
    world.eventually(lambda deadline: read_system_health(system, deadline), matcher, remaining_s, reason)
    expect(system.try_write(), equal_to(""), "The system has restarted, but it does not accept new data")
    expect(count_restarts(system, start), restarted_at_most_once(), "A pod restarted more than once after the outage")


@dataclass(frozen=True, slots=True)
class RestartCounts:
    """How often each pod has restarted after it was first started again."""

    times: Mapping[str, int]


def count_restarts(system: Installation, start: ColdStart) -> RestartCounts:
    """Count each pod's restarts since the cold start, except for the one that the power cut itself caused."""
    expected = {uid: count + 1 for uid, count in start.restarts.items()}
    return RestartCounts(
        {pod.name_from(system.namespace): max(0, pod.restarts - expected.get(pod.uid, 0)) for pod in all_pods(system)}
    )


def restarted_at_most_once() -> ComplaintMatcher[RestartCounts]:
    """Match if there are pods, and none has restarted more than once."""

    def complaints(counts: RestartCounts) -> list[str]:
        if not counts.times:
            return ["there is no pod"]
        return [f"{name} has restarted {times} times" for name, times in counts.times.items() if times > 1]

    return without_complaints("every pod restarted once at most", complaints)
