"""Tags that are not in the feature's text: the needs in own_needs.yaml."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

from holdfast.base import own_needs
from holdfast.base.feature_files import UnreadableFeature, read
from holdfast.base.paths import shipped_dir
from holdfast.runner.reading import selection
from support.tests import forked

SHIPPED = shipped_dir() / "features"
FEATURE = """Feature: Shelves
  Scenario: Plain
    Then it is so
  Rule: Rows
    @smoke
    Scenario Outline: Bread <kind>
      Then it is so
      Examples: Dark
        | kind |
        | rye  |
      Examples: Light
        | kind  |
        | wheat |
"""
TABLE = """selling/a.feature:
  every scenario: [jobs]
  Bread <kind>: [drafts]
  Bread <kind> / Light: [export]
selling/other.feature:
  every scenario: [receipts]
"""


def written(folder: Path, table: str = TABLE) -> Path:
    (file := folder / "selling" / "a.feature").parent.mkdir()
    file.write_text(FEATURE)
    (folder / own_needs.FILE).write_text(table)
    return file


def test_the_table_tags_a_feature_a_scenario_and_examples(tmp_path: Path) -> None:
    assert [sorted(scenario.effective_tags) for scenario in read(written(tmp_path)).walk_scenarios()] == [
        ["needs.own.jobs"],
        ["needs.own.drafts", "needs.own.jobs", "smoke"],
        ["needs.own.drafts", "needs.own.export", "needs.own.jobs", "smoke"],
    ]


@pytest.mark.parametrize(
    ("table", "why"),
    [
        (TABLE.replace("Bread <kind>:", "Cake:"), 'no scenario "Cake"'),
        (TABLE.replace("Bread <kind>:", "every scenario:"), "twice, in lines 2 and 3"),
        (TABLE.replace("[jobs]", "jobs"), "needs the form"),
        ("[a]", "needs the form"),
        (TABLE.replace("[jobs]", "[jobs"), "line"),
    ],
)
def test_a_table_that_does_not_fit_is_named(tmp_path: Path, table: str, why: str) -> None:
    with pytest.raises(UnreadableFeature, match=why) as error:
        read(written(tmp_path, table))
    assert own_needs.FILE in str(error.value)


def test_the_shipped_tables_name_files_that_exist_and_no_shipped_feature_has_such_a_tag() -> None:
    tables = [file.parent for file in SHIPPED.rglob(own_needs.FILE)]
    assert tables
    assert [
        name for folder in tables for name in own_needs.read_needs_file(folder) if not (folder / name).is_file()
    ] == []
    assert [file for file in SHIPPED.rglob("*.feature") if "@needs.own." in file.read_text()] == []


def test_a_file_is_checked_for_mistakes_when_only_the_table_has_the_chosen_tag(tmp_path: Path) -> None:
    file = written(tmp_path)
    assert selection.may_be_selected(file, selection.parse_behave_config(["--tags=@needs.own.export"]))
    assert not selection.may_be_selected(file, selection.parse_behave_config(["--tags=@needs.own.receipts"]))


@pytest.mark.process
@pytest.mark.parametrize(("tags", "has_it"), [("@needs.own.gold_price", True), ("not @needs.own.gold_price", False)])
def test_plain_behave_selects_by_a_need_of_the_table(tags: str, has_it: bool) -> None:
    words = ["--dry-run", "--format=plain", f"--tags={tags}", "features/jewelry-shop/selling/background_work.feature"]
    ended = forked.run([sys.executable, "-m", "behave", *words], shipped_dir())
    assert ended.returncode == 0, ended.stdout + ended.stderr
    assert ("The gold price is updated exactly" in ended.stdout, "Every sale gets" in ended.stdout) == (
        has_it,
        not has_it,
    )
