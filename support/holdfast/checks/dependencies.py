"""A website while a database or cache that it uses is lost: when that is back, and what the website did meanwhile."""

from __future__ import annotations

import contextlib
import re
from dataclasses import dataclass, replace
from functools import partial

from holdfast.base.errors import Broken, Skipped, Unknown
from holdfast.base.expect import expect
from holdfast.base.explanation import Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks import served
from holdfast.checks.web.visitors import Visitors
from holdfast.failover import failover, failures
from holdfast.failover.base_store import any_store_of, begin_writing
from holdfast.failover.external import provider
from holdfast.failover.external.provider import ProviderFailover
from holdfast.faults import means
from holdfast.kube import ApiError
from holdfast.observer.writer_limits import limit_writers
from holdfast.profiles.stores import NO_PODS
from holdfast.scenario.incident import Incident, incident_of
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.injection.injector import injector, unexplained_restarts
from holdfast.scenario.judging.judgement import Judged
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import PodLoss
from holdfast.scenario.traffic import OUTSIDE, Traffic
from holdfast.scenario.traffic.traffic_guard import guard_of
from holdfast.scenario.traffic.watch import FULL_STRENGTH_S
from holdfast.scenario.world import World
from holdfast.verdicts.downtime import Moment, downtime

_SHOW_IT_WORKS = 10  # writes in a row that show that the store is back
_LINES = 500  # of the log of each pod, which hold several tracebacks
_READ_ONLY = re.compile(r"read[- ]only (?:transaction|replica|option)|ReadOnlySqlTransaction|\bREADONLY\b")


@dataclass(frozen=True, slots=True)
class Dependency:
    """The store that has crashed, and holdfast's own writer to it, which tells when it is back."""

    noun: str
    writer: Traffic
    event: str = "crashed"


def used_store(system: Installation, name: str, noun: str) -> str:
    """The store of this name, or the only one. Raises Unknown unless the scenario's website uses it."""
    profile = system.profile
    uses = profile.site.uses
    name = name or (uses[0] if len(uses) == 1 else "")
    if name not in uses or noun not in ("", profile.stores[name].noun):
        raise Unknown(f"the step must name one of the stores that the website `uses`: {', '.join(uses) or 'none'}")
    return name


def crash_of(name: str = "", noun: str = "") -> Hit:
    """The record of `crash`. Once it is located, later sentences mean this store by its noun."""

    def select(system: Installation) -> list[str]:
        used = used_store(system, name, noun)
        system.stores_meant[system.profile.stores[used].noun] = used
        return [used]

    return Hit(means.CRASH, Whom.PRIMARY, select)


def failover_of(system: Installation, name: str, noun: str) -> Hit:
    """The record of `fail_over`."""
    chosen = crash_of(name, noun)
    return replace(provider.hit_of(system, chosen.workloads(system)[0]), of=chosen.of)


def crash(world: World, name: str = "", noun: str = "") -> None:
    """Crash the primary of a store that the scenario's website uses, or any member if it has no leader.

    Without a name, the store is the only one that it uses.
    """
    system = world.installation
    (name,) = crash_of(name, noun).workloads(system)
    entry = system.profile.stores[name]
    if not entry.has_pods:
        raise Skipped(NO_PODS)
    _write_beside(world, entry.noun)
    lose = failures.lose_leader if entry.has_leader else failures.lose_member
    world.incident = lose(world, entry.noun, PodLoss.CRASH)


def fail_over(world: World, name: str, noun: str) -> None:
    """The provider of a store that the scenario's website uses is asked for a failover."""
    crash_of(name, noun).workloads(world.installation)
    provider.admit(world, noun)
    _write_beside(world, noun, "failed over")
    world.incident = provider.fail_over(world, noun)


def _write_beside(world: World, noun: str, event: str = "crashed") -> None:
    injector(world)  # nothing is written where nothing may be broken
    store = any_store_of(world.installation, noun)
    if (traffic := world.find_traffic()) and (traffic.run.read().is_slow or traffic.run.journal.is_ramping):
        guard_of(world).warm_up()  # first, because it may take longer than the writer runs
    with limit_writers(light=True):
        writer = begin_writing(store)
    world.clean_ups.add(f"stop the writer to the {noun}", lambda: _stop(writer))
    guard_of(world).add_companion(writer, f'the store "{store.name}"')
    world.things.put(Dependency(noun, writer, event))


def _stop(writer: Traffic) -> None:
    writer.stop_all()


def judge_after_return(world: World, limit: float) -> Judged:
    """Whether customers were served again for good `limit` seconds after the store took writes again."""
    incident, crashed = incident_of(world), world.things.get(Dependency)
    back = _back(incident, crashed)
    began = "command began" if isinstance(incident, ProviderFailover) else "crash"
    when = f"{back.after - incident.fault:.1f} to {back.before - incident.fault:.1f} s after the {began}"
    judged = incident.judge(limit, back, figures=[(f"{crashed.noun} back", when)], after=f"the {crashed.noun} was back")
    if judged.verdict.kind != "broken":
        return judged
    causes = _restarts(world) or [*_on_former_primary(incident, back), _still(incident, crashed, limit, back)]
    return replace(judged, causes=[*causes, *judged.causes])


