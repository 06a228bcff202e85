"""allure-behave's formatter, hooks and test plans, and behave's retries in the Allure results."""

import json

import pytest

from holdfast.base.errors import ExitCode
from support.tests.behave_manual.conftest import BOTH_PASSED, SETTINGS, WORKERS

pytestmark = pytest.mark.process
ALLURE = "allure_behave.formatter:AllureFormatter"


def test_the_documented_command_adds_redacted_results_to_the_named_folder(project):
    project.write("out/environment.properties", "# ours\nbrowser=firefox\n")
    project.write("reports/results/categories.json", "[]")
    project.hooks("""
        import allure
        def after_scenario(context, scenario):
            allure.attach("postgres://shop:hunter2secret@db/shop", name="address")
    """)
    project.run(f"behave -f {ALLURE} -o out")
    assert project.statuses("out") == project.statuses() == BOTH_PASSED
    (attachment,) = (file for file in project.results("out")[0]["attachments"] if file["name"] == "address")
    text = project.read(f"out/{attachment['source']}")
    assert "@db/shop" in text
    assert "hunter2secret" not in text
    assert project.read("out/environment.properties").startswith("# ours\nbrowser=firefox\nprofile = ")
    assert project.read("reports/results/categories.json") == "[]"


@pytest.mark.parametrize("command", ["behave", "holdfast test --no-report"])
def test_a_password_that_is_a_word_is_masked_in_errors_but_not_in_the_feature(project, command):
    feature = """
        @editor
        Feature: editor
          Scenario Outline: Forgotten password: the <role> gets a link
            Given the <role> signs in
            Examples:
              | role   |
              | editor |
    """
    steps = """
        from holdfast import mask_secrets
        @given("the editor signs in")
        def signs_in(context):
            mask_secrets("editor")
            raise AssertionError("401 from /login/editor: editor is wrong")
    """
    project.write("features/editor/editors.feature", feature)
    project.write("steps/editor.py", steps)
    output = project.run(f"{command} --junit features/editor", ExitCode.PROMISE_BROKEN, HOLDFAST_RUN_DIR="run")
    assert "Given the editor signs in" in output
    assert "features/editor/editors.feature:8" in output
    assert project.statuses("run/results") == [("Forgotten password: the editor gets a link", "failed")]
    files = [*project.root.glob("run/results/*-result.json"), *project.root.glob("reports/latest/*")]
    for text in (output, *(file.read_text() for file in files)):
        assert "editor is wrong" not in text
        rest = text.replace("\\", "").replace("/login/[redacted]: [redacted] is wrong", "")
        assert "redacted" not in rest, rest


def test_holdfast_test_takes_an_alias_and_a_folder_relative_to_the_current_one(project):
    project.write("behave.ini", f"{SETTINGS}[behave.formatters]\nallure = {ALLURE}\n")
    assert "2 workers" in project.run("holdfast test -f allure -o out", cwd="features")
    assert project.statuses("features/out") == BOTH_PASSED


def test_allure_report_in_the_environment_writes_each_result_once(project):
    project.hooks("""
        from allure_behave.hooks import allure_report
        def after_scenario(context, scenario):
            print(scenario.name, file=open("calls", "a"))
        allure_report("out")
    """)
    project.run("behave")
    assert project.statuses("out") == project.statuses() == BOTH_PASSED
    assert project.read("calls").split() == ["Opening", "Closing"]


def test_a_subclass_that_would_not_mask_secrets_is_rejected_with_its_file(project):
    project.write("ours.py", "from allure_behave.formatter import AllureFormatter\nclass Ours(AllureFormatter): ...\n")
    assert "ours.py: Ours would write" in project.run("behave -f ours:Ours -o out", ExitCode.USAGE)


def test_an_unwritable_folder_is_rejected_before_the_run(project):
    assert "cannot be written" in project.run(f"behave -f {ALLURE} -o behave.ini/out", ExitCode.USAGE)
    assert project.statuses() == []


@pytest.mark.parametrize("options", ["", WORKERS])
def test_only_the_scenarios_of_a_test_plan_run(project, options):
    project.write("plan.json", json.dumps({"version": "1.0", "tests": [{"id": 7}]}))
    project.run(f"behave {options}", ALLURE_TESTPLAN_PATH="plan.json")
    assert project.statuses() == [("Opening", "passed")]


RETRY = """
    from behave.contrib.scenario_autoretry import patch_scenario_with_autoretry
    def before_feature(context, feature):
        for scenario in feature.scenarios:
            patch_scenario_with_autoretry(scenario, max_attempts=2)
"""
FLAKY_STEP = """
    attempts = []
    @given("the till opens at the second try")
    def opens(context):
        attempts.append(1)
        assert len(attempts) > 1, "the drawer does not move"
"""
FLAKY_FEATURE = "Feature: Till\n  Scenario: Opening\n    Given the till opens at the second try\n"


def test_a_pass_on_retry_is_reported_as_flaky(project):
    project.hooks(RETRY)
    project.write("steps/flaky.py", FLAKY_STEP)
    project.write("features/till.feature", FLAKY_FEATURE)
    output = project.run("behave")
    assert "Flaky" in output
    assert "[2/1]" not in output
    assert project.statuses() == [("Opening", "failed"), ("Opening", "passed")]
    assert project.results()[1]["statusDetails"]["flaky"] is True


def test_a_retry_cannot_hide_a_failure_under_a_fault(project):
    project.hooks(RETRY)
    project.write("steps/flaky.py", FLAKY_STEP)
    project.write("features/till.feature", f"@disruptive\n{FLAKY_FEATURE}")
    assert "Unstable" in project.run("behave", ExitCode.PROMISE_BROKEN)


def test_a_retry_that_is_skipped_does_not_pass(project):
    project.hooks(RETRY)
    project.write("steps/flaky.py", FLAKY_STEP + '        context.scenario.skip("closed today")\n')
    project.write("features/till.feature", f"{FLAKY_FEATURE}  Scenario: Other\n    Given the till is open\n")
    project.run("behave", ExitCode.PROMISE_BROKEN)


def test_a_worker_retries_each_scenario_as_often_as_configured(project):
    project.hooks(RETRY)
    scenarios = "".join(f"  Scenario: {name}\n    Given the till is stuck\n" for name in "ABC")
    project.write("features/till.feature", f"Feature: Till\n{scenarios}")
    project.run(f"behave {WORKERS}", ExitCode.PROMISE_BROKEN)
    assert project.statuses() == [(name, "failed") for name in "AABBCC"]


def test_results_are_exported_after_a_hook_has_changed_the_folder(project):
    project.hooks("import os\ndef before_all(context):\n    os.chdir('..')\n")
    project.run(f"behave -f {ALLURE} -o out")
    assert project.statuses("out") == BOTH_PASSED


def test_a_passing_scenario_does_not_hide_a_failing_one_with_the_same_name(project):
    scenarios = "".join(f"  Scenario:\n    Given the till is {state}\n" for state in ("stuck", "open"))
    project.write("features/till.feature", f"Feature: Till\n{scenarios}")
    project.run("behave --junit", ExitCode.PROMISE_BROKEN)
    assert 'tests="2" failures="1"' in project.read("reports/latest/TESTS-holdfast.xml")
