"""The sample of requests that a verdict needs: waiting for it, and whether the observer has kept its schedule."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable
from dataclasses import replace
from math import ceil, inf

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Broken, Deadline, Unknown, briskly
from holdfast.checks.workloads.replacement import Taken
from holdfast.observer.run import LOOK_S
from holdfast.observer.sample_progress import sample_progress
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import unwatched

_AUTOSCALED = 2  # multiple of the steady rate: more for a longer time would make an autoscaler add replicas


def await_requests(world: World, taken: Taken, *, dense_count: bool, unless: Callable[[], bool] | None = None) -> None:
    """Fills up the sample; after a fault as fast as the system takes it. Raises Unknown when it stays too small."""
    traffic, needed, journal = world.traffic, taken.needed, world.traffic.run.journal

    def count(_: Deadline) -> int:
        """Where there are groups, each must have made its share. An outage does not last longer for a slow phase."""
        if unless and unless():  # the verdict needs no more requests
            return needed
        made = (one for one in traffic.run.attempts() if dense_count or one.extra != "dense")
        # One that is open may still be answered with 429, and would then be none.
        ended = (one for one in made if one.start >= taken.since and one.outcome != "open")
        groups: defaultdict[str, float] = defaultdict(float)
        for one in ended:
            groups[traffic.groups.get(one.probe, "")] += 1 if one.ok else one.weight
        shares = [groups[whose] for whose in {*traffic.groups.values()} or {""}]
        return int(min(shares)) * len(shares)

    def usual() -> float:
        return sum(journal.rates.values())

    enough: ComplaintMatcher[int] = without_complaints(
        f"{needed} requests", lambda seen: [] if seen >= needed or journal.ended else [f"{seen} requests so far"]
    )
    if taken.by_fault:
        autoscaled = any(entry.autoscaler for entry in world.installation.profile.entries.values())
        traffic.hurry(_AUTOSCALED * sum(journal.planned_rates.values()) if autoscaled else inf)
    with sample_progress(needed) as show:
        while True:
            rate, slowed, reason = usual(), len(journal.slow_phases), "The customers did not make enough requests"
            try:
                within = needed / rate + world.suite.limits.settle
                world.eventually(
                    lambda deadline: show(count(deadline)),
                    enough,
                    within,
                    reason,
                    pause=briskly(LOOK_S),
                    must_take_it=True,
                )
                break
            except Broken as few:
                if (usual(), len(journal.slow_phases)) == (rate, slowed):  # else they were slowed down
                    raise Unknown("; ".join([str(few), *traffic.rate_limit()])) from few
    traffic.thin_out()


def enlarge(world: World, taken: Taken, percent: float) -> None:
    """Makes a small sample large enough for its failures to be `percent` of it, unless even the largest is too small.

    It also gets the successes that a ledger needs.
    """
    traffic, awaited = world.traffic, 0
    while percent and traffic.journal is None and traffic.largest_sample(0):
        ended = (one for one in traffic.run.attempts() if one.start >= taken.since and one.outcome != "open")
        made = [(traffic.groups.get(one.probe, ""), one.ok) for one in ended if one.extra != "dense"]
        sizes, failed = Counter(whose for whose, _ in made), Counter(whose for whose, ok in made if not ok)
        wanted = {whose: max(ceil(100 * n / percent), n + traffic.needed_writes) for whose, n in failed.items()}
        size = max((n for whose, n in wanted.items() if n > sizes[whose]), default=0)
        if not awaited < size <= traffic.largest_sample(min(sizes.values(), default=0)):
            return
        await_requests(world, replace(taken, needed=size * len(sizes)), dense_count=False)
        awaited = size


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
