"""Configuration files, project layouts, working directories, runners and formatters."""

import json

import pytest

from holdfast.base.errors import ExitCode
from support.tests.behave_manual.conftest import BOTH_PASSED, FEATURE, HOOKS, SETTINGS, STEPS

pytestmark = pytest.mark.process
NEEDS_HOLDFAST = "def before_scenario(context, scenario):\n    assert context.world.installation.namespace == 'shop'\n"


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("setup.cfg", "[behave]\ndefault_tags = ~@evening\n"),
        ("pyproject.toml", '[tool.behave]\ndefault_tags = ["not @evening and not @xfail"]\n'),
    ],
    ids=["ini", "toml"],
)
def test_a_teams_configuration_works_unchanged_and_with_the_line_that_init_prints(project, name, text):
    (project.root / "behave.ini").unlink()
    project.write(name, text)
    project.hooks(f"print('loaded')\n{NEEDS_HOLDFAST}")
    assert project.run("behave").count("loaded") == 1
    assert project.statuses() == [("Opening", "passed")]
    (line,) = (line.strip() for line in project.run("holdfast init").splitlines() if "runner =" in line)
    project.write(name, text + line)
    project.write("environment.py", NEEDS_HOLDFAST)
    project.run("behave --tags @evening")
    assert project.statuses() == [("Closing", "passed")]


@pytest.mark.parametrize(("cwd", "path"), [("features", ""), ("features", "till.feature"), ("..", "team/features")])
def test_behave_runs_from_another_folder(project, cwd, path):
    project.write(
        ".venv/site-packages/other.feature", "Feature: Other\n  Scenario: Not ours\n    Given the till is stuck\n"
    )
    project.hooks(NEEDS_HOLDFAST)
    project.run(f"behave {path}", cwd=cwd)
    assert project.statuses() == BOTH_PASSED


def test_the_guards_also_apply_without_any_configuration(project):
    (project.root / "behave.ini").unlink()
    project.write("steps/harm.py", "from holdfast import when\nwhen('we break it', disruptive=True)(lambda context: 0)")
    project.write("features/till.feature", "Feature: Till\n  Scenario: Harm\n    When we break it\n")
    assert "features/till.feature:3" in project.run("behave", ExitCode.USAGE)


def test_a_project_in_a_subfolder_with_a_stage_and_its_own_modules(project):
    project.write("behave.ini", f"{SETTINGS}paths = tests/acceptance\n")
    project.write("tests/acceptance/till.feature", FEATURE)
    project.write("tests/acceptance/helpers.py", NEEDS_HOLDFAST)
    project.write("tests/acceptance/lab_environment.py", f"{HOOKS}from helpers import before_scenario\n")
    project.write("tests/acceptance/lab_steps/till.py", STEPS)
    project.run("behave --stage lab")
    assert project.statuses() == BOTH_PASSED


def test_a_teams_language_does_not_apply_to_the_shipped_features(project):
    project.write("behave.ini", f"{SETTINGS}lang = de\n")
    project.write("features/till.feature", "Funktion: Kasse\n  Szenario: Morgens\n    Angenommen the till is open\n")
    output = project.run("behave --dry-run features/till.feature features/web", HOLDFAST_PROFILE="notes")
    assert "Morgens" in output
    assert "WB-101" in output


def test_a_custom_runner_must_derive_from_holdfasts(project):
    project.write("plain.py", "from behave.runner import Runner\nclass Ours(Runner): ...\n")
    assert "plain.py: Ours would skip" in project.run("behave -r plain:Ours", ExitCode.USAGE)
    project.write("derived.py", "from holdfast.runner.runner import HoldfastRunner\nclass Ours(HoldfastRunner): ...\n")
    project.run("behave -r derived:Ours")
    assert project.statuses() == BOTH_PASSED


def test_holdfast_test_writes_the_files_of_a_teams_formatters(project):
    project.write(
        "behave.ini", "[behave]\nformat = rerun\n  json\noutfiles = rerun.txt\n  out.json\njunit_directory = ci\n"
    )
    project.write("features/stuck.feature", "Feature: Stuck\n  Scenario: Stuck\n    Given the till is stuck\n")
    assert "Scenario: Opening" in project.run("holdfast test --junit", ExitCode.PROMISE_BROKEN)
    assert [feature["status"] for feature in json.loads(project.read("out.json"))] == ["failed", "passed"]
    assert project.read("ci/TESTS-holdfast.xml") == project.read("reports/latest/TESTS-holdfast.xml")
    project.run("behave @rerun.txt", ExitCode.PROMISE_BROKEN)
    assert project.statuses() == [("Stuck", "failed")]


