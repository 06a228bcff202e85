"""The derived bars give the contract's figures with the reference's settings, and say how."""

from __future__ import annotations

import pytest

from holdfast.observer import recovery_budget


@pytest.mark.parametrize(
    ("bar", "seconds"),
    [
        (recovery_budget.takeover(20, 2), 29),
        (recovery_budget.restart_in_place(2), 21),
        (recovery_budget.planned_handover(), 5),
        (recovery_budget.frozen_supervisor(10, 2), 17),
        (recovery_budget.lost_follower(5, 2), 8),
        (recovery_budget.full_strength(2, shrinking=105), 120),
        (recovery_budget.two_failures(20, 2), 58),
        (recovery_budget.cache_takeover(5), 10),
        (recovery_budget.cache_takeover(5, name_cache=30), 40),
        (recovery_budget.lost_worker(20, 5), 50),
        (recovery_budget.queue_after_cache_failover(5, 10, 5), 45),
        (recovery_budget.growth(15, 15, 20), 65),
        (recovery_budget.shrinking(30, 2, 15, 15), 105),
        (recovery_budget.delivered(), 180),
        (recovery_budget.hanging_instance_out(2, 2, 2), 8),
        (recovery_budget.hanging_instance_back(5, 3, 2, 5), 41),
        (recovery_budget.machine_lost(20, 2), 33),
        (recovery_budget.reconnected(3, 2), 7),
    ],
    ids=lambda value: value.id if isinstance(value, recovery_budget.RecoveryBudget) else "",
)
def test_the_contracts_figures(bar: recovery_budget.RecoveryBudget, seconds: float) -> None:
    assert bar.seconds == seconds


def test_a_bar_prints_its_formula() -> None:
    told = str(recovery_budget.takeover(20, 2))
    assert told == "B1 takeover: ttl 20 + loop_wait 2 + promotion 3 + reconnect 2 + readiness period 2 = 29 s"


def test_settings_that_exceed_the_promise_are_named() -> None:
    assert recovery_budget.takeover(20, 2).cause(30) == ""
    assert "largest part is ttl 80 s" in recovery_budget.takeover(80, 2).cause(30)
