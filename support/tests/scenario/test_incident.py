"""An incident's downtime is judged against its limit, and reported with the observed causes."""

from __future__ import annotations

from dataclasses import replace
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.limits import Limits
from holdfast.base.matchers.base import mismatch
from holdfast.checks import served
from holdfast.scenario.incident import Incident
from holdfast.scenario.traffic import DIRECT, Traffic
from holdfast.scenario.world import Things, World
from holdfast.stores.common import ledger
from holdfast.stores.common.failover import SecondFailure, judge_second_failure
from holdfast.stores.postgres.failover import PostgresFailover
from holdfast.stores.redis.failover import MasterFailover
from holdfast.verdicts.downtime import Moment
from holdfast_examples.jewelry_shop.binding.customers import SALES
from support.tests.checks.test_views import CACHE, DATABASE, POD, watched
from support.tests.controls.control import fake
from support.tests.controls.customers import (
    FAULT,
    IN_EFFECT,
    INJECTION,
    NO_WORLD,
    SETTINGS,
    attempts,
    customers,
    ended,
    failover,
    finished,
    happened,
    specified,
)
from support.tests.explained import raises_explained


def seen_by(incident: Any) -> Any:
    """The incident in a world of its own, whose Redis is not whole."""
    system = MagicMock()
    system.cache.entry.min_pods = system.cache.entry.sentinel.min_pods = 3
    system.cache.view.return_value = CACHE
    system.cache.unsettled.return_value = ["redis-0 has 0 online replicas instead of 2"]
    incident.world = fake(installation=system, suite=fake(limits=Limits()), things=Things(), blamed_findings=[])
    return incident


@pytest.mark.parametrize(
    ("sales", "direct", "verdict", "cause"),
    [
        (20.0, 15.0, "kept", ""),
        (44.0, 15.0, "broken", "pods confirm no write although the primary does"),
        (0.0, 44.0, "broken", ""),  # new connections to the leader are what shows it
        (44.0, 44.0, "broken", "customers got the error: "),
    ],
)
def test_sales_and_new_connections_must_be_served_in_time(
    sales: float, direct: float, verdict: str, cause: str
) -> None:
    judged = seen_by(failover([*attempts(SALES, sales), *attempts(DIRECT, direct)])).judge(30)
    assert judged.verdict.kind == verdict
    assert cause in "\n".join(judged.causes)
    assert dict(judged.figures)["primary after"] == "db-1 on timeline 5"


@pytest.mark.parametrize(("away", "verdict"), [(20.0, "kept"), (44.0, "broken")])
def test_a_database_without_customers_is_judged_by_holdfasts_writers(away: float, verdict: str) -> None:
    run = ended(attempts(DIRECT, away))
    traffic = specified(finished(Traffic(run, "l", DIRECT)), clients_noun="clients")
    judged = seen_by(happened(PostgresFailover(NO_WORLD, traffic, POD, DATABASE, SETTINGS))).judge(30)
    assert judged.verdict.kind == verdict
    assert "clients got the error" in "\n".join(judged.causes)
    assert "pods confirm" not in "\n".join(judged.causes), "there is no application that could be late"
    assert "downtime of clients" in dict(judged.figures)


def test_recovery_from_a_second_failure_is_timed_from_that_failure() -> None:
    second = SecondFailure(POD, INJECTION, Moment(FAULT + 10, FAULT + 10.5))
    judged = judge_second_failure(seen_by(failover(attempts(SALES, 35.0))), second, 30)
    assert judged.verdict.kept
    assert dict(judged.figures)["downtime of customers"] == "24.40 to 25.05 s"
    assert dict(judged.figures)["final primary"] == "db-1 in term 5"


def test_enough_customers_must_be_served_after_the_moment_that_counts(monkeypatch: pytest.MonkeyPatch) -> None:
    awaited: list[float] = []
    monkeypatch.setattr(Traffic, "settle", lambda _, since, within, spent: awaited.append(since))
    seen_by(failover(attempts(SALES, 35.0))).judge(30, Moment(FAULT + 10, FAULT + 10.5))
    assert awaited == [FAULT + 10.5]


def test_a_redis_primary_that_stays_down_is_explained_by_the_store() -> None:
    lost = seen_by(happened(MasterFailover(NO_WORLD, customers(attempts(SALES, 44.0)), POD, CACHE)))
    judged = lost.judge(30)
    assert judged.verdict.kind == "broken"
    assert judged.causes[0] == "redis-0 has 0 online replicas instead of 2"