def test_every_built_in_formatter_writes_its_output(project):
    names = ["json.pretty", "plain", "pretty", "progress", "progress2", "progress3", "tags.location"]
    names += ["steps", "steps.doc", "steps.catalog", "steps.usage", "steps.code"]
    project.run("behave " + " ".join(f"-f {name} -o out/{name}" for name in names))
    assert [name for name in names if "till" not in project.read(f"out/{name}")] == []
    assert "UNDEFINED" not in project.read("out/steps.usage")


def test_the_examples_stay_out_of_a_teams_results(project):
    project.run("behave --tags @smoke")
    assert project.statuses() == [("Opening", "passed")]


def test_work_in_progress_runs_on_request_unless_it_injects_faults(project):
    scenarios = (
        "  Scenario: Draft\n    Given the till is open\n  @disruptive\n  Scenario: Fault\n    Given the till is open\n"
    )
    project.write("features/draft.feature", f"@wip @smoke\nFeature: Draft\n{scenarios}")
    project.run("behave --wip")
    assert project.statuses() == [("Draft", "passed"), ("Fault", "skipped")]
    project.run("behave --tags @smoke")
    assert ("Draft", "skipped") in project.statuses()


def test_a_fault_does_not_start_where_behave_misses_the_configuration(project):
    project.write("behave.ini", f"{SETTINGS}default_tags = not @disruptive\n")
    project.write("features/till.feature", f"@disruptive\n{FEATURE}")
    assert "behave.ini from this folder" in project.run("behave", ExitCode.USAGE, cwd="features")


def test_a_feature_belongs_to_the_same_system_from_any_folder(project):
    project.write("features/web/till.feature", FEATURE)
    assert "Skipped: web" in project.run("behave till.feature", ExitCode.NOTHING_RUN, cwd="features/web")


def test_a_pending_step_keeps_no_promise(project):
    project.write("features/till.feature", "Feature: Till\n  @wip\n  Scenario: Draft\n    Given a plan\n")
    project.write(
        "steps/till.py",
        """
        from behave.api.pending_step import StepNotImplementedError
        @given("a plan")
        def pending(context):
            raise StepNotImplementedError
        """,
    )
    project.run("behave --tags @wip")
    assert project.statuses() == [("Draft", "skipped")]


GERMAN_FAULT = "Funktion: Kasse\n  @disruptive\n  Szenario: Stromausfall\n    Angenommen the till is open\n"


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("behave.ini", f"{SETTINGS}lang = de\n"),
        ("pyproject.toml", '[tool.behave]\nlang = "de"\n'),
        ("home/.behaverc", "[behave]\nlang = de\n"),
    ],
    ids=["ini", "toml", "home"],
)
def test_commands_that_do_not_start_behave_read_features_in_the_teams_language(project, file, text):
    project.variables["HOME"] = str(project.root / "home")
    without_faults = project.run("holdfast rights")
    project.write("features/till.feature", f"# language: de\n{GERMAN_FAULT}")
    with_faults = project.run("holdfast rights")
    assert with_faults != without_faults

    project.write("features/till.feature", GERMAN_FAULT)
    project.write(file, text)
    assert project.run("holdfast rights", cwd="features") == with_faults
    assert "Kasse: 1" in project.run("holdfast profile check --read-only")
    assert "0 places to change by hand" in project.run("holdfast upgrade")


@pytest.mark.parametrize(
    "paths", ["tests/acceptance", "tests/acceptance/power.feature:3", ".\n  features\n  missing", "@list.txt", "linked"]
)
def test_commands_that_do_not_start_behave_find_features_in_the_configured_paths(project, paths):
    feature = "Feature: Power\n  @disruptive\n  Scenario: Power cut\n    Given the till is open\n"
    project.write("tests/acceptance/power.feature", feature)
    project.write("list.txt", "tests/acceptance/power.feature\n")
    (project.root / "linked").mkdir()
    (project.root / "linked/acceptance").symlink_to("../tests/acceptance")
    without_faults = project.run("holdfast rights")
    project.write("behave.ini", f"{SETTINGS}paths = {paths}\n")
    assert project.run("holdfast rights") != without_faults
    output = project.run("holdfast profile check --read-only")
    assert "Power: 1" in output
    assert "Till: 2" in output


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("setup.cfg", "[behave\n"),
        ("setup.cfg", "[behave]\nlogging_level = loud\n"),
        ("pyproject.toml", "[tool]\n"),
        ("pyproject.toml", "[tool.behave]\npaths = [1]\n"),
    ],
)
def test_a_malformed_configuration_does_not_stop_commands_that_do_not_start_behave(project, file, text):
    expected = project.run("holdfast rights")
    project.write(file, text)
    assert project.run("holdfast rights") == expected
