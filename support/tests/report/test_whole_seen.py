"""A broken promise is reported without holdfast's stack trace, and its full message is attached."""

import json
from pathlib import Path

import pytest

from holdfast.report.verdict import parse_result
from holdfast_lab.prove import outcomes
from support.tests.runner.test_parallel import PLAIN, behave

pytestmark = pytest.mark.process

FEATURE = "Feature: Long\n  @WB-101\n  Scenario: Long\n    Then much is wrong\n"
STEPS = """
from behave import then
from holdfast.base.expect import expect
from holdfast.base.matchers import without_complaints
from holdfast.base.explanation import Advice

@then("much is wrong")
def much(context):
    context.scenario.advice = {"": Advice(prove="holdfast test --context staging")}
    expect([f"thing {number} is wrong" for number in range(90)], without_complaints("nothing", list), "Much is wrong")
"""


def test_the_message_is_short_and_the_full_text_is_attached_to_the_step(tmp_path: Path) -> None:
    steps = tmp_path / "project" / "features" / "steps"
    steps.mkdir(parents=True)
    (steps / "much_steps.py").write_text(STEPS)
    (steps.parent / "long.feature").write_text(FEATURE)
    (result,) = behave(tmp_path / "project", tmp_path, PLAIN, "features").results
    assert parse_result(result).rerun_command == "holdfast test --context staging"
    assert "trace" not in result["statusDetails"]
    assert "thing 0 is wrong" in result["statusDetails"]["message"]
    assert "thing 89" not in json.dumps(result)
    assert [attachment["name"] for attachment in result["steps"][0]["attachments"]] == ["Everything that was seen"]
    (whole,) = outcomes(tmp_path / "results")["WB-101"].full_messages
    assert "thing 89 is wrong" in whole
