"""A long outage is blamed on a single replica only if the fault has hit the only pod of a website or store."""

from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from holdfast.checks.served import RequestStatistics, has_no_gap_longer_than
from holdfast.scenario.incident import WorkloadIncident
from holdfast.stores.common import failover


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
    incident.ready_pods_before = {workload: [SimpleNamespace(namespace="shop", name=name) for name in pods]}
    incident.affected_pods = [SimpleNamespace(namespace="shop", name="hit")]
    assert [cause.code for cause in incident.explain(MagicMock(), 2)] == codes
    assert [finding.code for finding in world.blamed_findings] == codes


@pytest.mark.parametrize(
    ("subject", "no_failover", "servers", "codes"),
    [("", True, 1, ["no-failover"]), ("", True, 2, []), ("", False, 1, []), ("orders", True, 1, [])],
)
def test_the_only_server_of_a_store_is_a_cause_of_downtime(subject, no_failover, servers, codes):
    store = MagicMock(holders=lambda: ["pod"] * servers)
    store.system.subject, store.entry.no_failover = subject, no_failover
    assert [cause.code for cause in failover._single_server_causes(store)] == codes


def test_a_long_gap_between_successes_comes_with_its_causes():
    statistics = RequestStatistics(100, 10, [], 0.1, needed=0, causes=["one replica"], gap=5)
    assert has_no_gap_longer_than(1).complaints(statistics)[1:] == ["one replica"]
