"""The chart of a load spike, from the recorded requests and samples to the SVG."""

import re
from datetime import UTC, datetime
from types import SimpleNamespace

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.autoscaler.scaling_chart import build_chart
from holdfast.report.timeline.autoscaling import draw_autoscaling
from holdfast.verdicts.attempts import Attempt


def requests(start, end, rate, failing=()):
    attempts = []
    for seq in range((end - start) * rate):
        at = start + seq / rate
        latency, outcome = (1.5, "fail") if seq in failing else (0.02, "ok")
        attempts.append(Attempt("pages", seq, at, at, at + latency, outcome))
    return attempts


def load_peak(**changes):
    """A spike of 60 s. The observer's clock and the cluster's both show 1000 when it begins."""
    began = SYSTEM_CLOCK.now()
    samples = [
        SimpleNamespace(at=began + at, desired=desired, ready=["pod"] * ready, required=required)
        for at, desired, ready, required in [(-10, 2, 2, 0), (10, 2, 2, 5), (20, 5, 2, 5), (30, 5, 5, 2), (90, 2, 2, 2)]
    ]
    fields = {
        "began": began,
        "ended": began + 60,
        "scaled_down_at": began + 90,
        "samples": samples,
        "result": SimpleNamespace(attempts=requests(1000, 1060, 50, failing=range(600, 640))),
        "traffic": SimpleNamespace(
            leading="pages",
            attempts=lambda _: requests(990, 1100, 10),
            run=SimpleNamespace(to_suite_time=lambda at: at - 1000 + began),
        ),
        "system": SimpleNamespace(
            cluster=SimpleNamespace(now=lambda: datetime.fromtimestamp(1000 + SYSTEM_CLOCK.now() - began, UTC)),
            profile=SimpleNamespace(autoscaler=SimpleNamespace(min=2, max=5)),
        ),
    }
    return SimpleNamespace(**fields | changes)


def test_both_clocks_count_from_the_start_of_the_spike():
    steady, spike = build_chart(load_peak()).lanes
    assert -12 <= steady.buckets[0].start <= -10
    assert -2 <= spike.buckets[0].start <= 0


def test_the_chart_shows_load_replicas_and_latency():
    svg = draw_autoscaling(build_chart(load_peak()))
    for text in ("Steady traffic: up to 10/s, 0 failed", "/s, 40 failed", "Latency (load spike): up to 1.5 s"):
        assert text in svg
    assert "back at minReplicas" in svg
    paths = dict(re.findall(r'<path class="replicas (\w+)" d="M([\d.]+)', svg))
    assert float(paths["needed"]) > float(paths["ready"]), "the first sample has no metrics"


def test_a_spike_that_ended_before_any_result_is_drawn():
    peak = load_peak(ended=0.0, scaled_down_at=None, samples=[], result=None)
    peak.traffic.attempts = lambda _: []
    svg = draw_autoscaling(build_chart(peak))
    assert "maximum 5" in svg
    assert "spike over" not in svg
