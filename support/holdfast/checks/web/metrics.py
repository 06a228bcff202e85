"""Checks that Prometheus counters rise by exactly the traffic served and never decrease."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain, pairwise

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod

_LINE = re.compile(r"^(?P<name>[a-zA-Z_:][\w:]*)(?:\{(?P<labels>.*)\})? (?P<value>\S+)$")
_LABEL = re.compile(r'(\w+)="((?:[^"\\]|\\.)*)"')
_SCRAPES = 3  # consecutive scrapes per pod: each may hit a different worker process
_TOTAL = ("_total", "_count", "_bucket", "_sum")  # suffixes of monotonic series

Reading = Mapping[tuple[str, str], float]  # counter and its labels


def read_text(text: str) -> Reading:
    """The counters of one scrape, without gauges and `_created` series."""
    types: dict[str, str] = {}
    found: dict[tuple[str, str], float] = {}
    for line in text.splitlines():
        if line.startswith("# TYPE "):
            _, _, name, kind = line.split(" ", 3)
            types[name] = kind
        elif match := _LINE.match(line):
            name = match["name"]
            base = next((name.removesuffix(end) for end in _TOTAL if name.endswith(end)), name)
            if "gauge" not in (types.get(name), types.get(base)) and name.endswith(_TOTAL):
                found[name, match["labels"] or ""] = float(match["value"])
    return found


def read_series(text: str) -> Reading:
    """Every series of one scrape, including gauges."""
    matches = filter(None, map(_LINE.match, text.splitlines()))
    return {(match["name"], match["labels"] or ""): float(match["value"]) for match in matches}


def figures_of(system: Installation, part: str, pod: Pod) -> Mapping[str, float]:
    """A pod's metrics by name, summed over their labels. Raises Unknown when the scrape fails."""
    found: Counter[str] = Counter()
    for match in filter(None, map(_LINE.match, _scrape(system, part, pod).splitlines())):
        found[match["name"]] += float(match["value"])  # type: ignore[assignment]
    return found


def _scrape(system: Installation, part: str, pod: Pod) -> str:
    answer = system.instance(pod, part).send("GET", "/metrics")
    if answer.status != 200:
        raise Unknown(f"the counters of {pod.name} cannot be read: {answer}")
    return answer.text


def labels_of(text: str) -> Mapping[str, str]:
    return dict(_LABEL.findall(text))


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
    readings: Mapping[str, Sequence[Reading]]  # by pod, in order

    @staticmethod
    def scrape_during(system: Installation, workload: str, work: Iterable[object]) -> Mapping[str, Sequence[Reading]]:
        """Return the `readings`: the scrapes of each pod before, between and after the items of `work`."""
        return read_while(system, workload, work)

    def risen(self, one: ExpectedRise) -> float:
        """By how much its counter has risen over all pods."""
        return sum(_sum(all_[-1], one) - _sum(all_[0], one) for all_ in self.readings.values())

    def __str__(self) -> str:
        return ", ".join(f"{one.what} {one.number}, counted {self.risen(one):g}" for one in self.served)


def _sum(reading: Reading, served: ExpectedRise) -> float:
    lines = ((labels_of(text), value) for (name, text), value in reading.items() if name == served.counter)
    return sum(value for labels, value in lines if served.counts(labels))


def read_while(system: Installation, part: str, work: Iterable[object]) -> Mapping[str, Sequence[Reading]]:
    """Scrapes every pod of a workload before, between and after the items of `work`.

    Raises Unknown when pods were replaced or restarted, which resets their counters.
    """
    pods = system.parts.ready_pods(part)
    readings: dict[str, list[Reading]] = {pod.name: [] for pod in pods}
    for _ in chain([None], work, [None]):
        for pod in pods:
            readings[pod.name] += [read_text(_scrape(system, part, pod)) for _ in range(_SCRAPES)]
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
