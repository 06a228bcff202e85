"""A journey repeats a write only if something removes it, or if the profile allows test data on that website."""

from typing import Any

import pytest
from pydantic import ValidationError

from holdfast.base.errors import ExitCode, Refusal
from holdfast.journeys.lasting_writes import lasting_writes
from holdfast.journeys.script import IdAllocator, Script, parse_action_call
from holdfast.profiles import Profile
from holdfast.profiles.actions import Action
from support.tests.journeys.lab import API, FORMS, ORDERS, Lab, Scenario, with_action_keys

JOURNEY = {"first": "signs in", "again": "orders 1 ring"}
NOT_UNDONE = with_action_keys(API, ORDERS, undone_by=None)
UNDECLARED = with_action_keys(API, ORDERS, undone_by=None, confirmed_by=None)


def profile_of(lab: Lab, allow: Any = None, **site: Any) -> Profile:
    web = {"shop": {"url": f"http://127.0.0.1:{lab.shop.port}", **site}, "other": {"url": "http://other"}}
    return Profile.model_validate(
        {"promises": ["web"], "cluster": {"namespace": "x"}, "web": web, "allow": allow or {}}
    )


def scenario_of(lab: Lab, allow: Any = None, **site: Any) -> Scenario:
    return lab.scenario_of(profile_of(lab, allow, **site))


@pytest.mark.parametrize("allow", [None, {"test_data": {"other": "Only tests use it."}}], ids=["none", "other site"])
@pytest.mark.parametrize("actions", [NOT_UNDONE, UNDECLARED], ids=["read back", "undeclared"])
def test_a_write_that_nothing_removes_is_refused_before_it_is_sent(lab, actions, allow):
    with pytest.raises(Refusal, match=r'"orders 1 ring" up to 12,000 times at 127\.0\.0\.1') as refused:
        scenario_of(lab, allow, actions=actions, journey=JOURNEY).start_default_traffic("using the website")
    assert refused.value.exit_code == ExitCode.UNSAFE_TARGET
    with pytest.raises(Refusal, match="undone_by"):
        scenario_of(lab, allow, actions=actions).repeats("Ann", "signs in and orders 1 ring")
    assert not lab.shop.orders


def test_the_shorthand_needs_its_removal(lab):
    write = {"path": "/api/orders", "body": {"reference": "{id}"}, "read": "/api/orders?reference={id}"}
    with pytest.raises(Refusal, match=r"write\.remove"):
        scenario_of(lab, write=write).start_default_traffic("writing")
    assert not lab.shop.request_lines("POST")


def test_an_opt_in_that_names_the_host_lets_the_records_stay(lab):
    scenario = scenario_of(lab, {"test_data": {"127.0.0.1": "Only tests use it."}}, actions=NOT_UNDONE)
    scenario.repeats("Ann", "signs in and orders 1 ring")
    scenario.wait_for_successes(2)
    assert len(lab.shop.orders) >= 2


@pytest.mark.parametrize("actions", [API, FORMS], ids=["api", "forms"])
def test_a_sign_in_and_a_write_that_is_undone_need_no_opt_in(lab, actions):
    scenario = scenario_of(lab, actions=actions)
    scenario.repeats("Ann", "signs in and orders 1 ring")
    scenario.wait_for_successes(2)
    assert (scenario.errors(), scenario.run_clean_ups(), lab.shop.orders) == (set(), [], [])


def test_a_single_write_needs_no_opt_in(lab):
    scenario_of(lab, actions=NOT_UNDONE).does("Ann", "signs in and orders 1 ring")
    assert len(lab.shop.orders) == 1


@pytest.mark.parametrize(
    ("name", "action", "is_lasting"),
    [
        ("searches", {"post": "/graphql", "graphql": "{ rings {name} }"}, False),
        ("rates", {"post": "/graphql", "graphql": "mutation { rate(stars: 5) {stars} }"}, True),
        ("signs out", {"post": "/logout"}, False),
        ("is turned away", {"post": "/api/orders", "expect": {"status": 403}}, False),
        ("renames the shop", {"put": "/api/shop", "json": {"name": "{id}"}}, True),
    ],
)
def test_which_requests_count_as_writes(name, action, is_lasting):
    actions = {name: Action.model_validate(action)}
    journey = Script(actions, IdAllocator(lambda: "id")).add(parse_action_call(actions, name))
    assert lasting_writes(journey) == ([name] if is_lasting else [])


def test_an_opt_in_for_an_unknown_host_is_rejected(lab):
    with pytest.raises(ValidationError, match=r"no website has the host.*the profile has 127\.0\.0\.1, other"):
        profile_of(lab, {"test_data": {"shop.example.org": "Only tests use it."}})
