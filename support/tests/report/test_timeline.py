"""A timeline shows what was recorded, whichever step has judged it, and stays small."""

import json
import re
from dataclasses import asdict, replace
from types import SimpleNamespace
from unittest.mock import MagicMock
from xml.etree import ElementTree

import pytest

from holdfast.facts.redaction import Redactor
from holdfast.facts.timeline import FaultTimeline, RequestBucket, RequestLane, TimelineEvent
from holdfast.migrations.results import convert_result
from holdfast.report.model import ScenarioReport
from holdfast.report.page.scenarios import render_timeline
from holdfast.report.timeline import storage
from holdfast.report.timeline.svg import draw_timeline
from holdfast.runner import timelines
from holdfast.scenario.injection.injector import InjectedFault, Injector
from holdfast.scenario.judging.outages import publish
from holdfast.scenario.judging.timeline import build_timeline
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt
from holdfast_examples.jewelry_shop.binding.customers import SALES
from support.tests.controls.customers import FAULT, attempts
from support.tests.replay.player import Replay
from support.tests.replay.test_recorded_runs import RUNS
from support.tests.report.test_first_page import KEPT
from support.tests.scenario.test_one_figure import crash


def fault_at(moment, seconds=0.0, **fields):
    fault = SimpleNamespace(kind="killed", target="db-0", seconds=seconds)
    return InjectedFault(fault, (), **{"step_text": "it crashes", "started_at": moment, "is_proved": True, **fields})


def timeline_of(incident):
    publish(incident.traffic, fault_injected=True)
    return build_timeline([fault_at(incident.at)], [incident.traffic])


def texts(timeline):
    return [text.text for text in ElementTree.fromstring(draw_timeline(timeline)).iterfind(".//{*}text")]


def test_a_real_failover_has_its_fault_takeover_and_limit(monkeypatch):
    replay = Replay("patroni-switchover", RUNS["patroni-switchover"]["scenario"], monkeypatch)
    replay.incident.judge(5)
    writes = [write for write in replay.traffic.run.journal.attempts() if write.ok]
    pods = {writes[0].answered_by: "db-0", writes[-1].answered_by: "db-1"}
    replay.traffic.members = SimpleNamespace(aliases=pods, pods=list, entry=None)
    replay.traffic.step_results.primary_by_mark["fault-1"] = "db-0"
    timeline = timeline_of(replay.incident)
    (span,) = timeline.downtimes
    _, takeover, limit = timeline.events
    assert (takeover.at, limit.at) == pytest.approx((span.end, span.start + 5), abs=0.1)
    assert {"fault", "takeover", "limit 5 s", "Down: 2.32 to 2.49 s"} <= set(texts(timeline))


def test_traffic_that_no_step_has_judged_is_drawn_without_a_limit():
    timeline = timeline_of(crash(attempts(SALES, 12)))
    assert "Sales: 120 failed" in texts(timeline)
    assert ([event.kind for event in timeline.events], [span.label for span in timeline.downtimes]) == (
        ["fault"],
        ["Down: 11.85 to 12.15 s"],
    )


def test_a_limit_on_gaps_counts_from_the_longest_gap():
    incident = crash(attempts(SALES, 12))
    results = incident.traffic.step_results
    results.gap_limit_s, results.gaps_judged_since, results.error_limit_percent = 5.0, FAULT, 1.0
    timeline = timeline_of(incident)
    assert timeline.events[-1] == TimelineEvent(5.0, "limit", "limit 5 s")
    assert "Limit: 1 % of requests may fail." in timeline.caption()


def test_a_fault_that_never_began_is_not_marked():
    rejected = [fault_at(float("inf"))]
    assert build_timeline(rejected, []) is None
    timeline = build_timeline(rejected, [crash(attempts(SALES, 12)).traffic])
    assert (timeline.events, len(timeline.lanes)) == ([], 1)


