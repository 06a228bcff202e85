"""Tags, lint and guard: what keeps a selection from silently testing nothing."""

from __future__ import annotations

import io
import re
import sys
from datetime import date
from itertools import chain, repeat
from pathlib import Path
from types import SimpleNamespace

import pytest
from behave.configuration import Configuration
from behave.model_core import Status
from behave.parser import parse_feature

from holdfast.base.catalogue import promises
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import find_parse_errors
from holdfast.base.paths import shipped_dir
from holdfast.runner import tags
from holdfast.runner.conclusion import scenarios_by_promise
from holdfast.runner.empty_run_guard import NothingRunGuard
from holdfast.runner.reporters import TimedSummary
from support.tests import forked
from support.tests.lint import check_features
from support.tests.step_lint import check_steps

GOOD = """
@allure.label.owner:x
Feature: Good things

  Who cares about this.
  What it costs when it is broken.

  Rule: A rule is a sentence that holds

    @JS-101 @smoke
    Scenario: The outcome is told in a sentence
      When something happens
      Then something is seen
"""


def lint(tmp_path: Path, text: str) -> str:
    (tmp_path / "one.feature").write_text(text)
    return "\n".join(map(str, check_features(tmp_path)))


def test_a_good_feature_has_no_finding(tmp_path: Path) -> None:
    assert lint(tmp_path, GOOD) == ""


OUTLINE = """
    @JS-101
    Scenario Outline: The outcome of <x> is told in a sentence
      When <x> happens
      Then something is seen
"""


@pytest.mark.parametrize(
    ("old", "new", "finding"),
    [
        ("      When something happens", "      Wehn something happens", "to be When?"),
        ("    @JS-101 @smoke\n    Scenario", "    Gievn something\n    @JS-101 @smoke\n    Scenario", "description"),
        ("      When something happens\n      Then something is seen\n", "", "has no steps"),
        ("      Then something is seen\n", "", "has no Then"),
        ("Then something is seen\n", "Then a\n      When b\n      Then c\n      When d\n      Then e\n", "two Whens"),
        (
            "When something happens\n      Then something is seen",
            "Then a\n      When b",
            "goes Then, When: the order is Given, When, Then",
        ),
        ("      When something happens", "      * something happens", "instead of *"),
        ("@JS-101 @smoke", "@journey @JS-101 @disruptive", "a @journey breaks nothing"),
        ("Then something is seen\n", "Then a\n" + "      And b\n" * 7, "more than 7"),
        ("@JS-101 @smoke", "@smoke", "names no promise"),
        ("@JS-101 @smoke", "@JS-101 @smoke @disruptive", "never disruptive"),
        ("@JS-101 @smoke", "@JS-101 @smoek @smoke", "@smoek is no known tag"),
        ("@JS-101 @smoke", "@JS-999 @smoke", "@JS-999 is no known tag"),
        ("@JS-101 @smoke", "@JS-101", "one or two @smoke"),
        ("@JS-101 @smoke", "@JS-101 @smoke @quarantine.until.2099-01-01", "names its @issue"),
        ("something is seen", "the yaml is seen", '"yaml" is not said'),
        ("something is seen", "it should be seen", '"should" promises nothing'),
        ("The outcome is told in a sentence", "Outcome", "what comes out"),
        ("A rule is a sentence that holds", "Rule", "what the Rule promises"),
        ("  What it costs when it is broken.\n", "", "two to five lines"),
        ("      Then something is seen\n", "      Then something is seen\n" + OUTLINE, "outline without Examples"),
    ],
)
def test_every_offence_is_found(tmp_path: Path, old: str, new: str, finding: str) -> None:
    assert old in GOOD
    assert finding in lint(tmp_path, GOOD.replace(old, new))


HALF = GOOD.replace("      When", "      Given a\n      Wehn")


