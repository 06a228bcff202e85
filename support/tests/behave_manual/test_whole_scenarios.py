"""What a command selects in a team's workspace, and which of the selected steps run."""

import json

import pytest

from holdfast.base.errors import ExitCode
from holdfast.base.paths import shipped_dir
from support.tests.behave_manual.conftest import FEATURE, SETTINGS

pytestmark = pytest.mark.process
KILL = "When the primary database is killed"
PROFILE = """
    promises: [postgres]
    cluster: {namespace: shop}
    postgres:
      orders: {statefulset: db, replicas: 3, service: db, patroni: {}, account: {secret: db/pw, user: a, database: a}}
"""


@pytest.fixture
def dry_run(project):
    """Return a function that does a dry run for a replicated PostgreSQL, and returns the output."""
    project.write("holdfast.yaml", PROFILE)
    return lambda line, code=ExitCode.OK: project.run(f"{line} --dry-run", code)


def test_a_tag_that_the_team_uses_too_still_excludes_the_shipped_scenarios(project, dry_run):
    project.write("features/ours.feature", f"@failover\n{FEATURE.replace('Till', 'Ours')}")
    output = dry_run("holdfast test --tags 'not @failover'")
    assert "Feature: Till" in output
    assert "Feature: Ours" not in output
    assert KILL not in output


@pytest.mark.parametrize(
    ("file", "text", "selection"),
    [
        ("features/till.feature", f"@failover\n{FEATURE}", "--tags @failover"),
        ("features/till.feature", f"@failover\n{FEATURE}", "--tags '@failover or @smoke' features/postgres"),
        ("checks/till.feature", f"@failover\n{FEATURE}", "--tags @failover checks features/postgres"),
        ("pyproject.toml", '[tool.holdfast.tags]\nfailover = "ours"\n', "--tags @failover"),
        ("features/till.feature", f"@hello-dd.chaos\n{FEATURE}", "--profile hello-dd --tags @hello-dd.chaos"),
    ],
    ids=["own feature", "other path", "other folder", "declared", "script"],
)
def test_a_teams_tag_that_would_add_shipped_faults_is_refused(project, dry_run, file, text, selection):
    project.write(file, text)
    assert "Rename your tag, or pass a path" in dry_run(f"holdfast test {selection}", ExitCode.USAGE)


def test_a_path_says_whose_scenarios_a_shared_tag_means(project, dry_run):
    project.write("features/till.feature", f"@failover\n{FEATURE}")
    assert KILL in dry_run("holdfast test --tags @failover features/postgres")
    assert "Rename your tag" in project.run("behave --tags @failover", ExitCode.USAGE)
    project.run("behave --tags @failover features")
    assert project.statuses() == [("Closing", "passed"), ("Opening", "passed")]


def test_an_everyday_tag_of_the_team_adds_no_shipped_fault_to_plain_behave(project, dry_run):
    project.write("features/till.feature", f"@critical\n{FEATURE}")
    assert "To run both, use `holdfast test`" in dry_run("behave --tags @critical", ExitCode.USAGE)
    assert KILL in dry_run("holdfast test --tags @critical")


def test_a_tag_that_only_contains_the_word_nightly_does_not_select_nightly_scenarios(project):
    project.write("features/night.feature", f"@nightly\n{FEATURE.replace('Till', 'Night')}")
    project.write("features/report.feature", f"@nightly-report\n{FEATURE.replace('Till', 'Report')}")
    output = project.run("behave --dry-run --tags 'not @nightly-report'")
    assert "Feature: Till" in output
    assert "Feature: Night" not in output


def test_steps_without_a_scenario_line_stop_the_run(project):
    lost_steps = "Feature: Till\n  Then no requests fail\n  And the error rate stays below 1 %\n"
    project.write("features/till.feature", FEATURE.replace("Feature: Till\n", lost_steps))
    assert 'Write a line "Scenario: ..." above it' in project.run("behave", ExitCode.USAGE)


