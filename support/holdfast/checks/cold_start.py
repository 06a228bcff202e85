"""Cold start: everything is stopped at once, and must start again by itself with its data."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from hamcrest import equal_to

from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.failover.failover import Failover, begin
from holdfast.failover.led_store import store_of
from holdfast.faults.crashes import PodsKilled
from holdfast.faults.nodes import ClusterPowerOff
from holdfast.observer.run import ProbeRun
from holdfast.profiles.stores import DATABASE
from holdfast.scenario.cleanup.recovery import SystemHealth, read_system_health
from holdfast.scenario.incident import wait_until
from holdfast.scenario.injection.injector import injector, node_faults
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import all_pods
from holdfast.scenario.world import World
from holdfast.verdicts import recovery_budget

POWER_BACK_S = 120.0  # seconds until every node is powered on again, even if holdfast has died


@dataclass(slots=True)
class ColdStart:
    """When the system could begin to start again, and what it was like before."""

    restarts: Mapping[str, int]  # of each pod before, by uid
    causes: Sequence[str] = ()  # data that no volume keeps
    since: float = 0.0  # on the suite's clock


def _begin(world: World) -> tuple[Failover, ColdStart]:
    incident, system = begin(world, DATABASE), world.installation
    incident.causes = store_of(system, DATABASE).not_persistent()
    world.things.put(start := ColdStart({pod.uid: pod.restarts for pod in all_pods(system)}, incident.causes))
    return incident, start


def delete_everything(world: World) -> Failover:
    """Every pod of the system is killed and deleted at once."""
    (incident, start), system = _begin(world), world.installation
    pods = all_pods(system)
    incident.strike(PodsKilled(system.namespace, [pod.name for pod in pods]), recovery_budget.delivered(), pods)
    start.since = incident.at
    return incident


def cut_all_power(world: World, seconds: float) -> Failover:
    """Powers all nodes off at once, and on again after `seconds`.

    The observer is lost with them: its journal is read until the last moment, nothing after it.
    """
    incident, start = _begin(world)
    incident.missing = "missing after the power was back"
    fault, ready = ClusterPowerOff(node_faults(world), POWER_BACK_S), injector(world)
    incident.bar = recovery_budget.delivered()
    incident.injection = ready.inject(fault, [_LastLook(incident.traffic.run)], all_pods(world.installation))
    incident.traffic.abandon()
    wait_until(world, SYSTEM_CLOCK.now() + seconds, "The machines do not stay without power")
    start.since = SYSTEM_CLOCK.now()
    ready.end(incident.injection)
    return incident


@dataclass(frozen=True, slots=True)
class _LastLook:
    """Marks a moment and reads what the observer has written until then."""

    run: ProbeRun

    def mark(self, name: str) -> float:
        at = self.run.mark(name)
        self.run.read()
        return at


def demand_whole(world: World, limit: float) -> None:
    """Raises Broken unless everything recovers and takes writes, in time and without needless restarts."""
    start, system = world.things.get(ColdStart), world.installation

    def complaints(strength: SystemHealth) -> list[str]:
        return [*start.causes, *strength.problems] if strength.problems else []

    matcher: ComplaintMatcher[SystemHealth] = without_complaints("everything whole again", complaints)
    left = max(0.0, limit - (SYSTEM_CLOCK.now() - start.since))
    reason = f"The system has not started again by itself within {limit:g} s"
    world.eventually(lambda deadline: read_system_health(system, deadline), matcher, left, reason)
    expect(system.refused_write(), equal_to(""), "Everything has started again and nothing new can be stored")
    expect(restarted(system, start), at_most_once(), "An instance has restarted again and again")


@dataclass(frozen=True, slots=True)
class RestartCounts:
    """How often each pod has restarted after it was first started again."""

    times: Mapping[str, int]


def restarted(system: Installation, start: ColdStart) -> RestartCounts:
    """A pod that is still the same was restarted once by the power loss, which is not counted."""
    stopped = {uid: count + 1 for uid, count in start.restarts.items()}
    return RestartCounts({pod.name: max(0, pod.restarts - stopped.get(pod.uid, 0)) for pod in all_pods(system)})


def at_most_once() -> ComplaintMatcher[RestartCounts]:
    """Matches when no pod has restarted more than once; no pod at all proves nothing."""

    def complaints(seen: RestartCounts) -> list[str]:
        if not seen.times:
            return ["there is no pod"]
        return [f"{name} has restarted {times} times" for name, times in seen.times.items() if times > 1]

    return without_complaints("every pod restarted once at most", complaints)
