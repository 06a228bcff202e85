"""The table with which the console ends."""

from __future__ import annotations

import io

from holdfast.base.catalogue import Promise
from holdfast.facts.outages import PublishedOutage
from holdfast.facts.restores import RestoreMeasurement
from holdfast.report.model import ScenarioReport, build_run_report
from holdfast.report.outages import FaultOutage
from holdfast.report.verdict import PromiseResults, RunVerdict, ScenarioResult
from holdfast.runner.console.promises import print_table


def outage_of(least, most, failed=None, after="", limit=30):
    return PublishedOutage("", least, most, limit, 9, failed=failed, after=after)


def table(statuses, outages=None, restores=(), further=()):
    """One scenario for each promise; `outages`: by promise, the bounds against a limit of 30 s."""
    judged, checks = [], []
    for name, status in statuses.items():
        result = ScenarioResult(name, status, [name], folder="web", subject="blog of staging", uuid=name)
        bounds = [outages[name], *further] if name in (outages or ()) else []
        judged.append(PromiseResults(name, 1, [result], result.subject))
        checks.append(
            ScenarioReport(
                result, outages=[FaultOutage("", result, outage_of(*bound)) for bound in bounds], restores=restores
            )
        )
    catalogue = {name: Promise(name, f"Title of {name}.", "") for name in statuses}
    print_table(build_run_report(RunVerdict(judged), checks, {}, catalogue), stream := io.StringIO(), None)
    return [" ".join(line.split()) for line in stream.getvalue().splitlines() if line]


def test_failures_come_first_and_each_outage_is_shown_with_its_promise():
    statuses = {"A-1": "passed", "A-2": "skipped", "A-3": "failed", "A-4": "failed", "A-5": "broken"}
    assert table(statuses, {"A-1": (1, 2), "A-3": (3, 4), "A-4": (31, 32)}) == [
        "Promises of the website blog:",
        "broken A-4 down for 31.00 to 32.00 s, limit 30 s Title of A-4.",
        "broken A-3 Title of A-3.",
        "inconclusive A-5 Title of A-5.",
        "kept A-1 down for 1.00 to 2.00 s, limit 30 s Title of A-1.",
    ]


def test_no_downtime_is_shown_if_no_request_failed():
    assert table({"A-1": "passed"}, {"A-1": (0, 2.59, 0)})[1] == "kept A-1 no request failed Title of A-1."


def test_a_recovery_time_is_not_shown_as_the_outage():
    recovery, whole = {"A-1": (0, 0.35, 18, "the cache was back")}, (2, 3, 18, "", None)
    assert "A-1 recovery at most 0.35 s, limit 30 s" in table({"A-1": "passed"}, recovery)[1]
    lines = table({"A-1": "passed"}, recovery, further=[whole])
    assert "A-1 outage 2.00 to 3.00 s; recovery at most 0.35 s, limit 30 s" in lines[1]


def test_a_restore_shows_its_own_measurements():
    figures = [RestoreMeasurement("time", 6, 7, 600, "kept"), RestoreMeasurement("loss", 1200, None, 900, "broken")]
    lines = table({"A-1": "failed"}, {"A-1": (0, 0.4, 0)}, figures)
    assert lines[1] == "broken A-1 back after 7 s, loses over 20 minutes Title of A-1."


def test_a_long_table_omits_only_kept_promises():
    lines = table({f"A-{number}": "failed" if number >= 50 else "passed" for number in range(75)})
    assert (len(lines), lines[-1]) == (27, "50 more passed")
    assert table({"A-1": "skipped"}) == []


def test_the_shorter_of_two_outages_does_not_stand_for_a_promise():
    results = [
        ScenarioResult(name, "passed", ["A-1"], subject="blog of staging", uuid=name) for name in ("crash", "kill")
    ]
    checks = [
        ScenarioReport(result, outages=[FaultOutage("", result, outage_of(seconds, seconds + 1), "A-2")])
        for result, seconds in zip(results, (1, 73), strict=True)
    ]
    verdict = RunVerdict([PromiseResults("A-1", 2, results, "blog of staging")])
    print_table(
        build_run_report(verdict, checks, {}, {"A-1": Promise("A-1", "No loss.", "")}), stream := io.StringIO(), None
    )
    assert "kept A-1 No loss." in " ".join(stream.getvalue().split())
