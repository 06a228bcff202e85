"""behave as people know it: their settings, their folders, and whatever characters they write."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from unittest.mock import MagicMock

import pytest
from behave.parser import parse_feature

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import shipped_dir
from holdfast.facts import folders
from holdfast.report import report
from holdfast.report.labels import labels_of, links_of
from holdfast.runner import conclusion
from holdfast.runner.runner import HoldfastRunner
from holdfast.runner.workspace import require_holdfast_runner
from support.tests import forked
from support.tests.report.test_formatter import FORMATTER, MIXTURE, RUNNER, Run

CONFIGURATION = f"""
[tool.behave]
paths = ["features"]
format = ["{FORMATTER}"]
outfiles = ["reports/results"]
default_format = "plain"
"""


@pytest.mark.process
@pytest.mark.parametrize(
    ("arguments", "console"),
    [
        ([], "Scenario: Passes outside of a rule"),
        (["-f", "pretty", "--no-color"], "Scenario: Passes outside of a rule"),
        (["-f", "rerun", "-o", "red.txt", "-f", "plain"], "Scenario: Passes outside of a rule"),
        (["-f", "steps.catalog", "--dry-run"], "Given the shop is open"),
    ],
    ids=["bare", "other console", "beside a file", "dry run"],
)
def test_the_projects_configuration_keeps_console_and_report(
    tmp_path: Path, arguments: list[str], console: str
) -> None:
    project = tmp_path / "project"
    shutil.copytree(MIXTURE, project)
    (project / "pyproject.toml").write_text(CONFIGURATION)
    command = [sys.executable, "-m", "behave", "--tags", "@smoke and not @JS-501", *arguments]
    environment = {**os.environ, "HOLDFAST_RUN_DIR": str(tmp_path), "MIXTURE": ""}
    ended = forked.run(command, cwd=project, env=environment)
    assert ended.returncode == 0, ended.stdout
    assert console in ended.stdout
    wanted = [] if "--dry-run" in arguments else ["Passes outside of a rule"]
    assert list(Run(0, "", tmp_path).results) == wanted
    assert sorted(each.name for each in project.iterdir() if each.name != "__pycache__") == [
        "environment.py",
        "features",
        "pyproject.toml",
        "steps",
    ], "the formatter writes nowhere else"


# What decides which scenarios run, and whether; the last two would run other steps and hooks.
AT_HOME = """[behave]
tags = @smoke
name = xyz
include_re = nothing
exclude_re = everything
dry_run = true
stop = true
wip = true
lang = de
stage = product
"""


@pytest.mark.process
def test_behave_settings_in_the_home_folder_are_ignored(tmp_path: Path) -> None:
    (tmp_path / ".behaverc").write_text(AT_HOME)
    names = [line.split(" =")[0] for line in AT_HOME.splitlines()[1:]]
    program = "import sys; from behave.configuration import Configuration as C; told = C([]); "
    program += "print([getattr(told, name) or None for name in (*sys.argv[1:], 'steps_dir', 'environment_file')])"
    told = {
        subprocess.run(
            [sys.executable, "-c", program, *names],
            cwd=shipped_dir(),
            env={**os.environ, "HOME": str(home)},
            capture_output=True,
            text=True,
            check=True,
        ).stdout
        for home in (tmp_path, tmp_path / "empty")
    }
    assert told == {"[None, None, None, None, None, None, None, 'en', None, 'steps', 'environment.py']\n"}


@pytest.mark.process
def test_settings_at_home_do_not_change_what_a_selection_means(tmp_path: Path) -> None:
    (tmp_path / ".behaverc").write_text("[behave]\ntag_expression_protocol = v1\n")
    program = (
        "from behave.configuration import Configuration as C; print(C(['--tags=@a or @b']).tag_expression.check(['a']))"
    )
    home = {**os.environ, "HOME": str(tmp_path)}
    assert subprocess.check_output([sys.executable, "-c", program], cwd=shipped_dir(), env=home) == b"True\n"


@pytest.mark.process
def test_behave_runs_in_a_subfolder_of_the_checkout() -> None:
    command = [sys.executable, "-m", "behave", "--dry-run", "--no-skipped", "--tags", "@JS-101"]
    ended = forked.run(command, cwd=shipped_dir() / "features")
    assert (ended.returncode, "All steps are defined." in ended.stdout) == (ExitCode.OK, True), ended.stderr


def test_a_copied_checkout_does_not_test_with_the_code_of_the_first(tmp_path: Path) -> None:
    (tmp_path / "support/holdfast").mkdir(parents=True)
    with pytest.raises(Refusal, match=f"belongs to another checkout, {shipped_dir()}"):
        require_holdfast_runner(HoldfastRunner, tmp_path)


def test_a_report_of_plain_behave_leaves_no_file_that_git_sees(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(folders, "workspace_dir", lambda: tmp_path)
    told = {"name": "a", "status": "passed", "labels": [{"name": "epic", "value": "postgres"}]}
    (tmp_path / "reports/results").mkdir(parents=True)
    (tmp_path / "reports/results/1-result.json").write_text(json.dumps(told))
    monkeypatch.setattr(report, "build_run", MagicMock(side_effect=Refusal("No Node.", "", ExitCode.BUILD_FAILED)))
    with pytest.raises(Refusal, match="No Node"):  # the catalogue needs none
        conclusion.build_report(tmp_path / "reports", conclusion.finalize_run(tmp_path / "reports"))
    assert {path.name for path in (tmp_path / "reports").iterdir()} == {"results", "latest"}
    assert (tmp_path / "reports/latest/catalogue.html").exists()


STRANGE = 'nul \0 bell \a colour \x1b[31mred\x1b[0m half \ud83d ring \N{RING} ]]> <b>&amp; \u2028 \ufffe "x"'
STEPS = f"""
from behave import given
@given("{{what}}")
def fails(context, what):
    print({STRANGE!r})
    assert "ring" not in what, {STRANGE!r}
