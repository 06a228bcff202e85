"""The timer that reverts a node fault is out of reach of whatever kills the run."""

import os
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Refusal
from holdfast.programs.commands import CommandFailed
from holdfast_lab import node_fault_timer, node_faults, platforms
from holdfast_lab.node_faults import ContainerNodeFaults

TIMER_PID = 4711
NODES = ["node-1", "node-2"]


@pytest.fixture
def popen(monkeypatch, tmp_path):
    monkeypatch.setenv("HOLDFAST_STATE", str(tmp_path / "state"))
    monkeypatch.setattr(node_faults, "CGROUP_ROOT", tmp_path / "cgroup")
    monkeypatch.setattr(node_faults, "SYSTEMD_RUNTIME", tmp_path / "systemd")
    monkeypatch.setattr(node_faults.subprocess, "Popen", made := MagicMock(**{"return_value.pid": TIMER_PID}))
    monkeypatch.setattr(node_fault_timer, "SYSTEM_CLOCK", MagicMock())
    return made


@pytest.fixture
def faults(monkeypatch):
    made = ContainerNodeFaults(MagicMock(platform="embedded", names=lambda: NODES, running=lambda: NODES))
    monkeypatch.setattr(platforms, "by_name", lambda _: MagicMock(node_faults=made))
    return made


def mount(hierarchy):
    hierarchy.mkdir(parents=True)
    (hierarchy / "cgroup.procs").touch()
    return hierarchy / "holdfast-timers"


def run_timer(popen):
    """Run the last timer in this process. It finds that its run has died, since this process is not its child."""
    node_fault_timer.main(popen.call_args.args[0][3:])


@pytest.mark.parametrize("fault", ["power_off", "cut_off", "freeze"])
@pytest.mark.parametrize("hierarchies", [[""], ["unified", "systemd"], ["systemd"]], ids=["v2", "hybrid", "v1"])
@pytest.mark.usefixtures("popen")
def test_the_timer_leaves_the_runs_cgroup_before_the_fault_begins(faults, hierarchies, fault):
    cgroups = [mount(node_faults.CGROUP_ROOT / name) for name in hierarchies]
    members = []
    for method in (faults.engine.kill, faults.engine.execute, faults.engine.pause):
        method.side_effect = lambda *_: members.extend((cgroup / "cgroup.procs").read_text() for cgroup in cgroups)
    getattr(faults, fault)("node-2", back_after=60)
    assert members == [str(TIMER_PID)] * len(cgroups)


@pytest.mark.usefixtures("popen")
def test_under_systemd_no_fault_begins_if_its_timer_cannot_leave(faults):
    mount(node_faults.CGROUP_ROOT).touch()  # a file in the way of the cgroup
    node_faults.SYSTEMD_RUNTIME.mkdir()
    with pytest.raises(Refusal, match="would not survive this run's systemd unit"):
        faults.power_off("node-2", back_after=60)
    faults.engine.kill.assert_not_called()


def test_githubs_runner_does_not_take_the_timer_for_a_process_of_the_job(popen, faults, monkeypatch):
    monkeypatch.setenv("RUNNER_TRACKING_ID", "job")
    faults.freeze("node-2", back_after=60)
    assert os.environ.keys() - popen.call_args.kwargs["env"].keys() == {"RUNNER_TRACKING_ID"}


def test_a_revert_that_fails_is_tried_again(popen, faults):
    faults.power_off("node-2", back_after=60)
    faults.engine.start.side_effect = [CommandFailed(["podman"], 125, "database is locked"), None]
    run_timer(popen)
    assert faults.engine.start.call_count == 2


def test_powering_on_one_node_does_not_cancel_the_timer_of_all(popen, faults):
    faults.power_off_all(back_after=60)
    faults.power_on("node-1")
    run_timer(popen)
    faults.engine.start.assert_called_with(NODES)


def test_no_timer_starts_a_node_of_a_removed_cluster(popen, faults):
    faults.power_off("node-2", back_after=60)
    node_faults.cancel_all_timers("embedded")
    run_timer(popen)
    faults.engine.start.assert_not_called()
