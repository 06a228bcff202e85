"""That a failure blames slow settings is data, whatever the wording of its message."""

import pytest

from holdfast.base.explanation import Explanation, SlowSettings
from holdfast.base.matchers.base import explain_mismatch, without_complaints
from holdfast.report.stored_explanation import from_json, to_json
from holdfast.verdicts.recovery_budget import budget


@pytest.mark.parametrize(
    ("complaint", "blames_settings"),
    [
        (budget("takeover", ("ttl", 60)).describe_excess(30), True),
        (SlowSettings("in other words"), True),
        ("the settings allow anonymous access", False),
    ],
)
def test_the_type_of_the_complaint_decides_and_is_stored(complaint: str, blames_settings: bool) -> None:
    from_matcher = explain_mismatch("Too slow.", without_complaints("in time", list), [complaint, "down for 41 s"])
    for explanation in (from_matcher, Explanation("Too slow.", observations=[complaint])):
        assert from_json(to_json(explanation)).blames_settings is blames_settings
        assert not explanation.findings
