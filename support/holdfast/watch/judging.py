"""Judges the traffic of a watch against its limits. Each check reports its figure, with or without a limit."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from decimal import Decimal
from math import inf

from holdfast.base.errors import Broken, Unknown, explanation_of
from holdfast.base.expect import expect
from holdfast.base.explanation import Explanation
from holdfast.base.waiting import Deadline
from holdfast.checks import failed_requests, sample, served
from holdfast.checks.outage_causes import diagnose_sign_outs
from holdfast.checks.web import read_back, sessions
from holdfast.facts.outages import PublishedOutage, describe_outage, verdict_of_bounds
from holdfast.facts.requests import RequestFigures
from holdfast.facts.writes import attach_inconclusive_read_back
from holdfast.journeys.repeated import JourneyTraffic
from holdfast.profiles.stores import QUEUE
from holdfast.scenario.incident import incident_of
from holdfast.scenario.inspections.comparison import has_no_differences
from holdfast.scenario.judging.outages import unreported_outages
from holdfast.scenario.world import World
from holdfast.stores.common import ledger, readers
from holdfast.verdicts.attempts import Journal, measure_unobserved_time
from holdfast.verdicts.unobserved import require_observed
from holdfast.verdicts.verdict import describe_own_failures
from holdfast.watch.change import ChangeResult

LATENCY_PERCENTILE = 95
_MAX_ERRORS_SHOWN = 3
_TOLERATED_PAUSE_S = 2.0  # under any limit, because an hour on a busy node is rarely without a shorter one


def end_traffic(world: World, within: float) -> None:
    """Stop the traffic as soon as it has succeeded steadily for a while, or else after about `within` seconds.

    The successes must include enough after the change to have reached each of the new instances.
    """
    traffic, deadline = world.traffic, Deadline(within)
    began_at = incident_of(world).fault_started_at
    ended_at = began_at + max(0.0, world.things.get(ChangeResult).seconds)
    after_change = traffic.copy_with(min_successes=traffic.specification.requests_to_each_instance)
    after_change.settle(ended_at, within, lambda: True)
    traffic.settle(began_at, deadline.left(), lambda: True)
    traffic.stop_all()


def assert_no_lost_writes(world: World) -> None:
    """Raise Broken unless every confirmed write is read back intact."""
    try:
        _compare_writes(world)
    except Unknown:
        attach_inconclusive_read_back()
        raise


def _compare_writes(world: World) -> None:
    store = world.suite.profile.stores.get(world.subject)
    if store is None:
        _require_readable(world)
        read_back.assert_every_write_once(world)
    elif store.noun == QUEUE:
        readers.require_all_delivered(world, QUEUE)
    else:
        comparison = ledger.check_confirmed_data(world, store.noun)
        expect(comparison, has_no_differences(), comparison.headline)


def _require_readable(world: World) -> None:
    """If the website was still failing at the end, try one read-back. The usual one would retry for minutes."""
    if any(outage.most is None for outage in unreported_outages(world.traffic)):
        read_back.read(incident_of(world))


def assert_downtime(world: World, limit: float | None) -> None:
    """Report every outage. Raise Broken if one was longer than the limit, and Unknown if one may have been.

    An outage is a period in which requests failed or stalled. The normal time between two responses does not count,
    so a limit of zero can be kept.
    """
    traffic = world.traffic
    statistics = served.collect_statistics(world).all_requests
    outages = [_with_limit(outage, limit) for outage in unreported_outages(traffic)]
    if not outages:
        raise Unknown("No request was recorded during the change.")
    others = statistics.without_self_inflicted
    is_own_doing = others is not None and not others.failed
    for outage in outages:
        is_excused = is_own_doing and verdict_of_bounds(outage) == "broken"
        (replace(outage, promised=None) if is_excused else outage).attach()
    traffic.step_results.conclusions.append(lambda: {probe: [(-inf, inf)] for probe in traffic.judged_probes})
    if limit is None:
        return

    def explain(outage: PublishedOutage) -> Explanation:
        downtime = describe_outage(replace(outage, promised=None))
        headline = f"At {traffic.specification.target}, {downtime}. The limit on downtime is {limit:g} s."
        causes = statistics.causes or incident_of(world).blame_known_causes()  # requests may only have hung
        return Explanation(headline, causes=causes, observations=_error_lines(statistics))

    for outage in outages:
        if verdict_of_bounds(outage) != "broken":
            continue
        if is_own_doing:
            raise Unknown(f"{explain(outage).headline} But {describe_own_failures(statistics.failed)}.")
        if outage.failed == 0 and outage.least - sample.longest_pause(traffic) <= limit:
            raise Unknown(explain(outage).with_note("Note", "The observer itself was held up, which may explain it."))
        with _unless_locked_out(world):
            raise Broken(explain(outage))
    for outage in outages:
        if verdict_of_bounds(outage) == "not known":
            require_observed(statistics.unobserved)
            raise Unknown(explain(outage).with_note("Note", "The limit lies between the bounds of the measurement."))
    _require_evidence(world, statistics, tolerated_gap_s=limit)
    _require_no_long_pause(world, limit)
    _require_resolution(traffic.stop(), limit)


def _require_resolution(journal: Journal, limit: float) -> None:
    """Raise Unknown if an outage that breaks the limit fits between two requests, as it may with a slow client."""
    interval_s = 1 / max(journal.planned_rates.values())
    if interval_s > max(limit, _TOLERATED_PAUSE_S):
        headline = f"Requests were {interval_s:.1f} s apart, so an outage of over {limit:g} s may have been missed."
        remedy = (
            "Send more requests, with the website's `rate`, a higher `most_per_second` or a client's `at_once`. "
            "Or raise the limit on downtime."
        )
        raise Unknown(Explanation(headline, remedies=[remedy]))


def _with_limit(outage: PublishedOutage, limit: float | None) -> PublishedOutage:
    """Return the outage with its limit. A normal pause between two responses gets no limit that it would exceed."""
    limited = replace(outage, promised=limit)
    return outage if outage.is_pause and verdict_of_bounds(limited) != "kept" else limited


def assert_failed_requests(world: World, limit: str) -> None:
    """Report the requests. Raise Broken if more have failed than `limit`, which is a count, a percentage or empty."""
    steady = served.collect_statistics(world)
    statistics = steady.all_requests
    percentiles = [round(steady.latency_percentile(share), 4) for share in (50, 95, 99) if steady.latencies]
    unsent_failures, _ = steady.unsent  # the observer slows down during an outage
    at_full_rate = max(statistics.failed, round(steady.failed + unsent_failures))
    RequestFigures(statistics.requests, statistics.failed, at_full_rate, *percentiles).attach()
    if not limit:
        return
    with _unless_locked_out(world):
        if limit.endswith("%"):
            failed_requests.assert_error_rate(world, Decimal(limit.removesuffix("%")))
        else:
            _assert_failure_count(world, statistics, at_full_rate, int(limit))
    if any(outage.most is None for outage in unreported_outages(world.traffic)):
        raise Unknown("Requests were still failing when the measurement ended, so their final number is not known.")
    allowed = float(limit.removesuffix("%")) / 100 * statistics.requests if limit.endswith("%") else int(limit)
    _require_no_long_pause(world, (allowed - at_full_rate) / sum(world.traffic.stop().planned_rates.values()))


def _assert_failure_count(world: World, statistics: served.RequestStatistics, at_full_rate: int, limit: int) -> None:
    if statistics.failed > limit:
        others = statistics.without_self_inflicted
        if others and others.failed <= limit:
            raise Unknown(describe_own_failures(statistics.failed - others.failed))
        target = world.traffic.specification.target
        headline = (
            f"{statistics.failed:,} of {statistics.requests:,} requests to {target} failed. The limit is {limit}."
        )
        raise Broken(Explanation(headline, causes=statistics.causes, observations=_error_lines(statistics)))
    if at_full_rate > limit:
        headline = (
            f"{statistics.failed:,} requests failed, but holdfast had lowered its rate meanwhile. "
            f"At the full rate it would have been about {at_full_rate:,}. The limit is {limit}."
        )
        raise Unknown(Explanation(headline, remedies=["Limit the downtime, or the share of failed requests."]))
    worst_case = at_full_rate + statistics.worst_case.failed - statistics.failed
    _require_evidence(world, statistics, tolerated_gap_s=inf if worst_case <= limit else 0.0)


def _error_lines(statistics: served.RequestStatistics) -> list[str]:
    return list(statistics.errors[:_MAX_ERRORS_SHOWN])


def assert_sessions_survive(world: World) -> None:
    """Raise Broken if the journey's session was rejected when pods changed. At other times, it may have expired."""
    traffic = world.traffic
    customer = traffic.customer if isinstance(traffic, JourneyTraffic) else None
    began_at = incident_of(world).fault_started_at
    sign_ins = [attempt for attempt in customer.forced_sign_ins() if attempt.start >= began_at] if customer else []
    if sign_ins and (causes := diagnose_sign_outs(world, [traffic.run.to_suite_time(each.start) for each in sign_ins])):
        headline = f"Customers of {traffic.specification.target} were signed out, and would have had to sign in again."
        with _unless_locked_out(world):
            raise Broken(Explanation(headline, causes=causes, remedies=[sessions.REMEDY]))


