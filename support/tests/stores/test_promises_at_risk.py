"""A store names the promises at risk as a tuple, or as the comma-separated string of released plugins."""

from unittest.mock import MagicMock

import pytest

from holdfast.findings.finding import Stops
from support.tests.stores.test_abilities import Minimal, make


@pytest.mark.parametrize("promises", ["QU-101, QU-103", ("QU-101", "QU-103")])
def test_a_finding_gets_each_id_of_either_form(promises):
    members = {"promises_at_risk": {Stops.PRIMARY: promises}, "risks": lambda *_: ["fsync is off"]}
    (finding,) = make(type("Risky", (Minimal,), members)).findings(MagicMock(), Stops.PRIMARY)
    assert finding.promises == ("QU-101", "QU-103")
