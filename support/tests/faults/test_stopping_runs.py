"""`holdfast status` shows every run with its traffic, and `holdfast halt` stops it, whether or not it has faults."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.commands.run_status import describe_runs
from holdfast.faults.halt import stop_all_runs
from holdfast.observer import heartbeat, presence
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.runner.cluster_setup import create_stop_watch
from holdfast.scenario.suite import Lazy, Suite
from support.tests.fakes.faults_fakes import FakeCluster


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> Iterator[FakeCluster]:
    fake = FakeCluster()
    monkeypatch.setattr(fake, "unrecorded", lambda: fake, raising=False)
    monkeypatch.setattr(heartbeat, "stop_all_traffic", MagicMock())
    monkeypatch.setattr(presence, "_RENEW_S", 3600.0)
    presence.begin(fake.as_cluster(), "abc", ["shop"], is_watch=True)
    yield fake
    presence.end()


def test_halt_stops_a_run_without_a_lease_and_deletes_load_jobs(cluster):
    for name, role in (("load-1", "load"), ("drain-1", "fault")):
        cluster.put("jobs", {"metadata": {"name": name, "labels": {"holdfast.dev/role": role}}}, "holdfast")
    suite = Suite(*[MagicMock()] * 4, Lazy(MagicMock()), Lazy(MagicMock()))
    suite.check_lease()

    lines = stop_all_runs(cluster.as_cluster())
    presence._of_this_process[0].renew()

    assert lines == ["run abc will stop, if it is still running", "deleted the load generator load-1"]
    assert [job["metadata"]["name"] for job in cluster.list("jobs", "holdfast")] == ["drain-1"]
    heartbeat.stop_all_traffic.assert_called()
    with pytest.raises(Refusal) as refusal:
        suite.check_lease()
    assert refusal.value.exit_code == ExitCode.INTERRUPTED


def test_halt_does_not_stop_the_next_run(cluster):
    stop_all_runs(cluster.as_cluster())
    presence.begin(cluster.as_cluster(), "next", ["shop"])

    presence.require_not_halted()
    heartbeat.stop_all_traffic.assert_not_called()


def test_a_stop_condition_stops_the_traffic(cluster, monkeypatch):
    conditions = MagicMock(**{"prepare.return_value": MagicMock(words="errors are high", detail="")})
    monkeypatch.setattr("holdfast.runner.cluster_setup.StopConditions", lambda *_: conditions)
    monkeypatch.setattr("holdfast.runner.cluster_setup.StopMarker", lambda _: MagicMock(read=lambda: None))
    monkeypatch.setattr("holdfast.runner.cluster_setup.announcements", MagicMock())
    monitor = create_stop_watch(cluster.as_cluster(), MagicMock(), [MagicMock()], MagicMock())

    with pytest.raises(Refusal):
        monitor.check_before_fault(MagicMock(unstoppable=""))
    heartbeat.stop_all_traffic.assert_called()


def test_status_shows_a_run_its_traffic_and_the_command_that_outlives_it(cluster, monkeypatch):
    rates = {"abc-1": 50.0, "abc-2": 10.0}
    monkeypatch.setattr(ClusterObserver, "traffic", lambda _: dict(rates))
    presence.name_command('the command "helm"')
    assert describe_runs(cluster.as_cluster()) == [
        "watch abc in shop: active, sending 60 requests a second; `holdfast halt` stops it",
        'watch abc is waiting for the command "helm"',
    ]

    presence.end()
    later = cluster.now() + timedelta(seconds=20)
    monkeypatch.setattr(cluster, "now", lambda: later)
    traffic, command = describe_runs(cluster.as_cluster())
    assert "no heartbeat" in traffic
    assert "sending 60 requests a second" in traffic
    assert 'lost track of the command "helm"' in command
