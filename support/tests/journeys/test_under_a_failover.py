"""A failover of PostgreSQL is judged by a journey alone, which has no writer of holdfast's own beside it."""

from __future__ import annotations

import json
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import Broken
from holdfast.facts.outages import PublishedOutage
from holdfast.report.model import read_run
from holdfast.report.outages import read_fault_outages
from holdfast.report.summary import summary
from holdfast.report.verdict import RunVerdict
from holdfast.stores.postgres.failover import PostgresFailover
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.gaps import find_success_gaps
from holdfast_examples.jewelry_shop.binding.customers import SALES
from support.tests.controls.control import fake
from support.tests.controls.customers import attempts, failover
from support.tests.controls.world import ControlWorld
from support.tests.explained import raises_explained

LIMIT_S = 30.0


def after(away: float) -> tuple[PostgresFailover, Any]:
    """The incident and its store."""
    incident = failover([replace(attempt, answered_by="", timeline="") for attempt in attempts(SALES, away)])
    world: Any = ControlWorld()
    incident.world, store = world, world.installation.database
    store.unsettled.return_value = ["db-1 is not ready"]
    assert not incident.traffic.writes_directly
    return incident, store


@pytest.mark.parametrize(("away", "kind"), [(5.0, "kept"), (40.0, "broken")])
def test_the_downtime_of_the_journey_decides_the_verdict(away: float, kind: str) -> None:
    incident, _ = after(away)
    assert incident.decide(incident.measure(SALES), LIMIT_S).kind == kind


def test_causes_and_metrics_need_no_direct_writes() -> None:
    incident, _ = after(40.0)
    assert "db-1 is not ready" in incident.explain(incident.measure(SALES), LIMIT_S)
    names = [figure[0] for figure in incident.figures(LIMIT_S)]
    assert (names[0], "direct writes interrupted" in names) == ("primary before", False)


def test_another_member_must_have_taken_over() -> None:
    incident, store = after(5.0)
    store.leadership.return_value = fake(leader=fake(name="another"))
    incident.require_promotion(LIMIT_S, "No other database took over")
    store.leadership.return_value = fake(leader=incident.primary)
    with raises_explained(Broken, observation="no other.*took over"):
        incident.require_promotion(LIMIT_S, "No other database took over")


def test_an_old_result_lists_both_the_total_downtime_and_the_downtime_after_recovery(tmp_path: Path) -> None:
    def attached(name: str, body: object) -> list[dict[str, str]]:
        (tmp_path / f"{name}.json").write_text(json.dumps(body))
        return [{"name": name, "source": f"{name}.json", "type": "application/json"}]

    since = asdict(PublishedOutage("journeys", 0.0, 9.0, LIMIT_S, 300, after="the cache was back"))
    steps = [
        {"name": "When it crashes", "status": "passed"},
        {"name": "Then all is well", "status": "passed", "attachments": attached("How long customers waited", since)},
    ]
    whole = attached("When customers were not served", [asdict(PublishedOutage("journeys", 8.0, 12.0, None, 300))])
    result = {
        "name": "x",
        "status": "passed",
        "historyId": "x",
        "start": 1,
        "stop": 2,
        "steps": steps,
        "attachments": whole,
    }
    (tmp_path / "x-result.json").write_text(json.dumps(result))
    outages = [(failure.description, failure.outage.most) for failure in read_fault_outages(tmp_path)]
    assert outages == [("it crashes (after the cache was back)", 9.0), ("it crashes", 12.0)]


def test_a_request_that_hangs_until_the_end_does_not_make_two_outages_of_one() -> None:
    ends = {second: ("fail", second + 0.1) for second in range(2, 18)} | {10: ("ok", 18.5)}
    writes = [Attempt("w", at, at, at, ends.get(at, ("", at + 0.1))[1], ends.get(at, ("ok",))[0]) for at in range(25)]
    assert [(gap.lower, gap.upper) for gap in find_success_gaps(writes, 1.5) if gap.lower] == [
        pytest.approx((15.9, 17.1))
    ]


def test_a_caveat_of_a_passed_check_is_in_the_summary(tmp_path: Path) -> None:
    (tmp_path / "a.json").write_text(json.dumps("Doubles were not seen."))
    step = {"name": "Then all is there", "attachments": [{"name": "Caveat", "source": "a.json"}] * 2}
    result = {"name": "x", "status": "passed", "historyId": "x", "start": 1, "stop": 2, "steps": [step]}
    (tmp_path / "x-result.json").write_text(json.dumps(result))
    conclusion_text = summary(read_run(tmp_path, RunVerdict([])))
    assert conclusion_text.count("- Note: Doubles were not seen.") == 1
