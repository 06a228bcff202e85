"""Several reference systems on one cluster: delivered, checked together, put to sleep, woken, varied and removed.

The file is the last of `test_c_*`: where only `down` follows, the systems need not be removed first.
"""

from __future__ import annotations

import itertools
import json
import re
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import yaml

from holdfast.base.progress import ProgressReporter
from holdfast.clusters import choice
from holdfast.clusters.base import ClusterProvider
from holdfast_lab import commands, delivery, kubectl, systems
from holdfast_lab.sabotage import Saboteur, catalogue
from support.tests import parts
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST, SYSTEMS, Run

pytestmark = pytest.mark.acceptance
ROOMS = systems.ExampleSystem("two-rooms", SYSTEMS)


@pytest.fixture(scope="module")
def platform() -> Iterator[ClusterProvider]:
    chosen = commands.local_platform()
    yield chosen
    delivery.remove(ROOMS, chosen)


def _sizes(platform: ClusterProvider, namespace: str = ROOMS.namespace) -> dict[str, int]:
    """Instances that run, by workload."""
    words = ["--namespace", namespace, "get", "deployments,statefulsets", "-o", "json"]
    items = json.loads(kubectl.run(platform, words))["items"]
    return {item["metadata"]["name"]: item["status"].get("readyReplicas", 0) for item in items}


def _in_the_cellar(platform: ClusterProvider, script: str) -> str:
    words = ["--namespace", ROOMS.namespace, "exec", "cellar-0", "--", "sh", "-c", script]
    return kubectl.run(platform, words).strip()


def test_a_system_sleeps_without_losing_anything(platform: ClusterProvider) -> None:
    delivery.deploy(ROOMS, platform, ProgressReporter())
    assert systems.deployed_namespaces(choice.choose_cluster().connect())["two-rooms"] == "two-rooms"
    _in_the_cellar(platform, "echo wine > /data/barrel")
    delivery.scale_to_zero([ROOMS], platform, ProgressReporter())
    assert _sizes(platform) == {"hall": 0, "cellar": 0}
    delivery.scale_up([ROOMS], platform, ProgressReporter())
    assert _sizes(platform) == {"hall": 2, "cellar": 1}
    assert _in_the_cellar(platform, "cat /data/barrel") == "wine"


def test_deploying_wakes_a_sleeping_system(platform: ClusterProvider) -> None:
    delivery.scale_to_zero([ROOMS], platform, ProgressReporter())
    delivery.deploy(ROOMS, platform, ProgressReporter())
    assert _sizes(platform) == {"hall": 2, "cellar": 1}


def test_a_variant_takes_the_place_of_the_system_and_gives_it_back(platform: ClusterProvider) -> None:
    harmless = catalogue(ROOMS)["TR-H-01"]
    saboteur = Saboteur(ROOMS, platform, ProgressReporter())
    saboteur.apply(harmless)
    assert _sizes(platform, "two-rooms-b") == {"b-hall": 2, "b-cellar": 1}
    assert _sizes(platform) == {}
    saboteur.remove(harmless)
    delivery.deploy(ROOMS, platform, ProgressReporter())
    assert (_sizes(platform, "two-rooms-b"), _sizes(platform)) == ({}, {"hall": 2, "cellar": 1})


def test_a_switch_is_read_and_turned_off(platform: ClusterProvider) -> None:
    def switch() -> str:
        words = ["--namespace", ROOMS.namespace, "exec", "deployment/hall", "--", "printenv", "SABOTAGE"]
        return kubectl.run(platform, words).strip()

    dark = catalogue(ROOMS)["TR-S-01"]
    saboteur = Saboteur(ROOMS, platform, ProgressReporter())
    saboteur.apply(dark)
    assert switch() == "dark"
    saboteur.remove(dark)
    delivery.deploy(ROOMS, platform, ProgressReporter())
    assert switch() == ""


