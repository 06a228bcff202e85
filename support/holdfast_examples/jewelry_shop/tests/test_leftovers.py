"""Which shops and rows of dead runs are removed, and which are never touched."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from types import SimpleNamespace
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.ownership import MANAGED
from holdfast.faults import history
from holdfast.kube import ApiError, NotFound
from holdfast.observer.clients.sql import SqlError
from holdfast.observer.install import NAMESPACE
from holdfast.scenario.suite import OncePerRun
from holdfast.stores.postgres.table import PostgresLedgerTable
from holdfast_examples.jewelry_shop.binding import leftovers, shops

NOW = datetime(2026, 1, 2, 12, tzinfo=UTC)


class Cluster:
    """A fake cluster with the fault history, and the Leases of runs that are alive or not cleaned up yet."""

    def __init__(self, leases: list[str]) -> None:
        self.leases = leases
        self.notes: dict[str, str] | None = None

    def now(self) -> datetime:
        return NOW

    def get(self, kind: str, name: str, namespace: str) -> Any:
        if self.notes is None:
            raise NotFound(404, "NotFound", name)
        return {"metadata": {"labels": MANAGED}, "data": dict(self.notes)}

    def create(self, kind: str, body: Any, namespace: str) -> None:
        self.notes = body["data"]

    def patch(self, kind: str, name: str, body: Any, namespace: str) -> None:
        merged = {**(self.notes or {}), **body["data"]}
        self.notes = {key: value for key, value in merged.items() if value is not None}

    def list(self, kind: str, namespace: str, labels: str) -> Any:
        assert namespace == NAMESPACE
        return [{"metadata": {"name": name, "resourceVersion": "1"}} for name in self.leases]


class Session:
    """A fake session of the platform administrator."""

    def __init__(self, rows: list[dict[str, Any]] | None) -> None:
        self.shops, self.removed = rows, []  # type: ignore[var-annotated]

    def list_all(self, path: str) -> list[dict[str, Any]]:
        if self.shops is None:
            raise Unknown("a list could not be read")
        return self.shops

    def send(self, method: str, path: str) -> Any:
        self.removed.append((method, path))
        return SimpleNamespace(status=204)


class Sql:
    """A fake database that records its queries."""

    def __init__(self, number: int = 0) -> None:
        self.asked: list[Any] = []
        self.number = number

    def code(self, host: str, statement: str, within: float) -> str:
        return ""  # nothing is published

    def value(self, host: str, statement: str, params: Any, within: float) -> int:
        self.asked.append((host, params))
        if self.number < 0:
            raise SqlError(host, "gone", "")
        return self.number


def shop(slug: str, hours: float) -> dict[str, Any]:
    return {"slug": slug, "tenant_id": f"id-of-{slug}", "created_at": (NOW - timedelta(hours=hours)).isoformat()}


@pytest.fixture
def attachments(monkeypatch: pytest.MonkeyPatch) -> list[tuple[str, str]]:
    recorded: list[tuple[str, str]] = []
    monkeypatch.setattr(leftovers, "attach_text", lambda name, text: recorded.append((name, text)))
    return recorded


@pytest.mark.parametrize(
    ("slug", "hours", "left"),
    [
        ("e2e-dead-js205w0n3-abcd", 0.1, True),  # its run has died
        ("e2e-alive-js205w0n3-abcd", 0.1, False),
        ("e2e-alive-js205w0n3-abcd", 25, True),  # no run lasts that long
        ("e2e-dead-too-js205w0n3-abcd", 0.1, False),  # of a run whose name only begins like that
        ("e2e-dead-nonewn12-abcd", 0.1, True),  # of a run with a single process
        ("neighbour", 1000, False),  # not holdfast's
        ("e2e-demo", 1000, False),
        ("my-e2e-dead-js205w0n3-abcd", 1000, False),
    ],
)
def test_only_test_shops_of_dead_runs_or_older_than_a_day_are_abandoned(slug: str, hours: float, left: bool) -> None:
    assert leftovers.is_abandoned_shop(shop(slug, hours), {"dead"}, NOW) is left


def test_a_run_is_dead_if_it_injected_a_fault_never_finished_and_has_no_lease() -> None:
    cluster: Any = Cluster(["run-living"])
    moments = iter(range(1000, 2000))
    for run in ("dead", "living", "good", "mine"):
        history.log_fault(cluster, "a member", 5, run, clock=lambda: float(next(moments)))
    history.mark_cleaned_up(cluster, "good")
    assert history.unfinished_runs(cluster) == {"dead", "living", "mine"}
    assert leftovers.dead_runs(cluster, "mine") == {"dead"}
    assert [span.begin for span in history.recent_fault_spans(cluster)] == [1000.0, 1001.0, 1002.0, 1003.0]


def test_a_run_that_died_before_its_first_fault_is_dead_too_and_excuses_no_restart() -> None:
    cluster: Any = Cluster([])
    history.log_fault(cluster, "nothing yet", None, "dead", clock=lambda: 1000.0)
    assert leftovers.dead_runs(cluster, "mine") == {"dead"}
    assert history.recent_fault_spans(cluster) == []


def test_a_run_without_faults_leaves_no_history() -> None:
    cluster: Any = Cluster([])
    history.mark_cleaned_up(cluster, "mine")
    assert cluster.notes is None
    assert leftovers.dead_runs(cluster, "mine") == set()


def test_no_run_counts_as_dead_without_permission_to_read_the_history() -> None:
    class Forbidden:
        def get(self, *_: Any) -> Any:
            raise ApiError(403, "Forbidden", "no")

    closed: Any = Forbidden()
    assert leftovers.dead_runs(closed, "mine") == set()


def test_leftovers_are_removed_and_reported(attachments: list[tuple[str, str]]) -> None:
    cluster: Any = Cluster([])
    history.log_fault(cluster, "a member", 5, "dead", lambda: 1000.0)
    session: Any = Session([shop("e2e-dead-js502w0n1-abcd", 0), shop("e2e-mine-js502w0n1-abcd", -100_000)])
    sql: Any = Sql(7)
    leftovers.remove(cluster, session, PostgresLedgerTable(sql, "leader", "probe"), "mine")
    assert session.removed == [("DELETE", "/api/platform/shops/id-of-e2e-dead-js502w0n1-abcd/")]
    assert sql.asked == [("leader", [["dead"]])]
    assert attachments == [
        (
            "Left-overs of dead runs, removed",
            "shop e2e-dead-js502w0n1-abcd: the deletion returned 204\n7 rows that probes had written",
        )
    ]


def test_nothing_is_reported_without_leftovers(attachments: list[tuple[str, str]]) -> None:
    cluster, session, sql = Cluster([]), Session([]), Sql()
    leftovers.remove(cluster, session, PostgresLedgerTable(sql, "leader", "probe"), "mine")  # type: ignore[arg-type]
    assert attachments == []


@pytest.mark.parametrize(("rows", "number"), [(None, 0), ([], -1)])
def test_a_failed_removal_is_reported_and_does_not_fail_the_scenario(
    attachments: list[tuple[str, str]], rows: list[dict[str, Any]] | None, number: int
) -> None:
    cluster, session, sql = Cluster([]), Session(rows), Sql(number)
    leftovers.remove(cluster, session, PostgresLedgerTable(sql, "leader", "probe"), "mine")  # type: ignore[arg-type]
    assert [name for name, _ in attachments] == ["Left-overs of dead runs could not be removed"]


def test_rows_of_one_ledger_are_removed_on_the_primary() -> None:
    sql: Any = Sql()
    PostgresLedgerTable(sql, "leader", "probe").remove_ledger("run-0a1b2c")
    assert sql.asked == [("leader", ["run-0a1b2c"])]


def test_once_is_true_only_the_first_time_for_each_key() -> None:
    once = OncePerRun()
    assert [once.first("a"), once.first("a"), once.first("b")] == [True, False, True]


@pytest.mark.parametrize(("answers", "expected"), [([503, 204], 204), ([503, 503, 503], 503), ([403], 403)])
def test_a_deletion_is_retried_after_a_503(answers, expected):
    answers = list(answers)
    administrator: Any = SimpleNamespace(send=lambda *_: SimpleNamespace(status=answers.pop(0)))
    assert (shops.delete(administrator, {"id": "1"}).status, answers) == (expected, [])
