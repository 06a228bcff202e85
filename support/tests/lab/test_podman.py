"""Whether a container is alive is read from /proc, not from podman."""

from __future__ import annotations

import os

from holdfast_lab.embedded.podman import Container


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