def _on_former_primary(incident: Incident, back: Moment) -> list[str]:
    """Whether the website's answers or logs tell of refused writes, while new connections reach a primary."""
    if not isinstance(incident, ProviderFailover):
        return []
    traffic, system = incident.traffic, incident.system
    said = [one.error for one in traffic.attempts(*traffic.judged_probes) if one.start > back.before]
    since = max(1, int(SYSTEM_CLOCK.now() - traffic.run.to_suite_time(back.before)))
    for name in system.serving:
        with contextlib.suppress(ApiError):
            read = partial(system.cluster.logs, container=system.profile.entry(name).container or None, since_s=since)
            said += [read(system.namespace, pod.name, tail=_LINES) for pod in system.parts.ready_pods(name)]
    if any(map(_READ_ONLY.search, said)):
        return ["writes go to a read-only server: the website keeps its connections to the former primary"]
    return []


def _still(incident: Incident, crashed: Dependency, limit: float, back: Moment) -> str:
    """What goes on failing after the store is back."""
    traffic = incident.traffic
    if OUTSIDE in traffic.specification.peer_probes:
        inside = [probe for probe in traffic.endpoint_probes if probe != OUTSIDE]
        kinds = {incident.way(probe, limit, back).verdict.kind for probe in inside}
        if "broken" not in kinds:
            served_inside = ", while those from inside are served" if kinds == {"kept"} else ""
            return f"requests from outside the cluster go on failing{served_inside}"
    if incident.measure(traffic.leading, back).evidence.relapses.count > 1:
        return f"requests go on failing although the {crashed.noun} is back"
    return f"the website stays broken although its {crashed.noun} is back"


def _back(incident: Incident, crashed: Dependency) -> Moment:
    """Return when the store took writes again, on the clock of the website's traffic. Raise Broken if it never did."""
    writer = replace(crashed.writer)  # a copy, so that these settings apply only to this wait
    writer.specification = replace(writer.specification, min_successes=_SHOW_IT_WORKS, max_rate=0.0)
    clock_offset = writer.run.to_suite_time(0.0) - incident.traffic.run.to_suite_time(0.0)
    by_provider = incident if isinstance(incident, ProviderFailover) else None
    writer.settle(incident.in_effect - clock_offset, by_provider.patience if by_provider else FULL_STRENGTH_S)
    writer.run.read()
    writes = []
    for write in writer.run.journal.attempts(writer.leading):
        if write.start < writer.fault_watch.settled_until:
            writes.append(write.moved(clock_offset))

    bounds = downtime(writes, incident.fault)
    if not bounds.recovered:
        if by_provider and writer.run.journal.ended and bounds.lower <= by_provider.asked.back_within:
            raise Unknown(
                f"holdfast's writer ended while the {crashed.noun} still had time to come back: away for {bounds}"
            )
        observations = list(by_provider.misled()) if by_provider else []
        observations.append(f"no write confirmed for {bounds}")
        raise Broken(Explanation(f"The {crashed.noun} did not come back by itself.", observations=observations))

    last_outage = max(bounds.outages, key=lambda outage: outage.back, default=None)
    if last_outage:
        return Moment(min(last_outage.last_failed, last_outage.back), last_outage.back)
    return by_provider.moved if by_provider else Moment(incident.fault, incident.in_effect)


def _restarts(world: World) -> list[str]:
    """The restarts of the website's pods since the fault."""
    lives = [served.lives(incident_of(world), part) for part in world.installation.serving]
    if not any(one.number for one in lives):
        raise Unknown("no instance was there before the fault")
    if not (changed := [text for one in lives for text in one.changed]):
        return []
    crashed = world.things.find(Dependency)
    cause = [f"instances were restarted after the {crashed.noun} had {crashed.event}"] if crashed else []
    return [*cause, *(unexplained_restarts(world) or [f"{name} was restarted or replaced" for name in changed])]


def demand_no_restart(world: World) -> None:
    """Raises Broken when a pod of the website has restarted since the fault; Skipped when nothing could be shown."""
    incident = incident_of(world)
    if not incident.traffic.fault_watch.given_up:
        incident.settle()
    none: ComplaintMatcher[list[str]] = without_complaints("no pod restarted or replaced", list)
    expect(_restarts(world), none, "An instance of the website did not keep running")
    traffic, crashed = incident.traffic, world.things.find(Dependency)
    if not crashed or any(not one.ok for one in traffic.attempts(traffic.leading) if one.end >= incident.fault):
        return
    if isinstance(traffic, Visitors):
        raise Skipped(f"its page was served without the {crashed.noun}: name a `journey` or a `page` that needs it")
    world.remarks.append(f"No journey failed while the {crashed.noun} was away.")


# The moment from which recovery time counts, by the features' wording.
MOMENTS = {**failover.MOMENTS, "after it is back": judge_after_return}