def test_a_shared_tag_selects_harmless_shipped_scenarios_too(project, dry_run):
    project.write("features/till.feature", f"@journey\n{FEATURE}")
    output = dry_run("holdfast test --profile notes --tags @journey")
    assert "Feature: Till" in output
    assert "(WB-101" in output


def test_a_wildcard_does_not_reach_shipped_faults_through_a_topic(project, dry_run):
    project.write("features/till.feature", f"@failover-till\n{FEATURE}")
    assert "write @failover in full" in dry_run("holdfast test --tags '@failover*'", ExitCode.USAGE)
    assert KILL not in dry_run("holdfast test --tags 'not @fail*'")


def test_a_teams_own_id_tag_selects_no_shipped_fault(project, dry_run):
    project.write("features/till.feature", f"@id.4\n{FEATURE}")
    assert "Your project uses @id.4" in dry_run("holdfast test --tags @id.4", ExitCode.USAGE)
    assert "A wildcard" in dry_run("holdfast test --tags '@id.*'", ExitCode.USAGE)


def test_the_prefix_all_is_refused_with_the_plain_tag_as_the_remedy(dry_run):
    assert "Did you mean @failover?" in dry_run("holdfast test --tags 'not @all.failover'", ExitCode.UNKNOWN_TAG)


@pytest.mark.parametrize(
    ("line", "has_faults"),
    [
        ("behave", False),
        ("behave --tags 'not @slow'", False),
        ("behave --tags @disruptive", True),
        ("behave features/postgres", True),
        ("behave --name 'primary database is killed'", True),
        ("holdfast test", True),
    ],
)
def test_plain_behave_injects_a_shipped_fault_only_when_asked(dry_run, line, has_faults):
    output = dry_run(line)
    assert (KILL in output) is has_faults
    assert ("Left out: the shipped scenarios that inject faults" in output) is not has_faults
    assert has_faults or ("(PG-101" in output and "Feature: Till" in output)


@pytest.mark.parametrize("command", ["behave", "behave --dry-run", "holdfast test"])
@pytest.mark.parametrize(("file", "code"), [("missing.json", ExitCode.USAGE), ("empty.json", ExitCode.NOTHING_RUN)])
def test_a_missing_or_empty_test_plan_runs_nothing(project, command, file, code):
    project.write("empty.json", json.dumps({"version": "1.0", "tests": []}))
    assert file in project.run(command, code, ALLURE_TESTPLAN_PATH=file)
    assert project.statuses() == []


@pytest.mark.parametrize("selection", ["--name nowhere", "--tags '@smoke and @evening'", "features/redis"])
def test_a_dry_run_fails_like_a_run_if_nothing_is_selected(project, selection):
    project.run(f"behave {selection}", ExitCode.NOTHING_RUN)
    assert "No scenario would run" in project.run(f"holdfast test --dry-run {selection}", ExitCode.NOTHING_RUN)


def test_a_dry_run_skips_what_the_profile_or_a_tag_rules_out(project, dry_run):
    project.write("features/till.feature", f"@wip\n{FEATURE}")
    output = dry_run("holdfast test")
    assert "Skipped PG-111" in output
    assert "Skipped Opening, Closing: work in progress" in output
    assert "A database without failover" not in output
    dry_run("holdfast test --tags @PG-111", ExitCode.NOTHING_RUN)


def test_a_dry_run_rejects_an_undefined_step_in_a_skipped_scenario_as_a_run_does(project):
    project.write("features/till.feature", "Feature: Till\n  @needs.web\n  Scenario: Draft\n    Given a plan\n")
    for command in ("behave", "behave --dry-run"):
        assert "Given a plan" in project.run(command, ExitCode.USAGE)


def test_a_dry_run_in_the_clone_lists_only_what_the_profile_promises(project):
    output = project.run("holdfast test --dry-run --profile bud-stack --tags @P0", cwd=shipped_dir())
    assert "(BS-" in output
    assert "(JS-" not in output


