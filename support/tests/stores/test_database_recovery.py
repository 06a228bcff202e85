"""The verdicts on switchovers, lost replicas, diverged timelines, second failures and database outages."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from types import SimpleNamespace
from typing import Any, cast

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher
from holdfast.base.matchers.base import mismatch
from holdfast.checks import cold_start, served
from holdfast.kube.workloads import is_on_claim
from holdfast.scenario.platform.installation import ClientTimeouts
from holdfast.scenario.traffic import Traffic
from holdfast.stores.postgres import budgets, leadership, rejoin
from holdfast.stores.postgres.failover import PostgresFailover, application_lags_database, explain_application_lag
from holdfast.stores.postgres.settings import failover_settings
from holdfast.verdicts.attempts import Attempt, AttemptOutcome
from holdfast.verdicts.downtime import Downtime, Moment, Outage, recovery_time_since
from holdfast_examples.jewelry_shop.binding import outage_health
from holdfast_examples.jewelry_shop.binding.customers import ALIVE, READY
from holdfast_examples.jewelry_shop.binding.sign_in import kept_session
from support.tests.checks.test_views import DATABASE, with_member

ENTRY = leadership.HistoryEntry(True, "no recovery target", "2026-01-01", "db-1")
CHANGE = leadership.PrimaryChange("db-0", ["db-1"], ENTRY)
PLANNED = replace(CHANGE, current_primary="db-1", proof="Patroni on db-0 responded to the switchover request: accepted")
SYNCHRONY = rejoin.SyncReplicaState("db-2", "db-2", "db-2", frozen=True)
RETURN = rejoin.RejoinState(DATABASE, "db-1", "replica", {"db-0": 0, "db-1": 0, "db-2": 0})
REFUSED = Attempt("sales", 1, 0.0, 0.0, 10.0, "fail", '{"error": "busy", "reason": "last answer 6 s ago"}', 503)
NOT_READY = '{"status": "not_ready", "database": {"status": "unavailable", "reason": "last answer 6 s ago"}'
READINESS = outage_health.PodHealthResponse("d-0", READY, 13.0, 503, NOT_READY)
LIVENESS = outage_health.PodHealthResponse("d-0", ALIVE, 1.0, 200, "")


def health(*responses: outage_health.PodHealthResponse) -> outage_health.HealthInOutage:
    return outage_health.HealthInOutage(["d-0"], responses)


class Case:
    """A matcher, something it accepts, and things it refuses, each with words of the mismatch."""

    def __init__(self, matcher: ComplaintMatcher[Any], good: Any, *bad: tuple[Any, str]) -> None:
        self.matcher, self.good, self.bad = matcher, good, bad


CASES: dict[str, Callable[[], Case]] = {
    "change": lambda: Case(
        leadership.has_new_primary(),
        CHANGE,
        (
            replace(CHANGE, successors=[], causes=["lease of 80 s"]),
            "lease of 80 s; no other member took over from db-0",
        ),
        (replace(CHANGE, history=leadership.HistoryEntry(False)), "no entry for the change"),
        (replace(CHANGE, history=replace(ENTRY, reason="")), "has no reason"),
    ),
    "planned change": lambda: Case(
        leadership.has_new_primary(),
        PLANNED,
        (replace(PLANNED, current_primary="db-0"), "db-0 is still the primary; Patroni on db-0 responded"),
        (replace(PLANNED, current_primary="nobody"), "no primary"),
        (replace(PLANNED, promotions=2), "changed 2 times instead of once"),
    ),
    "synchrony": lambda: Case(
        rejoin.remaining_replica_is_synchronous(),
        SYNCHRONY,
        (
            replace(SYNCHRONY, per_manager="db-1"),
            "db-2 is not the synchronous replica: the synchronous replica is db-1 according to the failover",
        ),
        (replace(SYNCHRONY, per_primary=""), "none according to the primary"),
    ),
    "return": lambda: Case(
        rejoin.has_rejoined(2),
        RETURN,
        (replace(RETURN, former_primary="db-9"), "db-9 is missing"),
        (replace(RETURN, view=with_member(1, label="")), "db-1 has the role (none) instead of replica"),
        (replace(RETURN, rows={"db-0": 0, "db-1": 10}), "db-1 still has 10 diverged rows"),
        (replace(RETURN, rows={"db-0": None}), "the rows on db-0 could not be read"),
        (
            replace(RETURN, view=with_member(1, receiver=""), rows={"db-1": 10}),
            "former primary cannot rejoin: timelines diverged (db-1 on 4, the primary on 4)",
        ),
    ),
    "one leader": lambda: Case(
        rejoin.has_one_primary("db-0"),
        DATABASE,
        (with_member(2, in_recovery=False), "db-2 accepts writes, too"),
        (with_member(2, label="master"), "db-2 has the primary's label, too"),
        (with_member(0, in_recovery=True), "db-0 no longer accepts writes"),
        (replace(DATABASE, recorded_primary="db-1"), "the leader record names db-1 instead of db-0"),
    ),
    "refusals": lambda: Case(
        served.have_clear_errors(12),
        served.FailedWrites([REFUSED]),
        (
            served.FailedWrites([replace(REFUSED, status=0, error="timed out")]),
            "1 customers got no response: timed out",
        ),
        (served.FailedWrites([replace(REFUSED, end=13.0)]), "1 customers waited for up to 13.0 s"),
        (served.FailedWrites([replace(REFUSED, status=500)]), "refused without a reason: 500"),
        (served.FailedWrites([replace(REFUSED, error="upstream connect error")]), "503 upstream connect error"),
    ),
    "health": lambda: Case(
        outage_health.reports_database_outage(12),
        health(READINESS, LIVENESS),
        (
            health(replace(READINESS, status=200, text=""), LIVENESS),
            "health page said ok while the database was down: 1 times, first at d-0 after 13.0 s (200)",
        ),
        (health(replace(READINESS, text='{"status": "not_ready"}'), LIVENESS), "did not name the database"),
        (health(replace(READINESS, status=0, text="timed out"), LIVENESS), "no response timed out"),
        (
            health(READINESS, replace(LIVENESS, status=0)),
            "failed its liveness check: 1 times, first at d-0 after 1.0 s",
        ),
    ),
    "lives": lambda: Case(
        served.were_not_restarted(),
        served.PodChanges(3, []),
        (served.PodChanges(3, ["d-0"]), "d-0 was restarted or replaced"),
    ),
    "restarts": lambda: Case(
        cold_start.restarted_at_most_once(),
        cold_start.RestartCounts({"db-0": 1, "redis-0": 0}),
        (cold_start.RestartCounts({"db-0": 2}), "db-0 has restarted 2 times"),
        (cold_start.RestartCounts({}), "there is no pod"),
    ),
}


@pytest.mark.parametrize("name", CASES)
def test_matchers_accept_a_kept_promise(name: str) -> None:
    case = CASES[name]()
    assert case.matcher.matches(case.good), mismatch(case.matcher, case.good)


@pytest.mark.parametrize(
    ("name", "index"), [(name, index) for name in CASES for index in range(len(CASES[name]().bad))]
)
def test_matchers_reject_a_broken_promise_with_its_cause(name: str, index: int) -> None:
    case = CASES[name]()
    value, expected = case.bad[index]
    assert not case.matcher.matches(value)
    assert expected in mismatch(case.matcher, value)


@pytest.mark.parametrize(
    ("matcher", "seen"),
    [
        (rejoin.remaining_replica_is_synchronous(), replace(SYNCHRONY, frozen=False)),
        (outage_health.reports_database_outage(12), health(LIVENESS)),
        (outage_health.reports_database_outage(12), health(replace(READINESS, after=5.0), LIVENESS)),
        (served.were_not_restarted(), served.PodChanges(0, [])),
        (rejoin.has_one_primary("db-0"), with_member(2, in_recovery=None)),
    ],
)
def test_missing_evidence_is_inconclusive(matcher: ComplaintMatcher[Any], seen: Any) -> None:
    with pytest.raises(Unknown):
        matcher.matches(seen)


def test_a_cache_that_has_lost_everything_came_back_empty() -> None:
    lost = kept_session.LostFromCache({"sign-in": "not known", "parked basket": "gone"}, 2)
    assert lost.problems_with("sign-in") == ["all saved data is gone from the cache", "not known"]
    assert kept_session.LostFromCache({"parked basket": "gone"}, 2).problems_with("parked basket") == ["gone"]
    assert kept_session.LostFromCache({"parked basket": "gone"}, 2).problems_with("sign-in") == []


def sales(*outcomes: str, gap: float = 0.1) -> list[Attempt]:
    """One sale after the other, each answered after a twentieth of a second."""
    starts = [index * gap for index in range(len(outcomes))]
    pairs = zip(starts, outcomes, strict=True)
    return [Attempt("sales", i, at, at, at + 0.05, cast(Any, word)) for i, (at, word) in enumerate(pairs)]


def test_recovery_time_is_measured_from_the_second_failure() -> None:
    # Away from 1 s on, a second failure at 3 s, back at 5 s.
    attempts = sales(*["ok"] * 10, *["fail"] * 40, *["ok"] * 100)
    bounds = recovery_time_since(attempts, Moment(3.0, 3.1), fault=0.95)
    assert bounds.lower == pytest.approx(4.9 - 3.1)
    assert bounds.upper == pytest.approx(5.05 - 3.0)
    assert bounds.recovered
    assert bounds.failed_before == 0


def test_an_unstable_recovery_does_not_count() -> None:
    assert not recovery_time_since(sales(*["ok"] * 10, *["fail"] * 40, "ok"), Moment(3.0, 3.1), fault=0.95).recovered


def test_failures_before_the_fault_are_reported() -> None:
    assert recovery_time_since(sales("fail", *["ok"] * 100), Moment(3.0, 3.1), fault=0.95).failed_before == 1


def test_the_lease_is_blamed_only_if_recovery_depends_on_it() -> None:
    settings = failover_settings({"ttl": 20, "loop_wait": 2}, ClientTimeouts())
    world = SimpleNamespace(blamed_findings=[], installation=SimpleNamespace(database=SimpleNamespace(name="orders")))
    story = PostgresFailover(*cast("tuple[Any, Any, Any, Any]", (world, None, None, None)), settings)
    story.recovery_budget = budgets.planned_switchover()
    assert story.downtime_causes(5) == []
    story.recovery_budget, story.causes = budgets.lost_replica(float("inf"), 2), ["a silent replica is never dropped"]
    assert story.downtime_causes(10) == ["a silent replica is never dropped"]
    story.recovery_budget, story.causes = budgets.lost_replica(30, 2), []
    assert "wal_sender_timeout 30 s" in str(story.downtime_causes(10)[0])
    story.causes = ["a silent replica is never dropped"]
    story.recovery_budget = settings.takeover()
    assert "lease of 20 s" in str(story.downtime_causes(5)[1])
    assert [(finding.rule.code, finding.about) for finding in world.blamed_findings] == [("slow-failover", "orders")]


@pytest.mark.parametrize(
    ("volume", "kept"), [({"persistentVolumeClaim": {"claimName": "pgdata"}}, True), ({"emptyDir": {}}, False)]
)
def test_the_nearest_mount_decides_where_data_lies(volume: dict[str, Any], kept: bool) -> None:
    mounts = [{"name": "root", "mountPath": "/var/lib"}, {"name": "data", "mountPath": "/var/lib/postgresql/data"}]
    volumes = [{"name": "root", "emptyDir": {}}, {"name": "data", **volume}]
    pod = {"spec": {"containers": [{"name": "postgres", "volumeMounts": mounts}], "volumes": volumes}}
    assert is_on_claim(pod, "postgres", "/var/lib/postgresql/data/pgroot") is kept
    assert not is_on_claim(pod, "postgres", "/elsewhere")


def test_writes_after_the_observer_was_lost_are_neither_confirmed_nor_phantoms() -> None:
    class Run:
        class journal:  # noqa: N801 (a stand-in for an attribute)
            @staticmethod
            def attempts() -> Sequence[Attempt]:
                return sales("ok", "ok")

            @staticmethod
            def is_unrecorded(*_) -> bool:
                return False

    from holdfast.verdicts.ledger import StoredRow

    traffic = Traffic(cast(Any, Run()), "l", "sales")
    rows = [StoredRow("sales", seq, "") for seq in range(4)]
    assert traffic.without_unrecorded_rows(rows) == rows
    traffic.abandon()
    assert [row.seq for row in traffic.without_unrecorded_rows(rows)] == [0, 1]


def away_for(lower: float, upper: float) -> Downtime:
    return Downtime(lower, upper, [Outage(0.0, 0.1, 0.1 + lower, upper, 2)], 0)


@pytest.mark.parametrize(
    ("sales", "direct", "late"),
    [
        (away_for(39, 40), away_for(0.2, 0.5), True),  # until a supervisor thawed
        (away_for(50, float("inf")), away_for(2, 3), True),  # for good
        (away_for(50, float("inf")), away_for(35, 36), True),
        (away_for(24, 25), away_for(0.2, 0.5), False),  # inside the promise of 30 s
        (away_for(39, 40), away_for(38, 39), False),  # the database itself was late
        (away_for(50, float("inf")), away_for(50, float("inf")), False),
    ],
)
def test_a_late_application_is_distinguished_from_a_late_database(
    sales: Downtime, direct: Downtime, late: bool
) -> None:
    assert application_lags_database(sales, direct, 30) is late


def sale(instance: str, outcome: AttemptOutcome) -> Attempt:
    return Attempt("sales", 0, 0.0, 0.0, 0.1, outcome, instance=instance)


@pytest.mark.parametrize(
    ("seen", "cause"),
    [
        (
            [("a", "ok"), ("b", "ok"), ("a", "fail"), ("b", "info")],
            "the application writes again, but 2 of 4 requests failed",
        ),
        ([("a", "ok"), ("a", "fail"), ("", "info")], "the application writes again, but 2 of 3 requests failed"),
        ([("a", "ok"), ("b", "fail")], "some application pods confirm no write although the primary does: b"),
        ([("", "info")], "the application's pods confirm no write although the primary does"),
    ],
)
def test_a_late_application_is_explained_by_its_pods_requests(
    seen: list[tuple[str, AttemptOutcome]], cause: str
) -> None:
    assert explain_application_lag([sale(*arguments) for arguments in seen]).startswith(cause)


def test_a_synchronous_replica_on_the_primary_s_node_is_lost_with_it() -> None:
    copy = DATABASE.members[1].pod
    assert DATABASE.node_loss_risks(copy.node) == ["every replica that may take over was on the primary's node: db-1"]
    assert with_member(1, pod=replace(copy, node="another")).node_loss_risks(copy.node) == []
    assert replace(DATABASE, replication=[]).node_loss_risks(copy.node) == []  # without such copies each one may
