"""One run at a time, whatever the clocks say."""

from __future__ import annotations

import threading

import pytest

from holdfast.base.errors import Refusal
from holdfast.faults.base import FaultRunner
from holdfast.faults.guards import Guards
from holdfast.faults.lease import DURATION_S, RunLease, stop_runs
from holdfast.kube.errors import error_for
from support.tests.fakes.faults_fakes import FakeCluster, Sweep


def lease(cluster: FakeCluster, name: str, created: str = "2026-01-01T00:00:00Z") -> None:
    body = {
        "metadata": {"name": f"run-{name}", "labels": {"holdfast.dev/run-lease": "true"}, "creationTimestamp": created}
    }
    cluster.put("leases", body, "holdfast")


def test_a_run_acquires_and_releases_its_lease() -> None:
    cluster = FakeCluster()
    run = RunLease(cluster.as_cluster(), "a")
    run.acquire("holdfast-janitor-1")
    assert cluster.get("leases", "run-a", "holdfast")["spec"]["leaseDurationSeconds"] == DURATION_S
    run.release()
    assert cluster.list("leases", "holdfast") == []


def test_a_run_refuses_while_another_one_renews() -> None:
    cluster = FakeCluster()
    lease(cluster, "b")
    run = RunLease(cluster.as_cluster(), "a", sleep=lambda _: lease(cluster, "b"))
    with pytest.raises(Refusal, match=r"Another run \(b\)"):
        run.acquire("holdfast-janitor-1")
    assert cluster.mutations == []


def test_the_lease_of_a_dead_run_is_no_obstacle() -> None:
    cluster = FakeCluster()
    lease(cluster, "b")
    run = RunLease(cluster.as_cluster(), "a", sleep=lambda _: None)
    run.acquire("holdfast-janitor-1")
    run.release()


def test_of_two_runs_that_start_at_once_the_older_stays() -> None:
    cluster = FakeCluster()

    class Racing(FakeCluster):
        def create(self, kind: str, body: dict[str, object], namespace: str | None = None) -> dict[str, object]:
            lease(self, "b", "2025-12-31T23:59:59Z")
            return super().create(kind, body, namespace)

    cluster = Racing()
    with pytest.raises(Refusal, match=r"Another run \(b\)"):
        RunLease(cluster.as_cluster(), "a").acquire("holdfast-janitor-1")
    assert [body["metadata"]["name"] for body in cluster.list("leases", "holdfast")] == ["run-b"]


def test_the_same_run_may_start_again() -> None:
    cluster = FakeCluster()
    lease(cluster, "a")
    run = RunLease(cluster.as_cluster(), "a")
    run.acquire("holdfast-janitor-1")
    run.release()


class Refusing(FakeCluster):
    """Answers renewals as it is told; a status of 0 is no answer."""

    def __init__(self, *statuses: int) -> None:
        super().__init__()
        self.statuses = list(statuses)
        self.all_told = threading.Event()

    def patch(self, kind: str, name: str, body: object, namespace: str | None = None, **_: object) -> dict[str, object]:
        if len(self.statuses) == 1:
            self.all_told.set()
        if self.statuses and (status := self.statuses.pop(0)) != 200:
            raise error_for(status, "Refused", "as told")
        return {}


def kept(*statuses: int) -> RunLease:
    """The Lease of a run whose renewals had these answers."""
    cluster = Refusing(*statuses, 200)
    run = RunLease(cluster.as_cluster(), "a", every=0.001)
    run.acquire("holdfast-janitor-1")
    assert cluster.all_told.wait(5)
    run.release()
    return run


@pytest.mark.parametrize("statuses", [(401,) * 6, (0, *(403, 401) * 3), (404,)])
def test_a_run_whose_renewals_are_rejected_injects_no_more_faults(statuses: tuple[int, ...]) -> None:
    cluster = FakeCluster()
    runner = FaultRunner(cluster.as_cluster(), Guards(cluster.as_cluster(), "a"), "a", kept(*statuses).require_held)
    with pytest.raises(Refusal, match=r"Inconclusive: this run could not renew its Lease \(Refused"):
        runner.inject(Sweep("shop"))
    assert cluster.mutations == []


@pytest.mark.parametrize("statuses", [(0,) * 9, (*(401,) * 5, 0, 401), (*(403,) * 5, 200, 403)])
def test_an_api_server_that_is_down_or_starting_does_not_end_the_run(statuses: tuple[int, ...]) -> None:
    kept(*statuses).require_held()


def test_halt_stops_a_run_that_lives() -> None:
    cluster = FakeCluster()
    run = RunLease(cluster.as_cluster(), "a")
    run.acquire("holdfast-janitor-1")
    try:
        run.refresh_and_require_held()
        assert stop_runs(cluster.as_cluster()) == ["run a will stop, if it is still running"]
        with pytest.raises(Refusal, match="stopped with `holdfast halt`"):
            run.refresh_and_require_held()
    finally:
        run.release()
