"""Every tag of 92e8eda2 selects the same faults today, and no fewer checks."""

import json
import re

import pytest

from support.tests.releases.frozen import CHECKOUT, unpack
from support.tests.releases.selections import Selector

SPLIT = "and later all databases restart"  # the part before the restart has become a scenario of its own
WIDENED = "@needs.destructive"  # every total outage has it now; the changelog says so
MOVED = "@needs.own."  # these follow the keys that a scenario needs today; the changelog says so
# These scenarios check a real system with holdfast's own faults, and not the example's proxy. The changelog says so.
WITHOUT_PROXY = (
    "An order reserves nothing while the price service is stopped",
    "A report fails while the stock service is stopped",
    "A page takes at most 2 seconds while every pod of the price service hangs",
    "After ten simulated failures the stock service gets a pause",
    "The form for a cluster that cannot be reached is accepted once the cluster service is back",
    "The form for a simulation is accepted once the simulator is back",
    "The delays of two slow services do not add up",
    "Pages are half a second slower while the answers of the stock service are half a second late",
    "No page lacks its price when the connection breaks during one call",
    "A gateway that starts while the DNS server is down uses the configured address",
    "No order is lost or duplicated while an agent hangs",
    "Customers have an answer in time while the gateway cannot reach the schedulers",
    "With an impossible percentage the monolith starts, and serves everybody",
    "Five failures stop the calls for 30 seconds, and two successes restore normal service",
    "The monolith serves invited customers while the listings service is stopped",
    "The monolith gives up on a frozen listings service after half a second",
)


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
        if value.startswith(MOVED):
            continue
        today = {key: each for key, each in selector.select(value).items() if each["name"] not in WITHOUT_PROXY}
        if value == WIDENED:
            assert faults_of(today) > faults_of(released)
        else:
            assert faults_of(today) == faults_of(released), value
        for key in released.keys() & today.keys():
            if not released[key]["name"].endswith(SPLIT):
                assert len(today[key]["checks"]) >= len(released[key]["checks"]), released[key]["name"]
        lost = [scenario["name"] for key, scenario in released.items() if key not in today]
        assert [name for name in lost if not name.endswith(SPLIT)] == [], value
