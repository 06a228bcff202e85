"""The Job that lifts a cordon: its real command, against an API server on this machine that has one node."""

from __future__ import annotations

import json
import os
import signal
import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any

import pytest

from holdfast.faults.node_agent.job import ArmedJob
from holdfast.faults.node_agent.program.uncordon import MARK
from holdfast.profiles.observer import ObserverSection
from support.tests.fakes.certificates import issue, running_http_server
from support.tests.faults.node_agent.lab import LONG_S, PATIENCE_S, unpack, until

pytestmark = pytest.mark.process

JOB = ArmedJob("uncordon", "run", ObserverSection())
QUICKLY = {
    "_REQUEST_TIMEOUT_S, _POLL_INTERVAL_S = 5.0, 1.0": "_REQUEST_TIMEOUT_S, _POLL_INTERVAL_S = 60.0, 0.02",
    "LINGER_S = 15.0": "LINGER_S = 0.0",
}


@dataclass
class Api:
    by: str | None = None  # whose mark the node bears
    cordoned: bool = False
    version: int = 1
    looks: int = 0
    patches: int = 0  # that were carried out
    refusing: dict[str, int] = field(default_factory=dict)  # method -> status
    refused: int = 0
    before_patch: Callable[[], None] = lambda: None

    def cordon(self, by: str | None) -> None:
        self.by, self.cordoned, self.version = by, True, self.version + 1

    def await_looks(self) -> None:
        seen = self.looks
        until(lambda: self.looks > seen + 2, "It must look at the node")

    def answer(self, method: str, path: str, patch: Any) -> tuple[int, Any]:
        if method in self.refusing:
            self.refused += 1
            return self.refusing[method], {}
        if method == "GET":
            self.looks += 1
        elif not path.endswith("?dryRun=All"):
            self.before_patch()
            if patch["metadata"].get("resourceVersion", str(self.version)) != str(self.version):
                return 409, {}
            self.by, self.cordoned = patch["metadata"]["annotations"][MARK], bool(patch["spec"]["unschedulable"])
            self.patches += 1
        notes = {"annotations": {MARK: self.by}} if self.by else {}
        return 200, {"metadata": {"resourceVersion": str(self.version), **notes}}


Start = Callable[..., "subprocess.Popen[str]"]


@pytest.fixture
def api() -> Api:
    return Api()


@pytest.fixture
def start(api: Api, tmp_path: Path) -> Iterator[Start]:
    """Returns when its log has a line, which must begin with `says`."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            patch = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
            asked = (self.path.partition("?")[0], self.headers["Authorization"], self.headers["Content-Type"])
            right = asked == ("/api/v1/nodes/two", "Bearer secret", "application/merge-patch+json")
            status, body = api.answer(self.command, self.path, patch) if right else (400, {})
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

        do_PATCH = do_GET  # noqa: N815

        def log_message(self, *_: Any) -> None:
            pass

    authority = issue("cluster")
    (tmp_path / "token").write_text("secret\n")
    with running_http_server(Handler, issue("api", authority, ["127.0.0.1"]).context()) as port, ExitStack() as running:

        def begin(seconds: float = LONG_S, says: str = "armed", *, trusts: bool = True) -> subprocess.Popen[str]:
            (tmp_path / "ca.crt").write_text((authority if trusts else issue("another")).pem)
            changed = QUICKLY | {"/var/run/secrets/kubernetes.io/serviceaccount": str(tmp_path)}
            command = unpack(JOB.body({"node": "two", "seconds": seconds}, {}, {}), tmp_path, changed)
            server = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(port)}
            made = subprocess.Popen(command, cwd=tmp_path, env=server, stdout=subprocess.PIPE, text=True)
            running.enter_context(made)
            running.callback(made.kill)
            assert made.stdout.readline().startswith(says)
            return made

        yield begin


def test_the_node_is_uncordoned_when_the_cordon_expires(api: Api, start: Start) -> None:
    job = start(0.01)
    api.await_looks()
    api.cordon(JOB.name)
    assert job.wait(PATIENCE_S) == 0
    assert (api.cordoned, api.by) == (False, None)


def test_deleting_the_job_uncordons_even_if_the_api_server_is_down_at_first(api: Api, start: Start) -> None:
    job = start()
    api.cordon(JOB.name)
    api.await_looks()
    assert api.cordoned
    api.refusing = {"PATCH": 503}
    job.terminate()
    until(lambda: api.refused > 1, "It must try again")
    os.kill(job.pid, signal.SIGTERM)
    api.refusing = {}
    assert job.wait(PATIENCE_S) == 0
    assert not api.cordoned


@pytest.mark.parametrize("by", [None, "holdfast-uncordon-of-another-run"])
def test_the_cordon_of_somebody_else_stays(api: Api, start: Start, by: str | None) -> None:
    job = start()
    api.cordon(by)
    api.await_looks()
    job.terminate()
    assert job.wait(PATIENCE_S) == 0
    assert (api.cordoned, api.patches) == (True, 0)


def test_a_cordon_taken_over_between_read_and_patch_stays(api: Api, start: Start) -> None:
    job = start(0.01)
    api.before_patch = lambda: api.cordon(None)
    api.cordon(JOB.name)
    assert job.wait(PATIENCE_S) == 0
    assert (api.cordoned, api.patches) == (True, 0)


def test_the_job_exits_when_the_run_has_uncordoned_the_node(api: Api, start: Start) -> None:
    job = start()
    api.cordon(JOB.name)
    api.await_looks()
    api.by, api.cordoned = None, False
    assert (job.wait(PATIENCE_S), api.patches) == (0, 0)


def test_the_job_exits_when_the_node_is_gone(api: Api, start: Start) -> None:
    job = start()
    api.await_looks()
    api.refusing = {"GET": 404}
    job.terminate()
    assert job.wait(PATIENCE_S) == 0


def test_the_job_is_not_armed_without_permission_to_patch(api: Api, start: Start) -> None:
    api.refusing = {"PATCH": 403}
    assert start(says="impossible: its Job cannot patch the node (HTTP Error 403").wait(PATIENCE_S) == 1


def test_the_token_is_not_sent_to_a_server_with_an_untrusted_certificate(api: Api, start: Start) -> None:
    start(says="impossible: ", trusts=False)
    assert api.looks == 0
