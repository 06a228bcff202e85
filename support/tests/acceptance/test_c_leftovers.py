"""What a killed run has written into an application is named by `holdfast status` and by the next run."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
from collections.abc import Iterator
from importlib.resources import files
from pathlib import Path

import pytest

from holdfast.base.paths import shipped_dir, state_dir
from holdfast.base.settings import new_run_id
from holdfast.facts import folders
from holdfast.faults.lease import LABEL
from holdfast.observer.install import NAMESPACE
from holdfast.profiles.observer import OWN_IMAGE
from holdfast.programs.commands import CommandFailed
from holdfast_lab import kubectl
from holdfast_lab.embedded.platform import EmbeddedProvider
from support.tests.acceptance import accounts
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST, Run, within

pytestmark = [pytest.mark.acceptance, pytest.mark.usefixtures("delivered")]

WITHIN_S = 240.0
_RECORDS = "buckets/notes/collections/notes/records"
_NOTICE = re.compile(r"left by the killed run (\w+) .*: about (\d+) to (\d+) records .* begin with (hf\w+)\.")


@pytest.fixture(scope="module")
def delivered(run: Run) -> Iterator[None]:
    try:
        up = run(HOLDFAST, "up", "--with", "notes")
        assert up.code == 0, up.problem
        yield
    finally:
        run(HOLDFAST, "down", "--with", "notes")


def stored(prefix: str) -> int:
    """Count the application's records with this prefix. Return 0 if it does not respond."""
    path = f"/api/v1/namespaces/notes/services/notes:8888/proxy/v1/{_RECORDS}?like_text={prefix}*"
    try:
        return len(json.loads(kubectl.run(EmbeddedProvider(), ["get", "--raw", path]))["data"])
    except CommandFailed:
        return 0


def has_lease(name: str) -> bool:
    leases = accounts.administrator().list("leases", NAMESPACE, labels=f"{LABEL}=true")
    return f"run-{name}" in (lease["metadata"]["name"] for lease in leases)


def test_the_records_of_a_killed_run_are_named_until_they_are_forgotten(run: Run, tmp_path: Path) -> None:
    killed, following, profile = new_run_id(), new_run_id(), tmp_path / "notes.yaml"
    usual = files("holdfast_examples").joinpath("setups/notes/profile.yaml").read_text()
    profile.write_text(f"{usual}observer: {{image: '{OWN_IMAGE}'}}\n")
    notes = {"HOLDFAST_PROFILE": str(profile), "HOLDFAST_PLATFORM": "existing"}
    run_env = {"KUBECONFIG": str(state_dir() / "kubeconfig"), "HOLDFAST_RUN": killed, "HOLDFAST_RUN_DIR": str(tmp_path)}
    command, env = [BEHAVE, "--tags", "@WB-107"], {**os.environ, **notes, **run_env}
    with subprocess.Popen(command, cwd=shipped_dir(), env=env, start_new_session=True) as process:
        try:
            assert within(WITHIN_S, lambda: has_lease(killed) and stored("hf") > 20)
            status = run(HOLDFAST, "status", env=notes).text
            assert f"run {killed} in notes: active, sending" in status
            assert f"killed run {killed}" not in status
        finally:
            os.killpg(process.pid, signal.SIGKILL)

    notice = _NOTICE.search(run(HOLDFAST, "status", env=notes).text)
    assert notice
    assert notice[1] == killed
    assert within(WITHIN_S, lambda: not has_lease(killed)), "the janitor ends the traffic"
    assert 20 < stored(prefix := notice[4]) <= int(notice[3])

    ran = run(HOLDFAST, "test", "--tags", "@WB-101", env={**notes, "HOLDFAST_RUN": following})
    assert (ran.code, prefix in ran.text) == (0, True), ran.problem
    (folder,) = (folders.reports_dir() / "runs").glob(f"*-{following}")
    assert prefix in (folder / "summary.md").read_text()

    assert run(HOLDFAST, "status", "--forget", prefix, env=notes).code == 0
    assert prefix not in run(HOLDFAST, "status", env=notes).text
