"""A failover of PostgreSQL is judged by a journey alone, which has no writer of holdfast's own beside it."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from holdfast.base.waiting import Broken
from holdfast.stores.postgres.failover import PostgresFailover
from holdfast_examples.jewelry_shop.binding.customers import SALES
from support.tests.controls.control import fake
from support.tests.controls.customers import attempts, failover
from support.tests.controls.world import ControlWorld

LIMIT_S = 30.0


def after(away: float) -> tuple[PostgresFailover, Any]:
    """The incident and its store."""
    made = failover([replace(one, answered_by="", timeline="") for one in attempts(SALES, away)])
    world: Any = ControlWorld()
    made.world, store = world, world.installation.database
    store.unsettled.return_value = ["db-1 is not ready"]
    assert not made.traffic.writes_directly
    return made, store


@pytest.mark.parametrize(("away", "kind"), [(5.0, "kept"), (40.0, "broken")])
def test_the_journey_s_downtime_decides(away: float, kind: str) -> None:
    made, _ = after(away)
    assert made.decide(made.measure(SALES), LIMIT_S).kind == kind


def test_causes_and_figures_need_no_direct_writes() -> None:
    made, _ = after(40.0)
    assert "db-1 is not ready" in made.explain(made.measure(SALES), LIMIT_S)
    names = [figure[0] for figure in made.figures(LIMIT_S)]
    assert (names[0], "direct writes interrupted" in names) == ("led before", False)


def test_another_member_must_have_taken_over() -> None:
    made, store = after(5.0)
    store.leadership.return_value = fake(leader=fake(name="another"))
    made.demand_promotion(LIMIT_S, "No other database took over")
    store.leadership.return_value = fake(leader=made.leader)
    with pytest.raises(Broken, match="no other member took over"):
        made.demand_promotion(LIMIT_S, "No other database took over")
