"""A red scenario on the embedded cluster tells when the hypervisor took the host's CPU time."""

from unittest.mock import MagicMock

import pytest

from holdfast.base.explanation import MEANWHILE, labelled
from holdfast.runner import cpu_steal, lifecycle
from holdfast.scenario.world import Things

BEFORE = "cpu  700 0 200 50 0 0 0 50 0 0\ncpu0 1 2 3\n"
TOLD = labelled(MEANWHILE, "the cluster's host lost 20 % of its CPU time to its hypervisor (steal)")


@pytest.mark.parametrize(
    ("after", "told"),
    [
        ("cpu  1400 0 300 50 0 0 0 250 99 0\n", TOLD),
        ("cpu  1560 0 300 50 0 0 0 90 0 0\n", ""),
        (BEFORE, ""),
        ("cpu  1400 0 300 50\n", ""),
        (None, ""),
    ],
    ids=["a fifth", "little", "no time", "no column", "no file"],
)
def test_cpu_steal_is_reported_above_the_threshold(tmp_path, monkeypatch, capfd, after, told):
    for name in (
        "describe_faults_of_other_runs",
        "unexplained_restarts",
        "known_causes",
        "logged_errors",
        "collect_diagnostics",
    ):
        monkeypatch.setattr(lifecycle, name, lambda *_: [])
    monkeypatch.setattr(cpu_steal, "_STAT", stat := tmp_path / "stat")
    stat.write_text(BEFORE)
    world = MagicMock(things=Things(), contradiction="")
    world.things.put(cpu_steal.CpuTicks.now())
    stat.write_text(after) if after else stat.unlink()
    lifecycle.finish_scenario(world, failed=True, abort=str)
    assert capfd.readouterr().out.strip() == told
