"""`holdfast test --no-report` writes everything except the HTML pages, and needs no Node."""

from __future__ import annotations

import contextlib
import json
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from holdfast import cli
from holdfast.base.errors import ExitCode
from holdfast.commands.test import run
from holdfast.facts import folders
from holdfast.report import changes, report
from holdfast.runner import conclusion
from support.tests.report.test_one_outcome import result


@pytest.fixture
def latest(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return reports/latest, with the pages of an earlier run. There is neither a cluster nor a renderer."""
    monkeypatch.setattr(run, "platform_choice", MagicMock())
    monkeypatch.setattr("holdfast.checks.quota.during_run.record_resource_usage", lambda *_: contextlib.nullcontext())
    for module in (folders, changes, report):
        monkeypatch.setattr(module, "reports_dir", lambda: tmp_path)
    for name in ("preload_renderer", "install"):
        monkeypatch.setattr(report, name, MagicMock(side_effect=AssertionError("Node was needed")))
    monkeypatch.setattr(conclusion, "scenarios_by_promise", lambda **_: {"WB-101": ["a"]})
    monkeypatch.setenv(folders.RUN_DIR_VARIABLE, str(tmp_path / "run"))
    for folder in (tmp_path / "latest", tmp_path / "run"):
        folder.mkdir()
        (folder / "index.html").write_text("an earlier run")
        (folder / "catalogue.html").write_text("an earlier run")
    return tmp_path / "latest"


@pytest.mark.parametrize(("status", "code", "flags"), [("passed", 0, []), ("failed", 1, ["--in-cluster"])])
def test_only_the_pages_are_left_out(latest: Path, monkeypatch, capfd, status: str, code: int, flags: list) -> None:
    def behave(*_: object) -> int:
        folders.results_dir().mkdir()
        (folders.results_dir() / "a-result.json").write_text(json.dumps(result(status)))
        return code

    monkeypatch.setattr(run, "_behave_in_cluster" if flags else "behave", behave)
    arguments = ["--jobs", "1", "--junit", f"--junit-directory={latest}", "features/web"]
    assert cli.main(["test", "--no-report", *flags, *arguments]) == code
    assert not list(latest.parent.rglob("*.html"))
    assert ".html" not in capfd.readouterr().err
    assert {"summary.md", "results.json", "metrics.prom", "outcomes.json"} <= {file.name for file in latest.iterdir()}
    assert f'failures="{code}" errors="0"' in (latest / "TESTS-holdfast.xml").read_text()


def test_a_rejected_run_leaves_no_earlier_page(latest: Path) -> None:
    assert cli.main(["test", "--no-report", "features/missing.feature"]) == ExitCode.USAGE
    assert not list(latest.glob("*.html"))
    assert "could not begin" in (latest / "summary.md").read_text()
