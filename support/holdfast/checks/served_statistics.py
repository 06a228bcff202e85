"""Error rate and latency of the requests from a moment on, in all and for each group of customers."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import inf

from holdfast.base.waiting import Unknown
from holdfast.checks.workloads import fault_window
from holdfast.scenario.judging.outages import longest_gaps
from holdfast.scenario.traffic import Traffic
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.gaps import Unserved
from holdfast.verdicts.own_load import latency_when_spared, own_failures
from holdfast.verdicts.verdict import service

_KNOWN_SHARE = 95  # percent: the observer computes the time in which so many were served


@dataclass(frozen=True, slots=True)
class Served:
    """The outcome of requests from the moment at which something was done to the system."""

    requests: int
    failed: int
    told: Sequence[str]  # the errors of the failed requests
    p95: float  # seconds in which 95 % of the others were served
    needed: int  # requests without which nothing is said
    causes: Sequence[str] = ()  # what was wrong meanwhile
    hidden: Sequence[str] = ()  # what breaks the promise although a retry on another pod has hidden it
    gap: float = 0.0  # longest time without a success on the worst way in, in seconds: the upper bound
    pause: float = 0.0  # longest time without a request, in seconds
    waited: Sequence[float] = ()  # sorted latencies of the successes, in seconds; empty: only `p95` is known
    groups: Mapping[str, Served] = field(default_factory=dict)  # the same of each group that is judged alone
    effect: fault_window.FaultWindow | None = None  # the requests while pods came and went
    # Including the dense requests, without which an error rate is taken.
    with_dense: Served | None = None
    unsent: tuple[float, float] = (0.0, 0.0)  # failures and successes that slow phases have left out
    without_own: Served | None = None  # without the failures that came and went with the observer's rate, if any did
    own: Collection[tuple[str, int]] = ()  # probe and number of those failures
    when_spared: float = inf  # usual latency at the lowest rate, if trouble came back when the observer sped up
    unserved: Mapping[str, Unserved] = field(default_factory=dict)  # both bounds of `gap`, by way in
    # The same requests counted anew, once writes have turned out lost.
    recount: Callable[[], Served] | None = field(default=None, compare=False, repr=False)

    @property
    def everybody(self) -> Served:
        """The same of all requests, the dense ones included."""
        return self.with_dense or self

    @property
    def percent_failed(self) -> float:
        """As it would have been without slow phases."""
        return 100 * (self.failed + self.unsent[0]) / max(1.0, self.requests + sum(self.unsent))

    def within(self, percent: float) -> float:
        """This percentile of the successes' latency, in seconds. Raises Unknown when it was not measured."""
        if self.waited:
            return self.waited[min(len(self.waited) - 1, int(len(self.waited) * percent / 100))]
        if percent != _KNOWN_SHARE:
            raise Unknown(f"the time is known in which {_KNOWN_SHARE} % were served, not {percent:g} %")
        return self.p95

    def __str__(self) -> str:
        return f"{self.failed} of {self.requests} failed, 95 % within {self.p95:.2f} s"


def statistics_of(
    traffic: Traffic,
    attempts: Sequence[Attempt],
    since: float,
    needed: int,
    causes: Sequence[str],
    pause: float = 0.0,
) -> Served:
    """The statistics of all attempts from a moment on, and of each group."""

    def figures(some: Sequence[Attempt], needed: int) -> Served:
        found = service(
            [traffic.in_the_end(one) for one in some], since, max((one.start for one in some), default=since)
        )
        told = [f"{count} x {text}" for text, count in Counter(found.errors).most_common()]
        why = [*causes, *traffic.explain(found.errors)]
        seen = Served(found.attempts, found.failed, told, found.p95, needed, why, pause=pause)
        return replace(seen, waited=found.waited, unsent=(found.failed_unsent, found.served_unsent))

    def and_without_own(some: Sequence[Attempt], needed: int) -> Served:
        others = [one for one in some if (one.probe, one.seq) not in own]
        rest, spared = figures(others, 0) if len(others) < len(some) else None, latency_when_spared(some, phases)
        return replace(figures(some, needed), without_own=rest, own=own, when_spared=spared)

    own = own_failures(traffic.run.journal, since)
    phases = [one for one in traffic.run.journal.slow_phases if one.start >= since]
    names = sorted(set(traffic.groups.values()))
    groups = {whose: [one for one in attempts if traffic.groups.get(one.probe) == whose] for whose in names}
    alone = {whose: and_without_own(some, needed // len(names)) for whose, some in groups.items()}
    return replace(and_without_own(attempts, needed), groups=alone)


def with_gaps(seen: Served, traffic: Traffic, since: float) -> Served:
    """With the longest time without a success of each way in, which the report shows, too."""
    traffic.judged_since, found = since, longest_gaps(traffic, since)
    named = {traffic.all_titles.get(probe, probe): one for probe, one in found.items()}
    if seen.without_own:
        seen = replace(seen, without_own=replace(seen.without_own, unserved=longest_gaps(traffic, since, seen.own)))
    return replace(seen, gap=max((one.upper for one in found.values()), default=inf), unserved=named)
