"""The latency and resource usage of a run."""

from __future__ import annotations

import json
import threading
from collections.abc import Callable, Mapping
from dataclasses import asdict
from pathlib import Path
from unittest import mock

from holdfast.checks.quota.during_run import _summarize_usage, record_resource_usage
from holdfast.facts.metrics import LatencyStats, RunUsage, read_resource_usage
from holdfast.kube import Cluster, Forbidden, NotFound
from holdfast.profiles import Profile
from holdfast.report.metrics import read_latencies
from holdfast.scenario.traffic.response_times import attach_response_times
from support.tests.controls.customers import FAULT, RATE, attempts, ended
from support.tests.fakes.faults_fakes import FakeCluster
from support.tests.fakes.shop_profile import SHOP
from support.tests.patience import HUNG_S


def test_percentiles_are_computed_over_all_responses(tmp_path: Path) -> None:
    """They cannot be averaged: here that would give 505 ms for 95 % of the answers."""
    slow, quick = ({1000: 10}, {10: 990})
    for number, took in enumerate((slow, quick)):
        (tmp_path / f"{number}.json").write_text(json.dumps(asdict(LatencyStats("sales", "always", 5.0, number, took))))
        attached = [{"name": "How long answers took", "source": f"{number}.json"}]
        body = {"name": f"{number}", "status": "passed", "stop": number, "attachments": attached}
        (tmp_path / f"{number}-result.json").write_text(json.dumps(body))
    (both,) = read_latencies(tmp_path)
    assert (both.served, both.failed, both.seconds, both.average) == (1000, 1, 10.0, 19.9)
    assert (both.percentile_ms(95), both.percentile_ms(99), both.percentile_ms(100)) == (10, 10, 1000)


def test_failed_requests_have_no_latency() -> None:
    nobody = LatencyStats.from_latencies("sales", "always", 1.0, [None, None])
    assert (nobody.failed, nobody.served, nobody.average, nobody.percentile_ms(95)) == (2, 0, 0, 0)


def test_latencies_before_and_after_a_fault_are_separate(monkeypatch) -> None:
    run = ended(attempts("sales", away=12.0))
    run.journal.marks = {"after": FAULT + 1, "before": FAULT}
    attached = []
    monkeypatch.setattr(LatencyStats, "attach", lambda answers: attached.append(answers))
    attach_response_times(run.journal, "sales", "sales at the entrance")
    before, since = attached
    assert (before.who, before.served, before.failed) == ("sales at the entrance", FAULT * RATE, 0)
    assert (since.failed, since.percentile_ms(99)) == (12 * RATE, 50)


def measured(folder: Path, connect: Callable[[], Cluster], profiles: Mapping[str, Profile]) -> RunUsage:
    """What is left of a run that is over as soon as somebody has begun to look."""
    begun = threading.Event()

    def connecting() -> Cluster:
        begun.set()
        return connect()

    with record_resource_usage(folder, connecting, profiles):
        assert begun.wait(HUNG_S)
    return read_resource_usage(folder)


def test_usage_of_an_intermittent_workload_stays_within_the_total() -> None:
    web, cache = (0.4, 90.0), (0.1, 10.0)
    summaries = _summarize_usage(
        [{"web": web, "cache": cache, "altogether": (0.5, 100.0)}, {"cache": cache, "altogether": cache}]
    )
    assert [(usage.part, usage.memory) for usage in summaries] == [("cache", 10), ("web", 45), ("altogether", 55)]


def test_usage_of_a_workload_is_summed_over_its_pods(tmp_path: Path) -> None:
    cluster = FakeCluster()
    for name, cores, memory in (
        ("redis-0", "250m", "512Mi"),
        ("redis-1", "750m", "512Mi"),
        ("redis-sentinel-0", "1500u", "1Gi"),
        ("somebody", "0", "1Gi"),
    ):
        used = [{"name": "one", "usage": {"cpu": cores, "memory": memory}}]
        body = {"metadata": {"name": name}, "timestamp": "2026-01-01T00:00:00Z", "containers": used}
        cluster.put("podmetrics", body, SHOP.cluster.namespace)
    seen = measured(tmp_path, cluster.as_cluster, {"jewelry-shop": SHOP})
    assert seen.samples == 1
    assert [(usage.part, usage.most_cores, usage.memory / 2**30) for usage in seen.parts] == [
        ("cache", 1.0, 1.0),
        ("cache sentinel", 0.0015, 1.0),
        ("everything else", 0.0, 1.0),
        ("altogether", 1.0015, 3.0),
    ]


def test_unmeasurable_usage_has_a_reason_and_does_not_stop_the_run(tmp_path: Path) -> None:
    def refuse() -> Cluster:
        raise Forbidden(403, "Forbidden", "pods.metrics.k8s.io is forbidden")

    assert "pods.metrics.k8s.io is forbidden" in measured(tmp_path, refuse, {"jewelry-shop": SHOP}).missing
    absent = mock.Mock(**{"list.side_effect": NotFound(404, "no Kubernetes answer", "404 page not found")})
    assert "has no metrics API" in measured(tmp_path, lambda: absent, {"jewelry-shop": SHOP}).missing
    assert measured(tmp_path, FakeCluster().as_cluster, {"jewelry-shop": SHOP}).missing.endswith("for any pod")
    assert read_resource_usage(tmp_path / "elsewhere").missing == "only `holdfast test` measures it"
