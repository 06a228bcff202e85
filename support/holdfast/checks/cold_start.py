"""Everything stopped at once: the system starts again by itself, with what it had."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.faults.crashes import PodsKilled
from holdfast.faults.nodes import ClusterPowerOff
from holdfast.kube import Json
from holdfast.kube.workloads import claims_of
from holdfast.observer import recovery_budget
from holdfast.observer.run import ProbeRun
from holdfast.scenario.fault_injection import injector, node_faults
from holdfast.scenario.incident import wait_until
from holdfast.scenario.installation import Installation
from holdfast.scenario.recovery import SystemHealth, read_strength
from holdfast.scenario.workloads import all_pods
from holdfast.scenario.world import World
from holdfast.stores.postgres.failover import Failover

_POWER_BACK_S = 120.0  # seconds until every machine has its power back at the latest, also when the suite has died
_DIRECTORY = "SHOW data_directory"


@dataclass(slots=True)
class ColdStart(Failover):
    """When the system could begin to start again, and what it was like before."""

    since: float = field(default=0.0, kw_only=True)  # on the suite's clock
    restarts: Mapping[str, int] = field(default_factory=dict, kw_only=True)  # of each instance before, by its identity

    def look_before(self) -> None:
        """Notes how often each instance has restarted, and data that nothing would outlive."""
        self.restarts = {pod.uid: pod.restarts for pod in all_pods(self.system)}
        self.causes = not_persistent(self.system)


def delete_everything(world: World) -> ColdStart:
    """Every instance of the system is killed and deleted at once."""
    incident, system = ColdStart.begin(world), world.installation
    incident.look_before()
    pods = all_pods(system)
    incident.strike(PodsKilled(system.namespace, [pod.name for pod in pods]), recovery_budget.delivered(), pods)
    incident.since = incident.at
    return incident


def cut_all_power(world: World, seconds: float) -> ColdStart:
    """All machines lose their power at once, and have it back after so many seconds.

    The observer is lost with them: what its customers were told is read until the last moment, nothing after it.
    """
    incident = ColdStart.begin(world)
    incident.look_before()
    incident.missing = "missing after the power was back"
    fault, ready = ClusterPowerOff(node_faults(world), _POWER_BACK_S), injector(world)
    incident.bar = recovery_budget.delivered()
    incident.injection = ready.inject(fault, [_LastLook(incident.traffic.run)], all_pods(world.installation))
    incident.traffic.abandon()
    wait_until(world, SYSTEM_CLOCK.now() + seconds, "The machines do not stay without power")
    incident.since = SYSTEM_CLOCK.now()
    ready.end(incident.injection)
    return incident


@dataclass(frozen=True, slots=True)
class _LastLook:
    """Marks a moment and reads what the observer has written until then."""

    run: ProbeRun

    def mark(self, name: str) -> float:
        """See holdfast.faults.base.Marker."""
        at = self.run.mark(name)
        self.run.read()
        return at


def demand_whole(world: World, limit: float) -> None:
    """Raises Broken unless everything is whole and the system stores, in time, without restarts in vain."""
    start, system = ColdStart.of(world), world.installation

    def complaints(strength: SystemHealth) -> list[str]:
        return [*start.causes, *strength.problems] if strength.problems else []

    matcher: ComplaintMatcher[SystemHealth] = without_complaints("everything whole again", complaints)
    left = max(0.0, limit - (SYSTEM_CLOCK.now() - start.since))
    reason = f"The shop has not started again by itself within {limit:g} s"
    world.eventually(lambda deadline: read_strength(system, deadline), matcher, left, reason)
    expect(system.refused_write(), equal_to(""), "Everything has started again and nothing new can be stored")
    expect(restarted(start), at_most_once(), "An instance has restarted again and again")


@dataclass(frozen=True, slots=True)
class StartedAgain:
    """How often each instance has restarted after it was first started again."""

    times: Mapping[str, int]


def restarted(start: ColdStart) -> StartedAgain:
    """An instance that is still the same was started again once by the loss of power: that is no restart in vain."""
    stopped = {uid: count + 1 for uid, count in start.restarts.items()}
    return StartedAgain({pod.name: max(0, pod.restarts - stopped.get(pod.uid, 0)) for pod in all_pods(start.system)})


def at_most_once() -> ComplaintMatcher[StartedAgain]:
    """Matches when no instance has restarted more than once; no instance at all proves nothing."""

    def complaints(seen: StartedAgain) -> list[str]:
        if not seen.times:
            return ["there is no instance"]
        return [f"{name} has restarted {times} times" for name, times in seen.times.items() if times > 1]

    return without_complaints("every instance restarted once at most", complaints)


def not_persistent(system: Installation) -> list[str]:
    """Database members whose data lies on nothing that outlives them, as a cause; empty when all data is kept."""
    database = system.database
    directory = str(system.sql.value(database.leader_address, _DIRECTORY))
    bodies, container = system.parts.bodies(database.name), database.entry.container
    lost = [body["metadata"]["name"] for body in bodies if not is_on_claim(body, container, directory)]
    return [f"database data is not on a persistent volume: {', '.join(sorted(lost))}"] if lost else []


def is_on_claim(pod: Json, container: str, directory: str) -> bool:
    """Whether the mount that holds a directory of a container belongs to a claim."""
    mounts = [
        mount
        for one in pod["spec"]["containers"]
        if one["name"] == container
        for mount in one.get("volumeMounts", [])
        if f"{directory}/".startswith(f"{mount['mountPath'].rstrip('/')}/")
    ]
    if not mounts:
        return False
    nearest = max(mounts, key=lambda mount: len(mount["mountPath"]))
    return nearest["name"] in claims_of(pod)
