"""Takes down a database or cache that a website uses, and checks that the website recovers after the store does."""

from __future__ import annotations

import contextlib
import re
from dataclasses import dataclass, replace
from functools import partial

from holdfast.base.errors import Broken, Skipped, Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks import served
from holdfast.checks.web.visitors import PageTraffic
from holdfast.faults import means
from holdfast.kube import ApiError
from holdfast.observer.writer_limits import limit_writers
from holdfast.profiles.stores import NO_PODS
from holdfast.scenario.incident import Incident, incident_of
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import PodLoss
from holdfast.scenario.traffic.watch import FULL_RECOVERY_S
from holdfast.scenario.world import World
from holdfast.stores.common import failover, failures
from holdfast.verdicts.downtime import Moment, downtime
lazy from holdfast.base.expect import expect
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.scenario.injection.injector import injector, unexplained_restarts
lazy from holdfast.scenario.judging.judgement import ExplainedVerdict
lazy from holdfast.scenario.traffic import OUTSIDE, Traffic, streams
lazy from holdfast.scenario.traffic.traffic_guard import guard_of
lazy from holdfast.stores.common.base_store import begin_writing, find_any_store
lazy from holdfast.stores.common.external import provider
lazy from holdfast.stores.common.external.provider import ProviderFailover

_WRITES_TO_PROVE_RECOVERY = 10  # consecutive successes
_LOG_TAIL_LINES = 500  # enough for several tracebacks
_READ_ONLY = re.compile(r"read[- ]only (?:transaction|replica|option)|ReadOnlySqlTransaction|\bREADONLY\b")


@dataclass(frozen=True, slots=True)
class Dependency:
    """The store that has crashed, and holdfast's own writer to it, which tells when it is back."""

    noun: str
    writer: Traffic
    event: str = "crashed"


def used_store(system: Installation, name: str, noun: str) -> str:
    """Return the name of the store that a step refers to. An empty `name` means the only store that the website uses.

    Raise Unknown if the website does not use that store, or if it is not of the kind `noun`, such as "database".
    """
    profile = system.profile
    uses = profile.stores_used_by(profile.site)
    if not name and len(uses) == 1:
        name = uses[0]
    if name not in uses or noun not in ("", profile.stores[name].noun):
        raise Unknown(f"the step must name one of the stores that the website `uses`: {', '.join(uses) or 'none'}")
    return name


def declare_crash(name: str = "", noun: str = "") -> Hit:
    """Declare to the safety guards that `crash` will hit the primary of this store.

    Once the store has been resolved, "the database" or "the cache" refers to it in later steps.
    """

    def select(system: Installation) -> list[str]:
        used = used_store(system, name, noun)
        system.store_names_by_noun[system.profile.stores[used].noun] = used
        return [used]

    return Hit(means.CRASH, Whom.PRIMARY, select)


def declare_failover(system: Installation, name: str, noun: str) -> Hit:
    """Declare to the safety guards which store `fail_over` will hit."""
    chosen = declare_crash(name, noun)
    return replace(provider.declare_provider_failover(system, chosen.workloads(system)[0]), of=chosen.of)


def crash(world: World, name: str = "", noun: str = "") -> None:
    """Crash the primary of a store that the scenario's website uses, or any member if it has no primary.

    Without a name, the store is the only one that it uses.
    """
    system = world.installation
    (name,) = declare_crash(name, noun).workloads(system)
    entry = system.profile.stores[name]
    if not entry.has_pods:
        raise Skipped(NO_PODS)
    _start_store_writer(world, entry.noun)
    lose = failures.lose_primary if entry.has_leader else failures.lose_member
    world.incident = lose(world, entry.noun, PodLoss.CRASH)


def fail_over(world: World, name: str, noun: str) -> None:
    """Ask the provider of a managed store that the website uses to fail it over."""
    declare_crash(name, noun).workloads(world.installation)
    provider.require_failover_allowed(world, noun)
    _start_store_writer(world, noun, "failed over")
    world.incident = provider.fail_over(world, noun)


def _start_store_writer(world: World, noun: str, event: str = "crashed") -> None:
    """Start a light stream of writes directly to the store, to measure when it recovers.

    `event` is the fault's name in later messages, such as "failed over".
    """
    injector(world)  # raises if faults are not allowed, before anything is written
    if noun in streams.others(world):
        with streams.selecting(world, noun):
            world.things.put(Dependency(noun, world.traffic, event))
        return
    store = find_any_store(world.installation, noun)
    if (traffic := world.find_traffic()) and (traffic.run.read().is_slow or traffic.run.journal.is_ramping):
        guard_of(world).warm_up()  # first, because it may take longer than the writer runs
    with limit_writers(light=True):
        writer = begin_writing(store)
    world.clean_ups.add(f"stop the writer to the {noun}", lambda: _stop_writer(writer))
    guard_of(world).add_companion(writer, f'the store "{store.name}"')
    world.things.put(Dependency(noun, writer, event))


def _stop_writer(writer: Traffic) -> None:
    writer.stop_all()


def judge_after_store_recovery(world: World, limit: float) -> ExplainedVerdict:
    """Judge whether the website recovered within `limit` seconds after its store accepted writes again."""
    incident, dependency = incident_of(world), world.things.get(Dependency)
    recovery = _await_store_recovery(incident, dependency)
    began = "command began" if isinstance(incident, ProviderFailover) else "crash"
    earliest_s = recovery.earliest - incident.fault_started_at
    latest_s = recovery.latest - incident.fault_started_at
    when = f"{earliest_s:.1f} to {latest_s:.1f} s after the {began}"
    judged = incident.judge(
        limit, recovery, figures=[(f"{dependency.noun} back", when)], after=f"the {dependency.noun} was back"
    )
    if judged.verdict.kind != "broken":
        return judged
    causes = _describe_restarts(world) or [
        *_detect_stale_connections(incident, recovery),
        _describe_remaining_failures(incident, dependency, limit, recovery),
    ]
    return replace(judged, causes=[*causes, *judged.causes])


