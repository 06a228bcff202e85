"""A container of holdfast's own that is driven over its standard input.

Docker closes that input when the client disconnects. So the program in it learns at once that its run has died, even
by SIGKILL, and needs neither a port nor the Docker socket.
"""

from __future__ import annotations

import contextlib
import os
import secrets
import select
import subprocess
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from holdfast.base.limits import extend_timeout
from holdfast.base.waiting import Deadline
from holdfast.faults.intents import RUN
from holdfast.faults.proof import FaultFailed
from holdfast.observer.install import ROLE
from holdfast.platforms.compose.project import Project

PROJECT = "holdfast.dev/project"
OBSERVER_ROLE = "observer"
_EXIT_S = 15.0
_CONFINED = ("--read-only", "--cap-drop=ALL", "--security-opt=no-new-privileges", "--no-healthcheck")


@dataclass(frozen=True, slots=True)
class Owner:
    """The run for which containers are started, and their image, which must be local."""

    project: Project
    run: str
    image: str

    def labels(self, role: str) -> list[str]:
        """Return the options of `docker` that mark an object as this run's."""
        return [f"--label={ROLE}={role}", f"--label={RUN}={self.run}", f"--label={PROJECT}={self.project.name}"]


def own_filter(project: Project, role: str) -> dict[str, list[str]]:
    """Return the Engine API's filter for holdfast's objects of one role in this project."""
    return {"label": [f"{ROLE}={role}", f"{PROJECT}={project.name}"]}


def running_for(project: Project, role: str) -> dict[str, str]:
    """Return holdfast's running containers of one role in this project: the run of each, by the container's name."""
    listed: list[dict[str, Any]] = project.docker.get("containers/json", filters=own_filter(project, role))
    return {body["Names"][0].removeprefix("/"): body["Labels"].get(RUN, "") for body in listed}


def new_name(project: Project, role: str) -> str:
    return f"holdfast-{role}-{project.name}-{secrets.token_hex(4)}"


class AttachedContainer:
    """Runs Python code in a container that Docker removes when the code ends."""

    def __init__(self, owner: Owner, role: str, name: str, options: Sequence[str], code: str) -> None:
        self.name = name
        self._unread = b""
        self._errors = tempfile.TemporaryFile()  # noqa: SIM115 (until `close`)
        command = [
            *("docker", "run", "--interactive", "--rm", "--sig-proxy=false", "--pull=never", "--log-driver=none"),
            *(f"--name={name}", *owner.labels(role), *_CONFINED, *options),
            *("--entrypoint=python3", owner.image, "-S", "-B", "-c", code),
        ]
        self._client = subprocess.Popen(
            command,
            bufsize=0,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._errors,
            start_new_session=True,  # clean-ups need it after Ctrl-C
        )

    @property
    def exit_code(self) -> int | None:
        """The container's exit code, or None while it runs."""
        return self._client.poll()

    def write_line(self, line: str) -> None:
        """Send a line. If the container has ended, `read_line` reports that."""
        assert self._client.stdin
        unsent = f"{line}\n".encode()
        with contextlib.suppress(BrokenPipeError, ValueError):
            while unsent:
                unsent = unsent[self._client.stdin.write(unsent) :]

    def read_line(self, within: float) -> str:
        """Return the next line that it prints. Raise FaultFailed if it ends first, or stays silent."""
        assert self._client.stdout
        deadline = Deadline(extend_timeout(within))
        while b"\n" not in self._unread:
            if self._client.stdout.closed:
                raise FaultFailed(f"holdfast's container {self.name} has ended")
            if not select.select([self._client.stdout], [], [], deadline.left())[0]:
                raise FaultFailed(f"holdfast's container {self.name} has not responded within {within:g} s")
            received = os.read(self._client.stdout.fileno(), 1 << 16)
            if not received:
                raise FaultFailed(f"holdfast's container {self.name} has ended: {self._last_error()}")
            self._unread += received
        line, _, self._unread = self._unread.partition(b"\n")
        return line.decode()

    def close(self) -> None:
        """Let the container end, and wait until Docker has removed it. This is idempotent."""
        assert self._client.stdin
        assert self._client.stdout
        self._client.stdin.close()
        try:
            self._client.wait(_EXIT_S)
        except subprocess.TimeoutExpired:  # the container has timers of its own
            self._client.kill()
            self._client.wait()
        self._client.stdout.close()
        self._errors.close()

    def _last_error(self) -> str:
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._client.wait(_EXIT_S)
        self._errors.seek(0)
        lines = self._errors.read().decode(errors="replace").splitlines()
        messages = [line for line in lines if line.strip() and "docker run --help" not in line]
        return messages[-1] if messages else f"exit code {self.exit_code}"
