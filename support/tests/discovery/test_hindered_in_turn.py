"""`profile check` marks a fault that hits every server in turn as stopped by a finding about the primary."""

from holdfast.clusters.existing import ExistingProvider
from holdfast.commands.profile_check.fault_plan.listing import add_fault_list
from holdfast.faults import scripts
from support.tests.discovery.test_fault_list import answer
from support.tests.discovery.test_findings import manifests
from support.tests.discovery.trial import DiscoveryRun


def test_a_redis_without_an_append_only_file_is_not_lost_in_turn(tmp_path, monkeypatch):
    answer(monkeypatch, scripts.PROCESS_1)
    checked = DiscoveryRun(manifests("redis-spotahome"), tmp_path).checked
    lines = [line.strip() for line in add_fault_list(checked, ExistingProvider([], ""), "no observer").lines()]
    title = lines.index("RD-105: every cache server is lost, one after the other")
    assert lines[title + 3] == "not injected, because of [redis-no-aof]"
