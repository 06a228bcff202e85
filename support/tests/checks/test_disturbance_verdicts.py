"""When a drain, an isolated primary and an unreachable store pass, fail or are inconclusive."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from holdfast.base.errors import Broken, Skipped, Unknown
from holdfast.checks import maintenance, silence
from holdfast.checks.silence import UnreachableDependency
from holdfast.checks.web.visitors import PageTraffic
from holdfast.kube import ApiError
from holdfast.scenario.traffic import DIRECT, MINORITY
from holdfast.stores.common import isolated_member
from holdfast_examples.jewelry_shop.binding.customers import SALES
from support.tests.controls.customers import IN_EFFECT, attempts, failover, finished, specified
from support.tests.controls.table_disturbances import BESIDE, cut_off, drain, waited
from support.tests.controls.world import ControlWorld
from support.tests.explained import raises_explained
from support.tests.fakes.jobs_fake import BUDGET

OWN = ("shop", "site-0")
TWO_BUDGETS = ApiError(500, "", "This pod has more than one PodDisruptionBudget")


def with_(*things: Any) -> Any:
    world = ControlWorld()
    for thing in things:
        world._keep(thing)
    return world


@pytest.mark.parametrize(
    ("error", "verdict", "told"),
    [
        (BUDGET, AssertionError, "a PodDisruptionBudget blocks maintenance: site-0 .*The budget site needs 2 pods"),
        (TWO_BUDGETS, AssertionError, "blocks maintenance: .*more than one"),
        (None, AssertionError, "site-0 is still terminating"),
        (ApiError(429, "TooManyRequests", "try again later"), Unknown, "the eviction of site-0 fails"),
        (ApiError(403, "Forbidden", "a webhook denies it"), Unknown, "a webhook denies it"),
    ],
)
def test_drain_obstacles_are_reported(error: ApiError | None, verdict: type[Exception], told: str) -> None:
    with pytest.raises(verdict, match=told):
        maintenance.assert_node_drained(with_(drain({OWN: error})), 300)


def test_a_drain_is_judged_by_its_completion_time() -> None:
    maintenance.assert_node_drained(with_(drain({}, ago=400, took=59)), 60)
    with raises_explained(Broken, observation="was empty after 61 s"):
        maintenance.assert_node_drained(with_(drain({}, ago=400, took=61)), 60)
    with raises_explained(Unknown, headline="abandons a drain"):
        maintenance.assert_node_drained(with_(drain({})), 3600)


def test_the_budget_of_another_team_is_only_a_caveat(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(maintenance, "attach_caveat", (caveats := list[str]()).append)
    maintenance.assert_node_drained(with_(drain({("team", "site-0"): BUDGET, ("team", "leaving"): None})), 300)
    assert caveats == ["Pods of other teams could not be evicted from two: team/site-0."]


def stops(incident: Any, limit: float = 45, beside: Any = BESIDE, noun: str = "database") -> None:
    isolated_member.require_confirmations_stop(with_(incident, beside), noun, limit)


def test_writes_of_a_cut_off_primary_that_no_ledger_has_are_a_caveat(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(isolated_member, "attach_caveat", (caveats := list[str]()).append)
    stops(incident := cut_off(6.0))
    assert caveats == []
    monkeypatch.setattr(type(incident.traffic), "writers", ())
    stops(incident)
    assert "more writes, the last after 6." in caveats[0]


def test_a_cut_off_primary_is_kept_by_the_upper_bound_and_broken_by_the_lower() -> None:
    """The cut came at some moment within half a second."""
    stops(cut_off(44.4))
    with raises_explained(Unknown, headline="too close.*limit"):
        stops(cut_off(44.8))
    with raises_explained(Broken, observation="primary.*confirming") as broken:
        stops(cut_off(45.3))
    assert broken.value.explanation.observations[0] == "no synchronous replica"
    with raises_explained(Broken, headline=r"confirmed.* 5\d\.\d s.* 45 s"):
        stops(cut_off(55.0))


def test_writes_that_are_confirmed_after_the_cut_has_healed_do_not_count() -> None:
    stops(failover(attempts(DIRECT), beside=attempts(MINORITY, 60.0, IN_EFFECT)))
    early = failover(attempts(DIRECT), beside=attempts(MINORITY, 52.0, IN_EFFECT))
    early.ended_early_at = IN_EFFECT + 52.0
    stops(early)


def test_a_writer_that_raises_does_not_show_that_the_member_has_stopped() -> None:
    beside = attempts(MINORITY, 90.0, IN_EFFECT, outcome="info", error="defect of the observer: KeyError: 'x'")
    with raises_explained(Unknown, headline="failed.*defect of the observer"):
        stops(failover(attempts(DIRECT), beside=beside))


def test_writes_that_still_hang_after_the_limit_are_waited_for() -> None:
    incident = cut_off(6.0)
    whole, looks = incident.traffic.running_probes.extra_runs[0].journal, list[int]()

    def so_far(probe: str) -> Any:
        looks.append(1)
        return [write for write in type(whole).attempts(whole, probe) if len(looks) > 1 or write.start < IN_EFFECT + 45]

    whole.attempts = so_far  # type: ignore[method-assign,assignment]
    stops(incident)
    assert len(looks) > 1


def test_a_partition_without_evidence_never_passes() -> None:
    with raises_explained(Unknown, headline=" 0 of the required 10 writes"):
        stops(failover(attempts(DIRECT), beside=attempts(MINORITY, 90.0, IN_EFFECT, lasts=40)))
    with raises_explained(Unknown, headline="more than 61 s"):
        stops(cut_off(1), 56)
    with raises_explained(Unknown, headline="the writer is connected to db-9"):
        stops(cut_off(1), beside=replace(BESIDE, member_name="db-9"))
    with raises_explained(Unknown, headline="the fault hit"):
        stops(cut_off(1), noun="cache")


def answered(incident: Any, noun: str = "database", address: str = "") -> list[str]:
    """Its caveats."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(silence, "attach_caveat", (caveats := list[str]()).append)
        silence.assert_responses_within(with_(incident, UnreachableDependency(noun, address)), 10)
    return caveats


