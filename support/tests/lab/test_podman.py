"""podman's containers: whether one is alive is read from /proc, and none stops with its caller."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from holdfast_lab.embedded.podman import Container, Podman


def test_a_process_that_runs_is_alive() -> None:
    assert Container("node", "running", os.getpid()).alive


def test_a_container_that_never_started_is_not_alive() -> None:
    assert not Container("node", "created", 0).alive


def test_a_zombie_process_is_not_alive() -> None:
    ended = os.fork()
    if ended == 0:
        os._exit(0)
    os.waitid(os.P_PID, ended, os.WEXITED | os.WNOWAIT)  # it has ended, and stays listed
    assert os.path.exists(f"/proc/{ended}")
    assert not Container("node", "running", ended).alive
    os.waitpid(ended, 0)
    assert not Container("node", "running", ended).alive, "nobody has this number any more"


@pytest.mark.process
def test_with_cgroup_v1_a_container_is_started_outside_the_callers_unit(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    hierarchies = (tmp_path / "systemd", tmp_path / "unified")
    for hierarchy in hierarchies:
        hierarchy.mkdir()
        (hierarchy / "cgroup.procs").touch()
    (tmp_path / "podman").write_text(f"#!/bin/sh\ncat {tmp_path}/*/holdfast/conmon/cgroup.procs\n")
    (tmp_path / "podman").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    monkeypatch.setattr("holdfast_lab.embedded.podman.SYSTEMD_HIERARCHIES", hierarchies)
    assert Podman(tmp_path / "root", tmp_path / "run")("run", "--detach", "image").split() == ["0", "0"]