@pytest.mark.parametrize(
    ("body", "why"),
    [
        (HALF.encode(), ':13 cannot be read: "Wehn something happens" does not belong there.'),
        (
            GOOD.encode() + b"        | a |\n        | b | c |\n",
            ':15 cannot be read: "| b | c |" does not belong there.',
        ),
        (GOOD.encode() + b"\xff", ":14 cannot be read: it is not UTF-8: save the file as UTF-8."),
        (b"# language: xx\nFeature: a\n", ":1 cannot be read: behave does not know its language 'xx'."),
    ],
)
def test_a_half_written_feature_costs_only_itself(tmp_path: Path, body: bytes, why: str) -> None:
    (tmp_path / "half.feature").write_bytes(body)
    (tmp_path / "whole.feature").write_text(GOOD)
    assert [str(error) for error in find_parse_errors(tmp_path)] == [f"{tmp_path / 'half.feature'}{why}"]
    assert scenarios_by_promise(tmp_path) == {"JS-101": ["The outcome is told in a sentence"]}
    tags.validate_tags(["@smoke"], tmp_path)
    assert any("cannot be read" in str(finding) for finding in check_features(tmp_path))


def test_a_name_is_used_once(tmp_path: Path) -> None:
    (tmp_path / "a.feature").write_text(GOOD)
    assert f"has the same name as {tmp_path.name}/a.feature" in lint(tmp_path, GOOD)


def test_an_empty_table_of_examples_is_an_outline_without_examples(tmp_path: Path) -> None:
    examples = "\n      Examples: rows\n        | x |\n"
    assert "outline without Examples" in lint(tmp_path, GOOD + OUTLINE + examples)


def test_a_folder_without_features_is_a_finding(tmp_path: Path) -> None:
    assert "no feature" in str(check_features(tmp_path)[0])


def test_the_project_is_clean() -> None:
    assert check_features(shipped_dir() / "features") == []
    assert check_steps(shipped_dir() / "steps") == []


# Steps for a team's own features, which no shipped feature needs.
ONLY_FOR_TEAMS = {
    'the dependency "{dependency}" does not respond for {span:Duration}',
    'the dependency "{dependency}" answers {delay:Duration} late for {span:Duration}',
    'the command "{command}" is run',
    "{subject:Subject} is looked up",
    "{subject:Subjects} are looked up",
    "they are exactly as agreed",
    "the CPU, memory and storage limits are those that the profile lists",
    "the autoscaler has the minimum, maximum and target load that the profile lists",
    "the pod gets the default CPU and memory that the profile lists",
    "no data is lost",
    "the existing data is unchanged",
    "the downtime is at most {limit:Duration}",
    "the downtime is less than {limit:Duration}",
    "the error rate stays below {share:Percent}",
    "{who:Somebody} opens the website",
    '{who:Somebody} opens the page "{path}"',
    'the client "{client}" is run again and again',
    "the website is used {rate:Rate}",
    "the page loads",
    "the page loads within {limit:Duration}",
    "the response status is {status:Count}",
    'the page contains "{text}"',
    'the page does not contain "{text}"',
    "the {part:Complete} is healthy",
    "the {part:Complete} has {pods:Count} ready pods",
    "the {part:Complete} has at least {min_pods:Count} ready pods",
    "the {part:Complete} has {pods:Count} ready pods within {limit:Duration}",
    "the {part:Complete} has at least {min_pods:Count} ready pods within {limit:Duration}",
}


@pytest.mark.process
def test_every_step_is_defined_and_every_definition_is_used() -> None:
    command = [
        sys.executable,
        "-m",
        "behave",
        "--dry-run",
        "--no-summary",
        "--show-skipped",
        "-f",
        "holdfast.commands.step_catalogue:StepCatalogue",
    ]
    ended = forked.run(command, cwd=shipped_dir())
    assert ended.returncode == 0, ended.stdout[-2000:]
    assert "    e.g. When " in ended.stdout
    unused = re.findall(
        r"^(?:Given|When|Then) (.*)\n(?:    .*\n)*?    \(no feature uses it\)", ended.stdout, re.MULTILINE
    )
    assert set(unused) <= ONLY_FOR_TEAMS  # former wordings are not listed


STEP = '''
@then("x")
def x(context):
    """One line."""
    {body}
'''


