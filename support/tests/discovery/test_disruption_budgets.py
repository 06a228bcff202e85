"""A PodDisruptionBudget is judged by all the pods that it selects."""

import pytest

from holdfast.discovery.discover import discover
from support.tests.discovery import arrangements
from support.tests.discovery.arrangements import NS


@pytest.mark.parametrize(
    ("spec", "other_pods", "expected"),
    [
        ({"minAvailable": 5}, 3, []),  # Strimzi's budget for three brokers and three controllers
        ({"minAvailable": 6}, 3, ["budget-blocks-drain"]),
        ({"minAvailable": 3}, 3, ["budget-allows-all"]),
        ({"minAvailable": 3}, 0, ["budget-blocks-drain"]),
        ({"minAvailable": "70%"}, 0, ["budget-blocks-drain"]),
        ({"minAvailable": "50%"}, 0, []),
        ({"maxUnavailable": "10%"}, 0, []),
    ],
)
def test_a_budget_for_three_replicas(spec, other_pods, expected):
    api = arrangements.website()
    api.get("deployments", "site", NS)["spec"]["replicas"] = 3
    for number in range(other_pods):
        labels = {"app": "other"}
        api.put("pods", f"other-{number}", NS, metadata={"labels": labels}, spec={}, status=arrangements.RUNNING)
    selector = {"matchExpressions": [{"key": "app", "operator": "In", "values": ["site", "other"]}]}
    api.put("poddisruptionbudgets", "site", NS, spec={"selector": selector, **spec})

    codes = [finding.rule.code for found in discover(api.cluster(), NS, "").components for finding in found.findings]
    assert [code for code in codes if "budget" in code] == expected
