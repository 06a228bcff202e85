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

    description: str  # display name, such as "confirmed orders"
    request_count: int
    counter: str
    matches_labels: Callable[[Mapping[str, str]], bool] = lambda _: True  # selects series by their labels


@dataclass(frozen=True, slots=True)
class CounterReadings:
    """The traffic served, and every pod's scrapes during it."""

    expected_rises: Sequence[ExpectedRise]
    readings: Mapping[str, Sequence[Series]]  # by pod, in order

    def increase_of(self, expected: ExpectedRise) -> float:
        """Return how much a counter increased from the first scrape to the last, summed over all pods."""
        return sum(
            _counter_total(scrapes[-1], expected) - _counter_total(scrapes[0], expected)
            for scrapes in self.readings.values()
        )

    def __str__(self) -> str:
        return ", ".join(
            f"{rise.description} {rise.request_count}, counted {self.increase_of(rise):g}"
            for rise in self.expected_rises
        )


def _counter_total(scrape: Series, expected: ExpectedRise) -> float:
    """Sum the samples in a scrape that have the counter name and the labels that `expected` selects."""
    return sum(value for labels, value in samples_of(expected.counter, [scrape]) if expected.matches_labels(labels))


def scrape_during(system: Installation, workload: str, work: Iterable[object]) -> Mapping[str, Sequence[Series]]:
    """Scrape every pod of a workload before, between and after the items of `work`. Return the scrapes by pod name.

    Raises Unknown if pods were replaced or restarted, which resets their counters.
    """
    pods = system.parts.ready_pods(workload)
    readings: dict[str, list[Series]] = {pod.name: [] for pod in pods}
    for _ in chain([None], work, [None]):
        for pod in pods:
            readings[pod.name] += [scrape_counters(system, workload, pod) for _ in range(_SCRAPES)]
    pods_afterwards = system.parts.ready_pods(workload)
    if {(pod.uid, pod.restarts) for pod in pods_afterwards} != {(pod.uid, pod.restarts) for pod in pods}:
        raise Unknown(f"pods of {the(workload)} were replaced or restarted while their counters were compared")
    return readings


def match_the_traffic() -> ComplaintMatcher[CounterReadings]:
    """Match readings in which each counter increased by exactly the number of requests that were served."""

    def complaints(counters: CounterReadings) -> list[str]:
        if not counters.readings:
            raise Unknown("no pod was ready to be scraped")
        problems: list[str] = []
        for expected in counters.expected_rises:
            increase = counters.increase_of(expected)
            if increase != expected.request_count:
                problems.append(
                    "counters differ from the traffic served: "
                    f"{expected.description} rose by {increase:g} instead of {expected.request_count}"
                )
        return problems

    return without_complaints("counters that rose by exactly the number of requests served", complaints)


def never_decrease() -> ComplaintMatcher[CounterReadings]:
    """Match readings in which no counter of a pod decreases or disappears from one scrape to the next."""

    def complaints(counters: CounterReadings) -> list[str]:
        problems: list[str] = []
        for pod, scrapes in counters.readings.items():
            decreases = _count_decreases(scrapes)
            if decreases:
                name, times = decreases.most_common(1)[0]
                problems.append(
                    f"counters of {pod} decreased {decreases.total()} times, most often {name} ({times} times)"
                )
        rarely_scraped = [pod for pod, scrapes in counters.readings.items() if len(scrapes) < 2]
        if rarely_scraped or not counters.readings:
            pod_names = ", ".join(rarely_scraped) or "every pod"
            raise Unknown(f"too few readings of {pod_names}: comparing counters takes at least two scrapes")
        return problems

    return without_complaints("counters that never decrease between two scrapes of the same pod", complaints)


def _count_decreases(scrapes: Sequence[Series]) -> Counter[str]:
    """Count, by metric name, how often a series decreased or disappeared between consecutive scrapes."""
    decreases: Counter[str] = Counter()
    for earlier, later in pairwise(scrapes):
        for (name, labels), value in earlier.items():
            if later.get((name, labels), -1.0) < value:
                decreases[name] += 1
    return decreases
