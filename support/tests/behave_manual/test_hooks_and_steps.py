"""Hooks, fixtures, context attributes and step matchers."""

import pytest

from holdfast.base.errors import ExitCode
from support.tests.behave_manual.conftest import BOTH_PASSED, WORKERS

pytestmark = pytest.mark.process
LOGGING_HOOKS = """
from behave import fixture, use_fixture

def log(*words):
    with open("calls", "a") as file:
        print(*words, file=file)

@fixture
def browser(context):
    log("browser opens")
    yield
    log("browser closes")

def make_hook(name):
    def hook(context, *arguments):
        log(name, *(getattr(argument, "name", argument) for argument in arguments))
        if name in ("before_all", "before_tag"):
            use_fixture(browser, context)
        if name == "before_feature":
            context.execute_steps("Given the till is open")
    return hook

for level in ("all", "feature", "rule", "scenario", "step", "tag"):
    for moment in ("before", "after"):
        globals()[f"{moment}_{level}"] = make_hook(f"{moment}_{level}")
"""


@pytest.mark.parametrize("command", ["behave", "holdfast test"])
def test_hooks_and_fixtures_run_exactly_as_without_holdfast(project, command):
    project.hooks(LOGGING_HOOKS)
    project.run(command)
    with_holdfast = project.read("calls")
    for name in ("calls", "behave.ini"):
        (project.root / name).unlink()
    project.write("environment.py", LOGGING_HOOKS)
    project.run("behave")
    assert with_holdfast == project.read("calls")


def test_a_hook_that_calls_holdfasts_does_not_start_it_twice(project):
    project.hooks("""
        from holdfast.runner import hooks
        def before_all(context):
            hooks.before_all(context)
    """)
    assert project.run("behave").count(": shop in ") == 1


@pytest.mark.parametrize("hook", ["before_all", "before_scenario"])
def test_a_team_keeps_its_own_world_and_suite(project, hook):
    project.hooks(f"def {hook}(context, *_):\n    context.world = context.suite = context.suites = 'ours'\n")
    project.write(
        "steps/till.py",
        """
        import holdfast

        @given("the till is open")
        def teams_step(context):
            context.execute_steps("Given a step for holdfast")
            assert context.world == context.suite == "ours"

        @holdfast.given("a step for holdfast")
        async def holdfast_step(context):
            assert context.world is context.holdfast_world
            context.world.register("close the till", lambda: print("cleaned", file=open("calls", "a")))
        """,
    )
    assert "masking" not in project.run("behave")
    assert project.read("calls").split() == ["cleaned", "cleaned"]


@pytest.mark.parametrize(
    ("setup", "pattern"),
    [
        ("use_step_matcher('re')", r"the till is (?P<state>\w+)"),
        ("use_step_matcher('cfparse'); register_type(Count=lambda text: text)", "the till is {state:Count}"),
        (
            "from behave.cucumber_expression import *; use_step_matcher_for_cucumber_expressions()",
            "the till is {word}",
        ),
    ],
    ids=["re", "cfparse", "cucumber"],
)
def test_a_default_matcher_and_types_apply_to_the_teams_steps_only(project, setup, pattern):
    project.hooks(f"from behave import register_type, use_step_matcher\n{setup}\n")
    project.write("steps/till.py", f"given({pattern!r})(lambda context, state: None)")
    output = project.run("behave --dry-run features/till.feature features/web", HOLDFAST_PROFILE="notes")
    assert "All steps are defined" in output


@pytest.mark.parametrize(("file", "decorator"), [("library.py", "then"), ("steps/generic.py", "step")])
def test_a_teams_step_replaces_a_shipped_one_with_the_same_words(project, file, decorator):
    words = "every answer comes within 2 seconds"
    project.write("library.py", "")
    project.write(file, f"import behave\nbehave.{decorator}('{words}')(lambda context: None)")
    project.hooks("import library")
    project.write("features/till.feature", f"Feature: Till\n  Scenario: Fast\n    Then {words}\n")
    project.run("behave")
    assert project.statuses() == [("Fast", "passed")]


def test_active_tags_skip_a_feature_whose_steps_do_not_exist_here(project):
    project.hooks("""
        from behave.tag_matcher import ActiveTagMatcher
        def before_feature(context, feature):
            if ActiveTagMatcher(context.config.userdata).should_exclude_with(feature.tags):
                feature.skip("not on this system")
    """)
    project.write("features/a.feature", "@use.with_os=win\nFeature: A\n  Scenario: Windows\n    Given a registry key\n")
    project.run("behave -D os=linux")
    assert project.statuses() == [*BOTH_PASSED, ("Windows", "skipped")]
    assert "Given a registry key" in project.run("behave -D os=win", ExitCode.USAGE)


def test_rows_that_a_hook_adds_are_reported(project):
    project.hooks("""
        def before_feature(context, feature):
            feature.scenarios[0].examples[0].table.add_row(["stuck"])
    """)
    outline = (
        "  Scenario Outline: <state>\n    Given the till is <state>\n    Examples:\n      | state |\n      | open |\n"
    )
    project.write("features/till.feature", f"Feature: Till\n{outline}  Scenario: Other\n    Given the till is open\n")
    project.run("behave", ExitCode.PROMISE_BROKEN)
    assert project.statuses() == [("Other", "passed"), ("open", "passed"), ("stuck", "failed")]
    project.run("behave features/till.feature:7")
    assert project.statuses() == [("Other", "passed"), ("open", "skipped"), ("stuck", "skipped")]


def test_a_run_that_cannot_fork_workers_still_masks_what_a_subprocess_prints(project):
    project.hooks("""
        import os, threading
        threading.Thread(target=threading.Event().wait, daemon=True).start()
        def before_all(context):
            os.system("echo postgres://shop:hunter2secret@db/out; echo postgres://shop:hunter2secret@db/err >&2")
    """)
    output = project.run(f"behave {WORKERS}")
    assert ("@db/out" in output, "@db/err" in output, "hunter2secret" in output) == (True, True, False), output
    assert project.statuses() == BOTH_PASSED


def test_an_imported_step_library_cannot_replace_a_check_in_shipped_features(project):
    project.write("library.py", "import behave\nbehave.then('every answer comes within {n:d} seconds')(lambda *_: 0)")
    project.hooks("import library")
    output = project.run("behave --dry-run -f pretty features/web/public_address.feature", HOLDFAST_PROFILE="notes")
    assert "_steps.py" in output
    assert "library.py" not in output