def test_faults_without_traffic_show_their_events():
    faults = [fault_at(100, 10, ended_at=111), fault_at(120, is_proved=False)]
    steps = [TimelineEvent(90, "other", "passed", "before"), TimelineEvent(130, "other", "passed", "it is back")]
    assert build_timeline(faults, [], steps).caption()[:-1] == [
        "0 s: it crashes (db-0)",
        "11 s: fault 1 confirmed to be over",
        "20 s: it crashes (db-0); its effect was not confirmed",
        "30 s: it is back",
    ]


def test_an_hour_is_small_and_keeps_a_single_failure_and_an_unobserved_period():
    seconds = [*range(1000), *range(2000, 3600)]
    sales = [Attempt(SALES, at, at, at, at + 0.01, "fail" if at == 3000 else "ok") for at in seconds]
    timeline = timeline_of(crash(sales))
    marks = [TimelineEvent(at, "other", "pod ready") for at in range(0, 3000, 100)]
    svg = draw_timeline(replace(timeline, events=[*marks, TimelineEvent(1500, "limit", "limit 25 min")]))
    assert len(svg) < 15_000
    assert "limit 25 min" in svg
    assert re.search(r'class="failures" d="M[\d. ]+v5H[^M"]+"', svg), "one bar, below the line"
    assert re.search('class="latency" d="(.*?)"', svg)[1].count("M") == 2, "no line across the unobserved period"


def test_a_distant_limit_does_not_squeeze_the_measurements():
    lane = RequestLane("sales", 1.0, [RequestBucket(at, 1, 0, 0, 0.0) for at in range(10)])
    assert {"limit 600 s →", "10 s"} <= set(texts(FaultTimeline([lane], [TimelineEvent(600, "limit", "limit 600 s")])))


def test_names_are_escaped_and_masked():
    bad = '"><img src=x> password=hunter2hunter2'
    timeline = FaultTimeline(
        [RequestLane(bad, 1, [RequestBucket(0, 1, 1, 1, 1)])], [TimelineEvent(0, "fault", bad, bad)]
    )
    rendered = render_timeline(ScenarioReport(KEPT, timeline=timeline))
    assert ("<img" in rendered, "hunter2" in rendered) == (False, False)


def test_a_scenario_stores_its_timeline_for_the_first_page(monkeypatch, tmp_path):
    attached = []
    monkeypatch.setattr(storage, "attach", attached.append)
    incident = crash(attempts(SALES, 12))
    incident.judge(30)
    expected = timeline_of(incident)
    world = World(MagicMock(), "sales")
    world.traffic = incident.traffic
    timelines.publish_timeline(world)
    assert attached == [], "a harmless scenario has none"
    world.things.put(Injector(world, MagicMock(), MagicMock(), {}, {}, injected=[fault_at(incident.at)]))
    timelines.publish_timeline(world)
    (tmp_path / "data").write_text(json.dumps(json.loads(attached[0].body), allow_nan=False))
    assert storage.timeline_of({"attachments": [{"name": attached[0].name, "source": "data"}]}, tmp_path) == expected


def test_the_chart_of_an_earlier_release_is_shown(tmp_path):
    (tmp_path / "chart").write_text("<svg/>")
    result = {"steps": [{"attachments": [{"name": "What customers got", "source": "chart"}]}]}
    convert_result(result, tmp_path)
    check = ScenarioReport(KEPT, charts=storage.charts_of(result, tmp_path))
    assert "base64,PHN2Zy8+" in render_timeline(check)


@pytest.mark.parametrize("password", ["notes", "events", "label", "12345"])
def test_a_password_that_matches_the_stored_data_does_not_cost_the_report(tmp_path, password):
    redactor = Redactor()
    redactor.register(password)
    timeline = FaultTimeline(events=[TimelineEvent(12345, "fault", "fault")])
    (tmp_path / "data").write_text(redactor.redact(json.dumps(asdict(timeline))))
    assert storage.timeline_of({"attachments": [{"name": "Timeline data", "source": "data"}]}, tmp_path) is None
