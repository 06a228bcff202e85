"""Rewording a shipped feature changes neither its history, nor its metric labels, nor its limits."""

import json
import re
from collections import Counter
from functools import cache

import pytest
from allure_behave.utils import get_fullname
from behave.runner_util import FeatureLineDatabase

from holdfast.base.feature_files import read
from holdfast.base.paths import system_of
from holdfast.migrations.results import convert_result
from holdfast.report.labels import case_id_of, history_id_of, name_of, parameters_of
from holdfast.report.scenario_ids import stable_names_of, when_steps
from holdfast.report.verdict import parse_result
from holdfast.runner.reading import allure_plan
from support.tests.releases.frozen import CHECKOUT, unpack
from support.tests.releases.selections import Selector

# 16cc32e4 merged or renamed these many scenarios of 15a9604, and began their history anew.
WITHOUT_HISTORY = {"15a9604": 18}
# It has left its line, and the promise PG-102 with its limit, to a new scenario that ends before the restart.
SPLIT = "Nothing is lost when the primary database crashes and later all its servers restart"
# Its last step repeated an earlier one with its limit, and has lost that limit.
LOG_OUT = "A session ends everywhere when the customer"
# Its scenarios list their checks in tables, which have moved the lines below them.
LONGER_FEATURE = "Marketplace readiness"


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


def test_every_scenario_keeps_its_history(old):
    assert len(by_history_id(old)) - len(successors(old)) == WITHOUT_HISTORY.get(old.name, 0)
    for before, now in successors(old):
        assert allure_identity(now) == allure_identity(before), now.name


def test_a_released_line_number_selects_the_same_scenario(latest):
    for before, now in successors(latest):
        if now.feature.name == LONGER_FEATURE:
            continue
        selected = FeatureLineDatabase.make(now.feature).select_scenarios_by_line(before.line)
        assert [scenario.line for scenario in selected] == [now.line] or now.name == SPLIT, now.location


def test_metric_labels_stay_the_same(latest):
    for before, now in successors(latest):
        stable = stable_names_of(now)
        assert (stable.feature, stable.name) == (before.feature.name, name_of(before))
        if "disruptive" in before.effective_tags and now.name != SPLIT:
            assert list(stable.when) == [re.sub("^this ", "a ", step.name) for step in when_steps(before)]


def test_the_results_of_c32943d3_get_the_stable_names(tmp_path):
    stable_by_names = {}
    for scenario in selector_of(CHECKOUT).scenarios:
        stable = stable_names_of(scenario)
        stable_by_names[system_of(scenario.filename), stable.feature, stable.name] = stable
    for before in selector_of(unpack("c32943d3", tmp_path)).scenarios:
        labels = {"epic": system_of(before.filename), "feature": f"{before.feature.name} (a)"}
        result = {
            "name": name_of(before),
            "labels": [{"name": name, "value": value} for name, value in labels.items()],
            "steps": [{"name": f"When {step.name}"} for step in when_steps(before)],
        }
        convert_result(result, tmp_path)
        parsed = parse_result(result | {"status": "passed"})
        stable = stable_by_names[
            system_of(before.filename), parsed.stable_feature.removesuffix(" (a)"), parsed.stable_name
        ]
        faults = [
            step["parameters"][0]["value"] if "parameters" in step else step["name"][5:] for step in result["steps"]
        ]
        if "disruptive" in before.effective_tags:
            assert [re.sub("^this ", "a ", fault) for fault in faults] == list(stable.when)


def test_a_test_plan_of_the_release_finds_its_scenario(latest, tmp_path, monkeypatch):
    monkeypatch.chdir(CHECKOUT)
    before, now = (read(root / "features/postgres/normal_operation.feature") for root in (latest, CHECKOUT))
    plan = tmp_path / "plan.json"
    plan.write_text(json.dumps({"tests": [{"selector": get_fullname(before.walk_scenarios()[-1])}]}))
    monkeypatch.setenv(allure_plan.VARIABLE, str(plan))
    allure_plan.deselect_unplanned([now], print)
    assert [scenario for scenario in now.walk_scenarios() if not scenario.should_skip] == now.walk_scenarios()[-1:]


def limits_of(scenario):
    checks = " ".join(step.name for step in scenario.steps if step.step_type == "then")
    return Counter(re.findall(r"[\d.]+ (?:%|millisecond|second|minute|hour|day)", checks))


def test_every_scenario_keeps_its_limits(latest):
    for before, now in successors(latest):
        assert limits_of(now) >= limits_of(before) or now.name.startswith((SPLIT, LOG_OUT)), now.name
