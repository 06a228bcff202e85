"""Scaling and load faults against a fake cluster, and what replica samples show about pods in service."""

from __future__ import annotations

import base64
import json
import secrets
import subprocess
import sys
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Refusal, Unknown
from holdfast.base.progress import ProgressReporter
from holdfast.checks import load_ramp
from holdfast.checks.autoscaler import load_calibration, load_peak, samples
from holdfast.checks.autoscaler.autoscaler import read_pod_metrics
from holdfast.checks.autoscaler.samples import ScalingSample
from holdfast.checks.quota import usage
from holdfast.clusters import load_generator
from holdfast.faults.intents import ByPatch
from holdfast.faults.proof import FaultFailed
from holdfast.faults.sizes import ReplicasSet
from holdfast.observer import load as loading
from holdfast.observer.load import Generator, LoadPlan, LoadResult, LoadRun, merge_load_results
from holdfast.profiles import load_profile
from holdfast.profiles.observer import ObserverSection
from holdfast.programs import go_build
from holdfast.scenario.platform.workloads import Workload, read_pod
from support.tests.checks.test_autoscaler import BUSIER, GROWN, SAMPLE, attempt
from support.tests.controls.table_growth import every_second, story
from support.tests.explained import raises_explained
from support.tests.fakes.faults_fakes import FakeCluster, node_object
from support.tests.fakes.platforms import on_cluster
from support.tests.fakes.shop_profile import SHOP

PLAN = LoadPlan("http://x/", 2, 2, {"Authorization": "Bearer x"})
_REPLACED = replace(SAMPLE, living=["a", "b", "d"], ready=["a", "b", "d"])


def sized(size: int, generation: int) -> dict[str, Any]:
    return {"metadata": {"name": "django", "uid": "1", "generation": generation}, "spec": {"replicas": size}}


def test_manual_scaling_is_verified_and_reverted_unless_corrected() -> None:
    fake, fault = FakeCluster(), ReplicasSet("shop", "django", 6)
    fake.put("deployments", sized(3, 1), "shop")
    assert fault.precheck(fake.as_cluster()) == "3 replicas"
    fault.inject(fake.as_cluster())
    with pytest.raises(FaultFailed):
        fault.verify_injected(fake.as_cluster(), 1)
    fake.put("deployments", sized(6, 2), "shop")
    assert fault.verify_injected(fake.as_cluster(), 1) == "django was set from 3 to 6 replicas"
    fault.revert(fake.as_cluster())
    assert fault.verify_reverted(fake.as_cluster(), 1) == "django has 3 replicas"
    mutations = len(fake.mutations)
    fault.revert(fake.as_cluster())
    assert len(fake.mutations) == mutations
    with pytest.raises(Refusal):
        ReplicasSet("shop", "django", 3).precheck(fake.as_cluster())


def test_a_stopped_workload_has_no_pods_and_gets_its_replicas_back() -> None:
    fake, pods = FakeCluster(), [read_pod(pod("django-a", "10.0.0.1"))]
    fake.put("deployments", sized(2, 1), "shop")
    fake.put("pods", pod("django-a", "10.0.0.1"), "shop")
    system: Any = SimpleNamespace(platform=on_cluster(fake), profile=SHOP.seen_from("shop"))
    fault = Workload(system, "application").scale_down_fault(pods, 20.0)
    assert (fault.precheck(fake.as_cluster()), fault.seconds) == ("2 replicas", 20.0)
    fault.inject(fake.as_cluster())
    with pytest.raises(FaultFailed, match="must be gone"):
        fault.verify_injected(fake.as_cluster(), 0.05)
    fake.delete("pods", "django-a", "shop")
    assert fault.verify_injected(fake.as_cluster(), 1) == "django has no replicas"
    with pytest.raises(Refusal, match="already scaled down"):
        Workload(system, "application").scale_down_fault(pods, 20.0).precheck(fake.as_cluster())
    (remedy,) = fault.remedies()
    assert isinstance(remedy, ByPatch)
    assert remedy.patch == [{"op": "replace", "path": "/spec/replicas", "value": 2}]
    with pytest.raises(FaultFailed, match="no replica"):
        fault.verify_reverted(fake.as_cluster(), 1)
    fault.revert(fake.as_cluster())
    assert fault.verify_reverted(fake.as_cluster(), 1) == "django is scaled back to 2 replicas"