def assert_latency(world: World, limit: float) -> None:
    """Raise Broken unless 95 % of the successful requests took at most `limit` seconds."""
    statistics = served.collect_statistics(world)
    if not statistics.latencies:
        raise Unknown("No request succeeded during the change, so there is no latency to judge.")
    headline = f"The p{LATENCY_PERCENTILE} latency of {world.traffic.specification.target} was over {limit * 1000:g} ms"
    expect(statistics, served.were_served_within(LATENCY_PERCENTILE, limit), headline)


def require_settled(world: World) -> None:
    """Raise Broken if the change has failed, and Unknown if the measurement ended before it had settled."""
    result = world.things.get(ChangeResult)
    if result.failure:
        raise Broken(result.failure)
    if result.unsettled:
        raise Unknown(result.unsettled)


def require_end_seen(world: World) -> None:
    """Raise Unknown if the command's change may have happened in another cluster, or after the measurement."""
    result = world.things.get(ChangeResult)
    if not result.cluster_changed:
        place = world.suite.platform.noun
        headline = f"No change was seen in {place}, so the release may have gone elsewhere or not begun yet."
        remedy = (
            "If the command is not meant to change a pod, or takes effect later, say how long to measure: "
            "`holdfast watch --for 30s -- COMMAND`."
        )
        raise Unknown(Explanation(headline, remedies=[remedy]))
    if result.partly_replaced:
        headline = "An operator may not have finished when the measurement ended."
        remedy = "Say how long to measure: `holdfast watch --for 10m -- COMMAND`."
        raise Unknown(Explanation(headline, observations=result.partly_replaced, remedies=[remedy]))


