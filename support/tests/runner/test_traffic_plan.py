"""A team may combine steps freely: each judges the right traffic, or the scenario is rejected with a remedy."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Any
from unittest import mock

import pytest
from behave.parser import parse_feature

from holdfast.base.errors import Broken, Unknown
from holdfast.checks import full_recovery, outcomes, shared_incidents
from holdfast.checks.web.visitors import PageTraffic
from holdfast.checks.workloads.replacement import SampleStart
from holdfast.commands.profile_check.fault_plan.listing import scope_of
from holdfast.language import vocabulary
from holdfast.language.own_steps import registry
from holdfast.language.traffic_plan import STEPS, mistakes_in, plan_of
from holdfast.profiles import Profile
from holdfast.profiles.website import Web
from holdfast.runner import planned_steps
from holdfast.scenario.incident import WorkloadIncident, incident_of
from holdfast.scenario.traffic import Traffic, streams
from support.tests.controls.customers import FAULT, SALES, attempts, ended, failover
from support.tests.discovery.test_check import DATABASE
from support.tests.fakes.api_fake import FakeApi
from support.tests.runner.test_hits import PROFILE, world_of

BROWSING = "Given customers are using the website"
WRITING = "Given data is being saved in the database all the time"
CRASH = "When the primary database crashes"
DEPLOY = "When a new version is deployed"
BACK = "Then customers are served again within 30 seconds"
ACCEPTS = "Then the database accepts writes again within 30 seconds"
ELECTED = "Then a new primary database is elected within 30 seconds"
NO_LOSS = "Then no data is lost"
NO_ERRORS = "Then no requests fail"
WRITE = {"path": "/notes/{id}", "read": "/notes/{id}"}
TWO_DATABASES = Profile.model_validate(
    {
        "promises": ["postgres"],
        "cluster": {"namespace": "shop"},
        "postgres": {"orders": DATABASE, "stock": DATABASE | {"statefulset": "stock"}},
    }
)


@pytest.fixture(scope="module", autouse=True)
def _steps() -> Iterator[None]:
    with vocabulary.temporary_scope(replace(scope_of(PROFILE), profiles=[PROFILE, TWO_DATABASES])):
        yield


def scenario_of(*steps: str) -> Any:
    return parse_feature("\n".join(["Feature: Mine", "Scenario: Mine", *steps]), filename="/team/my.feature").scenarios[
        0
    ]


@pytest.mark.parametrize("data", ["has confirmed", "has copied to a replica", "has saved to disk"])
def test_every_check_for_a_caches_lost_writes_gets_writers(data: str) -> None:
    steps = (BROWSING, "When the primary cache server crashes", f"Then the data that the cache {data} is still there")
    assert list(plan_of(scenario_of(*steps), PROFILE).added_streams) == ["cache"]


@pytest.mark.parametrize("is_used", [True, False])
def test_no_loss_gets_writers_if_the_journey_cannot_reach_the_crashed_store(is_used: bool) -> None:
    ((name, site),) = PROFILE.web.items()
    uses = [store for store, entry in PROFILE.stores.items() if is_used or entry.noun != "cache"]
    site = Web.model_validate({"url": site.url, "workloads": site.workloads, "uses": uses, "write": WRITE})
    scenario = scenario_of(BROWSING, "When the cache crashes", NO_LOSS)
    plan = plan_of(scenario, PROFILE.model_copy(update={"web": {name: site}}))
    assert plan.customers_may_write
    assert plan.added_streams == ([] if is_used else ["cache"])


def test_the_table_names_only_step_functions_that_exist() -> None:
    functions = {definition.func.__name__ for definitions in registry.steps.values() for definition in definitions}
    assert set(STEPS) <= functions


@pytest.mark.parametrize(
    ("steps", "added", "judged"),
    [
        ([BROWSING, CRASH, BACK], [], ["customers"]),
        ([BROWSING, CRASH, ACCEPTS], ["database"], ["database"]),
        ([BROWSING, CRASH, ELECTED], [], ["customers"]),
        ([BROWSING, CRASH, BACK, ELECTED], ["database"], ["database"]),
        ([BROWSING, CRASH, NO_LOSS], ["database"], ["customers", "database"]),
        ([BROWSING, CRASH, ACCEPTS, NO_ERRORS], ["database"], ["customers"]),
        ([BROWSING, WRITING, CRASH, BACK], [], ["customers"]),
        ([WRITING, BROWSING, CRASH, ACCEPTS], [], ["database"]),
        ([BROWSING, WRITING, DEPLOY, NO_ERRORS], [], ["customers", "database"]),
        ([BROWSING, WRITING, CRASH, "Then users see no errors"], [], ["customers"]),
        ([CRASH, BACK], [], ["customers"]),
        ([DEPLOY, NO_ERRORS], [], ["customers"]),
        (["Given the website is healthy", CRASH, NO_ERRORS], [], ["customers"]),
        ([DEPLOY, "Then the website has 2 ready pods"], [], ["customers"]),
        ([WRITING, CRASH, "Then the website stays up"], [], ["customers"]),
        ([CRASH, "Then the site is down for less than 5s"], [], ["customers"]),
        ([WRITING, "When all website pods are killed", NO_ERRORS], [], ["customers", "database"]),
        ([CRASH, NO_ERRORS], ["database"], ["database"]),
        ([CRASH, "Then the database is healthy again within 60 seconds"], ["database"], ["database"]),
    ],
)
def test_the_last_step_judges_the_traffic_that_it_names(steps: list[str], added: list[str], judged: list[str]) -> None:
    scenario = scenario_of(*steps)
    plan = plan_of(scenario, PROFILE)
    assert list(mistakes_in(plan_of(scenario, PROFILE))) == []
    assert plan.is_usable
    assert (plan.added_streams, plan.streams_of(plan.steps[-1])) == (added, judged)


@pytest.mark.parametrize(
    ("steps", "remedy"),
    [
        ([BROWSING, NO_ERRORS], "Add a When step"),
        ([CRASH, "Then everything that was confirmed to customers is stored exactly once"], "needs traffic"),
        ([DEPLOY, NO_ERRORS, NO_LOSS], "nothing is written"),
        ([BROWSING, DEPLOY, "Then the database has lost no data"], "only holdfast's own writes"),
        ([BROWSING, DEPLOY, NO_LOSS], "nothing is written"),
        ([BROWSING, DEPLOY, ELECTED], "needs a fault in the primary"),
        ([BROWSING, DEPLOY, NO_ERRORS, CRASH, NO_ERRORS], "a scenario for each fault"),
    ],
)
def test_a_step_with_nothing_to_judge_is_rejected(steps: list[str], remedy: str) -> None:
    (error,) = mistakes_in(plan_of(scenario_of(*steps), PROFILE))
    assert remedy in error


@pytest.mark.parametrize(
    ("steps", "starts"),
    [
        ([CRASH, BACK], True),
        (["When the leading database crashes", BACK], True),
        (["Given our own tool runs", CRASH, BACK], False),
    ],
)
def test_page_traffic_stands_in_for_a_given_unless_a_teams_step_may_start_it(steps: list[str], starts: bool) -> None:
    scenario, world = scenario_of(*steps), world_of(FakeApi(), PROFILE, "")
    with mock.patch.object(world.installation, "customers") as start, mock.patch.object(planned_steps, "start_traffic"):
        planned_steps.run_step(world, scenario, scenario.steps[-2], mock.Mock())
    assert start.call_args_list == ([mock.call("looking at pages")] if starts else [])


def test_a_step_that_holdfast_does_not_know_may_supply_what_is_missing() -> None:
    assert list(mistakes_in(plan_of(scenario_of("When our own tool runs", NO_ERRORS), PROFILE))) == []


def test_one_of_several_databases_must_be_named_and_is_then_meant_by_earlier_steps() -> None:
    (error,) = mistakes_in(plan_of(scenario_of(WRITING, CRASH), TWO_DATABASES))
    assert 'database "orders" or database "stock"' in error
    scenario = scenario_of(WRITING, 'When the leading database "stock" crashes')
    world = world_of(FakeApi(), TWO_DATABASES, "")
    planned_steps.run_step(world, scenario, scenario.steps[0], mock.Mock())
    assert world.installation.database.name == "stock"


@pytest.mark.parametrize(("store", "added"), [("orders", []), ("stock", ["database"])])
def test_the_customers_writes_say_nothing_about_a_store_that_they_do_not_use(store: str, added: list[str]) -> None:
    site = mock.Mock(uses=["orders"], has_write=True)
    profile = TWO_DATABASES.model_copy(update={"web": {"shop": site}})
    scenario = scenario_of(BROWSING, f'When the leading database "{store}" crashes', NO_LOSS)
    assert plan_of(scenario, profile).added_streams == added


def test_requests_that_failed_after_an_earlier_fault_are_not_overlooked() -> None:
    traffic = failover(attempts(SALES, away=5.0)).traffic
    outcomes.require_all_failures_counted(traffic, FAULT)
    traffic.step_results.gaps_judged_since = FAULT
    outcomes.require_all_failures_counted(traffic, FAULT)
    traffic.step_results.gaps_judged_since = FAULT + 20
    with pytest.raises(Unknown, match="after an earlier one"):
        outcomes.require_all_failures_counted(traffic, FAULT)


def test_the_time_to_be_healthy_again_counts_from_the_crash(monkeypatch: pytest.MonkeyPatch) -> None:
    world = world_of(FakeApi(), PROFILE, "")
    world.things.put(full_recovery.PodsLostAtOnce())
    monkeypatch.setattr(full_recovery, "_seconds_since_last_fault", lambda _: 25.0)
    with mock.patch.object(type(world), "eventually") as wait:
        full_recovery.assert_fully_recovered(world, "website", 30.0)
    wait.assert_called_with(mock.ANY, mock.ANY, 5.0, mock.ANY)


def test_each_stream_keeps_its_own_state_and_gets_the_incident() -> None:
    world = world_of(FakeApi(), PROFILE, "")
    for name in ("customers", "cache", "database"):
        streams.select(world, name)
        world.traffic = Traffic(ended([]), name, "probe")
    source = failover([])
    source.world, source.traffic = world, world.traffic
    world.incident = source
    world.things.put(SampleStart(FAULT))
    shared_incidents.share(world)
    for name, kind in [("customers", type(source)), ("cache", WorkloadIncident)]:
        with streams.selecting(world, name):
            incident = incident_of(world)
            assert (type(incident), incident.traffic.ledger, incident.injection) == (kind, name, source.injection)
            assert world.things.find(SampleStart) is None
    assert world.incident is source
    assert world.things.find(SampleStart)


def test_traffic_that_only_reads_cannot_show_that_no_data_is_lost() -> None:
    world = world_of(FakeApi(), PROFILE, "")
    world.traffic = PageTraffic(ended([]), "", "looks")
    with pytest.raises(Unknown, match="Nothing was written"):
        outcomes.assert_no_data_lost(world)


def test_an_election_that_is_checked_late_is_timed_by_the_writes() -> None:
    incident = failover([replace(write, answered_by="successor") for write in attempts(SALES, away=40.0)])
    outcomes.assert_took_over_within(incident, 45.0)
    with pytest.raises(Broken, match="The limit is 30 s"):
        outcomes.assert_took_over_within(incident, 30.0)
