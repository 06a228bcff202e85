"""Publishes a scenario's outages when it ends: first those that steps have judged, then all others, each only once."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from math import inf
from typing import NamedTuple

from holdfast.facts.folders import is_watch_run
from holdfast.facts.outages import PublishedOutage, attach_observed, format_outage_duration, state_during
from holdfast.facts.timeline import DowntimeSpan
from holdfast.scenario.traffic import Traffic, Writers
from holdfast.scenario.traffic.results import ReportedOutages
from holdfast.verdicts.attempts import Attempt, Journal, start_time
from holdfast.verdicts.downtime import format_downtime
from holdfast.verdicts.gaps import MIN_NOTICEABLE_S, SuccessGap, find_success_gaps, longest_success_gap
from holdfast.verdicts.interruptions import ServiceInterruption, find_interruptions
from holdfast.verdicts.own_load import find_self_inflicted_failures

_Period = tuple[float, float]  # start and end


class _LocatedOutage(NamedTuple):
    outage: PublishedOutage
    period: _Period


@dataclass(frozen=True, slots=True)
class _ProbeResults:
    """A probe's final attempts, prepared once, because a long run can have hundreds of outages to describe."""

    attempts: Sequence[Attempt]  # by start
    failure_count: int  # since the fault

    def started_between(self, start: float, end: float) -> Sequence[Attempt]:
        first = bisect_left(self.attempts, start, key=start_time)
        return self.attempts[first : bisect_right(self.attempts, end, key=start_time)]


def publish(traffic: Traffic, *, fault_injected: bool) -> None:
    """Add the outages that the test traffic saw to the report, at the end of the scenario.

    If no fault was injected and there was no downtime, add only the measurements that a step has checked.
    """
    reported = [conclude() for conclude in traffic.step_results.conclusions]
    traffic.step_results.conclusions.clear()
    located = _locate_outages(traffic, reported)
    outages = [outage for outage, _ in located]
    if fault_injected or any(outage.least for outage in outages):
        attach_observed(outages)
    if outages:
        _mark_judged_gap(traffic)
    if not traffic.step_results.judged_downtimes:
        # A step of a watch reports every outage, but marks none.
        _mark_longest_outage(traffic, _locate_outages(traffic) if is_watch_run() else located)


def _mark_judged_gap(traffic: Traffic) -> None:
    """Add the longest time without a success and its limit to the timeline, if a step has judged it."""
    results = traffic.step_results
    if results.gap_limit_s is None or results.gaps_judged_since is None:
        return
    worst = next(iter(longest_gaps(traffic, results.gaps_judged_since).values()), None)
    if worst is None:
        return
    results.mark_limit(worst.start, results.gap_limit_s)
    has_recovered = worst.upper < inf
    label = f"Longest gap: {format_downtime(worst.lower, worst.upper if has_recovered else None)}"
    end = worst.end if has_recovered else worst.start + worst.lower
    results.judged_downtimes.append(DowntimeSpan(label, worst.start, end))


def _mark_longest_outage(traffic: Traffic, longest_first: Sequence[_LocatedOutage]) -> None:
    """Add the longest outage to the timeline, with the figure that the report's text has."""
    for outage, (start, end) in longest_first[:1]:
        if outage.least:
            label = f"{state_during(outage)}: {format_outage_duration(outage)}"
            span = DowntimeSpan(label, start, end if end < inf else start + outage.least)
            traffic.step_results.judged_downtimes.append(span)


def unreported_outages(traffic: Traffic, already_reported: Sequence[ReportedOutages] = ()) -> list[PublishedOutage]:
    """Return the outages that the test traffic saw and that no step has reported yet.

    Each endpoint's longest comes before its other long ones. The result is empty if the measurement is incomplete or
    invalid, or if no fault or other event was recorded.
    """
    return [outage for outage, _ in _locate_outages(traffic, already_reported)]


