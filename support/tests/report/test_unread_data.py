"""Data that could not be read during an outage is not reported as lost."""

import pytest

from holdfast.report.verdict import parse_result

STEPS = [
    ("Then the cache accepts new data again within 30 seconds", "RD-102"),
    ("And the cache is complete again within 120 seconds", "RD-104"),
    ("And the data that the cache has confirmed is still there", "RD-104"),
]


@pytest.mark.parametrize(
    ("statuses", "decisive"),
    [(("failed", "failed", "broken"), 2), (("failed", "failed", "failed"), 1), (("passed", "failed", "broken"), 1)],
    ids=["unread in an outage", "lost in an outage", "only a member stays down"],
)
def test_the_step_that_decides_the_promise_about_data(statuses, decisive):
    steps = []
    for (name, promise), status in zip(STEPS, statuses, strict=True):
        parameters = [{"name": "promise", "value": promise}]
        steps.append({"name": name, "status": status, "statusDetails": {"message": name}, "parameters": parameters})
    result = parse_result({"name": "failover", "status": "failed", "steps": steps})
    assert result.outcomes_by_promise["RD-102"][0] == statuses[0]
    assert result.outcomes_by_promise["RD-104"] == (statuses[decisive], STEPS[decisive][0])
