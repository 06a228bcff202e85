"""A step means the same in every wording, and a team's own words never change a shipped feature."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import behave
import pytest
from behave.parser import parse_feature

from holdfast.base.paths import shipped_dir
from holdfast.commands.profile_check.fault_plan import listing
from holdfast.language import vocabulary
from holdfast.language.own_steps import registry
from holdfast.language.traffic_plan import mistakes_in, plan_of
from holdfast.profiles import Profile
from holdfast.profiles.systems import SYSTEMS
from holdfast.runner.inapplicable_steps import find_inapplicable_steps
from support.tests.runner.test_traffic_plan import BACK, BROWSING, scenario_of
from support.tests.runner.test_wording import PROFILE, of_team, step, steps_for

SHIPPED = str(shipped_dir() / "features/web/lost_pods.feature")


@pytest.mark.parametrize("fault", ["When the primary database crashes", "When the leading database crashes"])
def test_a_store_is_written_to_whatever_the_wording(fault: str) -> None:
    scenario = scenario_of(BROWSING, fault, "Then the database accepts writes again within 30 seconds")
    with steps_for():
        plan = plan_of(scenario, Profile.model_validate(PROFILE))
    assert (plan.added_streams, list(mistakes_in(plan))) == (["database"], [])


def test_an_unclear_fault_is_rejected_before_the_run() -> None:
    with steps_for():
        (error,) = find_inapplicable_steps([scenario_of(BROWSING, "When the database crashes", BACK)], registry)
    assert "has 3 members" in error


def test_an_action_with_a_shipped_wording_does_not_stop_the_shipped_features() -> None:
    feature = parse_feature(
        "Feature: A\nScenario: B\nThen the website is healthy again within 5 seconds", None, SHIPPED
    )
    with steps_for(web={"market": PROFILE["web"]["market"] | {"actions": {"is healthy again": {"get": "/"}}}}):
        assert find_inapplicable_steps(feature.scenarios, registry) == []


def test_an_examples_name_for_a_workload_is_not_taken_by_a_teams_workload() -> None:
    workloads = {name: {"deployment": name, "port": 80} for name in ("checkout", "front", "proxy")}
    with steps_for(workloads=workloads):
        scope = replace(vocabulary.scope_of([]), systems=[SYSTEMS["jewelry-shop"]])
        victim = vocabulary.words_by_owner(scope)["jewelry-shop"]["Victim"]["a pod of the proxy"]
    (hit,) = victim.one_off_faults["is shut down"].hits
    assert hit.workloads(SimpleNamespace(the=lambda _, name: SimpleNamespace(name=name))) == ["front"]


def test_steps_from_environment_py_keep_their_order() -> None:
    with steps_for():
        registry.clear()
        behave.then("no {things} fail")(of_team)
        behave.then("{amount} payments {verb}")(lambda *_, **__: None)
        vocabulary._load(vocabulary.scope_of([]))
        assert registry.find_match(step("Then no payments fail")).func is of_team
        assert registry.find_match(step("Then no requests fail")).func is of_team
        assert registry.find_match(step("Then no requests fail", SHIPPED)).func is not of_team


@pytest.mark.parametrize(
    ("source", "matches"),
    [
        ('@when("the {role:w} crashes")\ndef crash(): ...', True),
        ('@behave.step(r"the (?P<role>\\w{3,9}) crashes")\ndef crash(): ...', True),
        ('@when("the oven (crashes")\ndef crash(): ...', False),
        ("not Python at all", False),
    ],
)
def test_a_teams_step_is_not_listed_as_a_shipped_fault(source: str, matches: bool, tmp_path: Path) -> None:
    (tmp_path / "steps").mkdir()
    (tmp_path / "steps/ours.py").write_text(source)
    feature = tmp_path / "my.feature"
    feature.touch()
    with steps_for():
        assert (listing._find_step_match("when", "the primary crashes", str(feature)) is None) is matches
        assert (listing._find_step_match("when", "the database crashes", str(feature)) is None) is matches
