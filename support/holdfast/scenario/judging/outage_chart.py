"""What the chart of a judged fault shows: every probe's attempts, and the published bounds where they lie in time."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from math import isfinite
from typing import Protocol

from holdfast.report.charts import FAIL, LOST, OK, Bounds, ChartPoint, ChartSeries, FailoverChart, Span
from holdfast.scenario.judging.measured_way import MeasuredWay
from holdfast.scenario.traffic import Traffic
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.verdict import Verdict


@dataclass(frozen=True, slots=True)
class Scene:
    """The fault as it was known at the verdict."""

    fault: str
    at: float  # on the observer's clock
    lasted: float | None  # seconds
    leader_before: str
    leader_after: str
    attempts: Sequence[Attempt]  # of every probe


class Charted(Protocol):
    """What the chart reads of a Judgement."""

    traffic: Traffic
    limit: float
    ways: Sequence[MeasuredWay]
    after: str
    scene: Scene

    @property
    def worst(self) -> MeasuredWay: ...

    @property
    def verdict(self) -> Verdict: ...

    @property
    def allowed(self) -> float: ...


def chart_of(judged: Charted, ways: Sequence[MeasuredWay], whole: Sequence[MeasuredWay]) -> FailoverChart:
    """`ways`: those whose bounds are published, the worst first; `whole`: the same, counted from the fault."""
    scene, traffic, worst = judged.scene, judged.traffic, judged.worst
    titles = {one.seen.probe: one.title for one in judged.ways}
    series = [
        ChartSeries(title, [_point(traffic, one, scene.at) for one in scene.attempts if one.probe == probe])
        for probe, title in {**titles, **traffic.all_titles, **titles}.items()
    ]
    several, after = len(judged.ways) > 1, f" after {judged.after}" if judged.after else ""
    bounds = [_bounds(f"{one.title if several else 'away'}{after}", one) for one in ways]
    bounds += [_bounds(f"{one.title if several else 'away'} in all", one) for one in whole]
    said = f"{worst.title}{after}: {worst.verdict.reason}" if ways else f"not measured: {judged.verdict.reason}"
    return FailoverChart(
        title=said[:1].upper() + said[1:],
        series=[one for one in series if one.points],
        fault=scene.fault,
        fault_until=scene.lasted,
        bounds=bounds,
        limit=judged.limit if ways else None,
        bar=judged.allowed if ways and not worst.since and isfinite(judged.allowed) else None,
        leader_before=scene.leader_before,
        leader_after=scene.leader_after,
        marks=[(worst.since.before - worst.fault, judged.after)] if worst.since else (),
        answer_limit=traffic.promised_answer,
    )


def _bounds(name: str, way: MeasuredWay) -> Bounds:
    lower, upper = (Span(start - way.fault, end - way.fault) for start, end in way.times)
    return Bounds(name, lower, upper, str(way.seen.bounds))


def _point(traffic: Traffic, attempt: Attempt, zero: float) -> ChartPoint:
    """As its client saw it: a write that may have been stored although it got an error has failed, too."""
    outcome = FAIL if not attempt.ok else OK if traffic.in_the_end(attempt).ok else LOST
    return ChartPoint(attempt.planned - zero, outcome, attempt.seconds)
