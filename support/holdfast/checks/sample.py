"""The sample of requests that a verdict needs: waiting for it, and whether the observer has kept its schedule."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from math import ceil, inf

from holdfast.base.errors import Broken, Unknown, explanation_of
from holdfast.base.explanation import Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import briskly
from holdfast.checks.workloads.replacement import Taken
from holdfast.observer.run import LOOK_S
from holdfast.observer.sample_progress import sample_progress
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt, unwatched

_AUTOSCALED = 2  # multiple of the steady rate: more for a longer time would make an autoscaler add replicas


def await_requests(world: World, taken: Taken, *, dense_count: bool, unless: Callable[[], bool] | None = None) -> None:
    """Wait until the sample is large enough, or `unless` says that the verdict needs no more requests.

    After a fault, the rate is raised as far as the system takes it. Raises Unknown if the sample stays too small.
    """
    traffic = world.traffic
    journal = traffic.run.journal
    needed = taken.needed

    def sample_size() -> int:
        if unless and unless():
            return needed
        return _sample_size(traffic, taken.since, with_dense=dense_count)

    def complaints(size: int) -> list[str]:
        return [] if size >= needed or journal.ended else [f"{size} requests so far"]

    enough: ComplaintMatcher[int] = without_complaints(f"{needed} requests", complaints)
    if taken.by_fault:
        autoscaled = any(entry.autoscaler for entry in world.installation.profile.entries.values())
        traffic.raise_rate_for_sample(_AUTOSCALED * sum(journal.planned_rates.values()) if autoscaled else inf)
    reason = "The customers did not make enough requests"
    with sample_progress(needed) as show:
        while True:
            rate = sum(journal.rates.values())
            slow_phases = len(journal.slow_phases)
            within = needed / rate + world.suite.limits.settle
            try:
                world.eventually(
                    lambda _: show(sample_size()), enough, within, reason, pause=briskly(LOOK_S), must_take_it=True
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
        *sights, sight = explanation.timeline
        return replace(explanation, timeline=[*sights, replace(sight, text="; ".join([sight.text, *remarks]))])
    *details, detail = explanation.details
    return replace(explanation, details=[*details, replace(detail, text="; ".join([detail.text, *remarks]))])


def enlarge(world: World, taken: Taken, percent: float) -> None:
    """Grow the sample until its failures are at most `percent` of it, unless even the largest sample is too small.

    The sample also gets the successes that a ledger needs.
    """
    traffic = world.traffic
    awaited_size = 0
    while percent and not traffic.running_probes.stopped and traffic.largest_sample(0):
        sizes: Counter[str] = Counter()
        failures: Counter[str] = Counter()
        for group, attempt in _finished_attempts(traffic, taken.since, with_dense=False):
            sizes[group] += 1
            if not attempt.ok:
                failures[group] += 1
        wanted_size = 0
        for group, failed in failures.items():
            sufficient_size = max(ceil(100 * failed / percent), failed + traffic.specification.min_writes)
            if sufficient_size > sizes[group]:
                wanted_size = max(wanted_size, sufficient_size)
        if not awaited_size < wanted_size <= traffic.largest_sample(min(sizes.values(), default=0)):
            return
        await_requests(world, replace(taken, needed=wanted_size * len(sizes)), dense_count=False)
        awaited_size = wanted_size


def longest_pause(traffic: Traffic) -> float:
    """Seconds for which the observer did not ask, at worst. Raises Unknown when it was too late too often."""
    journal = traffic.stop()
    sent = [*journal.attempts(), *journal.throttled]
    seen = {
        name: unwatched([one for one in sent if one.probe == name], 1 / rate)
        for name, rate in journal.planned_rates.items()
    }
    late = [f"{name}: {one}" for name, one in seen.items() if one.too_much]
    if journal.interrupted or late:
        raise Unknown(f"the observer itself was late or interrupted ({', '.join(late) or journal.end_reason})")
    answered = (unwatched(journal.attempts(name), 1 / rate) for name, rate in journal.planned_rates.items())
    return max(one.longest for one in (answered if journal.throttled else seen.values()))
