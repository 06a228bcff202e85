"""Autoscaling checks: load results, the HPA's state, replica samples, and each matcher's messages."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher
from holdfast.base.matchers.base import mismatch
from holdfast.checks import nodes
from holdfast.checks.autoscaler import autoscaler, latency, load_peak, manual_scaling, samples
from holdfast.checks.autoscaler.autoscaler import PodMetrics
from holdfast.checks.autoscaler.samples import ScalingSample
from holdfast.checks.autoscaler.scaling import ScalingSettings
from holdfast.observer.load import LoadPlan, LoadResult, parse_load_log
from holdfast.scenario.platform.workloads import Pod, WorkloadState
from holdfast.verdicts.attempts import Attempt
from support.tests.fakes.shop_profile import SHOP

PLAN = LoadPlan("http://x/", 2, 2, {"Authorization": "Bearer x"})
AGREED = SHOP.autoscaler
DOWN = {"type": "Pods", "value": 1, "periodSeconds": 15}
SETTINGS = ScalingSettings(10, 15, 20, 0, 30, [DOWN], disabled=False)


def line(seq: int, status: int = 200, late: float = 0.0) -> str:
    """As the generator writes it."""
    planned = 1000 + seq / 2
    outcome = {"outcome": "ok"} if status == 200 else {"outcome": "fail", "error": f"{status} Service Unavailable"}
    times = {"planned": planned, "start": planned + late, "end": planned + late + 0.02}
    return json.dumps({"seq": seq, **times, "status": status, "instance": "django-a", **outcome})


def load_of(*lines: str) -> LoadResult:
    return parse_load_log("\n".join(lines), PLAN)


def test_requests_of_the_load_are_attempts_like_those_of_a_probe() -> None:
    result = load_of("noise", *map(line, range(4)), line(4)[:-9])
    assert [request.planned for request in result.attempts] == [1000, 1000.5, 1001, 1001.5]
    assert [request.instance for request in result.attempts] == ["django-a"] * 4
    assert str(result.judge()) == "kept: 100.00% of 4 requests succeeded"


@pytest.mark.parametrize(
    ("lines", "kind", "reason"),
    [
        ([line(0), line(1)], "inconclusive", "only 2 of 4 planned requests are accounted for"),
        ([line(seq, late=0.4) for seq in range(4)], "inconclusive", "the load generator sent requests 400 ms late"),
        ([line(seq, late=0.4) for seq in range(3)], "inconclusive", "the load generator sent requests 400 ms late"),
        ([line(0), line(1), line(2), line(3, 503)], "broken", "only 75.00% of 4 requests succeeded"),
        ([], "inconclusive", "only 0 of 4 planned requests are accounted for"),
    ],
)
def test_an_off_schedule_or_unanswered_load_is_not_accepted(lines: list[str], kind: str, reason: str) -> None:
    verdict = load_of(*lines).judge()
    assert verdict.kind == kind
    assert reason in verdict.reason


def test_the_plan_does_not_show_its_headers() -> None:
    assert "Bearer" not in repr(PLAN)


@pytest.mark.parametrize(("text", "number"), [("150m", 0.15), ("280Mi", 280 * 2**20), ("2", 2), ("12n", 1.2e-8)])
def test_kubernetes_quantities_are_parsed(text: str, number: float) -> None:
    assert autoscaler.quantity(text) == pytest.approx(number)


@pytest.mark.parametrize(
    ("cores", "mebibytes", "slack", "instances"),
    [(0.05, 500, 1, 3), (0.7, 500, 1, 5), (0.6, 500, 1, 4), (0.61, 500, 0.9, 4), (3, 500, 1, 5), (0.1, 1200, 1, 5)],
)
def test_required_replicas_stay_within_the_profiles_bounds(
    cores: float, mebibytes: float, slack: float, instances: int
) -> None:
    use = {"cpu": cores, "memory": mebibytes * 2**20}
    assert autoscaler.required_replicas(use, 0.05, AGREED, slack) == instances


@pytest.mark.parametrize(
    ("cores", "size", "after"),
    [(0.4, 3, 3), (0.49, 3, 3), (0.51, 3, 4), (0.61, 3, 5), (0.64, 4, 4), (0.67, 4, 5), (0.9, 5, 5), (0.1, 5, 5)],
)
def test_the_autoscaler_must_grow_when_the_use_is_more_than_a_tenth_above_its_target(
    cores: float, size: int, after: int
) -> None:
    use = {"cpu": cores, "memory": 2.0**28}
    assert autoscaler.expected_replicas(use, 0.05, AGREED, size) == after


HPA: dict[str, Any] = {
    "spec": {
        "scaleTargetRef": {"kind": "Deployment", "name": "django"},
        "minReplicas": 3,
        "maxReplicas": 5,
        "metrics": [
            {"type": "Resource", "resource": {"name": "cpu", "target": {"averageUtilization": 300}}},
            {"type": "Resource", "resource": {"name": "memory", "target": {"averageValue": "280Mi"}}},
        ],
    },
    "status": {
        "desiredReplicas": 3,
        "currentMetrics": [
            {
                "type": "Resource",
                "resource": {"name": "cpu", "current": {"averageUtilization": 20, "averageValue": "9m"}},
            },
            {"type": "Resource", "resource": {"name": "memory", "current": {"averageValue": "150Mi"}}},
        ],
        "conditions": [{"type": "AbleToScale", "status": "True"}, {"type": "ScalingActive", "status": "True"}],
    },
}
FRESH = PodMetrics({"cpu": 0.1}, {"a": 8.0, "b": 9.0})
VIEW = autoscaler.parse_autoscaler(HPA, FRESH, ["a", "b"])
STRICTER = {"type": "Resource", "resource": {"name": "cpu", "target": {"averageUtilization": 30}}}
EXTERNAL = {"type": "External", "external": {"metric": {"name": "queue"}, "target": {"averageValue": "1"}}}


def aiming_also_at(target: dict[str, Any]) -> autoscaler.AutoscalerView:
    return autoscaler.parse_autoscaler(
        {**HPA, "spec": {**HPA["spec"], "metrics": [target, *HPA["spec"]["metrics"]]}}, FRESH, ["a"]
    )


SAMPLE = ScalingSample(10.0, 3, ["a", "b", "c"], ["a", "b", "c"], {"cpu": 0.1, "memory": 2.0**28}, 3)
GROWN = ScalingSample(40.0, 5, list("abcde"), list("abcde"), {"cpu": 0.8, "memory": 2.0**29}, 5)
LOAD_PEAK: Any = SimpleNamespace(
    system=SimpleNamespace(profile=SHOP),
    settings=SETTINGS,
    cpu_request=0.05,
    samples=[SAMPLE, *(replace(GROWN, at=40.0 + at) for at in range(60))],
    samples_under_load=[SAMPLE, *(replace(GROWN, at=40.0 + at) for at in range(60))],
    longest_sample_gap=1.0,
    max_desired=5,
    initial_pods=frozenset("abc"),
    result=load_of(*map(line, range(4))),
    scaled_down_at=200.0,
)


def peak_with(**changes: Any) -> Any:
    return SimpleNamespace(**{**vars(LOAD_PEAK), **changes})


REST = [replace(SAMPLE, at=200.0 + at) for at in range(30)]
FALLING = peak_with(samples=[GROWN, replace(GROWN, desired=4), *REST])
AGAIN = peak_with(samples=[GROWN, replace(GROWN, desired=4), GROWN, *REST])
BELOW = peak_with(samples=[GROWN, *REST, replace(SAMPLE, at=231.0, desired=2, living=["a", "b"])])
BUSIER = replace(SAMPLE, use={"cpu": 0.52, "memory": 2.0**28}, required=4)  # as much to do as for four
GROWTH = load_peak.ScaleUp(LOAD_PEAK, 5, 35.0, [])
QUOTA = replace(GROWN, ready=list("abcd"), obstacles=["quota forbids further pods: exceeded quota"])
BLIND = replace(SAMPLE, use={}, required=0, obstacles=[f"{autoscaler.NO_METRICS} (503)"])
SILENT = replace(GROWN, unresponsive=["e"])
POD = Pod("a", "u", "ip", "holdfast-1", True, "r", {}, 0, False, "")
PART = WorkloadState("application", "django", True, 2, 2, True, "r", [POD, replace(POD, name="b")], None)
MOVED = nodes.Rescheduling([PART], "holdfast-3", [], ["redis-2"])
AWAY = replace(PART, pods=[POD, replace(POD, name="b", node="holdfast-3")])


class Case:
    """A matcher, something it accepts, and things it refuses, each with words of the mismatch."""

    def __init__(self, matcher: ComplaintMatcher[Any], good: Any, *bad: tuple[Any, str]) -> None:
        self.matcher, self.good, self.bad = matcher, good, bad


CASES: dict[str, Callable[[], Case]] = {
    "sees fresh figures": lambda: Case(
        autoscaler.has_fresh_metrics(60),
        VIEW,
        (autoscaler.AutoscalerView(exists=False), "there is no HPA"),
        (
            replace(VIEW, pod_metrics=PodMetrics(error="503")),
            "autoscaler has no metrics: metrics API not available (503)",
        ),
        (replace(VIEW, current_metrics={"cpu": "20 %"}), "sees no memory use"),
        (replace(VIEW, conditions={"ScalingActive": "FailedGet: x"}), "not ScalingActive: FailedGet: x"),
        (replace(VIEW, pod_metrics=PodMetrics({}, {"a": 8.0, "b": 75.0})), "the metrics of b are 75 s old"),
        (replace(VIEW, ready_pods=["a", "b", "c"]), "there are no metrics of c"),
        (replace(VIEW, ready_pods=[]), "no pod is ready"),
    ),
    "holds what was agreed": lambda: Case(
        autoscaler.matches_profile(AGREED, "Deployment django"),
        VIEW,
        (replace(VIEW, minimum=2), "minReplicas is 2 instead of 3"),
        (replace(VIEW, maximum=50), "maxReplicas is 50 instead of 5"),
        (replace(VIEW, scale_target="Deployment nginx"), "scaleTargetRef is Deployment nginx"),
        (replace(VIEW, targets={"cpu": "30 %", "memory": "280Mi"}), "target of CPU is 30 % instead of 300 %"),
        (replace(VIEW, targets={"cpu": "300 %"}), "target of memory is not set instead of 280Mi"),
        (aiming_also_at(STRICTER), "an extra target for CPU is not in the profile"),
        (aiming_also_at(EXTERNAL), "an extra target for External is not in the profile"),
        (autoscaler.AutoscalerView(exists=False), "there is no HPA"),
    ),
    "size corrected": lambda: Case(
        manual_scaling.is_within_bounds(AGREED),
        SAMPLE,
        (replace(SAMPLE, desired=2), "2 replicas are desired, but the profile allows 3 to 5"),
        (replace(SAMPLE, desired=6), "6 replicas are desired"),
        (replace(SAMPLE, ready=["a"]), "1 of 3 replicas are ready"),
        (replace(SAMPLE, living=[*"abcdef"]), "3 of 6 replicas are ready, 3 are desired"),
    ),
    "smallest size": lambda: Case(
        load_peak.has_replica_count(3),
        SAMPLE,
        (GROWN, "the extra replicas were not removed: 5 are desired"),
        (replace(GROWN, obstacles=[autoscaler.NO_METRICS]), autoscaler.NO_METRICS),
        (replace(SAMPLE, living=["a", "b"], ready=["a", "b"]), "2 alive"),
        (replace(SAMPLE, desired=2), "only 2 replicas are desired, the profile's minimum is 3"),
    ),
    "has grown": lambda: Case(
        load_peak.scaled_up_within(120),
        GROWTH,
        (
            replace(GROWTH, load_peak=peak_with(max_desired=4)),
            "4 replicas were desired, usage and target require 5: 800m",
        ),
        (
            replace(GROWTH, grown_after=None, load_peak=peak_with(samples_under_load=[SAMPLE, QUOTA])),
            "quota forbids further pods",
        ),
        (
            replace(GROWTH, grown_after=None, load_peak=peak_with(samples_under_load=[SAMPLE, QUOTA])),
            "only 4 of 5 replicas became ready",
        ),
        (
            replace(GROWTH, load_peak=peak_with(max_desired=3, settings=replace(SETTINGS, exists=False))),
            "there is no HPA",
        ),
        (
            replace(GROWTH, required=0, load_peak=peak_with(samples_under_load=[BLIND], max_desired=3)),
            "metrics API not available",
        ),
        (replace(GROWTH, grown_after=130.0), "130 s passed"),
        (replace(GROWTH, idle=["e"]), "the new pod e was ready and served no request"),
        (replace(GROWTH, load_peak=peak_with(max_desired=7)), "there were 7 replicas, the profile's maximum is 5"),
        (
            replace(
                GROWTH,
                load_peak=peak_with(result=load_of(*(line(seq, 503) for seq in range(4))), samples_under_load=[SILENT]),
            ),
            "pods receive requests although they do not answer: e",
        ),
    ),
    "stays small": lambda: Case(
        load_peak.stays_at_min_replicas(),
        load_peak.ScaleDown(FALLING),
        (load_peak.ScaleDown(AGAIN), "the replicas rose again from 4 to 5 after a scale-down"),
        (load_peak.ScaleDown(BELOW), "there were only 2 replicas, the profile's minimum is 3"),
        (load_peak.ScaleDown(BELOW), "minReplicas did not hold: 2 replicas"),
    ),
    "parts elsewhere": lambda: Case(
        nodes.are_rescheduled(),
        MOVED,
        (replace(MOVED, states=[AWAY]), "application django has 1 of 2 replicas on other nodes"),
        (replace(MOVED, states=[AWAY], staying=["b tolerates"]), "stay assigned to the lost node: b tolerates"),
        (replace(MOVED, states=[]), "no workload without volumes"),
    ),
}


@pytest.mark.parametrize("name", CASES)
def test_a_matcher_accepts_what_is_promised(name: str) -> None:
    case = CASES[name]()
    assert case.matcher.matches(case.good), mismatch(case.matcher, case.good)


@pytest.mark.parametrize(
    ("name", "number"), [(name, number) for name in CASES for number in range(len(CASES[name]().bad))]
)
def test_a_matcher_rejects_a_violation_with_its_reason(name: str, number: int) -> None:
    case = CASES[name]()
    bad, text = case.bad[number]
    assert not case.matcher.matches(bad)
    assert text in mismatch(case.matcher, bad)


UNKNOWN: dict[str, tuple[Callable[[], ComplaintMatcher[Any]], Any]] = {
    "a load without end": (
        lambda: load_peak.scaled_up_within(120),
        replace(GROWTH, load_peak=peak_with(result=replace(LOAD_PEAK.result, planned=5))),
    ),
    "no load": (lambda: load_peak.scaled_up_within(120), replace(GROWTH, load_peak=peak_with(result=None))),
    "too little load": (lambda: load_peak.scaled_up_within(120), replace(GROWTH, required=3)),
    "a gap in the samples": (
        lambda: load_peak.scaled_up_within(120),
        replace(GROWTH, load_peak=peak_with(longest_sample_gap=16.0)),
    ),
    "a gap in the samples during scale-down": (
        load_peak.stays_at_min_replicas,
        load_peak.ScaleDown(peak_with(samples=FALLING.samples, longest_sample_gap=16.0)),
    ),
    "never small again": (load_peak.stays_at_min_replicas, load_peak.ScaleDown(peak_with(scaled_down_at=None))),
}  # fmt: skip


@pytest.mark.parametrize("name", UNKNOWN)
def test_missing_evidence_is_inconclusive(name: str) -> None:
    matcher, value = UNKNOWN[name]
    with pytest.raises(Unknown):
        matcher().matches(value)


def test_each_scaling_problem_is_reported_once() -> None:
    assert samples.scaling_problems([QUOTA, QUOTA, SILENT]) == [
        "quota forbids further pods: exceeded quota",
        "pods receive requests although they do not answer: e",
    ]
    assert samples.longest_pause([SAMPLE]) == float("inf")
    assert samples.longest_pause([SAMPLE, GROWN]) == 30.0


def test_time_budgets_follow_the_live_settings() -> None:
    assert SETTINGS.scale_up_budget().seconds == 60
    assert SETTINGS.scale_down_budget(5, 3).seconds == 30 + 15 + 10 + 15 + 30
    half = replace(SETTINGS, scale_down_policies=[{"type": "Percent", "value": 50, "periodSeconds": 60}])
    assert half.steps(10, 3) == 2  # 10, 5, 3: whole instances only
    assert replace(SETTINGS, disabled=True).scale_down_blockers()


def attempt(at: float, *, good: bool = True, by: str = "", late: float = 0.0) -> Attempt:
    begun, error = at + late, "" if good else "503"
    return Attempt("looks", int(at * 10), at, begun, begun + 0.1, "ok" if good else "fail", error, instance=by)


def test_latency_counts_from_the_scheduled_start_and_failures_name_pods() -> None:
    summary = latency.summarize_latency(
        [
            attempt(9, late=3.0),
            attempt(20, good=False),
            attempt(39, good=False, by="django-z"),
            attempt(41, good=False),
        ],
        [SAMPLE, replace(GROWN, at=40), replace(SILENT, at=42, not_listening=["e"])],
        5.0,
        lambda moment: moment,
    )
    assert summary.p95 == pytest.approx(3.1)
    assert [failure.suspects for failure in summary.failures] == [
        "starting or stopping: d, e",
        "django-z",
        "not responding: e",
    ]
    assert summary.failures[0].at == 15.0
    assert summary.not_listening == ["e"]


@pytest.mark.parametrize("way", ["scaleUp", "scaleDown"])
def test_disabled_scaling_differs_from_the_profile(way: str) -> None:
    body = {**HPA, "spec": {**HPA["spec"], "behavior": {way: {"selectPolicy": "Disabled"}}}}
    problems = autoscaler.matches_profile(AGREED, "Deployment django").complaints(
        autoscaler.parse_autoscaler(body, FRESH, [])
    )
    assert problems == [f"{way} is switched off (selectPolicy: Disabled)"]
