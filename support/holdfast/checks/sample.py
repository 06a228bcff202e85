"""Waits until enough requests were made for a verdict, and checks that the observer kept its schedule."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from math import inf

from holdfast.base.errors import Broken, Unknown, explanation_of
from holdfast.base.explanation import Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import adaptive_interval
from holdfast.checks.workloads.replacement import SampleStart
from holdfast.observer.run import JOURNAL_POLL_S
from holdfast.observer.sample_progress import sample_progress
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt, measure_unobserved_time

_MAX_RATE_FACTOR_WITH_AUTOSCALER = 2  # times the steady rate; more would make an autoscaler add replicas


def await_requests(
    world: World, sample_start: SampleStart, *, dense_count: bool, unless: Callable[[], bool] | None = None
) -> None:
    """Wait until enough requests were made for a verdict, or until `unless` returns True.

    After a fault, the rate is raised as far as the system can handle. With `dense_count`, the extra requests sent
    around the fault count too. Raise Unknown if there are still too few.
    """
    traffic = world.traffic
    journal = traffic.run.journal
    needed = sample_start.needed

    def sample_size() -> int:
        if unless and unless():
            return needed
        return _sample_size(traffic, sample_start.since, with_dense=dense_count)

    def complaints(size: int) -> list[str]:
        return [] if size >= needed or journal.ended else [f"{size} requests so far"]

    enough: ComplaintMatcher[int] = without_complaints(f"{needed} requests", complaints)
    if sample_start.by_fault:
        autoscaled = any(entry.autoscaler for entry in world.installation.profile.entries.values())
        traffic.raise_rate_for_sample(
            _MAX_RATE_FACTOR_WITH_AUTOSCALER * sum(journal.planned_rates.values()) if autoscaled else inf
        )
    reason = "holdfast could not send enough requests for a verdict"
    with sample_progress(needed) as show:
        while True:
            rate = sum(journal.rates.values())
            slow_phases = len(journal.slow_phases)
            within = needed / rate + world.suite.limits.settle
            try:
                world.eventually(
                    lambda _: show(sample_size()),
                    enough,
                    within,
                    reason,
                    pause=adaptive_interval(JOURNAL_POLL_S),
                    must_take_it=True,
                )
                break
            except Broken as too_few:
                was_slowed_down = sum(journal.rates.values()) != rate or len(journal.slow_phases) != slow_phases
                if not was_slowed_down:
                    raise Unknown(_with_remarks(explanation_of(too_few), traffic.rate_limit())) from too_few
    traffic.lower_rate()


def _sample_size(traffic: Traffic, since: float, *, with_dense: bool) -> int:
    """Return the size of the sample so far. Each group must make its share, so the smallest one decides."""
    sizes: defaultdict[str, float] = defaultdict(float)
    for group, attempt in _finished_attempts(traffic, since, with_dense=with_dense):
        # A failure counts with its weight, so that a slow phase does not prolong an outage.
        sizes[group] += 1 if attempt.ok else attempt.weight
    groups = set(traffic.specification.groups.values()) or {""}
    return int(min(sizes[group] for group in groups)) * len(groups)


def _finished_attempts(traffic: Traffic, since: float, *, with_dense: bool) -> Iterator[tuple[str, Attempt]]:
    """Yield the group and the attempt of each finished request. An open one may still get a 429, and not count."""
    for attempt in traffic.run.attempts():
        if attempt.start >= since and attempt.outcome != "open" and (with_dense or attempt.extra != "dense"):
            yield traffic.specification.groups.get(attempt.probe, ""), attempt


def _with_remarks(explanation: Explanation, remarks: Sequence[str]) -> Explanation:
    """Append remarks to the explanation of a timeout, which ends with its timeline or else with a detail."""
    if not remarks:
        return explanation
    if explanation.timeline:
        *earlier_entries, last_entry = explanation.timeline
        return replace(
            explanation, timeline=[*earlier_entries, replace(last_entry, text="; ".join([last_entry.text, *remarks]))]
        )
    *details, detail = explanation.details
    return replace(explanation, details=[*details, replace(detail, text="; ".join([detail.text, *remarks]))])


def longest_pause(traffic: Traffic) -> float:
    """Stop the traffic, and return the longest time in seconds for which the observer sent no request.

    Raise Unknown if the observer was interrupted, or fell behind its schedule too often.
    """
    journal = traffic.stop()
    sent = [*journal.attempts(), *journal.throttled, *journal.set_aside]
    pauses = {}
    for name, rate in journal.planned_rates.items():
        of_probe = [attempt for attempt in sent if attempt.probe == name]
        pauses[name] = measure_unobserved_time(of_probe, 1 / rate, journal.unobserved)
    late = [f"{name}: {pause}" for name, pause in pauses.items() if pause.invalidates_measurement]
    if journal.interrupted or late:
        raise Unknown(f"the observer itself was late or interrupted ({', '.join(late) or journal.end_reason})")
    if journal.throttled:  # a rate-limited request shows nothing about the service, so it counts as a pause
        pauses = {
            name: measure_unobserved_time(journal.attempts(name), 1 / rate, journal.unobserved)
            for name, rate in journal.planned_rates.items()
        }
    return max(pause.longest for pause in pauses.values())