def _locate_outages(traffic: Traffic, already_reported: Sequence[ReportedOutages] = ()) -> list[_LocatedOutage]:
    journal = traffic.running_probes.final_journal
    results = traffic.step_results
    if journal is None or journal.interrupted or results.invalid or not journal.marks:
        return []
    if results.gap_limit_s is not None and results.gaps_judged_since is not None:
        since = results.gaps_judged_since
    else:
        since = min(journal.marks.values())

    reported: dict[str, list[_Period]] = {}
    for step_outages in already_reported:
        for probe, periods in step_outages.items():
            reported.setdefault(probe, []).extend(periods)

    located: list[_LocatedOutage] = []
    for probes in _group_by_endpoint(traffic, ungrouped=reported):
        located.extend(_endpoint_outages(traffic, probes, since, reported.get(probes[0], [])))
    has_failures = any(outage.failed for outage, _ in located)
    if has_failures and not journal.doubt and find_self_inflicted_failures(journal, since):
        located = [_LocatedOutage(replace(outage, under_own_load=True), period) for outage, period in located]
    main = [entry for entry in located if not entry.outage.another]
    main.sort(key=lambda entry: (entry.outage.most is not None, -entry.outage.least, -(entry.outage.most or 0.0)))
    return main + [entry for entry in located if entry.outage.another]


def longest_gaps(traffic: Traffic, since: float, without: Collection[tuple[str, int]] = ()) -> dict[str, SuccessGap]:
    """Return each probe's longest time without a success, the worst first. This stops the traffic.

    `without` has the probe and sequence number of attempts to leave out.
    """
    longest_by_probe = {}
    for probe in traffic.judged_probes:
        attempts = _final_attempts(traffic, probe, since)
        counted = (attempt for attempt in attempts if (probe, attempt.seq) not in without)
        probe_gaps = find_success_gaps(counted, since, _final_journal(traffic).unobserved, only_notable=True)
        if probe_gaps:
            longest_by_probe[probe] = longest_success_gap(probe_gaps)

    def worst_first(probe: str) -> tuple[bool, float, float]:
        gap = longest_by_probe[probe]
        return gap.upper < inf, -gap.lower, -gap.upper

    return {probe: longest_by_probe[probe] for probe in sorted(longest_by_probe, key=worst_first)}


def count_failures_since(attempts: Iterable[Attempt], since: float) -> int:
    """Count all failed requests that ended at `since` or later, including those that were in flight at that time."""
    return sum(attempt.failed and attempt.end >= since for attempt in attempts)


def _group_by_endpoint(traffic: Traffic, ungrouped: Collection[str]) -> list[list[str]]:
    """Group the names of the probes (streams of test requests) by the endpoint that they send to.

    Probes that request different paths of one website share a group. Each probe in `ungrouped` gets its own.
    """
    shared: list[str] = []
    separate: list[list[str]] = []
    for probe in traffic.judged_probes:
        is_further_path = probe in traffic.specification.groups and probe.startswith(f"{traffic.leading}-")
        has_own_endpoint = probe in traffic.specification.peer_probes and not is_further_path
        if probe in ungrouped or isinstance(traffic, Writers) or has_own_endpoint:
            separate.append([probe])
        else:
            shared.append(probe)
    return [shared, *separate] if shared else separate


def _endpoint_outages(
    traffic: Traffic, probes: Sequence[str], since: float, reported: Sequence[_Period]
) -> list[_LocatedOutage]:
    """Return the outages of the endpoint that these probes use, except those that a step has reported."""
    gaps_by_probe = {}
    results = {}
    unobserved = _final_journal(traffic).unobserved
    for probe in probes:
        attempts = sorted(_final_attempts(traffic, probe, since), key=start_time)
        results[probe] = _ProbeResults(attempts, count_failures_since(attempts, since))
        probe_gaps = find_success_gaps(attempts, since, unobserved, only_notable=True)
        if probe_gaps:
            gaps_by_probe[probe] = probe_gaps
    interruptions = find_interruptions(gaps_by_probe, unobserved)

    outages = []
    listed = list(reported)
    if traffic.step_results.gap_limit_s is not None:  # a step has judged each probe's longest gap
        for probe, probe_gaps in gaps_by_probe.items():
            worst = longest_success_gap(probe_gaps)
            outage = _describe_judged_gap(traffic, probe, results[probe], worst, interruptions, since)
            outages.append(_LocatedOutage(outage, (worst.start, worst.end)))
            listed.append((worst.start, worst.end))
            if worst.upper == inf:  # its row already says that the last gap is not over
                listed.append((probe_gaps[-1].start, inf))
    elif not reported:
        if interruptions:
            main = max(interruptions, key=lambda interruption: (interruption.bounds.lower, interruption.bounds.upper))
            outages.append(_describe_interruption(traffic, main, results, since))
            listed.append((main.start, main.end))
        for probe, probe_gaps in gaps_by_probe.items():
            if not any(probe in interruption.probes for interruption in interruptions):
                pause = longest_success_gap(probe_gaps)
                outage = _describe_gap(traffic, {probe: results[probe]}, pause, since)
                outages.append(_LocatedOutage(outage, (pause.start, pause.end)))

    for interruption in interruptions:
        if interruption.is_noticeable and not any(interruption.overlaps(*period) for period in listed):
            outages.append(_describe_interruption(traffic, interruption, results, since, secondary=True))
    return outages


