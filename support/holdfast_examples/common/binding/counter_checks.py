"""Checks that Prometheus counters rise by exactly the traffic served and never decrease."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain, pairwise

from holdfast import ComplaintMatcher, Installation, Unknown, without_complaints
from holdfast.plugin.store import the
from holdfast_examples.common.binding.telemetry import Series, samples_of, scrape_counters

_SCRAPES = 3  # consecutive scrapes per pod: each may hit a different worker process


@dataclass(frozen=True, slots=True)
class ExpectedRise:
    """A number of requests of one kind, and the counter that must have risen by it."""

    what: str  # display name, such as "answered requests"
    number: int
    counter: str
    counts: Callable[[Mapping[str, str]], bool] = lambda _: True  # selects series by their labels


@dataclass(frozen=True, slots=True)
class CounterReadings:
    """The traffic served, and every pod's scrapes during it."""

    served: Sequence[ExpectedRise]
    readings: Mapping[str, Sequence[Series]]  # by pod, in order

    def risen(self, one: ExpectedRise) -> float:
        """By how much its counter has risen over all pods."""
        return sum(_sum(all_[-1], one) - _sum(all_[0], one) for all_ in self.readings.values())

    def __str__(self) -> str:
        return ", ".join(f"{one.what} {one.number}, counted {self.risen(one):g}" for one in self.served)


def _sum(reading: Series, served: ExpectedRise) -> float:
    return sum(value for labels, value in samples_of(served.counter, [reading]) if served.counts(labels))


def read_while(system: Installation, part: str, work: Iterable[object]) -> Mapping[str, Sequence[Series]]:
    """Scrapes every pod of a workload before, between and after the items of `work`.

    Raises Unknown when pods were replaced or restarted, which resets their counters.
    """
    pods = system.parts.ready_pods(part)
    readings: dict[str, list[Series]] = {pod.name: [] for pod in pods}
    for _ in chain([None], work, [None]):
        for pod in pods:
            readings[pod.name] += [scrape_counters(system, part, pod) for _ in range(_SCRAPES)]
    now = system.parts.ready_pods(part)
    if {(pod.uid, pod.restarts) for pod in now} != {(pod.uid, pod.restarts) for pod in pods}:
        raise Unknown(f"pods of {the(part)} were replaced or restarted while their counters were compared")
    return readings


def match_the_traffic() -> ComplaintMatcher[CounterReadings]:
    def complaints(counted: CounterReadings) -> list[str]:
        if not counted.readings:
            raise Unknown("no pod was ready to be scraped")
        risen = [(one, counted.risen(one)) for one in counted.served]
        return [
            f"counters differ from the traffic served: {one.what} rose by {by:g} instead of {one.number}"
            for one, by in risen
            if by != one.number
        ]

    return without_complaints("counters that rose by exactly what was served", complaints)


def never_go_back() -> ComplaintMatcher[CounterReadings]:
    def complaints(counted: CounterReadings) -> list[str]:
        found = []
        for pod, all_ in counted.readings.items():
            back = Counter(
                name
                for earlier, later in pairwise(all_)
                for (name, labels), value in earlier.items()
                if later.get((name, labels), -1.0) < value
            )
            if back:
                name, times = back.most_common(1)[0]
                found.append(f"counters of {pod} went back {back.total()} times, {name} {times} times")
        few = [pod for pod, all_ in counted.readings.items() if len(all_) < 2]  # nothing to compare with
        if few or not counted.readings:
            raise Unknown(f"too few readings of {', '.join(few) or 'every pod'}")
        return found

    return without_complaints("no reading lower than an earlier one of the same pod", complaints)
