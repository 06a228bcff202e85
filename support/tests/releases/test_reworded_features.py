"""Rewording a shipped feature changes neither its history nor what an earlier command line or profile means."""

import json
import re
from collections import Counter
from functools import cache
from pathlib import Path
from types import SimpleNamespace

import pytest
from allure_behave.utils import get_fullname
from behave.parser import parse_feature
from behave.runner_util import FeatureLineDatabase

from holdfast.base import former_names
from holdfast.base.feature_files import read
from holdfast.profiles.limit_checks import unmatched_limit_errors
from holdfast.report.labels import bare_name_of, case_id_of, history_id_of, name_of, parameters_of, system_of
from holdfast.runner import vocabulary
from holdfast.runner.agreed_limits import apply_limits
from holdfast.runner.feature_targets import ANY_STORE
from holdfast.runner.order import disruption_level_of
from holdfast.runner.own_steps import registry
from holdfast.runner.reading import allure_plan, new_names
from holdfast.runner.shared_faults import promises_of_then_steps
from support.tests.releases.frozen import CHECKOUT, unpack
from support.tests.releases.selections import Selector

FAILOVER = CHECKOUT / "features/postgres/failover.feature"
# 16cc32e4 merged or renamed these many scenarios of 15a9604, and began their history anew.
WITHOUT_HISTORY = {"15a9604": 18}
# It has left its line, and the promise PG-102 with its limit, to a new scenario that ends before the restart.
SPLIT = "Nothing is lost when the primary database crashes and later all its servers restart"
SPLIT_OFF = "Writes resume and nothing is lost when the primary database crashes"


@cache
def selector_of(root):
    return Selector(root)


def by_history_id(root):
    return {history_id_of(scenario): scenario for scenario in selector_of(root).scenarios}


def successors(root):
    today = by_history_id(CHECKOUT)
    return [(scenario, today[key]) for key, scenario in by_history_id(root).items() if key in today]


@pytest.fixture(scope="module")
def latest(tmp_path_factory):
    return unpack("92e8eda2", tmp_path_factory.mktemp("release"))


def allure_identity(scenario):
    cells = [(parameter.name, parameter.value) for parameter in parameters_of(scenario) if not parameter.excluded]
    return case_id_of(scenario), cells


def match_of(step):
    text = step.name.replace(ANY_STORE, 'the database "orders" that it uses')
    return registry.find_match(SimpleNamespace(step_type=step.step_type, name=text, filename=str(FAILOVER)))


def injected_faults(scenario):
    matches = [match for match in map(match_of, scenario.all_steps) if hasattr(match.func, "disruptive")]
    return [(match.func, {argument.name: argument.value for argument in match.arguments}) for match in matches]


def faults_selected_by(name):
    return {key for key, scenario in selector_of(CHECKOUT).select("--name", name).items() if scenario["faults"]}


def test_every_scenario_keeps_its_history(old):
    assert len(by_history_id(old)) - len(successors(old)) == WITHOUT_HISTORY.get(old.name, 0)
    for before, now in successors(old):
        assert allure_identity(now) == allure_identity(before), now.name


def test_every_released_step_is_defined(old):
    with vocabulary.all_steps_loaded():
        for scenario in selector_of(old).scenarios:
            assert [step.name for step in scenario.all_steps if not match_of(step)] == []


def test_every_scenario_injects_the_same_faults_for_the_same_promises(latest):
    with vocabulary.all_steps_loaded():
        for before, now in successors(latest):
            assert injected_faults(now) == injected_faults(before), now.name
            assert promises_of_then_steps(now) == promises_of_then_steps(before) or now.name == SPLIT, now.name


def test_a_released_line_number_selects_the_same_scenario(latest):
    for before, now in successors(latest):
        selected = FeatureLineDatabase.make(now.feature).select_scenarios_by_line(before.line)
        assert [scenario.line for scenario in selected] == [now.line] or now.name == SPLIT, now.location


def test_metric_labels_stay_the_same(latest):
    for before, now in successors(latest):
        folder = system_of(now.filename)
        assert former_names.released_feature_name(folder, f"{now.feature.name} (a)") == f"{before.feature.name} (a)"
        assert former_names.released_result_name(folder, name_of(now)) == name_of(before)


@pytest.mark.parametrize(
    ("today", "released"),
    [
        ("a node loses its power (another outage)", "a machine loses its power (another outage)"),
        (
            'the cache "a" that it uses does not respond for 30 seconds',
            'the cache "a" that it uses is silent for 30 seconds',
        ),
    ],
)
def test_an_outage_keeps_its_key(today, released):
    assert former_names.released_fault("web", today) == former_names.released_fault("web", released) == released


