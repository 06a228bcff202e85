"""What c32943d3 stored in a team's repository and cluster opens whole.

The folder `team` of its archive is a workspace that `holdfast init` made for the example shop on the embedded cluster.
It has three runs: a failed failover, a watch whose command did not run, and a watch that passed.
"""

import json
import re
import shutil
from pathlib import Path
from unittest.mock import MagicMock

import pytest
import yaml

from holdfast.base.errors import ExitCode
from holdfast.faults import intents
from holdfast.profiles import load_profile
from support.tests.releases.frozen import installed, python, unpack
from support.tests.releases.test_stored_data import differences, without_wording

RUNS = ["20270105T122056Z-roqjx4", "20270105T122417Z-wig4ga", "20270105T122553Z-dzv09a"]


@pytest.fixture
def team(tmp_path: Path) -> Path:
    return unpack("c32943d3", tmp_path / "release") / "team"


def test_the_drafted_profile_loads(team):
    drafted = yaml.safe_load((team / "drafted.yaml").read_text())
    profile = load_profile(str(team / "drafted.yaml"))
    assert list(profile.stores) == [*drafted["postgres"], *drafted["redis"]]
    assert list(profile.workloads) == list(drafted["workloads"])
    assert list(profile.site.uses) == drafted["web"]["jewelry-shop.local"]["uses"]


@pytest.mark.process
def test_the_features_are_accepted(team):
    ran = python(team, "-m", "holdfast.cli", "test", "--dry-run", "features")
    assert ran.returncode == ExitCode.OK, ran.stdout + ran.stderr


def test_the_record_of_a_frozen_primary_keeps_its_revert(team):
    records = json.loads((team / "fault-records.json").read_text())["items"]
    [fault] = intents.read_all(MagicMock(list=lambda *_, **__: records))
    assert fault.body()["data"] == records[0]["data"]


@pytest.mark.parametrize("newest", RUNS)
def test_a_run_is_rendered_with_the_results_that_it_had(team, wheel, newest):
    for later in RUNS[RUNS.index(newest) + 1 :]:
        shutil.rmtree(team / "reports/runs" / later)
    run = team / "reports/runs" / newest
    before, series = json.loads((run / "results.json").read_text()), (run / "metrics.prom").read_text()
    history = (team / "reports/history.jsonl").read_text().splitlines()
    ran = installed(wheel, team, "-m", "holdfast.cli", "report")
    assert ran.returncode == ExitCode.OK, ran.stdout + ran.stderr
    after = json.loads((team / "reports/latest/results.json").read_text())
    assert list(differences(without_wording(before), without_wording(after))) == []
    rendered = (team / "reports/latest/metrics.prom").read_text()
    assert [name for name in re.findall(r"^(holdfast_.*) \S+$", series, re.MULTILINE) if name not in rendered] == []
    assert (team / "reports/history.jsonl").read_text().splitlines()[: len(history)] == history