@pytest.mark.parametrize(
    ("body", "finding"),
    [
        ("for i in a: pass", "contains for"),
        ("if a: pass", "contains if"),
        ("assert a", "contains assert"),
        ("context.mine = 1", "context.mine"),
        ("context.execute_steps('x')", "execute_steps"),
        ("time.sleep(1)", "sleep"),
        ("expect(a, not b, 'c')", "`not` before a matcher"),
        ("a = 1", "expects nothing"),
        ("a = 1; b = 1; c = 1; d = 1; e = 1; f = 1; g = 1", "more than 6 statements"),
    ],
)
def test_every_offence_of_a_step_is_found(tmp_path: Path, body: str, finding: str) -> None:
    (tmp_path / "some_steps.py").write_text(STEP.format(body=body))
    assert any(finding in text for text in check_steps(tmp_path))


def test_steps_have_a_docstring_and_a_name_that_hides_nothing(tmp_path: Path) -> None:
    (tmp_path / "redis.py").write_text('@when("x")\ndef x(context):\n    pass\n')
    found = check_steps(tmp_path)
    assert any("docstring" in text for text in found)
    assert any("hide packages" in text for text in found)


def test_a_known_tag_is_found_and_an_unknown_one_refused_with_the_closest() -> None:
    assert tags.find("smoke")
    assert tags.find("JS-205")
    with pytest.raises(Refusal) as refusal:
        tags.validate_tags(["@smok"])
    assert "Did you mean @smoke?" in str(refusal.value)
    assert refusal.value.exit_code == ExitCode.UNKNOWN_TAG


def test_only_a_misspelt_need_imports_the_kinds_of_stores(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(Refusal, match=r"Did you mean @needs\.postgres\.restore\?"):
        tags.require_known_tags(["needs.postgre.restore"], "here")
    monkeypatch.setattr(type(tags.KINDS), "__getitem__", lambda _, name: pytest.fail(f"{name} was imported"))
    with pytest.raises(Refusal, match="Did you mean @smoke"):
        tags.require_known_tags(["smok"], "here")


@pytest.mark.parametrize(
    ("word", "known"),
    [
        ("blocker", True),
        ("allure.label.team:till", True),
        ("allure.issue:https://example.org/7", True),
        ("allure.link.docs:https://example.org/a?b=c", True),
        ("allure.labl.team:till", False),
        ("team-till", False),
    ],
)
def test_allures_tags_are_known(word: str, known: bool) -> None:
    assert bool(tags.find(word)) == known


def test_a_team_declares_its_tags_in_pyproject(tmp_path: Path) -> None:
    with pytest.raises(Refusal, match=r'below \[tool\.holdfast\.tags\]: "team-till" = "what it means"'):
        tags.require_known_tags(["team-till"], "own.feature")
    (tmp_path / "pyproject.toml").write_text('[tool.holdfast.tags]\n"team-till" = "whom to ask"\n')
    assert [(tag.name, tag.meaning) for tag in tags.declared_team_tags(tmp_path)] == [("team-till", "whom to ask")]


def test_a_selection_from_a_file_of_settings_names_the_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / ".behaverc").write_text("[behave]\ntags = ~@wipp\n")
    monkeypatch.chdir(tmp_path)
    with pytest.raises(Refusal, match=r"in \./\.behaverc"):
        tags.validate_tags(["~@wipp"], tmp_path)


@pytest.mark.process
def test_a_dry_run_refuses_unknown_tags_too() -> None:
    command = [sys.executable, "-m", "behave", "--dry-run", "--tags", "@JS-999"]
    ended = forked.run(command, cwd=shipped_dir())
    assert ended.returncode == ExitCode.UNKNOWN_TAG
    assert "@JS-999 (in --tags) is not known" in ended.stderr


@pytest.mark.parametrize("expression", ["@smoke,@JS-101 and @slow", "~@smoke or @slow", "(-@smoke)"])
def test_a_mix_of_old_and_new_syntax_is_refused(expression: str) -> None:
    with pytest.raises(Refusal, match="mixes the old"):
        tags.tag_names_in_expressions([expression])


def test_tag_names_are_extracted_from_an_expression() -> None:
    selection = ["@smoke and not (@wip or @JS-101)", "@JS-5*"]
    assert tags.tag_names_in_expressions(selection) == ["smoke", "wip", "JS-101"]


