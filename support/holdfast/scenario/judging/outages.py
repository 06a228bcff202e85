"""Publishes the outages of a scenario: those that a step has judged, then the others that its traffic has met."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from math import inf

from holdfast.report.outages import PublishedOutage, attach_observed
from holdfast.scenario.traffic import Told, Traffic, Writers
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.gaps import NOTICED_S, Unserved, gaps, longest
from holdfast.verdicts.interruptions import Interruption, find_interruptions


def publish(traffic: Traffic, *, struck: bool) -> None:
    """At the end of the scenario. Where nothing was `struck`, only if customers were away all the same."""
    told = [conclude() for conclude in traffic.conclusions]
    traffic.conclusions.clear()
    found = outages_of(traffic, told)
    if struck or any(one.least for one in found):
        attach_observed(found)


def longest_gaps(traffic: Traffic, since: float, without: Collection[tuple[str, int]] = ()) -> dict[str, Unserved]:
    """By probe, the worst first: the longest time without a success. For traffic that has stopped."""
    found = {
        probe: gaps((one for one in _attempts(traffic, probe, since) if (probe, one.seq) not in without), since)
        for probe in traffic.judged_probes
    }
    worst = {probe: longest(own) for probe, own in found.items() if own}
    return dict(sorted(worst.items(), key=lambda one: (one[1].upper < inf, -one[1].lower, -one[1].upper)))


def outages_of(traffic: Traffic, told: Sequence[Told] = ()) -> list[PublishedOutage]:
    """Return the outages that no step has reported: the longest of each endpoint, then the other long ones.

    Empty when the traffic was not observed to its end, its measurement is invalid, or nothing was done to the system.
    """
    journal = traffic.journal
    if journal is None or journal.interrupted or traffic.invalid or not journal.marks:
        return []
    limit = traffic.promised_gap
    since = min(journal.marks.values()) if limit is None or traffic.judged_since is None else traffic.judged_since
    reported: dict[str, list[tuple[float, float]]] = {}
    for step in told:
        for probe, periods in step.items():
            reported.setdefault(probe, []).extend(periods)
    first: list[PublishedOutage] = []
    others: list[PublishedOutage] = []
    for probes in _endpoints(traffic, apart=reported):
        gaps_by_probe = {probe: found for probe in probes if (found := gaps(_attempts(traffic, probe, since), since))}
        interruptions = find_interruptions(gaps_by_probe)
        listed = reported.get(probes[0], [])
        if limit is not None:
            for probe, probe_gaps in gaps_by_probe.items():
                worst = longest(probe_gaps)
                first.append(_judged_gap(traffic, probe, worst, interruptions, since))
                listed.append((worst.start, worst.end))
                if worst.upper == inf:  # its row already says that the last gap is not over
                    listed.append((probe_gaps[-1].start, inf))
        elif not listed:
            if interruptions:
                main = max(interruptions, key=lambda found: (found.bounds.lower, found.bounds.upper))
                first.append(_interruption(traffic, main, probes, since))
                listed.append((main.start, main.end))
            for probe, probe_gaps in gaps_by_probe.items():
                if not any(probe in found.probes for found in interruptions):
                    first.append(_outage(traffic, [probe], longest(probe_gaps), since))
        for interruption in interruptions:
            if interruption.is_noticeable and not any(interruption.overlaps(*period) for period in listed):
                others.append(_interruption(traffic, interruption, probes, since, another=True))
    first.sort(key=lambda outage: (outage.most is not None, -outage.least, -(outage.most or 0.0)))
    return [*first, *others]


def _endpoints(traffic: Traffic, apart: Collection[str]) -> list[list[str]]:
    """Group the judged probes by the endpoint that they use. The probes in `apart` stay alone.

    A probe `beside` the leading one has its own endpoint, unless it requests a further path of the same website.
    Such a probe is a group of customers that is named after the leading probe.
    """
    shared: list[str] = []
    separate: list[list[str]] = []
    for probe in traffic.judged_probes:
        is_further_path = probe in traffic.groups and probe.startswith(f"{traffic.leading}-")
        if probe in apart or isinstance(traffic, Writers) or (probe in traffic.beside and not is_further_path):
            separate.append([probe])
        else:
            shared.append(probe)
    return [shared, *separate] if shared else separate


def _judged_gap(
    traffic: Traffic, probe: str, gap: Unserved, interruptions: Sequence[Interruption], since: float
) -> PublishedOutage:
    """Describe the longest time without any success, which a step has judged, and a longer outage around it."""
    outage = replace(_outage(traffic, [probe], gap, since), promised=traffic.promised_gap)
    for interruption in interruptions:
        contains_gap = probe in interruption.probes and interruption.overlaps(gap.start, gap.end)
        if contains_gap and interruption.bounds.lower >= gap.lower + NOTICED_S:
            return replace(outage, intermittent_s=interruption.bounds.lower)
    return outage


def _interruption(
    traffic: Traffic, interruption: Interruption, probes: Sequence[str], since: float, *, another: bool = False
) -> PublishedOutage:
    """Describe an outage of the endpoint that these probes use."""
    affected = [probe for probe in probes if probe in interruption.probes]
    outage = _outage(traffic, affected, interruption.bounds, since, another=another)
    successes = 0
    if failing := interruption.failing:
        for probe in affected:
            attempts = _attempts(traffic, probe, since)
            successes += sum(sent.ok and failing[0] < sent.start and sent.end < failing[1] for sent in attempts)
    return replace(outage, successes_between=successes)


def failures(attempts: Iterable[Attempt], since: float) -> int:
    """How many have failed since a fault, also of those that were under way then. Extra ones count, as in a step."""
    return sum(not one.ok and one.outcome != "open" and one.end >= since for one in attempts)


def _attempts(traffic: Traffic, probe: str, since: float) -> list[Attempt]:
    """As customers had them in the end. Writes that were lost before the fault are no part of its outage."""
    journal = traffic.journal or traffic.stop()
    noticed = (traffic.noticed(one) for one in journal.attempts(probe) if one.start >= journal.steady_since)
    return [traffic.in_the_end(one) if one.end > since else one for one in noticed]


def _outage(
    traffic: Traffic, probes: Sequence[str], gap: Unserved, since: float, *, another: bool = False
) -> PublishedOutage:
    attempts: list[Attempt] = []
    for probe in probes:
        attempts.extend(_attempts(traffic, probe, since))
    titles = dict.fromkeys(traffic.all_titles.get(probe, traffic.who) for probe in probes)
    later = [attempt for attempt in attempts if attempt.start >= since]
    failed = max((attempt.start for attempt in later if not attempt.ok), default=-inf)
    row = [] if another else [attempt.start for attempt in later if attempt.start > failed]
    in_all = failures(attempts, since)
    return PublishedOutage(
        who=" and ".join(titles),
        least=gap.lower,
        most=gap.upper if gap.upper < inf else None,
        promised=None,
        tried=len(later),
        one_of_several=len(traffic.judged_probes) > len(probes),
        another=another,
        in_a_row=len(row),
        held=max(row) - min(row) if row else 0.0,
        failed=None if another and in_all else in_all,  # the first outage tells the count
        lost=sum((one.probe, one.seq) in traffic.lost for one in later if gap.start <= one.start <= gap.end),
    )
