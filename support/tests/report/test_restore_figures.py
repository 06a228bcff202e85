"""The figures of a restore drill in the summary, on the first page and in the exports."""

from __future__ import annotations

from dataclasses import replace

from holdfast.report.changes import Changes
from holdfast.report.exports.document import document_of
from holdfast.report.exports.prometheus import exposition
from holdfast.report.model import Check, Run
from holdfast.report.page import figures
from holdfast.report.restores import RestoreFigure
from holdfast.report.summary import summary
from holdfast.report.verdict import Result, RunVerdict
from holdfast.verdicts.restore import Bounds

RESULT = Result("The drill", "failed", ["PG-116"], history="a")


def test_restore_time_and_data_loss_appear_in_every_output() -> None:
    time = RestoreFigure.of("time", Bounds(6, 7), 600, "kept")
    loss = RestoreFigure.of("loss", Bounds(1000), 900, "broken")
    drill = Check(RESULT, restores=[time, loss])
    run = Run(RunVerdict([]), {}, [], [drill, Check(replace(RESULT, name="A later one", history="b"))])
    for told in (summary(run), figures.restores(run)):
        assert "6 s to 7 s" in told
        assert "more than 16.7 minutes" in told
    document = document_of(run, Changes(), finished=True)
    measured = {"lower_s": 6, "upper_s": 7, "limit_s": 600, "verdict": "kept", "inferred_from": None}
    assert document["checks"][0]["restore"]["time"] == measured
    assert document["checks"][1]["restore"] is None
    assert 'figure="loss"} +Inf' in exposition(document)


def test_an_inferred_figure_is_marked_everywhere() -> None:
    loss = RestoreFigure("loss", 60, 61, 900, "kept", inferred_from="the time of the Job")
    run = Run(RunVerdict([]), {}, [], [Check(RESULT, restores=[loss])])
    for output in (loss.line, summary(run), figures.restores(run)):
        assert "60 s to 61 s (inferred from the time of the Job, not measured)" in output
    assert loss.brief == "loses 61 s (inferred)"
    document = document_of(run, Changes(), finished=True)
    assert document["checks"][0]["restore"]["loss"]["inferred_from"] == "the time of the Job"
