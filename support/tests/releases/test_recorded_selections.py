"""Every tag and scenario name of 92e8eda2 selects the same faults today, and no fewer checks."""

import json

import pytest

from support.tests.releases.frozen import CHECKOUT, unpack
from support.tests.releases.selections import Selector


@pytest.fixture(scope="module")
def recorded(tmp_path_factory):
    release = unpack("92e8eda2", tmp_path_factory.mktemp("release"))
    return json.loads((release / "selections.json").read_text())


def faults_of(selected):
    return {key: scenario["faults"] for key, scenario in selected.items() if scenario["faults"]}


@pytest.mark.parametrize("option", ["--tags", "--name"])
def test_a_selection_keeps_its_faults_and_checks(recorded, option):
    selector = Selector(CHECKOUT)
    assert len(recorded[option]) > 300
    for value, released in recorded[option].items():
        today = selector.select(option, value)
        assert faults_of(today) == faults_of(released), value
        for key, scenario in released.items():
            assert key in today, f"{option} {value} has lost: {scenario['name']}"
            assert set(today[key]["checks"]) >= set(scenario["checks"]), value