"""


@pytest.mark.process
def test_any_character_is_allowed_anywhere(tmp_path: Path) -> None:
    written = STRANGE.replace("\0", "").replace("\ud83d", "").replace("\u2028", "")  # what a file can hold in a line
    text = f"""Feature: {written}
  @allure.issue:https://example.org/7?a=b&c
  Scenario: {written}
    Given {written}
      | a {written} |
  Scenario Outline: row
    Given well, <x>
    Examples: {written}
      | x |
      | {written.replace("ring", "")} |
"""
    for name, body in {"features/a.feature": text, "steps/a.py": STEPS, "environment.py": ""}.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(body, encoding="utf-8")
    command = [sys.executable, "-m", "behave", f"--runner={RUNNER}", "-f", FORMATTER, "-o", "unused", "-f", "plain"]
    command += ["--junit", "--junit-directory", str(tmp_path), "features"]
    environment = {**os.environ, "HOLDFAST_RUN_DIR": str(tmp_path), "PYTHONPATH": str(shipped_dir())}
    ended = forked.run(command, cwd=tmp_path, env=environment)
    assert ended.returncode == ExitCode.PROMISE_BROKEN, ended.stderr
    run = Run(ended.returncode, ended.stdout, tmp_path)
    assert sorted(result["status"] for result in run.results.values()) == ["failed", "passed"]
    assert [case[0].tag if len(case) else "" for case in run.junit.iter("testcase")] == ["failure", ""]


def test_links_and_labels_are_what_the_tags_say_also_in_rows(tmp_path: Path) -> None:
    text = """
    Feature: a
      @allure.label.team:till @allure.issue:<n> @allure.link.docs:https://example.org/a/<n>
      Scenario Outline: b
        Examples:
          | n |
          | 7 |
    """
    (scenario,) = parse_feature(text).walk_scenarios()
    found = [(link.type, link.name, link.url) for link in links_of(scenario, "https://example.org/issues/{}")]
    assert found == [
        ("issue", "https://example.org/issues/7", "https://example.org/issues/7"),
        ("link", "docs", "https://example.org/a/7"),
    ]
    assert ("team", "till") in [(label.name, label.value) for label in labels_of(scenario)]
