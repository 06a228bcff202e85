"""Tag expressions and test plans, without a run."""

import json
from itertools import combinations
from pathlib import Path

import pytest
from behave.tag_expression import make_tag_expression

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import read
from holdfast.base.paths import shipped_dir
from holdfast.runner.reading import allure_plan, selection
from support.tests.behave_manual.conftest import FEATURE


@pytest.fixture(autouse=True)
def _workspace(tmp_path, monkeypatch):
    (tmp_path / "holdfast.yaml").write_text("promises: []\ncluster: {namespace: shop}\n")
    (tmp_path / "features").mkdir()
    (tmp_path / "features/till.feature").write_text(FEATURE)
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("HOLDFAST_PROFILE", raising=False)


@pytest.mark.parametrize(
    "expressions",
    [["@a,@b"], ["a, b"], ["~@a"], ["-a"], ["@a,~@b", "@c"], ["~a", "-@b"], ["@a:3,@b"], ["@[ab]"]],
    ids=str,
)
def test_an_expression_selects_what_it_does_in_behave(expressions):
    ours = selection.parse_behave_config([f"--tags={expression}" for expression in expressions]).tag_expression
    theirs = make_tag_expression(expressions)
    for size in range(4):
        for tags in combinations("abc", size):
            assert ours.check(tags) == theirs.check(tags), tags


def test_an_unused_tag_is_accepted_unless_faults_would_run(tmp_path):
    selection.validate_arguments(["--tags=~@chaos"])
    (tmp_path / "features/till.feature").write_text(f"@disruptive\n{FEATURE}")
    with pytest.raises(Refusal, match=r"@chaos.*pyproject\.toml"):
        selection.validate_arguments(["--tags=~@chaos"])


@pytest.mark.parametrize("expression", ["@smoke,@evning", "not @disruptiv", "@smoke or @XY-999", "@unheard-of"])
def test_a_typo_and_an_empty_selection_are_rejected(expression):
    with pytest.raises(Refusal) as raised:
        selection.validate_arguments([f"--tags={expression}"])
    assert raised.value.exit_code == ExitCode.UNKNOWN_TAG


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize(
    ("tests", "names"),
    [
        ([{"id": "7"}], ["Opening"]),
        ([{"id": "8", "selector": "Till: Closing"}], ["Closing"]),
        ([{"selector": "features/till.feature:8"}], ["Closing"]),
        ([{"id": "8"}], []),
    ],
)
def test_a_plan_selects_by_id_name_or_location(tmp_path, monkeypatch, encoding, tests, names):
    (tmp_path / "plan.json").write_text(json.dumps({"tests": tests}), encoding=encoding)
    monkeypatch.setenv(allure_plan.VARIABLE, "plan.json")
    feature = read(tmp_path / "features/till.feature")
    allure_plan.deselect_unplanned([feature], lambda text: None)
    assert [scenario.name for scenario in feature.walk_scenarios() if not scenario.should_skip] == names


@pytest.mark.parametrize("text", ["", "{", "[]", '{"test": []}', '{"tests": [7]}'])
def test_a_damaged_plan_does_not_run_everything(tmp_path, text):
    (tmp_path / "plan.json").write_text(text)
    with pytest.raises(Refusal, match=r"plan\.json"):
        allure_plan.read_plan(tmp_path / "plan.json")


@pytest.mark.parametrize(
    ("option", "all_files"), [("--no-skipped", False), ("--show-skipped", True), ("--dry-run", True)]
)
def test_a_run_loads_only_the_shipped_files_that_its_tags_may_select(option, all_files):
    shipped = shipped_dir() / "features/web"
    files = {file for file, _ in selection.named_features([option, "--tags=@WB-103", "features", str(shipped)])}
    with_the_tag = {file for file in shipped.glob("*.feature") if "@WB-103" in file.read_text()}
    assert with_the_tag
    assert files == {
        Path("features/till.feature").absolute(),
        *(shipped.glob("*.feature") if all_files else with_the_tag),
    }
