"""`holdfast upgrade` rewrites what has an exact successor, names the rest, and loses nothing."""

from __future__ import annotations

import json
import re
import shutil
from pathlib import Path

import pytest

from holdfast import cli
from holdfast.base.errors import ExitCode
from holdfast.base.feature_files import read
from holdfast.commands.upgrade import upgrade
from holdfast.language import vocabulary
from holdfast.language.own_steps import readings_of
from holdfast.migrations import steps as former_steps
from holdfast.profiles import load_profile
from holdfast.runner.tags import require_known_tags
from support.tests.releases.frozen import CHECKOUT, known
from support.tests.runner.test_wording import PROFILE, step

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
    When the primary cache server <loss>
    Then no requests fail
    And 95 % of the served customers waited at most 2 seconds
    And our own step passes

    Examples:
      | loss                | note                |
      | is killed without warning | is deleted by force |
"""


def upgraded(*paths: Path, dry_run: bool = False) -> tuple[int, str]:
    said: list[str] = []
    return upgrade(paths, said.append, dry_run=dry_run), "\n".join(said)


def contents(folder: Path) -> dict[Path, bytes]:
    return {file: file.read_bytes() for file in folder.rglob("*") if file.is_file()}


def test_every_step_of_c1a437c_is_rewritten_to_an_existing_step_or_reported(first: Path) -> None:
    shutil.rmtree(first / "steps", ignore_errors=True)  # they would count as the team's own
    code, said = upgraded(first / "features")
    assert code == ExitCode.USAGE
    assert sum(len(read(file).walk_scenarios()) for file in first.glob("features/*/*.feature")) == 142
    named = set(re.findall(r"^(\S+:\d+): no exact replacement", said, re.MULTILINE))
    nearest = {suggestion for suggestion in re.findall(r"^    (.*)", said, re.MULTILINE) if "<" not in suggestion}
    undefined = set()
    with vocabulary.all_steps_loaded():
        for file in first.glob("features/*/*.feature"):
            steps = (one for scenario in read(file).walk_scenarios() for one in scenario.all_steps)
            undefined.update(f"{file.relative_to(first)}:{one.line}" for one in steps if not readings_of(one))
        for text in nearest:
            assert any(readings_of(step(f"{keyword} {text}")) for keyword in ("Given", "When", "Then")), text
    assert undefined == named
    before = contents(first)
    assert set(re.findall(r"^(\S+:\d+): no exact", upgraded(first / "features")[1], re.MULTILINE)) == named
    assert contents(first) == before


def test_a_replacement_step_keeps_every_quantity() -> None:
    for old, new in former_steps._table()["steps"].items():
        amounts = set(re.findall(r"\{(limit|span|share|failed|number|rate|period|missing|total|price|tax)\}", old))
        assert all(f"{{{amount}}}" in " ".join(new) for amount in amounts), old


def test_todays_features_are_left_alone(tmp_path: Path) -> None:
    shutil.copytree(CHECKOUT / "features", tmp_path / "features")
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


def write_feature(folder: Path, *steps: str) -> Path:
    (folder / "features").mkdir()
    (file := folder / "features/a.feature").write_text("\n".join(["Feature: A", "@disruptive", "Scenario: B", *steps]))
    return file


def test_a_step_that_names_no_store_gets_the_one_that_was_looked_up(tmp_path: Path) -> None:
    steps = ("Then all others copy it", "When the leader of the cache is looked up", "Then all others copy it")
    file = write_feature(tmp_path, *steps)
    code, said = upgraded(file)
    assert (code, re.findall(r":(\d+): no exact replacement", said)) == (ExitCode.USAGE, ["4"])
    assert file.read_text().splitlines()[3:] == [*steps[:2], "Then every replica of the cache follows the primary"]


def test_a_teams_own_step_in_a_former_wording_stays(tmp_path: Path) -> None:
    (tmp_path / "steps").mkdir()
    (tmp_path / "steps/ours.py").write_text('@then("no customer was turned away")\ndef served(context): ...')
    file = write_feature(tmp_path, "When the customer presses the button", "Then no customer was turned away")
    before = file.read_text()
    code, said = upgraded(file)
    assert (file.read_text(), "a.feature:5: not rewritten, because one of your own steps" in said) == (before, True)
    assert code == ExitCode.OK


@pytest.mark.parametrize(
    ("given", "is_named"), [("users are browsing", True), ("data is being saved in the database all the time", False)]
)
def test_a_scenario_that_gains_writes_is_named(tmp_path: Path, given: str, is_named: bool) -> None:
    (tmp_path / "holdfast.yaml").write_text(json.dumps(PROFILE))
    check = "Then the database accepts new data again within 30 seconds"
    write_feature(tmp_path, f"Given {given}", "When the leading database crashes", check)
    said = upgraded(dry_run=True)[1]
    assert ("features/a.feature:3: holdfast writes test data to the database" in said) is is_named, said


def checked_script(folder: Path, script: str, *, has_profile: bool = True) -> tuple[int, str]:
    (folder / "holdfast.yaml").write_text(json.dumps(PROFILE) if has_profile else "")
    (folder / "ci.sh").write_text(script)
    return upgraded()


def fault_folders(said: str) -> set[str]:
    return set(re.findall(r"fault: \S*features/([^/]+)/", said))


def test_a_name_lists_every_fault_that_it_selects_and_no_harmless_scenario(tmp_path: Path) -> None:
    code, said = checked_script(tmp_path, "holdfast test --name primary", has_profile=False)
    assert code == ExitCode.OK
    for ending in ("when its primary crashes", "its primary is killed without warning", "keeps the replicated data"):
        assert re.search(rf"(?m)fault: \S*features/redis/failover.feature:\d+: .*{ending}$", said), said
    assert "agree on the primary" not in said


@pytest.mark.parametrize(("option", "is_restricted"), [("", True), ("--profile other.yaml", False)])
def test_a_name_is_checked_in_the_folders_of_the_profile(tmp_path: Path, option: str, is_restricted: bool) -> None:
    folders = fault_folders(checked_script(tmp_path, f"holdfast test --name node {option}")[1])
    assert folders >= {"postgres", "web"}
    assert (folders == {"postgres", "web"}) is is_restricted


def test_a_name_that_selects_nothing_must_be_changed_by_hand(tmp_path: Path) -> None:
    code, said = checked_script(tmp_path, "holdfast test \\\n  --name 'leading database is killed'")
    assert code == ExitCode.USAGE
    assert 'ci.sh:2: --name "leading database is killed" selects nothing' in said
    assert re.search(r"no longer matches: \S*features/postgres/failover.feature:", said)
    assert "1 places to change by hand" in said


def test_a_name_of_the_teams_own_scenario_needs_no_change(tmp_path: Path) -> None:
    (tmp_path / "features").mkdir()
    (tmp_path / "features/a.feature").write_text("Feature: Ours\n  Scenario: Our basket\n")
    code, said = checked_script(tmp_path, "holdfast test --name 'Our basket'")
    assert code == ExitCode.OK
    assert "selects no shipped fault" in said


def test_a_name_with_paths_also_lists_the_faults_whose_step_matches(tmp_path: Path) -> None:
    by_title = checked_script(tmp_path, "holdfast test --name primary", has_profile=False)[1]
    with_paths = checked_script(tmp_path, "holdfast test features/redis --name primary", has_profile=False)[1]
    assert "even when a Sentinel is down" not in by_title
    assert "even when a Sentinel is down" in with_paths


def test_variables_comments_and_other_commands_need_no_change(tmp_path: Path) -> None:
    commands = ['holdfast test --name "$ONLY" | tail -n 987', "# holdfast test --name xyz", "docker run --name xyz"]
    (tmp_path / "pod.yaml").write_text("args: [--name=xyz]")
    code, said = checked_script(tmp_path, "\n".join(commands))
    assert code == ExitCode.OK
    assert said.count("--name") == 1
    assert "was not checked" in said
