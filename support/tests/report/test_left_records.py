"""The test data that a run has left is added up, and shown with its caveats and at the end of plain behave."""

import io
import json
from dataclasses import asdict

import pytest

from holdfast.facts.folders import unfinished_marker_file
from holdfast.observer.leftovers import LeftoverRecord
from holdfast.report.caveats import read_caveats
from holdfast.runner.console.left_data import print_left_data


@pytest.fixture
def results(tmp_path):
    """Two attempts of one scenario, which have both left records."""
    folder = tmp_path / "results"
    folder.mkdir()
    for attempt, (least, most) in enumerate([(200, 1219), (25, 25)]):
        record = LeftoverRecord(
            "the website", "pages", f"hf{attempt}", "Remove them.", "r1", attempt, least, most, ended=True
        )
        (folder / f"{attempt}.json").write_text(json.dumps({"namespace": "cms", "record": asdict(record)}))
        attachment = {"name": "Test data that was left", "source": f"{attempt}.json"}
        result = {
            "name": "Publishing",
            "historyId": "same",
            "status": "failed",
            "stop": attempt,
            "attachments": [attachment],
        }
        (folder / f"{attempt}-result.json").write_text(json.dumps(result))
    return folder


def test_one_caveat_has_the_records_and_the_unknown_writes_of_all_attempts(results):
    (caveat,) = read_caveats(results)
    assert "about 225 pages, whose names begin with hf0, hf1. Whether 1019 more writes are stored is unknown." in caveat


@pytest.mark.parametrize("plain_behave", [True, False])
def test_behave_prints_leftover_data_unless_holdfast_test_will(results, plain_behave):
    if not plain_behave:
        unfinished_marker_file(results.parent).touch()
    console = io.StringIO()
    print_left_data(results, console)
    assert ("about 225 pages" in console.getvalue()) is plain_behave
