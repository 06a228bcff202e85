"""The matchers for background jobs accept correct results, and give the right message for each wrong one."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher
from holdfast.base.matchers.base import mismatch
from holdfast.checks.workloads import liveness
from holdfast.scenario.platform.workloads import Pod
from holdfast_examples.jewelry_shop.binding.background import (
    gold_price,
    jobs,
    lost_worker,
    valuation_checks,
    valuations,
)
from holdfast_examples.jewelry_shop.binding.sales import receipts

DONE = valuations.ValuationProgress("DONE", "worker-a", 2, 12, 12, Decimal("100.00"))
RUNNING = replace(DONE, status="RUNNING", deliveries=1, steps_done=3, total=None)
QUEUED = replace(RUNNING, status="QUEUED", worker="", steps_done=0)
LOGGED = valuation_checks.LoggedValuation("worker-a", ["job_started", "job_finished"])
ONE, TWO = Decimal("10.00"), Decimal("20.00")
LINES = valuations.ValuationLines({"a": ONE, "b": TWO}, [("a", ONE), ("b", TWO)])
LOST = Pod("worker-a", "u", "10.0.0.1", "n", True, "r", {}, 0, False, "")
LOSS = valuations.LostWorker("worker", LOST, 0.0, RUNNING)
AFTER = valuation_checks.ValuationOutcome(replace(DONE, worker="worker-b"), ["worker-b", "worker-c"])

SALE = {"id": "s", "total": "825.00", "status": "COMPLETED", "day": "2026-01-01", "receipts": 1, "own": True}
SLIPS = receipts.ReceiptSnapshot(
    {"s": Decimal("825.00")},
    [{**SALE, "number": "RCPT-1"}],
    0,
    {"2026-01-01": {"total": "825.00", "sales": 1, "receipts": 1}},
)


def slips(**changes: Any) -> receipts.ReceiptSnapshot:
    return replace(SLIPS, sales=[{**SLIPS.sales[0], **changes}])


PRICE = gold_price.GoldPriceReading(12.0, "2026-01-01T00:00:10Z", "")
START = datetime(2026, 1, 1, tzinfo=UTC)
DUE = [START + timedelta(seconds=10 * index) for index in range(5)]
PERIODS = gold_price.PricePeriods(DUE, dict.fromkeys(DUE, 1), 1)

REVIVAL = liveness.LivenessRestart(1, True, "", "tick-fresh 30")
JOBS = [
    jobs.StoredJob("j", "DONE", True, 2, 2, 2, True, "worker-b", START + timedelta(seconds=second))
    for second in (5, 15, 25, 35, 45)
]
MEANWHILE = jobs.JobsDuringHang("worker-a", START, START + timedelta(seconds=50), 5, JOBS)

Bad = list[tuple[Any, str]]
CASES: dict[str, Callable[[], tuple[ComplaintMatcher[Any], Any, Bad]]] = {
    "done": lambda: (
        valuation_checks.is_done(Decimal("100.00"), 12),
        DONE,
        [
            (QUEUED, "still QUEUED: no background worker has begun it"),
            (RUNNING, "the valuation is RUNNING: worker-a has done 3 of 12 steps"),
            (replace(DONE, status="FAILED"), "is FAILED"),
            (replace(DONE, total=Decimal("99.99")), "the valuation's total is 99.99 instead of 100.00"),
            (replace(DONE, steps_done=11, steps_total=11), "11 of 12 items"),
        ],
    ),
    "logged": lambda: (
        valuation_checks.logs_start_and_finish(),
        LOGGED,
        [
            (replace(LOGGED, events=["job_started"]), "lacks job_finished"),
            (replace(LOGGED, events=[]), "lacks job_started"),
        ],
    ),
    "lines": lambda: (
        valuations.values_each_item_once(),
        LINES,
        [
            (
                replace(LINES, stored=[("a", ONE), ("a", ONE), ("b", TWO)]),
                "steps executed twice after redelivery: 1 of 2",
            ),
            (replace(LINES, stored=[("a", ONE)]), "1 of 2 items have not been valued"),
            (replace(LINES, stored=[("a", ONE), ("b", ONE)]), "1 items were valued at a wrong amount"),
            (replace(LINES, stored=[*LINES.stored, ("c", ONE)]), "1 items that the scenario did not create"),
            (replace(LINES, stored=[]), "2 of 2 items"),
        ],
    ),
    "finished by another": lambda: (
        valuation_checks.is_finished(Decimal("100.00"), 12, LOSS, acknowledged_late=False),
        AFTER,
        [
            (replace(AFTER, progress=RUNNING), "job lost with its worker (acknowledged before the work)"),
            (replace(AFTER, progress=replace(RUNNING, deliveries=2)), "worker-a has done 3 of 12 steps"),
            (
                replace(AFTER, progress=replace(DONE, total=ONE), causes=["steps executed twice after redelivery"]),
                "steps executed twice after redelivery; the valuation's total is 10.00 instead of 100.00",
            ),
            (replace(AFTER, progress=DONE), "worker-a finished the job, but that pod was killed"),
            (replace(AFTER, workers=["worker-c"]), '"worker-b", which is not a background worker'),
            (replace(AFTER, progress=replace(AFTER.progress, deliveries=1)), "finished without a redelivery"),
        ],
    ),
    "finished by any": lambda: (
        valuation_checks.is_finished(Decimal("100.00"), 12, replace(LOSS, target_kind="process")),
        valuation_checks.ValuationOutcome(DONE, ["worker-a"]),
        [
            (
                valuation_checks.ValuationOutcome(RUNNING, ["worker-a"]),
                "job lost with its worker (never delivered again)",
            )
        ],
    ),
    "finished": lambda: (
        valuation_checks.is_finished(Decimal("100.00"), 12),
        valuation_checks.ValuationOutcome(DONE, ["worker-a"]),
        [
            (valuation_checks.ValuationOutcome(RUNNING, ["worker-a"]), "the valuation is RUNNING"),
            (valuation_checks.ValuationOutcome(DONE, ["worker-b"]), '"worker-a", which is not a background worker'),
        ],
    ),
    "receipts": lambda: (
        receipts.have_one_receipt_each(),
        SLIPS,
        [
            (slips(receipts=0), "1 of 1 sales have no receipt"),
            (slips(receipts=2), "1 of 1 sales have more than one receipt"),
            (slips(own=False), "belongs to another shop"),
            (slips(total="825.01"), "not the confirmed ones"),
            (replace(SLIPS, orphaned_receipts=1), "1 receipts belong to no completed sale"),
            (replace(SLIPS, sales=[]), "not the confirmed ones"),
            (replace(SLIPS, unreadable="receipts cannot be looked up: no table"), "receipts cannot be looked up"),
            (
                replace(
                    SLIPS,
                    confirmed={"s": Decimal("825.00"), "t": Decimal("825.00")},
                    sales=[*SLIPS.sales, {**SLIPS.sales[0], "id": "t"}],
                ),
                "two receipts have the same number",
            ),
        ],
    ),
    "day": lambda: (
        receipts.match_daily_reports(),
        SLIPS,
        [
            (slips(total="825.01"), "the reported total for 2026-01-01 is 825.00, but its sales add up to 825.01"),
            (replace(SLIPS, days={}), "no daily report to check"),
            (
                replace(SLIPS, days={"2026-01-01": {"total": "825.00", "sales": 1, "receipts": 0}}),
                "counts 0 receipts instead of 1",
            ),
        ],
    ),
    "price": lambda: (
        gold_price.is_younger_than(20, START),
        PRICE,
        [
            (replace(PRICE, age=20.1), "the gold price is 20 s old"),
            (replace(PRICE, missing_reason="the shop has no gold price"), "no gold price"),
            (replace(PRICE, age=-1.0), "is dated in the future"),
            (replace(PRICE, period="2026-01-01T00:00:00Z"), "has not been refreshed since"),
            (replace(PRICE, age=99.0, causes=["scheduler celery-beat has 0 of 1 replicas"]), "0 of 1 replicas"),
        ],
    ),
    "periods": lambda: (
        gold_price.are_executed_once(10),
        PERIODS,
        [
            (replace(PERIODS, stored={**PERIODS.stored, START: 2}), "ran twice for the periods at 00:00:00"),
            (
                replace(PERIODS, stored={**PERIODS.stored, START: 2}, schedulers=2),
                "two schedulers: the price update ran twice",
            ),
            (replace(PERIODS, stored=dict.fromkeys(DUE[1:], 1)), "1 of 5 periods have no price: 00:00:00"),
            (
                replace(PERIODS, stored={**PERIODS.stored, START + timedelta(seconds=5): 1}),
                "not aligned to the start of a period",
            ),
        ],
    ),
    "periods with a loss": lambda: (
        gold_price.are_executed_once(missing=3),
        replace(PERIODS, stored=dict.fromkeys(DUE[3:], 1)),
        [(replace(PERIODS, stored=dict.fromkeys(DUE[4:], 1)), "4 of 5 periods have no price")],
    ),
    "revived": lambda: (
        liveness.was_restarted_by_liveness(),
        REVIVAL,
        [
            (
                replace(REVIVAL, restarts=0, probe_command="python3 -c import celery"),
                "never restarted; liveness command: ",
            ),
            (replace(REVIVAL, restarts=0), "the hung container was never restarted; liveness command: tick-fresh"),
            (replace(REVIVAL, restarts=2), "restarted 2 times"),
            (replace(REVIVAL, because_of_liveness=False), "no event shows"),
            (replace(REVIVAL, problem="is not among the workers"), "it is not among the workers"),
        ],
    ),
    "go on": lambda: (
        jobs.other_workers_continue(15),
        MEANWHILE,
        [
            (replace(MEANWHILE, jobs=[JOBS[0], *JOBS[3:]]), "the other workers finished nothing for 30.0 s"),
            (replace(MEANWHILE, jobs=[*JOBS, replace(JOBS[0], done=False)]), "1 of 6 jobs are not done"),
            (
                replace(MEANWHILE, jobs=[*JOBS, replace(JOBS[0], lines=3)]),
                "1 jobs skipped or repeated a step",
            ),
            (replace(MEANWHILE, accepted=6), "1 accepted jobs are not stored"),
            (replace(MEANWHILE, hung_pod="worker-b"), "the other workers finished nothing for 50.0 s"),
        ],
    ),
}


@pytest.mark.parametrize("name", CASES)
def test_matcher_accepts_a_correct_value(name: str) -> None:
    matcher, good, _ = CASES[name]()
    assert matcher.matches(good), mismatch(matcher, good)


@pytest.mark.parametrize(("name", "index"), [(name, index) for name in CASES for index in range(len(CASES[name]()[2]))])
def test_matcher_rejects_a_wrong_value_and_names_the_cause(name: str, index: int) -> None:
    matcher, _, bad = CASES[name]()
    value, words = bad[index]
    assert not matcher.matches(value)
    assert words in mismatch(matcher, value)


def test_too_few_periods_are_inconclusive() -> None:
    with pytest.raises(Unknown, match="only 2 periods"):
        gold_price.are_executed_once(10).matches(replace(PERIODS, due=DUE[:2]))


def test_only_periods_that_began_and_ended_in_the_window_are_due() -> None:
    since, until = START + timedelta(seconds=3), START + timedelta(seconds=39)
    assert gold_price.complete_periods(since, until, 10) == DUE[1:3]
    assert gold_price.complete_periods(START, START + timedelta(seconds=20), 10) == DUE[:2]
    assert gold_price.complete_periods(since, since, 10) == []


def test_the_pid_is_found_by_pod_and_job() -> None:
    active = {"celery@w1": [{"args": ["j2"], "worker_pid": 7}], "celery@w2": [{"args": ["j1", "t"], "worker_pid": 9}]}
    assert lost_worker.find_job_pid(active, "w2", "j1") == 9
    for pod, job in (("w1", "j1"), ("w2", "j2"), ("w3", "j1")):
        with pytest.raises(Unknown):
            lost_worker.find_job_pid(active, pod, job)


def test_the_events_of_one_job_are_read_from_a_log() -> None:
    text = '{"event": "job_started", "job_id": "j1"}\nnoise j1\n{"event": "request", "path": "/j1"}\n{"event": "x"}\n'
    assert valuation_checks.job_events_in_log(text, "j1") == ["job_started"]
