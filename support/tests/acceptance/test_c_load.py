"""The program that makes load: what it tells an entrance, and one load made by several pods."""

from __future__ import annotations

import json
import subprocess
from collections import Counter
from pathlib import Path

import pytest

from holdfast.base.progress import ProgressReporter
from holdfast.clusters import load_generator
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.install import NAMESPACE
from holdfast.observer.load import LoadPlan, LoadRun
from holdfast.profiles import load_profile
from holdfast.profiles.observer import OWN_IMAGE, ObserverSection
from holdfast_lab.embedded.layout import EmbeddedNode
from support.tests.acceptance.accounts import administrator
from support.tests.acceptance.conftest import within
from support.tests.fakes.small_api import make_certificate, small_api

pytestmark = pytest.mark.acceptance

SOON_S = 90.0  # seconds for pods to start, and for a short load


def test_the_host_header_is_sent_as_the_tls_server_name(tmp_path: Path) -> None:
    program, _ = load_generator.build_for_cluster(administrator(), ProgressReporter())
    with small_api(make_certificate(tmp_path)) as api:
        target = {"method": "GET", "url": f"{api.url}/", "header": {"Host": ["shop.local:443"]}}
        plan = json.dumps({"target": target, "rate": 2, "seconds": 1, "within": 5})
        subprocess.run([program], env={"LOAD_PLAN": plan}, capture_output=True, check=True)
        assert set(api.called) == {"shop.local"}


def test_load_above_the_limit_per_pod_is_split_and_the_results_are_merged() -> None:
    cluster, source = administrator(), ObserverSection(image=OWN_IMAGE, load_per_pod=10)
    ClusterObserver(cluster).ensure(source, SOON_S)  # with the suite's namespace
    host = {"Host": load_profile("jewelry-shop").site.host}
    plan = LoadPlan(f"http://{EmbeddedNode(1).address}/health/live/", rate=30, seconds=20, headers=host)
    load = LoadRun(cluster, plan, load_generator.install_load_generator(cluster, source, ProgressReporter()), "several")
    load.start()
    try:
        assert within(SOON_S, load.has_finished), load.start_delay_reason()
        pods, result = cluster.list("pods", NAMESPACE, labels=f"job-name={load.name}"), load.read()
    finally:
        load.remove()
    assert len(pods) == 3
    assert len({pod["spec"]["nodeName"] for pod in pods}) > 1, "the scheduler prefers other nodes, but may share one"
    assert result.judge().kept, result.judge()
    assert Counter(attempt.seq for attempt in result.attempts)[0] == 3, "the requests of each pod are there"