def test_a_fast_error_passes_and_one_late_request_fails() -> None:
    assert answered(waited(9.9)) == []
    with raises_explained(Broken, observation="database was silent.*longest.*database_unavailable") as broken:
        answered(waited(20, attempts(SALES, 0.1, IN_EFFECT + 59)))
    assert broken.value.explanation.observations[1].startswith("1 of ")


def test_a_long_wait_for_a_slow_dependency_advises_a_timeout() -> None:
    dependency = UnreachableDependency('dependency "pay"', has_proven_calls=True, is_slow=True)
    with raises_explained(Broken, observation="was slow, and the longest request failed .*waits only 20 s") as broken:
        silence.assert_responses_within(with_(waited(21), dependency), 10)
    assert 'the dependency "pay" a timeout well below 10 s' in broken.value.explanation.remedies[0]


@pytest.mark.parametrize("since", [0, 100])
def test_a_request_from_before_or_after_the_fault_does_not_count(since: float) -> None:
    answered(waited(20, attempts(SALES, 1, since)))


def test_traffic_that_cannot_detect_a_long_wait_is_inconclusive() -> None:
    with raises_explained(Unknown, headline="customers are patiently using the website"):
        answered(waited(5, patience=5))
    with raises_explained(Unknown, headline="only 20 of 30 requests"):
        answered(waited(1, attempts(SALES, lasts=32)))


def test_a_request_that_is_still_open_is_not_counted_as_answered() -> None:
    incident = waited(1, attempts(SALES, 0.1, IN_EFFECT, outcome="open"))
    incident.traffic.run.journal.end_reason = ""
    with raises_explained(Broken, headline="Some requests neither finished nor timed out"):
        answered(incident)


def test_a_page_that_never_needed_the_store_is_skipped_not_green() -> None:
    incident = waited(0, attempts(SALES))
    (note,) = answered(incident)
    assert note.startswith("No request needed the database while it was unreachable, so no timeout was tested.")
    with pytest.raises(Skipped, match="no request needed orders:5432"):
        answered(incident, address="orders:5432")
    incident.traffic = specified(finished(PageTraffic(incident.traffic.run, "", SALES)), response_timeout_s=20)
    with pytest.raises(Skipped, match="does not need the database: name a `journey`"):
        answered(incident)
    assert answered(incident, "DNS")
