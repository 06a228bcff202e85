"""Recovery budgets have the documented values for the reference settings, and print their formulas."""

from __future__ import annotations

import pytest

from holdfast.stores.postgres import budgets
from holdfast.verdicts import recovery_budget


@pytest.mark.parametrize(
    ("bar", "seconds"),
    [
        (budgets.takeover(20, 2), 29),
        (budgets.restart_in_place(2), 21),
        (budgets.planned_switchover(), 5),
        (budgets.frozen_supervisor(10, 2), 17),
        (budgets.lost_replica(5, 2), 8),
        (recovery_budget.scale_up_budget(15, 15, 20), 65),
        (recovery_budget.scale_down_budget(30, 2, 15, 15), 105),
        (recovery_budget.startup_budget(), 180),
        (budgets.node_lost(20, 2), 33),
    ],
    ids=lambda value: value.title if isinstance(value, recovery_budget.RecoveryBudget) else "",
)
def test_the_reference_settings_give_the_documented_budgets(
    bar: recovery_budget.RecoveryBudget, seconds: float
) -> None:
    assert bar.seconds == seconds


def test_a_budget_prints_its_formula() -> None:
    told = str(budgets.takeover(20, 2))
    assert told == (
        "takeover: ttl 20 + loop_wait 2 + promotion 3 + reconnect 2 + readiness period 2 = 29 s "
        "(inferred from settings and fixed allowances, not measured)"
    )


def test_settings_that_exceed_the_promise_are_named() -> None:
    assert budgets.takeover(20, 2).describe_excess(30) == ""
    assert "largest part is ttl 80 s" in str(budgets.takeover(80, 2).describe_excess(30))