def test_a_dry_run_lists_a_scenario_on_request_only_if_it_is_requested(project):
    project.write("holdfast.yaml", "promises: [web]\ncluster: {namespace: shop}\nweb: {shop: {url: http://shop}}\n")
    command = "holdfast test --dry-run features/web/cluster_upgrade.feature"
    assert "Left out, because" in project.run(command, ExitCode.NOTHING_RUN)
    assert "(WB-117" in project.run(f"{command} --tags @WB-117")


@pytest.mark.parametrize("command", ["holdfast test", "holdfast test --dry-run", "holdfast steps"])
@pytest.mark.parametrize(("file", "text"), [("tox.ini", "[tox]\n"), ("pyproject.toml", "[project]\n")])
def test_a_byte_order_mark_in_a_configuration_file_is_named(project, command, file, text):
    (project.root / file).write_text(text, encoding="utf-8-sig")
    output = project.run(command, ExitCode.USAGE)
    assert f"behave cannot read {file}, because it starts with a byte order mark" in output
    assert "Traceback" not in output


@pytest.mark.parametrize(
    ("file", "text", "remedy"),
    [
        ("behave.ini", f"{SETTINGS}Default_Tags = not @evening\n", "Write `default_tags`."),
        ("pyproject.toml", '[tool.behave]\ndefault-tags = ["not @evening"]\n', "Write `default_tags`."),
        ("setup.cfg", "[Behave]\ntags = not @evening\n", 'Write "behave".'),
    ],
    ids=["case", "dash", "section"],
)
def test_a_misspelt_exclusion_is_refused(project, file, text, remedy):
    project.write(file, text)
    for command in ("behave", "holdfast test"):
        assert remedy in project.run(command, ExitCode.USAGE)


def test_other_unknown_settings_are_left_to_behave(project):
    project.write("behave.ini", f"{SETTINGS}stdout_capture = true\nshow_multiline = true\n")
    project.run("behave")


STEPS = """
    from holdfast import Unknown, given, then, when

    def note(text):
        with open("diary", "a") as diary:
            diary.write(f"{text}\\n")

    @when("the till loses its power", disruptive=True)
    def fault(context):
        note("fault")

    @when("the till is switched on", hits=lambda world: [])
    def harmless(context):
        note("harmless")

    @when("the cashier counts")
    def count(context):
        note("count")

    @then("the check {outcome}")
    def check(context, outcome):
        note(outcome)
        if outcome == "cannot tell":
            raise Unknown("The till gave no answer.")
        assert outcome == "passes", "A sale is lost."
"""
FAULT, FAILS, PASSES = "When the till loses its power", "Then the check fails", "Then the check passes"


@pytest.mark.parametrize(
    ("tag", "steps", "diary"),
    [
        ("@disruptive", [FAULT, "Then the check cannot tell", FAILS, PASSES], "fault|cannot tell|fails|passes"),
        ("@disruptive", [FAULT, FAILS, "When the till is switched on", PASSES], "fault|fails|harmless|passes"),
        ("@disruptive", [FAULT, FAILS, PASSES, FAULT, PASSES], "fault|fails|passes"),
        ("@disruptive", [FAULT, FAILS, "When the cashier counts", PASSES], "fault|fails"),
        ("@smoke", ["When the cashier counts", FAILS, PASSES], "count|fails"),
    ],
    ids=["inconclusive first", "harmless action", "second fault", "undeclared action", "no fault"],
)
def test_every_then_after_a_fault_gets_its_verdict(project, tag, steps, diary):
    project.write("steps/till.py", STEPS)
    project.write("features/till.feature", "\n".join([f"Feature: Till\n{tag}\nScenario: Power cut", *steps]))
    project.run("behave", ExitCode.PROMISE_BROKEN)
    assert project.read("diary").splitlines() == diary.split("|")
    (result,) = project.results()
    assert result["status"] == "failed"
    assert "A sale is lost." in result["statusDetails"]["message"]
