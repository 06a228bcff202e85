"""A long outage is blamed on a single replica only if the fault has hit the only pod of a website."""

from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from holdfast.scenario.incident import WorkloadIncident


@pytest.mark.parametrize(
    ("workload", "pods", "codes"),
    [
        ("server", ["hit"], ["single-replica"]),
        ("server", ["hit", "other"], []),
        ("server", ["other"], []),
        ("worker", ["hit"], []),
    ],
)
def test_the_only_pod_of_a_website_is_a_cause_of_downtime(workload, pods, codes):
    world = MagicMock(blamed_findings=[])
    world.installation.profile.web = {"notes": SimpleNamespace(workloads=["server"])}
    incident = WorkloadIncident(world, MagicMock(), None)
    incident.ready_pods_before = {workload: [SimpleNamespace(name=name) for name in pods]}
    incident.affected_pods = [SimpleNamespace(name="hit")]
    assert [cause.code for cause in incident.explain(MagicMock(), 2)] == codes
    assert [finding.code for finding in world.blamed_findings] == codes
