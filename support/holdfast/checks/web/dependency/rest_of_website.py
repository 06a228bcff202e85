"""Judges whether the part of a website that needs no dependency has kept working while one was slow or down."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.base.english import the
from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline
from holdfast.checks.web.dependency.outage import INDEPENDENT_PROBE
from holdfast.facts.attach import attach_table
from holdfast.faults.node_agent.dependency import DependencyDisturbed
from holdfast.scenario.incident import Incident, incident_of
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt

_MIN_REQUESTS = 30  # that begin during the fault
_IN_FLIGHT_TIMEOUT_S = 30.0
_LIMIT_THE_CALLS = "Give the calls a short timeout, and limit how many workers may wait for them."


@dataclass(frozen=True, slots=True)
class RestOfWebsite:
    """What happened during the fault to the page that must keep working, and to the website's pods."""

    dependency: str
    page: str
    attempts: Sequence[Attempt]
    unready_workloads: Sequence[str] = ()  # none of their pods stayed ready


def observe(world: World) -> RestOfWebsite:
    """Wait for the end of the fault, and return what happened. Raise Unknown if that was not measured."""
    incident = incident_of(world)
    fault, traffic = incident.injection.fault, incident.traffic
    if not isinstance(fault, DependencyDisturbed):
        raise Unknown('this step needs an earlier one such as `the dependency "NAME" does not respond for 30 seconds`')
    fault_end = incident.end().earliest

    def read_attempts(_: Deadline) -> list[Attempt]:
        attempts = traffic.attempts(INDEPENDENT_PROBE)
        return [attempt for attempt in attempts if incident.fault_started_at <= attempt.start <= fault_end]

    have_ended: ComplaintMatcher[list[Attempt]] = without_complaints(
        "every request finished", lambda sent: [] if all(attempt.finished for attempt in sent) else ["some are open"]
    )
    try:
        reason = "The observer has not reported the end of some requests"
        attempts = world.eventually(read_attempts, have_ended, _IN_FLIGHT_TIMEOUT_S, reason, must_take_it=True)
    except Broken as error:
        raise Unknown(error.explanation) from error
    for run in traffic.running_probes.own_runs:
        if run.journal.doubt:
            raise Unknown(run.journal.doubt)
    site = incident.system.profile.site
    page = (site.independent_page or site.page).partition("?")[0]  # a query may hold a key
    return RestOfWebsite(fault.destination.name, page, attempts, _unready_workloads(incident))


def _unready_workloads(incident: Incident) -> list[str]:
    """Return the website's workloads in which every pod has been unready at some time since the fault."""
    names = []
    for name in incident.system.website_workloads:
        before = {(pod.uid, pod.ready_since) for pod in incident.ready_pods_before.get(name, ())}
        now = {(pod.uid, pod.ready_since) for pod in incident.system.parts.pods(name)}
        if before and before.isdisjoint(now):
            names.append(name)
    return names


def assert_kept_working(rest: RestOfWebsite) -> None:
    """Raise Broken if the page failed or no pod stayed ready, and Unknown if there were too few requests to tell."""
    errors = Counter(attempt.error or f"status {attempt.status}" for attempt in rest.attempts if not attempt.ok)
    summary = f"{errors.total()} of {len(rest.attempts)} requests for {rest.page} failed"
    attach_table("The rest of the website", ["figure", "value"], [("during the fault", summary)])
    if not errors and not rest.unready_workloads:
        if sum(attempt.weight for attempt in rest.attempts) < _MIN_REQUESTS:
            raise Unknown(
                f"only {len(rest.attempts)} of the {_MIN_REQUESTS} requests that a verdict needs "
                "began during the fault: use a longer fault"
            )
        return

    observations = [f"{summary}, mostly with: {error}" for error, _ in errors.most_common(1)]
    observations += [f"every pod of {the(name)} became unready" for name in rest.unready_workloads]
    if rest.unready_workloads:
        remedy = "Check that no probe needs the dependency, or waits for a worker that the calls to it have taken."
    else:
        remedy = f"{_LIMIT_THE_CALLS} If {rest.page} may fail without it, name another page in `independent_page`."
    headline = f'The dependency "{rest.dependency}" took the rest of the website with it.'
    raise Broken(Explanation(headline, observations=observations, remedies=[remedy]))
