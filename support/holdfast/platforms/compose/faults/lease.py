"""A run's lease on a project: an idle container that exists exactly as long as the run's process is alive."""

from __future__ import annotations

import threading

from holdfast.base.errors import ExitCode, Refusal
from holdfast.faults.lease import DURATION_S, RENEW_S
from holdfast.platforms.compose.faults.attached import AttachedContainer, Owner, new_name, running_for

LEASE_ROLE = "lease"
_HALTED = 3
_START_S = 60.0
# The timeout is for a run that is suspended, or whose machine has lost its connection to the daemon.
_PROGRAM = f"""
import os, select, signal, sys
signal.signal(signal.SIGTERM, lambda *_: sys.exit({_HALTED}))
print("held", flush=True)
while select.select([0], [], [], {DURATION_S})[0] and os.read(0, 64):
    pass
"""


class ProjectLease:
    """Keeps other runs from injecting faults into the project. Once it is gone, the janitor reverts this run's."""

    def __init__(self, owner: Owner) -> None:
        """Acquire the lease. Raise Refusal if another run has one. Workers of the same run each have their own."""
        self._owner = owner
        self._released = threading.Event()
        self._require_no_other_run()
        self.name = new_name(owner.project, LEASE_ROLE)
        self._container = AttachedContainer(owner, LEASE_ROLE, self.name, ["--network=none"], _PROGRAM)
        try:
            self._container.read_line(_START_S)
            self._require_no_other_run()  # of two runs that start at once, at least one sees the other now
        except BaseException:
            self.release()
            raise
        threading.Thread(target=self._renew_until_released, name="run-lease", daemon=True).start()

    def require_held(self) -> None:
        """Raise Refusal if the lease is lost or the run was halted: its faults may then be reverted at any time."""
        code = self._container.exit_code
        if code == _HALTED:
            message = "Inconclusive: this run was stopped with `holdfast halt`."
            raise Refusal(message, "Start the run again.", ExitCode.INTERRUPTED)
        if code is not None:
            message = f"Inconclusive: the container {self.name} has ended, so the janitor reverts this run's faults."
            raise Refusal(message, "Check that Docker runs, and start the run again.", ExitCode.NO_PLATFORM)

    def release(self) -> None:
        """Remove the lease. This is idempotent."""
        self._released.set()
        self._container.close()

    def _renew_until_released(self) -> None:
        while not self._released.wait(RENEW_S):
            self._container.write_line("")

    def _require_no_other_run(self) -> None:
        project = self._owner.project
        for run in running_for(project, LEASE_ROLE).values():
            if run != self._owner.run:
                message = f"Another run ({run}) is injecting faults into the Compose project {project.name}."
                raise Refusal(message, "Wait until it finishes, or stop it: holdfast halt", ExitCode.CONFLICT)