class FakeJobs(FakeCluster):
    """Gives what it makes an identity, as the real one does."""

    def create(self, kind: str, body: Any, namespace: str | None = None) -> Any:
        super().create(kind, body, namespace)
        return self.get(kind, body["metadata"]["name"], namespace)


GENERATOR = Generator(
    ObserverSection(image="python:3.11", pull_secret="key"), {"kubernetes.io/arch": "arm64"}, ["one", "two"]
)


def test_the_load_ends_by_itself_and_its_token_is_in_the_secret_only() -> None:
    fake = FakeJobs()
    load = LoadRun(fake.as_cluster(), PLAN, GENERATOR, "r1")
    load.start()
    job, secret = (fake.get(kind, load.name, "holdfast") for kind in ("jobs", "secrets"))
    assert job["spec"]["activeDeadlineSeconds"] < 120  # two seconds of load, and time to start
    assert job["spec"]["ttlSecondsAfterFinished"]
    assert job["spec"]["template"]["spec"]["securityContext"]["seccompProfile"] == {"type": "RuntimeDefault"}
    assert "Bearer x" not in json.dumps(job)
    assert json.loads(secret["stringData"]["LOAD_PLAN_0"])["target"]["header"] == {"Authorization": ["Bearer x"]}
    # It goes with the Job from its first moment on, also when the suite dies at once.
    assert secret["metadata"]["ownerReferences"][0]["uid"] == job["metadata"]["uid"]
    assert fake.mutations == ["create jobs", "create secrets"]
    assert not load.has_finished()
    fake.put("jobs", {**job, "status": {"conditions": [{"type": "Complete", "status": "True"}]}}, "holdfast")
    assert load.has_finished()
    load.remove()
    assert not fake.objects


