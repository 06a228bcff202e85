"""A write that no replica has yet has served its client, who takes it for confirmed."""

from __future__ import annotations

import asyncio
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from holdfast.base.errors import Unknown
from holdfast.observer.agent.probes import HttpProbe as Probe
from holdfast.observer.agent.result import Result
from holdfast.observer.agent.runs import AgentRuns, now
from holdfast.observer.plan import HttpProbe, ProbePlan
from holdfast.scenario.traffic import Writers
from holdfast.verdicts.attempts import AttemptOutcome, Journal, latest_streak
from holdfast.verdicts.downtime import downtime
from holdfast.verdicts.ledger import compare_writes
from support.tests.controls.customers import specified
from support.tests.verdicts.test_downtime import steady
from support.tests.verdicts.test_ledger import attempts, stored


@pytest.mark.parametrize(("outcome", "seconds"), [("uncopied", 5), ("info", 15)])
def test_an_outage_ends_with_the_first_write_that_is_accepted(outcome: AttemptOutcome, seconds: float) -> None:
    made = [
        replace(attempt, outcome=outcome) if 15 <= attempt.start < 25 else attempt
        for attempt in steady(10, 0, 40, (10, 15))
    ]
    seen = downtime(made, 9.0)
    assert (seen.lower, seen.upper) == pytest.approx((seconds, seconds), abs=0.2)


def test_an_unreplicated_write_does_not_end_a_streak_of_successes() -> None:
    assert latest_streak([*attempts(10), *attempts(5, "uncopied", 10), *attempts(10, begin=15)]).confirmed == 25


@pytest.mark.parametrize("survives", [True, False])
def test_an_unreplicated_write_must_survive_like_any_other(survives: bool) -> None:
    copied, alone = attempts(10), attempts(5, "uncopied", 10)
    verdict = compare_writes(
        [*copied, *alone], stored([*copied, *alone] if survives else copied), "the leader", fault=4.5
    )
    assert (verdict.confirmed, len(verdict.lost), verdict.phantom) == (15, 0 if survives else 5, [])


def test_the_wait_for_a_replica_does_not_count_as_client_latency(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def accepted_at_once(*_: object) -> Result:
        accepted = now()
        await asyncio.sleep(0.3)
        return Result("uncopied", end=accepted)

    async def story() -> Journal:
        runs, journal = AgentRuns(tmp_path), Journal()
        run = runs.start(ProbePlan([HttpProbe("cache", 20, ["unused"], within=2)], 0.2).body("one"))
        while run.running:
            await asyncio.sleep(0.05)
        journal.feed(runs.read_journal("one", 0))
        return journal

    monkeypatch.setattr(Probe, "attempt", accepted_at_once)
    made = asyncio.run(story()).attempts("cache")
    assert {(attempt.outcome, attempt.ok) for attempt in made} == {("uncopied", True)}
    assert min(attempt.seconds for attempt in made) < 0.3


@pytest.mark.parametrize("last", ["ok", "uncopied", "fail"])
def test_no_fault_begins_while_writes_keep_failing(last: AttemptOutcome) -> None:
    made = [*attempts(300), *attempts(5, last, 300)]
    run = SimpleNamespace(journal=Journal(), attempts=lambda _: made, wait_confirmed=lambda *_, **__: None)
    run.journal.rates = {made[0].probe: 10.0}
    writers = specified(Writers(run, "ledger", made[0].probe), max_rate=0)
    with pytest.raises(Unknown, match="most_per_second") if last == "fail" else nullcontext():
        writers.warm_up(0.1)
