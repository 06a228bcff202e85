"""`holdfast upgrade` rewrites what has an exact successor, names the rest, and loses nothing."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest

from holdfast import cli
from holdfast.base.errors import ExitCode
from holdfast.base.feature_files import read
from holdfast.commands.upgrade import upgrade
from holdfast.migrations.format1 import upgrade_table
from holdfast.profiles import load_profile
from holdfast.runner.tags import require_known_tags
from support.tests.releases.frozen import CHECKOUT, known, python

OLD = """\
# Grüße: "all sources are asked who leads the database" @needs.fences
@needs.fences @needs.jobs
Feature: Ours
  all sources are asked who leads the database

  Scenario Outline: Losses
    When the cache master <loss>
    Then no sale has failed and "95 %" of them took "2 seconds" at most
    And our own step passes

    Examples:
      | loss                | note                |
      | is deleted by force | is deleted by force |
"""
NEW = """\
# Grüße: "all sources are asked who leads the database" @needs.fences
@needs.network_policies @needs.own.jobs
Feature: Ours
  all sources are asked who leads the database

  Scenario Outline: Losses
    When the leading cache server <loss>
    Then no customer was turned away
    And 95 % of the served customers waited at most 2 seconds
    And our own step passes

    Examples:
      | loss                | note                |
      | is killed without warning | is deleted by force |
"""
# Prints the place of each step below a folder that today's steps do not know, then each of some sentences.
UNDEFINED = """
import sys
from pathlib import Path
from behave.model import Step
from behave.runner_util import load_step_modules
from behave.step_registry import registry
from holdfast.base.feature_files import features_of
from holdfast.runner import vocabulary
vocabulary.register()
load_step_modules([sys.argv[1], *map(str, Path(sys.argv[1]).glob("examples"))])
for file, feature in features_of(Path("features")):
    for step in (step for scenario in feature.walk_scenarios() for step in scenario.all_steps):
        if not registry.find_step_definition(step):
            print(f"{file}:{step.line}")
for text in sys.argv[2:]:
    if not any(registry.find_step_definition(Step("", 1, "", kind, text)) for kind in ("given", "when", "then")):
        print(text)
"""


def upgraded(*paths: Path, dry_run: bool = False) -> tuple[int, str]:
    said: list[str] = []
    return upgrade(paths, said.append, dry_run=dry_run), "\n".join(said)


def contents(folder: Path) -> dict[Path, bytes]:
    return {file: file.read_bytes() for file in folder.rglob("*") if file.is_file()}


@pytest.mark.process
def test_every_step_of_c1a437c_is_rewritten_to_an_existing_step_or_reported(first: Path) -> None:
    code, said = upgraded(first / "features")
    assert code == ExitCode.USAGE
    assert sum(len(read(file).walk_scenarios()) for file in first.glob("features/*/*.feature")) == 142
    named = set(re.findall(r"^(\S+:\d+): no exact replacement", said, re.MULTILINE))
    nearest = {suggestion for suggestion in re.findall(r"^    (.*)", said, re.MULTILINE) if "<" not in suggestion}
    ran = python(first, "-c", UNDEFINED, str(CHECKOUT / "steps"), *nearest)
    assert ran.returncode == 0, ran.stderr
    assert set(ran.stdout.splitlines()) == named
    before = contents(first)
    assert set(re.findall(r"^(\S+:\d+): no exact", upgraded(first / "features")[1], re.MULTILINE)) == named
    assert contents(first) == before


def test_a_replacement_step_keeps_every_quantity() -> None:
    for old, new in upgrade_table("sentences").items():
        amounts = set(re.findall(r"\{(limit|span|share|failed|number|rate|period|missing|total|price|tax)\}", old))
        assert all(f"{{{amount}}}" in " ".join(new) for amount in amounts), old


def test_todays_features_and_steps_are_left_alone(tmp_path: Path) -> None:
    for name in ("features", "steps"):
        shutil.copytree(CHECKOUT / name, tmp_path / name)
    before = contents(tmp_path)
    assert upgraded(tmp_path)[0] == ExitCode.OK
    assert contents(tmp_path) == before


@pytest.mark.parametrize(
    ("mark", "encoding", "end"),
    [("", "utf-8", "\n"), ("\ufeff", "utf-8", "\r\n"), ("\ufeff", "utf-16-le", "\r\n"), ("\ufeff", "utf-16-be", "\n")],
)
def test_a_feature_keeps_its_encoding_comments_and_a_backup(tmp_path: Path, mark: str, encoding: str, end: str) -> None:
    old, new = ((mark + text.replace("\n", end)).encode(encoding) for text in (OLD, NEW))
    (file := tmp_path / "a.feature").write_bytes(old)
    file.chmod(0o640)
    (earlier := tmp_path / "a.feature.orig").write_bytes(b"earlier")
    assert cli.main(["upgrade", "--dry-run", "a.feature"]) == ExitCode.OK
    assert contents(tmp_path) == {file: old, earlier: b"earlier"}
    assert cli.main(["upgrade", "a.feature"]) == ExitCode.OK
    assert contents(tmp_path) == {file: new, earlier: b"earlier", tmp_path / "a.feature.orig1": old}
    assert file.stat().st_mode & 0o777 == 0o640


def test_every_tag_of_c1a437c_is_known_after_the_upgrade(first: Path) -> None:
    old_tags = [f"@{tag}" for tag in known(first)["tags"]]
    (file := first / "a.feature").write_text(f"{' '.join(old_tags)}\nFeature: A\n  Scenario: B\n")
    said = upgraded(file)[1]
    new_tags = read(file).tags
    require_known_tags(new_tags, file.name)
    assert len(new_tags) + said.count(" is removed: ") == len(old_tags)


def test_an_outline_stays_when_one_row_has_no_successor(tmp_path: Path) -> None:
    (file := tmp_path / "a.feature").write_text(OLD + "      | is deleted | |\n")
    code, said = upgraded(file)
    assert (code, "a.feature:7: no exact replacement: the cache master <loss>" in said) == (ExitCode.USAGE, True)
    assert "| is deleted by force | is deleted by force |" in file.read_text()


def test_a_rewritten_profile_means_the_same_and_keeps_its_comments(
    first: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    file = first / "support/profiles/jewelry-shop.yaml"
    before, comments = load_profile(str(file)), re.findall(r"#.*", file.read_text())
    code, said = upgraded(file)
    assert (code, "leader_record.name" in said) == (ExitCode.OK, True)
    assert re.search(r"^kube:", file.read_text(), re.MULTILINE) is None
    assert load_profile(str(file)) == before
    assert all(comment in file.read_text() for comment in comments)
    assert "0 of 1 files rewritten" in upgraded(file)[1]


def test_unreadable_files_are_named_and_the_others_upgraded(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "holdfast.yaml").touch()
    broken = {"a.feature": b"Scenario: \xff", "b.yaml": b"kube: ["}
    for name, data in {**broken, "d.feature": OLD.encode(), "chart.yaml": b"a: {{ b }}"}.items():
        (tmp_path / name).write_bytes(data)
    assert cli.main(["upgrade"]) == ExitCode.USAGE
    assert re.findall(r"^(\S+):\d+: not upgraded", capsys.readouterr().out, re.MULTILINE) == list(broken)
    assert (tmp_path / "d.feature").read_text() == NEW
    assert cli.main(["upgrade", "missing"]) == ExitCode.USAGE
