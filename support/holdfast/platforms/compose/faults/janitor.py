"""The janitor of one lease: a detached process that reverts the run's recorded faults once that lease is gone.

It runs on the user's machine, with the user's own access to Docker, so no container needs the Docker socket. If it is
killed too, `holdfast halt` and the next run find the records on the daemon.
"""

from __future__ import annotations

import contextlib
import os
import select
import subprocess
import sys
import time

from holdfast.base.limits import extend_timeout
from holdfast.faults.proof import FaultFailed
from holdfast.platforms.compose.docker import Docker, DockerError
from holdfast.platforms.compose.faults import records
from holdfast.platforms.compose.faults.attached import running_for
from holdfast.platforms.compose.faults.lease import LEASE_ROLE
from holdfast.platforms.compose.project import Project

_READY = b"ready\n"
_START_S = 60.0
_EXIT_S = 3.0
_POLL_S = 0.25
_SETTLE_S = 1.0  # until Docker has seen the exit of a container that the run killed just before it died
_GIVE_UP_S = 600.0  # of uninterrupted errors


class Janitor:
    """The run's handle to its janitor."""

    def __init__(self, project: Project, lease: str) -> None:
        """Start the janitor, and wait until it has seen the lease. Raise FaultFailed if it does not."""
        launcher = subprocess.Popen(
            [sys.executable, "-P", "-m", __name__, project.name, lease],
            bufsize=0,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
        assert launcher.stdout
        self._output = launcher.stdout  # it stays open and silent for as long as the janitor lives
        output = self._output.readline() if self._has_output(extend_timeout(_START_S)) else b"no response"
        if output != _READY:
            launcher.kill()
            launcher.wait()
            lines = (
                (output + (self._output.read() if self._has_output(0) else b"")).decode(errors="replace").split("\n")
            )
            reason = next(filter(None, reversed(lines)), "it has exited")
            raise FaultFailed(f"holdfast's janitor did not start, so no fault was injected: {reason}")
        launcher.wait()

    @property
    def is_alive(self) -> bool:
        return not self._has_output(0)

    def await_exit(self) -> None:
        """Wait briefly for it to exit, after the lease was released. It stays while a fault is left to revert."""
        if not self._output.closed:
            self._has_output(_EXIT_S)
            self._output.close()

    def _has_output(self, within: float) -> bool:
        return bool(select.select([self._output], [], [], within)[0])


def _revert_if_gone(project: Project, lease: str) -> bool:
    """Revert the lease's records if it is gone, and return whether it is. Try all before raising DockerError."""
    if lease in running_for(project, LEASE_ROLE):
        return False
    own = [record for record in records.read_all(project) if record.lease == lease]
    if own:
        time.sleep(_SETTLE_S)
    with contextlib.ExitStack() as stack:
        for record in reversed(own):
            stack.callback(records.revert, project, record)
    return True


def _main(project_name: str, lease: str) -> None:
    if os.fork():  # so that the janitor is no descendant of the run, which some CI systems kill with it
        os._exit(0)
    project = Project(Docker(), project_name)
    running_for(project, LEASE_ROLE)
    os.write(1, _READY)
    last_success = time.monotonic()
    while time.monotonic() < last_success + _GIVE_UP_S:
        with contextlib.suppress(DockerError):
            if _revert_if_gone(project, lease):
                return
            last_success = time.monotonic()
        time.sleep(_POLL_S)


if __name__ == "__main__":
    _main(*sys.argv[1:])