@pytest.fixture(scope="module")
def _all_systems(run: Run, platform: ClusterProvider, request: pytest.FixtureRequest) -> Iterator[None]:
    later = itertools.takewhile(lambda test: test.path != request.path, reversed(request.session.items))
    room_is_needed = any(not test.get_closest_marker("around") for test in later)
    try:
        up = run(HOLDFAST, "up", "--system", "all")
        assert up.code == 0, up.problem
        yield
    finally:  # the other tests need the whole machine for the shop
        others = set(systems.system_names()) - {"jewelry-shop"} if room_is_needed else ()
        with ThreadPoolExecutor() as threads:  # each waits for its pods to end
            list(threads.map(lambda name: delivery.remove(systems.ExampleSystem(name), platform), others))


@pytest.mark.every_time
@pytest.mark.usefixtures("_all_systems")
def test_the_quick_checks_of_all_systems_are_green_together(run: Run) -> None:
    # At rest the five take more than one slow core. Beside a second scenario, svetu misses its own 500 ms.
    smoke = run(HOLDFAST, "test", "--tags", "@smoke", "--jobs", "1")
    assert smoke.code == 0, smoke.problem
    for name in systems.system_names():
        pattern = rf"^{name}: (all \d+ scenarios|1 scenario) passed"
        assert re.search(pattern, smoke.text, re.MULTILINE), smoke.text


@pytest.mark.optional
@pytest.mark.usefixtures("_all_systems")
@pytest.mark.parametrize(
    ("profile", "selection"), [("jewelry-shop", "@JS-851"), ("hello-dd", "@HD-204"), ("bud-stack", "@BS-346")]
)
def test_a_run_gets_the_optional_program_that_it_needs(run: Run, profile: str, selection: str) -> None:
    """Under plain behave, too. A program that cannot be had is a skip there, and red here."""
    ran = run(BEHAVE, "--tags", selection, env={"HOLDFAST_PROFILE": profile})
    assert ran.code == 0, ran.problem
    assert f"Skipped {selection[1:]}" not in ran.text


# The selections that svetu's README.md names, and calls over gRPC that are disturbed; `.ci/run svetu` takes all.
@pytest.mark.usefixtures("_all_systems")
@pytest.mark.parametrize(
    ("profile", "selection"),
    [
        ("svetu", "@svetu.smoke"),
        ("svetu", "@SV-609"),
        *(pytest.param(name, "not @wip", marks=pytest.mark.whole(part=name)) for name in parts.SYSTEMS),
    ],
)
def test_a_system_keeps_its_promises(run: Run, profile: str, selection: str) -> None:
    ran = run(HOLDFAST, "test", "--profile", profile, "--tags", selection)
    assert ran.code == 0, ran.problem
    assert re.search(r"^(All \d+ scenarios|1 scenario) passed", ran.text, re.MULTILINE), ran.text


@pytest.mark.usefixtures("_all_systems")
@pytest.mark.parametrize(
    ("name", "selection"),
    [
        pytest.param("hello-dd", "@needs.node_agent", marks=pytest.mark.whole(part="hello-dd")),
        pytest.param("persys-cloud", "@id.536", marks=pytest.mark.whole(part="persys-cloud")),
    ],
)
def test_a_system_survives_the_node_agents_faults(run: Run, tmp_path: Path, name: str, selection: str) -> None:
    """Teams copy the examples' profiles, so those allow no privileged pod, and the test above skips these scenarios."""
    profile = yaml.safe_load((systems.ExampleSystem(name).folder / "profile.yaml").read_text())
    file = tmp_path / f"{name}.yaml"
    file.write_text(yaml.safe_dump(profile | {"allow": {"node_agent": "Only tests run here."}}, sort_keys=False))
    ran = run(HOLDFAST, "test", "--profile", str(file), "--tags", selection)
    assert ran.code == 0, ran.problem
    assert not re.search(r"^Skipped ", ran.text, re.MULTILINE), ran.text
