"""The skip of an example's heavy scenario on a local cluster whose host cannot carry it."""

from types import SimpleNamespace

import pytest

from holdfast.base.catalogue import promises
from holdfast.runner.run_hooks import hooks_for
from holdfast_lab import spare_cpu, systems


def skip_reason(monkeypatch, samples, *, platform="embedded", namespace="hello-dd", promise="HD-321", is_ours=True):
    """Ask the platform's hooks about one scenario. The host has `samples` cores to spare, and the last value stays."""
    remaining = list(samples)

    def measure():
        return remaining.pop(0) if len(remaining) > 1 else remaining[0]

    monkeypatch.setattr(spare_cpu, "measure_spare_cores", measure)
    labelled = [{"metadata": {"name": "hello-dd", "labels": {systems.LABEL: "hello-dd"}}}] if is_ours else []
    cluster = SimpleNamespace(list=lambda *_, **__: labelled)
    provider = SimpleNamespace(name=platform, runs_on_this_machine=lambda: platform == "embedded")
    return hooks_for(provider).why_host_is_too_slow(cluster, namespace, [promise])


def test_a_slow_host_skips_the_scenario_with_both_figures(monkeypatch):
    needed = systems.ExampleSystem("hello-dd").delivery["needs_spare_cores"]["HD-321"]
    reason = skip_reason(monkeypatch, [0.1, 0.3, 0.2])
    assert f"as {needed:.2f} Xeon cores" in reason
    assert "has only 0.30" in reason


def test_a_host_that_is_busy_for_a_moment_skips_nothing(monkeypatch):
    assert skip_reason(monkeypatch, [0.1, 0.1, 0.1, 4.0]) == ""


@pytest.mark.parametrize(
    "difference",
    [
        {"platform": "existing"},
        {"platform": "kind"},
        {"namespace": "our-store"},
        {"is_ours": False},
        {"promise": "HD-221"},
    ],
    ids=["a user's cluster", "a remote Docker", "a user's namespace", "the team's real system", "a light scenario"],
)
def test_nothing_is_measured_elsewhere(monkeypatch, difference):
    assert skip_reason(monkeypatch, [], **difference) == ""  # a measurement would raise IndexError


def test_every_listed_need_belongs_to_a_promise():
    listed = {promise for system in systems.all_systems() for promise in system.delivery.get("needs_spare_cores", {})}
    assert listed
    assert listed <= set(promises())


@pytest.mark.parametrize("cores", [1, 4])
def test_the_work_of_all_cores_is_added_up(monkeypatch, cores):
    half_a_second = iter([0.0, 0.5])
    monkeypatch.setattr(spare_cpu, "time", SimpleNamespace(monotonic=lambda: next(half_a_second)))
    monkeypatch.setattr(spare_cpu.os, "cpu_count", lambda: cores)
    monkeypatch.setattr(spare_cpu, "_compress_until", lambda *_: spare_cpu._REFERENCE_ROUNDS_PER_S / 2)
    assert spare_cpu.measure_spare_cores() == cores


def test_a_real_measurement_finds_some_cpu(monkeypatch):
    monkeypatch.setattr(spare_cpu, "_SAMPLE_S", 0.5)
    assert spare_cpu.measure_spare_cores() > 0
