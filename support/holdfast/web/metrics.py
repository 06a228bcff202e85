"""The counters of every instance beside what was served: risen by exactly that, and never gone back."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Unknown
from holdfast.scenario.installation import Installation
from holdfast.scenario.workloads import Pod

_LINE = re.compile(r"^(?P<name>[a-zA-Z_:][\w:]*)(?:\{(?P<labels>.*)\})? (?P<value>\S+)$")
_LABEL = re.compile(r'(\w+)="((?:[^"\\]|\\.)*)"')
_READINGS = 3  # readings of each instance straight after each other: each may come from another process
_TOTAL = ("_total", "_count", "_bucket", "_sum")  # endings of what may only rise

Reading = Mapping[tuple[str, str], float]  # counter and its labels


def read_text(text: str) -> Reading:
    """The counters of one page; gauges are left out, and so is when a counter was made."""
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
    """Every figure of one page, gauges too."""
    matches = filter(None, map(_LINE.match, text.splitlines()))
    return {(match["name"], match["labels"] or ""): float(match["value"]) for match in matches}


def figures_of(system: Installation, part: str, pod: Pod) -> Mapping[str, float]:
    """Every figure of an instance by its name, added up over its labels. Raises Unknown when it tells none."""
    found: Counter[str] = Counter()
    for line in _page(system, part, pod).splitlines():
        if match := _LINE.match(line):
            found[match["name"]] += float(match["value"])  # type: ignore[assignment]
    return found


def _page(system: Installation, part: str, pod: Pod) -> str:
    answer = system.instance(pod, part).send("GET", "/metrics")
    if answer.status != 200:
        raise Unknown(f"the counters of {pod.name} cannot be read: {answer}")
    return answer.text


def labels_of(text: str) -> Mapping[str, str]:
    """The labels of one counter."""
    return dict(_LABEL.findall(text))


@dataclass(frozen=True, slots=True)
class ExpectedRise:
    """So much of one kind was served, and the counter that must have risen by it."""

    what: str  # for the reader, such as "answered sales"
    number: int
    counter: str
    counts: Callable[[Mapping[str, str]], bool] = lambda _: True  # whether a line with these labels is about it


@dataclass(frozen=True, slots=True)
class CountedTraffic:
    """What was served, and what every instance counted meanwhile, reading by reading."""

    served: Sequence[ExpectedRise]
    readings: Mapping[str, Sequence[Reading]]  # by instance, in order

    def risen(self, one: ExpectedRise) -> float:
        """By how much its counter has risen over all instances."""
        return sum(_sum(all_[-1], one) - _sum(all_[0], one) for all_ in self.readings.values())

    def __str__(self) -> str:
        return ", ".join(f"{one.what} {one.number}, counted {self.risen(one):g}" for one in self.served)


def _sum(reading: Reading, served: ExpectedRise) -> float:
    lines = ((labels_of(text), value) for (name, text), value in reading.items() if name == served.counter)
    return sum(value for labels, value in lines if served.counts(labels))


def read_while(system: Installation, part: str, work: Iterable[object]) -> Mapping[str, Sequence[Reading]]:
    """The counters of every instance of a workload before, between and after pieces of work, done one by one.

    Raises Unknown when instances came or went: then nothing can be compared.
    """
    pods = system.parts.ready_pods(part)
    readings: dict[str, list[Reading]] = {pod.name: [] for pod in pods}
    _read_all(system, part, pods, readings)
    for _ in work:
        _read_all(system, part, pods, readings)
    _read_all(system, part, pods, readings)
    now = system.parts.ready_pods(part)
    if {(pod.uid, pod.restarts) for pod in now} != {(pod.uid, pod.restarts) for pod in pods}:
        raise Unknown(f"instances of the {part} came or went while their counters were compared")
    return readings


def _read_all(system: Installation, part: str, pods: Sequence[Pod], readings: Mapping[str, list[Reading]]) -> None:
    for pod in pods:
        readings[pod.name] += [read_text(_page(system, part, pod)) for _ in range(_READINGS)]


def match_the_traffic() -> ComplaintMatcher[CountedTraffic]:
    """Matches counters that have risen by exactly what was served."""

    def complaints(counted: CountedTraffic) -> list[str]:
        if not counted.readings:
            raise Unknown("no instance was ready to be read")
        risen = [(one, counted.risen(one)) for one in counted.served]
        return [
            f"counters differ from the traffic served: {one.what} rose by {by:g} instead of {one.number}"
            for one, by in risen
            if by != one.number
        ]

    return without_complaints("counters that rose by exactly what was served", complaints)


def never_go_back() -> ComplaintMatcher[CountedTraffic]:
    """Matches readings of which none of an instance is lower than an earlier one, and none has lost a counter."""

    def complaints(counted: CountedTraffic) -> list[str]:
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
            raise Unknown(f"too few readings of {', '.join(few) or 'every instance'}")
        return found

    return without_complaints("no reading lower than an earlier one of the same instance", complaints)
