"""Generated load as a fault: vegeta runs in a container on the observer's network, and ends with its run."""

from __future__ import annotations

import base64
import json
import zlib
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from hamcrest import equal_to

from holdfast.base.paths import cache_dir
from holdfast.base.progress import ProgressReporter
from holdfast.clusters.load_generator import VEGETA
from holdfast.faults.intents import ByDocker, Remedy
from holdfast.faults.load import LoadSpikeFault
from holdfast.faults.proof import FaultFailed, wait_for_evidence
from holdfast.observer.load import LoadPlan, LoadResult, parse_load_log
from holdfast.platforms.compose.faults.attached import OBSERVER_ROLE, AttachedContainer, Owner, new_name, running_for
from holdfast.platforms.compose.faults.base import ContainerFault
from holdfast.platforms.compose.faults.helper import END_HELPER, HELPER_ROLE
from holdfast.platforms.compose.project import Project
from holdfast.programs import go_build

_RESPONSE_S = 60.0
_OPTIONS = ("--user=10001", "--tmpfs=/run/load:exec,uid=10001", "--workdir=/run/load", "--stop-signal=KILL")
# Reads the program and its plan, and then answers each line. The container ends with its standard input.
_DRIVER = """
import base64, json, os, pathlib, subprocess, sys, zlib
program, plan = json.loads(sys.stdin.readline())
pathlib.Path("vegeta").write_bytes(zlib.decompress(base64.b64decode(program)))
os.chmod("vegeta", 0o700)
log = pathlib.Path("log")
vegeta = subprocess.Popen(["./vegeta"], env={"LOAD_PLAN": plan}, stdin=subprocess.DEVNULL, stdout=log.open("w"))
for request in sys.stdin:
    state = {"finished": vegeta.poll() is not None, "started": log.stat().st_size > 0}
    print(json.dumps(log.read_text() if request == "read\\n" else state), flush=True)
"""


def build_vegeta(project: Project) -> Path:
    """Build vegeta for the daemon's CPU architecture unless it is cached, and return its path. Raises Refusal."""
    return go_build.build(VEGETA, cache_dir(), ProgressReporter(), project.docker.get("version")["Arch"])


@dataclass
class ContainerLoad(ContainerFault):
    """A load spike against the project. It hits no container, so `pods` is empty."""

    spec = replace(LoadSpikeFault.spec, mechanism="load generator (container)", dry_run=None)

    plan: LoadPlan
    vegeta: Path
    _name: str = field(default="", init=False)
    _container: AttachedContainer | None = field(default=None, init=False)

    @property
    def target(self) -> str:
        return f"{self.namespace} ({self.plan.requests} requests in {self.plan.seconds} s)"

    def precheck(self, owner: Owner) -> str:
        self._name = new_name(owner.project, HELPER_ROLE)
        return "no generated load"

    def remedies(self) -> Sequence[Remedy]:
        return [ByDocker(END_HELPER, self._name)]

    def inject(self, owner: Owner) -> None:
        observers = [name for name, run in running_for(owner.project, OBSERVER_ROLE).items() if run == owner.run]
        if not observers:
            raise FaultFailed("the load generator uses the observer's network, but the observer is not running")
        options = [*_OPTIONS, f"--network=container:{observers[0]}"]
        self._container = AttachedContainer(owner, HELPER_ROLE, self._name, options, _DRIVER)
        program = base64.b64encode(zlib.compress(self.vegeta.read_bytes(), level=1)).decode()
        self._container.write_line(json.dumps([program, self.plan.for_generator(self.plan.rate)]))

    def verify_injected(self, owner: Owner, within: float) -> str:
        del owner
        reason = "The load generator must start"
        wait_for_evidence(lambda _: json.loads(self._request("state"))["started"], equal_to(True), within, reason)
        return f"{self._name} is sending requests"

    def has_finished(self) -> bool:
        return bool(json.loads(self._request("state"))["finished"])

    def read(self) -> LoadResult:
        """Return the requests that have been sent so far."""
        return parse_load_log(json.loads(self._request("read")), self.plan)

    def revert(self, owner: Owner) -> None:
        del owner
        if self._container:
            self._container.close()

    def verify_reverted(self, owner: Owner, within: float) -> str:
        del owner, within
        return f"{self._name} is gone"

    def _request(self, request: str) -> str:
        assert self._container
        self._container.write_line(request)
        return self._container.read_line(_RESPONSE_S)
