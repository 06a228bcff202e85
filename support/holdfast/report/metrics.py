"""Latency and resource usage: written during a run, read for the report's first page."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from holdfast.report.attach import attach_json, read_attached
from holdfast.report.verdict import last_told, result_of

_NAME = "How long answers took"
_USE = "use.json"  # beside the results of a run


@dataclass(frozen=True, slots=True)
class Answers:
    """The latencies and failures of one kind of traffic.

    Latencies are kept as a histogram, because percentiles cannot be averaged.
    """

    who: str  # the kind of traffic, such as "looks at pages"
    when: str  # what was done to their system meanwhile
    seconds: float  # duration of the traffic
    failed: int  # requests that were not answered well
    took: Mapping[int, int]  # milliseconds -> answers

    @classmethod
    def of(cls, who: str, when: str, seconds: float, lengths: Iterable[float | None]) -> Answers:
        """From the length of each answer in seconds, None for a request that was not answered well."""
        found = Counter(None if one is None else round(one * 1000) for one in lengths)
        return cls(who, when, seconds, found.pop(None, 0), {key: found[key] for key in found if key is not None})

    def attach(self) -> None:
        attach_json(_NAME, asdict(self))

    @property
    def served(self) -> int:
        """Requests that were answered well."""
        return sum(self.took.values())

    @property
    def average(self) -> float:
        """Mean latency in milliseconds; 0 when no request succeeded."""
        return sum(length * number for length, number in self.took.items()) / max(1, self.served)

    def within(self, percent: int) -> int:
        """The latency percentile in milliseconds; 0 when no request succeeded."""
        waiting = self.served * percent / 100
        for length in sorted(self.took):
            waiting -= self.took[length]
            if waiting <= 0:
                return length
        return 0


@dataclass(frozen=True, slots=True)
class Use:
    """What one part of the system used, or all of it: on average, and at most."""

    part: str
    cores: float
    most_cores: float
    memory: float  # bytes, as the next
    most_memory: float


@dataclass(frozen=True, slots=True)
class Used:
    """The use of processor and memory during a run, or why it was not measured."""

    parts: Sequence[Use] = ()
    samples: int = 0
    missing: str = ""

    def write(self, run_dir: Path) -> None:
        (run_dir / _USE).write_text(json.dumps(asdict(self)), encoding="utf-8")


def read_answers(results: Path) -> list[Answers]:
    """The latencies of a run, merged by subject, traffic and phase, in the order of the run."""
    found: dict[tuple[str, str, str], list[Answers]] = {}
    for told in last_told(results):
        for one in read_attached(told, results, _NAME):
            key = (result_of(told).subject, one["who"], one["when"])
            found.setdefault(key, []).append(Answers(**one))
    several = len({subject for subject, _, _ in found}) > 1
    return [
        _together(f"{subject}: {who}" if several else who, when, same) for (subject, who, when), same in found.items()
    ]


def _together(who: str, when: str, answers: Sequence[Answers]) -> Answers:
    took: Counter[int] = Counter()
    for one in answers:
        took.update({int(length): number for length, number in one.took.items()})  # JSON has names only
    return Answers(who, when, sum(one.seconds for one in answers), sum(one.failed for one in answers), took)


def read_use(run_dir: Path) -> Used:
    """What the system used during a run."""
    if not (run_dir / _USE).exists():
        return Used(missing="only `holdfast test` measures it")
    told = json.loads((run_dir / _USE).read_text(encoding="utf-8"))
    return Used([Use(**one) for one in told.pop("parts")], **told)
