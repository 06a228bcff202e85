"""Verdict, table and chart show the same downtime, or none if it is invalid. Lost writes are not downtime."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from holdfast.base.errors import Broken
from holdfast.facts import outages as published
from holdfast.facts.outages import PublishedOutage, format_outage_duration
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection.injector import InjectedFault
from holdfast.scenario.judging import judgement, lost_writes
from holdfast.scenario.judging.outages import publish
from holdfast.scenario.judging.timeline import build_timeline
from holdfast.stores.common.failover import require_write_downtime_within
from holdfast.verdicts.downtime import Moment
from holdfast.verdicts.gaps import find_success_gaps, longest_success_gap
from holdfast.verdicts.ledger import LedgerVerdict, format_write_id
from holdfast.verdicts.verdict import MeasurementFlaw
from holdfast_examples.jewelry_shop.binding.customers import SALES
from support.tests.controls.customers import FAULT, INJECTION, NO_WORLD, attempts, customers, happened, specified
from support.tests.scenario.test_incident import seen_by

CRASH = replace(INJECTION, fault=SimpleNamespace(kind="killed", target="db-0", seconds=0.0))


@pytest.fixture
def report(monkeypatch):
    """Ends the scenario of an incident, and returns what it has published."""
    made = SimpleNamespace(rows=[], figures=[])

    def attach(_, told):
        made.rows += [PublishedOutage(**fields) for fields in (told if isinstance(told, list) else [told])]

    monkeypatch.setattr(published, "attach_json", attach)
    monkeypatch.setattr(judgement, "attach_table", lambda _, __, rows: made.figures.extend(rows))

    def end(incident):
        publish(incident.traffic, fault_injected=True)
        fault = InjectedFault(CRASH.fault, (), started_at=incident.at)
        made.timeline = build_timeline([fault], [incident.traffic])
        made.marks = {event.label: event.at for event in made.timeline.events}
        return made

    return end


def crash(sales, **ways):
    traffic = customers([*sales, *(attempt for endpoint_attempts in ways.values() for attempt in endpoint_attempts)])
    specified(traffic, peer_probes=list(ways), titles={SALES: "sales", **{name: f"by {name}" for name in ways}})
    traffic.run.journal.marks["before"] = FAULT
    return seen_by(happened(Incident(NO_WORLD, traffic, None), injection=CRASH))


def slow(found, since, seconds):
    """Requests that hang for so long, and then succeed."""
    return [
        replace(attempt, end=since + seconds) if since <= attempt.start < since + seconds else attempt
        for attempt in found
    ]


def failed_early(found):
    return [replace(found[0], outcome="fail"), *found[1:]]


def lose(incident, since, until):
    names = [format_write_id(SALES, seq) for seq in range(int(since * 10), int(until * 10))]
    return lost_writes.record_store_losses(incident, [LedgerVerdict("db-1", 1200, 300, 0, names, (), (), (), 0, 0)])


@pytest.mark.parametrize(
    "sales",
    [attempts(SALES), attempts(SALES, 12), attempts(SALES, 44), attempts(SALES, 99), slow(attempts(SALES, 3), 50, 8)],
    ids=["none", "kept", "broken", "for good", "a hang that is longer than the failures"],
)
def test_verdict_table_and_chart_have_the_same_figure(report, sales):
    incident = crash(sales)
    verdict = incident.judge(30).verdict
    told = report(incident)
    (row,) = told.rows
    assert f"down for {format_outage_duration(row)}" in verdict.reason
    assert len(told.timeline.downtimes) == (0 if row.is_pause else 1)
    for drawn in told.timeline.downtimes:
        assert drawn.label == f"Down: {format_outage_duration(row)}"
        assert drawn.end - drawn.start == pytest.approx(row.most or row.least)
        assert told.marks["limit 30 s"] == pytest.approx(drawn.start + 30)


@pytest.mark.parametrize("judged", [True, False])
@pytest.mark.parametrize(("away", "failed"), [(0, 0), (12, 120)])
def test_an_outage_knows_how_many_requests_failed(report, judged, away, failed):
    incident = crash(attempts(SALES, away))
    if judged:
        incident.judge(30)
    (row,) = report(incident).rows
    assert (row.failed, row.is_pause) == (failed, not failed)


def test_requests_that_only_hang_are_not_reported_as_failures(report):
    rows = report(crash(slow(slow(attempts(SALES), FAULT, 3), FAULT + 20, 2))).rows
    told = [(row.another, published.describe_outage(row).partition(" for ")[0]) for row in rows]
    assert told == [
        (False, "no request failed, but responses stalled"),
        (True, "no request failed, but responses stalled"),
    ]


def test_a_time_from_a_later_moment_has_its_own_limit_beside_the_whole_outage(report):
    incident = crash(attempts(SALES, 35))
    incident.judge(10, Moment(FAULT + 30, FAULT + 30.5), after="it had ended")
    told = report(incident)
    rows = [(row.after, format_outage_duration(row), row.promised) for row in told.rows]
    assert rows == [("it had ended", "4.40 to 5.05 s", 10), ("", "34.85 to 35.15 s", None)]
    assert [(span.start, span.label) for span in told.timeline.downtimes] == [(30, "Recovery: 4.40 to 5.05 s")]
    assert told.marks == {"fault": 0, "limit starts": 30, "limit 10 s": 40}


@pytest.mark.parametrize(
    ("other", "kind", "flaw"),
    [
        (attempts("proxy", 25), "kept", None),
        (attempts("proxy", 44), "broken", None),
        (slow(attempts("proxy"), FAULT, 44), "broken", None),
        (slow(attempts("proxy"), FAULT, 30.05), "inconclusive", None),
        (failed_early(attempts("proxy", 1)), "inconclusive", MeasurementFlaw.DISTORTED),
        (attempts("proxy", 1)[297:], "inconclusive", MeasurementFlaw.TOO_FEW_SUCCESSES),
    ],
)
def test_the_worst_endpoint_decides_and_is_named(report, other, kind, flaw):
    incident = crash(attempts(SALES, 20), proxy=other)
    verdict = incident.judge(30).verdict
    assert (verdict.kind, verdict.flaw, verdict.reason.partition(":")[0]) == (kind, flaw, "by proxy")
    told, ways = report(incident), [] if flaw else ["by proxy", "sales"]
    assert [row.who for row in told.rows] == ways
    assert ("limit 30 s" in told.marks) == bool(ways)


def test_an_endpoint_over_the_limit_breaks_the_promise_even_if_another_was_not_measured(report):
    incident = crash(attempts(SALES, 44), proxy=failed_early(attempts("proxy", 50)))
    judged = incident.judge(30)
    assert (judged.verdict.kind, dict(judged.figures)["downtime of by proxy"][:12]) == ("broken", "not measured")
    assert [row.who for row in report(incident).rows] == ["sales"]


@pytest.mark.parametrize("how", ["failed before", "too few", "found faulty afterwards"])
def test_an_invalid_measurement_is_never_shown(report, how):
    sales = attempts(SALES, 44)
    incident = crash({"failed before": failed_early(sales), "too few": sales[297:]}.get(how, sales))
    incident.judge(30)
    incident.traffic.step_results.invalid = how == "found faulty afterwards"
    told = report(incident)
    assert (told.rows, told.timeline.downtimes, told.marks) == ([], [], {"fault": 0})
    assert "43.8" not in f"{told.timeline.caption()} {told.figures}"


def test_a_passing_result_reports_its_final_streak(report):
    incident = crash(attempts(SALES, 20))
    incident.judge(30)
    (row,) = report(incident).rows
    assert (row.in_a_row, row.held) == (700, pytest.approx(69.9))


def test_an_error_is_a_failure_on_the_chart_although_its_write_may_be_stored(report):
    incident = crash(attempts(SALES, 20, outcome="info", status=500))
    incident.judge(30)
    assert sum(bucket.failed for bucket in report(incident).timeline.lanes[0].buckets) == 200


@pytest.mark.parametrize("judged_first", [True, False])
def test_lost_writes_are_marked_but_are_not_downtime(report, judged_first):
    incident = crash(attempts(SALES, 3))
    if judged_first:
        incident.judge(30)
    lose(incident, 29.5, 30)
    lose(incident, 33, 49)
    if not judged_first:
        assert "2.85 to 3.15 s" in incident.judge(30).verdict.reason
    told = report(incident)
    assert [(format_outage_duration(row), row.lost) for row in told.rows] == [("2.85 to 3.15 s", 0)]
    assert "2.85 to 3.15 s" in told.timeline.downtimes[0].label
    assert sum(bucket.lost for bucket in told.timeline.lanes[0].buckets) == 165


def test_lost_writes_are_reported_with_their_timing_and_a_sample_response():
    incident = crash(attempts(SALES, 3))
    assert lose(incident, 20, 20.5) == [
        "lost writes were confirmed: 5 before the fault (-9.9 to -9.6 s)",
        "for example, one lost write was confirmed by db-1 with status 200",
    ]
    some = [attempt for attempt in attempts(SALES) if attempt.seq in (310, 600)]
    assert "1 during the fault (at +1.1 s), 1 after the fault (at +30." in lost_writes.describe_timing(some, FAULT, 33)


def test_the_response_to_a_lost_write_is_shortened_and_redacted():
    told = lost_writes.describe_response("w", attempts(SALES)[0], "status 200: password=hunter" + "22 " + "x" * 900)
    assert ("hunter" in told, len(told) < 250) == (False, True)


def test_one_slow_response_among_fast_ones_is_not_an_outage():
    found = attempts(SALES)
    found[400] = replace(found[400], end=found[400].start + 1.1)
    seen = longest_success_gap(find_success_gaps(found, FAULT))
    assert (seen.lower, seen.upper) == (0, pytest.approx(0.25))


def test_requests_that_all_hang_are_an_outage():
    seen = longest_success_gap(find_success_gaps(slow(attempts(SALES), 40, 3), FAULT))
    assert (seen.lower, seen.upper) == pytest.approx((2.9, 3.1))


def test_a_loss_without_a_failed_request_is_no_outage(report):
    incident = crash(attempts(SALES))
    lose(incident, FAULT, FAULT + 9)
    (row,) = report(incident).rows
    assert (row.least, row.failed, row.is_pause) == (0, 0, True)


@pytest.mark.parametrize(("proxied", "covered"), [((), True), ([SALES], True), (["proxy"], False)])
def test_the_budget_of_a_store_does_not_cover_a_proxy(proxied, covered):
    incident = crash(attempts(SALES, 3), proxy=attempts("proxy", 40))
    specified(incident.traffic, proxied_probes=proxied)
    figures = dict(incident.judge(60).figures)
    assert ("remark" in figures) == covered
    assert ("for the store alone" in figures["recovery budget"]) == bool(proxied)


def test_a_failure_message_has_no_repetitions():
    sales = [
        replace(attempt, error=f"error {attempt.seq % 2}") if not attempt.ok else attempt
        for attempt in attempts(SALES, 44)
    ]
    with pytest.raises(Broken) as broken:
        require_write_downtime_within(crash(sales), "cache", 30)
    explanation = broken.value.explanation
    (observation,) = explanation.observations
    assert observation.endswith("error 0 | status 503: error 1")
    assert "43.85" in explanation.headline
    assert str(explanation).count("43.85") == 1


@pytest.mark.parametrize(("learned", "shown"), [({"192.0.2.7": "db-1"}, [(3.05, "db-1")]), ({}, [])])
def test_a_chart_names_the_new_primary_and_no_address(report, monkeypatch, learned, shown):
    incident = crash(
        [replace(sale, answered_by="db-0" if sale.start < FAULT else "192.0.2.7") for sale in attempts(SALES, 3)]
    )
    incident.traffic.step_results.primary_by_mark["before"] = "db-0"
    store = incident.traffic.members = SimpleNamespace(aliases={}, pods=list)
    monkeypatch.setattr(Incident, "figures", lambda *_: store.aliases.update(learned) or ())
    incident.judge(30)
    takeovers = [event for event in report(incident).timeline.events if event.kind == "takeover"]
    assert [(event.at, event.description.split()[0]) for event in takeovers] == shown
