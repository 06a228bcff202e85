"""Rewording a shipped scenario changes neither its history nor its metric labels."""

import json
from types import SimpleNamespace
from unittest import mock

import pytest

from holdfast.base import feature_files
from holdfast.base.paths import shipped_dir
from holdfast.profiles import load_profile
from holdfast.report import allure_view
from holdfast.report.labels import case_id_of, history_id_of, labels_of, name_of, parameters_of
from holdfast.report.listener import HoldfastListener
from holdfast.report.outages import fault_outages_of
from holdfast.runner.feature_targets import expand_for_targets
from support.tests.id_lint import check_ids, check_scenarios

FILE = shipped_dir() / "features/postgres/without_failover.feature"
REWORDED = {"database": "data store", "is killed without warning": "gets a SIGKILL", "crash": "collapse"}


def parsed(replacements, file=FILE):
    text = FILE.read_text()
    for old, new in replacements.items():
        assert old in text
        text = text.replace(old, new)
    with mock.patch.object(feature_files, "read_unicode_text", return_value=text):
        return feature_files.read(file)


def last_row(feature):
    [bound] = expand_for_targets([feature], {"single": load_profile("single")})
    return bound.walk_scenarios()[-1]


def identity(scenario):
    cells = [(parameter.name, parameter.value) for parameter in parameters_of(scenario) if not parameter.excluded]
    return history_id_of(scenario), case_id_of(scenario), cells


def stored_result(scenario, folder):
    """Return the result that the listener builds for this scenario, with an outage in its last step."""
    listener = HoldfastListener(SimpleNamespace(userdata={}))
    listener._is_selected = lambda _: True
    listener.start_scenario(scenario)
    steps = []
    for step in scenario.steps:
        listener.start_behave_step(step)
        item = listener.logger.get_item(listener.current_step_uuid)
        parameters = [{"name": parameter.name, "value": parameter.value} for parameter in item.parameters]
        steps.append({"name": item.name, "status": "passed", "parameters": parameters})
        listener.logger.stop_step(listener.current_step_uuid)
    listener.logger.drop_test(listener.current_scenario_uuid)
    (folder / "outage").write_text(json.dumps({"who": "writes", "least": 1, "most": 2, "promised": 60, "tried": 9}))
    steps[-1]["attachments"] = [{"name": "How long customers waited", "source": "outage"}]
    labels = [{"name": label.name, "value": label.value} for label in labels_of(scenario)]
    return {"name": name_of(scenario), "status": "passed", "labels": labels, "steps": steps}


def test_a_reworded_row_keeps_its_history():
    before, after = last_row(parsed({})), last_row(parsed(REWORDED))
    assert (before.name, before.feature.name) != (after.name, after.feature.name)
    assert identity(after) == identity(before)


def test_a_reworded_row_keeps_its_metric_labels(tmp_path):
    [outage] = fault_outages_of(stored_result(last_row(parsed(REWORDED)), tmp_path), tmp_path)
    assert outage.description == "the primary data store gets a SIGKILL"
    assert outage.stable_description == "the leading database is killed without warning"
    assert (
        outage.result.stable_name == "The database is back soon, with all its data, after it is killed without warning"
    )
    assert outage.result.stable_feature == "A database that nothing takes over from (orders of single)"


def test_allure_does_not_show_the_stable_names(tmp_path):
    result = stored_result(last_row(parsed({})), tmp_path)
    assert "leading" in json.dumps(result)
    allure_view.shape(result)
    assert "stable_" not in json.dumps(result)


def test_a_teams_copy_is_identified_by_its_titles(tmp_path):
    copy = tmp_path / "features/postgres/ours.feature"
    without_ids = parsed({"@id.": "@issue."}, copy).walk_scenarios()[-1]
    assert identity(parsed({}, copy).walk_scenarios()[-1]) == identity(without_ids)
    assert identity(without_ids) != identity(parsed({}).walk_scenarios()[-1])


def test_every_shipped_scenario_has_an_id_of_its_own():
    assert check_ids(shipped_dir() / "features") == []


@pytest.mark.parametrize(
    ("replacements", "finding"),
    [
        ({"@id.": "@issue."}, "needs exactly one id"),
        ({"@id.": "@id.9999"}, "add this entry"),
        ({"Then the database accepts": "And the database accepts"}, "one text for each When step"),
    ],
)
def test_the_lint_finds_a_mistake(replacements, finding):
    assert finding in "\n".join(check_scenarios(parsed(replacements).walk_scenarios()))


def test_the_lint_finds_a_duplicate():
    assert "has the same id" in next(check_scenarios([*parsed({}).walk_scenarios(), *parsed({}).walk_scenarios()]))
