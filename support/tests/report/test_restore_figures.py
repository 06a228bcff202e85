"""The figures of a restore drill in the summary, on the first page and in the exports."""

from __future__ import annotations

from dataclasses import replace

from holdfast.facts.restores import RestoreMeasurement
from holdfast.report.changes import RunComparison
from holdfast.report.exports.document import document_of
from holdfast.report.exports.prometheus import to_prometheus_text
from holdfast.report.model import RunReport, ScenarioReport
from holdfast.report.page import measurements
from holdfast.report.summary import summary
from holdfast.report.verdict import RunVerdict, ScenarioResult
from holdfast.verdicts.restore import DurationBounds

RESULT = ScenarioResult("The drill", "failed", ["PG-116"], history_id="a")


def test_restore_time_and_data_loss_appear_in_every_output() -> None:
    time = RestoreMeasurement.from_bounds("time", DurationBounds(6, 7), 600, "kept")
    loss = RestoreMeasurement.from_bounds("loss", DurationBounds(1000), 900, "broken")
    drill = ScenarioReport(RESULT, restores=[time, loss])
    run = RunReport(
        RunVerdict([]), {}, [], [drill, ScenarioReport(replace(RESULT, name="A later one", history_id="b"))]
    )
    for told in (summary(run), measurements.render_restores(run)):
        assert "6 s to 7 s" in told
        assert "more than 16.7 minutes" in told
    document = document_of(run, RunComparison(), finished=True)
    measured = {"lower_s": 6, "upper_s": 7, "limit_s": 600, "verdict": "kept", "inferred_from": None}
    assert document["checks"][0]["restore"]["time"] == measured
    assert document["checks"][1]["restore"] is None
    assert 'figure="loss"} +Inf' in to_prometheus_text(document)


def test_an_inferred_figure_is_marked_everywhere() -> None:
    loss = RestoreMeasurement("loss", 60, 61, 900, "kept", inferred_from="the time of the Job")
    run = RunReport(RunVerdict([]), {}, [], [ScenarioReport(RESULT, restores=[loss])])
    for output in (loss.line, summary(run), measurements.render_restores(run)):
        assert "60 s to 61 s (inferred from the time of the Job, not measured)" in output
    assert loss.brief == "loses 61 s (inferred)"
    document = document_of(run, RunComparison(), finished=True)
    assert document["checks"][0]["restore"]["loss"]["inferred_from"] == "the time of the Job"