def test_the_whole_new_name_selects_its_fault():
    selector = selector_of(CHECKOUT)
    released_texts = []
    for scenario in selector.scenarios:
        released_texts += [*new_names.released_titles(scenario), *new_names.released_faults(scenario)]
    for scenario in selector.scenarios:
        name = bare_name_of(scenario)
        is_at_risk = system_of(scenario.filename) == "postgres" or name in "\n".join(released_texts)
        if is_at_risk and disruption_level_of(scenario.effective_tags) and scenario.name not in released_texts:
            selected = selector.select("--name", re.escape(name))
            faults = selected.get(history_id_of(scenario), {}).get("faults")
            assert faults == new_names.released_faults(scenario) or "nightly" in scenario.effective_tags, name


@pytest.mark.parametrize(
    "name", ["primary", "node", "a pod", "replica|DNS", "deployed", "when a", "no such thing|pod", "^(?!.*machine)"]
)
def test_a_pattern_gains_no_fault_from_a_new_name(latest, name):
    before = {key for key, scenario in selector_of(latest).select("--name", name).items() if scenario["faults"]}
    today = faults_selected_by(name)
    split_off = {key for key in today if by_history_id(CHECKOUT)[key].name == SPLIT_OFF}
    assert today - split_off == before - split_off
    assert bool(split_off) == any(by_history_id(CHECKOUT)[key].name == SPLIT for key in today)


def test_several_words_select_by_the_new_wording_unless_the_teams_own_scenario_has_them():
    name = "primary database is killed"
    assert faults_selected_by(f"the {name}") == faults_selected_by("the leading database is killed") != set()
    assert len(faults_selected_by("WB-105: a pod of the website hangs")) == 1
    own = parse_feature(f"Feature: Ours\n Scenario: Our {name}\n", filename="ours.feature")
    assert new_names.translate_to_released([name], [own]) == []


@pytest.mark.parametrize(
    "selector", [get_fullname, lambda scenario: f"features/postgres/{Path(scenario.filename).name}:{scenario.line}"]
)
def test_a_test_plan_of_the_release_finds_its_scenario(latest, selector, tmp_path, monkeypatch):
    monkeypatch.chdir(CHECKOUT)
    before, now = (read(root / "features/postgres/normal_operation.feature") for root in (latest, CHECKOUT))
    plan = tmp_path / "plan.json"
    plan.write_text(json.dumps({"tests": [{"selector": selector(before.walk_scenarios()[-1])}]}))
    monkeypatch.setenv(allure_plan.VARIABLE, str(plan))
    allure_plan.deselect_unplanned([now], print)
    assert [scenario for scenario in now.walk_scenarios() if not scenario.should_skip] == now.walk_scenarios()[-1:]


@pytest.mark.parametrize("words", ["accepts new data again", "accepts writes again"])
def test_a_limit_may_quote_either_wording(words):
    change = {f"{words} within 30 seconds": f"{words} within 40 seconds"}
    assert list(unmatched_limit_errors({"limits": {"PG-102": change}})) == []
    feature = read(FAILOVER)
    apply_limits(feature, {"PG-102": SimpleNamespace(words=change, reason="slow disks")})
    scenario = feature.walk_scenarios()[0]
    assert scenario.steps[1].name == f"the database {words} within 40 seconds"
    assert promises_of_then_steps(scenario) == ["PG-102", "PG-104", "PG-104"]


def limits_of(scenario):
    checks = " ".join(step.name for step in scenario.steps if step.step_type == "then")
    return Counter(re.findall(r"[\d.]+ (?:%|millisecond|second|minute|hour|day)", checks))


def test_every_scenario_keeps_its_limits(latest):
    for before, now in successors(latest):
        assert limits_of(now) >= limits_of(before) or now.name == SPLIT, now.name


@pytest.mark.parametrize("old", ["15a9604"], indirect=True)
def test_the_name_of_a_merged_scenario_still_selects_a_fault(old):
    today = by_history_id(CHECKOUT)
    for key, scenario in by_history_id(old).items():
        if key not in today and "disruptive" in scenario.effective_tags:
            assert faults_selected_by(re.escape(bare_name_of(scenario))), scenario.name


def test_a_fault_can_be_excluded_by_either_name():
    drained = faults_selected_by("when a machine is emptied")
    assert drained
    assert drained <= faults_selected_by("^(?!.*zone).*machine")
    assert drained.isdisjoint(faults_selected_by("^(?!.*node)") | faults_selected_by("^(?!.*machine)"))
