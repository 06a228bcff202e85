"""A step's verdict on the downtime, and its figures for the report.

They are published at the end of the scenario, since a later step may find that confirmed writes were lost.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from math import inf, isfinite

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Unknown
from holdfast.report.attach import attach_svg, attach_table
from holdfast.report.caveats import attach_caveat
from holdfast.report.charts import failover_chart
from holdfast.report.earlier_step import EarlierStep
from holdfast.report.outages import PublishedOutage
from holdfast.scenario.judging.measured_way import MeasuredWay, verdict_of, worst_first
from holdfast.scenario.judging.outage_chart import Scene, chart_of
from holdfast.scenario.judging.outages import failures
from holdfast.scenario.traffic import Told, Traffic
from holdfast.verdicts.recovery_budget import NOT_DERIVED, RecoveryBudget
from holdfast.verdicts.verdict import Verdict

Figure = tuple[str, str]  # name and value


@dataclass(frozen=True, slots=True)
class Judged:
    """A verdict with its explanation: causes seen in the live system first, then the measurements."""

    verdict: Verdict
    causes: Sequence[str] = ()
    figures: Sequence[Figure] = ()

    def attach(self, name: str) -> Judged:
        """Attaches the measurements to the running step, and returns itself."""
        attach_table(name, ["figure", "value"], [("verdict", str(self.verdict)), *self.figures])
        return self


def keeps_the_promise(promise: str, *, figure_told: bool = False) -> ComplaintMatcher[Judged]:
    """Matches a verdict "kept". Raises Unknown for a measurement that can say neither kept nor broken.

    `figure_told`: the failure's first line has the verdict's reason, so causes need not repeat it.
    """

    def complaints(judged: Judged) -> list[str]:
        if judged.verdict.kept:
            return []
        if judged.verdict.kind != "broken":
            raise Unknown(f"{promise}: {judged.verdict}; {'; '.join(judged.causes)}".rstrip("; "))
        return [*judged.causes] if figure_told and judged.causes else [*judged.causes, judged.verdict.reason]

    return without_complaints(promise, complaints)


@dataclass(slots=True)
class Judgement:
    """The ways in against one limit."""

    traffic: Traffic
    limit: float
    ways: Sequence[MeasuredWay]
    whole: Sequence[MeasuredWay]  # counted from the fault, where `ways` count from a later moment
    after: str  # that moment, such as "the cache was back"
    bar: RecoveryBudget
    scene: Scene
    more: Sequence[Figure] = ()  # beside those of the measurement
    step: EarlierStep = field(default_factory=EarlierStep)

    @property
    def verdict(self) -> Verdict:
        return verdict_of(self.ways)

    @property
    def worst(self) -> MeasuredWay:
        return worst_first(self.ways)[0]

    @property
    def allowed(self) -> float:
        """The budget of the worst way in seconds; infinite behind a proxy, which adds a time of its own."""
        return inf if self.worst.seen.probe in self.traffic.proxied else self.bar.seconds

    def without_lost(self) -> Judgement:
        """With the writes that are known to be lost as failures."""
        ways = [one.without_lost(self.traffic, self.limit) for one in self.ways]
        return replace(self, ways=ways, whole=[one.without_lost(self.traffic, inf) for one in self.whole])

    def figures(self) -> list[Figure]:
        """For the engineer. A measurement that says nothing has no bounds here."""
        worst, several = self.worst, len(self.ways) > 1
        bounds, evidence = worst.seen.bounds, worst.seen.evidence
        late = f"{evidence.late.p99 * 1000:.0f} ms; {evidence.late.worst * 1000:.0f} ms"  # milliseconds
        found = [
            (f"{one.title if several else self.traffic.who} away", self._length(one)) for one in worst_first(self.ways)
        ]
        covers = "; for the store alone, without the time that a proxy takes" if self.traffic.proxied else ""
        found += [
            ("promised", f"{self.limit:g} s"),
            *([("bar", f"{self.bar}{covers}")] if self.bar is not NOT_DERIVED else []),
            ("confirmed before / after", f"{evidence.confirmed_before} / {evidence.confirmed_after}"),
            ("failed attempts", str(sum(one.failures for one in bounds.outages))),
            *([("of these, confirmed and then lost", str(worst.lost))] if worst.lost else []),
            ("observer late (99 %; at worst)", late),
        ]
        if worst.verdict.kept and bounds.lower > self.allowed:
            found.append(("remark", "slower than its settings allow, inside the promise"))
        return [*found, *self.more]

    def _length(self, way: MeasuredWay) -> str:
        if not way.valid:
            return f"not measured: {way.verdict.reason}"
        return str(way.seen.bounds) if self.worst.valid else "not measured"

    def conclude(self) -> Told:
        """Attaches outages, figures and chart to its step, and corrects what lost writes have made untrue there."""
        final = self.without_lost()
        if self.traffic.invalid and final.worst.valid:
            spoilt = Verdict("invalid", "the traffic was found faulty afterwards")
            final = replace(final, ways=[replace(one, verdict=spoilt) for one in final.ways])
        self._correct(final)
        valid = [one for one in worst_first(final.ways) if one.valid and final.worst.valid]
        whole = [one for way in valid for one in final.whole if one.title == way.title]
        with self.step.attaching():
            for one in valid:
                final._outage(one).attach()
                if final.verdict.kept and (told := one.relapses):
                    attach_caveat(told)
            for one in whole:
                replace(final._outage(one), promised=None, risk="", after="", in_a_row=0).attach()
            attach_svg("What customers got", failover_chart(chart_of(final, valid, whole)))
            Judged(final.verdict, (), final.figures()).attach("Figures of the incident")
        times = {one.seen.probe: one.times for one in whole or valid}
        silent = [one.seen.probe for one in self.ways] if valid else self.traffic.judged_probes
        return {**dict.fromkeys(silent, ((-inf, inf),)), **times}

    def _correct(self, final: Judgement) -> None:
        if final.verdict == self.verdict or not any(one.lost for one in final.ways):
            return
        self.step.reword(self.verdict.reason, final.verdict.reason)
        if not final.verdict.kept:
            broken = final.verdict.kind == "broken"
            how = "were not served again in time" if broken else "may not have been served again in time"
            told = f"Counting the lost writes, {self.traffic.who} {how}: {final.verdict.reason}."
            self.step.take_back(told, broken=broken)

    def _outage(self, way: MeasuredWay) -> PublishedOutage:
        bounds, (in_a_row, held) = way.seen.bounds, way.streak
        start = way.since.after if way.since else way.fault
        return PublishedOutage(
            who=way.title,
            least=bounds.lower,
            most=bounds.upper if bounds.recovered else None,
            promised=float(self.limit),  # a step gives a number that knows its words
            tried=sum(one.start >= start for one in way.attempts),
            risk="" if way.since or not isfinite(self.bar.seconds) else self.bar.cause(self.limit),
            after=self.after,
            one_of_several=len(self.ways) > 1,
            in_a_row=in_a_row if way.verdict.kept else 0,
            held=held,
            lost=way.lost,
            failed=failures(way.attempts, way.fault),
        )
