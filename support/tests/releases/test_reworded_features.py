"""Rewording a shipped feature changes neither its history nor what an earlier command line or profile means."""

import json
import re
from collections import Counter
from functools import cache
from pathlib import Path
from types import SimpleNamespace

import pytest
from allure_behave.utils import get_fullname
from behave.runner_util import FeatureLineDatabase

from holdfast.base import former_names
from holdfast.base.feature_files import read
from holdfast.profiles.limit_checks import unmatched_limit_errors
from holdfast.report.labels import case_id_of, history_id_of, name_of, parameters_of, system_of
from holdfast.runner.agreed_limits import apply_limits
from holdfast.runner.reading import allure_plan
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


def test_every_scenario_keeps_its_history(old):
    assert len(by_history_id(old)) - len(successors(old)) == WITHOUT_HISTORY.get(old.name, 0)
    for before, now in successors(old):
        assert allure_identity(now) == allure_identity(before), now.name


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