def _detect_stale_connections(incident: Incident, recovery: Moment) -> list[str]:
    """Return a cause if the website's responses or logs still show read-only errors after a managed failover."""
    if not isinstance(incident, ProviderFailover):
        return []
    traffic, system = incident.traffic, incident.system
    texts = [attempt.error for attempt in traffic.attempts(*traffic.judged_probes) if attempt.start > recovery.latest]
    since = max(1, int(SYSTEM_CLOCK.now() - traffic.run.to_suite_time(recovery.latest)))
    for name in system.website_workloads:
        with contextlib.suppress(ApiError):
            read = partial(system.platform.logs, container=system.profile.entry(name).container or None, since_s=since)
            texts += [read(pod.namespace, pod.name, tail=_LOG_TAIL_LINES) for pod in system.parts.ready_pods(name)]
    if any(map(_READ_ONLY.search, texts)):
        return ["writes go to a read-only server: the website keeps its connections to the former primary"]
    return []


def _describe_remaining_failures(incident: Incident, dependency: Dependency, limit: float, recovery: Moment) -> str:
    """Describe which of the website's requests still fail after its store has recovered."""
    traffic = incident.traffic
    if OUTSIDE in traffic.specification.peer_probes:
        inside = [probe for probe in traffic.endpoint_probes if probe != OUTSIDE]
        kinds = {incident.measure_endpoint(probe, limit, recovery).verdict.kind for probe in inside}
        if "broken" not in kinds:
            served_inside = ", while those from inside are served" if kinds == {"kept"} else ""
            return f"requests from outside the cluster go on failing{served_inside}"
    if incident.measure(traffic.leading, recovery).evidence.relapses.count > 1:
        return f"requests go on failing although the {dependency.noun} is back"
    return f"the website keeps failing although its {dependency.noun} is back"


def _await_store_recovery(incident: Incident, dependency: Dependency) -> Moment:
    """Return when the store took writes again, on the clock of the website's traffic. Raise Broken if it never did."""
    writer = dependency.writer.copy_with(min_successes=_WRITES_TO_PROVE_RECOVERY, max_rate=0.0)
    clock_offset = writer.run.to_suite_time(0.0) - incident.traffic.run.to_suite_time(0.0)
    by_provider = incident if isinstance(incident, ProviderFailover) else None
    writer.settle(
        incident.injected_at - clock_offset, by_provider.recovery_timeout_s if by_provider else FULL_RECOVERY_S
    )
    writer.run.read()
    writes = []
    for write in writer.run.journal.attempts(writer.leading):
        if write.start < writer.fault_watch.settled_until:
            writes.append(write.shifted_by(clock_offset))

    bounds = downtime(writes, incident.fault_started_at)
    if not bounds.recovered:
        if by_provider and writer.run.journal.ended and bounds.lower <= by_provider.provider_fault.back_within:
            raise Unknown(
                f"holdfast stopped writing before the {dependency.noun}'s time to recover was up; "
                f"it was down for {bounds}"
            )
        observations = list(by_provider.address_problems()) if by_provider else []
        observations.append(f"no write confirmed for {bounds}")
        raise Broken(Explanation(f"The {dependency.noun} did not come back by itself.", observations=observations))

    last_outage = max(bounds.outages, key=lambda outage: outage.recovered_at, default=None)
    if last_outage:
        return Moment(min(last_outage.last_failed, last_outage.recovered_at), last_outage.recovered_at)
    return by_provider.failover_moment if by_provider else Moment(incident.fault_started_at, incident.injected_at)


def _describe_restarts(world: World) -> list[str]:
    """Return a message for each of the website's pods that was restarted or replaced since the fault."""
    workloads = [served.find_restarted_pods(incident_of(world), name) for name in world.installation.website_workloads]
    if not any(workload.number for workload in workloads):
        raise Unknown("there were no pods before the fault, so restarts cannot be checked")
    changed: list[str] = []
    for workload in workloads:
        changed.extend(workload.changed)
    if not changed:
        return []
    messages = []
    if dependency := world.things.find(Dependency):
        messages.append(f"pods were restarted after the {dependency.noun} had {dependency.event}")
    messages.extend(unexplained_restarts(world) or [f"{name} was restarted or replaced" for name in changed])
    return messages


def assert_website_not_restarted(world: World) -> None:
    """Raise Broken if a pod of the website has restarted since the fault.

    Raise Skipped if the tested page turned out not to need the store that was down.
    """
    incident = incident_of(world)
    if not incident.traffic.fault_watch.given_up:
        incident.settle()
    no_restarts: ComplaintMatcher[list[str]] = without_complaints("no pod restarted or replaced", list)
    expect(_describe_restarts(world), no_restarts, "A pod of the website did not keep running")
    traffic, dependency = incident.traffic, world.things.find(Dependency)
    if not dependency:
        return
    if any(not attempt.ok for attempt in traffic.attempts(traffic.leading) if attempt.end >= incident.fault_started_at):
        return
    if isinstance(traffic, PageTraffic):
        raise Skipped(
            f"the tested page does not need the {dependency.noun}: name a `journey` or a `page` that needs it"
        )
    world.remarks.append(f"No journey failed while the {dependency.noun} was down.")


# Maps a step's wording for the start of the recovery time to the function that judges it.
MOMENTS = {**failover.JUDGES_BY_START_MOMENT, "after it is back": judge_after_store_recovery}
