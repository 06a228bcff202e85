"""A journey writes no more than `profile check` says, and a release needs few of its attempts."""

from dataclasses import replace

import pytest
from behave.parser import parse_feature

from holdfast.base.errors import Unknown
from holdfast.checks.web import read_back
from holdfast.checks.web.visitors import JOURNEY_RATE
from holdfast.journeys import write_estimates
from holdfast.observer.plan import MAX_PROBE_RUN_S
from holdfast.profiles import Profile
from holdfast.scenario.traffic.spec import MIN_REQUESTS_IN_RELEASE
from support.tests.controls.control import fake
from support.tests.explained import raises_explained
from support.tests.journeys.lab import API, ORDERS, with_action_keys
from support.tests.journeys.test_proof import LISTED, stopped
from support.tests.journeys.test_traffic import going, wrong

JOURNEY = {"first": "signs in", "again": "orders 1 ring"}
FEATURE = """Feature: Orders
  Scenario: Two at a time
    Given Ann signs in and orders 3 rings
    And again and again Ann orders 2 rings
      | colour |
      | gold   |
      | silver |
    When a new version is released
  Scenario: Only looking
    Given again and again Ann signs in and sees the order
"""


def told(monkeypatch, actions, feature="", **site):
    user_features = [("features/own.feature", parse_feature(feature))] if feature else []
    monkeypatch.setattr(write_estimates, "features_that_may_run", lambda: user_features)
    monkeypatch.setattr(write_estimates, "is_user_feature", bool)
    web = {"shop": {"url": "http://shop", "actions": actions, **site}}
    return write_estimates.describe_write_estimates(
        Profile.model_validate({"promises": ["web"], "cluster": {"namespace": "x"}, "web": web})
    )[1:]


def test_record_estimates_cover_the_profile_and_user_features(monkeypatch):
    actions = with_action_keys(API, ORDERS, values={"colour": "gold"}, query={"colour": "{colour}"})
    assert told(monkeypatch, actions, FEATURE, journey=JOURNEY) == [
        '  shop, "orders 1 ring": at most 12000, usually about 700',
        '  shop, "orders 2 rings": at most 24001, usually about 1401',
    ]


def test_a_write_without_read_back_is_counted_and_reported_as_not_removed(monkeypatch):
    (line,) = told(monkeypatch, with_action_keys(API, ORDERS, confirmed_by=None, undone_by=None), journey=JOURNEY)
    assert "at most 12000, usually about 700; nothing removes them, so a run refuses this journey without" in line


def test_by_default_the_limit_ends_no_scenario_early():
    assert Profile.model_fields["most_journeys"].default >= JOURNEY_RATE * MAX_PROBE_RUN_S + MIN_REQUESTS_IN_RELEASE


def test_no_estimate_is_printed_if_nothing_is_written(monkeypatch):
    assert told(monkeypatch, API) == []


def test_reaching_the_attempt_limit_stops_traffic_and_the_ledger_does_not_pass(lab):
    scenario = lab.scenario_of(lab.profile(API, journey=JOURNEY).model_copy(update={"most_journeys": 12}))
    traffic = scenario.start_default_traffic("writing")
    traffic.raise_rate_for_sample()
    assert "`most_journeys`" in traffic.run.wait_end(60).end_reason
    assert 8 < len(lab.shop.orders) <= 12
    traffic.specification = replace(traffic.specification, min_writes=0)
    scenario.world.incident = fake(traffic=traffic, stop_all=traffic.stop_all, fault_started_at=0.0)
    with raises_explained(Unknown, headline="`most_journeys`"):
        read_back.assert_every_write_once(scenario.world)


@pytest.mark.parametrize("actions", [API, LISTED])
def test_reading_and_removing_take_at_most_a_request_for_each_record(lab, actions):
    scenario = stopped(lab, actions, 15)
    records, before = len(lab.shop.orders), len(lab.shop.request_lines("GET"))
    assert (wrong(scenario.ledger()), scenario.run_clean_ups(), len(lab.shop.request_lines("DELETE"))) == (
        {},
        [],
        records,
    )
    assert len(lab.shop.request_lines("GET")) - before == (records if actions is API else 2)


def test_a_list_is_not_fetched_for_each_session(lab):
    scenario = going(lab, LISTED, "signs in and orders 2 rings", "")
    before = len(lab.shop.request_lines("GET"))
    assert wrong(scenario.ledger()) == {}
    assert len(lab.shop.request_lines("GET")) - before == 2