@pytest.mark.process
def test_the_load_generator_is_built_and_run_without_a_registry(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    program, given, cluster = tmp_path / "built", tmp_path / "parts", FakeCluster()
    program.write_text(
        f"#!/bin/sh\necho $LOAD_PLAN$HTTP_PROXY$https_proxy\n# {secrets.token_hex(5000)}\n"
    )  # too random to be packed well
    given.mkdir()

    def apply(body: dict[str, Any], namespace: str) -> None:
        assert namespace == "holdfast"
        for name, part in body["binaryData"].items():
            (given / name).write_bytes(base64.b64decode(part))

    monkeypatch.setattr(cluster, "apply", apply, raising=False)
    monkeypatch.setattr(go_build, "build", lambda *_: program)
    monkeypatch.setattr(load_generator, "_CHUNK_SIZE", 1000)
    cluster.put("nodes", node_object("off", ready=False))
    with pytest.raises(Refusal, match="No node can run"):
        load_generator.build_for_cluster(cluster.as_cluster(), ProgressReporter())
    for name, architecture, taints in (("virtual", "amd64", [{"effect": "NoSchedule"}]), ("one", "arm64", [])):
        metadata = {"name": name, "labels": {"kubernetes.io/arch": architecture}}
        cluster.put("nodes", node_object(name) | {"metadata": metadata, "spec": {"taints": taints}})
    generator = load_generator.install_load_generator(
        cluster.as_cluster(), ObserverSection(image="python:3.11"), ProgressReporter()
    )
    assert (len(generator.parts), generator.node_selector) == (
        len(list(given.iterdir())),
        {"kubernetes.io/arch": "arm64"},
    )
    assert len(generator.parts) > 3
    start = loading._START.replace(loading._PARTS, str(given)).replace(loading._PROGRAM, str(tmp_path))
    plans = {"LOAD_PLAN_0": "none", "LOAD_PLAN_1": "all", "JOB_COMPLETION_INDEX": "1"}
    plans |= dict.fromkeys(("HTTP_PROXY", "https_proxy"), "http://proxy.invalid")
    done = subprocess.run([sys.executable, "-c", start], env=plans, capture_output=True, check=True)
    assert done.stdout == b"all\n"


@pytest.mark.parametrize(
    ("rate", "seconds", "shares"), [(500, 60, [500]), (1001, 60, [333, 334, 334]), (200, 240, [100, 100])]
)
def test_a_load_too_large_for_one_pod_is_split(rate: int, seconds: int, shares: list[int]) -> None:
    assert replace(PLAN, rate=rate, seconds=seconds).rates_per_pod(500) == shares


@pytest.mark.parametrize(
    ("begun", "said"), [([0, 0.1], "100.00% of 4"), ([0], "only 2 of 4"), ([0, 1], "together for only 50%")]
)
def test_the_requests_of_all_pods_are_judged_together(
    monkeypatch: pytest.MonkeyPatch, begun: list[float], said: str
) -> None:
    def logs(_: str, name: str, container: str) -> str:
        assert container == "load"  # a pod with a sidecar has no other log
        times = [dict.fromkeys(("planned", "start", "end"), float(name) + seq) for seq in range(2)]
        return "\n".join(json.dumps({"seq": seq, "outcome": "ok", **timing}) for seq, timing in enumerate(times))

    fake = FakeJobs()
    monkeypatch.setattr(fake, "logs", logs, raising=False)
    load = LoadRun(fake.as_cluster(), PLAN, replace(GENERATOR, source=ObserverSection(load_per_pod=1)), "r1")
    load.start()
    for start_time in begun:
        metadata = {"name": str(start_time), "labels": {"job-name": load.name}}
        fake.put("pods", {"metadata": metadata, "status": {"phase": "Running"}}, "holdfast")
    assert said in load.read().judge().reason
    assert bool(load.start_delay_reason()) == (len(begun) == 1)


@pytest.mark.parametrize(("sidecar", "own"), [("running", "terminated"), ("terminated", "running")])
def test_the_load_is_over_when_its_own_container_has_ended(sidecar: str, own: str) -> None:
    fake = FakeJobs()
    load = LoadRun(fake.as_cluster(), PLAN, GENERATOR, "r1")
    load.start()
    statuses = [{"name": "istio-proxy", "state": {sidecar: {}}}, {"name": "load", "state": {own: {}}}]
    metadata = {"name": "pod", "labels": {"job-name": load.name}}
    fake.put("pods", {"metadata": metadata, "status": {"containerStatuses": statuses}}, "holdfast")
    assert load.has_finished() == (own == "terminated")


def test_an_unschedulable_load_pod_is_reported() -> None:
    fake = FakeJobs()
    load = LoadRun(fake.as_cluster(), PLAN, GENERATOR, "r1")
    full = {"type": "PodScheduled", "status": "False", "message": "0/3 nodes are available: 3 Insufficient cpu"}
    body = {"metadata": {"name": "l", "labels": {"job-name": load.name}}, "status": {"phase": "Pending"}}
    fake.put("pods", {**body, "status": {"phase": "Pending", "conditions": [full]}}, "holdfast")
    assert load.start_delay_reason() == "cannot be scheduled: 0/3 nodes are available: 3 Insufficient cpu"


def test_a_rejected_load_pod_reports_the_api_error() -> None:
    fake = FakeJobs()
    load = LoadRun(fake.as_cluster(), PLAN, GENERATOR, "r1")
    load.start()
    assert load.start_delay_reason() == "no request has been made yet"
    fake.put("events", {"metadata": {"name": "e"}, "message": "Error creating: exceeded quota"}, "holdfast")
    assert load.start_delay_reason() == "exceeded quota"


def test_every_request_of_a_load_is_counted() -> None:
    assert replace(PLAN, rate=12, seconds=240).requests == 2880
    assert replace(PLAN, rate=200, seconds=120, grows=90).requests == 30 * 200 + 90 * 100


def test_load_latency_counts_from_each_scheduled_start() -> None:
    served = [replace(attempt(at / 10), planned=at / 10 - 0.2, end=at / 10 + 0.4) for at in range(100)]
    got = load_ramp.summarize_load(
        LoadResult((*served[:95], *(replace(request, outcome="fail") for request in served[95:])), 100), 10
    )
    assert (got.requests, got.failed, round(got.p95, 3)) == (100, 5, 0.6)
    with raises_explained(Unknown, headline="schedule.* 100 of 200"):
        load_ramp.summarize_load(LoadResult(tuple(served), 200), 10)


def test_a_quiet_beginning_does_not_hide_a_slow_peak() -> None:
    served = tuple(replace(attempt(at / 10), end=at / 10 + (0.9 if at >= 97 else 0.1)) for at in range(100))
    waited = [load_ramp.summarize_load(LoadResult(served, 100), 10, grows).p95 for grows in (0, 8)]
    assert waited == pytest.approx([0.1, 0.9])


def pod(name: str, ip: str) -> dict[str, Any]:
    status = {"podIP": ip, "phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
    return {"metadata": {"name": name, "uid": name}, "status": status}


def test_an_endpoint_that_is_not_listening_differs_from_a_busy_one() -> None:
    """Each is asked until it has answered once."""

    class Seen:
        def now(self) -> datetime:
            return datetime.now(UTC)

        def get(self, *which: object) -> Any:
            return {"spec": {"replicas": 3}}

        def list(self, kind: str, *which: object) -> list[Any]:
            return []

    errors_by_ip = {
        "1": "",
        "2": "no answer came (not connected: [Errno 111] Connect call failed)",
        "3": "no answer in 1 s",
    }
    asked: list[str] = []

    def exchange(ip: str, within: float) -> str:
        asked.append(ip)
        return errors_by_ip[ip]

    system: Any = SimpleNamespace(
        profile=SHOP,
        namespace="shop",
        cluster=Seen(),
        application="application",
        health_checks={"application": exchange},
        parts=SimpleNamespace(pods=lambda _: [read_pod(pod(name, ip)) for name, ip in ("a1", "b2", "c3")]),
    )
    sampler = samples.Sampler(system, 0.1)
    seen = sampler.take_sample()
    assert (seen.unresponsive, seen.not_listening) == (["b", "c"], ["b"])
    errors_by_ip["2"] = ""
    assert (sampler.take_sample().unresponsive, sampler.take_sample().not_listening) == (["c"], [])
    assert asked == ["1", "2", "3", "2", "3", "3"]
    assert sampler.answered == {"a", "b"}


@pytest.mark.parametrize(
    ("samples", "size", "until", "waited"),
    [
        ([*every_second(10, 40, SAMPLE), *every_second(40, 80, BUSIER)], 4, 75.0, 35 + 25.0),
        (every_second(10, 80, BUSIER), 4, 75.0, 65.0),
        ([*every_second(10, 50, BUSIER), *every_second(50, 80, GROWN)], 5, 50.0, 25.0),
        ([*every_second(10, 15, GROWN), *every_second(15, 50, SAMPLE), *every_second(50, 80, BUSIER)], 4, 60.0, 35.0),
        ([*every_second(10, 50, BUSIER), *every_second(50, 60, SAMPLE), *every_second(60, 80, BUSIER)], 4, 70.0, 60.0),
    ],
    ids=["told later than it was there", "from the beginning", "at once", "a figure in between", "the longest time"],
)
def test_scale_up_time_counts_from_when_replicas_were_required(
    samples: list[ScalingSample], size: int, until: float, waited: float
) -> None:
    assert load_peak._scale_up_delay(story(samples), size, until) == waited


@pytest.mark.parametrize(
    ("use", "more"),
    [(0.44, 3), (0.47, 5), (0.50, 3), (0.526, 0), (0.67, 0), (0.0, 0), (0.3, 19), (0.2, 32)],
    ids=[
        "the last step but one",
        "the last step",
        "nearly",
        "enough",
        "more than enough",
        "nobody tells",
        "too little",
        "never more than twice as much",
    ],
)
def test_the_load_is_raised_according_to_the_latest_metrics(use: float, more: int) -> None:
    agreed = SHOP.autoscaler
    seen = [ScalingSample(float(at), 3, "abc", "abc", {"cpu": use if at > 50 else 9.0}) for at in range(60)]
    starts = [SimpleNamespace(start=at / 20) for at in range(1200)]  # 20 a second for a minute
    run = SimpleNamespace(attempts=lambda _: starts, to_suite_time=lambda moment: moment)
    traffic: Any = SimpleNamespace(run=run, leading="goods")
    assert load_calibration.additional_rate(seen, traffic, 12, 0.05, agreed) == more
    assert load_calibration.additional_rate([*seen, replace(seen[-1], desired=4)], traffic, 12, 0.05, agreed) == 0


def test_the_load_starts_within_the_capacity_of_min_replicas() -> None:
    agreed = SHOP.autoscaler
    assert load_calibration.first_rate(agreed) == 12
    assert load_calibration.first_rate(agreed.model_copy(update={"peak_per_s": 1})) == 1


@pytest.mark.parametrize(
    ("seen", "calm"),
    [
        (every_second(10, 35, SAMPLE), False),
        (every_second(10, 36, SAMPLE), True),
        ([*every_second(10, 40, _REPLACED), *every_second(40, 60, SAMPLE)], False),
        ([*every_second(10, 40, GROWN), *every_second(40, 66, SAMPLE)], True),
        ([*every_second(10, 40, SAMPLE), *every_second(40, 60, BUSIER), *every_second(60, 70, SAMPLE)], False),
        ([*every_second(10, 60, SAMPLE), *every_second(60, 70, replace(SAMPLE, ready=["a", "b"]))], False),
    ],
    ids=["not long enough", "long enough", "replaced", "given back", "a figure that asks for more", "starting"],
)
def test_replicas_are_stable_when_no_recent_sample_requires_more(seen: list[ScalingSample], calm: bool) -> None:
    assert samples.is_stable_for(seen, 25.0) == calm


@pytest.mark.parametrize(
    ("seen", "told"),
    [
        (every_second(10, 129, SAMPLE), False),
        (every_second(10, 132, SAMPLE), True),
        ([*every_second(10, 120, SAMPLE), *every_second(120, 125, GROWN)], True),
    ],
    ids=["of less than the present rate", "told", "grown already"],
)
def test_the_load_waits_for_metrics_of_its_current_rate(seen: list[ScalingSample], told: bool) -> None:
    assert load_peak._has_metrics_or_scaled_up(story(seen), 130.0, seen[-1]) == told


@pytest.mark.parametrize(
    ("seen", "due"),
    [
        (every_second(10, 80, SAMPLE), 3),
        (every_second(10, 80, BUSIER), 4),
        ([*every_second(10, 30, BUSIER), *every_second(30, 80, replace(SAMPLE, desired=4))], 4),
        ([*every_second(10, 30, BUSIER), *every_second(30, 80, SAMPLE)], 3),
        (every_second(10, 80, replace(SAMPLE, desired=4)), 3),
        (every_second(10, 80, replace(SAMPLE, use={})), 0),
    ],
    ids=["nothing", "at the end", "before, and answered", "a moment, not answered", "too eager", "nobody tells"],
)
def test_required_replicas_follow_the_final_usage_or_that_at_scale_up(seen: list[ScalingSample], due: int) -> None:
    assert load_peak._replicas_required_by_peak(story(seen)) == due


@pytest.mark.parametrize("desired", [3, 4])
def test_at_the_edge_of_its_tolerance_the_hpa_may_scale_up_and_need_not(desired: int) -> None:
    seen = replace(SAMPLE, desired=desired, use={"cpu": 0.499})  # the target of three replicas is 0.45
    assert load_peak._replicas_required_by_peak(story(every_second(10, 80, seen))) == desired


def test_two_loads_of_the_same_time_are_judged_as_one() -> None:
    first, other = (LoadResult((attempt(at),), planned) for at, planned in ((0.0, 4), (1.0, 3)))
    assert merge_load_results([first, other]) == LoadResult((*first.attempts, *other.attempts), 7)


def test_the_age_of_metrics_uses_the_clusters_clock() -> None:
    system = MagicMock(profile=load_profile("jewelry-shop"))
    system.cluster.now.return_value = datetime.fromisoformat("2001-01-01T10:00:20Z")  # far from this machine's
    figure = {"metadata": {"name": "web-0"}, "timestamp": "2001-01-01T10:00:00Z"}
    system.cluster.list = lambda kind, *_: [figure] if kind == "podmetrics" else []
    assert read_pod_metrics(system).ages == {"web-0": 20}
    assert [pod_usage.age for pod_usage in usage.read(system).pod_metrics] == [20]
