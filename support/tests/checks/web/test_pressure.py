"""The verdict on a starved pod, and what keeps CPU and memory pressure from being injected."""

from __future__ import annotations

import random
from unittest import mock

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.checks.web import slowdown
from holdfast.checks.workloads.pressure import StarvedPod
from holdfast.faults.node_agent.pressure import require_limit
from holdfast.scenario.incident import Incident
from holdfast.verdicts.attempts import SlowPhase
from support.tests.controls.customers import attempts
from support.tests.controls.table_pressure import starved
from support.tests.discovery import arrangements
from support.tests.discovery.test_fault_list import answer, listed, row
from support.tests.scenario.test_pod_data import EMPTY_DIR, SQLITE, fault, install, refusal

STARVED, EXHAUSTED = fault("cpu-starved", 30), fault("memory-exhausted", 60)


def judge(incident, pods=2):
    incident.world = mock.Mock(incident=incident, blamed_findings=[])
    incident.world.things.find.return_value = StarvedPod("site", "site-0", pods)
    with mock.patch.object(Incident, "await_end"):
        slowdown.assert_others_stay_fast(incident.world, 0.5)


def test_a_service_that_picks_one_of_two_pods_at_random_passes():
    chance = random.Random(1)
    for _ in range(20):
        judge(starved(lambda _: chance.random() < 0.5))


def test_more_pods_must_keep_more_requests_fast():
    incident = starved(lambda attempt: attempt.seq % 3 > 0)
    judge(incident, pods=2)
    with pytest.raises(Broken):
        judge(incident, pods=5)


def test_ten_bad_seconds_are_not_averaged_away():
    incident = starved(lambda attempt: 40 <= attempt.start < 50)
    with pytest.raises(Broken):
        judge(incident, pods=1)
    assert [finding.code for finding in incident.world.blamed_findings] == ["single-replica"]


def test_a_fast_error_does_not_count_as_served():
    assert slowdown.worst_stretch(attempts("page", away=20), 0.5).fast == 0


@pytest.mark.parametrize(("is_slow", "result"), [(True, Broken), (False, Unknown)])
def test_backoff_neither_excuses_a_slowdown_nor_earns_a_pass(is_slow, result):
    incident = starved(lambda _: is_slow)
    incident.traffic.run.journal.slow_phases.append(SlowPhase(32.0, 31.0))
    with pytest.raises(result):
        judge(incident)


def test_too_few_requests_are_inconclusive():
    with pytest.raises(Unknown, match="A verdict needs 60"):
        slowdown.worst_stretch(attempts("page")[::30], 0.5)


def test_data_is_guarded_against_the_restart_that_pressure_causes():
    assert "erased by a restart" in refusal(install(command=SQLITE), EXHAUSTED)
    assert not refusal(install(command=SQLITE), STARVED)
    assert refusal(install(command=SQLITE, livenessProbe={"httpGet": {"port": 8000}}), STARVED)


@pytest.mark.parametrize("injected", [STARVED, EXHAUSTED], ids=lambda injected: injected.kind)
def test_data_is_guarded_against_an_autoscaler_that_answers_the_pressure(injected):
    api = install(EMPTY_DIR, command=SQLITE)
    assert not refusal(api, injected)
    autoscaler = {"name": "books", "min": 1, "max": 3, "cpu_percent": 70}
    assert "emptyDir" in refusal(api, injected, workload={"autoscaler": autoscaler})


@pytest.mark.parametrize(("own", "limit"), [({}, 2), ({"memory": "1Gi"}, 2), ({"cpu": "500m"}, 0.5)])
def test_a_container_without_a_limit_has_that_of_its_pod(own, limit):
    containers = [
        {"name": "proxy", "resources": {"limits": {"cpu": "1"}}},
        {"name": "app", "resources": {"limits": own}},
    ]
    assert (
        require_limit({"spec": {"resources": {"limits": {"cpu": "2"}}, "containers": containers}}, "app", "cpu")
        == limit
    )


def test_profile_check_says_which_limit_is_missing(monkeypatch):
    answer(monkeypatch, 0)
    profile = {
        "promises": ["web"],
        "also_promises": ["WB-119", "WB-120"],
        "workloads": {"site": {"deployment": "site", "replicas": 2}},
        "web": {"notes": {"url": "http://site", "workloads": ["site"]}},
        "allow": {"node_agent": "tests"},
    }
    lines = listed(arrangements.website(resources={"limits": {"memory": "1Gi"}}), profile)
    assert row(lines, "a pod of the website is starved of CPU for 30 seconds")[1] == "skipped: no cpu limit"
    assert row(lines, "a pod of the website runs out of memory")[1] == "node agent (fills the memory limit)"
