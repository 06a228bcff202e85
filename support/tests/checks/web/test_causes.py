"""Why a website's requests failed: only what its manifests and events show."""

from __future__ import annotations

from datetime import UTC, datetime
from pathlib import Path

import pytest

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.web.causes import causes_of_errors
from holdfast.checks.workloads import rollout
from holdfast.scenario.incident import Incident
from holdfast.scenario.world import World
from support.tests.checks.web.test_any_website import CUT, NOTHING, PROFILE, SPACE, Home, world_of
from support.tests.explained import texts


@pytest.fixture
def home() -> Home:
    return Home()


@pytest.fixture
def world(tmp_path: Path, home: Home) -> World:
    return world_of(tmp_path, home, PROFILE)


def test_a_release_that_ends_all_instances_at_once_is_the_cause(world: World, home: Home) -> None:
    home.objects["deployments", SPACE, "notes"]["spec"]["strategy"] = {"type": "Recreate"}
    assert causes_of_errors(world, CUT) == []
    world.things.put(rollout.Release(world.installation, NOTHING, 0.0, [], 2, "", "server"))
    assert texts(causes_of_errors(world, CUT)) == [
        "all old pods are terminated before a new one starts (strategy Recreate)"
    ]


def test_a_service_that_waits_for_no_readiness_is_the_cause_unless_it_is_headless(world: World, home: Home) -> None:
    (name, *_) = world.installation.service_reader.services_of("server")
    spec = home.objects["services", SPACE, name]["spec"]
    spec["publishNotReadyAddresses"] = True
    assert f"{name} also routes to unready pods" in causes_of_errors(world, CUT)[0]
    assert causes_of_errors(world, ["status 500: a defect"]) == [], "whoever has answered was ready"
    home.objects["deployments", SPACE, "front"]["spec"]["replicas"] = 1
    assert texts(causes_of_errors(world, CUT))[1:] == ["there is only one replica of front"]
    world.subject = ""  # a system of which more is known than its website
    assert len(causes_of_errors(world, ['{"error": "shop_unavailable"}'])) == 1
    spec["clusterIP"] = "None"
    assert causes_of_errors(world, CUT) == []


@pytest.mark.parametrize(
    ("pod", "failed_ago", "named"),
    [("notes-7d-x", [58, 57, 3], True), ("notes-7d-x", [58, 20, 3], False), ("stranger-0", [58], False)],
)
def test_a_termination_explains_only_failures_that_coincide_with_it(
    world: World, home: Home, pod: str, failed_ago: list[int], named: bool
) -> None:
    home.now = lambda: datetime(2001, 1, 1, 0, 1, tzinfo=UTC)  # type: ignore[method-assign]
    event = {"reason": "Killing", "involvedObject": {"name": pod}, "lastTimestamp": "2001-01-01T00:00:00Z"}
    home.put("events", {"metadata": {"name": "one"}, **event}, SPACE)
    expected = [
        "requests were cut off while a pod terminated: 2 of 3 within 5 s after a pod of the server was told to stop",
        "the server has no preStop hook",
    ]
    assert texts(causes_of_errors(world, CUT, [SYSTEM_CLOCK.now() - ago for ago in failed_ago])) == expected * named


def test_what_was_checked_before_a_drain_comes_first_and_once(world: World, home: Home) -> None:
    home.objects["deployments", SPACE, "front"]["spec"]["replicas"] = 1
    checked = ["there is only one replica of front, and it was on two", "no PodDisruptionBudget selects the server"]
    world.incident = Incident(world, NOTHING, None, causes=checked)
    assert causes_of_errors(world, CUT) == causes_of_errors(world, ["no answer: time is over"]) == checked
    assert causes_of_errors(world, []) == []


def test_settings_explain_failed_requests(world: World, home: Home) -> None:
    assert causes_of_errors(world, ["no answer: time is over"]) == []
    template = home.objects["deployments", SPACE, "notes"]["spec"]["template"]
    del template["spec"]["containers"][1]["readinessProbe"]
    assert texts(causes_of_errors(world, CUT)) == ["the server has no readiness probe"]
    home.objects["deployments", SPACE, "front"]["spec"]["replicas"] = 1
    assert texts(causes_of_errors(world, CUT)) == ["there is only one replica of front"]
    world.subject = ""
    assert causes_of_errors(world, CUT) == []


def test_a_teams_own_scenario_gets_the_causes_in_the_workload_that_its_fault_has_hit(world: World, home: Home) -> None:
    del home.objects["deployments", SPACE, "notes"]["spec"]["template"]["spec"]["containers"][1]["readinessProbe"]
    home.objects["deployments", SPACE, "front"]["spec"]["replicas"] = 1
    world.subject = ""
    world.incident = incident = Incident(world, NOTHING, None)
    incident.affected_pods = world.installation.parts.pods("server")[:1]
    assert texts(causes_of_errors(world, CUT)) == ["the server has no readiness probe"]
