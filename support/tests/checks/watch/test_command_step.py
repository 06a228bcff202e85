"""The step that runs a command does so once, and whatever stops the run leaves the command alone."""

from __future__ import annotations

import signal
import threading
from collections.abc import Callable
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from holdfast.base import interrupts
from holdfast.base.errors import Refusal, Skipped, Unknown
from holdfast.facts.commands import has_failed_command, read_commands
from holdfast.faults.stop import Stopped
from holdfast.profiles import Profile
from holdfast.scenario.suite import OncePerRun
from holdfast.scenario.traffic import Writers
from holdfast.scenario.world import World
from holdfast.stores.redis.section import RedisSection
from holdfast.watch import command_step
from holdfast.watch.change import ChangeResult, WatchedChange
from support.tests.checks.watch.test_command import wait_for
from support.tests.checks.watch.test_judging import watched
from support.tests.fakes.platforms import on_cluster

pytestmark = pytest.mark.process


@pytest.fixture(autouse=True)
def _without_a_cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def measure(_world: World, change: WatchedChange, _timeout: float) -> ChangeResult:
        change.begin()
        change.await_end()
        return ChangeResult(1, 0.0)

    monkeypatch.setattr(command_step, "measure_change", measure)
    monkeypatch.setattr(command_step, "injector", MagicMock())
    monkeypatch.setattr(command_step, "workspace_dir", lambda: tmp_path)
    monkeypatch.setattr(command_step, "results_dir", lambda: tmp_path)


def world_with(script: str = "echo ran >> log; exit 3") -> World:
    keys = {"promises": [], "cluster": {"namespace": "shop"}, "commands": {"deploy": ["sh", "-c", script]}}
    return World(
        MagicMock(profile=Profile.model_validate(keys), platform=on_cluster(MagicMock()), once=OncePerRun()), "test"
    )


def deploy(world: World, show: Callable[[str], object] = print) -> None:
    command_step.run_command(world, "deploy", "a scenario", show)


def test_neither_a_retry_nor_another_profile_repeats_the_command(tmp_path: Path) -> None:
    world = world_with()
    deploy(world)
    with pytest.raises(Unknown):
        deploy(world)
    with pytest.raises(Skipped):
        deploy(world_with())

    assert (tmp_path / "log").read_text() == "ran\n"
    assert has_failed_command(tmp_path)


def test_a_command_that_a_guard_has_prevented_can_be_run_later(tmp_path: Path) -> None:
    world = world_with()
    world.suite.stop.check_before_fault.side_effect = Stopped("Errors are high.")
    with pytest.raises(Refusal, match="was NOT run"):
        deploy(world)
    assert not (tmp_path / "log").exists()

    deploy(world_with())
    assert (tmp_path / "log").exists()


def test_a_command_is_not_run_under_writers_that_know_only_a_pod(tmp_path: Path) -> None:
    world = world_with()
    world.traffic = Writers(MagicMock(), "", "cache", members=MagicMock(entry=RedisSection(statefulset="redis")))
    with pytest.raises(Skipped, match="has no `service`"):
        deploy(world)
    assert not (tmp_path / "log").exists()


def test_a_stop_condition_waits_for_the_command(tmp_path: Path) -> None:
    world = world_with("until [ -e stopped ]; do sleep 0.02; done")
    world.suite.check_lease.side_effect = [None, Stopped("Errors are high.")]
    with pytest.raises(Stopped):
        deploy(world, lambda _: (tmp_path / "stopped").touch())

    assert [command.outcome for command in read_commands(tmp_path)] == ["succeeded"]


@pytest.mark.parametrize("has_caller_died", [False, True])
def test_only_a_users_signal_reaches_the_command(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, *, has_caller_died: bool
) -> None:
    monkeypatch.setattr(interrupts, "_STOPPING", threading.Event())
    monkeypatch.setattr(interrupts, "has_caller_died", lambda: has_caller_died)
    world = world_with("trap 'exit 7' INT; echo ready; until [ -e go ]; do sleep 0.02; done")
    with pytest.raises(KeyboardInterrupt):
        deploy(world, lambda text: "ready" in text and signal.raise_signal(signal.SIGTERM))
    (tmp_path / "go").touch()
    wait_for(lambda: read_commands(tmp_path)[0].exit_code is not None)

    assert read_commands(tmp_path)[0].exit_code == (0 if has_caller_died else 7)


@pytest.mark.parametrize("throttled", [range(0), range(500, 550)], ids=["served", "status 429"])
def test_a_command_that_leaves_only_rate_limited_requests_cannot_pass(monkeypatch, throttled) -> None:
    monkeypatch.setattr(command_step, "warm_up", MagicMock())
    journal = watched(throttled=throttled).traffic.stop()
    world = world_with("true")
    world.traffic = MagicMock(**{"running_probes.stopped": False, "run.read.return_value": journal})
    deploy(world)
    assert bool(world.contradiction) is bool(throttled)


def test_a_scenario_whose_command_leaves_a_failed_job_cannot_pass(monkeypatch: pytest.MonkeyPatch) -> None:
    result = ChangeResult(1, 0.0, failures=["Job migrate failed (BackoffLimitExceeded)"])
    monkeypatch.setattr(command_step, "measure_change", lambda *_: result)
    world = world_with("true")
    deploy(world)
    assert "Job migrate failed" in world.contradiction.headline
