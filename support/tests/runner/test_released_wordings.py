"""New wordings change nothing for a team that wrote its steps, features and profile before they existed."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from unittest import mock

import behave
import pytest
from behave.parser import parse_feature

from holdfast.base.errors import Unknown
from holdfast.base.paths import shipped_dir
from holdfast.commands.profile_check.fault_plan import listing
from holdfast.profiles import Profile
from holdfast.profiles.systems import System
from holdfast.runner import planned_steps, vocabulary
from holdfast.runner.inapplicable_steps import find_inapplicable_steps
from holdfast.runner.own_steps import meaning_of, registry
from holdfast.runner.reading import new_names
from holdfast.runner.traffic_plan import mistakes_in, plan_of
from holdfast.scenario.injection.victim import Victim
from support.tests.runner.test_traffic_plan import BACK, BROWSING, scenario_of
from support.tests.runner.test_wording import PROFILE, of_team, step, steps_for

SHIPPED = str(shipped_dir() / "features/web/lost_instances.feature")
CRASH = "When the leading database crashes"
ACCEPTS = "Then the database accepts new data again within 30 seconds"


def test_a_released_scenario_gains_no_writes_and_no_refusal() -> None:
    with steps_for():
        for steps in (
            [BROWSING, CRASH, BACK, "Then another database leads within 30 seconds"],
            [CRASH, ACCEPTS],  # a hook may start the traffic
            [BROWSING, "Then no customer was turned away"],  # or inject the fault
        ):
            plan = plan_of(scenario_of(*steps), Profile.model_validate(PROFILE))
            assert (plan.added_streams, list(mistakes_in(plan))) == ([], []), steps


def test_customers_who_only_read_do_not_show_that_a_store_accepts_writes() -> None:
    with steps_for():
        plan = plan_of(scenario_of(BROWSING, CRASH, ACCEPTS), Profile.model_validate(PROFILE))
        (error,) = mistakes_in(plan)
    assert "Given data is being saved in the database all the time" in error


def test_an_unclear_released_fault_does_not_stop_the_other_scenarios() -> None:
    with steps_for():
        assert find_inapplicable_steps([scenario_of(BROWSING, "When the database crashes", BACK)], registry) == []
        new = scenario_of(BROWSING, "When the database crashes", "Then no requests fail")
        assert "has 3 members" in find_inapplicable_steps([new], registry)[0]


def test_an_unclear_released_fault_gets_a_warning_and_no_step_runs(capsys: pytest.CaptureFixture[str]) -> None:
    scenario = scenario_of(BROWSING, CRASH, "When the database crashes", BACK)
    world, run = mock.Mock(**{"things.find.return_value": None}), mock.Mock()
    world.installation.profile = Profile.model_validate(PROFILE)
    with steps_for():
        assert find_inapplicable_steps([scenario], registry) == []
        with pytest.raises(Unknown, match="the primary database crashes"):
            planned_steps.run_step(world, scenario, scenario.steps[0], run)
    run.assert_not_called()
    assert '"the primary database crashes" or' in capsys.readouterr().err


def test_an_action_with_a_new_wording_does_not_stop_the_shipped_features() -> None:
    feature = parse_feature(
        "Feature: A\nScenario: B\nThen the website is healthy again within 5 seconds", None, SHIPPED
    )
    with steps_for(web={"market": PROFILE["web"]["market"] | {"actions": {"is healthy again": {"get": "/"}}}}):
        assert find_inapplicable_steps(feature.scenarios, registry) == []


def test_a_shipped_fault_never_goes_to_a_teams_target_of_the_same_name() -> None:
    plugin = System("ours", victims=[Victim("the primary database", {"crashes": mock.Mock()})])
    workloads = {name: {"deployment": name, "port": 80} for name in ("checkout", "front", "proxy")}
    with steps_for(workloads=workloads), vocabulary.temporary_scope(replace(vocabulary.scope_of([]), systems=[plugin])):
        assert meaning_of(step("When a pod of the proxy hangs", SHIPPED)) == "an instance of the front hangs"
        assert meaning_of(step("When the primary database crashes", SHIPPED)) == "the leading database crashes"
        assert meaning_of(step("When the primary database crashes")) == "the primary database crashes"


def test_steps_from_environment_py_keep_their_order() -> None:
    with steps_for():
        registry.clear()
        behave.then("no {things} fail")(of_team)
        behave.then("{amount} payments {verb}")(lambda *_, **__: None)
        vocabulary._load(vocabulary.scope_of([]))
        assert registry.find_match(step("Then no payments fail")).func is of_team
        assert registry.find_match(step("Then no requests fail")).func is of_team
        assert registry.find_match(step("Then no requests fail", SHIPPED)).func is not of_team


def test_a_name_that_was_idle_beside_another_gains_no_fault() -> None:
    assert new_names.translate_to_released(["copy", "the primary database"], []) == []
    whole = "Writes resume and nothing is lost when the primary database is killed without warning"
    assert new_names.translate_to_released(["copy", whole], [])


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
        assert listing._find_step_match("when", "the database crashes", str(feature))
