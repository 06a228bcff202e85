"""Every tag of 92e8eda2 selects the same faults today, and no fewer checks."""

import json
import re

import pytest

from support.tests.releases.frozen import CHECKOUT, unpack
from support.tests.releases.selections import Selector

SPLIT = "and later all databases restart"  # the part before the restart has become a scenario of its own
WIDENED = "@needs.destructive"  # every total outage has it now; the changelog says so


@pytest.fixture(scope="module")
def recorded(tmp_path_factory):
    release = unpack("92e8eda2", tmp_path_factory.mktemp("release"))
    return json.loads((release / "selections.json").read_text())


def faults_of(selected):
    return {re.sub("^this ", "a ", fault) for scenario in selected.values() for fault in scenario["faults"]}


def test_a_selection_keeps_its_faults_and_checks(recorded):
    selector = Selector(CHECKOUT)
    assert len(recorded["--tags"]) > 300
    for value, released in recorded["--tags"].items():
        today = selector.select(value)
        if value == WIDENED:
            assert faults_of(today) > faults_of(released)
        else:
            assert faults_of(today) == faults_of(released), value
        for key in released.keys() & today.keys():
            if not released[key]["name"].endswith(SPLIT):
                assert len(today[key]["checks"]) >= len(released[key]["checks"]), released[key]["name"]
        lost = [scenario["name"] for key, scenario in released.items() if key not in today]
        assert [name for name in lost if not name.endswith(SPLIT)] == [], value