def test_an_unknown_tag_in_a_feature_refuses_the_run(tmp_path: Path) -> None:
    (tmp_path / "one.feature").write_text(GOOD.replace("@smoke", "@smokey"))
    with pytest.raises(Refusal, match=r"one\.feature"):
        tags.validate_tags([], tmp_path)


def test_work_in_progress_and_quarantine_are_skipped_until_their_day() -> None:
    today = date(2026, 5, 1)
    assert tags.why_disabled({"wip"}, today)
    assert tags.why_disabled({"smoke"}, today) == ""
    held = {"quarantine.until.2026-05-01", "issue.7"}
    assert "issue.7" in tags.why_disabled(held, today)
    with pytest.raises(Refusal, match="ended"):
        tags.why_disabled(held, date(2026, 5, 2))


def test_needs_and_promises_are_told_apart() -> None:
    words = {"needs.nodes.3", "JS-101", "smoke"}
    assert [tag.name for tag in tags.needs(words)] == ["needs.nodes.3"]
    assert tags.promise_ids(words) == ["JS-101"]


def test_the_catalogue_is_read() -> None:
    assert promises()["JS-205"].capability == "Complete shop journey"


@pytest.mark.parametrize("status", [Status.passed, Status.failed, Status.error, Status.hook_error])
def test_the_guard_accepts_a_run_in_which_a_scenario_ran(status: Status) -> None:
    guard = NothingRunGuard(SimpleNamespace())
    scenario = SimpleNamespace(status=status, skip_reason=None, effective_tags=["WB-109"])
    guard.feature(SimpleNamespace(walk_scenarios=lambda: [scenario]))
    guard.end()


def test_skip_reasons_are_printed_at_the_end(capsys: pytest.CaptureFixture[str]) -> None:
    skipped = SimpleNamespace(status=Status.skipped, skip_reason="there is no autoscaler", effective_tags=["WB-109"])
    guard = NothingRunGuard(SimpleNamespace())
    guard.feature(SimpleNamespace(walk_scenarios=lambda: [skipped, skipped]))
    with pytest.raises(SystemExit):
        guard.end()
    assert capsys.readouterr().out == "Skipped WB-109: there is no autoscaler\n"


def test_a_promise_is_not_called_skipped_when_it_ran_for_the_stores_shape(capsys: pytest.CaptureFixture[str]) -> None:
    ran = SimpleNamespace(status=Status.passed, skip_reason=None, effective_tags=["DB-108", "needs.database.leader"])
    tags = ["DB-108", "DB-111", "needs.database.no_leader"]
    twin = SimpleNamespace(status=Status.skipped, skip_reason="it has a leader", effective_tags=tags)
    guard = NothingRunGuard(SimpleNamespace())
    guard.feature(SimpleNamespace(walk_scenarios=lambda: [twin, ran]))
    guard.end()
    assert capsys.readouterr().out == "Skipped DB-111: it has a leader\n"


@pytest.mark.parametrize("status", [Status.skipped, Status.untested])
def test_a_run_in_which_no_scenario_ran_fails(status: Status, capsys: pytest.CaptureFixture[str]) -> None:
    guard = NothingRunGuard(SimpleNamespace())
    scenario = SimpleNamespace(status=status, skip_reason=None, effective_tags=["WB-109"])
    guard.feature(SimpleNamespace(walk_scenarios=lambda: [scenario]))
    with pytest.raises(SystemExit) as ended:
        guard.end()
    assert ended.value.code == ExitCode.NOTHING_RUN
    assert "no promise was checked" in capsys.readouterr().err


def test_the_summary_tells_how_long_the_whole_run_took(monkeypatch: pytest.MonkeyPatch) -> None:
    now = chain([100.0], repeat(175.0))
    monkeypatch.setattr("holdfast.runner.reporters.time", SimpleNamespace(monotonic=lambda: next(now)))
    summary = TimedSummary(Configuration([]))
    summary.stream = io.StringIO()
    summary.on_feature(parse_feature(GOOD))
    summary.print_duration()
    assert summary.stream.getvalue() == "Took 1min 15.000s\n"
