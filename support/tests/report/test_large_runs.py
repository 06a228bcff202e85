"""The work for each scenario does not grow with the number of scenarios. These tests count calls, and time nothing."""

from __future__ import annotations

import io
import json
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock, patch

import pytest
from behave.parser import parse_feature

from holdfast.facts import folders
from holdfast.report import listener, verdict
from holdfast.report.attempts import SETTINGS_LABEL
from holdfast.report.labels import history_id_of
from holdfast.report.model import ScenarioReport, read_run
from holdfast.runner import conclusion
from holdfast.runner.console.promises import print_table

COUNT = 20
FEATURE = "Feature: Sums\n" + "".join(f"Scenario: Sum {number}\n" for number in range(COUNT))
SCENARIOS = parse_feature(FEATURE, filename="features/sums.feature").scenarios


@pytest.fixture
def results(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The results folder of a run in which each of a team's scenarios has failed."""
    monkeypatch.setattr(folders, "workspace_dir", lambda: tmp_path)
    folder = tmp_path / "reports/runs/one/results"
    folder.mkdir(parents=True)
    monkeypatch.setenv(folders.RUN_DIR_VARIABLE, str(folder.parent))
    for number, scenario in enumerate(SCENARIOS):
        labels = {"own": str(scenario.location), SETTINGS_LABEL: scenario.name}
        result = {
            "uuid": str(number),
            "historyId": history_id_of(scenario),
            "name": scenario.name,
            "status": "failed",
            "labels": [{"name": name, "value": value} for name, value in labels.items()],
        }
        (folder / f"{number}-result.json").write_text(json.dumps(result))
    return folder


@pytest.mark.usefixtures("results")
def test_a_rerun_reads_the_earlier_failures_once() -> None:
    rerun = listener.HoldfastListener(MagicMock())
    with patch.object(listener, "read_failed_results", wraps=listener.read_failed_results) as read:
        settings = list(map(rerun.settings_at_last_failure, SCENARIOS))
    assert settings == [scenario.name for scenario in SCENARIOS]
    assert read.call_count == 1


def test_concluding_a_run_parses_each_result_file_once(results: Path) -> None:
    with patch.object(verdict, "convert_result") as convert:
        conclusion.finalize_run(results.parent)
    assert convert.call_count == COUNT


def test_changed_results_are_read_again(results: Path) -> None:
    assert len(verdict.read_results(results)) == COUNT
    (results / "0-result.json").unlink()
    assert len(verdict.read_results(results)) == COUNT - 1
    (results / "1-result.json").write_text(json.dumps({"name": "Sum 1", "status": "passed"}))
    assert "passed" in {result.status for result in verdict.read_results(results)}


def test_the_catalogue_does_not_search_a_run_for_each_scenario_of_a_team(results: Path) -> None:
    assert len(conclusion.read_run_verdict(results).judged) == COUNT
    with patch.object(verdict.RunVerdict, "for_promise") as search:
        conclusion.render_catalogue_text()
    search.assert_not_called()


def test_the_table_of_promises_goes_through_the_scenarios_once(results: Path) -> None:
    class CountingList(list[ScenarioReport]):
        passes = 0

        def __iter__(self) -> Iterator[ScenarioReport]:
            self.passes += 1
            return super().__iter__()

    run = read_run(results, conclusion.read_run_verdict(results))
    checks, table = CountingList(run.checks), io.StringIO()
    print_table(replace(run, checks=checks), table, SimpleNamespace(color="off"))
    assert table.getvalue().count("broken") == COUNT
    assert checks.passes == 1