def test_the_list_of_sales_is_read_when_the_application_is_back() -> None:
    traffic = MagicMock()
    traffic.listed.side_effect = [Unknown("no application instance answers"), []]
    assert ledger._read_through_application(fake(traffic=traffic, world=fake(things=Things()))) == []


def test_a_verdict_without_a_fault_is_inconclusive() -> None:
    world = World(MagicMock(), "js503")
    with raises_explained(Unknown, headline="no fault has been injected"):
        PostgresFailover.of(world)
    world.incident = happened(MasterFailover(world, customers([]), POD, watched()))
    assert Incident.of(world) is world.incident
    with raises_explained(Unknown, headline="does not apply.*db-0"):
        PostgresFailover.of(world)


@pytest.mark.parametrize(("longer", "kept"), [(0.5, True), (0.1, False), (1.0, False)])
def test_added_latency_is_measured_against_the_latency_before_the_fault(longer: float, kept: bool) -> None:
    slow = [
        replace(attempt, end=attempt.end + longer) if attempt.start >= IN_EFFECT else attempt
        for attempt in attempts(SALES)
    ]
    incident = happened(Incident(NO_WORLD, customers(slow), None))
    incident.world = fake(things=fake(get=lambda _: fake(active_injections=[])))  # the failure is over
    assert served.latency_grew_by(0.45, 0.75).matches(served.measure_median_latencies(incident)) is kept
    few = happened(Incident(incident.world, customers(slow[297:]), None))
    with raises_explained(Unknown, headline="too few.* 4 succeeded before"):
        served.measure_median_latencies(few)


@pytest.mark.parametrize(("longer", "kept"), [(0.5, True), (0.9, False)])
def test_slow_responses_just_before_the_fault_are_not_the_baseline(longer: float, kept: bool) -> None:
    ends = IN_EFFECT + 20
    added = [
        (attempt, 0.3 if attempt.start < FAULT else longer if attempt.start <= ends else 0)
        for attempt in attempts(SALES)
    ]
    incident = happened(
        Incident(NO_WORLD, customers([replace(attempt, end=attempt.end + more) for attempt, more in added]), None)
    )
    incident.injection = fake(fault=fake(seconds=20), before=INJECTION.before, after=INJECTION.after)
    incident.world = fake(things=fake(get=lambda _: fake(active_injections=[])))
    assert served.latency_grew_by(0.45, 0.75).matches(served.measure_median_latencies(incident)) is kept


def test_failed_requests_are_reported_when_only_a_delay_is_expected() -> None:
    away = [
        replace(attempt, outcome="fail", error="504") if attempt.start >= IN_EFFECT else attempt
        for attempt in attempts(SALES)
    ]
    incident = happened(Incident(NO_WORLD, customers(away), None))
    incident.world = fake(things=fake(get=lambda _: fake(active_injections=[])))
    assert "requests failed: 504" in mismatch(
        served.latency_grew_by(0.45, 0.75), served.measure_median_latencies(incident)
    )


def test_the_slowest_kind_of_traffic_decides_the_recovery_time() -> None:
    traffic = customers([*attempts(SALES, 1.0), *attempts("pages", 40.0)])
    specified(traffic, peer_probes=["pages"], titles={"pages": "pages"})
    verdict = seen_by(happened(Incident(NO_WORLD, traffic, None))).judge(30).verdict
    assert (verdict.kind, verdict.reason) == ("broken", "pages: down for 39.85 to 40.15 s (the limit is 30 s)")


@pytest.mark.parametrize(("overrun_s", "verdict"), [(0.0, "broken"), (3.0, "broken"), (5.0, "inconclusive")])
def test_a_fault_that_the_platform_ends_late_breaks_no_promise(overrun_s: float, verdict: str) -> None:
    incident = happened(Incident(NO_WORLD, customers(attempts(SALES, 34)), None))
    fault = fake(kind="stopped", target="db", seconds=0.0, overrun_s=overrun_s)
    incident.injection = replace(incident.injection, fault=fault)
    assert incident.measure_endpoint(SALES, 30).verdict.kind == verdict


def test_an_error_page_is_quoted_by_its_status_and_text() -> None:
    (*_, failure) = attempts(SALES, 1000, status=500, error="<!DOCTYPE html>\n<html>\n<title>Oops</title>")
    assert failure.describe_failure() == "status 500: Oops"


def test_an_error_that_is_no_page_keeps_its_angle_brackets() -> None:
    (*_, failure) = attempts(SALES, 1000, status=0, error="role <app> does not exist")
    assert failure.describe_failure() == "role <app> does not exist"
