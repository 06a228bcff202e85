"""A red scenario on a local cluster reports when its host was short of CPU time."""

from unittest.mock import MagicMock

import pytest

from holdfast.base.explanation import MEANWHILE, labelled
from holdfast.runner import host_cpu, lifecycle
from holdfast.scenario.world import Things

BEFORE = "cpu  700 0 200 50 0 0 0 50 0 0\ncpu0 1 2 3\n"
TOLD = labelled(MEANWHILE, "this machine lost 20 % of its CPU time to its hypervisor (steal)")
BUSY = labelled(MEANWHILE, "the CPUs of this machine were 98 % busy: stop other programs, and run again")


@pytest.mark.parametrize(
    ("after", "told"),
    [
        ("cpu  1400 0 300 50 0 0 0 250 99 0\n", TOLD),
        ("cpu  1460 0 300 150 0 0 0 90 0 0\n", ""),
        ("cpu  1580 0 300 60 10 0 0 50 0 0\n", BUSY),
        (BEFORE, ""),
        ("cpu  1400 0 300 50\n", ""),
        (None, ""),
    ],
    ids=["a fifth", "little", "busy", "no time", "no column", "no file"],
)
def test_cpu_shortage_is_reported_above_the_threshold(tmp_path, monkeypatch, capfd, after, told):
    for name in (
        "describe_faults_of_other_runs",
        "unexplained_restarts",
        "known_causes",
        "logged_errors",
    ):
        monkeypatch.setattr(lifecycle, name, lambda *_: [])
    monkeypatch.setattr(host_cpu, "_STAT", stat := tmp_path / "stat")
    stat.write_text(BEFORE)
    world = MagicMock(things=Things(), contradiction="")
    world.things.put(host_cpu.CpuTicks.now())
    stat.write_text(after) if after else stat.unlink()
    lifecycle.finish_scenario(world, failed=True, abort=str)
    assert capfd.readouterr().out.strip() == told
