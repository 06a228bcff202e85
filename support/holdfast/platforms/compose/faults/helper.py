"""Starts `program.py` in a helper container beside its target. The image needs nothing but Python."""

from __future__ import annotations

import json
import threading
from collections.abc import Sequence
from functools import cache
from pathlib import Path

from holdfast.base.errors import Skipped
from holdfast.faults.intents import ByDocker
from holdfast.faults.node_agent import program as node_program
from holdfast.faults.node_agent.program.agent import ARMED, IMPOSSIBLE
from holdfast.faults.proof import FaultFailed
from holdfast.kube import Json
from holdfast.platforms.compose.faults.attached import AttachedContainer, Owner, new_name
from holdfast.platforms.compose.project import Container, Project

HELPER_ROLE = "fault"
END_HELPER = "end-helper"
_START_S = 60.0
_REQUEST_S = 20.0
_DEFAULT_APPARMOR = "docker-default"
_HOME = "/run/agent"
_OPTIONS = ("--user=0", f"--tmpfs={_HOME}", f"--workdir={_HOME}")
_LOADER = """
import json, pathlib, sys
sources, plan = json.loads(sys.stdin.readline())
for name, text in sources.items():
    pathlib.Path(name).parent.mkdir(parents=True, exist_ok=True)
    pathlib.Path(name).write_text(text, encoding="utf-8")
sys.path.insert(0, str(pathlib.Path.cwd()))
import program
program.run(plan)
"""


class Helper:
    """The helper of one fault in one container. `options` give it the target's namespaces, and its capabilities."""

    def __init__(self, project: Project, plan: Json, options: Sequence[str]) -> None:
        self.name = new_name(project, HELPER_ROLE)
        self._plan = {**plan, "name": self.name}
        self._options = [*_OPTIONS, *options]
        self._container: AttachedContainer | None = None
        self._lock = threading.Lock()  # a stop condition may end the fault while another request waits

    @property
    def remedy(self) -> ByDocker:
        """The revert step that stops this helper, which ends its fault."""
        return ByDocker(END_HELPER, self.name)

    def start(self, owner: Owner, *, clean_up: bool = False) -> None:
        """Start the container, and wait until it is ready. Raise Skipped if the fault cannot work there."""
        self._container = AttachedContainer(owner, HELPER_ROLE, self.name, self._options, _LOADER)
        self._container.write_line(json.dumps([_sources(), {**self._plan, "clean_up": clean_up}]))
        if (line := self._container.read_line(_START_S)) != ARMED:
            raise Skipped(f"holdfast cannot inject this fault into {self._plan['target']}: {_reason_in(line)}")

    def request(self, request: str) -> Json:
        """Send "begin", "proof" or "end", and return the response. Raise FaultFailed if that fails."""
        assert self._container
        with self._lock:
            self._container.write_line(request)
            response: Json = json.loads(self._container.read_line(_REQUEST_S))
        if "error" in response:
            raise FaultFailed(f"{self._plan['target']}: {response['error']}")
        return response

    def close(self) -> None:
        """End the fault if it is still in effect, and remove the container. This is idempotent."""
        if self._container:
            with self._lock:
                self._container.close()


def apparmor_options(target: Container) -> list[str]:
    """Return the options with which a helper may signal and trace the target's processes.

    Docker's default AppArmor profile allows that only among processes with that same profile.
    """
    has_default_profile = (target.details.get("AppArmorProfile") or _DEFAULT_APPARMOR) == _DEFAULT_APPARMOR
    return [] if has_default_profile else ["--security-opt=apparmor=unconfined"]


def _reason_in(line: str) -> str:
    """Return why the node agent's effect is impossible, without its words for Kubernetes."""
    reason = line.removeprefix(IMPOSSIBLE).replace("its node", "Docker's host")
    return reason.replace("neither DNS nor the API server", "no other container")


@cache
def _sources() -> dict[str, str]:
    """Return the code that a helper needs, by path."""
    folder = node_program.__name__.replace(".", "/")
    files = {f"{folder}/{path.name}": path for path in Path(node_program.__file__).parent.glob("[a-z]*.py")}
    files["program.py"] = Path(__file__).with_name("program.py")
    return {name: path.read_text(encoding="utf-8") for name, path in files.items()}