def _require_evidence(world: World, statistics: served.RequestStatistics, tolerated_gap_s: float) -> None:
    """Raise Unknown if there were too few requests for a pass, or the observer has missed a part of the change."""
    require_observed(statistics.unobserved, tolerated_gap_s)
    if statistics.requests < statistics.needed:
        raise Unknown(f"Only {statistics.requests} of the {statistics.needed} requests that a pass needs were made.")
    sample.longest_pause(world.traffic)


def _require_no_long_pause(world: World, tolerated_s: float) -> None:
    if pause := find_long_pause(world.traffic.stop(), tolerated_s):
        raise Unknown(pause)


def find_long_pause(journal: Journal, tolerated_s: float = 0.0) -> Explanation | None:
    """Describe a period that could hide an outage, because the observer was held up or got only the status 429.

    The usual check allows for pauses of 1 % of the time, which is 36 s in an hour.
    """
    for probe, rate in journal.planned_rates.items():
        throttled = [attempt for attempt in journal.throttled if attempt.probe == probe]
        set_aside = [attempt for attempt in journal.set_aside if attempt.probe == probe]
        sent = [*journal.attempts(probe), *set_aside, *throttled[-1:]]  # the last one ends a pause at the very end
        measured = [attempt for attempt in sent if attempt.start >= journal.warm_up_ended_at]
        pause_s = (measure_unobserved_time(measured, 1 / rate, journal.unobserved).unplanned or 0.0) - 1 / rate
        if pause_s <= max(tolerated_s, _TOLERATED_PAUSE_S, 1 / rate):
            continue
        if throttled:
            reason = "no request got past a rate limit (status 429)"
            remedy = "Check whether the change has tightened that limit. Otherwise lower `most_per_second`."
        else:
            reason, remedy = "the observer sent no request", "Check your own monitoring for that time."
        return Explanation(f"A failure may have been missed: for {pause_s:.1f} s, {reason}.", remedies=[remedy])
    return None


@contextmanager
def _unless_locked_out(world: World) -> Iterator[None]:
    """Make a broken limit inconclusive if the change has replaced the password with which the traffic signs in."""
    try:
        yield
    except Broken as broken:
        rotated = world.things.get(ChangeResult).rotated_credentials
        if not rotated:
            raise
        # This belongs in the headline: summaries leave out notes, and would read like a real outage.
        reason = "A credential of the test traffic has changed, so the effect on customers is unclear. "
        note = f"holdfast's traffic kept the old value of {', '.join(rotated)}."
        remedy = "Give holdfast an account that the change leaves alone."
        explanation = replace(explanation_of(broken), remedies=[remedy])
        raise Unknown(explanation.prefixed(reason).with_note("Note", note)) from broken
