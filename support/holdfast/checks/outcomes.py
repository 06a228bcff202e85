"""Checks that suit any traffic, a website's or a store's: downtime, error rate and data loss."""

from __future__ import annotations

from decimal import Decimal
from math import isclose

from holdfast.base.errors import Broken, Unknown
from holdfast.base.expect import expect
from holdfast.base.explanation import Explanation
from holdfast.checks import failed_requests, served
from holdfast.checks.web import read_back
from holdfast.checks.web.visitors import PageTraffic
from holdfast.checks.workloads.replacement import SampleStart
from holdfast.journeys.client.traffic import ClientTraffic
from holdfast.journeys.repeated import JourneyTraffic
from holdfast.profiles.stores import DATABASE, QUEUE, member_of
from holdfast.scenario.incident import Incident, incident_of
from holdfast.scenario.inspections.comparison import has_no_differences
from holdfast.scenario.judging.judgement import keeps_the_promise
from holdfast.scenario.traffic import Traffic, Writers, streams
from holdfast.scenario.world import World
from holdfast.stores.common import ledger, readers
from holdfast.stores.common.failover import Failover
from holdfast.verdicts.downtime import downtime

HOW_TO_WRITE = (
    'Start with "Given customers are using the website", which needs a `write` or a `journey` with `confirmed_by` in '
    'the profile. To test a database, add "Given data is being saved in the database all the time".'
)


def assert_downtime_within(world: World, limit: float) -> None:
    """Raise Broken if the traffic saw an outage of more than `limit` seconds, at any time since the first fault."""
    if world.things.find(SampleStart) and not world.find_incident(Incident):
        failed_requests.assert_no_long_outage(world, "system", limit)
        return
    incident = incident_of(world)
    if incident.is_ongoing and not incident.ends_early:
        incident.await_end()  # the outage may come late
    judged = incident.judge(limit)
    headline = f"The downtime of {incident.traffic.specification.target} was too long: {judged.verdict.reason}"
    expect(judged, keeps_the_promise(f"a downtime within {limit:g} s", value_in_headline=True), headline)
    _assert_earlier_downtime_within(incident, limit)


def _assert_earlier_downtime_within(incident: Incident, limit: float) -> None:
    """Check the downtime after the scenario's earlier faults. The incident covers only the latest fault."""
    traffic = incident.traffic
    for probe in traffic.endpoint_probes:
        first_mark = min(traffic.run.marks.values())
        earlier = [attempt for attempt in traffic.attempts(probe) if attempt.end < incident.fault_started_at]
        bounds = downtime(earlier, first_mark)
        if not (bounds.outages or bounds.lower):
            continue
        summary = f"The downtime after an earlier fault was {bounds}. The limit is {limit:g} s."
        if bounds.lower > limit:
            raise Broken(summary)
        if bounds.upper > limit:
            raise Unknown(Explanation(summary, remedies=["That is too close to tell. Run the scenario again."]))


def assert_error_rate_below(world: World, percent: Decimal) -> None:
    """Raise Broken if `percent` of the requests have failed, or more."""
    failed_requests.assert_error_rate(world, percent)
    total = served.collect_statistics(world)
    for statistics in (total, *total.groups.values()):
        if statistics.failed and isclose(statistics.percent_failed, percent):
            counts = f"{statistics.failed} of {statistics.requests} requests failed"
            raise Broken(f"The error rate was exactly {percent} %, and not below it: {counts}.")


def require_all_failures_counted(traffic: Traffic, first_fault_at: float) -> None:
    """Raise Unknown if requests failed after the scenario's first fault, but were counted only from a later one.

    `first_fault_at` is on the runner's clock.
    """
    counted_since = traffic.step_results.gaps_judged_since
    if counted_since is None:
        return
    uncounted = 0
    for attempt in traffic.attempts(*traffic.endpoint_probes):
        if attempt.failed and attempt.end < counted_since and traffic.run.to_suite_time(attempt.end) >= first_fault_at:
            uncounted += 1
    if uncounted:
        summary = f"This step judges the latest fault, but {uncounted} of the requests failed after an earlier one."
        raise Unknown(Explanation(summary, remedies=["Write a scenario for each fault."]))


def only_reads(traffic: Traffic) -> bool:
    """Return whether the traffic is known to write nothing that could be read back."""
    if isinstance(traffic, ClientTraffic):
        return not traffic.is_read_back
    return isinstance(traffic, PageTraffic) or (isinstance(traffic, JourneyTraffic) and not traffic.records)


def assert_no_data_lost(world: World) -> None:
    """Raise Broken unless every confirmed write is read back intact. Raise Unknown if nothing was written."""
    traffic = world.traffic
    if only_reads(traffic):
        raise Unknown(Explanation("Nothing was written, so no data could have been lost.", remedies=[HOW_TO_WRITE]))
    incident = world.find_incident(Incident)
    if incident and incident.is_ongoing:
        incident.await_end()  # writes may be lost when a frozen member resumes
    noun = _written_store(world)
    if not noun:
        read_back.assert_every_write_once(world)
    elif noun == QUEUE:
        readers.require_all_delivered(world, noun)
    else:
        comparison = ledger.check_confirmed_data(world, noun)
        expect(comparison, has_no_differences(), comparison.headline)


def _written_store(world: World) -> str:
    """Return the noun of the store that the traffic writes to directly, or an empty string for a website's traffic."""
    if stream := streams.selected(world):
        return "" if stream == streams.CUSTOMERS else stream
    traffic = world.traffic
    if not isinstance(traffic, Writers):
        return ""
    return world.installation.profile.stores[traffic.members.name].noun if traffic.members else DATABASE


def assert_took_over_within(incident: Failover, limit: float) -> None:
    """Raise Broken if another member first confirmed a write after the limit, and Unknown if no write shows when.

    Polling for the new primary proves nothing about a limit that has passed during an earlier step.
    """
    writes = [write for write in incident.confirmed_after() if write.answered_by != incident.primary.name]
    if not writes:
        remedy = "Make this the first step after the fault."
        raise Unknown(Explanation("There is a new primary, but no write shows when it took over.", remedies=[remedy]))
    took = min(write.end for write in writes) - incident.injected_at
    if took > limit:
        raise Broken(
            f"The new primary {member_of(incident.noun)} confirmed its first write after {took:.1f} s. "
            f"The limit is {limit:g} s."
        )
