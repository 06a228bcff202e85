"""From downtime bounds to verdicts: kept, broken, and inconclusive with its reasons."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from holdfast.verdicts.attempts import Attempt, Journal, Lateness
from holdfast.verdicts.downtime import Downtime, Outage
from holdfast.verdicts.verdict import MeasurementEvidence, MeasurementFlaw, compute_service_statistics, judge, measure

DISTORTED, TOO_FEW = MeasurementFlaw.DISTORTED, MeasurementFlaw.TOO_FEW_SUCCESSES
GOOD = MeasurementEvidence(
    confirmed_before=300, confirmed_after=300, observer_lateness=Lateness(0.002), request_interval_s=0.05
)


def away(lower: float, upper: float) -> Downtime:
    outage = Outage(0.0, 0.0, lower, upper, 10)
    return Downtime(lower, upper, [outage], 0)


@pytest.mark.parametrize(
    ("bounds", "evidence", "kind", "flaw"),
    [
        (away(20, 24), GOOD, "kept", None),
        (away(20, 30), GOOD, "kept", None),
        (away(20, 30.01), GOOD, "inconclusive", None),
        (away(30, 31), GOOD, "inconclusive", None),
        (away(30.01, 31), GOOD, "broken", None),
        (away(31, float("inf")), GOOD, "broken", None),
        (away(10, float("inf")), GOOD, "inconclusive", None),
        (away(20, 24), replace(GOOD, confirmed_before=4), "inconclusive", TOO_FEW),
        (away(40, 44), replace(GOOD, confirmed_before=4), "inconclusive", TOO_FEW),
        (away(20, 24), replace(GOOD, confirmed_after=199), "inconclusive", TOO_FEW),
        (away(40, 44), replace(GOOD, confirmed_after=0), "broken", None),
        (away(20, 24), replace(GOOD, observer_lateness=Lateness(0.026, 0.64)), "kept", None),
        (away(20, 29.5), replace(GOOD, observer_lateness=Lateness(0.026, 0.64)), "inconclusive", DISTORTED),
        (away(40, 44), replace(GOOD, observer_lateness=Lateness(0.026, 0.64)), "broken", None),
        (away(30.5, 44), replace(GOOD, observer_lateness=Lateness(0.026, 0.64)), "inconclusive", DISTORTED),
        (away(20, 24), replace(GOOD, observer_lateness=Lateness(0.501, 0.64)), "inconclusive", DISTORTED),
        (away(40, 44), replace(GOOD, observer_lateness=Lateness(0.501, 0.64)), "inconclusive", DISTORTED),
        (away(20, float("inf")), replace(GOOD, observer_lateness=Lateness(0.026, 0.64)), "inconclusive", DISTORTED),
        (away(20, 24), replace(GOOD, observer_lateness=Lateness(0.025)), "kept", None),
        (away(20, 24), replace(GOOD, interrupted="the observer was restarted"), "inconclusive", DISTORTED),
        (away(20, 24), replace(GOOD, failed_before=1), "inconclusive", DISTORTED),
        (Downtime(0, float("inf"), [], 0), replace(GOOD, confirmed_before=0), "inconclusive", TOO_FEW),
    ],
)
def test_bounds_and_evidence_decide_the_verdict(bounds, evidence, kind, flaw):
    verdict = judge(bounds, 30, evidence)
    assert (verdict.kind, verdict.flaw) == (kind, flaw)


def test_a_verdict_states_the_downtime_and_the_limit() -> None:
    assert str(judge(away(31, 32), 30, GOOD)) == "broken: down for 31.00 to 32.00 s (the limit is 30 s)"
    assert "between the bounds" in judge(away(29, 32), 30, GOOD).reason
    assert "no recovery observed" in judge(away(31, float("inf")), 30, GOOD).reason


def lines(*, late: float = 0.0, rate: float = 20.0, seconds: int = 40, end: str = "over", cold: int = -1) -> bytes:
    """The journal of a run whose service refuses between second 15 and 20, and the attempt `cold`."""
    told = [{"event": "begin", "at": 0.0, "deadline": seconds, "rates": {"sale": rate}}]
    for seq in range(int(seconds * rate)):
        planned = seq / rate
        which = {"probe": "sale", "seq": seq}
        start = planned + late
        outcome = {"outcome": "fail", "error": "busy"} if 15 <= start < 20 or seq == cold else {"outcome": "ok"}
        told.append({"event": "intent", **which, "planned": planned, "start": start, "checksum": "c"})
        told.append({"event": "outcome", **which, "end": start + 0.01, **outcome})
    told += [{"event": "mark", "name": "fault-1", "at": 14.9}, {"event": "end", "at": seconds + 0.1, "reason": end}]
    return b"".join(json.dumps(line).encode() + b"\n" for line in told)


def journal(data: bytes) -> Journal:
    found = Journal()
    found.feed(data)
    return found


def test_downtime_is_measured_from_journal_lines() -> None:
    measured = measure(journal(lines()), "sale", 14.9)
    assert measured.bounds.lower <= 5.0 <= measured.bounds.upper
    assert measured.evidence.confirmed_before == 298  # 20 per second until 14.9 s
    assert measured.evidence.confirmed_after == 400
    assert measured.judge(6.0).kept
    assert measured.judge(4.0).kind == "broken"


def test_failures_before_the_fault_are_reported_except_during_the_warm_up() -> None:
    found = journal(lines(cold=3))
    verdict = measure(found, "sale", 14.9).judge(6.0)
    assert (verdict.flaw, verdict.reason) == (DISTORTED, "1 requests had already failed before the fault: busy")
    found.warm_up_ended_at = 0.2  # the attempt after the one that failed
    measured = measure(found, "sale", 14.9)
    assert measured.judge(6.0).kept
    assert measured.evidence.confirmed_before == 298 - 4
    assert [attempt.seq for attempt in found.warm_up_failures("sale")] == [3]


@pytest.mark.parametrize(
    ("late", "limit", "flaw"), [(0.03, 6.0, None), (0.03, 5.05, DISTORTED), (0.6, 60.0, DISTORTED)]
)
def test_lateness_is_invalid_when_it_could_matter_or_is_great(late, limit, flaw):
    verdict = measure(journal(lines(late=late)), "sale", 14.9).judge(limit)
    assert (verdict.kept, verdict.flaw) == (flaw is None, flaw)


def test_an_observer_that_was_lost_is_invalid() -> None:
    verdict = measure(journal(lines(end="the observer was restarted")), "sale", 14.9).judge(6.0)
    assert verdict.flaw is DISTORTED
    assert "restarted" in verdict.reason


def test_statistics_cover_the_requests_in_a_time_window() -> None:
    attempts = journal(lines()).attempts("sale")
    seen = compute_service_statistics(attempts, 10.0, 30.0)
    assert seen.attempts == 401
    assert seen.failed == 100
    assert (seen.failed, seen.attempts) == (100, 401)
    assert seen.p95 == pytest.approx(0.01)
    assert compute_service_statistics([], 0, 1).attempts == 0


def test_an_attempt_without_outcome_is_unknown_once_the_run_has_ended() -> None:
    intent = {"event": "intent", "probe": "sale", "seq": 0, "planned": 1.0, "start": 1.0}
    found = journal(json.dumps(intent).encode() + b"\n")
    assert found.attempts()[0].outcome == "open"
    found.feed(b'{"event":"end","at":9.0,"reason":"over"}\n')
    attempt: Attempt = found.attempts()[0]
    assert (attempt.outcome, attempt.error) == ("info", "the observer recorded no outcome")


def test_a_late_observer_reports_its_maximum_delay() -> None:
    reason = judge(away(20, 29.5), 30, replace(GOOD, observer_lateness=Lateness(0.026, 0.64))).reason
    assert "26 ms late (p99; maximum 640 ms)" in reason