def _describe_judged_gap(
    traffic: Traffic,
    probe: str,
    results: _ProbeResults,
    gap: SuccessGap,
    interruptions: Sequence[ServiceInterruption],
    since: float,
) -> PublishedOutage:
    """Build the report entry for a probe's longest time without a success, with the limit that a step set for it.

    If that gap is part of a longer, intermittent outage, include the length of that outage.
    """
    outage = _describe_gap(traffic, {probe: results}, gap, since)
    outage = replace(outage, promised=traffic.step_results.gap_limit_s)
    for interruption in interruptions:
        contains_gap = probe in interruption.probes and interruption.overlaps(gap.start, gap.end)
        if contains_gap and interruption.bounds.lower >= gap.lower + MIN_NOTICEABLE_S:
            return replace(outage, intermittent_s=interruption.bounds.lower)
    return outage


def _describe_interruption(
    traffic: Traffic,
    interruption: ServiceInterruption,
    probes: Mapping[str, _ProbeResults],
    since: float,
    *,
    secondary: bool = False,
) -> _LocatedOutage:
    """Describe an outage of the endpoint that these probes use."""
    affected = {probe: results for probe, results in probes.items() if probe in interruption.probes}
    outage = _describe_gap(traffic, affected, interruption.bounds, since, secondary=secondary)
    successes = 0
    if interruption.failure_period:
        start, end = interruption.failure_period
        for results in affected.values():
            attempts = results.started_between(start, end)
            successes += sum(attempt.ok and start < attempt.start and attempt.end < end for attempt in attempts)
    return _LocatedOutage(replace(outage, successes_between=successes), (interruption.start, interruption.end))


def _describe_gap(
    traffic: Traffic, probes: Mapping[str, _ProbeResults], gap: SuccessGap, since: float, *, secondary: bool = False
) -> PublishedOutage:
    """Build the report entry for a period without successes. A `secondary` one is not the longest outage."""
    since_fault: list[Attempt] = []
    in_gap: list[Attempt] = []
    for results in probes.values():
        since_fault.extend(results.started_between(since, inf))
        in_gap.extend(results.started_between(max(since, gap.start), gap.end))
    failure_count = sum(results.failure_count for results in probes.values())

    streak_starts = []
    if not secondary:
        last_failure = max((attempt.start for attempt in since_fault if not attempt.ok), default=-inf)
        streak_starts = [attempt.start for attempt in since_fault if attempt.start > last_failure]

    titles = dict.fromkeys(traffic.all_titles.get(probe, traffic.specification.clients_noun) for probe in probes)
    return PublishedOutage(
        who=" and ".join(titles),
        least=gap.lower,
        most=gap.upper if gap.upper < inf else None,
        promised=None,
        tried=len(since_fault),
        one_of_several=len(traffic.judged_probes) > len(probes),
        another=secondary,
        in_a_row=len(streak_starts),
        held=max(streak_starts) - min(streak_starts) if streak_starts else 0.0,
        failed=None if secondary and failure_count else failure_count,  # the main outage reports the count
    )


def _final_journal(traffic: Traffic) -> Journal:
    return traffic.running_probes.final_journal or traffic.stop()


def _final_attempts(traffic: Traffic, probe: str, since: float) -> list[Attempt]:
    """Return a probe's attempts as its clients experienced them."""
    journal = _final_journal(traffic)
    as_client_sees = traffic.as_client_sees  # reading an attribute of a Traffic is slow, so not in the loop
    attempts = []
    for recorded in journal.attempts(probe):
        # The warm-up for a second fault ends after the failures of the first, which still belong to the outage.
        if recorded.start >= journal.warm_up_ended_at or recorded.end >= since:
            attempts.append(as_client_sees(recorded))
    return attempts
