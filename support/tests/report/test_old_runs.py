"""`reports/runs` keeps the latest runs, and whatever holdfast cannot prove to be its own."""

import pytest

from holdfast.facts import folders
from holdfast.report import old_runs, run_record


@pytest.fixture
def runs(tmp_path, monkeypatch):
    """Four runs, oldest first, of which two are to be kept."""
    monkeypatch.setattr(folders, "reports_dir", lambda: tmp_path)
    monkeypatch.setattr(old_runs, "KEPT_RUNS", 2)
    run_dirs = [folders.new_run_dir(name) for name in "abcd"]
    for run_dir in run_dirs:
        (run_dir / "results").mkdir()
        for name in ("results/1-result.json", "results/1-attachment.txt", "index.html", "summary.md", ".watch"):
            (run_dir / name).touch()
    return run_dirs


def test_the_oldest_runs_are_deleted_and_the_history_is_kept(runs, tmp_path):
    (tmp_path / "history.jsonl").write_text("{}")
    old_runs.prune()
    assert sorted((tmp_path / "runs").iterdir()) == runs[2:]
    assert all(map(folders.has_results, runs[2:]))
    assert (tmp_path / "history.jsonl").read_text() == "{}"


@pytest.mark.parametrize("name", ["notes.txt", "results/screenshot.png"])
def test_a_file_that_somebody_has_added_stays(runs, name):
    (runs[0] / name).touch()
    old_runs.prune()
    assert [file for file in runs[0].rglob("*") if file.is_file()] == [runs[0] / name]


def test_a_run_without_the_marker_stays_whole(runs):
    folders.prunable_marker_file(runs[0]).unlink()
    old_runs.prune()
    assert [folders.has_results(run) for run in runs] == [True, False, True, True]


def test_a_run_in_progress_stays_whole(runs):
    with run_record.lock_folder(runs[0]):
        old_runs.prune()
    assert [folders.has_results(run) for run in runs] == [True, False, True, True]
